//! Finds the outages of a run in its operations. It shares no code with the engine, and reads no role, link or fault: only when
//! operations began and ended, and when keys became the border of a shard.

use std::collections::BTreeMap;

use shardscope_sim::{ClientId, Event, EventKind, OperationOutcome};

/// The shortest outage, as the docs state it.
pub(super) const SHORTEST_NS: u64 = 250_000_000;

/// An outage of some keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Gap {
    /// First key.
    pub(super) first: u64,
    /// Last key, inclusive.
    pub(super) last: u64,
    /// When it began.
    pub(super) from_ns: u64,
    /// When it ended; `None` while it lasts.
    pub(super) to_ns: Option<u64>,
}

impl Gap {
    /// How long it lasted, or has lasted until `now_ns`.
    pub(super) fn length_ns(&self, now_ns: u64) -> u64 {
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
pub(super) struct Oracle {
    operations: Vec<Operation>,
    positions: BTreeMap<(ClientId, u64), usize>,
    /// The first key of each shard, and since when it is one.
    borders: BTreeMap<u64, u64>,
    last_key: u64,
}

impl Oracle {
    pub(super) fn note(&mut self, event: &Event) {
        let now_ns = event.time.as_nanos();
        let range = match event.kind {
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
                return self.operations[self.positions[&(client, serial)]].end =
                    Some((now_ns, outcome));
            }
            EventKind::ReplicaStarted { range: Some(range), .. } => range,
            EventKind::SplitApplied { ref child, .. } => child.range,
            _ => return,
        };
        self.borders.entry(range.start.0).or_insert(now_ns);
        self.last_key = self.last_key.max(range.last().0);
    }

    /// First and last key of each shard.
    pub(super) fn ranges(&self) -> Vec<(u64, u64)> {
        let lasts = self.borders.keys().skip(1).map(|next| next - 1).chain([self.last_key]);
        self.borders.keys().copied().zip(lasts).collect()
    }

    /// How many operations ended in this way between two times.
    pub(super) fn count(&self, outcome: OperationOutcome, from_ns: u64, to_ns: u64) -> u64 {
        let ends = self.operations.iter().filter_map(|operation| operation.end);
        ends.filter(|(ns, how)| *how == outcome && (from_ns..to_ns).contains(ns)).count() as u64
    }

    /// When each write to these keys began, and when it was acknowledged.
    pub(super) fn writes(&self, first: u64, last: u64) -> impl Iterator<Item = (u64, Option<u64>)> {
        let own =
            self.operations.iter().filter(move |o| o.is_write && (first..=last).contains(&o.key));
        own.map(|o| (o.from_ns, o.end.filter(|end| end.1 == OperationOutcome::Ok).map(|end| end.0)))
    }

    /// The outages of each of today's shards, also from the time when it was part of a larger one.
    pub(super) fn gaps(&self, now_ns: u64) -> Vec<Gap> {
        self.ranges()
            .into_iter()
            .flat_map(|(first, last)| self.gaps_of(first, last, now_ns))
            .collect()
    }

    fn gaps_of(&self, first: u64, last: u64, now_ns: u64) -> Vec<Gap> {
        // The waits of all writes to the same shard, in the order of their starts, and the acknowledgements.
        let (mut waits, mut acknowledged) = (Vec::new(), Vec::new());
        for write in self.operations.iter().filter(|operation| operation.is_write) {
            let between = write.key.min(first) + 1..write.key.max(first) + 1;
            let parted_ns =
                self.borders.range(between).map(|(_, ns)| *ns).min().unwrap_or(u64::MAX);
            let to_ns = write.end.map_or(u64::MAX, |end| end.0).min(parted_ns);
            if write.from_ns < to_ns {
                waits.push((write.from_ns, to_ns));
            }
            if write.end == Some((to_ns, OperationOutcome::Ok)) {
                acknowledged.push(to_ns);
            }
        }
        acknowledged.sort_unstable();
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
                // Its clients gave up, and came back at once.
                let continues = |ns: u64| {
                    acknowledged.binary_search(&ns).is_err() && gap.from_ns < ns + SHORTEST_NS
                };
                match gaps.last_mut().filter(|before| before.to_ns.is_some_and(continues)) {
                    Some(before) => before.to_ns = to_ns,
                    None if gap.length_ns(now_ns) >= SHORTEST_NS => gaps.push(gap),
                    None => {}
                }
            }
        }
        gaps
    }
}
