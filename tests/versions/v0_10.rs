//! The application on OpenRaft 0.10. Its network has only the `Net*` traits.

use std::io::{self, Cursor};
use std::ops::RangeBounds;
use std::sync::Arc;

use futures::{Stream, TryStreamExt as _};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{
    Backoff, NetAppend, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote,
    RPCOption, RaftNetworkFactory, stream_append_sequential,
};
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
#[cfg(not(feature = "openraft-0.10"))]
use openraft::raft::{AppendEntriesResponse, StreamAppendResult};
#[cfg(feature = "openraft-0.10")]
use openraft::raft::{AppendResult as AppendEntriesResponse, AppendResult as StreamAppendResult};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias;
use openraft::{Config, RaftLogReader, RaftSnapshotBuilder};
use openraft_recorder::{RecordedMachine, Recorder};

use crate::store::{Store, Trouble};
use crate::{Link, Network};

openraft::declare_raft_types!(pub Types: D = u64, R = (), Node = ());

pub type Raft = openraft::Raft<Types, RecordedMachine<Store>>;
pub type Entry = alias::EntryOf<Types>;
pub type LogId = alias::LogIdOf<Types>;
pub type Members = alias::StoredMembershipOf<Types>;
pub type Meta = alias::SnapshotMetaOf<Types>;
pub type Vote = alias::VoteOf<Types>;
type Bytes = Cursor<Vec<u8>>;
#[cfg(feature = "alpha-29")]
type Snapshot = alias::SnapshotOf<Types, Bytes>;
#[cfg(not(feature = "alpha-29"))]
type Snapshot = alias::SnapshotOf<Types>;
type Reply<T> = Result<T, RPCError<Types>>;

pub async fn start(
    id: u64,
    config: Arc<Config>,
    network: Network,
    store: Store,
    recorder: &Recorder,
) -> Raft {
    let (log, machine) = (recorder.log(store.clone()), recorder.machine(store));
    Raft::new(id, config, recorder.network(network), log, machine).await.unwrap()
}

fn snapshot(meta: Meta) -> Snapshot {
    Snapshot { meta, snapshot: Bytes::default() }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64>>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.read(range))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.data().vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let (last_purged_log_id, last_log_id) = self.bounds();
        Ok(LogState { last_purged_log_id, last_log_id })
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.data().vote = Some(*vote);
        Ok(())
    }

    async fn append<I: IntoIterator<Item = Entry>>(
        &mut self,
        entries: I,
        flushed: IOFlushed<Types>,
    ) -> io::Result<()> {
        self.add(entries)?;
        let store = self.clone();
        tokio::spawn(async move {
            store.pass(Trouble::StuckFlush).await;
            flushed.io_completed(Ok(()));
        });
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.data().log.split_off(&last.map_or(0, |id| id.index + 1));
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        self.remove_up_to(last);
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        Ok(snapshot(self.take_snapshot()))
    }
}

impl RaftStateMachine<Types> for Store {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Members)> {
        Ok(self.data().applied.clone())
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.apply_one(entry).await;
            responder.into_iter().for_each(|responder| responder.send(()));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    #[cfg(not(feature = "alpha-32"))]
    async fn begin_receiving_snapshot(&mut self) -> io::Result<Bytes> {
        Ok(Bytes::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, _: Bytes) -> io::Result<()> {
        self.install(meta);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.data().snapshot.clone().map(snapshot))
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Link;

    async fn new_client(&mut self, target: u64, (): &()) -> Link {
        Link(self.clone(), target)
    }
}

fn unreachable(error: impl std::error::Error + 'static) -> Unreachable<Types> {
    Unreachable::new(&error)
}

impl NetAppend<Types> for Link {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<Types>> {
        Ok(self.raft().map_err(unreachable)?.append_entries(rpc).await.map_err(unreachable)?)
    }
}

impl NetStreamAppend<Types> for Link {
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Reply<BoxStream<'s, Reply<StreamAppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        stream_append_sequential(self, input, option)
    }
}

impl NetVote<Types> for Link {
    async fn vote(&mut self, rpc: VoteRequest<Types>, _: RPCOption) -> Reply<VoteResponse<Types>> {
        Ok(self.raft().map_err(unreachable)?.vote(rpc).await.map_err(unreachable)?)
    }
}

impl NetSnapshot<Types> for Link {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = Bytes;

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed>,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self
            .raft()
            .map_err(unreachable)?
            .install_full_snapshot(vote, snapshot)
            .await
            .map_err(unreachable)?)
    }
}

impl NetTransferLeader<Types> for Link {
    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Reply<TransferLeaderResponse<Types>> {
        Ok(self
            .raft()
            .map_err(unreachable)?
            .handle_transfer_leader(rpc)
            .await
            .map_err(unreachable)?)
    }
}

impl NetBackoff<Types> for Link {
    fn backoff(&self) -> Option<Backoff> {
        None
    }
}
