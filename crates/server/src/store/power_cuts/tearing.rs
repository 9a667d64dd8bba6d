//! Decides which writes survive a power cut.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{FileOp, RecordedFile, apply};

/// A disk writes each sector whole or not at all, in any order.
const SECTOR_BYTES: usize = 512;

/// A seeded series of power cuts. Use one for a whole test, so that each cut gets other random numbers.
pub(super) struct PowerCuts {
    seed: u64,
    draws: u64,
    /// The number of writes that have left neither the old bytes nor the new ones.
    pub(super) tears: usize,
}

impl PowerCuts {
    pub(super) fn new(seed: u64) -> Self {
        Self { seed, draws: 0, tears: 0 }
    }

    /// The file if the power is cut after `ops`. Everything up to the last fsync survives.
    pub(super) fn cut_after(&mut self, ops: &[FileOp]) -> RecordedFile {
        let synced = ops.iter().rposition(|op| matches!(op, FileOp::Sync)).unwrap_or(0);
        let mut content = Vec::new();
        ops[..synced].iter().for_each(|op| apply(&mut content, op));
        // Some cuts leave half of the writes whole, and others tear most of them.
        let outcomes = if self.below(2) == 0 { 4 } else { 12 };
        for op in &ops[synced..] {
            match (self.below(outcomes), op) {
                (0 | 1, _) => apply(&mut content, op),
                (3.., FileOp::Write(at, bytes)) => self.tear(&mut content, *at, bytes),
                _ => {}
            }
        }
        RecordedFile::with_content(content)
    }

    /// Writes a random subset of the sectors of `bytes`.
    fn tear(&mut self, content: &mut Vec<u8>, mut at: usize, bytes: &[u8]) {
        let (first, rest) = bytes.split_at(bytes.len().min(SECTOR_BYTES - at % SECTOR_BYTES));
        let (mut has_old, mut has_new) = (false, false);
        for sector in [first].into_iter().chain(rest.chunks(SECTOR_BYTES)) {
            let is_change = content.get(at..at + sector.len()) != Some(sector);
            if self.below(2) == 0 {
                has_old |= is_change;
            } else {
                has_new |= is_change;
                apply(content, &FileOp::Write(at, sector.to_vec()));
            }
            at += sector.len();
        }
        self.tears += usize::from(has_old && has_new);
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.draws += 1;
        xxh3_64_with_seed(&self.draws.to_le_bytes(), self.seed) % bound
    }
}
