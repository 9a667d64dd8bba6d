//! The tables with the layer's rows. Keys are encoded so that their bytes sort like the keys; rows are in postcard's
//! format.

use std::collections::BTreeSet;
use std::ops::Bound;

use bytes::Bytes;
use redb::{
    Database, Error, ReadableDatabase, ReadableTable, Table, TableDefinition, WriteTransaction,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_core::disk::RowChange;

use crate::pieces;

/// Rows with up to [`SMALL_ROW_BYTES`].
pub(super) const SMALL_ROWS: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("rows");

/// All other rows, such as snapshots, in numbered pieces. Redb rewrites a whole page when one of its rows changes,
/// however large the page is, so these rows must not be next to small ones. It also keeps a row in memory while it is
/// being written.
pub(super) const PIECES: TableDefinition<'_, (&[u8], u32), &[u8]> = TableDefinition::new("pieces");

/// Where format 3 has its large rows, each in one piece.
pub(super) const WHOLE_LARGE_ROWS: TableDefinition<'_, &[u8], &[u8]> =
    TableDefinition::new("large rows");

/// The size of redb's smallest pages.
const SMALL_ROW_BYTES: usize = 4 << 10;

/// With its key, a piece just fits into a page of 64 KiB.
const PIECE_BYTES: usize = (64 << 10) - 512;

/// The keys of the rows in [`PIECES`]. To look one up in the table, redb would read the pieces next to it.
pub(super) type LargeKeys = BTreeSet<Vec<u8>>;

/// Creates the tables, unless they exist.
pub(super) fn create(transaction: &WriteTransaction) -> Result<(), Error> {
    transaction.open_table(SMALL_ROWS)?;
    transaction.open_table(PIECES)?;
    Ok(())
}

/// Writes the changes and commits the transaction. They are durable when this returns.
pub(super) fn write<K: Serialize, V: Serialize>(
    transaction: WriteTransaction,
    large_keys: &mut LargeKeys,
    changes: &[RowChange<K, V>],
) -> Result<(), Error> {
    let (small, pieces) = (transaction.open_table(SMALL_ROWS)?, transaction.open_table(PIECES)?);
    let mut tables = Tables { small, pieces, large_keys };
    for change in changes {
        match change {
            RowChange::Put(key, row) => tables.put(&encode_key(key), row)?,
            RowChange::DeleteRange(from, to) => {
                tables.delete((from.as_ref().map(encode_key), to.as_ref().map(encode_key)))?;
            }
        }
    }
    drop(tables);
    Ok(transaction.commit()?)
}

struct Tables<'a> {
    small: Table<'a, &'static [u8], &'static [u8]>,
    pieces: Table<'a, (&'static [u8], u32), &'static [u8]>,
    large_keys: &'a mut LargeKeys,
}

impl Tables<'_> {
    fn put(&mut self, key: &[u8], row: &impl Serialize) -> Result<(), Error> {
        let (mut count, mut failure) = (0, None);
        let rest = pieces::encode(row, PIECE_BYTES, |piece| {
            failure = self.pieces.insert((key, count), &piece[..]).err();
            count += 1;
            failure.is_none()
        });
        if let Some(error) = failure {
            return Err(error.into());
        }
        let rest = rest.expect("a row in memory can be encoded");
        if count == 0 && rest.len() <= SMALL_ROW_BYTES {
            self.small.insert(key, &rest[..])?;
            if self.large_keys.remove(key) {
                self.delete_pieces(key, 0)?;
            }
            return Ok(());
        }
        self.pieces.insert((key, count), &rest[..])?;
        if self.large_keys.insert(key.to_vec()) {
            self.small.remove(key)?;
        } else {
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

fn encode_key(key: &impl Serialize) -> Vec<u8> {
    memcomparable::to_vec(key).expect("keys consist of integers and variants")
}

/// Passes each row with its encoded key to `on_row`; `None` if the row cannot be decoded. Returns the keys of large
/// rows.
pub(super) fn read<V: DeserializeOwned>(
    database: &Database,
    mut on_row: impl FnMut(&[u8], Option<V>),
) -> Result<LargeKeys, Error> {
    let transaction = database.begin_read()?;
    for row in transaction.open_table(SMALL_ROWS)?.range(..)? {
        let (key, row) = row?;
        on_row(key.value(), postcard::from_bytes(row.value()).ok());
    }
    let (table, mut large_keys) = (transaction.open_table(PIECES)?, LargeKeys::new());
    let mut from = Vec::new();
    while let Some(first) = table.range((&from[..], 0)..)?.next() {
        let key = first?.0.value().0.to_vec();
        let mut failure = None;
        let pieces = table.range((&key[..], 0)..=(&key[..], u32::MAX))?.map_while(|piece| {
            let piece = piece.map_err(|error| failure = Some(error)).ok()?;
            Some(Bytes::copy_from_slice(piece.1.value()))
        });
        let row = pieces::decode(pieces).ok().filter(|(_, rest)| *rest == 0);
        if let Some(error) = failure {
            return Err(error.into());
        }
        on_row(&key, row.map(|(row, _)| row));
        // The smallest key after this one.
        from = [&key[..], &[0]].concat();
        large_keys.insert(key);
    }
    Ok(large_keys)
}

/// Moves the large rows of older formats to the current table.
pub(super) fn migrate(transaction: &WriteTransaction) -> Result<(), Error> {
    let mut pieces = transaction.open_table(PIECES)?;
    let mut put = |key: &[u8], row: &[u8]| -> Result<(), Error> {
        for (number, piece) in (0..).zip(row.chunks(PIECE_BYTES)) {
            pieces.insert((key, number), piece)?;
        }
        Ok(())
    };
    for row in transaction.open_table(WHOLE_LARGE_ROWS)?.range(..)? {
        let (key, row) = row?;
        put(key.value(), row.value())?;
    }
    transaction.delete_table(WHOLE_LARGE_ROWS)?;
    let mut small = transaction.open_table(SMALL_ROWS)?;
    for row in small.extract_if(.., |_, row| row.len() > SMALL_ROW_BYTES)? {
        let (key, row) = row?;
        put(key.value(), row.value())?;
    }
    Ok(())
}
