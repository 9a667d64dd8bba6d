//! The recorded cluster at a moment, as its last records describe it.

use std::collections::BTreeMap;

use openraft_recorder::{Content, Members, Outcome, RaftState, State};
use shardscope_engine::group::{ALL, GroupReplica, GroupState, Load};
use shardscope_engine::view::{
    EventView, LinkView, LogEntryKind, LogEntryView, LogView, MessageView, NodeStatus, NodeView,
    ProgressView, ReplicaView, RoleView, SafetyView, View, ViolationView,
};
use shardscope_runtime::event::{DropReason, EntryKind, EventKind, Role};
use shardscope_runtime::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use shardscope_runtime::key::Epoch;
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::{Endpoint, MessageKind, Traffic};

use crate::facts::{Fact, Facts, Flight};
use crate::sources::Sources;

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
    /// These events, at the same time.
    Events(Vec<EventKind>),
    /// What a node has recorded, by its position.
    Fact(usize),
    /// A request is sent, arrives, and is answered late; its answer arrives, or is missing.
    Sent(usize),
    Arrived(usize),
    Answered(usize),
    Ended(usize),
    /// From now on entries can be committed, or no longer.
    Writable,
}

/// A node.
struct Node {
    id: NodeId,
    name: String,
    status: NodeStatus,
    starts: u32,
    is_slow: bool,
    role: Option<Role>,
    term: u64,
    leader: Option<NodeId>,
    last: u64,
    /// The last entry that has certainly reached the disk.
    on_disk: u64,
    committed: u64,
    applied: u64,
    snapshot: u64,
    purged: u64,
    /// The terms of its last entries.
    entries: BTreeMap<u64, u64>,
    /// The last entry that was on its disk, before its process ended.
    kept: Option<u64>,
    votes: Vec<u16>,
    /// For a leader: what others have confirmed.
    matched: BTreeMap<NodeId, u64>,
    /// What it had applied at the times of its states in the last second.
    progress: Vec<(u64, u64)>,
}

/// All nodes, links and messages.
pub(crate) struct Cluster<'a> {
    facts: &'a Facts<'a>,
    trace: Trace,
    nodes: Vec<Node>,
    sources: &'a Sources,
    voters: Vec<NodeId>,
    learners: Vec<NodeId>,
    members_at: Option<u64>,
    links: Vec<Traffic>,
    in_flight: BTreeMap<u64, MessageView>,
    /// The term of each applied entry, and a node that has applied it.
    applied: BTreeMap<u64, (u64, NodeId)>,
    checks: u64,
    violation: Option<ViolationView>,
    /// A node that has become the leader in this step.
    pub(crate) new_leader: Option<NodeId>,
}

/// When a request has arrived: its effect was recorded, or its answer came back.
pub(crate) fn arrival(flight: &Flight) -> Option<u64> {
    let middle = |(ended, _)| flight.sent + (ended - flight.sent) / 2;
    flight
        .done
        .map(|at| at.max(flight.sent))
        .or(flight.ended.filter(|_| flight.is_answered()).map(middle))
}

/// When a request was answered, if that was long after its arrival.
pub(crate) fn late_answer(flight: &Flight) -> Option<u64> {
    let (ended, _) = flight.ended.filter(|_| flight.is_answered())?;
    let at = ended.saturating_sub(AT_ONCE_NS / 10);
    (at > arrival(flight)? + AT_ONCE_NS).then_some(at)
}

impl<'a> Cluster<'a> {
    pub(crate) fn new(facts: &'a Facts<'a>, sources: &'a Sources, trace: Trace) -> Self {
        let node = |(id, name): (&NodeId, &String)| {
            let is_recorded = sources.all.iter().any(|source| source.node == *id);
            let name = if is_recorded { name.clone() } else { format!("{name}, no recording") };
            Node::new(*id, name)
        };
        Self {
            facts,
            trace,
            nodes: sources.names.iter().map(node).collect(),
            sources,
            voters: Vec::new(),
            learners: Vec::new(),
            members_at: None,
            links: Vec::new(),
            in_flight: BTreeMap::new(),
            applied: BTreeMap::new(),
            checks: 0,
            violation: None,
            new_leader: None,
        }
    }

    fn node(&mut self, id: NodeId) -> Option<&mut Node> {
        self.nodes.iter_mut().find(|node| node.id == id)
    }

    /// The node that leads in the highest term, if it runs.
    fn leader(&self) -> Option<NodeId> {
        let leads = |node: &&Node| node.role == Some(Role::Leader) && node.status == NodeStatus::Up;
        let newest = self.nodes.iter().filter(leads).max_by_key(|node| node.term);
        newest.map(|node| node.id)
    }

    /// Whether the leader on a node can commit entries.
    pub(crate) fn reaches_majority(&self, node: NodeId, at: u64) -> bool {
        self.leader() == Some(node) && self.facts.is_writable(at)
    }

    pub(crate) fn take(&mut self, at: u64, step: &Step) {
        let facts = self.facts;
        match step {
            Step::Events(events) => events.iter().for_each(|event| self.happen(event.clone())),
            Step::Fact(i) => self.learn(at, &facts.facts[*i]),
            Step::Sent(i) => self.send(*i, false, at),
            Step::Arrived(i) => {
                self.deliver(*i, false);
                let flight = &facts.flights[*i];
                if flight.is_answered() && late_answer(flight).is_none() {
                    self.send(*i, true, at);
                }
            }
            Step::Answered(i) => self.send(*i, true, at),
            Step::Ended(i) => self.end(at, *i),
            Step::Writable => {}
        }
    }

    /// Something happened to a node or a link.
    fn happen(&mut self, event: EventKind) {
        match event {
            EventKind::ProcessEnded { node, .. } => self.set_status(node, NodeStatus::Down),
            EventKind::NodePaused { node } => self.set_status(node, NodeStatus::Paused),
            EventKind::NodeResumed { node } => self.set_status(node, NodeStatus::Up),
            EventKind::LinkCut { traffic } => self.links.push(traffic),
            EventKind::LinkHealed { traffic } => self.links.retain(|link| *link != traffic),
            EventKind::StoreStuck { node } => self.set_slow(node, true),
            EventKind::StoreReleased { node } => self.set_slow(node, false),
            _ => {}
        }
        self.trace.record(event);
    }

    fn set_status(&mut self, id: NodeId, status: NodeStatus) {
        if let Some(node) = self.node(id) {
            node.status = status;
            if status == NodeStatus::Down {
                (node.role, node.is_slow) = (None, false);
            }
        }
    }

    fn set_slow(&mut self, id: NodeId, is_slow: bool) {
        if let Some(node) = self.node(id) {
            node.is_slow = is_slow;
        }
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
                let kept = Some(node.on_disk).filter(|last| *last > 0);
                // What was on its disk is still there.
                let fresh = Node::new(id, node.name.clone());
                let before = std::mem::replace(node, fresh);
                let Node { entries, purged, snapshot, last, term, .. } = before;
                (node.entries, node.purged, node.snapshot) = (entries, purged, snapshot);
                (node.last, node.term, node.kept) = (last, term, kept);
                (node.status, node.starts) = (NodeStatus::Up, before.starts + 1);
                self.trace.record(EventKind::ProcessStarted { node: id });
            }
            Content::State(raft) => {
                if node.starts == 0 || node.status == NodeStatus::Down {
                    // The beginning of its recording is overwritten.
                    node.status = NodeStatus::Up;
                    node.starts = node.starts.max(1);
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
                (node.last, node.on_disk) = (last_kept, node.on_disk.min(last_kept));
                self.note(format!(
                    "{id} removed its entries after {last_kept}: its leader has others"
                ));
            }
            Content::Purged { last } => {
                node.entries = node.entries.split_off(&last.saturating_add(1));
                node.purged = last;
            }
            Content::Applied { term, first, last } => self.apply(at, id, term, first, last),
            Content::SnapshotBuilt { last } => {
                node.snapshot = last;
                self.note(format!("{id} took a snapshot up to entry {last}"));
            }
            Content::SnapshotInstalled { last } => {
                (node.snapshot, node.last) = (last, node.last.max(last));
                self.note(format!("{id} installed a snapshot up to entry {last}"));
            }
            Content::Members(members) => self.learn_members(id, &members),
            Content::Failed { reason } => self.note(format!("{id}: {reason}")),
            _ => {}
        }
    }

    fn learn_state(&mut self, at: u64, fact: &Fact<'_>, raft: RaftState) {
        let (id, RaftState { term, last, on_disk, committed, applied, .. }) = (fact.node, raft);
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
        (node.last, node.on_disk, node.committed) = (last, on_disk, committed);
        node.progress.retain(|(then, _)| then + SECOND_NS > at);
        node.progress.push((at, applied));
        let (kept, before) = (node.kept.take(), std::mem::replace(&mut node.applied, applied));
        if is_news {
            self.set_role(id, role, term);
        }
        self.learn_of_unrecorded(fact.peer, term);
        self.compare_entries(at, id, before.saturating_add(1), applied);
        let Some(kept) = kept else { return };
        self.checks += 1;
        if last < kept {
            let text = format!(
                "{id} came back with its log up to entry {last}, and had it up to {kept} before"
            );
            self.violate(at, id, "durable logs", text);
        }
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
        *node =
            Node { starts: node.starts, is_slow: node.is_slow, ..Node::new(id, node.name.clone()) };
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

    fn learn_members(&mut self, id: NodeId, members: &Members<'_>) {
        if self.members_at.is_some_and(|known| known >= members.version) {
            return;
        }
        let Some(source) = self.sources.all.iter().find(|source| source.node == id) else { return };
        let nodes = |names: &mut dyn Iterator<Item = usize>| {
            let mut found: Vec<NodeId> = names.filter_map(|name| source.peer(name)).collect();
            found.sort_unstable();
            found
        };
        let (voters, learners) = (nodes(&mut members.voters()), nodes(&mut members.learners()));
        if voters.is_empty() {
            return;
        }
        let list =
            |nodes: &[NodeId]| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ");
        let also = if learners.is_empty() {
            String::new()
        } else {
            format!("; learners: {}", list(&learners))
        };
        self.note(format!("the voters are now {}{also}", list(&voters)));
        (self.voters, self.learners, self.members_at) = (voters, learners, Some(members.version));
    }

    fn apply(&mut self, at: u64, id: NodeId, term: u64, first: u64, last: u64) {
        let Some(node) = self.node(id) else { return };
        (node.applied, node.committed) = (last, node.committed.max(last));
        self.compare_entries(at, id, first, last);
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

    /// Compares entries that a node has applied with those of the others, as far as both are known.
    fn compare_entries(&mut self, at: u64, id: NodeId, first: u64, last: u64) {
        let Some(node) = self.node(id).filter(|_| first <= last) else { return };
        let known = node.entries.range(first..=last).map(|(index, term)| (*index, *term));
        for (index, term) in known.collect::<Vec<_>>() {
            self.checks += 1;
            let (other_term, other) = *self.applied.entry(index).or_insert((term, id));
            if other_term != term {
                let text = format!(
                    "{id} applied an entry of term {term} at index {index}, where {other} applied one of \
                     term {other_term}"
                );
                self.violate(at, id, "equal entries", text);
            }
        }
    }

    fn violate(&mut self, at: u64, id: NodeId, name: &str, text: String) {
        self.note(text.clone());
        let event = EventView {
            seq: self.trace.seq(),
            time_ns: at,
            name: "noted".into(),
            text: text.clone(),
            major: true,
            node: Some(id.0),
            shard: None,
        };
        let violation = ViolationView { id: "Raft".into(), name: name.into(), text, event };
        self.violation.get_or_insert(violation);
    }

    fn message(flight: &Flight, is_reply: bool) -> (Endpoint, Endpoint) {
        let (from, to) = (Endpoint::Node(flight.from), Endpoint::Node(flight.to));
        if is_reply { (to, from) } else { (from, to) }
    }

    fn send(&mut self, i: usize, reply: bool, at: u64) {
        let flight = &self.facts.flights[i];
        let (from, to) = Self::message(flight, reply);
        let (id, kind, shard) = (number(i, reply), flight.kind, Some(GROUP));
        let due = if reply { flight.ended.map(|(at, _)| at) } else { arrival(flight) };
        let (before, last) = flight.entries;
        let summary = match kind {
            MessageKind::Append if !reply => format!("entries {}..{last}", before + 1),
            _ => String::new(),
        };
        let view = MessageView {
            id,
            kind,
            reply,
            ok: matches!(flight.ended, Some((_, Outcome::Done))),
            shard: Some(GROUP.0),
            from: from.to_string(),
            to: to.to_string(),
            sent_ns: at,
            due_ns: due.or(flight.ended.map(|(at, _)| at)),
            bytes: 0,
            summary,
        };
        self.in_flight.insert(id, view);
        self.trace.record(EventKind::MessageSent { id, kind, reply, shard, from, to, bytes: 0 });
    }

    fn deliver(&mut self, i: usize, reply: bool) {
        let flight = &self.facts.flights[i];
        let (from, to) = Self::message(flight, reply);
        let (id, kind, shard) = (number(i, reply), flight.kind, Some(GROUP));
        self.in_flight.remove(&id);
        self.trace.record(EventKind::MessageDelivered { id, kind, reply, shard, from, to });
    }

    /// The sender has its answer, or has stopped to wait for it.
    fn end(&mut self, at: u64, i: usize) {
        let flight = &self.facts.flights[i];
        if !flight.is_answered() {
            let id = number(i, false);
            if self.in_flight.remove(&id).is_some() {
                let reason = DropReason::Lost;
                self.trace.record(EventKind::MessageDropped { id, reason });
            }
            return;
        }
        self.deliver(i, true);
        let is_done = matches!(flight.ended, Some((_, Outcome::Done)));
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
        let facts = self.facts;
        let from = facts.facts.partition_point(|fact| fact.at < at);
        let near = facts.facts[from..].iter().take_while(|fact| fact.at < at + DECIDED_WITHIN_NS);
        if { near }.find(is_won).is_some() {
            self.set_role(vote.from, Role::Leader, vote.term);
        }
    }

    fn is_cut_off(&self, node: NodeId) -> bool {
        let mut others = self.nodes.iter().map(|node| node.id).filter(|other| *other != node);
        let is_cut = |other| {
            let ways = [Traffic::between(node, other), Traffic::between(other, node)];
            ways.iter().all(|way| self.links.contains(way))
        };
        self.nodes.len() > 1 && others.all(is_cut)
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
        let link = |traffic: &Traffic| LinkView {
            from: traffic.from.0,
            to: traffic.to.0,
            cut: true,
            ..LinkView::default()
        };
        let nodes = self.nodes.iter().map(|node| {
            let load = if Some(node.id) == leader { per_second } else { 0 };
            node.view(self.is_cut_off(node.id), load)
        });
        let recorded = || {
            self.nodes.iter().filter(|node| {
                node.role.is_some() || node.last > 0 || self.voters.contains(&node.id)
            })
        };
        let numbers = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        let violation = self.violation.clone();
        GroupState {
            nodes: nodes.collect(),
            replicas: recorded().map(Node::replica).collect(),
            logs: recorded().map(Node::log).collect(),
            messages: self.in_flight.values().take(View::MESSAGES_MAX).cloned().collect(),
            messages_total: self.in_flight.len() as u64,
            links: self.links.iter().map(link).collect(),
            leader: leader.map(|node| node.0),
            voters: numbers(&self.voters),
            learners: numbers(&self.learners),
            load: Load { per_second, ..Load::default() },
            safety: SafetyView {
                holds: violation.is_none(),
                properties: PROPERTIES,
                checks: self.checks,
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
            is_slow: false,
            role: None,
            term: 0,
            leader: None,
            last: 0,
            on_disk: 0,
            committed: 0,
            applied: 0,
            snapshot: 0,
            purged: 0,
            entries: BTreeMap::new(),
            kept: None,
            votes: Vec::new(),
            matched: BTreeMap::new(),
            progress: Vec::new(),
        }
    }

    fn view(&self, isolated: bool, ops_per_second: u32) -> NodeView {
        NodeView {
            name: self.name.clone(),
            isolated,
            disk_held: self.is_slow,
            ops_per_second,
            ..NodeView::new(self.id, self.status, self.starts)
        }
    }

    fn replica(&self) -> GroupReplica {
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
