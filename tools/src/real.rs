//! Starts a cluster of real processes on this machine for tests and benchmarks, with clients in this process.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use shardscope_core::client::LoadOptions;
use shardscope_server::addresses::{Addresses, HostPort};
use shardscope_server::client::{ConnectedClient, add_client, allocate_session, connect};
use shardscope_server::host::Host;
use shardscope_server::node::NodeConfig;
use shardscope_server::processes::Processes;
use shardscope_server::secret::Secret;
use tempfile::TempDir;
use tokio::task::LocalSet;

/// The usual number of replicas of each shard. They are on the first nodes.
pub const VOTERS: u16 = 3;

/// Runs `work` on one thread.
///
/// # Errors
/// If `work` fails, or the async runtime cannot start.
pub fn block_on<T>(
    work: impl Future<Output = Result<T, Box<dyn Error>>>,
) -> Result<T, Box<dyn Error>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(LocalSet::new().run_until(work))
}

/// The settings of a cluster.
pub struct ClusterConfig {
    /// The program `shardscope-server`.
    pub server: PathBuf,
    /// The first port. Placement uses it, and the nodes use the next ones.
    pub port: u16,
    /// The number of nodes.
    pub nodes: u16,
    /// The number of shards at the start.
    pub shards: u16,
    /// The settings of each node.
    pub node_config: NodeConfig,
}

/// A running cluster. Its processes end and its data is deleted when it is dropped.
pub struct Cluster {
    /// The addresses of all processes.
    pub addresses: Addresses,
    /// The processes, to kill or freeze them.
    pub processes: Processes,
    _folder: TempDir,
}

/// Creates the data of a cluster in a temporary folder. Returns that folder and the one with the data.
///
/// `server` must be the program that runs the cluster first: an older one could not read what this version creates.
pub(crate) fn create_data(
    server: &Path,
    shards: u16,
    voters: u16,
) -> Result<(TempDir, PathBuf), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let data = folder.path().join("data");
    let (voters, shards) = (voters.to_string(), shards.to_string());
    let mut create = Command::new(server);
    create.env("SHARDSCOPE_SECRET", Secret::in_folder(folder.path())?.file());
    create.arg("create").arg(&data).args(["--voters", &voters, "--shards", &shards]);
    if create.stdout(Stdio::null()).status()?.success() {
        Ok((folder, data))
    } else {
        Err(format!("{} cannot create a cluster", server.display()).into())
    }
}

impl Cluster {
    /// Creates a cluster in a temporary folder and starts its processes.
    ///
    /// # Errors
    /// If the folder cannot be created or a process cannot be started.
    pub fn start(config: ClusterConfig) -> Result<Self, Box<dyn Error>> {
        Self::start_with_voters(config, VOTERS)
    }

    /// Like [`start`](Self::start), with this number of replicas of each shard.
    ///
    /// # Errors
    /// If the folder cannot be created or a process cannot be started.
    pub fn start_with_voters(config: ClusterConfig, voters: u16) -> Result<Self, Box<dyn Error>> {
        let mut cluster = Self::create_with_voters(config, voters)?;
        cluster.processes.start_all()?;
        Ok(cluster)
    }

    /// Like [`start`](Self::start), but starts no process.
    ///
    /// # Errors
    /// If the folder cannot be created.
    pub fn create(config: ClusterConfig) -> Result<Self, Box<dyn Error>> {
        Self::create_with_voters(config, VOTERS)
    }

    fn create_with_voters(config: ClusterConfig, voters: u16) -> Result<Self, Box<dyn Error>> {
        let ClusterConfig { server, port, nodes, shards, node_config } = config;
        let (folder, data) = create_data(&server, shards, voters)?;
        let address = |port: u16| format!("127.0.0.1:{port}").parse::<HostPort>();
        let all = (1..=nodes).map(|node| address(port + node)).collect::<Result<Vec<_>, _>>()?;
        let addresses = Addresses {
            nodes: all,
            placement: address(port)?,
            secret: Secret::in_folder(folder.path())?,
        };
        let mut processes = Processes::new(server, data, addresses.clone());
        processes.set_node_config(node_config);
        Ok(Self { addresses, processes, _folder: folder })
    }

    /// Starts clients that create load while the returned host runs.
    ///
    /// # Errors
    /// If placement does not answer.
    pub async fn load(&self, clients: u16, load: &LoadOptions) -> Result<Host, Box<dyn Error>> {
        start_clients(&self.addresses, &vec![load.clone(); clients.into()]).await
    }
}

/// Starts a client for each of the `loads`. They work while the returned host runs.
///
/// # Errors
/// If placement does not answer.
pub async fn start_clients(
    addresses: &Addresses,
    loads: &[LoadOptions],
) -> Result<Host, Box<dyn Error>> {
    let (first, others) = loads.split_first().ok_or("there is no client")?;
    let ConnectedClient { host, client } =
        connect(addresses, allocate_session(addresses).await?, first.clone())?;
    let mut all = vec![client];
    for load in others {
        all.push(add_client(&host, allocate_session(addresses).await?, load.clone()));
    }
    all.iter().for_each(|client| client.set_background_load(true));
    Ok(host)
}
