//! What clients observed: intervals in which no write succeeded, and intervals of low throughput.

use serde::{Deserialize, Serialize};

use super::Outage;

/// Writes that wait for this long without any acknowledgement are an outage. A shorter wait is latency. A simulated
/// cluster whose ordinary writes can take longer has a higher limit.
pub const OUTAGE_MIN_NS: u64 = 250_000_000;

/// An interval in which a key range took no writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Interruption {
    /// Whether it was measured or inferred.
    pub kind: InterruptionKind,
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// When it began.
    pub from_ns: u64,
    /// When it ended; `None` while it lasts.
    pub to_ns: Option<u64>,
    /// Whether it ended without an acknowledgement, because no write was waiting any more.
    #[serde(skip)]
    pub is_abandoned: bool,
    /// The interval in which these keys had no working leader, with its own start and end; `None` if they always had
    /// one.
    #[serde(skip)]
    pub explanation: Option<Outage>,
}

/// How an [`Interruption`] was detected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum InterruptionKind {
    /// Measured: a write was waiting, and none was acknowledged.
    Outage,
    /// Inferred from roles, links and disks, where no measured outage covers it: no leader could commit and apply a
    /// write.
    NoLeader,
    /// Inferred likewise: the short pause of a split, a merge, a leader transfer, a wake-up or an ordered election.
    Pause,
}

impl Interruption {
    /// An interruption inferred from a missing leader, as seen at `now_ns`.
    #[must_use]
    pub fn inferred(state: Outage, now_ns: u64) -> Self {
        let is_pause = state.is_handover(now_ns) || state.is_ordered_election(now_ns);
        let kind = if is_pause { InterruptionKind::Pause } else { InterruptionKind::NoLeader };
        let Outage { first, last, from_ns, to_ns, .. } = state;
        Self { kind, first, last, from_ns, to_ns, is_abandoned: false, explanation: Some(state) }
    }

    /// The interruption that represents a run: the longest outage or, if there is none, the longest inferred
    /// interruption.
    pub fn worst<'a>(all: impl IntoIterator<Item = &'a Self>, now_ns: u64) -> Option<&'a Self> {
        all.into_iter().max_by_key(|one| (one.is_measured(), one.lasted_ns(now_ns)))
    }

    /// The longest interruption, measured or inferred. Replays are compared by it, because a change can remove a short
    /// outage and leave a long interval without a leader.
    pub(crate) fn longest<'a>(
        all: impl IntoIterator<Item = &'a Self>,
        now_ns: u64,
    ) -> Option<&'a Self> {
        all.into_iter().max_by_key(|one| one.lasted_ns(now_ns))
    }

    /// Whether clients observed it.
    #[must_use]
    pub fn is_measured(&self) -> bool {
        self.kind == InterruptionKind::Outage
    }

    /// Whether it is more than a pause.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        self.kind != InterruptionKind::Pause
    }

    /// Whether it is ongoing.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.to_ns.is_none()
    }

    /// How long it lasted, or has lasted until `now_ns`.
    #[must_use]
    pub fn lasted_ns(&self, now_ns: u64) -> u64 {
        self.to_ns.unwrap_or(now_ns).saturating_sub(self.from_ns)
    }

    /// Whether it concerns one of the keys from `first` to `last`.
    #[must_use]
    pub fn touches(&self, first: u64, last: u64) -> bool {
        self.first <= last && first <= self.last
    }

    /// How much of the time from `from_ns` to `to_ns` it covers.
    pub(crate) fn overlap_ns(&self, from_ns: u64, to_ns: u64) -> u64 {
        self.to_ns.unwrap_or(to_ns).min(to_ns).saturating_sub(self.from_ns.max(from_ns))
    }

    /// Its explanation, if that also explains its beginning.
    pub(crate) fn onset(&self) -> Option<Outage> {
        self.explanation.filter(|state| state.from_ns <= self.from_ns + OUTAGE_MIN_NS)
    }

    /// Whether it began with a step of a merge.
    pub(crate) fn began_in_merge(&self) -> bool {
        self.onset().is_some_and(|state| state.handover == Some(super::Handover::Merge))
    }

    /// Combines its times and its explanation into one record.
    #[must_use]
    pub(crate) fn to_outage(self) -> Outage {
        let Self { first, last, from_ns, to_ns, .. } = self;
        Outage { first, last, from_ns, to_ns, ..self.explanation.unwrap_or_default() }
    }
}

/// Two seconds or more in which waiting clients got less than half of the throughput that they had before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Slowdown {
    /// When it began. Throughput is counted in half-second buckets.
    pub from_ns: u64,
    /// When it ended, or the end of the last complete bucket.
    pub to_ns: u64,
    /// Whether it has ended.
    pub is_over: bool,
    /// The operations that succeeded in it.
    pub operations: u64,
    /// The successful operations per second before it began.
    pub rate_before: u64,
}

impl Slowdown {
    /// Its throughput as a percentage of the earlier throughput.
    #[must_use]
    pub(crate) fn percent(&self) -> u64 {
        let expected = self.rate_before * ((self.to_ns - self.from_ns) / 1_000_000) / 1_000;
        (self.operations * 100 + expected / 2) / expected.max(1)
    }
}
