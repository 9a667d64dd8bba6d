//! Which keys could be served, and since when without interruption. The liveness properties use it.
//!
//! `observer::servable_ranges` derives this from the true state of the cluster, not from who leads. Two
//! events restart the time for all keys: a clock change, and the delivery of a delayed message. That message
//! may be a heartbeat of a leader that is gone, and its receiver then waits for that leader again.

use std::collections::BTreeSet;

use shardscope_core::event::{Event, EventKind};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Time;

/// How many delayed messages are remembered.
const DELAYED_MAX: usize = 1 << 10;

/// The keys that can be served now.
#[derive(Default)]
pub(super) struct ServableKeys {
    /// The servable ranges, each with the time since when.
    ranges: Vec<(KeyRange, Time)>,
    /// The delayed messages that are still in flight.
    delayed: BTreeSet<u64>,
}

impl ServableKeys {
    /// Since when `key` can be served; `None` if it cannot.
    pub(super) fn since(&self, key: Key) -> Option<Time> {
        self.ranges.iter().find(|(range, _)| range.contains(key)).map(|(_, since)| *since)
    }

    pub(super) fn on_event(&mut self, event: &Event) {
        match event.kind {
            EventKind::ClockSet { .. } => self.restart(event.time),
            EventKind::MessageDelayed { id, .. } => {
                self.delayed.insert(id);
                if self.delayed.len() > DELAYED_MAX {
                    self.delayed.pop_first();
                }
            }
            EventKind::MessageDelivered { id, .. } if self.delayed.remove(&id) => {
                self.restart(event.time);
            }
            _ => {}
        }
    }

    /// Restarts the time for all keys.
    fn restart(&mut self, now: Time) {
        self.ranges.iter_mut().for_each(|(_, since)| *since = now);
    }

    /// Updates the servable ranges. Keys that stay servable keep their time.
    pub(super) fn on_fact(&mut self, fact: &Fact) {
        let Fact::ServableKeys { ranges, at } = fact else { return };
        let before = std::mem::take(&mut self.ranges);
        for range in ranges.iter() {
            let mut new = vec![*range];
            for (old, since) in &before {
                if let Some(both) = range.intersection(old) {
                    self.ranges.push((both, *since));
                    new = new.iter().flat_map(|part| part.difference(old)).collect();
                }
            }
            self.ranges.extend(new.into_iter().map(|part| (part, *at)));
        }
    }
}
