//! Why two shards cannot be merged.

use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ShardId};

/// Maximum number of keys in two shards that an operator merges. Each replica writes the frozen shard to its disk,
/// which must take less than an election timeout.
pub const MERGED_KEYS_MAX: u64 = 1_000_000;

/// Why placement does not start a merge. Nothing has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum MergeError {
    /// Placement does not know the shard.
    #[error("placement knows no shard {0}")]
    NoSuchShard(ShardId),
    /// Both names are the same.
    #[error("{0} cannot be merged with itself: name one of its neighbours")]
    SameShard(ShardId),
    /// There are keys between the shards.
    #[error("{0} and {1} are not neighbours: only shards with adjacent keys can be merged")]
    NotAdjacent(ShardId, ShardId),
    /// An earlier change of the shard is not complete.
    #[error("placement is still changing {0}: wait until it is done")]
    Busy(ShardId),
    /// A node of the left shard is down.
    #[error("placement has not heard from {1} lately, and a merge needs every replica of {0}")]
    NodeDown(ShardId, NodeId),
    /// No replica has reported the size of the shard.
    #[error("placement got no answer about the size of {0}: try again when it has a leader")]
    NoAnswer(ShardId),
    /// The shards have this many keys together.
    #[error("the shards have {0} keys together, and a merge allows at most {MERGED_KEYS_MAX}")]
    TooLarge(u64),
    /// The shards have this many keys together, which exceeds the size at which placement splits a shard.
    #[error("the shards have {0} keys together, and placement would split them again above {1}")]
    WouldSplit(u64, u64),
    /// The left shard has fewer voters than the right one.
    #[error(
        "{0} has fewer voters than {1}, whose keys would lose replicas: first move both to the same nodes"
    )]
    FewerVoters(ShardId, ShardId),
}
