//! What the events of a run tell about its failures: the title of a report, what users felt, and what happened.

use super::timeline::Timeline;
use super::{ReportSection, steps};
use crate::checker::Violation;
use crate::cluster::{RunOptions as _, SimulatedCluster};
use crate::event::{Event, EventKind, PlacementStep};
use crate::history::INCIDENTS_MAX;
use crate::replay::SLOW_OPERATION_NS;
use crate::statements::keys_text;
use crate::time_text::{clock, span};
use crate::view::{IncidentView, Outage};

/// Most rows of a table about outages or faults.
const ROWS_MAX: usize = 12;

/// The outages that are no short pause of a split or a leader transfer, as seen at `now_ns`.
fn failures(mut outages: Vec<Outage>, now_ns: u64) -> Vec<Outage> {
    outages.retain(|outage| {
        // Nobody could write before the first leader was elected.
        outage.leader_before.is_some()
            && !outage.is_handover(now_ns)
            && !outage.is_ordered_election(now_ns)
    });
    outages
}

/// What a run tells about its failures.
#[derive(Default)]
pub(super) struct Facts {
    has_keys: bool,
    pub(super) now_ns: u64,
    /// The outages that are no short pause of a split or a leader transfer.
    pub(super) outages: Vec<Outage>,
    pub(super) faults: Vec<IncidentView>,
    /// Splits, moves and ordered elections since the first fault, and the first false election, each with its time.
    work: Vec<(u64, String)>,
    /// The names of the violated properties, and what is wrong.
    violations: Vec<(u64, String)>,
    /// `None` if the results of clients were not recorded.
    failed_operations: Option<u64>,
    longest_wait_ns: u64,
    /// See [`ElectionSettings::lease_ns`](crate::cluster::ElectionSettings::lease_ns).
    lease_ns: Option<u64>,
    /// Why an outage still lasts.
    obstacle: Option<String>,
}

impl Facts {
    pub(super) fn of_recording(now_ns: u64, outages: &[Outage], faults: &[IncidentView]) -> Self {
        let outages = failures(outages.to_vec(), now_ns);
        Self { now_ns, outages, faults: faults.to_vec(), ..Self::default() }
    }

    pub(super) fn of(run: &impl SimulatedCluster) -> Self {
        let (view, history) = (run.view_with(false), run.history());
        let faults = history.incidents(run.log().time());
        let known = Self::of_recording(view.time_ns, &history.availability.outages(), &faults);
        let mut violations = run.violations();
        // Two checkers can find the same.
        violations.dedup_by_key(|violation| (violation.id, violation.event.seq));
        let describe = |Violation { id, name, text, event, .. }| {
            // Other people's applications have properties without a name.
            let text =
                if id.is_empty() { text } else { format!("Violated: {name} ({id}). {text}") };
            (event.time.as_nanos(), text)
        };
        let since_ns = faults.first().map_or(0, |fault| fault.at_ns);
        let mut work = run.log().major_events_since(0);
        let is_false_election = |event: &Event| {
            Some(event.time) == history.availability.first_false_election()
                && matches!(event.kind, EventKind::RoleChanged { .. })
        };
        work.retain(|event| {
            event.time.as_nanos() >= since_ns && is_work(&event.kind) || is_false_election(event)
        });
        // Placement repeats an order until it is carried out.
        work.dedup_by(|next, event| next.kind == event.kind && event.kind.node().is_none());
        let is_out =
            |shard| known.outages.iter().any(|o| o.to_ns.is_none() && o.shard == Some(shard));
        let why = view.whys.iter().find(|why| why.kind == "shard" && is_out(why.id));
        Self {
            has_keys: view.has_keys(),
            work: work
                .iter()
                .map(|Event { time, kind, .. }| (time.as_nanos(), kind.to_string()))
                .collect(),
            violations: violations.into_iter().map(describe).collect(),
            failed_operations: Some(run.outcome_view().failed_operations),
            longest_wait_ns: run.longest_wait_ns(),
            lease_ns: run.options().elections().map(|settings| settings.lease_ns()),
            obstacle: why.map(|why| {
                let learners = view
                    .shards
                    .iter()
                    .filter(|shard| shard.id == why.id)
                    .flat_map(|shard| &shard.learners);
                let learners: String = learners
                    .map(|node| format!(" n{node} is still a learner, so it does not count."))
                    .collect();
                format!("{} {}{learners}", why.question, why.answer)
            }),
            ..known
        }
    }

    /// How long an outage lasted, or has lasted so far.
    fn length_ns(&self, outage: &Outage) -> u64 {
        outage.to_ns.unwrap_or(self.now_ns) - outage.from_ns
    }

    /// Who could not write: `Keys 1 to 100`, or `Nobody`.
    fn who(&self, outage: &Outage) -> String {
        match self.has_keys {
            true => format!("{} could not be written", keys_text(&[(outage.first, outage.last)])),
            false => "Nobody could write".into(),
        }
    }

    pub(super) fn title(&self) -> String {
        if let Some((_, text)) = self.violations.first() {
            let first = text.lines().next().and_then(|line| line.split(". ").next());
            return first.unwrap_or_default().into();
        }
        let others = |named: &Outage| {
            let has_all =
                self.outages.iter().all(|o| named.has_key(o.first) && named.has_key(o.last));
            if has_all { "" } else { ", and other keys had an outage too" }
        };
        if let Some(open) = self.outages.iter().find(|outage| outage.to_ns.is_none()) {
            return format!("{} from {} on{}", self.who(open), clock(open.from_ns), others(open));
        }
        let longest = self.outages.iter().max_by_key(|outage| self.length_ns(outage));
        match longest {
            Some(outage) => format!(
                "{} for {}{}",
                self.who(outage),
                span(self.length_ns(outage)),
                others(outage)
            ),
            None => match self.failed_operations.unwrap_or(0) {
                0 if self.longest_wait_ns >= SLOW_OPERATION_NS => {
                    format!("A client waited for {}", span(self.longest_wait_ns))
                }
                0 => "Nothing went wrong".into(),
                1 => "One operation failed".into(),
                failed => format!("{failed} operations failed"),
            },
        }
    }

    /// What users felt.
    pub(super) fn impact(&self) -> ReportSection {
        let mut rows: Vec<(u64, u64, Vec<&Outage>)> = Vec::new();
        for outage in &self.outages {
            match rows.iter_mut().find(|row| (row.0, row.1) == (outage.first, outage.last)) {
                Some(row) => row.2.push(outage),
                None => rows.push((outage.first, outage.last, vec![outage])),
            }
        }
        let total = |outages: &[&Outage]| outages.iter().map(|o| self.length_ns(o)).sum::<u64>();
        rows.sort_by_key(|(first, _, outages)| (u64::MAX - total(outages), *first));
        let row = |(first, last, outages): &(u64, u64, Vec<&Outage>)| {
            let longest = outages.iter().map(|o| self.length_ns(o)).max().unwrap_or_default();
            let lasts = outages.iter().any(|outage| outage.to_ns.is_none());
            let keys =
                if self.has_keys { format!("{first} to {last}") } else { "all clients".into() };
            let so_far = if lasts { ", and it goes on" } else { "" };
            vec![keys, outages.len().to_string(), span(longest), span(total(outages)) + so_far]
        };
        let mut table =
            vec![["keys", "outages", "longest", "not writable for"].map(Into::into).into()];
        table.extend(rows.iter().take(ROWS_MAX).map(row));
        if table.len() == 1 {
            table.clear();
        }
        let goes_on = self.outages.iter().any(|outage| outage.to_ns.is_none());
        let failed = match self.failed_operations {
            None => "What clients got was not recorded.".into(),
            Some(0) if goes_on => "No operation of a client has failed so far: they try again until they get an answer.".into(),
            Some(0) => {
                "No operation of a client failed.".into()
            }
            Some(1) => "One operation failed, or its outcome is unknown to its client.".into(),
            Some(n) => format!("{n} operations failed, or their outcome is unknown to their clients."),
        };
        let violations = self.violations.iter().take(3).map(|(_, text)| format!("{text}."));
        let waited = (self.longest_wait_ns > 0)
            .then(|| format!("The longest wait of a client was {}.", span(self.longest_wait_ns)));
        let covered = format!("This report covers the run up to {}.", clock(self.now_ns));
        let text = violations.chain([failed]).chain(waited).chain([covered]).collect();
        let heading = "What users felt".into();
        ReportSection { heading, text, table, ..ReportSection::default() }
    }

    /// Faults, outages and violations in the order of time, and a picture of them.
    pub(super) fn events(&self) -> Option<ReportSection> {
        let mut events: Vec<(u64, String)> = Vec::new();
        for fault in &self.faults {
            let ended = fault.ended_ns.map(|ns| format!(", until {}", clock(ns)));
            events.push((fault.at_ns, fault.what.clone() + &ended.unwrap_or_default()));
        }
        for outage in &self.outages {
            events.push((outage.from_ns, self.who(outage) + &self.end_of(outage)));
        }
        events.extend(self.violations.clone());
        events.extend(self.work.clone());
        // What happened at the same time stays in this order: a fault comes before its effect.
        events.sort_by_key(|(at_ns, _)| *at_ns);
        // Of many events, those up to the violation or the longest outage matter most.
        let longest = self.outages.iter().max_by_key(|outage| self.length_ns(outage));
        let worst_ns =
            self.violations.first().map(|(at_ns, _)| *at_ns).or(longest.map(|o| o.from_ns));
        let earlier =
            events.partition_point(|(at_ns, _)| Some(*at_ns) <= worst_ns).saturating_sub(ROWS_MAX);
        let row = |(at_ns, text): &(u64, String)| vec![clock(*at_ns), text.clone()];
        let mut table = vec![vec!["at".to_owned(), "what happened".to_owned()]];
        table.extend(events.iter().skip(earlier).take(ROWS_MAX).map(row));
        let mut text = longest
            .map_or_else(Vec::new, |outage| steps::describe(outage, &self.faults, self.lease_ns));
        text.extend(self.obstacle.clone());
        if events.len() > ROWS_MAX || self.faults.len() == INCIDENTS_MAX {
            text.push(format!(
                "The table has room for {ROWS_MAX} events. The tab \"Events\" has more."
            ));
        }
        let timeline = Timeline::new(&self.outages, &self.faults, self.now_ns, self.has_keys);
        (!events.is_empty()).then(|| ReportSection {
            heading: "What happened".into(),
            text,
            table,
            picture: timeline.to_svg(),
            sketch: timeline.to_text(),
            ..ReportSection::default()
        })
    }

    fn end_of(&self, outage: &Outage) -> String {
        let Some(to_ns) = outage.to_ns else { return " any more".into() };
        let why = outage.deposed_by.map_or(String::new(), |node| {
            format!(
                ": n{node} had asked for votes in a higher term, so the leader had to step down"
            )
        });
        let leader = match (outage.leader_before, outage.leader_after) {
            (before, Some(after)) if before != Some(after) => format!(", then n{after} led"),
            (_, Some(after)) => format!(", then n{after} led again"),
            _ => String::new(),
        };
        format!(" for {}{leader}{why}", span(to_ns - outage.from_ns))
    }
}

/// Whether an event is a step of an operator or of placement that can matter to an outage.
fn is_work(event: &EventKind) -> bool {
    matches!(
        event,
        EventKind::SplitProposed { .. }
            | EventKind::ElectionForced { .. }
            | EventKind::PlacementStep {
                step: PlacementStep::AddLearner { .. }
                    | PlacementStep::Promote { .. }
                    | PlacementStep::RollBack { .. },
                ..
            }
    )
}
