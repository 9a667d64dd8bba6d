//! What an operator can ask for, and why placement may refuse it.

use serde::{Deserialize, Serialize};

use super::{Layout, MergeError};
use crate::checker::names;
use crate::event::RequestResult;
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

    /// The result of the requests that this one [replaces](Self::replaces).
    #[must_use]
    pub fn result_of_replaced(&self) -> RequestResult {
        RequestResult::Replaced(match self {
            Self::Transfer(shard, node) => format!("a later command transfers {shard} to {node}"),
            Self::Move(shard, to) => {
                format!("a later command moves {shard} to {}", names(to.nodes()))
            }
            Self::Undrain(node) => format!("a later command returns {node} to service"),
            _ => "a later command contradicts it".into(),
        })
    }

    /// The change in a few words, such as `the split of shard_a`.
    pub(crate) fn summary(&self) -> String {
        match self {
            Self::Split(shard, _) => format!("the split of {shard}"),
            Self::Move(shard, _) => format!("the move of {shard}"),
            Self::Merge([one, other], _) => format!("the merge of {one} and {other}"),
            Self::Transfer(shard, node) => format!("the transfer of {shard} to {node}"),
            Self::Drain(node) => format!("the drain of {node}"),
            Self::Undrain(node) => format!("the return of {node} to service"),
        }
    }
}

/// An accepted request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestRecord {
    /// A number that no other request has.
    pub ticket: u64,
    /// What was asked for.
    pub request: OperatorRequest,
    /// `None` while the request is open.
    pub result: Option<RequestResult>,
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
