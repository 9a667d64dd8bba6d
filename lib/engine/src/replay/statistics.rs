//! What many replays of a run have in common.

use serde::Serialize;

use super::{DistinguishingEvent, Question, ReplayOutcome};

/// What many replays of a run have in common.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayStatistics {
    /// The question that the run's own outcome raises.
    pub question: Option<Question>,
    /// The event that best separates the replays whose answer is yes from the others.
    pub distinguishing_event: Option<DistinguishingEvent>,
}

impl ReplayStatistics {
    /// Computes the statistics of these replays. The first one is the run itself.
    #[must_use]
    pub fn of(outcomes: &[ReplayOutcome]) -> Self {
        let question = outcomes.first().map(|own| Question::about(own, outcomes));
        let is_match =
            |outcome: &ReplayOutcome| question.is_some_and(|question| question.is_true_of(outcome));
        let distinguishing_event = DistinguishingEvent::find(outcomes, is_match);
        Self { question, distinguishing_event }
    }
}
