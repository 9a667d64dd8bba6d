//! Reports the state of the whole cluster to the checkers, twice a second: which nodes are healthy, and what
//! placement still has to do.
//!
//! Reports are rare while all nodes run and placement has nothing to do.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use litemap::LiteMap;

use super::expected_changes::ExpectedChanges;
use crate::cluster::Cluster;
use crate::fault::Effect;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::NodeId;
use shardscope_core::node::{Node, NodeStatus, status};
use shardscope_core::order::inserted;
use shardscope_core::probe::{ClusterState, Fact, ShardFact};
use shardscope_core::runtime::Time;

const INTERVAL: Duration = Duration::from_millis(500);
/// The interval while all nodes run and placement has nothing to do.
const QUIET_INTERVAL: Duration = Duration::from_secs(5);
/// How long placement may avoid a node that was sick: its longest backoff, plus the time until it notices that the node
/// is healthy again.
const AVOIDED_FOR: Duration = Duration::from_secs(75);

/// Decides when to report the state.
#[derive(Default)]
pub(super) struct StateReporter {
    pub(super) expected: ExpectedChanges,
    /// The nodes that were drained. After its return, such a node counts only once a majority of the others knows.
    drained: Vec<NodeId>,
    next_at: Time,
    last_at: Time,
    /// Whether all nodes ran and placement had nothing to do at the last report.
    was_quiet: bool,
    /// When each node was last reported as sick.
    sick_at: LiteMap<NodeId, Time>,
    /// How many times each node had started at the last report.
    starts: LiteMap<NodeId, u32>,
}

impl StateReporter {
    pub(super) fn note(&mut self, event: &Event) {
        self.expected.note(event);
        if let EventKind::NodeDrained { node } = event.kind {
            self.drained.push(node);
        }
    }

    /// Reports the state if a report is due. Must be called after each step.
    pub(super) fn update(&mut self, cluster: &Cluster) {
        let now = cluster.runtime.now();
        if now < self.next_at || !cluster.probe.is_on() {
            return;
        }
        self.next_at = now + INTERVAL;
        let is_quiet = is_quiet(cluster);
        if !is_quiet || !self.was_quiet || now.since(self.last_at) >= QUIET_INTERVAL {
            self.last_at = now;
            let state = self.read(cluster, now);
            cluster.probe.record(|| Fact::ClusterState(Rc::new(state)));
        }
        self.was_quiet = is_quiet;
    }

    fn read(&mut self, cluster: &Cluster, at: Time) -> ClusterState {
        let replicas = cluster.replicas();
        let shards = status::shards(replicas.iter().filter_map(|r| r.descriptor.clone()));
        let healthy = healthy_nodes(cluster);
        let is_down = |node: &&Node| {
            let health = cluster.faults().health(node.id());
            health.has(Effect::StopsTasks) || health.has(Effect::BlocksPlacement)
        };
        let down = cluster.nodes.iter().filter(is_down);
        let nodes = cluster.nodes.iter().map(Node::id);
        let sick: BTreeSet<NodeId> = inserted(nodes.filter(|node| !healthy.contains(node)));
        self.sick_at.extend(sick.iter().map(|node| (*node, at)));
        for node in &cluster.nodes {
            // It may have been down only between two reports.
            if self.starts.insert(node.id(), node.starts()).unwrap_or(1) < node.starts() {
                self.sick_at.insert(node.id(), at);
            }
        }
        let is_trusted = |node: &&NodeId| {
            !cluster.placement.is_draining(**node)
                && self.sick_at.get(*node).is_none_or(|sick_at| at.since(*sick_at) > AVOIDED_FOR)
        };
        let trusted = healthy.iter().filter(is_trusted).copied().collect();
        let has_placement = cluster.placement.is_up()
            && cluster.has_ledger_majority(&|node| healthy.contains(&node), &self.drained);
        self.drained.retain(|node| !has_placement || cluster.placement.is_draining(*node));
        self.expected.update(&shards, &trusted);
        let shards =
            shards.into_iter().filter(|d| !cluster.has_lost_majority(d, &healthy)).map(|d| {
                ShardFact {
                    shard: d.shard,
                    range: d.range,
                    target: cluster
                        .placement
                        .unreached_target(d.shard)
                        .or_else(|| self.expected.target(d.shard)),
                    misplaced: cluster.misplaced(&d, &replicas),
                    members: d.members,
                }
            });
        ClusterState {
            at,
            trusted,
            sick,
            down: down.map(Node::id).collect(),
            has_placement,
            shards: shards.collect(),
            healthy,
        }
    }
}

fn is_quiet(cluster: &Cluster) -> bool {
    let acts_by_itself = cluster.options.changes_shards_automatically();
    let runs = |node: &Node| node.status() == NodeStatus::Up;
    cluster.placement.is_idle() && !acts_by_itself && cluster.nodes.iter().all(runs)
}

fn healthy_nodes(cluster: &Cluster) -> BTreeSet<NodeId> {
    let works =
        |node: &&Node| cluster.faults().health(node.id()).is_healthy() && node.halted().is_none();
    let mut healthy: BTreeSet<NodeId> = inserted(cluster.nodes.iter().filter(works).map(Node::id));
    // If two nodes do not reach each other, the one that reaches fewer nodes counts as sick.
    let is_linked = |one: NodeId, other: NodeId| {
        one == other || cluster.wire.is_healthy(one, other) && cluster.wire.is_healthy(other, one)
    };
    loop {
        let unreached =
            |node: NodeId| healthy.iter().filter(|other| !is_linked(node, **other)).count();
        let worst = healthy.iter().map(|node| (unreached(*node), *node)).max();
        let Some((1.., node)) = worst else { return healthy };
        healthy.remove(&node);
    }
}
