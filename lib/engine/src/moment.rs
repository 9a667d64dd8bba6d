//! A moment in a run, a moment to seek to, and the outcome of a run.

use serde::{Deserialize, Serialize};

/// A moment in a run. No field decreases while the run advances.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Moment {
    /// Timers fired.
    pub fired: u64,
    /// Virtual time.
    pub time_ns: u64,
    /// Commands carried out.
    pub commands: usize,
    /// Steps taken: timers whose firing recorded an event.
    pub steps: u64,
    /// Sequence number of the last event.
    pub event: u64,
}

impl Moment {
    /// Orders the moments of one branch.
    pub fn position(&self) -> (u64, u64, usize) {
        (self.fired, self.time_ns, self.commands)
    }
}

/// A moment to seek to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "to", content = "at", rename_all = "camelCase")]
pub enum SeekTarget {
    /// This virtual time in nanoseconds: after its timers, before the commands that were given
    /// then.
    Time(u64),
    /// This many timers fired, before the commands that were given then.
    Timers(u64),
    /// This many steps taken, after the commands that were given then.
    Steps(u64),
    /// The step that recorded the event with this sequence number.
    Event(u64),
    /// Exactly this moment.
    Moment(Moment),
}

impl SeekTarget {
    /// Whether a run at `from` reaches this target by advancing.
    #[must_use]
    pub(crate) fn is_ahead_of(&self, from: &Moment) -> bool {
        let is_at_start = from.fired == 0 && from.commands == 0;
        is_at_start
            || match self {
                Self::Time(time_ns) => from.time_ns < *time_ns,
                Self::Timers(fired) => from.fired < *fired,
                Self::Steps(steps) => from.steps < *steps,
                Self::Event(event) => from.event < *event,
                Self::Moment(moment) => from.position() <= moment.position(),
            }
    }

    /// The latest virtual time that this target can have.
    pub(crate) fn latest_ns(&self) -> u64 {
        match self {
            Self::Time(time_ns) => *time_ns,
            Self::Moment(moment) => moment.time_ns,
            Self::Timers(_) | Self::Steps(_) | Self::Event(_) => u64::MAX,
        }
    }
}

/// The outcome of a run so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct RunOutcome {
    /// The longest outage; without one, the longest time in which some key had no working leader.
    pub outage_ns: u64,
    /// Client operations that failed or whose outcome is unknown.
    #[serde(rename = "failedOperations")]
    pub not_done: u64,
    /// How many violations the checkers found.
    pub violations: usize,
}
