//! Which keys the cluster can serve, whether clients use them or not. The checker for response times needs
//! this.
//!
//! A key can be served if some replica of its shard can be elected and commit. That replica is healthy and
//! applies entries, reaches a quorum of healthy voters of the newest membership in its log, and its log is at
//! least as long as theirs. A replica is healthy if it is initialized and its node runs, flushes in
//! reasonable time and reaches clients. A disk that is too slow for an election does no harm while the shard
//! has a leader. Everything is computed again only after an event that may change it.

use std::rc::Rc;
use std::time::Duration;

use litemap::LiteMap;

use crate::cluster::Cluster;
use crate::view::Fault;
use shardscope_core::event::{Event, EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::KeyRange;
use shardscope_core::node::Node;
use shardscope_core::node::status::shards;
use shardscope_core::raft::state::has_quorum;
use shardscope_core::raft::types::LogId;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::ExternalPeer;

/// The ranges that the cluster can serve.
pub(crate) struct ServableRanges {
    served: Rc<Vec<KeyRange>>,
    leaders: LiteMap<ShardId, NodeId>,
    /// Shards whose leader has just been deposed by an operator, or hit by a fault. They count as unavailable until the
    /// next update: each time, clients may have to wait for another election.
    disturbed: Vec<ShardId>,
    is_outdated: bool,
}

impl Default for ServableRanges {
    fn default() -> Self {
        Self {
            served: Rc::default(),
            leaders: LiteMap::new(),
            disturbed: Vec::new(),
            is_outdated: true,
        }
    }
}

impl ServableRanges {
    pub(crate) fn note(&mut self, event: &Event) {
        match event.kind {
            EventKind::ElectionForced { shard, .. } => self.disturbed.push(shard),
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. } => {
                self.leaders.insert(shard, node);
            }
            _ => {}
        }
        if let Some(fault) = Fault::of(&event.kind) {
            let hit = self.leaders.iter().filter(|(_, node)| fault.is_at(node.0));
            self.disturbed.extend(hit.map(|(shard, _)| *shard));
        }
        self.is_outdated |= !matches!(
            event.kind,
            EventKind::MessageSent { .. }
                | EventKind::MessageDelivered { .. }
                | EventKind::MessageDropped { .. }
                | EventKind::MessageDelayed { .. }
                | EventKind::MessageDuplicated { .. }
                | EventKind::MessageReleased { .. }
                | EventKind::Applied { .. }
                | EventKind::WriteApplied { .. }
                | EventKind::StaleRefused { .. }
                | EventKind::SnapshotTaken { .. }
                | EventKind::Invoked { .. }
                | EventKind::Scanned { .. }
                | EventKind::Completed { .. }
                | EventKind::RouteRepaired { .. }
                | EventKind::PlacementStep { .. }
                | EventKind::PlacementReached { .. }
                | EventKind::ShardHot { .. }
                | EventKind::StepRefused { .. }
        );
    }

    /// The ranges that the cluster can serve now, if they have changed.
    pub(crate) fn update(&mut self, cluster: &Cluster) -> Option<Rc<Vec<KeyRange>>> {
        if !std::mem::take(&mut self.is_outdated) {
            return None;
        }
        let disturbed = std::mem::take(&mut self.disturbed);
        self.is_outdated = !disturbed.is_empty();
        let replicas: Vec<ReplicaStatus> =
            cluster.nodes.iter().flat_map(Node::replica_statuses).collect();
        let shards = shards(replicas.iter().filter_map(|r| r.descriptor.clone()));
        let shards = shards.into_iter().filter(|d| !disturbed.contains(&d.shard));
        let served = shards.filter(|d| {
            let of = replicas.iter().filter(|r| r.address.shard == d.shard);
            can_serve(cluster, &of.collect::<Vec<_>>())
        });
        let served: Vec<KeyRange> = served.map(|d| d.range).collect();
        if *self.served == served {
            return None;
        }
        self.served = Rc::new(served);
        Some(Rc::clone(&self.served))
    }
}

/// Whether one of a shard's replicas can be elected and commit.
fn can_serve(cluster: &Cluster, replicas: &[&ReplicaStatus]) -> bool {
    let election_flush = Duration::from_nanos(cluster.options.longest_flush_ns());
    let healthy: Vec<Healthy<'_>> =
        replicas.iter().filter_map(|replica| Healthy::check(cluster, replica)).collect();
    let is_connected = |one: NodeId, other: NodeId| {
        one == other || cluster.wire.is_healthy(one, other) && cluster.wire.is_healthy(other, one)
    };
    let can_lead = |candidate: &Healthy<'_>| {
        let address = candidate.status.address;
        let can_follow = |other: &Healthy<'_>| {
            let flushes_in_time = other.flush_latency <= election_flush || candidate.leads(other);
            let is_behind = other.last_entry <= candidate.last_entry;
            flushes_in_time && is_behind && is_connected(address.node, other.status.address.node)
        };
        let is_live = |replica| {
            healthy.iter().any(|other| other.status.address.replica == replica && can_follow(other))
        };
        let node = cluster.node(address.node).ok();
        let membership = node.and_then(|node| node.newest_membership(address.shard));
        membership.is_some_and(|membership| has_quorum(&membership, is_live))
    };
    healthy.iter().any(|candidate| !candidate.status.is_apply_held && can_lead(candidate))
}

/// An initialized replica whose node runs, flushes its disk and reaches clients.
struct Healthy<'a> {
    status: &'a ReplicaStatus,
    /// The last entry in its log.
    last_entry: Option<LogId>,
    flush_latency: Duration,
}

impl<'a> Healthy<'a> {
    fn check(cluster: &Cluster, status: &'a ReplicaStatus) -> Option<Self> {
        let is_initialized = status.raft.is_some() && status.descriptor.is_some();
        let node = cluster.node(status.address.node).ok().filter(|_| is_initialized)?;
        let is_healthy =
            cluster.can_flush(node) && cluster.wire.is_connected(node.id(), ExternalPeer::Clients);
        is_healthy.then(|| Self {
            status,
            last_entry: node.last_log_id(status.address),
            flush_latency: cluster.medium(node).latency(),
        })
    }

    /// Whether it leads, and the other replica follows it.
    fn leads(&self, other: &Self) -> bool {
        let leader = other.status.raft.as_ref().and_then(|raft| raft.leader);
        self.status.leads() && leader == Some(self.status.address.replica)
    }
}
