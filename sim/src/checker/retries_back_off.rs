//! T3, futile steps back off: while nothing changes, placement orders the same
//! step of a shard again only after a pause that grows (Redpanda retried leadership transfers
//! without a pause, redpanda#2092).
//!
//! Any event other than placement's own orders and refusals may be a reason to retry, so it resets the count. A node
//! that falls silent is also a reason, but placement notices that late and records no event. For 2.5 s after an event,
//! the checker therefore reports only fast retries, and then it resets the count once more.

use std::time::Duration;

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind, PlacementStep};
use shardscope_core::id::ShardId;
use shardscope_core::runtime::Time;

/// The number of the first attempt that is checked. An operator may also repeat a command a few times in quick
/// succession.
const FIRST_CHECKED: u32 = 5;
/// Minimum time from the first order to the first checked one. It doubles with each further order. A correct
/// retry delay, which starts at 5 ms and doubles, takes four times as long.
const DURATION_MIN: Duration = Duration::from_millis(20);
/// How often the minimum time doubles. The retry delay has a maximum too.
const DOUBLINGS_MAX: u32 = 8;
/// How long after an event placement may notice that a node is silent.
const NOTICED_WITHIN: Duration = Duration::from_millis(2_500);
/// How often the minimum time doubles within `NOTICED_WITHIN` of an event.
const EARLY_DOUBLINGS_MAX: u32 = 4;

/// The checker for `T3`.
#[derive(Default)]
pub(crate) struct RetriesBackOff {
    /// The last order for each shard.
    orders: LiteMap<ShardId, Repeated>,
    /// The time of the last event other than an order.
    changed_at: Time,
}

/// A step that was ordered repeatedly.
struct Repeated {
    step: PlacementStep,
    since: Time,
    count: u32,
}

impl Property for RetriesBackOff {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "T3", name: "futile steps back off", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let (shard, step) = match &event.kind {
            EventKind::PlacementStep { shard, step } => (*shard, step),
            EventKind::StepRefused { .. } => return Ok(()),
            _ => {
                self.orders.clear();
                self.changed_at = event.time;
                return Ok(());
            }
        };
        let is_early = |at: Time| at < self.changed_at + NOTICED_WITHIN;
        let goes_on = |last: &&mut Repeated| {
            last.step == *step && is_early(last.since) == is_early(event.time)
        };
        let last = self.orders.get_mut(&shard).filter(goes_on);
        let Some(last) = last else {
            let (step, since) = (step.clone(), event.time);
            self.orders.insert(shard, Repeated { step, since, count: 1 });
            return Ok(());
        };
        last.count += 1;
        let Some(further) = last.count.checked_sub(FIRST_CHECKED) else { return Ok(()) };
        *compared += 1;
        let (count, took) = (last.count, event.time.since(last.since));
        let doublings = if is_early(event.time) { EARLY_DOUBLINGS_MAX } else { DOUBLINGS_MAX };
        if took >= DURATION_MIN * 2_u32.pow(further.min(doublings)) {
            return Ok(());
        }
        // Each futile step is reported once.
        self.orders.remove(&shard);
        Err(format!(
            "placement ordered the same step of {shard} {count} times in {} ms, and nothing changed: {step}",
            took.as_millis()
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, crashed};
    use super::*;
    use shardscope_core::id::NodeId;

    fn transfer() -> EventKind {
        EventKind::PlacementStep {
            shard: ShardId(1),
            step: PlacementStep::Transfer { to: NodeId(2) },
        }
    }

    #[test]
    fn accepts_pauses_that_grow() {
        let mut checker = CheckerTest::new(RetriesBackOff::default());
        for attempt in 0..16 {
            checker.at(250_000 * (1 << attempt));
            checker.accepts(transfer());
        }
        assert!(checker.compared > 5);
    }

    #[test]
    fn rejects_a_steady_pace_unless_something_changes() {
        let mut checker = CheckerTest::new(RetriesBackOff::default());
        for attempt in 1..=25 {
            checker.at(250_000 * attempt);
            if attempt == 4 {
                checker.accepts(crashed(3));
            }
            checker.accepts(transfer());
        }
        // The count begins again 2.5 s after the crash.
        checker.at(250_000 * 26);
        checker.rejects(transfer(), "ordered the same step of shard_a 13 times in 3000 ms");
    }

    #[test]
    fn rejects_a_tight_loop_at_once() {
        let mut checker = CheckerTest::new(RetriesBackOff::default());
        for attempt in 1..=4 {
            checker.at(2_000 * attempt);
            checker.accepts(transfer());
        }
        checker.at(10_000);
        checker.rejects(transfer(), "5 times in 8 ms");
    }
}
