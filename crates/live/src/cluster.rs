//! Starts the processes of the cluster, watches them, and carries out the page's commands on them.

use std::cell::{Ref, RefCell};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use axum::extract::ws::WebSocket;
use serde::Serialize;
use shardscope_core::client::ClientTask;
use shardscope_core::event::EventKind;
use shardscope_core::id::NodeId;
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::operation::{Change, Operation};
use shardscope_core::traffic::{Endpoint, Traffic};
use shardscope_io::println_if_read as println;
use shardscope_server::addresses::Addresses;
use shardscope_server::admin::{
    AdminRequest, AdminResponse, RequestError, request, request_with_retry,
};
use shardscope_server::create::{CreateError, create};
use shardscope_server::node::NodeConfig;
use shardscope_server::processes::Processes;
use shardscope_server::watch::watch;
use shardscope_server::wire::cut_links;
use shardscope_sim::view::{
    AvailabilityChange, EventView, Interruption, MarkedEvent, NodeStatus, View,
};
use shardscope_sim::{Command, Options, PendingRequest, PhasePlan};
use thiserror::Error;
use tokio::task::spawn_local;
use tokio::time::sleep;

use crate::clients;
use crate::startup::prepare;
use crate::state::ClusterState;

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Maximum number of client operations per second on each node, as in the simulator. This keeps the queues as long as
/// the four phases show them, and lets one machine run all five nodes. Timers fire late, so the actual rate is about
/// 150 operations.
const NODE_CAPACITY: u32 = 180;

/// The settings of a cluster.
pub struct Settings {
    /// The program `shardscope-server`.
    pub server: PathBuf,
    /// The folder of the cluster's data and logs. It is created if it does not exist.
    pub data: PathBuf,
    /// The addresses of all processes.
    pub addresses: Addresses,
}

/// Why a cluster cannot start.
#[derive(Debug, Error)]
pub enum StartError {
    /// Its folder cannot be created.
    #[error(transparent)]
    Create(#[from] CreateError),
    /// A process cannot be started.
    #[error("cannot start the processes: {0}")]
    Start(#[from] std::io::Error),
    /// Placement does not answer.
    #[error("{0}. The logs are in {1}")]
    Placement(RequestError, PathBuf),
    /// The cluster's key range differs from the one that the page shows.
    #[error(
        "the cluster in {0} has keys outside of {1}, which the page cannot show: choose another folder \
         with `--data`, or run this one with `shardscope-server cluster`"
    )]
    OtherKeys(PathBuf, KeyRange),
}

/// Why a command of the page is refused. Nothing has changed.
#[derive(Debug, Error)]
pub enum LiveCommandError {
    /// Placement rejects the command or does not answer.
    #[error(transparent)]
    Placement(#[from] RequestError),
    /// The system reports an error.
    #[error("the operating system reports an error: {0}")]
    System(#[from] std::io::Error),
    /// The command is not possible in the current state.
    #[error("{0}")]
    InvalidState(String),
    /// Real processes do not support the command.
    #[error("Only the simulator can do that: real processes have real time and a real network")]
    SimulatorOnly,
}

/// An update for the page, in the format of the simulator's worker.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    /// Identifies this server. If it changes, the page discards what it knows.
    pub server_pid: u32,
    /// The current state of the cluster.
    pub view: View,
    /// The new events.
    pub events: Vec<EventView>,
    /// The new changes in the availability of keys.
    pub changes: Vec<AvailabilityChange>,
}

/// A running cluster. Its processes end when it is dropped.
pub struct LiveCluster {
    state: Rc<RefCell<ClusterState>>,
    processes: RefCell<Processes>,
    addresses: Addresses,
}

impl LiveCluster {
    /// Starts the processes and waits until placement answers. Clients may connect later, when all shards are ready.
    ///
    /// # Errors
    /// If the cluster cannot be started.
    pub async fn start(settings: Settings) -> Result<Rc<Self>, StartError> {
        let Settings { server, data, addresses } = settings;
        let defaults = Options::default();
        let keys = KeyRange::inclusive(defaults.first_key, defaults.last_key);
        if !data.exists() {
            create(&data, 1, defaults.voters, keys).await?;
        }
        let mut processes = Processes::new(server, data.canonicalize()?, addresses.clone());
        processes.set_node_config(NodeConfig {
            capacity: NODE_CAPACITY,
            breakable: true,
            ..NodeConfig::default()
        });
        let state = Rc::new(RefCell::new(ClusterState::new(addresses.node_count(), keys)));
        let all: Vec<Endpoint> = addresses.all().map(|(process, _)| process).collect();
        let cluster = Rc::new(Self { state, processes: RefCell::new(processes), addresses });
        for process in all {
            cluster.start_process(process)?;
            spawn_local(Rc::clone(&cluster).watch_process(process));
        }
        let response = request_with_retry(&cluster.addresses, AdminRequest::Status).await;
        let response = response.map_err(|e| StartError::Placement(e, data.clone()))?;
        if let AdminResponse::Status(status) = response {
            let is_outside = |range: &KeyRange| range.start < keys.start || range.end > keys.end;
            if status.shards.iter().any(|l| is_outside(&l.descriptor.range)) {
                return Err(StartError::OtherKeys(data, keys));
            }
        }
        let started = Rc::clone(&cluster);
        spawn_local(async move { prepare(&started.state, &started.addresses).await });
        Ok(cluster)
    }

    /// Connects the clients behind `socket` to the cluster until their page is closed.
    pub(crate) async fn serve_clients(&self, socket: WebSocket) {
        clients::serve(&self.state, &self.addresses, socket).await;
    }

    /// Reports processes that exit, and keeps the cluster's state up to date. Runs forever.
    pub async fn supervise(&self) -> Infallible {
        loop {
            let exited = self.processes.borrow_mut().take_exited();
            for (process, status) in exited {
                let log = self.processes.borrow().log_file(process);
                println!("{process} has exited ({status}); its log is {}", log.display());
                self.record_crash(process);
            }
            self.state.borrow_mut().refresh();
            sleep(POLL_INTERVAL).await;
        }
    }

    /// The process id of a running process.
    #[must_use]
    pub fn pid(&self, process: Endpoint) -> Option<u32> {
        self.processes.borrow().pid(process)
    }

    /// The state of the cluster, with the events after number `last_event` and the availability changes after number
    /// `last_change`.
    #[must_use]
    pub fn report(&self, last_event: u64, last_change: u64) -> Report {
        let state = self.state.borrow();
        Report {
            server_pid: std::process::id(),
            view: state.view(),
            events: state.events_since(last_event).into_iter().map(|mark| mark.event).collect(),
            changes: state.changes_since(last_change.saturating_add(1)),
        }
    }

    pub(crate) fn pending_requests(&self) -> Vec<PendingRequest> {
        self.state.borrow().pending_requests()
    }

    /// The major events after number `seq`.
    pub(crate) fn marked_events_since(&self, seq: u64) -> Vec<MarkedEvent> {
        self.state.borrow().events_since(seq)
    }

    /// The outages so far, and the inferred interruptions that these do not cover.
    #[must_use]
    pub fn interruptions(&self) -> Vec<Interruption> {
        self.state.borrow().interruptions()
    }

    /// Carries out a command.
    ///
    /// # Errors
    /// If the command is refused. Nothing has changed then.
    pub async fn submit(self: &Rc<Self>, command: Command) -> Result<(), LiveCommandError> {
        match command {
            Command::NextPhase => self.start_next_phase().await,
            Command::Crash { node } => self.crash(Endpoint::Node(node)),
            Command::CrashPlacement => self.crash(Endpoint::Placement),
            Command::Restart { node } => Ok(self.start_process(Endpoint::Node(node))?),
            Command::RestartPlacement => {
                self.start_process(Endpoint::Placement)?;
                self.state.borrow_mut().record(EventKind::PlacementRestarted {});
                Ok(())
            }
            Command::Pause { node } => self.pause(node),
            Command::Resume { node } => self.resume(node),
            Command::Isolate { node } => {
                let all = self.addresses.all().map(|(process, _)| process);
                let others: Vec<NodeId> =
                    all.filter_map(node_id).filter(|other| *other != node).collect();
                let links = others.iter().flat_map(|other| [(node, *other), (*other, node)]);
                self.cut(links.collect())
            }
            Command::Cut(traffic) if traffic == Traffic::between(traffic.from, traffic.to) => {
                self.cut(vec![(traffic.from, traffic.to)])
            }
            Command::HealLink(traffic) => {
                self.heal(|link| link == (traffic.from, traffic.to));
                Ok(())
            }
            Command::HealNode { node } => {
                self.heal(|(from, to)| from == node || to == node);
                Ok(())
            }
            Command::Heal => {
                self.heal(|_| true);
                Ok(())
            }
            Command::Split { key, .. } => self.request(AdminRequest::Split { key }).await,
            Command::Merge { shard, with } => {
                self.request(AdminRequest::Merge { shard, with }).await
            }
            Command::TransferLeader { shard, node } => {
                self.request(AdminRequest::Transfer { shard, node }).await
            }
            Command::Move { shard, voters, learners } => {
                let allows_fewer_voters = false;
                self.request(AdminRequest::Move { shard, voters, learners, allows_fewer_voters })
                    .await
            }
            Command::Write { key, value } => {
                self.execute(key, Operation::Write(Change::Put { value }))
            }
            Command::Delete { key } => self.execute(key, Operation::Write(Change::Delete)),
            Command::Read { key } => self.execute(key, Operation::Read),
            _ => Err(LiveCommandError::SimulatorOnly),
        }
    }

    async fn request(&self, admin_request: AdminRequest) -> Result<(), LiveCommandError> {
        Ok(request(&self.addresses, admin_request).await.map(drop)?)
    }

    async fn start_next_phase(&self) -> Result<(), LiveCommandError> {
        let phase = {
            let mut state = self.state.borrow_mut();
            if let Some(phase) = state.phases.current() {
                return Err(LiveCommandError::InvalidState(format!(
                    "phase {phase} is still running: wait until it is complete"
                )));
            }
            let phase = state.phases.progress.completed + 1;
            if !state.phases.can_continue || !(2..=4).contains(&phase) {
                return Err(LiveCommandError::InvalidState("there is no next phase".into()));
            }
            state.start_phase(phase);
            phase
        };
        let shard = PhasePlan::CHILD;
        let (first, newcomers) = (PhasePlan::INITIAL_NODES.to_vec(), PhasePlan::NEW_NODES.to_vec());
        // The story ends with two voters.
        let move_to = |voters, learners| AdminRequest::Move {
            shard,
            voters,
            learners,
            allows_fewer_voters: true,
        };
        let change = match phase {
            2 => AdminRequest::Split { key: self.state.borrow().phases.plan.split_key() },
            3 => move_to(first, newcomers),
            _ => move_to(newcomers, Vec::new()),
        };
        let result = self.request(change).await;
        if result.is_err() {
            self.state.borrow_mut().phases.progress.running = None;
        }
        result
    }

    /// Gives an operation to a client of the page.
    fn execute(&self, key: Key, operation: Operation) -> Result<(), LiveCommandError> {
        let state = self.state.borrow();
        let keys = state.phases.plan.space;
        if !keys.contains(key) {
            return Err(LiveCommandError::InvalidState(format!("choose a key from {keys}")));
        }
        let no_clients = || {
            LiveCommandError::InvalidState("the clients are not connected yet: try again".into())
        };
        state.clients.as_ref().ok_or_else(no_clients)?.submit(ClientTask::exactly(key, operation));
        Ok(())
    }

    fn crash(&self, process: Endpoint) -> Result<(), LiveCommandError> {
        if self.pid(process).is_none() {
            return Err(LiveCommandError::InvalidState(format!("{process} is already down")));
        }
        self.processes.borrow_mut().kill(process);
        self.record_crash(process);
        Ok(())
    }

    fn record_crash(&self, process: Endpoint) {
        let mut state = self.state.borrow_mut();
        state.set_status(process, NodeStatus::Down);
        state.record(match process {
            Endpoint::Node(node) => EventKind::NodeCrashed { node, unflushed: 0 },
            _ => EventKind::PlacementCrashed { unflushed: 0 },
        });
        state.refresh();
    }

    fn start_process(self: &Rc<Self>, process: Endpoint) -> std::io::Result<()> {
        self.processes.borrow_mut().start(process)?;
        self.state.borrow_mut().set_status(process, NodeStatus::Up);
        // The new process does not know which links are cut.
        node_id(process).into_iter().for_each(|node| self.send_cuts(node));
        Ok(())
    }

    /// Cuts links. Each pair is a sender and a receiver.
    fn cut(self: &Rc<Self>, links: Vec<(NodeId, NodeId)>) -> Result<(), LiveCommandError> {
        if !self.state.borrow_mut().cut(&links) {
            return Err(LiveCommandError::InvalidState("this is already cut".into()));
        }
        links.into_iter().for_each(|(from, _)| self.send_cuts(from));
        Ok(())
    }

    fn heal(self: &Rc<Self>, selected: impl Fn((NodeId, NodeId)) -> bool) {
        let healed = self.state.borrow_mut().heal(selected);
        healed.into_iter().for_each(|(from, _)| self.send_cuts(from));
    }

    /// Tells a node which of its links are cut. Retries while the node is paused or starting, and repeats if links
    /// change meanwhile.
    fn send_cuts(self: &Rc<Self>, node: NodeId) {
        let cluster = Rc::clone(self);
        spawn_local(async move {
            let Some(address) = cluster.addresses.node(node).cloned() else { return };
            let is_down = || cluster.state.borrow().status(node) == Some(NodeStatus::Down);
            let mut sent = BTreeSet::new();
            loop {
                let current = cluster.state.borrow().cut_off_from(node);
                if is_down() || sent == current {
                    return;
                }
                match cut_links(&address, &cluster.addresses.secret, current.clone()).await {
                    Ok(()) => sent = current,
                    Err(_) => sleep(POLL_INTERVAL).await,
                }
            }
        });
    }

    fn pause(&self, node: NodeId) -> Result<(), LiveCommandError> {
        self.running(node)?.freeze(Endpoint::Node(node))?;
        self.record_status(node, NodeStatus::Paused, EventKind::NodePaused { node });
        Ok(())
    }

    fn resume(&self, node: NodeId) -> Result<(), LiveCommandError> {
        self.running(node)?.resume(Endpoint::Node(node))?;
        self.record_status(node, NodeStatus::Up, EventKind::NodeResumed { node });
        Ok(())
    }

    /// The processes, or an error if `node` is not running.
    fn running(&self, node: NodeId) -> Result<Ref<'_, Processes>, LiveCommandError> {
        let processes = self.processes.borrow();
        if processes.pid(Endpoint::Node(node)).is_none() {
            return Err(LiveCommandError::InvalidState(format!(
                "{node} is down: restart it first"
            )));
        }
        Ok(processes)
    }

    fn record_status(&self, node: NodeId, status: NodeStatus, event: EventKind) {
        let mut state = self.state.borrow_mut();
        state.set_status(Endpoint::Node(node), status);
        state.record(event);
        state.refresh();
    }

    /// Receives the events and the status of a process forever. Reconnects after the process was down or frozen.
    async fn watch_process(self: Rc<Self>, process: Endpoint) {
        let address = self.addresses.all().find(|(other, _)| *other == process);
        let Some(address) = address.map(|(_, address)| address.clone()) else { return };
        loop {
            let cursor = self.state.borrow().cursor(process);
            let on_update = |update| self.state.borrow_mut().update(process, update);
            drop(watch(&address, &self.addresses.secret, cursor, on_update).await);
            sleep(POLL_INTERVAL).await;
        }
    }
}

fn node_id(process: Endpoint) -> Option<NodeId> {
    match process {
        Endpoint::Node(id) => Some(id),
        _ => None,
    }
}
