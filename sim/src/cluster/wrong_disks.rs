//! The commands that give a node or placement an old, empty or damaged disk.

use std::cell::RefCell;
use std::collections::BTreeSet;

use super::Cluster;
use super::faults::not_now;
use crate::error::CommandError;
use shardscope_core::event::EventKind;
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Descriptor, Member};
use shardscope_core::majority::is_majority;
use shardscope_core::node::Node;
use shardscope_core::placement::PlacementDisk;
use shardscope_core::raft::salvage::StoppedNode;
use shardscope_core::raft::types::{NodeBatch, NodeDisk, Part, ReplicaRows, Row};
use shardscope_core::raft::{row_facts, rows};

/// Placement's disk, and the last backup.
pub(super) struct Disks {
    placement: PlacementDisk,
    placement_copy: RefCell<Option<PlacementDisk>>,
    /// Each node's copy, and whether an original that is gone had come further.
    node_copies: RefCell<Vec<(NodeDisk, Option<bool>)>>,
    /// The node of each erased disk, and the id with which that disk had joined.
    erased: RefCell<Vec<(NodeId, Option<ReplicaId>)>>,
}

impl Disks {
    pub(super) fn new(placement: PlacementDisk) -> Self {
        Self {
            placement,
            placement_copy: RefCell::default(),
            node_copies: RefCell::default(),
            erased: RefCell::default(),
        }
    }
}

const NO_BACKUP: &str = "there is no copy to restore: make one with back_up";

impl Cluster {
    pub(super) fn back_up(&self) {
        let copy = PlacementDisk::immediate();
        copy.format(self.disks.placement.durable_rows());
        self.disks.placement_copy.replace(Some(copy));
        self.disks
            .node_copies
            .replace(self.nodes.iter().map(|node| (copy_of(node), None)).collect());
    }

    /// The copy of a node's disk, and whether it lacks a vote, an entry or a snapshot of the original.
    fn backup_of(&self, node: &Node) -> Option<(NodeDisk, bool)> {
        let (copy, is_old) =
            self.disks.node_copies.borrow().get(usize::from(node.id().0) - 1)?.clone();
        let replicas = |disk: &NodeDisk| row_facts::found(disk, &rows::live(node.id(), disk));
        let is_old = is_old.unwrap_or_else(|| replicas(&copy) != replicas(&copy_of(node)));
        Some((copy, is_old))
    }

    /// Whether placement can give out ids with only these nodes, by the rule in `docs/recovery.md`: it needs a majority of
    /// the nodes that are not drained, and a node that has lost its disk counts only if all answer.
    pub(crate) fn has_ledger_majority(
        &self,
        is_up: &dyn Fn(NodeId) -> bool,
        drained: &[NodeId],
    ) -> bool {
        let (answering, silent): (Vec<_>, Vec<_>) =
            self.nodes.iter().partition(|node| is_up(node.id()));
        let in_service = answering
            .iter()
            .filter(|node| !self.placement.is_draining(node.id()) && !drained.contains(&node.id()));
        let remembering = in_service.clone().filter(|node| !self.has_wrong_disk(node));
        silent.is_empty() || is_majority(remembering.count(), in_service.count() + silent.len())
    }

    /// Whether the node has an empty or old disk, and has not joined again.
    pub(crate) fn has_wrong_disk(&self, node: &Node) -> bool {
        let joined_with = rows::min_replica_id(node.disk());
        self.disks
            .erased
            .borrow()
            .iter()
            .any(|(id, before)| *id == node.id() && joined_with <= *before)
    }

    /// Whether voters have lost their data, and the healthy ones among the others are no majority.
    /// `S28` checks that faults have caused that.
    pub(crate) fn has_lost_majority(&self, shard: &Descriptor, healthy: &BTreeSet<NodeId>) -> bool {
        let is_lost = |member: &&Member| {
            self.node(member.node).is_ok_and(|node| {
                self.has_wrong_disk(node)
                    || rows::is_damaged(node.disk(), member.replica)
                    || Some(member.replica) < rows::min_replica_id(node.disk())
            })
        };
        let voters = shard.members.iter().filter(|member| member.voter);
        let working = voters.clone().filter(|it| !is_lost(it) && healthy.contains(&it.node));
        voters.clone().any(|it| is_lost(&it)) && !is_majority(working.count(), voters.count())
    }

    /// What a power cut would leave on the nodes. Leaves out the empty and old disks that their nodes have not replaced.
    pub(crate) fn stopped_nodes(&self) -> Vec<StoppedNode> {
        let stop = |node: &Node| {
            let disk = copy_of(node);
            let replicas = rows::live(node.id(), &disk).into_iter().map(|it| it.replica);
            let damaged = replicas.filter(|replica| rows::is_damaged(&disk, *replica)).collect();
            StoppedNode { node: node.id(), disk, damaged }
        };
        self.nodes.iter().filter(|node| !self.has_wrong_disk(node)).map(stop).collect()
    }

    /// Erases the disk of a node that is down.
    pub(super) fn erase(&self, node: &Node) {
        if let Some((_, is_old)) = self.backup_of(node) {
            self.disks.node_copies.borrow_mut()[usize::from(node.id().0) - 1].1 = Some(is_old);
        }
        if !self.has_wrong_disk(node) {
            self.disks.erased.borrow_mut().push((node.id(), rows::min_replica_id(node.disk())));
        }
        node.disk().erase();
    }

    pub(super) fn restore_disk(&self, id: NodeId) -> Result<(), CommandError> {
        let node = self.node(id)?;
        let Some((copy, is_old)) = self.backup_of(node) else { return not_now(NO_BACKUP.into()) };
        if !is_old {
            return not_now(format!(
                "the copy of {id}'s disk is not old: {id} has stored nothing since"
            ));
        }
        self.stop(id);
        // To the checkers, the disk is lost: the node must not use any of these replicas.
        self.erase(node);
        node.disk().tamper(copy.durable_rows());
        self.trace.record(EventKind::DiskRestored { node: id });
        Ok(())
    }

    pub(super) fn restore_placement(&self) -> Result<(), CommandError> {
        let Some(copy) = &*self.disks.placement_copy.borrow() else {
            return not_now(NO_BACKUP.into());
        };
        self.replace_placement_disk(Some(copy));
        Ok(())
    }

    pub(super) fn replace_placement_disk(&self, copy: Option<&PlacementDisk>) {
        if self.placement.is_up() {
            self.placement.crash();
        }
        self.disks.placement.erase();
        self.disks.placement.format(copy.map(PlacementDisk::durable_rows).unwrap_or_default());
        self.trace.record(EventKind::PlacementDiskReplaced { is_empty: copy.is_none() });
    }

    /// Flips a bit of the replica's term. Simulated rows have no bytes, so this also plays the part of the store that
    /// finds the wrong checksum.
    pub(super) fn flip_bit(&self, id: NodeId, shard: ShardId) -> Result<(), CommandError> {
        let node = self.node(id)?;
        let durable = copy_of(node);
        let address = rows::live(id, &durable).into_iter().find(|address| address.shard == shard);
        let replica = address.map(|address| address.replica).unwrap_or_default();
        let Some(Row::Vote(mut vote)) = durable.get(&replica.row(Part::Vote)) else {
            return not_now(format!("{id} stores no replica of {shard}: name a node that does"));
        };
        self.stop(id);
        vote.leader_id.term ^= 1;
        let mut batch = NodeBatch::default();
        batch.put(replica.row(Part::Vote), Row::Vote(vote));
        node.disk().tamper(batch);
        self.trace.record(EventKind::BitFlipped { node: id, shard, replica });
        node.fence_off(vec![replica]);
        Ok(())
    }
}

pub(crate) fn copy_of(node: &Node) -> NodeDisk {
    let copy = NodeDisk::immediate();
    copy.format(node.disk().durable_rows());
    copy
}
