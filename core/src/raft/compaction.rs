//! Delays the next snapshot, and with it the next purge of the log: in a large shard, and in two cases on a leader.
//!
//! Each snapshot sets a purge goal. A leader purges only when no follower still needs entries before the
//! goal. If the slowest follower lags by more than the snapshot interval plus the entries kept, OpenRaft
//! takes the next snapshot and moves the goal before the follower reaches it, every time. Then the log is
//! never purged (`docs/findings/purge-goal.md`). So a leader takes no snapshot until it has reached the last
//! goal.
//!
//! OpenRaft also purges the entries after a snapshot that is still on its way. Its receiver then needs the next
//! snapshot, and so on (consul#9609). So a leader takes no snapshot until the receiver continues from the log.

use std::cell::{Cell, RefCell};

use litemap::LiteMap;
use openraft::type_config::TypeConfigExt;

use super::message::C;
use crate::id::ReplicaId;
use crate::runtime::LocalInstant;

/// Maximum number of entries that a leader keeps for the receivers of its snapshot: a few megabytes.
const KEPT_FOR_RECEIVERS_MAX: u64 = 1 << 16;

/// A snapshot writes all keys, so a large shard takes at most one for each `keys / KEYS_PER_ENTRY` entries. That bounds
/// the bytes that snapshots add to a write.
const KEYS_PER_ENTRY: u64 = 8;
/// A smaller shard keeps the configured interval.
const LARGE_KEYS_MIN: u64 = 1 << 16;

/// Decides when a replica may take its next snapshot.
pub struct Compaction {
    /// How many entries before a snapshot stay in the log.
    log_kept: u64,
    /// The index up to which OpenRaft is to purge the log after the last snapshot.
    purge_goal: Cell<u64>,
    /// Whether the replica leads, so that followers may still need its log.
    leads: Cell<bool>,
    /// The followers that are getting a snapshot, and until when the log is kept for each.
    receivers: RefCell<LiteMap<ReplicaId, LocalInstant>>,
}

impl Compaction {
    pub fn new(log_kept: u64) -> Self {
        Self {
            log_kept,
            purge_goal: Cell::new(0),
            leads: Cell::new(false),
            receivers: RefCell::default(),
        }
    }

    pub(crate) fn set_leads(&self, leads: bool) {
        self.leads.set(leads);
        if !leads {
            self.receivers.take();
        }
    }

    /// Records that a snapshot up to `index` is durable.
    pub(crate) fn snapshot_taken(&self, index: u64) {
        self.purge_goal.set(index.saturating_sub(self.log_kept));
    }

    /// Whether the next snapshot has to wait while the log is purged up to `purged`.
    pub(crate) fn must_wait(&self, purged: u64) -> bool {
        self.leads.get() && purged < self.purge_goal.get()
    }

    /// Whether a shard with so many `keys` has too few `entries` since its last snapshot for another one.
    pub(super) fn is_too_early(keys: u64, entries: u64) -> bool {
        keys >= LARGE_KEYS_MIN && entries < keys / KEYS_PER_ENTRY
    }

    /// Whether the entry after `index` is purged, or is about to be.
    pub(super) fn is_purged_after(&self, index: u64) -> bool {
        index < self.purge_goal.get()
    }

    /// Keeps the log after the current snapshot for `follower`, at most until the time `until`.
    pub(super) fn keep_log_for(&self, follower: ReplicaId, until: LocalInstant) {
        self.receivers.borrow_mut().insert(follower, until);
    }

    /// Records that `follower` has stored entries again. The end of its snapshot would be too early: OpenRaft keeps
    /// only entries that are in flight, and on a slow link the first appends after a snapshot time out.
    pub(super) fn release_log(&self, follower: ReplicaId) {
        self.receivers.borrow_mut().remove(&follower);
    }

    /// Whether the next snapshot has to wait for a follower, when the entries up to `applied` are applied.
    pub(super) fn keeps_log(&self, applied: u64) -> bool {
        let mut receivers = self.receivers.borrow_mut();
        receivers.retain(|_, until| C::now() < *until);
        let kept = applied.saturating_sub(self.purge_goal.get());
        !receivers.is_empty() && kept < KEPT_FOR_RECEIVERS_MAX
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::runtime::{Owner, Runtime, WakeOrder};

    #[test]
    fn a_leader_takes_no_snapshot_before_it_has_purged_its_log() {
        let compaction = Compaction::new(16);
        compaction.set_leads(true);
        assert!(!compaction.must_wait(0), "there is no goal yet");
        compaction.snapshot_taken(100);
        assert!(compaction.must_wait(83));
        assert!(!compaction.must_wait(84));
    }

    #[test]
    fn a_follower_takes_snapshots_at_any_time() {
        let compaction = Compaction::new(16);
        compaction.snapshot_taken(100);
        assert!(!compaction.must_wait(0));
        compaction.set_leads(true);
        assert!(compaction.must_wait(0));
        compaction.set_leads(false);
        assert!(!compaction.must_wait(0), "a deposed leader never reaches its goal");
    }

    #[test]
    fn the_log_is_kept_for_a_receiver_within_bounds() {
        let runtime = Runtime::new(1, WakeOrder::Fifo);
        runtime.enter(Owner::WORLD, || {
            let (compaction, receiver) = (Compaction::new(16), ReplicaId(3));
            compaction.snapshot_taken(100);
            compaction.keep_log_for(receiver, C::now() + Duration::from_secs(1));
            assert!(compaction.keeps_log(200));
            assert!(!compaction.keeps_log(84 + KEPT_FOR_RECEIVERS_MAX));
            compaction.release_log(receiver);
            assert!(!compaction.keeps_log(200));
            compaction.keep_log_for(receiver, C::now());
            assert!(!compaction.keeps_log(200), "the time is up");
        });
    }

    #[test]
    fn without_purging_there_is_no_goal() {
        let compaction = Compaction::new(u64::MAX);
        compaction.set_leads(true);
        compaction.snapshot_taken(100);
        assert!(!compaction.must_wait(0));
    }
}
