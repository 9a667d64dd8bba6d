//! Finds frozen replicas on a node's disk, whether they run or not.
//!
//! A replica takes a snapshot right before it applies a freeze, and none while it is frozen. So the snapshot has its
//! final data, and the freeze is the next entry in its log.
//!
//! A node that misses the absorb keeps its frozen copy until its replica of the left shard has caught up, from the log
//! or from a snapshot, or is removed. The page does not show that copy. If the copy is damaged, placement replaces the
//! left shard's replica on that node.

use super::entry::{Merge, Proposal};
use super::rows;
use super::state::ShardState;
use super::types::{EntryPayload, NodeDisk, Part, RecordState, ReplicaRows, Row};
use crate::event::MergeStep;
use crate::id::ReplicaId;

/// The merge for which `replica` is frozen.
pub(crate) fn merge_of(disk: &NodeDisk, replica: ReplicaId) -> Option<Merge> {
    let snapshot = rows::snapshot(disk, replica)?;
    let next = snapshot.meta.last_log_id?.index + 1;
    let Row::Entry(entry) = disk.get(&replica.row(Part::Entry(next)))? else { return None };
    let EntryPayload::Normal(Proposal::Merge(MergeStep::Freeze, merge)) = entry.payload else {
        return None;
    };
    let Row::LogId(committed) = disk.get(&replica.row(Part::Committed))? else { return None };
    (committed?.index >= next && merge.right_epoch == snapshot.state.epoch).then_some(merge)
}

/// All frozen replicas on the disk.
pub(crate) fn all(disk: &NodeDisk) -> impl Iterator<Item = (ReplicaId, Merge)> {
    rows::catalog(disk)
        .into_iter()
        .filter_map(|(replica, _)| Some((replica, merge_of(disk, replica)?)))
}

/// Whether `replica` is frozen, and the left shard's replica on this disk may still have to absorb it.
pub(crate) fn is_needed(disk: &NodeDisk, replica: ReplicaId) -> bool {
    let Some(merge) = merge_of(disk, replica) else { return false };
    // Each entry that changes the version writes a snapshot.
    let version = |left| rows::snapshot(disk, left).map(|stored| stored.state.epoch.version);
    rows::catalog(disk).into_iter().any(|(left, record)| {
        (record.shard, record.state) == (merge.left, RecordState::Live)
            && version(left) == Some(merge.left_epoch.version)
    })
}

/// Whether `replica` is frozen, and `snapshot` shows that the left shard has absorbed it. A snapshot from before the
/// split that created the replica covers its keys too, but has an older version.
pub(crate) fn is_absorbed_by(disk: &NodeDisk, replica: ReplicaId, snapshot: &ShardState) -> bool {
    let is_later = |merge: Merge| {
        merge.left == snapshot.shard && snapshot.epoch.version >= merge.merged_version()
    };
    merge_of(disk, replica).is_some_and(is_later)
        && rows::range(disk, replica).is_some_and(|range| snapshot.range.contains(range.start))
}
