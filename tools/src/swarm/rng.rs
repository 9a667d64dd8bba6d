//! The random number generator of the fault tests. It is independent of the core's, so that the same seed always gives
//! the same run.

/// A splitmix64 generator.
pub(crate) struct SwarmRng(u64);

impl SwarmRng {
    pub(crate) fn new(seed: u64) -> Self {
        // Mixes the seed, so that consecutive seeds give unrelated streams.
        let mut rng = Self(seed ^ 0x5bd1_e995_9d1b_54a5);
        rng.next();
        rng
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// A number below `n`. The bias of the modulo operation is negligible, because `n` is small.
    pub(crate) fn below(&mut self, n: u64) -> u64 {
        self.next() % n
    }

    /// A number from `low` to `high`. Each power of two is equally likely, so small numbers are as frequent as large
    /// ones.
    pub(crate) fn log_uniform(&mut self, low: u64, high: u64) -> u64 {
        let doublings = u64::from((high / low).ilog2());
        let from = low << self.below(doublings + 1);
        (from + self.below(from)).min(high)
    }

    /// True with a probability of `n` in `of`.
    pub(crate) fn chance(&mut self, n: u64, of: u64) -> bool {
        self.below(of) < n
    }

    /// One of `choices`, which must not be empty.
    pub(crate) fn choose<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.index(choices.len())].clone()
    }

    fn index(&mut self, len: usize) -> usize {
        usize::try_from(self.below(len as u64)).expect("it is below a usize")
    }

    /// Shuffles `things` in place.
    pub(crate) fn shuffle<T>(&mut self, things: &mut [T]) {
        for last in (1..things.len()).rev() {
            things.swap(last, self.index(last + 1));
        }
    }
}
