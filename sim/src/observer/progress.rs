//! Which of the four phases are complete, and what they have cost. The simulation and real processes share this.

use super::ClusterHistory;
use crate::phase::PhasePlan;
use crate::view::{NextPhaseView, PhaseCostView, PhaseView};
use shardscope_core::runtime::{Time, nanos};

/// The progress of the phases.
#[derive(Default)]
#[non_exhaustive]
pub struct PhaseProgress {
    /// The last complete phase; 0 before the first one.
    pub completed: u8,
    /// The running phase, and the meters at its start.
    pub running: Option<(u8, Meters)>,
    costs: Vec<PhaseCostView>,
    ends_ns: Vec<u64>,
}

/// A time, and the messages and bytes that were sent by then.
pub(crate) type Meters = (Time, u64, u64);

impl PhaseProgress {
    /// Completes the next phase, which began at `start`. `rest` has the parts of its cost that only a simulation knows.
    pub fn complete(
        &mut self,
        start: Meters,
        end: Meters,
        history: &ClusterHistory,
        rest: PhaseCostView,
    ) {
        (self.completed, self.running) = (self.completed + 1, None);
        self.ends_ns.push(end.0.as_nanos());
        self.costs.push(PhaseCostView {
            phase: self.completed,
            duration_ns: nanos(end.0.since(start.0)),
            messages: end.1 - start.1,
            bytes: end.2 - start.2,
            unwritable_ns: history.longest_gap(end.0),
            ..rest
        });
    }

    /// The phases as the page gets them.
    #[must_use]
    pub fn view(
        &self,
        next: Option<NextPhaseView>,
        waiting_for: String,
        history: &ClusterHistory,
        now: Time,
    ) -> PhaseView {
        PhaseView {
            completed: self.completed,
            running: self.running.map_or(0, |(phase, _)| phase),
            names: PhasePlan::names(),
            next,
            waiting_for,
            costs: self.costs.iter().map(|cost| history.cost(cost.clone(), now)).collect(),
            is_comparable: self.is_comparable(history, now),
        }
    }

    /// The figures of a phase are taken at its first fault, if it has one.
    fn is_comparable(&self, history: &ClusterHistory, now: Time) -> bool {
        let [first_ns, _, third_ns, _] = self.ends_ns[..] else { return false };
        let faults = history.outages.incidents(now);
        faults.iter().all(|it| it.at_ns >= first_ns && it.ended_ns.is_some_and(|ns| ns < third_ns))
    }
}
