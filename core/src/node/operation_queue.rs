//! Limits how many client operations a node serves in a second.
//!
//! A node with a limit serves one operation after another, in the order of their arrival. Each takes the same time,
//! except that a write depends on the number of replicas: see `leading`. Only client operations wait. Raft messages and
//! placement's orders do not, because a real database runs them on threads of their own (TiKV: the read pool and the
//! scheduler beside raftstore). But the writes that the node replicates for other leaders use up some of its capacity:
//! see `following`.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::time::Duration;

use super::Node;
use super::following::Following;
use super::last_second::per_whole_second;
use super::leading::{OperationCosts, write_cost_percent};
use super::turns::{Turn, Turns};
use crate::event::EntryKind;
use crate::id::ShardId;
use crate::message::{Message, Reply, Request};
use crate::network::ReplyTo;
use crate::raft::entry::entry_kind;
use crate::raft::types::Entry;
use crate::runtime::Time;
use crate::traffic::Endpoint;

/// Maximum number of operations in a node's queue. A client waits for one operation at a time, but operations
/// that it has given up may still be in the queue.
const QUEUE_MAX: usize = 1 << 14;

/// Maximum number of operations that a node serves at a time. Without this limit, ever more operations would
/// wait for a slow disk or a missing quorum.
pub(super) const SERVING_MAX: usize = 1 << 14;

/// How long a rejected client keeps its turn, as a multiple of the longest wait in the queue. Before it returns, it may
/// try the other voters, and wait in vain for one of them.
const TURN_LIFETIME_WAITS: u32 = 6;

/// The queue of client operations.
pub(super) struct OperationQueue {
    /// Time that a usual operation takes; zero without a limit.
    service_time: Duration,
    /// Maximum time that an operation may wait in the queue.
    wait_max: Duration,
    queue: RefCell<VecDeque<Queued>>,
    turns: RefCell<Turns>,
    following: RefCell<Following>,
    costs: RefCell<OperationCosts>,
    /// Whether the task that serves the queue is running.
    serving: Cell<bool>,
    /// Number of operations that are being served.
    pub(super) in_progress: Cell<usize>,
}

/// An operation that waits for its turn.
struct Queued {
    reply_to: ReplyTo,
    shard: ShardId,
    request: Request,
}

/// Counts an operation while it is being served.
struct InProgress(Node);

impl InProgress {
    fn new(node: &Node) -> Self {
        let count = &node.0.operations.in_progress;
        count.set(count.get() + 1);
        Self(node.clone())
    }
}

impl Drop for InProgress {
    fn drop(&mut self) {
        let count = &self.0.0.operations.in_progress;
        count.set(count.get() - 1);
    }
}

impl OperationQueue {
    /// Limits the node to `per_second` operations; 0 means no limit. No operation waits longer than
    /// `wait_max`.
    pub(super) fn new(per_second: u32, wait_max: Duration) -> Self {
        let service_time = Duration::from_secs(1).checked_div(per_second).unwrap_or_default();
        Self {
            service_time,
            following: RefCell::new(Following::new(service_time)),
            costs: RefCell::default(),
            wait_max,
            queue: RefCell::default(),
            turns: RefCell::default(),
            serving: Cell::default(),
            in_progress: Cell::default(),
        }
    }

    /// How long each queued operation will take, if the node keeps working as in the last second.
    fn expected_operation_time(&self, now: Time) -> Duration {
        self.following.borrow().stretch(self.mean_operation_time(now), now)
    }

    fn mean_operation_time(&self, now: Time) -> Duration {
        self.costs.borrow().mean_time(self.service_time, now)
    }

    /// Maximum number of operations that may wait; at least one. Their wait includes the operation that is being
    /// served.
    fn queue_limit(&self, now: Time) -> usize {
        let each = self.expected_operation_time(now);
        let turns = self.wait_max.as_nanos().checked_div(each.as_nanos()).unwrap_or(0);
        usize::try_from(turns.saturating_sub(1)).unwrap_or(QUEUE_MAX).clamp(1, QUEUE_MAX)
    }

    /// Whether an operation that began at `since` could be rejected, or would be older than half of the longest wait when it is
    /// served.
    fn would_delay(&self, since: Time, now: Time) -> bool {
        let turns = u32::try_from(self.queued() + 1).unwrap_or(u32::MAX);
        let each = self.expected_operation_time(now);
        each.saturating_mul(turns) >= (self.wait_max / 2).saturating_sub(now.since(since))
            || !self.turns.borrow().is_empty()
    }

    fn expire_turns(&self, now: Time) {
        self.turns.borrow_mut().expire(now, self.wait_max * TURN_LIFETIME_WAITS);
    }

    /// Clears the queue after a crash. The crash has also ended the task that serves it.
    pub(super) fn clear(&self) {
        self.queue.borrow_mut().clear();
        self.turns.take();
        self.costs.take();
        self.following.replace(Following::new(self.service_time));
        self.serving.set(false);
    }

    fn queued(&self) -> usize {
        self.queue.borrow().len()
    }

    /// Whether there is room for an operation. If not, its client keeps the turn for its next attempts.
    fn admit(&self, turn: impl FnOnce() -> Turn, now: Time) -> bool {
        if self.in_progress.get() >= SERVING_MAX {
            return false;
        }
        let (free, is_idle) =
            (self.queue_limit(now).saturating_sub(self.queued()), !self.serving.get());
        self.service_time.is_zero() || self.turns.borrow_mut().admit(turn(), free, is_idle, now)
    }
}

impl Node {
    /// Serves a client's request when its turn comes. If there is no room, the node replies that it is busy.
    pub(super) fn enqueue(&self, turn: Turn, reply_to: ReplyTo, shard: ShardId, request: Request) {
        let operations = &self.0.operations;
        let context = &self.0.context;
        let refuse = |reply| {
            let write = matches!(request, Request::Write(_));
            context.network.reply(&reply_to, Message::Reply { write, reply });
        };
        operations.expire_turns(context.runtime.now());
        // The clients of a busy leader also try its followers. If they waited there, they would lose their turns.
        if operations.would_delay(turn.since, context.runtime.now())
            && let Some(leader) =
                self.replica(shard).and_then(|replica| replica.redirection(&request))
        {
            return refuse(Reply::NotLeader(Some(leader)));
        }
        let leads_in = || {
            let raft = self.replica(shard)?.raft()?;
            raft.is_leader().then(|| raft.status().term)
        };
        if !operations.admit(|| Turn { leads_in: leads_in(), ..turn }, context.runtime.now()) {
            return refuse(Reply::Busy);
        }
        if operations.service_time.is_zero() {
            return self.start_serving(Queued { reply_to, shard, request });
        }
        operations.queue.borrow_mut().push_back(Queued { reply_to, shard, request });
        if !operations.serving.replace(true) {
            context.spawn(self.clone().serve_queue());
        }
    }

    async fn serve_queue(self) {
        let operations = &self.0.operations;
        loop {
            let Some(next) = operations.queue.borrow_mut().pop_front() else {
                operations.serving.set(false);
                return;
            };
            let runtime = &self.0.context.runtime;
            let percent = self.cost_percent(&next);
            operations.costs.borrow_mut().add(runtime.now(), percent);
            let own = operations.service_time * percent / 100;
            let time = operations.following.borrow_mut().begin_operation(runtime.now(), own);
            runtime.serve_for(time).await;
            self.start_serving(next);
        }
    }

    fn cost_percent(&self, Queued { shard, request, .. }: &Queued) -> u32 {
        let is_write = matches!(request, Request::Write(_));
        let leader = self.replica(*shard).filter(|replica| is_write && replica.is_leader());
        let replicas = leader.and_then(|it| it.descriptor()?.members.len().try_into().ok());
        replicas.map_or(100, write_cost_percent)
    }

    fn start_serving(&self, Queued { reply_to, shard, request }: Queued) {
        let context = &self.0.context;
        let passing = match request {
            Request::Write(write) => self.after_split(shard, write),
            _ => None,
        };
        let used = passing.map_or(shard, |(half, _)| half.address().shard);
        self.0.load.borrow_mut().record(context.runtime.now(), used, request.keys());
        let (served, in_progress) =
            (self.clone().serve(reply_to, shard, request), InProgress::new(self));
        context.spawn(async move {
            served.await;
            drop(in_progress);
        });
    }

    /// Charges the node for the writes among the entries that a leader has sent.
    pub(super) fn charge_for_following(&self, entries: &[Entry]) {
        if self.0.operations.service_time.is_zero() {
            return;
        }
        let writes = entries.iter().map(|entry| u32::from(entry_kind(entry) == EntryKind::Data));
        self.0.operations.following.borrow_mut().charge(self.0.context.runtime.now(), writes.sum());
    }

    /// How much of the last second the node has spent on its own clients, and how much on following. Both are zero
    /// without a limit.
    #[doc(hidden)]
    pub fn busy_times(&self) -> (Duration, Duration) {
        let (operations, second) = (&self.0.operations, Duration::from_secs(1));
        let now = self.0.context.runtime.now();
        let serving = operations.mean_operation_time(now) * self.operations_per_second();
        let serving = per_whole_second(serving, now).min(second);
        let following = per_whole_second(operations.following.borrow().busy_time(now), now);
        (serving, following.min(second - serving))
    }

    /// Number of client operations in the queue.
    #[doc(hidden)]
    pub fn queued(&self) -> usize {
        self.0.operations.queued()
    }

    /// The senders of the operations in the queue, in order.
    #[doc(hidden)]
    pub fn queue(&self) -> Vec<Endpoint> {
        self.0.operations.queue.borrow().iter().map(|queued| queued.reply_to.requester()).collect()
    }

    /// Number of client operations that the node served in the last second.
    #[doc(hidden)]
    pub fn operations_per_second(&self) -> u32 {
        self.0.load.borrow().operations_per_second(self.0.context.runtime.now())
    }
}
