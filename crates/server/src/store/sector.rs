//! The checksum at the end of each sector of the journal.
//!
//! A disk writes a sector whole or not at all. After a power cut, each sector therefore has a valid checksum, even in a
//! torn record. A wrong one proves damage.

use xxhash_rust::xxh3::xxh3_128_with_seed;

/// The size of the smallest sectors that disks have.
pub(super) const SECTOR_BYTES: usize = 512;
/// The size of a sector without its checksum.
pub(super) const DATA_BYTES: usize = SECTOR_BYTES - size_of::<u128>();

/// A sector with `data`, padded with zeros. `id` makes it invalid in any other place.
pub(super) fn seal(id: u64, data: &[u8]) -> [u8; SECTOR_BYTES] {
    let mut sector = [0; SECTOR_BYTES];
    let (padded, sum) = sector.split_at_mut(DATA_BYTES);
    padded[..data.len()].copy_from_slice(data);
    sum.copy_from_slice(&xxh3_128_with_seed(padded, id).to_le_bytes());
    sector
}

pub(super) fn is_intact(id: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
    seal(id, &sector[..DATA_BYTES]) == *sector
}
