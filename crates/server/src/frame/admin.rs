//! Requests to placement and their answers.

use serde::{Deserialize, Serialize};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::message::ShardLocation;
use shardscope_core::placement::{DrainProgress, MergeError, NodeState, RequestRecord};
use thiserror::Error;

/// A request to placement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AdminRequest {
    /// Lists all shards and the nodes that do not respond.
    Status,
    /// Allocates a session number that no client has had. Every client that writes needs one.
    AllocateSession,
    /// Splits the shard that holds `key`.
    Split {
        /// The first key of the new shard.
        key: Key,
    },
    /// Moves a shard to these nodes, and removes it from all others.
    Move {
        /// The shard to move.
        shard: ShardId,
        /// The nodes that get a replica with a vote.
        voters: Vec<NodeId>,
        /// The nodes that get a replica without a vote.
        learners: Vec<NodeId>,
        /// Whether the shard may survive fewer failures afterwards.
        allows_fewer_voters: bool,
    },
    /// Transfers the leadership of a shard.
    Transfer {
        /// The shard whose leader changes.
        shard: ShardId,
        /// The new leader. It must be a voter of the shard.
        node: NodeId,
    },
    /// Merges two adjacent shards. The one with the smaller keys remains, on its nodes.
    Merge {
        /// One of the shards.
        shard: ShardId,
        /// Its neighbour.
        with: ShardId,
    },
    /// Asks whether a shard is still changing.
    Progress {
        /// The shard; of a merge, the left one.
        shard: ShardId,
    },
    /// Takes a node out of service.
    Drain {
        /// The node to empty.
        node: NodeId,
    },
    /// Returns a node to service.
    Undrain {
        /// The drained node.
        node: NodeId,
    },
    /// Asks what placement thinks of the nodes.
    Nodes,
}

/// Placement's answer to an accepted request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AdminResponse {
    /// Answers [`AdminRequest::Status`].
    Status(ClusterStatus),
    /// Answers [`AdminRequest::AllocateSession`].
    Session(u64),
    /// Placement has started the change. Splits, merges and moves are durable: placement continues them after a
    /// restart, although it may cancel a merge. A transfer is ordered only once.
    Started {
        /// Identifies the request in [`ClusterStatus::requests`].
        ticket: u64,
        /// The shard that a split creates.
        child: Option<ShardId>,
    },
    /// Answers [`AdminRequest::Progress`].
    Progress {
        /// Whether placement is splitting, merging or moving the shard, or transferring its leadership.
        is_changing: bool,
    },
    /// Answers [`AdminRequest::Nodes`].
    Nodes {
        /// The state of each node.
        states: Vec<(NodeId, NodeState)>,
        /// The nodes that are out of service.
        drains: Vec<DrainProgress>,
    },
}

/// The state of the cluster, as placement knows it.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct ClusterStatus {
    /// All shards with their leaders, in key order.
    pub shards: Vec<ShardLocation>,
    /// The nodes whose heartbeats are overdue.
    pub silent_nodes: Vec<NodeId>,
    /// What placement is doing or waiting for; empty if it is idle.
    pub note: String,
    /// The open requests and the recent results.
    pub requests: Vec<RequestRecord>,
}

/// Why placement rejects a request. Nothing has changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum AdminError {
    /// The shard does not exist.
    #[error("{0} does not exist: run `status` to list the shards")]
    NoSuchShard(ShardId),
    /// No shard holds the key.
    #[error("no shard holds key {0}")]
    NoSuchKey(Key),
    /// The node does not exist.
    #[error("{0} does not exist: the nodes are n1 to {1}")]
    NoSuchNode(NodeId, NodeId),
    /// The split key is the first key of the shard.
    #[error("{shard} holds {range} and already begins at that key: choose a later one")]
    SplitAtStart {
        /// The shard to split.
        shard: ShardId,
        /// The range that it holds.
        range: KeyRange,
    },
    /// An earlier change of the shard is not complete.
    #[error(
        "placement is still changing {0}: try again when `status` shows that placement is idle"
    )]
    Busy(ShardId),
    /// The request names a node twice.
    #[error("{0} is named twice: a node holds at most one replica of a shard")]
    DuplicateNode(NodeId),
    /// The shard would have no quorum on these nodes.
    #[error(
        "{silent} of these {voters} nodes do not respond, so the shard would have no quorum: start them or choose others"
    )]
    NoQuorum {
        /// How many of the nodes do not respond.
        silent: usize,
        /// How many nodes the request names as voters.
        voters: usize,
    },
    /// The node is not a voter of the shard, so it cannot lead it.
    #[error("{node} is not a voter of {shard}: move the shard there first")]
    NotAVoter {
        /// The requested leader.
        node: NodeId,
        /// The shard to lead.
        shard: ShardId,
    },
    /// Placement's disk has failed.
    #[error("placement cannot write to its disk: see its log")]
    Disk,
    /// The shards cannot be merged now.
    #[error(transparent)]
    Merge(#[from] MergeError),
    /// Placement cannot give out ids now, for this reason.
    #[error("placement is {0}")]
    Waiting(String),
    /// The shard has no quorum, so it cannot agree on a change.
    #[error(
        "{0} cannot be changed without a majority of its voters: run `status` to see which are missing"
    )]
    Unavailable(ShardId),
    /// The node is out of service.
    #[error("{0} is out of service: run `undrain {0}` first")]
    Draining(NodeId),
    /// The shard would survive fewer failures after the move.
    #[error(
        "{shard} would go from {before} voters to {after}, and survive fewer failures. A move deletes the replicas on all nodes that it does not name; to change only the leader, use `transfer`. If you want fewer voters, add --fewer-voters"
    )]
    FewerVoters {
        /// The shard to move.
        shard: ShardId,
        /// How many voters it has, or is getting.
        before: usize,
        /// How many the request names.
        after: usize,
    },
}
