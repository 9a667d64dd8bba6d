//! A node: one machine with its disk and its replicas (TiKV: the store).
//!
//! A [`Node`] owns the map from shard to replica. It routes messages, creates and destroys replicas, and does all other
//! work that concerns several of them.

mod catalog;
mod copies;
mod damage;
mod disk_check;
mod following;
mod halt;
mod health;
mod heartbeat;
mod join;
mod last_second;
mod leading;
mod load;
mod merge;
mod neighbours;
mod operation_queue;
#[cfg(feature = "plants")]
#[path = "../plant/in_node.rs"]
mod planted;
mod quorum;
mod receive;
mod replicas;
mod serve;
mod sleep;
mod split;
#[doc(hidden)]
pub mod status;
mod stop;
#[cfg(test)]
mod test_cluster;
#[cfg(test)]
mod tests;
mod turns;
mod witness;

#[doc(hidden)]
pub use leading::write_cost_percent;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

#[doc(hidden)]
pub use crate::replica::FaultError;

use disk_check::DiskCheck;
use load::OperationCounter;
use neighbours::Neighbours;
use operation_queue::OperationQueue;
use replicas::Replicas;

use crate::event::{EventKind, Origin};
use crate::guard::GuardMessage;
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::message::Message;
use crate::network::{Envelope, Network};
use crate::probe::{Fact, Probe};
use crate::raft::config::RaftConfig;
use crate::raft::gate::Gate;
use crate::raft::types::NodeDisk;
use crate::raft::{ToNode, row_facts, rows};
use crate::replica::{NodeContext, Replica, StallDetector, Start};
use crate::runtime::{Runtime, Time};
use crate::timeouts::Timeouts;
use crate::trace::Trace;
use crate::traffic::Endpoint;

/// Maximum number of destroyed replicas that the node remembers for views. A view shows fewer at once.
const DESTROYED_MAX: usize = 64;

/// Maximum number of messages that wait for a paused node, as in the buffers of its sockets. Its peers send
/// fewer in an election timeout, and then nearly stop.
const INBOX_MAX: usize = 4_096;

/// Whether a node is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeStatus {
    /// The node is running.
    Up,
    /// The node is paused. Messages wait until it resumes.
    Paused,
    /// The node is not running. Only its disk is left.
    Down,
}

/// The options of a node.
#[derive(Clone)]
pub struct NodeOptions {
    /// OpenRaft's configuration, for all replicas.
    pub raft: RaftConfig,
    /// Maximum number of client operations that the node serves in a second; 0 means no limit.
    pub capacity: u32,
    /// How long nodes and clients wait for each other.
    pub timeouts: Timeouts,
    /// A shard falls asleep after this time without requests. `None` means never.
    pub sleep_after: Option<Duration>,
}

/// A handle on a node; cheap to clone.
#[derive(Clone)]
pub struct Node(Rc<NodeState>);

struct NodeState {
    context: Rc<NodeContext>,
    sleep_after: Option<Duration>,
    status: Cell<NodeStatus>,
    starts: Cell<u32>,
    replicas: Replicas,
    /// Messages that arrived while the node was paused or checked its disk, at most [`INBOX_MAX`].
    inbox: RefCell<VecDeque<Envelope<Message>>>,
    operations: OperationQueue,
    /// Closed while a backup takes its copies.
    writes: Gate,
    load: RefCell<OperationCounter>,
    /// The last destroyed replicas, with the time.
    destroyed: RefCell<VecDeque<(Time, ReplicaAddress)>>,
    neighbours: RefCell<Neighbours>,
    /// The damaged replicas, which the node does not start.
    damaged: RefCell<Vec<ReplicaId>>,
    disk_check: DiskCheck,
    /// Detects that the disk completes no flushes.
    disk_stall: StallDetector,
    /// When the stalled node next tries to transfer its leaderships, and how long it pauses after that.
    next_hand_over: Cell<(Time, Duration)>,
}

impl Node {
    /// Creates a node on `disk`. It is down until it is [started](Self::start).
    ///
    /// The node records its events in the trace. Pass `Probe::default()` unless checkers observe the node.
    pub fn new(
        id: NodeId,
        runtime: Runtime,
        network: Network<Message>,
        disk: NodeDisk,
        (trace, probe): (Trace, Probe),
        options: NodeOptions,
    ) -> Self {
        let NodeOptions { raft, capacity, timeouts, sleep_after } = options;
        let load = RefCell::new(OperationCounter::new(runtime.clone(), id));
        Self(Rc::new_cyclic(|node| {
            // Weak: the node owns its replicas, and they own this.
            let node = node.clone();
            let notify = Rc::new(move |event| {
                if let Some(node) = node.upgrade() {
                    Self(node).handle(event);
                }
            });
            let context = NodeContext {
                node: id,
                runtime,
                network,
                disk,
                trace,
                probe,
                raft,
                timeouts,
                notify,
                is_stopping: Cell::new(false),
                holds_timers: Cell::new(false),
                keeps_leaders: Cell::new(false),
            };
            NodeState {
                context: Rc::new(context),
                sleep_after,
                status: Cell::new(NodeStatus::Down),
                starts: Cell::new(0),
                replicas: Replicas::default(),
                inbox: RefCell::default(),
                operations: OperationQueue::new(capacity, timeouts.serve),
                writes: Gate::default(),
                load,
                destroyed: RefCell::default(),
                neighbours: RefCell::default(),
                damaged: RefCell::default(),
                disk_check: DiskCheck::default(),
                disk_stall: StallDetector::default(),
                next_hand_over: Cell::default(),
            }
        }))
    }

    /// The node's id.
    pub fn id(&self) -> NodeId {
        self.0.context.node
    }

    /// Whether the node is running.
    pub fn status(&self) -> NodeStatus {
        self.0.status.get()
    }

    /// Whether the node has checked its disk, and all its replicas have replayed their logs.
    #[doc(hidden)]
    pub fn has_started(&self) -> bool {
        self.runs_replicas() && self.awake_replicas().iter().all(Replica::has_started)
    }

    fn runs_replicas(&self) -> bool {
        self.status() != NodeStatus::Down && !self.is_checking_disk() && self.halted().is_none()
    }

    /// How many times the node has been started.
    #[doc(hidden)]
    pub fn starts(&self) -> u32 {
        self.0.starts.get()
    }

    /// The node's disk, which survives a crash.
    pub fn disk(&self) -> &NodeDisk {
        &self.0.context.disk
    }

    /// Starts the node from its disk. If `leads` is true for a shard, its replica campaigns at once.
    ///
    /// Unless `origin` is `Bootstrap`, the replicas wait until other nodes have confirmed that the disk is no old copy.
    ///
    /// Call this inside [`Runtime::enter`].
    pub fn start(&self, origin: Origin, leads: impl Fn(ShardId) -> bool) {
        let context = &self.0.context;
        let node = self.clone();
        context.network.attach(Endpoint::Node(context.node), Rc::new(move |e| node.receive(e)));
        self.0.status.set(NodeStatus::Up);
        self.0.starts.set(self.0.starts.get() + 1);
        let addresses = rows::live(context.node, &context.disk);
        let replicas = u32::try_from(addresses.len()).unwrap_or(u32::MAX);
        context.trace.record(EventKind::NodeStarted { node: context.node, replicas });
        let campaigns: Vec<_> =
            addresses.iter().map(|it| it.shard).filter(|it| leads(*it)).collect();
        self.find_witnesses();
        // A disk that the host has just formatted has no past to ask about.
        if origin == Origin::Bootstrap {
            return self.start_replicas(origin, &campaigns);
        }
        self.0.disk_check.is_waiting.set(true);
        self.0.disk_check.halt.set(rows::halt(&context.disk));
        context.trace.record(EventKind::DiskCheckStarted { node: context.node });
        context.spawn(self.clone().check_and_start(origin, campaigns));
    }

    /// Starts the replicas on the disk, and the node's own tasks.
    fn start_replicas(&self, origin: Origin, campaigns: &[ShardId]) {
        let context = &self.0.context;
        plant!(HealthyReplicaFenced if self.starts() == 2 => {
            rows::live(context.node, &context.disk).into_iter().take(1).for_each(|it| self.fence(it));
        });
        let records = rows::catalog(&context.disk).into_iter().map(|(replica, _)| replica);
        self.0.damaged.replace(records.filter(|id| rows::is_damaged(&context.disk, *id)).collect());
        let addresses = rows::live(context.node, &context.disk);
        context.probe.record(|| {
            let found = row_facts::found(&context.disk, &addresses);
            Fact::NodeStarted { node: context.node, found }
        });
        for address in addresses {
            if !self.start_asleep(address, origin) {
                let campaigns = campaigns.contains(&address.shard);
                self.start_replica(address, Start { campaigns, ..Start::new(origin) });
            }
        }
        if rows::min_replica_id(&context.disk).is_none() {
            context.spawn(self.clone().join());
        }
        if origin == Origin::Restart {
            self.send_to_placement(Message::Restarted);
        }
        context.spawn(self.clone().send_heartbeats());
        context.spawn(self.clone().check_quorums());
        context.spawn(self.clone().announce_progress());
    }

    /// Stops the node at once.
    pub fn crash(&self) {
        let context = &self.0.context;
        context.network.detach(Endpoint::Node(context.node));
        context.runtime.kill_node(context.node.0);
        let unflushed = context.disk.crash();
        self.0.status.set(NodeStatus::Down);
        let inbox = self.0.inbox.take();
        let neighbours = self.0.neighbours.take();
        self.0.replicas.clear();
        drop((inbox, neighbours));
        self.0.operations.clear();
        context.is_stopping.set(false);
        self.0.disk_check.is_waiting.set(false);
        self.0.disk_check.durable.take();
        context.trace.record(EventKind::NodeCrashed { node: context.node, unflushed });
    }

    /// Pauses the node: its tasks stop, and messages wait until it resumes.
    #[doc(hidden)]
    pub fn pause(&self) {
        let context = &self.0.context;
        context.runtime.pause_node(context.node.0);
        self.0.status.set(NodeStatus::Paused);
        context.trace.record(EventKind::NodePaused { node: context.node });
    }

    /// Resumes a paused node, and delivers the messages that have waited.
    #[doc(hidden)]
    pub fn resume(&self) {
        let context = &self.0.context;
        self.0.status.set(NodeStatus::Up);
        context.trace.record(EventKind::NodeResumed { node: context.node });
        context.runtime.resume_node(context.node.0);
        self.deliver_inbox();
    }

    fn deliver_inbox(&self) {
        let inbox = self.0.inbox.take();
        inbox.into_iter().for_each(|envelope| self.receive(envelope));
    }

    fn address(&self, shard: ShardId, replica: ReplicaId) -> ReplicaAddress {
        ReplicaAddress { node: self.0.context.node, shard, replica }
    }

    /// The node's replica of `shard`.
    fn replica(&self, shard: ShardId) -> Option<Replica> {
        self.0.replicas.get(shard)
    }

    /// All replicas of the node, by shard.
    fn replicas(&self) -> Vec<Replica> {
        self.0.replicas.filter(|_| true)
    }

    /// The replicas that do not sleep, by shard.
    fn awake_replicas(&self) -> Vec<Replica> {
        self.0.replicas.summary().awake.clone()
    }

    /// Reacts to a change that one of the node's replicas reports.
    fn handle(&self, event: ToNode) {
        match event {
            ToNode::SplitApplied { child, .. } => self.stop_uninitialized(child),
            ToNode::BecameLeader(shard) => return self.campaign_for_children(shard),
            ToNode::Absorbed(address, epoch) => return self.remove_replica(address, epoch),
            _ => {}
        }
        // A separate task, so that the replica first finishes what it is doing.
        let node = self.clone();
        self.0.context.spawn(async move {
            match event {
                ToNode::SplitApplied { child, parent } => node.start_child(child, parent),
                ToNode::Initialized(address) => {
                    if let Some(raft) = node.replica(address.shard).and_then(|r| r.raft()) {
                        raft.set_ticking(true);
                    }
                }
                ToNode::Removed(address) => node.destroy_removed(address),
                // The replica may still lead, cut off from the majority that removed it. It is safe to destroy.
                ToNode::Expelled(address) => drop(node.destroy(address)),
                ToNode::CannotAbsorb(address) => node.mark_damaged(address),
                ToNode::LostEntries(ReplicaAddress { node: to, replica, .. }) => {
                    node.send_guard_message(Endpoint::Node(to), GuardMessage::LostEntries(replica));
                }
                ToNode::BecameLeader(_) | ToNode::Absorbed(..) => {}
            }
        });
    }
}
