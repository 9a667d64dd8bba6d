//! The view: everything that the page draws, as plain data.
//!
//! An application builds a new view for each request. This module defines the names that the page
//! and other tools read; in JavaScript the fields are in camelCase. It must not use raft types or
//! refer to the simulation. Times and durations are in virtual nanoseconds unless a name says
//! otherwise.
//!
//! Programs outside this repository use the Rust names, so those stay. Where `rename` gives a field
//! another name, the page uses the clearer one.

mod fault;
mod group;
mod incident;
mod interruption;
mod mark;
mod node;
mod outage;
mod panels;
mod statement;

use serde::{Deserialize, Serialize};

pub use fault::FaultView;
pub use group::*;
pub use incident::IncidentView;
pub use interruption::{Interruption, InterruptionKind, OUTAGE_MIN_NS, Slowdown};
#[doc(hidden)]
pub use mark::{MarkedEvent, Milestone};
pub use node::{NodeStatus, NodeView};
pub(crate) use outage::HANDOVER_MAX_NS;
pub use outage::{Handover, Outage, OutcomeView};
pub use panels::*;
pub use statement::{MissingVoter, Obstacle, Statement, Trouble};

use crate::checker::Violation;
use crate::event::Event;
pub use crate::fault::{DiskFault, Effect, Fault};
pub use crate::wire::{LinkView, MessageView};

/// Everything that the page draws, at one instant.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct View {
    /// Virtual time since the start.
    pub time_ns: u64,
    /// Steps taken so far. A step delivers a message or fires a timer, and includes everything that
    /// follows at that instant.
    pub steps: u64,
    /// Sequence number of the last event in the trace; 0 before the first.
    pub event_seq: u64,
    /// Digest of all events so far, 16 hexadecimal digits.
    pub digest: String,
    /// The seed in decimal, as text: it can exceed the range of a JavaScript number.
    pub seed: String,
    /// Exact version of the OpenRaft crate.
    pub openraft: String,
    /// The progress of the four phases.
    pub phase: PhaseView,
    /// The built-in scenario of this run; `None` for the four phases.
    pub scenario: Option<ScenarioView>,
    /// The captions of the scenario or of the phases so far, oldest first. The last one is the headline.
    pub captions: Vec<CaptionView>,
    /// The key space and its heat.
    pub key_space: KeySpaceView,
    /// All nodes, by id.
    pub nodes: Vec<NodeView>,
    /// The shards, by range, except for those in [`sleeping_ranges`](Self::sleeping_ranges).
    pub shards: Vec<ShardView>,
    /// Sleeping shards, by range. Only a view with many shards summarizes them here.
    pub sleeping_ranges: Vec<SleepingRangeView>,
    /// All replicas, by shard, then node. A destroyed replica stays for a moment, so that the page
    /// can fade it out.
    pub replicas: Vec<ReplicaView>,
    /// Messages in flight, by id: at most [`MESSAGES_MAX`](Self::MESSAGES_MAX).
    pub messages: Vec<MessageView>,
    /// Number of all messages in flight.
    pub messages_total: u64,
    /// The faults of links: cut, held, slow or lossy.
    pub links: Vec<LinkView>,
    /// All clients, by id.
    pub clients: Vec<ClientView>,
    /// The log tail of each live replica, by shard, then node.
    pub logs: Vec<LogView>,
    /// Shards × nodes, as the placement table shows them.
    pub placement: Vec<PlacementRow>,
    /// What placement would answer to a lookup, by range. Empty if the source does not know that.
    #[serde(default)]
    pub placement_map: Vec<RouteView>,
    /// What placement is doing or waiting for, in a sentence; empty if it has no work.
    pub placement_note: String,
    /// Whether placement is down.
    pub placement_down: bool,
    /// The splits of hot shards that placement proposes, in a sentence each.
    pub proposals: Vec<String>,
    /// The active faults, by node. Of slow and lossy links, only [`links`](Self::links) tells.
    pub faults: Vec<FaultView>,
    /// The faults so far and their impact, oldest first. A long run drops the oldest faults that have ended.
    pub incidents: Vec<IncidentView>,
    /// What was sent since the start, by kind.
    pub traffic: Vec<TrafficView>,
    /// What is stuck and why, the most important first.
    pub explanations: Vec<ExplanationView>,
    /// The results of the checkers.
    pub safety: SafetyView,
}

impl View {
    /// Maximum number of messages in a view. More dots could not be told apart.
    pub const MESSAGES_MAX: usize = crate::wire::MESSAGE_VIEWS_MAX;
    /// Maximum number of entries of a [`LogView`].
    pub const LOG_ENTRIES_MAX: usize = 32;

    /// Whether the application has key ranges. Otherwise it is a single group, and its key space has no heat map.
    #[must_use]
    pub fn has_keys(&self) -> bool {
        !self.key_space.heat.is_empty()
    }
}

/// The progress of the four phases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Phase"))]
#[serde(rename_all = "camelCase")]
pub struct PhaseView {
    /// The last complete phase; 0 before the first one.
    pub completed: u8,
    /// The running phase; 0 if none is running.
    pub running: u8,
    /// The names of the four phases.
    pub names: Vec<String>,
    /// What the next phase does; `None` after the last one, or if the run's options do not fit the
    /// phases.
    pub next: Option<NextPhaseView>,
    /// What the running phase waits for, in a sentence; empty if none is running.
    pub waiting_for: String,
    /// The cost of each complete phase.
    pub costs: Vec<PhaseCostView>,
    /// Whether all phases are complete, and no fault has disturbed the throughput of the first or the last one.
    #[serde(default)]
    pub is_comparable: bool,
}

/// What the next phase does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "NextPhase"))]
#[serde(rename_all = "camelCase")]
pub struct NextPhaseView {
    /// A few words for a button.
    pub about: String,
    /// The shard that it changes.
    pub shard: u64,
    /// The split key, if it splits the shard.
    pub key: Option<u64>,
    /// The nodes that get a replica of the shard.
    pub nodes: Vec<u16>,
}

/// The cost of a phase.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "PhaseCost"))]
#[serde(rename_all = "camelCase")]
pub struct PhaseCostView {
    /// The phase, from 1 to 4.
    pub phase: u8,
    /// Virtual time from its command to its end.
    pub duration_ns: u64,
    /// Messages sent.
    pub messages: u64,
    /// Bytes sent.
    pub bytes: u64,
    /// The longest time in which some key could not be written.
    pub unwritable_ns: u64,
    /// The mean round trip of a link, for comparison.
    pub round_trip_ns: u64,
    /// Client operations that completed between its start and the start of the next phase, or now.
    pub operations: u64,
    /// Client operations in the second before the end of that period.
    pub operations_per_second: u64,
    /// Median latency of these operations, including retries.
    pub latency_ns: u64,
    /// 99th percentile of the latency.
    pub latency_p99_ns: u64,
    /// The digest at its end.
    pub digest: String,
}

/// A caption. It explains one idea, and is shown once its event has happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Caption"))]
#[serde(rename_all = "camelCase")]
pub struct CaptionView {
    /// Stable name, for links.
    pub id: String,
    /// The phase, from 1 to 4; 0 in a built-in scenario.
    pub phase: u8,
    /// One sentence for a general audience; `**…**` marks important words.
    pub text: String,
    /// More details.
    pub details: String,
    /// The OpenRaft call behind it.
    pub call: String,
    /// TiKV's term.
    pub tikv: String,
    /// When its event happened; `None` if it has not.
    pub shown_ns: Option<u64>,
    /// Its content as data, if the engine derived the sentence from the current state.
    pub statement: Option<Statement>,
}

/// Gives the run a title. The page then shows it as a scenario, without the captions and buttons of the phases.
pub(crate) fn set_title(
    title: &str,
    phase: &mut PhaseView,
    scenario: &mut Option<ScenarioView>,
    captions: &mut Vec<CaptionView>,
) {
    phase.next = None;
    *scenario = Some(ScenarioView { title: title.into(), ..ScenarioView::default() });
    captions.clear();
}

/// The key space and its heat.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "KeySpace"))]
#[serde(rename_all = "camelCase")]
pub struct KeySpaceView {
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// Operations in the last virtual second, in equal ranges of keys. Empty for an application without ranges of keys.
    pub heat: Vec<u32>,
}

/// Adjacent sleeping shards, summarized as one range. They appear nowhere else in the view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "SleepingRange"))]
#[serde(rename_all = "camelCase")]
pub struct SleepingRangeView {
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// Number of shards.
    pub shards: u32,
}

/// One shard, according to its newest committed descriptor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Shard"))]
#[serde(rename_all = "camelCase")]
pub struct ShardView {
    /// Its id, which is never reused.
    pub id: u64,
    /// `shard_a`, `shard_b`, …
    pub name: String,
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// Grows with splits and merges.
    pub version: u64,
    /// Counts membership changes.
    pub conf_ver: u64,
    /// The node of its leader, if there is one.
    pub leader: Option<u16>,
    /// The nodes of the voters, whether they are up or not.
    pub voters: Vec<u16>,
    /// The nodes of the learners.
    pub learners: Vec<u16>,
    /// The split that created it; `None` for an initial shard.
    pub origin: Option<OriginView>,
    /// Operations in the last virtual second.
    pub ops_per_second: u32,
    /// Median latency of these operations, including retries.
    pub latency_ns: u64,
    /// 99th percentile of the latency.
    pub latency_p99_ns: u64,
    /// Whether its load is high enough for a split.
    pub hot: bool,
    /// What clients can do with it now.
    pub availability: Availability,
    /// How long it has been writable, or how long it has been unwritable.
    pub since_ns: u64,
    /// Its longest outage since the start; without one, its longest inferred interruption.
    pub longest_gap_ns: u64,
    /// The split, merge or leader transfer that currently blocks its writes.
    pub handover: Option<Handover>,
    /// When a split or a merge gave it its current range; 0 if none did.
    #[serde(default)]
    pub range_since_ns: u64,
    /// The earlier ranges of any shard whose first key this shard now holds.
    #[serde(default)]
    pub former_ranges: Vec<FormerRange>,
    /// The nodes that cannot install a snapshot of it, because they apply no entries. They neither store entries nor
    /// vote.
    #[serde(default)]
    pub stuck_snapshots: Vec<u16>,
    /// The node that accepted its last writes.
    pub last_leader: Option<u16>,
    /// The shard that all clients are waiting for, if that is why this one gets no requests.
    pub starved_by: Option<String>,
    /// Whether it is in a joint configuration: a write then needs a majority of both the old and the new voters.
    pub is_joint: bool,
}

/// What clients can do with a shard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Availability {
    /// It has no outage, and its leader reaches a quorum.
    Writable,
    /// Its leader reaches a quorum, but rejects writes during a leader transfer, a split or a merge.
    Readable,
    /// It has an outage, or no leader that reaches a quorum.
    #[default]
    Unavailable,
}

/// A client and its routing cache.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Client"))]
#[serde(rename_all = "camelCase")]
pub struct ClientView {
    /// 1, 2, …. The page calls it `client 1`, messages call it `c1`.
    pub id: u64,
    /// Its routing cache, by range.
    pub routes: Vec<RouteView>,
    /// Its pending operation, such as `write 17` or `read 180`; empty if it is idle.
    pub pending: String,
    /// The node to which it sent its request.
    pub target: Option<u16>,
    /// Its position in that node's queue; 0 while it is served, `None` while its request is in
    /// flight.
    pub queue_position: Option<u32>,
    /// Attempts of the pending operation so far.
    pub attempts: u32,
    /// Why its last attempt failed, in a sentence; empty if no attempt has failed.
    pub last_error: String,
    /// The last update of its routing cache, such as `shard_a epoch 1 → 2`; empty before the
    /// first one.
    pub last_route_update: String,
    /// Time since that update.
    pub since_route_update_ns: Option<u64>,
    /// The node that it is located next to, if any.
    pub home: Option<u16>,
    /// Median latency of its operations in the last virtual second; 0 if it had none.
    pub latency_ns: u64,
    /// Operations that succeeded.
    pub ok: u64,
    /// Operations that failed.
    pub failed: u64,
    /// Operations whose outcome is unknown.
    pub unknown: u64,
}

/// One range in a client's routing cache, or in placement's map.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Route"))]
#[serde(rename_all = "camelCase")]
pub struct RouteView {
    /// The shard.
    pub shard: u64,
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// Epoch version.
    pub version: u64,
    /// The leader, as far as the map's owner knows.
    pub leader: Option<u16>,
    /// Whether the entry is out of date: the shard has a newer version or another leader.
    pub stale: bool,
    /// The first and last keys of the parts that another shard has, or that the named node no longer serves.
    #[serde(default)]
    pub outdated: Vec<(u64, u64)>,
}

/// One row of the placement table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct PlacementRow {
    /// The shard's id.
    pub shard: u64,
    /// The shard's name.
    pub name: String,
    /// One cell for each node: `L`, `F`, `N`, `C`, `U` or `–`.
    pub cells: Vec<String>,
}

/// The results of the checkers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Safety"))]
#[serde(rename_all = "camelCase")]
pub struct SafetyView {
    /// Whether no property is violated.
    pub holds: bool,
    /// Number of properties.
    pub properties: u32,
    /// Number of comparisons so far.
    pub checks: u64,
    /// The first violation, if any.
    pub violation: Option<ViolationView>,
}

impl SafetyView {
    /// The results with the first violation, if there is one.
    #[must_use]
    pub fn new(properties: u32, checks: u64, violation: Option<&Violation>) -> Self {
        let violation = violation.map(|found| ViolationView {
            id: found.id.into(),
            name: found.name.into(),
            is_about_progress: found.is_about_progress(),
            text: found.text.clone(),
            event: EventView::from(&found.event),
        });
        Self { holds: violation.is_none(), properties, checks, violation }
    }
}

/// A violated property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Violation"))]
#[serde(rename_all = "camelCase")]
pub struct ViolationView {
    /// The property's id, such as `R1`.
    pub id: String,
    /// The property's name, such as `election safety`.
    pub name: String,
    /// Whether it is a property of liveness. Otherwise it is one of safety.
    pub is_about_progress: bool,
    /// What the checker found, in a sentence.
    pub text: String,
    /// The event at which it was found.
    pub event: EventView,
}

/// An event as the page lists it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct EventView {
    /// Its sequence number.
    pub seq: u64,
    /// When it happened.
    pub time_ns: u64,
    /// Its stable name, such as `split_applied`.
    pub name: String,
    /// Its text, on one line.
    pub text: String,
    /// Whether it is a major event, which the page lists even when the simulation runs fast.
    pub major: bool,
    /// The node that it happened on.
    pub node: Option<u16>,
    /// The shard that it is about.
    pub shard: Option<u64>,
}

impl From<&Event> for EventView {
    fn from(event: &Event) -> Self {
        Self {
            seq: event.seq,
            time_ns: event.time.as_nanos(),
            name: event.kind.name().into(),
            text: event.kind.to_string(),
            major: event.kind.is_major(),
            node: event.kind.node().map(|n| n.0),
            shard: event.kind.shard().map(|s| s.0),
        }
    }
}
