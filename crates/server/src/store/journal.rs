//! The journal, a write-ahead log in a ring of fixed size. A record costs one write and one fsync. The file never grows,
//! so that fsync does not wait for the file system's own journal, or for other files.
//!
//! A *position* counts the bytes of records since a random start, and does not wrap with the ring. Each record contains
//! its position, so one from an earlier lap is never taken for a new one.

use std::ops::Range;

use redb::backends::InMemoryBackend;
use redb::{Error, StorageBackend};

use super::checksum::checksum;
use super::sector::{self, DATA_BYTES, SECTOR_BYTES};

/// The size of the ring. Tests use a smaller one, so that it wraps and fills up.
const RING_BYTES: usize = if cfg!(test) { 32 << 10 } else { 8 << 20 };
const SECTOR_COUNT: usize = RING_BYTES / SECTOR_BYTES;
/// The size of the ring without the checksums of its sectors.
const CAPACITY_BYTES: usize = SECTOR_COUNT * DATA_BYTES;
/// The longest record. The split of a shard of the default size fits.
pub(super) const RECORD_BYTES_MAX: usize = RING_BYTES / 2;
/// The ring begins after one block, which holds the start position.
const BLOCK_BYTES: usize = 4 << 10;
/// A record's header has its position (8 bytes), its length (4) and its checksum (4). Each record begins at a multiple of
/// this size.
const HEADER_BYTES: usize = 16;
const _: () =
    assert!(DATA_BYTES.is_multiple_of(HEADER_BYTES), "a power cut must not tear a header");

/// A journal that is being written.
pub(super) struct Journal {
    file: Box<dyn StorageBackend>,
    start: u64,
    /// The positions of the records that are still needed.
    needed: Range<u64>,
    /// The data so far of the sector in which the next record begins.
    tail: Vec<u8>,
}

/// A position, with the start that identifies its journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Mark {
    start: u64,
    position: u64,
    /// False in format 8. The database's format cannot tell, because it is raised before the journal is replaced.
    #[serde(default)]
    has_sector_checksums: bool,
}

impl Journal {
    /// Overwrites `file` with an empty journal. `random` distinguishes it from all others.
    pub(super) fn create(file: Box<dyn StorageBackend>, random: u64) -> Result<Self, Error> {
        // Never 0, far from an overflow, and at the beginning of a sector.
        let start = ((random >> 12) + 1) * DATA_BYTES as u64;
        // In one large write, the kernel would cache the file in large pages, and flush those for each record.
        for offset in (0..RING_BYTES).step_by(BLOCK_BYTES) {
            let block =
                seal(start, offset / SECTOR_BYTES, &[0; BLOCK_BYTES / SECTOR_BYTES * DATA_BYTES]);
            file.write((BLOCK_BYTES + offset) as u64, &block)?;
        }
        file.write(0, &start.to_le_bytes())?;
        file.sync_data()?;
        Ok(Self { file, start, needed: start..start, tail: Vec::new() })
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
        // The padding of the last sector must not overwrite the oldest record.
        if self.needed_bytes() + (size + DATA_BYTES) as u64 > CAPACITY_BYTES as u64 {
            return Ok(false);
        }
        let length = u32::try_from(payload.len()).expect("it fits into the ring");
        let sum = checksum(payload, length);
        let mut data =
            [&self.tail[..], &position.to_le_bytes(), &length.to_le_bytes(), &sum, payload]
                .concat();
        data.resize(self.tail.len() + size, 0);
        let index = sector_index(position);
        let (sectors, offset) = (seal(self.start, index, &data), index * SECTOR_BYTES);
        let (first, wrapped) = sectors.split_at(sectors.len().min(RING_BYTES - offset));
        self.file.write((BLOCK_BYTES + offset) as u64, first)?;
        if !wrapped.is_empty() {
            self.file.write(BLOCK_BYTES as u64, wrapped)?;
        }
        self.file.sync_data()?;
        self.needed.end += size as u64;
        self.tail = data.as_chunks::<DATA_BYTES>().1.to_vec();
        Ok(true)
    }

    /// Where the next record begins.
    pub(super) fn end(&self) -> Mark {
        Mark { start: self.start, position: self.needed.end, has_sector_checksums: true }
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
/// If the file is another journal, or a record is damaged. In format 8, damage to the last records goes unnoticed.
pub(super) fn read(file: &dyn StorageBackend, mark: Mark) -> Result<Vec<Vec<u8>>, Error> {
    let damaged = |what: &str| Err(Error::Corrupted(what.into()));
    if file.len()? != (BLOCK_BYTES + RING_BYTES) as u64 {
        return damaged("the journal has the wrong size");
    }
    let (mut start, mut stored) = ([0; 8], vec![0; RING_BYTES]);
    file.read(0, &mut start)?;
    if start != mark.start.to_le_bytes() {
        return damaged("the journal belongs to another database");
    }
    file.read(BLOCK_BYTES as u64, &mut stored)?;
    let (sectors, _) = stored.as_chunks::<SECTOR_BYTES>();
    let data_bytes = if mark.has_sector_checksums { DATA_BYTES } else { SECTOR_BYTES };
    let mut ring = sectors.iter().map(|sector| &sector[..data_bytes]).collect::<Vec<_>>().concat();
    let capacity = ring.len();
    ring.rotate_left((mark.position % capacity as u64) as usize);
    let record_at = |at: usize| parse(ring.get(at..)?, mark.position + at as u64);
    let (mut records, mut at) = (Vec::new(), 0);
    while let Some(payload) = record_at(at) {
        at += record_size(payload.len());
        records.push(payload.to_vec());
    }
    // A record is written only after the one before it is durable.
    if (at..capacity).step_by(HEADER_BYTES).any(|later| record_at(later).is_some()) {
        return damaged("a record is damaged");
    }
    // The next record is torn or was never written, unless one of its sectors is damaged.
    let end = mark.position + at as u64;
    let length = parse_length(&ring[at..], end).map_or(0, |(length, _)| length as usize);
    let count = ((end % DATA_BYTES as u64) as usize + record_size(length.min(capacity)))
        .div_ceil(DATA_BYTES);
    let is_intact = |index: usize| {
        sector::is_intact(sector_id(mark.start, index), &sectors[index % SECTOR_COUNT])
    };
    if mark.has_sector_checksums && !(sector_index(end)..).take(count).all(is_intact) {
        return damaged("the last records are damaged");
    }
    Ok(records)
}

/// The payload, if `bytes` begin with a whole record of this position.
fn parse(bytes: &[u8], position: u64) -> Option<&[u8]> {
    let (length, rest) = parse_length(bytes, position)?;
    let (sum, rest) = rest.split_first_chunk()?;
    rest.get(..length as usize).filter(|payload| checksum(payload, length) == *sum)
}

/// The length of the payload and the bytes after that field, if `bytes` begin with a header of this position.
fn parse_length(bytes: &[u8], position: u64) -> Option<(u32, &[u8])> {
    let (length, rest) = bytes.strip_prefix(&position.to_le_bytes())?.split_first_chunk()?;
    Some((u32::from_le_bytes(*length), rest))
}

fn record_size(payload_bytes: usize) -> usize {
    HEADER_BYTES + payload_bytes.next_multiple_of(HEADER_BYTES)
}

/// Divides `data` into the sectors from index `first` on, for the journal with this start.
fn seal(start: u64, first: usize, data: &[u8]) -> Vec<u8> {
    let seal = |(index, data)| sector::seal(sector_id(start, index), data);
    (first..).zip(data.chunks(DATA_BYTES)).map(seal).collect::<Vec<_>>().into_flattened()
}

fn sector_index(position: u64) -> usize {
    (position % CAPACITY_BYTES as u64) as usize / DATA_BYTES
}

fn sector_id(start: u64, index: usize) -> u64 {
    start + (index % SECTOR_COUNT) as u64
}
