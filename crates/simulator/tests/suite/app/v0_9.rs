//! The traits of OpenRaft 0.9 on a [`Store`].

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Cursor};
use std::ops::RangeBounds;

use openraft::storage::LogState;
use openraft::{BasicNode, RaftLogReader, RaftSnapshotBuilder, StorageError, StorageIOError};
pub(crate) use tokio::time::sleep;

use super::super::Runtime;
use super::{Add, Counters, Store, owned};

openraft::declare_raft_types!(pub(crate) Types: D = Add, R = u64, AsyncRuntime = Runtime);

pub(crate) type Entry = openraft::Entry<Types>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type Vote = openraft::Vote<u64>;
pub(crate) type Membership = openraft::StoredMembership<u64, BasicNode>;
type Meta = openraft::SnapshotMeta<u64, BasicNode>;
type Snapshot = openraft::Snapshot<Types>;
type Bytes = Box<Cursor<Vec<u8>>>;
type Stored<T> = Result<T, StorageError<u64>>;

pub(crate) fn members(
    voters: Vec<BTreeSet<u64>>,
    nodes: BTreeMap<u64, BasicNode>,
) -> openraft::Membership<u64, BasicNode> {
    openraft::Membership::new(voters, nodes)
}

pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) {
    tokio::spawn(task);
}

fn stored<T>(result: io::Result<T>) -> Stored<T> {
    result.map_err(|error| StorageIOError::write(&error).into())
}

fn snapshot(Counters { values, applied, membership }: Counters) -> Snapshot {
    let meta = Meta {
        snapshot_id: format!("{applied:?}"),
        last_log_id: applied,
        last_membership: membership,
    };
    let data = serde_json::to_vec(&values).expect("its keys are texts");
    Snapshot { meta, snapshot: Box::new(Cursor::new(data)) }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<B: RangeBounds<u64>>(&mut self, range: B) -> Stored<Vec<Entry>> {
        Ok(self.0.read(owned(&range)))
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Stored<Snapshot> {
        stored(self.0.build_snapshot().await).map(snapshot)
    }
}

/// The methods of a log store, with the names that they have in one of the two interfaces.
macro_rules! log_methods {
    ($truncate:ident, $purge:ident) => {
        type LogReader = Self;

        async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
            Ok(LogState {
                last_purged_log_id: self.0.purged(),
                last_log_id: self.0.last().or(self.0.purged()),
            })
        }

        async fn get_log_reader(&mut self) -> Self {
            self.reopened()
        }

        async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
            stored(self.0.save_vote(*vote).await)
        }

        async fn read_committed(&mut self) -> Stored<Option<LogId>> {
            Ok(self.0.committed())
        }

        async fn read_vote(&mut self) -> Stored<Option<Vote>> {
            Ok(self.0.vote())
        }

        async fn $truncate(&mut self, first: LogId) -> Stored<()> {
            stored(self.0.truncate(first.index).await)
        }

        async fn $purge(&mut self, last: LogId) -> Stored<()> {
            stored(self.0.purge(last).await)
        }
    };
}

/// The same for a state machine.
macro_rules! machine_methods {
    ($applied_state:ident) => {
        type SnapshotBuilder = Self;

        async fn $applied_state(&mut self) -> Stored<(Option<LogId>, Membership)> {
            let Counters { applied, membership, .. } = self.0.counters();
            Ok((applied, membership))
        }

        async fn get_snapshot_builder(&mut self) -> Self {
            self.reopened()
        }

        async fn begin_receiving_snapshot(&mut self) -> Stored<Bytes> {
            Ok(Bytes::default())
        }

        async fn install_snapshot(&mut self, meta: &Meta, data: Bytes) -> Stored<()> {
            let values = stored(serde_json::from_slice(data.get_ref()).map_err(io::Error::from))?;
            let (applied, membership) = (meta.last_log_id, meta.last_membership.clone());
            stored(self.0.install_snapshot(Counters { values, applied, membership }).await)
        }

        async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot>> {
            Ok(self.0.snapshot().map(snapshot))
        }
    };
}

std::cfg_select! {
    feature = "storage-v2" => {
        use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};

        /// What OpenRaft gets as its log store, and as its state machine.
        pub(crate) type Opened = Store;

        pub(crate) fn split(store: Store) -> (Opened, Opened) {
            (store.reopened(), store)
        }

        pub(crate) async fn values(machine: &Opened) -> BTreeMap<String, u64> {
            machine.0.counters().values
        }

        impl RaftLogStorage<Types> for Store {
            log_methods!(truncate, purge);

            async fn append<I: IntoIterator<Item = Entry>>(&mut self, entries: I, callback: LogFlushed<Types>) -> Stored<()> {
                let done = Box::new(|result| callback.log_io_completed(result));
                stored(self.0.append(entries.into_iter().collect(), done).await)
            }
        }

        impl RaftStateMachine<Types> for Store {
            machine_methods!(applied_state);

            async fn apply<I: IntoIterator<Item = Entry>>(&mut self, entries: I) -> Stored<Vec<u64>> {
                stored(self.0.apply(entries.into_iter().collect()).await)
            }
        }
    }
    _ => {
        /// What OpenRaft gets as its log store, and as its state machine.
        pub(crate) type Opened = openraft::storage::Adaptor<Types, Store>;

        pub(crate) fn split(store: Store) -> (Opened, Opened) {
            Opened::new(store)
        }

        pub(crate) async fn values(machine: &Opened) -> BTreeMap<String, u64> {
            machine.storage().await.0.counters().values
        }

        impl openraft::RaftStorage<Types> for Store {
            log_methods!(delete_conflict_logs_since, purge_logs_upto);
            machine_methods!(last_applied_state);

            async fn append_to_log<I: IntoIterator<Item = Entry>>(&mut self, entries: I) -> Stored<()> {
                let (done, flushed) = futures::channel::oneshot::channel();
                stored(self.0.append(entries.into_iter().collect(), Box::new(|result| drop(done.send(result)))).await)?;
                stored(flushed.await.unwrap_or_else(|dropped| Err(io::Error::other(dropped))))
            }

            async fn apply_to_state_machine(&mut self, entries: &[Entry]) -> Stored<Vec<u64>> {
                stored(self.0.apply(entries.to_vec()).await)
            }
        }
    }
}
