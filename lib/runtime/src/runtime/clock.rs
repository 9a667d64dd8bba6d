//! The clocks of hosts and of simulated nodes.

use crate::time::Time;

/// Drift is in millionths.
const MILLION: i128 = 1_000_000;

/// Maximum drift of a clock, in either direction. Real quartz clocks drift by at most a few hundred
/// ppm. Up to this limit, every clock still runs forwards.
#[doc(hidden)]
pub const DRIFT_PPM_MAX: i32 = 900_000;

/// A host's clock. It must be monotonic.
pub trait Clock {
    /// The current time.
    fn now(&self) -> Time;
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
        let elapsed = world.as_nanos().saturating_sub(self.set_at.as_nanos());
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
        Time::from_nanos(self.set_at.as_nanos().saturating_add(elapsed))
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
        let wanted = saturating_i64(i128::from(world.as_nanos()) + i128::from(offset_ns));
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
