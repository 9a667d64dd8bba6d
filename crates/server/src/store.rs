//! Stores the layer's rows in a file, an embedded redb database.
//!
//! The layer reads from an image in memory, which is built when the file is opened. All rows written since the last
//! flush go into one transaction, which ends with an fsync.

mod checksum;
#[cfg(test)]
mod power_cuts;
mod rows;
mod staging;
#[cfg(test)]
mod tests;

use std::cell::{Cell, RefCell};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::channel::oneshot;
use redb::{
    Database, ReadableDatabase, ReadableTable, RepairSession, TableDefinition, WriteTransaction,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shardscope_core::disk::{Batch, Disk, FlushCallback, Medium, RowChange, StagedRow};
use shardscope_core::runtime::Owner;
use thiserror::Error;
use tokio::sync::Notify;
use tokio::task::spawn_local;
use tokio::time::sleep;
use tracing::info;

use crate::blocking::run_blocking;
use crate::frame::identity::Identity;
use crate::host::RuntimeHandle;
use rows::LargeKeys;

#[doc(hidden)]
pub use crate::deprecated::store::*;

/// The owner, the format and the cluster of the file.
const METADATA: TableDefinition<'_, &str, &str> = TableDefinition::new("about");
/// For each sequence, the first number that is not reserved.
const SEQUENCES: TableDefinition<'_, &str, u64> = TableDefinition::new("numbers");
/// The file format that this version writes.
pub(crate) const FORMAT: &str = "7";
/// In the first format, no client id exceeds 16 bits. The others differ in checksums and in where large rows are.
const OLDER_FORMATS: [&str; 6] = ["1", "2", "3", "4", "5", "6"];
const FILE_NAME: &str = "shardscope.redb";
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
    /// `None` once the file is closed.
    file: Arc<Mutex<Option<OpenFile>>>,
    flush_delay: FlushDelay,
    /// Whether redb has found a wrong checksum somewhere in the file.
    is_corrupt: bool,
}

/// The database in the file, and the keys of its large rows. One thread writes at a time.
struct OpenFile {
    path: PathBuf,
    database: Database,
    large_keys: LargeKeys,
}

impl OpenFile {
    /// Begins a transaction.
    ///
    /// When redb opens a file that was not closed, as after `kill -9` or a power cut, it checks the whole file. In a
    /// large file, each transaction therefore saves what that check would compute (quick repair). This costs a second
    /// fsync, but keeps the restart short: a node counts as down until it has started, and placement replaces its
    /// replicas if that takes longer than `--replace-after`.
    ///
    /// With a 1.5 GB file and redb 5.0.1, quick repair cut the time to open it from 7–12 s to about 3 s, and made a
    /// one-row transaction take 5–8 ms instead of 2 ms.
    fn begin_write(&self) -> Result<WriteTransaction, redb::Error> {
        let mut transaction = self.database.begin_write()?;
        let is_large = fs::metadata(&self.path).is_ok_and(|file| file.len() >= QUICK_REPAIR_BYTES);
        transaction.set_quick_repair(is_large);
        Ok(transaction)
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
        fs::create_dir_all(folder).map_err(|e| StoreError::Folder(folder.to_owned(), e))?;
        let path = folder.join(FILE_NAME);
        let error = |error| match error {
            redb::DatabaseError::DatabaseAlreadyOpen => StoreError::InUse(path.clone()),
            error => describe(&path, error.into()),
        };
        if !path.exists() {
            create_file(folder, &path).map_err(error)?;
        }
        let mut builder = Database::builder();
        builder.set_cache_size(CACHE_BYTES).set_repair_callback(log_repair);
        let is_corrupt = reading(&path, || is_corrupt(&path));
        let database = reading(&path, || builder.open(&path)).map_err(error)?;
        let file = OpenFile { path: path.clone(), database, large_keys: LargeKeys::new() };
        let found = reading(&path, || read_or_create_metadata(&file, own, is_corrupt));
        let store = Self {
            path: Rc::new(path),
            file: Arc::new(Mutex::new(Some(file))),
            flush_delay: FlushDelay::default(),
            is_corrupt,
        };
        let (owner, format) = found.map_err(|e| store.error(e))?;
        let path = || (*store.path).clone();
        if format != FORMAT {
            return Err(StoreError::Format(path(), format));
        }
        if owner != own {
            return Err(StoreError::WrongOwner { path: path(), owner, own: own.to_owned() });
        }
        Ok(store)
    }

    /// A handle with which to change the flush delay.
    #[must_use]
    pub fn flush_delay(&self) -> FlushDelay {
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
            lock(&self.file).as_ref().map_or(Ok(None), |file| read_metadata(file, "cluster"));
        match stored.map_err(|e| self.error(e))? {
            // A process that has stored nothing may have taken the id of a stranger.
            _ if !has_rows => Ok(Identity::Empty),
            Some(text) => serde_json::from_str(&text).map_err(|_| self.damaged()),
            None => Ok(Identity::Legacy),
        }
    }

    pub(crate) async fn set_identity(&self, identity: Identity) -> Result<(), StoreError> {
        let text = serde_json::to_string(&identity).expect("it consists of numbers");
        let write = move |file: &mut OpenFile| {
            let transaction = file.begin_write()?;
            transaction.open_table(METADATA)?.insert("cluster", &*text)?;
            Ok(transaction.commit()?)
        };
        self.write(write).await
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
        let (mut batch, mut damaged) = (Batch::default(), Vec::new());
        let mut has_damaged_key = false;
        let on_row = |key: &[u8], row: Option<V>| match (memcomparable::from_slice(key), row) {
            (Ok(key), Some(row)) => _ = batch.put(key, row),
            (Ok(key), None) => damaged.push(key),
            (Err(_), _) => has_damaged_key = true,
        };
        if let Some(file) = &mut *lock(&self.file) {
            file.large_keys = reading(&self.path, || rows::read(&file.database, on_row))
                .map_err(|e| self.error(e))?;
        }
        if has_damaged_key || self.is_corrupt && damaged.is_empty() {
            return Err(self.damaged());
        }
        let failure = DiskFailure::default();
        let (store, (unflushed, staging_turn)) = (self.clone(), Default::default());
        let medium =
            FileMedium { store, handle, owner, unflushed, staging_turn, failure: failure.clone() };
        let disk = Disk::with_medium(Rc::new(medium));
        disk.format(batch);
        Ok(OpenedDisk { disk, failure, damaged })
    }

    /// The error for a file with rows that cannot be read.
    pub(crate) fn damaged(&self) -> StoreError {
        StoreError::Damaged((*self.path).clone())
    }

    /// Reserves the next `count` numbers of a sequence. They are never returned again, even after a restart.
    ///
    /// # Errors
    /// If the reservation cannot be written.
    pub async fn reserve(
        &self,
        sequence: &'static str,
        count: u64,
    ) -> Result<Range<u64>, StoreError> {
        let reserve = move |file: &mut OpenFile| -> Result<Range<u64>, redb::Error> {
            let transaction = file.begin_write()?;
            let mut sequences = transaction.open_table(SEQUENCES)?;
            let first = sequences.get(sequence)?.map_or(0, |first| first.value());
            sequences.insert(sequence, first + count)?;
            drop(sequences);
            transaction.commit()?;
            Ok(first..first + count)
        };
        self.write(reserve).await
    }

    /// Calls `write` on another thread. Never returns if the file is closed, because then the process ends.
    async fn write<T: Send + 'static>(
        &self,
        write: impl FnOnce(&mut OpenFile) -> Result<T, redb::Error> + Send + 'static,
    ) -> Result<T, StoreError> {
        let file = Arc::clone(&self.file);
        match run_blocking(move || lock(&file).as_mut().map(write)).await {
            Some(written) => written.map_err(|e| self.error(e)),
            None => std::future::pending().await,
        }
    }

    /// Closes the file after the write in progress. Otherwise redb checks the whole file when it is opened again.
    ///
    /// # Errors
    /// If the last changes cannot be written.
    pub async fn close(&self) -> Result<(), StoreError> {
        let file = Arc::clone(&self.file);
        let close = move || lock(&file).take().map_or(Ok(()), |file| file.database.close());
        run_blocking(close).await.map_err(|e| self.error(e.into()))
    }
}

fn lock(file: &Mutex<Option<OpenFile>>) -> MutexGuard<'_, Option<OpenFile>> {
    file.lock().expect("a panic ends the process")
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

fn describe(path: &Path, error: redb::Error) -> StoreError {
    match error {
        redb::Error::Corrupted(_) => StoreError::Damaged(path.to_owned()),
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

/// Returns the owner and the format of the file. A new file gets `own` and [`FORMAT`]. A file of the owner with an
/// older format is migrated.
fn read_or_create_metadata(
    file: &OpenFile,
    own: &str,
    is_corrupt: bool,
) -> Result<(String, String), redb::Error> {
    // A write would give damaged data a valid checksum.
    match read_metadata(file, "owner")?.zip(read_metadata(file, "format")?) {
        Some(found) if found.0 == own && found.1 == FORMAT => return Ok(found),
        _ if is_corrupt => return Err(redb::Error::Corrupted("a checksum is wrong".into())),
        _ => {}
    }
    let transaction = file.begin_write()?;
    rows::create(&transaction)?;
    let mut metadata = transaction.open_table(METADATA)?;
    let mut read_or_create = |name, default: &str| -> Result<String, redb::Error> {
        if let Some(value) = metadata.get(name)? {
            return Ok(value.value().to_owned());
        }
        metadata.insert(name, default)?;
        Ok(default.to_owned())
    };
    let mut found = (read_or_create("owner", own)?, read_or_create("format", FORMAT)?);
    if found.0 == own && OLDER_FORMATS.contains(&&*found.1) {
        rows::migrate(&transaction)?;
        metadata.insert("format", FORMAT)?;
        FORMAT.clone_into(&mut found.1);
    }
    drop(metadata);
    transaction.commit()?;
    Ok(found)
}

fn log_repair(session: &mut RepairSession) {
    info!("checks its file, which was not closed: {:.0} %", session.progress() * 100.0);
}

/// Creates an empty file at `path` atomically, because redb refuses a half-written file after a crash.
fn create_file(folder: &Path, path: &Path) -> Result<(), redb::DatabaseError> {
    let partial = path.with_extension("partial");
    if partial.exists() {
        fs::remove_file(&partial)?;
    }
    drop(Database::create(&partial)?);
    fs::rename(&partial, path)?;
    // Makes the name durable. Not every system can open a folder.
    if let Ok(folder) = File::open(folder) {
        folder.sync_all()?;
    }
    Ok(())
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

/// Changes, and which of them are staged.
type Unflushed<K, V> = (Vec<RowChange<K, V>>, Vec<rows::StagedChange>);

/// Writes the changes of one disk to the store.
struct FileMedium<K, V> {
    store: Store,
    handle: RuntimeHandle,
    owner: Owner,
    /// Changes since the last flush began.
    unflushed: Rc<RefCell<Unflushed<K, V>>>,
    /// Only one row is staged at a time, so a flush waits for at most one such transaction.
    staging_turn: Rc<tokio::sync::Mutex<u64>>,
    failure: DiskFailure,
}

impl<K: Stored, V: Stored> Medium<K, V> for FileMedium<K, V> {
    fn write(&self, changes: &[RowChange<K, V>]) {
        self.unflushed.borrow_mut().0.extend_from_slice(changes);
    }

    fn stage(&self, key: &K, row: &V, done: oneshot::Sender<StagedRow>) {
        let (store, key, row) = (self.store.clone(), rows::encode_key(key), row.clone());
        let (handle, owner, failure) = (self.handle.clone(), self.owner, self.failure.clone());
        let (turn, unflushed) = (Rc::clone(&self.staging_turn), Rc::clone(&self.unflushed));
        spawn_local(async move {
            let mut turn = turn.lock().await;
            if done.is_canceled() {
                return;
            }
            *turn += 1;
            let (id, file) = (*turn, Arc::clone(&store.file));
            let use_staged = Box::new(move || {
                let (changes, staged) = &mut *unflushed.borrow_mut();
                staged.push(rows::StagedChange { position: changes.len(), id });
            });
            match run_blocking(move || staging::stage(&file, id, &key, &row)).await {
                Ok(()) => handle.run_as(owner, || drop(done.send(use_staged))),
                Err(error) => failure.report(store.error(error)),
            }
        });
    }

    fn flush(&self, awaited: bool, done: FlushCallback) -> bool {
        // An fsync is half the cost of a write. Rows that nobody waits for are written with the next flush.
        if !awaited {
            return false;
        }
        let (store, (changes, staged)) = (self.store.clone(), self.unflushed.take());
        let (handle, owner, failure) = (self.handle.clone(), self.owner, self.failure.clone());
        spawn_local(async move {
            let delay = store.flush_delay.get();
            if !delay.is_zero() {
                sleep(delay).await;
            }
            let commit = move |file: &mut OpenFile| {
                rows::write(file.begin_write()?, &mut file.large_keys, &changes, &staged)
            };
            match store.write(commit).await {
                Ok(()) => handle.run_as(owner, done),
                Err(error) => failure.report(error),
            }
        });
        true
    }

    /// Does nothing: a real crash ends the process, and the medium with it.
    fn crashed(&self) {}
}
