//! Takes the snapshot of the simulated cluster from which the page's view is made.

use std::time::Duration;

use super::view::{ClientSnapshot, ClusterSnapshot};
use crate::cluster::Cluster;
use crate::view::{NodeStatus, NodeView, ReplicaView, View};
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::node::{self, Node, status};
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::runtime::{Time, nanos};
use shardscope_core::traffic::{Endpoint, ExternalPeer};

/// For how long a destroyed replica is still shown.
const TOMBSTONE_SHOWN: Duration = Duration::from_millis(400);

/// Maximum number of clients that are shown. Thousands of them, as in a benchmark, would hide everything
/// else.
pub(super) const CLIENTS_SHOWN: usize = 12;

/// Takes a snapshot after `steps` steps. With `logs`, it has the end of each log. The caller adds the
/// traffic.
pub(super) fn take(cluster: &Cluster, steps: u64, logs: bool) -> ClusterSnapshot {
    let now = cluster.runtime.now();
    let since = Time::from_nanos(now.as_nanos().saturating_sub(nanos(TOMBSTONE_SHOWN)));
    let destroyed = cluster.nodes.iter().flat_map(|node| node.destroyed_since(since));
    let nodes = cluster.nodes.iter();
    let logs = nodes.clone().filter(|_| logs).flat_map(|node| node.logs(View::LOG_ENTRIES_MAX));
    let (messages, messages_total) = cluster.wire.message_views();
    let replicas = nodes.clone().flat_map(Node::replica_statuses);
    // A replica whose raft cannot start, because its disk is stuck, has the data that are on the disk.
    let (stopped, replicas): (Vec<ReplicaStatus>, Vec<ReplicaStatus>) =
        replicas.partition(|r| r.raft.is_none() && r.descriptor.is_some());
    let on_disk = |r: ReplicaStatus| {
        let node = cluster.node(r.address.node).ok()?;
        Some(shardscope_core::replica::stored_status(r.address, node.disk()))
    };
    let stopped = stopped.into_iter().filter_map(on_disk);
    let stored: Vec<ReplicaStatus> = nodes.flat_map(Node::stored_replicas).chain(stopped).collect();
    // A shard without a running replica still exists.
    let known = replicas.iter().chain(&stored).filter_map(|replica| replica.descriptor.as_ref());
    ClusterSnapshot {
        time: now,
        steps,
        event_seq: cluster.trace.seq(),
        digest: cluster.trace.digest().to_string(),
        seed: cluster.options.seed.to_string(),
        key_space: cluster.options.key_space(),
        election_timeout_ms: cluster.options.election_timeout_ms,
        nodes: cluster.nodes.iter().map(|n| node_view(n, cluster)).collect(),
        shards: status::shards(known.cloned()),
        logs: logs.collect(),
        asleep: stored.iter().map(ReplicaView::asleep).collect(),
        replicas,
        destroyed: destroyed.map(|(_, address)| address).collect(),
        messages,
        messages_total,
        links: cluster.wire.link_views(),
        clients: cluster.clients.iter().take(CLIENTS_SHOWN).map(|c| client(c, cluster)).collect(),
        placement_note: cluster.placement_note(),
        placement_down: !cluster.placement.is_up(),
        traffic: Vec::new(),
        proposals: cluster.placement.proposals(),
    }
}

fn client(client: &shardscope_core::client::Client, cluster: &Cluster) -> ClientSnapshot {
    let (id, client) = (client.id(), client.status());
    let asked = client.activity.asked_node.filter(|_| client.activity.awaits_reply);
    ClientSnapshot {
        id,
        queue_position: asked.and_then(|node| queue_position(id, node, cluster)),
        home: cluster.options.client_homes.get(id.position()).copied(),
        client,
    }
}

/// The position of a client's request in the queue of a node. It is 0 while the request is served or its
/// reply is in flight, and `None` if the request has not arrived.
fn queue_position(client: ClientId, node: NodeId, cluster: &Cluster) -> Option<u32> {
    let asker = Endpoint::Client(client);
    let is_coming =
        cluster.wire.in_flight(|messages| messages.map(|(e, _)| e.from).any(|from| from == asker));
    if is_coming || !cluster.is_up(node) || !cluster.wire.is_connected(node, ExternalPeer::Clients)
    {
        return None;
    }
    let queue = cluster.node(node).ok()?.queue();
    let ahead = queue.iter().position(|waiting| *waiting == asker);
    Some(ahead.map_or(0, |ahead| u32::try_from(ahead + 1).unwrap_or(u32::MAX)))
}

fn node_view(node: &Node, cluster: &Cluster) -> NodeView {
    let id = node.id();
    let status = match node.status() {
        node::NodeStatus::Up => NodeStatus::Up,
        node::NodeStatus::Paused => NodeStatus::Paused,
        node::NodeStatus::Down => NodeStatus::Down,
    };
    let view = NodeView {
        flush_latency_ns: nanos(cluster.medium(node).latency()),
        ops_per_second: if cluster.is_up(id) { node.operations_per_second() } else { 0 },
        queued: u32::try_from(node.queued()).unwrap_or(u32::MAX),
        ..NodeView::new(id, status, node.starts())
    };
    view.simulated(&cluster.wire, &cluster.runtime, cluster.options.nodes)
}
