//! S1, the shards tile the key space: at every committed epoch their ranges leave no gap and do not
//! overlap (what TiKV's PD checks of regions; CockroachDB's `keyranges` invariant of meta ranges).
//!
//! Only splits and merges change ranges. So it is enough to check that the initial shards tile the key space,
//! that each split, when first applied, divides exactly the parent's range, and that each merge joins exactly two.

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Origin};
use shardscope_core::id::ShardId;
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::order::Order;

/// The checker for `S1`.
pub(crate) struct RangesTile {
    space: KeyRange,
    /// The number of initial shards.
    initial: usize,
    /// Each shard's range and version after its newest split that any replica has applied.
    shards: LiteMap<ShardId, (KeyRange, u64)>,
}

impl RangesTile {
    pub(crate) fn new(options: &Options) -> Self {
        let (space, initial) = (options.key_space(), usize::from(options.initial_shards));
        Self { space, initial, shards: LiteMap::new() }
    }

    /// Checks the initial shards, once the last of them has started.
    fn check_initial(&self, compared: &mut u64) -> Result<(), String> {
        let mut ranges: Vec<KeyRange> = self.shards.values().map(|(range, _)| *range).collect();
        ranges.order_by_key(|range| range.start);
        *compared += ranges.len() as u64;
        let mut next = self.space.start;
        for range in ranges {
            if range.start != next {
                return Err(format!(
                    "the initial shards do not tile: expected key {next}, got {range}"
                ));
            }
            next = range.end;
        }
        if next == self.space.end {
            return Ok(());
        }
        Err(format!(
            "the initial shards end before key {next}, but the key space is {}",
            self.space
        ))
    }

    fn check_merge(
        &mut self,
        merged: &Descriptor,
        absorbed: &Descriptor,
        compared: &mut u64,
    ) -> Result<(), String> {
        let [left, right] = [merged, absorbed].map(|d| self.shards.get(&d.shard).copied());
        let version = merged.epoch.version;
        if left.is_some_and(|(_, known)| known >= version) {
            return Ok(());
        }
        *compared += 1;
        let border = absorbed.range.start;
        self.shards.insert(merged.shard, (merged.range, version));
        self.shards.insert(
            absorbed.shard,
            (KeyRange { start: border, end: border }, absorbed.epoch.version),
        );
        match left.zip(right) {
            Some(((left, _), (right, _)))
                if merged.range.split_at(border) == Some((left, right)) =>
            {
                Ok(())
            }
            _ => Err(format!(
                "{} has {} after it absorbed {}, which is not what both had",
                merged.shard, merged.range, absorbed.shard
            )),
        }
    }

    fn check_split(
        &mut self,
        parent: &Descriptor,
        child: &Descriptor,
        compared: &mut u64,
    ) -> Result<(), String> {
        let version = parent.epoch.version;
        let known = self.shards.get(&parent.shard).copied();
        if known.is_some_and(|(_, known)| known >= version) {
            return Ok(());
        }
        *compared += 1;
        self.shards.insert(parent.shard, (parent.range, version));
        let existing = self.shards.insert(child.shard, (child.range, child.epoch.version));
        let Some((whole, _)) = known else {
            return Err(format!("{} was split, but never started", parent.shard));
        };
        if let Some((range, _)) = existing {
            return Err(format!(
                "a split created {} with {}, but that shard already has {range}",
                child.shard, child.range
            ));
        }
        if whole.split_at(child.range.start) == Some((parent.range, child.range)) {
            return Ok(());
        }
        Err(format!(
            "{} had {whole}, but was split into {} and {}",
            parent.shard, parent.range, child.range
        ))
    }
}

impl Property for RangesTile {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "S1", name: "ranges tile the key space", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match &event.kind {
            EventKind::ReplicaStarted {
                shard,
                origin: Origin::Bootstrap,
                range: Some(range),
                epoch,
                ..
            } if !self.shards.contains_key(shard) => {
                self.shards.insert(*shard, (*range, epoch.version));
                if self.shards.len() == self.initial {
                    self.check_initial(compared)
                } else {
                    Ok(())
                }
            }
            EventKind::SplitApplied { parent, child, .. } => {
                self.check_split(parent, child, compared)
            }
            EventKind::MergeApplied { merged, absorbed, .. } => {
                self.check_merge(merged, absorbed, compared)
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, merged, split, started};
    use super::*;

    /// Two initial shards with these ranges, in a key space from 1 to 400. Returns the start event
    /// of the second one.
    fn two(first: (u64, u64), second: (u64, u64)) -> (CheckerTest<RangesTile>, EventKind) {
        let options = Options { last_key: 400, initial_shards: 2, ..Options::default() };
        let mut checker = CheckerTest::new(RangesTile::new(&options));
        checker.accepts(started((1, 1, 1), Origin::Bootstrap, Some(first)));
        checker.accepts(started((2, 1, 2), Origin::Bootstrap, Some(first)));
        (checker, started((1, 3, 7), Origin::Bootstrap, Some(second)))
    }

    #[test]
    fn rejects_a_merge_that_loses_keys() {
        let mut checker = CheckerTest::new(RangesTile::new(&Options::default()));
        checker.accepts(started((1, 1, 1), Origin::Bootstrap, Some((1, 200))));
        checker.accepts(split(1));
        checker.rejects(merged(1, 199, 4), "is not what both had");
    }

    #[test]
    fn accepts_initial_shards_and_splits_without_gaps() {
        let (mut checker, last) = two((1, 200), (201, 400));
        checker.accepts(last);
        (1..=3).for_each(|node| checker.accepts(split(node)));
        assert_eq!(checker.compared, 3, "two shards and one split, which three replicas applied");
    }

    #[test]
    fn rejects_initial_shards_with_a_gap_or_overlap() {
        for second in [(202, 400), (200, 400), (201, 399)] {
            let (mut checker, last) = two((1, 200), second);
            checker.rejects(last, "the initial shards");
        }
    }

    #[test]
    fn rejects_a_split_that_does_not_divide_the_parent() {
        for whole in [(1, 199), (1, 201), (2, 200)] {
            let (mut checker, last) = two(whole, (201, 400));
            drop(checker.check(last));
            checker.rejects(split(1), "was split into [1..100] and [101..200]");
        }
        let (mut checker, _) = two((1, 200), (201, 400));
        checker.accepts(started((1, 2, 9), Origin::Bootstrap, Some((201, 400))));
        checker.rejects(split(1), "that shard already has [201..400]");
    }
}
