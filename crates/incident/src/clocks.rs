//! Aligns the clocks of the nodes, using the causal order of requests.
//!
//! A follower stores entries after its leader has sent them, and before the leader gets the response. So each such
//! request bounds the offset between two clocks from both sides, to within a round trip. On a local network, the
//! tightest bounds within a few seconds are usually less than a millisecond apart. Between two such periods the offset
//! is interpolated linearly, because clocks drift at a steady rate. A note reports an offset or an uncertainty of more
//! than 10 ms.
//!
//! Events stay in order even if a system clock is changed. If that happens while all nodes are down, the clocks of most
//! nodes determine the length of the downtime.

use std::collections::BTreeMap;

use openraft_recorder::{Content, Outcome, Record, Request};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::time_text::span;

use crate::sources::{Process, Source, Sources, term_of};

/// The length of the periods in which the tightest bounds are chosen.
const PERIOD_NS: u64 = 10_000_000_000;

/// A smaller clock offset is not reported.
const NOTABLE_NS: u64 = 10_000_000;

/// Bounds further apart than this say little about a clock offset.
const WIDE_NS: u64 = 100_000_000;

/// If a node's clock offset changes by more than this across a restart, the clock was set.
const SET_NS: u128 = 250_000_000;

/// Two clocks drift apart by at most the elapsed time divided by this.
const DRIFT_DIVISOR: u64 = 1_000;

/// What a request makes its receiver record: node, whether it is a vote, term, and the last entry or the candidate. The
/// receiver may have had the first entries before.
type Effect = (NodeId, bool, u64, u64);

/// When a node did something: the start of its process, and the time by its own clock.
pub(crate) type Done = (u16, u64);

/// The times at which receivers carried out requests.
pub(crate) struct Effects {
    done: BTreeMap<Effect, Vec<Done>>,
    /// The number of requests for each effect.
    requests: BTreeMap<Effect, usize>,
}

impl Effects {
    pub(crate) fn new(sources: &Sources) -> Self {
        let mut effects = Self { done: BTreeMap::new(), requests: BTreeMap::new() };
        for source in &sources.all {
            let terms = Terms::new(source);
            for record in &source.recording.records {
                let effect = match record.content() {
                    // The leader of their own term may have sent these entries too, to a disk that is lost.
                    Content::Append { term, continues, .. }
                        if continues || terms.has_passed(term, record) =>
                    {
                        continue;
                    }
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

/// The terms of a node over time.
struct Terms(BTreeMap<Done, u64>);

impl Terms {
    fn new(source: &Source) -> Self {
        let term =
            |record: &Record| Some(((record.start, record.time_ns), term_of(record.content())?));
        Self(source.recording.records.iter().filter_map(term).collect())
    }

    /// Whether the node was in a later term when it stored entries of `term`. States are sampled, so the term may show
    /// only in the next one.
    fn has_passed(&self, term: u64, append: &Record) -> bool {
        let (start, at) = (append.start, (append.start, append.time_ns));
        let before = self.0.range((start, 0)..at).next_back().filter(|(_, own)| **own >= term);
        before
            .or_else(|| self.0.range(at..=(start, u64::MAX)).next())
            .is_some_and(|(_, own)| *own > term)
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

/// Bounds on the clock offset between two processes, in one period.
#[derive(Clone, Copy)]
struct Limits {
    low: i64,
    high: i64,
    /// A moment of the period, by both clocks.
    at: (u64, u64),
}

impl Limits {
    /// The most likely offset. If a slow response leaves wide bounds that include zero, zero is more likely than their
    /// midpoint.
    fn guess(&self) -> i64 {
        let is_wide = self.high.abs_diff(self.low) > WIDE_NS;
        let may_agree = (self.low..=self.high).contains(&0);
        if is_wide && may_agree { 0 } else { self.low.midpoint(self.high) }
    }

    /// The maximum error of the guess.
    fn error(&self) -> u64 {
        self.guess().abs_diff(self.low).max(self.guess().abs_diff(self.high))
    }

    /// Whether both bounds can hold, allowing for drift.
    fn agrees_with(&self, other: &Self) -> bool {
        let drift = (self.at.0.abs_diff(other.at.0) / DRIFT_DIVISOR).saturating_add(NOTABLE_NS);
        self.low.max(other.low) <= self.high.min(other.high).saturating_add_unsigned(drift)
    }
}

/// Converts the times of one process to those of another.
#[derive(Default)]
struct Clock {
    /// The process to convert to; `None` for the common clock.
    to: Option<Process>,
    /// The offsets at some points in time, sorted. They are interpolated linearly.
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
    /// The nodes whose clocks nothing relates to the others.
    pub(crate) unaligned: Vec<NodeId>,
    /// Notes on the offsets, for the report.
    pub(crate) notes: Vec<String>,
}

impl Clocks {
    /// Converts a time of a process to the common clock.
    pub(crate) fn time(&self, process: Process, time_ns: u64) -> u64 {
        let (mut time_ns, mut next) = (time_ns, self.of.get(&process));
        while let Some(clock) = next {
            time_ns = time_ns.saturating_add_signed(clock.offset(time_ns));
            next = clock.to.and_then(|process| self.of.get(&process));
        }
        time_ns
    }

    pub(crate) fn align(sources: &Sources, effects: &Effects) -> Self {
        let (limits, spans) = (limits(sources, effects), sources.spans());
        let mut clocks = Self { of: BTreeMap::new(), unaligned: Vec::new(), notes: Vec::new() };
        let partners = |process: &Process| {
            let with = limits.iter().filter(|((a, b), _)| [a, b].contains(&process));
            with.map(|(_, periods)| periods.len()).sum::<usize>()
        };
        // The maximum error in the times of each process.
        let (mut errors, mut first, mut warnings) = (BTreeMap::new(), None, Vec::new());
        // Messages connect the processes in groups. After all nodes were down, a new group begins.
        while let Some(root) = spans
            .keys()
            .rev()
            .copied()
            .filter(|one| !clocks.of.contains_key(one))
            .max_by_key(partners)
        {
            let known: Vec<Process> = clocks.of.keys().copied().collect();
            clocks.connect(root, &limits, &mut errors);
            first = first.or(Some(root.0));
            warnings.extend(
                (!known.is_empty()).then(|| clocks.anchor(root, &known, sources, &spans)).flatten(),
            );
        }
        first.into_iter().for_each(|first| clocks.note_offsets(first, &errors, &spans));
        clocks.notes.extend(warnings);
        clocks
    }

    /// Aligns all processes that messages connect with `root`, starting with the most certain offset.
    fn connect(&mut self, root: Process, limits: &AllLimits, errors: &mut BTreeMap<Process, u64>) {
        self.of.insert(root, Clock::default());
        let error = |periods: &BTreeMap<u64, Limits>| {
            periods.values().map(Limits::error).min().unwrap_or(u64::MAX)
        };
        loop {
            let is_known = |process: &Process| self.of.contains_key(process);
            let next = limits.iter().filter(|((a, b), _)| is_known(a) != is_known(b));
            let Some((&(a, b), periods)) = next.min_by_key(|(_, periods)| error(periods)) else {
                return;
            };
            let is_first_known = is_known(&a);
            let offsets = periods.values().map(|limits| {
                let (at, guess) = (limits.at, limits.guess());
                if is_first_known { (at.1, guess) } else { (at.0, -guess) }
            });
            let (new, to) = if is_first_known { (b, a) } else { (a, b) };
            errors.insert(new, error(periods) + errors.get(&to).unwrap_or(&0));
            self.of.insert(new, Clock { to: Some(to), offsets: offsets.collect() });
        }
    }

    /// Places the processes that are connected with `root` among the `known` ones. Most nodes keep their clocks from
    /// one process to the next, and the processes of a node follow each other. Returns a warning if that leaves doubt.
    fn anchor(
        &mut self,
        root: Process,
        known: &[Process],
        sources: &Sources,
        spans: &BTreeMap<Process, (u64, u64)>,
    ) -> Option<String> {
        let time = |process: Process, at: u64| i128::from(self.time(process, at));
        let offset = |process: Process, at: u64| time(process, at) - i128::from(at);
        let (mut shifts, mut least, mut most) = (Vec::new(), i128::MIN, i128::MAX);
        for &new in self.of.keys().filter(|process| !known.contains(process)) {
            let (first, last) = spans[&new];
            let own = || known.iter().copied().filter(|other| other.0 == new.0);
            if let Some(before) = own().rfind(|other| *other < new) {
                least = least.max(time(before, spans[&before].1) + 1 - time(new, first));
                shifts.push(offset(before, spans[&before].1) - offset(new, first));
            }
            if let Some(next) = own().find(|other| *other > new) {
                most = most.min(time(next, spans[&next].0) - 1 - time(new, last));
                shifts.push(offset(next, spans[&next].0) - offset(new, last));
            }
        }
        shifts.sort_unstable();
        let Some(&middle) = shifts.get(shifts.len() / 2) else {
            self.unaligned.push(root.0);
            return Some(format!(
                "{} exchanged too few messages with the others: its times may be wrong",
                root.0
            ));
        };
        let possible: Vec<i128> =
            shifts.iter().copied().filter(|shift| (least..=most).contains(shift)).collect();
        let shift = possible.get(possible.len() / 2).copied().unwrap_or_else(|| {
            // Its clock was set. It began about when the node answered again.
            let began = time(root, spans[&root].0);
            let answered = self.next_answer(root.0, began.saturating_add(least), known, sources);
            answered.map_or(middle, |at| at - began).min(most).max(least)
        });
        let agreeing = shifts.iter().filter(|other| other.abs_diff(shift) < SET_NS).count();
        self.of.insert(root, Clock { to: None, offsets: vec![(0, shift.try_into().unwrap_or(0))] });
        (2 * agreeing <= shifts.len()).then(|| {
            format!(
                "a clock was set while {} was down, so the length of that time may be wrong",
                root.0
            )
        })
    }

    /// When a `known` process first sent a request that a node answered, well after a time.
    fn next_answer(
        &self,
        node: NodeId,
        after: i128,
        known: &[Process],
        sources: &Sources,
    ) -> Option<i128> {
        let records = sources
            .all
            .iter()
            .flat_map(|source| source.recording.records.iter().map(move |record| (source, record)));
        let answered = records.filter(|(source, record)| {
            matches!(record.content(), Content::Exchange { .. })
                && source.peer(record.peer) == Some(node)
                && known.contains(&(source.node, record.start))
                && record.ending().is_some_and(|ending| {
                    matches!(ending.outcome, Outcome::Done | Outcome::Refused)
                })
        });
        let times = answered.map(|(source, record)| {
            i128::from(self.time((source.node, record.start), record.time_ns))
        });
        times.filter(|at| *at > after.saturating_add_unsigned(SET_NS)).min()
    }

    /// Notes which clocks differ much from that of the node `first`. Later processes of a node are named only if they
    /// differ again.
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
            if error > NOTABLE_NS && offset.unsigned_abs() <= error {
                let most = span(error + offset.unsigned_abs());
                self.notes.push(format!(
                    "{node}'s clock may have differed from {first}'s by up to {most}"
                ));
            } else if offset.abs_diff(before.unwrap_or(0)).max(error) > NOTABLE_NS {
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
}

/// The bounds on the clock offset, for each pair of processes and each period.
type AllLimits = BTreeMap<(Process, Process), BTreeMap<u64, Limits>>;

fn limits(sources: &Sources, effects: &Effects) -> AllLimits {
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
    // A killed process loses its last requests. If the next one repeats one of them, a single match can be wrong.
    let spans = sources.spans();
    let is_restarted =
        |(node, start): Process| spans.range((node, 0)..(node, start)).next().is_some();
    all.retain(|(a, b), limits| limits.len() > 1 || !is_restarted(*a) && !is_restarted(*b));
    let by_period = all.into_iter().map(|(pair, limits)| (pair, narrowest(limits)));
    by_period.filter(|(_, periods)| !periods.is_empty()).collect()
}

/// The tightest bounds in each period.
///
/// If the record of a request is lost, its retry seems to have caused an effect that happened long before. So bounds
/// that agree with neither of their neighbours are ignored.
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
    // While a link is slow in one direction, the midpoint of the bounds is far from the true offset.
    let width = |limits: &Limits| limits.high.saturating_sub(limits.low);
    let best = periods.values().map(width).min().unwrap_or(0).max(0);
    periods.retain(|_, limits| {
        width(limits) <= best.saturating_mul(2).saturating_add_unsigned(NOTABLE_NS)
    });
    periods
}
