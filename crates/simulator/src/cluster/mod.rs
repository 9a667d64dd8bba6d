//! The nodes of a run, and what a test can do with them.

mod clients;
pub(crate) mod commands;
mod faults;
mod group;
mod nodes;
mod requests;

use std::cell::{Cell, RefCell};
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::future::Either;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{ChangeMembers, Config, LogId, Raft};
use shardscope_engine::command::Command;
use shardscope_runtime::id::NodeId;
use shardscope_runtime::network::Network;
use shardscope_runtime::runtime::{Runtime, nanos};
use shardscope_runtime::traffic::Traffic;
use shardscope_runtime::wire::SimulatedWire;

use crate::SimulatedConfig;
use crate::fault::Fault;
use crate::links::Links;
use crate::machine::SimulatedRaft;
use crate::message::Message;
use crate::node_records::NodeRecords;
use crate::observer::Observer;
use crate::own_client::Write;
use crate::own_network::OwnNetwork;
use crate::quiet::catch_panic;
use crate::state_checks::StateChecks;
use crate::system::files::NodeFiles;

/// The messages of an application with this state machine.
type MessageOf<C, S> = Message<C, <S as RaftStateMachine<C>>::SnapshotData>;

/// Makes the disk of a node.
pub(crate) type MakeDisk<I, D> = Arc<dyn Fn(&I) -> D + Send + Sync>;
/// Opens the stores on a disk.
pub(crate) type Open<D, L, S> = Arc<dyn Fn(&D) -> (L, S) + Send + Sync>;

/// What a run consists of, apart from its nodes.
pub(crate) struct Parts<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> {
    pub(crate) nodes: Vec<(C::NodeId, C::Node)>,
    /// The first nodes are members from the start.
    pub(crate) member_count: usize,
    pub(crate) make_disk: MakeDisk<C::NodeId, D>,
    pub(crate) open: Open<D, L, S>,
    pub(crate) config: Arc<Config>,
    pub(crate) power_loss: bool,
    pub(crate) checks: StateChecks<S>,
    pub(crate) own_network: Option<OwnNetwork<C, L, S>>,
    pub(crate) observer: Rc<Observer<C>>,
    pub(crate) network: Network<MessageOf<C, S>>,
    pub(crate) wire: SimulatedWire<MessageOf<C, S>>,
}

struct Node<C: SimulatedConfig, D, S: RaftStateMachine<C>> {
    /// Dropped first: it may delete the node's files.
    disk: D,
    records: Rc<NodeRecords<C>>,
    raft: RefCell<Option<SimulatedRaft<C, S>>>,
    is_up: Cell<bool>,
    is_paused: Cell<bool>,
    is_disk_full: Cell<bool>,
    has_started: Cell<bool>,
    /// How often it was started.
    starts: Cell<u32>,
    /// The last entries that were committed and applied, when its raft last ran.
    reached: Cell<(u64, u64)>,
}

/// The cluster of a run: a handle, cheap to clone. Time is virtual: only [`sleep`](Self::sleep) and what the
/// nodes do take any.
pub struct Cluster<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>>(
    Rc<Inner<C, D, L, S>>,
);

struct Inner<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> {
    parts: Parts<C, D, L, S>,
    nodes: Vec<Node<C, D, S>>,
    /// Number of membership changes in progress that are part of a run's faults.
    changes: Cell<u32>,
}

impl<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> Clone for Cluster<C, D, L, S> {
    fn clone(&self) -> Self {
        Self(Rc::clone(&self.0))
    }
}

/// Why a write or a membership change was not acknowledged. It may still take effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WriteError {
    /// No node led the cluster, or the leader did not answer in time.
    #[error("no leader acknowledged it within {0:?}")]
    TimedOut(Duration),
}

/// The base latency of a flush.
const FLUSH: Duration = Duration::from_millis(1);

impl<C, D, L, S> Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    pub(crate) fn new(parts: Parts<C, D, L, S>) -> Self {
        let count = |nodes: usize| u16::try_from(nodes).expect("a cluster has few nodes");
        let (members, count) = (count(parts.member_count), count(parts.nodes.len()));
        let node = |n| {
            let files = NodeFiles::new(parts.power_loss);
            let disk = files.open(|| (parts.make_disk)(&parts.nodes[usize::from(n) - 1].0));
            let observer = Rc::clone(&parts.observer);
            Node {
                disk,
                records: Rc::new(NodeRecords::new(observer, NodeId(n), files, FLUSH)),
                raft: RefCell::default(),
                is_up: Cell::default(),
                is_paused: Cell::default(),
                is_disk_full: Cell::default(),
                has_started: Cell::default(),
                starts: Cell::default(),
                reached: Cell::default(),
            }
        };
        let nodes = (1..=count).map(node).collect();
        let cluster = Self(Rc::new(Inner { parts, nodes, changes: Cell::default() }));
        (1..=members).for_each(|node| cluster.start(node));
        cluster
    }

    pub(crate) fn observer(&self) -> &Rc<Observer<C>> {
        &self.0.parts.observer
    }

    pub(crate) fn runtime(&self) -> &Runtime {
        &self.observer().runtime
    }

    fn node(&self, node: u16) -> &Node<C, D, S> {
        &self.0.nodes[usize::from(node) - 1]
    }

    fn position(&self, node: &C::NodeId) -> u16 {
        let position = self.observer().terms.position(node);
        assert!(position > 0, "there is no node {node}");
        position
    }

    /// Frees the memory of the run.
    pub(crate) fn shut_down(&self) {
        for node in &self.0.nodes {
            let raft = node.raft.borrow_mut().take();
            self.runtime().enter(node.records.owner(), || drop(raft));
        }
        self.runtime().shutdown();
        self.0.parts.network.shutdown();
        self.0.parts.wire.shutdown();
        for node in &self.0.nodes {
            let drop_stores = || node.records.crashed.drop_stores();
            // What goes wrong in destructors that a crash has left out does not count.
            drop(catch_panic(|| self.runtime().enter(node.records.owner(), drop_stores)));
        }
    }

    /// Crashes a node: its process ends.
    pub fn crash(&self, node: C::NodeId) {
        self.apply(Fault::Crash(self.position(&node)));
    }

    /// Starts a crashed node from its disk.
    pub fn restart(&self, node: C::NodeId) {
        self.apply(Fault::Restart(self.position(&node)));
    }

    /// Cuts all links of a node.
    pub fn isolate(&self, node: C::NodeId) {
        self.apply(Fault::Isolate(self.position(&node)));
    }

    /// Cuts one link in one direction: all messages from one node to the other are lost.
    pub fn cut(&self, from: C::NodeId, to: C::NodeId) {
        self.apply(Fault::Cut(self.position(&from), self.position(&to)));
    }

    /// Delays all messages from one node to another.
    ///
    /// # Panics
    /// If both are the same node, or if the delay is longer than a minute.
    pub fn slow_link(&self, from: C::NodeId, to: C::NodeId, delay: Duration) {
        let [from, to] = [from, to].map(|node| NodeId(self.position(&node)));
        let command = Command::SlowLink { from, to, by_ns: nanos(delay) };
        self.carry_out_command(&command).unwrap_or_else(|error| panic!("{error}"));
    }

    /// Ends the faults of one link in one direction.
    pub fn heal_link(&self, from: C::NodeId, to: C::NodeId) {
        let [from, to] = [from, to].map(|node| NodeId(self.position(&node)));
        // It is refused only if the link has no fault.
        drop(self.carry_out_command(&Command::HealLink(Traffic::between(from, to))));
    }

    /// Loses so many of a thousand messages on each link; as many are duplicated or overtaken.
    pub fn lose_messages(&self, permille: u16) {
        self.apply(Fault::LoseMessages(permille));
    }

    /// Lets each flush of a node's disk take this long.
    pub fn slow_disk(&self, node: C::NodeId, latency: Duration) {
        self.set_flush_latency(self.node(self.position(&node)), latency);
    }

    /// Stops all flushes of a node's disk, until [`release_disk`](Self::release_disk).
    pub fn hold_disk(&self, node: C::NodeId) {
        self.node(self.position(&node)).records.hold_disk(true);
    }

    /// Lets a node's disk flush again.
    pub fn release_disk(&self, node: C::NodeId) {
        self.node(self.position(&node)).records.hold_disk(false);
    }

    /// Sets a node's clock forward.
    pub fn set_clock(&self, node: C::NodeId, ahead: Duration) {
        let ahead = i64::try_from(ahead.as_nanos()).unwrap_or(i64::MAX);
        self.set_node_clock(NodeId(self.position(&node)), ahead, 0);
    }

    /// Stops a node in the middle of its work, like SIGSTOP.
    pub fn pause(&self, node: C::NodeId) {
        self.apply(Fault::Pause(self.position(&node)));
    }

    /// Lets a paused node go on.
    pub fn resume(&self, node: C::NodeId) {
        self.apply(Fault::Resume(self.position(&node)));
    }

    /// Ends the faults of all links.
    pub fn heal(&self) {
        self.apply(Fault::HealLinks);
    }

    /// Lets virtual time pass.
    pub async fn sleep(&self, duration: Duration) {
        self.runtime().sleep(duration).await;
    }

    /// The leader that a majority follows. Waits until there is one.
    pub async fn leader(&self) -> C::NodeId {
        loop {
            if let Some(leader) = self.current_leader() {
                return leader;
            }
            self.sleep(POLL).await;
        }
    }

    fn current_leader(&self) -> Option<C::NodeId> {
        let follows = self.0.nodes.iter().filter_map(|node| {
            let metrics = node.raft.borrow().as_ref()?.metrics();
            let metrics = metrics.borrow_watched();
            Some((metrics.id.clone(), metrics.current_leader.clone()?))
        });
        let follows: Vec<(C::NodeId, C::NodeId)> = follows.collect();
        let is_followed = |leader: &C::NodeId| {
            let raft = self.node(self.position(leader)).raft.borrow();
            let Some(metrics) = raft.as_ref().map(Raft::metrics) else { return false };
            let metrics = metrics.borrow_watched();
            let mut voters = metrics.membership_config.membership().get_joint_config().iter();
            voters.all(|voters| {
                let followers =
                    follows.iter().filter(|(id, of)| of == leader && voters.contains(id));
                followers.count() * 2 > voters.len()
            })
        };
        let mut leaders = follows.iter().filter(|(id, leader)| id == leader);
        leaders.find(|(id, _)| is_followed(id)).map(|(id, _)| id.clone())
    }

    /// Asks the leader until one gives an answer.
    async fn ask_leader<T>(
        &self,
        timeout: Duration,
        ask: impl AsyncFn(SimulatedRaft<C, S>) -> Option<T>,
    ) -> Result<T, WriteError> {
        let runtime = self.runtime();
        let until = runtime.now() + timeout;
        while runtime.now() < until {
            if let Some(leader) = self.current_leader() {
                let raft = self.node(self.position(&leader)).raft.borrow().clone();
                let asked = Box::pin(ask(raft.expect("a node that leads runs")));
                let left = until.since(runtime.now());
                match futures::future::select(asked, runtime.sleep(left)).await {
                    Either::Left((Some(answer), _)) => return Ok(answer),
                    // The cluster has another leader now, or none.
                    Either::Left((None, _)) => {}
                    Either::Right(_) => break,
                }
            }
            self.sleep(POLL).await;
        }
        Err(WriteError::TimedOut(timeout))
    }

    /// Writes through the leader. Tries again until `timeout`, so the request may be applied twice.
    pub async fn write(&self, request: C::D, timeout: Duration) -> Result<C::R, WriteError> {
        let write = async |raft: SimulatedRaft<C, S>| {
            let last_answered = self.observer().last_answered();
            let response = raft.client_write(request.clone()).await.ok()?;
            self.observer().answered(last_answered, &response);
            Some(response.data)
        };
        self.ask_leader(timeout, write).await
    }

    /// Writes through the application's own client.
    async fn write_through(&self, write: &Write<C>, request: C::D) -> Option<C::R> {
        let last_answered = self.observer().last_answered();
        self.observer().sent(&request);
        // Without an answer, a write may or may not have taken effect.
        let answer = write(request.clone()).await?;
        self.observer().client_answered(last_answered, &request, &answer);
        Some(answer)
    }

    /// Links for a client of the application, in a test with [`Simulation::network`](crate::Simulation::network).
    pub fn client(&self) -> Links {
        self.client_links(0)
    }

    /// Adds a node of [`Simulation::joining`](crate::Simulation::joining) as a learner.
    pub async fn add_learner(&self, node: C::NodeId, timeout: Duration) -> Result<(), WriteError> {
        let position = self.position(&node);
        if !self.node(position).has_started.get() {
            self.start(position);
        }
        let (id, node) = &self.0.parts.nodes[usize::from(position) - 1];
        let add = async |raft: SimulatedRaft<C, S>| {
            raft.add_learner(id.clone(), node.clone(), false).await.ok().map(drop)
        };
        self.ask_leader(timeout, add).await
    }

    /// Makes these members the voters. All others are learners then.
    pub async fn change_membership(
        &self,
        voters: impl IntoIterator<Item = C::NodeId>,
        timeout: Duration,
    ) -> Result<(), WriteError> {
        self.change_members(ChangeMembers::ReplaceAllVoters(voters.into_iter().collect()), timeout)
            .await
    }

    async fn change_members(
        &self,
        change: ChangeMembers<C::NodeId, C::Node>,
        timeout: Duration,
    ) -> Result<(), WriteError> {
        let change = async |raft: SimulatedRaft<C, S>| {
            raft.change_membership(change.clone(), true).await.ok().map(drop)
        };
        self.ask_leader(timeout, change).await
    }

    /// What survives a crash of this node.
    pub fn disk(&self, node: C::NodeId) -> &D {
        &self.node(self.position(&node)).disk
    }

    /// How long the slowest disk needs for the flushes that it has begun.
    pub(crate) fn flush_backlog(&self) -> Duration {
        self.0.nodes.iter().map(|node| node.records.flush_backlog()).max().unwrap_or_default()
    }

    pub(crate) fn longest_election_timeout(&self) -> Duration {
        Duration::from_millis(self.0.parts.config.election_timeout_max)
    }

    /// Whether all nodes that have joined run and have applied the same entries.
    pub(crate) fn is_settled(&self) -> bool {
        let joined = self.0.nodes.iter().filter(|node| node.has_started.get());
        let applied = joined.map(|node| {
            let raft = node.raft.borrow().clone()?;
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            Some((metrics.last_applied.clone()?, metrics.last_log_index))
        });
        let applied: Vec<_> = applied.collect();
        self.0.changes.get() == 0 && applied.iter().all(|one| one.is_some() && *one == applied[0])
    }
}

impl<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> Cluster<C, D, L, S> {
    /// How far each node is, in a few words.
    pub(crate) fn describe(&self) -> String {
        let node = |node: &Node<C, D, S>| {
            let name = node.records.node;
            let Some(raft) = node.raft.borrow().clone() else { return format!("{name} is down") };
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            let applied = metrics.last_applied.as_ref().map_or(0, LogId::index);
            let last = metrics.last_log_index.unwrap_or_default();
            format!("{name} is a {:?} and has applied {applied} of {last}", metrics.state)
        };
        self.0.nodes.iter().map(node).collect::<Vec<_>>().join("; ")
    }
}

/// How often a test looks again for a leader.
const POLL: Duration = Duration::from_millis(10);

impl<C: SimulatedConfig, D, L: 'static, S: RaftStateMachine<C>> fmt::Debug for Cluster<C, D, L, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster of {} nodes", self.0.nodes.len())
    }
}
