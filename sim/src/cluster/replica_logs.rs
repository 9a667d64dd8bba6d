//! Reads the log of a replica, and the voters of a membership in it.

use super::Cluster;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::types::Membership;

/// The log of a shard on a node that runs.
pub(crate) fn log_of(node: NodeId, shard: ShardId, cluster: &Cluster) -> Option<LogStore> {
    let replica = cluster.running_replica(node, shard)?.address.replica;
    Some(LogStore::new(cluster.node(node).ok()?.disk().clone(), replica))
}

/// The nodes of the voters; in a joint configuration, the old ones and then the new ones.
pub(crate) fn voter_sets(membership: &Membership) -> Vec<Vec<u16>> {
    let node = |replica| Some(membership.get_node(replica)?.node.0);
    membership.get_joint_config().iter().map(|set| set.iter().filter_map(node).collect()).collect()
}
