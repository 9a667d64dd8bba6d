//! The counters on a disk in memory. Each [`Variant`] is a correct way to write its stores, or a bug.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, mpsc};
use std::thread;
use std::time::{Duration, UNIX_EPOCH};

use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::ready;
use openraft::{BasicNode, EntryPayload};
use openraft_simulator::Simulation;

use super::version::{
    Entry, LogId, Membership, Opened, Types, Vote, members, sleep, spawn, split, values,
};
use super::{Add, Backend, Call, Callback, Counters, Range, Store};

const FATAL_INDEX: u64 = 50;

/// How the stores are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variant {
    /// Every call changes the disk at once.
    Usual,

    // Correct variants.
    /// Each change is on the disk a little before its call returns.
    DurableBeforeReturning,
    /// Appends are on the disk and acknowledged after their call has returned.
    AcknowledgedLater,
    /// The same, but appends are flushed in groups, and only the last callback of each group is called.
    GroupCommit,
    /// The counters are only in memory, and the commit index is not saved. Snapshots are on the disk.
    MachineInMemory,
    /// Each change is made in `tokio::task::spawn_blocking`.
    BlockingTasks,
    /// Each change is made by a thread that is slow.
    OwnThreads,
    /// Each change is made by a slow thread that all nodes share, while the runtime's thread waits.
    SharedPool,
    /// Appends are flushed by a task that waits for a thread.
    FlushedByTask,
    /// A repeated request gets the same answer as the first time.
    AppliesRequestsOnce,
    /// How long a change takes depends on the wall clock, a `HashMap`, `rand` and `select!`.
    UsesEverything,
    /// A thread sleeps in a loop, and never ends.
    BackgroundLoop,
    /// A build takes long, and leaves a newer snapshot alone that was installed meanwhile.
    SlowBuild,
    /// After a restart, the log starts after the snapshot.
    PurgedWhenOpened,
    /// The same, but the entries stay, so the log can end before it starts. Only OpenRaft 0.9 accepts that.
    PurgedOnlyInName,
    /// `apply` panics, and catches that.
    CatchesPanics,

    // Bugs of the log store.
    AcknowledgedBeforeKept,
    /// The same, but the destructor writes the rest.
    KeptByDestructor,
    ForgottenVote,
    /// The default vote is stored.
    DefaultVote,
    /// A vote is stored as not committed.
    UncommittedVote,
    PurgedTooMuch,
    /// Entries are removed one by one, beginning with the first.
    TruncatedInSteps,
    /// One entry too many stays.
    TruncatedTooLittle,
    TruncatedTooMuch,
    /// Entries are removed in memory, and stay on the disk.
    TruncatedInMemory,
    /// A read returns fewer entries while the log is long.
    ShortReads,
    /// A read returns its entries from the last to the first.
    ReversedReads,
    /// A read returns the rest of the log too.
    LongReads,
    /// A read returns a request with different content.
    ChangedReads,
    /// The last purged entry is stored with the leader of the first one.
    PurgedWithoutLeader,
    /// The last entry of the log counts as committed.
    AllCommitted,
    DropsCallback,
    /// After a restart, it finds the end of its log only if that has been purged before.
    EndUnknownUntilPurged,
    /// It finds only its last 200 entries after a restart.
    LongLogLost,
    /// It keeps only the first 255 bytes of a counter's name.
    LongNamesCut,

    // Bugs of the state machine.
    SnapshotWithoutMembership,
    /// A snapshot lacks the counters, which are only in memory. A node loads it when it opens its stores.
    SnapshotWithoutData,
    /// It keeps its old counters when it installs a snapshot.
    InstallsOnlyMetadata,
    MembershipInMemory,
    IgnoresMemberships,
    /// Of a joint configuration, only the newer half is stored.
    HalfOfJoint,
    /// A snapshot has other addresses.
    SnapshotWithOtherNodes,
    /// The membership of a snapshot has the id of its last entry.
    SnapshotWithLateMembership,
    MachineWithoutItsIndex,
    OrderOfAMap,
    /// Each counter also grows by the seconds of the clock.
    AddsTheTime,
    AddsAtRandom,
    /// It answers with the counter that comes first in a `HashMap`.
    AnswersInOrderOfAMap,
    AnswersFromOldCopy,
    AppliesTwice,
    /// It stores the id of the first entry of a batch.
    FirstIdOfBatch,
    /// It answers all requests of a batch from the state after it.
    AnswersAfterBatch,
    /// A build takes long, and replaces a newer snapshot that was installed meanwhile.
    SlowBuildOverwrites,
    /// Neither the counters nor the snapshot are on the disk.
    SnapshotInMemory,
    /// The current snapshot is always that of the initial state.
    EmptySnapshot,
    /// A snapshot claims entries that it does not have.
    SnapshotTooFar,
    BuildNeverEnds,
    /// It stores a membership a moment after the id of its entry.
    MembershipAfterIndex,
    /// `TruncatedInSteps`, `EndUnknownUntilPurged` and `MembershipAfterIndex`.
    ThreeBugs,

    // These end a run, at the entry `FATAL_INDEX`.
    Deadlocks,
    WaitsForPipe,
    Aborts,
    PanicsInTask,
    NeverAcknowledges,
}

pub(crate) fn counters(variant: Variant) -> Simulation<Types, Disk, Opened, Opened> {
    let members = (1..=5).map(|n| (n, BasicNode::default()));
    Simulation::new(members, move |disk: &Disk| disk.open(variant), Add::random).same_state(values)
}

/// What survives a crash.
#[derive(Clone, Default)]
pub(crate) struct Disk(Arc<Mutex<Files>>);

#[derive(Default)]
struct Files {
    vote: Option<Vote>,
    log: BTreeMap<u64, Entry>,
    purged: Option<LogId>,
    machine: Counters,
    snapshot: Option<Counters>,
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

    pub(crate) fn open(&self, variant: Variant) -> (Opened, Opened) {
        split(self.store(variant))
    }

    pub(crate) fn store(&self, variant: Variant) -> Store {
        // What is only in memory gets a separate disk that nothing reopens.
        let (machine, snapshots) = match variant {
            Variant::MachineInMemory | Variant::SnapshotWithoutData => {
                (Self::default(), self.clone())
            }
            Variant::SnapshotInMemory => (Self::default(), Self::default()),
            _ => (self.clone(), self.clone()),
        };
        let (snapshot, applied) =
            ({ snapshots.files().snapshot.clone() }, machine.counters_applied());
        if matches!(variant, Variant::PurgedWhenOpened | Variant::PurgedOnlyInName) {
            let (mut files, last) =
                (self.files(), snapshot.as_ref().and_then(|snapshot| snapshot.applied));
            if variant == Variant::PurgedWhenOpened {
                files.log.retain(|index, _| last.is_none_or(|last| *index > last.index));
            }
            files.purged = last;
        }
        // OpenRaft 0.10 does this itself.
        let loads = variant == Variant::SnapshotWithoutData || !cfg!(feature = "alpha-25");
        if let Some(snapshot) = snapshot.filter(|snapshot| loads && snapshot.applied > applied) {
            machine.files().machine = snapshot;
        }
        while variant == Variant::LongLogLost && self.files().log.len() > 200 {
            self.files().log.pop_first();
        }
        if variant == Variant::MembershipInMemory {
            machine.files().machine.membership = Membership::default();
        }
        if variant == Variant::BackgroundLoop {
            thread::spawn(|| {
                loop {
                    thread::sleep(Duration::from_millis(20));
                }
            });
        }
        let has_no_end = matches!(variant, Variant::EndUnknownUntilPurged | Variant::ThreeBugs)
            && self.files().purged.is_none()
            && self.files().log.len() > 20;
        let memory = Memory { vote: self.files().vote, has_no_end, ..Memory::default() };
        let memory = Arc::new(Mutex::new(memory));
        Store(Arc::new(InMemory { variant, log: self.clone(), machine, snapshots, memory }))
    }

    fn counters_applied(&self) -> Option<LogId> {
        self.files().machine.applied
    }

    /// Changes the disk.
    async fn change(&self, variant: Variant, change: impl FnOnce(&mut Files) + Send + 'static) {
        let disk = self.clone();
        let change = move || change(&mut disk.files());
        match variant {
            Variant::BlockingTasks => {
                tokio::task::spawn_blocking(change).await.expect("it does not panic");
            }
            Variant::OwnThreads => {
                let (sender, receiver) = oneshot::channel();
                thread::spawn(move || {
                    thread::sleep(Duration::from_micros(50));
                    change();
                    sender.send(())
                });
                receiver.await.expect("the thread does not panic");
            }
            Variant::SharedPool => in_pool(change),
            Variant::DurableBeforeReturning => {
                change();
                sleep(Duration::from_millis(2)).await;
            }
            Variant::UsesEverything => {
                tokio::spawn(tokio::time::sleep(unpredictable().await))
                    .await
                    .expect("it does not panic");
                change();
            }
            _ => change(),
        }
    }
}

fn change_membership(
    counters: &mut Counters,
    change: impl FnOnce(&mut Vec<BTreeSet<u64>>, &mut BTreeMap<u64, BasicNode>),
) {
    let old = counters.membership.membership();
    let mut voters = old.get_joint_config().clone();
    let mut nodes = old.nodes().map(|(id, node)| (*id, node.clone())).collect();
    change(&mut voters, &mut nodes);
    counters.membership = Membership::new(*counters.membership.log_id(), members(voters, nodes));
}

/// Runs `work` on a global thread that the first caller starts, and waits for it.
fn in_pool(work: impl FnOnce() + Send + 'static) {
    type Work = Box<dyn FnOnce() + Send>;
    static POOL: LazyLock<mpsc::Sender<Work>> = LazyLock::new(|| {
        let (sender, receiver) = mpsc::channel::<Work>();
        thread::spawn(|| receiver.into_iter().for_each(|work| work()));
        sender
    });
    let (sender, receiver) = mpsc::channel();
    let slow_work = move || {
        thread::sleep(Duration::from_micros(20));
        work();
        sender.send(()).expect("the caller waits");
    };
    POOL.send(Box::new(slow_work)).expect("the thread runs");
    receiver.recv().expect("the thread does not panic");
}

/// Up to two milliseconds, derived from every source of nondeterminism in real runs.
async fn unpredictable() -> Duration {
    let of_map = HashMap::from([(0, ()), (1, ()), (2, ())]).into_keys().next().unwrap_or_default();
    let of_tokio = tokio::select! { one = ready(0) => one, other = ready(1) => other };
    let of_futures = futures::select! { one = ready(0) => one, other = ready(1) => other };
    let of_clock = UNIX_EPOCH.elapsed().expect("it is later").subsec_micros();
    let sum = of_map + of_tokio + of_futures + of_clock + u32::from(rand::random::<u8>());
    Duration::from_millis((sum % 3).into())
}

#[derive(Clone)]
struct InMemory {
    variant: Variant,
    log: Disk,
    machine: Disk,
    snapshots: Disk,
    memory: Arc<Mutex<Memory>>,
}

/// What is lost in a crash.
#[derive(Default)]
struct Memory {
    last_callback: Option<Callback>,
    vote: Option<Vote>,
    unwritten: Vec<Entry>,
    has_no_end: bool,
    /// Entries after this one are removed, but still on the disk.
    truncated_after: Option<u64>,
    /// A cache, for [`Variant::AnswersFromOldCopy`].
    copy: BTreeMap<String, u64>,
}

impl Drop for InMemory {
    fn drop(&mut self) {
        if self.variant == Variant::KeptByDestructor {
            self.write_rest();
        }
    }
}

impl InMemory {
    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().expect("no thread panics")
    }

    fn write_rest(&self) {
        let rest = std::mem::take(&mut self.memory().unwritten);
        self.log.files().log.extend(rest.into_iter().map(|entry| (entry.log_id.index, entry)));
    }

    /// The entries on the disk and in memory.
    fn entries(&self, range: Range) -> Vec<Entry> {
        let (files, memory) = (self.log.files(), self.memory());
        let last = memory.truncated_after.unwrap_or(u64::MAX);
        let written = files.log.range(range).filter(|(index, _)| **index <= last);
        let unwritten = memory.unwritten.iter().filter(|entry| range.contains(&entry.log_id.index));
        written.map(|(_, entry)| entry).chain(unwritten).cloned().collect()
    }

    /// Applies an entry, except for its id. Returns the answer.
    fn apply_one(&self, entry: &Entry) -> u64 {
        let machine = &mut self.machine.files().machine;
        let EntryPayload::Normal(Add { counter, labels, .. }) = &entry.payload else {
            machine.apply(entry);
            if self.variant == Variant::IgnoresMemberships {
                machine.membership = Membership::default();
            }
            if self.variant == Variant::HalfOfJoint {
                change_membership(machine, |voters, _| drop(voters.drain(..voters.len() - 1)));
            }
            return 0;
        };
        let id = labels
            .get("id")
            .filter(|_| self.variant == Variant::AppliesRequestsOnce)
            .map(|id| format!("request {id}"));
        if let Some(answer) = id.as_ref().and_then(|id| machine.values.get(id)) {
            return *answer;
        }
        let mut answer = machine.apply(entry);
        match self.variant {
            Variant::AppliesTwice if entry.log_id.index.is_multiple_of(50) => {
                answer = machine.apply(entry);
            }
            Variant::CatchesPanics => drop(std::panic::catch_unwind(|| panic!("a bad request"))),
            Variant::AnswersFromOldCopy => {
                let copy = &mut self.memory().copy;
                if entry.log_id.index.is_multiple_of(2) {
                    copy.clone_from(&machine.values);
                }
                answer = copy.get(counter).copied().unwrap_or_default();
            }
            Variant::AddsTheTime | Variant::AddsAtRandom => {
                let seconds = UNIX_EPOCH.elapsed().expect("it is later").as_secs();
                let more = if self.variant == Variant::AddsTheTime {
                    seconds
                } else {
                    rand::random::<u8>().into()
                };
                *machine.values.entry(counter.clone()).or_default() += more;
            }
            Variant::AnswersInOrderOfAMap => {
                answer = machine
                    .values
                    .iter()
                    .collect::<HashMap<_, _>>()
                    .into_values()
                    .next()
                    .map_or(0, |first| *first);
            }
            Variant::OrderOfAMap => {
                let map: HashMap<&String, &u64> = machine.values.iter().collect();
                let first = map.keys().next().map_or(0, |first| first.bytes().map(u64::from).sum());
                machine.values.insert("first".into(), first);
            }
            _ => {}
        }
        machine.values.extend(id.map(|id| (id, answer)));
        answer
    }
}

impl Backend for InMemory {
    fn vote(&self) -> Option<Vote> {
        self.memory().vote
    }

    fn save_vote(&self, vote: Vote) -> Call<'_, ()> {
        self.memory().vote = Some(vote);
        let is_kept = self.variant != Variant::ForgottenVote;
        let vote = if self.variant == Variant::DefaultVote { Vote::new(0, 0) } else { vote };
        let vote =
            Vote { committed: vote.committed && self.variant != Variant::UncommittedVote, ..vote };
        self.log
            .change(self.variant, move |files| files.vote = is_kept.then_some(vote))
            .map(Ok)
            .boxed()
    }

    fn purged(&self) -> Option<LogId> {
        self.log.files().purged
    }

    fn committed(&self) -> Option<LogId> {
        self.last().filter(|_| self.variant == Variant::AllCommitted)
    }

    fn last(&self) -> Option<LogId> {
        let last = self.entries(super::owned(&..)).last().map(|entry| entry.log_id);
        last.filter(|_| !self.memory().has_no_end)
    }

    fn read(&self, range: Range) -> Vec<Entry> {
        let end = if self.variant == Variant::LongReads { Bound::Unbounded } else { range.1 };
        let mut entries = self.entries((range.0, end));
        if self.variant == Variant::ShortReads && entries.len() > 3 {
            entries.pop();
        }
        if self.variant == Variant::ReversedReads {
            entries.reverse();
        }
        for entry in entries.iter_mut().filter(|entry| entry.log_id.index == FATAL_INDEX) {
            if let (Variant::ChangedReads, EntryPayload::Normal(add)) =
                (self.variant, &mut entry.payload)
            {
                add.counter.push('!');
            }
        }
        entries
    }

    fn append(&self, mut entries: Vec<Entry>, done: Callback) -> Call<'_, ()> {
        for entry in entries.iter_mut().filter(|_| self.variant == Variant::LongNamesCut) {
            if let EntryPayload::Normal(add) = &mut entry.payload {
                add.counter.truncate(255);
            }
        }
        let is_fatal = entries.iter().any(|entry| entry.log_id.index == FATAL_INDEX);
        self.write_rest();
        self.memory().unwritten = entries;
        Box::pin(async move {
            match self.variant {
                Variant::AcknowledgedBeforeKept | Variant::KeptByDestructor => done(Ok(())),
                Variant::AcknowledgedLater | Variant::FlushedByTask => {
                    let store = self.clone();
                    spawn(async move {
                        if store.variant == Variant::AcknowledgedLater {
                            sleep(Duration::from_millis(3)).await;
                            store.write_rest();
                        } else {
                            tokio::task::spawn_blocking(move || store.write_rest())
                                .await
                                .expect("it does not panic");
                        }
                        done(Ok(()));
                    });
                }
                Variant::GroupCommit => {
                    self.memory().last_callback = Some(done);
                    let store = self.clone();
                    spawn(async move {
                        sleep(Duration::from_millis(3)).await;
                        store.write_rest();
                        let last = store.memory().last_callback.take();
                        last.into_iter().for_each(|done| done(Ok(())));
                    });
                }
                Variant::Deadlocks if is_fatal => drop((self.memory(), self.memory())),
                Variant::WaitsForPipe if is_fatal => {
                    let (reader, _writer) = std::io::pipe().expect("there is a pipe");
                    drop(std::io::read_to_string(reader));
                }
                Variant::Aborts if is_fatal => {
                    drop(std::io::Write::write_all(&mut std::io::stderr(), b"out of counters\n"));
                    std::process::abort();
                }
                Variant::PanicsInTask if is_fatal => {
                    spawn(async { panic!("out of counters") });
                    std::mem::forget(done);
                }
                Variant::DropsCallback if is_fatal => drop(done),
                Variant::NeverAcknowledges if is_fatal => std::future::pending().await,
                _ => {
                    let rest = std::mem::take(&mut self.memory().unwritten).into_iter();
                    let rest = rest.map(|entry| (entry.log_id.index, entry));
                    self.log.change(self.variant, |files| files.log.extend(rest)).await;
                    self.memory().truncated_after = None;
                    done(Ok(()));
                }
            }
            Ok(())
        })
    }

    fn truncate(&self, from: u64) -> Call<'_, ()> {
        self.write_rest();
        let from = from + u64::from(self.variant == Variant::TruncatedTooLittle);
        let from = from.saturating_sub((self.variant == Variant::TruncatedTooMuch).into());
        Box::pin(async move {
            match self.variant {
                Variant::TruncatedInSteps | Variant::ThreeBugs => {
                    for entry in self.entries(super::owned(&(from..))) {
                        self.log.files().log.remove(&entry.log_id.index);
                        sleep(Duration::from_micros(200)).await;
                    }
                }
                Variant::TruncatedInMemory => self.memory().truncated_after = from.checked_sub(1),
                _ => {
                    self.log
                        .change(self.variant, move |files| drop(files.log.split_off(&from)))
                        .await;
                }
            }
            Ok(())
        })
    }

    fn purge(&self, last: LogId) -> Call<'_, ()> {
        self.write_rest();
        let more = if self.variant == Variant::PurgedTooMuch { 2 } else { 0 };
        let is_wrong = self.variant == Variant::PurgedWithoutLeader;
        let purge = move |files: &mut Files| {
            let old = files.purged.filter(|_| is_wrong);
            files.purged = Some(LogId { index: last.index, ..old.unwrap_or(last) });
            files.log.retain(|index, _| *index > last.index + more);
        };
        self.log.change(self.variant, purge).map(Ok).boxed()
    }

    fn counters(&self) -> Counters {
        self.machine.files().machine.clone()
    }

    fn apply(&self, entries: Vec<Entry>) -> Call<'_, Vec<u64>> {
        Box::pin(async move {
            let mut answers = Vec::new();
            for entry in &entries {
                if let (
                    Variant::MembershipAfterIndex | Variant::ThreeBugs,
                    EntryPayload::Membership(_),
                ) = (self.variant, &entry.payload)
                {
                    self.machine.files().machine.applied = Some(entry.log_id);
                    sleep(Duration::from_micros(10)).await;
                }
                answers.push(self.apply_one(entry));
                if self.variant == Variant::MachineWithoutItsIndex {
                    // The index goes into another file, a little later.
                    sleep(Duration::from_millis(2)).await;
                }
                let applied =
                    if self.variant == Variant::FirstIdOfBatch { &entries[0] } else { entry };
                self.machine.files().machine.applied = Some(applied.log_id);
            }
            self.machine.change(self.variant, |_| ()).await;
            for (answer, entry) in answers.iter_mut().zip(&entries) {
                if let (Variant::AnswersAfterBatch, EntryPayload::Normal(add)) =
                    (self.variant, &entry.payload)
                {
                    *answer = self.machine.counters()[&add.counter];
                }
            }
            Ok(answers)
        })
    }

    fn build_snapshot(&self) -> Call<'_, Counters> {
        let (mut snapshot, variant) = (self.counters(), self.variant);
        if variant == Variant::SnapshotWithoutMembership {
            snapshot.membership = Membership::default();
        }
        if variant == Variant::SnapshotWithoutData {
            snapshot.values.clear();
        }
        if variant == Variant::SnapshotWithOtherNodes {
            change_membership(&mut snapshot, |_, nodes| {
                nodes.values_mut().for_each(|node| node.addr.push('!'));
            });
        }
        if variant == Variant::SnapshotWithLateMembership {
            let members = snapshot.membership.membership().clone();
            snapshot.membership = Membership::new(snapshot.applied, members);
        }
        if variant == Variant::SnapshotTooFar {
            snapshot.applied = snapshot.applied.map(|id| LogId { index: id.index + 100, ..id });
        }
        if variant == Variant::BuildNeverEnds {
            return std::future::pending().boxed();
        }
        let saved = snapshot.clone();
        let save = move |files: &mut Files| {
            if variant == Variant::SlowBuildOverwrites
                || files.snapshot.as_ref().is_none_or(|old| old.applied <= saved.applied)
            {
                files.snapshot = Some(saved);
            }
        };
        Box::pin(async move {
            if matches!(variant, Variant::SlowBuild | Variant::SlowBuildOverwrites) {
                // Others build several snapshots meanwhile.
                sleep(Duration::from_millis(if rand::random() { 1_500 } else { 1 })).await;
            }
            self.snapshots.change(variant, save).await;
            Ok(snapshot)
        })
    }

    fn install_snapshot(&self, mut snapshot: Counters) -> Call<'_, ()> {
        let saved = Some(snapshot.clone());
        if self.variant == Variant::InstallsOnlyMetadata {
            snapshot.values = self.machine.counters();
        }
        Box::pin(async move {
            self.snapshots.change(self.variant, move |files| files.snapshot = saved).await;
            self.machine.change(self.variant, move |files| files.machine = snapshot).await;
            Ok(())
        })
    }

    fn snapshot(&self) -> Option<Counters> {
        match self.variant {
            Variant::EmptySnapshot => Some(Counters::default()),
            _ => self.snapshots.files().snapshot.clone(),
        }
    }
}
