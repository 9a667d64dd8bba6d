//! Records requests to other nodes, and how they end.

use std::error::Error;

use openraft_0_9::error::{
    Fatal, Infallible, InstallSnapshotError, RPCError, RaftError, ReplicationClosed, StreamingError,
};
use openraft_0_9::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft_0_9::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft_0_9::{Node, NodeId, OptionalSend, RaftTypeConfig, Snapshot, Vote};

use super::{id_of, index_of};
use crate::calls::exchange;
use crate::format::{Outcome, Request};
use crate::{RecordedConnection, RecordedNetwork};

type Reply<T, N, Address, E = Infallible> = Result<T, RPCError<N, Address, RaftError<N, E>>>;

impl<C: RaftTypeConfig, F: RaftNetworkFactory<C>> RaftNetworkFactory<C> for RecordedNetwork<F> {
    type Network = RecordedConnection<F::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_client(target.clone(), node).await;
        self.connection(inner, &target)
    }
}

fn failure<N: NodeId, Address: Node, E: Error>(error: &RPCError<N, Address, E>) -> Outcome {
    match error {
        RPCError::Timeout(_) => Outcome::TimedOut,
        RPCError::Unreachable(_) => Outcome::Unreachable,
        _ => Outcome::Failed,
    }
}

impl<C: RaftTypeConfig, N: RaftNetwork<C>> RaftNetwork<C> for RecordedConnection<N> {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Reply<AppendEntriesResponse<C::NodeId>, C::NodeId, C::Node> {
        let before = index_of(rpc.prev_log_id.as_ref());
        let last = rpc.entries.last().map_or(before, |entry| id_of::<C>(entry).1);
        let fields = [rpc.vote.leader_id.term, before, last, index_of(rpc.leader_commit.as_ref())];
        let pending = self.recorder.begin(&exchange(Request::Append, self.to, fields));
        let reply = self.inner.append_entries(rpc, option).await;
        pending.end(match &reply {
            Ok(AppendEntriesResponse::Success | AppendEntriesResponse::PartialSuccess(_)) => {
                Outcome::Done
            }
            Ok(_) => Outcome::Refused,
            Err(error) => failure(error),
        });
        reply
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<C::NodeId>,
        option: RPCOption,
    ) -> Reply<VoteResponse<C::NodeId>, C::NodeId, C::Node> {
        let last = index_of(rpc.last_log_id.as_ref());
        let fields = [rpc.vote.leader_id.term, last, last, 0];
        let pending = self.recorder.begin(&exchange(Request::Vote, self.to, fields));
        let reply = self.inner.vote(rpc, option).await;
        pending.end(match &reply {
            Ok(reply) if reply.vote_granted => Outcome::Done,
            Ok(_) => Outcome::Refused,
            Err(error) => failure(error),
        });
        reply
    }

    /// OpenRaft itself only calls `full_snapshot`, which is recorded as a whole.
    #[allow(
        deprecated,
        reason = "deprecated with the feature `generic-snapshot-data`, but required without it"
    )]
    async fn install_snapshot(
        &mut self,
        rpc: InstallSnapshotRequest<C>,
        option: RPCOption,
    ) -> Reply<InstallSnapshotResponse<C::NodeId>, C::NodeId, C::Node, InstallSnapshotError> {
        self.inner.install_snapshot(rpc, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<C::NodeId>,
        snapshot: Snapshot<C>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C::NodeId>, StreamingError<C, Fatal<C::NodeId>>> {
        let fields = [vote.leader_id.term, 0, index_of(snapshot.meta.last_log_id.as_ref()), 0];
        let pending = self.recorder.begin(&exchange(Request::Snapshot, self.to, fields));
        pending.returned(self.inner.full_snapshot(vote, snapshot, cancel, option).await)
    }

    fn backoff(&self) -> Backoff {
        self.inner.backoff()
    }
}
