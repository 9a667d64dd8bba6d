//! Global time, and the clocks of the nodes.
//!
//! All times are integer nanoseconds.

use std::fmt;
use std::ops::Add;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Drift is in millionths.
const MILLION: i128 = 1_000_000;

/// Maximum drift of a clock, in either direction. Real quartz clocks drift by at most a few hundred
/// ppm. Up to this limit, every clock still runs forwards.
pub const DRIFT_PPM_MAX: i32 = 900_000;

/// A duration in whole nanoseconds.
#[must_use]
pub fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// A point in global time: nanoseconds since the start of the run.
#[derive(
    Copy, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Time(u64);

impl Time {
    /// The start of the run.
    pub const ZERO: Time = Time(0);

    /// The greatest time, 584 years after the start.
    pub const MAX: Time = Time(u64::MAX);

    /// The time `nanos` nanoseconds after the start.
    pub const fn from_nanos(nanos: u64) -> Time {
        Time(nanos)
    }

    /// Nanoseconds since the start.
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// The time that has passed since `earlier`; zero if `earlier` is in the future.
    pub const fn since(self, earlier: Time) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// A host's clock. It must be monotonic.
pub trait Clock {
    /// The current time.
    fn now(&self) -> Time;
}

/// Saturates at [`Time::MAX`].
impl Add<Duration> for Time {
    type Output = Time;

    fn add(self, duration: Duration) -> Time {
        Time(self.0.saturating_add(saturating_nanos(duration)))
    }
}

/// Seconds with six decimals, such as `12.480431 s`.
impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&crate::time_text::seconds(self.0, 6))
    }
}

/// The duration in nanoseconds, at most `u64::MAX`.
pub(crate) fn saturating_nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// A node's clock, defined by its value at some global time and its speed since then.
///
/// Its readings are `i64` nanoseconds, because a clock may be set to before the start of the run.
#[derive(Copy, Clone, Debug)]
pub(crate) struct NodeClock {
    /// Global time at which the clock was last set.
    set_at: Time,
    /// The value that it was set to.
    set_to: i64,
    /// How much faster it runs than global time, in ppm.
    drift_ppm: i32,
}

/// A clock that shows the global time.
impl Default for NodeClock {
    fn default() -> Self {
        NodeClock { set_at: Time::ZERO, set_to: 0, drift_ppm: 0 }
    }
}

impl NodeClock {
    /// What the clock shows at global time `world`.
    pub(crate) fn read(&self, world: Time) -> i64 {
        let elapsed = world.0.saturating_sub(self.set_at.0);
        if self.drift_ppm == 0 {
            self.set_to.saturating_add_unsigned(elapsed)
        } else {
            let run = i128::from(elapsed) * (MILLION + i128::from(self.drift_ppm)) / MILLION;
            saturating_i64(i128::from(self.set_to) + run)
        }
    }

    /// The first global time at which the clock shows at least `reading`.
    pub(crate) fn when(&self, reading: i64) -> Time {
        let ahead = i128::from(reading) - i128::from(self.set_to);
        let elapsed = if ahead <= 0 {
            0
        } else if self.drift_ppm == 0 {
            ahead
        } else {
            let rate = MILLION + i128::from(self.drift_ppm);
            (ahead * MILLION + rate - 1) / rate
        };
        let elapsed = u64::try_from(elapsed).unwrap_or(u64::MAX);
        Time(self.set_at.0.saturating_add(elapsed))
    }

    /// Sets the clock to global time plus `offset_ns`, running `drift_ppm` faster from now on.
    ///
    /// If `monotone` is true and the new value is lower, the clock continues from its current value, as the
    /// monotonic clock of an operating system does.
    pub(crate) fn set(&mut self, world: Time, offset_ns: i64, drift_ppm: i32, monotone: bool) {
        assert!(
            drift_ppm.abs() <= DRIFT_PPM_MAX,
            "a drift of {drift_ppm} ppm is outside of ±{DRIFT_PPM_MAX}: options are checked before"
        );
        let wanted = saturating_i64(i128::from(world.0) + i128::from(offset_ns));
        let set_to = if monotone { wanted.max(self.read(world)) } else { wanted };
        *self = NodeClock { set_at: world, set_to, drift_ppm };
    }
}

/// Converts to `i64`, saturating.
fn saturating_i64(value: i128) -> i64 {
    i64::try_from(value).unwrap_or(if value < 0 { i64::MIN } else { i64::MAX })
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND_NS: u64 = 1_000_000_000;

    const SECOND: Time = Time::from_nanos(SECOND_NS);

    #[test]
    fn time_is_displayed_with_microseconds() {
        assert_eq!(Time::from_nanos(12_480_431_999).to_string(), "12.480431 s");
        assert_eq!(Time::ZERO.to_string(), "0.000000 s");
    }

    #[test]
    fn time_saturates_at_both_ends() {
        assert_eq!(Time::MAX + Duration::MAX, Time::MAX);
        assert_eq!(Time::ZERO.since(SECOND), Duration::ZERO);
        assert_eq!(SECOND.since(Time::ZERO), Duration::from_secs(1));
    }

    #[test]
    fn a_drifting_clock_reaches_a_reading_at_the_exact_nanosecond() {
        for drift_ppm in [-DRIFT_PPM_MAX, -333_333, -7, 0, 1, 50, 123_457, DRIFT_PPM_MAX] {
            let mut clock = NodeClock::default();
            clock.set(SECOND, 12_345, drift_ppm, false);
            for ahead in [1, 2, 999, 1_000, 1_000_003, 60_000_000_007] {
                let reading = clock.read(SECOND) + ahead;
                let due = clock.when(reading);
                assert!(clock.read(due) >= reading, "{drift_ppm} ppm, {ahead} ns ahead");
                let before = Time::from_nanos(due.as_nanos() - 1);
                assert!(clock.read(before) < reading, "{drift_ppm} ppm, {ahead} ns ahead");
            }
        }
    }

    #[test]
    fn a_clock_in_use_goes_on_when_it_is_set_back() {
        let mut clock = NodeClock::default();
        clock.set(SECOND, -400, 0, true);
        let at = |ns| Time::from_nanos(SECOND_NS + ns);

        assert_eq!(clock.read(at(0)), 1_000_000_000);
        assert_eq!(clock.read(at(400)), 1_000_000_400);
        assert_eq!(clock.when(1_000_000_001), at(1));
    }

    #[test]
    fn an_unused_clock_can_be_set_to_before_the_start() {
        let mut clock = NodeClock::default();
        clock.set(Time::ZERO, -5_000, 0, false);
        assert_eq!(clock.read(Time::ZERO), -5_000);
        assert_eq!(clock.when(0), Time::from_nanos(5_000));
    }
}
