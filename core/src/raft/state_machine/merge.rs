//! Applies the entries of a merge. `placement/merge.rs` describes the protocol.

use super::StateMachine;
use crate::event::{EventKind, MergeStep};
use crate::id::{ReplicaAddress, ReplicaId};
use crate::raft::entry::{Applied, Merge, Proposal};
use crate::raft::state::ShardState;
use crate::raft::to_node::ToNode;
use crate::raft::types::{Entry, EntryPayload, LogId, NodeBatch, ReplicaRows};
use crate::raft::{frozen, rows};

impl StateMachine {
    /// The merge for which the replica is frozen.
    pub(crate) fn frozen(&self) -> Option<Merge> {
        self.0.applied.borrow().frozen
    }

    /// Whether the step would have an effect now.
    pub(crate) fn can_apply(&self, step: MergeStep, merge: &Merge) -> bool {
        let Some(epoch) = self.state(|state| state.epoch) else { return false };
        match (step, self.frozen()) {
            (_, Some(frozen)) => step == MergeStep::Thaw && frozen == *merge,
            (MergeStep::Freeze, None) => epoch == merge.right_epoch,
            (MergeStep::Absorb, None) => epoch == merge.left_epoch,
            // A membership change must not prevent the cancellation.
            (MergeStep::Fence, None) => epoch.version == merge.left_epoch.version,
            (MergeStep::Thaw, None) => epoch.version == merge.right_epoch.version,
        }
    }

    /// The steps of merges that are in the log and not applied yet.
    pub(crate) fn unapplied_merge_steps(&self) -> impl Iterator<Item = MergeStep> {
        let applied = self.applied_index();
        let step = |entry: &Entry| match entry.payload {
            EntryPayload::Normal(Proposal::Merge(step, _)) if entry.log_id.index > applied => {
                Some(step)
            }
            _ => None,
        };
        self.log().tail(usize::MAX, step).into_iter().flatten()
    }

    /// Whether `entry` absorbs a shard of which this node has no frozen copy. Every member had one before the entry was
    /// proposed, but its rows may have been damaged since.
    pub(crate) fn lacks_copy_for(&self, entry: &Entry) -> bool {
        matches!(&entry.payload, EntryPayload::Normal(Proposal::Merge(MergeStep::Absorb, merge))
            if self.can_apply(MergeStep::Absorb, merge) && self.frozen_copy(merge).is_none())
    }

    fn frozen_copy(&self, merge: &Merge) -> Option<ReplicaId> {
        frozen::all(&self.0.disk).find(|(_, frozen)| frozen == merge).map(|(replica, _)| replica)
    }

    pub(super) fn apply_merge_step(
        &self,
        log_id: LogId,
        step: MergeStep,
        merge: &Merge,
    ) -> Applied {
        if !self.can_apply(step, merge) {
            return Applied::Stale;
        }
        let event = match step {
            MergeStep::Freeze => Some(self.apply_freeze(log_id, merge)),
            MergeStep::Absorb => self.apply_absorb(log_id, merge),
            MergeStep::Fence | MergeStep::Thaw => self.raise_version(log_id),
        };
        self.0
            .trace
            .record(event.expect("the replica is initialized, and has the copy that it needs"));
        Applied::MergeStep
    }

    /// Freezes the right shard, and writes its final data to the disk, where the left shard will find them.
    fn apply_freeze(&self, log_id: LogId, merge: &Merge) -> EventKind {
        let ReplicaAddress { node, shard, replica } = self.0.address;
        // The snapshot ends before this entry, so a restart applies the freeze again.
        let before = self.0.applied.borrow().last;
        self.0.disk.write(self.snapshot_batch(before), None);
        self.0.applied.borrow_mut().frozen = Some(*merge);
        let (index, version) = (log_id.index, merge.right_epoch.version);
        EventKind::ShardFrozen { node, shard, replica, index, version, into: merge.left }
    }

    /// Absorbs this node's copy of the right shard. One batch writes the merged shard and the tombstone of that copy.
    fn apply_absorb(&self, log_id: LogId, merge: &Merge) -> Option<EventKind> {
        let copy = self.frozen_copy(merge)?;
        let right = rows::snapshot(&self.0.disk, copy)?;
        let absorbed = Box::new(rows::descriptor(&self.0.disk, copy)?);
        self.0.applied.borrow_mut().shard.as_mut()?.absorb(&right.state, merge.merged_version());

        let mut batch = self.snapshot_batch(Some(log_id));
        self.destroy_absorbed(&mut batch, copy, merge);
        self.0.disk.write_and_flush(batch);

        let ReplicaAddress { node, replica, .. } = self.0.address;
        let merged = Box::new(self.descriptor()?);
        Some(EventKind::MergeApplied { node, merged, absorbed, replica, index: log_id.index })
    }

    /// Ends the shard's part in a merge: the new version makes every step of that attempt stale.
    fn raise_version(&self, log_id: LogId) -> Option<EventKind> {
        let was_frozen = self.0.applied.borrow_mut().frozen.take().is_some();
        self.0.applied.borrow_mut().shard.as_mut()?.epoch.version += 1;
        self.0.disk.write(self.snapshot_batch(Some(log_id)), None);
        let ReplicaAddress { node, replica, .. } = self.0.address;
        let (descriptor, index) = (self.descriptor()?, log_id.index);
        Some(match was_frozen {
            true => EventKind::ShardThawed { node, descriptor, replica, index },
            false => EventKind::ShardFenced { node, descriptor, replica, index },
        })
    }

    /// For a replica that learns of a merge from a snapshot: destroys the frozen copy in the batch that installs it.
    pub(super) fn destroy_covered_copies(&self, batch: &mut NodeBatch, snapshot: &ShardState) {
        plant!(SnapshotLeavesFrozenCopy => return);
        for (copy, merge) in frozen::all(&self.0.disk) {
            if frozen::is_absorbed_by(&self.0.disk, copy, snapshot) {
                self.destroy_absorbed(batch, copy, &merge);
            }
        }
    }

    fn destroy_absorbed(&self, batch: &mut NodeBatch, replica: ReplicaId, merge: &Merge) {
        let address = ReplicaAddress { shard: merge.right, replica, ..self.0.address };
        (self.0.notify)(ToNode::Absorbed(address, merge.right_epoch));
        batch.delete_range(replica.rows());
        rows::put_tombstone(batch, address, merge.right_epoch);
    }
}
