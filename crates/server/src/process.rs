//! Startup code that the node and placement processes share.

use std::path::PathBuf;

use thiserror::Error;
use tokio::net::TcpListener;

use crate::addresses::HostPort;
use crate::store::StoreError;

/// Why a process of the cluster cannot start or has to stop.
#[derive(Debug, Error)]
pub enum ServeError {
    /// Its data cannot be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The address cannot be used.
    #[error("cannot listen on {0}: {1}")]
    Listen(HostPort, std::io::Error),
    /// The system cannot report Ctrl-C or SIGTERM.
    #[error("cannot wait for the signal to stop: {0}")]
    Signal(std::io::Error),
    /// The system provides no random numbers.
    #[error("the system provides no random numbers: {0}")]
    Random(#[from] getrandom::Error),
    /// OpenRaft rejects its settings.
    #[error("OpenRaft rejects its settings: {0}")]
    Raft(String),
    /// The folder has no data of a cluster.
    #[error("{0} contains no cluster: create one with `shardscope create`")]
    NoCluster(String),
}

/// Where a process keeps its data and listens.
pub struct ProcessConfig {
    /// The folder of its data.
    pub folder: PathBuf,
    /// The address to listen on.
    pub listen: HostPort,
    /// The address on which to serve metrics; `None` to serve none.
    pub metrics: Option<HostPort>,
}

/// Binds a listener to `address`.
pub(crate) async fn bind(address: &HostPort) -> Result<TcpListener, ServeError> {
    let listener = TcpListener::bind(address.as_str()).await;
    listener.map_err(|error| ServeError::Listen(address.clone(), error))
}
