//! The context that a statement's sentences mention. The wording uses no other input.

use super::headline::Present;
use super::obstacle::has_lost_disk;
use crate::history::OutageHistory;
use crate::runtime::Time;
use crate::view::{Availability, Interruption, NodeStatus, Statement, View};

/// Writes count as succeeding if one was acknowledged within this time.
const RECENT_NS: u64 = 1_000_000_000;

/// Writes do not count as succeeding if a range keeps them waiting for longer than this.
const STALLED_NS: u64 = 100_000_000;

/// What clients observe of their writes, while no range has an outage.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Writes {
    Succeed,
    /// They succeeded until a fault that has just begun.
    Undecided,
    /// Throughput has fallen to this percentage.
    Slow(u64),
    /// Some keys wait for a split or a leader transfer.
    Paused,
    /// A range has acknowledged no write for this many nanoseconds. This may become an outage.
    Waiting(u64),
    /// A write was attempted recently, but none was acknowledged.
    Unanswered,
    None,
    /// The run has no record of its clients.
    Unknown,
}

impl Writes {
    pub(super) fn of(history: &OutageHistory, interruptions: &[Interruption], view: &View) -> Self {
        let slowdown = history.slowdowns(interruptions, Time::from_nanos(view.time_ns)).pop();
        let is_recent = |ns: Option<u64>| ns.is_some_and(|ns| view.time_ns <= ns + RECENT_NS);
        if view.shards.iter().any(|shard| shard.availability != Availability::Writable) {
            Self::Paused
        } else if let Some(slowdown) = slowdown.filter(|last| !last.is_over) {
            Self::Slow(slowdown.percent())
        } else if let ns @ STALLED_NS.. = history.clients.stalled_ns(view.time_ns) {
            Self::Waiting(ns)
        } else if is_recent(history.clients.acknowledged_ns) {
            let settled_ns = view.incidents.last().map(|fault| fault.at_ns + STALLED_NS);
            if history.clients.acknowledged_ns < settled_ns {
                Self::Undecided
            } else {
                Self::Succeed
            }
        } else if is_recent(history.clients.attempted_ns) {
            Self::Unanswered
        } else if view.clients.is_empty() {
            Self::Unknown
        } else {
            Self::None
        }
    }
}

/// The facts around a statement.
pub(super) struct Circumstances {
    /// Whether the application has key ranges. Without them, it is either entirely writable or not at all.
    pub(super) has_keys: bool,
    pub(super) writes: Writes,
    /// The names of the shards without a leader.
    pub(super) leaderless: Vec<String>,
    /// The leader that gets nearly all requests.
    pub(super) busiest: Option<u16>,
    /// The number of shards that are awake.
    pub(super) shards: usize,
    pub(super) down: Vec<u16>,
    pub(super) paused: Vec<u16>,
    /// The nodes that have lost their disk.
    pub(super) emptied: Vec<u16>,
    /// The active faults, as the event list names them.
    pub(super) faults: Vec<String>,
    /// Whether every acknowledged write is still on more than one disk.
    pub(super) is_everything_kept: bool,
    /// Whether the running phase waits for the node of the statement's fault, and whether a client does.
    pub(super) is_awaited: bool,
    pub(super) is_asked: bool,
    /// Whether the statement's past interruptions were measured, and whether all of them had the same keys.
    pub(super) is_measured: bool,
    pub(super) is_one_range: bool,
    /// Whether all of them began with a step of a merge.
    pub(super) began_in_merge: bool,
    /// When the first of them began.
    pub(super) recent_since_ns: u64,
    /// An inferred interruption that lasted longer than all of them.
    pub(super) longer_inferred: Option<Interruption>,
}

impl Circumstances {
    pub(super) fn of(
        statement: &Statement,
        present: &Present<'_>,
        writes: Writes,
        awaited: Option<u16>,
    ) -> Self {
        let (view, recent) = (present.view, present.recent());
        let node = match statement {
            Statement::Harmless { fault } => fault.node().map(|node| node.0),
            _ => None,
        };
        // The sentence itself names that node.
        let others = |status: NodeStatus| {
            let nodes = view.nodes.iter().filter(|n| n.status == status && Some(n.id) != node);
            nodes.map(|node| node.id).collect()
        };
        let emptied = emptied_nodes(view);
        let leaderless = view.shards.iter().filter(|shard| match statement {
            _ if shard.leader.is_some() => false,
            Statement::NotWritable { keys, .. } => {
                keys.iter().any(|(first, last)| *first <= shard.last && shard.first <= *last)
            }
            _ => true,
        });
        let lasting = view.incidents.iter().filter(|incident| incident.ended_ns.is_none());
        Self {
            has_keys: view.has_keys(),
            writes,
            leaderless: leaderless.map(|shard| shard.name.clone()).collect(),
            busiest: busiest_leader(view),
            shards: view.shards.len(),
            down: others(NodeStatus::Down),
            paused: others(NodeStatus::Paused),
            faults: lasting.map(|incident| incident.text.clone()).collect(),
            is_everything_kept: view.safety.holds
                && emptied.is_empty()
                && view.shards.iter().all(|shard| shard.voters.len() > 1),
            emptied,
            is_awaited: node.is_some() && node == awaited,
            is_asked: node.is_some() && view.clients.iter().any(|client| client.target == node),
            began_in_merge: !recent.is_empty() && recent.iter().all(Interruption::began_in_merge),
            recent_since_ns: recent.iter().map(|one| one.from_ns).min().unwrap_or(0),
            longer_inferred: present.longer_inferred(),
            is_measured: recent.iter().any(Interruption::is_measured),
            is_one_range: recent
                .windows(2)
                .all(|two| (two[0].first, two[0].last) == (two[1].first, two[1].last)),
        }
    }
}

/// The node whose shards have served more than nine of ten requests in the last second.
fn busiest_leader(view: &View) -> Option<u16> {
    let all: u64 = view.shards.iter().map(|shard| u64::from(shard.ops_per_second)).sum();
    view.nodes.iter().map(|node| node.id).find(|node| {
        let led = view.shards.iter().filter(|shard| shard.leader == Some(*node));
        led.map(|shard| u64::from(shard.ops_per_second)).sum::<u64>() * 10 > all * 9
    })
}

/// The nodes that have lost their disk in this run.
pub(super) fn emptied_nodes(view: &View) -> Vec<u16> {
    view.nodes.iter().map(|node| node.id).filter(|node| has_lost_disk(view, *node)).collect()
}
