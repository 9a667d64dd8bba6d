//! Writes the data folders of a new cluster: the first shards on the first nodes, and placement's record of them.
//!
//! Nothing else creates a cluster. A node with an empty folder joins an existing one, because it may have lost its
//! disk; if it created shards instead, two clusters could hold the same keys.

use std::path::Path;

use shardscope_core::disk::Batch;
use shardscope_core::id::NodeId;
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::placement::first_rows;
use shardscope_core::raft::bootstrap;
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;
use thiserror::Error;

use crate::client::FIRST_OWN_ID;
use crate::frame::identity::Identity;
use crate::host::Host;
use crate::placement::SESSIONS;
use crate::store::{Store, StoreError, Stored};

/// Why a cluster was not created.
#[derive(Debug, Error)]
pub enum CreateError {
    /// The folder exists, and is not empty.
    #[error("{0} already exists: choose a new folder")]
    Exists(String),
    /// A file cannot be written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The system provides no random numbers.
    #[error("the system provides no random numbers: {0}")]
    Random(#[from] getrandom::Error),
}

/// Creates `folder` with a subfolder for placement and one for each of the first `voters` nodes: `placement`, `n1`
/// and so on. The cluster begins with `shards` shards, which divide `keys` equally.
///
/// # Errors
/// If the folder has content or cannot be written.
pub async fn create(
    folder: &Path,
    shards: u16,
    voters: u16,
    keys: KeyRange,
) -> Result<(), CreateError> {
    if !is_unused(folder) {
        return Err(CreateError::Exists(folder.display().to_string()));
    }
    let identity = Identity::Cluster { id: getrandom::u64()?, is_upgraded: false };
    let first = bootstrap::first_shards(shards, voters, keys);
    for node in (1..=voters).map(NodeId) {
        write(
            folder,
            identity,
            Endpoint::Node(node),
            bootstrap::first_rows(node, first.iter(), false),
        )
        .await?;
    }
    let next_replica = u64::from(shards) * u64::from(voters) + 1;
    let rows = first_rows(first.into_iter(), next_replica);
    write(folder, identity, Endpoint::Placement, rows).await
}

/// Whether the folder is missing or empty.
pub(crate) fn is_unused(folder: &Path) -> bool {
    !folder.exists() || folder.read_dir().is_ok_and(|mut entries| entries.next().is_none())
}

/// All keys. `u64::MAX` is not a key, because a range excludes its end.
pub const ALL_KEYS: KeyRange = KeyRange { start: Key(0), end: Key(u64::MAX) };

async fn write<K, V>(
    folder: &Path,
    identity: Identity,
    own: Endpoint,
    rows: Batch<K, V>,
) -> Result<(), CreateError>
where
    K: Stored + Ord + Copy,
    V: Stored,
{
    let (host, name) = (Host::new(own)?, own.to_string());
    let store = Store::open(&folder.join(&name), &name)?;
    store.set_identity(identity).await?;
    if own == Endpoint::Placement {
        // No node of a new cluster has an old version.
        store.reserve(SESSIONS, FIRST_OWN_ID).await?;
    }
    let (disk, failure) = store.open_disk(host.handle.clone(), Owner::WORLD)?;
    tokio::select! {
        () = disk.write_durable(rows) => Ok(store.close().await?),
        error = failure.wait() => Err(error.into()),
    }
}
