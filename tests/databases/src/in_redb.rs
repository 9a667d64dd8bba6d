//! redb, whose default settings are safe.

use std::error::Error;
use std::io;
use std::path::Path;

use redb::{Durability, ReadableDatabase, ReadableTable, TableDefinition};

use crate::store::{Change, Database, Rows};

const ROWS: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("rows");

pub(crate) struct Redb {
    database: redb::Database,
    durability: Durability,
}

fn attempt<T>(run: impl FnOnce() -> Result<T, Box<dyn Error + Send + Sync>>) -> io::Result<T> {
    run().map_err(io::Error::other)
}

impl Database for Redb {
    fn open(folder: &Path, is_safe: bool) -> io::Result<Self> {
        let database =
            redb::Database::create(folder.join("data.redb")).map_err(io::Error::other)?;
        let durability = if is_safe { Durability::Immediate } else { Durability::None };
        let mut opened = Self { database, durability };
        // This creates the table.
        opened.commit(&[])?;
        Ok(opened)
    }

    fn read_all(&self) -> io::Result<Rows> {
        attempt(|| {
            let table = self.database.begin_read()?.open_table(ROWS)?;
            let rows = table.iter()?.map(|row| {
                let (key, value) = row?;
                Ok((key.value().to_owned(), value.value().to_vec()))
            });
            rows.collect()
        })
    }

    fn commit(&mut self, changes: &[Change]) -> io::Result<()> {
        attempt(|| {
            let mut transaction = self.database.begin_write()?;
            transaction.set_durability(self.durability)?;
            let mut table = transaction.open_table(ROWS)?;
            for (key, value) in changes {
                match value {
                    Some(value) => table.insert(&**key, &**value)?,
                    None => table.remove(&**key)?,
                };
            }
            drop(table);
            Ok(transaction.commit()?)
        })
    }
}
