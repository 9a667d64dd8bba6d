//! The journal, a write-ahead log in a ring of fixed size. A record costs one write and one fsync. The file never grows,
//! so that fsync does not wait for the file system's own journal, or for other files.
//!
//! A *position* counts the bytes since a random start, and does not wrap with the ring. Each record contains its
//! position, so one from an earlier lap is never taken for a new one.

use std::ops::Range;

use redb::backends::InMemoryBackend;
use redb::{Error, StorageBackend};

use super::checksum::checksum;

/// The size of the ring. Tests use a smaller one, so that it wraps and fills up.
const RING_BYTES: usize = if cfg!(test) { 32 << 10 } else { 8 << 20 };
/// The longest record. The split of a shard of the default size fits.
pub(super) const RECORD_BYTES_MAX: usize = RING_BYTES / 2;
/// The ring begins after one block, which holds the start position.
const BLOCK_BYTES: usize = 4 << 10;
/// A record's header has its position (8 bytes), its length (4) and its checksum (4). Each record begins at a multiple of
/// this size.
const HEADER_BYTES: usize = 16;

/// A journal that is being written.
pub(super) struct Journal {
    file: Box<dyn StorageBackend>,
    start: u64,
    /// The positions of the records that are still needed.
    needed: Range<u64>,
}

/// A position, with the start that identifies its journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(super) struct Mark {
    start: u64,
    position: u64,
}

impl Journal {
    /// Overwrites `file` with an empty journal. `random` distinguishes it from all others.
    pub(super) fn create(file: Box<dyn StorageBackend>, random: u64) -> Result<Self, Error> {
        // In one large write, the kernel would cache the file in large pages, and flush those for each record.
        for offset in (BLOCK_BYTES..BLOCK_BYTES + RING_BYTES).step_by(BLOCK_BYTES) {
            file.write(offset as u64, &[0; BLOCK_BYTES])?;
        }
        // Never 0, and far from an overflow.
        let start = ((random >> 8) + 1) * HEADER_BYTES as u64;
        file.write(0, &start.to_le_bytes())?;
        file.sync_data()?;
        Ok(Self { file, start, needed: start..start })
    }

    /// An empty journal without a file.
    pub(super) fn in_memory() -> Result<Self, Error> {
        let memory = InMemoryBackend::new();
        memory.set_len((BLOCK_BYTES + RING_BYTES) as u64)?;
        Self::create(Box::new(memory), 0)
    }

    /// Writes a record durably. Returns false if there is no room for it.
    pub(super) fn append(&mut self, payload: &[u8]) -> Result<bool, Error> {
        let (position, size) = (self.needed.end, record_size(payload.len()));
        if self.needed_bytes() + size as u64 > RING_BYTES as u64 {
            return Ok(false);
        }
        let length = u32::try_from(payload.len()).expect("it fits into the ring");
        let sum = checksum(payload, length);
        let record = [&position.to_le_bytes()[..], &length.to_le_bytes(), &sum, payload].concat();
        let offset = ring_offset(position);
        let (first, wrapped) = record.split_at(record.len().min(RING_BYTES - offset));
        self.file.write((BLOCK_BYTES + offset) as u64, first)?;
        if !wrapped.is_empty() {
            self.file.write(BLOCK_BYTES as u64, wrapped)?;
        }
        self.file.sync_data()?;
        self.needed.end += size as u64;
        Ok(true)
    }

    /// Where the next record begins.
    pub(super) fn end(&self) -> Mark {
        Mark { start: self.start, position: self.needed.end }
    }

    /// The size of the records that have not been released.
    pub(super) fn needed_bytes(&self) -> u64 {
        self.needed.end - self.needed.start
    }

    /// Lets later records overwrite those before `mark`.
    pub(super) fn release(&mut self, mark: Mark) {
        self.needed.start = mark.position;
    }
}

/// The records from `mark` on, without the last one if a power cut has torn it.
///
/// # Errors
/// If the file is another journal, or a record is damaged although a later one exists.
pub(super) fn read(file: &dyn StorageBackend, mark: Mark) -> Result<Vec<Vec<u8>>, Error> {
    let damaged = |what: &str| Err(Error::Corrupted(what.into()));
    if file.len()? != (BLOCK_BYTES + RING_BYTES) as u64 {
        return damaged("the journal has the wrong size");
    }
    let (mut start, mut ring) = ([0; 8], vec![0; RING_BYTES]);
    file.read(0, &mut start)?;
    if start != mark.start.to_le_bytes() {
        return damaged("the journal belongs to another database");
    }
    file.read(BLOCK_BYTES as u64, &mut ring)?;
    ring.rotate_left(ring_offset(mark.position));
    let record_at = |at: usize| parse(ring.get(at..)?, mark.position + at as u64);
    let (mut records, mut at) = (Vec::new(), 0);
    while let Some(payload) = record_at(at) {
        at += record_size(payload.len());
        records.push(payload.to_vec());
    }
    // A record is written only after the one before it is durable.
    if (at..RING_BYTES).step_by(HEADER_BYTES).any(|later| record_at(later).is_some()) {
        return damaged("a record is damaged");
    }
    Ok(records)
}

/// The payload, if `bytes` begin with a whole record of this position.
fn parse(bytes: &[u8], position: u64) -> Option<&[u8]> {
    let (length, rest) = bytes.strip_prefix(&position.to_le_bytes())?.split_first_chunk()?;
    let (length, (sum, rest)) = (u32::from_le_bytes(*length), rest.split_first_chunk()?);
    rest.get(..length as usize).filter(|payload| checksum(payload, length) == *sum)
}

fn record_size(payload_bytes: usize) -> usize {
    HEADER_BYTES + payload_bytes.next_multiple_of(HEADER_BYTES)
}

fn ring_offset(position: u64) -> usize {
    (position % RING_BYTES as u64) as usize
}
