//! Starts a node's Raft instance, and exposes it to the simulator.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use futures::future::LocalBoxFuture;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{ChangeMembers, Config, ServerState};
use shardscope_runtime::event::Role;

use super::log::SimulatedLog;
use super::machine::SimulatedMachine;
use super::own_network::{Serve, Server, start_with};
use super::transport::Transport;
use super::version::{self, NetworkFor, SimulatedRaft, SimulatedTypes, StartError};
use super::{Names, Node, OnNode, OwnNetwork, StateChecks};
use crate::application::NodeStart;
use crate::message::{MemberChange, Replica};
use crate::network_calls::NetworkCalls;
use crate::raft::{Answer, LogId, Request, Status};
use crate::rule::Call;
use crate::stores::{Begun, Found, NodeStores, Undropped};
use crate::system::{InRun, run_program};

/// The open stores of a node, and how the test uses them.
pub(crate) struct Stores<C: SimulatedTypes, L, S> {
    pub(crate) log: L,
    pub(crate) machine: S,
    pub(crate) names: Rc<Names<C>>,
    pub(crate) config: Arc<Config>,
    pub(crate) checks: StateChecks<S>,
    pub(crate) power_loss: bool,
    pub(crate) compares_on_restart: bool,
}

/// What raft needs apart from its network.
pub(super) struct Parts<C: SimulatedTypes, L: 'static, S: 'static> {
    pub(super) id: C::NodeId,
    pub(super) config: Arc<Config>,
    pub(super) log: SimulatedLog<C, L>,
    pub(super) machine: SimulatedMachine<C, S>,
}

/// Starts raft, and the application's server if it has one. The error is OpenRaft's.
pub(crate) async fn start<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    NodeStart { stores, restart, port, links, calls, spawn }: NodeStart,
    own: Stores<C, L, S>,
    network: Option<OwnNetwork<C, L, S>>,
) -> Result<Rc<dyn Replica>, String> {
    let parts = checked_parts(stores, restart, calls, own).await;
    let node = parts.log.node.clone();
    let raft = match &network {
        Some(own) => (own.start)(parts, links).await,
        None => version::new_raft(parts, Transport::<C, S>::new(port, node.clone())).await,
    };
    let raft = raft.map_err(|error| error.to_string())?;
    let serve = network.and_then(|OwnNetwork { address, server, .. }| match server {
        Server::Handler(serve) => Some(serve),
        Server::Sockets(listen) => {
            let (id, member) = node.names.node(node.stores.node.0);
            spawn(Call::SERVE, listen(raft.clone(), id, address(&member)));
            None
        }
    });
    Ok(Rc::new(Running::<C, S> { raft, node, serve }))
}

/// Starts raft for a whole node, which gets its own handle.
pub(crate) async fn start_whole<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    NodeStart { stores, restart, calls, .. }: NodeStart,
    own: Stores<C, L, S>,
    factory: impl NetworkFor<C, S>,
) -> Result<(SimulatedRaft<C, S>, Rc<dyn Replica>), StartError<C>> {
    let parts = checked_parts(stores, restart, calls, own).await;
    let node = parts.log.node.clone();
    let raft = start_with(parts, factory).await?;
    Ok((raft.clone(), Rc::new(Running::<C, S> { raft, node, serve: None })))
}

/// Wraps the stores, and checks what they have after a restart.
async fn checked_parts<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    stores: Rc<NodeStores>,
    restart: Option<Begun>,
    calls: Option<Rc<NetworkCalls>>,
    Stores { log, machine, names, config, checks, power_loss, compares_on_restart }: Stores<
        C,
        L,
        S,
    >,
) -> Parts<C, L, S> {
    let id = names.node(stores.node.0).0;
    let node = InRun::new(Rc::new(Node { stores: Rc::clone(&stores), names, calls }));
    let mut log = SimulatedLog { store: Undropped::new(log, &stores.crashed), node: node.clone() };
    let machine = SimulatedMachine::new(machine, node.clone(), checks);
    if let Some(begun) = restart {
        let found_log = log.read_all(power_loss && !stores.host.files.exist()).await;
        let (applied, membership) = machine.applied().await;
        let found = Found {
            log: found_log,
            machine: node.names.applied(applied.as_ref(), &membership),
            snapshot: machine.snapshot_end().await,
        };
        let state = if compares_on_restart { machine.state().await } else { None };
        stores.check_restart(&found, state.as_ref(), version::REPAIRS);
        stores.end(begun).await;
        if found.needs_snapshot() {
            machine.builder().await.build().await;
        }
    }
    Parts { id, config, log, machine }
}

/// The Raft instance of a node.
pub(super) struct Running<C: SimulatedTypes, S: RaftStateMachine<C>> {
    pub(super) raft: SimulatedRaft<C, S>,
    pub(super) node: OnNode<C>,
    serve: Option<Serve<C, S>>,
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> Running<C, S> {
    /// The receiver of a message.
    pub(super) fn of(replica: Rc<dyn Replica>) -> Rc<Self> {
        (replica as Rc<dyn Any>).downcast().expect("all nodes of a run have the same types")
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> Replica for Running<C, S> {
    fn status(&self) -> Status {
        let names = &self.node.names;
        version::with_metrics::<C, S, _>(&self.raft, |metrics, since_quorum_ack| {
            let index = |id: &Option<version::LogIdOf<C>>| id.as_ref().map_or(0, |id| id.index);
            let progress = metrics.replication.iter().flatten();
            Status {
                role: role(metrics.state),
                vote: names.vote(&metrics.vote),
                last_index: metrics.last_log_index,
                applied: names.last(metrics.last_applied.as_ref()),
                snapshot_index: index(&metrics.snapshot),
                membership: names.last(metrics.membership_config.log_id().as_ref()),
                members: names.members(metrics.membership_config.membership()),
                progress: progress
                    .map(|(id, matched)| (names.number(id), index(matched)))
                    .collect(),
                since_quorum_ack,
            }
        })
    }

    fn addresses(&self) -> Vec<String> {
        version::with_metrics::<C, S, _>(&self.raft, |metrics, _| {
            let nodes = metrics.membership_config.membership().nodes();
            nodes.filter_map(|(_, node)| self.node.names.address(node)).collect()
        })
    }

    fn watch<'a>(&'a self, changed: &'a mut dyn FnMut()) -> LocalBoxFuture<'a, Option<String>> {
        Box::pin(async move {
            #[cfg(feature = "alpha-25")]
            use openraft::async_runtime::watch::WatchReceiver as _;
            // Unlike the full metrics, these do not change with each entry.
            let mut metrics = self.raft.server_metrics();
            changed();
            while metrics.changed().await.is_ok() {
                changed();
            }
            version::with_metrics::<C, S, _>(&self.raft, |metrics, _| {
                metrics.running_state.as_ref().err().map(ToString::to_string)
            })
        })
    }

    fn initialize(&self, count: u16) -> LocalBoxFuture<'_, ()> {
        let members: BTreeMap<_, _> = (1..=count).map(|node| self.node.names.node(node)).collect();
        // It fails if raft is initialized already.
        Box::pin(async move { drop(self.raft.initialize(members).await) })
    }

    fn write(&self, request: &Request) -> LocalBoxFuture<'_, Option<(LogId, Answer)>> {
        let request = request.get::<C::D>().clone();
        Box::pin(async move {
            let response = self.raft.client_write(request).await.ok()?;
            Some((self.node.names.log_id(&response.log_id), Box::new(response.data) as Answer))
        })
    }

    fn change_members(&self, change: MemberChange) -> LocalBoxFuture<'_, bool> {
        let names = &self.node.names;
        let ids =
            |nodes: &[u16]| nodes.iter().map(|node| names.node(*node).0).collect::<BTreeSet<_>>();
        #[cfg(feature = "openraft-0.10")]
        let is_fault = matches!(change, MemberChange::Promote(_) | MemberChange::Demote(_));
        let change = match change {
            MemberChange::AddLearner(node) => {
                let (id, node) = names.node(node);
                return Box::pin(
                    async move { self.raft.add_learner(id, node, false).await.is_ok() },
                );
            }
            MemberChange::Promote(node) => ChangeMembers::AddVoterIds(ids(&[node])),
            MemberChange::Demote(node) => ChangeMembers::RemoveVoters(ids(&[node])),
            MemberChange::SetVoters(nodes) => ChangeMembers::ReplaceAllVoters(ids(&nodes)),
        };
        Box::pin(async move {
            #[cfg(feature = "openraft-0.10")]
            if is_fault && !version::enter_joint(&self.raft, change.clone()).await {
                return false;
            }
            self.raft.change_membership(change, true).await.is_ok()
        })
    }

    fn campaign(&self) -> LocalBoxFuture<'_, ()> {
        Box::pin(version::campaign::<C, S>(&self.raft))
    }

    fn transfer_leader(&self, to: u16) -> LocalBoxFuture<'_, ()> {
        Box::pin(version::transfer_leader::<C, S>(&self.raft, self.node.names.node(to).0))
    }

    fn serve(&self, path: String, body: Vec<u8>) -> LocalBoxFuture<'static, Vec<u8>> {
        let serve = self.serve.as_ref().expect("only nodes with a handler get such requests");
        Box::pin(run_program(serve(self.raft.clone(), path, body)))
    }
}

fn role(state: ServerState) -> Option<Role> {
    match state {
        ServerState::Leader => Some(Role::Leader),
        ServerState::Follower => Some(Role::Follower),
        ServerState::Candidate => Some(Role::Candidate),
        ServerState::Learner => Some(Role::Learner),
        ServerState::Shutdown => None,
    }
}
