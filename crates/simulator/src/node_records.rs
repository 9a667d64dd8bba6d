//! What one node's stores have done, for the checkers.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::channel::oneshot;
use openraft::alias::{LogIdOf, SnapshotMetaOf, StoredMembershipOf};
use openraft::entry::RaftEntry;
use openraft::{Membership, RaftTypeConfig};
use shardscope_runtime::event::{EntryKind, EventKind};
use shardscope_runtime::id::{NodeId, ReplicaAddress, ReplicaId};
use shardscope_runtime::key::{Epoch, Key, KeyRange};
use shardscope_runtime::probe::{Config, EntryFact, Fact, LogPoint, RowFact, SnapshotFact};
use shardscope_runtime::runtime::{Owner, Rng, Time};

use crate::SimulatedConfig;
use crate::calls::Calls;
use crate::debug_digest::debug_digest;
use crate::log_model::{FoundLog, LogModel};
use crate::observer::{Observer, SHARD};
use crate::states::State;
use crate::system::files::NodeFiles;
use crate::undropped::Crashed;
use crate::version::next_index;

/// One of so many file operations fails while a snapshot is installed.
const INSTALL_OPERATIONS: u64 = 8;
const RANGE: KeyRange = KeyRange { start: Key(1), end: Key(2) };

/// What one node's stores have done. Outlives its crashes.
pub(crate) struct NodeRecords<C: SimulatedConfig> {
    pub(crate) observer: Rc<Observer<C>>,
    pub(crate) node: NodeId,
    pub(crate) files: NodeFiles,
    pub(crate) crashed: Rc<Crashed>,
    pub(crate) calls: Arc<Calls>,
    pub(crate) flush_latency: Cell<Duration>,
    /// When the disk has done all flushes so far.
    busy_until: Cell<Time>,
    /// While the disk is held: the flushes that wait. Each goes on when its sender is dropped.
    held: RefCell<Option<Vec<oneshot::Sender<()>>>>,
    pub(crate) log: RefCell<LogModel<C>>,
    /// What waits until an entry is durable.
    waiting: RefCell<Vec<(u64, oneshot::Sender<()>)>>,
    /// Rows that the store has not acknowledged, each with the number of its call.
    unflushed: RefCell<VecDeque<(u64, Rc<Vec<RowFact>>)>>,
    /// The last entry that the state machine was given.
    given: Cell<u64>,
    /// After a crash, the state machine may have applied parts of the entries up to this one.
    unsure_until: Cell<u64>,
    /// The last entry in the newest snapshot.
    snapshot_index: Cell<u64>,
    /// Decides how the state machine gets its entries.
    pub(crate) batches: RefCell<Rng>,
    membership: RefCell<StoredMembershipOf<C>>,
}

impl<C: SimulatedConfig> NodeRecords<C> {
    pub(crate) fn new(
        observer: Rc<Observer<C>>,
        node: NodeId,
        files: NodeFiles,
        flush_latency: Duration,
    ) -> Self {
        let calls = Arc::new(Calls::new(observer.threads));
        let batches = observer.runtime.rng("batches", &[node.0.into()]);
        let records = Self {
            observer,
            node,
            files,
            crashed: Rc::default(),
            calls,
            flush_latency: Cell::new(flush_latency),
            busy_until: Cell::default(),
            held: RefCell::default(),
            log: RefCell::default(),
            waiting: RefCell::default(),
            unflushed: RefCell::default(),
            given: Cell::default(),
            unsure_until: Cell::default(),
            snapshot_index: Cell::default(),
            batches: RefCell::new(batches),
            membership: RefCell::default(),
        };
        let replica = records.replica();
        records.write_durably(vec![RowFact::Record { replica, shard: SHARD, destroyed: false }]);
        records
    }

    pub(crate) fn replica(&self) -> ReplicaId {
        ReplicaId(self.node.0.into())
    }

    pub(crate) fn address(&self) -> ReplicaAddress {
        ReplicaAddress { node: self.node, shard: SHARD, replica: self.replica() }
    }

    pub(crate) fn owner(&self) -> Owner {
        Owner { node: self.node.0, scope: 0 }
    }

    /// Reports that something is wrong with this node.
    pub(crate) fn report(&self, problem: impl std::fmt::Display) {
        self.observer.report(format!("{} {problem}", self.node));
    }

    /// The term of the last saved vote.
    pub(crate) fn term(&self) -> u64 {
        let log = self.log.borrow();
        log.vote().map_or(0, |vote| self.observer.terms.vote(vote).term)
    }

    fn record_written(&self, rows: Vec<RowFact>) -> Rc<Vec<RowFact>> {
        let rows = Rc::new(rows);
        let (node, by) = (self.node, self.owner());
        self.observer.probe.record(|| Fact::Written { node, by, rows: Rc::clone(&rows) });
        rows
    }

    fn record_durable(&self, rows: Rc<Vec<RowFact>>) {
        self.observer.probe.record(|| Fact::Durable { node: self.node, rows });
    }

    /// Writes rows that become durable with this call of the log store, or a later one.
    fn write(&self, call: u64, rows: Vec<RowFact>) {
        let rows = self.record_written(rows);
        self.unflushed.borrow_mut().push_back((call, rows));
    }

    /// Writes rows that are durable at once.
    fn write_durably(&self, rows: Vec<RowFact>) {
        self.record_durable(self.record_written(rows));
    }

    /// Starts a flush. Returns when the disk will have done it and all before it.
    pub(crate) fn start_flush(&self) -> Time {
        let now = self.observer.runtime.now();
        let done = now.max(self.busy_until.get()) + self.flush_latency.get();
        self.busy_until.set(done);
        done
    }

    /// Waits until the disk has done a flush that ends at `done`.
    pub(crate) async fn end_flush(&self, done: Time) {
        let (sender, receiver) = oneshot::channel::<()>();
        self.observer.runtime.at(done, self.owner(), move || drop(sender));
        // The timer drops the sender.
        let _ = receiver.await;
        let released = self.held.borrow_mut().as_mut().map(|waiting| {
            let (sender, receiver) = oneshot::channel();
            waiting.push(sender);
            receiver
        });
        if let Some(released) = released {
            let _ = released.await;
        }
    }

    /// Stops all flushes, or lets them go on. Returns whether that is a change.
    pub(crate) fn hold_disk(&self, is_held: bool) -> bool {
        let (node, changes) = (self.node, self.is_disk_held() != is_held);
        if changes {
            self.held.replace(is_held.then(Vec::new));
            let event = if is_held {
                EventKind::DiskHeld { node }
            } else {
                EventKind::DiskReleased { node }
            };
            self.observer.trace.record(event);
        }
        changes
    }

    pub(crate) fn is_disk_held(&self) -> bool {
        self.held.borrow().is_some()
    }

    /// How long the disk needs for the flushes that it has begun.
    pub(crate) fn flush_backlog(&self) -> Duration {
        let now = self.observer.runtime.now();
        self.busy_until.get().max(now).since(now)
    }

    /// Flushes the disk.
    pub(crate) async fn flush(&self) {
        self.end_flush(self.start_flush()).await;
    }

    /// An entry of the log, for the checkers.
    fn row(&self, entry: &C::Entry, digest: u64) -> RowFact {
        let replica = self.replica();
        let LogPoint { term, index } = self.observer.terms.log_id(&entry.log_id());
        let config = entry.get_membership().map(|membership| self.config(&membership));
        match config {
            // The checkers count from 1. The initial membership, at index 0, is like a snapshot for them.
            Some(config) if index == 0 => {
                let snapshot = SnapshotFact { at: LogPoint::default(), range: RANGE, config };
                RowFact::Snapshot { replica, snapshot }
            }
            config => RowFact::Entry { replica, index, entry: EntryFact { term, digest, config } },
        }
    }

    /// The log store is asked to append these entries. Returns the number of the call.
    pub(crate) fn append(&self, entries: &[C::Entry]) -> u64 {
        let digests: Vec<u64> = entries.iter().map(debug_digest).collect();
        let has_reader = self.observer.record.has_reader;
        let call = self.log.borrow_mut().append(entries, &digests, has_reader);
        let rows = entries.iter().zip(&digests).map(|(entry, digest)| self.row(entry, *digest));
        self.write(call, rows.collect());
        call
    }

    /// The store has acknowledged this call.
    pub(crate) fn acknowledged(&self, call: u64) {
        self.log.borrow_mut().acknowledged(call);
        loop {
            let mut unflushed = self.unflushed.borrow_mut();
            let Some((_, rows)) = unflushed.pop_front_if(|(of, _)| *of <= call) else { break };
            drop(unflushed);
            self.record_durable(rows);
        }
        self.wake_waiting();
    }

    /// Waits until the log store has acknowledged everything up to this entry, or has removed it.
    pub(crate) async fn until_durable(&self, index: u64) {
        if self.log.borrow().is_durable(index) {
            return;
        }
        let (sender, receiver) = oneshot::channel();
        self.waiting.borrow_mut().push((index, sender));
        let _ = receiver.await;
    }

    /// Waits until the log store has acknowledged all entries.
    pub(crate) async fn until_all_durable(&self) {
        let last = self.log.borrow().last_index();
        self.until_durable(last).await;
    }

    fn wake_waiting(&self) {
        let log = self.log.borrow();
        // Dropping a sender wakes its receiver.
        self.waiting.borrow_mut().retain(|(index, _)| !log.is_durable(*index));
    }

    pub(crate) fn vote_saved(&self) {
        let mut log = self.log.borrow_mut();
        log.vote_saved();
        let vote = log.vote().map(|vote| self.observer.terms.vote(vote));
        drop(log);
        let row = vote.map(|vote| RowFact::Vote { replica: self.replica(), vote });
        self.write_durably(row.into_iter().collect());
    }

    /// The log store has removed all entries after this one.
    pub(crate) fn truncated(&self, call: u64, after: Option<&LogIdOf<C>>) {
        let from = next_index::<C>(after);
        let replica = self.replica();
        self.write(call, vec![RowFact::EntriesDeleted { replica, from, to: u64::MAX }]);
        self.wake_waiting();
    }

    /// The log of the store ends at `last`, right after it had to remove all entries after `wanted`.
    pub(crate) fn check_end(&self, last: Option<&LogIdOf<C>>, wanted: Option<&LogIdOf<C>>) {
        let purged = next_index::<C>(self.log.borrow().purged.as_ref());
        let (end, allowed) = (next_index::<C>(last), next_index::<C>(wanted).max(purged));
        if end > allowed {
            self.observer.report(format!(
                "{}'s log store still has entry {} after it had to remove all entries from {allowed} on",
                self.node,
                end - 1
            ));
        }
    }

    /// The log store has removed all entries up to this one.
    pub(crate) fn purged(&self, until: &LogIdOf<C>) {
        let at = self.observer.terms.log_id(until);
        let replica = self.replica();
        self.write_durably(vec![
            RowFact::Purged { replica, at },
            RowFact::EntriesDeleted { replica, from: 0, to: at.index },
        ]);
        self.wake_waiting();
    }

    fn config(&self, membership: &Membership<C::NodeId, C::Node>) -> Rc<Config> {
        let position = |node: &C::NodeId| self.observer.terms.position(node);
        let voters = membership.get_joint_config().iter();
        Rc::new(Config {
            voters: voters
                .map(|voters| voters.iter().map(|node| ReplicaId(position(node).into())).collect())
                .collect(),
            nodes: membership
                .nodes()
                .map(|(node, _)| (ReplicaId(position(node).into()), NodeId(position(node))))
                .collect(),
        })
    }

    /// The state machine gets an entry.
    pub(crate) fn give(&self, entry: &C::Entry) {
        self.given.set(self.given.get().max(entry.index()));
        self.observer.begin_apply(entry);
    }

    /// Whether the node's state after this entry is known. After a crash, parts of later entries may be in it already.
    pub(crate) fn knows_state(&self, index: u64) -> bool {
        index >= self.unsure_until.get()
    }

    /// The state machine has applied an entry.
    pub(crate) fn applied(&self, entry: &AppliedEntry<C>, state: Option<&State>) {
        let at = self.observer.terms.log_id(&entry.log_id);
        let LogPoint { term, index } = at;
        if let Some(membership) = &entry.membership {
            *self.membership.borrow_mut() =
                StoredMembershipOf::<C>::new(Some(entry.log_id.clone()), membership.clone());
        }
        if index == 0 {
            return;
        }
        let ReplicaAddress { node, shard, replica } = self.address();
        let (address, digest) = (self.address(), entry.digest);
        self.observer.probe.record(|| Fact::Applied { address, at, digest });
        let kind = if entry.membership.is_some() { EntryKind::Membership } else { EntryKind::Data };
        let digest = state.map_or(0, |state| state.digest);
        let event = EventKind::Applied { node, shard, replica, index, term, kind, digest };
        self.observer.trace.record(event);
        if let Some(difference) = self.difference(index, state) {
            self.observer.report(format!(
                "{node}'s state machine has a different state from the others after it has applied {entry}{difference}"
            ));
        }
    }

    fn difference(&self, index: u64, state: Option<&State>) -> Option<String> {
        let state = state.filter(|_| self.knows_state(index))?;
        self.observer.states.compare(index, self.node, state)
    }

    /// A snapshot with this last entry and membership is durable.
    pub(crate) fn has_snapshot(
        &self,
        last: Option<&LogIdOf<C>>,
        membership: &StoredMembershipOf<C>,
    ) -> LogPoint {
        let Some(last) = last else { return LogPoint::default() };
        let at = self.observer.terms.log_id(last);
        self.snapshot_index.set(self.snapshot_index.get().max(at.index));
        let config = self.config(membership.membership());
        let snapshot = SnapshotFact { at, range: RANGE, config };
        self.write_durably(vec![RowFact::Snapshot { replica: self.replica(), snapshot }]);
        at
    }

    /// The state machine returned this snapshot. After a crash or an error, it may have one whose call had not returned.
    pub(crate) fn found_snapshot(&self, meta: &SnapshotMetaOf<C>) {
        let last = meta.last_log_id.as_ref();
        if last.is_some_and(|last| last.index() > self.snapshot_index.get()) {
            self.has_snapshot(last, &meta.last_membership);
        }
    }

    /// The node has built a snapshot.
    pub(crate) fn snapshot_built(
        &self,
        last: Option<&LogIdOf<C>>,
        membership: &StoredMembershipOf<C>,
    ) {
        let LogPoint { index, .. } = self.has_snapshot(last, membership);
        let ReplicaAddress { node, shard, replica } = self.address();
        self.observer.trace.record(EventKind::SnapshotTaken { node, shard, replica, index });
    }

    /// Only this many more bytes fit on the node's disk.
    pub(crate) fn fill_disk(&self, room: u64) {
        if self.files.exist() {
            self.files.fill(room);
            self.calls.failure.set_disk_full(true);
        }
    }

    /// The node's disk has room again.
    pub(crate) fn free_disk(&self) {
        self.files.free();
        self.calls.failure.set_disk_full(false);
    }

    /// The state machine is asked to install a snapshot up to this entry.
    pub(crate) fn install(&self, last: Option<&LogIdOf<C>>) {
        if self.files.exist() && self.observer.fails_at_install.take() {
            let runtime = &self.observer.runtime;
            let mut rng = runtime.rng("failed install", &[runtime.now().as_nanos()]);
            let after = u32::try_from(rng.below(INSTALL_OPERATIONS)).unwrap_or_default();
            self.calls.failure.plan(after, false);
        }
        self.given.set(self.given.get().max(last.map_or(0, LogIdOf::<C>::index)));
    }

    /// The state machine has installed a snapshot, and has this state then.
    pub(crate) fn installed(
        &self,
        last: Option<&LogIdOf<C>>,
        membership: &StoredMembershipOf<C>,
        state: Option<&State>,
    ) {
        let LogPoint { term, index } = self.has_snapshot(last, membership);
        let ReplicaAddress { node, shard, replica } = self.address();
        *self.membership.borrow_mut() = membership.clone();
        let (range, epoch, keys) = (RANGE, Epoch::default(), 0);
        let digest = state.map_or(0, |state| state.digest);
        self.observer.trace.record(EventKind::SnapshotInstalled {
            node,
            shard,
            replica,
            index,
            term,
            range,
            epoch,
            keys,
            digest,
        });
        let difference = state.and_then(|state| self.observer.states.compare(index, node, state));
        if let Some(difference) = difference {
            self.report(format_args!(
                "has a different state from the others after `install_snapshot` with a snapshot up to entry {index}{difference}"
            ));
        }
    }

    /// The membership that the state machine has applied last.
    pub(crate) fn membership(&self) -> StoredMembershipOf<C> {
        self.membership.borrow().clone()
    }

    /// The node crashes.
    pub(crate) fn crash(&self) {
        self.busy_until.set(Time::ZERO);
        self.unsure_until.set(self.given.get());
        self.unflushed.borrow_mut().clear();
        self.waiting.borrow_mut().clear();
        self.observer.probe.record(|| Fact::Crashed { node: self.node });
    }

    /// Compares what the log store has after a restart with what it must have.
    pub(crate) fn check_restart(&self, found: &FoundLog<C>) {
        let has_reader = self.observer.record.has_reader;
        let (changed, result) = self.log.borrow_mut().restart(found, has_reader);
        if let Err(problem) = result {
            self.report(problem);
        }
        let replica = self.replica();
        let mut rows = vec![RowFact::EntriesDeleted { replica, from: changed, to: u64::MAX }];
        let entries = found.entries.iter().filter(|entry| entry.index() >= changed.max(1));
        rows.extend(entries.map(|entry| self.row(entry, debug_digest(entry))));
        if let Some(vote) = &found.vote {
            rows.push(RowFact::Vote { replica, vote: self.observer.terms.vote(vote) });
        }
        self.write_durably(rows);
    }

    /// Checks what the state machine says after a restart.
    pub(crate) fn check_applied(&self, applied: Option<&LogIdOf<C>>) {
        let Some(applied) = applied.filter(|applied| applied.index() > self.given.get()) else {
            return;
        };
        self.report(format_args!(
            "says after a restart that it has applied {applied}, but `apply` got only the entries up to {}",
            self.given.get()
        ));
    }
}

/// An entry that goes to the state machine.
pub(crate) struct AppliedEntry<C: RaftTypeConfig> {
    pub(crate) log_id: LogIdOf<C>,
    pub(crate) digest: u64,
    pub(crate) membership: Option<Membership<C::NodeId, C::Node>>,
    /// The entry in the user's words. Empty if nobody will read it.
    pub(crate) text: String,
}

impl<C: RaftTypeConfig> fmt::Display for AppliedEntry<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.text.is_empty() { self.log_id.fmt(f) } else { f.write_str(&self.text) }
    }
}
