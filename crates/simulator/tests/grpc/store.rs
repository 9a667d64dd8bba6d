//! The log and the data of a node, in memory.

use std::collections::BTreeMap;
use std::io::Result;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use futures::{Stream, TryStreamExt};
use openraft::alias::{EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{EntryPayload, RaftLogReader, RaftSnapshotBuilder};
use serde::{Deserialize, Serialize};

use crate::{Request, TypeConfig as C};

/// Its data is JSON.
pub(crate) type Snapshot = SnapshotOf<C, String>;

/// The log store and the state machine. All of it survives a crash.
#[derive(Clone, Default)]
pub(crate) struct Store(Arc<Mutex<Disk>>);

#[derive(Default)]
struct Disk {
    vote: Option<VoteOf<C>>,
    log: BTreeMap<u64, EntryOf<C>>,
    purged: Option<LogIdOf<C>>,
    applied: SnapshotMetaOf<C>,
    data: Data,
    snapshot: Option<Snapshot>,
}

#[derive(Clone, Default, PartialEq, Hash, Serialize, Deserialize)]
pub(crate) struct Data {
    values: BTreeMap<u64, Arc<str>>,
    /// The response to each request, so that a retry has no effect.
    responses: BTreeMap<u64, usize>,
}

impl Data {
    /// Returns the number of distinct requests so far.
    pub(crate) fn apply(&mut self, request: &Request) -> usize {
        let count = self.responses.len() + 1;
        *self.responses.entry(request.id).or_insert_with(|| {
            self.values.insert(request.key, Arc::clone(&request.value));
            count
        })
    }
}

impl Store {
    fn disk(&self) -> MutexGuard<'_, Disk> {
        self.0.lock().expect("nothing panics with this lock")
    }

    pub(crate) fn data(&self) -> Data {
        self.disk().data.clone()
    }
}

impl RaftLogReader<C> for Store {
    async fn try_get_log_entries<B: RangeBounds<u64>>(
        &mut self,
        range: B,
    ) -> Result<Vec<EntryOf<C>>> {
        Ok(self.disk().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<C>>> {
        Ok(self.disk().vote)
    }
}

impl RaftLogStorage<C> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<C>> {
        let disk = self.disk();
        let last = disk.log.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: disk.purged, last_log_id: last.or(disk.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Result<()> {
        self.disk().vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> Result<()>
    where
        I: IntoIterator<Item = EntryOf<C>>,
    {
        self.disk().log.extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> Result<()> {
        self.disk().log.retain(|index, _| last.is_some_and(|last| *index <= last.index));
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<C>) -> Result<()> {
        let mut disk = self.disk();
        disk.log.retain(|index, _| *index > last.index);
        disk.purged = Some(last);
        Ok(())
    }
}

impl RaftStateMachine<C> for Store {
    type SnapshotData = String;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        let applied = self.disk().applied.clone();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<E>(&mut self, mut entries: E) -> Result<()>
    where
        E: Stream<Item = Result<EntryResponder<C>>> + Unpin,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let (mut disk, id) = (self.disk(), Some(entry.log_id));
            disk.applied.last_log_id = id;
            let response = match entry.payload {
                EntryPayload::Normal(request) => disk.data.apply(&request),
                EntryPayload::Membership(members) => {
                    disk.applied.last_membership = StoredMembershipOf::<C>::new(id, members);
                    0
                }
                EntryPayload::Blank => 0,
            };
            responder.into_iter().for_each(|responder| responder.send(response));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<C>, json: String) -> Result<()> {
        let mut disk = self.disk();
        (disk.data, disk.applied) = (serde_json::from_str(&json)?, meta.clone());
        disk.snapshot = Some(Snapshot { meta: meta.clone(), snapshot: json });
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>> {
        Ok(self.disk().snapshot.clone())
    }
}

impl RaftSnapshotBuilder<C> for Store {
    type SnapshotData = String;

    async fn build_snapshot(&mut self) -> Result<Snapshot> {
        let mut disk = self.disk();
        let snapshot =
            Snapshot { meta: disk.applied.clone(), snapshot: serde_json::to_string(&disk.data)? };
        Ok(disk.snapshot.insert(snapshot).clone())
    }
}
