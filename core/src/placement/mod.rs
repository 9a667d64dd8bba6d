//! The cluster's scheduler (TiKV: PD), which splits, merges and moves shards.
//!
//! [`Placement`] allocates ids, stores each shard's target [`Layout`], and orders one step at a time until the shard
//! has reached it. Clients ask it which shard holds a key, but reads and writes continue without it.
//!
//! Placement communicates with nodes only by messages: it receives heartbeats and sends orders. After a crash, it
//! continues from its disk and from new heartbeats.

// All that placement knows is one `State`. Its methods never wait. Those of `Placement` are tasks that exchange messages,
// and they borrow the state between two waits.
//
// These modules decide. They are pure functions:
//
// schedule    chooses the automatic changes, among the proposals of the next five
// hot         finds the key at which to split a hot shard
// repair      replaces the replicas that their nodes may not keep
// cold        merges small, cold neighbours
// balance     spreads leaders and replicas over the nodes
// leaders     moves leaderships away from unreachable and draining nodes
// sites       counts the sites whose loss a layout survives, which no proposal may lower
// plan        chooses a shard's next step, and `quorum` refuses one that would cost its quorum
//
// These collect what they need:
//
// store       the durable state: ids, targets, descriptors, replicas to destroy
// recovery    keeps a ledger on the nodes, and starts from it
// heartbeats  who leads each shard; `health`, `load`, `large` and `demand` keep further reports
// view        all of that at one instant, as plain data; `changes` does the same for the page
//
// And these act:
//
// requests    checks an operator's requests, with `mergeable`, and `results` keeps what became of them
// driver      a task for each shard that has not reached its target
// merge       a task for each merge
// transfer    a task for each leadership transfer
// destroy     a task for each replica that must be destroyed, or may have been forgotten
// drain       takes nodes out of service

mod balance;
#[doc(hidden)]
pub mod changes;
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
mod results;
mod schedule;
mod sites;
mod state;
mod store;
mod transfer;
mod view;

use std::cell::{RefCell, RefMut};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub use crate::operator::{DrainProgress, Layout, MERGED_KEYS_MAX, MergeError};
pub use crate::operator::{OperatorRequest, RequestRecord, RequestRefusal, RequestResult};
pub use health::NodeState;
pub use policy::Policy;
pub use store::PlacementDisk;
#[doc(hidden)]
pub use {plan::LEARNER_LAG_MAX, quorum::voters_after, store::first_rows};

use crate::event::EventKind;
use crate::guard::{GuardMessage, Ledger};
use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Key};
use crate::message::{Message, OrderReply, PlacementOrder, ShardLocation};
use crate::network::{Envelope, Network};
use crate::runtime::{Owner, Runtime};
use crate::trace::Trace;
use crate::traffic::Endpoint;
use state::State;

/// The owner of placement's tasks and timers. A crash drops them.
#[doc(hidden)]
pub const OWNER: Owner = Owner { scope: u64::MAX, ..Owner::WORLD };

/// How long placement waits for the reply to an order.
const ORDER_TTL: Duration = Duration::from_secs(2);

/// A handle on placement; cheap to clone.
#[derive(Clone)]
pub struct Placement(Rc<Inner>);

struct Inner {
    runtime: Runtime,
    /// The state cannot reach it, because the network may look at placement while it takes a message.
    network: Network<Message>,
    state: RefCell<State>,
}

/// Makes methods of [`State`] public.
macro_rules! forward {
    ($($(#[$meta:meta])* fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)+) => {$(
        $(#[$meta])*
        pub fn $name(&self, $($argument: $type),*) $(-> $result)? {
            self.state().$name($($argument),*)
        }
    )+};
    (hidden $($method:tt)+) => {
        #[doc(hidden)]
        impl Placement {
            forward!($($method)+);
        }
    };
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
        placement.state().begin_recovery();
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
        placement.state().store.format_ledger(members.map(|member| member.node).collect());
        for (shard, leader) in known.iter().filter_map(|it| Some((&it.descriptor, it.leader?))) {
            placement.state().record_leader(shard.shard, leader, 0);
        }
        placement
    }

    fn with_disk(
        disk: PlacementDisk,
        runtime: Runtime,
        network: Network<Message>,
        trace: Trace,
    ) -> Self {
        let placement = Self(Rc::new_cyclic(|this| {
            let state = State::new(this.clone(), disk, runtime.clone(), trace).into();
            Inner { runtime, network, state }
        }));
        placement.start();
        placement
    }

    fn start(&self) {
        self.state().start();
        let placement = self.clone();
        self.0.network.attach(Endpoint::Placement, Rc::new(move |e| placement.receive(&e)));
    }

    /// Crashes placement. It loses everything that is not durable.
    #[doc(hidden)]
    pub fn crash(&self) {
        self.0.network.detach(Endpoint::Placement);
        self.0.runtime.kill_scope(OWNER);
        self.state().crash();
    }

    /// Restarts placement after a crash.
    #[doc(hidden)]
    pub fn restart(&self) {
        self.state().trace.record(EventKind::PlacementRestarted {});
        self.start();
        self.state().begin_recovery();
    }

    /// Sets the policy for automatic splits, balancing and repairs.
    pub fn set_policy(&self, policy: Policy) {
        self.state().policy = policy;
        self.state().work.load = Default::default();
    }

    /// Lets placement merge small neighbours that have been cold for `after`. `None` means never.
    pub fn set_auto_merge(&self, after: Option<Duration>) {
        self.state().merge_after = after;
    }

    /// Lets placement split each shard that has more than `keys` keys in the middle. `None` means never.
    pub fn set_shard_keys_max(&self, keys: Option<u64>) {
        self.state().shard_keys_max = keys;
    }

    /// Names the nodes of each site. Placement then makes no change after which a shard survives the loss of fewer sites.
    pub fn set_sites(&self, sites: Vec<Vec<NodeId>>) {
        self.state().sites = sites::Sites(sites.into());
    }

    forward! {
        /// The last known descriptor and leader of each shard, ordered by id.
        fn shards() -> Vec<ShardLocation>;
        /// Requests a split of `shard` at `key`. Returns the new shard's id. The split starts once the
        /// request is durable. The shard must not be [merging](Self::is_merging).
        fn request_split(shard: ShardId, key: Key) -> ShardId;
        /// Sets the target layout of `shard`. The change starts once the layout is durable.
        fn set_layout(shard: ShardId, layout: Layout);
        /// Checks a request and starts it. Returns the request's ticket, and the new shard of a split.
        ///
        /// # Errors
        /// [`RequestRefusal`] says why placement cannot start it now.
        fn submit(request: OperatorRequest) -> Result<(u64, Option<ShardId>), RequestRefusal>;
        /// Whether an operator has taken the node out of service. It need not be empty yet.
        fn is_draining(node: NodeId) -> bool;
        /// The progress of all nodes that are out of service.
        fn drains() -> Vec<DrainProgress>;
        /// Whether the shard takes part in a merge now.
        fn is_merging(shard: ShardId) -> bool;
        /// Whether `shard` has reached its target, so that it can get a new one. Removed replicas may
        /// still have to be destroyed, since their nodes may never come back.
        fn is_reconciled(shard: ShardId) -> bool;
        /// Whether there is nothing left to do for `shard`, including the destruction of removed replicas.
        fn is_settled(shard: ShardId) -> bool;
        /// Whether all shards have reached their targets.
        fn is_idle() -> bool;
        /// The target layout, reached or not, if there is one.
        fn target(shard: ShardId) -> Option<Arc<Layout>>;
        /// What placement is doing or waiting for; empty if it is idle.
        fn note() -> String;
        /// Whether the node has sent a heartbeat recently.
        fn is_live(node: NodeId) -> bool;
        /// What placement thinks of the node.
        fn node_state(node: NodeId) -> NodeState;
    }

    fn state(&self) -> RefMut<'_, State> {
        self.0.state.borrow_mut()
    }

    /// Waits until all earlier writes are durable.
    async fn wait_until_durable(&self) {
        let disk = self.state().store.disk.clone();
        if !disk.is_flushed() {
            disk.write_durable(Default::default()).await;
        }
    }

    fn send(&self, to: NodeId, message: Message) {
        self.0.network.send(Envelope::new(Endpoint::Placement, Endpoint::Node(to), None, message));
    }

    async fn call(&self, to: NodeId, shard: Option<ShardId>, message: Message) -> Option<Message> {
        let (from, to) = (Endpoint::Placement, Endpoint::Node(to));
        self.0.network.call(from, to, shard, message, ORDER_TTL).await.ok()
    }

    async fn order(&self, shard: ShardId, to: NodeId, order: PlacementOrder) -> Option<OrderReply> {
        let reply = self.call(to, Some(shard), Message::Order(order)).await?;
        if let Message::OrderReply(reply) = reply { Some(reply) } else { None }
    }

    async fn ask(&self, to: NodeId, of: Option<ShardId>, it: GuardMessage) -> Option<GuardMessage> {
        let answer = self.call(to, of, Message::Guard(it)).await?;
        if let Message::Guard(answer) = answer { Some(answer) } else { None }
    }
}

// For the hosts.
forward! { hidden
    fn check(request: &OperatorRequest) -> Result<(), RequestRefusal>;
    fn requests() -> Arc<Vec<RequestRecord>>;
    fn is_up() -> bool;
    fn is_absorbed(shard: ShardId) -> bool;
    fn unreached_target(shard: ShardId) -> Option<BTreeSet<NodeId>>;
    fn target_voters(shard: ShardId) -> Option<BTreeSet<NodeId>>;
    fn must_leave(shard: ShardId, node: NodeId) -> bool;
    fn has_quorum(descriptor: &Descriptor) -> bool;
    fn proposals() -> Vec<String>;
    fn changes() -> Vec<changes::Change>;
    fn reason(shard: ShardId) -> Option<changes::Reason>;
    fn usage() -> (usize, usize);
    fn set_node_count(nodes: u16);
    fn is_recovering() -> bool;
    fn awaited_nodes() -> Option<String>;
    fn is_all_recorded() -> bool;
    fn ledger_with_plans() -> Ledger;
    fn first_free_client_id() -> u64;
    fn announce_client_ids(end: u64);
}
