//! OpenRaft's traits for networks, on the application's own network layer.

use openraft::error::{Fatal, InstallSnapshotError, ReplicationClosed, StreamingError};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{InstallSnapshotRequest, InstallSnapshotResponse, SnapshotResponse};
use openraft::{OptionalSend, Snapshot};
use shardscope_runtime::traffic::MessageKind;

use super::network::Reply;
use super::{
    AppendRequest, AppendResponse, IdOf, SimulatedTypes, VoteOf, VoteRequest, VoteResponse,
};
use crate::adapter::own_network::{CheckedConnection, CheckedFactory, watched};
use crate::adapter::transport::indices_in;
use crate::message::Content;

pub(super) type Streamed<C> = Result<SnapshotResponse<IdOf<C>>, StreamingError<C, Fatal<IdOf<C>>>>;

impl<C: SimulatedTypes, N: RaftNetworkFactory<C>> RaftNetworkFactory<C> for CheckedFactory<C, N> {
    type Network = CheckedConnection<C, N::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let connection = self.factory.new_client(target.clone(), node).await;
        self.connection(&target, connection)
    }
}

impl<C: SimulatedTypes, N: RaftNetwork<C>> RaftNetwork<C> for CheckedConnection<C, N> {
    async fn append_entries(
        &mut self,
        request: AppendRequest<C>,
        option: RPCOption,
    ) -> Reply<AppendResponse<C>, C> {
        let content = Content::of_append(indices_in::<C>(&request));
        self.calls
            .complete("append_entries", content, self.connection.append_entries(request, option))
            .await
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

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<C>,
        _: RPCOption,
    ) -> Reply<InstallSnapshotResponse<C::NodeId>, C, InstallSnapshotError> {
        unreachable!("OpenRaft sends snapshots only with `full_snapshot`")
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: Snapshot<C>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Streamed<C> {
        let (cancel, was_cancelled) = watched(cancel);
        let sent = self.connection.full_snapshot(vote, snapshot, cancel, option);
        let result =
            self.calls.complete("full_snapshot", Content::Other(MessageKind::Snapshot), sent).await;
        if matches!(result, Err(StreamingError::Closed(_))) {
            self.calls.check_closed(&was_cancelled);
        }
        result
    }

    fn backoff(&self) -> Backoff {
        self.connection.backoff()
    }
}
