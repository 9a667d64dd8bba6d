//! OpenRaft's traits for networks, on the application's own network layer.

use futures::Stream;
use openraft::OptionalSend;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption,
    RaftNetworkFactory, RaftNetworkV2,
};
use openraft::raft::{SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse};
use openraft::type_config::alias::SnapshotOf;
use shardscope_runtime::traffic::MessageKind;

use super::append_stream::AppendStream;
use super::{
    AppendRequest, AppendResponse, SimulatedTypes, StreamAppendResult, VoteOf, VoteRequest,
    VoteResponse,
};
use crate::adapter::own_network::{Calls, CheckedConnection, CheckedFactory, watched};
use crate::message::Content;

type Reply<T, C> = Result<T, RPCError<C>>;

impl<C: SimulatedTypes, N: RaftNetworkFactory<C>> RaftNetworkFactory<C> for CheckedFactory<C, N> {
    type Network = CheckedConnection<C, N::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_client(target.clone(), node).await;
        self.connection(&target, connection)
    }

    #[cfg(feature = "alpha-31")]
    async fn new_heartbeat_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_heartbeat_client(target.clone(), node).await;
        self.connection(&target, connection)
    }

    #[cfg(feature = "alpha-31")]
    async fn new_snapshot_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_snapshot_client(target.clone(), node).await;
        self.connection(&target, connection)
    }
}

impl<C, N> RaftNetworkV2<C> for CheckedConnection<C, N>
where
    C: SimulatedTypes,
    N: NetBackoff<C> + NetStreamAppend<C> + NetVote<C> + NetSnapshot<C> + NetTransferLeader<C>,
{
    #[cfg(feature = "alpha-29")]
    type SnapshotData = N::SnapshotData;

    async fn append_entries(
        &mut self,
        _: AppendRequest<C>,
        _: RPCOption,
    ) -> Reply<AppendResponse<C>, C> {
        unreachable!("OpenRaft appends only with `stream_append`")
    }

    fn stream_append<'s, I>(
        &'s mut self,
        input: I,
        option: RPCOption,
    ) -> BoxFuture<'s, Reply<BoxStream<'s, Reply<StreamAppendResult<C>, C>>, C>>
    where
        I: Stream<Item = AppendRequest<C>> + OptionalSend + Unpin + 'static,
    {
        let Self { connection, calls } = self;
        let calls: &'s Calls<C> = calls;
        Box::pin(async move {
            let (mut stream, input) = AppendStream::new(calls, input);
            let responses = stream.open(connection.stream_append(input, option)).await?;
            Ok(Box::pin(stream.responses(responses)) as BoxStream<'s, _>)
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Reply<VoteResponse<C>, C> {
        self.calls
            .complete(
                "vote",
                Content::Other(MessageKind::Vote),
                self.connection.vote(request, option),
            )
            .await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Reply<VoteResponse<C>, C> {
        self.calls
            .complete(
                "pre_vote",
                Content::Other(MessageKind::PreVote),
                self.connection.pre_vote(request, option),
            )
            .await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        #[cfg(feature = "alpha-29")] snapshot: SnapshotOf<C, N::SnapshotData>,
        #[cfg(not(feature = "alpha-29"))] snapshot: SnapshotOf<C>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let (cancel, was_cancelled) = watched(cancel);
        let sent = self.connection.full_snapshot(vote, snapshot, cancel, option);
        let result =
            self.calls.complete("full_snapshot", Content::Other(MessageKind::Snapshot), sent).await;
        if matches!(result, Err(StreamingError::Closed(_))) {
            self.calls.check_closed(&was_cancelled);
        }
        result
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Reply<TransferLeaderResponse<C>, C> {
        self.calls
            .complete(
                "transfer_leader",
                Content::Other(MessageKind::Transfer),
                self.connection.transfer_leader(request, option),
            )
            .await
    }

    fn backoff(&self) -> Option<Backoff> {
        self.connection.backoff()
    }
}
