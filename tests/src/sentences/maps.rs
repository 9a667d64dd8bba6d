//! Checks what the stage marks as outdated, its tombstones and placement's plan against the events.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use shardscope_sim::view::{MissedChange, RoleView, RouteView, View};
use shardscope_sim::{Descriptor, Event, EventKind, PlacementStep, Simulation};

use super::ledger::Ledger;

/// A follower that has not applied a split after this time must be marked.
const LATE_NS: u64 = 250_000_000;

/// The shards, as the events describe them.
#[derive(Default)]
pub(super) struct MapChecker {
    /// The newest descriptor of each shard that has changed, and when it got its range.
    shards: BTreeMap<u64, (Descriptor, u64)>,
    /// Every replica that has been a member.
    members: BTreeSet<u64>,
    destroyed: BTreeSet<u64>,
    /// The shards and first words of the steps that placement has ordered since it started.
    ordered: BTreeSet<(u64, &'static str)>,
    /// Placement's map, if it was down at the last check and has not restarted since.
    map_while_down: Option<Vec<(u64, u64, u64)>>,
}

impl MapChecker {
    pub(super) fn note(&mut self, event: &Event) {
        let now = event.time.as_nanos();
        match &event.kind {
            EventKind::SplitApplied { parent, child, .. } => {
                [parent, child].into_iter().for_each(|it| self.store(it, now));
            }
            EventKind::MergeApplied { merged, absorbed, .. } => {
                self.store(merged, now);
                self.shards.remove(&absorbed.shard.0);
            }
            EventKind::MembershipApplied { descriptor, .. } => self.store(descriptor, now),
            EventKind::ReplicaStarted { replica, range: Some(_), .. } => {
                self.members.insert(replica.0);
            }
            EventKind::ReplicaDestroyed { replica, .. } => _ = self.destroyed.insert(replica.0),
            EventKind::PlacementRestarted {} => self.map_while_down = None,
            EventKind::PlacementCrashed { .. } => self.ordered.clear(),
            EventKind::PlacementStep { shard, step } => {
                let word = match step {
                    PlacementStep::AddLearner { .. } => "add",
                    PlacementStep::Promote { .. } => "promote",
                    PlacementStep::Transfer { .. } => "hand",
                    PlacementStep::Remove { .. } => "remove",
                    PlacementStep::Split { .. } => "reserve",
                    _ => return,
                };
                self.ordered.insert((shard.0, word));
            }
            _ => {}
        }
    }

    fn store(&mut self, applied: &Descriptor, now: u64) {
        let known = self.shards.entry(applied.shard.0).or_insert((applied.clone(), 0));
        if known.0.epoch <= applied.epoch {
            let is_same =
                known.0.range == applied.range && (known.1 > 0 || applied.epoch.version == 1);
            *known = (applied.clone(), if is_same { known.1 } else { now });
        }
        self.members.extend(applied.members.iter().map(|it| it.replica.0));
    }

    /// Returns the number of marks that it has checked.
    pub(super) fn check(&mut self, run: &Simulation, ledger: &Ledger) -> Result<u64, String> {
        let (view, details) = (run.view_with(false), run.scene_details());
        let mut marks = self.check_replicas(&view)?;
        let clients = view.clients.iter().flat_map(|it| &it.routes);
        for route in view.placement_map.iter().chain(clients) {
            self.check_route(route, ledger)?;
            marks += u64::from(!route.outdated.is_empty());
        }
        let map: Vec<_> =
            view.placement_map.iter().map(|it| (it.shard, it.first, it.last)).collect();
        if view.placement_down && *self.map_while_down.get_or_insert(map.clone()) != map {
            return Err("placement's map has changed while it is down".into());
        }
        for tombstone in &details.tombstones {
            let is_in_view = view.shards.iter().any(|it| it.id == tombstone.shard);
            let lives = view
                .replicas
                .iter()
                .any(|it| it.id == tombstone.id && it.role != RoleView::Tombstone);
            let has_ended =
                self.destroyed.contains(&tombstone.id) || !self.members.contains(&tombstone.id);
            if is_in_view && (lives || !has_ended && self.is_member(tombstone.shard, tombstone.id))
            {
                return Err(format!("{tombstone:?} is of a replica that exists"));
            }
        }
        let is_broken = !details.contested.is_empty()
            || !details.orphaned.is_empty() && ledger.emptied.is_empty();
        if is_broken && view.safety.holds && run.options().plant.is_none() {
            return Err(format!("keys are red: {:?} {:?}", details.contested, details.orphaned));
        }
        if let Some(plan) = &details.plan {
            let words = plan.steps[..plan.done].iter().filter_map(|it| it.split(' ').next());
            let mut orders =
                words.filter(|it| ["add", "promote", "hand", "remove", "reserve"].contains(it));
            if orders.any(|word| !self.ordered.iter().any(|it| *it == (plan.shard, word))) {
                return Err(format!("placement has not ordered a finished step of {plan:?}"));
            }
        }
        Ok(marks + details.tombstones.len() as u64 + u64::from(details.plan.is_some()))
    }

    fn is_member(&self, shard: u64, replica: u64) -> bool {
        self.shards
            .get(&shard)
            .is_none_or(|it| it.0.members.iter().any(|it| it.replica.0 == replica))
    }

    fn check_replicas(&self, view: &View) -> Result<u64, String> {
        for replica in view.replicas.iter().filter(|it| it.role != RoleView::Tombstone) {
            let Some((newest, since_ns)) = self.shards.get(&replica.shard) else { continue };
            let is_removed =
                self.members.contains(&replica.id) && !self.is_member(replica.shard, replica.id);
            let order = replica.range.map(|(_, last)| last.cmp(&newest.range.last().0));
            let is_right = match replica.missed {
                Some(MissedChange::Removal) => !self.is_member(replica.shard, replica.id),
                Some(MissedChange::Split) => order.is_some_and(Ordering::is_gt),
                Some(MissedChange::Merge) => order.is_some_and(Ordering::is_lt),
                None if is_removed => {
                    replica.range.is_none() || replica.epoch.1 == newest.epoch.conf_ver
                }
                None => order.is_none_or(Ordering::is_eq) || view.time_ns < since_ns + LATE_NS,
            };
            if !is_right {
                return Err(format!("the mark of {replica:?} is wrong for {newest}"));
            }
        }
        Ok(view.replicas.iter().filter(|it| it.missed.is_some()).count() as u64)
    }

    /// A key of another shard must be marked. One of the right shard must not, if the named node leads it.
    fn check_route(&self, route: &RouteView, ledger: &Ledger) -> Result<(), String> {
        for (owner, _) in self.shards.values() {
            let (first, last) =
                (owner.range.start.0.max(route.first), owner.range.last().0.min(route.last));
            let is_marked = route.outdated.iter().any(|it| it.0 <= first && last <= it.1);
            let leader = ledger.leader_of(route.shard).map(|it| it.1);
            let is_working = |node| !ledger.facts(node).is_paused;
            let is_right = route.leader.is_none_or(|said| Some(said) == leader && is_working(said));
            let must_be_marked = owner.shard.0 != route.shard;
            if first <= last
                && (must_be_marked && !is_marked || !must_be_marked && is_right && is_marked)
            {
                return Err(format!("the marks of {route:?} are wrong for {owner}"));
            }
        }
        Ok(())
    }
}
