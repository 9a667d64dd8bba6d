//! What the disks say about keys and replicas that are gone: tombstones, and keys that no replica has.

use serde::Serialize;

use crate::cluster::Cluster;
use shardscope_core::key::KeyRange;
use shardscope_core::message::Message;
use shardscope_core::raft::message::RaftReply;
use shardscope_core::raft::rows;
use shardscope_core::traffic::Endpoint;

/// What is left of a destroyed replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Tombstone {
    /// The replica's id.
    pub id: u64,
    /// Its shard.
    pub shard: u64,
    /// Its node.
    pub node: u16,
    /// The node to which a refusal is on its way.
    pub refuses: Option<u16>,
}

/// The tombstones of the shards of which their node has no newer replica.
pub(super) fn tombstones(cluster: &Cluster) -> Vec<Tombstone> {
    let mut found = Vec::new();
    for node in &cluster.nodes {
        let live = rows::live(node.id(), node.disk());
        let is_replaced = |shard| live.iter().any(|it| it.shard == shard);
        for dead in node.tombstones().into_iter().filter(|it| !is_replaced(it.shard)) {
            let refuses = cluster.wire.in_flight(|mut all| {
                (&mut all).find_map(|(it, _)| match (&it.payload, it.to) {
                    (Message::RaftReply(RaftReply::Gone { .. }), Endpoint::Node(to))
                        if (it.from, it.shard) == (Endpoint::Node(dead.node), Some(dead.shard)) =>
                    {
                        Some(to.0)
                    }
                    _ => None,
                })
            });
            found.retain(|it: &Tombstone| (it.node, it.shard) != (dead.node.0, dead.shard.0));
            found.push(Tombstone {
                id: dead.replica.0,
                shard: dead.shard.0,
                node: dead.node.0,
                refuses,
            });
        }
    }
    found
}

/// The keys that are in the range of no replica, whether its node runs or not.
pub(super) fn orphaned_keys(cluster: &Cluster) -> Vec<KeyRange> {
    let held = cluster.nodes.iter().flat_map(|node| {
        let live = rows::live(node.id(), node.disk()).into_iter();
        live.filter_map(|it| rows::range(node.disk(), it.replica))
    });
    held.fold(vec![cluster.options.key_space()], |rest, range| {
        rest.iter().flat_map(|part| part.difference(&range)).collect()
    })
}
