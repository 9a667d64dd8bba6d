//! Detects hot shards and finds the key at which to split them.
//!
//! This is TiKV's load-based split (`components/raftstore/src/store/worker/split_controller.rs`). A shard is hot if its
//! load exceeds a threshold for several reports in a row. A split key is good if it has about as many sampled requests
//! on each side, and few requests span it.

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

/// A shard's consecutive hot reports.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct HotStreak(VecDeque<Vec<KeyRange>>);

impl HotStreak {
    /// Adds a report. Returns the samples of all reports if the shard is hot: each had at least `threshold` operations
    /// per second.
    pub fn add(&mut self, report: &ShardLoad, threshold: u32) -> Option<Vec<KeyRange>> {
        if report.operations_per_second < threshold {
            self.0.clear();
            return None;
        }
        if self.0.len() == REPORTS {
            self.0.pop_front();
        }
        self.0.push_back(report.samples.clone());
        (self.0.len() == REPORTS).then(|| self.0.iter().flatten().copied().collect())
    }

    /// Whether the shard is hot.
    pub(crate) fn is_hot(&self) -> bool {
        self.0.len() == REPORTS
    }
}

/// The best key at which to split `range`, judged by the samples; `None` if no key is good enough.
pub(crate) fn best_split_key(range: &KeyRange, samples: &[KeyRange]) -> Option<Key> {
    if samples.len() < SAMPLES_MIN {
        return None;
    }
    let inside = samples.iter().map(|s| s.start).filter(|key| range.split_at(*key).is_some());
    let scored = inside.filter_map(|key| Some((score(key, samples)?, key)));
    scored.min().map(|(_, key)| key)
}

/// Scores a split at `key`; lower is better. `None` if it is not good enough.
fn score(key: Key, samples: &[KeyRange]) -> Option<usize> {
    let left = samples.iter().filter(|s| s.end <= key).count();
    let right = samples.iter().filter(|s| s.start >= key).count();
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
        let hot: Vec<bool> = rates.into_iter().map(|rate| add(rate).is_some()).collect();
        assert_eq!(hot, [false, false, false, false, false, false, false, true, true]);
        assert_eq!(add(120).map(|samples| samples.len()), Some(4));
        assert_eq!(add(0), None);
        assert!(!streak.is_hot());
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
