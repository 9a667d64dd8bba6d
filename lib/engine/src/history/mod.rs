//! The history that is derived from the events of a cluster, simulated or real.
//!
//! Outages are measured (`clients`), and the availability of a working leader is inferred (`availability`). The
//! inference explains an outage, and stands in where no write was waiting. It never changes when an outage began or
//! ended.

mod activities;
mod availability;
mod clients;
mod frozen;
mod incidents;
mod kept;
mod throughput;
mod traffic;
mod votes;
mod work;

pub use activities::Activities;
pub use availability::{Availability, Segment};
pub use clients::{ClientHistory, OperationCounts};
pub use incidents::Incidents;
pub use traffic::TrafficCounts;
pub use votes::VoteCounts;
pub(crate) use work::WorkCounts;

use crate::event::{Event, EventKind, OperationOutcome};
use crate::fault::ActiveFaults;
use crate::id::{NodeId, ShardId};
use crate::key::KeyRange;
use crate::runtime::Time;
use crate::view::{
    self, IncidentView, Interruption, OUTAGE_MIN_NS, Outage, OutcomeView, ShardView, Slowdown,
};
use shardscope_runtime::order::Order;

/// The outages of a run, and the faults that caused them.
pub struct OutageHistory {
    /// What clients observed.
    pub clients: ClientHistory,
    /// Which keys had a working leader, and when.
    pub availability: Availability,
    /// The elections, splits and snapshots.
    pub activities: Activities,
    /// The faults that are active now.
    pub active_faults: ActiveFaults,
    pub(crate) work: WorkCounts,
    pub(crate) faults: Incidents,
    /// The time of the last update.
    updated: Time,
}

impl OutageHistory {
    /// The empty history of a cluster with these keys. `initial_term` is the term of the initial leaders, if the
    /// cluster starts with leaders that were never elected.
    #[must_use]
    pub fn new(space: KeyRange, initial_term: Option<u64>) -> Self {
        Self {
            clients: ClientHistory::new(space),
            availability: Availability::new(space, initial_term),
            activities: Activities::default(),
            active_faults: ActiveFaults::default(),
            work: WorkCounts::default(),
            faults: Incidents::default(),
            updated: Time::ZERO,
        }
    }

    /// Adds the next event.
    pub fn note(&mut self, event: &Event) {
        self.clients.note(event);
        if let EventKind::Completed { key, operation, outcome: OperationOutcome::Ok, .. } =
            event.kind
            && let Some(took_ns) = self.clients.last_latency_ns.filter(|_| operation.is_write())
        {
            let now_ns = event.time.as_nanos();
            self.availability.note_written(key, now_ns - took_ns, now_ns);
        }
        self.availability.note(event);
        self.activities.note(event);
        self.work.note(event);
        if self.active_faults.note(event) {
            self.faults.end_faults(event);
        }
        self.faults.note(event);
    }

    /// Updates the availability of keys, if an event may have changed it. `range` returns the keys of a leader that
    /// reaches a quorum. It is called for each leader that has committed an entry in its own term.
    pub fn update(&mut self, now: Time, range: impl Fn(NodeId, ShardId) -> Option<KeyRange>) {
        if self.availability.initial_term.is_none() && self.is_starting() {
            self.clients.excuse(now.as_nanos());
        }
        self.availability.update(now, range);
        self.updated = now;
    }

    /// The time of the last [`update`](Self::update).
    #[must_use]
    pub fn updated(&self) -> Time {
        self.updated
    }

    /// Whether the cluster is still waiting for its first leader, and nothing has failed. That time counts neither as
    /// an interruption nor as an outage.
    pub(crate) fn is_starting(&self) -> bool {
        !self.availability.has_started() && self.faults.is_empty()
    }

    /// The measured outages, followed by the inferred interruptions that they do not cover.
    ///
    /// An inferred interruption is listed if the outages leave at least 250 ms of it uncovered, or all of it: for
    /// example, if no client writes, or if all clients wait for another shard. If a write both began and succeeded
    /// during it, it counts only from that write on.
    #[must_use]
    pub fn interruptions(&self, now: Time) -> Vec<Interruption> {
        let now_ns = now.as_nanos();
        let mut all = self.clients.outages(now_ns);
        if self.is_starting() {
            return all;
        }
        let measured = all.len();
        for state in self.availability.outages() {
            let refuted_ns =
                self.availability.refuted_until((state.first, state.last), state.from_ns);
            let (from_ns, to_ns) =
                (refuted_ns.unwrap_or(state.from_ns), state.to_ns.unwrap_or(now_ns));
            let inferred = Interruption { from_ns, ..Interruption::inferred(state, now_ns) };
            let (mut covered_ns, mut is_still_measured, mut next_key) = (0, false, state.first);
            for outage in all[..measured].iter_mut().filter(|o| o.touches(state.first, state.last))
            {
                let overlap_ns = outage.overlap_ns(state.from_ns, to_ns);
                if overlap_ns == 0 && !(outage.is_open() && inferred.is_open()) {
                    continue;
                }
                outage.explanation = Some(outage.explanation.map_or(state, |e| e.continued(state)));
                if outage.touches(state.first, state.first) {
                    covered_ns += outage.overlap_ns(from_ns, to_ns);
                    is_still_measured |= outage.is_open();
                }
                next_key = next_key.max(outage.last + 1);
            }
            let is_covered = next_key > state.last
                && inferred.is_open() <= is_still_measured
                && covered_ns > 0
                && inferred.lasted_ns(now_ns) < covered_ns + OUTAGE_MIN_NS;
            let is_refuted = refuted_ns.is_some_and(|ns| to_ns < ns + OUTAGE_MIN_NS);
            all.extend((!is_covered && !is_refuted).then_some(inferred));
        }
        all
    }

    /// The [`interruptions`](Self::interruptions) with their explanations: past ones by their end time,
    /// then ongoing ones.
    #[must_use]
    pub fn outages(&self, now: Time) -> Vec<Outage> {
        let mut all: Vec<Outage> =
            self.interruptions(now).iter().copied().map(Interruption::to_outage).collect();
        all.order_by_key(|outage| outage.to_ns.unwrap_or(u64::MAX));
        all
    }

    /// How many short interruptions a long run no longer keeps.
    #[must_use]
    pub fn omitted_interruptions(&self) -> u64 {
        self.clients.ended.omitted + self.availability.ended.omitted
    }

    /// The slowdowns, except for those that a single one of the `interruptions` explains.
    #[must_use]
    pub fn slowdowns(&self, interruptions: &[Interruption], now: Time) -> Vec<Slowdown> {
        let mut slowdowns = self.clients.slowdowns(now.as_nanos());
        slowdowns.retain(|&Slowdown { from_ns, to_ns, .. }| {
            let overlaps = interruptions.iter().map(|one| one.overlap_ns(from_ns, to_ns));
            to_ns - from_ns >= overlaps.max().unwrap_or(0) + throughput::SLOWDOWN_MIN_NS
        });
        slowdowns
    }

    /// Whether a client has tried to write.
    #[must_use]
    pub fn has_writes(&self) -> bool {
        self.clients.attempted_ns.is_some()
    }

    /// The faults, and for how long they stopped writes.
    #[must_use]
    pub fn incidents(&self, now: Time) -> Vec<IncidentView> {
        self.faults.with_effects(&self.interruptions(now), &self.availability)
    }

    /// The availability fields of a shard's view.
    #[must_use]
    pub fn shard_view(&self, all: &[Interruption], range: KeyRange, now: Time) -> ShardView {
        let (first, last, now_ns) = (range.start.0, range.last().0, now.as_nanos());
        let own = all.iter().filter(|one| one.touches(first, last));
        let measured = own.clone().filter(|one| one.is_measured());
        let segment = self.availability.of(range);
        let inferred_ns = segment.map_or(now_ns, |segment| segment.since.as_nanos());
        let refuted_ns = self.availability.refuted_until((first, last), inferred_ns);
        let inferred_ns = refuted_ns.unwrap_or(inferred_ns);
        let inferred = match segment {
            // An earlier write says nothing about a shard that has been frozen since.
            Some(segment) if self.availability.is_in_frozen_shard(segment) => {
                segment.availability()
            }
            _ if refuted_ns.is_some_and(|ns| now_ns < ns + OUTAGE_MIN_NS) => {
                view::Availability::Writable
            }
            Some(segment) => segment.availability(),
            None => view::Availability::Unavailable,
        };
        let (availability, since_ns) = match (measured.clone().find(|one| one.is_open()), inferred)
        {
            (Some(open), view::Availability::Readable) => (inferred, open.from_ns),
            (Some(open), _) => (view::Availability::Unavailable, open.from_ns),
            (None, view::Availability::Writable) => {
                (inferred, measured.filter_map(|one| one.to_ns).fold(inferred_ns, u64::max))
            }
            (None, _) => (inferred, inferred_ns),
        };
        ShardView {
            first,
            last,
            availability,
            // Before a merge, the other part of the keys may have been written.
            since_ns: now_ns - since_ns.max(self.clients.merged_ns(range)),
            longest_gap_ns: Interruption::worst(own, now_ns).map_or(0, |one| one.lasted_ns(now_ns)),
            handover: segment.and_then(Segment::handover),
            last_leader: segment.and_then(|segment| segment.leader).map(|node| node.0),
            ..ShardView::default()
        }
    }

    /// The outcome of the run up to the last update, without the results of clients and checkers.
    #[must_use]
    pub fn outcome(&self) -> OutcomeView {
        self.outcome_at(self.updated)
    }

    /// The outcome of the run up to `now`, without the results of clients and checkers. Its length is that of the
    /// longest outage, or of the longest inferred interruption if no outage was measured.
    #[must_use]
    pub fn outcome_at(&self, now: Time) -> OutcomeView {
        let (all, now_ns) = (self.interruptions(now), now.as_nanos());
        let worst = |is_open| {
            Interruption::worst(all.iter().filter(|one| one.is_open() == is_open), now_ns)
        };
        OutcomeView {
            longest_outage_ns: worst(false).map(|one| one.lasted_ns(now_ns)).filter(|ns| *ns > 0),
            unwritable_since_ns: worst(true).map(|one| one.from_ns),
            ..OutcomeView::default()
        }
    }
}
