//! The recorded cluster at a moment, as its last records describe it.

mod messages;
mod node;
mod view;

use std::collections::BTreeMap;

use openraft_recorder::{Content, RaftState, State};
use shardscope_engine::view::{
    EventView, Fault, IncidentView, MessageView, NodeStatus, View, ViolationView,
};
use shardscope_runtime::event::{EntryKind, EventKind, Role};
use shardscope_runtime::id::{NodeId, ReplicaId, ShardId};
use shardscope_runtime::key::Epoch;
use shardscope_runtime::trace::Trace;
use shardscope_runtime::traffic::Traffic;

use crate::analysis::Analysis;
use crate::observe::Seen;
use crate::sources::RecordedNode;
use crate::timeline::{Fact, Timeline};
use crate::wording::describe_members;
pub(super) use messages::{arrival, late_answer};
use node::Node;

const GROUP: ShardId = ShardId::GROUP;
const SECOND_NS: u64 = 1_000_000_000;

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

/// All nodes, links and messages.
pub(crate) struct Cluster<'a> {
    analysis: &'a Analysis,
    timeline: &'a Timeline<'a>,
    faults: &'a [IncidentView],
    trace: Trace,
    now: u64,
    nodes: Vec<Node>,
    /// The indexes of the active faults.
    lasting: Vec<usize>,
    in_flight: BTreeMap<u64, MessageView>,
    violation: Option<ViolationView>,
    /// A node that has become the leader in this step.
    pub(crate) new_leader: Option<NodeId>,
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
        let timeline = self.timeline;
        self.now = at;
        match step {
            Step::Fault { at, is_over } => self.change_fault(*at, *is_over),
            Step::Alarm(i) => self.raise_alarm(at, *i),
            Step::Fact(i) => self.apply_fact(at, &timeline.facts[*i]),
            Step::Sent(i) => self.send(*i, false, at),
            Step::Arrived(i) => {
                self.deliver(*i, false);
                let flight = &timeline.flights[*i];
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
        let node = fault.node().unwrap_or_default();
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

    /// The links that a fault blocks completely.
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
            is_about_progress: false,
            id: "Raft".into(),
            name: name.into(),
            text,
            event,
        });
    }

    fn note(&self, text: String) {
        self.trace.record(EventKind::Noted { text });
    }

    fn apply_fact(&mut self, at: u64, fact: &Fact<'_>) {
        let id = fact.node;
        let Some(node) = self.node(id) else { return };
        match fact.content {
            // Keep what the records of other nodes say about it.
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
                self.apply_state(at, fact, raft);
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
                // Only the entries that the page shows are kept.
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
                    "{id} removed its entries after {last_kept}: they differ from those of its leader"
                ));
            }
            Content::Purged { last } => {
                node.entries = node.entries.split_off(&last.saturating_add(1));
                node.purged = last;
            }
            Content::Applied { term, last, .. } => self.record_applied(id, term, last),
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

    fn apply_state(&mut self, at: u64, fact: &Fact<'_>, raft: RaftState) {
        let (id, RaftState { term, last, committed, applied, .. }) = (fact.node, raft);
        let role = match raft.state {
            State::Learner => Role::Learner,
            State::Follower => Role::Follower,
            State::Candidate => Role::Candidate,
            State::Leader => Role::Leader,
            State::Absent => return self.remove_replica(id),
            State::Stopped | State::Starting => return,
        };
        let Some(node) = self.node(id) else { return };
        // A state can be older than the last recorded vote.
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
        self.infer_unrecorded_roles(fact.peer, term);
    }

    /// A node without records leads if others follow it, and no longer once they are in a later term.
    fn infer_unrecorded_roles(&mut self, leader: Option<NodeId>, term: u64) {
        for at in 0..self.nodes.len() {
            let Node { id, starts: 0, role, term: known, .. } = self.nodes[at] else { continue };
            if leader == Some(id) && term >= known {
                self.set_role(id, Role::Leader, term);
            } else if role == Some(Role::Leader) && term > known {
                self.set_role(id, Role::Follower, known);
            }
        }
    }

    /// Removes a node's replica of the group. The node keeps running.
    fn remove_replica(&mut self, id: NodeId) {
        let Some(node) = self.node(id) else { return };
        let had_replica = node.role.is_some();
        *node = Node { starts: node.starts, ..Node::new(id, node.name.clone()) };
        if had_replica {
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
            // OpenRaft lets a restarted leader keep its role until it hears of the new leader.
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

    fn record_applied(&mut self, id: NodeId, term: u64, last: u64) {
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
}
