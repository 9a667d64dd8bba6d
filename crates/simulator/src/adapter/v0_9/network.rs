//! OpenRaft's traits for networks, on the simulated links.

use std::error::Error;

use openraft::error::{Infallible, NetworkError, RPCError, RaftError, Unreachable};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::storage::RaftStateMachine;

use super::{
    AppendRequest, AppendResponse, IdOf, NodeOf, SimulatedTypes, VoteRequest, VoteResponse,
};
use crate::adapter::replica::Running;
use crate::adapter::transport::{Connection, Transport};
use crate::message::CallError;
use crate::system::in_run;

pub(super) type Reply<T, C, E = Infallible> =
    Result<T, RPCError<IdOf<C>, NodeOf<C>, RaftError<IdOf<C>, E>>>;

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftNetworkFactory<C> for Transport<C, S> {
    type Network = Connection<C, S>;

    async fn new_client(&mut self, target: C::NodeId, _: &C::Node) -> Connection<C, S> {
        self.connect(target)
    }
}

fn error<E: Error + From<NetworkError> + From<Unreachable>>(error: CallError) -> E {
    match error {
        CallError::TimedOut => NetworkError::new(&error).into(),
        CallError::Refused => Unreachable::new(&error).into(),
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftNetwork<C> for Connection<C, S> {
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

    /// OpenRaft sends a snapshot in chunks.
    #[cfg(not(feature = "generic-snapshot-data"))]
    async fn install_snapshot(
        &mut self,
        request: openraft::raft::InstallSnapshotRequest<C>,
        option: RPCOption,
    ) -> Reply<
        openraft::raft::InstallSnapshotResponse<C::NodeId>,
        C,
        openraft::error::InstallSnapshotError,
    > {
        let serve =
            async move |other: &Running<C, S>| match other.raft.install_snapshot(request).await {
                Err(RaftError::Fatal(_)) => None,
                response => Some(response),
            };
        let response = in_run(self.send_snapshot(option.soft_ttl(), serve)).await;
        let remote =
            |refusal| openraft::error::RemoteError::new(self.target.clone(), refusal).into();
        match response {
            Ok(response) => response.map_err(remote),
            Err(lost) => Err(error(lost)),
        }
    }

    #[cfg(feature = "generic-snapshot-data")]
    async fn full_snapshot(
        &mut self,
        vote: super::VoteOf<C>,
        snapshot: openraft::Snapshot<C>,
        cancel: impl Future<Output = openraft::error::ReplicationClosed>
        + openraft::OptionalSend
        + 'static,
        option: RPCOption,
    ) -> super::own_network::Streamed<C> {
        let serve = async move |other: &Running<C, S>| {
            other.raft.install_full_snapshot(vote, snapshot).await.ok()
        };
        let sent = self.send_snapshot(option.soft_ttl(), serve);
        in_run(crate::adapter::transport::unless_cancelled(cancel, sent)).await?.map_err(error)
    }
}
