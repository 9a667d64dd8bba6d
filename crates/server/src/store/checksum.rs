//! The checksums at the end of each stored row, and of each piece of a large one. Redb verifies its own only in a repair.
//!
//! The key has a checksum of its own. If only the value is damaged, the key still says which replica is affected.

use xxhash_rust::xxh3::xxh3_64_with_seed;

pub(super) fn checksum(bytes: &[u8], seed: u32) -> [u8; 4] {
    let [a, b, c, d, ..] = xxh3_64_with_seed(bytes, seed.into()).to_le_bytes();
    [a, b, c, d]
}

/// Adds the checksums to the piece of a row with this number. A small row is its own piece 0.
pub(super) fn seal(key: &[u8], piece: u32, value: &[u8]) -> Vec<u8> {
    [value, &checksum(value, piece), &checksum(key, piece)].concat()
}

/// Why a stored piece cannot be used.
#[derive(PartialEq, Eq)]
pub(super) enum Damage {
    Key,
    Value,
}

/// Checks and removes the checksums.
pub(super) fn open<'a>(key: &[u8], piece: u32, stored: &'a [u8]) -> Result<&'a [u8], Damage> {
    let rest = stored.strip_suffix(&checksum(key, piece)).ok_or(Damage::Key)?;
    let parts = rest.split_last_chunk().filter(|(value, sum)| **sum == checksum(value, piece));
    parts.map(|(value, _)| value).ok_or(Damage::Value)
}
