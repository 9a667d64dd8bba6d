//! A replica: one shard's raft on one node (TiKV: `Peer`).
//!
//! A replica answers raft messages, serves reads and writes, changes its membership, and sleeps while it is idle. Its
//! node creates it, routes messages to it and destroys it, so a host sees only its [`ReplicaStatus`].

mod faults;
mod hand_over;
mod health;
mod merge;
mod orders;
#[cfg(feature = "plants")]
#[path = "../plant/in_replica.rs"]
mod planted;
mod receive;
mod serve;
mod sleep;
mod split;
mod status;
mod wake;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use litemap::LiteMap;

#[doc(hidden)]
pub use faults::FaultError;
pub(crate) use health::StallDetector;
#[doc(inline)]
pub use shardscope_runtime::status::ReplicaStatus;
pub(crate) use sleep::SleepState;
#[doc(hidden)]
pub use status::{LogTail, stored_status};
pub(crate) use wake::WakeReason;

use split::OwnSplit;
use wake::GrantedLease;

use crate::event::{EventKind, Origin, Role};
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange};
use crate::message::{Message, ShardLocation};
use crate::network::{Envelope, Network};
use crate::probe::Probe;
use crate::raft::config::RaftConfig;
use crate::raft::gate::Gate;
use crate::raft::handle::RaftParts;
use crate::raft::log_store::LogStore;
use crate::raft::transport::Transport;
use crate::raft::types::{NodeBatch, NodeDisk, ReplicaRows};
use crate::raft::{NotifyNode, RaftHandle, ToNode, bootstrap, rows};
use crate::runtime::{Owner, Runtime, Time};
use crate::timeouts::Timeouts;
use crate::trace::Trace;

/// Maximum number of messages that wait while a replica starts. Its peers send fewer in that time.
pub(crate) const WAITING_MAX: usize = 64;

/// What a node shares with its replicas.
pub(crate) struct NodeContext {
    pub(crate) node: NodeId,
    pub(crate) runtime: Runtime,
    pub(crate) network: Network<Message>,
    pub(crate) disk: NodeDisk,
    pub(crate) trace: Trace,
    pub(crate) probe: Probe,
    pub(crate) raft: RaftConfig,
    pub(crate) timeouts: Timeouts,
    pub(crate) notify: NotifyNode,
    /// Whether the node is about to stop, and must not get a leadership.
    pub(crate) is_stopping: Cell<bool>,
    /// Whether no replica campaigns because of a timeout. A crash does not reset it.
    pub(crate) holds_timers: Cell<bool>,
    /// Whether a leader stays until it learns of a higher term, as in the Raft paper. A crash does not reset it.
    pub(crate) keeps_leaders: Cell<bool>,
}

impl NodeContext {
    /// The owner of a replica's tasks. They stop together.
    pub(crate) fn owner(&self, replica: ReplicaId) -> Owner {
        Owner { node: self.node.0, scope: replica.0 }
    }

    /// Runs a task of the node. It outlives every replica.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        self.runtime.spawn(Owner { node: self.node.0, scope: 0 }, task);
    }
}

/// A handle on a replica; cheap to clone.
///
/// For example, shard 1 is split while node 3 has a replica of it:
///
/// ```text
/// node 3 applies the split          replica 6 of shard 2 starts there, with the right half of the data
/// nobody uses shard 2 for a while   the replica falls asleep
/// a client writes to shard 2        the replica wakes, and its leader is elected again
/// shard 2 moves to another node     the replica is destroyed, and its id is never used again
/// ```
///
/// This always holds:
///
/// * A node has at most one replica of a shard.
/// * A replica serves clients only if it is initialized: if it has a range and its data.
/// * Raft runs only in [`Stage::Running`]. While the replica sleeps, its rows do not change.
/// * Votes, and entries that the replica acknowledges, are durable.
#[derive(Clone)]
pub(crate) struct Replica(Rc<ReplicaState>);

struct ReplicaState {
    address: ReplicaAddress,
    context: Rc<NodeContext>,
    stage: RefCell<Stage>,
    /// When the last message of a leader arrived.
    leader_heard: Cell<Option<Time>>,
    /// When a client, an operator or a change of role last needed the replica. At first, when it was created.
    last_used: Cell<Time>,
    /// The shard whose split created the replica, if that happened since the node started.
    parent: Cell<Option<ShardId>>,
    /// The last split that the replica has proposed, unless that has failed.
    own_split: Cell<Option<OwnSplit>>,
    /// Closed while a replica that a split has created campaigns for the first time.
    first_election: Gate,
    /// The lease that the replica granted before it slept.
    lease: Cell<Option<GrantedLease>>,
    /// While the replica wakes or has its first election: the messages other than raft's that wait for it, at most [`WAITING_MAX`].
    held: RefCell<Option<Vec<Envelope<Message>>>>,
    /// Requests for votes and appends that an uninitialized replica has not answered, by message id. If a split
    /// initializes the replica, its raft restarts and must answer them: a candidate does not ask twice, and a leader
    /// only after a timeout (TiKV: `pending_msgs` in `fsm/store.rs`).
    early_requests: RefCell<LiteMap<u64, Envelope<Message>>>,
    /// The ranges of the snapshots that the replica is installing, by message id.
    installing: RefCell<LiteMap<u64, KeyRange>>,
    /// Detects that the replica no longer applies committed entries.
    apply_stall: StallDetector,
    /// Measures how long the replica has been frozen.
    freeze: StallDetector,
    /// When a slow leader may next look for a faster one.
    next_speed_check: Cell<Time>,
    /// The deadline for the transfer after a slow leader has found a faster one.
    hands_over_until: Cell<Time>,
}

/// Whether a replica's raft is running.
enum Stage {
    /// The raft is starting, or has not been started yet.
    Starting {
        /// Messages to be answered after the start, at most [`WAITING_MAX`].
        waiting: Vec<Envelope<Message>>,
        /// The state before the sleep from which the replica wakes.
        slept: Option<Rc<SleepState>>,
    },
    /// The raft is running.
    Running(RaftHandle),
    /// There is no raft, and the replica's rows do not change.
    Asleep(Rc<SleepState>),
}

/// How a replica starts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Start {
    /// Why the replica starts.
    pub(crate) origin: Origin,
    /// Whether the replica campaigns at once.
    pub(crate) campaigns: bool,
}

impl Start {
    /// A start without a campaign.
    pub(crate) fn new(origin: Origin) -> Self {
        Self { origin, campaigns: false }
    }
}

impl Replica {
    /// A replica that has not been [started](Self::start). Messages wait until it has.
    pub(crate) fn new(address: ReplicaAddress, context: Rc<NodeContext>) -> Self {
        let now = context.runtime.now();
        Self(Rc::new(ReplicaState {
            address,
            context,
            stage: RefCell::new(Stage::Starting { waiting: Vec::new(), slept: None }),
            leader_heard: Cell::default(),
            last_used: Cell::new(now),
            parent: Cell::default(),
            own_split: Cell::default(),
            first_election: Gate::default(),
            lease: Cell::default(),
            held: RefCell::default(),
            early_requests: RefCell::default(),
            installing: RefCell::default(),
            apply_stall: StallDetector::default(),
            freeze: StallDetector::default(),
            next_speed_check: Cell::default(),
            hands_over_until: Cell::default(),
        }))
    }

    /// Starts the raft from the rows on the disk. Returns the messages that have waited for it.
    pub(crate) async fn start(&self, start: Start) -> Vec<Envelope<Message>> {
        let address = self.0.address;
        debug_assert!(self.raft().is_none(), "two rafts never share the rows of {address:?}");
        let context = &self.0.context;
        let parts = RaftParts {
            config: context.raft.clone(),
            disk: context.disk.clone(),
            transport: Transport::new(context.network.clone(), context.node)
                .with_slow_round_trip(context.timeouts.slow_round_trip(&context.raft)),
            trace: context.trace.clone(),
            probe: context.probe.clone(),
            notify: Rc::clone(&context.notify),
        };
        let is_durable = match self.slept() {
            // Waiting for the writes of other shards could take longer than the request that woke it.
            Some(_) => context.disk.has_flushed(&address.replica.rows()),
            None => start.origin == Origin::Bootstrap || context.disk.is_flushed(),
        };
        if !is_durable {
            // OpenRaft assumes that the rows from which it starts are durable.
            context.disk.write_durable(NodeBatch::default()).await;
        }
        let log = LogStore::new(context.disk.clone(), address.replica);
        let log = if self.wakes_without_leader() { log.without_leader() } else { log };
        let raft = RaftHandle::start_with(address, parts, log).await.unwrap_or_else(|fatal| {
            panic!("{address:?} cannot start from rows that this program wrote: {fatal}")
        });
        if context.holds_timers.get() {
            raft.hold_timer(true);
        }
        let descriptor = raft.machine().descriptor();
        context.trace.record(EventKind::ReplicaStarted {
            node: address.node,
            shard: address.shard,
            replica: address.replica,
            origin: start.origin,
            range: descriptor.as_ref().map(|d| d.range),
            epoch: descriptor.map_or_else(Epoch::default, |d| d.epoch),
        });
        raft.machine().report_contents();
        self.watch_role(&raft);
        let stage = self.0.stage.replace(Stage::Running(raft.clone()));
        self.keep_granted_lease(&raft);
        if start.campaigns {
            self.campaign(false);
        }
        match stage {
            Stage::Starting { waiting, .. } => waiting,
            Stage::Running(_) | Stage::Asleep(_) => Vec::new(),
        }
    }

    /// Records changes of role and reports them to the node.
    fn watch_role(&self, raft: &RaftHandle) {
        let replica = self.clone();
        let machine = raft.machine().clone();
        let ReplicaAddress { node, shard, replica: id } = self.0.address;
        // If a replica wakes with the role that it had when it fell asleep, there is no change to record.
        let mut last = self.slept().map(|slept| (slept.raft.role, slept.raft.term));
        let watch = raft.clone().watch_role(move |role, term| {
            machine.compaction().set_leads(role == Role::Leader);
            // OpenRaft calls a replica without a membership a learner, although it has no role yet.
            let is_uninitialized = role == Role::Learner && !machine.is_initialized();
            // OpenRaft's metrics show term 0 until it has read the vote.
            if term == 0 || is_uninitialized || last.replace((role, term)) == Some((role, term)) {
                return;
            }
            let context = &replica.0.context;
            let changed = EventKind::RoleChanged { node, shard, replica: id, role, term };
            context.trace.record(changed);
            replica.set_used();
            if role == Role::Leader {
                machine.report_contents();
                (context.notify)(ToNode::BecameLeader(shard));
            } else if machine.is_removed() {
                // The replica led when it applied its own removal. It has transferred its leadership since.
                (context.notify)(ToNode::Removed(replica.0.address));
            }
        });
        self.spawn(watch);
    }

    /// Stops all tasks of the replica. Messages that it has not answered wait for the next start.
    pub(crate) fn stop(&self) {
        self.0.context.runtime.kill_scope(self.0.context.owner(self.0.address.replica));
        let waiting = self.take_unanswered();
        let stopped = self.0.stage.replace(Stage::Starting { waiting, slept: None });
        drop(stopped);
    }

    /// Takes the messages that the replica has not answered.
    pub(crate) fn take_unanswered(&self) -> Vec<Envelope<Message>> {
        let requests = self.0.early_requests.take().into_iter().map(|(_, envelope)| envelope);
        let waiting = match &mut *self.0.stage.borrow_mut() {
            Stage::Starting { waiting, .. } => std::mem::take(waiting),
            Stage::Running(_) | Stage::Asleep(_) => Vec::new(),
        };
        requests.chain(waiting).chain(self.0.held.take().into_iter().flatten()).collect()
    }

    /// Campaigns now. With a pre-vote, the replica does so only if a quorum would vote for it.
    pub(crate) fn campaign(&self, pre_vote: bool) {
        if let Some(raft) = self.raft() {
            self.spawn(async move {
                // Fails only if the replica has stopped meanwhile.
                drop(raft.campaign(pre_vote).await);
            });
        }
    }

    /// Runs a task that stops with the replica.
    fn spawn(&self, task: impl Future<Output = ()> + 'static) {
        let context = &self.0.context;
        context.runtime.spawn(context.owner(self.0.address.replica), task);
    }

    /// The replica's shard, node and id.
    pub(crate) fn address(&self) -> ReplicaAddress {
        self.0.address
    }

    /// The replica's raft, if it is running.
    pub(crate) fn raft(&self) -> Option<RaftHandle> {
        match &*self.0.stage.borrow() {
            Stage::Running(raft) => Some(raft.clone()),
            Stage::Starting { .. } | Stage::Asleep(_) => None,
        }
    }

    /// Whether the replica's raft has started since the node did. The replica may be asleep now.
    pub(crate) fn has_started(&self) -> bool {
        self.raft().is_some() || self.slept().is_some()
    }

    /// The shard as this replica has applied it. `None` while the replica is uninitialized, or is starting
    /// after a restart of its node.
    pub(crate) fn descriptor(&self) -> Option<Descriptor> {
        match self.raft() {
            Some(raft) => raft.machine().descriptor(),
            None => self.slept().map(|slept| slept.descriptor.clone()),
        }
    }

    /// Whether the replica's shard holds `key`. False while the replica is starting.
    pub(crate) fn holds(&self, key: Key) -> bool {
        match self.raft() {
            Some(raft) => raft.machine().state(|state| state.range.contains(key)) == Some(true),
            None => self.slept().is_some_and(|slept| slept.descriptor.range.contains(key)),
        }
    }

    /// The shard and its leader's node, for a client.
    pub(crate) fn located(&self) -> Option<ShardLocation> {
        let descriptor = self.descriptor()?;
        let leader = match self.raft() {
            Some(raft) => raft.status().leader,
            None => self.slept()?.raft.leader,
        };
        let leader = leader.and_then(|leader| node_of(&descriptor, leader));
        Some(ShardLocation { descriptor, leader })
    }

    /// The shard's range; `None` while the replica is uninitialized.
    pub(crate) fn range(&self) -> Option<KeyRange> {
        match self.raft() {
            Some(raft) => raft.machine().state(|state| state.range),
            None => rows::range(&self.0.context.disk, self.0.address.replica),
        }
    }

    /// The ranges of the snapshots that the replica is installing.
    pub(crate) fn installing(&self) -> Vec<KeyRange> {
        self.0.installing.borrow().values().copied().collect()
    }

    /// The shard and the term, if this replica leads and may change the shard.
    pub(crate) fn leadership(&self) -> Option<(Descriptor, u64)> {
        if let Some(slept) = self.slept().filter(|slept| slept.leads()) {
            return Some((slept.descriptor.clone(), slept.raft.term));
        }
        let raft = self.raft().filter(RaftHandle::can_execute_orders)?;
        Some((raft.machine().descriptor()?, raft.status().term))
    }

    /// Whether the replica is running and believes that it leads.
    pub(crate) fn is_leader(&self) -> bool {
        self.raft().is_some_and(|raft| raft.is_leader())
    }

    /// The `conf_ver` after all membership changes in the log, applied or not; `None` if unknown.
    pub(crate) fn conf_ver_in_log(&self) -> Option<u64> {
        match self.raft() {
            Some(raft) => raft.machine().conf_ver_in_log(),
            None => self.slept().map(|slept| slept.descriptor.epoch.conf_ver),
        }
    }

    /// Whether a split of `parent` created this replica, and it has neither campaigned nor heard of a
    /// candidate since.
    pub(crate) fn is_untouched_child_of(&self, parent: ShardId) -> bool {
        let disk = &self.0.context.disk;
        self.0.parent.get() == Some(parent)
            && self.raft().is_some()
            && bootstrap::has_first_vote(disk, self.0.address.replica)
    }

    /// Records that a split of `parent` created this replica.
    pub(crate) fn set_parent(&self, parent: ShardId) {
        self.0.parent.set(Some(parent));
    }

    /// When the last message of a leader arrived.
    pub(crate) fn leader_heard(&self) -> Option<Time> {
        self.0.leader_heard.get()
    }

    /// When the replica was last needed.
    pub(crate) fn last_used(&self) -> Time {
        self.0.last_used.get()
    }

    /// Records that the replica is needed now, so that it does not fall asleep soon.
    pub(crate) fn set_used(&self) {
        self.set_used_at(self.0.context.runtime.now());
    }

    /// Like [`set_used`](Self::set_used), with the caller's `now`, so that the caller can compare the times
    /// later.
    pub(crate) fn set_used_at(&self, now: Time) {
        self.0.last_used.set(now);
    }
}

/// The node of a member.
fn node_of(descriptor: &Descriptor, replica: ReplicaId) -> Option<NodeId> {
    descriptor.members.iter().find(|m| m.replica == replica).map(|m| m.node)
}
