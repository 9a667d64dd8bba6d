//! Finds the sides of a network partition, and the shards for which each side has a majority.

use serde::Serialize;

use crate::cluster::{Cluster, log_of, voter_sets};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::majority::is_majority;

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
    /// If there is only one shard: how many of how many voters the side has, and whether that is a majority. A joint
    /// configuration has two such counts.
    pub counts: Vec<(usize, usize, bool)>,
}

/// The sides, by their first node; none if all nodes are connected.
pub(super) fn sides(cluster: &Cluster, shards: &[ShardId]) -> Vec<PartitionSide> {
    let groups = cluster.connected_groups();
    if groups.len() == 1 {
        return Vec::new();
    }
    let side = |nodes: Vec<u16>| {
        let led = shards.iter().filter(|shard| has_quorum(cluster, &nodes, **shard));
        let majority_of = led.map(|shard| shard.0).collect();
        let counts =
            if let [shard] = shards { counts(cluster, &nodes, *shard) } else { Vec::new() };
        PartitionSide { nodes, majority_of, counts }
    };
    groups.into_iter().map(side).collect()
}

/// The shards of which no majority of the voters is running.
pub(super) fn without_majority(cluster: &Cluster, shards: &[ShardId]) -> Vec<u64> {
    let nodes: Vec<u16> = (1..=cluster.options.nodes).collect();
    if nodes.iter().all(|node| cluster.is_up(NodeId(*node))) {
        return Vec::new();
    }
    shards.iter().filter(|shard| !has_quorum(cluster, &nodes, **shard)).map(|it| it.0).collect()
}

fn has_quorum(cluster: &Cluster, nodes: &[u16], shard: ShardId) -> bool {
    let counts = counts(cluster, nodes, shard);
    !counts.is_empty() && counts.iter().all(|(.., is_enough)| *is_enough)
}

/// For each set of voters in the newest log on these nodes: how many of them run here, how many there are, and whether
/// that is a majority.
fn counts(cluster: &Cluster, nodes: &[u16], shard: ShardId) -> Vec<(usize, usize, bool)> {
    let is_here = |node: &&u16| nodes.contains(node) && cluster.is_up(NodeId(**node));
    let known = nodes.iter().filter(is_here).filter_map(|node| {
        let membership = cluster.node(NodeId(*node)).ok()?.newest_membership(shard)?;
        Some((log_of(NodeId(*node), shard, cluster).and_then(|log| log.last()), membership))
    });
    let newest = known.max_by_key(|(last, it)| (it.voter_ids().next().is_some(), *last));
    let sets = newest.iter().flat_map(|(_, it)| voter_sets(it));
    let counts = sets.map(|set| (set.iter().filter(is_here).count(), set.len()));
    counts.map(|(here, all)| (here, all, is_majority(here, all))).collect()
}
