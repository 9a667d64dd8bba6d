//! Follows the replicas that have missed a split, a merge or their removal, until they have caught up or are gone.

use std::time::Duration;

use litemap::LiteMap;

use super::step::{CatchUpStep, Step};
use crate::cluster::Cluster;
use crate::observer::Applied;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Descriptor, Epoch};
use shardscope_core::message::{Message, PlacementOrder};
use shardscope_core::raft::message::RaftReply;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::Endpoint;

/// More replicas than a reader can follow.
const DEBTS_MAX: usize = 64;
/// After a repair, a replica catches up within this time, or something else is in its way. Placement learns of a node's
/// return from its next heartbeat.
const CATCH_UP_MAX: Duration = Duration::from_secs(4);

#[derive(Default)]
pub(super) struct Latecomers {
    /// The newest descriptor of each shard that has changed.
    newest: LiteMap<ShardId, Descriptor>,
    debts: Vec<Debt>,
    /// The nodes that have destroyed a replica of a shard, until its tombstone has refused a message.
    tombstones: Vec<(NodeId, ShardId)>,
    /// Until when the reader waits for a replica after a repair.
    due: Time,
}

/// A change that has not reached a node yet.
struct Debt {
    node: NodeId,
    shard: ShardId,
    /// From when on the node has missed the change.
    late_from: Time,
    change: Missed,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Missed {
    /// The split or the merge that leads to this version.
    Range(u64),
    /// The split that creates the shard.
    Birth,
    Removal {
        replica: ReplicaId,
        is_told: bool,
    },
}

impl Latecomers {
    pub(super) fn expect_return(&mut self, now: Time) {
        self.due = now + CATCH_UP_MAX;
    }

    pub(super) fn owe_answer(&self, cluster: &Cluster) -> bool {
        let now = cluster.runtime.now();
        let is_back = |it: &Debt| it.is_late(now) && cluster.faults().health(it.node).can_store();
        now < self.due && self.debts.iter().any(is_back)
    }

    pub(super) fn note(&mut self, event: &Event, cluster: &Cluster) -> Option<Step> {
        let now = event.time;
        let (node, shard, step) = match event.kind {
            EventKind::SplitApplied { node, ref parent, ref child, .. } => {
                if self.note_range(node, parent, cluster) {
                    for member in &child.members {
                        let late_from = late_from(parent.shard, node, member.node, cluster);
                        self.owe(member.node, child.shard, late_from, Missed::Birth);
                    }
                    self.newest.insert(child.shard, Descriptor::clone(child));
                }
                self.settle(node, child.shard, now, |it| it == Missed::Birth);
                let is_late = self.settle_range(node, parent.shard, parent.epoch.version, now);
                (node, parent.shard, is_late.then_some(CatchUpStep::Split(child.shard))?)
            }
            EventKind::MergeApplied { node, ref merged, ref absorbed, .. } => {
                self.note_range(node, merged, cluster);
                self.debts.retain(|it| it.shard != absorbed.shard);
                self.newest.remove(&absorbed.shard);
                let is_late = self.settle_range(node, merged.shard, merged.epoch.version, now);
                (node, merged.shard, is_late.then_some(CatchUpStep::Merge(absorbed.shard))?)
            }
            EventKind::SnapshotInstalled { node, shard, range, epoch, .. } => {
                let has_new_range = self.settle_range(node, shard, epoch.version, now);
                let step = match self.settle(node, shard, now, |it| it == Missed::Birth) {
                    true => CatchUpStep::SecondSnapshot(range),
                    false => has_new_range.then_some(CatchUpStep::Snapshot(range))?,
                };
                (node, shard, step)
            }
            EventKind::MembershipApplied { node, ref descriptor, .. } => {
                self.note_members(node, descriptor, cluster);
                return None;
            }
            EventKind::ReplicaDestroyed { node, shard, replica: gone, epoch } => {
                self.tombstones.truncate(DEBTS_MAX - 1);
                self.tombstones.insert(0, (node, shard));
                let is_own = |it| matches!(it, Missed::Removal { replica, .. } if replica <= gone);
                let is_late = self.settle(node, shard, now, is_own);
                // A node that has missed the split too has never had this replica.
                let had_data = epoch != Epoch::default();
                (node, shard, is_late.then_some(CatchUpStep::Destroyed { had_data })?)
            }
            EventKind::DiskLost { node } => {
                self.debts.retain(|it| it.node != node);
                return None;
            }
            EventKind::MessageSent {
                id,
                from: Endpoint::Placement,
                to: Endpoint::Node(node),
                ..
            } => (node, self.told_by(id, node, cluster)?, CatchUpStep::Told(id)),
            EventKind::MessageSent {
                id,
                reply: true,
                shard: Some(shard),
                from: Endpoint::Node(node),
                to: Endpoint::Node(to),
                ..
            } if self.tombstones.contains(&(node, shard)) => {
                let is_gone =
                    |it: &Message| matches!(it, Message::RaftReply(RaftReply::Gone { .. }));
                self.tombstones.retain(|it| *it != (node, shard));
                cluster.read_message(id, |it| is_gone(&it.payload).then_some(()))?;
                cluster.running_replica(node, shard).is_none().then_some(())?;
                (node, shard, CatchUpStep::Refuses(to, id))
            }
            _ => return None,
        };
        Some(Step::CatchUp(node, shard, step))
    }

    /// Stores a descriptor. Returns the one before it, unless that is as new.
    fn advance(&mut self, applied: &Descriptor, cluster: &Cluster) -> Option<Descriptor> {
        let first = || cluster.first_shards.iter().find(|it| it.shard == applied.shard);
        let old = self
            .newest
            .get(&applied.shard)
            .or_else(first)
            .filter(|it| it.epoch < applied.epoch)?
            .clone();
        self.newest.insert(applied.shard, applied.clone());
        Some(old)
    }

    /// Returns whether this is the first replica that has applied the change.
    fn note_range(&mut self, by: NodeId, applied: &Descriptor, cluster: &Cluster) -> bool {
        let is_first = self.advance(applied, cluster).is_some();
        for member in applied.members.iter().filter(|_| is_first) {
            let late_from = late_from(applied.shard, by, member.node, cluster);
            self.owe(member.node, applied.shard, late_from, Missed::Range(applied.epoch.version));
        }
        is_first
    }

    fn note_members(&mut self, by: NodeId, applied: &Descriptor, cluster: &Cluster) {
        let old = self.advance(applied, cluster).into_iter().flat_map(|it| it.members);
        for gone in old.filter(|old| applied.members.iter().all(|it| it.replica != old.replica)) {
            let (node, shard, replica) = (gone.node, applied.shard, gone.replica);
            self.debts.retain(|it| (it.node, it.shard) != (node, shard));
            let late_from = late_from(shard, by, node, cluster);
            self.owe(node, shard, late_from, Missed::Removal { replica, is_told: false });
        }
    }

    fn owe(&mut self, node: NodeId, shard: ShardId, late_from: Time, change: Missed) {
        if self.debts.len() < DEBTS_MAX {
            self.debts.push(Debt { node, shard, late_from, change });
        }
    }

    /// Removes the debts that are paid. Returns whether one of them was late.
    fn settle(
        &mut self,
        node: NodeId,
        shard: ShardId,
        now: Time,
        is_paid: impl Fn(Missed) -> bool,
    ) -> bool {
        let paid = self
            .debts
            .extract_if(.., |it| (it.node, it.shard) == (node, shard) && is_paid(it.change));
        paid.filter(|it| it.is_late(now)).count() > 0
    }

    fn settle_range(&mut self, node: NodeId, shard: ShardId, version: u64, now: Time) -> bool {
        self.settle(node, shard, now, |it| matches!(it, Missed::Range(due) if due <= version))
    }

    /// The shard of the removed replica that a message of placement tells its running node to destroy, for the first time.
    fn told_by(&mut self, id: u64, node: NodeId, cluster: &Cluster) -> Option<ShardId> {
        let now = cluster.runtime.now();
        let mut late = self.debts.iter_mut().filter(|it| it.node == node && it.is_late(now));
        late.find_map(|debt| {
            let Missed::Removal { replica, is_told: is_told @ false } = &mut debt.change else {
                return None;
            };
            let names_it = |message: &Message| match message {
                Message::Order(PlacementOrder::Destroy { replica: named }) => named == replica,
                Message::DestroyReplicas(all) => all.iter().any(|it| it.1 == *replica),
                _ => false,
            };
            cluster.read_message(id, |it| {
                (names_it(&it.payload) && cluster.is_up(node)).then_some(())
            })?;
            *is_told = true;
            Some(debt.shard)
        })
    }
}

fn late_from(shard: ShardId, by: NodeId, node: NodeId, cluster: &Cluster) -> Time {
    Applied { shard, by, at: cluster.runtime.now(), simulated: Some(cluster) }.due_on(node)
}

impl Debt {
    fn is_late(&self, now: Time) -> bool {
        now >= self.late_from
    }
}
