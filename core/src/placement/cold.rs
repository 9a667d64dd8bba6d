//! Merges small, cold neighbours (PD: `merge_checker.go`).
//!
//! Placement merges two neighbours if all of this holds:
//!
//! * Both have been cold for the configured time (`load.rs` defines cold). That time restarts with each new version,
//!   after a cancelled merge, and when placement restarts. So placement never undoes a fresh split.
//! * During that time, every shard had a leader, and clients were not held up (`demand.rs`).
//! * They have at most [`SMALL_KEYS_MAX`] keys together, and at most half of the keys at which a shard is split.
//! * They have equal numbers of voters and of learners. Their nodes may differ, so a merge can undo a move of the right
//!   shard.
//! * Their nodes may get replicas (`health.rs`).

use std::sync::Arc;
use std::time::Duration;

use super::leaders::UNREPORTED_MAX;
use super::{Layout, OWNER, Placement};
use crate::id::ShardId;
use crate::key::Descriptor;

/// Maximum number of merges at a time, because each may first have to move a shard.
const MERGES_MAX: usize = 16;
/// Two shards are small if they have at most this many keys together. Such a shard still moves quickly.
const SMALL_KEYS_MAX: u64 = 100_000;

impl Placement {
    /// Lets placement merge small neighbours that have been cold for `after`. `None` means never.
    pub fn set_auto_merge(&self, after: Option<Duration>) {
        self.0.merge_after.set(after);
    }

    /// Starts the merges that are due.
    pub(super) fn merge_cold_shards(&self, mut shards: Vec<Arc<Descriptor>>) {
        let Some(after) = self.0.merge_after.get() else { return };
        let is_held_up = self.0.load.borrow_mut().check_demand(self.0.runtime.now());
        if is_held_up
            || shards.iter().any(|shard| self.unreported_for(shard.shard) >= UNREPORTED_MAX)
        {
            let mut load = self.0.load.borrow_mut();
            return shards.iter().for_each(|shard| load.restart_cold_time(shard.shard));
        }
        shards.sort_by_key(|shard| shard.range.start);
        let is_due = |shard: &Descriptor| {
            self.0.load.borrow().is_cold(shard, after)
                && self.is_reconciled(shard.shard)
                && shard.members.iter().all(|member| self.node_state(member.node).is_sound())
        };
        let room = MERGES_MAX.saturating_sub(self.0.active.borrow().merges.len());
        let pairs = shards.iter().zip(shards.iter().skip(1));
        let due = pairs.filter(|(left, right)| {
            is_due(left) && is_due(right) && replica_counts(left) == replica_counts(right)
        });
        let mut taken = None;
        let disjoint = due.filter(|(left, right)| {
            let is_free = taken != Some(left.shard);
            taken = is_free.then_some(right.shard);
            is_free
        });
        for (left, right) in disjoint.take(room) {
            self.0.runtime.spawn(
                OWNER,
                self.clone().merge_if_small(left.shard, right.shard, right.epoch.version),
            );
        }
    }

    async fn merge_if_small(self, left: ShardId, right: ShardId, version: u64) {
        let keys = self.count_merged_keys(left, right).await;
        // The right shard may have been split meanwhile. A split of the left one would have put a shard between them.
        let is_same = self.0.store.shard(right).is_some_and(|now| now.epoch.version == version);
        let keys_max = SMALL_KEYS_MAX.min(self.0.shard_keys_max.get().unwrap_or(u64::MAX) / 2);
        if let Some(keys) = keys.ok().filter(|keys| is_same && *keys <= keys_max) {
            _ = self.request_merge(left, right, keys);
        }
        // If no merge has started, the delay lets the right shard try its other neighbour.
        self.0.load.borrow_mut().restart_cold_time(left);
    }
}

/// The numbers of voters and learners. An automatic merge must not change them for any key.
fn replica_counts(shard: &Descriptor) -> (usize, usize) {
    let Layout { voters, learners } = Layout::of(shard);
    (voters.len(), learners.len())
}
