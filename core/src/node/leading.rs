//! Charges a node with a limited capacity for the copies of each write that it sends as a leader.
//!
//! The capacity is that of a leader with two followers. A write takes longer with more of them, and less long with fewer.
//! Learners count too.

use std::time::Duration;

use super::last_second::LastSecond;
use crate::runtime::Time;

/// What a write costs a single replica, in percent of what it costs the leader of three. `docs/figures.md` has the
/// measurements.
const ONE_VOTER_PERCENT: u32 = 53;
/// The same for the leader of five.
const FIVE_VOTERS_PERCENT: u32 = 122;

/// What a write costs the leader of so many replicas, in percent of another operation. Other numbers than 1, 3 and 5
/// lie on the lines through those.
#[doc(hidden)]
#[must_use]
pub fn write_cost_percent(replicas: u16) -> u32 {
    match u32::from(replicas) {
        replicas @ ..3 => 100 - (3 - replicas) * (100 - ONE_VOTER_PERCENT) / 2,
        replicas => 100 + (replicas - 3) * (FIVE_VOTERS_PERCENT - 100) / 2,
    }
}

/// What the client operations of the last second have cost.
#[derive(Default)]
pub(super) struct OperationCosts {
    operations: LastSecond,
    percents: LastSecond,
}

impl OperationCosts {
    pub(super) fn add(&mut self, now: Time, percent: u32) {
        self.operations.add(now, 1);
        self.percents.add(now, percent);
    }

    /// How long such an operation took on average, if a usual one takes `service_time`.
    pub(super) fn mean_time(&self, service_time: Duration, now: Time) -> Duration {
        let percent = self.percents.sum(now).checked_div(self.operations.sum(now));
        service_time * percent.unwrap_or(100) / 100
    }
}
