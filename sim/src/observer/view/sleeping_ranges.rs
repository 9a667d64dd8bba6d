//! Summarizes sleeping shards as ranges if there are many shards. They would hide the others.

use super::ClusterSnapshot;
use crate::view::SleepingRangeView;
use shardscope_core::id::{ReplicaAddress, ShardId};
use shardscope_core::order::Order as _;

/// With more shards than this, sleeping ones are summarized.
const SEPARATE_MAX: usize = 100;

/// Removes sleeping shards from the snapshot if there are many shards, and returns their ranges.
pub(super) fn summarize(snapshot: &mut ClusterSnapshot) -> Vec<SleepingRangeView> {
    if snapshot.shards.len() <= SEPARATE_MAX {
        return Vec::new();
    }
    let awake = snapshot.replicas.iter().filter(|r| !r.is_asleep).map(|r| r.address.shard);
    let mut awake: Vec<u64> = awake.map(|shard| shard.0).collect();
    awake.order();
    let is_awake = |shard: ShardId| awake.binary_search(&shard.0).is_ok();
    for replica in snapshot.replicas.iter().filter(|r| !is_awake(r.address.shard)) {
        let ReplicaAddress { node, .. } = replica.address;
        if let Some(node) = snapshot.nodes.iter_mut().find(|n| n.id == node.0) {
            node.sleeping_replicas += 1;
        }
    }
    let mut ranges: Vec<SleepingRangeView> = Vec::new();
    for shard in snapshot.shards.iter().filter(|d| !is_awake(d.shard)) {
        let (first, last) = (shard.range.start.0, shard.range.last().0);
        match ranges.last_mut().filter(|before| before.last + 1 == first) {
            Some(before) => (before.last, before.shards) = (last, before.shards + 1),
            None => ranges.push(SleepingRangeView { first, last, shards: 1 }),
        }
    }
    snapshot.shards.retain(|d| is_awake(d.shard));
    snapshot.replicas.retain(|r| is_awake(r.address.shard));
    snapshot.asleep.retain(|r| is_awake(ShardId(r.shard)));
    snapshot.logs.retain(|tail| is_awake(tail.address.shard));
    ranges
}
