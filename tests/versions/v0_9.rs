//! The application on OpenRaft 0.9, with either storage API.

use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::Arc;

use openraft::error::{self, RPCError, RaftError, Unreachable};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest, VoteResponse};
use openraft::storage::{LogState, Snapshot};
use openraft::{Config, RaftLogReader, RaftSnapshotBuilder, StorageError, StorageIOError};
use openraft_recorder::Recorder;

use crate::store::{Store, Trouble};
use crate::{Link, Network};

openraft::declare_raft_types!(pub Types: D = u64, R = (), Node = ());

pub type Raft = openraft::Raft<Types>;
pub type Entry = openraft::Entry<Types>;
pub type LogId = openraft::LogId<u64>;
pub type Members = openraft::StoredMembership<u64, ()>;
pub type Meta = openraft::SnapshotMeta<u64, ()>;
pub type Vote = openraft::Vote<u64>;
type Stored<T> = Result<T, StorageError<u64>>;
type Reply<T, E = error::Infallible> = Result<T, RPCError<u64, (), RaftError<u64, E>>>;
type Bytes = Box<Cursor<Vec<u8>>>;

pub async fn start(
    id: u64,
    config: Arc<Config>,
    network: Network,
    store: Store,
    recorder: &Recorder,
) -> Raft {
    #[cfg(feature = "storage-v2")]
    let (log, machine) = (recorder.log(store.clone()), recorder.machine(store));
    #[cfg(not(feature = "storage-v2"))]
    let (log, machine) = openraft::storage::Adaptor::new(recorder.log(store));
    Raft::new(id, config, recorder.network(network), log, machine).await.unwrap()
}

fn snapshot(meta: Meta) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Bytes::default() }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Stored<Vec<Entry>> {
        Ok(self.read(range))
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        Ok(snapshot(self.take_snapshot()))
    }
}

/// The methods that a log store has in both traits.
macro_rules! log_methods {
    () => {
        type LogReader = Self;

        async fn get_log_reader(&mut self) -> Self {
            self.clone()
        }

        async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
            let (last_purged_log_id, last_log_id) = self.bounds();
            Ok(LogState { last_purged_log_id, last_log_id })
        }

        async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
            self.data().vote = Some(*vote);
            Ok(())
        }

        async fn read_vote(&mut self) -> Stored<Option<Vote>> {
            Ok(self.data().vote)
        }
    };
}

/// The methods that a state machine has in both traits.
macro_rules! machine_methods {
    () => {
        type SnapshotBuilder = Self;

        async fn get_snapshot_builder(&mut self) -> Self {
            self.clone()
        }

        async fn begin_receiving_snapshot(&mut self) -> Stored<Bytes> {
            Ok(Bytes::default())
        }

        async fn install_snapshot(&mut self, meta: &Meta, _: Bytes) -> Stored<()> {
            self.install(meta);
            Ok(())
        }

        async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
            Ok(self.data().snapshot.clone().map(snapshot))
        }
    };
}

#[cfg(feature = "storage-v2")]
impl openraft::storage::RaftLogStorage<Types> for Store {
    log_methods!();

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        flushed: openraft::storage::LogFlushed<Types>,
    ) -> Stored<()> {
        self.add(entries).map_err(|error| StorageIOError::write_logs(&error))?;
        let store = self.clone();
        tokio::spawn(async move {
            store.pass(Trouble::StuckFlush).await;
            flushed.log_io_completed(Ok(()));
        });
        Ok(())
    }

    async fn truncate(&mut self, first: LogId) -> Stored<()> {
        self.data().log.split_off(&first.index);
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> Stored<()> {
        self.remove_up_to(last);
        Ok(())
    }
}

#[cfg(feature = "storage-v2")]
impl openraft::storage::RaftStateMachine<Types> for Store {
    machine_methods!();

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, Members)> {
        Ok(self.data().applied.clone())
    }

    async fn apply<I: IntoIterator<Item = Entry> + Send>(&mut self, entries: I) -> Stored<Vec<()>> {
        let entries = Vec::from_iter(entries);
        let replies = vec![(); entries.len()];
        for entry in entries {
            self.apply_one(entry).await;
        }
        Ok(replies)
    }
}

#[cfg(not(feature = "storage-v2"))]
impl openraft::RaftStorage<Types> for Store {
    log_methods!();
    machine_methods!();

    async fn append_to_log<I: IntoIterator<Item = Entry> + Send>(
        &mut self,
        entries: I,
    ) -> Stored<()> {
        self.add(entries).map_err(|error| StorageIOError::write_logs(&error))?;
        self.pass(Trouble::StuckFlush).await;
        Ok(())
    }

    async fn delete_conflict_logs_since(&mut self, first: LogId) -> Stored<()> {
        self.data().log.split_off(&first.index);
        Ok(())
    }

    async fn purge_logs_upto(&mut self, last: LogId) -> Stored<()> {
        self.remove_up_to(last);
        Ok(())
    }

    async fn last_applied_state(&mut self) -> Stored<(Option<LogId>, Members)> {
        Ok(self.data().applied.clone())
    }

    async fn apply_to_state_machine(&mut self, entries: &[Entry]) -> Stored<Vec<()>> {
        for entry in entries {
            self.apply_one(entry.clone()).await;
        }
        Ok(vec![(); entries.len()])
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Link;

    async fn new_client(&mut self, target: u64, (): &()) -> Link {
        Link(self.clone(), target)
    }
}

fn unreachable(error: impl std::error::Error + 'static) -> Unreachable {
    Unreachable::new(&error)
}

impl RaftNetwork<Types> for Link {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<u64>> {
        Ok(self.raft().map_err(unreachable)?.append_entries(rpc).await.map_err(unreachable)?)
    }

    async fn vote(&mut self, rpc: VoteRequest<u64>, _: RPCOption) -> Reply<VoteResponse<u64>> {
        Ok(self.raft().map_err(unreachable)?.vote(rpc).await.map_err(unreachable)?)
    }

    #[cfg(not(feature = "whole-snapshots"))]
    async fn install_snapshot(
        &mut self,
        rpc: openraft::raft::InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Reply<openraft::raft::InstallSnapshotResponse<u64>, error::InstallSnapshotError> {
        Ok(self.raft().map_err(unreachable)?.install_snapshot(rpc).await.map_err(unreachable)?)
    }

    #[cfg(feature = "whole-snapshots")]
    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<Types>,
        _: impl Future<Output = error::ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<
        openraft::raft::SnapshotResponse<u64>,
        error::StreamingError<Types, error::Fatal<u64>>,
    > {
        let raft = self.raft().map_err(unreachable)?;
        Ok(raft.install_full_snapshot(vote, snapshot).await.map_err(unreachable)?)
    }
}
