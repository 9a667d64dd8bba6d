//! T7, hot shards are split: if placement may split shards, and clients use many keys of one shard far more often
//! than its threshold allows, placement splits that shard within a bound. It does not matter which replicas serve
//! the reads, or whether the shard waits for a node that is down (tikv#15539; redpanda#5330).
//!
//! A shard with twice the threshold's load must be split within 15 s, unless its hot spot moves too fast for any
//! split to help.

use std::time::Duration;

use super::disks::Disks;
use super::liveness::{ConditionTimers, has_healthy_quorum};
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ShardId;
use shardscope_core::key::Key;
use shardscope_core::order::Order as _;
use shardscope_core::placement::hot::{AutoSplit, HOT_OPERATIONS_PER_SECOND};
use shardscope_core::probe::{Fact, ShardFact};
use shardscope_core::runtime::Time;

/// How long a shard may be far above the threshold. This covers the time until placement notices, and the
/// split.
const BOUND: Duration = Duration::from_secs(15);
/// A shard is far above the threshold if its load exceeds it by this factor. Placement counts slightly fewer operations
/// than clients do.
const FAR_ABOVE: u64 = 2;
/// Minimum share of the operations on each side of the middle key. With less, there may be no good split key.
const SIDE_PERCENT_MIN: usize = 44;
/// Maximum number of operations that are remembered between two checks. A hot shard has fewer in that time.
const SAMPLES_MAX: usize = 2_000;

/// The checker for `T7`.
pub(crate) struct HotShardsSplit {
    splits: bool,
    /// The keys of the operations that have ended since `since`.
    keys: Vec<Key>,
    since: Time,
    /// Those of the interval before.
    earlier_keys: Vec<Key>,
    /// The shards that are far above the threshold, each with its last key.
    hot: ConditionTimers<(ShardId, Key)>,
}

impl HotShardsSplit {
    pub(crate) fn new(options: &Options) -> Self {
        let splits = options.auto_split == AutoSplit::Split;
        let keys = Default::default();
        let since = Default::default();
        let hot = Default::default();
        Self { splits, keys, since, earlier_keys: Vec::new(), hot }
    }

    /// Whether the shard's load during `elapsed` is far above the threshold, and a split could divide it evenly.
    fn is_hot(&self, shard: &ShardFact, elapsed: Duration) -> bool {
        let mut keys: Vec<Key> =
            self.keys.iter().copied().filter(|key| shard.range.contains(*key)).collect();
        keys.order();
        let limit =
            u128::from(u64::from(HOT_OPERATIONS_PER_SECOND) * FAR_ABOVE) * elapsed.as_millis();
        let Some(middle) = keys.get(keys.len() / 2).filter(|_| keys.len() as u128 * 1_000 > limit)
        else {
            return false;
        };
        let left = keys.partition_point(|key| key < middle);
        let mut earlier = self.earlier_keys.iter().filter(|key| shard.range.contains(**key));
        left.min(keys.len() - left) * 100 >= keys.len() * SIDE_PERCENT_MIN
            && earlier.clone().any(|key| key < middle)
            && earlier.any(|key| key >= middle)
    }
}

impl Property for HotShardsSplit {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T7",
            name: "hot shards are split",
            topics: &[Topic::ClientOperation, Topic::ClusterState],
        }
    }

    fn check_event(&mut self, event: &Event, _: &mut u64) -> Result<(), String> {
        if let EventKind::Completed { key, .. } = event.kind
            && self.splits
            && self.keys.len() < SAMPLES_MAX
        {
            self.keys.push(key);
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::ClusterState(state) = fact else { return Ok(()) };
        if !self.splits {
            return Ok(());
        }
        let elapsed = state.at.since(self.since);
        // A shard that is moving to healthy nodes is split only after the move.
        let can_be_split = |shard: &&ShardFact| {
            let moves = shard.target.as_ref().is_some_and(|t| t.is_subset(&state.healthy));
            state.has_placement && !moves && has_healthy_quorum(shard, state)
        };
        let hot = state.shards.iter().filter(can_be_split).filter(|s| self.is_hot(s, elapsed));
        let hot: Vec<_> = hot.map(|shard| (shard.shard, shard.range.last())).collect();
        for (shard, last) in self.hot.update(state.at, hot) {
            let is_split = |s: &&ShardFact| s.shard == shard && s.range.last() < last;
            *compared += state.shards.iter().filter(is_split).count() as u64;
        }
        self.earlier_keys = std::mem::take(&mut self.keys);
        self.since = state.at;
        match self.hot.take_overdue(state.at, BOUND) {
            None => Ok(()),
            Some((shard, _)) => Err(format!(
                "{shard} has had more than {} operations a second for {} s, and is not split",
                u64::from(HOT_OPERATIONS_PER_SECOND) * FAR_ABOVE,
                BOUND.as_secs()
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state, ended};
    use super::*;
    use shardscope_core::event::OperationOutcome;
    use shardscope_core::operation::Operation;

    /// Runs 30 s with `per_second` operations on keys that `key` chooses.
    fn run(per_second: u64, key: impl Fn(u64) -> u64) -> Result<(), String> {
        let options = Options { auto_split: AutoSplit::Split, ..Options::default() };
        let mut checker = CheckerTest::new(HotShardsSplit::new(&options));
        for second in 0..30 {
            for serial in 0..per_second {
                let (key, ok) = (key(serial), OperationOutcome::Ok);
                checker.check(ended(1, serial, key, Operation::Read, ok, None))?;
            }
            checker.check_fact(&cluster_state(second, &[3], |_| ()))?;
        }
        Ok(())
    }

    #[test]
    fn a_shard_with_much_load_on_many_keys_must_be_split() {
        let found = run(300, |serial| 1 + serial % 200).expect_err("it is never split");
        assert!(found.contains("shard_a has had more than 240 operations a second"), "{found}");
    }

    #[test]
    fn little_load_or_a_single_hot_key_needs_no_split() {
        assert_eq!(run(200, |serial| 1 + serial % 200), Ok(()));
        assert_eq!(run(300, |_| 50), Ok(()));
    }
}
