//! The recorded cluster at a moment, as its last records describe it.

use std::collections::BTreeMap;

use openraft_recorder::{Content, RaftState, State};
use shardscope_engine::group::{ALL, GroupReplica, GroupState, Load};
use shardscope_engine::view::{
    EventView, Fault, IncidentView, LinkView, LogEntryKind, LogEntryView, LogView, MessageView,
    NodeStatus, NodeView, ProgressView, ReplicaView, RoleView, SafetyView, View, ViolationView,
};
use shardscope_runtime::event::{DropReason, EntryKind, EventKind, Role};
use shardscope_runtime::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use shardscope_runtime::key::Epoch;
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::{Endpoint, MessageKind, Traffic};

use crate::analysis::Analysis;
use crate::observe::Seen;
use crate::sources::RecordedNode;
use crate::timeline::{Fact, Flight, Timeline};
use crate::wording::describe_members;

const GROUP: ShardId = ShardId::GROUP;
/// A reply that was sent later than this after its request had arrived is a step of its own.
const AT_ONCE_NS: u64 = 5_000_000;
/// A vote that arrives so shortly before an election is won has decided it.
const DECIDED_WITHIN_NS: u64 = 50_000_000;
const SECOND_NS: u64 = 1_000_000_000;
/// The properties that recordings can prove wrong.
const PROPERTIES: u32 = 2;

/// What happens at one moment.
pub(crate) enum Step {
    /// The fault with this position begins or ends.
    Fault {
        at: usize,
        is_over: bool,
    },
    /// The observation with this position is a violation or an error.
    Alarm(usize),
    /// What a node has recorded, by its position.
    Fact(usize),
    /// A request is sent, arrives, and is answered late; its answer arrives, or is missing.
    Sent(usize),
    Arrived(usize),
    Answered(usize),
    Ended(usize),
    /// An outage begins or ends.
    Writable,
}

/// A node.
struct Node {
    id: NodeId,
    name: String,
    status: NodeStatus,
    starts: u32,
    role: Option<Role>,
    term: u64,
    leader: Option<NodeId>,
    last: u64,
    /// The last entry according to its previous state; `None` before the first one of a process.
    reported_last: Option<u64>,
    committed: u64,
    applied: u64,
    snapshot: u64,
    purged: u64,
    /// The terms of its last entries.
    entries: BTreeMap<u64, u64>,
    votes: Vec<u16>,
    /// For a leader: what others have confirmed.
    matched: BTreeMap<NodeId, u64>,
    /// What it had applied at the times of its states in the last second.
    progress: Vec<(u64, u64)>,
}

/// All nodes, links and messages.
pub(crate) struct Cluster<'a> {
    analysis: &'a Analysis,
    timeline: &'a Timeline<'a>,
    faults: &'a [IncidentView],
    trace: Trace,
    now: u64,
    nodes: Vec<Node>,
    /// The positions of the faults that last.
    lasting: Vec<usize>,
    in_flight: BTreeMap<u64, MessageView>,
    violation: Option<ViolationView>,
    /// A node that has become the leader in this step.
    pub(crate) new_leader: Option<NodeId>,
}

/// When a request has arrived: its effect was recorded, or its answer came back.
pub(crate) fn arrival(flight: &Flight) -> Option<u64> {
    let done = flight.done_in_time().map(|at| at.max(flight.sent));
    done.or(flight.answered().map(|ended| flight.sent.midpoint(ended)))
}

/// When a request was answered, if that was long after its arrival.
pub(crate) fn late_answer(flight: &Flight) -> Option<u64> {
    let at = flight.answered()?.saturating_sub(AT_ONCE_NS / 10);
    (at > arrival(flight)? + AT_ONCE_NS).then_some(at)
}

impl<'a> Cluster<'a> {
    pub(crate) fn new(
        analysis: &'a Analysis,
        timeline: &'a Timeline<'a>,
        faults: &'a [IncidentView],
        trace: Trace,
    ) -> Self {
        let node = |RecordedNode { number, name, is_recorded, .. }: &RecordedNode| {
            Node::new(
                *number,
                if *is_recorded { name.clone() } else { format!("{name}, no recording") },
            )
        };
        Self {
            analysis,
            timeline,
            faults,
            trace,
            now: 0,
            nodes: analysis.nodes.iter().map(node).collect(),
            lasting: Vec::new(),
            in_flight: BTreeMap::new(),
            violation: None,
            new_leader: None,
        }
    }

    fn node(&mut self, id: NodeId) -> Option<&mut Node> {
        self.nodes.iter_mut().find(|node| node.id == id)
    }

    /// The node that leads in the highest term, if it runs.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        let leads = |node: &&Node| node.role == Some(Role::Leader) && node.status == NodeStatus::Up;
        let newest = self.nodes.iter().filter(leads).max_by_key(|node| node.term);
        newest.map(|node| node.id)
    }

    /// Whether a node leads, and there is no outage.
    pub(crate) fn serves_writes(&self, node: NodeId, at: u64) -> bool {
        let is_leader = |one: &Node| {
            one.id == node && one.role == Some(Role::Leader) && one.status == NodeStatus::Up
        };
        self.nodes.iter().any(is_leader)
            && !self.analysis.outages.iter().any(|outage| outage.period.has(at))
    }

    pub(crate) fn take(&mut self, at: u64, step: &Step) {
        let facts = self.timeline;
        self.now = at;
        match step {
            Step::Fault { at, is_over } => self.change_fault(*at, *is_over),
            Step::Alarm(i) => self.raise_alarm(at, *i),
            Step::Fact(i) => self.learn(at, &facts.facts[*i]),
            Step::Sent(i) => self.send(*i, false, at),
            Step::Arrived(i) => {
                self.deliver(*i, false);
                let flight = &facts.flights[*i];
                if flight.answered().is_some() && late_answer(flight).is_none() {
                    self.send(*i, true, at);
                }
            }
            Step::Answered(i) => self.send(*i, true, at),
            Step::Ended(i) => self.end(at, *i),
            Step::Writable => {}
        }
    }

    /// Records the event that marks the start or the end of a fault.
    fn change_fault(&mut self, at: usize, is_over: bool) {
        self.lasting.retain(|other| *other != at);
        self.lasting.extend((!is_over).then_some(at));
        let link = |(from, to): (u16, u16)| {
            let traffic = Traffic::between(NodeId(from), NodeId(to));
            if is_over { EventKind::LinkHealed { traffic } } else { EventKind::LinkCut { traffic } }
        };
        let fault = &self.faults[at].fault;
        let node = NodeId(fault.node().unwrap_or_default());
        let (event, status) = match (fault, is_over) {
            (Fault::Crash { .. }, false) => {
                (EventKind::ProcessEnded { node, may_be_frozen: true }, Some(NodeStatus::Down))
            }
            (Fault::Crash { .. }, true) => {
                (EventKind::ProcessStarted { node }, Some(NodeStatus::Up))
            }
            (Fault::Pause { .. }, false) => {
                (EventKind::NodePaused { node }, Some(NodeStatus::Paused))
            }
            (Fault::Pause { .. }, true) => (EventKind::NodeResumed { node }, Some(NodeStatus::Up)),
            (Fault::Disk { .. } | Fault::Apply { .. }, false) => {
                (EventKind::StoreStuck { node }, None)
            }
            (Fault::Disk { .. } | Fault::Apply { .. }, true) => {
                (EventKind::StoreReleased { node }, None)
            }
            (Fault::SlowLink { from, to }, _) => (link((*from, *to)), None),
            _ => match self.links_of(fault).first() {
                Some(first) => (link(*first), None),
                None => return,
            },
        };
        if let Some((node, status)) = self.node(node).zip(status) {
            node.status = status;
            node.role = node.role.filter(|_| status != NodeStatus::Down);
        }
        self.trace.record(event);
    }

    /// The links over which a fault lets nothing pass.
    fn links_of(&self, fault: &Fault) -> Vec<(u16, u16)> {
        match *fault {
            Fault::Links { ref links } => links.clone(),
            Fault::Isolation { node } => {
                let others = self.timeline.voters(self.now).iter().filter(|other| other.0 != node);
                others.flat_map(|other| [(node, other.0), (other.0, node)]).collect()
            }
            _ => Vec::new(),
        }
    }

    fn raise_alarm(&mut self, at: u64, position: usize) {
        let alarm = &self.analysis.observations[position];
        let text = self.analysis.evidence(alarm);
        self.note(text.clone());
        let name = match alarm.seen {
            Seen::Error { .. } => return,
            Seen::DifferentEntry { .. } => "equal entries",
            _ => "durable logs",
        };
        let event = EventView {
            seq: self.trace.seq(),
            time_ns: at,
            name: "noted".into(),
            text: text.clone(),
            major: true,
            node: Some(alarm.node.0),
            shard: None,
        };
        self.violation.get_or_insert(ViolationView {
            id: "Raft".into(),
            name: name.into(),
            text,
            event,
        });
    }

    fn note(&self, text: String) {
        self.trace.record(EventKind::Noted { text });
    }

    fn learn(&mut self, at: u64, fact: &Fact<'_>) {
        let id = fact.node;
        let Some(node) = self.node(id) else { return };
        match fact.content {
            // What others have told of it stays.
            Content::Started if node.starts == 0 => {
                node.starts = 1;
                self.trace.record(EventKind::ProcessStarted { node: id });
            }
            Content::Started => {
                // What was on its disk is still there.
                let fresh = Node::new(id, node.name.clone());
                let before = std::mem::replace(node, fresh);
                let Node { entries, purged, snapshot, last, term, .. } = before;
                (node.entries, node.purged, node.snapshot) = (entries, purged, snapshot);
                (node.last, node.term) = (last, term);
                // It is down until its raft runs.
                (node.status, node.starts) = (before.status, before.starts + 1);
            }
            Content::State(raft) => {
                if node.starts == 0 {
                    // The beginning of its recording is overwritten.
                    node.starts = 1;
                    self.trace.record(EventKind::ProcessStarted { node: id });
                }
                self.learn_state(at, fact, raft);
            }
            Content::Vote { term, is_elected } => {
                let role = match (fact.peer == Some(id), is_elected) {
                    (true, true) => Role::Leader,
                    (true, false) => Role::Candidate,
                    _ => Role::Follower,
                };
                let was_learner = node.role == Some(Role::Learner);
                node.leader = fact.peer.filter(|_| is_elected);
                self.set_role(id, if was_learner { Role::Learner } else { role }, term);
                if let Some(candidate) = fact.peer.filter(|_| !is_elected)
                    && let Some(candidate) = self.node(candidate)
                    && !candidate.votes.contains(&id.0)
                {
                    candidate.votes.push(id.0);
                }
            }
            Content::Append { term, first, last, .. } => {
                // Their terms tell whether two logs are equal; a long batch is only kept as far as the page shows it.
                let shown = first.max(last.saturating_sub(View::LOG_ENTRIES_MAX as u64));
                node.entries.extend((shown..=last).map(|index| (index, term)));
                while node.entries.len() > View::LOG_ENTRIES_MAX {
                    node.entries.pop_first();
                }
                node.last = node.last.max(last);
            }
            Content::Truncated { last_kept } => {
                node.entries.split_off(&last_kept.saturating_add(1));
                node.last = last_kept;
                self.note(format!(
                    "{id} removed its entries after {last_kept}: its leader has others"
                ));
            }
            Content::Purged { last } => {
                node.entries = node.entries.split_off(&last.saturating_add(1));
                node.purged = last;
            }
            Content::Applied { term, last, .. } => self.apply(id, term, last),
            Content::SnapshotBuilt { last } => {
                node.snapshot = last;
                self.note(format!("{id} took a snapshot up to entry {last}"));
            }
            Content::SnapshotInstalled { last } => {
                (node.snapshot, node.last) = (last, node.last.max(last));
                self.note(format!("{id} installed a snapshot up to entry {last}"));
            }
            Content::Members(_) => {
                let members = self.timeline.members(at).filter(|members| members.at == at);
                members.into_iter().for_each(|members| self.note(describe_members(members)));
            }
            _ => {}
        }
    }

    fn learn_state(&mut self, at: u64, fact: &Fact<'_>, raft: RaftState) {
        let (id, RaftState { term, last, committed, applied, .. }) = (fact.node, raft);
        let role = match raft.state {
            State::Learner => Role::Learner,
            State::Follower => Role::Follower,
            State::Candidate => Role::Candidate,
            State::Leader => Role::Leader,
            State::Absent => return self.remove_copy(id),
            State::Stopped | State::Starting => return,
        };
        let Some(node) = self.node(id) else { return };
        // The state comes a little later than the vote that it tells about.
        let is_newer = term > node.term;
        let is_late = node.role == Some(Role::Leader) && role == Role::Candidate;
        let is_news = is_newer || term == node.term && !is_late;
        node.leader = fact.peer;
        // A state can lag behind the calls of the log store.
        let has_grown = node.reported_last.replace(last).is_some_and(|before| before <= last);
        node.last = if has_grown { node.last.max(last) } else { last };
        (node.committed, node.applied) = (committed, applied);
        node.progress.retain(|(then, _)| then + SECOND_NS > at);
        node.progress.push((at, applied));
        if is_news {
            self.set_role(id, role, term);
        }
        self.learn_of_unrecorded(fact.peer, term);
    }

    /// A node without records leads if others follow it, and no longer once they are in a later term.
    fn learn_of_unrecorded(&mut self, leader: Option<NodeId>, term: u64) {
        for at in 0..self.nodes.len() {
            let Node { id, starts: 0, role, term: known, .. } = self.nodes[at] else { continue };
            if leader == Some(id) && term >= known {
                self.set_role(id, Role::Leader, term);
            } else if role == Some(Role::Leader) && term > known {
                self.set_role(id, Role::Follower, known);
            }
        }
    }

    /// A node runs on without a copy of the group.
    fn remove_copy(&mut self, id: NodeId) {
        let Some(node) = self.node(id) else { return };
        let had_copy = node.role.is_some();
        *node = Node { starts: node.starts, ..Node::new(id, node.name.clone()) };
        if had_copy {
            let (replica, epoch) = (ReplicaId(id.0.into()), Epoch::default());
            self.trace.record(EventKind::ReplicaDestroyed {
                node: id,
                shard: GROUP,
                replica,
                epoch,
            });
        }
    }

    fn set_role(&mut self, id: NodeId, role: Role, term: u64) {
        let Some(node) = self.node(id) else { return };
        if (node.role, node.term) == (Some(role), term) {
            return;
        }
        (node.role, node.term) = (Some(role), term);
        if role == Role::Leader && self.nodes.iter().any(|other| other.term > term) {
            // OpenRaft lets a restarted leader go on, until it hears of the new one.
            return self.note(format!("{id} still believes it is the leader, in term {term}"));
        }
        let Some(node) = self.node(id) else { return };
        node.votes = if role == Role::Candidate { vec![id.0] } else { Vec::new() };
        node.matched.clear();
        if role == Role::Leader {
            self.new_leader = Some(id);
        }
        let replica = ReplicaId(id.0.into());
        self.trace.record(EventKind::RoleChanged { node: id, shard: GROUP, replica, role, term });
    }

    fn apply(&mut self, id: NodeId, term: u64, last: u64) {
        let Some(node) = self.node(id) else { return };
        (node.applied, node.committed) = (last, node.committed.max(last));
        self.trace.record(EventKind::Applied {
            node: id,
            shard: GROUP,
            replica: ReplicaId(id.0.into()),
            index: last,
            term,
            kind: EntryKind::Data,
            digest: 0,
        });
    }

    fn message(flight: &Flight, is_reply: bool) -> (Endpoint, Endpoint) {
        let (from, to) = (Endpoint::Node(flight.from), Endpoint::Node(flight.to));
        if is_reply { (to, from) } else { (from, to) }
    }

    fn send(&mut self, i: usize, reply: bool, at: u64) {
        let flight = &self.timeline.flights[i];
        let (from, to) = Self::message(flight, reply);
        let (id, kind, shard) = (number(i, reply), flight.kind, Some(GROUP));
        let due = if reply { flight.ended.map(|(at, _)| at) } else { arrival(flight) };
        let (before, last) = flight.entries;
        let summary = match kind {
            MessageKind::Append if !reply => format!("entries {}..{last}", before + 1),
            _ => String::new(),
        };
        // The page finds the nodes by their numbers, not by their names.
        let (sender, receiver) =
            if reply { (flight.to, flight.from) } else { (flight.from, flight.to) };
        let view = MessageView {
            id,
            kind,
            reply,
            ok: flight.is_granted(),
            shard: Some(GROUP.0),
            from: format!("n{}", sender.0),
            to: format!("n{}", receiver.0),
            sent_ns: at,
            due_ns: due.or(flight.ended.map(|(at, _)| at)),
            bytes: 0,
            summary,
        };
        self.in_flight.insert(id, view);
        self.trace.record(EventKind::MessageSent { id, kind, reply, shard, from, to, bytes: 0 });
    }

    fn deliver(&mut self, i: usize, reply: bool) {
        let flight = &self.timeline.flights[i];
        let (from, to) = Self::message(flight, reply);
        let (id, kind, shard) = (number(i, reply), flight.kind, Some(GROUP));
        self.in_flight.remove(&id);
        self.trace.record(EventKind::MessageDelivered { id, kind, reply, shard, from, to });
    }

    /// The sender has its answer, or has stopped to wait for it.
    fn end(&mut self, at: u64, i: usize) {
        let flight = &self.timeline.flights[i];
        if flight.answered().is_none() {
            let id = number(i, false);
            if self.in_flight.remove(&id).is_some() {
                let reason = DropReason::Lost;
                self.trace.record(EventKind::MessageDropped { id, reason });
            }
            return;
        }
        self.deliver(i, true);
        let is_done = flight.is_granted();
        if flight.kind == MessageKind::Vote && is_done {
            self.win(at, flight);
        }
        let (_, last) = flight.entries;
        if let Some(node) = self.node(flight.from)
            && is_done
            && matches!(flight.kind, MessageKind::Append | MessageKind::Snapshot)
        {
            let matched = node.matched.entry(flight.to).or_default();
            *matched = last.max(*matched);
        }
    }

    /// Records the election of a leader in the step of the vote that decided it.
    fn win(&mut self, at: u64, vote: &Flight) {
        let is_won = |fact: &&Fact<'_>| {
            fact.node == vote.from
                && fact.peer == Some(vote.from)
                && fact.content == Content::Vote { term: vote.term, is_elected: true }
        };
        let facts = self.timeline;
        let from = facts.facts.partition_point(|fact| fact.at < at);
        let near = facts.facts[from..].iter().take_while(|fact| fact.at < at + DECIDED_WITHIN_NS);
        if { near }.find(is_won).is_some() {
            self.set_role(vote.from, Role::Leader, vote.term);
        }
    }

    /// What the page draws.
    pub(crate) fn state(&self) -> GroupState {
        let leader = self.leader();
        let served = |node: &Node| {
            let (Some((_, first)), Some((_, last))) = (node.progress.first(), node.progress.last())
            else {
                return 0;
            };
            u32::try_from(last.saturating_sub(*first)).unwrap_or(u32::MAX)
        };
        let per_second = self.nodes.iter().find(|node| Some(node.id) == leader).map_or(0, served);
        let lasting = || self.lasting.iter().map(|at| &self.faults[*at].fault);
        let link = |(from, to)| LinkView { from, to, cut: true, ..LinkView::default() };
        let nodes = self.nodes.iter().map(|node| NodeView {
            name: match self
                .analysis
                .early_ends
                .iter()
                .any(|(of, at)| *of == node.id && *at < self.now)
            {
                true => format!("{}, no recording", node.name),
                false => node.name.clone(),
            },
            isolated: lasting().any(|fault| *fault == Fault::Isolation { node: node.id.0 }),
            disk_held: lasting()
                .any(|fault| matches!(fault, Fault::Disk { node: at, .. } if *at == node.id.0)),
            ops_per_second: if Some(node.id) == leader { per_second } else { 0 },
            ..NodeView::new(node.id, node.status, node.starts)
        });
        let replica =
            |node: &Node| {
                node.replica(lasting().any(
                    |fault| matches!(fault, Fault::Apply { node: at, .. } if *at == node.id.0),
                ))
            };
        let members = self.timeline.members(self.now).filter(|members| members.at <= self.now);
        let (voters, learners) =
            members.map_or((&[][..], &[][..]), |members| (&members.voters, &members.learners));
        let recorded = || {
            self.nodes
                .iter()
                .filter(|node| node.role.is_some() || node.last > 0 || voters.contains(&node.id))
        };
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        let violation = self.violation.clone();
        GroupState {
            nodes: nodes.collect(),
            replicas: recorded().map(replica).collect(),
            logs: recorded().map(Node::log).collect(),
            messages: self.in_flight.values().take(View::MESSAGES_MAX).cloned().collect(),
            messages_total: self.in_flight.len() as u64,
            links: lasting().flat_map(|fault| self.links_of(fault)).map(link).collect(),
            leader: leader.map(|node| node.0),
            voters: numbers(voters),
            learners: numbers(learners),
            is_joint: members.is_some_and(|members| members.sets.len() > 1),
            load: Load { per_second, ..Load::default() },
            safety: SafetyView {
                holds: violation.is_none(),
                properties: PROPERTIES,
                checks: self.analysis.checks.restarts.saturating_add(self.analysis.checks.entries),
                violation,
            },
            ..GroupState::default()
        }
    }
}

/// The id of a request, or of its answer.
fn number(flight: usize, reply: bool) -> u64 {
    2 * flight as u64 + 1 + u64::from(reply)
}

impl Node {
    fn new(id: NodeId, name: String) -> Self {
        Self {
            id,
            name,
            // Nothing is known of a node before its first record, so no fault is shown.
            status: NodeStatus::Up,
            starts: 0,
            role: None,
            term: 0,
            leader: None,
            last: 0,
            reported_last: None,
            committed: 0,
            applied: 0,
            snapshot: 0,
            purged: 0,
            entries: BTreeMap::new(),
            votes: Vec::new(),
            matched: BTreeMap::new(),
            progress: Vec::new(),
        }
    }

    fn replica(&self, apply_held: bool) -> GroupReplica {
        let address =
            ReplicaAddress { shard: GROUP, node: self.id, replica: ReplicaId(self.id.0.into()) };
        let role = self.role.map_or(RoleView::Asleep, RoleView::from);
        let progress = self
            .matched
            .iter()
            .map(|(node, matched)| ProgressView { node: node.0, matched: *matched });
        let view = ReplicaView {
            term: self.term,
            committed: self.committed,
            applied: self.applied,
            last_log: self.last,
            snapshot: self.snapshot,
            range: Some((ALL.start.0, ALL.last().0)),
            leader: self.leader.map(|node| node.0),
            catch_up_permille: (role == RoleView::Learner).then_some(1_000),
            votes_granted: self.votes.clone(),
            progress: progress.collect(),
            apply_held,
            ..ReplicaView::blank(address, role)
        };
        GroupReplica { view, since_quorum_ack: None }
    }

    fn log(&self) -> LogView {
        let entry = |(index, term): (&u64, &u64)| LogEntryView {
            index: *index,
            term: *term,
            kind: LogEntryKind::Data,
            text: String::new(),
        };
        LogView {
            replica: self.id.0.into(),
            shard: GROUP.0,
            node: self.id.0,
            purged: self.purged,
            entries: self.entries.iter().map(entry).collect(),
        }
    }
}
