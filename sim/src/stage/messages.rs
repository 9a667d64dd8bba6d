//! The words on messages: on those that carry a sentence's subject, on all in a past, and on lost ones.

use std::time::Duration;

use serde::Serialize;

use super::entries::content;
use super::{Exchange, Source, Subject};
use crate::checker::display_value;
use crate::cluster::Cluster;
use shardscope_core::event::{DropReason, EventKind};
use shardscope_core::id::{ClientId, NodeId};
use shardscope_core::message::{Message, Reply, Request, Retry};
use shardscope_core::network::{Envelope, Payload};
use shardscope_core::operation::Operation;
use shardscope_core::order::Order;
use shardscope_core::raft::message::{RaftMessage, RaftReply, Rpc};
use shardscope_core::raft::types::Entry;
use shardscope_core::runtime::Time;
use shardscope_core::traffic::{Endpoint, MessageKind};

/// How long a lost message stays visible: until the next heartbeat is lost too.
const LOSS_SHOWN: Duration = Duration::from_millis(250);
/// The most events that are searched for lost messages, and the most links on which they are shown.
const EVENTS_MAX: u64 = 2000;
const LOSSES_MAX: usize = 24;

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

/// The last message that a link has lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct LostMessage {
    id: u64,
    shard: Option<u64>,
    #[cfg_attr(feature = "types", ts(type = "Message['from']"))]
    from: String,
    #[cfg_attr(feature = "types", ts(type = "Message['to']"))]
    to: String,
    /// Whether it has reached its node, which was down.
    has_arrived: bool,
    /// Whether its sender repeats it all the time.
    is_routine: bool,
    /// What it was; empty for a reply.
    label: &'static str,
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
        self.shard().filter(|shard| message.shard == Some(*shard))?;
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

/// The messages that were lost a moment ago: the newest one of each link and shard.
pub(crate) fn lost_messages(cluster: &Cluster) -> Vec<LostMessage> {
    let (now, first) = (cluster.runtime.now(), cluster.trace.seq().saturating_sub(EVENTS_MAX));
    let (mut sent, mut lost) = (Vec::new(), Vec::<LostMessage>::new());
    cluster.trace.for_each_since(first, |event| match event.kind {
        EventKind::MessageSent { id, kind, reply, shard, from, to, .. } => {
            sent.push((id, kind, reply, shard, from, to));
        }
        EventKind::MessageDropped { id, reason }
            if reason != DropReason::TooLate && now.since(event.time) <= LOSS_SHOWN =>
        {
            let Some(&(_, kind, reply, shard, from, to)) = sent.iter().rfind(|it| it.0 == id)
            else {
                return;
            };
            let (shard, from, to) = (shard.map(|it| it.0), from.to_string(), to.to_string());
            lost.retain(|it| (it.shard, &it.from, &it.to) != (shard, &from, &to));
            let label = if reply { "" } else { label_of_kind(kind) };
            let has_arrived = reason == DropReason::NobodyThere;
            lost.push(LostMessage {
                id,
                shard,
                from,
                to,
                has_arrived,
                is_routine: matches!(kind, MessageKind::Heartbeat | MessageKind::Append),
                label,
            });
        }
        EventKind::LinkHealed { .. } | EventKind::LinksHealed {} => lost.clear(),
        _ => {}
    });
    lost.split_off(lost.len().saturating_sub(LOSSES_MAX))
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
        Message::Reply { reply, .. } => match reply {
            Reply::Value(value) => return Some(display_value(*value)),
            Reply::EpochNotMatch(_) => "old epoch",
            Reply::NotLeader(_) => "not the leader",
            _ if reply.is_done() => "done",
            _ => "try again",
        },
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
        _ => return None,
    };
    Some(text.into())
}

fn label_of_entry(entry: &Entry) -> String {
    content(entry).swap_remove(0)
}

fn label_of_kind(kind: MessageKind) -> &'static str {
    match kind {
        MessageKind::PreVote => "would you elect me?",
        MessageKind::Vote => "vote for me",
        MessageKind::Transfer => "take over",
        MessageKind::Heartbeat => "heartbeat",
        MessageKind::Append => "entries",
        MessageKind::Write => "write",
        MessageKind::Read => "read",
        MessageKind::Snapshot | MessageKind::ReadIndex | MessageKind::Placement => "",
    }
}
