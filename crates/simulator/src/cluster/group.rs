//! The cluster as a run sees it, and the state of its nodes for the page.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{LogId, RaftMetrics};
use shardscope_engine::command::Command;
use shardscope_engine::error::CommandError;
use shardscope_engine::group::{ALL, GroupReplica, GroupState};
use shardscope_engine::view::{
    LogEntryKind, LogEntryView, LogView, NodeStatus, NodeView, ProgressView, ReplicaView, RoleView,
    View,
};
use shardscope_runtime::event::Role;
use shardscope_runtime::id::{NodeId, term_of};
use shardscope_runtime::network::Payload;
use shardscope_runtime::runtime::{Time, nanos};
use shardscope_runtime::traffic::{Endpoint, MessageKind, Traffic};

use super::nodes::role;
use super::{Cluster, Node, Parts};
use crate::SimulatedConfig;
use crate::observer::SHARD;
use crate::run::Group;

/// The newest membership that any node knows, by the positions of its nodes.
#[derive(Default)]
struct Members {
    /// The voters of each configuration. There are two while they change.
    voters: Vec<Vec<u16>>,
    learners: Vec<u16>,
}

impl<C, D, L, S> Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    /// Reads a node's metrics, if its raft runs.
    fn read_metrics<T>(
        &self,
        node: &Node<C, D, S>,
        read: impl FnOnce(&RaftMetrics<C>) -> T,
    ) -> Option<T> {
        let metrics = node.raft.borrow().as_ref()?.metrics();
        let metrics = metrics.borrow_watched();
        Some(read(&metrics))
    }

    /// The node that leads in the highest term, if it runs.
    pub(super) fn newest_leader(&self) -> Option<u16> {
        let terms = &self.observer().terms;
        let leads = |node: &Node<C, D, S>| {
            let is_up = node.is_up.get() && !node.is_paused.get();
            let term = self.read_metrics(node, |metrics| {
                let is_leader = role(metrics.state) == Some(Role::Leader);
                (is_up && is_leader).then(|| terms.vote(&metrics.vote).term)
            });
            Some((term??, node.records.node.0))
        };
        self.0.nodes.iter().filter_map(leads).max().map(|(_, node)| node)
    }

    fn members(&self) -> Members {
        let terms = &self.observer().terms;
        let newest = self.0.nodes.iter().filter_map(|node| {
            self.read_metrics(node, |metrics| {
                let stored = &metrics.membership_config;
                let at = stored.log_id().as_ref().map(|id| terms.log_id(id));
                let membership = stored.membership();
                let voters = membership.get_joint_config().iter().map(|voters| {
                    let mut voters: Vec<u16> = voters.iter().map(|id| terms.position(id)).collect();
                    voters.sort_unstable();
                    voters
                });
                let voters: Vec<Vec<u16>> = voters.collect();
                let nodes = membership.nodes().map(|(id, _)| terms.position(id));
                let learners = nodes.filter(|node| !voters.iter().any(|all| all.contains(node)));
                (at, Members { learners: learners.collect(), voters })
            })
        });
        newest
            .max_by_key(|(at, _)| at.map(|at| (at.term, at.index)))
            .map_or_else(Members::default, |(_, members)| members)
    }

    fn node_view(&self, node: &Node<C, D, S>) -> NodeView {
        let id = node.records.node;
        let name = self.0.parts.nodes[usize::from(id.0) - 1].0.to_string();
        let status = match (node.is_up.get(), node.is_paused.get()) {
            (false, _) => NodeStatus::Down,
            (true, true) => NodeStatus::Paused,
            (true, false) => NodeStatus::Up,
        };
        let view = NodeView {
            // Nodes with other ids than their numbers have both.
            name: if name == id.0.to_string() { id.to_string() } else { format!("{id} {name}") },
            flush_latency_ns: nanos(node.records.flush_latency.get()),
            disk_held: node.records.is_disk_held(),
            disk_full: node.is_disk_full.get(),
            ..NodeView::new(id, status, node.starts.get())
        };
        view.simulated(&self.0.parts.wire, self.runtime(), self.0.nodes.len() as u16)
    }

    fn replica(&self, node: &Node<C, D, S>) -> Option<GroupReplica> {
        if !node.has_started.get() {
            return None;
        }
        let records = &node.records;
        let terms = &self.observer().terms;
        let (committed, applied) = node.reached.get();
        let basic = ReplicaView {
            committed,
            applied,
            term: term_of(records.term()),
            last_log: records.log.borrow().last(),
            range: Some((ALL.start.0, ALL.last().0)),
            ..ReplicaView::blank(records.address(), RoleView::Asleep)
        };
        let read = |metrics: &RaftMetrics<C>| {
            let vote = terms.vote(&metrics.vote);
            let role = RoleView::from(role(metrics.state)?);
            // A vote counts once it is on disk.
            let grants = |other: &&Node<C, D, S>| {
                let log = other.records.log.borrow();
                let saved = log.vote().map(|saved| terms.vote(saved));
                saved.is_some_and(|saved| {
                    (saved.term, saved.candidate) == (vote.term, vote.candidate)
                })
            };
            let voters = self.0.nodes.iter().filter(|_| role == RoleView::Candidate).filter(grants);
            let index =
                |log_id: Option<&openraft::alias::LogIdOf<C>>| log_id.map_or(0, LogId::index);
            let acked = metrics.last_quorum_acked.as_ref();
            let progress = metrics.replication.iter().flatten().map(|(id, matched)| ProgressView {
                node: terms.position(id),
                matched: index(matched.as_ref()),
            });
            let view = ReplicaView {
                role,
                term: term_of(vote.term),
                committed: index(metrics.local_committed.as_ref()),
                applied: index(metrics.last_applied.as_ref()),
                snapshot: index(metrics.snapshot.as_ref()),
                leader: metrics.current_leader.as_ref().map(|id| terms.position(id)),
                votes_granted: voters.map(|node| node.records.node.0).collect(),
                progress: progress.collect(),
                ..basic.clone()
            };
            let elapsed = |at| self.runtime().elapsed_on(records.node.0, at);
            Some(GroupReplica { view, since_quorum_ack: acked.map(|at| elapsed(**at)) })
        };
        let known = self.read_metrics(node, read).flatten();
        if let Some(known) = &known {
            node.reached.set((known.view.committed, known.view.applied));
        }
        Some(known.unwrap_or(GroupReplica { view: basic, since_quorum_ack: None }))
    }

    fn log_view(&self, node: &Node<C, D, S>) -> LogView {
        let records = &node.records;
        let terms = &self.observer().terms;
        let entry = |log_id: &openraft::alias::LogIdOf<C>, text: &str| {
            let (kind, text) = content(text);
            let at = terms.log_id(log_id);
            LogEntryView { index: at.index, term: term_of(at.term), kind, text: text.into() }
        };
        let log = records.log.borrow();
        LogView {
            replica: records.replica().0,
            shard: SHARD.0,
            node: records.node.0,
            purged: log.purged.as_ref().map_or(0, LogId::index),
            entries: log.tail(View::LOG_ENTRIES_MAX, entry),
        }
    }

    /// The nodes whose replicas a leader reaches, and which can store entries.
    fn reached_from(&self, leader: NodeId) -> Vec<u16> {
        let passes = |from: NodeId, to: NodeId| {
            let appends = Traffic::between(from, to).of_shard(SHARD).of_kind(MessageKind::Append);
            self.0.parts.wire.passes(&appends)
        };
        let reached = self.0.nodes.iter().filter(|node| {
            let id = node.records.node;
            let is_up = node.is_up.get() && !node.is_paused.get() && !node.is_disk_full.get();
            is_up
                && !node.records.is_disk_held()
                && (id == leader || passes(leader, id) && passes(id, leader))
        });
        reached.map(|node| node.records.node.0).collect()
    }
}

/// The kind and the content of an entry. OpenRaft prints it as `T1-N1.5:normal:…`.
fn content(entry: &str) -> (LogEntryKind, &str) {
    let kinds = [("normal:", LogEntryKind::Data), ("membership:", LogEntryKind::Membership)];
    let found = kinds.into_iter().find_map(|(mark, kind)| {
        let (_, content) = entry.split_once(mark)?;
        Some((kind, content))
    });
    found.unwrap_or(match entry.ends_with("blank") {
        true => (LogEntryKind::Blank, ""),
        false => (LogEntryKind::Data, entry),
    })
}

impl<C, D, L, S> Group for Cluster<C, D, L, S>
where
    C: SimulatedConfig,
    D: 'static,
    L: RaftLogStorage<C>,
    S: RaftStateMachine<C>,
{
    fn end_step(&self) {
        self.end_step();
        self.observer().check_sometimes();
    }

    fn carry_out(&self, command: &Command) -> Result<(), CommandError> {
        self.carry_out_command(command)
    }

    fn reaches_majority(&self, leader: NodeId) -> bool {
        let reached = self.reached_from(leader);
        let voters = self.members().voters;
        let has_majority = |voters: &Vec<u16>| {
            voters.iter().filter(|node| reached.contains(node)).count() * 2 > voters.len()
        };
        reached.contains(&leader.0) && voters.iter().all(has_majority)
    }

    fn state(&self, logs: bool) -> GroupState {
        let Parts { wire, config, .. } = &self.0.parts;
        let nodes = &self.0.nodes;
        let started = || nodes.iter().filter(|node| node.has_started.get());
        let (messages, messages_total) = wire.message_views();
        let Members { voters, learners } = self.members();
        let is_joint = voters.len() > 1;
        let mut voters = voters.concat();
        voters.sort_unstable();
        voters.dedup();
        let ms = Duration::from_millis;
        GroupState {
            nodes: nodes.iter().map(|node| self.node_view(node)).collect(),
            replicas: nodes.iter().filter_map(|node| self.replica(node)).collect(),
            logs: started().filter(|_| logs).map(|node| self.log_view(node)).collect(),
            messages,
            messages_total,
            links: wire.link_views(),
            leader: self.newest_leader(),
            voters,
            learners,
            is_joint,
            election_timeout: (ms(config.election_timeout_min), ms(config.election_timeout_max)),
            ..GroupState::default()
        }
    }

    fn in_flight(&self, kind: MessageKind, reply: bool, from: Endpoint, to: Endpoint) -> Vec<u64> {
        self.0.parts.wire.in_flight(|messages| {
            let of_link = messages.map(|(e, _)| e).filter(|e| (e.from, e.to) == (from, to));
            let wanted =
                of_link.filter(|e| (e.payload.kind(), e.in_reply_to.is_some()) == (kind, reply));
            wanted.map(|envelope| envelope.id).collect()
        })
    }

    fn clients_with_messages(&self) -> Vec<u64> {
        self.0.parts.wire.in_flight(|messages| {
            let clients = messages.filter_map(|(envelope, _)| match envelope.from {
                Endpoint::Client(client) => Some(client.0),
                _ => None,
            });
            clients.collect()
        })
    }

    fn check(&self) -> Option<(Time, String)> {
        self.observer().check()
    }

    fn check_counts(&self) -> (u32, u64) {
        self.observer().check_counts()
    }

    fn shut_down(&self) {
        self.shut_down();
    }
}
