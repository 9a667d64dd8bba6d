//! The first value seen at each log index of each shard, for as long as another replica may still
//! reach that index.
//!
//! A replica that restarts continues after its last durable snapshot, and a new replica starts from the snapshot of a
//! live one. So indices below the oldest snapshot of a shard's replicas are never compared again and can be dropped. A
//! replica that never comes back would keep them forever, so there is also a hard limit.

use std::collections::BTreeMap;

use litemap::LiteMap;

use crate::event::EventKind;
use crate::id::{ReplicaId, ShardId};

/// Maximum number of indices remembered for all shards together. They take tens of megabytes if nodes stay down for
/// hours.
const INDICES_MAX: usize = 1 << 18;
/// Each shard may keep at least this many indices, however many shards there are. This exceeds the log that OpenRaft
/// keeps by default.
const INDICES_MIN: usize = 256;

/// The first value seen at each log index of each shard.
pub struct LogHistory<T> {
    shards: LiteMap<ShardId, Shard<T>>,
}

struct Shard<T> {
    seen: BTreeMap<u64, T>,
    /// Indices up to this one have been dropped and are never stored again.
    forgotten: u64,
    /// The index of each replica's last durable snapshot, 0 before its first.
    snapshots: LiteMap<ReplicaId, u64>,
}

impl<T> Default for Shard<T> {
    fn default() -> Self {
        Self { seen: BTreeMap::new(), forgotten: 0, snapshots: LiteMap::new() }
    }
}

impl<T> Default for LogHistory<T> {
    fn default() -> Self {
        Self { shards: LiteMap::new() }
    }
}

impl<T: Copy> LogHistory<T> {
    /// Tracks the replicas and their snapshots, to know what can be forgotten.
    pub fn on_event(&mut self, kind: &EventKind) {
        match *kind {
            EventKind::ReplicaStarted { shard, replica, .. } => {
                self.shards.entry(shard).or_default().snapshots.entry(replica).or_insert(0);
            }
            EventKind::SnapshotTaken { shard, replica, index, .. }
            | EventKind::SnapshotInstalled { shard, replica, index, .. } => {
                let known = self.shards.entry(shard).or_default();
                let snapshot = known.snapshots.entry(replica).or_insert(0);
                *snapshot = index.max(*snapshot);
                known.forget_covered();
            }
            EventKind::ReplicaDestroyed { shard, replica, .. } => {
                if let Some(known) = self.shards.get_mut(&shard) {
                    known.snapshots.remove(&replica);
                    known.forget_covered();
                }
            }
            _ => {}
        }
    }

    /// Returns what was first seen at `index` of `shard`. If nothing was, stores `now` and returns
    /// `None`.
    pub fn first_seen(&mut self, shard: ShardId, index: u64, now: T) -> Option<T> {
        let limit = (INDICES_MAX / self.shards.len().max(1)).max(INDICES_MIN);
        let known = self.shards.entry(shard).or_default();
        if index <= known.forgotten {
            return None;
        }
        if let Some(first) = known.seen.get(&index) {
            return Some(*first);
        }
        known.seen.insert(index, now);
        while known.seen.len() > limit {
            let oldest = known.seen.pop_first();
            known.forgotten = oldest.map_or(known.forgotten, |(index, _)| index);
        }
        None
    }

    /// What was first seen at `index` of `shard`, if it is still remembered.
    pub fn get(&self, shard: ShardId, index: u64) -> Option<T> {
        self.shards.get(&shard)?.seen.get(&index).copied()
    }
}

impl<T> Shard<T> {
    fn forget_covered(&mut self) {
        let covered = self.snapshots.values().min().copied().unwrap_or(0);
        while let Some(oldest) = self.seen.first_entry().filter(|oldest| *oldest.key() < covered) {
            oldest.remove();
        }
        // The index of the snapshot itself stays: installed snapshots are compared there.
        self.forgotten = self.forgotten.max(covered.saturating_sub(1));
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{destroyed, installed, snapshot_taken, started};
    use super::*;
    use crate::event::Origin;

    const SHARD: ShardId = ShardId(1);

    #[test]
    fn indices_covered_by_all_snapshots_are_forgotten_for_good() {
        let mut history = LogHistory::default();
        for replica in 1..=2 {
            history.on_event(&started((1, 1, replica), Origin::Bootstrap, Some((1, 9))));
        }
        (6..=20).for_each(|index| assert_eq!(history.first_seen(SHARD, index, index), None));
        history.on_event(&snapshot_taken((1, 1, 1), 15));
        assert_eq!(
            history.first_seen(SHARD, 6, 99),
            Some(6),
            "the other replica may still reach it"
        );
        history.on_event(&installed((2, 1, 2), 12, (1, 9), 0));
        assert_eq!((history.get(SHARD, 11), history.get(SHARD, 12)), (None, Some(12)));
        assert_eq!(history.first_seen(SHARD, 8, 99), None);
        assert_eq!(history.get(SHARD, 8), None);
        history.on_event(&destroyed((2, 1, 2)));
        assert_eq!((history.get(SHARD, 14), history.get(SHARD, 15)), (None, Some(15)));
    }

    #[test]
    fn a_replica_that_never_comes_back_keeps_a_limited_number_of_indices() {
        let mut history = LogHistory::default();
        history.on_event(&started((1, 1, 1), Origin::Bootstrap, Some((1, 9))));
        let many = INDICES_MAX as u64 + 10;
        (1..=many).for_each(|index| assert_eq!(history.first_seen(SHARD, index, ()), None));
        assert_eq!((history.get(SHARD, 10), history.get(SHARD, 11)), (None, Some(())));
    }
}
