//! Finds out when an outcome was decided: at which moment do all replays from there on end the same
//! way?
//!
//! The search first samples moments over the whole run, then narrows down the *point of no return*,
//! and then refines the rest of the curve. It only holds data: [`DecisionSearch::next_requests`]
//! says which replays it needs next. The caller runs them and passes each outcome to
//! [`DecisionSearch::record`].

use serde::{Deserialize, Serialize};

use super::{ConfidenceInterval, Question, ReplayOutcome};
use shardscope_runtime::order::Order;

/// The number of replays from a moment that the search needs before it draws a conclusion.
const FIRST_SAMPLE: u32 = 8;
/// If this many replays in a row match, then at least 85 % of all possible ones do, with 95 %
/// confidence. The search treats that as all of them.
const SURE_SAMPLE: u32 = 20;
/// Replays of each moment at the end of the search.
const FULL_SAMPLE: u32 = 50;
/// Maximum number of replays in one search, which bounds how long users wait.
const REPLAYS_MAX: u32 = 1_500;
/// How many moments are sampled at first.
const FIRST_MOMENTS: u64 = 10;
/// The number of parts into which each step divides the interval that contains the point of no return.
const PARTS: u64 = 4;
/// How precisely the point of no return is located.
const PRECISION_NS: u64 = 10_000_000;
/// If the shares of two neighbours differ by more than this, in thousandths, a moment between them
/// is sampled as well, unless they are close together.
const STEEP_PERMILLE: u32 = 200;
const CLOSE_NS: u64 = 20_000_000;
/// If at least this share of the replays has an outcome, in thousandths, then chance did not decide it.
const MOST_PERMILLE: u32 = 800;

/// A search for the moment at which the answer to a question was decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecisionSearch {
    question: Question,
    /// When the answer became true in the original run. Every replay from there on matches.
    became_true_ns: u64,
    /// The last fault before that, and when it happened.
    #[serde(default)]
    fault: Option<(u64, String)>,
    points: Vec<DecisionPoint>,
}

/// The replays that start at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct DecisionPoint {
    /// The moment from which on random choices differ; `None` if they differ from the start.
    pub at_ns: Option<u64>,
    /// All replays.
    pub replays: u32,
    /// The replays that count. A replay in which a command was refused does not.
    pub counted: u32,
    /// How many of the counted replays have the outcome in question.
    pub matching: u32,
    /// Their share, as a confidence interval.
    pub confidence: ConfidenceInterval,
}

/// Replays that a [`DecisionSearch`] needs: `count` of them, each with its own salt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ReplayRequest {
    /// Where they start: see [`DecisionPoint::at_ns`].
    pub at_ns: Option<u64>,
    /// The first salt. The others follow it.
    pub first_seed_offset: u32,
    /// How many replays.
    pub count: u32,
}

impl DecisionPoint {
    fn new(at_ns: Option<u64>) -> Self {
        let confidence = ConfidenceInterval::of(0, 0);
        Self { at_ns, replays: 0, counted: 0, matching: 0, confidence }
    }

    fn all_match(&self) -> bool {
        self.matching == self.counted
    }

    /// The share that matches, in thousandths.
    fn share_permille(&self) -> u32 {
        self.matching * 1_000 / self.counted.max(1)
    }

    /// The replays that are missing from a sample of this size.
    fn missing(&self, sample: u32) -> Option<ReplayRequest> {
        let count = sample.checked_sub(self.replays).filter(|count| *count > 0)?;
        Some(ReplayRequest { at_ns: self.at_ns, first_seed_offset: self.replays + 1, count })
    }
}

impl DecisionSearch {
    /// Starts a search. `became_true_ns` is from [`Question::became_true_ns`].
    #[must_use]
    pub fn new(question: Question, became_true_ns: u64) -> Self {
        let even = (0..FIRST_MOMENTS).map(|part| Some(became_true_ns * part / FIRST_MOMENTS));
        let points = std::iter::once(None).chain(even).map(DecisionPoint::new).collect();
        Self { question, became_true_ns, fault: None, points }
    }

    /// The same search, which also knows the last fault before the answer became true.
    #[must_use]
    pub(crate) fn after_fault(self, fault: Option<(u64, String)>) -> Self {
        Self { fault, ..self }
    }

    /// The last fault before the answer became true, and when it happened.
    #[must_use]
    pub fn fault(&self) -> Option<&(u64, String)> {
        self.fault.as_ref()
    }

    /// Whether the commands decided the answer, rather than chance. Then most replays match, whichever moment they
    /// start from.
    #[must_use]
    pub fn is_decided_by_commands(&self) -> bool {
        let at_ns = self.point_of_no_return_ns();
        let is_before = |point: &&DecisionPoint| point.at_ns < at_ns;
        let before = || self.points.iter().filter(is_before);
        let counted: u32 = before().map(|point| point.counted).sum();
        let matching: u32 = before().map(|point| point.matching).sum();
        matching * 1_000 >= counted * MOST_PERMILLE
    }

    /// The moments sampled so far, earliest first.
    #[must_use]
    pub fn points(&self) -> &[DecisionPoint] {
        &self.points
    }

    /// Counts the outcome of a replay that started at `at_ns`.
    pub fn record(&mut self, at_ns: Option<u64>, outcome: &ReplayOutcome) {
        if let Some(point) = self.points.iter_mut().find(|point| point.at_ns == at_ns) {
            point.replays += 1;
            if !outcome.is_refused {
                point.counted += 1;
                point.matching += u32::from(self.question.is_true_of(outcome));
            }
            point.confidence = ConfidenceInterval::of(point.matching, point.counted);
        }
    }

    /// The earliest moment from which on all replays match, and the time of the moment before it.
    fn candidate(&self) -> (Option<&DecisionPoint>, u64) {
        let before = self.points.iter().rposition(|point| !point.all_match());
        let after = before.map_or(0, |before| before + 1);
        (self.points.get(after), before.and_then(|at| self.points[at].at_ns).unwrap_or(0))
    }

    /// The point of no return: from then on all replays match. `None` until it is located.
    #[must_use]
    pub fn point_of_no_return_ns(&self) -> Option<u64> {
        let (point, before) = self.candidate();
        let is_sure = |point: &DecisionPoint| {
            (point.counted >= SURE_SAMPLE).then_some(point.at_ns.unwrap_or(0))
        };
        let at_ns = point.map_or(Some(self.became_true_ns), is_sure)?;
        (at_ns - before <= PRECISION_NS).then_some(at_ns)
    }

    /// The replays that the search needs next; none once it is finished.
    pub fn next_requests(&mut self) -> Vec<ReplayRequest> {
        let replays: u32 = self.points.iter().map(|point| point.replays).sum();
        if replays >= REPLAYS_MAX {
            return Vec::new();
        }
        let first = self.missing(FIRST_SAMPLE);
        if !first.is_empty() {
            return first;
        }
        if self.point_of_no_return_ns().is_none() {
            let (point, before) = self.candidate();
            if let Some(missing) = point.and_then(|point| point.missing(SURE_SAMPLE)) {
                return vec![missing];
            }
            let after = point.map_or(Some(self.became_true_ns), |point| point.at_ns);
            if let Some(after) = after.filter(|after| *after > before + PRECISION_NS) {
                let part = ((after - before) / PARTS).max(PRECISION_NS / 2);
                self.add((1..PARTS).map(|n| before + n * part).filter(|at| *at < after).collect());
                return self.missing(FIRST_SAMPLE);
            }
        }
        let halfway = |pair: &[DecisionPoint]| {
            let [from, to] = [pair[0].at_ns?, pair[1].at_ns?];
            let difference = pair[0].share_permille().abs_diff(pair[1].share_permille());
            let is_steep = difference > STEEP_PERMILLE;
            (is_steep && to - from > 2 * CLOSE_NS).then_some(from.midpoint(to))
        };
        let between: Vec<u64> = self.points.windows(2).filter_map(halfway).collect();
        if !between.is_empty() {
            self.add(between);
            return self.missing(FIRST_SAMPLE);
        }
        // Where all replays match, the first sample is enough.
        let mixed = self.points.iter().filter(|point| !point.all_match());
        mixed.filter_map(|point| point.missing(FULL_SAMPLE)).collect()
    }

    fn missing(&self, sample: u32) -> Vec<ReplayRequest> {
        self.points.iter().filter_map(|point| point.missing(sample)).collect()
    }

    fn add(&mut self, moments: Vec<u64>) {
        self.points.extend(moments.into_iter().map(|at| DecisionPoint::new(Some(at))));
        self.points.order_by_key(|point| point.at_ns);
        self.points.dedup_by_key(|point| point.at_ns);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::{Runtime, WakeOrder};

    /// Answers requests until the search is finished, or until it has found the point of no return.
    /// A replay from a moment matches with the odds of that moment, in thousandths. Returns the
    /// number of replays.
    fn answer(search: &mut DecisionSearch, odds: impl Fn(u64) -> u64, until_found: bool) -> u32 {
        let runtime = Runtime::new(7, WakeOrder::Fifo);
        let mut replays = 0;
        while !(until_found && search.point_of_no_return_ns().is_some()) {
            let requests = search.next_requests();
            if requests.is_empty() {
                break;
            }
            for request in requests {
                for salt in request.first_seed_offset..request.first_seed_offset + request.count {
                    let at = request.at_ns.unwrap_or(0);
                    let mut coin = runtime.rng("coin", &[at, salt.into()]);
                    let violations = usize::from(coin.chance(odds(at), 1_000));
                    let outcome = ReplayOutcome { violations, ..ReplayOutcome::default() };
                    search.record(request.at_ns, &outcome);
                    replays += 1;
                }
            }
        }
        replays
    }

    /// Given an outcome that is likely from 1.2 s on and certain from 2.31 s on, then the search
    /// locates the point of no return within 10 ms and with few replays, and later samples the
    /// other step as well.
    #[test]
    fn the_point_of_no_return_is_found_with_few_replays() {
        let odds = |at: u64| match at / 1_000_000 {
            0..1_200 => 20,
            1_200..2_310 => 770,
            _ => 1_000,
        };
        let mut search = DecisionSearch::new(Question::Violation, 4_810_000_000);
        let replays = answer(&mut search, odds, true);
        let at = search.point_of_no_return_ns().expect("the search ended") / 1_000_000;
        assert!((2_310..2_321).contains(&at), "{at} ms");
        assert!(replays < 400, "{replays} replays");
        assert!(!search.is_decided_by_commands());

        answer(&mut search, odds, false);
        let at = search.point_of_no_return_ns().expect("more replays confirm it") / 1_000_000;
        assert!((2_310..2_321).contains(&at), "{at} ms");
        let mut missed = Vec::new();
        for point in search.points() {
            assert!(point.counted >= FIRST_SAMPLE, "{point:?}");
            let odds = odds(point.at_ns.unwrap_or(0)) as u32;
            let ConfidenceInterval { low, high } = point.confidence;
            if !(low.saturating_sub(60)..=high + 60).contains(&odds) {
                missed.push((point, odds));
            }
        }
        // Among so many confidence intervals, one misses by chance now and then.
        assert!(missed.len() <= 1, "{missed:?}");
        let times: Vec<u64> = search.points().iter().filter_map(|point| point.at_ns).collect();
        let around =
            |ms: u64| times.iter().filter(|at| (*at / 1_000_000).abs_diff(ms) < 60).count();
        assert!(around(1_200) >= 2, "the other step is sampled too: {times:?}");
    }

    #[test]
    fn an_outcome_may_be_certain_from_the_start_or_open_until_the_end() {
        let mut search = DecisionSearch::new(Question::Violation, 1_000_000_000);
        answer(&mut search, |_| 1_000, true);
        assert_eq!(search.point_of_no_return_ns(), Some(0));
        assert!(search.is_decided_by_commands());
        let mut search = DecisionSearch::new(Question::Violation, 1_000_000_000);
        answer(&mut search, |_| 100, true);
        let at = search.point_of_no_return_ns().expect("it is when the answer became true");
        assert!(at >= 990_000_000, "{at}");
    }
}
