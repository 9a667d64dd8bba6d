//! Compares what clients, placement and replicas believe with the shards as they are.

use std::time::Duration;

use crate::fault::{Effect, Health};
use crate::view::{IncidentView, MissedChange, ReplicaView, RoleView, RouteView, ShardView, View};
use shardscope_core::id::NodeId;
use shardscope_core::key::Descriptor;
use shardscope_core::order::Order;
use shardscope_core::placement::Placement;
use shardscope_core::router::Route;
use shardscope_core::runtime::nanos;

/// Even without a fault, a replica has missed a change that it has not applied after this time. A healthy follower needs
/// one message.
pub(crate) const MISSED_AFTER: Duration = Duration::from_millis(200);

/// A view that has its nodes, shards and replicas.
pub(super) struct Truth<'a>(pub(super) &'a View);

impl Truth<'_> {
    pub(super) fn of_client(&self, routes: &[Route]) -> Vec<RouteView> {
        routes.iter().filter_map(|it| self.judge(&it.descriptor, it.leader)).collect()
    }

    pub(super) fn of_placement(&self, placement: &Placement) -> Vec<RouteView> {
        let mut known = placement.shards();
        known.order_by_key(|it| it.descriptor.range.start);
        // Placement can hear of a new shard before it hears of the parent's new range. A lookup gets the newer one.
        for at in 1..known.len() {
            let next = known[at].descriptor.range.start;
            let range = &mut known[at - 1].descriptor.range;
            range.end = range.end.min(next);
        }
        // Leaders are only in its memory.
        let leader = |node: Option<NodeId>| node.filter(|_| placement.is_up());
        known.iter().filter_map(|it| self.judge(&it.descriptor, leader(it.leader))).collect()
    }

    /// `None` for a range that the view leaves out, because it sleeps.
    fn judge(&self, believed: &Descriptor, leader: Option<NodeId>) -> Option<RouteView> {
        let View { shards, sleeping_ranges, .. } = self.0;
        let (first, last) = (believed.range.start.0, believed.range.last().0);
        if sleeping_ranges.iter().any(|it| (it.first..=it.last).contains(&first)) {
            return None;
        }
        let (shard, version, leader) =
            (believed.shard.0, believed.epoch.version, leader.map(|it| it.0));
        let owners = shards[shards.partition_point(|it| it.last < first)..].iter();
        let owners = owners.take_while(|it| it.first <= last);
        let wrong = owners.clone().filter(|it| it.id != shard || self.has_left(leader, it));
        let outdated: Vec<_> = wrong.map(|it| (it.first.max(first), it.last.min(last))).collect();
        let stale = !outdated.is_empty() || owners.into_iter().any(|it| it.version > version);
        Some(RouteView { shard, first, last, version, leader, stale, outdated })
    }

    /// Whether a node that is said to lead a shard does not. A split names the first leader of the new shard in advance,
    /// which is not wrong while that node runs.
    fn has_left(&self, said: Option<u16>, shard: &ShardView) -> bool {
        said.is_some_and(|said| match shard.leader {
            Some(leader) => leader != said,
            None => shard.last_leader.is_some() || !self.0.health(said).can_store(),
        })
    }
}

/// `shards` has the descriptors of the view's shards.
pub(super) fn mark_outdated_replicas(view: &mut View, shards: &[Descriptor]) {
    let View { replicas, shards: shown, incidents, time_ns, .. } = view;
    for of_shard in replicas.chunk_by_mut(|a, b| a.shard == b.shard) {
        let id = of_shard[0].shard;
        let Some((newest, shown)) = shards.iter().zip(&*shown).find(|it| it.1.id == id) else {
            continue;
        };
        let is_overdue = *time_ns >= shown.range_since_ns + nanos(MISSED_AFTER);
        for replica in of_shard.iter_mut().filter(|it| it.role != RoleView::Tombstone) {
            let is_late = is_overdue
                || replica.epoch.0 + 1 < newest.epoch.version
                || incidents.iter().any(|it| kept_out(it, replica.node, shown.range_since_ns));
            replica.missed = match replica.range {
                _ if is_removed(replica, newest) => Some(MissedChange::Removal),
                Some((_, last)) if is_late && last > shown.last => Some(MissedChange::Split),
                Some((_, last)) if is_late && last < shown.last => Some(MissedChange::Merge),
                _ => None,
            };
        }
    }
}

/// Whether a fault kept a node from the entries of its shards at some time.
fn kept_out(incident: &IncidentView, node: u16, at_ns: u64) -> bool {
    let health = Health::of([&incident.fault].into_iter());
    incident.node == Some(node)
        && (incident.at_ns..incident.ended_ns.unwrap_or(u64::MAX)).contains(&at_ns)
        && (!health.can_store() || health.has(Effect::Isolates))
}

/// A new replica is no member at first either. But it has the highest id, and no data.
fn is_removed(replica: &ReplicaView, newest: &Descriptor) -> bool {
    let ids = || newest.members.iter().map(|it| it.replica.0);
    replica.epoch.1 < newest.epoch.conf_ver
        && ids().all(|id| id != replica.id)
        && (replica.range.is_some() || ids().any(|id| id > replica.id))
}
