//! Finds the intervals in which throughput fell by more than half although clients kept waiting.
//!
//! Throughput is counted in buckets of 500 ms, and only if it was at least 20 operations per second before the drop.

use crate::view::Slowdown;

/// Operations are counted in buckets of this length.
const BUCKET_NS: u64 = 500_000_000;
/// A shorter dip does not count as a slowdown.
pub(super) const SLOWDOWN_MIN_NS: u64 = 4 * BUCKET_NS;
/// With fewer operations per bucket, a dip can be random noise.
const OPERATIONS_MIN: u64 = 10;

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Bucket {
    succeeded: u64,
    /// The total time that clients spent waiting. It falls if they send fewer requests, but not if latency rises.
    waited_ns: u64,
}

#[derive(Clone, Default)]
pub(super) struct Throughput {
    counted_until_ns: u64,
    current: Bucket,
    /// The last three buckets that were not slow.
    usual: [Bucket; 3],
    /// Each lasts at least two seconds, except for the last one.
    slowdowns: Vec<Slowdown>,
}

impl Throughput {
    pub(super) fn add_success(&mut self) {
        self.current.succeeded += 1;
    }

    /// Advances to `now_ns`. `pending` operations were waiting since the last call.
    pub(super) fn advance(&mut self, now_ns: u64, pending: usize) {
        while self.counted_until_ns < now_ns {
            // Nothing changes while no client sends requests.
            let is_idle = pending == 0 && self.current == Bucket::default();
            if is_idle && self.usual == [self.current; 3] {
                self.counted_until_ns = now_ns;
                return;
            }
            let end_ns = (self.counted_until_ns / BUCKET_NS + 1) * BUCKET_NS;
            let until_ns = end_ns.min(now_ns);
            self.current.waited_ns += (until_ns - self.counted_until_ns) * pending as u64;
            self.counted_until_ns = until_ns;
            if until_ns == end_ns {
                self.end_bucket(end_ns);
            }
        }
    }

    fn end_bucket(&mut self, to_ns: u64) {
        let bucket = std::mem::take(&mut self.current);
        let [a, b, c] = self.usual;
        let median = a.min(b).max(a.max(b).min(c));
        let is_slow = median.succeeded >= OPERATIONS_MIN
            && bucket.succeeded * 2 < median.succeeded
            && bucket.waited_ns >= median.waited_ns / 10 * 9;
        match (self.slowdowns.last_mut().filter(|last| !last.is_over), is_slow) {
            (Some(open), true) => {
                (open.to_ns, open.operations) = (to_ns, open.operations + bucket.succeeded);
            }
            (None, true) => self.slowdowns.push(Slowdown {
                from_ns: to_ns - BUCKET_NS,
                to_ns,
                is_over: false,
                operations: bucket.succeeded,
                rate_before: median.succeeded * (1_000_000_000 / BUCKET_NS),
            }),
            (open, false) => {
                open.into_iter().for_each(|open| open.is_over = true);
                self.slowdowns.pop_if(|last| last.to_ns - last.from_ns < SLOWDOWN_MIN_NS);
                self.usual = [b, c, bucket];
            }
        }
    }

    /// All slowdowns up to now. The last one may still be too short to count.
    pub(super) fn slowdowns(&self, now_ns: u64, pending: usize) -> Vec<Slowdown> {
        let mut now = self.clone();
        now.advance(now_ns, pending);
        now.slowdowns
    }
}
