//! Follows a shard that moves: its learners, its membership changes, and the deletion of its old replicas.

use super::nodes::Nodes;
use super::step::MoveStep;
use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, Origin, PlacementStep};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::Descriptor;
use shardscope_core::traffic::{Endpoint, MessageKind};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Relocation {
    /// The newest membership that a replica has applied.
    conf_ver: u64,
    members: Nodes,
    voters: Nodes,
    /// The narrator describes only the first new replica, because the others do the same.
    has_created: bool,
    /// The size of a snapshot's offer, which is a message of the same kind, and always comes first.
    offer_bytes: Option<u32>,
    /// The new learners without data, and those with it.
    empty: Nodes,
    filled: Nodes,
    /// The learners whose promotion placement has ordered, until it is complete.
    promoted: Nodes,
    /// The nodes that are no longer members, but still have their replicas.
    removed: Nodes,
    deleted: Nodes,
}

impl Relocation {
    pub(super) fn new(shard: ShardId, cluster: &Cluster) -> Option<Self> {
        let known = cluster.nodes.iter().filter_map(|node| node.replica_status(shard)?.descriptor);
        Some(Self::default().with_members(&known.max_by_key(|it| it.epoch.conf_ver)?))
    }

    /// Begins with these voters, unless it knows better.
    pub(super) fn restarted(self, initial: Nodes) -> Self {
        let (members, voters) =
            if self.voters.is_empty() { (initial, initial) } else { (self.members, self.voters) };
        Self { conf_ver: self.conf_ver, members, voters, ..Self::default() }
    }

    /// Waits for the snapshots of all these nodes, although placement adds them one by one.
    pub(super) fn towards(self, members: Nodes) -> Self {
        Self { empty: members.without(self.members), ..self }
    }

    /// The shard will be split off this one, and begin with its members.
    pub(super) fn inheriting(self, parent: &Descriptor) -> Self {
        if parent.epoch.conf_ver > self.conf_ver { self.with_members(parent) } else { self }
    }

    fn with_members(self, Descriptor { epoch, members, .. }: &Descriptor) -> Self {
        Self {
            conf_ver: epoch.conf_ver,
            members: members.iter().map(|member| member.node).collect(),
            voters: members.iter().filter(|it| it.voter).map(|member| member.node).collect(),
            ..self
        }
    }

    /// A member that placement must replace, and has left out of the shard's target.
    pub(super) fn replaced_node(&self, shard: ShardId, cluster: &Cluster) -> Option<NodeId> {
        let target = cluster.placement.target(shard)?;
        let is_wanted = |node| target.voters.contains(&node) || target.learners.contains(&node);
        self.members
            .iter()
            .find(|node| cluster.placement.must_leave(shard, *node) && !is_wanted(*node))
    }

    /// Notes an event of this shard. `will_delete` says whether to wait for a removed node.
    pub(super) fn note(
        &mut self,
        event: &EventKind,
        will_delete: &dyn Fn(NodeId) -> bool,
    ) -> Option<MoveStep> {
        match *event {
            EventKind::PlacementStep { step: PlacementStep::AddLearner { node, .. }, .. } => {
                self.empty.insert(node);
                None
            }
            EventKind::ReplicaStarted { node, origin: Origin::Message, .. }
                if !self.has_created && !self.voters.contains(node) =>
            {
                self.has_created = true;
                Some(MoveStep::Created(node))
            }
            EventKind::MessageSent {
                kind: MessageKind::Snapshot,
                reply: false,
                to: Endpoint::Node(to),
                bytes,
                ..
            } if self.empty.contains(to) => {
                (bytes > *self.offer_bytes.get_or_insert(bytes)).then_some(MoveStep::SnapshotSent)
            }
            EventKind::SnapshotInstalled { node, .. } if !self.voters.contains(node) => {
                self.empty.remove(node);
                self.filled.insert(node);
                self.empty.is_empty().then(|| MoveStep::HasData(std::mem::take(&mut self.filled)))
            }
            EventKind::PlacementStep { step: PlacementStep::Promote { ref nodes }, .. }
                if self.promoted != Nodes::of(nodes) =>
            {
                self.promoted = Nodes::of(nodes);
                Some(MoveStep::Promoting(self.promoted))
            }
            EventKind::MembershipApplied { ref descriptor, index, .. }
                if descriptor.epoch.conf_ver > self.conf_ver =>
            {
                self.note_membership(descriptor, index)
            }
            EventKind::TransferStarted { node: from, to, .. } => {
                Some(MoveStep::Transferring { from, to })
            }
            EventKind::ReplicaDestroyed { node, .. } if self.removed.contains(node) => {
                self.removed.remove(node);
                self.deleted.insert(node);
                (!self.removed.iter().any(will_delete))
                    .then(|| MoveStep::Deleted(std::mem::take(&mut self.deleted)))
            }
            _ => None,
        }
    }

    fn note_membership(&mut self, new: &Descriptor, index: u64) -> Option<MoveStep> {
        let old = std::mem::replace(self, self.with_members(new));
        let removed = old.members.without(self.members);
        if new.joint && !self.voters.without(old.voters).is_empty() {
            Some(MoveStep::Joint { index })
        } else if !removed.is_empty() {
            removed.iter().for_each(|node| self.removed.insert(node));
            (self.empty, self.filled) = (self.empty.without(removed), self.filled.without(removed));
            Some(MoveStep::Removed(removed))
        } else if !new.joint && self.promoted.iter().any(|node| self.voters.contains(node)) {
            self.promoted = Nodes::default();
            Some(MoveStep::LeftJoint { index, voters: self.voters.len() })
        } else {
            None
        }
    }

    /// The last step, if placement has reached its target.
    pub(super) fn ending(
        &self,
        shard: ShardId,
        cluster: &Cluster,
        history: &ClusterHistory,
    ) -> Option<MoveStep> {
        let leader = history.serving_leader(shard, cluster.runtime.now())?;
        let (voters, learners) = (self.voters, self.members.without(self.voters));
        let waits = self.removed.iter().any(|node| will_delete(node, shard, cluster));
        (!waits).then_some(MoveStep::Done { voters, learners, leader })
    }
}

/// Whether placement can reach a node, which has yet to delete its replica.
pub(super) fn will_delete(node: NodeId, shard: ShardId, cluster: &Cluster) -> bool {
    cluster.placement.is_live(node) && cluster.running_replica(node, shard).is_some()
}
