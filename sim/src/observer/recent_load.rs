//! Load and latency of each shard, client and part of the key space in the last second.

use std::collections::VecDeque;

use super::figures::{Latency, ServedOperation, WINDOW, push_recent};
use shardscope_core::id::ClientId;
use shardscope_core::key::KeyRange;
use shardscope_core::placement::hot::HOT_OPERATIONS_PER_SECOND;
use shardscope_core::runtime::Time;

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
        push_recent(&mut self.operations, operation);
    }

    fn recent(&self, now: Time) -> impl Iterator<Item = &ServedOperation> {
        self.operations.iter().filter(move |operation| now.since(operation.at) <= WINDOW)
    }

    /// Number and latency of all operations.
    pub(crate) fn all(&self, now: Time) -> (u32, Latency) {
        let took_ns: Vec<u64> = self.recent(now).map(|operation| operation.took_ns).collect();
        (u32::try_from(took_ns.len()).unwrap_or(u32::MAX), Latency::of(took_ns))
    }

    /// Latency of operations on these keys.
    pub(crate) fn latency(&self, range: KeyRange, now: Time) -> Latency {
        let of = self.recent(now).filter(|operation| range.contains(operation.key));
        Latency::of(of.map(|operation| operation.took_ns))
    }

    /// Latency of a client's operations.
    pub(crate) fn latency_of(&self, client: ClientId, now: Time) -> Latency {
        let of = self.recent(now).filter(|operation| operation.client == client);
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
