//! Startup code that the node and placement processes share.

use std::path::PathBuf;

use thiserror::Error;
use tokio::net::TcpListener;

use crate::addresses::HostPort;
use crate::frame::identity::Identity;
use crate::store::{Store, StoreError};
use crate::wire::Admission;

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
    /// No longer returned: placement can start with an empty folder.
    #[error("{0} contains no data of a cluster")]
    NoCluster(String),
    /// Most other processes belong to another cluster.
    #[error(
        "this folder has the data of {0}, but the other processes belong to {1}: start with the right folder, or with an empty one"
    )]
    OtherCluster(Identity, Identity),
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

/// If this variable is set, a process stops when its input is closed, which happens however its parent ends.
pub(crate) const STOPS_WITH_PARENT: &str = "SHARDSCOPE_STOPS_WITH_PARENT";

/// Waits until the parent has ended, if the process is to stop with it.
pub(crate) async fn parent_ended() {
    if std::env::var_os(STOPS_WITH_PARENT).is_none() {
        return std::future::pending().await;
    }
    let (ended, has_ended) = tokio::sync::oneshot::channel();
    // Not `spawn_blocking`: the runtime's shutdown would wait for this read.
    std::thread::spawn(|| ended.send(std::io::copy(&mut std::io::stdin(), &mut std::io::sink())));
    drop(has_ended.await);
}

/// Admits only the processes of the cluster that `store` belongs to.
pub(crate) fn admission(
    store: &Store,
    has_rows: bool,
    nodes: u16,
) -> Result<Admission, StoreError> {
    let (identity, store) = (store.identity(has_rows)?, store.clone());
    tracing::info!("its folder belongs to {identity}");
    Ok(Admission::new(
        identity,
        nodes,
        Box::new(move |identity| {
            let store = store.clone();
            Box::pin(
                async move { store.set_identity(identity).await.map_err(std::io::Error::other) },
            )
        }),
    ))
}

/// Binds a listener to `address`.
pub(crate) async fn bind(address: &HostPort) -> Result<TcpListener, ServeError> {
    let listener = TcpListener::bind(address.as_str()).await;
    listener.map_err(|error| ServeError::Listen(address.clone(), error))
}
