//! Three processes of the system's own etcd, with gRPC clients.

use std::cell::RefCell;
use std::error::Error;
use std::io;
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::time::Duration;

use tempfile::TempDir;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, sleep_until};

use super::closed_loop::{LatencyRecorder, LoadResult};
use super::kv::Connection;
use super::{KEYS, NODES, Workload};

/// The first port to use on this machine.
const PORT: u16 = 7_500;
/// The time limit for their start.
const START_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The number of clients per connection.
const CLIENTS_PER_CONNECTION: u16 = 32;

pub(super) struct Cluster {
    processes: Vec<Child>,
    /// The port of the leader.
    leader: u16,
    _data: TempDir,
}

impl Cluster {
    pub(super) async fn start() -> Result<Self, Box<dyn Error>> {
        let data = tempfile::tempdir()?;
        let url = |port: u16| format!("http://127.0.0.1:{port}");
        let name = |node: u16| format!("n{node}");
        let all: Vec<_> =
            (1..=NODES).map(|n| format!("{}={}", name(n), url(PORT + 10 + n))).collect();
        let start = |node: u16| {
            let (client_url, peer_url) = (url(PORT + node), url(PORT + 10 + node));
            let mut etcd = Command::new("etcd");
            etcd.args(["--name", &name(node), "--initial-cluster", &all.join(",")]);
            etcd.arg("--data-dir").arg(data.path().join(name(node)));
            etcd.args([
                "--listen-client-urls",
                &client_url,
                "--advertise-client-urls",
                &client_url,
            ]);
            etcd.args([
                "--listen-peer-urls",
                &peer_url,
                "--initial-advertise-peer-urls",
                &peer_url,
            ]);
            etcd.args(["--logger", "zap", "--log-level", "error"]);
            etcd.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()
        };
        let processes: Result<Vec<_>, io::Error> = (1..=NODES).map(start).collect();
        let processes = processes.map_err(|error| {
            format!("cannot start etcd: {error}. Install the package etcd-server")
        })?;
        let mut cluster = Self { processes, leader: PORT + 1, _data: data };
        cluster.leader = cluster.find_leader().await?;
        Ok(cluster)
    }

    async fn find_leader(&self) -> Result<u16, Box<dyn Error>> {
        let started = Instant::now();
        loop {
            for port in (1..=NODES).map(|node| PORT + node) {
                if let Ok(mut connection) = Connection::connect(port).await
                    && connection.leads().await.unwrap_or(false)
                {
                    return Ok(port);
                }
            }
            if started.elapsed() > START_TIMEOUT {
                return Err("etcd has no leader".into());
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Runs `clients` clients in this process.
    pub(super) async fn run(
        &self,
        workload: Workload,
        clients: u16,
    ) -> Result<LoadResult, Box<dyn Error>> {
        let recorder = Rc::new(RefCell::new(LatencyRecorder::start()));
        let mut connections = Vec::new();
        for _ in 0..clients.div_ceil(CLIENTS_PER_CONNECTION) {
            connections.push(Connection::connect(self.leader).await?);
        }
        let tasks: Vec<_> = (0..clients)
            .map(|client| {
                let connection = connections[usize::from(client / CLIENTS_PER_CONNECTION)].clone();
                spawn_local(run_client(connection, workload, client.into(), Rc::clone(&recorder)))
            })
            .collect();
        let end = recorder.borrow().end();
        sleep_until(end).await;
        for task in tasks {
            task.await??;
        }
        Ok(recorder.replace(LatencyRecorder::start()).finish())
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for process in &mut self.processes {
            // Both calls fail if the process has already exited.
            drop(process.kill());
            drop(process.wait());
        }
    }
}

/// Runs one client until the measurement ends.
async fn run_client(
    mut connection: Connection,
    workload: Workload,
    client: u64,
    recorder: Rc<RefCell<LatencyRecorder>>,
) -> Result<(), String> {
    let end = recorder.borrow().end();
    let mut key = client;
    while Instant::now() < end {
        // The step is a prime, so each client visits all keys in an irregular order.
        key = (key + 7_919) % KEYS;
        let started = Instant::now();
        match workload {
            Workload::Writes => connection.put(key + 1, client).await?,
            Workload::Reads => connection.get(key + 1).await?,
        }
        recorder.borrow_mut().record(started);
    }
    Ok(())
}
