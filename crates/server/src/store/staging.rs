//! Writes a snapshot in small transactions, between those of the log. The old snapshot stays valid until a batch puts the
//! new one, which then takes a single piece.

use std::sync::Mutex;

use redb::Error;
use serde::Serialize;

use super::checksum::seal;
use super::rows::{PIECE_BYTES, PIECES, SLOT, Staged, slot};
use super::{OpenFile, lock};
use crate::pieces;

/// A row that is shorter than one such transaction is not staged.
const PIECES_PER_TRANSACTION: usize = 4;

/// Writes all pieces of the row except the first one. If the key is put or deleted meanwhile, this has no effect.
pub(super) fn stage(
    file: &Mutex<Option<OpenFile>>,
    id: u64,
    key: &[u8],
    row: &impl Serialize,
) -> Result<(), Error> {
    let (mut count, mut result) = (0, Ok(true));
    let write = |count: &mut u32, bytes: &[u8]| {
        lock(file).as_mut().map_or(Ok(false), |file| write_pieces(file, id, key, count, bytes))
    };
    let rest = pieces::encode(row, PIECES_PER_TRANSACTION * PIECE_BYTES, |bytes| {
        result = write(&mut count, &bytes);
        matches!(result, Ok(true))
    });
    if result? && count > 0 {
        write(&mut count, &rest.expect("a row in memory can be encoded"))?;
    }
    Ok(())
}

/// Writes the pieces after the first `count` ones. Returns whether the staging is still valid.
fn write_pieces(
    file: &mut OpenFile,
    id: u64,
    key: &[u8],
    count: &mut u32,
    bytes: &[u8],
) -> Result<bool, Error> {
    let staged = file.large_keys.get(key).and_then(|row| row.staged.as_ref());
    if *count > 0 && staged.is_none_or(|staged| staged.id != id) {
        return Ok(false);
    }
    let transaction = file.begin_write()?;
    let (mut table, row) =
        (transaction.open_table(PIECES)?, file.large_keys.entry(key.to_vec()).or_default());
    let first = row.first ^ SLOT;
    for piece in bytes.chunks(PIECE_BYTES) {
        if *count == 0 {
            table.retain_in(slot(key, first), |_, _| false)?;
            row.staged = Some(Staged { id, first_piece: piece.to_vec() });
        } else {
            table.insert((key, first + *count), &seal(key, first + *count, piece)[..])?;
        }
        *count += 1;
    }
    drop(table);
    transaction.commit()?;
    Ok(true)
}
