//! The client of a board, and the messages in flight.

use super::BoardItem;
use crate::checker::display_value;
use crate::close_up::picture::CellLook;
use crate::close_up::{Exchange, Source, election_label, log_of};
use crate::view::OUTAGE_MIN_NS;
use shardscope_core::id::ShardId;
use shardscope_core::message::{Message, Reply, Request, Retry};
use shardscope_core::network::Envelope;
use shardscope_core::operation::Operation;
use shardscope_core::raft::message::{RaftMessage, RaftReply, Rpc};
use shardscope_core::traffic::Endpoint;
use shardscope_runtime::time_text::span;

/// Maximum number of requests that the client shows.
const REQUESTS_MAX: usize = 4;
/// A request that waits for longer than any election takes is marked as broken.
const WAIT_MAX_NS: u64 = 8_000_000_000;

impl Source<'_> {
    pub(super) fn requests(&self, all: &[Exchange]) -> Vec<BoardItem> {
        let item = |request: &Exchange| {
            let waited_ns = self.view.time_ns - request.since.as_nanos();
            let (look, result) = request.result();
            let (cell, note) = match (request.outcome, request.answer.and(request.reached)) {
                (None, _) if waited_ns > WAIT_MAX_NS => {
                    (CellLook::Bad.cell("no answer"), format!("for {}", span(waited_ns)))
                }
                (None, _) => (look.cell(result), format!("for {}", span(waited_ns))),
                (_, Some(_)) if request.saw_election && request.took_ns >= OUTAGE_MIN_NS => (
                    look.cell(format!("{result} after {}", span(request.took_ns))),
                    "waited for a leader".into(),
                ),
                (_, Some((node, shard))) => {
                    let source =
                        if self.has_split() { shard.to_string() } else { node.to_string() };
                    (look.cell(result), format!("from {source}, in {}", span(request.took_ns)))
                }
                (_, None) => (look.cell(result), format!("after {}", span(request.took_ns))),
            };
            BoardItem { name: name_of(request), cell, note }
        };
        all[all.len().saturating_sub(REQUESTS_MAX)..].iter().map(item).collect()
    }

    pub(super) fn route_text(&self) -> String {
        let Some(client) = self.view.clients.first().filter(|_| self.has_split()) else {
            return String::new();
        };
        let routes = client
            .routes
            .iter()
            .map(|it| format!("{}–{} → {}", it.first, it.last, ShardId(it.shard)));
        let epoch = client.routes.iter().map(|it| it.version).max().unwrap_or(0);
        format!("knows epoch {epoch}: keys {}", routes.collect::<Vec<_>>().join(", "))
    }

    pub(super) fn messages(&self) -> Vec<(u64, String)> {
        self.cluster.wire.in_flight(|messages| {
            messages.filter_map(|(it, _)| Some((it.id, self.content_of(it)?))).collect()
        })
    }

    fn content_of(&self, message: &Envelope<Message>) -> Option<String> {
        let text = match &message.payload {
            Message::Request(request) | Message::Retry(Retry { request, .. }) => {
                return Some(name_of(&match *request {
                    Request::Write(write) => Exchange {
                        serial: Some(write.serial),
                        ..Exchange::new(write.key, Operation::Write(write.change))
                    },
                    Request::Read { key, .. } => Exchange::new(key, Operation::Read),
                    Request::Scan { start, end, .. } => {
                        Exchange::new(start, Operation::Scan { end })
                    }
                }));
            }
            Message::Reply { reply, .. } => match reply {
                Reply::Value(value) => return Some(display_value(*value)),
                Reply::EpochNotMatch(_) => "old epoch",
                Reply::NotLeader(_) => "not the leader",
                _ if reply.is_done() => "done",
                _ => "try again",
            },
            Message::Raft(RaftMessage { rpc: Rpc::Append(request), .. }) => {
                return self.entry_name(request.entries.last()?);
            }
            Message::RaftReply(RaftReply::Vote { .. }) | Message::Raft(_) => {
                return election_label(&message.payload);
            }
            Message::RaftReply(_) if self.confirms_entries(message) == Some(true) => "stored",
            _ => return None,
        };
        Some(text.into())
    }

    /// Whether the sender of a reply has flushed its log, and its leader does not know that yet.
    fn confirms_entries(&self, reply: &Envelope<Message>) -> Option<bool> {
        let (Endpoint::Node(from), Some(shard)) = (reply.from, reply.shard) else { return None };
        let follower = self.replicas(shard).find(|it| it.node == from.0)?;
        let last = log_of(from, shard, self.cluster)?.tail(1, Clone::clone).pop()?;
        let known = self.leader(shard)?.progress.iter().find(|it| it.node == from.0)?.matched;
        Some(known < last.log_id.index && self.has_flushed(follower, &last))
    }
}

/// Such as `#2 write key 3 = 20`.
fn name_of(request: &Exchange) -> String {
    let number = request.serial.map(|it| format!("#{it} ")).unwrap_or_default();
    if let Operation::Scan { end } = request.operation {
        return format!("{number}scan keys {}–{}", request.key, end.0 - 1);
    }
    let value = request.value().map(|it| format!(" = {it}")).unwrap_or_default();
    format!("{number}{} key {}{value}", request.operation.verb(), request.key)
}
