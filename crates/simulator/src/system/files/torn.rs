//! The unflushed changes to a file, of which a power loss keeps only some.
//!
//! A sector is written whole or not at all. A write that extends its file leaves its start, or zeros in place of all
//! of it. A record whose start is intact and whose end is zeros is not simulated.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::Path;

use shardscope_runtime::runtime::Rng;

use super::contents::{Contents, PAGE_BYTES};

pub(super) const SECTOR_BYTES: u64 = 512;

/// The changes since the last flush, oldest first.
#[derive(Default)]
pub(super) struct Changes(Vec<Change>);

enum Change {
    Resize(u64),
    /// Each sector has its offset, and all that it contained after the write.
    Write {
        sectors: Vec<(u64, Vec<u8>)>,
        appends: bool,
    },
}

impl Changes {
    /// The changes that lead from the durable contents of a file to its current ones, if they were not observed.
    pub(super) fn between(durable: &Contents, current: &Contents) -> Self {
        let pages = durable.offsets_with(current).into_iter();
        let offsets = pages.flat_map(|at| (at..at + PAGE_BYTES).step_by(SECTOR_BYTES as usize));
        let changed = |at| {
            let [old, new] = [durable, current].map(|all| all.bytes_at(at, SECTOR_BYTES));
            (old != new).then_some((at, new))
        };
        let sectors = offsets.filter_map(changed).collect();
        Self(vec![Change::Resize(current.length), Change::Write { sectors, appends: false }])
    }

    pub(super) fn resize(&mut self, length: u64) {
        self.0.push(Change::Resize(length));
    }

    /// These bytes of the file have been written. `appends` is whether they extend it.
    pub(super) fn write(&mut self, path: &Path, bytes: Range<u64>, appends: bool) {
        let (start, mut written) = (bytes.start / SECTOR_BYTES * SECTOR_BYTES, Vec::new());
        let read = File::open(path).and_then(|mut file| {
            file.seek(SeekFrom::Start(start))?;
            file.take(bytes.end.next_multiple_of(SECTOR_BYTES) - start).read_to_end(&mut written)
        });
        let offsets = (start..).step_by(SECTOR_BYTES as usize);
        let sectors = offsets.zip(written.chunks(SECTOR_BYTES as usize).map(Vec::from)).collect();
        self.0.extend(read.ok().map(|_| Change::Write { sectors, appends }));
    }

    /// These pages and all changes of length are durable now.
    pub(super) fn flush(&mut self, pages: &Range<u64>) {
        let resized = self.0.iter().rposition(|change| matches!(change, Change::Resize(_)));
        self.0.drain(..resized.map_or(0, |at| at + 1));
        self.0.retain_mut(|change| {
            let Change::Write { sectors, .. } = change else { return false };
            sectors.retain(|(offset, _)| !pages.contains(offset));
            !sectors.is_empty()
        });
    }

    /// Applies some of the changes to the durable contents of their file.
    pub(super) fn apply_some(&self, contents: &mut Contents, rng: &mut Rng) {
        let count = match rng.below(4) {
            0 => 0,
            1 => rng.index(self.0.len() + 1),
            _ => self.0.len(),
        };
        let is_in_order = rng.chance(1, 3);
        for (at, change) in self.0[..count].iter().enumerate() {
            let (sectors, appends) = match change {
                Change::Resize(length) => {
                    contents.resize(*length);
                    continue;
                }
                Change::Write { sectors, appends } => (sectors, *appends),
            };
            let is_whole = if is_in_order { at + 1 < count } else { rng.chance(1, 2) };
            let end = rng.index(sectors.len() + 1);
            for (number, (offset, bytes)) in sectors.iter().enumerate() {
                if is_whole || if appends { number < end } else { rng.chance(1, 2) } {
                    contents.put(*offset, bytes);
                }
            }
            // The new length has reached the disk before the data.
            if let Some((offset, bytes)) =
                sectors.last().filter(|_| appends && end == 0 && rng.chance(1, 2))
            {
                contents.length = contents.length.max(offset + bytes.len() as u64);
            }
        }
    }
}
