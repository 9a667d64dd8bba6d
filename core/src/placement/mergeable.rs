//! Checks whether two shards can be merged.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::state::State;
use super::{Layout, Placement};
use crate::id::{NodeId, ShardId};
use crate::key::Descriptor;
use crate::message::{OrderReply, PlacementOrder};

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

impl State {
    /// Checks that two shards with so many `keys` can be merged now. Returns the left one and the right one.
    pub(super) fn check_merge(
        &self,
        one: ShardId,
        other: ShardId,
        keys: u64,
    ) -> Result<[Arc<Descriptor>; 2], MergeError> {
        let known = |shard| self.store.shard(shard).ok_or(MergeError::NoSuchShard(shard));
        let (left, right) = match (known(one)?, known(other)?) {
            _ if one == other => return Err(MergeError::SameShard(one)),
            (left, right) | (right, left) if left.range.end == right.range.start => (left, right),
            _ => return Err(MergeError::NotAdjacent(one, other)),
        };
        if let Some(busy) = [one, other].into_iter().find(|shard| !self.is_reconciled(*shard)) {
            return Err(MergeError::Busy(busy));
        }
        if Layout::of(&left).voters.len() < Layout::of(&right).voters.len() {
            return Err(MergeError::FewerVoters(left.shard, right.shard));
        }
        if let Some(member) = left.members.iter().find(|member| !self.is_live(member.node)) {
            return Err(MergeError::NodeDown(left.shard, member.node));
        }
        match self.shard_keys_max {
            _ if keys > MERGED_KEYS_MAX => Err(MergeError::TooLarge(keys)),
            Some(keys_max) if keys > keys_max => Err(MergeError::WouldSplit(keys, keys_max)),
            _ => Ok([left, right]),
        }
    }
}

impl Placement {
    /// Asks the nodes how many keys the merged shard would have.
    ///
    /// # Errors
    /// [`MergeError`] says why the shards cannot be merged now.
    pub async fn count_merged_keys(&self, one: ShardId, other: ShardId) -> Result<u64, MergeError> {
        let (mut sum, both) = (0, self.state().check_merge(one, other, 0)?);
        for known in both {
            let (shard, leader) = (known.shard, self.state().leader(known.shard));
            let nodes = known.members.iter().map(|member| member.node);
            let node = leader.into_iter().chain(nodes).find(|node| self.is_live(*node));
            let node = node.ok_or(MergeError::NoAnswer(shard))?;
            match self.order(shard, node, PlacementOrder::CountKeys).await {
                Some(OrderReply::Keys(keys)) => sum += keys,
                _ => return Err(MergeError::NoAnswer(shard)),
            }
        }
        Ok(sum)
    }
}
