//! Chooses placement's automatic changes, and starts them.

use std::time::Duration;

use super::balance::{self, Activity, Move};
use super::changes::Reason;
use super::cold::{self, SMALL_KEYS_MAX};
use super::driver::Author;
use super::health::Evidence;
use super::hot::AutoSplit;
use super::repair::{self, Repair};
use super::state::State;
use super::view::ClusterView;
use super::{Layout, Placement, drain, leaders};
use crate::event::EventKind;
use crate::id::{NodeId, ShardId};
use crate::key::{Key, Member};

/// Interval at which placement looks at all shards.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// A split that the newest report of a shard calls for.
pub(super) struct SplitWish {
    pub(super) shard: ShardId,
    pub(super) key: Key,
    pub(super) cause: SplitCause,
}

pub(super) enum SplitCause {
    Hot { operations_per_second: u32 },
    Large { keys: u64 },
}

/// Everything that placement can decide by itself.
enum Proposal {
    Split(SplitWish),
    Repair(Repair),
    /// The left and the right shard, and the version of the right one.
    Merge(ShardId, ShardId, u64),
    Balance((Move, Reason)),
    TakeOver(ShardId, Member),
    /// Releases a drained node, or takes it back.
    Release(NodeId),
}

/// Each proposal sees the shards as the earlier ones leave them. Balancing waits for splits, repairs and merges, since
/// they change what it counts.
fn choose(
    mut view: ClusterView,
    wishes: Vec<SplitWish>,
    is_check_due: bool,
    balancing: Option<Activity>,
) -> Vec<Proposal> {
    let splits = wishes.into_iter().filter(|wish| view.begin_split(wish.shard));
    let mut chosen: Vec<_> = splits.map(Proposal::Split).collect();
    if is_check_due {
        chosen.extend(repair::repairs(&mut view).into_iter().map(Proposal::Repair));
        let pairs = cold::pairs(&view).into_iter();
        chosen.extend(pairs.map(|[l, r]| Proposal::Merge(l.shard, r.shard, r.epoch.version)));
    }
    if let Some(activity) = balancing.filter(|_| chosen.is_empty()) {
        chosen.extend(balance::best_move(&view, activity).map(Proposal::Balance));
    }
    if is_check_due {
        chosen.extend(leaders::successors(&view).map(|(shard, to)| Proposal::TakeOver(shard, to)));
        chosen.extend(drain::next_release(&view).map(Proposal::Release));
    }
    chosen
}

impl State {
    /// Starts the changes that are due.
    pub(super) fn schedule(&mut self, wishes: Vec<SplitWish>) {
        if self.is_recovering() {
            return;
        }
        let (now, balancing) = (self.now(), self.update_balancing());
        let is_check_due = now >= self.work.next_check_at;
        if is_check_due {
            self.work.next_check_at = now + CHECK_INTERVAL;
            self.update_cold_times();
            self.update_take_overs();
        } else if balancing.is_none() && wishes.is_empty() {
            return;
        }
        for proposal in choose(self.view(), wishes, is_check_due, balancing) {
            self.start_change(proposal);
        }
    }

    fn start_change(&mut self, proposal: Proposal) {
        match proposal {
            Proposal::Split(wish) => self.start_split(&wish),
            Proposal::Repair(Repair { shard, target, author, reason, failed }) => {
                failed.into_iter().for_each(|node| self.record(node, Evidence::Failed));
                self.set_target(shard, target, author);
                self.note_reason(shard, reason);
            }
            Proposal::Merge(left, right, version) => {
                self.spawn(self.placement().merge_if_small(left, right, version));
            }
            Proposal::Balance((chosen, reason)) => self.start_move(chosen, reason),
            Proposal::TakeOver(shard, follower) => self.start_take_over(shard, follower),
            Proposal::Release(node) => self.toggle_release(node),
        }
    }

    fn start_split(&mut self, &SplitWish { shard, key, ref cause }: &SplitWish) {
        let reason = match *cause {
            SplitCause::Hot { operations_per_second } => {
                self.work.load.record_proposal(shard, key);
                self.trace.record(EventKind::ShardHot { shard, operations_per_second, key });
                if self.policy.auto_split == AutoSplit::Propose {
                    return;
                }
                Reason::Hot { operations_per_second, limit: self.policy.hot_operations_per_second }
            }
            SplitCause::Large { keys } => {
                self.trace.record(EventKind::ShardLarge { shard, keys, key });
                Reason::Large { keys, limit: self.shard_keys_max.unwrap_or_default() }
            }
        };
        assert!(!self.is_merging(shard), "a merge is decided by the version of {shard}");
        self.request_split(shard, key);
        self.note_reason(shard, reason);
    }

    fn start_move(&mut self, chosen: Move, reason: Reason) {
        let (Move::Leader { shard, from, to } | Move::Replica { shard, from, to }) = chosen;
        let Some(known) = self.store.shard(shard) else { return };
        self.record_move(chosen);
        let replica = matches!(chosen, Move::Replica { .. });
        self.trace.record(EventKind::BalanceMoves { shard, from, to, replica });
        if replica {
            let mut target = Layout::of(&known);
            target.voters.retain(|node| *node != from);
            // The first voter gets the leadership if the leader has to move.
            target.voters.insert(0, to);
            self.set_target(shard, target, Author::Balancer);
        } else {
            self.spawn_transfer(shard, to, false);
        }
        self.note_reason(shard, reason);
    }
}

impl Placement {
    async fn merge_if_small(self, left: ShardId, right: ShardId, version: u64) {
        let keys = self.count_merged_keys(left, right).await;
        let mut state = self.state();
        // The right shard may have been split meanwhile. A split of the left one would have put a shard between them.
        let is_same = state.store.shard(right).is_some_and(|now| now.epoch.version == version);
        let keys_max = SMALL_KEYS_MAX.min(state.shard_keys_max.unwrap_or(u64::MAX) / 2);
        if let Some(keys) = keys.ok().filter(|keys| is_same && *keys <= keys_max)
            && state.request_merge(left, right, keys).is_ok()
        {
            let time = state.merge_after.unwrap_or_default();
            state.note_reason(left, Reason::Cold { keys, limit: keys_max, time });
        }
        // If no merge has started, the delay lets the right shard try its other neighbour.
        state.work.load.restart_cold_time(left);
    }
}
