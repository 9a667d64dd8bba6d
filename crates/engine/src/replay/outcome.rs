//! What became of one replay.

use serde::{Deserialize, Serialize};

use crate::cluster::SimulatedCluster;
use crate::event::Event;
use crate::moment::Moment;
use crate::view::Outage;

/// The outcome of one replay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayOutcome {
    /// The longest time in which some key could not be written. If `is_over` is false, it has no length yet: this is how
    /// long it lasted until the replay ended.
    pub outage_ns: u64,
    /// Whether every key can be written again.
    #[serde(rename = "isRecovered")]
    pub is_over: bool,
    /// How many violations the checkers found.
    pub violations: usize,
    /// Operations that failed or whose outcome is unknown.
    #[serde(rename = "failedOperations")]
    pub not_done: u64,
    /// Whether a command was refused. The replay is not comparable then.
    pub is_refused: bool,
    /// The major events, in order.
    #[serde(rename = "events")]
    pub happened: Vec<ReplayEvent>,
}

/// An event of a replay. Its text leaves out terms and counts, so that the same event has the same text
/// in every replay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayEvent {
    /// When it happened.
    pub time_ns: u64,
    /// Its text.
    pub text: String,
}

impl ReplayOutcome {
    /// The outcome of a run so far, with the major events after number `from`.
    #[must_use]
    pub fn of(run: &impl SimulatedCluster, from: u64) -> Self {
        let events = run.log().major_events_since(from);
        let time_ns = events.first().filter(|_| from > 0).map_or(0, |e| e.time.as_nanos());
        Self::since(run, Moment { time_ns, event: from, ..Moment::default() })
    }

    /// The outcome of a run from a moment on.
    pub(super) fn since(run: &impl SimulatedCluster, from: Moment) -> Self {
        let (outcome, now_ns) = (run.outcome_view(), run.log().time().as_nanos());
        let is_later = |outage: &Outage| outage.to_ns.is_none_or(|to_ns| to_ns > from.time_ns);
        let outages: Vec<Outage> =
            run.history().availability.outages().into_iter().filter(is_later).collect();
        let lasted = |outage: &Outage| outage.to_ns.unwrap_or(now_ns) - outage.from_ns;
        let event = |event: &Event| ReplayEvent {
            time_ns: event.time.as_nanos(),
            text: format!("{:#}", event.kind),
        };
        Self {
            outage_ns: outages.iter().map(lasted).max().unwrap_or(0),
            is_over: outages.iter().all(|o| o.to_ns.is_some() || o.is_handover(now_ns)),
            violations: outcome.violations,
            not_done: outcome.failed_operations,
            is_refused: false,
            happened: run.log().major_events_since(from.event).iter().map(event).collect(),
        }
    }
}
