//! The reported state of all processes, and the page's view of it.
//!
//! Events are ordered and timed by their arrival here, because the clocks of the processes differ.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use shardscope_core::client::ClientStatus;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{ClientId, NodeId, ReplicaAddress, ShardId};
use shardscope_core::key::{Descriptor, KeyRange};
use shardscope_core::majority::is_majority;
use shardscope_core::node::status::{self, NodeReport};
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::runtime::Time;
use shardscope_core::trace::Trace;
use shardscope_core::traffic::{Endpoint, MessageKind, Traffic};
use shardscope_server::node::ELECTION_TIMEOUT_MS;
use shardscope_server::watch::{ProcessStatus, WatchCursor, WatchUpdate};
use shardscope_server::wire::SentTotals;
use shardscope_sim::view::{
    AvailabilityChange, Interruption, LinkView, MarkedEvent, NodeStatus, NodeView, PhaseCostView,
    ReplicaView, TrafficView, View,
};
use shardscope_sim::{
    ClusterHistory, ClusterSnapshot, ObservedReplica, PendingRequest, PhasePlan, PlacementMismatch,
};

use crate::history_checker::HistoryChecker;
use crate::page_clients::PageClients;
use crate::phases::Phases;

/// How long a destroyed replica stays visible.
const TOMBSTONE_VISIBLE: Duration = Duration::from_secs(1);

/// Maximum number of events in one update of the page.
const EVENTS_MAX: usize = 2_000;

/// The state of the cluster, as its processes have reported it.
pub(crate) struct ClusterState {
    started: Instant,
    trace: Trace,
    history: ClusterHistory,
    pub(crate) phases: Phases,
    pub(crate) history_checker: HistoryChecker,
    /// The clients of the connected page.
    pub(crate) clients: Option<PageClients>,
    pub(crate) accepts_clients: bool,
    /// Whether the clients have written every key since this process started.
    pub(crate) all_keys_written: bool,
    nodes: Vec<NodeState>,
    placement: PlacementState,
    destroyed: VecDeque<(Time, ReplicaAddress)>,
    /// What each run of a process and each page's clients have sent.
    sent: BTreeMap<u64, SentTotals>,
    /// The cut links: sender and receiver.
    cut: BTreeSet<(NodeId, NodeId)>,
}

/// A node's state, as last reported.
struct NodeState {
    id: NodeId,
    status: NodeStatus,
    starts: u32,
    cursor: WatchCursor,
    report: NodeReport,
}

/// Placement's state, as last reported.
#[derive(Default)]
struct PlacementState {
    is_up: bool,
    cursor: WatchCursor,
    note: String,
    unsettled: Vec<ShardId>,
}

impl ClusterState {
    /// The state of a cluster with `nodes` nodes, before any of its processes has started.
    pub(crate) fn new(nodes: u16, keys: KeyRange) -> Self {
        let node = |id| NodeState {
            id: NodeId(id),
            status: NodeStatus::Down,
            starts: 0,
            cursor: WatchCursor::default(),
            report: NodeReport::default(),
        };
        Self {
            started: Instant::now(),
            trace: Trace::observed(),
            history: ClusterHistory::new(keys, false),
            phases: Phases::new(PhasePlan { space: keys }),
            history_checker: HistoryChecker::default(),
            clients: None,
            accepts_clients: false,
            all_keys_written: false,
            nodes: (1..=nodes).map(node).collect(),
            placement: PlacementState::default(),
            destroyed: VecDeque::new(),
            sent: BTreeMap::new(),
            cut: BTreeSet::new(),
        }
    }

    pub(crate) fn now(&self) -> Time {
        Time::ZERO + self.started.elapsed()
    }

    /// Records an event that has just happened.
    pub(crate) fn record(&mut self, kind: EventKind) {
        match kind {
            EventKind::ReplicaDestroyed { node, shard, replica, .. } => {
                self.destroyed.push_back((self.now(), ReplicaAddress { node, shard, replica }));
            }
            EventKind::NodeStarted { node, .. } => {
                if let Some(node) = self.node_mut(node) {
                    node.starts += 1;
                }
            }
            _ => {}
        }
        self.trace.set_time(self.now());
        self.trace.record(kind);
        let (history, phases) = (&mut self.history, &mut self.phases);
        self.trace.observe(|event| {
            history.note(event);
            phases.captions.note(event, phases.latest());
        });
    }

    /// Records an event of a client.
    pub(crate) fn note_client(&mut self, event: &Event) {
        let time = self.now();
        self.history_checker.note_client(Event { time, ..event.clone() });
        let displayed_id = |id| self.clients.as_ref()?.displayed_id(id);
        if let Some(kind) = with_displayed_client(event.kind.clone(), displayed_id) {
            self.record(kind);
        }
    }

    /// Stores the reported state of the clients.
    pub(crate) fn update_clients(&mut self, statuses: Vec<ClientStatus>) {
        if let Some(clients) = &mut self.clients {
            clients.update(statuses);
            self.all_keys_written |= clients.queued() == Some(0);
        }
    }

    /// Removes the clients of a closed page, and keeps the count of what they have sent.
    pub(crate) fn remove_clients(&mut self) {
        self.history.abandon_operations(self.now());
        if let Some(clients) = self.clients.take() {
            self.sent.insert(clients.worker_run(), clients.sent());
        }
    }

    /// The position from which to watch a process.
    pub(crate) fn cursor(&self, process: Endpoint) -> WatchCursor {
        match process {
            Endpoint::Node(id) => self.nodes.iter().find(|n| n.id == id).map(|n| n.cursor),
            _ => Some(self.placement.cursor),
        }
        .unwrap_or_default()
    }

    /// Applies an update from a process. Late updates from a process that is down are ignored.
    pub(crate) fn update(&mut self, process: Endpoint, update: WatchUpdate) {
        let events = update.events();
        match (process, update.status) {
            (Endpoint::Node(id), ProcessStatus::Node(report)) => {
                let Some(node) = self.node_mut(id) else { return };
                if node.status == NodeStatus::Down {
                    return;
                }
                (node.cursor, node.report) = (update.cursor, report);
            }
            (_, ProcessStatus::Placement { note, unsettled }) => {
                if !self.placement.is_up {
                    return;
                }
                let cursor = update.cursor;
                self.placement = PlacementState { is_up: true, cursor, note, unsettled };
            }
            _ => return,
        }
        self.sent.insert(update.cursor.process_run, update.sent);
        for event in events {
            self.history_checker.note_node(&event.kind);
            self.record(event.kind);
        }
        self.history.invalidate();
        self.refresh();
    }

    /// Marks links as cut. Returns whether any of them was intact.
    pub(crate) fn cut(&mut self, links: &[(NodeId, NodeId)]) -> bool {
        let new: Vec<_> = links.iter().filter(|link| self.cut.insert(**link)).collect();
        for (from, to) in &new {
            self.record(EventKind::LinkCut { traffic: Traffic::between(*from, *to) });
        }
        !new.is_empty()
    }

    /// Marks the selected links as healed. Returns those that were cut.
    pub(crate) fn heal(
        &mut self,
        selected: impl Fn((NodeId, NodeId)) -> bool,
    ) -> Vec<(NodeId, NodeId)> {
        let healed: Vec<_> = self.cut.iter().copied().filter(|link| selected(*link)).collect();
        self.cut.retain(|link| !healed.contains(link));
        for (from, to) in &healed {
            self.record(EventKind::LinkHealed { traffic: Traffic::between(*from, *to) });
        }
        healed
    }

    /// The endpoints that a node cannot send to.
    pub(crate) fn cut_off_from(&self, node: NodeId) -> BTreeSet<Endpoint> {
        let links = self.cut.iter().filter(|(from, _)| *from == node);
        links.map(|(_, to)| Endpoint::Node(*to)).collect()
    }

    /// Records that a process is up, paused or down.
    pub(crate) fn set_status(&mut self, process: Endpoint, status: NodeStatus) {
        let Endpoint::Node(id) = process else {
            self.placement.is_up = status == NodeStatus::Up;
            return;
        };
        if let Some(node) = self.node_mut(id) {
            node.status = status;
        }
    }

    pub(crate) fn status(&self, node: NodeId) -> Option<NodeStatus> {
        self.nodes.iter().find(|n| n.id == node).map(|n| n.status)
    }

    fn node_mut(&mut self, id: NodeId) -> Option<&mut NodeState> {
        self.nodes.iter_mut().find(|node| node.id == id)
    }

    /// Updates what depends on the time: the history checker, the availability of keys, and whether the running phase
    /// is complete.
    pub(crate) fn refresh(&mut self) {
        let now = self.now();
        self.history_checker.check(now);
        let nodes = &self.nodes;
        self.history.update(now, |node, shard| served_range(nodes, node, shard));
        let Some((phase, start)) = self.phases.progress.running else { return };
        match self.waiting_for(phase) {
            Some(reason) => self.phases.waiting_for = reason,
            None => {
                let end = self.meters();
                self.phases.progress.complete(start, end, &self.history, PhaseCostView::default());
                self.phases.waiting_for.clear();
                self.record(EventKind::PhaseCompleted { phase });
            }
        }
    }

    /// Starts a phase, and resets the measurements of its cost.
    pub(crate) fn start_phase(&mut self, phase: u8) {
        self.history.forget_gaps();
        self.phases.progress.running = Some((phase, self.meters()));
        self.record(EventKind::PhaseStarted { phase });
    }

    /// The time, and the messages and bytes that were sent so far.
    fn meters(&self) -> (Time, u64, u64) {
        self.sent()
            .values()
            .fold((self.now(), 0, 0), |sum, one| (sum.0, sum.1 + one.0, sum.2 + one.1))
    }

    /// What all processes and clients have sent.
    fn sent(&self) -> SentTotals {
        let mut totals = SentTotals::new();
        let clients = self.clients.as_ref().map(PageClients::sent);
        for (kind, (messages, bytes)) in self.sent.values().chain(&clients).flatten() {
            let sum = totals.entry(*kind).or_default();
            *sum = (sum.0 + messages, sum.1 + bytes);
        }
        totals
    }

    /// Why a phase is not complete, for the user; `None` if it is.
    fn waiting_for(&self, phase: u8) -> Option<String> {
        if let Some(node) = self.nodes.iter().find(|n| n.status != NodeStatus::Up) {
            return Some(format!("{} is not up", node.id));
        }
        if !self.all_keys_written {
            let queued = self.clients.as_ref().and_then(PageClients::queued);
            return Some(queued.map_or("the clients are not connected yet".into(), |queued| {
                format!("{queued} keys are still to be written")
            }));
        }
        if let Some(shard) = self.placement.unsettled.first() {
            let changing = || format!("placement is still changing {shard}");
            return Some(self.misplaced(phase).map_or_else(changing, |it| it.to_string()));
        }
        self.misplaced(phase).map(|misplaced| misplaced.to_string()).or_else(|| {
            let unwritable = self.history.unwritable();
            unwritable.map(|it| format!("keys {}–{} cannot be written yet", it.start, it.last()))
        })
    }

    /// The first replica that is not where a phase should leave it.
    pub(crate) fn misplaced(&self, phase: u8) -> Option<PlacementMismatch> {
        let held: Vec<ObservedReplica<'_>> = self.replicas().map(Into::into).collect();
        self.phases.plan.first_mismatch(phase, &held)
    }

    /// Whether the cluster is ready: placement is up and idle, every node has reported its state, every replica has a
    /// leader, and every key can be written.
    pub(crate) fn is_settled(&self) -> bool {
        let placement = &self.placement;
        let has_leader = |r: &ReplicaStatus| r.raft.as_ref().is_some_and(|s| s.leader.is_some());
        let mut up = self.nodes.iter().filter(|n| n.status == NodeStatus::Up);
        up.all(|n| n.cursor != WatchCursor::default() && n.report.replicas.iter().all(has_leader))
            && placement.is_up
            && placement.cursor != WatchCursor::default()
            && placement.unsettled.is_empty()
            && self.history.unwritable().is_none()
    }

    pub(crate) fn leader(&self, shard: ShardId) -> Option<NodeId> {
        let replicas = self.replicas().map(|r| (r.address, r.raft.as_ref()));
        status::leader(replicas, shard, |node| self.status(node) == Some(NodeStatus::Up))
    }

    /// The replicas on all nodes that are not down.
    fn replicas(&self) -> impl Iterator<Item = &ReplicaStatus> {
        let live = self.nodes.iter().filter(|n| n.status != NodeStatus::Down);
        live.flat_map(|n| &n.report.replicas)
    }

    /// The events after number `seq` that the page lists.
    pub(crate) fn events_since(&self, seq: u64) -> Vec<MarkedEvent> {
        self.trace.major_since(seq, EVENTS_MAX).iter().map(MarkedEvent::from).collect()
    }

    /// The outages so far, and the inferred interruptions that these do not cover.
    pub(crate) fn interruptions(&self) -> Vec<Interruption> {
        self.history.interruptions(self.now())
    }

    /// The changes in the availability of keys, starting at number `from`.
    pub(crate) fn changes_since(&self, from: u64) -> Vec<AvailabilityChange> {
        self.history.availability_since(from)
    }

    /// The view that the page draws.
    pub(crate) fn view(&self) -> View {
        let now = self.now();
        let down = self.nodes.iter().filter(|n| n.status == NodeStatus::Down);
        let is_visible = |at: &Time| now.since(*at) < TOMBSTONE_VISIBLE;
        let destroyed = self.destroyed.iter().rev().take_while(|(at, _)| is_visible(at));
        let descriptors = self.nodes.iter().flat_map(|n| &n.report.replicas);
        let snapshot = ClusterSnapshot {
            time: now,
            steps: self.trace.seq(),
            event_seq: self.trace.seq(),
            digest: String::new(),
            seed: String::new(),
            key_space: self.phases.plan.space,
            election_timeout_ms: ELECTION_TIMEOUT_MS,
            nodes: self.nodes.iter().map(|node| self.node_view(node)).collect(),
            shards: status::shards(descriptors.filter_map(|r| r.descriptor.clone())),
            replicas: self.replicas().cloned().collect(),
            asleep: down.flat_map(|n| &n.report.replicas).map(ReplicaView::asleep).collect(),
            destroyed: destroyed.map(|(_, address)| *address).collect(),
            logs: self.nodes.iter().flat_map(|n| n.report.logs.clone()).collect(),
            messages: Vec::new(),
            messages_total: 0,
            links: self.cut.iter().map(link_view).collect(),
            clients: self.clients.as_ref().map(PageClients::snapshots).unwrap_or_default(),
            placement_note: self.placement.note.clone(),
            placement_down: !self.placement.is_up,
            proposals: Vec::new(),
            traffic: self.sent().into_iter().map(traffic_view).collect(),
        };
        self.history.view(
            snapshot,
            self.phases.narration(&self.history, now),
            self.history_checker.result(),
        )
    }

    pub(crate) fn pending_requests(&self) -> Vec<PendingRequest> {
        let clients = self.clients.iter().flat_map(PageClients::snapshots);
        clients.filter_map(|it| PendingRequest::of(it.id, &it.client.activity)).collect()
    }

    /// A node for the page. Faults that only the simulator supports are absent.
    fn node_view(&self, node: &NodeState) -> NodeView {
        let NodeState { id, status, starts, report, .. } = node;
        let is_running = *status != NodeStatus::Down;
        let mut others = self.nodes.iter().map(|n| n.id).filter(|other| other != id);
        let is_cut = |other| self.cut.contains(&(*id, other)) && self.cut.contains(&(other, *id));
        NodeView {
            isolated: others.all(is_cut),
            ops_per_second: if is_running { report.operations_per_second } else { 0 },
            queued: if is_running { report.queued } else { 0 },
            ..NodeView::new(*id, *status, *starts)
        }
    }
}

/// The range of `shard` if `node` leads it and can serve it: a quorum of its voters is up and has acknowledged the
/// leader within the lease.
fn served_range(nodes: &[NodeState], node: NodeId, shard: ShardId) -> Option<KeyRange> {
    let is_up = |id: NodeId| nodes.iter().any(|n| n.id == id && n.status == NodeStatus::Up);
    let home = nodes.iter().find(|n| n.id == node).filter(|_| is_up(node))?;
    let leader = home.report.replicas.iter().find(|r| r.address.shard == shard)?;
    let Descriptor { range, members, .. } = leader.descriptor.as_ref()?;
    let (mut voters, mut up) = (0, 0);
    for member in members.iter().filter(|m| m.voter) {
        voters += 1;
        up += usize::from(is_up(member.node));
    }
    let lease = Duration::from_millis(ELECTION_TIMEOUT_MS.1);
    let leads = leader.raft.as_ref().is_some_and(|status| status.role == Role::Leader);
    let has_lease =
        voters == 1 || leader.is_asleep || leader.since_quorum_ack.is_some_and(|ago| ago < lease);
    (leads && has_lease && is_majority(up, voters)).then_some(*range)
}

fn traffic_view((kind, (messages, bytes)): (MessageKind, (u64, u64))) -> TrafficView {
    TrafficView { kind, messages, bytes }
}

fn link_view((from, to): &(NodeId, NodeId)) -> LinkView {
    LinkView { from: from.0, to: to.0, cut: true, ..LinkView::default() }
}

/// Replaces the client id in an event by the one that the page shows. Returns `None` if the page does not show the
/// client.
fn with_displayed_client(
    mut kind: EventKind,
    displayed_id: impl Fn(ClientId) -> Option<ClientId>,
) -> Option<EventKind> {
    match &mut kind {
        EventKind::Invoked { client, .. }
        | EventKind::Scanned { client, .. }
        | EventKind::Completed { client, .. }
        | EventKind::RouteRepaired { client, .. } => *client = displayed_id(*client)?,
        _ => {}
    }
    Some(kind)
}
