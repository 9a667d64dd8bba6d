//! Derives the outages of a run from its operations. It shares no code with the engine, and reads no roles, links or
//! faults. It uses only the start and end of each operation, and the times at which shard boundaries appeared and
//! disappeared.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{ClientId, Event, EventKind, OperationOutcome, ShardId, Simulation};

/// The shortest outage in a cluster with fast writes, as the docs state it.
pub(crate) const SHORTEST_NS: u64 = 250_000_000;

/// An outage of some keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Gap {
    /// First key.
    pub(crate) first: u64,
    /// Last key, inclusive.
    pub(crate) last: u64,
    /// When it began.
    pub(crate) from_ns: u64,
    /// When it ended; `None` while it lasts.
    pub(crate) to_ns: Option<u64>,
}

impl Gap {
    /// How long it lasted, or has lasted until `now_ns`.
    pub(crate) fn length_ns(&self, now_ns: u64) -> u64 {
        self.to_ns.unwrap_or(now_ns) - self.from_ns
    }
}

#[derive(Clone, Copy)]
struct Operation {
    key: u64,
    is_write: bool,
    from_ns: u64,
    end: Option<(u64, OperationOutcome)>,
}

/// All operations of a run.
#[derive(Default)]
pub(crate) struct Oracle {
    operations: Vec<Operation>,
    positions: BTreeMap<(ClientId, u64), usize>,
    /// Each key that has been the first key of a range, and the intervals in which it was.
    borders: BTreeMap<u64, Vec<Range<u64>>>,
    /// The boundaries inside merged shards that still divide ranges, each with the time of its merge.
    merged: BTreeMap<u64, u64>,
    /// When two ranges became one, with its first and last key.
    joins: Vec<(u64, (u64, u64))>,
    absorbed: BTreeSet<ShardId>,
    last_key: u64,
}

impl Oracle {
    pub(crate) fn note(&mut self, event: &Event) {
        let now_ns = event.time.as_nanos();
        let (shard, range) = match event.kind {
            EventKind::Invoked { client, serial, key, operation } => {
                self.positions.insert((client, serial), self.operations.len());
                let (key, is_write) = (key.0, operation.is_write());
                return self.operations.push(Operation {
                    key,
                    is_write,
                    from_ns: now_ns,
                    end: None,
                });
            }
            EventKind::Completed { client, serial, outcome, .. } => {
                let operation = &mut self.operations[self.positions[&(client, serial)]];
                operation.end = Some((now_ns, outcome));
                let Operation { key, is_write, .. } = *operation;
                while is_write && outcome == OperationOutcome::Ok && !self.merged.is_empty() {
                    let (first, last) = self.range_of(key);
                    if !self.remove_border(first, now_ns) && !self.remove_border(last + 1, now_ns) {
                        break;
                    }
                }
                return;
            }
            EventKind::MergeApplied { ref absorbed, .. }
                if self.absorbed.insert(absorbed.shard) =>
            {
                let border = absorbed.range.start.0;
                self.merged.insert(border, now_ns);
                let keys = self.range_of(border - 1).0..=self.range_of(border).1;
                if !self
                    .operations
                    .iter()
                    .any(|o| o.is_write && o.end.is_none() && keys.contains(&o.key))
                {
                    self.remove_border(border, now_ns);
                }
                return;
            }
            EventKind::ReplicaStarted { shard, range: Some(range), .. } => (shard, range),
            EventKind::SplitApplied { ref child, .. } => (child.shard, child.range),
            _ => return,
        };
        if !self.absorbed.contains(&shard) {
            self.merged.remove(&range.start.0);
            let times = self.borders.entry(range.start.0).or_default();
            times.extend((!lasts(times)).then_some(now_ns..u64::MAX));
        }
        self.last_key = self.last_key.max(range.last().0);
    }

    /// First and last key of the range that has `key` now.
    fn range_of(&self, key: u64) -> (u64, u64) {
        let first = self.borders.range(..=key).rfind(|(_, times)| lasts(times));
        let next = self.borders.range(key + 1..).find(|(_, times)| lasts(times));
        (first.map_or(0, |(key, _)| *key), next.map_or(self.last_key, |(key, _)| key - 1))
    }

    /// The time of the last merge whose boundary still lies among these keys; 0 if there is none.
    pub(crate) fn merged_ns(&self, first: u64, last: u64) -> u64 {
        self.merged.range(first..=last).map(|(_, ns)| *ns).max().unwrap_or(0)
    }

    /// Removes a boundary if it is inside a merged shard. Returns whether it did.
    fn remove_border(&mut self, border: u64, now_ns: u64) -> bool {
        if self.merged.remove(&border).is_none() {
            return false;
        }
        let time = self.borders.get_mut(&border).and_then(|times| times.last_mut());
        time.expect("a shard began at this key").end = now_ns;
        self.joins.push((now_ns, self.range_of(border)));
        true
    }

    /// The first and last key of each piece that no boundary has ever divided.
    pub(crate) fn ranges(&self) -> Vec<(u64, u64)> {
        let lasts = self.borders.keys().skip(1).map(|next| next - 1).chain([self.last_key]);
        self.borders.keys().copied().zip(lasts).collect()
    }

    /// The number of operations that ended with `outcome` between two times.
    pub(crate) fn count(&self, outcome: OperationOutcome, from_ns: u64, to_ns: u64) -> u64 {
        let ends = self.operations.iter().filter_map(|operation| operation.end);
        ends.filter(|(ns, how)| *how == outcome && (from_ns..to_ns).contains(ns)).count() as u64
    }

    /// When each write to these keys began, and when it was acknowledged.
    pub(crate) fn writes(&self, first: u64, last: u64) -> impl Iterator<Item = (u64, Option<u64>)> {
        let own =
            self.operations.iter().filter(move |o| o.is_write && (first..=last).contains(&o.key));
        own.map(|o| (o.from_ns, o.end.filter(|end| end.1 == OperationOutcome::Ok).map(|end| end.0)))
    }

    /// The outages of each piece, including those from when it was part of a larger range.
    pub(crate) fn gaps(&self, run: &Simulation) -> Vec<Gap> {
        let (now_ns, shortest_ns) = (run.time().as_nanos(), run.history().clients.outage_min_ns);
        self.ranges()
            .into_iter()
            .flat_map(|(first, last)| self.gaps_of(first, last, now_ns, shortest_ns))
            .collect()
    }

    /// The waits of all writes while they were in the same range as `key`, and their acknowledgements, both in order.
    fn waits_beside(&self, key: u64) -> (Vec<(u64, u64)>, Vec<u64>) {
        let (mut waits, mut acknowledged) = (Vec::new(), Vec::new());
        for write in self.operations.iter().filter(|operation| operation.is_write) {
            let between = self.borders.range(write.key.min(key) + 1..write.key.max(key) + 1);
            let (mut from_ns, to_ns) = (write.from_ns, write.end.map_or(u64::MAX, |end| end.0));
            let parted = between.flat_map(|(_, times)| times);
            let mut parted: Vec<_> =
                parted.filter(|time| time.start < to_ns && from_ns < time.end).collect();
            parted.sort_unstable_by_key(|time| time.start);
            for time in parted {
                waits.extend((from_ns < time.start).then_some((from_ns, time.start)));
                from_ns = from_ns.max(time.end);
            }
            waits.extend((from_ns < to_ns).then_some((from_ns, to_ns)));
            if from_ns <= to_ns && write.end == Some((to_ns, OperationOutcome::Ok)) {
                acknowledged.push(to_ns);
            }
        }
        waits.sort_unstable();
        acknowledged.sort_unstable();
        (waits, acknowledged)
    }

    fn gaps_of(&self, first: u64, last: u64, now_ns: u64, shortest_ns: u64) -> Vec<Gap> {
        let (mut waits, acknowledged) = self.waits_beside(first);
        waits.dedup_by(|next, busy| {
            let overlaps = next.0 < busy.1;
            busy.1 = if overlaps { busy.1.max(next.1) } else { busy.1 };
            overlaps
        });
        let mut gaps: Vec<Gap> = Vec::new();
        for (from_ns, to_ns) in waits {
            let inside = acknowledged.partition_point(|ns| *ns <= from_ns)
                ..acknowledged.partition_point(|ns| *ns < to_ns);
            let times = [&[from_ns], &acknowledged[inside], &[to_ns]].concat();
            for pair in times.windows(2) {
                let to_ns = Some(pair[1]).filter(|ns| *ns < u64::MAX);
                let gap = Gap { first, last, from_ns: pair[0], to_ns };
                // Its clients gave up and retried at once.
                let continues = |ns: u64| {
                    let is_between = |(at_ns, keys): &(u64, (u64, u64))| {
                        (ns..=gap.from_ns).contains(at_ns) && (keys.0..=keys.1).contains(&first)
                    };
                    acknowledged.binary_search(&ns).is_err()
                        && !self.joins.iter().any(is_between)
                        && gap.from_ns < ns + shortest_ns
                };
                match gaps.last_mut().filter(|before| before.to_ns.is_some_and(continues)) {
                    Some(before) => before.to_ns = to_ns,
                    None if gap.length_ns(now_ns) >= shortest_ns => gaps.push(gap),
                    None => {}
                }
            }
        }
        gaps
    }
}

/// Whether the last of these intervals is still open.
fn lasts(times: &[Range<u64>]) -> bool {
    times.last().is_some_and(|time| time.end == u64::MAX)
}
