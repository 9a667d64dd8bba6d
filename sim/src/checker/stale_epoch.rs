//! S7, a stale epoch has no effect: every applied write lies in the range that its shard has at
//! that log index, and names the version that the shard has there (TiKV: `check_region_epoch` when
//! a command is applied; CockroachDB: `checkForcedErr` on a lease or descriptor that has changed).
//!
//! A shard's range and version follow from the log index alone. So the checker uses the splits and merges in
//! the log, not what replicas believe: a replica that did not shrink is found at its first write.

use std::collections::VecDeque;

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind, Origin};
use shardscope_core::id::ShardId;
use shardscope_core::key::{Descriptor, KeyRange};

/// How many versions are remembered for each shard, for replicas that apply old entries again: the
/// log that replicas keep rarely has more than two.
const SHAPES_MAX: usize = 16;

/// The checker for `S7`.
#[derive(Default)]
pub(crate) struct StaleEpoch {
    /// The history of each shard's range and version, oldest first.
    shards: LiteMap<ShardId, VecDeque<Shape>>,
}

#[derive(Clone, Copy)]
struct Shape {
    /// The shard has this range and version after this index.
    index: u64,
    range: KeyRange,
    version: u64,
}

impl StaleEpoch {
    /// Records the shard's first range and version, if it is new.
    fn create(&mut self, shard: ShardId, range: KeyRange, version: u64) {
        let shapes = self.shards.entry(shard).or_default();
        if shapes.is_empty() {
            shapes.push_back(Shape { index: 0, range, version });
        }
    }

    /// Records the shard's range and version after the entry at `index`.
    fn change(&mut self, shard: &Descriptor, index: u64) {
        let shapes = self.shards.entry(shard.shard).or_default();
        if shapes.back().is_none_or(|last| last.index < index) {
            let (range, version) = (shard.range, shard.epoch.version);
            shapes.push_back(Shape { index, range, version });
        }
        if shapes.len() > SHAPES_MAX {
            shapes.pop_front();
        }
    }
}

impl Property for StaleEpoch {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S7",
            name: "a stale epoch has no effect",
            topics: &[Topic::WriteApplied, Topic::OtherEvent],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match &event.kind {
            EventKind::ReplicaStarted {
                shard,
                origin: Origin::Bootstrap,
                range: Some(range),
                epoch,
                ..
            } => self.create(*shard, *range, epoch.version),
            EventKind::SplitApplied { parent, child, index, .. } => {
                self.create(child.shard, child.range, child.epoch.version);
                self.change(parent, *index);
            }
            EventKind::MergeApplied { merged, index, .. } => self.change(merged, *index),
            EventKind::ShardFenced { descriptor, index, .. }
            | EventKind::ShardThawed { descriptor, index, .. } => self.change(descriptor, *index),
            EventKind::WriteApplied { node, shard, index, key, version, .. } => {
                let shapes = self.shards.get(shard).into_iter().flatten();
                let Some(now) = shapes.rev().find(|shape| shape.index < *index) else {
                    return Ok(());
                };
                *compared += 1;
                if !now.range.contains(*key) {
                    return Err(format!(
                        "{node} applied a write of key {key} at index {index} of {shard}, whose \
                         range there is {}",
                        now.range
                    ));
                }
                if *version != now.version {
                    return Err(format!(
                        "{node} applied a write for version {version} at index {index} of {shard}, \
                         which has version {} there",
                        now.version
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, split, started, wrote, wrote_at_version};
    use super::*;

    /// shard_a was split at index 9.
    fn new_checker() -> CheckerTest<StaleEpoch> {
        let mut checker = CheckerTest::new(StaleEpoch::default());
        checker.accepts(started((1, 1, 1), Origin::Bootstrap, Some((1, 200))));
        checker.accepts(wrote((1, 1, 1), 8, (1, 1), (150, 1)));
        checker.accepts(split(1));
        checker
    }

    #[test]
    fn accepts_writes_for_the_range_and_version_at_their_index() {
        let mut checker = new_checker();
        checker.accepts(wrote_at_version(2, (1, 1, 1), 10, (1, 2), (100, 2)));
        checker.accepts(wrote_at_version(2, (1, 2, 4), 6, (1, 3), (101, 3)));
        checker.accepts(wrote((2, 1, 2), 8, (1, 1), (150, 1)));
        assert_eq!(
            checker.compared, 4,
            "the last one is from a replica that has not applied the split"
        );
    }

    #[test]
    fn rejects_writes_for_the_range_or_version_before_the_split() {
        new_checker()
            .rejects(wrote((1, 1, 1), 10, (1, 2), (150, 2)), "whose range there is [1..100]");
        new_checker().rejects(wrote((1, 1, 1), 10, (1, 2), (50, 2)), "which has version 2 there");
        new_checker()
            .rejects(wrote((1, 2, 4), 6, (1, 2), (100, 2)), "whose range there is [101..200]");
    }
}
