//! Merges two adjacent shards. The *left* shard, which has the smaller keys, absorbs the *right* one.
//!
//! 1. **Prepare** (`merge_started`). Placement stores its intent, moves the right shard to the nodes of the left one,
//!    and waits until every replica of both shards is ready. Only this move sends data.
//! 2. **Freeze** (`shard_frozen`). An entry freezes the right shard. A replica that has applied it serves no read or
//!    write, and accepts no split or membership change.
//! 3. **Absorb** (`merge_applied`). When every replica is durably frozen, an entry in the left shard absorbs the right
//!    one. Each replica takes the data and the client sessions from the copy on its own node, and writes a tombstone in
//!    the same batch. The new version exceeds those of both shards.
//!
//! The event `merge_proposed` precedes each entry. Every replica reports the entries that it applies, and applies the
//! freeze again when it is loaded from its disk. `replica/merge.rs` proposes the entries, and
//! `raft/state_machine/merge.rs` applies them.
//!
//! A replica is *ready* if it has answered its leader within the shortest election timeout, has caught up as a learner
//! must before its promotion, and confirms that it promptly reaches its leader, flushes and applies entries. A slow
//! replica would prolong the freeze (cockroach#63199).
//!
//! TiKV's `CommitMerge` carries the entries that lagging replicas lack, so it needs only a quorum. This protocol waits
//! for all replicas, as CockroachDB does. That is simpler, but one unhealthy replica prevents the merge.
//!
//! # Cancellation
//!
//! Placement makes one attempt, and cancels it in these cases:
//!
//! * The move takes longer than the policy's `learner_timeout` (10 s by default, two minutes with real processes), or a
//!   node of the left shard is down or stuck for [`STUCK_AFTER`] meanwhile. A restart of placement resets both timers. The
//!   right shard then keeps its voters, and loses its learners on the left shard's nodes. If its new replicas have
//!   already been promoted, the move continues instead, as soon as they all work.
//! * A shard has no leader, or a replica is not ready. Placement starts new checks for [`STUCK_AFTER`], and waits for
//!   the last one. Nothing is frozen meanwhile.
//! * Most nodes of the cluster do not store the attempt in their ledgers (`recovery.rs`).
//! * After the freeze was ordered, a leader or a replica does not confirm its step, or placement restarts.
//!
//! In the last case, an entry first *fences* the left shard (`shard_fenced`): it raises the version, so a late absorb
//! has no effect. Only then does another entry *thaw* the right shard (`shard_thawed`), or fence it too if it was never
//! frozen. Placement records `merge_cancelled` when it has learned of both steps, which can be seconds after the thaw.
//!
//! The left shard's log decides: whichever of the absorb and the fence comes first makes the other one stale. Neither
//! shard is split until the merge is over, so the left shard's version shows the outcome. Nodes rely on that when they
//! cancel a merge without placement (`node/merge.rs`).

use std::time::Duration;

use futures::future::join_all;

use super::driver::Author;
use super::health::Evidence;
use super::log_history::LogHistory;
use super::plan::has_caught_up;
use super::state::{STUCK_AFTER, State};
use super::store::MergeIntent;
use super::{Layout, MergeError, OperatorRequest, Placement, RequestResult};
use crate::event::{EventKind, MergeFailure, MergeStep, PlacementStep};
use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Member};
use crate::message::{OrderReply, PlacementOrder};
use crate::order::Order as _;
use crate::raft::entry::Merge;
use crate::runtime::Time;

/// Delay before placement checks the shards again. While it cancels a merge, the delay doubles up to the maximum.
const RETRY_DELAY: Duration = Duration::from_millis(50);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(4);
/// How many times placement sends a step while nodes reply that they do not lead. That usually outlasts a leadership
/// transfer, but not an election after a failure.
const ORDERS_MAX: u32 = 6;
/// The pause between these orders starts at zero, and grows by this much each time.
const ORDER_DELAY_STEP: Duration = Duration::from_millis(20);

/// Placement's handle on the task of a merge.
pub(super) struct MergeHandle {
    /// The left and the right shard.
    pub(super) shards: [ShardId; 2],
    pub(super) started_at: Time,
    /// What the task is doing.
    pub(super) note: String,
}

impl State {
    pub(super) fn request_merge(
        &mut self,
        one: ShardId,
        other: ShardId,
        keys: u64,
    ) -> Result<(), MergeError> {
        let [left, right] = self.check_merge(one, other, keys)?;
        let intent = MergeIntent { left: left.shard, right: right.shard, attempt: None };
        self.trace.record(EventKind::MergeStarted { left: left.shard, right: right.shard });
        self.store.set_merge(intent);
        self.spawn_merge(intent);
        Ok(())
    }

    pub(super) fn is_merging(&self, shard: ShardId) -> bool {
        self.work.merges.iter().any(|merge| merge.shards.contains(&shard))
    }

    /// Whether placement knows that the shard was absorbed in a merge.
    pub(super) fn is_absorbed(&self, shard: ShardId) -> bool {
        self.store.is_absorbed(shard)
    }

    /// Starts or resumes a merge, including its move: a crash may have kept only the intent.
    pub(super) fn spawn_merge(&mut self, intent: MergeIntent) {
        let MergeIntent { left, right, attempt } = intent;
        self.note_change(right);
        self.note_change(left);
        if let (None, Some(layout), Some(moved)) =
            (attempt, self.store.shard(left).map(|it| Layout::of(&it)), self.store.shard(right))
            && !layout.is_reached(&moved.members)
        {
            self.set_target(right, layout, Author::Other);
        }
        let note = format!("merging {right} into {left}, once all their replicas are ready");
        self.work.merges.push(MergeHandle { shards: [left, right], started_at: self.now(), note });
        self.spawn(self.placement().run_merge(intent));
    }

    fn set_merge_note(&mut self, &Merge { left, right, .. }: &Merge, activity: &str) {
        if let Some(handle) = self.work.merges.iter_mut().find(|it| it.shards == [left, right]) {
            handle.note = format!("{activity} {right} into {left}");
        }
    }

    /// Leaves the right shard with its voters, unless it has all its new replicas. A move that is stuck would block its
    /// splits and repairs.
    fn cancel_move(&mut self, shards: [ShardId; 2]) {
        let [Some(left), Some(right)] = shards.map(|shard| self.store.shard(shard)) else {
            return;
        };
        let has_arrived =
            |m: &Member| right.member_on(m.node).is_some_and(|own| own.voter || !m.voter);
        if !left.members.iter().all(has_arrived) {
            let mut layout = Layout::of(&right);
            layout.learners.retain(|node| left.member_on(*node).is_none());
            self.set_target(right.shard, layout, Author::Other);
        }
    }

    fn forget_merge(&mut self, intent: MergeIntent, failure: Option<MergeFailure>) {
        let MergeIntent { left, right, attempt } = intent;
        self.work.merges.retain(|merge| merge.shards != [left, right]);
        for shard in [left, right].into_iter().filter(|_| attempt.is_some()) {
            self.work.load.record_freeze(shard, failure.is_none());
        }
        if let Some(why) = failure {
            self.work.load.restart_cold_time(left);
            if let MergeFailure::NotReady(nodes) = &why {
                nodes.iter().for_each(|node| self.record(*node, Evidence::Failed));
            }
            return self.trace.record(EventKind::MergeCancelled { left, right, why });
        }
        self.reports.leaders.remove(&right);
        self.work.changes.remove(&right);
        self.work.load.forget(right);
        self.trace.record(EventKind::MergeCompleted { left, right });
    }
}

impl Placement {
    async fn run_merge(self, mut intent: MergeIntent) {
        let result = match intent.attempt {
            None => self.attempt_merge(&mut intent).await,
            // The nodes may have begun to cancel it.
            Some(_) => Err(MergeFailure::PlacementRestarted),
        };
        if let (Err(_), Some(merge)) = (&result, intent.attempt) {
            self.cancel_merge(merge).await;
        }
        // An absorb without a reply may have come before the fence.
        let failure = result.err().filter(|_| !self.is_absorbed(intent.right));
        let cancelled = failure.as_ref().map(|why| RequestResult::Cancelled(why.to_string()));
        let is_own =
            |it: &_| matches!(it, OperatorRequest::Merge(two, _) if two.contains(&intent.left));
        self.state().end_requests(is_own, &cancelled.unwrap_or(RequestResult::Done));
        self.state().store.finish_merge(intent.left);
        self.wait_until_durable().await;
        self.state().forget_merge(intent, failure);
    }

    /// Freezes the right shard, waits for all its replicas, and lets the left shard absorb it.
    async fn attempt_merge(&self, intent: &mut MergeIntent) -> Result<(), MergeFailure> {
        let [left, right] = self.wait_until_ready([intent.left, intent.right]).await?;
        let merge = Merge {
            left: left.shard,
            left_epoch: left.epoch,
            right: right.shard,
            right_epoch: right.epoch,
        };
        intent.attempt = Some(merge);
        self.state().set_merge_note(&merge, "merging");
        self.state().store.set_merge(*intent);
        self.record_plans().await.map_err(MergeFailure::NotReady)?;

        self.order_merge_step(MergeStep::Freeze, merge).await?;
        plant!(AbsorbedWithoutConfirmation => return self.order_merge_step(MergeStep::Absorb, merge).await);
        // A quorum is not enough: each replica of the left shard needs the copy on its own node.
        self.confirm_all(&right, true).await.map_err(MergeFailure::NotConfirmed)?;
        self.order_merge_step(MergeStep::Absorb, merge).await
    }

    /// Waits until both shards have a leader, and up-to-date replicas on the same nodes. So nothing is frozen for a
    /// merge that cannot succeed.
    async fn wait_until_ready(
        &self,
        shards: [ShardId; 2],
    ) -> Result<[Descriptor; 2], MergeFailure> {
        let runtime = &self.0.runtime;
        // A learner's snapshot is the longest part of a move.
        let deadline = runtime.now() + self.state().policy.learner_timeout;
        while shards.iter().any(|shard| self.state().work.drivers.contains_key(shard)) {
            // Until the merge ends, the left shard cannot be moved off a dead node.
            let left = self.state().store.shard(shards[0]);
            let mut nodes = left.iter().flat_map(|left| &left.members).map(|member| member.node);
            let dead = nodes
                .find(|node| self.state().health.failing_for(*node, runtime.now()) > STUCK_AFTER);
            if dead.is_some() || runtime.now() >= deadline {
                self.state().cancel_move(shards);
                return Err(dead.map_or(MergeFailure::NotColocated, |node| {
                    MergeFailure::NotReady(vec![node])
                }));
            }
            runtime.sleep(RETRY_DELAY).await;
        }
        let deadline = runtime.now() + STUCK_AFTER;
        let mut histories = Default::default();
        loop {
            let result = self.check_ready(shards, &mut histories).await;
            if result.is_ok() || runtime.now() >= deadline {
                return result;
            }
            runtime.sleep(RETRY_DELAY).await;
        }
    }

    async fn check_ready(
        &self,
        shards: [ShardId; 2],
        histories: &mut [LogHistory; 2],
    ) -> Result<[Descriptor; 2], MergeFailure> {
        let mut ready = Vec::new();
        for (shard, history) in shards.into_iter().zip(histories) {
            let (leader, report) =
                self.ask_leader(shard).await.ok_or(MergeFailure::NoLeader(shard))?;
            // A replica knows whether it works, but only its leader knows whether it lacks entries.
            let old_log = self.state().old_log(history, &report);
            let lags = |m: &&Member| {
                report.silent.contains(&m.replica) || !has_caught_up(&report, m.replica, old_log)
            };
            let followers = report.descriptor.members.iter().filter(|m| m.node != leader);
            let mut failed: Vec<NodeId> = followers.filter(lags).map(|m| m.node).collect();
            if !failed.is_empty() {
                failed.order();
                return Err(MergeFailure::NotReady(failed));
            }
            self.confirm_all(&report.descriptor, false).await.map_err(MergeFailure::NotReady)?;
            ready.push(report.descriptor);
        }
        let is_colocated = |[left, right]: &[Descriptor; 2]| {
            left.range.end == right.range.start
                && !left.joint
                && !right.joint
                && Layout::of(left).is_reached(&right.members)
        };
        ready.try_into().ok().filter(is_colocated).ok_or(MergeFailure::NotColocated)
    }

    /// Asks all members at once to confirm their state. The error lists all that do not, because one unhealthy node can
    /// hold up others.
    async fn confirm_all(&self, known: &Descriptor, is_frozen: bool) -> Result<(), Vec<NodeId>> {
        let Descriptor { shard, epoch, ref members, .. } = *known;
        let order = PlacementOrder::Confirm { epoch, is_frozen };
        let replies = join_all(members.iter().map(|it| self.order(shard, it.node, order.clone())));
        let mut failed: Vec<_> = members.iter().zip(replies.await).collect();
        failed.retain(|(_, reply)| !matches!(reply, Some(OrderReply::Confirmed(true))));
        let mut nodes: Vec<_> = failed.iter().map(|(member, _)| member.node).collect();
        nodes.order();
        if nodes.is_empty() { Ok(()) } else { Err(nodes) }
    }

    /// Orders a step at the shard's leader, and records the state that the leader reports.
    async fn order_merge_step(&self, step: MergeStep, merge: Merge) -> Result<(), MergeFailure> {
        let (shard, other) = merge.shards(step);
        let mut leader = self.state().leader(shard).ok_or(MergeFailure::NoLeader(shard))?;
        self.state().record_step(shard, PlacementStep::Merge { step, other });
        for repetition in 0..ORDERS_MAX {
            match self.order(shard, leader, PlacementOrder::Merge(step, merge)).await {
                Some(OrderReply::Done(now))
                    if self.state().update_shard(&now.descriptor, leader, now.term) =>
                {
                    return Ok(());
                }
                // A repeated order is safe, because the epochs let each step apply only once.
                Some(OrderReply::NotLeader(hint)) => leader = hint.unwrap_or(leader),
                _ => break,
            }
            self.0.runtime.sleep(ORDER_DELAY_STEP * repetition).await;
        }
        Err(MergeFailure::NotCommitted(shard))
    }

    /// Fences the left shard, and then thaws the right one, unless it turns out to be absorbed.
    async fn cancel_merge(&self, merge: Merge) {
        let Merge { left, left_epoch, right, right_epoch } = merge;
        self.state().set_merge_note(&merge, "trying to cancel the merge of");
        for (step, shard, before) in
            [(MergeStep::Fence, left, left_epoch), (MergeStep::Thaw, right, right_epoch)]
        {
            // An absorbed shard is no longer in the store.
            let version = || self.state().store.shard(shard).map(|now| now.epoch.version);
            let is_due = || version() == Some(before.version);
            let mut delay = RETRY_DELAY;
            while is_due() {
                if self.ask_leader(shard).await.is_some() && is_due() {
                    _ = self.order_merge_step(step, merge).await;
                }
                if is_due() {
                    self.0.runtime.sleep(delay).await;
                    delay = (delay * 2).min(RETRY_DELAY_MAX);
                }
            }
        }
    }
}
