//! The tables with the layer's rows. Keys are encoded so that their bytes sort like the keys; rows are in postcard's
//! format.

use std::collections::BTreeSet;
use std::ops::Bound;

use bytes::Bytes;
use redb::{
    Database, Error, ReadableDatabase, ReadableTable, ReadableTableMetadata, Table,
    TableDefinition, WriteTransaction,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_core::disk::RowChange;

use super::checksum::{self, Damage, seal};
use crate::pieces;

/// Rows with up to [`SMALL_ROW_BYTES`].
pub(super) const SMALL_ROWS: TableDefinition<'_, &[u8], &[u8]> =
    TableDefinition::new("checked rows");

/// All other rows, such as snapshots, in numbered pieces. Redb rewrites a whole page when one of its rows changes,
/// however large the page is, so these rows must not be next to small ones. It also keeps a row in memory while it is
/// being written.
pub(super) const PIECES: TableDefinition<'_, (&[u8], u32), &[u8]> =
    TableDefinition::new("checked pieces");

/// The same two tables before format 6, without checksums.
pub(super) const UNCHECKED_ROWS: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("rows");
pub(super) const UNCHECKED_PIECES: TableDefinition<'_, (&[u8], u32), &[u8]> =
    TableDefinition::new("pieces");

/// Where format 3 has its large rows, each in one piece.
pub(super) const WHOLE_LARGE_ROWS: TableDefinition<'_, &[u8], &[u8]> =
    TableDefinition::new("large rows");

/// The size of redb's smallest pages.
const SMALL_ROW_BYTES: usize = 4 << 10;

/// With its key, a piece just fits into a page of 64 KiB.
pub(super) const PIECE_BYTES: usize = (64 << 10) - 512;

/// The keys of the rows in [`PIECES`]. To look one up in the table, redb would read the pieces next to it.
pub(super) type LargeKeys = BTreeSet<Vec<u8>>;

/// In format 7, a key has two slots of pieces, numbered from 0 and from here. Its row is in the one that has a first
/// piece. Later formats write only the first slot.
pub(super) const SLOT: u32 = 1 << 31;

/// Creates the tables, unless they exist.
pub(super) fn create(transaction: &WriteTransaction) -> Result<(), Error> {
    transaction.open_table(SMALL_ROWS)?;
    transaction.open_table(PIECES)?;
    Ok(())
}

/// The tables in one transaction.
pub(super) struct Tables<'a> {
    small: Table<'a, &'static [u8], &'static [u8]>,
    pieces: Table<'a, (&'static [u8], u32), &'static [u8]>,
    large_keys: &'a mut LargeKeys,
}

impl<'a> Tables<'a> {
    pub(super) fn open(
        transaction: &'a WriteTransaction,
        large_keys: &'a mut LargeKeys,
    ) -> Result<Self, Error> {
        let small = transaction.open_table(SMALL_ROWS)?;
        Ok(Self { small, pieces: transaction.open_table(PIECES)?, large_keys })
    }

    pub(super) fn write<K: Serialize, V: Serialize>(
        &mut self,
        changes: &[RowChange<K, V>],
    ) -> Result<(), Error> {
        changes.iter().try_for_each(|change| match change {
            RowChange::Put(key, row) => self.put(&encode_key(key), row),
            RowChange::DeleteRange(from, to) => {
                self.delete((from.as_ref().map(encode_key), to.as_ref().map(encode_key)))
            }
        })
    }

    fn put(&mut self, key: &[u8], row: &impl Serialize) -> Result<(), Error> {
        let (mut count, mut failure) = (0, None);
        let rest = pieces::encode(row, PIECE_BYTES, |piece| {
            failure = self.pieces.insert((key, count), &seal(key, count, &piece)[..]).err();
            count += 1;
            failure.is_none()
        });
        if let Some(error) = failure {
            return Err(error.into());
        }
        let rest = rest.expect("a row in memory can be encoded");
        if count == 0 && rest.len() <= SMALL_ROW_BYTES {
            self.small.insert(key, &seal(key, 0, &rest)[..])?;
            if self.large_keys.remove(key) {
                self.delete_pieces(key, 0)?;
            }
            return Ok(());
        }
        self.pieces.insert((key, count), &seal(key, count, &rest)[..])?;
        self.small.remove(key)?;
        if !self.large_keys.insert(key.to_vec()) {
            self.delete_pieces(key, count + 1)?;
        }
        Ok(())
    }

    /// Deletes the pieces of a row from number `from` on.
    fn delete_pieces(&mut self, key: &[u8], from: u32) -> Result<(), Error> {
        Ok(self.pieces.retain_in((key, from)..=(key, u32::MAX), |_, _| false)?)
    }

    fn delete(&mut self, range: (Bound<Vec<u8>>, Bound<Vec<u8>>)) -> Result<(), Error> {
        let borrowed = (range.0.as_ref().map(|k| &k[..]), range.1.as_ref().map(|k| &k[..]));
        self.small.retain_in(borrowed, |_, _| false)?;
        let deleted: Vec<_> = self.large_keys.extract_if(range, |_| true).collect();
        deleted.iter().try_for_each(|key| self.delete_pieces(key, 0))
    }
}

pub(super) fn encode_key(key: &impl Serialize) -> Vec<u8> {
    memcomparable::to_vec(key).expect("keys consist of integers and variants")
}

/// Passes each row with its encoded key to `on_row`; `None` if the row is damaged. Returns the keys of large rows. Fails
/// if rows are missing, or if it is unknown to which key a damaged row belongs.
pub(super) fn read<V: DeserializeOwned>(
    database: &Database,
    mut on_row: impl FnMut(&[u8], Option<V>),
) -> Result<LargeKeys, Error> {
    let transaction = database.begin_read()?;
    let (small, large) = (transaction.open_table(SMALL_ROWS)?, transaction.open_table(PIECES)?);
    let (mut count, mut large_keys) = (0, LargeKeys::new());
    for row in small.range(..)? {
        let (key, row) = row?;
        let row = checked(key.value(), 0, row.value())?;
        on_row(key.value(), row.and_then(|row| postcard::from_bytes(row).ok()));
        count += 1;
    }
    let mut from = Vec::new();
    while let Some(first) = large.range((&from[..], 0)..)?.next() {
        let key = first?.0.value().0.to_vec();
        let (mut failure, mut is_whole, mut first) = (None, true, None);
        let mut pieces = large
            .range((&key[..], 0)..=(&key[..], u32::MAX))?
            .map_while(|piece| {
                let piece = piece.map_err(Error::from).and_then(|(at, piece)| {
                    let (key, number) = at.value();
                    Ok((number, checked(key, number, piece.value())?.map(Bytes::copy_from_slice)))
                });
                let (number, piece) = piece.map_err(|error| failure = Some(error)).ok()?;
                first = first.or(Some(number).filter(|number| number % SLOT == 0));
                // The other slot can have the remains of an interrupted write.
                let is_used = first == Some(number & SLOT);
                (count, is_whole) = (count + 1, is_whole && (piece.is_some() || !is_used));
                Some(piece.filter(|_| is_whole && is_used))
            })
            .flatten()
            .fuse();
        let row = pieces::decode(&mut pieces).ok().filter(|(_, rest)| *rest == 0);
        pieces.for_each(drop);
        if let Some(error) =
            failure.or_else(|| (key < from).then(|| corrupted("rows are out of order")))
        {
            return Err(error);
        }
        if first.is_some() {
            on_row(&key, row.filter(|_| is_whole).map(|(row, _)| row));
        }
        // The smallest key after this one.
        from = [&key[..], &[0]].concat();
        large_keys.insert(key);
    }
    if count == small.len()? + large.len()? {
        Ok(large_keys)
    } else {
        Err(corrupted("rows are missing"))
    }
}

fn checked<'a>(key: &[u8], piece: u32, stored: &'a [u8]) -> Result<Option<&'a [u8]>, Error> {
    match checksum::open(key, piece, stored) {
        Err(Damage::Key) => Err(corrupted("a key is damaged")),
        value => Ok(value.ok()),
    }
}

fn corrupted(what: &str) -> Error {
    Error::Corrupted(what.into())
}

/// Moves the rows of older formats to the current tables, with checksums.
pub(super) fn migrate(transaction: &WriteTransaction) -> Result<(), Error> {
    let (mut small, mut pieces) =
        (transaction.open_table(SMALL_ROWS)?, transaction.open_table(PIECES)?);
    for table in [UNCHECKED_ROWS, WHOLE_LARGE_ROWS] {
        for row in transaction.open_table(table)?.range(..)? {
            let (key, row) = row?;
            let (key, row) = (key.value(), row.value());
            if row.len() <= SMALL_ROW_BYTES {
                small.insert(key, &seal(key, 0, row)[..])?;
                continue;
            }
            for (number, piece) in (0..).zip(row.chunks(PIECE_BYTES)) {
                pieces.insert((key, number), &seal(key, number, piece)[..])?;
            }
        }
        transaction.delete_table(table)?;
    }
    for piece in transaction.open_table(UNCHECKED_PIECES)?.range(..)? {
        let (at, piece) = piece?;
        let (key, number) = at.value();
        pieces.insert((key, number), &seal(key, number, piece.value())[..])?;
    }
    transaction.delete_table(UNCHECKED_PIECES)?;
    Ok(())
}
