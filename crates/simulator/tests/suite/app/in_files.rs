//! The same counters, with all data in real files. Each [`Files`] is a correct way to write them, or a bug.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, mpsc};

use openraft::BasicNode;
use openraft_simulator::{Folder, Simulation};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::version::{Entry, LogId, Opened, Types, Vote, split, values};
use super::{Add, Backend, Call, Callback, Counters, Range, Store};

/// How the files are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Files {
    /// All files are flushed before a call returns.
    Flushed,
    /// The directory is flushed too, after each rename. No other variant survives `strict_directories`.
    DirectoryFlushed,
    /// Like `Flushed`, but in tokio's blocking threads, as `tokio::fs` does it.
    BlockingTasks,
    /// A thread flushes the log, and then acknowledges its entries.
    FlushedByThread,
    /// Most of its snapshots and purges are only in memory, so a crash loses both.
    CompactedLater,

    // Bugs.
    NeverFlushed,
    /// It calls `sync_file_range` in place of a flush.
    WrittenBack,
    VoteNotFlushed,
    /// A thread acknowledges the entries, and then flushes the log.
    AcknowledgedBeforeFlush,
    /// The log is written into a new file, which is not flushed.
    RewriteNotFlushed,
    /// A truncation is a note in a file of its own, which is not flushed.
    TruncationNotFlushed,
    /// A truncation writes the log again, in place.
    TruncationNotAtomic,
    /// Entries stay in a buffer until the next call. The destructor writes it.
    Buffered,
    /// A write to the log that fails, for example on a full disk, counts as done.
    WriteErrorsIgnored,
    /// If a flush of the log fails, it drops the callback and returns as usual.
    #[cfg(feature = "alpha-25")]
    FlushErrorsIgnored,
    /// If the log cannot be read, it counts as empty.
    ErrorsAsEmptyLog,
    /// A snapshot is installed in two steps: first its index, then its data.
    SnapshotInTwoSteps,
    /// Like `CompactedLater`, and an installed snapshot is only in memory until the next append.
    InstalledLater,
    /// It cannot open a log whose last line is partial.
    PartialLineIsError,
    /// A new snapshot overwrites the old one.
    SnapshotInPlace,
}

pub(crate) fn counters_in_files(files: Files) -> Simulation<Types, Folder, Opened, Opened> {
    let open = async move |_, folder: &Path| {
        let inner = Inner::open(folder, files).expect("the files can be read");
        split(Store(Arc::new(InFiles(Arc::new(Mutex::new(inner))))))
    };
    Simulation::with_folders((1..=3).map(|n| (n, BasicNode::default())), open, Add::random)
        .same_state(values)
}

/// The log, one entry a line, and other files with one value each.
struct InFiles(Arc<Mutex<Inner>>);

struct Inner {
    folder: PathBuf,
    files: Files,
    vote: Option<Vote>,
    purged: Option<LogId>,
    log: BTreeMap<u64, Entry>,
    log_file: BufWriter<File>,
    machine: Counters,
    snapshot: Option<Counters>,
    /// Sends work to the thread that flushes the log.
    flushes: Option<mpsc::Sender<(File, Callback)>>,
}

fn read<T: DeserializeOwned>(folder: &Path, name: &str) -> io::Result<Option<T>> {
    match fs::read(folder.join(name)) {
        Ok(json) if json.is_empty() => Ok(None),
        Ok(json) => Ok(Some(serde_json::from_slice(&json)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// A later line replaces an earlier one with the same index.
fn read_log(folder: &Path, files: Files) -> io::Result<BTreeMap<u64, Entry>> {
    let (mut log, truncated) =
        (BTreeMap::new(), read::<Vec<LogId>>(folder, "truncated")?.unwrap_or_default());
    for line in BufReader::new(File::open(folder.join("log"))?).lines() {
        // A crash can leave half of the last line.
        let entry = match serde_json::from_str::<Entry>(&line?) {
            Err(_) if files != Files::PartialLineIsError => break,
            entry => entry?,
        };
        log.insert(entry.log_id.index, entry);
    }
    log.retain(|_, entry| !truncated.contains(&entry.log_id));
    Ok(log)
}

fn write_back(file: &File) -> io::Result<()> {
    unsafe extern "C" {
        safe fn sync_file_range(file: i32, at: i64, size: i64, flags: u32) -> i32;
    }
    const WRITE_AND_WAIT: u32 = 7;
    match sync_file_range(file.as_raw_fd(), 0, 0, WRITE_AND_WAIT) {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

fn start_flusher(files: Files) -> Option<mpsc::Sender<(File, Callback)>> {
    let (flushes, waiting) = mpsc::channel::<(File, Callback)>();
    let flush = move |(file, done): (File, Callback)| match files {
        Files::FlushedByThread => done(file.sync_data()),
        _ => drop((done(Ok(())), file.sync_data())),
    };
    matches!(files, Files::FlushedByThread | Files::AcknowledgedBeforeFlush).then(|| {
        std::thread::spawn(move || waiting.into_iter().for_each(flush));
        flushes
    })
}

impl Inner {
    fn open(folder: &Path, files: Files) -> io::Result<Self> {
        let file = OpenOptions::new().create(true).append(true).open(folder.join("log"))?;
        let mut log = match read_log(folder, files) {
            Err(_) if files == Files::ErrorsAsEmptyLog => BTreeMap::new(),
            log => log?,
        };
        if files == Files::SnapshotInPlace && folder.join("snapshot").exists() {
            serde_json::from_slice::<Counters>(&fs::read(folder.join("snapshot"))?)?;
        }
        // A crash can leave entries that were about to be purged, and a snapshot that was about to be loaded.
        let purged: Option<LogId> = read(folder, "purged")?;
        let (machine, snapshot): (Counters, Option<Counters>) =
            (read(folder, "machine")?.unwrap_or_default(), read(folder, "snapshot")?);
        let mut inner = Self {
            folder: folder.to_owned(),
            files,
            vote: read(folder, "vote")?,
            purged,
            log: log.split_off(&purged.map_or(0, |purged| purged.index + 1)),
            log_file: BufWriter::new(file),
            machine: snapshot
                .clone()
                .filter(|snapshot| snapshot.applied > machine.applied)
                .unwrap_or(machine),
            snapshot,
            flushes: start_flusher(files),
        };
        // This removes a partial last line.
        inner.rewrite_log("new-log")?;
        Ok(inner)
    }

    fn sync(&self, file: &File, name: &str) -> io::Result<()> {
        match (self.files, name) {
            (Files::NeverFlushed, _)
            | (Files::VoteNotFlushed, "vote")
            | (Files::RewriteNotFlushed, "new-log")
            | (Files::TruncationNotFlushed, "truncated") => Ok(()),
            (Files::WrittenBack, _) => write_back(file),
            _ => file.sync_all(),
        }
    }

    /// Replaces a file.
    fn write(&self, name: &str, value: &impl Serialize) -> io::Result<()> {
        let is_in_place = (self.files, name) == (Files::SnapshotInPlace, "snapshot");
        let new = if is_in_place { name } else { "new" };
        let mut file = File::create(self.folder.join(new))?;
        file.write_all(&serde_json::to_vec(value)?)?;
        self.sync(&file, name)?;
        self.rename(new, name)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.folder.join(from), self.folder.join(to))?;
        if self.files == Files::DirectoryFlushed {
            File::open(&self.folder)?.sync_all()?;
        }
        Ok(())
    }

    /// Writes the whole log into the file with this name, which then becomes the log.
    fn rewrite_log(&mut self, name: &str) -> io::Result<()> {
        let mut file = BufWriter::new(File::create(self.folder.join(name))?);
        for entry in self.log.values() {
            file.write_all(&line_of(entry)?)?;
        }
        file.flush()?;
        self.sync(file.get_ref(), name)?;
        self.rename(name, "log")?;
        self.log_file = file;
        Ok(())
    }

    fn compacts_later(&self) -> bool {
        matches!(self.files, Files::CompactedLater | Files::InstalledLater)
    }

    /// Writes the snapshot and the purge, if they may be only in memory.
    fn compact(&mut self) -> io::Result<()> {
        if !self.compacts_later() {
            return Ok(());
        }
        self.snapshot.iter().try_for_each(|snapshot| self.write("snapshot", snapshot))?;
        self.purged.iter().try_for_each(|purged| self.write("purged", purged))?;
        self.rewrite_log("new-log")
    }

    fn append(&mut self, entries: Vec<Entry>, done: Callback) -> io::Result<()> {
        if self.log.is_empty() || entries.iter().any(|entry| entry.log_id.index.is_multiple_of(300))
        {
            self.compact()?;
        }
        for entry in entries {
            match self.files {
                Files::WriteErrorsIgnored => {
                    drop(self.log_file.get_mut().write_all(&line_of(&entry)?));
                }
                _ => self.log_file.write_all(&line_of(&entry)?)?,
            }
            self.log.insert(entry.log_id.index, entry);
        }
        if self.files != Files::Buffered {
            self.log_file.flush()?;
        }
        match &self.flushes {
            Some(flushes) => drop(flushes.send((self.log_file.get_ref().try_clone()?, done))),
            None => done(self.sync(self.log_file.get_ref(), "log")),
        }
        Ok(())
    }
}

fn line_of(entry: &Entry) -> io::Result<Vec<u8>> {
    Ok([serde_json::to_vec(entry)?, b"\n".to_vec()].concat())
}

impl InFiles {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().expect("no thread panics")
    }

    fn change<T: Send + 'static>(
        &self,
        change: impl FnOnce(&mut Inner) -> io::Result<T> + Send + 'static,
    ) -> Call<'_, T> {
        let (own, files) = (Self(Arc::clone(&self.0)), self.lock().files);
        let change = move || change(&mut own.lock());
        Box::pin(async move {
            if files == Files::BlockingTasks {
                tokio::task::spawn_blocking(change).await?
            } else {
                change()
            }
        })
    }
}

impl Backend for InFiles {
    fn vote(&self) -> Option<Vote> {
        self.lock().vote
    }

    fn save_vote(&self, vote: Vote) -> Call<'_, ()> {
        self.change(move |inner| inner.write("vote", &vote).map(|()| inner.vote = Some(vote)))
    }

    fn purged(&self) -> Option<LogId> {
        self.lock().purged
    }

    fn last(&self) -> Option<LogId> {
        self.lock().log.values().next_back().map(|entry| entry.log_id)
    }

    fn read(&self, range: Range) -> Vec<Entry> {
        self.lock().log.range(range).map(|(_, entry)| entry.clone()).collect()
    }

    fn append(&self, entries: Vec<Entry>, done: Callback) -> Call<'_, ()> {
        self.change(|inner| match inner.files {
            #[cfg(feature = "alpha-25")]
            Files::FlushErrorsIgnored => {
                let unless_failed = move |flushed: io::Result<()>| {
                    if flushed.is_ok() {
                        done(flushed);
                    }
                };
                inner.append(entries, Box::new(unless_failed))
            }
            _ => inner.append(entries, done),
        })
    }

    fn truncate(&self, from: u64) -> Call<'_, ()> {
        self.change(move |inner| {
            inner.compact()?;
            let removed: Vec<_> =
                inner.log.split_off(&from).into_values().map(|entry| entry.log_id).collect();
            match inner.files {
                Files::TruncationNotFlushed => inner.write("truncated", &removed),
                Files::TruncationNotAtomic => inner.rewrite_log("log"),
                _ => inner.rewrite_log("new-log"),
            }
        })
    }

    fn purge(&self, last: LogId) -> Call<'_, ()> {
        self.change(move |inner| {
            (inner.purged, inner.log) = (Some(last), inner.log.split_off(&(last.index + 1)));
            if inner.compacts_later() {
                return Ok(());
            }
            inner.write("purged", &last)?;
            inner.rewrite_log("new-log")
        })
    }

    fn counters(&self) -> Counters {
        self.lock().machine.clone()
    }

    fn apply(&self, entries: Vec<Entry>) -> Call<'_, Vec<u64>> {
        self.change(move |inner| {
            let answers = entries.iter().map(|entry| inner.machine.apply(entry)).collect();
            inner.machine.applied = entries.last().map(|entry| entry.log_id);
            inner.write("machine", &inner.machine).map(|()| answers)
        })
    }

    fn build_snapshot(&self) -> Call<'_, Counters> {
        self.change(|inner| {
            if !inner.compacts_later() {
                inner.write("snapshot", &inner.machine)?;
            }
            Ok(inner.snapshot.insert(inner.machine.clone()).clone())
        })
    }

    fn install_snapshot(&self, snapshot: Counters) -> Call<'_, ()> {
        self.change(|inner| {
            if inner.files == Files::SnapshotInTwoSteps {
                inner.write(
                    "machine",
                    &Counters { values: inner.machine.values.clone(), ..snapshot.clone() },
                )?;
            }
            // Either order is correct.
            let order = if inner.files == Files::Flushed {
                ["snapshot", "machine"]
            } else {
                ["machine", "snapshot"]
            };
            if inner.files != Files::InstalledLater {
                order.iter().try_for_each(|name| inner.write(name, &snapshot))?;
            }
            (inner.snapshot, inner.machine) = (Some(snapshot.clone()), snapshot);
            Ok(())
        })
    }

    fn snapshot(&self) -> Option<Counters> {
        self.lock().snapshot.clone()
    }
}
