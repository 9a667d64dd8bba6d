//! Follows a shard that moves: its learners, its membership changes, and the deletion of its old replicas.

use super::step::MoveStep;
use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, Origin, PlacementStep};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::Descriptor;
use shardscope_core::placement::Layout;

pub(super) struct Relocation {
    /// The newest descriptor that a replica has applied.
    descriptor: Descriptor,
    /// The narrator describes only the first new replica, because the others do the same.
    has_created: bool,
    has_snapshot: bool,
    /// The learners whose promotion placement has ordered, until it is complete.
    promoted: Vec<NodeId>,
    /// The nodes that are no longer members, but still have their replicas.
    removed: Vec<NodeId>,
    deleted: Vec<NodeId>,
}

impl Relocation {
    pub(super) fn new(shard: ShardId, cluster: &Cluster) -> Option<Self> {
        let known = cluster.nodes.iter().filter_map(|node| node.replica_status(shard)?.descriptor);
        Some(Self {
            descriptor: known.max_by_key(|descriptor| descriptor.epoch.conf_ver)?,
            has_created: false,
            has_snapshot: false,
            promoted: Vec::new(),
            removed: Vec::new(),
            deleted: Vec::new(),
        })
    }

    /// A member that placement must replace, and has left out of the shard's target.
    pub(super) fn replaced_node(&self, cluster: &Cluster) -> Option<NodeId> {
        let target = cluster.placement.target(self.descriptor.shard)?;
        let is_wanted = |node| target.voters.contains(&node) || target.learners.contains(&node);
        let mut members = self.descriptor.members.iter().map(|member| member.node);
        members.find(|node| {
            cluster.placement.must_leave(self.descriptor.shard, *node) && !is_wanted(*node)
        })
    }

    /// Notes an event of this shard.
    pub(super) fn note(&mut self, event: &EventKind, cluster: &Cluster) -> Option<MoveStep> {
        let votes = |node| self.descriptor.member_on(node).is_some_and(|member| member.voter);
        match *event {
            EventKind::ReplicaStarted { node, origin: Origin::Message, .. }
                if !self.has_created && !votes(node) =>
            {
                self.has_created = true;
                Some(MoveStep::Created(node))
            }
            EventKind::SnapshotInstalled { node, .. } if !self.has_snapshot && !votes(node) => {
                self.has_snapshot = true;
                Some(MoveStep::SnapshotInstalled(node))
            }
            EventKind::PlacementStep { step: PlacementStep::Promote { ref nodes }, .. }
                if self.promoted != *nodes =>
            {
                self.promoted.clone_from(nodes);
                Some(MoveStep::CaughtUp(nodes.clone()))
            }
            EventKind::MembershipApplied { ref descriptor, .. }
                if descriptor.epoch.conf_ver > self.descriptor.epoch.conf_ver =>
            {
                self.note_membership(descriptor)
            }
            EventKind::ReplicaDestroyed { node, .. } if self.removed.contains(&node) => {
                self.removed.retain(|other| *other != node);
                self.deleted.push(node);
                (!self.awaits_deletion(cluster))
                    .then(|| MoveStep::Deleted(std::mem::take(&mut self.deleted)))
            }
            _ => None,
        }
    }

    fn note_membership(&mut self, new: &Descriptor) -> Option<MoveStep> {
        let old = Layout::of(&std::mem::replace(&mut self.descriptor, new.clone()));
        let voters = Layout::of(new).voters;
        let added: Vec<_> =
            voters.iter().copied().filter(|node| !old.voters.contains(node)).collect();
        let mut removed = [old.voters, old.learners].concat();
        removed.retain(|node| new.member_on(*node).is_none());
        if !added.is_empty() {
            Some(MoveStep::Promoted(added))
        } else if !removed.is_empty() {
            self.removed.retain(|node| !removed.contains(node));
            self.removed.extend(&removed);
            Some(MoveStep::Removed(removed))
        } else if !new.joint && self.promoted.iter().any(|node| voters.contains(node)) {
            self.promoted.clear();
            Some(MoveStep::LeftJoint { voters: voters.len() })
        } else {
            None
        }
    }

    /// Whether a node that placement can reach has yet to delete its replica.
    fn awaits_deletion(&self, cluster: &Cluster) -> bool {
        self.removed.iter().any(|node| {
            cluster.placement.is_live(*node)
                && cluster.running_replica(*node, self.descriptor.shard).is_some()
        })
    }

    /// The last step, if placement has reached its target.
    pub(super) fn ending(&self, cluster: &Cluster, history: &ClusterHistory) -> Option<MoveStep> {
        let leader = history.working_leader(self.descriptor.shard)?;
        (!self.awaits_deletion(cluster))
            .then(|| MoveStep::Done { layout: Layout::of(&self.descriptor), leader })
    }
}
