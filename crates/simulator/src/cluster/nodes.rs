//! How a node starts, answers other nodes, and stops.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{RaftLogReader, ServerState};
use shardscope_runtime::event::{EventKind, Origin, Role};
use shardscope_runtime::id::{NodeId, ReplicaAddress};
use shardscope_runtime::key::Epoch;
use shardscope_runtime::network::{Envelope, ReplyTo};
use shardscope_runtime::probe::{Fact, Promise};
use shardscope_runtime::runtime::OnThread;
use shardscope_runtime::traffic::Endpoint;

use super::{Cluster, MessageOf, Node, Parts};
use crate::SimulatedConfig;
use crate::calls::complete;
use crate::log::SimulatedLog;
use crate::log_model::FoundLog;
use crate::machine::{SimulatedMachine, SimulatedRaft};
use crate::message::{Message, Once, OwnRequest};
use crate::node_records::NodeRecords;
use crate::own_network::{self, Sender};
use crate::quiet::catch_panic;
use crate::transport::Transport;
use crate::undropped::Undropped;
use crate::version::{is_appended, next_index};

impl<C, D, L, S> Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    pub(super) fn start(&self, node: u16) {
        let state = self.node(node);
        if state.is_up.replace(true) {
            return;
        }
        let origin = match state.has_started.replace(true) {
            true => Origin::Restart,
            false if usize::from(node) <= self.0.parts.member_count => Origin::Bootstrap,
            false => Origin::Message,
        };
        state.records.calls.failure.reset();
        state.starts.update(|starts| starts + 1);
        let ReplicaAddress { node: id, shard, replica } = state.records.address();
        let (range, epoch) = (None, Epoch::default());
        let trace = &self.observer().trace;
        let replicas = u32::from(origin == Origin::Restart);
        trace.record(EventKind::NodeStarted { node: id, replicas });
        trace.record(EventKind::ReplicaStarted { node: id, shard, replica, origin, range, epoch });
        let cluster = self.clone();
        self.runtime().spawn(state.records.owner(), async move {
            let Err(problem) = cluster.run_node(node, origin).await else { return };
            let calls = &cluster.node(node).records.calls;
            if calls.failure.has_happened() {
                calls.has_panicked.store(true, Ordering::Relaxed);
            } else {
                cluster.observer().report(format!("{id} {problem}"));
            }
        });
    }

    /// Opens the stores, starts raft, and reports its roles until it stops.
    async fn run_node(&self, node: u16, origin: Origin) -> Result<(), String> {
        let Parts { nodes, member_count, config, checks, power_loss, .. } = &self.0.parts;
        let state = self.node(node);
        let records = &state.records;
        let (mut log, mut machine) = self.open_stores(node)?;
        if origin == Origin::Restart {
            let recovered = recover(records, &mut log, *power_loss).await;
            recovered.map_err(|error| format!("cannot read its log: {error}"))?;
            let applied = complete(&records.calls, machine.applied_state()).await;
            let (applied, _) = applied.map_err(|error| {
                format!("cannot start, because `applied_state` returned the error: {error}")
            })?;
            records.check_applied(applied.as_ref());
        }
        let log = SimulatedLog {
            store: Undropped::new(log, &records.crashed),
            records: OnThread::new(Rc::clone(records)),
        };
        let machine = SimulatedMachine {
            machine: Undropped::new(machine, &records.crashed),
            records: OnThread::new(Rc::clone(records)),
            checks: checks.clone(),
        };
        let id = nodes[usize::from(node) - 1].0.clone();
        let config = Arc::clone(config);
        let raft = self.start_raft(own_network::Node { id, config, log, machine }, records.node);
        let raft = raft.await.map_err(|fatal| format!("did not start: {fatal}"))?;
        *state.raft.borrow_mut() = Some(raft.clone());
        self.serve(node, &raft);
        if origin == Origin::Bootstrap && node == 1 {
            let members: BTreeMap<_, _> = nodes[..*member_count].iter().cloned().collect();
            // Fails only if it is initialized already.
            drop(raft.initialize(members).await);
        }
        self.report_roles(node, &raft).await
    }

    /// Starts raft, with the application's own network layer if it has one.
    async fn start_raft(
        &self,
        node: own_network::Node<C, L, S>,
        from: NodeId,
    ) -> Result<SimulatedRaft<C, S>, Fatal<C>> {
        let Parts { observer, network, own_network, .. } = &self.0.parts;
        if let Some(own) = own_network {
            let purpose = Rc::new(Cell::new(None));
            let links = self.links(Endpoint::Node(from), Rc::clone(&purpose));
            let (observer, purpose) = (Rc::clone(observer), OnThread::new(purpose));
            let sender = Sender { observer: OnThread::new(observer), node: from, purpose };
            return (own.start)(node, links, sender).await;
        }
        let terms = OnThread::new(Rc::clone(&observer.terms));
        let transport = Transport { network: OnThread::new(network.clone()), terms, from };
        let own_network::Node { id, config, log, machine } = node;
        SimulatedRaft::new(id, config, transport, log, machine).await
    }

    /// Opens the stores of a node.
    fn open_stores(&self, node: u16) -> Result<(L, S), String> {
        let Node { disk, records, .. } = self.node(node);
        self.observer().threads.have_work.store(true, Ordering::SeqCst);
        let open = || {
            let open = || records.files.open(|| (self.0.parts.open)(disk));
            records.calls.failure.during(open)
        };
        match catch_panic(open) {
            Ok(stores) => Ok(stores),
            // The stores from before a crash may have locked a file that is not in a folder of the node.
            Err(_) if records.crashed.drop_stores() => Ok(open()),
            Err(problem) => Err(format!("cannot open its stores: {problem}")),
        }
    }

    /// Records each change of role or term. Returns why raft has stopped.
    async fn report_roles(&self, node: u16, raft: &SimulatedRaft<C, S>) -> Result<(), String> {
        let ReplicaAddress { node, shard, replica } = self.node(node).records.address();
        // Unlike all metrics, these do not change with each entry.
        let mut metrics = raft.server_metrics();
        let mut last = None;
        loop {
            let now = {
                let metrics = metrics.borrow_watched();
                let term = self.observer().terms.vote(&metrics.vote).term;
                role(metrics.state).map(|role| (role, term))
            };
            // Right after the start, OpenRaft reports term 0 until it has read the vote.
            let known = now.filter(|(_, term)| *term >= self.node(node.0).records.term());
            if let Some((role, term)) = known.filter(|now| last != Some(*now)) {
                last = now;
                let event = EventKind::RoleChanged { node, shard, replica, role, term };
                self.observer().trace.record(event);
            }
            if metrics.changed().await.is_err() {
                let running = raft.metrics().borrow_watched().running_state.clone();
                return running.map_err(|fatal| format!("stopped: {fatal}"));
            }
        }
    }

    /// Answers the requests of other nodes.
    fn serve(&self, node: u16, raft: &SimulatedRaft<C, S>) {
        let records = Rc::clone(&self.node(node).records);
        let Parts { network, own_network, .. } = &self.0.parts;
        let serve = own_network.as_ref().map(|own| Arc::clone(&own.serve));
        let (raft, network) = (raft.clone(), network.clone());
        let handler = move |envelope: Envelope<MessageOf<C, S>>| {
            let (raft, network, serve) = (raft.clone(), network.clone(), serve.clone());
            let records = Rc::clone(&records);
            let runtime = records.observer.runtime.clone();
            runtime.spawn(records.owner(), async move {
                let to = ReplyTo::from(&envelope);
                let reply = match (envelope.payload, serve) {
                    (Message::Request(OwnRequest { kind, content, .. }), Some(serve)) => {
                        let Some((path, body)) = content.take() else { return };
                        Message::Response(kind, serve(raft, path, body).await)
                    }
                    (request, _) => answer(&records, &raft, request).await,
                };
                network.reply(&to, reply);
            });
        };
        self.0.parts.network.attach(Endpoint::Node(NodeId(node)), Rc::new(handler));
    }

    pub(super) fn stop(&self, node: u16) {
        let state = self.node(node);
        if !state.is_up.replace(false) {
            return;
        }
        self.0.parts.network.detach(Endpoint::Node(NodeId(node)));
        state.is_paused.set(false);
        state.records.crash();
        let remains = state.records.files.crash();
        // Destructors of stores with files unlock these, and what they write is taken back.
        state.records.crashed.is_crashing.set(!state.records.files.exist());
        let raft = state.raft.borrow_mut().take();
        let runtime = self.runtime();
        runtime.kill_node(node);
        runtime.enter(state.records.owner(), || drop(raft));
        runtime.kill_node(node);
        runtime.resume_node(node);
        state.records.crashed.is_crashing.set(false);
        remains.restore();
        self.observer().trace.record(EventKind::NodeCrashed { node: NodeId(node), unflushed: 0 });
    }
}

pub(super) fn role(state: ServerState) -> Option<Role> {
    match state {
        ServerState::Leader => Some(Role::Leader),
        ServerState::Follower => Some(Role::Follower),
        ServerState::Candidate => Some(Role::Candidate),
        ServerState::Learner => Some(Role::Learner),
        ServerState::Shutdown => None,
    }
}

/// Takes back what a power loss takes from a log store without files, and compares the rest with what the store must have.
async fn recover<C: SimulatedConfig, L: RaftLogStorage<C>>(
    records: &NodeRecords<C>,
    log: &mut L,
    power_loss: bool,
) -> Result<(), std::io::Error> {
    let mut state = complete(&records.calls, log.get_log_state()).await?;
    if power_loss && !records.files.exist() {
        let last = records.log.borrow().last_durable().max(state.last_purged_log_id);
        if last < state.last_log_id {
            complete(&records.calls, log.truncate_after(last.clone())).await?;
        }
        state = complete(&records.calls, log.get_log_state()).await?;
    }
    let mut reader = complete(&records.calls, log.get_log_reader()).await;
    let vote = complete(&records.calls, reader.read_vote()).await?;
    let range = next_index::<C>(state.last_purged_log_id.as_ref())..;
    let entries = complete(&records.calls, reader.try_get_log_entries(range)).await?;
    let (purged, last) = (state.last_purged_log_id, state.last_log_id);
    records.check_restart(&FoundLog { vote, purged, last, entries });
    Ok(())
}

/// Answers a request of another node, and tells the checkers what the answer promises.
async fn answer<C: SimulatedConfig, S: RaftStateMachine<C>>(
    records: &NodeRecords<C>,
    raft: &SimulatedRaft<C, S>,
    request: MessageOf<C, S>,
) -> MessageOf<C, S> {
    let terms = &records.observer.terms;
    let address = records.address();
    let promise = |promise| records.observer.probe.record(|| Fact::ReplySent { address, promise });
    let reply = match request {
        Message::Append(request) => {
            let last = request.entries.last().map(openraft::entry::RaftEntry::log_id);
            let reply = raft.append_entries(request).await.ok();
            if let (Some(last), Some(true)) = (last, reply.as_ref().map(is_appended)) {
                promise(Promise::Log(terms.log_id(&last)));
            }
            reply.map(Message::Appended)
        }
        Message::Vote(request) => {
            let asked = request.vote.clone();
            let reply = raft.vote(request).await.ok();
            if reply.as_ref().is_some_and(|reply| reply.vote_granted) {
                let asked = terms.vote(&asked);
                promise(Promise::Vote { term: asked.term, candidate: asked.candidate });
            }
            reply.map(Message::Voted)
        }
        Message::PreVote(request) => raft.pre_vote(request).await.ok().map(Message::Voted),
        Message::Snapshot(vote, snapshot) => match snapshot.take() {
            Some(snapshot) => {
                let reply = raft.install_full_snapshot(vote, snapshot).await;
                reply.ok().map(Message::SnapshotTaken)
            }
            None => None,
        },
        Message::Write(request) => match raft.client_write(request).await {
            Ok(response) => Some(Message::Written(Once::new(response))),
            Err(_) => Some(Message::Refused),
        },
        Message::Transfer(request) => {
            raft.handle_transfer_leader(request).await.ok().map(Message::Transferred)
        }
        _ => None,
    };
    reply.unwrap_or(Message::Stopped)
}
