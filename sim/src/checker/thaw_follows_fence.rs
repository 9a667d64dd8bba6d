//! S26, a merge has one outcome: a shard thaws only after its left neighbour was fenced, and a freeze never ends both
//! in a thaw and in a merge. Otherwise two shards would serve the same keys (TiKV: `RollbackMerge`).

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ShardId;

/// The checker for `S26`.
#[derive(Default)]
pub(crate) struct ThawFollowsFence {
    /// The newest merge of each right shard.
    merges: LiteMap<ShardId, Attempt>,
}

#[derive(Default)]
struct Attempt {
    left: ShardId,
    is_fenced: bool,
    is_absorbed: bool,
    /// The right shard's version after its newest thaw, which may belong to an earlier merge.
    thawed_version: u64,
}

impl Property for ThawFollowsFence {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "S26", name: "a merge has one outcome", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match &event.kind {
            EventKind::MergeStarted { left, right } => {
                let attempt = self.merges.entry(*right).or_default();
                (attempt.left, attempt.is_fenced) = (*left, false);
            }
            EventKind::ShardFenced { descriptor, .. } => {
                self.merges
                    .iter_mut()
                    .for_each(|(_, attempt)| attempt.is_fenced |= attempt.left == descriptor.shard);
            }
            EventKind::ShardThawed { descriptor, .. } => {
                let attempt = self.merges.entry(descriptor.shard).or_default();
                if attempt.thawed_version < descriptor.epoch.version {
                    attempt.thawed_version = descriptor.epoch.version;
                    *compared += 1;
                    if attempt.is_absorbed || !attempt.is_fenced {
                        return Err(format!(
                            "{} thawed, although {} was not fenced in time",
                            descriptor.shard, attempt.left
                        ));
                    }
                }
            }
            EventKind::MergeApplied { merged, absorbed, .. } => {
                let attempt = self.merges.entry(absorbed.shard).or_default();
                attempt.is_absorbed = true;
                *compared += 1;
                if attempt.thawed_version > absorbed.epoch.version {
                    return Err(format!(
                        "{} absorbed {}, which has thawed",
                        merged.shard, absorbed.shard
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
    use super::super::test_events::{CheckerTest, descriptor, epoch, merged};
    use super::*;
    use shardscope_core::id::{NodeId, ReplicaId};

    #[test]
    fn rejects_a_thaw_without_a_fence_and_a_merge_after_it() {
        let mut checker = CheckerTest::new(ThawFollowsFence::default());
        checker.accepts(EventKind::MergeStarted { left: ShardId(1), right: ShardId(2) });
        let descriptor = descriptor(2, (101, 200), epoch(3, 1), 4);
        let thawed = EventKind::ShardThawed {
            node: NodeId(1),
            descriptor,
            replica: ReplicaId(4),
            index: 11,
        };
        checker.rejects(thawed, "shard_a was not fenced");
        checker.rejects(merged(2, 200, 4), "which has thawed");
    }
}
