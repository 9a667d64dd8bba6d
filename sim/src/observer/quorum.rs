//! Finds shards that would have no quorum if only some nodes were up. The swarm asks this before it crashes
//! the others.
//!
//! It reads all disks, also those of crashed nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::cluster::Cluster;
use shardscope_core::event::{EventKind, PlacementStep};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::majority::has_majority;
use shardscope_core::placement::{OperatorRequest, voters_after};
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::rows;
use shardscope_core::raft::state::{has_quorum, members};
use shardscope_core::raft::types::{
    Entry, EntryPayload, Membership, NodeDisk, Part, RecordState, ReplicaRows, Row,
};

/// For how long an order of placement may still take effect. It may be delayed on its way, and the leader
/// first waits for a quorum.
const ORDER_LIFETIME: Duration = Duration::from_secs(3);

/// The memberships of a shard that may be in force.
#[derive(Default)]
struct ShardMemberships {
    /// The replicas on all disks, with their nodes.
    held: BTreeMap<ReplicaId, NodeId>,
    /// Log index of the newest applied membership.
    applied: u64,
    /// All memberships in logs and snapshots, with their log index. Two leaders may have appended different
    /// ones.
    found: Vec<(u64, Membership)>,
}

/// A shard without a quorum on the nodes `up`.
///
/// The nodes need a quorum in every membership that may be in force now or soon: the newest applied one,
/// newer ones in any log, and those that placement has ordered or will order.
pub(crate) fn shard_without_quorum(cluster: &Cluster, up: &[NodeId]) -> Option<ShardId> {
    let ordered = ordered(cluster);
    let mut shards: BTreeMap<ShardId, ShardMemberships> = BTreeMap::new();
    for node in &cluster.nodes {
        let live = rows::catalog(node.disk()).into_iter();
        for (replica, record) in live.filter(|(_, r)| r.state == RecordState::Live) {
            let known = shards.entry(record.shard).or_default();
            known.held.insert(replica, node.id());
            known.read(node.disk(), replica);
        }
        for replica in node.replica_statuses() {
            let shard = replica.address.shard;
            let Some(membership) = node.applied_membership(shard) else {
                continue;
            };
            let index = membership.log_id().map_or(0, |id| id.index);
            let known = shards.entry(shard).or_default();
            known.applied = known.applied.max(index);
            known.found.push((index, membership.membership().clone()));
        }
    }
    // Placement may take its targets from the nodes when it starts.
    let is_starting = !cluster.placement.is_up() || cluster.placement.is_recovering();
    let ledgers: Vec<_> = cluster
        .nodes
        .iter()
        .filter(|_| is_starting)
        .map(|node| rows::ledger(node.disk()))
        .collect();
    let future_voters = |shard| {
        let kept = ledgers
            .iter()
            .filter_map(move |it| Some(it.target_voters(shard)?.iter().copied().collect()));
        let ordered =
            ordered.iter().filter(move |(of, _)| *of == shard).map(|(_, voters)| voters.clone());
        let postponed =
            cluster.operator.postponed_for(shard).into_iter().filter_map(|it| match it {
                OperatorRequest::Move(_, layout) => Some(layout.voters.into_iter().collect()),
                _ => None,
            });
        ordered.chain(cluster.placement.target_voters(shard)).chain(kept).chain(postponed)
    };
    let lacks = |(shard, known): &(&ShardId, &ShardMemberships)| {
        let is_live = |replica| known.held.get(&replica).is_some_and(|node| up.contains(node));
        let mut in_force = known.found.iter().filter(|(index, _)| *index >= known.applied);
        in_force.any(|(_, membership)| {
            let now: BTreeSet<NodeId> = voters(membership);
            !has_quorum(membership, is_live)
                || future_voters(**shard).any(|future_voters| {
                    let both: BTreeSet<NodeId> = now.union(&future_voters).copied().collect();
                    ![both, future_voters]
                        .iter()
                        .all(|set| has_majority(set, |node| up.contains(node)))
                })
        })
    };
    shards.iter().find(lacks).map(|(shard, _)| *shard)
}

/// The voters of shards after recent orders of placement. A leader carries out such an order as long as its
/// epoch matches, even if placement has lost the order in a crash.
fn ordered(cluster: &Cluster) -> Vec<(ShardId, BTreeSet<NodeId>)> {
    let (now, shards) = (cluster.runtime.now(), cluster.shards());
    let mut applied: BTreeMap<ShardId, u64> = BTreeMap::new();
    let mut ordered = Vec::new();
    cluster.trace.for_each_since(0, |event| match &event.kind {
        EventKind::MembershipApplied { descriptor, .. } => {
            let newest = applied.entry(descriptor.shard).or_default();
            *newest = descriptor.epoch.conf_ver.max(*newest);
        }
        EventKind::PlacementStep { shard, step } if now.since(event.time) < ORDER_LIFETIME => {
            ordered.push((*shard, step.clone(), applied.get(shard).copied()));
        }
        _ => {}
    });
    let future_voters = |(shard, step, meant_for): (ShardId, PlacementStep, Option<u64>)| {
        let descriptor = shards.iter().find(|d| d.shard == shard)?;
        let may_come = meant_for.is_none_or(|conf_ver| conf_ver == descriptor.epoch.conf_ver);
        let voters = voters_after(&step, descriptor).filter(|_| may_come)?;
        Some((shard, voters.into_iter().collect()))
    };
    ordered.into_iter().filter_map(future_voters).collect()
}

fn voters(membership: &Membership) -> BTreeSet<NodeId> {
    members(membership).into_iter().filter(|m| m.voter).map(|m| m.node).collect()
}

impl ShardMemberships {
    /// Adds the memberships in a replica's snapshot and log.
    fn read(&mut self, disk: &NodeDisk, replica: ReplicaId) {
        if let Some(Row::Snapshot(stored)) = disk.get(&replica.row(Part::Snapshot)) {
            let membership = &stored.meta.last_membership;
            let index = membership.log_id().map_or(0, |id| id.index);
            self.applied = self.applied.max(index);
            self.found.push((index, membership.membership().clone()));
        }
        let membership = |entry: &Entry| match &entry.payload {
            EntryPayload::Membership(membership) => Some((entry.log_id.index, membership.clone())),
            _ => None,
        };
        let log = LogStore::new(disk.clone(), replica);
        self.found.extend(log.tail(usize::MAX, membership).into_iter().flatten());
    }
}
