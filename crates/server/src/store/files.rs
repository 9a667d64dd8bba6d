//! The two files of a store: the database, and the journal in front of it.
//!
//! A change is durable once it is in the journal. A *checkpoint* later writes all changes so far to the database, in one
//! transaction that also records up to where the journal is no longer needed. An append waits for a checkpoint only if
//! its record is too large for the journal, or if the journal is full.

use std::sync::{Mutex, MutexGuard};

use redb::{Error, StorageBackend};
use shardscope_core::disk::RowChange;

use super::journal::{self, Journal, Mark, RECORD_BYTES_MAX};
use super::rows::Tables;
use super::{METADATA, OpenFile, Stored};
use crate::pieces;

/// The metadata with the first position of the journal that the database lacks. A closed database has none.
const MARK: &str = "journal";

/// A checkpoint is due when the journal has grown by this much. A longer interval writes fewer pages, but each
/// checkpoint then competes with the journal for longer.
const CHECKPOINT_BYTES: u64 = 256 << 10;

/// The methods block. They return `None` once the files are closed.
pub(super) struct Files {
    /// A thread that needs both locks takes this one first.
    database: Mutex<Option<OpenFile>>,
    backlog: Mutex<Option<Backlog>>,
}

/// The journal, and the changes that the database lacks.
struct Backlog {
    journal: Journal,
    changes: Vec<WriteChanges>,
}

type WriteChanges = Box<dyn Fn(&mut Tables<'_>) -> Result<(), Error> + Send>;

impl Files {
    pub(super) fn new(database: OpenFile) -> Self {
        Self { database: Mutex::new(Some(database)), backlog: Mutex::default() }
    }

    pub(super) fn database(&self) -> MutexGuard<'_, Option<OpenFile>> {
        lock(&self.database)
    }

    /// Starts a new journal, in the file that `create` returns. The changes `recovered` from the old one are written to
    /// the database first.
    pub(super) fn start_journal<K: Stored, V: Stored>(
        &self,
        recovered: Vec<RowChange<K, V>>,
        create: impl FnOnce() -> Result<Journal, Error>,
    ) -> Option<Result<(), Error>> {
        let mut database = self.database();
        let database = database.as_mut()?;
        let start = || {
            if mark(database)?.is_some() {
                commit(database, &[deferred(recovered)], None)?;
            }
            let journal = create()?;
            commit(database, &[], Some(journal.end()))?;
            *lock(&self.backlog) = Some(Backlog { journal, changes: Vec::new() });
            Ok(())
        };
        Some(start())
    }

    /// Makes `changes` durable, except those at the positions `in_background`, which the next checkpoint writes. Returns
    /// whether a checkpoint is due. Only one thread may append at a time.
    pub(super) fn append<K: Stored, V: Stored>(
        &self,
        changes: Vec<RowChange<K, V>>,
        in_background: &[usize],
    ) -> Option<Result<bool, Error>> {
        let urgent = changes.iter().enumerate().filter(|(at, _)| !in_background.contains(at));
        let urgent: Vec<_> = urgent.map(|(_, change)| change).collect();
        let record = pieces::encode(&urgent, RECORD_BYTES_MAX, |_| false);
        let mut guard = lock(&self.backlog);
        let backlog = guard.as_mut()?;
        backlog.changes.push(deferred(changes));
        match record.map_or(Ok(false), |record| backlog.journal.append(&record)) {
            Ok(true) => Some(Ok(backlog.journal.needed_bytes() >= CHECKPOINT_BYTES)),
            Ok(false) => {
                drop(guard);
                Some(self.checkpoint()?.map(|()| false))
            }
            Err(error) => Some(Err(error)),
        }
    }

    /// Writes all changes so far to the database.
    pub(super) fn checkpoint(&self) -> Option<Result<(), Error>> {
        let mut database = self.database();
        let take = |it: &mut Backlog| (std::mem::take(&mut it.changes), it.journal.end());
        let (changes, end) = lock(&self.backlog).as_mut().map(take)?;
        if changes.is_empty() {
            return Some(Ok(()));
        }
        let result = commit(database.as_mut()?, &changes, Some(end));
        let mut backlog = lock(&self.backlog);
        let backlog = backlog.as_mut()?;
        match result {
            Ok(()) => backlog.journal.release(end),
            // Otherwise the next checkpoint would succeed without them.
            Err(_) => drop(backlog.changes.splice(..0, changes)),
        }
        Some(result)
    }

    /// Writes all changes to the database and closes it. Returns whether that has made a journal obsolete.
    pub(super) fn close(&self) -> Option<Result<bool, Error>> {
        let mut guard = self.database();
        let (mut database, backlog) = (guard.take()?, lock(&self.backlog).take());
        let close = || {
            if let Some(backlog) = &backlog {
                commit(&mut database, &backlog.changes, None)?;
            }
            database.database.close()?;
            Ok(backlog.is_some())
        };
        Some(close())
    }
}

impl Drop for Files {
    fn drop(&mut self) {
        // Redb commits when a database is dropped, so it can panic on a file that was just refused as damaged.
        if !std::thread::panicking()
            && let Ok(database) = self.database.get_mut()
            && let Some(file) = database.take()
        {
            super::reading(&file.path, || drop(file.database));
        }
    }
}

/// Up to where the database has the changes of its journal; `None` if it needs no journal.
pub(super) fn mark(database: &OpenFile) -> Result<Option<Mark>, Error> {
    let parse = |text: String| serde_json::from_str(&text).map_err(corrupted);
    super::read_metadata(database, MARK)?.map(parse).transpose()
}

/// The changes in `journal` after `mark`.
pub(super) fn recover<K: Stored, V: Stored>(
    journal: &dyn StorageBackend,
    mark: Mark,
) -> Result<Vec<RowChange<K, V>>, Error> {
    let mut changes = Vec::new();
    for record in journal::read(journal, mark)? {
        changes.extend(postcard::from_bytes::<Vec<_>>(&record).map_err(corrupted)?);
    }
    Ok(changes)
}

fn deferred<K: Stored, V: Stored>(changes: Vec<RowChange<K, V>>) -> WriteChanges {
    Box::new(move |tables| tables.write(&changes))
}

fn commit(file: &mut OpenFile, changes: &[WriteChanges], mark: Option<Mark>) -> Result<(), Error> {
    file.commit(|transaction, large_keys| {
        let mut tables = Tables::open(transaction, large_keys)?;
        changes.iter().try_for_each(|write| write(&mut tables))?;
        let mut metadata = transaction.open_table(METADATA)?;
        match mark.map(|mark| serde_json::to_string(&mark).expect("it consists of numbers")) {
            Some(text) => metadata.insert(MARK, &*text)?,
            None => metadata.remove(MARK)?,
        };
        Ok(())
    })
}

fn corrupted(error: impl std::fmt::Display) -> Error {
    Error::Corrupted(error.to_string())
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("a panic ends the process")
}
