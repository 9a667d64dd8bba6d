//! Routes each message to a replica or to the part of the node that handles it.

use std::time::Duration;

use super::catalog::Admission;
use super::turns::Turn;
use super::{INBOX_MAX, Node, NodeStatus};
use crate::event::EventKind;
use crate::guard::GuardMessage;
use crate::id::ShardId;
use crate::message::{Message, OrderReply, PlacementOrder, Retry};
use crate::network::{Envelope, ReplyTo};
use crate::raft::frozen;
use crate::raft::message::{RaftMessage, RaftReply, Rpc};
use crate::replica::{Replica, WakeReason};
use crate::traffic::{Endpoint, MessageKind};

/// How long the offer of a snapshot waits for its range to become free. The leader waits longer for the
/// reply.
const OFFER_TIMEOUT: Duration = Duration::from_secs(1);
/// Interval at which a waiting offer checks its range.
const OFFER_RETRY: Duration = Duration::from_millis(10);

impl Node {
    pub(super) fn receive(&self, envelope: Envelope<Message>) {
        if self.halted().is_some() {
            return;
        }
        if self.status() == NodeStatus::Paused || self.waits_for_check(&envelope.payload) {
            let mut inbox = self.0.inbox.borrow_mut();
            if inbox.len() < INBOX_MAX {
                inbox.push_back(envelope);
            }
            return;
        }
        let Some(envelope) = self.hold_until_awake(envelope) else { return };
        let context = &self.0.context;
        let reply_to = ReplyTo::from(&envelope);
        match (envelope.shard, &envelope.payload) {
            (Some(shard), Message::Raft(_)) => self.receive_raft(shard, envelope),
            (Some(shard), &Message::Request(request)) => {
                let turn = Turn::new(envelope.from, context.runtime.now());
                self.enqueue(turn, reply_to, shard, request);
            }
            (Some(shard), &Message::Retry(retry)) => self.receive_retry(reply_to, shard, retry),
            (Some(shard), &Message::ReadIndex { leader, policy }) => {
                context.spawn(self.clone().answer_read_index(reply_to, shard, leader, policy));
            }
            (Some(shard), Message::Order(order)) => {
                context.spawn(self.clone().execute_order(reply_to, shard, order.clone()));
            }
            (Some(shard), &Message::CancelMerge(merge)) => {
                let order = super::merge::cancellation(shard, merge);
                context.spawn(self.clone().execute_order(reply_to, shard, order));
            }
            (Some(shard), &Message::Forward(request)) => {
                if let Endpoint::Client(client) = envelope.from {
                    self.receive_retry(
                        reply_to,
                        shard,
                        Retry { client, age_ms: 0, forward: true, request },
                    );
                }
            }
            (_, Message::Locate(key)) => {
                context.network.reply(&reply_to, Message::LocateReply(self.locate(*key)));
            }
            (_, Message::DestroyReplicas(removed)) => {
                for (shard, replica) in removed {
                    let address = self.address(*shard, *replica);
                    if self.reason_to_keep(address).is_none() {
                        drop(self.destroy(address));
                    }
                }
            }
            (_, Message::Sleep(requests)) => self.sleep_if_idle(&reply_to, requests),
            (_, &Message::NodeUp { min_replica_id }) => {
                self.receive_node_up(envelope.from, min_replica_id);
            }
            (shard, Message::Guard(message)) => {
                self.receive_guard_message(reply_to, shard, message.clone());
            }
            // No other message is sent to a node.
            _ => {}
        }
    }

    /// Whether a message must wait until the node has checked its disk. Placement may need an inventory before it lets
    /// the node join again.
    fn waits_for_check(&self, message: &Message) -> bool {
        self.is_checking_disk()
            && match message {
                Message::Guard(GuardMessage::AskInventory) => !self.must_rejoin(),
                // Clients and placement are told at once to ask another node.
                Message::Guard(_)
                | Message::Order(PlacementOrder::Status)
                | Message::Request(_)
                | Message::Retry(_)
                | Message::Forward(_)
                | Message::Locate(_) => false,
                _ => true,
            }
    }

    /// Admits a raft message and hands it to its replica.
    fn receive_raft(&self, shard: ShardId, envelope: Envelope<Message>) {
        let Message::Raft(RaftMessage { to, from, rpc }) = &envelope.payload else {
            return;
        };
        let context = &self.0.context;
        let reply_to = ReplyTo::from(&envelope);
        let kind = MessageKind::from(rpc);
        let refuse = |reply| context.network.reply(&reply_to, Message::RaftReply(reply));
        match self.admit(shard, *to, *from) {
            Admission::Admitted => {}
            Admission::Gone => return refuse(RaftReply::Gone { kind }),
            Admission::NotNow => return refuse(RaftReply::NotNow { kind }),
        }
        let Some(replica) = self.replica(shard) else { return };
        let is_from_leader =
            !matches!(rpc, Rpc::Vote(_) | Rpc::PreVote(_) | Rpc::Ping | Rpc::RequestTransfer);
        let reason = if is_from_leader { WakeReason::LeaderMessage } else { WakeReason::Needed };
        self.wake(&replica, reason);
        match rpc {
            Rpc::Snapshot { state, .. } => {
                let is_absorbed = |other| frozen::is_absorbed_by(self.disk(), other, state);
                if let Some(overlaps) = self.find_overlap(shard, &state.range, &is_absorbed) {
                    let node = context.node;
                    context.trace.record(EventKind::SnapshotRefused { node, shard, overlaps });
                    return refuse(RaftReply::NotNow { kind });
                }
            }
            Rpc::Append(request) => self.charge_for_following(&request.entries),
            Rpc::Offer { .. } => {
                return context.spawn(self.clone().answer_offer(shard, envelope));
            }
            _ => {}
        }
        if let Some(envelope) = replica.accept(envelope) {
            plant!(MessageToWrongShard => return self.misroute(&replica, envelope));
            replica.answer(envelope);
        }
    }

    /// Passes the offer of a snapshot to its replica as soon as its range is free. Another shard may still
    /// hold the range until it applies a split.
    async fn answer_offer(self, shard: ShardId, envelope: Envelope<Message>) {
        let Message::Raft(RaftMessage { to, rpc: Rpc::Offer { range, .. }, .. }) = envelope.payload
        else {
            return;
        };
        let context = &self.0.context;
        // An offer carries no version. The snapshot does, and is checked again.
        let may_be_absorbed =
            |other| frozen::merge_of(self.disk(), other).is_some_and(|merge| merge.left == shard);
        let deadline = context.runtime.now() + OFFER_TIMEOUT;
        while context.runtime.now() < deadline {
            let replica = self.replica(shard).filter(|replica| replica.address().replica == to);
            let busy = replica.as_ref().and_then(Replica::raft).map(|raft| raft.mark_busy());
            if let Some(replica) = replica.filter(|_| {
                busy.is_some() && self.find_overlap(shard, &range, &may_be_absorbed).is_none()
            }) {
                plant!(MessageToWrongShard => return self.misroute(&replica, envelope));
                return replica.answer(envelope);
            }
            context.runtime.sleep(OFFER_RETRY).await;
        }
        let reply = RaftReply::NotNow { kind: MessageKind::Snapshot };
        context.network.reply(&ReplyTo::from(&envelope), Message::RaftReply(reply));
    }

    /// Carries out an order of placement.
    async fn execute_order(self, reply_to: ReplyTo, shard: ShardId, order: PlacementOrder) {
        plant!(StepWithoutPrecondition => self.repeat_order(shard, &order));
        let reply = match order {
            PlacementOrder::Destroy { replica } => {
                let address = self.address(shard, replica);
                if let Some(why) = self.reason_to_keep(address) {
                    OrderReply::Unknown(why.into())
                } else {
                    self.destroy(address).await;
                    OrderReply::Destroyed
                }
            }
            _ if let Some(why) = self.check_ids(shard, &order) => OrderReply::Refused(why),
            order => match self.replica(shard) {
                Some(replica) => replica.execute_order(order).await,
                None => OrderReply::NotLeader(None),
            },
        };
        self.0.context.network.reply(&reply_to, Message::OrderReply(reply));
    }
}
