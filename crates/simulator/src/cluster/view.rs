//! The state of the nodes, for the page and for scripts.

use std::time::Duration;

use shardscope_engine::group::{ALL, GroupReplica, GroupState};
use shardscope_engine::statements::newest_caption;
use shardscope_engine::view::{
    Availability, LogEntryView, LogView, NodeStatus, NodeView, ProgressView, ReplicaView, RoleView,
    View,
};
use shardscope_engine::words::list;
use shardscope_runtime::event::Role;
use shardscope_runtime::id::{NodeId, ShardId, term_of};
use shardscope_runtime::network::Payload;
use shardscope_runtime::runtime::nanos;
use shardscope_runtime::traffic::{Endpoint, MessageKind, Traffic};
use shardscope_runtime::wire::MESSAGE_VIEWS_MAX;

use super::{Group, Node};
use crate::raft::{Entry, Members, Status};

impl Group {
    /// The running leader with the highest term.
    pub(crate) fn newest_leader(&self) -> Option<u16> {
        let running = self.nodes().filter(|(_, state)| !state.is_paused.get());
        let leads = |(node, _)| {
            let status = self.status(node).filter(|status| status.role == Some(Role::Leader))?;
            Some((status.vote.number, node))
        };
        running.filter_map(leads).max().map(|(_, node)| node)
    }

    /// The newest membership that any node knows.
    fn members(&self) -> Members {
        let statuses = self.nodes().filter_map(|(node, _)| self.status(node));
        statuses
            .max_by_key(|status| status.membership)
            .map(|status| status.members)
            .unwrap_or_default()
    }

    /// Puts a removal before the headline, unless that is about an outage, or a script has written it.
    pub(crate) fn name_removals(&self, view: &mut View) {
        let removed = self.observer().removed_nodes();
        let Some((_, at)) = newest_caption(view).filter(|_| !removed.is_empty()) else { return };
        let is_writable = view.shards.iter().all(|one| one.availability == Availability::Writable);
        let headline = &mut view.captions[at];
        if is_writable && headline.statement.take().is_some() {
            let verb = if removed.len() == 1 { "was" } else { "were" };
            let removal = format!("**{}** {verb} removed from the membership.", names_of(&removed));
            headline.details = std::mem::replace(&mut headline.text, removal).replace("**", "");
        }
    }

    /// Whether the leader on this node reaches a majority that can store entries.
    pub(crate) fn reaches_majority(&self, leader: NodeId) -> bool {
        let passes = |from: NodeId, to: NodeId| {
            let appends =
                Traffic::between(from, to).of_shard(ShardId::GROUP).of_kind(MessageKind::Append);
            self.0.wire.passes(&appends)
        };
        let is_reached = |node: u16| {
            let Some((_, state)) = self.nodes().find(|(own, _)| *own == node) else { return false };
            let (id, can_store) =
                (NodeId(node), !state.is_disk_full.get() && !state.stores.disk.is_held());
            let is_up = state.is_up.get() && !state.is_paused.get();
            is_up && can_store && (id == leader || passes(leader, id) && passes(id, leader))
        };
        is_reached(leader.0) && self.members().has_quorum(is_reached)
    }

    /// The state of all nodes. With `logs`, it includes the tail of each log.
    pub(crate) fn state(&self, logs: bool) -> GroupState {
        let started = || self.nodes().filter(|(_, state)| state.has_started());
        let (mut messages, mut messages_total) = self.0.wire.message_views();
        if let Some(sockets) = &self.0.sockets {
            let calls = sockets.calls.message_views();
            messages_total += calls.len() as u64;
            messages.extend(calls.into_iter().take(MESSAGE_VIEWS_MAX - messages.len()));
        }
        let members = self.members();
        let mut voters = members.voters.concat();
        voters.sort_unstable();
        voters.dedup();
        let (shortest, longest) = self.0.elections.election_timeout_ms;
        GroupState {
            nodes: self.nodes().map(|(node, state)| self.node_view(node, state)).collect(),
            replicas: started().map(|(node, state)| self.replica_view(node, state)).collect(),
            logs: started().filter(|_| logs).map(|(_, state)| log_view(state)).collect(),
            messages,
            messages_total,
            links: self.0.wire.link_views(),
            leader: self.newest_leader(),
            voters,
            learners: members.learners(),
            is_joint: members.voters.len() > 1,
            election_timeout: (Duration::from_millis(shortest), Duration::from_millis(longest)),
            ..GroupState::default()
        }
    }

    fn node_view(&self, node: u16, state: &Node) -> NodeView {
        let (id, name) = (NodeId(node), &self.setup().names[usize::from(node) - 1]);
        let status = match (state.is_up.get(), state.is_paused.get()) {
            (false, _) => NodeStatus::Down,
            (true, true) => NodeStatus::Paused,
            (true, false) => NodeStatus::Up,
        };
        let view = NodeView {
            // If a node's id differs from its number, its name shows both.
            name: if *name == node.to_string() { id.to_string() } else { format!("{id} {name}") },
            flush_latency_ns: nanos(state.stores.disk.latency.get()),
            ..NodeView::new(id, status, state.starts.get())
        };
        view.simulated(&self.0.wire, self.runtime(), self.setup().node_count())
    }

    fn replica_view(&self, node: u16, state: &Node) -> GroupReplica {
        let stores = &state.stores;
        // Right after a restart, OpenRaft reports a learner in term 0 until it has read its stores.
        let is_read =
            |status: &Status| status.last_index.is_some() || stores.log.borrow().last() == 0;
        let status = self
            .status(node)
            .filter(is_read)
            .and_then(|status| Some((RoleView::from(status.role?), status)));
        if let Some((_, status)) = &status {
            state.applied.set(status.applied.map_or(0, |applied| applied.index));
        }
        let basic = ReplicaView {
            committed: stores.committed.get().max(state.applied.get()),
            applied: state.applied.get(),
            term: term_of(stores.term()),
            last_log: stores.log.borrow().last(),
            range: Some((ALL.start.0, ALL.last().0)),
            ..ReplicaView::blank(stores.address(), RoleView::Asleep)
        };
        let leader = status.as_ref().and_then(|(_, status)| status.leader());
        let Some((role, Status { vote, snapshot_index, progress, since_quorum_ack, .. })) = status
        else {
            return GroupReplica { view: basic, since_quorum_ack: None };
        };
        // A vote counts once it is on disk.
        let grants = |(_, other): &(u16, &Node)| {
            let saved =
                other.stores.log.borrow().vote().map(|saved| (saved.number, saved.candidate));
            role == RoleView::Candidate && saved == Some((vote.number, vote.candidate))
        };
        let view = ReplicaView {
            role,
            term: term_of(vote.number),
            snapshot: snapshot_index,
            leader,
            votes_granted: self.nodes().filter(grants).map(|(node, _)| node).collect(),
            progress: progress
                .into_iter()
                .map(|(node, matched)| ProgressView { node, matched })
                .collect(),
            ..basic
        };
        GroupReplica { view, since_quorum_ack }
    }

    /// The ids of the messages of one kind that are in flight between two endpoints, in the order in which they were
    /// sent.
    pub(crate) fn in_flight(
        &self,
        kind: MessageKind,
        reply: bool,
        from: Endpoint,
        to: Endpoint,
    ) -> Vec<u64> {
        self.0.wire.in_flight(|messages| {
            let of_link = messages.map(|(e, _)| e).filter(|e| (e.from, e.to) == (from, to));
            let wanted =
                of_link.filter(|e| (e.payload.kind(), e.in_reply_to.is_some()) == (kind, reply));
            wanted.map(|envelope| envelope.id).collect()
        })
    }

    /// The clients with a request in flight.
    pub(crate) fn clients_with_messages(&self) -> Vec<u64> {
        self.0.wire.in_flight(|messages| {
            let clients = messages.filter_map(|(envelope, _)| match envelope.from {
                Endpoint::Client(client) => Some(client.0),
                _ => None,
            });
            clients.collect()
        })
    }
}

/// Such as "n1 and n2".
pub(super) fn names_of(nodes: &[NodeId]) -> String {
    list(&Vec::from_iter(nodes.iter().map(NodeId::to_string)), "and")
}

fn log_view(Node { stores, .. }: &Node) -> LogView {
    let entry = |Entry { id, kind, text, .. }: &Entry| LogEntryView {
        index: id.index,
        term: term_of(id.leader.number),
        kind: *kind,
        text: text.as_str().into(),
    };
    let log = stores.log.borrow();
    LogView {
        replica: stores.replica().0,
        shard: ShardId::GROUP.0,
        node: stores.node.0,
        purged: log.purged.map_or(0, |purged| purged.index),
        entries: log.tail(View::LOG_ENTRIES_MAX).map(entry).collect(),
    }
}
