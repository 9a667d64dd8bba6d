//! Checks whether two shards can be merged.

use std::sync::Arc;

use super::state::State;
use super::{Layout, MERGED_KEYS_MAX, MergeError, Placement};
use crate::id::ShardId;
use crate::key::Descriptor;
use crate::message::{OrderReply, PlacementOrder};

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
