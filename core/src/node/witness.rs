//! Answers the guards of other nodes and of placement, and keeps their evidence.

use super::Node;
use crate::event::Refusal;
use crate::guard::{GuardMessage, Inventory, Ledger, Lineage, newest_stamps};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::message::{Message, PlacementOrder};
use crate::network::ReplyTo;
use crate::operation::ReadPolicy;
use crate::raft::rows;
use crate::raft::types::{Part, RecordState, ReplicaRows, Row};
use crate::traffic::Endpoint;

impl Node {
    pub(super) fn receive_guard_message(
        &self,
        reply_to: ReplyTo,
        shard: Option<ShardId>,
        message: GuardMessage,
    ) {
        let (context, node) = (&self.0.context, self.clone());
        match (message, reply_to.requester(), shard) {
            (GuardMessage::AskStamps, from @ Endpoint::Node(id), _) => {
                self.remind(from);
                self.testify(id, None);
            }
            (GuardMessage::Announce(lineage), Endpoint::Node(id), _) => {
                self.testify(id, Some(&lineage));
            }
            (GuardMessage::Stamps(stamps), from, _) => self.receive_stamps(from, &stamps),
            (GuardMessage::LostEntries(replica), from, _)
                if self.replicas().iter().any(|held| held.address().replica == replica) =>
            {
                self.distrust_disk(from);
            }
            (GuardMessage::AskInventory, from, _) => {
                self.remind(from);
                self.answer(&reply_to, GuardMessage::Inventory(self.inventory().into()));
            }
            (GuardMessage::StoreLedger(ledger), ..) => context.spawn(async move {
                node.store_ledger(*ledger).await;
                node.answer(&reply_to, GuardMessage::LedgerStored);
            }),
            (GuardMessage::AskRemoved(replica), _, Some(shard)) => context.spawn(async move {
                let is_removed = node.is_removed(shard, replica).await;
                node.answer(&reply_to, GuardMessage::Removed(is_removed));
            }),
            _ => {}
        }
    }

    fn answer(&self, reply_to: &ReplyTo, message: GuardMessage) {
        self.0.context.network.reply(reply_to, Message::Guard(message));
    }

    fn testify(&self, node: NodeId, announced: Option<&Lineage>) {
        let (part, to) = (Part::Stamps(node), Endpoint::Node(node));
        let mut stamps = match self.disk().get(&rows::NODE.row(part)) {
            Some(Row::Stamps(stamps)) => stamps,
            _ => Vec::new(),
        };
        let known_disks = newest_stamps(&stamps).len();
        if announced.is_some_and(|lineage| lineage.record_in(&mut stamps)) {
            drop(self.write_own_row(part, Row::Stamps(stamps.clone())));
        }
        let stamps = newest_stamps(&stamps);
        // A new disk has no stamps of this node.
        if stamps.len() > known_disks {
            self.remind(to);
        }
        self.send_guard_message(to, GuardMessage::Stamps(stamps));
    }

    fn store_ledger(&self, new: Ledger) -> impl Future<Output = ()> + use<> {
        let mut ledger = rows::ledger(self.disk());
        ledger.absorb(new);
        self.write_own_row(Part::Ledger, Row::Ledger(ledger.into()))
    }

    fn inventory(&self) -> Inventory {
        let disk = self.disk();
        let (mut ledger, min_replica_id) = (rows::ledger(disk), rows::min_replica_id(disk));
        let mut cover = |shard: ShardId, replica: ReplicaId| {
            ledger.shard_ids = ledger.shard_ids.max(shard.0 + 1);
            ledger.replica_ids = ledger.replica_ids.max(replica.0 + 1);
        };
        cover(ShardId(0), self.history().last_disk_id().max(min_replica_id.unwrap_or_default()));
        let mut shards = Vec::new();
        for (replica, record) in rows::catalog(disk) {
            cover(record.shard, replica);
            let applied = self.replica(record.shard).and_then(|held| held.descriptor());
            if let Some(shard) = applied.or_else(|| rows::descriptor(disk, replica)) {
                shard.members.iter().for_each(|member| cover(record.shard, member.replica));
                shards.push(shard);
            }
        }
        Inventory { has_forgotten: min_replica_id.is_none() || self.must_rejoin(), ledger, shards }
    }

    /// The entry that adds an existing replica is already in some log. If a leader that is confirmed after that has no
    /// such member, the entry was undone, or can never be committed.
    async fn is_removed(&self, shard: ShardId, replica: ReplicaId) -> bool {
        let Some(raft) = self.replica(shard).and_then(|held| held.raft()) else { return false };
        let timeout = self.0.context.timeouts.serve;
        raft.read_barrier(ReadPolicy::ReadIndex, timeout).await.is_ok()
            && raft.is_leader()
            && raft.newest_membership().get_node(&replica).is_none()
            && raft.machine().membership().membership().get_node(&replica).is_none()
    }

    /// Refuses an order whose new ids this disk has already seen. That takes a placement that has lost its ledger.
    pub(super) fn check_ids(&self, shard: ShardId, order: &PlacementOrder) -> Option<Refusal> {
        let (epoch, child, replicas) = match order {
            PlacementOrder::Split(split) => {
                (split.epoch, split.child, split.replicas.iter().map(|(_, id)| *id).collect())
            }
            PlacementOrder::AddLearner { epoch, replica, .. } => (*epoch, shard, vec![*replica]),
            _ => return None,
        };
        // An order that was carried out and is repeated has an older epoch.
        let is_current = self.replica(shard)?.descriptor()?.epoch == epoch;
        let disk = self.disk();
        let reuses = || {
            rows::catalog(disk).into_iter().any(|(id, record)| {
                let members = rows::descriptor(disk, id).map(|known| known.members);
                if record.shard == child {
                    return child != shard
                        && (members.is_some() || record.state != RecordState::Live);
                }
                replicas.contains(&id)
                    || members.iter().flatten().any(|m| replicas.contains(&m.replica))
            })
        };
        (is_current && reuses()).then_some(Refusal::IdInUse)
    }
}
