//! The sentences about requests, routes, and what clients have gained.

use super::Sentence;
use crate::checker::display_value;
use crate::course::narrator::step::{RequestStep, Reroute};
use crate::course::stage::{Exchange, Subject};
use crate::course::topic::Topic;
use shardscope_core::client::Client;
use shardscope_core::event::OperationOutcome;
use shardscope_core::id::ClientId;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_runtime::time_text::span;

pub(super) fn request(newest: &Exchange, step: RequestStep) -> Sentence {
    let client = newest.client.0;
    let sentence = match step {
        RequestStep::Queued => Sentence::new(
            Topic::Request,
            format!("Client {client} will **{}**.", task(newest)),
            "A client sends one request at a time, so it finishes the earlier ones first.",
        ),
        RequestStep::Late { has_begun } => {
            let cause = if has_begun { "" } else { ", behind an earlier request" };
            Sentence::new(
                Topic::Late,
                format!("Client {client} is **still waiting** to {}{cause}.", task(newest)),
                "A client sends one request at a time, and keeps trying.",
            )
        }
        RequestStep::Answered => answer(newest),
    };
    sentence.of_client(newest.client).shows(Subject::Key(newest.key))
}

pub(super) fn written(exchange: Exchange) -> Sentence {
    Sentence::new(
        Topic::Written,
        format!(
            "Client {} has **found the leader**, and its write to key {} is done.",
            exchange.client.0, exchange.key
        ),
        "A client retries a write with the same serial number, so it is applied only once. A value such as c2·57 \
         is what client 2 wrote with its request 57.",
    )
        .with_names(("raft.client_write(operation)", "client_write"), "NotLeader")
        .shows(Subject::Key(exchange.key))
}

pub(super) fn reroute(Reroute { client, shard }: Reroute) -> Sentence {
    Sentence::new(
        Topic::StaleRoute,
        format!("Client {} replaces its **old route** with one to {shard}, and retries.", client.0),
        "A route is one range in a client's map, with its shard, epoch and leader. A split or a merge raises the epoch, so \
         the client can tell which of two routes is newer. A refused request has had no effect.",
    )
    .in_tikv("RegionCache, OnRegionEpochNotMatch")
    .follows(client)
}

pub(super) fn load(is_on: bool) -> Sentence {
    Sentence::new(
        Topic::Load,
        format!("The clients **{}** sending requests.", if is_on { "start" } else { "stop" }),
        "Each client waits for its answer before it sends the next request.",
    )
}

/// What a client is asked to do: `read key 7`.
fn task(&Exchange { key, operation, .. }: &Exchange) -> String {
    match operation {
        Operation::Read => format!("read key {key}"),
        Operation::Scan { end } => format!("scan keys {key}–{}", end.0 - 1),
        Operation::Write(Change::Delete) => format!("delete key {key}"),
        Operation::Write(Change::Put { value }) => format!("write {value} to key {key}"),
        Operation::Write(Change::CompareAndSet { .. }) => format!("compare and set key {key}"),
    }
}

fn answer(reply: &Exchange) -> Sentence {
    let Exchange { client: ClientId(client), key, operation, took_ns, .. } = *reply;
    let (request, took) = (task(reply), span(took_ns));
    if let (Some(Answer::Value(found)), Some(read)) = (reply.answer, reply.stale_read) {
        let (old, new) = (display_value(found), display_value(read.missed));
        return match found {
            Some(_) => Sentence::new(
                Topic::StaleRead,
                format!(
                    "Client {client} reads key {key}, and gets **the old value**: {old}, not {new}."
                ),
                "The value was overwritten before the read began, and the writer was told so.",
            ),
            None => Sentence::new(
                Topic::Answer,
                format!(
                    "Client {client} is told that key {key} is **empty**, although {new} was written."
                ),
                "That write was done before the read began, and nothing has deleted the key.",
            ),
        };
    }
    let holds = |value: Option<u64>| match value.map(Client::author_of) {
        None => "has **no value**".into(),
        Some(None) => format!("is **{}**", display_value(value)),
        Some(Some((by, _))) => {
            format!("is {}: **client {}** wrote it last", display_value(value), by.0)
        }
    };
    let text = match (reply.answer, operation) {
        (Some(Answer::Value(value)), _) => {
            format!("Key {key} {}. The read took {took}.", holds(value))
        }
        (Some(Answer::Scanned { pairs }), _) => {
            format!("The scan found **{pairs}** of its keys in {took}.")
        }
        (Some(Answer::Written(WriteAnswer::Unequal { found })), _) => {
            format!("Nothing was written: key {key} {}.", holds(found))
        }
        (
            Some(_),
            Operation::Write(Change::Put { value } | Change::CompareAndSet { value, .. }),
        ) => {
            format!("Client {client} has written **{value}** to key {key}. That took {took}.")
        }
        (Some(_), _) => format!("Client {client} has **deleted** key {key}. That took {took}."),
        (None, _) if reply.outcome == Some(OperationOutcome::Unknown) && operation.is_write() => {
            format!(
                "Client {client} got **no answer** in {took}. Key {key} may or may not have changed."
            )
        }
        (None, _) => format!("Client {client} **could not** {request}, and gave up after {took}."),
    };
    Sentence::new(
        Topic::Answer,
        text,
        "The time includes the wait for the client's earlier requests, the node's queue, and any retries.",
    )
}
