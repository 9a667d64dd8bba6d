//! The traits of OpenRaft 0.10 on the reference stores.

use std::io::{Cursor, Result};
use std::ops::RangeBounds;

use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{RaftLogReader, RaftSnapshotBuilder};

use super::{Entry, State, Store};
use crate::adapter::version::{LogIdOf, MetaOf, SnapshotOf, VoteOf};

pub(super) use declared::Types;

#[allow(
    unexpected_cfgs,
    reason = "older versions of the macro ask for this crate's feature `serde`"
)]
mod declared {
    openraft::declare_raft_types!(pub(crate) Types: D = u64, R = ());
}

type Bytes = Cursor<Vec<u8>>;

pub(super) fn open(store: Store) -> (Store, Store) {
    (store.clone(), store)
}

fn snapshot((last_log_id, last_membership): State) -> SnapshotOf<Types, Store> {
    let meta = MetaOf::<Types> {
        #[cfg(not(feature = "alpha-33"))]
        snapshot_id: format!("{last_log_id:?}"),
        last_log_id,
        last_membership,
    };
    openraft::Snapshot { meta, snapshot: Bytes::default() }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<B: RangeBounds<u64>>(&mut self, range: B) -> Result<Vec<Entry>> {
        Ok(self.data().read(range))
    }

    async fn read_vote(&mut self) -> Result<Option<VoteOf<Types>>> {
        Ok(self.data().vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        Ok(self.data().log_state())
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Result<()> {
        self.data().vote = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        callback: IOFlushed<Types>,
    ) -> Result<()> {
        self.data().append(entries);
        callback.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> Result<()> {
        self.data().log.split_off(&last.map_or(0, |last| last.index + 1));
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> Result<()> {
        self.data().purge(last);
        Ok(())
    }
}

impl RaftStateMachine<Types> for Store {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<State> {
        Ok(self.data().state.clone())
    }

    async fn apply<E: Stream<Item = Result<EntryResponder<Types>>> + Unpin>(
        &mut self,
        mut entries: E,
    ) -> Result<()> {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.data().apply(entry);
            responder.into_iter().for_each(|responder| responder.send(()));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    #[cfg(not(feature = "alpha-32"))]
    async fn begin_receiving_snapshot(&mut self) -> Result<Bytes> {
        Ok(Bytes::default())
    }

    async fn install_snapshot(&mut self, meta: &MetaOf<Types>, _: Bytes) -> Result<()> {
        self.data().set_state((meta.last_log_id, meta.last_membership.clone()));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<Types, Self>>> {
        Ok(self.data().snapshot.clone().map(snapshot))
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, Self>> {
        let state = self.data().state.clone();
        Ok(snapshot(self.data().set_state(state)))
    }
}
