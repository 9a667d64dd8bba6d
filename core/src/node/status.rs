//! The status of a node and its shards as plain data, for views, metrics and checkers.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::Node;
use crate::event::Role;
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::Descriptor;
use crate::order::Order;
use crate::raft::log_store::LogStore;
use crate::raft::state::ShardState;
use crate::raft::types::{LogId, Membership, RecordState, StoredMembership};
use crate::raft::{RaftStatus, rows};
pub use crate::replica::LogTail;
use crate::replica::{Replica, ReplicaStatus};

/// The status of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReport {
    /// All live replicas, by shard.
    pub replicas: Vec<ReplicaStatus>,
    /// The ends of their logs.
    pub logs: Vec<LogTail>,
    /// Number of client operations in the queue.
    pub queued: u32,
    /// Number of client operations that the node served in the last second.
    pub operations_per_second: u32,
}

impl Node {
    /// The node's status, with the last `entries` of each log.
    #[doc(hidden)]
    pub fn report(&self, entries: usize) -> NodeReport {
        NodeReport {
            replicas: self.replica_statuses(),
            logs: self.logs(entries),
            queued: u32::try_from(self.queued()).unwrap_or(u32::MAX),
            operations_per_second: self.operations_per_second(),
        }
    }

    /// The status of all live replicas, by shard; none while the node is down.
    pub fn replica_statuses(&self) -> Vec<ReplicaStatus> {
        self.replicas().iter().map(|replica| self.status_of(replica)).collect()
    }

    /// The status of the live replica of `shard`.
    pub fn replica_status(&self, shard: ShardId) -> Option<ReplicaStatus> {
        self.replica(shard).map(|replica| self.status_of(&replica))
    }

    fn status_of(&self, replica: &Replica) -> ReplicaStatus {
        let now = self.0.context.runtime.now();
        let since_leader_message = self.leader_heard(replica).map(|at| now.since(at));
        ReplicaStatus { since_leader_message, ..replica.status() }
    }

    /// The status of the replicas on the disk, by id; none while the node runs them.
    #[doc(hidden)]
    pub fn stored_replicas(&self) -> Vec<ReplicaStatus> {
        if self.runs_replicas() {
            return Vec::new();
        }
        let disk = &self.0.context.disk;
        let live = rows::live(self.0.context.node, disk).into_iter();
        live.map(|address| crate::replica::stored_status(address, disk)).collect()
    }

    /// The destroyed replicas that the disk remembers, by id.
    #[doc(hidden)]
    pub fn tombstones(&self) -> Vec<ReplicaAddress> {
        let (node, catalog) = (self.id(), rows::catalog(self.disk()).into_iter());
        let destroyed = catalog.filter(|it| matches!(it.1.state, RecordState::Tombstone(_)));
        destroyed.map(|(replica, it)| ReplicaAddress { node, shard: it.shard, replica }).collect()
    }

    /// The last `entries` of the log of each replica that has started, or is on the disk of a node that is
    /// down.
    #[doc(hidden)]
    pub fn logs(&self, entries: usize) -> Vec<LogTail> {
        let disk = &self.0.context.disk;
        let addresses: Vec<ReplicaAddress> = match self.runs_replicas() {
            false => rows::live(self.0.context.node, disk),
            true => {
                let started = self.replicas().into_iter().filter(Replica::has_started);
                started.map(|replica| replica.address()).collect()
            }
        };
        addresses.into_iter().map(|address| LogTail::read(address, disk, entries)).collect()
    }

    /// The applied state of each replica that is awake and has data. One that is starting has that of its snapshot.
    #[doc(hidden)]
    pub fn shard_states(&self) -> Vec<(ReplicaId, ShardState)> {
        let state = |replica: &Replica| {
            let id = replica.address().replica;
            let state = match replica.has_started() {
                true => replica.raft()?.machine().state(ShardState::clone)?,
                false => ShardState::clone(&rows::snapshot(&self.0.context.disk, id)?.state),
            };
            Some((id, state))
        };
        self.replicas().iter().filter_map(state).collect()
    }

    /// The shard that is to absorb `shard`, if its replica on this node is frozen at that epoch.
    #[doc(hidden)]
    pub fn merge_target(&self, shard: &Descriptor) -> Option<ShardId> {
        let merge = self.replica(shard.shard)?.frozen()?;
        (merge.right_epoch == shard.epoch).then_some(merge.left)
    }

    /// The newest membership that the replica of `shard` has applied.
    #[doc(hidden)]
    pub fn applied_membership(&self, shard: ShardId) -> Option<StoredMembership> {
        let replica = self.replica(shard)?;
        match replica.raft() {
            Some(raft) => Some(raft.machine().membership()),
            None => replica.slept().map(|slept| slept.membership.clone()),
        }
    }

    /// The newest membership in the log of the replica of `shard`. Raft uses it, applied or not.
    #[doc(hidden)]
    pub fn newest_membership(&self, shard: ShardId) -> Option<Membership> {
        let replica = self.replica(shard)?;
        match replica.raft() {
            Some(raft) => Some(raft.newest_membership()),
            // A sleeping replica has applied its whole log.
            None => replica.slept().map(|slept| slept.membership.membership().clone()),
        }
    }

    /// Whether the replica of `shard` cannot install a snapshot that it has received, because its apply loop is stuck.
    /// A snapshot cannot overtake the entries in that loop's queue. Until it is installed, the replica neither stores
    /// entries nor votes, and so drops out of the quorum.
    #[doc(hidden)]
    pub fn has_stuck_snapshot(&self, shard: ShardId) -> bool {
        self.replica(shard).is_some_and(|replica| replica.has_stuck_snapshot())
    }

    /// The log id of the last entry of `replica`.
    #[doc(hidden)]
    pub fn last_log_id(&self, address: ReplicaAddress) -> Option<LogId> {
        LogStore::new(self.0.context.disk.clone(), address.replica).last_log_id()
    }
}

/// The newest descriptor of each shard that any replica has applied, sorted by range. A shard that was absorbed in a
/// merge is left out, even if some of its replicas remain.
pub fn shards(applied: impl Iterator<Item = Descriptor>) -> Vec<Descriptor> {
    let mut newest: Vec<Descriptor> = Vec::new();
    // All nodes list their shards in the same order. So the next shard is usually the one after the last match.
    let mut next = 0;
    for descriptor in applied {
        let is_same = |known: &Descriptor| known.shard == descriptor.shard;
        let here = Some(next).filter(|at| newest.get(*at).is_some_and(is_same));
        let at = here.or_else(|| newest.iter().position(is_same)).unwrap_or(newest.len());
        match newest.get_mut(at) {
            Some(known) if known.epoch < descriptor.epoch => *known = descriptor,
            Some(_) => {}
            None => newest.push(descriptor),
        }
        next = at + 1;
    }
    // A shard comes after all that can supersede it.
    newest.order_by_key(|d| (d.range.start, Reverse(d.epoch.version), d.shard));
    let mut covering: Vec<Descriptor> = Vec::new();
    newest.retain(|shard| {
        covering.retain(|before| before.range.contains(shard.range.start));
        covering.push(Descriptor { members: Vec::new(), ..*shard });
        !covering.iter().any(|before| before.supersedes(shard))
    });
    newest
}

/// The node that leads a shard. If several replicas believe that they lead, this is the one with the greatest
/// term.
pub fn leader<'a>(
    replicas: impl Iterator<Item = (ReplicaAddress, Option<&'a RaftStatus>)>,
    shard: ShardId,
    is_up: impl Fn(NodeId) -> bool,
) -> Option<NodeId> {
    let members = replicas.filter(|(address, _)| address.shard == shard);
    let started = members.filter_map(|(address, status)| Some((status?, address.node)));
    let leaders = started.filter(|(raft, node)| raft.role == Role::Leader && is_up(*node));
    leaders.max_by_key(|(raft, _)| raft.term).map(|(_, node)| node)
}
