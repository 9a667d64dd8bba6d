//! What the page's scene draws besides the view: the keys in replicas and snapshots, placement's plan, and the sides of a
//! partition.
//!
//! This reads state machines, messages and links directly, so only the simulated cluster has it.

mod keys;
mod lost_messages;
mod partition;
mod plan;
mod remains;
mod request;
mod sites;

use serde::Serialize;

use super::snapshot::CLIENTS_SHOWN;
use super::{ClusterHistory, Performance};
use crate::cluster::Cluster;
use crate::view::{ReplicaView, View};
use keys::{Cells, ReplicaKeys, SnapshotKeys};
pub(crate) use lost_messages::label_of_kind;
use lost_messages::{LostMessage, lost_messages};
use partition::PartitionSide;
use plan::Plan;
pub(crate) use plan::label_of_order;
use remains::{Remains, Tombstone};
pub use request::PendingRequest;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::KeyRange;
use shardscope_core::node::Node;
use shardscope_core::runtime::nanos;
use sites::Site;

/// The details of the scene at one instant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SceneDetails {
    /// The number of consecutive keys that one cell stands for.
    pub keys_per_cell: u64,
    /// Whether there are so few keys that cells show their values.
    pub shows_values: bool,
    /// The keys of each replica that is neither asleep nor down. Empty if there are too many shards to draw them.
    pub replicas: Vec<ReplicaKeys>,
    /// The keys of each snapshot in flight. Empty if there are too many shards to draw them.
    pub snapshots: Vec<SnapshotKeys>,
    /// The replicas of merged shards that their own node has not absorbed yet. The view leaves them out.
    pub unabsorbed: Vec<ReplicaView>,
    /// The tombstones on the nodes' disks. Empty if there are too many shards to draw them.
    pub tombstones: Vec<Tombstone>,
    /// The first and last keys of the ranges that no replica has.
    pub orphaned: Vec<(u64, u64)>,
    /// The same for the keys that two replicas have served.
    pub contested: Vec<(u64, u64)>,
    /// The newest change that placement has not finished.
    pub plan: Option<Plan>,
    /// The id and the content of each order in flight.
    pub orders: Vec<(u64, String)>,
    /// The groups of nodes between which all links are cut; empty without a partition.
    pub sides: Vec<PartitionSide>,
    /// The messages that were lost a moment ago.
    pub lost: Vec<LostMessage>,
    /// The ids of the messages that are held or delayed.
    pub delayed: Vec<u64>,
    /// The requests that have succeeded, of all clients, and the time of the last one.
    pub served: Option<(u64, u64)>,
    /// Where the nodes are; empty if all are in one site.
    pub sites: Vec<Site>,
    /// The shards of which no majority of the voters is running. A joint configuration needs two majorities.
    pub without_majority: Vec<u64>,
    /// The nodes that run no replica yet, because they are checking their disks.
    pub starting: Vec<u16>,
    /// The nodes that have met another history of the cluster, and serve nothing.
    pub halted: Vec<u16>,
    /// The nodes that are out of service.
    pub draining: Vec<u16>,
    /// Those of them that can be switched off.
    pub drained: Vec<u16>,
    /// For each node, how many milliseconds of the last second it spent on clients, and how many on following. Empty if
    /// the nodes have no limit.
    pub busy_ms: Vec<(u64, u64)>,
    /// The requests of the view's clients.
    pub requests: Vec<PendingRequest>,
    /// For each of those clients, the node that it has asked last.
    pub last_asked: Vec<Option<u16>>,
    /// Where the shards that placement is changing will end up.
    pub destinations: Vec<Destination>,
    /// The newest commands to placement, each with its result, oldest first.
    pub commands: Vec<String>,
    /// Throughput and latency in the last second.
    pub performance: Performance,
    /// The same before the last command that split or moved a shard, or changed its leader. Neither second lies
    /// in an outage: `None` if there are no two such seconds.
    pub performance_before: Option<Performance>,
}

/// The nodes that a shard is moving to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Destination {
    /// The shard's id.
    shard: u64,
    /// The nodes of its voters.
    voters: Vec<u16>,
    /// The nodes of its learners.
    learners: Vec<u16>,
}

const COMMANDS_SHOWN: usize = 5;

/// With more shards, a replica is too small to show single keys.
const SHARDS_WITH_KEYS_MAX: usize = 16;

impl SceneDetails {
    pub(crate) fn read(
        cluster: &Cluster,
        history: &ClusterHistory,
        contested: &[KeyRange],
    ) -> Self {
        let cells = Cells::new(cluster.options.key_space());
        let (absorbed, shards): (Vec<_>, Vec<_>) =
            history.ranges.shards().partition(|shard| history.ranges.is_absorbed(*shard));
        let drains = cluster.placement.drains();
        let limited = cluster.nodes.iter().filter(|_| cluster.options.node_capacity > 0);
        let ms = |time| nanos(time) / 1_000_000;
        let nodes_that = |is: fn(&Node) -> bool| {
            cluster.nodes.iter().filter(|it| is(it)).map(|it| it.id().0).collect()
        };
        let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect();
        let destinations = shards.iter().filter_map(|shard| {
            let layout = cluster.destination(*shard)?;
            Some(Destination {
                shard: shard.0,
                voters: ids(&layout.voters),
                learners: ids(&layout.learners),
            })
        });
        let clients = cluster.clients.iter().take(CLIENTS_SHOWN);
        let served = cluster.clients.iter().map(|it| it.activity().ok).sum();
        let ends = |it: &KeyRange| (it.start.0, it.last().0);
        let mut details = Self {
            plan: Plan::read(cluster),
            orders: cluster.wire.in_flight(|all| {
                let shown = all.take(View::MESSAGES_MAX);
                shown.filter_map(|(it, _)| Some((it.id, label_of_order(&it.payload)?))).collect()
            }),
            contested: contested.iter().map(ends).collect(),
            orphaned: Vec::new(),
            tombstones: Vec::new(),
            sites: sites::read(cluster, history),
            last_asked: clients.clone().map(|it| Some(it.activity().asked_node?.0)).collect(),
            requests: clients
                .filter_map(|it| PendingRequest::of(it.id(), &it.activity()))
                .collect(),
            destinations: destinations.collect(),
            commands: cluster
                .command_results(COMMANDS_SHOWN)
                .iter()
                .map(ToString::to_string)
                .collect(),
            performance: history.load.performance(cluster.runtime.now()),
            performance_before: history.performance_before(cluster.runtime.now()),
            busy_ms: limited.map(Node::busy_times).map(|it| (ms(it.0), ms(it.1))).collect(),
            starting: nodes_that(Node::is_checking_disk),
            halted: nodes_that(|node| node.halted().is_some()),
            draining: drains.iter().map(|it| it.node.0).collect(),
            drained: drains.iter().filter(|it| it.is_complete).map(|it| it.node.0).collect(),
            keys_per_cell: cells.keys_per_cell,
            shows_values: cells.shows_values,
            lost: lost_messages(cluster),
            delayed: delayed_messages(cluster),
            served: history.load.last().map(|last| (served, last.as_nanos())),
            replicas: Vec::new(),
            snapshots: Vec::new(),
            unabsorbed: unabsorbed_replicas(&absorbed, cluster),
            without_majority: partition::without_majority(cluster, &shards),
            sides: partition::sides(cluster, &shards),
        };
        if shards.len() <= SHARDS_WITH_KEYS_MAX {
            details.replicas = cells.of_replicas(cluster);
            details.snapshots = cells.of_snapshots(cluster);
            let Remains { tombstones, orphaned } = Remains::read(cluster);
            details.tombstones = tombstones;
            details.orphaned = orphaned.iter().map(ends).collect();
        }
        details
    }
}

/// The replicas of shards that another node has already merged away.
fn unabsorbed_replicas(absorbed: &[ShardId], cluster: &Cluster) -> Vec<ReplicaView> {
    let mut replicas = Vec::new();
    for node in cluster.nodes.iter().filter(|_| !absorbed.is_empty()) {
        let running = absorbed.iter().filter_map(|shard| node.replica_status(*shard));
        let stored = node.stored_replicas();
        let stored = stored.iter().filter(|r| absorbed.contains(&r.address.shard));
        let all = running.map(|r| ReplicaView::from(&r)).chain(stored.map(ReplicaView::asleep));
        replicas.extend(all.filter(|replica| replica.range.is_some()));
    }
    replicas
}

fn delayed_messages(cluster: &Cluster) -> Vec<u64> {
    let mut ids: Vec<u64> =
        cluster.wire.in_flight(|all| all.take(View::MESSAGES_MAX).map(|it| it.0.id).collect());
    ids.retain(|id| cluster.wire.is_delayed(*id) == Some(true));
    ids
}
