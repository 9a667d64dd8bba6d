//! Compares two runs: the outcome of each, and their events from the first difference on.
//!
//! Only major events count. Two events match if they have the same name, node and shard; they may
//! happen at different times.

use serde::{Deserialize, Serialize};

use crate::cluster::SimulatedCluster;
use crate::error::Error;
use crate::event::Event;
use crate::moment::RunOutcome;
use crate::statements::joined;
use crate::view::{EventView, Interruption, OutcomeView};

/// The data of a run that a comparison needs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RunSummary {
    /// The major events, oldest first.
    pub events: Vec<EventView>,
    /// The outcome.
    pub outcome: RunOutcome,
    /// The outcome, with its impact on clients.
    #[serde(default)]
    pub result: OutcomeView,
    /// Start and end of each period in which some key was unavailable for writes.
    pub gaps: Vec<(u64, u64)>,
    /// First and last key of each outage, and how long it lasted.
    #[serde(default)]
    pub outages: Vec<(u64, u64, u64)>,
    /// When the run ended.
    pub end_ns: u64,
}

impl RunSummary {
    /// The summary of a run so far.
    #[must_use]
    pub fn of(run: &impl SimulatedCluster) -> Self {
        let end_ns = run.log().time().as_nanos();
        let interruptions = run.interruptions();
        Self {
            events: run.log().major_events_since(0).iter().map(comparable).collect(),
            outcome: run.outcome(),
            result: run.outcome_view(),
            gaps: gaps(&interruptions, end_ns),
            outages: outages(&interruptions, end_ns),
            end_ns,
        }
    }

    /// The summary as text, on one line.
    #[must_use]
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("plain data without maps always has a JSON form")
    }

    /// Reads the text of [`to_text`](Self::to_text).
    ///
    /// # Errors
    /// [`Error::Recording`] says where the text is damaged.
    pub fn from_text(text: &str) -> Result<Self, Error> {
        serde_json::from_str(text).map_err(|e| Error::Recording(e.to_string()))
    }
}

/// An event without counters such as terms, so that it reads the same in two runs.
pub(crate) fn comparable(event: &Event) -> EventView {
    EventView { text: format!("{:#}", event.kind), ..event.into() }
}

/// The differences between two runs. In each pair, the first run comes first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Difference {
    /// The events of both runs, from the first difference on.
    pub rows: Vec<ComparedEvent>,
    /// The outcomes.
    pub outcomes: [RunOutcome; 2],
    /// Start and end of each period in which some key was unavailable for writes.
    pub gaps: [Vec<(u64, u64)>; 2],
    /// When the runs ended.
    pub ends_ns: [u64; 2],
}

/// Two runs side by side: the impact of each, and their differences.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Comparison {
    /// The impact on clients in each run.
    pub results: [OutcomeView; 2],
    /// The key ranges that had a write outage in at least one of the runs.
    pub ranges: Vec<RangeComparison>,
    /// The differences.
    #[serde(flatten)]
    pub difference: Difference,
}

impl Comparison {
    /// Compares two runs.
    #[must_use]
    pub fn between(first: &RunSummary, second: &RunSummary) -> Self {
        let difference = Difference::between(first, second);
        let ranges = compare_ranges([&first.outages, &second.outages]);
        Self { results: [first.result, second.result], ranges, difference }
    }
}

/// The write outages of one key range in two runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct RangeComparison {
    /// First key.
    pub first: u64,
    /// Last key, inclusive.
    pub last: u64,
    /// The total duration of its outages in each run.
    pub unwritable_ns: [u64; 2],
}

/// First and last key of each failure up to `end_ns`, and how long it lasted. An inferred one counts only if no outage
/// overlaps it.
pub(crate) fn outages(all: &[Interruption], end_ns: u64) -> Vec<(u64, u64, u64)> {
    let is_hidden = |one: &Interruption| {
        let during =
            |other: &Interruption| other.overlap_ns(one.from_ns, one.to_ns.unwrap_or(end_ns));
        let mut measured = all.iter().filter(|other| other.is_measured());
        measured.any(|other| other.touches(one.first, one.last) && during(other) > 0)
    };
    let counted = all.iter().filter(|one| one.is_measured() || one.is_failure() && !is_hidden(one));
    counted.map(|one| (one.first, one.last, one.lasted_ns(end_ns))).collect()
}

/// Adds up the outages of each key, and joins neighbours with the same sums.
fn compare_ranges(outages: [&[(u64, u64, u64)]; 2]) -> Vec<RangeComparison> {
    let all = outages.into_iter().flatten();
    let mut bounds: Vec<u64> = all.flat_map(|(first, last, _)| [*first, last + 1]).collect();
    bounds.sort_unstable();
    bounds.dedup();
    let mut ranges: Vec<RangeComparison> = Vec::new();
    for pair in bounds.windows(2) {
        let (first, last) = (pair[0], pair[1] - 1);
        let unwritable_ns = outages.map(|outages| {
            let of_range = outages.iter().filter(|(from, to, _)| *from <= first && last <= *to);
            of_range.map(|(.., ns)| ns).sum::<u64>()
        });
        match ranges.last_mut() {
            Some(before) if before.last + 1 == first && before.unwritable_ns == unwritable_ns => {
                before.last = last;
            }
            _ if unwritable_ns == [0, 0] => {}
            _ => ranges.push(RangeComparison { first, last, unwritable_ns }),
        }
    }
    ranges
}

/// An event that happened in both runs, or in one of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ComparedEvent {
    /// When it happened in each run.
    pub at_ns: [Option<u64>; 2],
    /// Its text in each run.
    pub texts: [String; 2],
    /// The shard that it is about.
    pub shard: Option<u64>,
}

fn is_match(a: &EventView, b: &EventView) -> bool {
    (&a.name, a.node, a.shard) == (&b.name, b.node, b.shard)
}

impl Difference {
    /// Compares two runs.
    #[must_use]
    pub fn between(first: &RunSummary, second: &RunSummary) -> Self {
        // A long run keeps only its latest events. The comparison starts where both runs have
        // events.
        let from = first.events.first().zip(second.events.first());
        let from = from.map_or(0, |(first, second)| first.time_ns.max(second.time_ns));
        let since = |summary: &RunSummary| {
            let before = summary.events.partition_point(|event| event.time_ns < from);
            summary.events[before..].to_vec()
        };
        let (a, b) = (since(first), since(second));
        let is_equal =
            |(a, b): &(&EventView, &EventView)| (a.time_ns, &a.text) == (b.time_ns, &b.text);
        let equal = a.iter().zip(&b).take_while(is_equal).count();
        Self {
            rows: align(&a[equal..], &b[equal..]),
            outcomes: [first.outcome, second.outcome],
            gaps: [first.gaps.clone(), second.gaps.clone()],
            ends_ns: [first.end_ns, second.end_ns],
        }
    }
}

/// Start and end of each period up to `end_ns` in which some key was unavailable for writes.
pub(crate) fn gaps(all: &[Interruption], end_ns: u64) -> Vec<(u64, u64)> {
    let period = |one: &Interruption| (one.from_ns, one.from_ns + one.lasted_ns(end_ns));
    joined(all.iter().map(period).collect())
}

/// Pairs as many matching events as possible without changing the order of either run: the longest
/// common subsequence.
fn align(a: &[EventView], b: &[EventView]) -> Vec<ComparedEvent> {
    // How many pairs are possible from each position on.
    let mut pairs = vec![vec![0_u32; b.len() + 1]; a.len() + 1];
    for (i, one) in a.iter().enumerate().rev() {
        for (j, other) in b.iter().enumerate().rev() {
            let unpaired = pairs[i + 1][j].max(pairs[i][j + 1]);
            let paired = if is_match(one, other) { pairs[i + 1][j + 1] + 1 } else { 0 };
            pairs[i][j] = unpaired.max(paired);
        }
    }
    let (mut i, mut j, mut rows) = (0, 0, Vec::new());
    while i < a.len() || j < b.len() {
        let (one, other) = (a.get(i), b.get(j));
        let is_pair = one.zip(other).is_some_and(|(one, other)| {
            is_match(one, other) && pairs[i][j] == pairs[i + 1][j + 1] + 1
        });
        let takes_first =
            is_pair || other.is_none() || (one.is_some() && pairs[i + 1][j] >= pairs[i][j + 1]);
        let one = one.filter(|_| takes_first);
        let other = other.filter(|_| is_pair || !takes_first);
        let text = |event: Option<&EventView>| event.map_or_else(String::new, |e| e.text.clone());
        rows.push(ComparedEvent {
            at_ns: [one.map(|e| e.time_ns), other.map(|e| e.time_ns)],
            texts: [text(one), text(other)],
            shard: one.or(other).and_then(|e| e.shard),
        });
        i += usize::from(one.is_some());
        j += usize::from(other.is_some());
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A run with these events, each written as `name@ms`.
    fn summary(events: &[&str]) -> RunSummary {
        let event = |(i, text): (usize, &&str)| {
            let (name, ms) = text.split_once('@').expect("name@ms");
            let time_ns = ms.parse::<u64>().expect("a number") * 1_000_000;
            let (name, text, seq) = (name.to_owned(), (*text).to_owned(), i as u64 + 1);
            EventView { seq, time_ns, name, text, major: true, node: None, shard: None }
        };
        RunSummary {
            events: events.iter().enumerate().map(event).collect(),
            ..RunSummary::default()
        }
    }

    fn rows(a: &[&str], b: &[&str]) -> Vec<[Option<u64>; 2]> {
        let rows = Difference::between(&summary(a), &summary(b)).rows;
        rows.into_iter().map(|row| row.at_ns.map(|at| at.map(|ns| ns / 1_000_000))).collect()
    }

    #[test]
    fn outages_are_compared_by_range_of_keys() {
        let ranges = compare_ranges([&[(1, 200, 5)], &[(1, 100, 2), (1, 100, 1), (151, 200, 4)]]);
        let ranges: Vec<_> = ranges.iter().map(|r| (r.first, r.last, r.unwritable_ns)).collect();
        assert_eq!(ranges, [(1, 100, [5, 3]), (101, 150, [5, 0]), (151, 200, [5, 4])]);
    }

    #[test]
    fn equal_runs_have_no_difference() {
        assert!(rows(&["split@1", "leads@2"], &["split@1", "leads@2"]).is_empty());
    }

    #[test]
    fn late_events_are_paired_and_missing_ones_stand_alone() {
        let one = ["split@1", "crash@2", "leads@9", "start@12"];
        let other = ["split@1", "leads@5", "start@12", "heal@20"];
        let expected =
            [[Some(2), None], [Some(9), Some(5)], [Some(12), Some(12)], [None, Some(20)]];
        assert_eq!(rows(&one, &other), expected);
    }

    #[test]
    fn the_rest_of_a_longer_run_stands_alone() {
        assert_eq!(rows(&["a@1"], &["a@1", "b@2"]), [[None, Some(2)]]);
        assert_eq!(rows(&["a@1", "b@2"], &[]), [[Some(1), None], [Some(2), None]]);
    }
}
