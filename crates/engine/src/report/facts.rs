//! What the events of a run tell about its failures: the title of a report, its impact, and what happened.

use super::timeline::Timeline;
use super::{ReportSection, steps};
use crate::checker::Violation;
use crate::cluster::{EVENTS_MAX, RunOptions as _, SimulatedCluster};
use crate::event::{Event, EventKind, PlacementStep, Role};
use crate::history::OperationCounts;
use crate::insertion_sort;
use crate::replay::SLOW_OPERATION_NS;
use crate::statements::{joined, keys_text, number};
use crate::time_text::{clock, span};
use crate::view::{IncidentView, Interruption, OUTAGE_MIN_NS, Slowdown};

/// Most rows of a table. A sentence says how many are left out.
const ROWS_MAX: usize = 24;
/// Most violations that are named. The later ones mostly repeat them.
const VIOLATIONS_MAX: usize = 3;
/// Until then, all shards get their first leaders.
const START_NS: u64 = 100_000_000;

/// What a run tells about its failures.
#[derive(Default)]
pub(super) struct Facts {
    pub(super) has_keys: bool,
    pub(super) now_ns: u64,
    /// The interruptions that are more than a pause.
    pub(super) failures: Vec<Interruption>,
    pub(super) slowdowns: Vec<Slowdown>,
    pub(super) faults: Vec<IncidentView>,
    /// What placement and leaders did, and the first spurious election, each with its time.
    work: Vec<(u64, String)>,
    /// The names of the violated properties, and what is wrong.
    pub(super) violations: Vec<(u64, String)>,
    /// `None` if the results of clients were not recorded.
    clients: Option<Clients>,
    /// See [`ElectionSettings::lease_ns`](crate::cluster::ElectionSettings::lease_ns).
    pub(super) lease_ns: Option<u64>,
    /// Why an outage still lasts, and what a long run no longer keeps.
    remarks: Vec<String>,
}

/// First and last key, whether it was measured, and all such interruptions.
type Row<'a> = ((u64, u64, bool), Vec<&'a Interruption>);

struct Clients {
    counts: OperationCounts,
    longest_wait_ns: u64,
    has_written: bool,
}

impl Facts {
    pub(super) fn of_recording(now_ns: u64, all: &[Interruption], faults: &[IncidentView]) -> Self {
        let failures = all.iter().copied().filter(Interruption::is_failure).collect();
        Self { now_ns, failures, faults: faults.to_vec(), ..Self::default() }
    }

    pub(super) fn of(run: &impl SimulatedCluster) -> Self {
        let (view, history, all) = (run.view_with(false), run.history(), run.interruptions());
        let mut violations = run.violations();
        // Two checkers can find the same.
        violations.dedup_by_key(|violation| (violation.id, violation.event.seq));
        let describe = |Violation { id, name, text, event, .. }| {
            // Other people's applications have properties without a name.
            let text =
                if id.is_empty() { text } else { format!("Violated: {name} ({id}). {text}") };
            (event.time.as_nanos(), text)
        };
        let mut work = run.log().major_events_since(0);
        let first_kept = work.first().filter(|_| work.len() == EVENTS_MAX).map(|event| event.time);
        let is_spurious = |event: &Event| {
            Some(event.time) == history.availability.first_false_election()
                && matches!(event.kind, EventKind::RoleChanged { role: Role::Candidate, .. })
        };
        let tell = |event: &Event| {
            let why = if is_spurious(event) { ", although a leader is working" } else { "" };
            (event.time.as_nanos(), format!("{}{why}", event.kind))
        };
        work.retain(|event| {
            event.time.as_nanos() >= START_NS && is_work(&event.kind) || is_spurious(event)
        });
        // Placement repeats an order until it is carried out.
        work.dedup_by(|next, event| next.kind == event.kind && event.kind.node().is_none());
        let open = all.iter().filter(|one| one.is_open() && one.is_failure());
        let stuck = Interruption::worst(open, view.time_ns)
            .and_then(|open| view.shards.iter().find(|s| open.touches(s.first, s.last)));
        let why = stuck.and_then(|shard| {
            let why = view.whys.iter().find(|why| why.kind == "shard" && why.id == shard.id)?;
            let learners = shard.learners.iter();
            let learners = learners.map(|n| format!(" n{n} is a learner, so it does not count."));
            Some(format!("{} {}{}", why.question, why.answer, learners.collect::<String>()))
        });
        let omitted = (history.omitted_interruptions(), history.faults.omitted);
        let omitted = (omitted != (0, 0)).then(|| {
            format!(
                "This long run leaves out {} short outages and {} early faults.",
                omitted.0, omitted.1
            )
        });
        let first_kept = first_kept.map(|at| {
            format!("The cluster's own actions are listed from {} on.", clock(at.as_nanos()))
        });
        Self {
            has_keys: view.has_keys(),
            slowdowns: history.slowdowns(&all, run.log().time()),
            work: work.iter().map(tell).collect(),
            violations: violations.into_iter().map(describe).collect(),
            clients: Some(Clients {
                counts: history.clients.counts,
                longest_wait_ns: run.longest_wait_ns(),
                has_written: history.has_writes(),
            }),
            lease_ns: run.options().elections().map(|settings| settings.lease_ns()),
            remarks: [why, omitted, first_kept].into_iter().flatten().collect(),
            ..Self::of_recording(view.time_ns, &all, &view.incidents)
        }
    }

    fn keys(&self, ranges: Vec<(u64, u64)>) -> String {
        if self.has_keys { keys_text(&joined(ranges)) } else { "The group".into() }
    }

    /// One interruption, or several of one kind.
    fn describe(&self, all: &[&Interruption]) -> Option<String> {
        let longest = Interruption::worst(all.iter().copied(), self.now_ns)?;
        let keys = self.keys(all.iter().map(|one| (one.first, one.last)).collect());
        let (since, length) = (clock(longest.from_ns), span(longest.lasted_ns(self.now_ns)));
        let some = if all.iter().all(|one| one.from_ns == longest.from_ns) {
            ""
        } else {
            ", some of them"
        };
        let own = self.keys(vec![(longest.first, longest.last)]);
        let place =
            if own == keys { String::new() } else { format!(", on {}", own.to_ascii_lowercase()) };
        Some(match (longest.is_measured(), longest.is_open(), all.len()) {
            (true, true, _) => format!("{keys} unavailable for writes{some} since {since}"),
            (true, false, 1) => format!("{keys} could not be written for {length}"),
            (true, false, count) => format!(
                "{} write outages on {}; the {} lasted {length}{place}",
                capitalized(&number(count)),
                keys.to_ascii_lowercase(),
                if count == 2 { "longer" } else { "longest" }
            ),
            (false, true, _) => format!("{keys} without a working leader{some} since {since}"),
            (false, false, 1) => format!("{keys} had no working leader for {length}"),
            (false, false, _) => {
                format!("{keys} had no working leader for up to {length} at a time")
            }
        })
    }

    /// The two most severe findings.
    pub(super) fn title(&self) -> String {
        if let Some((_, text)) = self.violations.first() {
            let first = text.lines().next().and_then(|line| line.split(". ").next());
            return first.unwrap_or_default().into();
        }
        // What lasts comes first, then what was measured, and then what cost more time.
        let mut findings: Vec<((bool, bool, u64), String)> = Vec::new();
        for kind in [(true, true), (true, false), (false, true), (false, false)] {
            let is_kind = |one: &&Interruption| (one.is_open(), one.is_measured()) == kind;
            let all: Vec<&Interruption> = self.failures.iter().filter(is_kind).collect();
            let longest_ns = all.iter().map(|one| one.lasted_ns(self.now_ns)).max().unwrap_or(0);
            findings.extend(self.describe(&all).map(|text| ((kind.0, kind.1, longest_ns), text)));
        }
        let lost_ns = |one: &&Slowdown| (one.to_ns - one.from_ns) / 100 * (100 - one.percent());
        if let Some(slow) = self.slowdowns.iter().max_by_key(lost_ns) {
            findings.push(((!slow.is_over, true, lost_ns(&slow)), describe_slowdown(slow)));
        }
        insertion_sort::by_key(&mut findings, |(severity, _)| *severity);
        let worst: Vec<String> = findings.into_iter().rev().take(2).map(|(_, text)| text).collect();
        match &self.clients {
            _ if !worst.is_empty() => worst.join(". "),
            None => "No outage in the recordings".into(),
            Some(Clients { counts, .. }) if counts.failed + counts.unknown > 0 => {
                format!("{} did not succeed", counted(counts.failed + counts.unknown, "operation"))
            }
            Some(clients) if clients.longest_wait_ns >= SLOW_OPERATION_NS => {
                format!("A client waited for {}", span(clients.longest_wait_ns))
            }
            Some(Clients { has_written: true, .. }) => "No outage and no violation".into(),
            Some(_) => "No violation; no writes were attempted".into(),
        }
    }

    /// Every outage, inferred interruption and slowdown, with its start.
    pub(super) fn observations(&self) -> Vec<(u64, String)> {
        let interruption = |one: &Interruption| {
            let end = match (one.is_abandoned, one.is_open()) {
                (true, _) => ", until no write was waiting any more".into(),
                (_, true) => format!(", {} so far", span(one.lasted_ns(self.now_ns))),
                _ => String::new(),
            };
            let basis = if one.is_measured() { "" } else { " (inferred)" };
            (one.from_ns, format!("{}{end}{basis}", self.describe(&[one]).unwrap_or_default()))
        };
        let slowdown = |one: &Slowdown| {
            let (text, rate) = (describe_slowdown(one), one.rate_before);
            (one.from_ns, format!("{text}; before, it was {rate} operations a second"))
        };
        let mut all: Vec<_> = self.failures.iter().map(interruption).collect();
        all.extend(self.slowdowns.iter().map(slowdown));
        insertion_sort::by_key(&mut all, |(at_ns, _)| *at_ns);
        all
    }

    /// What clients observed.
    pub(super) fn impact(&self) -> ReportSection {
        let violations =
            self.violations.iter().take(VIOLATIONS_MAX).map(|(_, text)| format!("{text}."));
        let mut text: Vec<String> = violations.collect();
        text.extend(left_out(self.violations.len().saturating_sub(VIOLATIONS_MAX), "violation"));
        text.push(match &self.clients {
            None => "The results of clients were not recorded.".into(),
            Some(Clients { counts: OperationCounts { succeeded, failed, unknown }, longest_wait_ns, .. }) => format!(
                "Up to {}, {} succeeded, {failed} failed, and {unknown} timed out with an unknown outcome. The longest wait \
                 of a client was {}.",
                clock(self.now_ns),
                counted(*succeeded, "operation"),
                span(*longest_wait_ns)
            ),
        });
        if let Some(clients) = &self.clients {
            let shortest = span(OUTAGE_MIN_NS);
            text.push(match (clients.has_written, self.failures.iter().any(Interruption::is_measured)) {
                (false, _) => "No writes were attempted, so no outage could be measured.".into(),
                (_, false) => format!("No outage was measured: no write waited for {shortest} while its range acknowledged none."),
                (_, true) => format!(
                    "An outage is a time of {shortest} or more in which a write to a range was waiting, and none was acknowledged. \
                     It counts from the last acknowledgement, so it can begin shortly before its fault."
                ),
            });
        }
        if self.failures.iter().any(|one| !one.is_measured()) {
            text.push(match self.clients {
                Some(_) => "\"No working leader\" is inferred from roles, links and disks. It is listed where writes were not \
                            waiting for all of that time.".into(),
                None => "\"No working leader\" means that no entry could be committed, as far as the recordings show.".into(),
            });
        }
        let mut rows: Vec<Row<'_>> = Vec::new();
        for one in &self.failures {
            let key = (one.first, one.last, one.is_measured());
            match rows.iter_mut().find(|row| row.0 == key) {
                Some(row) => row.1.push(one),
                None => rows.push((key, vec![one])),
            }
        }
        let lengths = |all: &[&Interruption]| -> Vec<u64> {
            all.iter().map(|one| one.lasted_ns(self.now_ns)).collect()
        };
        insertion_sort::by_key(&mut rows, |((_, _, is_measured), all)| {
            (!is_measured, u64::MAX - lengths(all).into_iter().sum::<u64>())
        });
        let row = |((first, last, is_measured), all): &Row<'_>| {
            let so_far = if all.iter().any(|one| one.is_open()) { " so far" } else { "" };
            vec![
                if self.has_keys { format!("{first} to {last}") } else { "all".into() },
                if *is_measured { "write outage" } else { "no working leader" }.into(),
                all.len().to_string(),
                span(lengths(all).into_iter().max().unwrap_or(0)),
                span(lengths(all).into_iter().sum()) + so_far,
            ]
        };
        text.extend(left_out(rows.len().saturating_sub(ROWS_MAX), "row"));
        let table = table(
            &["keys", "what", "times", "longest", "total"],
            rows.iter().take(ROWS_MAX).map(row),
        );
        ReportSection { heading: "Impact".into(), text, table, ..ReportSection::default() }
    }

    /// Faults, outages and violations in the order of time, and a picture of them.
    pub(super) fn events(&self) -> Option<ReportSection> {
        let longest = Interruption::worst(&self.failures, self.now_ns);
        // Each with its time and its rank. Of too many, those with the lowest rank are kept.
        let first_ns = self.faults.first().map_or(0, |fault| fault.at_ns);
        let work =
            self.work.iter().map(|(ns, text)| (*ns, 4 + u8::from(*ns < first_ns), text.clone()));
        let mut events: Vec<(u64, u8, String)> = work.collect();
        for fault in &self.faults {
            let end = match fault.ended_ns {
                Some(ns) if fault.fault.is_lost_disk() => {
                    format!(", for good; the node restarted empty at {}", clock(ns))
                }
                Some(ns) => format!(", until {}", clock(ns)),
                None => String::new(),
            };
            let rank = if fault.hit.is_some() { 1 } else { 2 + u8::from(fault.ended_ns.is_some()) };
            events.push((fault.at_ns, rank, fault.what.clone() + &end));
        }
        let rank = |at_ns| if longest.is_some_and(|one| one.from_ns == at_ns) { 0 } else { 3 };
        events.extend(self.observations().into_iter().map(|(ns, text)| (ns, rank(ns), text)));
        let violations = self.violations.iter().take(VIOLATIONS_MAX).enumerate();
        events.extend(violations.map(|(i, (ns, text))| (*ns, 3 * u8::from(i > 0), text.clone())));
        let mut text = longest.map_or_else(Vec::new, |outage| steps::describe(outage, self));
        // The worst outage can be a small matter beside a time without writes.
        let other = Interruption::longest(&self.failures, self.now_ns).zip(longest);
        let other = other
            .filter(|(one, worst)| one.lasted_ns(self.now_ns) > 2 * worst.lasted_ns(self.now_ns));
        text.extend(other.into_iter().flat_map(|(one, _)| steps::describe(one, self)));
        text.extend(self.remarks.clone());
        text.extend(left_out(events.len().saturating_sub(ROWS_MAX), "event"));
        for rank in (0..=5).rev() {
            let mut excess = events.len().saturating_sub(ROWS_MAX);
            while let Some(at) = events.iter().rposition(|event| event.1 == rank && excess > 0) {
                events.remove(at);
                excess -= 1;
            }
        }
        // What happened at the same time stays in this order: a fault comes before its effect.
        insertion_sort::by_key(&mut events, |event| event.0);
        let timeline = Timeline::new(self);
        text.extend(left_out(timeline.omitted_rows, "timeline row"));
        let rows = events.iter().map(|(at_ns, _, text)| vec![clock(*at_ns), text.clone()]);
        let has_failure = events.iter().any(|event| event.1 < 4);
        has_failure.then(|| ReportSection {
            heading: "What happened".into(),
            text,
            table: table(&["at", "what happened"], rows),
            picture: timeline.to_svg(),
            sketch: timeline.to_text(),
            ..ReportSection::default()
        })
    }
}

fn describe_slowdown(slow: &Slowdown) -> String {
    let least = if slow.is_over { "" } else { "at least " };
    format!(
        "Throughput fell to {} % for {least}{}",
        slow.percent(),
        span(slow.to_ns - slow.from_ns)
    )
}

/// A table with its head; nothing without rows.
fn table(heads: &[&str], rows: impl Iterator<Item = Vec<String>>) -> Vec<Vec<String>> {
    let mut table: Vec<Vec<String>> = rows.collect();
    if !table.is_empty() {
        table.insert(0, heads.iter().map(|head| (*head).into()).collect());
    }
    table
}

pub(super) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

fn left_out(count: usize, noun: &str) -> Option<String> {
    (count > 0).then(|| format!("Not shown: {}.", counted(count as u64, &format!("more {noun}"))))
}

fn capitalized(word: &str) -> String {
    word[..1].to_ascii_uppercase() + &word[1..]
}

/// Whether an event is a step of an operator, of placement or of a leader that can matter to an outage.
fn is_work(event: &EventKind) -> bool {
    use PlacementStep::{AddLearner, Promote, RollBack, Split, Transfer};
    matches!(
        event,
        EventKind::SplitProposed { .. }
            | EventKind::StepRefused { .. }
            | EventKind::RoleChanged { role: Role::Leader, .. }
            | EventKind::ElectionForced { .. }
            | EventKind::SteppedDown { .. }
            | EventKind::TransferStarted { .. }
            | EventKind::BalanceMoves { .. }
            | EventKind::PlacementStep {
                step: Split { .. }
                    | Transfer { .. }
                    | AddLearner { .. }
                    | Promote { .. }
                    | RollBack { .. },
                ..
            }
    )
}
