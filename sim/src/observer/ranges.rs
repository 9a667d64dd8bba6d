//! The range of each shard, now and before its splits and merges.

use litemap::LiteMap;

use crate::view::FormerRange;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::ShardId;
use shardscope_core::key::{Descriptor, KeyRange};

/// Maximum number of former ranges that are kept: more than a timeline can show.
const FORMER_MAX: usize = 512;

/// The ranges of all shards, according to the replica that has applied the most.
#[derive(Default)]
pub(super) struct RangeHistory {
    current: LiteMap<ShardId, Current>,
    former: Vec<FormerRange>,
}

#[derive(Clone, Copy)]
struct Current {
    /// `None` once the shard is absorbed in a merge.
    range: Option<KeyRange>,
    version: u64,
    since_ns: u64,
}

impl RangeHistory {
    pub(super) fn note(&mut self, event: &Event) {
        let since_ns = event.time.as_nanos();
        let of =
            |d: &Descriptor| Current { range: Some(d.range), version: d.epoch.version, since_ns };
        match event.kind {
            EventKind::ReplicaStarted { shard, range: range @ Some(_), epoch, .. } => {
                self.current.entry(shard).or_insert(Current {
                    range,
                    version: epoch.version,
                    since_ns: 0,
                });
            }
            EventKind::SplitApplied { ref parent, ref child, .. } => {
                self.change(parent.shard, of(parent));
                self.change(child.shard, of(child));
            }
            EventKind::MergeApplied { ref merged, ref absorbed, .. } => {
                self.change(merged.shard, of(merged));
                self.change(absorbed.shard, Current { range: None, ..of(merged) });
            }
            _ => {}
        }
    }

    fn change(&mut self, shard: ShardId, now: Current) {
        let known = self.current.entry(shard).or_insert(now);
        let Some(range) = known.range.filter(|_| known.version < now.version) else { return };
        if self.former.len() == FORMER_MAX {
            self.former.remove(0);
        }
        let (first, last) = (range.start.0, range.last().0);
        self.former.push(FormerRange {
            shard: shard.0,
            first,
            last,
            from_ns: known.since_ns,
            to_ns: now.since_ns,
        });
        *known = now;
    }

    /// All shards that have ever existed, by id.
    pub(super) fn shards(&self) -> impl Iterator<Item = ShardId> {
        self.current.keys().copied()
    }

    pub(super) fn range(&self, shard: ShardId) -> Option<KeyRange> {
        self.current.get(&shard)?.range
    }

    pub(super) fn is_absorbed(&self, shard: ShardId) -> bool {
        self.current.get(&shard).is_some_and(|known| known.range.is_none())
    }

    /// When the shard got its current range.
    pub(super) fn since_ns(&self, shard: ShardId) -> u64 {
        self.current.get(&shard).map_or(0, |known| known.since_ns)
    }

    /// The former ranges that begin in `range`.
    pub(super) fn former_in(&self, range: KeyRange) -> Vec<FormerRange> {
        self.former
            .iter()
            .filter(|one| (range.start.0..range.end.0).contains(&one.first))
            .copied()
            .collect()
    }
}
