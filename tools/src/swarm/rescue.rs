//! Stops a run at drawn moments, and rescues the data from every subset of its disks, as `backup --from-folders` does.
//! The clients' history decides:
//!
//! * A range that is called complete has every acknowledged write.
//! * One more disk never turns a complete key into an incomplete one.
//! * Unless a disk was lost or damaged, all disks together have every key and every acknowledged write.

use std::collections::BTreeMap;

use shardscope_core::checker::names;
use shardscope_core::guard::History;
use shardscope_core::raft::salvage::{Salvaged, StoppedNode, salvage};
use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{
    Answer, Change, ClientId, Event, EventKind, Key, Operation, Recording, Run, SeekTarget,
    Simulation, StopConditions, WriteAnswer,
};

use super::rng::SwarmRng;

/// Bounds of the time between two moments that may be drawn.
const PAUSE_NS: (u64, u64) = (500_000, 100_000_000);
/// One in so many moments is drawn: right after a step of a change, and otherwise.
const ODDS: (u64, u64) = (12, 600);
/// The steps of moves, splits and merges.
const STEPS: [&str; 8] = [
    "placement_reached",
    "membership_applied",
    "split_proposed",
    "split_applied",
    "merge_proposed",
    "shard_frozen",
    "shard_thawed",
    "merge_applied",
];

/// How much was checked.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rescues {
    /// The number of rescues.
    pub all: u64,
    /// Those right after a step of a move, a split or a merge.
    pub in_changes: u64,
    /// Those with a complete range.
    pub complete: u64,
    /// Those that lacked an acknowledged write.
    pub lacking: u64,
}

impl Rescues {
    pub(super) fn add(&mut self, other: Self) {
        self.all += other.all;
        self.in_changes += other.in_changes;
        self.complete += other.complete;
        self.lacking += other.lacking;
    }
}

/// Repeats a run. The error says which rescue has broken which rule.
pub(super) fn check(recording: &Recording) -> Result<Rescues, String> {
    let mut run = Run::from_recording(recording).map_err(|error| error.to_string())?;
    let trace = run.simulation().log().trace().clone();
    let (mut rng, mut writes) = (SwarmRng::new(recording.options.seed), Writes::default());
    let (mut rescues, mut now_ns, mut seen) = (Rescues::default(), 0, 0);
    while now_ns < recording.end.time_ns {
        now_ns = (now_ns + rng.log_uniform(PAUSE_NS.0, PAUSE_NS.1)).min(recording.end.time_ns);
        trace.keep_after(seen);
        let stop = run.advance(SeekTarget::Time(now_ns), StopConditions::default(), || true);
        stop.map_err(|error| error.to_string())?;
        let mut is_in_change = false;
        trace.for_each_since(seen, |event| {
            writes.note(event);
            is_in_change |= STEPS.contains(&event.kind.name());
        });
        seen = trace.seq();
        if rng.chance(1, if is_in_change { ODDS.0 } else { ODDS.1 }) {
            let simulation = run.simulation();
            let found = check_moment(simulation, &writes);
            let found = found.map_err(|text| format!("at {}, {text}", simulation.time()))?;
            rescues.add(Rescues { in_changes: if is_in_change { found.all } else { 0 }, ..found });
        }
    }
    Ok(rescues)
}

fn check_moment(simulation: &Simulation, writes: &Writes) -> Result<Rescues, String> {
    let (mut disks, mut rescues) = (simulation.stopped_nodes(), Rescues::default());
    disks.retain(|it| it.disk.row_counts().0 > 0);
    let nodes_of =
        |subset: usize| disks.iter().enumerate().filter(move |(at, _)| subset >> at & 1 == 1);
    let name = |subset| names(nodes_of(subset).map(|(_, it)| it.node));
    // A subset is a number with a bit for each disk, so it comes after its own subsets.
    let mut results: Vec<Vec<Salvaged>> = vec![Vec::new()];
    for subset in 1..1 << disks.len() {
        let chosen = nodes_of(subset).map(|(_, it)| StoppedNode {
            disk: it.disk.clone(),
            damaged: it.damaged.clone(),
            ..*it
        });
        let found = salvage(&chosen.collect::<Vec<_>>(), &History::default());
        let complete = || found.iter().filter(|it| it.is_complete);
        let is_whole = subset + 1 == 1 << disks.len() && !writes.has_lost_disk;
        let trusted = found.iter().filter(|it| it.is_complete || is_whole);
        if let Some(key) = trusted.filter_map(|it| writes.first_lacking(it)).next() {
            return Err(format!("the rescue from {} lacks a write of key {key}", name(subset)));
        }
        let keys: u64 = found.iter().map(|it| it.range.width()).sum();
        if is_whole && keys != simulation.options().last_key - simulation.options().first_key + 1 {
            return Err(format!("all disks together have only {keys} keys"));
        }
        for fewer in nodes_of(subset).map(|(at, _)| subset ^ 1 << at) {
            for Salvaged { range, .. } in results[fewer].iter().filter(|it| it.is_complete) {
                let shared = |it: &Salvaged| {
                    it.range.end.min(range.end).0.saturating_sub(it.range.start.max(range.start).0)
                };
                if complete().map(shared).sum::<u64>() < range.width() {
                    let (fewer, more) = (name(fewer), name(subset));
                    return Err(format!(
                        "keys {range} are complete with {fewer}, but not with {more}"
                    ));
                }
            }
        }
        rescues.all += 1;
        rescues.complete += u64::from(complete().next().is_some());
        rescues.lacking += u64::from(found.iter().any(|it| writes.first_lacking(it).is_some()));
        results.push(found);
    }
    Ok(rescues)
}

/// What the clients were told.
#[derive(Default)]
struct Writes {
    /// For each key, the writes that may be its last one.
    by_key: BTreeMap<Key, Vec<Write>>,
    has_lost_disk: bool,
}

/// Moments are the numbers of events.
struct Write {
    author: (ClientId, u64),
    value: Option<u64>,
    began: u64,
    acknowledged: Option<u64>,
}

impl Writes {
    fn note(&mut self, &Event { seq, ref kind, .. }: &Event) {
        match *kind {
            EventKind::Invoked { client, serial, key, operation: Operation::Write(change) } => {
                let value = match change {
                    Change::Put { value } | Change::CompareAndSet { value, .. } => Some(value),
                    Change::Delete => None,
                };
                let write =
                    Write { author: (client, serial), value, began: seq, acknowledged: None };
                self.by_key.entry(key).or_default().push(write);
            }
            EventKind::Completed {
                client,
                serial,
                key,
                answer: Some(Answer::Written(answer)),
                ..
            } => {
                let writes = self.by_key.entry(key).or_default();
                let at = writes.iter().position(|it| it.author == (client, serial));
                let write = writes.swap_remove(at.expect("each operation begins before it ends"));
                if answer == WriteAnswer::Done {
                    writes.retain(|it| it.acknowledged.is_none_or(|at| at > write.began));
                    writes.push(Write { acknowledged: Some(seq), ..write });
                }
            }
            EventKind::DiskLost { .. }
            | EventKind::DiskRestored { .. }
            | EventKind::BitFlipped { .. } => {
                self.has_lost_disk = true;
            }
            _ => {}
        }
    }

    fn first_lacking(&self, Salvaged { range, pairs, .. }: &Salvaged) -> Option<Key> {
        let is_lacking = |(key, writes): &(&Key, &Vec<Write>)| {
            let found = pairs.get(key).map(|it| it.value);
            writes.iter().any(|it| it.acknowledged.is_some())
                && writes.iter().all(|it| it.value != found)
        };
        self.by_key.range(range.start..range.end).find(is_lacking).map(|(key, _)| *key)
    }
}
