//! Labels the messages that carry a sentence's subject. If the run keeps every entry and message, labels all of them.

use super::attempts::label_of_reply;
use super::entries::content;
use super::{Exchange, Source, Subject};
use crate::cluster::Cluster;
use crate::observer::{label_of_kind, label_of_order};
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::message::{Message, Request, Retry, ShardLocation};
use shardscope_core::network::{Envelope, Payload};
use shardscope_core::operation::Operation;
use shardscope_core::order::Order;
use shardscope_core::raft::message::{RaftMessage, RaftReply, Rpc};
use shardscope_core::raft::types::Entry;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// The name of a read says nothing about its client.
const ANY_CLIENT: ClientId = ClientId(1);

/// A message in flight that carries the subject.
pub(crate) struct Carrier {
    id: u64,
    pub(super) from: Endpoint,
    pub(super) to: Endpoint,
    is_reply: bool,
    content: String,
    pub(crate) sent: Time,
    pub(crate) due: Time,
}

impl Carrier {
    pub(super) fn is_reply_of(&self, node: NodeId) -> bool {
        self.is_reply && self.from == Endpoint::Node(node)
    }
}

impl Subject {
    /// The messages in flight that belong to the subject, oldest first. `entries` are the subject's log entries.
    pub(crate) fn carriers(self, entries: &[Entry], cluster: &Cluster) -> Vec<Carrier> {
        cluster.wire.in_flight(|messages| {
            let carriers = messages.filter(|(_, is_held)| !is_held).filter_map(|(message, _)| {
                let Envelope { id, from, to, sent, due, .. } = *message;
                Some(Carrier {
                    id,
                    from,
                    to,
                    is_reply: matches!(message.payload, Message::RaftReply(_)),
                    sent,
                    due,
                    content: self.content_of(message, entries)?,
                })
            });
            carriers.collect()
        })
    }

    fn content_of(self, message: &Envelope<Message>, entries: &[Entry]) -> Option<String> {
        let is_own = match self {
            Self::Routes(client) => [message.from, message.to].contains(&Endpoint::Client(client)),
            Self::Notice(id) => message.id == id,
            _ => self.shard().is_some_and(|shard| message.shard == Some(shard)),
        };
        if !is_own {
            return None;
        }
        match (self, &message.payload) {
            (Self::Entry(..), Message::Raft(RaftMessage { rpc: Rpc::Append(request), .. })) => {
                let id = entries.first()?.log_id;
                request.entries.iter().find(|entry| entry.log_id == id).map(label_of_entry)
            }
            (Self::Votes(_, node), Message::RaftReply(RaftReply::Vote { .. }))
                if message.to == Endpoint::Node(node) =>
            {
                label_of(&message.payload)
            }
            (Self::Votes(..), Message::Raft(RaftMessage { rpc: Rpc::Vote(_), .. }))
            | (Self::Log(_), Message::Raft(RaftMessage { rpc: Rpc::PreVote(_), .. })) => {
                label_of(&message.payload)
            }
            // The other followers get this message too, but only take note of it.
            (Self::Log(_), Message::Raft(RaftMessage { rpc: Rpc::Transfer(request), to, .. }))
                if request.to_node_id() == to =>
            {
                label_of(&message.payload)
            }
            (Self::Routes(_) | Self::Notice(_), payload) => label_of(payload),
            (Self::Message(_, id), payload) => {
                (message.id == id).then(|| label_of(payload).unwrap_or_else(|| "reply".into()))
            }
            // The stage draws a snapshot with its keys.
            (Self::Log(_), Message::Raft(RaftMessage { rpc: Rpc::Snapshot { .. }, .. })) => {
                Some(String::new())
            }
            _ => None,
        }
    }
}

impl Source<'_> {
    pub(super) fn labels(&self) -> Vec<(u64, String)> {
        if self.past.is_none() {
            return self.carriers.iter().map(|it| (it.id, it.content.clone())).collect();
        }
        self.cluster.wire.in_flight(|messages| {
            let mut all: Vec<_> = messages.map(|(it, _)| it).collect();
            all.order_by_key(|it| it.payload.kind() == MessageKind::Heartbeat);
            all.into_iter().filter_map(|it| Some((it.id, label_of(&it.payload)?))).collect()
        })
    }
}

fn label_of(message: &Message) -> Option<String> {
    let text = match message {
        Message::Request(request) | Message::Retry(Retry { request, .. }) => {
            let exchange = match *request {
                Request::Write(write) => Exchange {
                    serial: Some(write.serial),
                    ..Exchange::new(write.client, write.key, Operation::Write(write.change))
                },
                Request::Read { key, .. } => Exchange::new(ANY_CLIENT, key, Operation::Read),
                Request::Scan { start, end, .. } => {
                    Exchange::new(ANY_CLIENT, start, Operation::Scan { end })
                }
            };
            return Some(exchange.name());
        }
        Message::Reply { reply, .. } => return Some(label_of_reply(reply)),
        Message::Locate(_) => return Some(message.summary()),
        Message::LocateReply(Some(ShardLocation { descriptor, leader })) => {
            let at = leader.map(|node| format!(" on {node}")).unwrap_or_default();
            return Some(format!("{}{at}", descriptor.shard));
        }
        Message::LocateReply(None) => "unknown",
        Message::RaftReply(RaftReply::Gone { .. }) => "gone",
        Message::Raft(RaftMessage { rpc: Rpc::Append(request), .. })
            if !request.entries.is_empty() =>
        {
            return request.entries.last().map(label_of_entry);
        }
        Message::Raft(_) => label_of_kind(message.kind()),
        Message::RaftReply(RaftReply::Vote { response, .. }) if response.vote_granted => "yes",
        Message::RaftReply(RaftReply::Vote { .. }) => "no",
        Message::RaftReply(RaftReply::Append(_)) if !message.ok() => "refused",
        Message::RaftReply(_) if message.kind() == MessageKind::Append && message.ok() => "stored",
        _ => return label_of_order(message),
    };
    Some(text.into())
}

fn label_of_entry(entry: &Entry) -> String {
    content(entry).swap_remove(0)
}
