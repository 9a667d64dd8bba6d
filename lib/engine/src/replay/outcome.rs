//! The outcome of one replay.

use serde::{Deserialize, Serialize};

use crate::cluster::SimulatedCluster;
use crate::event::Event;
use crate::moment::Moment;
use crate::view::Interruption;

/// The outcome of one replay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayOutcome {
    /// The length of the longest [`Interruption`], measured or inferred, so that a change cannot look worse for
    /// removing a short outage. If `is_over` is false, this is how long the ongoing one had lasted when the replay
    /// stopped.
    pub outage_ns: u64,
    /// Whether every key can be written again.
    pub is_recovered: bool,
    /// How many violations the checkers found.
    pub violations: usize,
    /// Operations that failed or whose outcome is unknown.
    pub failed_operations: u64,
    /// Whether a command was refused. The replay is not comparable then.
    pub is_refused: bool,
    /// The major events, in order. If a command was refused, one more says which, and why.
    pub events: Vec<ReplayEvent>,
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
        Self::between(run, Moment { time_ns, event: from, ..Moment::default() }, u64::MAX, None)
    }

    /// The outcome of a run from a moment on, with the interruptions of `keys`, or of all keys, that began until
    /// `until_ns`.
    pub(super) fn between(
        run: &impl SimulatedCluster,
        from: Moment,
        until_ns: u64,
        keys: Option<(u64, u64)>,
    ) -> Self {
        let (outcome, now_ns) = (run.outcome_view(), run.log().time().as_nanos());
        let mut all = run.interruptions();
        all.retain(|one| one.from_ns <= until_ns && one.to_ns.is_none_or(|ns| ns > from.time_ns));
        all.retain(|one| keys.is_none_or(|(first, last)| one.touches(first, last)));
        let open = all.iter().filter(|one| one.is_open() && one.is_failure());
        let open = Interruption::longest(open, now_ns);
        let worst = open.or(Interruption::longest(all.iter().filter(|one| !one.is_open()), now_ns));
        let event = |event: &Event| ReplayEvent {
            time_ns: event.time.as_nanos(),
            text: format!("{:#}", event.kind),
        };
        Self {
            outage_ns: worst.map_or(0, |one| one.lasted_ns(now_ns)),
            is_recovered: open.is_none(),
            violations: outcome.violations,
            failed_operations: outcome.failed_operations,
            is_refused: false,
            events: run.log().major_events_since(from.event).iter().map(event).collect(),
        }
    }
}
