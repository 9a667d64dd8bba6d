//! The data of the page's panels: scenarios, explanations, and the timelines of messages and operations.

use serde::{Deserialize, Serialize};

use super::{Availability, EventView};
use crate::traffic::MessageKind;

/// A built-in scenario, as the gallery lists it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Scenario"))]
#[serde(rename_all = "camelCase")]
pub struct ScenarioView {
    /// Its name in links; empty for a script with a title.
    pub name: String,
    /// The question that it answers.
    pub title: String,
    /// The answer, in a sentence or two.
    pub about: String,
    /// The properties that it shows.
    pub property: String,
    /// Whether it violates one of them.
    pub violates_property: bool,
    /// Whether it shows a benefit of sharding. Otherwise it shows how the cluster handles a fault.
    pub shows_benefit: bool,
    /// Its script.
    pub script: String,
}

/// A change in whether a range of keys has a working leader. It is inferred: see [`Interruption`](super::Interruption)
/// for outages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct AvailabilityChange {
    /// The number of the change, from 0.
    pub number: u64,
    /// When it happened.
    pub time_ns: u64,
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// What clients can do after the change.
    pub availability: Availability,
    /// If the keys are writable again: how long they were unavailable.
    pub outage_ns: Option<u64>,
}

/// The traffic of one kind of message since the start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Traffic"))]
#[serde(rename_all = "camelCase")]
pub struct TrafficView {
    /// The kind.
    pub kind: MessageKind,
    /// Number of messages, including replies.
    pub messages: u64,
    /// Their total size.
    pub bytes: u64,
}

/// An explanation of the cluster's state: a question and its answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Explanation"))]
#[serde(rename_all = "camelCase")]
pub struct ExplanationView {
    /// What it is about: `shard`, `replica`, `client` or `phase`.
    pub kind: String,
    /// The id of that shard, replica, client or phase.
    pub id: u64,
    /// The question, such as `Why is entry 17 of shard_a not committed?`.
    pub question: String,
    /// The answer, in a sentence or two.
    pub answer: String,
}

/// A cause of an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Cause"))]
#[serde(rename_all = "camelCase")]
pub struct CauseView {
    /// Its first event.
    pub seq: u64,
    /// When it happened.
    pub time_ns: u64,
    /// The node on which it happened.
    pub node: Option<u16>,
    /// A short description.
    pub text: String,
}

/// The messages of a period of any length, as the page draws them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct MessageDiagram {
    /// Start of the period.
    pub from_ns: u64,
    /// End of the period.
    pub to_ns: u64,
    /// The messages that fit in the diagram, in the order in which they were sent.
    pub messages: Vec<SentMessageView>,
    /// The major events, in order.
    pub events: Vec<EventView>,
    /// How many routine messages are left out, because there are too many.
    pub folded: usize,
    /// Before this time, other messages are missing too.
    pub complete_from_ns: u64,
    /// The elections, splits and snapshots.
    pub activities: Vec<Activity>,
}

/// An activity of a replica that spans an interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Activity {
    /// What it does.
    pub kind: ActivityKind,
    /// Its node.
    pub node: u16,
    /// Its shard.
    pub shard: u64,
    /// When it began.
    pub from_ns: u64,
    /// When it ended; `None` while it lasts.
    pub to_ns: Option<u64>,
}

/// The kind of an activity.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ActivityKind {
    /// It is a candidate.
    Election,
    /// It has proposed a split, and not applied it yet.
    Split,
    /// It is being offered a snapshot, or is receiving one.
    Snapshot,
}

/// A message between nodes, clients and placement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "SentMessage"))]
#[serde(rename_all = "camelCase")]
pub struct SentMessageView {
    /// The number of the event that sent it.
    pub seq: u64,
    /// Its kind.
    pub kind: MessageKind,
    /// Whether it is a reply.
    pub reply: bool,
    /// The shard that it is about.
    pub shard: Option<u64>,
    /// The sender: `n1`, `c1` or `placement`.
    #[cfg_attr(feature = "types", ts(type = "Message['from']"))]
    pub from: String,
    /// The receiver.
    #[cfg_attr(feature = "types", ts(type = "Message['to']"))]
    pub to: String,
    /// Whether there are many like it: heartbeats, entries, and the requests of clients.
    pub is_routine: bool,
    /// When it was sent.
    pub sent_ns: u64,
    /// When it was delivered or lost; `None` while it is in flight.
    pub ended_ns: Option<u64>,
    /// The event of its delivery; `None` if it is in flight or was lost.
    pub arrived: Option<u64>,
}

/// The operations of all clients in a period.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Operations"))]
#[serde(rename_all = "camelCase")]
pub struct OperationsView {
    /// Start of the period. It is later than requested if the trace no longer has all events.
    pub from_ns: u64,
    /// End of the period.
    pub to_ns: u64,
    /// Number of clients.
    pub clients: usize,
    /// The operations, by client, then by start.
    pub operations: Vec<OperationView>,
}

/// A client's operation, from its invocation to its completion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Operation"))]
#[serde(rename_all = "camelCase")]
pub struct OperationView {
    /// Its client.
    pub client: u64,
    /// Its number among the client's operations.
    pub serial: u64,
    /// The request and, once it completed, the answer, such as `write 104 = 7` or `read 104: 7`.
    pub text: String,
    /// Its key; for a scan, the first one.
    pub key: u64,
    /// Whether it is a write.
    pub is_write: bool,
    /// The shard of its last request.
    pub shard: Option<u64>,
    /// The node of its last request. Once it completed, that is the node that answered.
    pub node: Option<u16>,
    /// When it began; `None` if the trace no longer has that event.
    pub started_ns: Option<u64>,
    /// When it completed; `None` while it is pending.
    pub ended_ns: Option<u64>,
    /// The event of its completion.
    pub completed: Option<u64>,
    /// Its status.
    #[serde(rename = "status")]
    pub fate: OperationStatus,
    /// Number of attempts.
    pub attempts: u32,
    /// If it violates a property: what is wrong, in a sentence.
    pub violation: Option<String>,
    /// The operation that it contradicts, by client and number.
    pub contradicts: Option<(u64, u64)>,
}

/// The status of an operation, as far as its client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum OperationStatus {
    /// It is pending.
    Waiting,
    /// It succeeded.
    Done,
    /// It failed and had no effect.
    Failed,
    /// It timed out: it may have had an effect, or may still have one.
    Unknown,
}

/// The split that created a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Origin"))]
#[serde(rename_all = "camelCase")]
pub struct OriginView {
    /// The parent shard.
    pub parent: u64,
    /// Index of the split in the parent's log.
    pub index: u64,
    /// First index of the new shard's log.
    pub first: u64,
}

/// The keys that a shard held until a split or a merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct FormerRange {
    /// The shard, which may no longer exist.
    pub shard: u64,
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// When it got these keys.
    pub from_ns: u64,
    /// When its range changed.
    pub to_ns: u64,
}
