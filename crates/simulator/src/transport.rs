//! OpenRaft's network on the simulated links.

use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use openraft::alias::{SnapshotOf, VoteOf};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{AnyError, OptionalSend};
use shardscope_runtime::id::NodeId;
use shardscope_runtime::network::Network;
use shardscope_runtime::runtime::{FutureOnThread, OnThread, on_thread};
use shardscope_runtime::traffic::Endpoint;

use crate::SimulatedConfig;
use crate::message::{Message, Once};
use crate::observer::SHARD;
use crate::terms::Terms;

/// A node's access to the others.
pub(crate) struct Transport<C: SimulatedConfig, SD: OptionalSend + 'static> {
    pub(crate) network: OnThread<Network<Message<C, SD>>>,
    pub(crate) terms: OnThread<Rc<Terms<C>>>,
    pub(crate) from: NodeId,
}

impl<C: SimulatedConfig, SD: OptionalSend + 'static> RaftNetworkFactory<C> for Transport<C, SD> {
    type Network = Connection<C, SD>;

    async fn new_client(&mut self, target: C::NodeId, _: &C::Node) -> Connection<C, SD> {
        let to = NodeId(self.terms.position(&target));
        Connection { network: self.network.clone(), from: self.from, to }
    }
}

/// A node's connection to another one.
pub(crate) struct Connection<C: SimulatedConfig, SD: OptionalSend + 'static> {
    network: OnThread<Network<Message<C, SD>>>,
    from: NodeId,
    to: NodeId,
}

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error("no reply in time")]
    TimedOut,
    #[error("the node does not answer such requests now")]
    Stopped,
}

impl<C: SimulatedConfig, SD: OptionalSend + 'static> Connection<C, SD> {
    fn ask(
        &self,
        message: Message<C, SD>,
        timeout: Duration,
    ) -> FutureOnThread<impl Future<Output = Result<Message<C, SD>, RPCError<C>>> + 'static> {
        let network = Network::clone(&self.network);
        let (from, to) = (Endpoint::Node(self.from), Endpoint::Node(self.to));
        on_thread(async move {
            let reply = network.call(from, to, Some(SHARD), message, timeout).await;
            reply.map_err(|_| RPCError::Network(NetworkError::new(&Problem::TimedOut)))
        })
    }
}

fn stopped<C: SimulatedConfig>() -> RPCError<C> {
    RPCError::Unreachable(Unreachable::new(&AnyError::error(Problem::Stopped)))
}

impl<C: SimulatedConfig, SD: OptionalSend + 'static> RaftNetworkV2<C> for Connection<C, SD> {
    type SnapshotData = SD;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<C>, RPCError<C>> {
        match self.ask(Message::Append(rpc), option.soft_ttl()).await? {
            Message::Appended(reply) => Ok(reply),
            _ => Err(stopped()),
        }
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        match self.ask(Message::Vote(rpc), option.soft_ttl()).await? {
            Message::Voted(reply) => Ok(reply),
            _ => Err(stopped()),
        }
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        match self.ask(Message::PreVote(rpc), option.soft_ttl()).await? {
            Message::Voted(reply) => Ok(reply),
            _ => Err(stopped()),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, SD>,
        _cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        match self.ask(Message::Snapshot(vote, Once::new(snapshot)), option.soft_ttl()).await? {
            Message::SnapshotTaken(reply) => Ok(reply),
            _ => Err(stopped().into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        match self.ask(Message::Transfer(req), option.soft_ttl()).await? {
            Message::Transferred(reply) => Ok(reply),
            _ => Err(stopped()),
        }
    }
}
