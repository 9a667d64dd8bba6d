//! Aligns the clocks of the machines by what must have happened in order.
//!
//! A follower stores entries after its leader has sent them, and before the leader gets the answer. So each such request limits the
//! difference of two clocks from both sides. The narrowest limits within some seconds are a fraction of a millisecond apart. Between two
//! such periods, the difference changes evenly, because a clock that is too fast stays so.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};

use openraft_recorder::{Content, Outcome, Record, Request};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::time_text::span;

use crate::sources::{Process, Source, Sources};

/// The period in which the narrowest limits count.
const PERIOD_NS: u64 = 10_000_000_000;

/// A smaller difference of two clocks is not worth a word.
const NOTABLE_NS: u64 = 10_000_000;

/// Two clocks drift apart by at most this part of the time.
const DRIFT_DIVISOR: u64 = 1_000;

/// What a request makes its receiver record: node, whether it is a vote, term, and the last entry or the candidate. The receiver may have
/// had the first entries before.
type Effect = (NodeId, bool, u64, u64);

/// When a node did something: the start of its process, and the time by its own clock.
pub(crate) type Done = (u16, u64);

/// When nodes did what requests had asked for.
pub(crate) struct Effects {
    done: BTreeMap<Effect, Vec<Done>>,
    /// How often it was asked for.
    requests: BTreeMap<Effect, usize>,
}

impl Effects {
    pub(crate) fn new(sources: &Sources) -> Self {
        let mut effects = Self { done: BTreeMap::new(), requests: BTreeMap::new() };
        for source in &sources.all {
            for record in &source.recording.records {
                let effect = match record.content() {
                    Content::Append { term, last, .. } => (source.node, false, term, last),
                    Content::Vote { term, is_elected: false } => {
                        let Some(candidate) = source.peer(record.peer) else { continue };
                        (source.node, true, term, candidate.0.into())
                    }
                    Content::Exchange { .. } => {
                        if let Some(effect) = effect_of(source, record) {
                            *effects.requests.entry(effect).or_default() += 1;
                        }
                        continue;
                    }
                    _ => continue,
                };
                let done = (record.start, record.time_ns);
                effects.done.entry(effect).or_default().push(done);
            }
        }
        effects
    }

    /// What the receiver has recorded of a request.
    pub(crate) fn of(&self, source: &Source, record: &Record) -> Option<(NodeId, &[Done])> {
        let effect = effect_of(source, record)?;
        Some((effect.0, self.done.get(&effect)?))
    }

    /// What the receiver has recorded of a request, if no other one can have caused it.
    fn only_of(&self, source: &Source, record: &Record) -> Option<(NodeId, Done)> {
        let is_only = self.requests.get(&effect_of(source, record)?) == Some(&1);
        match self.of(source, record).filter(|_| is_only)? {
            (to, &[done]) => Some((to, done)),
            _ => None,
        }
    }
}

fn effect_of(source: &Source, record: &Record) -> Option<Effect> {
    let to = source.peer(record.peer)?;
    let Content::Exchange { request, term, before, last, .. } = record.content() else {
        return None;
    };
    match request {
        Request::Append if last > before => Some((to, false, term, last)),
        Request::Vote => Some((to, true, term, source.node.0.into())),
        _ => None,
    }
}

/// What the time of one process minus that of another one can be, in a period.
#[derive(Clone, Copy)]
struct Limits {
    low: i64,
    high: i64,
    /// A moment of the period, by both clocks.
    at: (u64, u64),
}

impl Limits {
    /// Whether both can be right, if the clocks drift.
    fn agrees_with(&self, other: &Self) -> bool {
        let drift = (self.at.0.abs_diff(other.at.0) / DRIFT_DIVISOR).saturating_add(NOTABLE_NS);
        self.low.max(other.low) <= self.high.min(other.high).saturating_add_unsigned(drift)
    }
}

/// How to get from a process's time to that of another one.
#[derive(Default)]
struct Clock {
    /// `None` for the process whose clock all times have.
    to: Option<Process>,
    /// What to add at some moments, in order. Between them, it changes evenly.
    offsets: Vec<(u64, i64)>,
}

impl Clock {
    fn offset(&self, time_ns: u64) -> i64 {
        let after = self.offsets.partition_point(|(at, _)| *at <= time_ns);
        match (after.checked_sub(1).map(|i| self.offsets[i]), self.offsets.get(after)) {
            (Some((from, a)), Some((to, b))) => {
                let (passed, whole) = (time_ns - from, to - from);
                let part = i128::from(b - a) * i128::from(passed) / i128::from(whole.max(1));
                a + i64::try_from(part).unwrap_or(0)
            }
            (Some((_, only)), None) => only,
            (None, Some((_, only))) => *only,
            (None, None) => 0,
        }
    }
}

/// The clocks of all processes.
pub(crate) struct Clocks {
    of: BTreeMap<Process, Clock>,
    /// What is known about them, in sentences.
    pub(crate) notes: Vec<String>,
}

impl Clocks {
    /// A time of a process by the clock that all of them share.
    pub(crate) fn time(&self, process: Process, time_ns: u64) -> u64 {
        let (mut time_ns, mut next) = (time_ns, self.of.get(&process));
        while let Some(clock) = next {
            time_ns = time_ns.saturating_add_signed(clock.offset(time_ns));
            next = clock.to.and_then(|process| self.of.get(&process));
        }
        time_ns
    }

    pub(crate) fn align(sources: &Sources, effects: &Effects) -> Self {
        let limits = limits(sources, effects);
        let spans = sources.spans();
        let mut clocks = Self { of: BTreeMap::new(), notes: Vec::new() };
        let partners = |process: &Process| {
            let with = limits.iter().filter(|((a, b), _)| [a, b].contains(&process));
            with.map(|(_, periods)| periods.len()).sum::<usize>()
        };
        let Some(first) = spans.keys().rev().copied().max_by_key(partners) else {
            return clocks;
        };
        clocks.of.insert(first, Clock::default());
        // By how much the times of each process can be wrong.
        let mut errors: BTreeMap<Process, u64> = BTreeMap::new();
        // The most certain difference first.
        let width = |periods: &BTreeMap<u64, Limits>| {
            periods
                .values()
                .map(|limits| (limits.high - limits.low).abs())
                .min()
                .unwrap_or(i64::MAX)
        };
        loop {
            let is_known = |process: &Process| clocks.of.contains_key(process);
            let next = limits.iter().filter(|((a, b), _)| is_known(a) != is_known(b));
            let Some((&(a, b), periods)) = next.min_by_key(|(_, periods)| width(periods)) else {
                break;
            };
            let is_first_known = is_known(&a);
            let offsets = periods.values().map(|Limits { low, high, at }| {
                let middle = low + (high - low) / 2;
                if is_first_known { (at.1, middle) } else { (at.0, -middle) }
            });
            let (new, to) = if is_first_known { (b, a) } else { (a, b) };
            let clock = Clock { to: Some(to), offsets: offsets.collect() };
            let uncertain = width(periods).unsigned_abs() / 2 + errors.get(&to).unwrap_or(&0);
            errors.insert(new, uncertain);
            clocks.of.insert(new, clock);
        }
        clocks.note_offsets(first.0, &errors, &spans);
        for process in spans.keys().copied() {
            if clocks.of.contains_key(&process) {
                continue;
            }
            let same = clocks.of.keys().rev().find(|(node, _)| *node == process.0).copied();
            let offset = same.and_then(|same| clocks.of[&same].offsets.first().copied());
            let to = same.and_then(|same| clocks.of[&same].to);
            clocks.of.insert(process, Clock { to, offsets: offset.into_iter().collect() });
            clocks.put_in_order(process, &spans);
            if same.is_none() {
                let text = "exchanged too few messages with the others: its times may be wrong";
                clocks.notes.push(format!("{} {text}", process.0));
            }
        }
        clocks
    }

    /// Notes which clocks differ much from that of the node `first`. Later processes of a node are named only if they differ again.
    fn note_offsets(
        &mut self,
        first: NodeId,
        errors: &BTreeMap<Process, u64>,
        spans: &BTreeMap<Process, (u64, u64)>,
    ) {
        let mut noted: BTreeMap<NodeId, i64> = BTreeMap::new();
        for (&(node, start), &error) in errors {
            let began = spans[&(node, start)].0;
            let offset = self.time((node, start), began).wrapping_sub(began).cast_signed();
            let before = noted.insert(node, offset);
            if offset.abs_diff(before.unwrap_or(0)).max(error) > NOTABLE_NS {
                let way = if offset < 0 { "ahead of" } else { "behind" };
                let when = if before.is_some() || node == first {
                    " in another of its processes"
                } else {
                    ""
                };
                let (offset, error) = (span(offset.unsigned_abs()), span(error));
                self.notes.push(format!(
                    "{node}'s clock was {offset} {way} {first}'s{when}, give or take {error}"
                ));
            }
        }
        if !self.notes.is_empty() {
            self.notes.push(format!("all times are those of {first}'s clock"));
        }
    }

    /// Moves a process between the one before it and the next one of its node: somebody may have set the clock while none of them ran.
    fn put_in_order(&mut self, process: Process, spans: &BTreeMap<Process, (u64, u64)>) {
        let span = |of: Option<&Process>| {
            let of = *of.filter(|of| of.0 == process.0)?;
            let (first, last) = spans[&of];
            Some((self.time(of, first), self.time(of, last)))
        };
        let before = span(self.of.range(..process).next_back().map(|(before, _)| before));
        let next = span(self.of.range((Excluded(process), Unbounded)).next().map(|(next, _)| next));
        let Some((first, last)) = span(Some(&process)) else { return };
        let too_early = before.map_or(0, |(_, end)| end.saturating_add(1).saturating_sub(first));
        let too_late = next.map_or(0, |(begin, _)| last.saturating_add(1).saturating_sub(begin));
        let by = match i64::try_from(too_early).unwrap_or(0) {
            0 => -i64::try_from(too_late).unwrap_or(0),
            by => by,
        };
        let clock = self.of.entry(process).or_default();
        match clock.offsets.first_mut() {
            Some((_, offset)) => *offset = offset.saturating_add(by),
            None => clock.offsets.push((0, by)),
        }
    }
}

/// What the first time minus the second one can be, for each pair of processes and each period.
fn limits(
    sources: &Sources,
    effects: &Effects,
) -> BTreeMap<(Process, Process), BTreeMap<u64, Limits>> {
    let mut all: BTreeMap<(Process, Process), Vec<Limits>> = BTreeMap::new();
    for source in &sources.all {
        for record in &source.recording.records {
            let answered = record.ending().filter(|ending| ending.outcome == Outcome::Done);
            let Some(answered) = answered else { continue };
            let Some((to, (start, done_ns))) = effects.only_of(source, record) else { continue };
            let (from, to) = ((source.node, record.start), (to, start));
            let low = record.time_ns.cast_signed() - done_ns.cast_signed();
            let high = low.saturating_add_unsigned(answered.took_ns);
            let at = (record.time_ns, done_ns);
            let (pair, new) = if from < to {
                ((from, to), Limits { low, high, at })
            } else {
                ((to, from), Limits { low: -high, high: -low, at: (at.1, at.0) })
            };
            all.entry(pair).or_default().push(new);
        }
    }
    let by_period = all.into_iter().map(|(pair, limits)| (pair, narrowest(limits)));
    by_period.filter(|(_, periods)| !periods.is_empty()).collect()
}

/// The narrowest limits of each period.
///
/// If the record of a request is lost, its repetition seems to have caused what happened long before. So limits that agree with
/// neither of their neighbours do not count.
fn narrowest(mut all: Vec<Limits>) -> BTreeMap<u64, Limits> {
    all.sort_by_key(|limits| limits.at.0);
    let mut periods = BTreeMap::new();
    for (i, new) in all.iter().enumerate() {
        let mut neighbours = all[..i].last().into_iter().chain(all.get(i + 1));
        if all.len() == 1 || neighbours.any(|other| other.agrees_with(new)) {
            let limits = periods.entry(new.at.0 / PERIOD_NS).or_insert(*new);
            limits.low = limits.low.max(new.low);
            limits.high = limits.high.min(new.high);
        }
    }
    // While a link is slow in one direction, the middle of the limits is far from the truth.
    let width = |limits: &Limits| limits.high.saturating_sub(limits.low);
    let best = periods.values().map(width).min().unwrap_or(0).max(0);
    periods.retain(|_, limits| {
        width(limits) <= best.saturating_mul(2).saturating_add_unsigned(NOTABLE_NS)
    });
    periods
}
