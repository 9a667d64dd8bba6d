//! Load and latency of each shard, client and part of the key space in the last second.
//!
//! All latencies on the page are measured in one way: the median of the operations that were answered in the last
//! second, with their retries. A mean would be dominated by the few clients that waited for the end of an outage.

use std::collections::VecDeque;
use std::time::Duration;

use serde::Serialize;

use shardscope_core::event::{Event, EventKind, OperationOutcome};
use shardscope_core::id::ClientId;
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::placement::hot::HOT_OPERATIONS_PER_SECOND;
use shardscope_core::runtime::Time;

/// Latency and throughput are measured over this time.
pub(super) const WINDOW: Duration = Duration::from_secs(1);
/// Maximum number of operations in the window: more than the cluster can serve in that time.
const OPERATIONS_MAX: usize = 1 << 16;
/// Number of equal parts of the key space whose load the page shows.
pub(crate) const BUCKETS: u64 = 50;

/// The successful operations of the last second.
pub(crate) struct RecentLoad {
    space: KeyRange,
    operations: VecDeque<ServedOperation>,
}

impl RecentLoad {
    pub(crate) fn new(space: KeyRange) -> Self {
        Self { space, operations: VecDeque::new() }
    }

    /// Adds a successful operation.
    pub(crate) fn add(&mut self, operation: ServedOperation) {
        if self.operations.len() == OPERATIONS_MAX {
            self.operations.pop_front();
        }
        self.operations.push_back(operation);
        while self.operations.front().is_some_and(|first| operation.at.since(first.at) > WINDOW) {
            self.operations.pop_front();
        }
    }

    /// When the last operation has succeeded.
    pub(crate) fn last(&self) -> Option<Time> {
        self.operations.back().map(|operation| operation.at)
    }

    fn recent(&self, now: Time) -> impl Iterator<Item = &ServedOperation> {
        self.operations.iter().filter(move |it| it.at <= now && now.since(it.at) <= WINDOW)
    }

    /// Number and latency of all operations.
    pub(crate) fn all(&self, now: Time) -> (u32, Latency) {
        let took_ns: Vec<u64> = self.recent(now).map(|operation| operation.took_ns).collect();
        (u32::try_from(took_ns.len()).unwrap_or(u32::MAX), Latency::of(took_ns))
    }

    pub(crate) fn performance(&self, now: Time) -> Performance {
        let (requests_per_second, latency) = self.all(now);
        Performance { requests_per_second, latency_ns: latency.median_ns }
    }

    /// The key of each operation.
    pub(crate) fn keys(&self, now: Time) -> impl Iterator<Item = Key> {
        self.recent(now).map(|operation| operation.key)
    }

    /// Latency of operations on these keys.
    pub(crate) fn latency(&self, range: KeyRange, now: Time) -> Latency {
        let of = self.recent(now).filter(|operation| range.contains(operation.key));
        Latency::of(of.map(|operation| operation.took_ns))
    }

    /// Latency of the operations of these clients, whose ids are in order.
    pub(crate) fn latency_of(&self, clients: &[ClientId], now: Time) -> Latency {
        let of =
            self.recent(now).filter(|operation| clients.binary_search(&operation.client).is_ok());
        Latency::of(of.map(|operation| operation.took_ns))
    }

    /// Number of operations on these keys.
    pub(crate) fn operations(&self, range: KeyRange, now: Time) -> u32 {
        let count = self.recent(now).filter(|a| range.contains(a.key)).count();
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    /// Whether the load of these keys calls for a split.
    pub(crate) fn is_hot(&self, range: KeyRange, now: Time) -> bool {
        self.operations(range, now) >= HOT_OPERATIONS_PER_SECOND
    }

    /// Number of operations in each part of the key space.
    pub(crate) fn buckets(&self, now: Time) -> Vec<u32> {
        let (start, width) = (self.space.start.0, self.space.width());
        let count = BUCKETS.min(width);
        let mut buckets = vec![0u32; usize::try_from(count).unwrap_or(1)];
        for operation in self.recent(now) {
            let at = usize::try_from((operation.key.0 - start) * count / width).unwrap_or(0);
            if let Some(bucket) = buckets.get_mut(at) {
                *bucket += 1;
            }
        }
        buckets
    }
}

/// What all clients together get from the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Performance {
    /// The throughput.
    pub requests_per_second: u32,
    /// The median latency; 0 without requests.
    pub latency_ns: u64,
}

/// A successful operation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServedOperation {
    at: Time,
    client: ClientId,
    key: Key,
    took_ns: u64,
}

impl ServedOperation {
    /// The operation that has succeeded with this event, after `took_ns`.
    pub(super) fn of(event: &Event, took_ns: Option<u64>) -> Option<Self> {
        let EventKind::Completed { client, key, outcome: OperationOutcome::Ok, .. } = event.kind
        else {
            return None;
        };
        Some(Self { at: event.time, client, key, took_ns: took_ns? })
    }
}

/// The latency of some operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Latency {
    pub(crate) median_ns: u64,
    pub(crate) p99_ns: u64,
}

impl Latency {
    /// Zero without operations.
    pub(crate) fn of(took_ns: impl IntoIterator<Item = u64>) -> Self {
        let mut took_ns: Vec<u64> = took_ns.into_iter().collect();
        took_ns.sort_unstable();
        // The smallest latency that at least this percentage of the operations does not exceed.
        let percentile = |percent: usize| {
            let at = (took_ns.len() * percent).div_ceil(100).saturating_sub(1);
            took_ns.get(at).copied().unwrap_or(0)
        };
        Self { median_ns: percentile(50), p99_ns: percentile(99) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_a_value_that_was_seen() {
        let of = |took: &[u64]| Latency::of(took.iter().copied());
        assert_eq!(of(&[]), Latency { median_ns: 0, p99_ns: 0 });
        assert_eq!(of(&[7]), Latency { median_ns: 7, p99_ns: 7 });
        let hundred: Vec<u64> = (1..=100).rev().collect();
        assert_eq!(of(&hundred), Latency { median_ns: 50, p99_ns: 99 });
        let more: Vec<u64> = (1..=101).collect();
        assert_eq!(of(&more).p99_ns, 100);
    }
}
