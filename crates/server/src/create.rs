//! Writes the data folders of a new cluster: the first shards on the first nodes, and placement's record of them.
//!
//! Nothing else creates a cluster. A node with an empty folder joins an existing one, because it may have lost its
//! disk; if it created shards instead, two clusters could hold the same keys.

use std::fs;
use std::path::Path;

use shardscope_core::disk::Batch;
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::key::{Descriptor, Key, KeyRange, Member};
use shardscope_core::placement::first_rows;
use shardscope_core::raft::bootstrap;
use shardscope_core::raft::state::ShardState;
use shardscope_core::runtime::Owner;
use shardscope_core::traffic::Endpoint;
use tempfile::TempDir;
use thiserror::Error;

use crate::client::FIRST_OWN_ID;
use crate::durable::sync_name;
use crate::frame::identity::Identity;
use crate::host::Host;
use crate::placement::SESSIONS;
use crate::private;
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
    create_with(folder, &empty_shards(shards, keys), voters, voters).await
}

/// Shards without data, which divide `keys` equally.
pub(crate) fn empty_shards(count: u16, keys: KeyRange) -> Vec<ShardState> {
    let shards = bootstrap::first_shards(count, 0, keys).into_iter();
    shards.map(|it| ShardState::empty(it.shard, it.range, it.epoch)).collect()
}

/// Creates a cluster with these shards. Each gets `voters` of the first `nodes` nodes.
pub(crate) async fn create_with(
    folder: &Path,
    states: &[ShardState],
    voters: u16,
    nodes: u16,
) -> Result<(), CreateError> {
    check_unused(folder)?;
    let identity = Identity::Cluster { id: getrandom::u64()?, is_upgraded: false };
    let mut places = (1..).map(ReplicaId).zip((1..=nodes).map(NodeId).cycle());
    let describe = |&ShardState { shard, range, epoch, .. }: &ShardState| {
        let member = |(replica, node)| Member { replica, node, voter: true };
        let members = places.by_ref().take(voters.into()).map(member).collect();
        Descriptor { shard, range, epoch, members, joint: false }
    };
    let shards: Vec<_> = states.iter().map(describe).collect();
    let failed = |error| StoreError::Folder(folder.to_owned(), error);
    private::create_folder(folder).map_err(failed)?;
    // No process must start with half of its shards.
    let unfinished = TempDir::with_prefix_in("unfinished-", folder).map_err(failed)?;
    for node in (1..=nodes).map(NodeId) {
        let mut rows = bootstrap::first_rows(node, [].iter(), false);
        for (shard, state) in shards.iter().zip(states) {
            bootstrap::put_first_shard(&mut rows, node, shard, state.clone());
        }
        write(unfinished.path(), identity, Endpoint::Node(node), rows).await?;
    }
    let next_replica = states.len() as u64 * u64::from(voters) + 1;
    let rows = first_rows(shards.into_iter(), next_replica);
    write(unfinished.path(), identity, Endpoint::Placement, rows).await?;
    for process in (1..=nodes).map(NodeId).map(Endpoint::Node).chain([Endpoint::Placement]) {
        let [from, to] = [unfinished.path(), folder].map(|it| it.join(process.to_string()));
        fs::rename(from, &to).and_then(|()| sync_name(&to)).map_err(failed)?;
    }
    Ok(())
}

pub(crate) fn check_unused(folder: &Path) -> Result<(), CreateError> {
    is_unused(folder).then_some(()).ok_or_else(|| CreateError::Exists(folder.display().to_string()))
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
