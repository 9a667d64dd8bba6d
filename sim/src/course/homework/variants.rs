//! Which variant of a homework a student gets.
//!
//! A student's page has no claims, so it cannot tell whether a variant has a right answer. A homework therefore has a
//! fixed list of variants, and the students' copy names those that work. Each name ranks that list, and gets its first
//! working variant. So a correction that breaks one variant moves only the students who had it.

use serde::{Deserialize, Serialize};

use crate::course::lesson::digest_of;
use crate::course::scenario::Scenario;
use crate::options::Options;
use shardscope_core::order::Order as _;

/// Each variant is played before students get a link. Without random logs, variants differ only in their timing, and one
/// of a large cluster takes seconds.
const VARIANTS_MAX: u32 = u32::BITS;
const VARIANTS_MIN: u32 = 4;
/// Keeps a seed short enough for an address.
const SEEDS: u64 = 1_000_000_000;

/// A student's variant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct Variant {
    /// The seed of all runs.
    pub seed: u64,
    /// The variants among which the name has chosen, one in each bit. With none, the seed comes from the name alone, as in
    /// the course's practice sheet.
    pub among: u32,
}

impl Variant {
    /// The variant that a name has without a list. Case and spaces do not count.
    #[must_use]
    pub fn of_name(name: &str) -> Self {
        Self { seed: digest_of(&name.to_lowercase()) % SEEDS, among: 0 }
    }
}

impl Scenario {
    /// The variant of a name in this homework. The one in which the student has worked stays, unless it no longer works.
    #[must_use]
    pub fn variant_of(&self, name: &str, earlier: Option<Variant>) -> Variant {
        let among = self.lesson.variants.unwrap_or(0);
        let still_works = |it: &Variant| {
            let is_given = |(bit, seed): (usize, &u64)| *seed == it.seed && among >> bit & 1 == 1;
            let is_listed = self.variant_seeds().iter().enumerate().any(is_given);
            *it == self.choose(name, it.among) && (it.among == 0 || is_listed)
        };
        earlier.filter(still_works).unwrap_or_else(|| self.choose(name, among))
    }

    pub(super) fn choose(&self, name: &str, among: u32) -> Variant {
        let first = ranking(&self.lesson.title, name).into_iter().find(|bit| among >> bit & 1 == 1);
        first.map_or_else(|| Variant::of_name(name), |bit| Variant { seed: self.seed(bit), among })
    }

    /// The seeds that a name would have got before this variant, if they had been on its list.
    pub(super) fn passed_over(&self, name: &str, variant: Variant) -> Vec<u64> {
        let before = ranking(&self.lesson.title, name).into_iter();
        let before = before.take_while(|bit| variant.among != 0 && variant.among >> bit & 1 == 0);
        before.filter(|bit| *bit < self.variant_count()).map(|bit| self.seed(bit)).collect()
    }

    pub(super) fn variant_seeds(&self) -> Vec<u64> {
        (0..self.variant_count()).map(|bit| self.seed(bit)).collect()
    }

    fn variant_count(&self) -> u32 {
        let is_small = self.lesson.runs.iter().all(|it| !it.is_large);
        if self.has_random_logs() && is_small { VARIANTS_MAX } else { VARIANTS_MIN }
    }

    fn has_random_logs(&self) -> bool {
        self.lesson.runs.iter().any(|it| it.has_random_logs)
    }

    /// An author has tried the timing of the default seed, so that one is on the list.
    fn seed(&self, bit: u32) -> u64 {
        match bit == 0 && !self.has_random_logs() {
            true => Options::default().seed,
            false => mixed(&self.lesson.title, bit) % SEEDS,
        }
    }
}

fn ranking(title: &str, name: &str) -> Vec<u32> {
    let student = format!("{title}/{}", name.to_lowercase());
    let mut all: Vec<u32> = (0..VARIANTS_MAX).collect();
    all.order_by_key(|bit| mixed(&student, *bit));
    all
}

/// The last characters of a text barely change the high bits of its digest, so this takes the digest twice.
fn mixed(text: &str, bit: u32) -> u64 {
    digest_of(&digest_of(&format!("{bit}/{text}")).to_string())
}
