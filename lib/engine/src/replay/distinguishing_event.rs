//! Finds the event that best tells two groups of replays apart, such as those with a long outage
//! and the others.

use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use super::ReplayOutcome;

/// Of the events that distinguish at least 90 % as well as the best one, the earliest is chosen: it
/// is closer to the cause.
const NEARLY_BEST: (u64, u64) = (9, 10);
/// The shares of the two groups must differ by at least this many percentage points.
const DIFFERENCE_MIN_PERCENT: u64 = 40;

/// An event that happens in most replays of one group and in few of the other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct DistinguishingEvent {
    /// The event's text.
    pub text: String,
    /// How often it must happen in one replay to count: 2 means that it happens again.
    pub times: u32,
    /// In how many replays of the first group it happens, and how many replays that group has.
    pub matching: (u32, u32),
    /// The same for the other group.
    pub others: (u32, u32),
}

/// How often one event happened in all replays.
#[derive(Default)]
struct Count {
    matching: u32,
    others: u32,
    /// The sum of its times, for the mean.
    time_ns: u128,
}

impl DistinguishingEvent {
    /// Finds the event that distinguishes the replays for which `matches` is true. `None` if no
    /// event does.
    #[must_use]
    pub fn find(
        outcomes: &[ReplayOutcome],
        matches: impl Fn(&ReplayOutcome) -> bool,
    ) -> Option<Self> {
        let counted = || outcomes.iter().filter(|outcome| !outcome.is_refused);
        let size = |group: bool| counted().filter(|outcome| matches(outcome) == group).count();
        let (matching, others) =
            (u32::try_from(size(true)).ok()?, u32::try_from(size(false)).ok()?);
        if matching == 0 || others == 0 {
            return None;
        }
        let mut counts: LiteMap<(&str, u32), Count> = LiteMap::new();
        for outcome in counted() {
            let is_match = matches(outcome);
            let mut times: LiteMap<&str, u32> = LiteMap::new();
            for event in &outcome.events {
                let times = times.entry(&event.text).or_default();
                *times += 1;
                let count = counts.entry((&event.text, *times)).or_default();
                count.matching += u32::from(is_match);
                count.others += u32::from(!is_match);
                count.time_ns += u128::from(event.time_ns);
            }
        }
        // The difference of the two shares, times the sizes of both groups.
        let difference = |count: &Count| {
            let (a, b) = (u64::from(count.matching), u64::from(count.others));
            (a * u64::from(others)).abs_diff(b * u64::from(matching))
        };
        let whole = u64::from(matching) * u64::from(others);
        let is_enough = |best: &u64| best * 100 >= whole * DIFFERENCE_MIN_PERCENT;
        let best = counts.values().map(difference).max().filter(is_enough)?;
        let mean_ns = |count: &Count| count.time_ns / u128::from(count.matching + count.others);
        let good = counts
            .iter()
            .filter(|(_, count)| difference(count) * NEARLY_BEST.1 >= best * NEARLY_BEST.0);
        let ((text, times), count) = good.min_by_key(|(_, count)| mean_ns(count))?;
        Some(Self {
            text: (*text).to_owned(),
            times: *times,
            matching: (count.matching, matching),
            others: (count.others, others),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::ReplayEvent;
    use super::*;

    fn is_bad(outcome: &ReplayOutcome) -> bool {
        outcome.violations > 0
    }

    fn good(events: &[&str]) -> ReplayOutcome {
        let event = |(time_ns, text): (u64, &&str)| ReplayEvent { time_ns, text: (*text).into() };
        let happened = (1..).zip(events).map(event).collect();
        ReplayOutcome { events: happened, ..ReplayOutcome::default() }
    }

    fn bad(events: &[&str]) -> ReplayOutcome {
        ReplayOutcome { violations: 1, ..good(events) }
    }

    /// Given a coin that decides the outcome, events that follow from it and unrelated ones, then
    /// the coin is found.
    #[test]
    fn the_deciding_event_is_found() {
        let heads = ["starts", "noise", "the coin shows heads", "n3 campaigns", "n3 leads"];
        let tails = ["starts", "the coin shows tails", "noise", "n2 leads"];
        let mut outcomes = vec![bad(&heads); 9];
        outcomes.extend(vec![good(&tails); 40]);
        // One exception in each group.
        outcomes.extend([bad(&tails), good(&heads)]);
        let found = DistinguishingEvent::find(&outcomes, is_bad).expect("the groups differ");
        assert_eq!((found.text.as_str(), found.times), ("the coin shows tails", 1));
        assert_eq!((found.matching, found.others), ((1, 10), (40, 41)));
    }

    /// Given a campaign in every replay and a second one only in the bad replays, then the second
    /// one is found.
    #[test]
    fn a_repeated_event_is_told_from_a_single_one() {
        let twice = bad(&["n1 crashed", "n2 campaigns", "n2 campaigns", "n2 leads"]);
        let once = good(&["n1 crashed", "n2 campaigns", "n2 leads"]);
        let outcomes = [vec![twice; 5], vec![once; 50]].concat();
        let found = DistinguishingEvent::find(&outcomes, is_bad).expect("the groups differ");
        assert_eq!((found.text.as_str(), found.times), ("n2 campaigns", 2));
        assert_eq!((found.matching, found.others), ((5, 5), (0, 50)));
    }

    #[test]
    fn nothing_is_found_if_the_groups_do_not_differ() {
        let events = ["n1 crashed", "n2 leads"];
        assert_eq!(DistinguishingEvent::find(&[good(&events), bad(&events)], is_bad), None);
        assert_eq!(DistinguishingEvent::find(&[good(&events)], is_bad), None);
    }
}
