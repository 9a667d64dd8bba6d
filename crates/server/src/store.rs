//! Stores the layer's rows in a folder, in an embedded redb database with a journal in front of it.
//!
//! The layer reads from an image in memory, which is built when the files are opened. All rows written since the last
//! flush go into one record of the journal, which ends with an fsync.

mod checksum;
mod files;
mod journal;
mod medium;
mod overlay;
#[cfg(test)]
mod power_cuts;
mod rows;
mod sector;
#[cfg(test)]
mod tests;
mod unchanged;

use std::cell::{Cell, RefCell};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::ops::{Range, RangeBounds};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use redb::backends::FileBackend;
use redb::{
    Database, ReadableDatabase, ReadableTable, RepairSession, TableDefinition, WriteTransaction,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_core::disk::{Batch, Disk, RowChange};
use shardscope_core::runtime::Owner;
use thiserror::Error;
use tokio::sync::Notify;
use tracing::info;

use crate::blocking::run_blocking;
use crate::durable::{sync_ancestors, sync_name};
use crate::frame::identity::Identity;
use crate::host::RuntimeHandle;
use files::Files;
use journal::Journal;
use medium::FileMedium;
use rows::LargeKeys;
pub(crate) use unchanged::ReadError;

/// The owner, the format and the cluster of the file.
const METADATA: TableDefinition<'_, &str, &str> = TableDefinition::new("about");
/// For each sequence, the first number that is not reserved.
const SEQUENCES: TableDefinition<'_, &str, u64> = TableDefinition::new("numbers");
/// The file format that this version writes.
pub(crate) const FORMAT: &str = "10";
/// In the first format, no client id exceeds 16 bits. The others differ in checksums and in where large rows are. Only
/// format 8 has a journal, and its sectors have no checksums.
const OLDER_FORMATS: [&str; 9] = ["1", "2", "3", "4", "5", "6", "7", "8", "9"];
/// The older formats whose rows have checksums and need no migration.
const CHECKED_FORMATS: &[&str] = OLDER_FORMATS.split_at(5).1;
const FILE_NAME: &str = "shardscope.redb";
/// This file exists only until the store is closed.
const JOURNAL_NAME: &str = "shardscope.journal";
/// The size of redb's cache. The layer reads rows only once, when it starts, so a larger one would be of no use.
/// (redb's default is 1 GiB.)
const CACHE_BYTES: usize = 16 << 20;
/// Files of at least this size use quick repair. Redb checks a smaller file in less than a second. Tests use a lower
/// threshold, so that they need less data.
const QUICK_REPAIR_BYTES: u64 = if cfg!(test) { 16 << 20 } else { 64 << 20 };

/// Why a file cannot be opened, read or written.
#[derive(Debug, Error)]
pub enum StoreError {
    /// The folder cannot be created.
    #[error("cannot create the folder {0}: {1}")]
    Folder(PathBuf, std::io::Error),
    /// Another process has opened the file.
    #[error("{0} is in use by another process: stop that process or choose another folder")]
    InUse(PathBuf),
    /// The file belongs to another node or to placement.
    #[error("{path} belongs to {owner}, not to {own}: choose another folder")]
    WrongOwner {
        /// The file.
        path: PathBuf,
        /// The process that created it.
        owner: String,
        /// The process that tried to open it.
        own: String,
    },
    /// Another version wrote the file.
    #[error(
        "{0} has format {1}, but this version reads format {FORMAT}: use the version that wrote it"
    )]
    Format(PathBuf, String),
    /// The file is damaged.
    #[error(
        "{0} is damaged. Move its folder aside and start with an empty one: the data are then copied from the other nodes"
    )]
    Damaged(PathBuf),
    /// The database reports an error.
    #[error("{0}: {1}")]
    Database(PathBuf, redb::Error),
}

/// A key or a row that a file can store. It is encoded on another thread.
pub trait Stored: Serialize + DeserializeOwned + Clone + Send + 'static {}

impl<T: Serialize + DeserializeOwned + Clone + Send + 'static> Stored for T {}

/// An open file. Cheap to clone.
#[derive(Clone)]
pub struct Store {
    path: Rc<PathBuf>,
    files: Arc<Files>,
    flush_delay: FlushDelay,
    /// Whether redb has found a wrong checksum somewhere in the file.
    is_corrupt: bool,
    /// Whether writes stay in memory, so that the folder does not change.
    is_unchanged: bool,
}

/// The database in the file, and the keys of its large rows. One thread writes at a time.
struct OpenFile {
    path: PathBuf,
    database: Database,
    large_keys: LargeKeys,
}

impl OpenFile {
    fn new(path: PathBuf, database: Database) -> Self {
        Self { path, database, large_keys: LargeKeys::new() }
    }

    /// Calls `write` in a transaction, and commits that durably.
    ///
    /// When redb opens a file that was not closed, as after `kill -9` or a power cut, it checks the whole file. In a
    /// large file, each transaction therefore saves what that check would compute (quick repair). This costs a second
    /// fsync, but keeps the restart short: a node counts as down until it has started, and placement replaces its
    /// replicas if that takes longer than `--replace-after`.
    ///
    /// With a 1.5 GB file and redb 5.0.1, quick repair cut the time to open it from 7–12 s to about 3 s, and made a
    /// one-row transaction take 5–8 ms instead of 2 ms.
    fn commit<T>(
        &mut self,
        write: impl FnOnce(&WriteTransaction, &mut LargeKeys) -> Result<T, redb::Error>,
    ) -> Result<T, redb::Error> {
        let mut transaction = self.database.begin_write()?;
        let is_large = fs::metadata(&self.path).is_ok_and(|file| file.len() >= QUICK_REPAIR_BYTES);
        transaction.set_quick_repair(is_large);
        let result = write(&transaction, &mut self.large_keys)?;
        transaction.commit()?;
        if !is_large {
            // Without quick repair, redb takes a damaged commit for an interrupted one, and silently falls back to the
            // one before. After an empty commit, both have the same rows. A two-phase commit needs as many fsyncs, but
            // one bit without a checksum then selects the commit.
            self.database.begin_write()?.commit()?;
        }
        Ok(result)
    }
}

/// For fault tests: the delay that is added to each flush of a store.
pub type FlushDelay = Rc<Cell<Duration>>;

/// The rows of a file, as a disk of the layer.
pub(crate) struct OpenedDisk<K, V> {
    pub(crate) disk: Disk<K, V>,
    pub(crate) failure: DiskFailure,
    /// The keys of the rows that cannot be read.
    pub(crate) damaged: Vec<K>,
}

impl Store {
    /// Opens the file in `folder`, or creates it for `own`, such as `n1`.
    ///
    /// # Errors
    /// If the file is in use, belongs to another process or cannot be read.
    pub fn open(folder: &Path, own: &str) -> Result<Self, StoreError> {
        crate::private::create_folder(folder)
            .map_err(|e| StoreError::Folder(folder.to_owned(), e))?;
        let path = folder.join(FILE_NAME);
        let error = |error| match error {
            redb::DatabaseError::DatabaseAlreadyOpen => StoreError::InUse(path.clone()),
            error => describe(&path, error.into()),
        };
        if !path.exists() {
            if folder.join(JOURNAL_NAME).exists() {
                return Err(missing(&path));
            }
            // This comes first, so that the next start repeats it after a crash.
            sync_ancestors(folder).map_err(|e| StoreError::Folder(folder.to_owned(), e))?;
            create_file(&path).map_err(error)?;
        }
        let mut builder = Database::builder();
        builder.set_cache_size(CACHE_BYTES).set_repair_callback(log_repair);
        let is_corrupt = reading(&path, || is_corrupt(&path));
        let database = reading(&path, || builder.open(&path)).map_err(error)?;
        Self::with_file(OpenFile::new(path, database), own, is_corrupt)
    }

    /// Checks the format and the owner of `file`, and migrates it.
    fn with_file(mut file: OpenFile, own: &str, is_corrupt: bool) -> Result<Self, StoreError> {
        let path = file.path.clone();
        let found = reading(&path, || read_or_create_metadata(&mut file, own, is_corrupt));
        // From here on, an early return drops the database through `Files`.
        let files = Arc::new(Files::new(file));
        let (owner, format) = found.map_err(|e| describe(&path, e))?;
        if format != FORMAT && !OLDER_FORMATS.contains(&&*format) {
            return Err(StoreError::Format(path, format));
        }
        if owner != own {
            return Err(StoreError::WrongOwner { path, owner, own: own.to_owned() });
        }
        Ok(Self {
            path: Rc::new(path),
            files,
            flush_delay: FlushDelay::default(),
            is_corrupt,
            is_unchanged: false,
        })
    }

    /// A handle with which to change the flush delay.
    #[must_use]
    pub(crate) fn flush_delay(&self) -> FlushDelay {
        Rc::clone(&self.flush_delay)
    }

    fn error(&self, error: redb::Error) -> StoreError {
        describe(&self.path, error)
    }

    /// Whether `folder` has the file of a process.
    pub(crate) fn exists_in(folder: &Path) -> bool {
        folder.join(FILE_NAME).exists()
    }

    /// The cluster that the file belongs to.
    pub(crate) fn identity(&self, has_rows: bool) -> Result<Identity, StoreError> {
        let stored =
            self.files.database().as_ref().map_or(Ok(None), |file| read_metadata(file, "cluster"));
        match stored.map_err(|e| self.error(e))? {
            // A process that has stored nothing may have taken the id of a stranger.
            _ if !has_rows => Ok(Identity::Empty),
            Some(text) => serde_json::from_str(&text).map_err(|_| self.damaged()),
            None => Ok(Identity::Legacy),
        }
    }

    pub(crate) async fn set_identity(&self, identity: Identity) -> Result<(), StoreError> {
        let text = serde_json::to_string(&identity).expect("it consists of numbers");
        self.write(move |file| write_metadata(file, "cluster", &text)).await
    }

    /// Reads all rows into a disk of the layer, which writes its changes back to this file. The disk's callbacks run
    /// as `owner`.
    ///
    /// # Errors
    /// If a row cannot be read.
    pub fn open_disk<K, V>(
        &self,
        handle: RuntimeHandle,
        owner: Owner,
    ) -> Result<(Disk<K, V>, DiskFailure), StoreError>
    where
        K: Stored + Ord + Copy,
        V: Stored,
    {
        let OpenedDisk { disk, failure, damaged } = self.open_damaged_disk(handle, owner)?;
        if damaged.is_empty() { Ok((disk, failure)) } else { Err(self.damaged()) }
    }

    /// Like [`open_disk`](Self::open_disk), but leaves out rows that cannot be read. They stay in the file.
    ///
    /// # Errors
    /// If the file or a key cannot be read.
    pub(crate) fn open_damaged_disk<K, V>(
        &self,
        handle: RuntimeHandle,
        owner: Owner,
    ) -> Result<OpenedDisk<K, V>, StoreError>
    where
        K: Stored + Ord + Copy,
        V: Stored,
    {
        let (batch, damaged) =
            self.load(|mark| self.read_journal(mark), || self.create_journal())?;
        let failure = DiskFailure::default();
        let medium = FileMedium::new(self.clone(), handle, owner, failure.clone());
        let disk = Disk::with_medium(Rc::new(medium));
        disk.format(batch);
        Ok(OpenedDisk { disk, failure, damaged })
    }

    /// Reads the database and the old journal, and starts a new one. Returns the rows, and the keys of damaged rows.
    fn load<K: Stored + Ord + Copy, V: Stored>(
        &self,
        read_journal: impl FnOnce(journal::Mark) -> Result<Vec<RowChange<K, V>>, StoreError>,
        create_journal: impl FnOnce() -> Result<Journal, redb::Error>,
    ) -> Result<(Batch<K, V>, Vec<K>), StoreError> {
        let (mut batch, mut damaged) = (Batch::default(), Vec::new());
        let mut has_damaged_key = false;
        let on_row = |key: &[u8], row: Option<V>| match (memcomparable::from_slice(key), row) {
            (Ok(key), Some(row)) => _ = batch.put(key, row),
            (Ok(key), None) => damaged.push(key),
            (Err(_), _) => has_damaged_key = true,
        };
        let mut mark = None;
        if let Some(file) = &mut *self.files.database() {
            let read = || Ok((rows::read(&file.database, on_row)?, files::mark(file)?));
            (file.large_keys, mark) = reading(&self.path, read).map_err(|e| self.error(e))?;
        }
        if has_damaged_key || self.is_corrupt && damaged.is_empty() {
            return Err(self.damaged());
        }
        // The damaged rows explain the wrong checksum, so a corrupt file of an older format can be migrated now.
        if self.is_corrupt
            && let Some(file) = &mut *self.files.database()
        {
            reading(&self.path, || write_metadata(file, "format", FORMAT))
                .map_err(|e| self.error(e))?;
        }
        let recovered = mark.map_or(Ok(Vec::new()), read_journal)?;
        for change in recovered.iter().cloned() {
            match change {
                RowChange::Put(key, row) => {
                    damaged.retain(|other| *other != key);
                    batch.put(key, row);
                }
                RowChange::DeleteRange(from, to) => {
                    damaged.retain(|key| !(from, to).contains(key));
                    batch.delete_range((from, to));
                }
            }
        }
        let started = reading(&self.path, || self.files.start_journal(recovered, create_journal));
        started.transpose().map_err(|e| self.error(e))?;
        Ok((batch, damaged))
    }

    fn journal_path(&self) -> PathBuf {
        self.path.with_file_name(JOURNAL_NAME)
    }

    fn create_journal(&self) -> Result<Journal, redb::Error> {
        if self.is_unchanged {
            return Journal::in_memory();
        }
        let (path, random) =
            (self.journal_path(), getrandom::u64().map_err(std::io::Error::other)?);
        let journal = Journal::create(Box::new(FileBackend::new(File::create(&path)?)), random)?;
        sync_name(&path)?;
        Ok(journal)
    }

    fn read_journal<K: Stored, V: Stored>(
        &self,
        mark: journal::Mark,
    ) -> Result<Vec<RowChange<K, V>>, StoreError> {
        let path = self.journal_path();
        if !path.exists() {
            return Err(missing(&path));
        }
        let file = File::open(&path).map_err(redb::Error::from);
        file.and_then(|file| files::recover(&FileBackend::new(file), mark))
            .map_err(|e| describe(&path, e))
    }

    /// The error for a file with rows that cannot be read.
    pub(crate) fn damaged(&self) -> StoreError {
        StoreError::Damaged((*self.path).clone())
    }

    /// Reserves the next `count` numbers of a sequence. They are never returned again, even after a restart.
    ///
    /// # Errors
    /// If the reservation cannot be written.
    pub(crate) async fn reserve(
        &self,
        sequence: &'static str,
        count: u64,
    ) -> Result<Range<u64>, StoreError> {
        let reserve = move |transaction: &WriteTransaction, _: &mut LargeKeys| {
            let mut sequences = transaction.open_table(SEQUENCES)?;
            let first = sequences.get(sequence)?.map_or(0, |first| first.value());
            sequences.insert(sequence, first + count)?;
            Ok(first..first + count)
        };
        self.write(move |file| file.commit(reserve)).await
    }

    /// Calls `write` with the database, on another thread.
    async fn write<T: Send + 'static>(
        &self,
        write: impl FnOnce(&mut OpenFile) -> Result<T, redb::Error> + Send + 'static,
    ) -> Result<T, StoreError> {
        self.run(|files| files.database().as_mut().map(write)).await
    }

    /// Calls `work` on another thread. Never returns if the files are closed, because then the process ends.
    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Files) -> Option<Result<T, redb::Error>> + Send + 'static,
    ) -> Result<T, StoreError> {
        let files = Arc::clone(&self.files);
        match run_blocking(move || work(&files)).await {
            Some(result) => result.map_err(|e| self.error(e)),
            None => std::future::pending().await,
        }
    }

    /// Moves the journal into the database, and closes that after the write in progress. Otherwise redb checks the whole
    /// file when it is opened again.
    ///
    /// # Errors
    /// If the last changes cannot be written.
    pub async fn close(&self) -> Result<(), StoreError> {
        let (files, journal) = (Arc::clone(&self.files), self.journal_path());
        let is_unchanged = self.is_unchanged;
        let close = move || {
            if files.close().transpose()? == Some(true) && !is_unchanged {
                // A journal that stays is ignored.
                drop(fs::remove_file(journal));
            }
            Ok(())
        };
        run_blocking(close).await.map_err(|e| self.error(e))
    }
}

thread_local! {
    static READING: Cell<Option<PathBuf>> = const { Cell::new(None) };
}

/// Redb panics on some damaged pages. This is the error to report if the thread panics now.
pub(crate) fn error_behind_panic() -> Option<StoreError> {
    READING.take().map(StoreError::Damaged)
}

fn reading<T>(path: &Path, read: impl FnOnce() -> T) -> T {
    READING.set(Some(path.to_owned()));
    let result = read();
    READING.take();
    result
}

/// The error for one of the two files, if the other one needs it.
fn missing(path: &Path) -> StoreError {
    let text = "the file is missing. Put it back, or start with an empty folder";
    StoreError::Database(path.to_owned(), std::io::Error::other(text).into())
}

fn describe(path: &Path, error: redb::Error) -> StoreError {
    match error {
        redb::Error::Corrupted(_)
        | redb::Error::TableDoesNotExist(_)
        | redb::Error::TableTypeMismatch { .. } => StoreError::Damaged(path.to_owned()),
        redb::Error::Io(error)
            if matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) =>
        {
            StoreError::Damaged(path.to_owned())
        }
        error => StoreError::Database(path.to_owned(), error),
    }
}

/// Lets redb check a small file that was closed. That also covers the pages that lead to the rows.
fn is_corrupt(path: &Path) -> bool {
    let mut builder = Database::builder();
    builder.set_cache_size(CACHE_BYTES).set_check_integrity_on_open(true);
    fs::metadata(path).is_ok_and(|file| file.len() < QUICK_REPAIR_BYTES)
        && matches!(
            builder.open_read_only(path).map_err(redb::Error::from),
            Err(redb::Error::Corrupted(_))
        )
}

fn read_metadata(file: &OpenFile, name: &str) -> Result<Option<String>, redb::Error> {
    match file.database.begin_read()?.open_table(METADATA) {
        Err(redb::TableError::TableDoesNotExist(_)) => Ok(None),
        table => Ok(table?.get(name)?.map(|value| value.value().to_owned())),
    }
}

fn write_metadata(file: &mut OpenFile, name: &str, value: &str) -> Result<(), redb::Error> {
    file.commit(|transaction, _| {
        transaction.open_table(METADATA)?.insert(name, value)?;
        Ok(())
    })
}

/// Returns the owner and the format of the file. A new file gets `own` and [`FORMAT`]. A file of the owner with an
/// older format is migrated, unless it is corrupt.
fn read_or_create_metadata(
    file: &mut OpenFile,
    own: &str,
    is_corrupt: bool,
) -> Result<(String, String), redb::Error> {
    // A write would give damaged data a valid checksum.
    match read_metadata(file, "owner")?.zip(read_metadata(file, "format")?) {
        Some(found) if found.0 == own && found.1 == FORMAT => return Ok(found),
        Some(found) if found.0 == own && is_corrupt && CHECKED_FORMATS.contains(&&*found.1) => {
            return Ok(found);
        }
        _ if is_corrupt => return Err(redb::Error::Corrupted("a checksum is wrong".into())),
        _ => {}
    }
    file.commit(|transaction, _| {
        let mut metadata = transaction.open_table(METADATA)?;
        // In any but a new file, an empty table would hide that one is missing.
        if metadata.get("format")?.is_none() {
            rows::create(transaction)?;
        }
        let mut read_or_create = |name, default: &str| -> Result<String, redb::Error> {
            if let Some(value) = metadata.get(name)? {
                return Ok(value.value().to_owned());
            }
            metadata.insert(name, default)?;
            Ok(default.to_owned())
        };
        let mut found = (read_or_create("owner", own)?, read_or_create("format", FORMAT)?);
        if found.0 == own && OLDER_FORMATS.contains(&&*found.1) {
            if !CHECKED_FORMATS.contains(&&*found.1) {
                rows::migrate(transaction)?;
            }
            metadata.insert("format", FORMAT)?;
            FORMAT.clone_into(&mut found.1);
        }
        Ok(found)
    })
}

fn log_repair(session: &mut RepairSession) {
    info!("checks its file, which was not closed: {:.0} %", session.progress() * 100.0);
}

/// Creates an empty file at `path` atomically, because redb refuses a half-written file after a crash.
fn create_file(path: &Path) -> Result<(), redb::DatabaseError> {
    let partial = path.with_extension("partial");
    if partial.exists() {
        fs::remove_file(&partial)?;
    }
    drop(Database::create(&partial)?);
    fs::rename(&partial, path)?;
    Ok(sync_name(path)?)
}

/// Reports that a disk has failed. The process must then stop, because its recent writes may be lost.
#[derive(Clone, Default)]
pub struct DiskFailure(Rc<(RefCell<Option<StoreError>>, Notify)>);

impl DiskFailure {
    /// Waits until the disk fails, and returns the reason.
    pub async fn wait(&self) -> StoreError {
        loop {
            if let Some(error) = self.0.0.take() {
                return error;
            }
            self.0.1.notified().await;
        }
    }

    fn report(&self, error: StoreError) {
        self.0.0.replace(Some(error));
        self.0.1.notify_one();
    }
}
