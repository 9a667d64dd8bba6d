//! The cluster of the fault test: real processes, and a link in front of each node.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::File;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use shardscope_core::id::NodeId;
use shardscope_core::traffic::Endpoint;
use shardscope_server::addresses::{Addresses, HostPort};
use shardscope_server::node::NodeConfig;
use shardscope_server::processes::Processes;
use shardscope_server::secret::Secret;
use shardscope_server::slow_link::SlowLink;
use tempfile::TempDir;

use super::NODES;
use crate::real::{VOTERS, create_data};

/// A running cluster. Its processes end and its data is deleted when it is dropped.
pub(super) struct Cluster {
    /// The processes. The addresses of the nodes are those of their links.
    pub(super) processes: Processes,
    links: BTreeMap<NodeId, SlowLink>,
    folder: TempDir,
}

impl Cluster {
    /// Creates a cluster with one shard, and starts it. Placement uses `port`, the links use the next ones, and the
    /// nodes those after them.
    pub(super) fn start(program: &Path, port: u16) -> Result<Self, Box<dyn Error>> {
        let (folder, data) = create_data(program, 1, VOTERS)?;
        let address = |offset: u16| SocketAddr::from(([127, 0, 0, 1], port + offset));
        let host_port = |offset| address(offset).to_string().parse::<HostPort>();
        let addresses = Addresses {
            nodes: (1..=NODES).map(host_port).collect::<Result<_, _>>()?,
            placement: host_port(0)?,
            secret: Secret::in_folder(folder.path())?,
        };
        let (mut processes, mut links) =
            (Processes::new(program.into(), data, addresses), BTreeMap::new());
        processes.set_node_config(NodeConfig { breakable: true, ..NodeConfig::default() });
        for node in 1..=NODES {
            let listen = NODES + node;
            links.insert(NodeId(node), SlowLink::start(address(node), address(listen))?);
            processes.set_listen_address(Endpoint::Node(NodeId(node)), host_port(listen)?);
        }
        processes.start_all()?;
        Ok(Self { processes, links, folder })
    }

    /// The link over which all others connect to `node`.
    pub(super) fn link(&self, node: NodeId) -> &SlowLink {
        &self.links[&node]
    }

    /// Fails if a process has ended by itself, for example because it cannot read its data.
    pub(super) fn check_running(&mut self) -> io::Result<()> {
        match self.processes.take_exited().first() {
            Some((process, status)) => Err(io::Error::other(format!(
                "{process} has ended by itself ({status}): see its log"
            ))),
            None => Ok(()),
        }
    }

    /// Adds a line to the log of faults, with the time in UTC, as in the logs of the processes.
    pub(super) fn log_fault(&self, line: &str) -> io::Result<()> {
        let file = self.processes.folder().join("faults.log");
        let mut file = File::options().create(true).append(true).open(file)?;
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let (second, millisecond) = (since.as_secs() % 86_400, since.subsec_millis());
        let (hour, minute, second) = (second / 3_600, second / 60 % 60, second % 60);
        writeln!(file, "{hour:02}:{minute:02}:{second:02}.{millisecond:03} {line}")
    }

    /// Ends all processes, and returns the folder with their data and logs, which stays.
    pub(super) fn keep_folder(mut self) -> PathBuf {
        self.processes.kill_all();
        self.folder.disable_cleanup(true);
        self.processes.folder().to_owned()
    }
}
