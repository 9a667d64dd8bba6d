//! What the events of a cluster show: load and latency, availability of keys, incidents and their cost.
//!
//! It works for the simulated cluster and for real processes, because it knows only their events. The caller
//! says which leaders can take writes.

use std::time::Duration;

use litemap::LiteMap;

use super::figures::PhaseLatencies;
use super::ranges::RangeHistory;
use super::recent_load::{Performance, RecentLoad, ServedOperation, WINDOW};
use crate::cluster::Cluster;
use crate::view::{AvailabilityChange, Fault, Interruption, Outage, OutcomeView, PhaseCostView};
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::node::status;
use shardscope_core::runtime::Time;
use shardscope_engine::history::{OutageHistory, VoteCounts};

/// After an outage, clients that have backed off need this long to return.
const RECOVERY: Duration = Duration::from_millis(500);

/// The history of a cluster, from its events.
pub struct ClusterHistory {
    pub(crate) load: RecentLoad,
    /// The usual performance of the layout that a command has changed last.
    before_change: Option<Performance>,
    /// The usual performance of the current layout, as it was at a fault.
    before_fault: Option<Performance>,
    pub(super) ranges: RangeHistory,
    figures: PhaseLatencies,
    pub(crate) outages: OutageHistory,
    pub(super) votes: VoteCounts,
    /// The newest descriptor of each shard that a replica has applied.
    descriptors: LiteMap<ShardId, Descriptor>,
    /// When a shard last got another leader, or outside of a phase another range or membership. A phase tells its own
    /// changes.
    pub(super) moved: Option<Time>,
    is_in_phase: bool,
    /// When the script that gave the newest caption ended; `None` while it runs, or without one.
    pub(super) script_ended: Option<Time>,
    /// For each shard that a split created: its parent, and the log index of the split.
    pub(super) origins: LiteMap<ShardId, (ShardId, u64)>,
    /// When `forget_gaps` was last called.
    gaps_since: Time,
}

impl ClusterHistory {
    /// The empty history of a cluster with these keys. If it `starts_asleep`, it has the leaders of term 1 already.
    #[must_use]
    pub fn new(space: KeyRange, starts_asleep: bool) -> Self {
        Self {
            load: RecentLoad::new(space),
            before_change: None,
            before_fault: None,
            ranges: RangeHistory::default(),
            figures: PhaseLatencies::default(),
            outages: OutageHistory::new(space, Some(starts_asleep.into())),
            votes: VoteCounts::default(),
            descriptors: LiteMap::new(),
            moved: None,
            is_in_phase: false,
            script_ended: None,
            origins: LiteMap::new(),
            gaps_since: Time::ZERO,
        }
    }

    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        self.note_with(event, None);
    }

    /// Like [`Self::note`]. A simulated cluster also tells which nodes a change cannot reach.
    pub(super) fn note_with(&mut self, event: &Event, simulated: Option<&Cluster>) {
        if Fault::of(&event.kind).is_some() {
            self.before_fault = self.usual_performance(event.time);
        }
        self.ranges.note(event, simulated);
        self.outages.note(event);
        self.figures.note(event, &self.load);
        if let Some(served) = ServedOperation::of(event, self.outages.clients.last_latency_ns) {
            self.load.add(served);
        }
        self.votes.note(event);
        match event.kind {
            EventKind::SplitApplied { ref parent, ref child, index, .. } => {
                self.origins.insert(child.shard, (parent.shard, index));
                self.note_descriptor(parent, event.time);
                self.note_descriptor(child, event.time);
            }
            EventKind::MergeApplied { ref merged, ref absorbed, .. } => {
                self.note_descriptor(merged, event.time);
                self.descriptors.remove(&absorbed.shard);
            }
            EventKind::MembershipApplied { ref descriptor, .. }
            | EventKind::ShardFenced { ref descriptor, .. }
            | EventKind::ShardThawed { ref descriptor, .. } => {
                self.note_descriptor(descriptor, event.time);
            }
            EventKind::PhaseStarted { .. } => self.is_in_phase = true,
            EventKind::PhaseCompleted { .. } => self.is_in_phase = false,
            EventKind::RoleChanged { role: Role::Leader, .. } => self.moved = Some(event.time),
            _ => {}
        }
    }

    fn note_descriptor(&mut self, applied: &Descriptor, at: Time) {
        if self.descriptors.get(&applied.shard).is_none_or(|known| known.epoch < applied.epoch) {
            self.descriptors.insert(applied.shard, applied.clone());
            self.before_fault = None;
            if !self.is_in_phase {
                self.moved = Some(at);
            }
        }
    }

    /// Notes that a command asks for another layout.
    pub(crate) fn expect_change(&mut self, now: Time) {
        (self.before_change, self.before_fault) = (self.usual_performance(now), None);
    }

    /// What the last second is compared with; `None` if an outage would distort the comparison.
    pub(super) fn performance_before(&self, now: Time) -> Option<Performance> {
        self.before_change.filter(|_| !self.had_outage(WINDOW, now))
    }

    /// The performance in the last second or, if an outage has disturbed that, before its fault.
    fn usual_performance(&self, now: Time) -> Option<Performance> {
        match self.had_outage(WINDOW + RECOVERY, now) {
            true => self.before_fault,
            false => Some(self.load.performance(now)),
        }
    }

    fn had_outage(&self, within: Duration, now: Time) -> bool {
        let is_recent = |ns| Time::from_nanos(ns) + within > now;
        self.interruptions(now)
            .iter()
            .any(|one| one.is_failure() && one.to_ns.is_none_or(is_recent))
    }

    /// All shards, by range. The nodes that are up may lack some shards, or have only old descriptors of them.
    pub(crate) fn all_shards(&self, found: Vec<Descriptor>) -> Vec<Descriptor> {
        status::shards(found.into_iter().chain(self.descriptors.values().cloned()))
    }

    /// Updates the availability of keys, if an event may have changed it. `range` returns the keys of a
    /// leader that reaches a quorum. It is called for each leader that has committed an entry in its own
    /// term.
    pub fn update(&mut self, now: Time, range: impl Fn(NodeId, ShardId) -> Option<KeyRange>) {
        self.outages.update(now, range);
    }

    /// Abandons all pending operations, because their clients have disconnected.
    pub fn abandon_operations(&mut self, now: Time) {
        self.outages.clients.abandon(now.as_nanos());
    }

    /// Records a script's caption, which stands until that script has ended.
    pub(crate) fn note_caption(&mut self) {
        self.script_ended = None;
    }

    /// Records that a script has ended. From now on, its last caption can become outdated.
    pub(crate) fn end_script(&mut self, now: Time) {
        self.script_ended.get_or_insert(now);
    }

    /// Makes the next [`update`](Self::update) compute the availability again even if no event has happened.
    /// Callers need this if they learn the state of the cluster later than its events.
    pub fn invalidate(&mut self) {
        self.outages.availability.invalidate();
    }

    /// Adds the throughput and latency up to now to the cost of a phase.
    #[must_use]
    pub fn cost(&self, cost: PhaseCostView, now: Time) -> PhaseCostView {
        let figures = self.figures.of_phase(cost.phase, &self.load, now);
        PhaseCostView {
            operations: figures.operations,
            operations_per_second: figures.operations_per_second,
            latency_ns: figures.latency.median_ns,
            latency_p99_ns: figures.latency.p99_ns,
            ..cost
        }
    }

    /// All outages: first those that have ended, in the order of their ends, then those that continue.
    #[must_use]
    pub fn outages(&self) -> Vec<Outage> {
        self.outages.outages(self.outages.updated())
    }

    /// The outages so far, and the inferred interruptions that these do not cover.
    #[must_use]
    pub fn interruptions(&self, now: Time) -> Vec<Interruption> {
        self.outages.interruptions(now)
    }

    /// The outcome of the run so far, without the results of clients and checkers.
    pub(crate) fn outcome(&self, now: Time) -> OutcomeView {
        let (operations_per_second, latency) = self.load.all(now);
        OutcomeView {
            operations_per_second,
            latency_ns: Some(latency.median_ns).filter(|_| operations_per_second > 0),
            ..self.outages.outcome_at(now)
        }
    }

    /// Changes of the availability of keys, from number `from` on.
    #[must_use]
    pub fn availability_since(&self, from: u64) -> Vec<AvailabilityChange> {
        self.outages.availability.changes_since(from)
    }

    /// Whether the shard's load calls for a split.
    #[must_use]
    pub fn is_hot(&self, shard: ShardId, now: Time) -> bool {
        self.ranges.range(shard).is_some_and(|range| self.load.is_hot(range, now))
    }

    /// Resets [`longest_gap`](Self::longest_gap).
    pub fn forget_gaps(&mut self) {
        self.outages.availability.forget_gaps();
        self.gaps_since = self.outages.updated();
    }

    /// The longest outage since [`forget_gaps`](Self::forget_gaps), in nanoseconds. Without one, the longest time in
    /// which some key had no working leader.
    #[must_use]
    pub fn longest_gap(&self, now: Time) -> u64 {
        let is_recent =
            |one: &Interruption| one.to_ns.is_none_or(|ns| ns > self.gaps_since.as_nanos());
        let outages = self.interruptions(now).into_iter().filter(Interruption::is_measured);
        let longest_ns = outages.filter(is_recent).map(|one| one.lasted_ns(now.as_nanos())).max();
        longest_ns.unwrap_or_else(|| self.outages.availability.longest_recent_gap(now))
    }

    /// The node that takes the writes of a shard now.
    pub(crate) fn working_leader(&self, shard: ShardId) -> Option<NodeId> {
        let mut segments = self.outages.availability.segments_by_shard();
        segments.find(|(id, segment)| *id == shard && segment.writable)?.1.leader
    }

    /// That node, once the clients' outage has ended too.
    pub(crate) fn serving_leader(&self, shard: ShardId, now: Time) -> Option<NodeId> {
        let (leader, keys) = (self.working_leader(shard)?, self.ranges.range(shard)?);
        let lasts = |one: &Interruption| one.is_open() && one.touches(keys.start.0, keys.last().0);
        (!self.interruptions(now).iter().any(lasts)).then_some(leader)
    }

    /// The shards without a working leader, and since when.
    pub(crate) fn leaderless_shards(&self) -> Vec<(ShardId, Time)> {
        let segments = self.outages.availability.segments_by_shard();
        segments.filter(|(_, it)| !it.writable).map(|(shard, it)| (shard, it.since)).collect()
    }

    /// A range of keys that has no working leader now.
    #[must_use]
    pub fn unwritable(&self) -> Option<KeyRange> {
        self.outages.availability.unwritable()
    }
}
