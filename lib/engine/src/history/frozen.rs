//! Which shards are frozen for a merge, according to the replica that has applied the most.

use litemap::LiteMap;

use crate::event::EventKind;
use crate::id::ShardId;

/// The frozen shards. An absorbed shard stays frozen for ever.
#[derive(Default)]
pub(super) struct FrozenShards {
    /// The log index of each shard's newest freeze or thaw, and whether it is a freeze.
    newest: LiteMap<ShardId, (u64, bool)>,
}

impl FrozenShards {
    pub(super) fn note(&mut self, event: &EventKind) {
        let (shard, step) = match *event {
            EventKind::ShardFrozen { shard, index, .. } => (shard, (index, true)),
            EventKind::ShardThawed { ref descriptor, index, .. } => {
                (descriptor.shard, (index, false))
            }
            _ => return,
        };
        let newest = self.newest.entry(shard).or_insert(step);
        *newest = step.max(*newest);
    }

    pub(super) fn contains(&self, shard: ShardId) -> bool {
        self.newest.get(&shard).is_some_and(|(_, is_frozen)| *is_frozen)
    }
}
