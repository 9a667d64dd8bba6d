//! Counts the client operations of a node: all of the last second, and those of each shard since the last
//! heartbeat.
//!
//! Placement also gets a uniform sample of each shard's keys, to choose a split key (Vitter's algorithm R,
//! *Random Sampling with a Reservoir*, 1985; TiKV: `Recorder` in
//! `raftstore/src/store/worker/split_controller.rs`).

use std::time::Duration;

use litemap::LiteMap;

use super::last_second::LastSecond;
use crate::id::{NodeId, ShardId};
use crate::key::KeyRange;
use crate::message::{SAMPLES_MAX, ShardLoad};
use crate::runtime::{Rng, Runtime, Time};

/// Counts the client operations of a node.
pub(super) struct OperationCounter {
    all: LastSecond,
    /// The operations of each shard since the last report.
    shards: LiteMap<ShardId, ShardOperations>,
    reported: Time,
    runtime: Runtime,
    node: NodeId,
}

struct ShardOperations {
    count: u32,
    samples: Vec<KeyRange>,
    /// Chooses the samples to replace.
    rng: Rng,
}

impl OperationCounter {
    pub(super) fn new(runtime: Runtime, node: NodeId) -> Self {
        let now = runtime.now();
        Self {
            all: LastSecond::default(),
            shards: LiteMap::default(),
            reported: now,
            runtime,
            node,
        }
    }

    /// Records an operation on `keys` of `shard`.
    pub(super) fn record(&mut self, now: Time, shard: ShardId, keys: KeyRange) {
        self.all.add(now, 1);
        let counted = self.shards.entry(shard).or_insert_with(|| {
            let which = [self.node.0.into(), shard.0, self.reported.as_nanos()];
            let rng = self.runtime.rng("samples", &which);
            ShardOperations { count: 0, samples: Vec::new(), rng }
        });
        counted.count += 1;
        if counted.samples.len() < SAMPLES_MAX {
            counted.samples.push(keys);
        } else {
            let drawn = counted.rng.below(counted.count.into());
            let kept = usize::try_from(drawn).ok().and_then(|i| counted.samples.get_mut(i));
            if let Some(kept) = kept {
                *kept = keys;
            }
        }
    }

    pub(super) fn operations_per_second(&self, now: Time) -> u32 {
        self.all.sum(now)
    }

    /// The load of each shard since the last report.
    pub(super) fn report(&mut self, now: Time) -> LiteMap<ShardId, ShardLoad> {
        let over = now.since(self.reported).max(Duration::from_millis(1)).as_nanos();
        self.reported = now;
        let mut loads = LiteMap::new();
        for (shard, ShardOperations { count, samples, .. }) in std::mem::take(&mut self.shards) {
            let rate = u128::from(count) * 1_000_000_000 / over;
            let operations_per_second = u32::try_from(rate).unwrap_or(u32::MAX);
            loads.insert(shard, ShardLoad { operations_per_second, samples });
        }
        loads
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::WakeOrder;

    const A: ShardId = ShardId(1);
    const B: ShardId = ShardId(2);

    fn ms(ms: u64) -> Time {
        Time::from_nanos(ms * 1_000_000)
    }

    fn new_counter() -> OperationCounter {
        OperationCounter::new(Runtime::new(7, WakeOrder::Fifo), NodeId(1))
    }

    #[test]
    fn only_the_last_second_counts() {
        let mut load = new_counter();
        (0..200).for_each(|i| load.record(ms(i * 10), A, KeyRange::inclusive(i, i)));
        assert_eq!(load.operations_per_second(ms(1_999)), 100);
        assert_eq!(load.operations_per_second(ms(2_499)), 50);
        assert_eq!(load.operations_per_second(ms(9_000)), 0);
        load.record(ms(9_000), A, KeyRange::inclusive(1, 1));
        assert_eq!(load.operations_per_second(ms(9_000)), 1);
    }

    #[test]
    fn a_report_has_rate_and_samples_of_each_shard() {
        let mut load = new_counter();
        (0..1_000).for_each(|i| load.record(ms(i / 2), A, KeyRange::inclusive(i, i)));
        load.record(ms(499), B, KeyRange::inclusive(5, 5));
        let reports = load.report(ms(500));
        let rates = [A, B].map(|shard| reports.get(&shard).map(|r| r.operations_per_second));
        assert_eq!(rates, [Some(2_000), Some(2)]);
        let samples = &reports.get(&A).expect("it has operations").samples;
        assert_eq!(samples.len(), SAMPLES_MAX);
        // In a uniform sample, about half are from the second half of the interval.
        let late = samples.iter().filter(|keys| keys.start.0 >= 500).count();
        assert!((5..=15).contains(&late), "{late} of {SAMPLES_MAX}");
        assert!(load.report(ms(1_000)).is_empty());
    }
}
