//! Detects hot shards and finds the key at which to split them.
//!
//! This is TiKV's load-based split (`components/raftstore/src/store/worker/split_controller.rs`). A shard is hot if its
//! load exceeds a threshold for several reports in a row. A split key is good if it has about as many sampled requests
//! on each side, and few requests span it.
//!
//! The key must also divide each of those reports on its own. If keys only increase, the middle of the last two seconds
//! divides the past evenly, but all future requests lie to its right.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::key::{Key, KeyRange};
use crate::message::ShardLoad;

/// The default threshold for a hot shard (TiKV: `split.qps-threshold`, scaled down to a few clients).
pub const HOT_OPERATIONS_PER_SECOND: u32 = 120;
/// Number of consecutive hot reports, one every half a second, before a shard counts as hot (TiKV:
/// `split.detect-times`).
const REPORTS: usize = 4;
/// Minimum number of samples for choosing a split key (TiKV: `split.sample-threshold`).
const SAMPLES_MIN: usize = 20;
/// Maximum difference between both sides, per thousand requests (TiKV:
/// `split.split-balance-score`).
const UNEVEN_MAX: usize = 250;
/// Maximum number of requests that span the split key, per thousand (TiKV:
/// `split.split-contained-score`).
const SPANNING_MAX: usize = 500;

/// Minimum share of each report's requests on either side of the split key, per thousand. By chance, one report in
/// 2,500 has less.
const SIDE_MIN: usize = 150;

/// What placement does about hot shards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AutoSplit {
    /// Placement ignores hot shards.
    #[default]
    Off,
    /// Placement reports the shard and a split key.
    Propose,
    /// Placement splits the shard.
    Split,
}

/// What placement has found out about a hot shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Advice {
    /// A split at this key divides the load.
    SplitAt(Key),
    /// The requests move through the keys, so any split would leave them all on one side.
    HotSpotMoves,
}

/// A shard's consecutive hot reports.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct HotStreak(VecDeque<Vec<KeyRange>>);

impl HotStreak {
    /// Adds a report. Returns whether the shard is hot: each of its last reports had at least `threshold` operations
    /// per second.
    pub fn add(&mut self, report: &ShardLoad, threshold: u32) -> bool {
        if report.operations_per_second < threshold {
            self.0.clear();
            return false;
        }
        if self.0.len() == REPORTS {
            self.0.pop_front();
        }
        self.0.push_back(report.samples.clone());
        self.0.len() == REPORTS
    }

    /// What to do about a hot shard with this range; `None` if the reports do not tell.
    pub(super) fn advice(&self, range: &KeyRange) -> Option<Advice> {
        let samples: Vec<_> = self.0.iter().flatten().copied().collect();
        let key = best_split_key(range, &samples)?;
        plant!(MovingHotSpotSplit => return Some(Advice::SplitAt(key)));
        let is_left = |report: &Vec<KeyRange>| {
            let (left, right) = sides(key, report);
            (left.min(right) * 1_000 < (left + right) * SIDE_MIN).then_some(left > right)
        };
        match (self.0.front().and_then(is_left), self.0.back().and_then(is_left)) {
            (Some(first), Some(last)) if first != last => Some(Advice::HotSpotMoves),
            _ => self.0.iter().all(|it| is_left(it).is_none()).then_some(Advice::SplitAt(key)),
        }
    }
}

/// The best key at which to split `range`, judged by the samples; `None` if no key is good enough.
fn best_split_key(range: &KeyRange, samples: &[KeyRange]) -> Option<Key> {
    if samples.len() < SAMPLES_MIN {
        return None;
    }
    let inside = samples.iter().map(|s| s.start).filter(|key| range.split_at(*key).is_some());
    let scored = inside.filter_map(|key| Some((score(key, samples)?, key)));
    scored.min().map(|(_, key)| key)
}

/// The numbers of samples to the left and to the right of `key`.
fn sides(key: Key, samples: &[KeyRange]) -> (usize, usize) {
    let left = samples.iter().filter(|s| s.end <= key).count();
    (left, samples.iter().filter(|s| s.start >= key).count())
}

/// Scores a split at `key`; lower is better. `None` if it is not good enough.
fn score(key: Key, samples: &[KeyRange]) -> Option<usize> {
    let (left, right) = sides(key, samples);
    let spanning = samples.len() - left - right;
    let uneven = (left.abs_diff(right) * 1_000).checked_div(left + right)?;
    let spanning = spanning * 1_000 / samples.len();
    (uneven < UNEVEN_MAX && spanning < SPANNING_MAX).then_some(uneven + spanning)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(rate: u32, keys: &[u64]) -> ShardLoad {
        let samples = keys.iter().map(|k| KeyRange::inclusive(*k, *k)).collect();
        ShardLoad { operations_per_second: rate, samples }
    }

    fn points(keys: impl IntoIterator<Item = u64>) -> Vec<KeyRange> {
        keys.into_iter().map(|k| KeyRange::inclusive(k, k)).collect()
    }

    const ALL: KeyRange = KeyRange { start: Key(1), end: Key(201) };

    #[test]
    fn a_shard_is_hot_after_several_hot_reports_in_a_row() {
        let mut streak = HotStreak::default();
        let mut add = |rate| streak.add(&report(rate, &[7]), HOT_OPERATIONS_PER_SECOND);
        let rates = [120, 150, 130, 119, 120, 120, 120, 400, 121];
        let hot: Vec<bool> = rates.into_iter().map(&mut add).collect();
        assert_eq!(hot, [false, false, false, false, false, false, false, true, true]);
        assert_eq!([add(120), add(0), add(120)], [true, false, false]);
    }

    #[test]
    fn only_a_key_that_divides_every_report_is_advised() {
        let advice = |starts: [u64; REPORTS]| {
            let mut streak = HotStreak::default();
            for start in starts {
                streak.add(&report(200, &Vec::from_iter(start..start + 20)), 1);
            }
            streak.advice(&ALL)
        };
        assert_eq!(advice([41; 4]), Some(Advice::SplitAt(Key(51))));
        assert_eq!(advice([1, 21, 41, 61]), Some(Advice::HotSpotMoves));
        assert_eq!(advice([61, 41, 21, 1]), Some(Advice::HotSpotMoves));
        // The keys begin again.
        assert_eq!(advice([181, 1, 21, 41]), None);
    }

    #[test]
    fn the_split_key_divides_the_requests_evenly() {
        let cases: [(Vec<KeyRange>, Option<u64>); 6] = [
            (points(1..=200), Some(101)),
            (points(101..=200), Some(151)),
            // The number of requests counts, not the distance between keys.
            (points((0..40).map(|i| if i % 2 == 0 { 10 } else { 190 })), Some(190)),
            // A single hot key cannot be divided, and a split cannot leave an empty half.
            (points([50; 60]), None),
            (points([1; 60]), None),
            // Too few samples.
            (points(1..=19), None),
        ];
        for (samples, key) in cases {
            assert_eq!(best_split_key(&ALL, &samples), key.map(Key), "{samples:?}");
        }
    }

    #[test]
    fn a_key_that_many_requests_span_is_not_chosen() {
        let wide = |n: usize| vec![KeyRange::inclusive(1, 200); n];
        let few: Vec<KeyRange> = points(1..=200).into_iter().chain(wide(100)).collect();
        assert_eq!(best_split_key(&ALL, &few), Some(Key(101)));
        let many: Vec<KeyRange> = points(1..=200).into_iter().chain(wide(200)).collect();
        assert_eq!(best_split_key(&ALL, &many), None);
        // All scans end before 151, so a split there spans none of them.
        let scans = (0..30).map(|_| KeyRange::inclusive(101, 150));
        let beside: Vec<KeyRange> = points(151..=180).into_iter().chain(scans).collect();
        assert_eq!(best_split_key(&ALL, &beside), Some(Key(151)));
    }
}
