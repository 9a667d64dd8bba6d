//! The cluster's scheduler (TiKV: PD), which splits, merges and moves shards.
//!
//! [`Placement`] allocates ids, stores each shard's target [`Layout`], and orders one step at a time until the shard
//! has reached it. Clients ask it which shard holds a key, but reads and writes continue without it.
//!
//! Placement communicates with nodes only by messages: it receives heartbeats and sends orders. After a crash, it
//! continues from its disk and from new heartbeats.

// These modules decide. They are pure functions:
//
// repair      replaces the replicas that their nodes may not keep
// cold        merges small, cold neighbours
// balance     spreads leaders and replicas over the nodes
// hot         finds the key at which to split a hot shard
// plan        chooses a shard's next step, and `quorum` refuses one that would cost its quorum
//
// These collect what they need:
//
// store       the durable state: ids, targets, descriptors, replicas to destroy
// recovery    keeps a ledger on the nodes, and starts from it
// heartbeats  who leads each shard; `health`, `load`, `demand` and `log_history` keep further reports
// view        all of that at one instant, as plain data
//
// And these act:
//
// requests    checks an operator's requests, with `mergeable`
// schedule    chooses among the proposals of `repair`, `cold` and `balance`
// driver      a task for each shard that has not reached its target
// merge       a task for each merge
// destroy     a task for each replica that must be destroyed, and `strays` finds forgotten ones
// large       splits large shards
// leaders     moves leaderships away from unreachable and draining nodes
// drain       takes nodes out of service

mod balance;
mod cold;
mod demand;
mod destroy;
mod drain;
mod driver;
mod health;
mod heartbeats;
pub mod hot;
mod large;
mod leaders;
mod load;
mod log_history;
mod merge;
mod mergeable;
mod plan;
mod policy;
mod quorum;
mod recovery;
mod repair;
mod requests;
mod schedule;
mod store;
mod strays;
mod view;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub use drain::DrainProgress;
pub use health::NodeState;
pub use mergeable::{MERGED_KEYS_MAX, MergeError};
#[doc(hidden)]
pub use plan::LEARNER_LAG_MAX;
pub use plan::Layout;
pub use policy::Policy;
#[doc(hidden)]
pub use quorum::voters_after;
#[doc(hidden)]
pub use requests::{OperatorRequest, RequestRefusal};

use litemap::LiteMap;

use crate::event::EventKind;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Key, Member};
use crate::message::{Message, OrderReply, PlacementOrder, ShardLocation};
use crate::network::Network;
use crate::runtime::{Owner, Runtime, Time};
use crate::trace::Trace;
use crate::traffic::Endpoint;

use driver::{Author, DriverHandle};
use health::Health;
use heartbeats::HeartbeatState;
pub use store::PlacementDisk;
use store::Store;
#[doc(hidden)]
pub use store::first_rows;

#[doc(hidden)]
pub use crate::deprecated::placement::*;

/// The owner of placement's tasks and timers. A crash drops them.
#[doc(hidden)]
pub const OWNER: Owner = Owner { scope: u64::MAX, ..Owner::WORLD };

/// How long placement waits for the reply to an order.
const ORDER_TTL: Duration = Duration::from_secs(2);

/// A shard that has taken no step towards its target for this long is stuck. Most steps take milliseconds, and a
/// snapshot takes less than a second.
const STUCK_AFTER: Duration = Duration::from_secs(3);

/// Maximum number of shards in the status text.
const SHARDS_NOTED_MAX: usize = 3;

/// A handle on placement; cheap to clone.
#[derive(Clone)]
pub struct Placement(Rc<Inner>);

struct Inner {
    runtime: Runtime,
    network: Network<Message>,
    trace: Trace,
    store: Store,
    up: Cell<bool>,
    /// The number of nodes in the cluster, if the host has named it.
    node_count: Cell<Option<u16>>,
    recovery: RefCell<recovery::Recovery>,
    heartbeats: RefCell<HeartbeatState>,
    active: RefCell<ActiveTasks>,
    load: RefCell<load::LoadTracker>,
    policy: Cell<Policy>,
    health: RefCell<Health>,
    take_overs: RefCell<LiteMap<ShardId, leaders::TakeOvers>>,
    /// When placement next looks at all shards.
    next_check_at: Cell<Time>,
    /// How long neighbours must be cold before placement merges them. `None` means never.
    merge_after: Cell<Option<Duration>>,
    /// Placement splits a shard with more keys. `None` means never.
    shard_keys_max: Cell<Option<u64>>,
}

/// The running tasks.
#[derive(Default)]
struct ActiveTasks {
    /// The shards that have not reached their target.
    drivers: LiteMap<ShardId, DriverHandle>,
    /// The replicas that are being destroyed.
    destroying: BTreeSet<ReplicaId>,
    /// The targets of the leadership transfers that an operator has requested.
    transferring: BTreeSet<ReplicaId>,
    /// The replicas that may have been removed, while placement asks their leaders.
    strays: BTreeSet<ReplicaId>,
    /// The merges in progress.
    merges: Vec<merge::MergeHandle>,
}

impl Placement {
    /// Starts placement from the state on its disk. That may be old, so placement changes nothing until most nodes have
    /// confirmed which ids are in use.
    pub fn open(
        disk: PlacementDisk,
        runtime: Runtime,
        network: Network<Message>,
        trace: Trace,
    ) -> Self {
        let placement = Self::with_disk(disk, runtime, network, trace);
        placement.begin_recovery();
        placement
    }

    fn with_disk(
        disk: PlacementDisk,
        runtime: Runtime,
        network: Network<Message>,
        trace: Trace,
    ) -> Self {
        let placement = Self(Rc::new(Inner {
            runtime,
            network,
            trace,
            store: Store::open(disk),
            up: Cell::default(),
            node_count: Cell::default(),
            recovery: RefCell::default(),
            heartbeats: RefCell::default(),
            active: RefCell::default(),
            load: RefCell::default(),
            policy: Cell::default(),
            health: RefCell::default(),
            take_overs: RefCell::default(),
            next_check_at: Cell::default(),
            merge_after: Cell::default(),
            shard_keys_max: Cell::default(),
        }));
        placement.start();
        placement
    }

    /// Starts placement on an empty disk, for a cluster with the `known` shards. `next_replica` is the first unused
    /// replica id.
    pub fn new(
        runtime: Runtime,
        network: Network<Message>,
        trace: Trace,
        disk: PlacementDisk,
        known: &[ShardLocation],
        next_replica: u64,
    ) -> Self {
        disk.format(first_rows(known.iter().map(|l| l.descriptor.clone()), next_replica));
        let placement = Self::with_disk(disk, runtime, network, trace);
        let members = known.iter().flat_map(|it| &it.descriptor.members);
        placement.0.store.format_ledger(members.map(|member| member.node).collect());
        for located in known {
            if let Some(leader) = located.leader {
                placement.record_leader(located.descriptor.shard, leader, 0);
            }
        }
        placement
    }

    fn start(&self) {
        self.0.up.set(true);
        self.0.store.recover();
        *self.0.heartbeats.borrow_mut() = HeartbeatState::new(self.0.runtime.now());
        *self.0.health.borrow_mut() = Health::new(self.0.runtime.now());
        let placement = self.clone();
        self.0.network.attach(Endpoint::Placement, Rc::new(move |e| placement.receive(&e)));
    }

    fn resume_work(&self) {
        for known in self.0.store.shards() {
            let shard = known.shard;
            let layout = self.0.store.layout(shard);
            let is_unreached = layout.is_some_and(|layout| !layout.is_reached(&known.members));
            if is_unreached || known.joint || self.0.store.requested_split(shard).is_some() {
                self.ensure_driver(shard);
            }
        }
        self.replace_lost_replicas();
        for intent in self.0.store.merges() {
            self.spawn_merge(intent);
        }
        for (replica, _) in self.0.store.removed_replicas() {
            self.ensure_destroyed(replica);
        }
    }

    /// The last known descriptor and leader of each shard, ordered by id.
    pub fn shards(&self) -> Vec<ShardLocation> {
        let located = |known: Arc<Descriptor>| {
            let leader = self.leader(known.shard);
            ShardLocation { descriptor: (*known).clone(), leader }
        };
        self.0.store.shards().into_iter().map(located).collect()
    }

    /// Whether placement is running.
    #[doc(hidden)]
    pub fn is_up(&self) -> bool {
        self.0.up.get()
    }

    /// Crashes placement. It loses everything that is not durable.
    #[doc(hidden)]
    pub fn crash(&self) {
        self.0.network.detach(Endpoint::Placement);
        self.0.runtime.kill_scope(OWNER);
        let unflushed = self.0.store.crash();
        self.0.up.set(false);
        self.0.load.take();
        self.0.recovery.take();
        self.0.take_overs.take();
        let work = std::mem::take(&mut *self.0.active.borrow_mut());
        drop(work);
        self.0.trace.record(EventKind::PlacementCrashed { unflushed });
    }

    /// Restarts placement after a crash.
    #[doc(hidden)]
    pub fn restart(&self) {
        self.0.trace.record(EventKind::PlacementRestarted {});
        self.start();
        self.begin_recovery();
    }

    /// Requests a split of `shard` at `key`. Returns the new shard's id. The split starts once the
    /// request is durable. The shard must not be [merging](Self::is_merging).
    pub fn request_split(&self, shard: ShardId, key: Key) -> ShardId {
        let child = self.0.store.request_split(shard, key);
        // The nodes store the new id while the driver asks for its first report.
        self.sync_all();
        self.ensure_driver(shard);
        child
    }

    /// Sets the target layout of `shard`. The change starts once the layout is durable.
    pub fn set_layout(&self, shard: ShardId, layout: Layout) {
        self.set_target(shard, layout, Author::Operator);
    }

    fn set_target(&self, shard: ShardId, layout: Layout, author: Author) {
        self.0.store.set_layout(shard, layout);
        self.ensure_driver(shard);
        if let Some(driver) = self.0.active.borrow_mut().drivers.get_mut(&shard) {
            driver.author = author;
        }
        self.sync_all();
    }

    /// Orders a transfer of leadership to `member`, without retries. Has no effect while the same transfer is being
    /// ordered. The balancer gives the old leader's node no leadership for 30 s, or until it has restarted.
    pub fn transfer(&self, shard: ShardId, member: Member) {
        self.spawn_transfer(shard, member, Author::Operator);
    }

    fn spawn_transfer(&self, shard: ShardId, member: Member, author: Author) {
        if !self.0.active.borrow_mut().transferring.insert(member.replica) {
            return;
        }
        let placement = self.clone();
        self.0.runtime.spawn(OWNER, async move {
            placement.clone().transfer_once(shard, member, author).await;
            placement.0.active.borrow_mut().transferring.remove(&member.replica);
        });
    }

    /// Sets the policy for automatic splits, balancing and repairs.
    pub fn set_policy(&self, policy: Policy) {
        self.0.policy.set(policy);
        self.0.load.take();
    }

    /// Whether `shard` has reached its target, so that it can get a new one. Removed replicas may
    /// still have to be destroyed, since their nodes may never come back.
    pub fn is_reconciled(&self, shard: ShardId) -> bool {
        plant!(DestructionAwaited if self.awaits_destruction(shard) => return false);
        self.is_up() && !self.is_changing(shard)
    }

    fn is_changing(&self, shard: ShardId) -> bool {
        self.0.active.borrow().drivers.contains_key(&shard)
            || self.is_merging(shard)
            || self.is_recovering()
    }

    /// Whether placement has made no progress towards the target of `shard` for a while. Such a shard must not block
    /// changes to others.
    fn is_stuck(&self, shard: ShardId) -> bool {
        plant!(StuckChangeAwaited => return false);
        let active = self.0.active.borrow();
        let now = self.0.runtime.now();
        let moved_at = active.drivers.get(&shard).map(|driver| driver.advanced_at);
        let merge = active.merges.iter().find(|merge| merge.shards.contains(&shard));
        moved_at
            .or(merge.map(|merge| merge.started_at))
            .is_some_and(|at| now.since(at) >= STUCK_AFTER)
    }

    /// Whether a change of the shard is making progress.
    fn is_busy(&self, shard: ShardId) -> bool {
        !self.is_reconciled(shard) && !self.is_stuck(shard)
    }

    fn may_split(&self, shard: ShardId) -> bool {
        !self.is_merging(shard)
            && !self.is_busy(shard)
            && self.0.store.requested_split(shard).is_none()
    }

    /// Whether there is nothing left to do for `shard`, including the destruction of removed
    /// replicas.
    pub fn is_settled(&self, shard: ShardId) -> bool {
        self.is_reconciled(shard) && !self.awaits_destruction(shard)
    }

    /// Whether a removed replica of `shard` may still exist.
    fn awaits_destruction(&self, shard: ShardId) -> bool {
        self.0.store.removed_replicas().iter().any(|(_, location)| location.shard == shard)
    }

    /// Whether all shards have reached their targets.
    pub fn is_idle(&self) -> bool {
        let active = self.0.active.borrow();
        self.is_up()
            && !self.is_recovering()
            && active.drivers.is_empty()
            && active.merges.is_empty()
    }

    /// The nodes in the target layout of `shard`, if placement is changing the shard now.
    #[doc(hidden)]
    pub fn unreached_target(&self, shard: ShardId) -> Option<BTreeSet<NodeId>> {
        let is_changing = self.is_changing(shard);
        let layout = self.0.store.layout(shard);
        is_changing.then(|| layout.map_or_else(BTreeSet::new, |layout| layout.nodes().collect()))
    }

    /// The nodes of the voters in the target layout, if there is one.
    #[doc(hidden)]
    pub fn target_voters(&self, shard: ShardId) -> Option<BTreeSet<NodeId>> {
        self.target(shard).map(|wanted| wanted.voters.iter().copied().collect())
    }

    /// The target layout, reached or not, if there is one.
    pub fn target(&self, shard: ShardId) -> Option<Arc<Layout>> {
        self.0.store.layout(shard)
    }

    /// What placement is doing or waiting for; empty if it is idle.
    pub fn note(&self) -> String {
        if !self.is_up() {
            return "placement is down".into();
        }
        if let Some(awaited) = self.awaited_nodes() {
            return awaited;
        }
        let active = self.0.active.borrow();
        let notes = active.drivers.values().map(|d| d.note.as_str());
        let mut notes: Vec<&str> =
            active.merges.iter().map(|merge| merge.note.as_str()).chain(notes).collect();
        let more = notes.len().saturating_sub(SHARDS_NOTED_MAX);
        notes.truncate(SHARDS_NOTED_MAX);
        let drains = self.drains().into_iter().filter(|drain| !drain.is_complete);
        let drains: Vec<String> = drains.map(|drain| drain.to_string()).collect();
        let text = drains.iter().map(String::as_str).chain(notes).collect::<Vec<_>>().join("; ");
        if more > 0 {
            format!("{text}; {more} more shards have not reached their target")
        } else {
            text
        }
    }

    /// The number of tasks, and of rows on disk.
    #[doc(hidden)]
    pub fn usage(&self) -> (usize, usize) {
        (self.0.runtime.scope_task_count(OWNER), self.0.store.row_count())
    }

    async fn order(
        &self,
        shard: ShardId,
        node: NodeId,
        order: PlacementOrder,
    ) -> Option<OrderReply> {
        let (from, to) = (Endpoint::Placement, Endpoint::Node(node));
        let answer = self.0.network.call(from, to, Some(shard), Message::Order(order), ORDER_TTL);
        match answer.await {
            Ok(Message::OrderReply(reply)) => Some(reply),
            _ => None,
        }
    }
}
