//! The four phases on real processes. The plan, the progress and the captions are the simulator's.

use shardscope_core::runtime::Time;
use shardscope_sim::view::PhaseView;
use shardscope_sim::{CaptionTimes, ClusterHistory, Narration, PhasePlan, PhaseProgress};

pub(crate) struct Phases {
    pub(crate) plan: PhasePlan,
    pub(crate) progress: PhaseProgress,
    /// Why the running phase is not complete yet.
    pub(crate) waiting_for: String,
    /// Whether the next phase can start: false if the placement of the shards matches the end of no phase.
    pub(crate) can_continue: bool,
    pub(crate) captions: CaptionTimes,
}

impl Phases {
    pub(crate) fn new(plan: PhasePlan) -> Self {
        let (progress, waiting_for, captions) = Default::default();
        Self { plan, progress, waiting_for, can_continue: true, captions }
    }

    /// The running phase. Phase 1 counts as running while the cluster starts.
    pub(crate) fn current(&self) -> Option<u8> {
        let starting = (self.progress.completed == 0 && self.can_continue).then_some(1);
        self.progress.running.map(|(phase, _)| phase).or(starting)
    }

    /// The last phase that has started.
    pub(crate) fn latest(&self) -> u8 {
        self.current().unwrap_or_default().max(self.progress.completed).max(1)
    }

    pub(crate) fn narration(&self, history: &ClusterHistory, now: Time) -> Narration {
        let next = self.plan.next(self.progress.completed).filter(|_| self.can_continue);
        let view = self.progress.view(next, self.waiting_for.clone(), history, now);
        let phase = PhaseView { running: self.current().unwrap_or_default(), ..view };
        Narration { phase, scenario: None, captions: self.captions.captions(self.latest()) }
    }
}
