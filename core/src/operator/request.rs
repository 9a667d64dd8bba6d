//! What an operator can ask for, and why placement may refuse it.

use serde::{Deserialize, Serialize};

use super::{Layout, MergeError};
use crate::id::{NodeId, ShardId};
use crate::key::{Key, KeyRange};

/// A change that an operator asks for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperatorRequest {
    /// Split the shard at this key.
    Split(ShardId, Key),
    /// Move the shard to these nodes.
    Move(ShardId, Layout),
    /// Merge two neighbours that have this many keys together.
    Merge([ShardId; 2], u64),
    /// Let this node lead the shard.
    Transfer(ShardId, NodeId),
    /// Take the node out of service.
    Drain(NodeId),
    /// Return the node to service.
    Undrain(NodeId),
}

impl OperatorRequest {
    /// The shards that it names.
    #[must_use]
    pub fn shards(&self) -> &[ShardId] {
        match self {
            Self::Split(shard, _) | Self::Move(shard, _) | Self::Transfer(shard, _) => {
                std::slice::from_ref(shard)
            }
            Self::Merge(shards, _) => shards,
            Self::Drain(_) | Self::Undrain(_) => &[],
        }
    }

    /// Whether it takes the place of an `open` request. A repeated transfer does, because each one is a single attempt.
    #[must_use]
    pub fn replaces(&self, open: &Self) -> bool {
        match (self, open) {
            (Self::Move(shard, new), Self::Move(of, old)) => shard == of && new != old,
            (Self::Transfer(shard, _), Self::Transfer(of, _)) => shard == of,
            (Self::Drain(node), Self::Undrain(of)) | (Self::Undrain(node), Self::Drain(of)) => {
                node == of
            }
            _ => false,
        }
    }
}

/// Why placement refuses a request. Nothing has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestRefusal {
    /// Placement has not heard from enough nodes since it started.
    Starting,
    /// Placement does not know the shard.
    NoSuchShard(ShardId),
    /// The cluster has no such node.
    NoSuchNode(NodeId),
    /// The key would leave one half of the shard's range empty.
    SplitKey(ShardId, Key, KeyRange),
    /// An earlier change of the shard is not complete.
    Busy(ShardId),
    /// The shard has no quorum, so it cannot agree on a change.
    Unavailable(ShardId),
    /// The layout names this node twice.
    DuplicateNode(NodeId),
    /// The layout has this many voters, and no quorum without these silent ones.
    NoQuorum(ShardId, usize, Vec<NodeId>),
    /// The requested leader is no voter.
    NotAVoter(ShardId, NodeId),
    /// The requested leader sends no heartbeats.
    NotLive(ShardId, NodeId),
    /// The node is out of service.
    Draining(NodeId),
    /// The shards cannot be merged.
    Merge(MergeError),
}
