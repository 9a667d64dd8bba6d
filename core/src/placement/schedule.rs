//! Chooses placement's automatic changes, and starts them.

use std::time::Duration;

use super::balance::{self, Activity, Move};
use super::cold::{self, SMALL_KEYS_MAX};
use super::driver::Author;
use super::health::Evidence;
use super::repair::{self, Repair};
use super::view::ClusterView;
use super::{Layout, OWNER, Placement};
use crate::event::EventKind;
use crate::id::ShardId;
use crate::key::Descriptor;

/// Interval at which placement looks for repairs and merges.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

enum Proposal<'a> {
    Repair(Repair),
    Merge([&'a Descriptor; 2]),
    Balance(Move),
}

/// Repairs and merges never concern the same shard, because a merge needs sound nodes. Balancing waits for both, since
/// they change what it counts.
fn choose(
    view: &ClusterView,
    is_check_due: bool,
    balancing: Option<Activity>,
) -> Vec<Proposal<'_>> {
    let mut chosen = Vec::new();
    if is_check_due {
        chosen.extend(repair::repairs(view.clone()).into_iter().map(Proposal::Repair));
        chosen.extend(cold::pairs(view).into_iter().map(Proposal::Merge));
    }
    if let Some(activity) = balancing.filter(|_| chosen.is_empty()) {
        chosen.extend(balance::best_move(view, activity).map(Proposal::Balance));
    }
    chosen
}

impl Placement {
    /// Lets placement merge small neighbours that have been cold for `after`. `None` means never.
    pub fn set_auto_merge(&self, after: Option<Duration>) {
        self.0.merge_after.set(after);
    }

    /// Starts the changes that are due.
    pub(super) fn schedule(&self) {
        let (now, balancing) = (self.0.runtime.now(), self.update_balancing());
        let is_check_due = now >= self.0.next_check_at.get();
        if is_check_due {
            self.0.next_check_at.set(now + CHECK_INTERVAL);
            self.update_cold_times();
        } else if balancing.is_none() {
            return;
        }
        let view = self.view();
        choose(&view, is_check_due, balancing).into_iter().for_each(|it| self.start_change(it));
        if is_check_due {
            self.replace_leaders(&self.0.store.shards());
            self.release_drained(&view);
        }
    }

    fn start_change(&self, proposal: Proposal<'_>) {
        match proposal {
            Proposal::Repair(Repair { shard, target, author, failed }) => {
                failed.into_iter().for_each(|node| self.record(node, Evidence::Failed));
                self.set_target(shard, target, author);
            }
            Proposal::Merge([left, right]) => {
                let merge =
                    self.clone().merge_if_small(left.shard, right.shard, right.epoch.version);
                self.0.runtime.spawn(OWNER, merge);
            }
            Proposal::Balance(chosen) => self.start_move(chosen),
        }
    }

    fn start_move(&self, chosen: Move) {
        let (Move::Leader { shard, from, to } | Move::Replica { shard, from, to }) = chosen;
        let Some(known) = self.0.store.shard(shard) else { return };
        self.0.load.borrow_mut().record_move(chosen, self.0.runtime.now());
        let replica = matches!(chosen, Move::Replica { .. });
        self.0.trace.record(EventKind::BalanceMoves { shard, from, to, replica });
        if replica {
            let mut target = Layout::of(&known);
            target.voters.retain(|node| *node != from);
            // The first voter gets the leadership if the leader has to move.
            target.voters.insert(0, to);
            self.set_target(shard, target, Author::Balancer);
        } else if let Some(member) = known.member_on(to) {
            self.spawn_transfer(shard, member, Author::Balancer);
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
