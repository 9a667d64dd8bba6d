//! S4, a split conserves data: the two halves together are exactly what the parent had, and every
//! replica splits in the same way (TiKV: `exec_batch_split`; CockroachDB: `splitTrigger` and its
//! stats check).
//!
//! A data digest is the sum over all pairs. So the digests of the halves add up exactly if the data
//! does, except with probability 2^-64.

use std::collections::BTreeMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ShardId;
use shardscope_core::key::Descriptor;
use shardscope_core::trace::digest_of;

/// The checker for `S4`.
#[derive(Default)]
pub(crate) struct SplitConserves {
    /// The result of each split, by parent and the parent's new version.
    splits: BTreeMap<(ShardId, u64), Halves>,
}

/// The result of a split on the first replica that applied it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Halves {
    left: u64,
    right: u64,
    /// Digest of both descriptors.
    descriptors: u64,
}

impl Property for SplitConserves {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "S4", name: "a split conserves", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let EventKind::SplitApplied { node, parent, child, before, left, right, .. } = &event.kind
        else {
            return Ok(());
        };
        *compared += 1;
        let Descriptor { shard, epoch, .. } = &**parent;
        if *before != left.wrapping_add(*right) {
            return Err(format!(
                "{node} lost or duplicated data when it split {shard}: digest {before:016x} became \
                 {left:016x} and {right:016x}"
            ));
        }
        let now = Halves { left: *left, right: *right, descriptors: digest_of(&(parent, child)) };
        let first = *self.splits.entry((*shard, epoch.version)).or_insert(now);
        if first == now {
            return Ok(());
        }
        let what = if first.descriptors == now.descriptors { "data" } else { "descriptors" };
        Err(format!(
            "{node} split {shard} to {epoch} with different {what} than the first replica: \
             {parent} and {child}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, split};
    use super::*;

    #[test]
    fn accepts_the_same_halves_on_all_replicas() {
        let mut checker = CheckerTest::new(SplitConserves::default());
        for node in [1, 2, 3, 1] {
            checker.accepts(split(node));
        }
        assert_eq!(checker.compared, 4);
    }

    #[test]
    fn rejects_lost_data_and_different_halves() {
        let mut checker = CheckerTest::new(SplitConserves::default());
        checker.accepts(split(1));
        let change = |change: fn(&mut u64, &mut u64, &mut Descriptor)| {
            let mut kind = split(2);
            if let EventKind::SplitApplied { left, right, child, .. } = &mut kind {
                change(left, right, child);
            }
            kind
        };
        checker.rejects(change(|left, _, _| *left -= 1), "became 0000000000000009");
        let moved = |left: &mut u64, right: &mut u64, _: &mut Descriptor| {
            *left -= 1;
            *right += 1;
        };
        checker.rejects(change(moved), "with different data");
        checker.rejects(
            change(|_, _, child| child.members[0].replica.0 += 10),
            "with different descriptors",
        );
    }
}
