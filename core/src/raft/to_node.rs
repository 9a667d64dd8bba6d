//! What a replica reports to the node that holds it.

use std::rc::Rc;

use crate::id::{ReplicaAddress, ShardId};
use crate::key::Epoch;

/// A change of one replica that concerns other replicas of its node, or whether the node keeps it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ToNode {
    /// The replica of this shard has become its leader.
    BecameLeader(ShardId),
    /// The replica of `parent` applied a split and wrote the first rows of `child`.
    SplitApplied {
        /// The new replica on this node.
        child: ReplicaAddress,
        /// The shard that was split.
        parent: ShardId,
    },
    /// A snapshot gave this replica its range.
    Initialized(ReplicaAddress),
    /// This replica applied a membership that it is not part of.
    Removed(ReplicaAddress),
    /// A peer that has applied a newer membership says that this replica is no longer part of it.
    Expelled(ReplicaAddress),
    /// The left neighbour has absorbed this replica, and has replaced its rows by a tombstone with this epoch.
    Absorbed(ReplicaAddress, Epoch),
    /// This replica cannot apply a merge, because the node has no readable copy of the other shard.
    CannotAbsorb(ReplicaAddress),
    /// This follower on another node lacks entries that it has acknowledged.
    LostEntries(ReplicaAddress),
}

/// Reports to the node. Never called while a replica's state is borrowed.
pub type NotifyNode = Rc<dyn Fn(ToNode)>;
