//! Compares how often a node calls a dead peer and a live one.

use std::collections::BTreeMap;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

const WINDOW: Duration = Duration::from_millis(500);
const FLOOD_FACTOR: u32 = 10;
/// Heartbeats and elections alone stay below this in one window.
const FLOOD_CALLS_MIN: u32 = 50;

#[derive(Default)]
pub(crate) struct Rates {
    since: Time,
    /// The calls that have ended since then, by caller, target, and whether they succeeded.
    counts: BTreeMap<(u16, u16, bool), u32>,
    /// Describes the first window in which a dead peer got far more calls.
    pub(crate) flood: Option<String>,
}

impl Rates {
    pub(super) fn count(&mut self, from: u16, to: u16, has_succeeded: bool) {
        *self.counts.entry((from, to, has_succeeded)).or_default() += 1;
    }

    /// Judges a window that has ended.
    pub(crate) fn update(
        &mut self,
        now: Time,
        is_down: impl Fn(u16) -> bool,
        has_fault: impl Fn(u16, u16) -> bool,
    ) {
        if now.since(self.since) < WINDOW || self.flood.is_some() {
            return;
        }
        self.since = now;
        let counts = std::mem::take(&mut self.counts);
        let mut failed = counts
            .iter()
            .filter(|((_, to, is_ok), count)| !is_ok && **count >= FLOOD_CALLS_MIN && is_down(*to));
        self.flood = failed.find_map(|(&(from, dead, _), failures)| {
            let healthy = counts.iter().filter(|((own, to, is_ok), _)| *own == from && *is_ok && !has_fault(from, *to));
            let (&(_, live, _), successes) = healthy.max_by_key(|(_, count)| **count)?;
            let calls = successes + counts.get(&(from, live, false)).unwrap_or(&0);
            (*failures >= calls * FLOOD_FACTOR).then(|| format!(
                "n{from} made {failures} calls to n{dead}, which was down, and {calls} to n{live}. OpenRaft backs off after \
                 the error `Unreachable`"
            ))
        });
    }
}
