//! Finds the sides of a network partition, and the shards for which each side has a majority.

use serde::Serialize;

use crate::cluster::Cluster;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::raft::state::has_quorum;

/// A group of nodes that can exchange no message with any other node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct PartitionSide {
    /// Its nodes, by id.
    pub nodes: Vec<u16>,
    /// The shards for which its running nodes are a majority, in the newest applied membership.
    pub majority_of: Vec<u64>,
}

/// The sides, by their first node; none if all nodes are connected.
pub(super) fn sides(cluster: &Cluster, shards: &[ShardId]) -> Vec<PartitionSide> {
    let groups = connected_groups(cluster);
    if groups.len() == 1 {
        return Vec::new();
    }
    let side = |nodes: Vec<u16>| {
        let held = shards.iter().filter(|shard| is_majority(cluster, &nodes, **shard));
        PartitionSide { majority_of: held.map(|shard| shard.0).collect(), nodes }
    };
    groups.into_iter().map(side).collect()
}

/// Two nodes are connected unless all traffic between them is cut, in both directions.
fn connected_groups(cluster: &Cluster) -> Vec<Vec<u16>> {
    let mut cuts = cluster.wire.link_views();
    cuts.retain(|link| link.cut && link.shard.is_none() && link.kind.is_none());
    let is_cut = |from, to| cuts.iter().any(|link| (link.from, link.to) == (from, to));
    let mut rest: Vec<u16> = cluster.nodes.iter().map(|node| node.id().0).collect();
    let mut groups = Vec::new();
    while !rest.is_empty() {
        let mut group = vec![rest.remove(0)];
        while let Some(at) =
            rest.iter().position(|a| group.iter().any(|b| !(is_cut(*a, *b) && is_cut(*b, *a))))
        {
            let node = rest.remove(at);
            group.insert(group.partition_point(|other| *other < node), node);
        }
        groups.push(group);
    }
    groups
}

fn is_majority(cluster: &Cluster, nodes: &[u16], shard: ShardId) -> bool {
    let applied = cluster.nodes.iter().filter_map(|node| node.applied_membership(shard));
    let applied = applied.filter_map(|stored| Some((stored.log_id().as_ref()?.index, stored)));
    let counts = |node: NodeId| nodes.contains(&node.0) && cluster.is_up(node);
    applied.max_by_key(|(index, _)| *index).is_some_and(|(_, newest)| {
        has_quorum(newest.membership(), |voter| {
            newest.get_node(&voter).is_some_and(|at| counts(at.node))
        })
    })
}
