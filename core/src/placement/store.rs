//! Placement's durable state, as rows on its own disk: allocated ids, targets, the last known
//! descriptors, and replicas to destroy.
//!
//! A write is visible at once and becomes durable later. Placement waits for
//! [`Store::wait_until_durable`] before it sends an order, so that a crash cannot undo the reason
//! for it.

mod guard_rows;

use std::cell::Cell;
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::plan::Layout;
use crate::disk::{Batch, Disk};
use crate::guard::{Ledger, Stamp};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Key};
use crate::raft::entry::Merge;

/// Number of ids that one write reserves (PD: `allocStep`, 1,000). After a crash, the unused ones are
/// skipped. The number is small so that ids stay short.
const IDS_RESERVED: u64 = 8;

/// The key of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum PlacementRowKey {
    /// The first shard id that is not reserved.
    ShardIds,
    /// The first replica id that is not reserved.
    ReplicaIds,
    /// The last known descriptor of a shard (PD stores it too).
    Shard(ShardId),
    /// The target layout of a shard.
    Layout(ShardId),
    /// A requested split that is not known to be done.
    Split(ShardId),
    /// A learner that was ordered and is not a member yet.
    LearnerOrder(ReplicaId),
    /// A removed replica that is not known to be destroyed.
    Removed(ReplicaId),
    /// A requested merge into this shard that is neither done nor cancelled.
    Merge(ShardId),
    /// The tombstone of a shard that was absorbed in a merge, whose last replicas may still report it. It is kept for
    /// ever, and the shard's id is never reused.
    Absorbed(ShardId),
    /// The part of the ledger that no other row has.
    Ledger,
    /// What placement knows about the disks of a node.
    Stamps(NodeId),
}

/// The value of a row.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum PlacementRow {
    Ids(u64),
    Shard(Arc<Descriptor>),
    Layout(Arc<Layout>),
    Split(Key, ShardId),
    LearnerOrder(LearnerOrder),
    Removed(ReplicaLocation),
    Merge(MergeIntent),
    Absorbed,
    Ledger(Box<Ledger>),
    Stamps(Vec<Stamp>),
}

/// A requested merge.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct MergeIntent {
    pub(super) left: ShardId,
    pub(super) right: ShardId,
    /// Set before placement orders the freeze.
    pub(super) attempt: Option<Merge>,
}

/// The shard and node of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaLocation {
    pub(super) shard: ShardId,
    pub(super) node: NodeId,
}

/// An order for a learner, with the shard's `conf_ver` at that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LearnerOrder {
    pub(super) location: ReplicaLocation,
    pub(super) conf_ver: u64,
}

/// Placement's rows, and its id allocators.
pub(super) struct Store {
    disk: PlacementDisk,
    shard_ids: IdAllocator,
    replica_ids: IdAllocator,
}

/// Allocates ids from a range that is reserved on disk.
struct IdAllocator {
    /// The row that holds the end of the reserved range.
    reservation: PlacementRowKey,
    next: Cell<u64>,
}

impl IdAllocator {
    /// Returns the next id. If it is not reserved yet, adds the reservation of the next range to `batch`. The id must
    /// not be sent in a message before the batch is durable.
    fn allocate(
        &self,
        disk: &PlacementDisk,
        batch: &mut Batch<PlacementRowKey, PlacementRow>,
    ) -> u64 {
        let id = self.next.get();
        self.next.set(id + 1);
        if id >= self.reserved(disk) {
            batch.put(self.reservation, PlacementRow::Ids(id + IDS_RESERVED));
        }
        id
    }

    /// The first id that is not reserved.
    fn reserved(&self, disk: &PlacementDisk) -> u64 {
        match disk.get(&self.reservation) {
            Some(PlacementRow::Ids(end)) => end,
            _ => 1,
        }
    }

    /// Continues after the reserved range, because a crash loses the record of which ids in it were used.
    fn recover(&self, disk: &PlacementDisk) {
        self.next.set(self.reserved(disk));
    }

    /// [`Plant::ShardIdReused`](crate::plant::Plant::ShardIdReused): allocates the last ids again.
    #[cfg(feature = "plants")]
    fn reuse_ids(&self) {
        self.next.set(self.next.get().saturating_sub(IDS_RESERVED).max(1));
    }
}

/// Placement's disk.
pub type PlacementDisk = Disk<PlacementRowKey, PlacementRow>;

/// The first rows of an empty disk, for a cluster with these shards. Replica ids from
/// `next_replica` on are free.
pub fn first_rows(
    shards: impl Iterator<Item = Descriptor>,
    next_replica: u64,
) -> Batch<PlacementRowKey, PlacementRow> {
    let (mut batch, mut next_shard) = (Batch::default(), 1);
    for descriptor in shards {
        next_shard = next_shard.max(descriptor.shard.0 + 1);
        batch.put(
            PlacementRowKey::Shard(descriptor.shard),
            PlacementRow::Shard(Arc::new(descriptor)),
        );
    }
    batch.put(PlacementRowKey::ShardIds, PlacementRow::Ids(next_shard));
    batch.put(PlacementRowKey::ReplicaIds, PlacementRow::Ids(next_replica));
    batch
}

impl Store {
    /// Opens the store on a disk.
    pub(super) fn open(disk: PlacementDisk) -> Self {
        let ids = |reservation| IdAllocator { reservation, next: Cell::default() };
        let store = Self {
            disk,
            shard_ids: ids(PlacementRowKey::ShardIds),
            replica_ids: ids(PlacementRowKey::ReplicaIds),
        };
        store.recover();
        store
    }

    /// Drops all batches that are not durable. Returns their number.
    pub(super) fn crash(&self) -> u32 {
        self.disk.crash()
    }

    /// Restores the id allocators from the rows.
    pub(super) fn recover(&self) {
        self.shard_ids.recover(&self.disk);
        self.replica_ids.recover(&self.disk);
        plant!(ShardIdReused => self.shard_ids.reuse_ids());
        plant!(ReplicaIdReused => {
            let members = self.shards().iter().flat_map(|it| &it.members).map(|it| it.replica.0).max();
            self.replica_ids.next.set(members.unwrap_or(0) + 1);
        });
    }

    /// Waits until all earlier writes are durable.
    pub(super) async fn wait_until_durable(&self) {
        if !self.disk.is_flushed() {
            self.disk.write_durable(Batch::default()).await;
        }
    }

    /// The number of rows.
    pub(super) fn row_count(&self) -> usize {
        self.disk.row_counts().0
    }

    /// Reserves the next `count` replica ids, and returns the first one after them.
    pub(super) fn reserve_replicas(&self, count: u64) -> u64 {
        let end = self.replica_ids.next.get() + count;
        if end > self.replica_ids.reserved(&self.disk) {
            let mut batch = Batch::default();
            batch.put(PlacementRowKey::ReplicaIds, PlacementRow::Ids(end + IDS_RESERVED));
            self.disk.write(batch, None);
        }
        end
    }

    /// Allocates a replica id. It must not be sent in a message before it is durable.
    pub(super) fn allocate_replica(&self) -> ReplicaId {
        let mut batch = Batch::default();
        let replica = ReplicaId(self.replica_ids.allocate(&self.disk, &mut batch));
        if !batch.is_empty() {
            self.disk.write(batch, None);
        }
        replica
    }

    /// The last known descriptor of the shard.
    pub(super) fn shard(&self, shard: ShardId) -> Option<Arc<Descriptor>> {
        match self.disk.get(&PlacementRowKey::Shard(shard)) {
            Some(PlacementRow::Shard(descriptor)) => Some(descriptor),
            _ => None,
        }
    }

    /// The last known descriptors of all shards, ordered by id.
    pub(super) fn shards(&self) -> Vec<Arc<Descriptor>> {
        self.rows(
            PlacementRowKey::Shard(ShardId(0))..=PlacementRowKey::Shard(ShardId(u64::MAX)),
            |(_, row)| match row {
                PlacementRow::Shard(descriptor) => Some(descriptor.clone()),
                _ => None,
            },
        )
    }

    /// Stores a shard's new descriptor. Former members must be destroyed, and so must learners that
    /// were ordered under an older `conf_ver` and can no longer be added, and the replicas of a shard that it has
    /// absorbed. Returns them all.
    pub(super) fn update_shard(&self, descriptor: &Descriptor) -> Vec<ReplicaId> {
        let (shard, mut batch) = (descriptor.shard, Batch::default());
        let is_member = |replica| descriptor.members.iter().any(|m| m.replica == replica);
        batch.put(PlacementRowKey::Shard(shard), PlacementRow::Shard(Arc::new(descriptor.clone())));
        let mut gone = self.remove_absorbed(descriptor, &mut batch);
        for m in self.shard(shard).iter().flat_map(|old| &old.members) {
            if !is_member(m.replica) {
                gone.push((m.replica, ReplicaLocation { shard, node: m.node }));
            }
        }
        for (replica, LearnerOrder { location, conf_ver }) in self.ordered_learners(shard) {
            let was_added = is_member(replica);
            if was_added || descriptor.epoch.conf_ver > conf_ver {
                let key = PlacementRowKey::LearnerOrder(replica);
                batch.delete_range(key..=key);
                gone.extend((!was_added).then_some((replica, location)));
            }
        }
        for (replica, location) in &gone {
            batch.put(PlacementRowKey::Removed(*replica), PlacementRow::Removed(*location));
        }
        self.disk.write(batch, None);
        gone.into_iter().map(|(replica, _)| replica).collect()
    }

    /// The target layout of the shard.
    pub(super) fn layout(&self, shard: ShardId) -> Option<Arc<Layout>> {
        match self.disk.get(&PlacementRowKey::Layout(shard)) {
            Some(PlacementRow::Layout(layout)) => Some(layout),
            _ => None,
        }
    }

    pub(super) fn set_layout(&self, shard: ShardId, layout: Layout) {
        let mut batch = Batch::default();
        batch.put(PlacementRowKey::Layout(shard), PlacementRow::Layout(Arc::new(layout)));
        self.write_plans(batch);
    }

    /// The requested split of the shard: the key, and the new shard's id.
    pub(super) fn requested_split(&self, shard: ShardId) -> Option<(Key, ShardId)> {
        match self.disk.get(&PlacementRowKey::Split(shard)) {
            Some(PlacementRow::Split(key, child)) => Some((key, child)),
            _ => None,
        }
    }

    /// Records the split of a shard, and allocates the new shard's id.
    ///
    /// The new shard gets the target that its parent has now. It begins with the parent's members, so it also has
    /// to finish what a move of the parent has begun. A later target is only for the parent.
    pub(super) fn request_split(&self, shard: ShardId, key: Key) -> ShardId {
        let mut batch = Batch::default();
        let child = ShardId(self.shard_ids.allocate(&self.disk, &mut batch));
        batch.put(PlacementRowKey::Split(shard), PlacementRow::Split(key, child));
        let current = || self.shard(shard).map(|parent| Arc::new(Layout::of(&parent)));
        if let Some(layout) = self.layout(shard).or_else(current) {
            batch.put(PlacementRowKey::Layout(child), PlacementRow::Layout(layout));
        }
        self.write_plans(batch);
        child
    }

    /// Completes a split.
    pub(super) fn finish_split(&self, parent: ShardId) {
        let mut batch = Batch::default();
        batch.delete_range(PlacementRowKey::Split(parent)..=PlacementRowKey::Split(parent));
        self.write_plans(batch);
    }

    /// The requested merges.
    pub(super) fn merges(&self) -> Vec<MergeIntent> {
        let all = PlacementRowKey::Merge(ShardId(0))..=PlacementRowKey::Merge(ShardId(u64::MAX));
        self.rows(all, |(_, row)| match row {
            PlacementRow::Merge(intent) => Some(*intent),
            _ => None,
        })
    }

    pub(super) fn set_merge(&self, intent: MergeIntent) {
        let mut batch = Batch::default();
        batch.put(PlacementRowKey::Merge(intent.left), PlacementRow::Merge(intent));
        self.write_plans(batch);
    }

    /// Removes the request of a merge into `left`.
    pub(super) fn finish_merge(&self, left: ShardId) {
        let (key, mut batch) = (PlacementRowKey::Merge(left), Batch::default());
        batch.delete_range(key..=key);
        self.write_plans(batch);
    }

    /// Whether the shard was absorbed in a merge.
    pub(super) fn is_absorbed(&self, shard: ShardId) -> bool {
        self.disk.get(&PlacementRowKey::Absorbed(shard)).is_some()
    }

    /// Concludes from a new descriptor which shards were absorbed, even without a record of their merge. Returns their
    /// replicas.
    fn remove_absorbed(
        &self,
        new: &Descriptor,
        batch: &mut Batch<PlacementRowKey, PlacementRow>,
    ) -> Vec<(ReplicaId, ReplicaLocation)> {
        let mut gone = Vec::new();
        for other in self.shards() {
            if new.supersedes(&other) {
                gone.extend(self.bury(&other, batch));
            } else if other.supersedes(new) {
                gone.extend(self.bury(new, batch));
            }
        }
        gone
    }

    /// Replaces the rows of an absorbed shard by a tombstone. Returns its replicas.
    fn bury(
        &self,
        right: &Descriptor,
        batch: &mut Batch<PlacementRowKey, PlacementRow>,
    ) -> Vec<(ReplicaId, ReplicaLocation)> {
        let shard = right.shard;
        let mut gone = Vec::new();
        let mut keys = vec![PlacementRowKey::Shard(shard), PlacementRowKey::Layout(shard)];
        for member in &right.members {
            gone.push((member.replica, ReplicaLocation { shard, node: member.node }));
        }
        for (replica, order) in self.ordered_learners(shard) {
            gone.push((replica, order.location));
            keys.push(PlacementRowKey::LearnerOrder(replica));
        }
        for key in keys {
            batch.delete_range(key..=key);
        }
        batch.put(PlacementRowKey::Absorbed(shard), PlacementRow::Absorbed);
        gone
    }

    /// Returns the id for a learner on `location.node`. If one was already ordered there under the
    /// same `conf_ver`, returns its id, so that a repeated order is the same order.
    pub(super) fn order_learner(&self, location: ReplicaLocation, conf_ver: u64) -> ReplicaId {
        let order = LearnerOrder { location, conf_ver };
        let mut before =
            self.ordered_learners(location.shard).into_iter().filter(|(_, o)| *o == order);
        before.next().map_or_else(
            || {
                let mut batch = Batch::default();
                let replica = ReplicaId(self.replica_ids.allocate(&self.disk, &mut batch));
                batch
                    .put(PlacementRowKey::LearnerOrder(replica), PlacementRow::LearnerOrder(order));
                self.disk.write(batch, None);
                replica
            },
            |(replica, _)| replica,
        )
    }

    /// The shard's learners that were ordered and are not members yet.
    pub(super) fn ordered_learners(&self, shard: ShardId) -> Vec<(ReplicaId, LearnerOrder)> {
        let all = PlacementRowKey::LearnerOrder(ReplicaId(0))
            ..=PlacementRowKey::LearnerOrder(ReplicaId(u64::MAX));
        self.rows(all, |row| match row {
            (PlacementRowKey::LearnerOrder(replica), PlacementRow::LearnerOrder(order))
                if order.location.shard == shard =>
            {
                Some((*replica, *order))
            }
            _ => None,
        })
    }

    /// The location of a removed replica that must be destroyed; `None` for other replicas.
    pub(super) fn removed_replica(&self, replica: ReplicaId) -> Option<ReplicaLocation> {
        match self.disk.get(&PlacementRowKey::Removed(replica)) {
            Some(PlacementRow::Removed(location)) => Some(location),
            _ => None,
        }
    }

    /// All replicas that must be destroyed, ordered by id.
    pub(super) fn removed_replicas(&self) -> Vec<(ReplicaId, ReplicaLocation)> {
        let all =
            PlacementRowKey::Removed(ReplicaId(0))..=PlacementRowKey::Removed(ReplicaId(u64::MAX));
        self.rows(all, |row| match row {
            (PlacementRowKey::Removed(replica), PlacementRow::Removed(location)) => {
                Some((*replica, *location))
            }
            _ => None,
        })
    }

    pub(super) fn add_removed_replica(&self, replica: ReplicaId, location: ReplicaLocation) {
        let mut batch = Batch::default();
        batch.put(PlacementRowKey::Removed(replica), PlacementRow::Removed(location));
        self.disk.write(batch, None);
    }

    /// Records that the replica is destroyed.
    pub(super) fn forget_removed_replica(&self, replica: ReplicaId) {
        let (key, mut batch) = (PlacementRowKey::Removed(replica), Batch::default());
        batch.delete_range(key..=key);
        self.disk.write_and_flush(batch);
    }

    fn rows<T>(
        &self,
        range: RangeInclusive<PlacementRowKey>,
        read: impl FnMut((&PlacementRowKey, &PlacementRow)) -> Option<T>,
    ) -> Vec<T> {
        self.disk.scan(range, |rows| rows.filter_map(read).collect())
    }
}
