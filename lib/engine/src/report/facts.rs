//! The facts about a run's failures, and the title that sums them up.

use super::events;
use super::text::counted;
use crate::checker::Violation;
use crate::cluster::{RunOptions as _, SimulatedCluster};
use crate::history::OperationCounts;
use crate::replay::SLOW_OPERATION_NS;
use crate::statements::{joined, keys_text, number};
use crate::time_text::{clock, span};
use crate::view::{IncidentView, Interruption, Slowdown};
use shardscope_runtime::order::Order;

/// The facts about a run's failures.
#[derive(Default)]
pub(super) struct Facts {
    pub(super) has_keys: bool,
    pub(super) now_ns: u64,
    /// The interruptions that are more than a pause.
    pub(super) failures: Vec<Interruption>,
    pub(super) slowdowns: Vec<Slowdown>,
    pub(super) faults: Vec<IncidentView>,
    /// What placement and leaders did, and the first spurious election, each with its time.
    pub(super) work: Vec<(u64, String)>,
    /// The names of the violated properties, and what is wrong.
    pub(super) violations: Vec<(u64, String)>,
    /// `None` if the results of clients were not recorded.
    pub(super) clients: Option<Clients>,
    /// See [`ElectionSettings::lease_ns`](crate::cluster::ElectionSettings::lease_ns).
    pub(super) lease_ns: Option<u64>,
    /// Why an outage still lasts, and what a long run no longer keeps.
    pub(super) remarks: Vec<String>,
}

pub(super) struct Clients {
    pub(super) counts: OperationCounts,
    pub(super) longest_wait_ns: u64,
    pub(super) has_written: bool,
    pub(super) outage_min_ns: u64,
}

impl Facts {
    pub(super) fn of_recording(now_ns: u64, all: &[Interruption], faults: &[IncidentView]) -> Self {
        let failures = all.iter().copied().filter(Interruption::is_failure).collect();
        Self { now_ns, failures, faults: faults.to_vec(), ..Self::default() }
    }

    pub(super) fn of(run: &impl SimulatedCluster) -> Self {
        let (view, history, all) = (run.view_with(false), run.history(), run.interruptions());
        let mut violations = run.violations();
        // One event can violate a property several times.
        violations.dedup_by_key(|violation| (violation.id, violation.event.seq));
        let describe = |Violation { id, name, text, event, .. }| {
            // The properties of users' applications have no names.
            let text =
                if id.is_empty() { text } else { format!("Violated: {name} ({id}). {text}") };
            (event.time.as_nanos(), text)
        };
        let (work, first_kept) = events::work(run);
        let open = all.iter().filter(|one| one.is_open() && one.is_failure());
        let stuck = Interruption::worst(open, view.time_ns)
            .and_then(|open| view.shards.iter().find(|s| open.touches(s.first, s.last)));
        let why = stuck.and_then(|shard| {
            let why =
                view.explanations.iter().find(|why| why.kind == "shard" && why.id == shard.id)?;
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
            work,
            violations: violations.into_iter().map(describe).collect(),
            clients: Some(Clients {
                counts: history.clients.counts,
                longest_wait_ns: run.longest_wait_ns(),
                has_written: history.has_writes(),
                outage_min_ns: history.clients.outage_min_ns,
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
        let some =
            if all.iter().all(|one| clock(one.from_ns) == since) { "" } else { ", some of them" };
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
            // It counts only from a write that succeeded in it.
            (false, false, 1)
                if longest.explanation.is_some_and(|state| state.from_ns < longest.from_ns) =>
            {
                format!("{keys} had no working leader for another {length}")
            }
            (false, false, 1) => format!("{keys} had no working leader for {length}"),
            (false, false, _) => {
                format!("{keys} had no working leader for up to {length} at a time")
            }
        })
    }

    /// The two most severe findings, the earlier one first.
    pub(super) fn title(&self) -> String {
        if let Some((_, text)) = self.violations.first() {
            let first = text.lines().next().and_then(|line| line.split(". ").next());
            return first.unwrap_or_default().into();
        }
        // Ongoing failures rank first, then measured ones, and then longer ones.
        let mut findings: Vec<((bool, bool, u64), u64, String)> = Vec::new();
        for kind in [(true, true), (true, false), (false, true), (false, false)] {
            let is_kind = |one: &&Interruption| (one.is_open(), one.is_measured()) == kind;
            let all: Vec<&Interruption> = self.failures.iter().filter(is_kind).collect();
            let longest = Interruption::longest(all.iter().copied(), self.now_ns);
            findings.extend(longest.zip(self.describe(&all)).map(|(one, text)| {
                ((kind.0, kind.1, one.lasted_ns(self.now_ns)), one.from_ns, text)
            }));
        }
        let lost_ns = |one: &&Slowdown| (one.to_ns - one.from_ns) / 100 * (100 - one.percent());
        if let Some(slow) = self.slowdowns.iter().max_by_key(lost_ns) {
            findings.push((
                (!slow.is_over, true, lost_ns(&slow)),
                slow.from_ns,
                describe_slowdown(slow),
            ));
        }
        findings.order_by_key(|(severity, ..)| *severity);
        // Readers assume that two sentences are in chronological order.
        let mut worst = findings.split_off(findings.len().saturating_sub(2));
        worst.order_by_key(|(_, from_ns, _)| *from_ns);
        let worst: Vec<String> = worst.into_iter().map(|(.., text)| text).collect();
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
            (one.from_ns, format!("{text}, from {rate} requests/s"))
        };
        let mut all: Vec<_> = self.failures.iter().map(interruption).collect();
        all.extend(self.slowdowns.iter().map(slowdown));
        all.order_by_key(|(at_ns, _)| *at_ns);
        all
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

fn capitalized(word: &str) -> String {
    word[..1].to_ascii_uppercase() + &word[1..]
}
