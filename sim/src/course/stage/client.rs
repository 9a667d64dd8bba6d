//! The requests of the clients that carry out commands, and what became of them.

use serde::Serialize;

use super::Wordings;
use super::entries::request_number;
use crate::checker::display_value;
use crate::course::run_history::{StaleRead, written_value};
use crate::fault::Effect;
use crate::view::{OUTAGE_MIN_NS, View};
use shardscope_core::event::OperationOutcome;
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Operation, WriteAnswer};
use shardscope_core::runtime::Time;
use shardscope_engine::words::list;
use shardscope_runtime::time_text::span;

/// Maximum number of requests that the client shows.
const REQUESTS_MAX: usize = 4;
/// A request that waits for longer than any election takes is marked as broken.
const WAIT_MAX_NS: u64 = 8_000_000_000;

/// The clients of a run without load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ClientHistory {
    /// Their latest requests, oldest first.
    pub requests: Vec<RequestLine>,
    /// Which nodes the client reaches, unless that is all of them.
    pub reach: Wordings,
    /// The key and the value that the page offers for a request by hand.
    pub next_write: (u64, u64),
}

/// A request with its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct RequestLine {
    /// The id of its client.
    pub client: u64,
    /// Such as `#2 write key 3 = 20`.
    pub name: String,
    /// Such as `done` or `waiting`.
    pub result: String,
    /// Who has answered, and how long that took.
    pub note: Wordings,
    /// Whether the result is wrong, or overdue.
    pub is_bad: bool,
    /// Whether it had to wait for an election.
    pub is_late: bool,
}

/// A client's request, and how it ended.
#[derive(Clone, Copy)]
pub(crate) struct Exchange {
    pub(crate) client: ClientId,
    pub(crate) key: Key,
    pub(crate) operation: Operation,
    /// `None` while the client waits.
    pub(crate) outcome: Option<OperationOutcome>,
    pub(crate) answer: Option<Answer>,
    pub(crate) stale_read: Option<StaleRead>,
    /// Its number among the client's operations, once it has begun.
    pub(crate) serial: Option<u64>,
    /// The last replica that it reached.
    pub(crate) reached: Option<(NodeId, ShardId)>,
    /// The shard and the index of the entry that has carried out a write.
    pub(crate) entry: Option<(ShardId, u64)>,
    /// Whether a leader was elected while it waited.
    pub(crate) saw_election: bool,
    /// The time of its command.
    pub(crate) since: Time,
    pub(crate) took_ns: u64,
}

impl Exchange {
    pub(crate) fn new(client: ClientId, key: Key, operation: Operation) -> Self {
        Self {
            client,
            key,
            operation,
            outcome: None,
            answer: None,
            stale_read: None,
            serial: None,
            reached: None,
            entry: None,
            saw_election: false,
            since: Time::ZERO,
            took_ns: 0,
        }
    }

    /// The value that the request writes.
    pub(crate) fn value(&self) -> Option<u64> {
        written_value(self.operation)
    }

    /// Such as `#2 write key 3 = 20`.
    pub(super) fn name(&self) -> String {
        let number =
            self.serial.map(|it| request_number(self.client, it) + " ").unwrap_or_default();
        if let Operation::Scan { end } = self.operation {
            return format!("{number}scan keys {}–{}", self.key, end.0 - 1);
        }
        let value = self.value().map(|it| format!(" = {it}")).unwrap_or_default();
        format!("{number}{} key {}{value}", self.operation.verb(), self.key)
    }

    fn line(&self, view: &View) -> RequestLine {
        let waited_ns = view.time_ns - self.since.as_nanos();
        let (result, is_bad) = match (self.answer, self.stale_read) {
            (Some(Answer::Value(old)), Some(read)) => {
                (format!("{}, not {}", display_value(old), display_value(read.missed)), true)
            }
            (Some(Answer::Value(value)), None) => (display_value(value), false),
            (Some(Answer::Written(WriteAnswer::Unequal { .. })), _) => ("refused".into(), false),
            (Some(_), _) => ("done".into(), false),
            (None, _) if self.outcome.is_some() || waited_ns > WAIT_MAX_NS => {
                ("no answer".into(), true)
            }
            (None, _) => ("waiting".into(), false),
        };
        let time = span(if self.outcome.is_some() { self.took_ns } else { waited_ns });
        // A single server elects itself too, but that is not why its client has waited.
        let is_late = self.saw_election && view.nodes.len() > 1 && self.took_ns >= OUTAGE_MIN_NS;
        let note = match (self.outcome, self.answer.and(self.reached)) {
            (None, _) => format!("for {time}"),
            (_, None) => format!("after {time}"),
            _ if is_late => format!("took {time}, with an election"),
            (_, Some((_, shard))) if view.shards.len() > 1 => format!("from {shard}, in {time}"),
            (_, Some((node, _))) => format!("from {node}, in {time}"),
        };
        RequestLine {
            client: self.client.0,
            name: self.name(),
            result,
            note: vec![note, time],
            is_bad,
            is_late,
        }
    }
}

impl ClientHistory {
    pub(crate) fn of(all: &[Exchange], view: &View) -> Self {
        let latest = &all[all.len().saturating_sub(REQUESTS_MAX)..];
        Self {
            requests: latest.iter().map(|it| it.line(view)).collect(),
            reach: reach(view),
            next_write: (
                all.last().map_or(view.key_space.first, |it| it.key.0),
                all.iter().rev().find_map(Exchange::value).unwrap_or(0) % 90 + 10,
            ),
        }
    }
}

fn reach(view: &View) -> Wordings {
    let reached: Vec<_> = view
        .nodes
        .iter()
        .filter(|it| !view.health(it.id).has(Effect::BlocksClients))
        .map(|it| it.name.clone())
        .collect();
    match reached.len() {
        0 => vec!["reaches no node".into(), "cut off".into()],
        count if count == view.nodes.len() => Vec::new(),
        _ => vec![
            format!("reaches only {}", list(&reached, "and")),
            format!("only {}", reached.join(", ")),
        ],
    }
}
