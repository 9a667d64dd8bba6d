//! Finds the sides of a network partition, and the shards for which each side has a majority.

use serde::Serialize;

use crate::cluster::Cluster;
use crate::stage::{log_of, voter_sets};
use shardscope_core::id::{NodeId, ShardId};

/// A group of nodes that can exchange no message with any other node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct PartitionSide {
    /// Its nodes, by id.
    pub nodes: Vec<u16>,
    /// The shards for which its running nodes are a majority, by their own newest membership.
    pub majority_of: Vec<u64>,
    /// If there is only one shard: how many of how many voters it has. A joint configuration has two such counts.
    pub counts: Vec<(usize, usize)>,
}

/// The sides, by their first node; none if all nodes are connected.
pub(super) fn sides(cluster: &Cluster, shards: &[ShardId]) -> Vec<PartitionSide> {
    let groups = cluster.connected_groups();
    if groups.len() == 1 {
        return Vec::new();
    }
    let side = |nodes: Vec<u16>| {
        let has_majority = |shard: &&ShardId| {
            let counts = counts(cluster, &nodes, **shard);
            !counts.is_empty() && counts.iter().all(|(own, all)| 2 * own > *all)
        };
        let majority_of = shards.iter().filter(has_majority).map(|shard| shard.0).collect();
        let counts =
            if let [shard] = shards { counts(cluster, &nodes, *shard) } else { Vec::new() };
        PartitionSide { nodes, majority_of, counts }
    };
    groups.into_iter().map(side).collect()
}

/// For each set of voters in the newest log on these nodes: how many of them run here, and how many there are.
fn counts(cluster: &Cluster, nodes: &[u16], shard: ShardId) -> Vec<(usize, usize)> {
    let is_here = |node: &&u16| nodes.contains(node) && cluster.is_up(NodeId(**node));
    let known = nodes.iter().filter(is_here).filter_map(|node| {
        let membership = cluster.node(NodeId(*node)).ok()?.newest_membership(shard)?;
        Some((log_of(NodeId(*node), shard, cluster).and_then(|log| log.last()), membership))
    });
    let newest = known.max_by_key(|(last, it)| (it.voter_ids().next().is_some(), *last));
    let sets = newest.iter().flat_map(|(_, it)| voter_sets(it));
    sets.map(|set| (set.iter().filter(is_here).count(), set.len())).collect()
}
