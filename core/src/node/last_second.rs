//! A sum over the last second.

use std::time::Duration;

use crate::runtime::Time;

/// The second is counted in this many slices. The sum can miss up to one slice.
const SLICES: u64 = 20;
const SLICE_NS: u64 = 1_000_000_000 / SLICES;

#[derive(Default)]
pub(super) struct LastSecond {
    /// The newest slice is at `newest % SLICES`.
    slices: [u32; SLICES as usize],
    newest: u64,
}

impl LastSecond {
    pub(super) fn add(&mut self, now: Time, amount: u32) {
        let slice = slice_of(now);
        for passed in (self.newest + 1..=slice).take(self.slices.len()) {
            self.slices[index_of(passed)] = 0;
        }
        self.newest = slice;
        self.slices[index_of(slice)] += amount;
    }

    pub(super) fn sum(&self, now: Time) -> u32 {
        let oldest = slice_of(now).saturating_sub(SLICES - 1);
        (oldest..=self.newest).map(|slice| self.slices[index_of(slice)]).sum()
    }
}

/// Scales a sum of durations to a whole second. The newest slice is still incomplete.
pub(super) fn per_whole_second(sum: Duration, now: Time) -> Duration {
    let covered_ms = ((SLICES - 1) * SLICE_NS + now.as_nanos() % SLICE_NS) / 1_000_000;
    sum * 1_000 / u32::try_from(covered_ms).unwrap_or(1_000)
}

fn slice_of(now: Time) -> u64 {
    now.as_nanos() / SLICE_NS
}

fn index_of(slice: u64) -> usize {
    usize::try_from(slice % SLICES).unwrap_or(0)
}
