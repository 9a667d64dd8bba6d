//! Placement's durable state, as rows on its own disk: allocated ids, targets, the last known
//! descriptors, and replicas to destroy.
//!
//! A write is visible at once and becomes durable later. Placement waits for
//! the disk before it sends an order, so that a crash cannot undo the reason
//! for it.

mod guard_rows;

use std::cell::RefCell;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Layout, RequestRecord};
use crate::disk::{Batch, Disk};
use crate::event::EventKind;
use crate::guard::{Ledger, Stamp};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Key};
use crate::raft::entry::Merge;
use crate::trace::Trace;
use {PlacementRow as Row, PlacementRowKey as RowKey};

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
    /// The open requests of operators, and the recent results.
    Requests,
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
    Requests(Arc<Vec<RequestRecord>>),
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

/// Placement's disk.
pub type PlacementDisk = Disk<RowKey, Row>;

/// Placement's rows, and its id allocators.
pub(super) struct Store {
    pub(super) disk: PlacementDisk,
    trace: Trace,
    next_shard: u64,
    next_replica: u64,
    /// Whether the requests have changed since the last commit.
    has_new_requests: bool,
    pub(super) durable_requests: Rc<RefCell<Arc<Vec<RequestRecord>>>>,
}

/// The first rows of an empty disk, for a cluster with these shards. Replica ids from
/// `next_replica` on are free.
pub fn first_rows(
    shards: impl Iterator<Item = Descriptor>,
    next_replica: u64,
) -> Batch<RowKey, Row> {
    let (mut batch, mut next_shard) = (Batch::default(), 1);
    for descriptor in shards {
        next_shard = next_shard.max(descriptor.shard.0 + 1);
        batch.put(RowKey::Shard(descriptor.shard), Row::Shard(Arc::new(descriptor)));
    }
    batch.put(RowKey::ShardIds, Row::Ids(next_shard));
    batch.put(RowKey::ReplicaIds, Row::Ids(next_replica));
    batch
}

fn with_row(key: RowKey, row: Row) -> Batch<RowKey, Row> {
    let mut batch = Batch::default();
    batch.put(key, row);
    batch
}

fn without_row(key: RowKey) -> Batch<RowKey, Row> {
    let mut batch = Batch::default();
    batch.delete_range(key..=key);
    batch
}

fn of_all_shards(key: fn(ShardId) -> RowKey) -> RangeInclusive<RowKey> {
    key(ShardId(0))..=key(ShardId(u64::MAX))
}

fn of_all_replicas(key: fn(ReplicaId) -> RowKey) -> RangeInclusive<RowKey> {
    key(ReplicaId(0))..=key(ReplicaId(u64::MAX))
}

impl Store {
    /// Opens the store on a disk.
    pub(super) fn open(disk: PlacementDisk, trace: Trace) -> Self {
        let (next_shard, next_replica, has_new_requests, durable_requests) = Default::default();
        Self { disk, trace, next_shard, next_replica, has_new_requests, durable_requests }
    }

    /// Continues after the reserved ids, because a crash loses the record of which of them were used.
    pub(super) fn recover(&mut self) {
        self.next_shard = self.reserved(RowKey::ShardIds);
        self.next_replica = self.reserved(RowKey::ReplicaIds);
        self.durable_requests.replace(self.requests());
        plant!(ShardIdReused => self.next_shard = self.next_shard.saturating_sub(IDS_RESERVED).max(1));
        plant!(ReplicaIdReused => {
            let members = self.shards().iter().flat_map(|it| &it.members).map(|it| it.replica.0).max();
            self.next_replica = members.unwrap_or(0) + 1;
        });
    }

    /// The first id that is not reserved.
    fn reserved(&self, ids: RowKey) -> u64 {
        if let Some(Row::Ids(end)) = self.disk.get(&ids) { end } else { 1 }
    }

    /// Reserves further ids, unless all below `end` are. They must not be sent in a message before that is durable.
    fn reserve(&self, ids: RowKey, end: u64, spare: u64) {
        if end > self.reserved(ids) {
            self.disk.write(with_row(ids, Row::Ids(end + spare)), None);
        }
    }

    /// Reserves the next `count` replica ids, and returns the first one after them.
    pub(super) fn reserve_replicas(&self, count: u64) -> u64 {
        self.reserve(RowKey::ReplicaIds, self.next_replica + count, IDS_RESERVED);
        self.next_replica + count
    }

    pub(super) fn allocate_replica(&mut self) -> ReplicaId {
        self.next_replica += 1;
        self.reserve(RowKey::ReplicaIds, self.next_replica, IDS_RESERVED - 1);
        ReplicaId(self.next_replica - 1)
    }

    pub(super) fn requests(&self) -> Arc<Vec<RequestRecord>> {
        if let Some(Row::Requests(all)) = self.disk.get(&RowKey::Requests) {
            all
        } else {
            Arc::default()
        }
    }

    /// Starts no flush, so that the change becomes durable together with the next commit.
    pub(super) fn set_requests(&mut self, all: Vec<RequestRecord>) {
        self.disk.write(with_row(RowKey::Requests, Row::Requests(Arc::new(all))), None);
        self.has_new_requests = true;
    }

    pub(super) fn commit_requests(&mut self) {
        if self.has_new_requests {
            self.commit(Batch::default());
        }
    }

    /// Writes a batch, and starts a flush. When that ends, each new result of a request becomes an event.
    fn commit(&mut self, batch: Batch<RowKey, Row>) {
        let (durable, requests) = (Rc::clone(&self.durable_requests), self.requests());
        self.has_new_requests = false;
        let trace = self.trace.clone();
        let on_flush = move || {
            let before = durable.replace(Arc::clone(&requests));
            if !Arc::ptr_eq(&before, &requests) {
                let changed = requests.iter().filter(|it| !before.contains(it));
                for RequestRecord { ticket, request, result } in changed {
                    let Some(result) = result.clone() else { continue };
                    let (ticket, change) = (*ticket, request.summary());
                    trace.record(EventKind::RequestEnded { ticket, change, result });
                }
            }
        };
        self.disk.write(batch, Some(Box::new(on_flush)));
    }

    /// The last known descriptor of the shard.
    pub(super) fn shard(&self, shard: ShardId) -> Option<Arc<Descriptor>> {
        if let Row::Shard(it) = self.disk.get(&RowKey::Shard(shard))? { Some(it) } else { None }
    }

    /// The last known descriptors of all shards, ordered by id.
    pub(super) fn shards(&self) -> Vec<Arc<Descriptor>> {
        self.rows(of_all_shards(RowKey::Shard), |(_, row)| {
            if let Row::Shard(descriptor) = row { Some(descriptor.clone()) } else { None }
        })
    }

    /// Stores a shard's new descriptor. Former members must be destroyed, and so must learners that
    /// were ordered under an older `conf_ver` and can no longer be added, and the replicas of a shard that it has
    /// absorbed. Returns them all.
    pub(super) fn update_shard(&self, descriptor: &Descriptor) -> Vec<ReplicaId> {
        let (shard, old, mut gone) = (descriptor.shard, self.shard(descriptor.shard), Vec::new());
        assert!(old.iter().all(|old| old.epoch <= descriptor.epoch), "{shard} never goes back");
        let is_member = |replica| descriptor.members.iter().any(|m| m.replica == replica);
        let mut batch = with_row(RowKey::Shard(shard), Row::Shard(Arc::new(descriptor.clone())));
        // The descriptors show which shards were absorbed, even without a record of their merge.
        for other in self.shards() {
            if descriptor.supersedes(&other) {
                gone.extend(self.bury(&other, &mut batch));
            } else if other.supersedes(descriptor) {
                gone.extend(self.bury(descriptor, &mut batch));
            }
        }
        let former = old.iter().flat_map(|old| &old.members).filter(|m| !is_member(m.replica));
        gone.extend(former.map(|m| (m.replica, ReplicaLocation { shard, node: m.node })));
        for (replica, LearnerOrder { location, conf_ver }) in self.ordered_learners(shard) {
            let was_added = is_member(replica);
            if was_added || descriptor.epoch.conf_ver > conf_ver {
                batch.delete_range(RowKey::LearnerOrder(replica)..=RowKey::LearnerOrder(replica));
                gone.extend((!was_added).then_some((replica, location)));
            }
        }
        for (replica, location) in &gone {
            batch.put(RowKey::Removed(*replica), Row::Removed(*location));
        }
        self.disk.write(batch, None);
        gone.into_iter().map(|(replica, _)| replica).collect()
    }

    /// Replaces the rows of an absorbed shard by a tombstone. Returns its replicas.
    fn bury(
        &self,
        right: &Descriptor,
        batch: &mut Batch<RowKey, Row>,
    ) -> Vec<(ReplicaId, ReplicaLocation)> {
        let (shard, ordered) = (right.shard, self.ordered_learners(right.shard));
        let orders = ordered.iter().map(|it| RowKey::LearnerOrder(it.0));
        for key in orders.chain([RowKey::Shard(shard), RowKey::Layout(shard)]) {
            batch.delete_range(key..=key);
        }
        batch.put(RowKey::Absorbed(shard), Row::Absorbed);
        let members =
            right.members.iter().map(|m| (m.replica, ReplicaLocation { shard, node: m.node }));
        members.chain(ordered.iter().map(|(replica, order)| (*replica, order.location))).collect()
    }

    /// Whether the shard was absorbed in a merge.
    pub(super) fn is_absorbed(&self, shard: ShardId) -> bool {
        self.disk.get(&RowKey::Absorbed(shard)).is_some()
    }

    /// The target layout of the shard.
    pub(super) fn layout(&self, shard: ShardId) -> Option<Arc<Layout>> {
        if let Row::Layout(it) = self.disk.get(&RowKey::Layout(shard))? { Some(it) } else { None }
    }

    pub(super) fn set_layout(&mut self, shard: ShardId, layout: Layout) {
        self.write_plans(with_row(RowKey::Layout(shard), Row::Layout(Arc::new(layout))));
    }

    /// The requested split of the shard: the key, and the new shard's id.
    pub(super) fn requested_split(&self, shard: ShardId) -> Option<(Key, ShardId)> {
        let Row::Split(key, child) = self.disk.get(&RowKey::Split(shard))? else { return None };
        Some((key, child))
    }

    /// Records the split of a shard, and allocates the new shard's id.
    ///
    /// The new shard gets the target that its parent has now. It begins with the parent's members, so it also has
    /// to finish what a move of the parent has begun. A later target is only for the parent.
    pub(super) fn request_split(&mut self, shard: ShardId, key: Key) -> ShardId {
        let child = ShardId(self.next_shard);
        self.next_shard += 1;
        self.reserve(RowKey::ShardIds, self.next_shard, IDS_RESERVED - 1);
        let mut batch = with_row(RowKey::Split(shard), Row::Split(key, child));
        let current = || self.shard(shard).map(|parent| Arc::new(Layout::of(&parent)));
        if let Some(layout) = self.layout(shard).or_else(current) {
            batch.put(RowKey::Layout(child), Row::Layout(layout));
        }
        self.write_plans(batch);
        child
    }

    pub(super) fn finish_split(&mut self, parent: ShardId) {
        self.write_plans(without_row(RowKey::Split(parent)));
    }

    /// The requested merges.
    pub(super) fn merges(&self) -> Vec<MergeIntent> {
        self.rows(of_all_shards(RowKey::Merge), |(_, row)| {
            if let Row::Merge(intent) = row { Some(*intent) } else { None }
        })
    }

    pub(super) fn set_merge(&mut self, intent: MergeIntent) {
        self.write_plans(with_row(RowKey::Merge(intent.left), Row::Merge(intent)));
    }

    /// Removes the request of a merge into `left`.
    pub(super) fn finish_merge(&mut self, left: ShardId) {
        self.write_plans(without_row(RowKey::Merge(left)));
    }

    /// Returns the id for a learner on `location.node`. If one was already ordered there under the
    /// same `conf_ver`, returns its id, so that a repeated order is the same order.
    pub(super) fn order_learner(&mut self, location: ReplicaLocation, conf_ver: u64) -> ReplicaId {
        let order = LearnerOrder { location, conf_ver };
        let before = self.ordered_learners(location.shard).into_iter().find(|it| it.1 == order);
        before.map(|(replica, _)| replica).unwrap_or_else(|| {
            let replica = self.allocate_replica();
            self.disk
                .write(with_row(RowKey::LearnerOrder(replica), Row::LearnerOrder(order)), None);
            replica
        })
    }

    /// The shard's learners that were ordered and are not members yet.
    pub(super) fn ordered_learners(&self, shard: ShardId) -> Vec<(ReplicaId, LearnerOrder)> {
        self.rows(of_all_replicas(RowKey::LearnerOrder), |row| {
            let (RowKey::LearnerOrder(id), Row::LearnerOrder(order)) = row else { return None };
            (order.location.shard == shard).then_some((*id, *order))
        })
    }

    /// The location of a removed replica that must be destroyed; `None` for other replicas.
    pub(super) fn removed_replica(&self, id: ReplicaId) -> Option<ReplicaLocation> {
        if let Row::Removed(it) = self.disk.get(&RowKey::Removed(id))? { Some(it) } else { None }
    }

    /// All replicas that must be destroyed, ordered by id.
    pub(super) fn removed_replicas(&self) -> Vec<(ReplicaId, ReplicaLocation)> {
        self.rows(of_all_replicas(RowKey::Removed), |row| {
            if let (RowKey::Removed(id), Row::Removed(at)) = row { Some((*id, *at)) } else { None }
        })
    }

    pub(super) fn add_removed(&self, replica: ReplicaId, location: ReplicaLocation) {
        self.disk.write(with_row(RowKey::Removed(replica), Row::Removed(location)), None);
    }

    /// Records that the replica is destroyed.
    pub(super) fn forget_removed(&self, replica: ReplicaId) {
        self.disk.write_and_flush(without_row(RowKey::Removed(replica)));
    }

    fn rows<T>(
        &self,
        range: RangeInclusive<RowKey>,
        read: impl FnMut((&RowKey, &Row)) -> Option<T>,
    ) -> Vec<T> {
        self.disk.scan(range, |rows| rows.filter_map(read).collect())
    }
}
