//! A small application to test: counters in memory. Each [`Variant`] is a right way to write its stores, or a bug.

use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::io::{self, Cursor};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

use futures::channel::oneshot;
use futures::{Stream, TryStreamExt};
use openraft::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, EntryPayload, OptionalSend, RaftLogReader, RaftSnapshotBuilder};
use openraft_simulator::{RaftRuntime, Simulation};
use serde::{Deserialize, Serialize};

/// Adds to a counter.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Add {
    pub(crate) counter: String,
    pub(crate) by: u64,
    /// Copies of a map list their entries in different orders.
    pub(crate) labels: HashMap<String, u64>,
}

impl Add {
    pub(crate) fn new(counter: &str, by: u64) -> Self {
        let labels = ["one", "two", "three"].map(|label| (label.to_owned(), by));
        Self { counter: counter.to_owned(), by, labels: labels.into() }
    }

    /// Tells this request from others with the same counter.
    pub(crate) fn with_id(mut self, id: u64) -> Self {
        self.labels.insert("id".to_owned(), id);
        self
    }
}

impl fmt::Display for Add {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} += {}", self.counter, self.by)
    }
}

openraft::declare_raft_types!(pub(crate) Types: D = Add, R = u64, AsyncRuntime = RaftRuntime);

type Entry = <Types as openraft::RaftTypeConfig>::Entry;

/// How the stores are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variant {
    /// Every call changes the disk at once.
    Usual,

    // Right, and merely take their time.
    /// Each change is on the disk a little before its call returns.
    DurableBeforeReturning,
    /// Appends are on the disk and acknowledged after their call has returned.
    AcknowledgedLater,
    /// The counters are only in memory, and the commit index is not saved. Snapshots are on the disk.
    MachineInMemory,
    /// Each change is made in `tokio::task::spawn_blocking`.
    BlockingTasks,
    /// Each change is made by a thread that is slow.
    OwnThreads,
    /// Appends are flushed by a task that waits for a thread.
    FlushedByTask,
    /// A request that comes again gets the first answer again.
    AppliesRequestsOnce,

    // Bugs of the log store.
    AcknowledgedBeforeKept,
    /// The same, but the destructor writes the rest.
    KeptByDestructor,
    ForgottenVote,
    PurgedTooMuch,
    /// Entries are removed one by one, beginning with the first.
    TruncatedInSteps,
    /// One entry too many stays.
    TruncatedTooLittle,
    /// Entries are removed in memory, and stay on the disk.
    TruncatedInMemory,
    /// A read returns fewer entries while the log is long.
    ShortReads,

    // Bugs of the state machine.
    SnapshotWithoutMembership,
    MachineWithoutItsIndex,
    OrderOfAMap,
    AnswersFromOldCopy,
    AppliesTwice,
    /// It stores the id of the first entry of a batch.
    FirstIdOfBatch,
    /// It answers all requests of a batch from the state after it.
    AnswersAfterBatch,
}

/// What survives a crash.
#[derive(Clone, Default)]
pub(crate) struct Disk(Arc<Mutex<Files>>);

#[derive(Default)]
struct Files {
    vote: Option<VoteOf<Types>>,
    log: BTreeMap<u64, Entry>,
    purged: Option<LogIdOf<Types>>,
    machine: Counters,
    snapshot: Option<(SnapshotMetaOf<Types>, Vec<u8>)>,
}

/// The state machine's data.
#[derive(Clone, Default)]
struct Counters {
    values: BTreeMap<String, u64>,
    applied: Option<LogIdOf<Types>>,
    membership: StoredMembershipOf<Types>,
}

impl Disk {
    fn files(&self) -> MutexGuard<'_, Files> {
        self.0.lock().expect("no thread panics")
    }

    pub(crate) fn counters(&self) -> BTreeMap<String, u64> {
        self.files().machine.values.clone()
    }

    /// The first entry of the log.
    pub(crate) fn first_index(&self) -> Option<u64> {
        self.files().log.first_key_value().map(|(index, _)| *index)
    }

    pub(crate) fn open(&self, variant: Variant) -> (LogStore, Machine) {
        let memory = Memory { vote: self.files().vote, ..Memory::default() };
        let log = LogStore { disk: self.clone(), variant, memory: Arc::new(Mutex::new(memory)) };
        // A state machine in memory loses its data in a crash. So it gets a separate disk that nothing reopens.
        let (disk, snapshots) = match variant {
            Variant::MachineInMemory => (Self::default(), self.clone()),
            _ => (self.clone(), self.clone()),
        };
        (log, Machine { disk, snapshots, variant, copy: Arc::default() })
    }

    /// Changes the disk.
    async fn change<T: Send + 'static>(
        &self,
        variant: Variant,
        change: impl FnOnce(&mut Files) -> T + Send + 'static,
    ) -> T {
        let disk = self.clone();
        match variant {
            Variant::BlockingTasks => {
                let task = tokio::task::spawn_blocking(move || change(&mut disk.files()));
                task.await.expect("the change does not panic")
            }
            Variant::OwnThreads => {
                let (sender, receiver) = oneshot::channel();
                thread::spawn(move || {
                    thread::sleep(Duration::from_micros(50));
                    let _ = sender.send(change(&mut disk.files()));
                });
                receiver.await.expect("the thread does not panic")
            }
            Variant::DurableBeforeReturning => {
                let result = change(&mut self.files());
                Types::sleep(Duration::from_millis(2)).await;
                result
            }
            _ => change(&mut self.files()),
        }
    }
}

pub(crate) fn counters(variant: Variant) -> Simulation<Types, Disk, LogStore, Machine> {
    Simulation::new(
        (1..=5).map(|n| (n, BasicNode::default())),
        move |disk: &Disk| disk.open(variant),
        |rng| Add::new(&format!("c{}", rng.below(4)), rng.below(100)),
    )
    .same_state(async |machine: &Machine| machine.counters())
}

/// The right answer to a request.
pub(crate) fn model(counters: &mut BTreeMap<String, u64>, add: &Add, _index: u64) -> u64 {
    let value = counters.entry(add.counter.clone()).or_default();
    *value += add.by;
    *value
}

#[derive(Clone)]
pub(crate) struct LogStore {
    disk: Disk,
    variant: Variant,
    memory: Arc<Mutex<Memory>>,
}

/// What is lost in a crash.
#[derive(Default)]
struct Memory {
    vote: Option<VoteOf<Types>>,
    unwritten: Vec<Entry>,
    /// Entries after this one are removed, but still on the disk.
    truncated_after: Option<u64>,
}

impl LogStore {
    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().expect("no thread panics")
    }

    fn write_rest(&self) {
        let rest = std::mem::take(&mut self.memory().unwritten);
        self.disk.files().log.extend(rest.into_iter().map(|entry| (entry.index(), entry)));
    }

    /// The entries on the disk and in memory.
    fn entries(&self, range: impl RangeBounds<u64> + Clone) -> Vec<Entry> {
        let files = self.disk.files();
        let memory = self.memory();
        let last = memory.truncated_after.unwrap_or(u64::MAX);
        let written = files.log.range(range.clone()).filter(|(index, _)| **index <= last);
        let unwritten = memory.unwritten.iter().filter(|e| range.contains(&e.index()));
        written.map(|(_, entry)| entry).chain(unwritten).cloned().collect()
    }
}

impl Drop for LogStore {
    fn drop(&mut self) {
        if self.variant == Variant::KeptByDestructor && Arc::strong_count(&self.memory) == 1 {
            self.write_rest();
        }
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + fmt::Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        let mut entries = self.entries(range);
        if self.variant == Variant::ShortReads && entries.len() > 3 {
            entries.pop();
        }
        Ok(entries)
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>, io::Error> {
        Ok(self.memory().vote)
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        let last_purged_log_id = self.disk.files().purged;
        let last = self.entries(..).last().map(RaftEntry::log_id);
        Ok(LogState { last_purged_log_id, last_log_id: last.or(last_purged_log_id) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<(), io::Error> {
        let vote = Some(*vote);
        self.memory().vote = vote;
        if self.variant != Variant::ForgottenVote {
            self.disk.change(self.variant, move |files| files.vote = vote).await;
        }
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.write_rest();
        self.memory().unwritten.extend(entries);
        let store = self.clone();
        match self.variant {
            Variant::AcknowledgedBeforeKept | Variant::KeptByDestructor => {}
            Variant::AcknowledgedLater => {
                Types::spawn(async move {
                    Types::sleep(Duration::from_millis(3)).await;
                    store.write_rest();
                    callback.io_completed(Ok(()));
                });
                return Ok(());
            }
            Variant::FlushedByTask => {
                Types::spawn(async move {
                    let flush = tokio::task::spawn_blocking(move || store.write_rest());
                    flush.await.expect("the flush does not panic");
                    callback.io_completed(Ok(()));
                });
                return Ok(());
            }
            _ => {
                let rest = std::mem::take(&mut self.memory().unwritten);
                let write = move |files: &mut Files| {
                    files.log.extend(rest.into_iter().map(|entry| (entry.index(), entry)));
                };
                self.disk.change(self.variant, write).await;
            }
        }
        if self.variant == Variant::TruncatedInMemory {
            self.memory().truncated_after = None;
        }
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<(), io::Error> {
        self.write_rest();
        let more = u64::from(self.variant == Variant::TruncatedTooLittle);
        let from = last.map_or(0, |last| last.index() + 1) + more;
        match self.variant {
            Variant::TruncatedInSteps => {
                let indices: Vec<u64> =
                    self.disk.files().log.range(from..).map(|(index, _)| *index).collect();
                for index in indices {
                    self.disk.files().log.remove(&index);
                    Types::sleep(Duration::from_micros(200)).await;
                }
            }
            Variant::TruncatedInMemory => {
                self.memory().truncated_after = from.checked_sub(1);
            }
            _ => {
                let truncate = move |files: &mut Files| drop(files.log.split_off(&from));
                self.disk.change(self.variant, truncate).await;
            }
        }
        Ok(())
    }

    async fn purge(&mut self, until: LogIdOf<Types>) -> Result<(), io::Error> {
        self.write_rest();
        let more = if self.variant == Variant::PurgedTooMuch { 2 } else { 0 };
        let purge = move |files: &mut Files| {
            files.purged = Some(until);
            files.log.retain(|index, _| *index > until.index() + more);
        };
        self.disk.change(self.variant, purge).await;
        Ok(())
    }
}

#[derive(Clone)]
pub(crate) struct Machine {
    disk: Disk,
    snapshots: Disk,
    variant: Variant,
    /// A cache, for [`Variant::AnswersFromOldCopy`].
    copy: Arc<Mutex<BTreeMap<String, u64>>>,
}

impl Machine {
    pub(crate) fn counters(&self) -> Vec<(String, u64)> {
        self.disk.counters().into_iter().collect()
    }

    /// Applies a request, and returns the answer.
    fn add(&self, Add { counter, by, labels }: &Add, index: u64) -> u64 {
        let mut files = self.disk.files();
        let values = &mut files.machine.values;
        let id = labels.get("id").filter(|_| self.variant == Variant::AppliesRequestsOnce);
        let id = id.map(|id| format!("request {id}"));
        if let Some(answer) = id.as_ref().and_then(|id| values.get(id)) {
            return *answer;
        }
        let value = values.entry(counter.clone()).or_default();
        *value += by;
        if self.variant == Variant::AppliesTwice && index.is_multiple_of(50) {
            *value += by;
        }
        let mut answer = *value;
        if self.variant == Variant::AnswersFromOldCopy {
            let mut copy = self.copy.lock().expect("no thread panics");
            if index.is_multiple_of(2) {
                copy.clone_from(values);
            }
            answer = copy.get(counter).copied().unwrap_or_default();
        }
        if self.variant == Variant::OrderOfAMap {
            let map: HashMap<&String, &u64> = values.iter().collect();
            let first = map.keys().next().map(|first| digest(first)).unwrap_or_default();
            values.insert("first".into(), first);
        }
        if let Some(id) = id {
            values.insert(id, answer);
        }
        answer
    }

    async fn apply_one(&self, entry: &Entry) -> u64 {
        let answer = match &entry.payload {
            EntryPayload::Normal(add) => self.add(add, entry.index()),
            EntryPayload::Membership(membership) => {
                self.disk.files().machine.membership =
                    StoredMembershipOf::<Types>::new(Some(entry.log_id), membership.clone());
                0
            }
            EntryPayload::Blank => 0,
        };
        if self.variant == Variant::MachineWithoutItsIndex {
            // The index goes into another file, a little later.
            Types::sleep(Duration::from_millis(2)).await;
        }
        answer
    }
}

fn digest(text: &str) -> u64 {
    text.bytes().fold(7, |digest, byte| digest * 31 + u64::from(byte))
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = Cursor<Vec<u8>>;
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>), io::Error> {
        let Counters { applied, membership, .. } = self.disk.files().machine.clone();
        Ok((applied, membership))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        let mut is_first = true;
        let mut responders = Vec::new();
        while let Some((entry, responder)) = entries.try_next().await? {
            let answer = self.apply_one(&entry).await;
            let applied = Some(entry.log_id);
            if is_first || self.variant != Variant::FirstIdOfBatch {
                self.disk.change(self.variant, move |files| files.machine.applied = applied).await;
            }
            is_first = false;
            match (responder, entry.payload) {
                (Some(responder), EntryPayload::Normal(add))
                    if self.variant == Variant::AnswersAfterBatch =>
                {
                    responders.push((responder, add.counter));
                }
                (Some(responder), _) => responder.send(answer),
                (None, _) => {}
            }
        }
        for (responder, counter) in responders {
            responder.send(self.disk.counters()[&counter]);
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<Types>,
        snapshot: Cursor<Vec<u8>>,
    ) -> Result<(), io::Error> {
        let machine = Counters {
            values: serde_json::from_slice(snapshot.get_ref())?,
            applied: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        let saved = Some((meta.clone(), snapshot.into_inner()));
        self.snapshots.change(self.variant, move |files| files.snapshot = saved).await;
        self.disk.change(self.variant, move |files| files.machine = machine).await;
        Ok(())
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<SnapshotOf<Types, Cursor<Vec<u8>>>>, io::Error> {
        let snapshot = self.snapshots.files().snapshot.clone();
        Ok(snapshot
            .map(|(meta, data)| SnapshotOf::<Types, _> { meta, snapshot: Cursor::new(data) }))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = Cursor<Vec<u8>>;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, Cursor<Vec<u8>>>, io::Error> {
        let Counters { values, applied, membership } = self.disk.files().machine.clone();
        let data = serde_json::to_vec(&values)?;
        let last_membership = match self.variant {
            Variant::SnapshotWithoutMembership => StoredMembershipOf::<Types>::default(),
            _ => membership,
        };
        let meta = SnapshotMetaOf::<Types> { last_log_id: applied, last_membership };
        let saved = Some((meta.clone(), data.clone()));
        self.snapshots.change(self.variant, move |files| files.snapshot = saved).await;
        Ok(SnapshotOf::<Types, _> { meta, snapshot: Cursor::new(data) })
    }
}
