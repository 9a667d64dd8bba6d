//! Reads a node's disk: the catalog of its replicas, and the last snapshot of each.

use std::sync::Arc;

use super::types::{
    NodeBatch, NodeDisk, Part, Record, RecordState, ReplicaRows, Row, RowKey, StoredSnapshot,
};
use crate::guard::{Halt, History, Ledger, Lineage};
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, KeyRange};
use crate::traffic::Endpoint;

/// The owner of the node's own rows: no replica has this id.
pub const NODE: ReplicaId = ReplicaId(0);

/// Sets the smallest replica id that the disk accepts.
pub(crate) fn put_min_replica_id(batch: &mut NodeBatch, id: ReplicaId) {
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

/// The history of this disk; `None` until the node has joined.
pub(crate) fn lineage(disk: &NodeDisk) -> Option<Lineage> {
    let id = min_replica_id(disk)?;
    Some(match disk.get(&NODE.row(Part::Lineage)) {
        Some(Row::Lineage(lineage)) if lineage.disk == id => *lineage,
        _ => Lineage::new(id),
    })
}

/// Whether the replica is not on this disk, but the node may have had it on another one.
pub(crate) fn may_be_elsewhere(disk: &NodeDisk, replica: ReplicaId) -> bool {
    disk.get(&replica.row(Part::Record)).is_none()
        && lineage(disk).is_some_and(|lineage| lineage.may_be_elsewhere(replica))
}

/// The node's copy of placement's ledger.
#[must_use]
pub fn ledger(disk: &NodeDisk) -> Ledger {
    match disk.get(&NODE.row(Part::Ledger)) {
        Some(Row::Ledger(ledger)) => *ledger,
        _ => Ledger::default(),
    }
}

/// The batch after which the disk accepts none of its replicas, because `witness` has seen a later state.
pub(crate) fn distrust(disk: &NodeDisk, witness: Endpoint) -> NodeBatch {
    let (key, mut batch) = (NODE.row(Part::MinReplicaId), NodeBatch::default());
    // An earlier verdict stays while there are replicas that only its reversal can bring back.
    if let Some(lineage) = lineage(disk).filter(|_| distrusted_by(disk).is_none()) {
        batch.put(NODE.row(Part::Distrusted), Row::Distrusted(lineage.into(), witness));
    }
    batch.delete_range(key..=key);
    batch
}

/// Why the node has stopped serving.
pub(crate) fn halt(disk: &NodeDisk) -> Option<Halt> {
    let Row::Halted(halt) = disk.get(&NODE.row(Part::Halted))? else { return None };
    Some(halt)
}

/// What the disk of a stopped node says about the cluster's past.
#[must_use]
pub fn history(node: NodeId, disk: &NodeDisk) -> History {
    history_with(node, disk, lineage(disk))
}

/// The same, with `own` as the lineage of the disk itself.
pub(crate) fn history_with(node: NodeId, disk: &NodeDisk, own: Option<Lineage>) -> History {
    let mut history = History::default();
    let distrusted = match disk.get(&NODE.row(Part::Distrusted)) {
        Some(Row::Distrusted(lineage, _)) => distrusted_by(disk).map(|_| *lineage),
        _ => None,
    };
    own.into_iter().chain(distrusted).for_each(|lineage| history.add_lineage(node, &lineage));
    disk.scan(NODE.row(Part::Lineage)..NODE.row(Part::Ledger), |rows| {
        for (key, row) in rows {
            if let (Part::Stamps(other), Row::Stamps(stamps)) = (key.part, row) {
                history.add_stamps(other, Endpoint::Node(node), stamps);
            }
        }
    });
    history
}

/// The witness that has found this disk to be an old copy, until all replicas of that copy are destroyed.
#[must_use]
pub fn distrusted_by(disk: &NodeDisk) -> Option<Endpoint> {
    let Row::Distrusted(_, witness) = disk.get(&NODE.row(Part::Distrusted))? else { return None };
    let is_old = |(id, record): &(ReplicaId, Record)| {
        !matches!(record.state, RecordState::Tombstone(_))
            && min_replica_id(disk).is_none_or(|min| *id < min)
    };
    catalog(disk).iter().any(is_old).then_some(witness)
}

/// The replicas that an old copy has got since the verdict, and that share a shard or keys with one from before.
fn rivals(disk: &NodeDisk) -> impl Iterator<Item = ReplicaId> {
    let is_new = |it: &ReplicaAddress| min_replica_id(disk).is_some_and(|min| it.replica >= min);
    let (new, old): (Vec<_>, Vec<_>) = live(NodeId(0), disk).into_iter().partition(is_new);
    let clash = |one: &ReplicaAddress, other: &ReplicaAddress| {
        let ranges = range(disk, one.replica).zip(range(disk, other.replica));
        one.shard == other.shard || ranges.is_some_and(|(one, other)| one.overlaps(&other))
    };
    new.into_iter().filter(move |new| old.iter().any(|old| clash(old, new))).map(|new| new.replica)
}

/// Whether the disk has old and new data for the same keys. Then [`trust`] must not be applied.
#[must_use]
pub fn has_rival_data(disk: &NodeDisk) -> bool {
    rivals(disk).any(|new| is_initialized(disk, new))
}

/// The batch that reverses the verdict, and ends a halt. A witness that still has its evidence repeats them.
#[must_use]
pub fn trust(disk: &NodeDisk) -> NodeBatch {
    let (key, mut batch) = (NODE.row(Part::Distrusted), NodeBatch::default());
    if let Some(Row::Distrusted(lineage, _)) =
        disk.get(&key).filter(|_| distrusted_by(disk).is_some())
    {
        put_min_replica_id(&mut batch, lineage.disk);
        batch.put(NODE.row(Part::Lineage), Row::Lineage(lineage)).delete_range(key..=key);
        // A node runs one replica of a shard, and these have received nothing yet.
        for new in rivals(disk).filter(|new| !is_initialized(disk, *new)) {
            batch.delete_range(new.rows());
        }
    }
    if halt(disk).is_some() {
        batch.delete_range(NODE.row(Part::Halted)..=NODE.row(Part::Halted));
    }
    batch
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
pub(crate) fn fence(disk: &NodeDisk, shard: ShardId, replica: ReplicaId) {
    let record = Record { shard, state: RecordState::Damaged };
    disk.hide(replica.rows(), Row::Record(record));
}

/// The shard of a replica; 0 if no readable row names it.
#[doc(hidden)]
#[must_use]
pub fn shard_of(disk: &NodeDisk, replica: ReplicaId) -> ShardId {
    match disk.get(&replica.row(Part::Record)) {
        Some(Row::Record(record)) => record.shard,
        _ => snapshot(disk, replica).map(|stored| stored.state.shard).unwrap_or_default(),
    }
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
