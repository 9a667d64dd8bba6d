//! The intervals in which keys were unavailable for writes, with the leaders before and after.

use serde::{Deserialize, Serialize};

/// An interval in which a key range was unavailable for writes.
///
/// Ranges that a split divides, or that recover at different times, each have their own outage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Outage {
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// The shard that held these keys, if they were ever writable.
    pub shard: Option<u64>,
    /// When it began.
    pub from_ns: u64,
    /// When it ended; `None` while it lasts. Only an outage that is over has a length.
    pub to_ns: Option<u64>,
    /// The split, merge, leader transfer or wake-up with which it began, if any.
    pub handover: Option<Handover>,
    /// When a replica first asked for votes.
    pub campaign_ns: Option<u64>,
    /// The leader when it began.
    pub leader_before: Option<u16>,
    /// The leader that ended it.
    pub leader_after: Option<u16>,
    /// The node whose campaign in a higher term forced the leader to step down.
    pub deposed_by: Option<u16>,
    /// When a command ordered that node to campaign.
    pub ordered_ns: Option<u64>,
}

/// A normal operation that briefly blocks writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Handover {
    /// A split has been proposed, and is not applied yet.
    Split,
    /// A leader transfers its leadership.
    Transfer,
    /// A step of a merge has been proposed, and is not applied yet.
    Merge,
    /// The shard is frozen for a merge. It serves no reads either.
    Frozen,
    /// The leader has woken, and must be elected again. The shard serves no reads either.
    Wake,
}

/// The outcome of a run so far, with its impact on clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Outcome"))]
#[serde(rename_all = "camelCase")]
pub struct OutcomeView {
    /// The length of the [worst](super::Interruption::worst) interruption that is over; `None` without one.
    pub longest_outage_ns: Option<u64>,
    /// The start of the worst ongoing interruption.
    pub unwritable_since_ns: Option<u64>,
    /// Client operations that failed or whose outcome is unknown.
    pub failed_operations: u64,
    /// How many violations the checkers found.
    pub violations: usize,
    /// Client operations that succeeded in the last second.
    pub operations_per_second: u32,
    /// Median latency of these operations, including retries; `None` without one.
    pub latency_ns: Option<u64>,
}

/// A handover takes a few round trips. If it takes longer, it has failed, and an election has to end it.
pub(crate) const HANDOVER_MAX_NS: u64 = 500_000_000;

impl Outage {
    /// Its length; `None` while it lasts.
    #[must_use]
    pub fn length_ns(&self) -> Option<u64> {
        self.to_ns.map(|to_ns| to_ns - self.from_ns)
    }

    /// Whether it is only the short pause of a split, a merge, a leader transfer or a wake-up, as seen at `now_ns`.
    #[must_use]
    pub fn is_handover(&self, now_ns: u64) -> bool {
        let took_ns = self.to_ns.unwrap_or(now_ns).saturating_sub(self.from_ns);
        self.handover.is_some() && took_ns <= HANDOVER_MAX_NS
    }

    /// Whether it is only the pause of an ordered election that no fault delayed, as seen at `now_ns`.
    #[must_use]
    pub(crate) fn is_ordered_election(&self, now_ns: u64) -> bool {
        let until_ns = self.to_ns.unwrap_or(now_ns);
        self.ordered_ns.is_some_and(|ns| until_ns.saturating_sub(ns) <= HANDOVER_MAX_NS)
    }

    /// Whether it affects this key.
    #[must_use]
    pub(crate) fn has_key(&self, key: u64) -> bool {
        (self.first..=self.last).contains(&key)
    }

    /// Extends this outage to the end of a later one.
    pub(crate) fn continued(self, later: Self) -> Self {
        let campaign_ns = self.campaign_ns.or(later.campaign_ns);
        Self { to_ns: later.to_ns, leader_after: later.leader_after, campaign_ns, ..self }
    }

    /// Joins two outages if their keys are adjacent and they are otherwise alike.
    pub fn joined(&self, next: &Self) -> Option<Self> {
        let is_adjacent = self.last + 1 == next.first;
        let same = Self { first: next.first, last: next.last, shard: next.shard, ..*self };
        (is_adjacent && same == *next).then_some(Self { last: next.last, ..*self })
    }
}
