//! OpenRaft's traits for networks, on the simulated links.

use openraft::OptionalSend;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse};
use openraft::storage::RaftStateMachine;
use shardscope_runtime::traffic::MessageKind;

use super::{
    AppendRequest, AppendResponse, SimulatedTypes, SnapshotOf, VoteOf, VoteRequest, VoteResponse,
};
use crate::adapter::replica::Running;
use crate::adapter::transport::{Connection, Transport, unless_cancelled};
use crate::message::{CallError, Content};
use crate::system::in_run;

type Reply<T, C> = Result<T, RPCError<C>>;

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftNetworkFactory<C> for Transport<C, S> {
    type Network = Connection<C, S>;

    async fn new_client(&mut self, target: C::NodeId, _: &C::Node) -> Connection<C, S> {
        self.connect(target)
    }
}

fn error<C: SimulatedTypes>(error: CallError) -> RPCError<C> {
    match error {
        CallError::TimedOut => NetworkError::new(&error).into(),
        CallError::Refused => Unreachable::new(&error).into(),
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftNetworkV2<C> for Connection<C, S> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = S::SnapshotData;

    async fn append_entries(
        &mut self,
        request: AppendRequest<C>,
        option: RPCOption,
    ) -> Reply<AppendResponse<C>, C> {
        in_run(self.append(request, option.soft_ttl())).await.map_err(error)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Reply<VoteResponse<C>, C> {
        in_run(self.request_vote(request, option.soft_ttl())).await.map_err(error)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Reply<VoteResponse<C>, C> {
        let serve = async move |other: &Running<C, S>| other.raft.pre_vote(request).await.ok();
        in_run(self.ask(Content::Other(MessageKind::PreVote), option.soft_ttl(), serve))
            .await
            .map_err(error)
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, S>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let serve = async move |other: &Running<C, S>| {
            other.raft.install_full_snapshot(vote, snapshot).await.ok()
        };
        let sent = unless_cancelled(cancel, self.send_snapshot(option.soft_ttl(), serve));
        Ok(in_run(sent).await?.map_err(error)?)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Reply<TransferLeaderResponse<C>, C> {
        let serve = async move |other: &Running<C, S>| {
            other.raft.handle_transfer_leader(request).await.ok()
        };
        in_run(self.ask(Content::Other(MessageKind::Transfer), option.soft_ttl(), serve))
            .await
            .map_err(error)
    }
}
