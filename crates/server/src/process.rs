//! Startup code that the node and placement processes share.

use std::path::{Path, PathBuf};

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

/// The free bytes of the folder's disk, if it is nearly full.
pub(crate) fn scarce_bytes(folder: &Path) -> Option<u64> {
    let disk = fs4::statvfs(folder).ok()?;
    let files = folder.read_dir().ok()?.flatten().filter_map(|file| file.metadata().ok());
    let used = files.map(|file| file.len()).sum();
    is_scarce(disk.available_space(), disk.total_space(), used).then(|| disk.available_space())
}

/// A database file can double in one step, and other programs need room too.
fn is_scarce(free: u64, total: u64, folder_bytes: u64) -> bool {
    free < folder_bytes.max((total / 10).min(1 << 30))
}

/// Binds a listener to `address`.
pub(crate) async fn bind(address: &HostPort) -> Result<TcpListener, ServeError> {
    let listener = TcpListener::bind(address.as_str()).await;
    listener.map_err(|error| ServeError::Listen(address.clone(), error))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_disk_is_nearly_full_by_its_own_size_or_by_that_of_the_data() {
        let is_scarce =
            |[free, total, used]: [u64; 3]| super::is_scarce(free << 20, total << 20, used << 20);
        assert!(
            [[9, 100, 1], [900, 500_000, 1], [3_000, 500_000, 4_000]].into_iter().all(is_scarce)
        );
        assert!(![[20, 100, 1], [3_000, 500_000, 1_000]].into_iter().any(is_scarce));
    }
}
