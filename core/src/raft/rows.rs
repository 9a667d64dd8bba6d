//! Reads a node's disk: the catalog of its replicas, and the last snapshot of each.

use std::sync::Arc;

use super::types::{
    NodeBatch, NodeDisk, Part, Record, RecordState, ReplicaRows, Row, RowKey, StoredSnapshot,
};
use crate::id::{NodeId, ReplicaAddress, ReplicaId};
use crate::key::{Descriptor, Epoch, KeyRange};

/// The owner of the node's own rows: no replica has this id.
pub const NODE: ReplicaId = ReplicaId(0);

/// Sets the smallest replica id that the disk accepts.
pub fn put_min_replica_id(batch: &mut NodeBatch, id: ReplicaId) {
    batch.put(NODE.row(Part::MinReplicaId), Row::MinReplicaId(id));
}

/// The smallest replica id that this disk accepts; `None` on an empty disk.
#[must_use]
pub fn min_replica_id(disk: &NodeDisk) -> Option<ReplicaId> {
    match disk.get(&NODE.row(Part::MinReplicaId)) {
        Some(Row::MinReplicaId(id)) => Some(id),
        _ => None,
    }
}

/// All replicas that the node holds or remembers as destroyed, by id.
#[must_use]
pub fn catalog(disk: &NodeDisk) -> Vec<(ReplicaId, Record)> {
    let mut found = Vec::new();
    let mut from = ReplicaId(0).row(Part::Record);
    // Seeks from replica to replica: the cost depends on their number, not on that of their log entries.
    while let Some(replica) = disk.scan(from.., |rows| rows.next().map(|(key, _)| key.replica)) {
        if let Some(Row::Record(record)) = disk.get(&replica.row(Part::Record)) {
            found.push((replica, record));
        }
        from = RowKey { replica: ReplicaId(replica.0 + 1), part: Part::Record };
    }
    found
}

/// The replicas that live on `disk`, the disk of `node`, by id.
pub fn live(node: NodeId, disk: &NodeDisk) -> Vec<ReplicaAddress> {
    let live = catalog(disk).into_iter().filter(|(_, record)| record.state == RecordState::Live);
    live.map(|(replica, record)| ReplicaAddress { node, shard: record.shard, replica }).collect()
}

/// Replaces the rows of a damaged replica in memory by a record that prevents its start. The medium keeps the
/// rows until the replica is destroyed: they may be the last copy of the shard.
pub fn fence_off(disk: &NodeDisk, replica: ReplicaId) {
    let recorded = match disk.get(&replica.row(Part::Record)) {
        Some(Row::Record(record)) => Some(record.shard),
        _ => None,
    };
    let shard = recorded.or_else(|| Some(snapshot(disk, replica)?.state.shard)).unwrap_or_default();
    let mut batch = NodeBatch::default();
    let record = Record { shard, state: RecordState::Damaged };
    batch.delete_range(replica.rows()).put(replica.row(Part::Record), Row::Record(record));
    disk.format(batch);
}

/// Writes the tombstone of a replica that was destroyed at `epoch`.
pub(crate) fn put_tombstone(batch: &mut NodeBatch, address: ReplicaAddress, epoch: Epoch) {
    let record = Record { shard: address.shard, state: RecordState::Tombstone(epoch) };
    batch.put(address.replica.row(Part::Record), Row::Record(record));
}

/// Whether the replica is damaged and not destroyed yet.
#[must_use]
pub fn is_damaged(disk: &NodeDisk, replica: ReplicaId) -> bool {
    let record = disk.get(&replica.row(Part::Record));
    matches!(record, Some(Row::Record(Record { state: RecordState::Damaged, .. })))
}

/// A replica's last snapshot; `None` while uninitialized.
pub fn snapshot(disk: &NodeDisk, replica: ReplicaId) -> Option<Arc<StoredSnapshot>> {
    match disk.get(&replica.row(Part::Snapshot)) {
        Some(Row::Snapshot(stored)) => Some(stored),
        _ => None,
    }
}

/// Whether a replica has a range and data.
#[must_use]
pub fn is_initialized(disk: &NodeDisk, replica: ReplicaId) -> bool {
    snapshot(disk, replica).is_some()
}

/// The range in a replica's last snapshot; `None` while uninitialized.
#[must_use]
pub fn range(disk: &NodeDisk, replica: ReplicaId) -> Option<KeyRange> {
    snapshot(disk, replica).map(|stored| stored.state.range)
}

/// The shard as in a replica's last snapshot; `None` while uninitialized.
#[must_use]
pub fn descriptor(disk: &NodeDisk, replica: ReplicaId) -> Option<Descriptor> {
    let stored = snapshot(disk, replica)?;
    Some(stored.state.descriptor(stored.meta.last_membership.membership()))
}
