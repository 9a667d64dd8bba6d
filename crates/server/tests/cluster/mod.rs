//! A cluster of real processes in a temporary folder, and helpers to use it.

pub(crate) mod folders;

use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command};
use std::sync::Mutex;
use std::thread::JoinHandle;

use shardscope_core::id::NodeId;
use shardscope_core::traffic::Endpoint;
use shardscope_server::addresses::{Addresses, HostPort};
use shardscope_server::processes::Processes;
use shardscope_server::secret::Secret;
use tokio::task::LocalSet;

use crate::waiting::{Folder, wait_for};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_shardscope-server");
const NODES: u16 = 5;

pub(crate) struct Cluster {
    pub(crate) processes: Processes,
    _folder: Folder,
}

/// The output of `status`.
pub(crate) struct Status(String);

/// One shard in the output of `status`.
pub(crate) struct Shard {
    pub(crate) leader: String,
    pub(crate) nodes: Vec<String>,
}

impl Cluster {
    /// Creates a cluster and starts all its processes.
    pub(crate) fn start() -> Self {
        Self::start_with(PROGRAM)
    }

    /// The same with another program.
    pub(crate) fn start_with(program: &str) -> Self {
        let mut cluster = Self::create(program, &[]);
        cluster.processes.start_all().expect("the program runs");
        cluster
    }

    /// Runs `create` with these options, and starts nothing.
    pub(crate) fn create(program: &str, options: &[&str]) -> Self {
        let folder = Folder::new();
        let address =
            |port: u16| format!("127.0.0.1:{port}").parse().expect("the address is valid");
        let mut nodes: Vec<HostPort> = free_ports(NODES + 1).into_iter().map(address).collect();
        let placement = nodes.remove(0);
        let file = folder.path().join("secret");
        fs::write(&file, "the secret of this cluster").expect("a writable folder");
        let secret = Secret::read(&file).expect("the file exists");
        let (data, addresses) =
            (folder.path().join("data"), Addresses { nodes, placement, secret });
        let processes = Processes::new(program.into(), data.clone(), addresses);
        let cluster = Self { processes, _folder: folder };
        cluster.run(&[&["create", &data.display().to_string()], options].concat());
        cluster
    }

    pub(crate) fn log_of(&self, process: Endpoint) -> String {
        fs::read_to_string(self.processes.log_file(process)).unwrap_or_default()
    }

    /// Runs a command, which must succeed, and returns its output.
    pub(crate) fn run(&self, args: &[&str]) -> String {
        let output = self.processes.command().args(args).output().expect("the program runs");
        let (stdout, stderr) = (text(&output.stdout), text(&output.stderr));
        assert!(output.status.success(), "{args:?}: {stdout}{stderr}\n{}", self.logs());
        stdout
    }

    /// Repeats a command until it succeeds. On a busy machine, a transfer can be refused, and a merge cancelled.
    pub(crate) fn insist(&self, args: &[&str]) -> String {
        wait_for(&args.join(" "), || {
            let output = self.processes.command().args(args).output().expect("the program runs");
            output.status.success().then(|| text(&output.stdout)).ok_or(format!("{output:?}"))
        })
    }

    /// Runs a command, which must fail, and returns its error.
    pub(crate) fn refusal(&self, args: &[&str]) -> String {
        let output = self.processes.command().args(args).output().expect("the program runs");
        assert!(!output.status.success(), "{args:?}: {}", text(&output.stdout));
        text(&output.stderr)
    }

    pub(crate) fn put(&self, key: u64, value: u64) {
        assert_eq!(self.run(&["put", &key.to_string(), &value.to_string()]), "done");
    }

    pub(crate) fn wait_until_healthy(&self) {
        self.wait_until("the cluster is healthy", Status::is_healthy);
    }

    pub(crate) fn wait_for_log(&self, process: Endpoint, text: &str) {
        self.wait_until(text, |_| self.log_of(process).contains(text));
    }

    pub(crate) fn scan(&self) -> Vec<(u64, u64)> {
        let pair = |line: &str| {
            let (key, value) = line.split_once(' ').expect("a key and its value");
            (key.parse().expect("a key"), value.parse().expect("a value"))
        };
        self.run(&["scan"]).lines().map(pair).collect()
    }

    /// Runs `status` until the condition holds. `description` names the condition in the error.
    pub(crate) fn wait_until(
        &self,
        description: &str,
        condition: impl Fn(&Status) -> bool,
    ) -> Status {
        wait_for(description, || {
            let output = self.processes.command().arg("status").output().expect("the program runs");
            let status = Status(text(&output.stdout));
            if !status.0.is_empty() && condition(&status) {
                return Ok(status);
            }
            Err(format!("{}{}\n{}", status.0, text(&output.stderr), self.logs()))
        })
    }

    fn logs(&self) -> String {
        let all = (1..=NODES).map(node).chain([Endpoint::Placement]);
        all.map(|process| format!("== {process}\n{}", self.log_of(process))).collect()
    }
}

pub(crate) fn node(id: u16) -> Endpoint {
    Endpoint::Node(NodeId(id))
}

impl Shard {
    pub(crate) fn is_on(&self, node: &str) -> bool {
        self.nodes.iter().any(|other| other == node)
    }
}

impl Status {
    pub(crate) fn shard(&self, name: &str) -> Option<Shard> {
        let line = self.0.lines().find(|line| line.split_whitespace().next() == Some(name))?;
        let mut words = line.split_whitespace().skip(1).map(str::to_owned);
        let leader = words.next()?;
        Some(Shard { leader, nodes: words.take_while(|word| word.starts_with('n')).collect() })
    }

    pub(crate) fn shards(&self) -> Vec<Shard> {
        let names = self.0.lines().filter_map(|line| line.split_whitespace().next());
        names
            .filter(|name| name.starts_with("shard_"))
            .filter_map(|name| self.shard(name))
            .collect()
    }

    pub(crate) fn leader(&self, name: &str) -> Option<Endpoint> {
        let leader = self.shard(name)?.leader;
        leader.strip_prefix('n')?.parse().ok().map(node)
    }

    pub(crate) fn says(&self, text: &str) -> bool {
        self.0.contains(text)
    }

    pub(crate) fn is_healthy(&self) -> bool {
        self.is_idle() && self.all_nodes_respond() && !self.says("problem:")
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.0.contains("placement: idle")
    }

    pub(crate) fn all_nodes_respond(&self) -> bool {
        !self.0.contains("not responding")
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim().to_owned()
}

/// Runs clients in a thread of their own.
pub(crate) fn run_clients<T: Send + 'static, F: Future<Output = T>>(
    addresses: &Addresses,
    work: impl FnOnce(Addresses) -> F + Send + 'static,
) -> JoinHandle<T> {
    let addresses = addresses.clone();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let work = async { work(addresses).await };
        runtime.expect("a tokio runtime").block_on(LocalSet::new().run_until(work))
    })
}

/// The peak memory use of a process, in bytes; `None` if the system does not report it.
pub(crate) fn largest_memory(pid: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some(line.trim().strip_suffix(" kB")?.parse::<u64>().ok()? * 1024)
}

/// A process that is killed when this is dropped.
pub(crate) struct Running(pub(crate) Child);

impl Running {
    pub(crate) fn start(command: &mut Command) -> Self {
        Self(command.spawn().expect("the program runs"))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // Both calls fail if the process has already exited.
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// Requests `path` over HTTP and returns the response with its headers.
pub(crate) fn http_get(address: &str, path: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    write!(stream, "GET {path} HTTP/1.0\r\n\r\n")?;
    io::read_to_string(stream)
}

/// Finds consecutive free ports. They are below the range that systems use for outgoing connections: such a connection
/// could take the port of a node that is down, or even connect to itself.
pub(crate) fn free_ports(count: u16) -> Vec<u16> {
    // A port also looks free while the process of another test is down. So a test locks its range until it ends.
    static LOCKS: Mutex<Vec<File>> = Mutex::new(Vec::new());
    const RANGE: u16 = 10;
    assert!(count <= RANGE);
    let is_free = |port: &u16| TcpListener::bind(("127.0.0.1", *port)).is_ok();
    for first in (24_000..30_000).step_by(RANGE.into()) {
        let lock = File::create(format!("{}/ports-{first}", env!("CARGO_TARGET_TMPDIR")));
        let (lock, ports) =
            (lock.expect("a writable folder"), Vec::from_iter(first..first + count));
        if lock.try_lock().is_ok() && ports.iter().all(is_free) {
            LOCKS.lock().expect("no panic").push(lock);
            return ports;
        }
    }
    panic!("found no free ports");
}
