//! The traits of OpenRaft 0.9 on the reference stores.

use std::io::Cursor;
use std::ops::RangeBounds;

use openraft::storage::LogState;
use openraft::{RaftLogReader, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError};

use super::{Entry, State, Store};
use crate::adapter::version::{LogIdOf, MetaOf, VoteOf};

pub(super) use declared::Types;

#[allow(unexpected_cfgs, reason = "the macro asks for this crate's feature `serde`")]
mod declared {
    use std::io::Cursor;

    openraft::declare_raft_types!(pub(crate) Types: D = u64, R = ());
}

type Bytes = Box<Cursor<Vec<u8>>>;
type Stored<T> = Result<T, StorageError<u64>>;

fn snapshot((last_log_id, last_membership): State) -> Snapshot<Types> {
    let meta =
        SnapshotMeta { snapshot_id: format!("{last_log_id:?}"), last_log_id, last_membership };
    Snapshot { meta, snapshot: Bytes::default() }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<B: RangeBounds<u64>>(&mut self, range: B) -> Stored<Vec<Entry>> {
        Ok(self.data().read(range))
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let state = self.data().state.clone();
        Ok(snapshot(self.data().set_state(state)))
    }
}

/// The methods of a log store that have the same names in both interfaces.
macro_rules! log_methods {
    () => {
        type LogReader = Self;

        async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
            Ok(self.data().log_state())
        }

        async fn get_log_reader(&mut self) -> Self {
            self.clone()
        }

        async fn save_vote(&mut self, vote: &VoteOf<Types>) -> Stored<()> {
            self.data().vote = Some(*vote);
            Ok(())
        }

        async fn read_vote(&mut self) -> Stored<Option<VoteOf<Types>>> {
            Ok(self.data().vote)
        }
    };
}

/// The same for a state machine.
macro_rules! machine_methods {
    () => {
        type SnapshotBuilder = Self;

        async fn get_snapshot_builder(&mut self) -> Self {
            self.clone()
        }

        async fn begin_receiving_snapshot(&mut self) -> Stored<Bytes> {
            Ok(Bytes::default())
        }

        async fn install_snapshot(&mut self, meta: &MetaOf<Types>, _: Bytes) -> Stored<()> {
            self.data().set_state((meta.last_log_id, meta.last_membership.clone()));
            Ok(())
        }

        async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
            Ok(self.data().snapshot.clone().map(snapshot))
        }
    };
}

#[cfg(feature = "storage-v2")]
pub(super) fn open(store: Store) -> (Store, Store) {
    (store.clone(), store)
}

#[cfg(feature = "storage-v2")]
impl openraft::storage::RaftLogStorage<Types> for Store {
    log_methods!();

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        callback: openraft::storage::LogFlushed<Types>,
    ) -> Stored<()> {
        self.data().append(entries);
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogIdOf<Types>) -> Stored<()> {
        self.data().log.split_off(&first.index);
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<Types>) -> Stored<()> {
        self.data().purge(last);
        Ok(())
    }
}

#[cfg(feature = "storage-v2")]
impl openraft::storage::RaftStateMachine<Types> for Store {
    machine_methods!();

    async fn applied_state(&mut self) -> Stored<State> {
        Ok(self.data().state.clone())
    }

    async fn apply<I: IntoIterator<Item = Entry>>(&mut self, entries: I) -> Stored<Vec<()>> {
        Ok(entries.into_iter().map(|entry| self.data().apply(entry)).collect())
    }
}

#[cfg(not(feature = "storage-v2"))]
type Adapted = openraft::storage::Adaptor<Types, Store>;

#[cfg(not(feature = "storage-v2"))]
pub(super) fn open(store: Store) -> (Adapted, Adapted) {
    Adapted::new(store)
}

#[cfg(not(feature = "storage-v2"))]
impl openraft::RaftStorage<Types> for Store {
    log_methods!();
    machine_methods!();

    async fn append_to_log<I: IntoIterator<Item = Entry>>(&mut self, entries: I) -> Stored<()> {
        self.data().append(entries);
        Ok(())
    }

    async fn delete_conflict_logs_since(&mut self, first: LogIdOf<Types>) -> Stored<()> {
        self.data().log.split_off(&first.index);
        Ok(())
    }

    async fn purge_logs_upto(&mut self, last: LogIdOf<Types>) -> Stored<()> {
        self.data().purge(last);
        Ok(())
    }

    async fn last_applied_state(&mut self) -> Stored<State> {
        Ok(self.data().state.clone())
    }

    async fn apply_to_state_machine(&mut self, entries: &[Entry]) -> Stored<Vec<()>> {
        Ok(entries.iter().map(|entry| self.data().apply(entry.clone())).collect())
    }
}
