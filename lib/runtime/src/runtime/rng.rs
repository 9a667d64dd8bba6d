//! Random streams, one for each decision.
//!
//! A stream depends only on the seed and on the name of the decision, such as the third append on a
//! link or a replica's second campaign (see [`Runtime::rng`](super::Runtime::rng)). So an
//! additional message does not change the random numbers of any other one. All arithmetic uses
//! integers.
//!
//! The generator is Xoshiro256++, because it is portable. `rand`'s `SmallRng` uses another
//! algorithm on 32-bit targets, so a native run and one in a browser would differ.

use std::convert::Infallible;
use std::fmt;

use rand::{SeedableRng, TryRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// A random stream.
#[derive(Clone)]
pub struct Rng(Xoshiro256PlusPlus);

impl Rng {
    /// The stream of `seed` for the decision named by `kind` and `which`.
    pub(super) fn new(seed: u64, kind: &str, which: &[u64]) -> Rng {
        let named = xxh3_64_with_seed(kind.as_bytes(), seed);
        let seed =
            which.iter().fold(named, |so_far, part| xxh3_64_with_seed(&part.to_le_bytes(), so_far));
        Rng(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// A uniformly distributed number.
    pub fn next_u64(&mut self) -> u64 {
        rand::Rng::next_u64(&mut self.0)
    }

    /// A uniformly distributed number below `bound`.
    ///
    /// Uses Lemire's method (*Fast Random Integer Generation in an Interval*, 2019).
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(bound > 0, "the bound must not be zero");
        loop {
            let product = u128::from(self.next_u64()) * u128::from(bound);
            // The high half is the result. The low half tells whether to reject it to avoid a bias.
            let fairness = low_half(product);
            if fairness >= bound || fairness >= bound.wrapping_neg() % bound {
                return low_half(product >> 64);
            }
        }
    }

    /// True with probability `numerator / denominator`.
    pub fn chance(&mut self, numerator: u64, denominator: u64) -> bool {
        self.below(denominator) < numerator
    }

    /// An index below `len`. Draws the same on 32-bit and 64-bit targets.
    pub fn index(&mut self, len: usize) -> usize {
        let bound = u64::try_from(len).expect("no target has pointers wider than 64 bits");
        usize::try_from(self.below(bound)).expect("the result is below `len`")
    }
}

/// The lower 64 bits.
fn low_half(value: u128) -> u64 {
    u64::try_from(value & u128::from(u64::MAX)).expect("masked to 64 bits")
}

/// Hides the state.
impl fmt::Debug for Rng {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rng").finish_non_exhaustive()
    }
}

/// Lets openraft draw its election timeouts from this generator.
impl TryRng for Rng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        self.0.try_next_u32()
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        self.0.try_next_u64()
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        self.0.try_fill_bytes(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first numbers of a stream.
    fn first(seed: u64, kind: &str, which: &[u64]) -> Vec<u64> {
        let mut rng = Rng::new(seed, kind, which);
        (0..8).map(|_| rng.next_u64()).collect()
    }

    #[test]
    fn a_stream_depends_only_on_seed_and_name() {
        let drawn = first(7, "message", &[1, 2]);
        assert_eq!(drawn, first(7, "message", &[1, 2]));
        let others = [(8, "message", [1, 2]), (7, "client", [1, 2]), (7, "message", [2, 1])];
        for (seed, kind, which) in others {
            assert_ne!(drawn, first(seed, kind, &which), "{seed} {kind} {which:?}");
        }
    }

    #[test]
    fn the_numbers_are_pinned_since_recordings_depend_on_them() {
        let mut rng = Rng::new(7, "network", &[]);
        assert_eq!(
            [rng.next_u64(), rng.next_u64()],
            [7_432_574_840_083_451_929, 10_058_485_978_983_499_775]
        );
        assert_eq!(rng.below(1_000), 902);
    }

    #[test]
    fn numbers_below_a_bound_are_uniformly_distributed() {
        let mut rng = Rng::new(7, "test", &[]);
        let mut drawn = [0_u32; 6];
        for _ in 0..60_000 {
            drawn[rng.index(6)] += 1;
        }
        assert!(drawn.iter().all(|&times| (9_500..10_500).contains(&times)), "{drawn:?}");
    }

    /// Most decisions use only the first number of their stream.
    #[test]
    fn the_first_numbers_of_things_that_are_counted_are_about_as_likely_too() {
        let mut drawn = [0_u32; 6];
        for which in 0..60_000 {
            drawn[Rng::new(7, "test", &[which]).index(6)] += 1;
        }
        assert!(drawn.iter().all(|&times| (9_500..10_500).contains(&times)), "{drawn:?}");
    }

    /// The bound is three quarters of the range. By multiplication alone, every third number below
    /// it would come up twice as often as the others.
    #[test]
    fn no_number_is_favoured_by_a_bound_that_does_not_divide_what_is_drawn() {
        let mut rng = Rng::new(7, "test", &[]);
        let thirds = (0..30_000).filter(|_| rng.below(3 << 62).is_multiple_of(3)).count();
        assert!((9_700..10_300).contains(&thirds), "{thirds}");
    }

    #[test]
    fn numbers_stay_below_extreme_bounds() {
        let mut rng = Rng::new(7, "test", &[]);
        for bound in [1, 2, 3, u64::MAX / 2 + 2, u64::MAX] {
            assert!((0..100).all(|_| rng.below(bound) < bound));
        }
        assert!((0..100).all(|_| rng.chance(1, 1) && !rng.chance(0, 1)));
    }
}
