//! Summarizes the outcomes of many replays, for both the page and the command line.

use serde::{Deserialize, Serialize};

use super::ReplayOutcome;

/// Outages that differ by less count as equal.
const EQUAL_NS: u64 = 5_000_000;

/// A summary of many replays. A replay in which a command was refused does not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplaySummary {
    /// The replays that count.
    pub counted: u32,
    /// The replays in which a command was refused.
    pub refused: u32,
    /// The replays in which some key could not be written for a time.
    pub with_outage: u32,
    /// The replays at whose end some key could still not be written. Their outages have no length.
    pub unrecovered: u32,
    /// The median length of the outages; `None` if half or more of the replays did not recover.
    pub median_ns: Option<u64>,
    /// The shortest outage; `None` if no replay recovered.
    pub shortest_ns: Option<u64>,
    /// The longest outage that ended; `None` if no replay recovered.
    pub longest_ns: Option<u64>,
    /// Whether all replays recovered after the same time.
    pub is_equal: bool,
    /// The replays that violated a property.
    pub violated: u32,
    /// The replays in which an operation failed, or ended with an unknown outcome.
    pub failed: u32,
}

/// A comparison of replays with and without a change, seed by seed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayComparison {
    /// The replays without the change.
    pub before: ReplaySummary,
    /// The replays with the change.
    pub after: ReplaySummary,
    /// How many recovered later with the change, or not at all.
    pub slower: u32,
    /// How many recovered earlier with the change.
    pub faster: u32,
}

impl ReplayOutcome {
    /// Whether keys could be written again later than in another replay, or not at all.
    #[must_use]
    pub(crate) fn is_slower_than(&self, other: &Self) -> bool {
        match (self.is_recovered, other.is_recovered) {
            (true, true) => self.outage_ns > other.outage_ns + EQUAL_NS,
            (false, true) => true,
            (_, false) => false,
        }
    }
}

fn count<'a>(
    outcomes: impl Iterator<Item = &'a ReplayOutcome>,
    is: impl Fn(&ReplayOutcome) -> bool,
) -> u32 {
    u32::try_from(outcomes.filter(|outcome| is(outcome)).count()).unwrap_or(u32::MAX)
}

impl ReplaySummary {
    /// Summarizes these outcomes.
    #[must_use]
    pub fn of<'a>(outcomes: impl Iterator<Item = &'a ReplayOutcome> + Clone) -> Self {
        let counted = outcomes.clone().filter(|outcome| !outcome.is_refused);
        let mut ended_ns: Vec<u64> =
            counted.clone().filter(|o| o.is_recovered).map(|o| o.outage_ns).collect();
        ended_ns.sort_unstable();
        let all = count(counted.clone(), |_| true);
        let (shortest_ns, longest_ns) = (ended_ns.first().copied(), ended_ns.last().copied());
        let unrecovered = count(counted.clone(), |outcome| !outcome.is_recovered);
        let is_close = shortest_ns.zip(longest_ns).is_some_and(|(a, b)| b <= a + EQUAL_NS);
        Self {
            counted: all,
            refused: count(outcomes, |outcome| outcome.is_refused),
            with_outage: count(counted.clone(), |outcome| outcome.outage_ns > 0),
            unrecovered,
            median_ns: ended_ns.get(all as usize / 2).copied(),
            shortest_ns,
            longest_ns,
            is_equal: unrecovered == 0 && is_close,
            violated: count(counted.clone(), |outcome| outcome.violations > 0),
            failed: count(counted, |outcome| outcome.failed_operations > 0),
        }
    }

    /// How many of the replays recovered later than a given one, or not at all.
    #[must_use]
    pub fn slower_than(outcomes: &[ReplayOutcome], own: &ReplayOutcome) -> u32 {
        count(outcomes.iter(), |outcome| !outcome.is_refused && outcome.is_slower_than(own))
    }
}

impl ReplayComparison {
    /// Compares replays with others of the same seeds, in the same order.
    #[must_use]
    pub fn between(before: &[ReplayOutcome], after: &[ReplayOutcome]) -> Self {
        let pairs = before.iter().zip(after).filter(|(a, b)| !a.is_refused && !b.is_refused);
        let count = |is: &dyn Fn(&ReplayOutcome, &ReplayOutcome) -> bool| {
            u32::try_from(pairs.clone().filter(|(a, b)| is(a, b)).count()).unwrap_or(u32::MAX)
        };
        let refused = count_refused(before, after);
        Self {
            before: ReplaySummary { refused, ..ReplaySummary::of(pairs.clone().map(|(a, _)| a)) },
            after: ReplaySummary { refused, ..ReplaySummary::of(pairs.clone().map(|(_, b)| b)) },
            slower: count(&|before, after| after.is_slower_than(before)),
            faster: count(&|before, after| before.is_slower_than(after)),
        }
    }
}

/// The pairs that do not count.
fn count_refused(before: &[ReplayOutcome], after: &[ReplayOutcome]) -> u32 {
    let pairs = before.iter().zip(after);
    u32::try_from(pairs.filter(|(a, b)| a.is_refused || b.is_refused).count()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(outage_ms: u64, is_recovered: bool) -> ReplayOutcome {
        ReplayOutcome { outage_ns: outage_ms * 1_000_000, is_recovered, ..ReplayOutcome::default() }
    }

    #[test]
    fn an_outage_that_never_ends_has_no_length() {
        let outcomes = [after(5_000, false), after(900, true), after(1_100, true)];
        let summary = ReplaySummary::of(outcomes.iter());
        assert_eq!((summary.counted, summary.unrecovered), (3, 1));
        assert_eq!(summary.longest_ns, Some(1_100_000_000));
        assert_eq!(summary.median_ns, Some(1_100_000_000), "half of three are within the second");
        assert_eq!(ReplaySummary::slower_than(&outcomes, &outcomes[2]), 1);
        let never = [after(5_000, false), after(5_000, false)];
        let summary = ReplaySummary::of(never.iter());
        assert_eq!((summary.median_ns, summary.longest_ns, summary.is_equal), (None, None, false));
    }

    #[test]
    fn a_change_is_judged_seed_by_seed() {
        let before = [after(2_000, true), after(2_000, true), after(900, true)];
        let refused = ReplayOutcome { is_refused: true, ..after(0, true) };
        let compared =
            ReplayComparison::between(&before, &[after(9, true), after(4_000, false), refused]);
        assert_eq!((compared.faster, compared.slower), (1, 1));
        assert_eq!((compared.before.counted, compared.after.refused), (2, 1));
    }
}
