//! The search for the moment that decided a run, as the page uses it.

use serde::{Deserialize, Serialize};

use super::{DecisionPoint, DecisionSearch, Question, ReplayOutcome, ReplayRequest};
use crate::cluster::SimulatedCluster;

/// The search for the moment after which the outcome of a run is fixed.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "DecisionSearch"))]
#[serde(rename_all = "camelCase")]
pub struct DecisionSearchView {
    /// The state of the search as text.
    pub state: String,
    /// How many replays from each moment had that outcome.
    pub points: Vec<DecisionPoint>,
    /// From this moment on all replays have that outcome; `null` until it is found.
    pub point_of_no_return_ns: Option<u64>,
    /// Whether the commands of the run decided it: nearly all replays from the start have that outcome.
    pub is_by_commands: bool,
    /// The last fault before the outcome, and when it happened.
    pub fault: Option<(u64, String)>,
    /// The replays that are needed next; none if the search is over.
    pub requests: Vec<ReplayRequest>,
}

impl DecisionSearchView {
    /// Starts the search in a run; `None` if the run does not have that outcome.
    #[must_use]
    pub fn start(question: Question, run: &impl SimulatedCluster) -> Option<Self> {
        let known_ns = question.became_true_ns(run)?;
        let fault = question.fault_before(run);
        Some(Self::new(DecisionSearch::new(question, known_ns).after_fault(fault)))
    }

    /// Continues a search from its [`state`](Self::state), with the outcomes of the replays that it needed.
    ///
    /// # Errors
    /// If the state is damaged.
    pub fn resume(state: &str, replays: &[ReplayFrom]) -> serde_json::Result<Self> {
        let mut search: DecisionSearch = serde_json::from_str(state)?;
        for ReplayFrom { at_ns, outcome } in replays {
            search.record(*at_ns, outcome);
        }
        Ok(Self::new(search))
    }

    /// The search, and what it needs next.
    #[must_use]
    pub fn new(mut search: DecisionSearch) -> Self {
        let requests = search.next_requests();
        Self {
            state: serde_json::to_string(&search).unwrap_or_default(),
            points: search.points().to_vec(),
            point_of_no_return_ns: search.point_of_no_return_ns(),
            is_by_commands: search.is_decided_by_commands(),
            fault: search.fault().cloned(),
            requests,
        }
    }
}

/// The outcome of a replay with another seed.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayFrom {
    /// The moment from which the replay used another seed; `null` for the whole run.
    pub at_ns: Option<u64>,
    /// Its outcome.
    pub outcome: ReplayOutcome,
}
