//! The log of the first shard on each node, including nodes that are down.

use serde::Serialize;

use crate::cluster::Cluster;
use crate::phase::PhasePlan;
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::node::Node;
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::rows;
use shardscope_core::raft::types::NodeDisk;
use shardscope_core::replica::stored_status;

/// The log of one replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct StoredLog {
    /// Its node.
    pub node: NodeId,
    #[serde(skip)]
    pub(crate) replica: ReplicaId,
    /// The number of entries that a snapshot has replaced.
    pub purged: u64,
    /// The terms of the entries after those.
    pub terms: Vec<u64>,
    /// The last entry that it knows to be committed.
    pub commit: u64,
    /// Whether it votes, as far as it knows.
    pub votes: bool,
}

impl StoredLog {
    pub(crate) fn all(cluster: &Cluster) -> Vec<Self> {
        cluster.nodes.iter().filter_map(Self::on).collect()
    }

    pub(crate) fn on(node: &Node) -> Option<Self> {
        Self::read(node, node.disk())
    }

    /// Reads the entries from `disk`, which is that of the node or a copy of it.
    pub(crate) fn read(node: &Node, disk: &NodeDisk) -> Option<Self> {
        let mut replicas = rows::live(node.id(), disk).into_iter();
        let address = replicas.find(|it| it.shard == PhasePlan::PARENT)?;
        let status = node.replica_status(address.shard).filter(|it| it.raft.is_some());
        let status = status.unwrap_or_else(|| stored_status(address, disk));
        let mut members = status.descriptor.iter().flat_map(|it| &it.members);
        let log = LogStore::new(disk.clone(), address.replica);
        Some(Self {
            node: node.id(),
            replica: address.replica,
            purged: log.purged(),
            terms: log.tail(usize::MAX, |it| it.log_id.leader_id.term),
            // A replica that starts has read its snapshot, but not its commit index yet.
            commit: status.raft.map_or(0, |it| it.committed).max(log.purged()),
            votes: members.any(|it| it.voter && it.node == node.id()),
        })
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.purged + self.terms.len() as u64
    }
}
