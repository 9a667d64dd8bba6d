//! Tracks which keys can be served, and for how long that has been so. The liveness properties use it.
//!
//! `observer::servable_ranges` derives this from the true state of the cluster, not from which replica leads.

use shardscope_core::key::{Key, KeyRange};
use shardscope_core::probe::Fact;
use shardscope_core::runtime::Time;

/// The keys that can be served now.
#[derive(Default)]
pub(super) struct ServableKeys {
    /// The servable ranges, each with the time at which it became servable.
    ranges: Vec<(KeyRange, Time)>,
}

impl ServableKeys {
    /// When `key` became servable; `None` if it is not.
    pub(super) fn since(&self, key: Key) -> Option<Time> {
        self.ranges.iter().find(|(range, _)| range.contains(key)).map(|(_, since)| *since)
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
