//! Replays of a run with other random choices: how likely is its outcome, when was it decided, what
//! would change it?
//!
//! A [`ReplayPlan`] repeats the run's commands with another seed, from the start or from a later
//! moment. Each replay ends in a [`ReplayOutcome`]. A [`Question`] is asked of many outcomes, a
//! [`DecisionSearch`] finds the moment that decided the answer, and a [`DistinguishingEvent`] tells
//! the two groups of replays apart. Nothing here starts threads: the caller spreads the replays
//! over its cores.

mod cause_search;
mod change;
mod confidence;
mod decision_search;
mod decision_view;
mod distinguishing_event;
mod experiment;
mod measured;
mod outcome;
mod plan;
mod removal;
mod settings;
mod statistics;
mod subject;
mod summary;
mod unfinished;

pub use cause_search::{
    CauseSearch, CauseSearchView, ChangedReplay, ChangedReplays, RemovedCommand, ReplayCount,
};
pub use confidence::ConfidenceInterval;
pub use decision_search::{DecisionPoint, DecisionSearch, ReplayRequest};
pub use decision_view::{DecisionSearchView, ReplayFrom};
pub use distinguishing_event::DistinguishingEvent;
pub use experiment::{Countermeasure, Experiment};
pub(crate) use measured::SLOW_OPERATION_NS;
pub use measured::{MeasuredReplay, Symptom};
pub use outcome::{ReplayEvent, ReplayOutcome};
pub use plan::ReplayPlan;
pub(crate) use plan::message_by_id;
pub(crate) use removal::BEHAVIOURS;
pub use removal::Removal;
pub use settings::{ForeignSetting, Setting};
pub use statistics::ReplayStatistics;
pub(crate) use subject::Subject;
pub use summary::{ReplayComparison, ReplaySummary};

use serde::{Deserialize, Serialize};

use crate::cluster::SimulatedCluster;
use crate::view::{Interruption, OUTAGE_MIN_NS};

/// A yes-or-no question about the outcome of a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Question {
    /// Was some key unwritable for at least this long?
    Outage {
        /// The shortest outage that counts.
        least_ns: u64,
    },
    /// Was some key still unwritable at the end?
    Unrecovered,
    /// Did the checkers find a violation?
    Violation,
    /// Did an operation fail, or end with an unknown outcome?
    FaultError,
}

impl Question {
    /// The question that an outcome raises, compared with those of other replays: why was there a
    /// violation, or else, why did the outage not end, or why did it last so long?
    #[must_use]
    pub fn about(outcome: &ReplayOutcome, others: &[ReplayOutcome]) -> Self {
        if outcome.violations > 0 {
            return Self::Violation;
        }
        if !outcome.is_recovered {
            return Self::Unrecovered;
        }
        let ended = others.iter().filter(|other| other.is_recovered);
        let mut outages: Vec<u64> = ended.map(|other| other.outage_ns).collect();
        outages.sort_unstable();
        let median = outages.get(outages.len() / 2).copied().unwrap_or(0);
        let least = outcome.outage_ns.midpoint(median.min(outcome.outage_ns));
        // Shorter waits are not measured.
        let least = least.max(OUTAGE_MIN_NS.min(outcome.outage_ns));
        // A round number is easier to read.
        let round = if least > 100_000_000 { 10_000_000 } else { 1_000_000 };
        Self::Outage { least_ns: (least - least % round).max(round) }
    }

    /// The time at which the answer became yes in this run; `None` while it is no.
    #[must_use]
    pub fn became_true_ns(&self, run: &impl SimulatedCluster) -> Option<u64> {
        match self {
            Self::Outage { least_ns } => {
                let (all, now_ns) = (run.interruptions(), run.log().time().as_nanos());
                let long = all.iter().filter(|one| one.lasted_ns(now_ns) >= *least_ns);
                long.map(|one| one.from_ns + least_ns).min()
            }
            Self::Unrecovered => {
                let open = run.interruptions().into_iter().filter(Interruption::is_open);
                open.map(|one| one.from_ns).min()
            }
            Self::Violation => run.violations().first().map(|found| found.event.time.as_nanos()),
            Self::FaultError => {
                Some(run.log().time().as_nanos()).filter(|_| run.outcome().not_done > 0)
            }
        }
    }

    /// The last fault before that, as in the event list, and when it happened; `None` without one.
    #[must_use]
    pub(crate) fn fault_before(&self, run: &impl SimulatedCluster) -> Option<(u64, String)> {
        let became_true_ns = self.became_true_ns(run)?;
        let began_ns = match self {
            // A fault can come shortly after the last acknowledgement.
            Self::Outage { least_ns } => became_true_ns - least_ns.saturating_sub(OUTAGE_MIN_NS),
            Self::Unrecovered => became_true_ns + OUTAGE_MIN_NS,
            Self::Violation | Self::FaultError => became_true_ns,
        };
        run.history()
            .incidents(run.log().time())
            .into_iter()
            .rfind(|fault| fault.at_ns <= began_ns)
            .map(|fault| (fault.at_ns, fault.text))
    }

    /// Whether the answer is yes for this outcome.
    #[must_use]
    pub fn is_true_of(&self, outcome: &ReplayOutcome) -> bool {
        match self {
            Self::Outage { least_ns } => !outcome.is_recovered || outcome.outage_ns >= *least_ns,
            Self::Unrecovered => !outcome.is_recovered,
            Self::Violation => outcome.violations > 0,
            Self::FaultError => outcome.failed_operations > 0,
        }
    }
}
