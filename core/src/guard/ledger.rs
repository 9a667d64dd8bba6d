//! The part of placement's state that it cannot learn from the shards.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Epoch};
use crate::majority::has_majority;

/// The ids that may be in use, and the changes under way.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ledger {
    /// Counts placement's starts, and the changes of its plans since the last start.
    pub(crate) version: (u64, u64),
    /// The first ids that are not reserved.
    pub(crate) shard_ids: u64,
    pub(crate) replica_ids: u64,
    pub(crate) client_ids: u64,
    /// The nodes that keep the ledger. A node that has never started is not among them.
    pub(crate) keepers: BTreeSet<NodeId>,
    /// The same, with the nodes that are becoming keepers. As in joint consensus, both sets need a majority.
    pub(crate) next_keepers: BTreeSet<NodeId>,
    pub(crate) targets: Vec<Target>,
    pub(crate) merges: Vec<OpenMerge>,
}

/// A layout that a shard may not have reached yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Target {
    pub(crate) shard: ShardId,
    pub(crate) voters: Vec<NodeId>,
    pub(crate) learners: Vec<NodeId>,
}

/// The nodes that are out of service, in order.
///
/// They are stored as the target of [`SHARD`](Self::SHARD), so that they share the version and the recovery of all
/// plans.
pub(crate) struct Drains {
    pub(crate) requested: Vec<NodeId>,
    /// The nodes that have been emptied, and count towards no majority.
    pub(crate) released: Vec<NodeId>,
}

impl Drains {
    /// No shard has this id.
    pub(crate) const SHARD: ShardId = ShardId(0);
}

impl From<Drains> for Target {
    fn from(Drains { requested, released }: Drains) -> Self {
        Self { shard: Drains::SHARD, voters: requested, learners: released }
    }
}

/// A merge whose right shard may be frozen: the left and the right shard, and their epochs at its start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OpenMerge {
    pub(crate) shards: [Descriptor; 2],
    pub(crate) epochs: [Epoch; 2],
}

impl Ledger {
    /// The voters that a shard is to get, if it is changing.
    #[must_use]
    pub fn target_voters(&self, shard: ShardId) -> Option<&[NodeId]> {
        self.targets.iter().find(|target| target.shard == shard).map(|target| &target.voters[..])
    }

    /// Adds what `other` knows. The order in which ledgers arrive does not matter.
    pub(crate) fn absorb(&mut self, other: Self) {
        self.shard_ids = self.shard_ids.max(other.shard_ids);
        self.replica_ids = self.replica_ids.max(other.replica_ids);
        self.client_ids = self.client_ids.max(other.client_ids);
        self.keepers.extend(other.keepers);
        self.next_keepers.extend(other.next_keepers);
        if other.version > self.version {
            (self.version, self.targets, self.merges) =
                (other.version, other.targets, other.merges);
        }
    }

    /// Whether it knows all that `other` does.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        self.version >= other.version
            && self.shard_ids >= other.shard_ids
            && self.replica_ids >= other.replica_ids
            && self.client_ids >= other.client_ids
            && other.keepers.iter().all(|node| self.keepers.contains(node))
            && other.next_keepers.iter().all(|node| self.next_keepers.contains(node))
    }

    /// Released nodes and those after `last` have left the cluster.
    fn has_left(&self, node: NodeId, last: NodeId) -> bool {
        node > last
            || self
                .targets
                .iter()
                .any(|it| it.shard == Drains::SHARD && it.learners.contains(&node))
    }

    /// The nodes that should have the ledger.
    pub(crate) fn expected(&self, last: NodeId) -> impl Iterator<Item = &NodeId> {
        self.next_keepers.iter().filter(move |node| !self.has_left(**node, last))
    }

    /// Whether the nodes that `agree` are a majority.
    pub(crate) fn has_majority(&self, last: NodeId, agree: &dyn Fn(NodeId) -> bool) -> bool {
        [&self.keepers, &self.next_keepers].iter().all(|nodes| {
            let nodes = nodes.iter().filter(|node| !self.has_left(**node, last));
            has_majority(nodes, |node| agree(*node))
        })
    }
}
