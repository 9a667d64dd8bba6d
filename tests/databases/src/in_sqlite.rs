//! The system's SQLite, with a write-ahead log or with a rollback journal.

use std::io;
use std::path::Path;

use rusqlite::Connection;

use crate::store::{Change, Database, Rows};

pub(crate) struct Sqlite<const HAS_WAL: bool>(Connection);

fn attempt<T>(run: impl FnOnce() -> rusqlite::Result<T>) -> io::Result<T> {
    run().map_err(io::Error::other)
}

impl<const HAS_WAL: bool> Database for Sqlite<HAS_WAL> {
    fn open(folder: &Path, is_safe: bool) -> io::Result<Self> {
        // The unsafe settings are one level below the safe ones.
        let (journal, synchronous) = match (HAS_WAL, is_safe) {
            (true, true) => ("WAL", "FULL"),
            (true, false) => ("WAL", "NORMAL"),
            (false, true) => ("DELETE", "EXTRA"),
            (false, false) => ("DELETE", "FULL"),
        };
        attempt(|| {
            let connection = Connection::open(folder.join("data.sqlite"))?;
            // Short runs would seldom reach the default checkpoint.
            connection.execute_batch(&format!(
                "PRAGMA synchronous = {synchronous};
                 PRAGMA journal_mode = {journal};
                 PRAGMA wal_autocheckpoint = 50;
                 CREATE TABLE IF NOT EXISTS rows (key TEXT PRIMARY KEY, value BLOB)"
            ))?;
            Ok(Self(connection))
        })
    }

    fn read_all(&self) -> io::Result<Rows> {
        attempt(|| {
            let mut query = self.0.prepare("SELECT key, value FROM rows")?;
            query.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?.collect()
        })
    }

    fn commit(&mut self, changes: &[Change]) -> io::Result<()> {
        attempt(|| {
            let transaction = self.0.transaction()?;
            for (key, value) in changes {
                match value {
                    Some(value) => {
                        transaction.execute("REPLACE INTO rows VALUES (?, ?)", (key, value))?
                    }
                    None => transaction.execute("DELETE FROM rows WHERE key = ?", [key])?,
                };
            }
            transaction.commit()
        })
    }
}
