//! Confidence intervals for a share that was counted in a sample: 5 of 200 replays mean 1 to 6 % of all possible
//! replays.

use serde::{Deserialize, Serialize};

/// The 95 % confidence interval of a share, in thousandths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct ConfidenceInterval {
    /// Lower bound.
    pub low: u32,
    /// Upper bound.
    pub high: u32,
}

/// 1.96², in millionths: 95 % of a normal distribution lie within 1.96 standard deviations.
const Z2: u128 = 3_841_459;
const MILLION: u128 = 1_000_000;

impl ConfidenceInterval {
    /// The interval for `matching` of `total`: Wilson's score interval, or the rule of three if
    /// none or all match.
    #[must_use]
    pub fn of(matching: u32, total: u32) -> Self {
        if total == 0 {
            return Self { low: 0, high: 1_000 };
        }
        // 0 of 200 means less than 3/200.
        let rule_of_three = (3_000 / total).min(1_000);
        if matching == 0 {
            return Self { low: 0, high: rule_of_three };
        }
        if matching == total {
            return Self { low: 1_000 - rule_of_three, high: 1_000 };
        }
        // (m + z²/2 ± z √(m (n − m) / n + z²/4)) / (n + z²) for m of n, all in millionths.
        let (m, n) = (u128::from(matching) * MILLION, u128::from(total) * MILLION);
        let center = m + Z2 / 2;
        let spread = (Z2 * (m * (n - m) / n + Z2 / 4)).isqrt();
        let thousandths = |share: u128| u32::try_from(share * 1_000 / (n + Z2)).unwrap_or(1_000);
        Self { low: thousandths(center - spread), high: thousandths(center + spread) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values come from tables of Wilson's interval.
    #[test]
    fn larger_samples_give_narrower_intervals() {
        let interval = |low, high| ConfidenceInterval { low, high };
        assert_eq!(ConfidenceInterval::of(5, 200), interval(10, 57));
        assert_eq!(ConfidenceInterval::of(50, 100), interval(403, 596));
        assert_eq!(ConfidenceInterval::of(500, 1_000), interval(469, 530));
        assert_eq!(ConfidenceInterval::of(0, 200), interval(0, 15));
        assert_eq!(ConfidenceInterval::of(200, 200), interval(985, 1_000));
        assert_eq!(ConfidenceInterval::of(1, 1), interval(0, 1_000));
        assert_eq!(ConfidenceInterval::of(0, 0), interval(0, 1_000));
    }

    /// Given a coin with known odds, when it is thrown 100 times, then about 95 % of the intervals
    /// contain the odds.
    #[test]
    fn the_interval_contains_the_true_odds() {
        use crate::runtime::{Runtime, WakeOrder};
        let (throws, odds) = (100, 150);
        let mut coin = Runtime::new(7, WakeOrder::Fifo).rng("a coin", &[]);
        let mut inside = 0;
        for _ in 0..2_000 {
            let heads = (0..throws).filter(|_| coin.chance(odds, 1_000)).count();
            let interval = ConfidenceInterval::of(u32::try_from(heads).expect("few"), throws);
            inside += u32::from((interval.low..=interval.high).contains(&150));
        }
        assert!((1_860..=1_960).contains(&inside), "{inside} of 2000");
    }
}
