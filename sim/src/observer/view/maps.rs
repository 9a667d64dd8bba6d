//! Compares what clients, placement and replicas believe with the shards as they are.

use crate::observer::ranges::RangeHistory;
use crate::view::{MissedChange, ReplicaView, RoleView, RouteView, ShardView, View};
use shardscope_core::id::NodeId;
use shardscope_core::key::Descriptor;
use shardscope_core::order::Order;
use shardscope_core::placement::Placement;
use shardscope_core::router::Route;
use shardscope_core::runtime::Time;

/// A view that has its nodes, shards and replicas.
pub(super) struct Truth<'a>(pub(super) &'a View);

impl Truth<'_> {
    pub(super) fn of_client(&self, routes: &[Route]) -> Vec<RouteView> {
        routes.iter().filter_map(|it| self.judge(&it.descriptor, it.leader)).collect()
    }

    pub(super) fn of_placement(&self, placement: &Placement) -> Vec<RouteView> {
        let mut known = placement.shards();
        known.order_by_key(|it| it.descriptor.range.start);
        // The report of a new shard can arrive before that of its parent's new range. Lookups then name the new shard.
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
pub(super) fn mark_outdated_replicas(
    view: &mut View,
    shards: &[Descriptor],
    ranges: &RangeHistory,
) {
    let View { replicas, shards: shown, time_ns, .. } = view;
    let now = Time::from_nanos(*time_ns);
    for of_shard in replicas.chunk_by_mut(|a, b| a.shard == b.shard) {
        let id = of_shard[0].shard;
        let Some((newest, shown)) = shards.iter().zip(&*shown).find(|it| it.1.id == id) else {
            continue;
        };
        for replica in of_shard.iter_mut().filter(|it| it.role != RoleView::Tombstone) {
            let is_late = replica.epoch.0 + 1 < newest.epoch.version
                || now >= ranges.due_on(NodeId(replica.node), newest.shard);
            replica.missed = match replica.range {
                _ if is_removed(replica, newest) => Some(MissedChange::Removal),
                Some((_, last)) if is_late && last > shown.last => Some(MissedChange::Split),
                Some((_, last)) if is_late && last < shown.last => Some(MissedChange::Merge),
                _ => None,
            };
        }
    }
}

/// A new replica is no member at first either. But it has the highest id, and no data.
fn is_removed(replica: &ReplicaView, newest: &Descriptor) -> bool {
    let ids = || newest.members.iter().map(|it| it.replica.0);
    replica.epoch.1 < newest.epoch.conf_ver
        && ids().all(|id| id != replica.id)
        && (replica.range.is_some() || ids().any(|id| id > replica.id))
}
