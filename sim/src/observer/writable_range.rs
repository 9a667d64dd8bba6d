//! Which keys a leader can write now.

use crate::cluster::Cluster;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{KeyRange, Member};
use shardscope_core::node::{Node, NodeStatus};
use shardscope_core::raft::rows;
use shardscope_core::raft::state::{has_quorum, members};
use shardscope_core::traffic::{MessageKind, Traffic};

/// The range of a leader on `node` that applies entries and reaches a quorum now. It can serve reads, and
/// commit writes.
pub(super) fn writable_range(cluster: &Cluster, node: NodeId, shard: ShardId) -> Option<KeyRange> {
    let home = cluster.node(node).ok().filter(|n| n.status() == NodeStatus::Up)?;
    let leader = home.replica_status(shard).filter(|r| r.leads() && !r.is_apply_held)?;
    let range = leader.descriptor.as_ref()?.range;
    let appends = |from: NodeId, to: NodeId| {
        let appends = Traffic::between(from, to).of_shard(shard).of_kind(MessageKind::Append);
        from == to || cluster.wire.passes(&appends)
    };
    // An uninitialized replica votes, but stores no entries.
    let takes = |n: &Node, replica| {
        cluster.faults().health(n.id()).can_store()
            && n.may_hold(replica)
            && rows::is_initialized(n.disk(), replica)
            && !n.has_stuck_snapshot(shard)
    };
    let reached = |m: &Member| {
        let there = cluster.node(m.node).is_ok_and(|n| takes(n, m.replica));
        there && appends(node, m.node) && appends(m.node, node)
    };
    // Raft uses the newest membership in the log, applied or not.
    let membership = home.newest_membership(shard)?;
    let members = members(&membership);
    let is_live = |replica| members.iter().any(|m| m.replica == replica && reached(m));
    has_quorum(&membership, is_live).then_some(range)
}
