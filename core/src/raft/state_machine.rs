//! A replica's state machine: its last durable snapshot plus the committed entries after it.
//!
//! It applies committed entries to the shard's `state`, writes what must be durable together in one batch,
//! and records events. It knows no roles, no peers and no network.

mod contents;
mod membership;
mod merge;
mod snapshot;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;

use futures::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{AsyncRuntime, OptionalSend};

use super::bootstrap;
use super::compaction::Compaction;
use super::entry::{self, Applied, Merge, Proposal, Split, Write};
use super::gate::Gate;
use super::log_store::LogStore;
use super::row_facts::point;
use super::state::{ShardState, SplitResult, members};
use super::to_node::{NotifyNode, ToNode};
use super::types::{
    Entry, EntryPayload, LogId, Membership, NodeBatch, NodeDisk, Part, ReplicaRows, Row, Snapshot,
    SnapshotMeta, StoredMembership, StoredSnapshot, Types,
};
use crate::event::{EntryKind, EventKind};
use crate::id::ReplicaAddress;
use crate::key::{Descriptor, Epoch, Key};
use crate::operation::WriteAnswer;
use crate::probe::{Fact, Probe};
use crate::raft::state::Value;
use crate::trace::Trace;

/// A handle on a replica's state machine; cheap to clone.
#[derive(Clone)]
pub struct StateMachine(Rc<Inner>);

struct Inner {
    address: ReplicaAddress,
    disk: NodeDisk,
    trace: Trace,
    probe: Probe,
    notify: NotifyNode,
    compaction: Compaction,
    /// While the gate is closed, no entry is applied. It is only in memory, so a crash opens it.
    gate: Gate,
    applied: RefCell<AppliedState>,
}

/// The result of all entries applied so far.
#[derive(Default)]
struct AppliedState {
    last: Option<LogId>,
    membership: StoredMembership,
    /// `None` while uninitialized.
    shard: Option<ShardState>,
    /// Whether the replica has applied its own removal. Ids are never reused, so this is final.
    removed: bool,
    /// The merge for which the shard is frozen. It is in no snapshot: see `raft/frozen.rs`.
    frozen: Option<Merge>,
}

impl StateMachine {
    /// Restores the replica's state from its last snapshot on `disk`. Without a snapshot, the replica is
    /// uninitialized.
    pub fn new(
        address: ReplicaAddress,
        disk: NodeDisk,
        (trace, probe): (Trace, Probe),
        notify: NotifyNode,
        compaction: Compaction,
    ) -> Self {
        let applied = match disk.get(&address.replica.row(Part::Snapshot)) {
            Some(Row::Snapshot(stored)) => AppliedState::from_snapshot(&stored.meta, &stored.state),
            _ => AppliedState::default(),
        };
        Self(Rc::new(Inner {
            address,
            disk,
            trace,
            probe,
            notify,
            compaction,
            gate: Gate::default(),
            applied: RefCell::new(applied),
        }))
    }

    /// A state machine without a node, for conformance suites and benchmarks. It holds `state` and has
    /// applied nothing.
    #[must_use]
    pub fn detached(address: ReplicaAddress, disk: NodeDisk, state: ShardState) -> Self {
        let no_node = Rc::new(|_| {});
        let machine =
            Self::new(address, disk, <(Trace, Probe)>::default(), no_node, Compaction::new(0));
        machine.0.applied.borrow_mut().shard = Some(state);
        machine
    }

    /// The shard as this replica has applied it; `None` while uninitialized.
    #[must_use]
    pub fn descriptor(&self) -> Option<Descriptor> {
        let applied = self.0.applied.borrow();
        Some(applied.shard.as_ref()?.descriptor(applied.membership.membership()))
    }

    /// Whether it has a range and data.
    pub(crate) fn is_initialized(&self) -> bool {
        self.0.applied.borrow().shard.is_some()
    }

    /// The value of `key`.
    pub fn get(&self, key: Key) -> Option<Value> {
        self.0.applied.borrow().shard.as_ref()?.data.get(&key).copied()
    }

    /// The stored answer to `write`, if this was its client's last write.
    pub fn answered(&self, write: &Write) -> Option<WriteAnswer> {
        let applied = self.0.applied.borrow();
        let last = applied.shard.as_ref()?.sessions.get(&write.client)?;
        (last.serial == write.serial).then_some(last.answer)
    }

    /// Reads the shard's state; `None` while uninitialized.
    pub fn state<T>(&self, read: impl FnOnce(&ShardState) -> T) -> Option<T> {
        self.0.applied.borrow().shard.as_ref().map(read)
    }

    /// The gate before each entry: while it is closed, nothing is applied.
    pub(crate) fn gate(&self) -> &Gate {
        &self.0.gate
    }

    /// Index of the last applied entry; 0 if there is none.
    pub(crate) fn applied_index(&self) -> u64 {
        self.0.applied.borrow().last.map_or(0, |id| id.index)
    }

    /// The newest applied membership, with its log id.
    pub fn membership(&self) -> StoredMembership {
        self.0.applied.borrow().membership.clone()
    }

    /// Decides when snapshots are taken.
    pub(crate) fn compaction(&self) -> &Compaction {
        &self.0.compaction
    }

    /// The replica's log.
    pub(super) fn log(&self) -> LogStore {
        LogStore::new(self.0.disk.clone(), self.0.address.replica)
    }

    /// Applies an entry. Returns the result for its proposer, and a report for the node if there is one.
    pub(super) fn apply_entry(&self, entry: Entry) -> (Applied, Option<ToNode>) {
        self.0.probe.record(|| Fact::Applied {
            address: self.0.address,
            at: point(Some(&entry.log_id)),
            digest: entry::digest(&entry),
        });
        let Entry { log_id, payload } = entry;
        let epoch_before = self.state(|state| state.epoch);
        let (kind, answer, to_node) = match payload {
            EntryPayload::Blank => (EntryKind::Blank, Applied::Nothing, None),
            EntryPayload::Membership(membership) => {
                let to_node = self.apply_membership(log_id, membership);
                (EntryKind::Membership, Applied::Nothing, to_node)
            }
            EntryPayload::Normal(Proposal::Write(write)) => {
                (EntryKind::Data, self.apply_write(log_id, &write), None)
            }
            EntryPayload::Normal(Proposal::Merge(step, merge)) => {
                (EntryKind::Merge(step), self.apply_merge_step(log_id, step, &merge), None)
            }
            EntryPayload::Normal(Proposal::Split(_)) if self.frozen().is_some() => {
                (EntryKind::Split, Applied::Frozen, None)
            }
            EntryPayload::Normal(Proposal::Split(split)) => {
                let (answer, child) = self.apply_split(log_id, &split);
                let parent = self.0.address.shard;
                let to_node = child.map(|child| ToNode::SplitApplied { child, parent });
                (EntryKind::Split, answer, to_node)
            }
        };
        let mut applied = self.0.applied.borrow_mut();
        invariant!(
            applied.last.is_none_or(|last| last.index < log_id.index),
            "entries are applied in order"
        );
        invariant!(
            epoch_before <= applied.shard.as_ref().map(|it| it.epoch),
            "no entry lowers the epoch"
        );
        applied.last = Some(log_id);
        let ReplicaAddress { node, shard, replica } = self.0.address;
        self.0.trace.record(EventKind::Applied {
            node,
            shard,
            replica,
            index: log_id.index,
            term: log_id.leader_id.term,
            kind,
            digest: applied.shard.as_ref().map_or(0, ShardState::digest),
        });
        (answer, to_node)
    }

    fn apply_write(&self, log_id: LogId, write: &Write) -> Applied {
        let ReplicaAddress { node, shard, replica } = self.0.address;
        let mut applied = self.0.applied.borrow_mut();
        let is_frozen = applied.frozen.is_some();
        plant!(FrozenShardAppliesWrites => let is_frozen = false);
        if is_frozen {
            return Applied::Frozen;
        }
        let Some(state) = &mut applied.shard else { return Applied::Stale };
        plant!(EntrySkipped if (log_id.index + replica.0).is_multiple_of(64) => {
            return Applied::Stale;
        });
        let written = state.write(write, log_id.index);
        match written {
            Applied::Written { fresh, answer, .. } => {
                self.0.trace.record(EventKind::WriteApplied {
                    node,
                    shard,
                    replica,
                    index: log_id.index,
                    client: write.client,
                    serial: write.serial,
                    key: write.key,
                    change: write.change,
                    answer,
                    version: write.version,
                    fresh,
                });
            }
            Applied::SessionExpired => {}
            _ => {
                let named = Epoch { version: write.version, ..state.epoch };
                self.record_stale(log_id, named, state.epoch);
            }
        }
        written
    }

    fn record_stale(&self, log_id: LogId, epoch: Epoch, current: Epoch) {
        let ReplicaAddress { node, shard, .. } = self.0.address;
        let index = log_id.index;
        self.0.trace.record(EventKind::StaleRefused { node, shard, index, epoch, current });
    }

    fn apply_membership(&self, log_id: LogId, membership: Membership) -> Option<ToNode> {
        let mut applied = self.0.applied.borrow_mut();
        // A new replica also applies memberships from before it was added. Those do not remove it.
        let own = self.0.address.replica;
        let was_member = applied.membership.get_node(&own).is_some();
        let removed = was_member && membership.get_node(&own).is_none();
        applied.removed |= removed;
        applied.membership = StoredMembership::new(Some(log_id), membership);
        let AppliedState { membership, shard: Some(state), .. } = &mut *applied else {
            return None;
        };
        state.epoch.conf_ver += 1;
        plant!(ConfVerNotBumped => state.epoch.conf_ver -= 1);
        let descriptor = state.descriptor(membership.membership());
        let ReplicaAddress { node, replica, .. } = self.0.address;
        let index = log_id.index;
        self.0.trace.record(EventKind::MembershipApplied { node, descriptor, replica, index });
        removed.then_some(ToNode::Removed(self.0.address))
    }

    /// Applies a split. One batch writes the parent's state after it and the first rows of the child. Returns
    /// the child's replica on this node, if it was created here.
    ///
    /// The batch holds only the parent if the child must not be created on this node. There are two such
    /// cases: the child has been destroyed or replaced since, or this replica was not a member yet when the
    /// shard was split and only now applies that part of the log (CockroachDB: a split trigger that meets an
    /// unexpected replica).
    fn apply_split(&self, log_id: LogId, split: &Split) -> (Applied, Option<ReplicaAddress>) {
        let ReplicaAddress { node, replica, .. } = self.0.address;
        let mut applied = self.0.applied.borrow_mut();
        let AppliedState { membership, shard: Some(state), .. } = &mut *applied else {
            return (Applied::Refused, None);
        };
        let parent_members = members(membership.membership());
        let epoch = state.epoch;
        let SplitResult { child, before } = match state.split(split, &parent_members) {
            Ok(result) => result,
            Err(refused) => {
                if refused == Applied::Stale {
                    self.record_stale(log_id, split.epoch, epoch);
                }
                return (refused, None);
            }
        };
        #[cfg(feature = "plants")]
        let child = state.spoil_split(child);
        let child_membership = bootstrap::child_membership(membership.membership(), split);
        let parent = state.descriptor(membership.membership());
        let child_descriptor = child.descriptor(&child_membership);
        // Reading every pair would pause all shards of the node, and only checkers need that.
        let is_checked = self.0.probe.is_on();
        let [left, right] = [&*state, &child]
            .map(|half| if is_checked { half.summed_data_digest() } else { half.data_digest });

        let mut batch = NodeBatch::default();
        let meta = SnapshotMeta { last_log_id: Some(log_id), last_membership: membership.clone() };
        let snapshot = StoredSnapshot { meta, state: Arc::new(state.clone()) };
        batch.put(replica.row(Part::Snapshot), Row::Snapshot(Arc::new(snapshot)));
        lesson_plant!(ChildNotInParentsBatch => self.0.disk.write_and_flush(std::mem::take(&mut batch)));
        let is_member = parent_members.iter().any(|m| m.replica == replica);
        let here = child_descriptor.member_on(node).filter(|_| is_member);
        let created = here.and_then(|member| {
            let address = ReplicaAddress { node, shard: split.child, replica: member.replica };
            let vote = bootstrap::vote_of_child(&self.0.disk, address)?;
            let replica = address.replica;
            bootstrap::put_first_rows(&mut batch, replica, child, child_membership, vote);
            Some(address)
        });
        self.0.disk.write_and_flush(batch);

        self.0.trace.record(EventKind::SplitApplied {
            node,
            parent: Box::new(parent),
            child: Box::new(child_descriptor),
            replica,
            index: log_id.index,
            born: created.is_some(),
            before,
            left,
            right,
        });
        (Applied::Split, created)
    }
}

impl AppliedState {
    fn from_snapshot(meta: &SnapshotMeta, state: &Arc<ShardState>) -> Self {
        Self {
            last: meta.last_log_id,
            membership: meta.last_membership.clone(),
            shard: Some((**state).clone()),
            removed: false,
            frozen: None,
        }
    }
}

impl<R: AsyncRuntime> RaftStateMachine<Types<R>> for StateMachine {
    type SnapshotData = Arc<ShardState>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        let applied = self.0.applied.borrow();
        let last = applied.last;
        plant!(AppliedTwiceAfterRestart => let last = self.log().entry_before(last));
        Ok((last, applied.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types<R>>>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            self.0.gate.pass().await;
            if self.lacks_copy_for(&entry) {
                // The node stops this replica, and placement replaces it.
                (self.0.notify)(ToNode::CannotAbsorb(self.0.address));
                return std::future::pending().await;
            }
            let (answer, to_node) = self.apply_entry(entry);
            if let Some(to_node) = to_node {
                (self.0.notify)(to_node);
            }
            if let Some(responder) = responder {
                responder.send(answer);
            }
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self> {
        let compaction = &self.0.compaction;
        let keys = self.state(|state| state.data.len() as u64).unwrap_or(0);
        let stored = self.stored_snapshot().and_then(|stored| stored.meta.last_log_id);
        let entries = self.applied_index().saturating_sub(stored.map_or(0, |id| id.index));
        let must_wait = self.frozen().is_some()
            || Compaction::is_too_early(keys, entries)
            || compaction.must_wait(self.log().purged())
            || compaction.keeps_log(self.applied_index());
        (force || !must_wait).then(|| self.clone())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Arc<ShardState>,
    ) -> io::Result<()> {
        let ReplicaAddress { node, shard, replica } = self.0.address;
        plant!(SnapshotWithoutRange => let snapshot = snapshot.without_range());
        let stored = StoredSnapshot { meta: meta.clone(), state: Arc::clone(&snapshot) };
        let mut batch = NodeBatch::default();
        batch.put(replica.row(Part::Snapshot), Row::Snapshot(Arc::new(stored)));
        plant!(InstalledSnapshotNotWritten => batch = NodeBatch::default());
        self.destroy_covered_copies(&mut batch, &snapshot);
        let last = meta.last_log_id;
        let event = EventKind::SnapshotInstalled {
            node,
            shard,
            replica,
            index: last.map_or(0, |id| id.index),
            term: last.map_or(0, |id| id.leader_id.term),
            range: snapshot.range,
            epoch: snapshot.epoch,
            keys: snapshot.data.len() as u64,
            digest: snapshot.digest(),
        };
        // Disk and memory change together, without an `await` in between. So a snapshot that is being built
        // sees both changes or neither. The event is recorded when the batch is durable, in the order of the
        // disk's writes.
        let trace = self.0.trace.clone();
        let durable = self.0.disk.write_durable_then(batch, move || trace.record(event));
        let installed = AppliedState::from_snapshot(meta, &snapshot);
        let before = std::mem::replace(&mut *self.0.applied.borrow_mut(), installed);
        durable.await;
        self.report_contents();
        if before.shard.is_none() {
            (self.0.notify)(ToNode::Initialized(self.0.address));
        }
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.stored_snapshot())
    }
}
