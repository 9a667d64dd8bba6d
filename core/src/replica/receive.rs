//! Answers the raft messages of other replicas.

use super::{Replica, Stage, WAITING_MAX};
use crate::key::KeyRange;
use crate::message::Message;
use crate::network::{Envelope, ReplyTo};
use crate::probe::Fact;
use crate::raft::message::{RaftMessage, RaftReply, Rpc};
use crate::traffic::MessageKind;

impl Replica {
    /// Returns the message if the replica can answer it now. Until the replica has started, it queues the message. It
    /// refuses a vote request that its lease forbids, and the checks before a transfer if its node is about to stop.
    pub(crate) fn accept(&self, envelope: Envelope<Message>) -> Option<Envelope<Message>> {
        let Message::Raft(RaftMessage { rpc, .. }) = &envelope.payload else { return None };
        if matches!(rpc, Rpc::Append(_) | Rpc::Snapshot { .. }) {
            self.0.leader_heard.set(Some(self.0.context.runtime.now()));
        }
        if let Stage::Starting { waiting, .. } = &mut *self.0.stage.borrow_mut() {
            if waiting.len() < WAITING_MAX {
                waiting.push(envelope);
            }
            return None;
        }
        let is_check = matches!(rpc, Rpc::HealthCheck | Rpc::SpeedCheck);
        if self.lease_forbids(rpc) || is_check && self.0.context.is_stopping.get() {
            let reply = RaftReply::NotNow { kind: MessageKind::from(rpc) };
            self.0.context.network.reply(&ReplyTo::from(&envelope), Message::RaftReply(reply));
            return None;
        }
        Some(envelope)
    }

    /// Answers a raft message.
    pub(crate) fn answer(&self, envelope: Envelope<Message>) {
        let Message::Raft(RaftMessage { to, from, rpc }) = &envelope.payload else { return };
        let (Some(raft), Some(shard)) = (self.raft(), envelope.shard) else { return };
        let context = &self.0.context;
        let address = self.0.address;
        let network = context.network.clone();
        let probe = context.probe.clone();
        let reply_to = ReplyTo::from(&envelope);
        let kind = MessageKind::from(rpc);
        let id = envelope.id;
        let to = *to;
        let from = *from;
        probe.record(|| {
            let from = from.map(|sender| sender.replica);
            Fact::MessageRouted { address, shard, to, from }
        });
        if from.is_some_and(|sender| raft.machine().has_removed(sender)) {
            return network.reply(&reply_to, Message::RaftReply(RaftReply::Expelled { kind }));
        }
        if matches!(rpc, Rpc::RequestTransfer) {
            if let Some(follower) = from {
                self.spawn(self.clone().grant_leadership(raft, follower.replica));
            }
            return;
        }
        let installation = match rpc {
            Rpc::Snapshot { state, .. } => Some(Installation::new(self, id, state.range)),
            _ => None,
        };
        let must_outlast_split = matches!(rpc, Rpc::Vote(_) | Rpc::PreVote(_) | Rpc::Append(_));
        if must_outlast_split && !raft.machine().is_initialized() {
            self.0.early_requests.borrow_mut().insert(id, envelope.clone());
        }
        let replica = self.clone();
        context.runtime.spawn(context.owner(to), async move {
            let _until_answered = installation;
            let Message::Raft(RaftMessage { rpc, .. }) = envelope.payload else { return };
            let asked = rpc.asks_to_promise();
            let is_faster =
                matches!(rpc, Rpc::SpeedCheck) && replica.could_lead_promptly(&raft).await;
            let reply = if is_faster { RaftReply::Healthy } else { raft.answer(kind, rpc).await };
            if let Some(promise) = asked.filter(|asked| reply.promises(asked)) {
                probe.record(|| Fact::ReplySent { address, promise });
            }
            replica.0.early_requests.borrow_mut().remove(&id);
            network.reply(&reply_to, Message::RaftReply(reply));
        });
    }
}

/// Reserves the range of a snapshot while it is being installed. The node admits no other snapshot that
/// overlaps it.
struct Installation {
    replica: Replica,
    message: u64,
}

impl Installation {
    fn new(replica: &Replica, message: u64, range: KeyRange) -> Self {
        replica.0.installing.borrow_mut().insert(message, range);
        Self { replica: replica.clone(), message }
    }
}

impl Drop for Installation {
    fn drop(&mut self) {
        self.replica.0.installing.borrow_mut().remove(&self.message);
    }
}
