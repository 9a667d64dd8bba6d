//! The progress of the four phases on real processes. The plan and the captions are the simulator's.

use shardscope_core::event::{Event, EventKind};
use shardscope_core::runtime::Time;
use shardscope_sim::view::{PhaseCostView, PhaseView};
use shardscope_sim::{CaptionTimes, ClusterHistory, Narration, PhasePlan};

/// Tracks which phases are complete, and what they cost.
pub(crate) struct PhaseTracker {
    pub(crate) plan: PhasePlan,
    /// The last completed phase; 0 if none is.
    pub(crate) completed: u8,
    /// The running phase and its start.
    pub(crate) running: Option<(u8, Time)>,
    /// Why the running phase is not complete yet.
    pub(crate) waiting_for: String,
    /// Whether the next phase can start: false if the placement of the shards matches the end of no phase.
    pub(crate) can_continue: bool,
    /// Messages and bytes sent before the running phase started.
    pub(crate) sent_before: (u64, u64),
    captions: CaptionTimes,
    costs: Vec<PhaseCostView>,
}

impl PhaseTracker {
    pub(crate) fn new(plan: PhasePlan) -> Self {
        let captions = Default::default();
        let costs = Default::default();
        let waiting_for = Default::default();
        let sent_before = Default::default();
        let (completed, running, can_continue) = (0, None, true);
        Self { plan, completed, running, waiting_for, can_continue, sent_before, captions, costs }
    }

    pub(crate) fn note(&mut self, event: &Event) {
        if let EventKind::PhaseStarted { phase } = event.kind {
            self.running = Some((phase, event.time));
        }
        self.captions.note(event, self.latest());
        if let EventKind::PhaseCompleted { phase } = event.kind {
            self.completed = phase;
            self.running = None;
            self.waiting_for.clear();
        }
    }

    /// The running phase. Phase 1 counts as running while the cluster starts.
    pub(crate) fn current(&self) -> Option<u8> {
        let starting = (self.completed == 0 && self.can_continue).then_some(1);
        self.running.map(|(phase, _)| phase).or(starting)
    }

    /// The last phase that has started.
    fn latest(&self) -> u8 {
        self.current().unwrap_or_default().max(self.completed).max(1)
    }

    /// Records the cost of the running phase. Call this just before the phase completes.
    pub(crate) fn record_cost(&mut self, history: &ClusterHistory, now: Time, sent: (u64, u64)) {
        let Some((phase, started)) = self.running else { return };
        self.costs.push(PhaseCostView {
            phase,
            duration_ns: now.as_nanos() - started.as_nanos(),
            messages: sent.0 - self.sent_before.0,
            bytes: sent.1 - self.sent_before.1,
            unwritable_ns: history.longest_gap(now),
            ..PhaseCostView::default()
        });
    }

    pub(crate) fn narration(&self, history: &ClusterHistory, now: Time) -> Narration {
        let next = self.plan.next(self.completed).filter(|_| self.can_continue);
        let phase = PhaseView {
            completed: self.completed,
            running: self.current().unwrap_or_default(),
            names: PhasePlan::names(),
            next,
            waiting_for: self.waiting_for.clone(),
            costs: self.costs.iter().map(|cost| history.cost(cost.clone(), now)).collect(),
        };
        Narration { phase, scenario: None, captions: self.captions.captions(self.latest()) }
    }
}
