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

/// What the disks of all nodes say, whether the nodes run or not.
pub(super) struct Remains {
    /// The newest tombstone of each shard on each node that has no newer replica of it.
    pub(super) tombstones: Vec<Tombstone>,
    /// The keys that are in the range of no replica.
    pub(super) orphaned: Vec<KeyRange>,
}

impl Remains {
    pub(super) fn read(cluster: &Cluster) -> Self {
        let mut tombstones: Vec<Tombstone> = Vec::new();
        let mut orphaned = vec![cluster.options.key_space()];
        for node in &cluster.nodes {
            let live = rows::live(node.id(), node.disk());
            for range in live.iter().filter_map(|it| rows::range(node.disk(), it.replica)) {
                orphaned = orphaned.iter().flat_map(|part| part.difference(&range)).collect();
            }
            let is_replaced = |shard| live.iter().any(|it| it.shard == shard);
            for dead in node.tombstones().into_iter().filter(|it| !is_replaced(it.shard)) {
                let (id, shard, node) = (dead.replica.0, dead.shard.0, dead.node.0);
                tombstones.retain(|it| (it.node, it.shard) != (node, shard));
                tombstones.push(Tombstone { id, shard, node, refuses: None });
            }
        }
        add_refusals(&mut tombstones, cluster);
        Self { tombstones, orphaned }
    }
}

fn add_refusals(tombstones: &mut [Tombstone], cluster: &Cluster) {
    cluster.wire.in_flight(|all| {
        for (message, _) in all {
            if let Message::RaftReply(RaftReply::Gone { .. }) = message.payload
                && let (Endpoint::Node(from), Endpoint::Node(to)) = (message.from, message.to)
                && let Some(shard) = message.shard
                && let Some(tombstone) =
                    tombstones.iter_mut().find(|it| (it.node, it.shard) == (from.0, shard.0))
            {
                tombstone.refuses.get_or_insert(to.0);
            }
        }
    });
}
