//! The stores of a small application, in memory. They hang, slow down and fail when the plan says so.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::rc::Rc;

use futures::{Stream, TryStreamExt as _};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt as _;
use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::{
    EntryPayload, RaftLogReader, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StoredMembership,
};
use shardscope_runtime::runtime::RaftRuntime;

use crate::plan::{Kind, Plan};
use crate::world::{now_ms, sleep_ms};

openraft::declare_raft_types!(pub(crate) Types: D = u64, R = (), Node = (), AsyncRuntime = RaftRuntime);

/// What survives a crash.
#[derive(Default)]
pub(crate) struct Disk {
    vote: Option<VoteOf<Types>>,
    log: BTreeMap<u64, EntryOf<Types>>,
    purged: Option<LogIdOf<Types>>,
    applied: (Option<LogIdOf<Types>>, StoredMembershipOf<Types>),
    snapshot: Option<SnapshotMetaOf<Types>>,
}

/// The log store and the state machine of a node.
#[derive(Clone)]
pub(crate) struct Store {
    pub(crate) node: u16,
    pub(crate) disk: Rc<RefCell<Disk>>,
    pub(crate) plan: Rc<Plan>,
}

impl Store {
    /// Waits while the node has this fault.
    async fn pass(&self, kind: Kind) {
        while self.plan.has(self.node, kind, now_ms()) {
            sleep_ms(5).await;
        }
    }

    fn snapshot(meta: SnapshotMetaOf<Types>) -> SnapshotOf<Types, ()> {
        Snapshot { meta, snapshot: () }
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64>>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<EntryOf<Types>>> {
        let disk = self.disk.borrow();
        // Replication can ask for entries that were just purged, and would mistake the remaining ones for the whole
        // range.
        let is_purged = disk.purged.is_some_and(|last| range.contains(&last.index));
        Ok(disk.log.range(range).filter(|_| !is_purged).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.disk.borrow().vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let disk = self.disk.borrow();
        let last_log_id = disk.log.last_key_value().map(|(_, entry)| entry.log_id).or(disk.purged);
        Ok(LogState { last_purged_log_id: disk.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.pass(Kind::StuckAppend).await;
        self.disk.borrow_mut().vote = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, _: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.pass(Kind::StuckSaveCommitted).await;
        Ok(())
    }

    async fn append<I: IntoIterator<Item = EntryOf<Types>>>(
        &mut self,
        entries: I,
        callback: IOFlushed<Types>,
    ) -> io::Result<()> {
        self.pass(Kind::StuckAppend).await;
        if self.plan.has(self.node, Kind::SlowAppend, now_ms()) {
            sleep_ms(120).await;
        }
        if self.plan.has(self.node, Kind::FullDisk, now_ms()) {
            return Err(io::Error::from_raw_os_error(28));
        }
        self.disk
            .borrow_mut()
            .log
            .extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        let store = self.clone();
        drop(Types::spawn(async move {
            // All flushes that are held end at the same moment, in their order.
            let held = store
                .plan
                .faults
                .iter()
                .filter(|one| one.is(store.node, Kind::StuckFlush, now_ms()));
            sleep_ms(held.map(|fault| fault.to_ms - now_ms()).max().unwrap_or(0)).await;
            callback.io_completed(Ok(()));
        }));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.disk.borrow_mut().log.split_off(&last.map_or(0, |id| id.index + 1));
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> io::Result<()> {
        let mut disk = self.disk.borrow_mut();
        disk.log = disk.log.split_off(&(last.index + 1));
        disk.purged = Some(last);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = ();

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<Types, ()>> {
        let mut disk = self.disk.borrow_mut();
        let (last_log_id, last_membership) = disk.applied.clone();
        Ok(Self::snapshot(
            disk.snapshot.insert(SnapshotMeta { last_log_id, last_membership }).clone(),
        ))
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = ();
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> io::Result<(Option<LogIdOf<Types>>, StoredMembershipOf<Types>)> {
        Ok(self.disk.borrow().applied.clone())
    }

    async fn apply<S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin>(
        &mut self,
        mut entries: S,
    ) -> io::Result<()> {
        self.pass(Kind::StuckApply).await;
        while let Some((entry, responder)) = entries.try_next().await? {
            let applied = &mut self.disk.borrow_mut().applied;
            applied.0 = Some(entry.log_id);
            if let EntryPayload::Membership(members) = entry.payload {
                applied.1 = StoredMembership::new(applied.0, members);
            }
            responder.into_iter().for_each(|responder| responder.send(()));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<Types>, (): ()) -> io::Result<()> {
        let mut disk = self.disk.borrow_mut();
        disk.applied = (meta.last_log_id, meta.last_membership.clone());
        disk.snapshot = Some(meta.clone());
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<Types, ()>>> {
        Ok(self.disk.borrow().snapshot.clone().map(Self::snapshot))
    }
}
