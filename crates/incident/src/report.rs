//! Writes an analysis as a report, and as text for a terminal. Violations and errors come first, then outages, then all
//! observations.

use std::fmt::Write as _;
use std::mem::discriminant;

use shardscope_engine::report::{Report, ReportSection};
use shardscope_runtime::time_text::span;

use crate::analysis::Analysis;
use crate::observe::{Observation, Seen};
use crate::outages::WriteOutage;
use crate::sources::with_names;
use crate::text::{capitalized, counted, date, list};
use crate::timeline::{MS, NOTABLE_NS};
use crate::wording::{describe_members, meaning};

/// This many or more outages or observations of the same kind share a row.
const REPEATS_MIN: usize = 4;
/// A first election that takes longer is an outage.
const START_MAX_NS: u64 = 30_000 * MS;

/// A time, and the lines that describe it.
type Row = (u64, Vec<String>);

impl Analysis {
    /// The outages, except for a normal cluster start.
    pub(crate) fn notable_outages(&self) -> impl Iterator<Item = &WriteOutage> + Clone {
        // The recordings begin during an outage, if a node had led before.
        let first_leader =
            self.observations.iter().find(|one| matches!(one.seen, Seen::Leads { .. }));
        self.outages.iter().filter(move |outage| {
            let is_late = |to: u64| {
                to > START_MAX_NS
                    || first_leader.is_some_and(|first| {
                        to > first.period.from + self.patience_ns + 4 * NOTABLE_NS
                    })
            };
            outage.leader_before.is_some() || outage.period.to.is_none_or(is_late)
        })
    }

    /// The first violation, or else the first error.
    pub(crate) fn first_alarm(&self) -> Option<&Observation> {
        self.observations
            .iter()
            .filter(|one| one.seen.is_alarm())
            .min_by_key(|one| !one.seen.is_violation())
    }

    /// The most important findings.
    fn title(&self) -> String {
        let alarm = self.first_alarm();
        let outages = self.notable_outages();
        let outage =
            outages.clone().max_by_key(|one| one.period.length(self.length_ns)).map(|longest| {
                match outages.count() {
                    1 => capitalized(&self.describe_outage(longest)),
                    count => format!(
                        "{count} outages; the longest lasted {}",
                        span(longest.period.length(self.length_ns))
                    ),
                }
            });
        let alarm = alarm.map(|one| {
            if one.seen.is_violation() {
                format!("Violation: {}", meaning(one))
            } else {
                self.evidence(one)
            }
        });
        let nothing = alarm.is_none().then(|| "No outage was found in the recorded time".into());
        let findings = [alarm, self.describe_removals(self.length_ns), outage.or(nothing)];
        findings.into_iter().flatten().collect::<Vec<_>>().join(". ")
    }

    /// Which nodes were recorded, and when.
    fn scope(&self) -> String {
        let recorded: Vec<_> =
            self.nodes.iter().filter(|node| node.is_recorded).map(|node| node.number).collect();
        let group =
            self.group.as_ref().map_or(String::new(), |name| format!(" in the group {name}"));
        let (first, last) =
            (date(self.start_ns), date(self.start_ns.saturating_add(self.length_ns)));
        let last = if last == first { String::new() } else { last + " " };
        let (from, to) = (self.time_of_day(0), self.time_of_day(self.length_ns));
        format!(
            "This covers the recordings of {}{group}, from {first} {from} to {last}{to} UTC ({}).",
            list(&recorded),
            span(self.length_ns)
        )
    }

    /// Returns one row per observation. Repeated observations share a row.
    fn rows(&self, is_wanted: fn(&Seen) -> bool) -> Vec<Row> {
        let is_alike = |one: &Observation, other: &Observation| {
            let is_same =
                (one.node, discriminant(&one.seen)) == (other.node, discriminant(&other.seen));
            is_same && meaning(one) == meaning(other) && !matches!(one.seen, Seen::Leads { .. })
        };
        let mut groups: Vec<Vec<&Observation>> = Vec::new();
        for one in self.observations.iter().filter(|one| is_wanted(&one.seen)) {
            match groups.iter_mut().find(|group| is_alike(group[0], one)) {
                Some(group) => group.push(one),
                None => groups.push(vec![one]),
            }
        }
        let outages =
            self.outages.iter().flat_map(|outage| outage.explanation.cause.observations());
        let causes: Vec<&Observation> = outages.map(|at| &self.observations[*at]).collect();
        let row = |one: &Observation| {
            let kind = if one.seen.is_violation() { "Violation: " } else { "" };
            (one.period.from, vec![format!("{kind}{}", self.evidence(one))])
        };
        let mut rows: Vec<Row> = Vec::new();
        for group in groups {
            if group.len() < REPEATS_MIN {
                rows.extend(group.into_iter().map(row));
                continue;
            }
            // The evidence for an outage is always shown.
            rows.extend(group[1..].iter().filter(|one| causes.contains(one)).map(|one| row(one)));
            let (at, mut lines) = row(group[0]);
            let longest =
                group.iter().map(|one| one.period.length(self.length_ns)).max().unwrap_or(0);
            let length =
                if longest > 0 { format!(", of up to {}", span(longest)) } else { String::new() };
            let last = self.time_of_day(group[group.len() - 1].period.from);
            lines.push(format!(
                "There were {} such events in all{length}. The last one was at {last}.",
                group.len()
            ));
            rows.push((at, lines));
        }
        rows.sort_by_key(|(at, _)| *at);
        rows
    }

    fn outage_rows(&self) -> Vec<Row> {
        let outages: Vec<&WriteOutage> = self.notable_outages().collect();
        let row = |text: String, outage: &WriteOutage| {
            let lines = [
                Some(text + "."),
                Some(format!("Likely cause: {}.", self.describe_cause(outage))),
                self.describe_prolongation(outage),
                (!outage.former_leaders.is_empty()).then(|| {
                    format!(
                        "Meanwhile, {} applied writes that dated from an earlier term as leader.",
                        list(&outage.former_leaders)
                    )
                }),
            ];
            (outage.period.from, lines.into_iter().flatten().collect())
        };
        let rows = |same: &[&WriteOutage]| -> Vec<Row> {
            if same.len() < REPEATS_MIN {
                return same
                    .iter()
                    .map(|one| row(capitalized(&self.describe_outage(one)), one))
                    .collect();
            }
            let lengths = same.iter().map(|one| one.period.length(self.length_ns));
            let (longest, total) = (span(lengths.clone().max().unwrap_or(0)), span(lengths.sum()));
            let until =
                same[same.len() - 1].period.to.map_or("the end".into(), |to| self.time_of_day(to));
            vec![row(
                format!(
                    "{} outages until {until}, {total} in total. The longest lasted {longest}",
                    same.len()
                ),
                same[0],
            )]
        };
        let is_alike = |a: &&WriteOutage, b: &&WriteOutage| {
            (self.describe_cause(a), &a.explanation.prolonged_by, a.leader_before)
                == (self.describe_cause(b), &b.explanation.prolonged_by, b.leader_before)
        };
        outages.chunk_by(is_alike).flat_map(rows).collect()
    }

    fn event_rows(&self) -> Vec<Row> {
        let members = self
            .memberships
            .iter()
            .filter(|members| members.at <= self.length_ns)
            .map(|members| (members.at, vec![describe_members(members)]));
        let mut rows: Vec<Row> = members.chain(self.rows(|seen| !seen.is_alarm())).collect();
        rows.sort_by_key(|(at, _)| *at);
        rows
    }

    /// The parts that have rows, each with its heading.
    fn parts(&self) -> impl Iterator<Item = (&'static str, Vec<Row>)> {
        let parts = [
            ("Violations and errors", self.rows(Seen::is_alarm)),
            ("Outages", self.outage_rows()),
            ("What the records show", self.event_rows()),
        ];
        parts.into_iter().filter(|(_, rows)| !rows.is_empty())
    }

    /// What was looked for, and what the recordings lack.
    fn checked(&self) -> Vec<String> {
        let idle = match self.patience_ns > NOTABLE_NS {
            true => format!(" ({} if no entries were waiting)", span(self.patience_ns)),
            false => String::new(),
        };
        let start = self
            .outages
            .first()
            .filter(|first| self.notable_outages().next() != Some(first))
            .and_then(|first| first.period.to);
        let start = start.filter(|to| *to > NOTABLE_NS).map_or(String::new(), |to| {
            format!(" The first write could complete at {}.", self.time_of_day(to))
        });
        let restarts = match self.checks.restarts {
            0 => String::new(),
            count => format!(
                "the log and the vote after {}, and ",
                counted(count, "restart", "restarts")
            ),
        };
        let mut lines = vec![
            format!(
                "Outages of more than {}{idle}, and silent processes, stuck stores and unanswered requests.{start}",
                span(NOTABLE_NS)
            ),
            format!(
                "Safety: {restarts}the terms of applied entries, in {} between nodes.",
                counted(self.checks.entries, "comparison", "comparisons")
            ),
            "Not checked: reads, the contents of entries, and requests that never reached raft."
                .into(),
        ];
        let shortened =
            self.nodes.iter().filter(|node| node.id.chars().count() > node.name.chars().count());
        lines.extend(shortened.map(|node| {
            format!("Note: {} is the node {}.", node.name, crate::sources::printable(&node.id))
        }));
        lines.extend(self.notes.iter().map(|note| format!("Note: {note}.")));
        lines
    }

    /// The analysis for a terminal.
    #[must_use]
    pub fn to_text(&self) -> String {
        with_names(&self.nodes, || {
            let mut text = self.scope() + "\n";
            let mut add = |line: std::fmt::Arguments<'_>| {
                writeln!(text, "{line}").expect("a string takes everything");
            };
            let is_calm = self.notable_outages().next().is_none() && self.first_alarm().is_none();
            if is_calm || !self.removed_at(self.length_ns).is_empty() {
                add(format_args!("\n{}.", self.title()));
            }
            for (heading, rows) in self.parts() {
                add(format_args!("\n{heading}"));
                for (at, lines) in rows {
                    for (i, line) in lines.iter().enumerate() {
                        add(format_args!(
                            "  {:12}  {line}",
                            if i == 0 { self.time_of_day(at) } else { String::new() }
                        ));
                    }
                }
            }
            add(format_args!("\nWhat was checked"));
            self.checked().iter().for_each(|line| add(format_args!("  {line}")));
            text
        })
    }

    /// The analysis as a report. It ends with `test`.
    pub(crate) fn to_report(&self, test: Option<ReportSection>) -> Report {
        let section = |(heading, rows): (&str, Vec<Row>)| {
            let sentences = |lines: Vec<String>| match &lines[..] {
                [first, rest @ ..] if !rest.is_empty() && !first.ends_with('.') => {
                    format!("{first}. {}", rest.join(" "))
                }
                _ => lines.join(" "),
            };
            let rows =
                rows.into_iter().map(|(at, lines)| vec![self.time_of_day(at), sentences(lines)]);
            let table =
                std::iter::once(vec!["UTC".into(), "what happened".into()]).chain(rows).collect();
            ReportSection { heading: heading.into(), table, ..ReportSection::default() }
        };
        let checked = ReportSection {
            heading: "What was checked".into(),
            text: [vec![self.scope()], self.checked()].concat(),
            ..ReportSection::default()
        };
        let sections = self.parts().map(section).chain([checked]).chain(test).collect();
        Report { title: format!("{}: {}", date(self.start_ns), self.title()), sections }
    }
}
