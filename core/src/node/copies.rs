//! Takes copies of shards for a backup, and holds writes meanwhile.

use futures::future::join_all;

use super::Node;
use crate::key::Descriptor;
use crate::message::Request;
use crate::operation::{ReadMode, ReadPolicy};
use crate::raft::state::ShardState;
use crate::replica::{Replica, WakeReason};

/// How many replicas one call wakes. Each of them starts an election.
const WOKEN_MAX: usize = 64;

impl Node {
    /// Makes new writes wait until [`release_writes`](Self::release_writes).
    pub fn hold_writes(&self) {
        self.0.writes.close();
    }

    /// Lets the waiting writes continue.
    pub fn release_writes(&self) {
        self.0.writes.open();
    }

    /// Copies the shards that this node leads. Each copy is a linearizable read, and shares its memory with the shard.
    ///
    /// A sleeping shard is left out. Repeated calls wake all shards, and keep them awake.
    pub async fn copy_shards(&self) -> Vec<ShardState> {
        let replicas = self.replicas();
        replicas.iter().for_each(Replica::set_used);
        for replica in replicas.iter().filter(|it| it.asleep().is_some()).take(WOKEN_MAX) {
            self.wake(replica, WakeReason::Needed);
        }
        let leaders = replicas.iter().filter(|replica| replica.is_leader());
        join_all(leaders.map(|leader| self.copy(leader))).await.into_iter().flatten().collect()
    }

    async fn copy(&self, leader: &Replica) -> Option<ShardState> {
        let Descriptor { shard, range, epoch, .. } = leader.descriptor()?;
        let (key, version) = (range.start, epoch.version);
        let mode = ReadMode { policy: ReadPolicy::ReadIndex, allow_follower: false };
        let request = Request::Read { key, version, mode };
        let (replica, ..) = self.read(shard, (key, version), mode, request).await.ok()?;
        replica.raft()?.machine().state(ShardState::clone)
    }
}
