//! The same counters, with all data in real files. Each [`Files`] is a right way to write them, or a bug.

use std::collections::BTreeMap;
use std::fmt;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, Cursor, Write};
use std::ops::RangeBounds;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use futures::{Stream, TryStreamExt};
use openraft::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{BasicNode, EntryPayload, OptionalSend, RaftLogReader, RaftSnapshotBuilder};
use openraft_simulator::Simulation;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tempfile::TempDir;

use crate::counters::{Add, Types};

type Entry = <Types as openraft::RaftTypeConfig>::Entry;

/// How the files are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Files {
    /// All files are flushed before a call returns.
    Flushed,

    // Bugs.
    NeverFlushed,
    VoteNotFlushed,
    /// The log file is cut, but only its next append is flushed into another file.
    TruncationNotFlushed,
    /// Entries stay in a buffer until the next call. The destructor writes it.
    Buffered,
    /// A write to the log that fails, for example on a full disk, counts as done.
    WriteErrorsIgnored,
    /// If the log cannot be read, it counts as empty.
    ErrorsAsEmptyLog,
    /// A snapshot is installed in two steps: first its index, then its data.
    SnapshotInTwoSteps,
}

/// The folder of a node.
pub(crate) struct Disk(TempDir);

impl Default for Disk {
    fn default() -> Self {
        // Where Linux keeps files in memory, thousands of small ones take less than half of the time.
        let in_memory = TempDir::new_in("/dev/shm");
        Self(in_memory.or_else(|_| TempDir::new()).expect("the system has a temporary folder"))
    }
}

pub(crate) fn counters_in_files(files: Files) -> Simulation<Types, Disk, Store, Store> {
    Simulation::new(
        (1..=3).map(|n| (n, BasicNode::default())),
        move |disk: &Disk| {
            let store = Store::open(disk.0.path(), files).expect("the files can be read");
            (store.clone(), store)
        },
        |rng| Add::new(&format!("c{}", rng.below(4)), rng.below(100)),
    )
    .same_state(async |store: &Store| store.lock().machine.values.clone())
}

/// The log, one entry a line, and other files with one value each. Log and state machine share the folder.
#[derive(Clone)]
pub(crate) struct Store(Arc<Mutex<Inner>>);

pub(crate) struct Inner {
    folder: PathBuf,
    files: Files,
    vote: Option<VoteOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    log: BTreeMap<u64, Entry>,
    log_file: io::BufWriter<File>,
    machine: Machine,
    snapshot: Option<(SnapshotMetaOf<Types>, Vec<u8>)>,
}

#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
struct Machine {
    values: BTreeMap<String, u64>,
    applied: Option<LogIdOf<Types>>,
    membership: StoredMembershipOf<Types>,
}

fn read<T: DeserializeOwned>(folder: &Path, name: &str) -> io::Result<Option<T>> {
    match fs::read(folder.join(name)) {
        Ok(json) => Ok(Some(serde_json::from_slice(&json)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

fn read_log(path: &Path) -> io::Result<BTreeMap<u64, Entry>> {
    let mut log = BTreeMap::new();
    for line in BufReader::new(File::open(path)?).lines() {
        // A crash can leave half of the last line.
        let Ok(entry) = serde_json::from_str::<Entry>(&line?) else { break };
        log.insert(entry.index(), entry);
    }
    Ok(log)
}

impl Store {
    fn open(folder: &Path, files: Files) -> io::Result<Self> {
        let path = folder.join("log");
        let file = OpenOptions::new().create(true).append(true).read(true).open(&path)?;
        let mut log = match read_log(&path) {
            Err(_) if files == Files::ErrorsAsEmptyLog => BTreeMap::new(),
            log => log?,
        };
        // A crash can leave entries that were about to be purged.
        let purged: Option<LogIdOf<Types>> = read(folder, "purged")?.flatten();
        log = log.split_off(&purged.map_or(0, |purged| purged.index() + 1));
        let mut inner = Inner {
            folder: folder.to_owned(),
            files,
            vote: read(folder, "vote")?.flatten(),
            purged,
            log,
            log_file: io::BufWriter::new(file),
            machine: read(folder, "machine")?.unwrap_or_default(),
            snapshot: read(folder, "snapshot")?.flatten(),
        };
        // Removes half a line.
        inner.rewrite_log()?;
        Ok(Self(Arc::new(Mutex::new(inner))))
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().expect("no thread panics")
    }
}

impl Inner {
    fn sync(&self, file: &File) -> io::Result<()> {
        if self.files == Files::NeverFlushed { Ok(()) } else { file.sync_all() }
    }

    /// Replaces a file.
    fn write(&self, name: &str, value: &impl Serialize) -> io::Result<()> {
        let new = self.folder.join("new");
        let mut file = File::create(&new)?;
        file.write_all(&serde_json::to_vec(value)?)?;
        if self.files != Files::VoteNotFlushed || name != "vote" {
            self.sync(&file)?;
        }
        fs::rename(new, self.folder.join(name))?;
        self.sync(&File::open(&self.folder)?)
    }

    /// Writes the whole log into a new file.
    fn rewrite_log(&mut self) -> io::Result<()> {
        let path = self.folder.join("new-log");
        let mut file = File::create(&path)?;
        for entry in self.log.values() {
            serde_json::to_writer(&mut file, entry)?;
            file.write_all(b"\n")?;
        }
        if self.files != Files::TruncationNotFlushed {
            self.sync(&file)?;
        }
        fs::rename(path, self.folder.join("log"))?;
        self.sync(&File::open(&self.folder)?)?;
        let file = OpenOptions::new().append(true).open(self.folder.join("log"))?;
        self.log_file = io::BufWriter::new(file);
        Ok(())
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + fmt::Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.lock().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.lock().vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let inner = self.lock();
        let last = inner.log.values().next_back().map(RaftEntry::log_id);
        Ok(LogState { last_purged_log_id: inner.purged, last_log_id: last.or(inner.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        let mut inner = self.lock();
        inner.vote = Some(*vote);
        inner.write("vote", &Some(vote))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut inner = self.lock();
        for entry in entries {
            let mut line = serde_json::to_vec(&entry)?;
            line.push(b'\n');
            if inner.files == Files::WriteErrorsIgnored {
                drop(inner.log_file.get_mut().write_all(&line));
            } else {
                inner.log_file.write_all(&line)?;
            }
            inner.log.insert(entry.index(), entry);
        }
        if inner.files != Files::Buffered {
            inner.log_file.flush()?;
            inner.sync(inner.log_file.get_ref())?;
        }
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        let mut inner = self.lock();
        inner.log.split_off(&last.map_or(0, |last| last.index() + 1));
        inner.rewrite_log()
    }

    async fn purge(&mut self, until: LogIdOf<Types>) -> io::Result<()> {
        let mut inner = self.lock();
        inner.purged = Some(until);
        inner.write("purged", &Some(until))?;
        inner.log = inner.log.split_off(&(until.index() + 1));
        inner.rewrite_log()
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = Cursor<Vec<u8>>;
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        let Machine { applied, membership, .. } = self.lock().machine.clone();
        Ok((applied, membership))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let mut answers = Vec::new();
        while let Some((entry, responder)) = entries.try_next().await? {
            let machine = &mut self.lock().machine;
            machine.applied = Some(entry.log_id);
            let mut answer = 0;
            match entry.payload {
                EntryPayload::Normal(Add { counter, by, .. }) => {
                    let value = machine.values.entry(counter).or_default();
                    *value += by;
                    answer = *value;
                }
                EntryPayload::Membership(membership) => {
                    machine.membership =
                        StoredMembershipOf::<Types>::new(Some(entry.log_id), membership);
                }
                EntryPayload::Blank => {}
            }
            answers.extend(responder.map(|responder| (responder, answer)));
        }
        let inner = self.lock();
        inner.write("machine", &inner.machine)?;
        answers.into_iter().for_each(|(responder, answer)| responder.send(answer));
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<Types>,
        snapshot: Cursor<Vec<u8>>,
    ) -> io::Result<()> {
        let mut inner = self.lock();
        let data = snapshot.into_inner();
        let old = std::mem::take(&mut inner.machine.values);
        inner.machine = Machine {
            values: serde_json::from_slice(&data)?,
            applied: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        inner.snapshot = Some((meta.clone(), data));
        inner.write("snapshot", &inner.snapshot)?;
        if inner.files == Files::SnapshotInTwoSteps {
            inner.write("machine", &Machine { values: old, ..inner.machine.clone() })?;
        }
        inner.write("machine", &inner.machine)
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> io::Result<Option<SnapshotOf<Types, Cursor<Vec<u8>>>>> {
        let snapshot = self.lock().snapshot.clone();
        Ok(snapshot
            .map(|(meta, data)| SnapshotOf::<Types, _> { meta, snapshot: Cursor::new(data) }))
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = Cursor<Vec<u8>>;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, Cursor<Vec<u8>>>> {
        let mut inner = self.lock();
        let Machine { values, applied, membership } = inner.machine.clone();
        let data = serde_json::to_vec(&values)?;
        let meta = SnapshotMetaOf::<Types> { last_log_id: applied, last_membership: membership };
        inner.snapshot = Some((meta.clone(), data.clone()));
        inner.write("snapshot", &inner.snapshot)?;
        Ok(SnapshotOf::<Types, _> { meta, snapshot: Cursor::new(data) })
    }
}
