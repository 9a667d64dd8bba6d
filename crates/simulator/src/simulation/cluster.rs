//! The handle with which a test's own steps control the nodes of a run.

use std::any::Any;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use openraft::storage::{RaftLogStorage, RaftStateMachine};
use shardscope_engine::command::Command;
use shardscope_runtime::id::{ClientId, NodeId};
use shardscope_runtime::runtime::nanos;
use shardscope_runtime::traffic::{Endpoint, Traffic};

use super::instance::TypedInstance;
use crate::adapter::Names;
use crate::adapter::version::SimulatedTypes;
use crate::cluster::{Group, POLL_INTERVAL};
use crate::fault::Fault;
use crate::links::Links;
use crate::message::MemberChange;

/// A handle to the cluster in [`Simulation::run`](crate::Simulation::run). It is cheap to clone.
///
/// Time is virtual, and advances only while the test awaits something, such as [`sleep`](Self::sleep) or
/// [`write`](Self::write). A method panics if it is given the id of a node that does not exist.
pub struct Cluster<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> {
    group: Group,
    instance: Rc<TypedInstance<C, D, L, S>>,
}

/// Why a write or a membership change was not acknowledged. It may still take effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WriteError {
    /// The cluster had no leader, or the leader did not respond in time.
    #[error("no leader acknowledged it within {0:?}")]
    TimedOut(Duration),
}

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Cluster<C, D, L, S>
{
    pub(super) fn new(group: Group) -> Self {
        Self { instance: TypedInstance::of(&group), group }
    }

    fn number(&self, node: &C::NodeId) -> u16 {
        let number = self.instance.settings.names.number(node);
        assert!(number > 0, "there is no node {node}");
        number
    }

    /// Crashes a node. It stays down until [`restart`](Self::restart).
    pub fn crash(&self, node: C::NodeId) {
        self.group.apply(Fault::Crash(self.number(&node)));
    }

    /// Restarts a crashed node from its disk.
    pub fn restart(&self, node: C::NodeId) {
        self.group.apply(Fault::Restart(self.number(&node)));
    }

    /// Cuts all links of a node, in both directions.
    pub fn isolate(&self, node: C::NodeId) {
        self.group.apply(Fault::Isolate(self.number(&node)));
    }

    /// Cuts one link in one direction: all messages from one node to the other are lost.
    pub fn cut(&self, from: C::NodeId, to: C::NodeId) {
        self.group.apply(Fault::Cut(self.number(&from), self.number(&to)));
    }

    /// Resets all connections between two nodes. Both ends get `ECONNRESET`, and what is in flight is lost.
    ///
    /// # Panics
    /// Unless the test has [simulated sockets](crate#sockets).
    pub fn reset_connections(&self, one: C::NodeId, other: C::NodeId) {
        self.group.reset_connections(self.number(&one), self.number(&other));
    }

    /// Delays all messages from one node to another.
    ///
    /// # Panics
    /// If both are the same node, or if the delay is longer than a minute.
    pub fn slow_link(&self, from: C::NodeId, to: C::NodeId, delay: Duration) {
        let [from, to] = [from, to].map(|node| NodeId(self.number(&node)));
        let command = Command::SlowLink { from, to, by_ns: nanos(delay) };
        self.group.carry_out_command(&command).unwrap_or_else(|error| panic!("{error}"));
    }

    /// Ends the faults of one link in one direction.
    pub fn heal_link(&self, from: C::NodeId, to: C::NodeId) {
        let [from, to] = [from, to].map(|node| NodeId(self.number(&node)));
        // It is refused only if the link has no fault.
        drop(self.group.carry_out_command(&Command::HealLink(Traffic::between(from, to))));
    }

    /// Sets how many messages per thousand are lost on each link between nodes. The same share is duplicated, and
    /// messages can be reordered.
    pub fn lose_messages(&self, permille: u16) {
        self.group.apply(Fault::LoseMessages(permille));
    }

    /// Sets the latency of each flush on a node's disk.
    pub fn slow_disk(&self, node: C::NodeId, latency: Duration) {
        self.group.set_flush_latency(self.number(&node), latency);
    }

    /// Blocks all flushes on a node's disk until [`release_disk`](Self::release_disk).
    pub fn hold_disk(&self, node: C::NodeId) {
        self.group.hold_disk(self.number(&node), true);
    }

    /// Unblocks the flushes on a node's disk.
    pub fn release_disk(&self, node: C::NodeId) {
        self.group.hold_disk(self.number(&node), false);
    }

    /// Sets a node's clock forward.
    pub fn set_clock(&self, node: C::NodeId, ahead: Duration) {
        let ahead = i64::try_from(ahead.as_nanos()).unwrap_or(i64::MAX);
        self.group.set_node_clock(NodeId(self.number(&node)), ahead, 0);
    }

    /// Pauses a node, like `SIGSTOP`. Its clock keeps running.
    pub fn pause(&self, node: C::NodeId) {
        self.group.apply(Fault::Pause(self.number(&node)));
    }

    /// Resumes a paused node.
    pub fn resume(&self, node: C::NodeId) {
        self.group.apply(Fault::Resume(self.number(&node)));
    }

    /// Ends the faults of all links. Faults of nodes and disks remain.
    pub fn heal(&self) {
        self.group.apply(Fault::HealLinks);
    }

    /// Waits for this much virtual time.
    pub async fn sleep(&self, duration: Duration) {
        self.group.sleep(duration).await;
    }

    /// Waits until a majority follows one leader, and returns its id.
    pub async fn leader(&self) -> C::NodeId {
        loop {
            if let Some(leader) = self.group.leader() {
                return self.instance.settings.names.node(leader).0;
            }
            self.sleep(POLL_INTERVAL).await;
        }
    }

    /// Writes through the leader. It retries until `timeout`, so the request may be applied twice.
    pub async fn write(&self, request: C::D, timeout: Duration) -> Result<C::R, WriteError> {
        let answer = self.group.write(Names::<C>::request(request), timeout).await;
        let answer = answer.ok_or(WriteError::TimedOut(timeout))?;
        Ok(*(answer as Box<dyn Any>).downcast().expect("a run has one type of answer"))
    }

    /// Returns [`Links`] for the application's own client, in a test with
    /// [`Simulation::network`](crate::Simulation::network).
    pub fn client(&self) -> Links {
        self.group.links(Endpoint::Client(ClientId(0)))
    }

    /// Adds a node of [`Simulation::joining`](crate::Simulation::joining) as a learner.
    pub async fn add_learner(&self, node: C::NodeId, timeout: Duration) -> Result<(), WriteError> {
        self.change(MemberChange::AddLearner(self.number(&node)), timeout).await
    }

    /// Makes these members the voters, and all other members learners.
    pub async fn change_membership(
        &self,
        voters: impl IntoIterator<Item = C::NodeId>,
        timeout: Duration,
    ) -> Result<(), WriteError> {
        let voters = voters.into_iter().map(|node| self.number(&node)).collect();
        self.change(MemberChange::SetVoters(voters), timeout).await
    }

    async fn change(&self, change: MemberChange, timeout: Duration) -> Result<(), WriteError> {
        self.group
            .change_members(change, timeout)
            .await
            .then_some(())
            .ok_or(WriteError::TimedOut(timeout))
    }

    /// Returns the disk of a node: whatever survives its crashes.
    pub fn disk(&self, node: C::NodeId) -> &D {
        self.instance.disk(self.number(&node))
    }
}

impl<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> Clone for Cluster<C, D, L, S> {
    fn clone(&self) -> Self {
        Self { group: self.group.clone(), instance: Rc::clone(&self.instance) }
    }
}

impl<C: SimulatedTypes, D, L: 'static, S: RaftStateMachine<C>> fmt::Debug for Cluster<C, D, L, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster of {} nodes", self.group.setup().node_count())
    }
}
