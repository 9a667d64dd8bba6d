//! Measures outages as clients observe them. This reads only their operations and the shard boundaries, and knows
//! nothing of leaders or faults.
//!
//! A range has an outage while a write to it is waiting and none is acknowledged, if that lasts for
//! [`ClientHistory::outage_min_ns`] or longer. If all waiting writes give up, the outage ends, unless another write follows within that time. A client
//! that backs off, or waits in a long queue, can cause an outage although its shard has a leader.
//!
//! After a merge, the two ranges become one with the next acknowledgement, which ends the outages of both. If no write
//! is waiting, they do so at once.

use litemap::LiteMap;

use super::kept::Kept;
use super::throughput::Throughput;
use crate::event::{Event, EventKind, OperationOutcome};
use crate::id::{ClientId, ShardId};
use crate::key::{Key, KeyRange};
use crate::view::{Interruption, InterruptionKind, OUTAGE_MIN_NS, Slowdown};

/// The operations of all clients.
pub struct ClientHistory {
    /// The shortest wait that is an outage: [`OUTAGE_MIN_NS`], unless an ordinary write of this cluster can take longer.
    pub outage_min_ns: u64,
    /// By client and serial number.
    pending: LiteMap<(ClientId, u64), Pending>,
    /// The ranges of all shards, in order.
    ranges: Vec<RangeWrites>,
    /// The shards that were absorbed by a merge. Lagging replicas still start them, and apply their splits and merges.
    absorbed: Vec<ShardId>,
    pub(super) ended: Kept<Interruption>,
    throughput: Throughput,
    /// A histogram of the latencies of successful operations, rounded down to three significant digits.
    latencies: LiteMap<u64, u64>,
    slowest_ns: u64,
    /// How long the last completed operation took; `None` if its start is not known.
    pub last_latency_ns: Option<u64>,
    /// When a write was last acknowledged.
    pub(crate) acknowledged_ns: Option<u64>,
    /// When a write last began or ended.
    pub(crate) attempted_ns: Option<u64>,
    /// The number of operations with each outcome.
    pub counts: OperationCounts,
}

/// The number of operations with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct OperationCounts {
    /// Operations that were acknowledged.
    pub succeeded: u64,
    /// Operations that failed without an effect.
    pub failed: u64,
    /// Operations that timed out, and may have taken effect.
    pub unknown: u64,
}

#[derive(Clone, Copy)]
struct Pending {
    since_ns: u64,
    /// The key, if it is a write.
    written: Option<Key>,
}

/// The writes to one range.
#[derive(Clone, Copy)]
struct RangeWrites {
    keys: KeyRange,
    waiting: usize,
    /// Since when writes have waited without any acknowledgement.
    since_ns: u64,
    /// When the last waiting write gave up, if that ended an outage.
    abandoned_ns: Option<u64>,
    /// When a merge put its keys into the same shard as the range before it.
    merged_ns: Option<u64>,
}

impl RangeWrites {
    /// The ongoing outage, or the last abandoned one.
    fn outage(&self, now_ns: u64, min_ns: u64) -> Option<Interruption> {
        let lasts = self.waiting > 0 && now_ns >= self.since_ns + min_ns;
        (lasts || self.abandoned_ns.is_some()).then(|| Interruption {
            kind: InterruptionKind::Outage,
            first: self.keys.start.0,
            last: self.keys.last().0,
            from_ns: self.since_ns,
            to_ns: self.abandoned_ns,
            is_abandoned: self.abandoned_ns.is_some(),
            explanation: None,
        })
    }

    /// Sets the number of waiting writes, without counting an acknowledgement.
    fn leave(&mut self, waiting: usize, now_ns: u64, min_ns: u64) {
        if waiting == 0 && self.outage(now_ns, min_ns).is_some() {
            self.abandoned_ns.get_or_insert(now_ns);
        }
        self.waiting = waiting;
    }
}

impl ClientHistory {
    pub(super) fn new(keys: KeyRange) -> Self {
        Self {
            outage_min_ns: OUTAGE_MIN_NS,
            pending: LiteMap::new(),
            ranges: vec![RangeWrites {
                keys,
                waiting: 0,
                since_ns: 0,
                abandoned_ns: None,
                merged_ns: None,
            }],
            absorbed: Vec::new(),
            ended: Kept::default(),
            throughput: Throughput::default(),
            latencies: LiteMap::new(),
            slowest_ns: 0,
            last_latency_ns: None,
            acknowledged_ns: None,
            attempted_ns: None,
            counts: OperationCounts::default(),
        }
    }

    /// Adds the next event.
    pub(super) fn note(&mut self, event: &Event) {
        let now_ns = event.time.as_nanos();
        match event.kind {
            EventKind::Invoked { client, serial, key, operation } => {
                self.begin((client, serial), operation.is_write().then_some(key), now_ns);
            }
            EventKind::Completed { client, serial, outcome, .. } => {
                self.last_latency_ns = self.end((client, serial), outcome, now_ns);
            }
            EventKind::ReplicaStarted { shard, range: Some(range), .. } => {
                self.divide(shard, range.start, now_ns);
            }
            EventKind::SplitApplied { ref child, .. } => {
                self.divide(child.shard, child.range.start, now_ns);
            }
            EventKind::MergeApplied { ref absorbed, .. } => {
                self.merge(absorbed.shard, absorbed.range.start, now_ns);
            }
            _ => {}
        }
    }

    /// Drops all pending operations, because their clients have disconnected.
    pub fn abandon(&mut self, now_ns: u64) {
        self.throughput.advance(now_ns, self.pending.len());
        self.pending.clear();
        self.ranges.iter_mut().for_each(|range| range.leave(0, now_ns, self.outage_min_ns));
    }

    /// Excludes the time that writes have waited so far from any outage.
    pub(super) fn excuse(&mut self, now_ns: u64) {
        for range in &mut self.ranges {
            (range.since_ns, range.abandoned_ns) = (now_ns, None);
        }
    }

    fn position(&self, key: Key) -> usize {
        self.ranges.partition_point(|range| range.keys.start <= key).saturating_sub(1)
    }

    fn begin(&mut self, id: (ClientId, u64), written: Option<Key>, now_ns: u64) {
        self.throughput.advance(now_ns, self.pending.len());
        self.pending.insert(id, Pending { since_ns: now_ns, written });
        let Some(at) = written.map(|key| self.position(key)) else { return };
        self.attempted_ns = Some(now_ns);
        let range = &mut self.ranges[at];
        let continues = range.abandoned_ns.is_some_and(|ns| now_ns < ns + self.outage_min_ns);
        if range.waiting == 0 && !continues {
            self.ended.extend(range.outage(now_ns, self.outage_min_ns));
            range.since_ns = now_ns;
        }
        (range.waiting, range.abandoned_ns) = (range.waiting + 1, None);
    }

    /// Returns how long the operation took.
    fn end(&mut self, id: (ClientId, u64), outcome: OperationOutcome, now_ns: u64) -> Option<u64> {
        self.throughput.advance(now_ns, self.pending.len());
        let Pending { since_ns, written } = self.pending.remove(&id)?;
        let took_ns = now_ns - since_ns;
        self.slowest_ns = self.slowest_ns.max(took_ns);
        match outcome {
            OperationOutcome::Failed => self.counts.failed += 1,
            OperationOutcome::Unknown => self.counts.unknown += 1,
            OperationOutcome::Ok => {
                self.counts.succeeded += 1;
                self.throughput.add_success();
                let unit = 10_u64.pow(took_ns.max(100).ilog10() - 2);
                *self.latencies.entry(took_ns / unit * unit).or_default() += 1;
            }
        }
        if let Some(at) = written.map(|key| self.position(key)) {
            let range = &mut self.ranges[at];
            if outcome == OperationOutcome::Ok {
                let ended = |open| Interruption { to_ns: Some(now_ns), ..open };
                self.ended.extend(range.outage(now_ns, self.outage_min_ns).map(ended));
                (range.since_ns, self.acknowledged_ns) = (now_ns, Some(now_ns));
            }
            range.leave(range.waiting - 1, now_ns, self.outage_min_ns);
            self.attempted_ns = Some(now_ns);
            if outcome == OperationOutcome::Ok {
                while self.join(at + 1, now_ns) {}
                (1..=at).rev().all(|at| self.join(at, now_ns));
            }
        }
        Some(took_ns)
    }

    /// Notes that a merge absorbed the shard that began at `key`.
    fn merge(&mut self, shard: ShardId, key: Key, now_ns: u64) {
        let Err(place) = self.absorbed.binary_search(&shard) else { return };
        self.divide(shard, key, now_ns);
        self.absorbed.insert(place, shard);
        let at = self.position(key);
        self.ranges[at].merged_ns = (at > 0).then_some(now_ns);
        if self.ranges[at.saturating_sub(1)..=at].iter().all(|range| range.waiting == 0) {
            self.join(at, now_ns);
        }
    }

    /// Joins a merged range with the one before it, and ends their outages. Returns whether it was a merged one.
    fn join(&mut self, at: usize, now_ns: u64) -> bool {
        let Some(&right) = self.ranges.get(at).filter(|range| range.merged_ns.is_some()) else {
            return false;
        };
        let left = self.ranges[at - 1];
        for range in [left, right] {
            let ended =
                |one: Interruption| Interruption { to_ns: one.to_ns.or(Some(now_ns)), ..one };
            self.ended.extend(range.outage(now_ns, self.outage_min_ns).map(ended));
        }
        self.ranges.remove(at);
        let (keys, waiting) =
            (KeyRange { end: right.keys.end, ..left.keys }, left.waiting + right.waiting);
        self.ranges[at - 1] =
            RangeWrites { keys, waiting, since_ns: now_ns, abandoned_ns: None, ..left };
        true
    }

    /// Splits a range at the key where a shard begins. Both halves inherit the time for which writes have waited.
    fn divide(&mut self, shard: ShardId, key: Key, now_ns: u64) {
        if self.absorbed.binary_search(&shard).is_ok() {
            return;
        }
        let at = self.position(key);
        let whole = self.ranges[at];
        // This range becomes the right half, or already begins at the key.
        self.ranges[at].merged_ns = None;
        let Some((left, right)) = whole.keys.split_at(key) else { return };
        self.ranges.insert(at, whole);
        for (half, keys) in self.ranges[at..].iter_mut().zip([left, right]) {
            let written = self.pending.values().filter_map(|pending| pending.written);
            half.keys = keys;
            half.leave(
                written.filter(|key| keys.contains(*key)).count(),
                now_ns,
                self.outage_min_ns,
            );
        }
    }

    /// The time of the last merge within these keys whose ranges are not joined yet; 0 without one.
    pub(super) fn merged_ns(&self, keys: KeyRange) -> u64 {
        let inside = &self.ranges[self.position(keys.start)..=self.position(keys.last())];
        inside.iter().filter_map(|range| range.merged_ns).max().unwrap_or(0)
    }

    /// All outages, without explanations.
    pub(super) fn outages(&self, now_ns: u64) -> Vec<Interruption> {
        let newest =
            self.ranges.iter().filter_map(|range| range.outage(now_ns, self.outage_min_ns));
        self.ended.items.iter().copied().chain(newest).collect()
    }

    pub(super) fn slowdowns(&self, now_ns: u64) -> Vec<Slowdown> {
        self.throughput.slowdowns(now_ns, self.pending.len())
    }

    /// The longest time for which a range has kept writes waiting, and acknowledged none, up to now.
    pub(crate) fn stalled_ns(&self, now_ns: u64) -> u64 {
        let waiting = self.ranges.iter().filter(|range| range.waiting > 0);
        waiting.map(|range| now_ns.saturating_sub(range.since_ns)).max().unwrap_or(0)
    }

    /// How many operations are waiting now.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.pending.len()
    }

    /// The longest time that a client has waited for an operation to end, or is still waiting.
    #[must_use]
    pub(crate) fn longest_wait_ns(&self, now_ns: u64) -> u64 {
        self.pending.values().map(|one| now_ns - one.since_ns).fold(self.slowest_ns, u64::max)
    }

    /// The median latency of all successful operations; `None` without one.
    #[must_use]
    pub(crate) fn median_latency_ns(&self) -> Option<u64> {
        let mut seen = 0;
        self.latencies.iter().find_map(|(took_ns, count)| {
            seen += count;
            (2 * seen >= self.counts.succeeded).then_some(*took_ns)
        })
    }
}
