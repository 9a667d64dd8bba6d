//! What a report measures in each replay, and what counts as the same failure.

use serde::{Deserialize, Serialize};

use super::unfinished::unfinished_changes;
use super::{Question, ReplayEvent, ReplayOutcome};
use crate::checker::Violation;
use crate::cluster::SimulatedCluster;
use crate::event::EventKind;
use crate::operation::Operation;
use crate::view::OUTAGE_MIN_NS;

/// An operation that takes this long is slow. In the queue of a hot shard, it takes a quarter of this.
pub(crate) const SLOW_OPERATION_NS: u64 = 200_000_000;

/// The outcome of a replay, and its impact on clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct MeasuredReplay {
    /// Its outcome. Its only events are the refusal of a command, or else the changes that were not completed.
    pub outcome: ReplayOutcome,
    /// Whether a client read a stale value.
    pub has_stale_read: bool,
    /// Whether a node started an election while its leader was still accepting writes.
    pub has_false_election: bool,
    /// The median latency of all operations that succeeded; `None` if none did.
    pub latency_ns: Option<u64>,
    /// The longest time that a client waited for an operation to end.
    pub longest_wait_ns: u64,
}

impl MeasuredReplay {
    pub(super) fn of(run: &impl SimulatedCluster, mut outcome: ReplayOutcome) -> Self {
        let refusal = outcome.events.pop().filter(|_| outcome.is_refused);
        outcome.events =
            refusal.map_or_else(|| unfinished_changes(run.log()), |refusal| vec![refusal]);
        Self {
            outcome,
            has_stale_read: run.violations().iter().any(is_stale_read),
            has_false_election: run.history().availability.first_false_election().is_some(),
            latency_ns: run.history().clients.median_latency_ns(),
            longest_wait_ns: run.longest_wait_ns(),
        }
    }

    /// For each split, move, merge or drain that some of these replays have requested but not completed: its command, and in
    /// how many replays.
    #[must_use]
    #[doc(hidden)]
    pub fn unfinished(replays: &[&Self]) -> Vec<(String, u32)> {
        let mut counts: Vec<(String, u32)> = Vec::new();
        let counted =
            || replays.iter().filter(|one| !one.outcome.is_refused).map(|one| &one.outcome.events);
        for ReplayEvent { text, .. } in counted().flatten() {
            if counts.iter().all(|(known, _)| known != text) {
                let count =
                    counted().map(|all| u32::from(all.iter().any(|it| it.text == *text))).sum();
                counts.push((text.clone(), count));
            }
        }
        counts
    }

    /// Why a command was refused; `None` if all were accepted.
    #[must_use]
    pub fn refusal(&self) -> Option<&str> {
        self.outcome.events.last().filter(|_| self.outcome.is_refused).map(|event| &*event.text)
    }
}

/// Whether a client has read a value that contradicts the operations before it.
fn is_stale_read(violation: &Violation) -> bool {
    let is_read =
        matches!(violation.event.kind, EventKind::Completed { operation: Operation::Read, .. });
    is_read && !violation.operations.is_empty()
}

/// What went wrong in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Symptom {
    /// The answer to this question is yes.
    Failure(Question),
    /// A client waited long for an operation.
    SlowOperation {
        /// The shortest wait that counts.
        least_ns: u64,
    },
}

impl Symptom {
    /// The worst symptom of a replay; `None` if nothing went wrong. Another replay has the same symptom if its outage
    /// is at least two thirds as long, or its wait at least half as long.
    pub(super) fn of(
        MeasuredReplay { outcome, longest_wait_ns, .. }: &MeasuredReplay,
    ) -> Option<Self> {
        let by_severity = [
            (outcome.violations > 0, Self::Failure(Question::Violation)),
            (!outcome.is_recovered || outcome.outage_ns >= OUTAGE_MIN_NS, Self::of_outage(outcome)),
            (outcome.failed_operations > 0, Self::Failure(Question::FaultError)),
            (
                *longest_wait_ns >= SLOW_OPERATION_NS,
                Self::SlowOperation { least_ns: longest_wait_ns / 2 },
            ),
        ];
        by_severity.into_iter().find_map(|(is_there, symptom)| is_there.then_some(symptom))
    }

    /// An outage like the longest one of a replay.
    pub(super) fn of_outage(outcome: &ReplayOutcome) -> Self {
        let least_ns = OUTAGE_MIN_NS.max(outcome.outage_ns / 3 * 2);
        Self::Failure(if outcome.is_recovered {
            Question::Outage { least_ns }
        } else {
            Question::Unrecovered
        })
    }

    pub(super) fn is_true_of(self, replay: &MeasuredReplay) -> bool {
        match self {
            Self::Failure(question) => question.is_true_of(&replay.outcome),
            Self::SlowOperation { least_ns } => replay.longest_wait_ns >= least_ns,
        }
    }
}
