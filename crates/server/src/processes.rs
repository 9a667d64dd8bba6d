//! Runs the processes of a cluster as child processes on this machine: starts, kills and freezes them.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use shardscope_core::traffic::Endpoint;

use crate::addresses::{Addresses, HostPort};
use crate::node::NodeConfig;
use crate::placement::PlacementConfig;
use crate::process::STOPS_WITH_PARENT;

/// How long a process may take to write its last changes.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
const STOP_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The processes of a cluster. Dropping it stops them.
pub struct Processes {
    program: PathBuf,
    folder: PathBuf,
    addresses: Addresses,
    node_config: NodeConfig,
    /// The listen addresses of processes that others reach at a different address.
    listen: BTreeMap<Endpoint, HostPort>,
    /// `None` for the program's defaults.
    placement_config: Option<PlacementConfig>,
    running: BTreeMap<Endpoint, Child>,
}

impl Processes {
    /// Prepares the processes of a cluster; none is started yet. `program` is `shardscope-server`, and
    /// [`create`](crate::create::create) must have created `folder`.
    #[must_use]
    pub fn new(program: PathBuf, folder: PathBuf, addresses: Addresses) -> Self {
        let listen = Default::default();
        let running = Default::default();
        let node_config = Default::default();
        let placement_config = Default::default();
        Self { program, folder, addresses, listen, node_config, placement_config, running }
    }

    /// Sets the configuration of nodes that start later.
    pub fn set_node_config(&mut self, config: NodeConfig) {
        self.node_config = config;
    }

    /// Sets the configuration that placement gets when it next starts.
    pub fn set_placement_config(&mut self, config: PlacementConfig) {
        self.placement_config = Some(config);
    }

    /// Sets the address on which a process listens when it next starts. Others still connect to its address in the
    /// cluster, so something has to forward their connections.
    pub fn set_listen_address(&mut self, process: Endpoint, address: HostPort) {
        self.listen.insert(process, address);
    }

    /// Sets the program for processes and commands that start later, for example to upgrade a cluster.
    pub fn set_program(&mut self, program: PathBuf) {
        self.program = program;
    }

    /// The addresses of the cluster.
    #[must_use]
    pub fn addresses(&self) -> &Addresses {
        &self.addresses
    }

    /// Returns a command that runs the program with the addresses of this cluster.
    #[must_use]
    pub fn command(&self) -> Command {
        let peers: Vec<&str> = self.addresses.nodes.iter().map(HostPort::as_str).collect();
        let mut command = Command::new(&self.program);
        command.env("SHARDSCOPE_PEERS", peers.join(","));
        command.env("SHARDSCOPE_PLACEMENT", self.addresses.placement.as_str());
        command.env("SHARDSCOPE_SECRET", self.addresses.secret.file());
        command
    }

    /// Starts all processes that are not running.
    ///
    /// # Errors
    /// If the system cannot start a process.
    pub fn start_all(&mut self) -> io::Result<()> {
        crate::private::create_folder(&self.folder)?;
        let all: Vec<Endpoint> = self.addresses.all().map(|(process, _)| process).collect();
        all.into_iter().try_for_each(|process| self.start(process))
    }

    /// Starts a process, unless it is running. Its output is appended to its log.
    ///
    /// # Errors
    /// If the system cannot start it.
    pub fn start(&mut self, process: Endpoint) -> io::Result<()> {
        if self.running.contains_key(&process) {
            return Ok(());
        }
        let mut command = self.command();
        match process {
            Endpoint::Node(id) => {
                let NodeConfig { capacity, sleep_after, breakable } = self.node_config;
                command.args(["node", "--id", &id.0.to_string()]);
                command.args(["--capacity", &capacity.to_string()]);
                command.args(["--sleep-after", &sleep_after.to_string()]);
                command.args(breakable.then_some("--breakable"))
            }
            _ => {
                let config = self.placement_config.map(PlacementConfig::to_args);
                command.arg("placement").args(config.unwrap_or_default())
            }
        };
        if let Some(address) = self.listen.get(&process) {
            command.args(["--listen", address.as_str()]);
        }
        let log = File::options().create(true).append(true).open(self.log_file(process))?;
        command.arg("--data").arg(self.data_folder(process)).stderr(log);
        command.env(STOPS_WITH_PARENT, "1").stdin(Stdio::piped());
        self.running.insert(process, command.spawn()?);
        Ok(())
    }

    /// Kills a process with SIGKILL.
    pub fn kill(&mut self, process: Endpoint) {
        if let Some(mut child) = self.running.remove(&process) {
            // Both calls fail if the process has already exited.
            drop(child.kill());
            drop(child.wait());
        }
    }

    /// Freezes a process with SIGSTOP.
    ///
    /// # Errors
    /// If the signal cannot be sent.
    pub fn freeze(&self, process: Endpoint) -> io::Result<()> {
        self.signal(process, "-STOP")
    }

    /// Resumes a frozen process with SIGCONT.
    ///
    /// # Errors
    /// If the signal cannot be sent.
    pub fn resume(&self, process: Endpoint) -> io::Result<()> {
        self.signal(process, "-CONT")
    }

    fn signal(&self, process: Endpoint, signal: &str) -> io::Result<()> {
        let Some(pid) = self.pid(process) else { return Ok(()) };
        Command::new("kill").args([signal, &pid.to_string()]).status().map(drop)
    }

    /// Stops a process with SIGTERM, and kills it if it takes too long.
    pub fn stop(&mut self, process: Endpoint) {
        self.stop_together(&[process]);
    }

    /// Stops all processes with SIGTERM, so that they close their data, and kills those that take too long.
    pub fn stop_all(&mut self) {
        self.stop_together(&self.running.keys().copied().collect::<Vec<_>>());
    }

    fn stop_together(&mut self, processes: &[Endpoint]) {
        for process in processes {
            // A frozen process must first resume. If the system has no command for signals, the process is killed.
            if self.signal(*process, "-TERM").is_err() {
                self.kill(*process);
            }
            drop(self.resume(*process));
        }
        let started = Instant::now();
        for process in processes {
            while let Some(Ok(None)) = self.running.get_mut(process).map(Child::try_wait)
                && started.elapsed() < STOP_TIMEOUT
            {
                sleep(STOP_POLL_INTERVAL);
            }
            self.kill(*process);
        }
    }

    /// Kills all processes.
    pub fn kill_all(&mut self) {
        while let Some((process, _)) = self.running.first_key_value() {
            self.kill(*process);
        }
    }

    /// The process id of a running process.
    #[must_use]
    pub fn pid(&self, process: Endpoint) -> Option<u32> {
        self.running.get(&process).map(Child::id)
    }

    /// Returns the processes that have exited by themselves since the last call.
    pub fn take_exited(&mut self) -> Vec<(Endpoint, ExitStatus)> {
        let status =
            |(process, child): (&Endpoint, &mut Child)| Some((*process, child.try_wait().ok()??));
        let exited: Vec<_> = self.running.iter_mut().filter_map(status).collect();
        self.running.retain(|process, _| exited.iter().all(|(other, _)| other != process));
        exited
    }

    /// The data folder of a process.
    #[must_use]
    pub fn data_folder(&self, process: Endpoint) -> PathBuf {
        self.folder.join(process.to_string())
    }

    /// The log file of a process.
    #[must_use]
    pub fn log_file(&self, process: Endpoint) -> PathBuf {
        self.folder.join(format!("{process}.log"))
    }

    /// The folder with the data and the logs of the whole cluster.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.stop_all();
    }
}
