//! Records requests to other nodes, and how they end.

use std::collections::VecDeque;
use std::fmt::Display;
use std::future::Future;
use std::sync::{Arc, Mutex, PoisonError};

use futures::stream::{Stream, StreamExt as _};
use openraft::alias::{SnapshotOf, VoteOf};
use openraft::base::{BoxFuture, BoxStream};
use openraft::entry::RaftEntry;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{OptionalSend, RaftTypeConfig};

use crate::format::{Kind, Outcome, Request};
use crate::ring::{Entry, Open};
use crate::{Pending, Recorder, index_of, term_of_vote};

/// A network whose requests are recorded.
pub struct RecordedNetwork<F> {
    pub(crate) factory: F,
    pub(crate) recorder: Recorder,
}

impl<F> RecordedNetwork<F> {
    fn connection<N>(&self, inner: N, to: &impl Display) -> RecordedConnection<N> {
        let recorder = self.recorder.clone();
        RecordedConnection { inner, to: recorder.name(to), recorder }
    }
}

impl<C: RaftTypeConfig, F: RaftNetworkFactory<C>> RaftNetworkFactory<C> for RecordedNetwork<F>
where
    F::Network: RaftNetworkV2<C>,
{
    type Network = RecordedConnection<F::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_client(target.clone(), node).await;
        self.connection(inner, &target)
    }

    async fn new_heartbeat_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_heartbeat_client(target.clone(), node).await;
        self.connection(inner, &target)
    }

    async fn new_snapshot_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_snapshot_client(target.clone(), node).await;
        self.connection(inner, &target)
    }
}

/// A connection whose requests are recorded.
pub struct RecordedConnection<N> {
    inner: N,
    recorder: Recorder,
    /// The number of the other node's name.
    to: u32,
}

fn failure<C: RaftTypeConfig>(error: &RPCError<C>) -> Outcome {
    match error {
        RPCError::Timeout(_) => Outcome::TimedOut,
        RPCError::Unreachable(_) => Outcome::Unreachable,
        _ => Outcome::Failed,
    }
}

fn vote_outcome<C: RaftTypeConfig>(reply: &Result<VoteResponse<C>, RPCError<C>>) -> Outcome {
    match reply {
        Ok(reply) if reply.vote_granted => Outcome::Done,
        Ok(_) => Outcome::Refused,
        Err(error) => failure(error),
    }
}

fn exchange(request: Request, to: u32, fields: [u64; 5]) -> Entry<'static> {
    Entry { flag: request as u8, peer: to, ..Entry::new(Kind::Exchange, fields) }
}

fn append<C: RaftTypeConfig>(to: u32, rpc: &AppendEntriesRequest<C>) -> Entry<'static> {
    let before = index_of::<C>(rpc.prev_log_id.as_ref());
    let last = rpc.entries.last().map_or(before, RaftEntry::index);
    let committed = index_of::<C>(rpc.leader_commit.as_ref());
    exchange(Request::Append, to, [term_of_vote(&rpc.vote), before, last, 0, committed])
}

impl<N> RecordedConnection<N> {
    /// A request for a vote.
    fn campaign<C: RaftTypeConfig>(
        &self,
        request: Request,
        rpc: &VoteRequest<C>,
    ) -> Entry<'static> {
        let last = index_of::<C>(rpc.last_log_id.as_ref());
        exchange(request, self.to, [term_of_vote(&rpc.vote), last, last, 0, 0])
    }
}

impl<C: RaftTypeConfig, N: RaftNetworkV2<C>> RaftNetworkV2<C> for RecordedConnection<N> {
    type SnapshotData = N::SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<C>, RPCError<C>> {
        let pending = self.recorder.write(&append(self.to, &rpc));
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

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<StreamAppendResult<C>, RPCError<C>>>, RPCError<C>>>
    where
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        // Answers come in the order of their requests.
        let waiting: Arc<Mutex<VecDeque<Open>>> = Arc::default();
        let (recorder, to, sent) = (self.recorder.clone(), self.to, Arc::clone(&waiting));
        let input = input.inspect(move |rpc| {
            if let Pending(Some((_, open))) = recorder.write(&append(to, rpc)) {
                sent.lock().unwrap_or_else(PoisonError::into_inner).push_back(open);
            }
        });
        let recorder = self.recorder.clone();
        let end = move |outcome| {
            let open = waiting.lock().unwrap_or_else(PoisonError::into_inner).pop_front();
            Pending(recorder.ring.as_deref().zip(open)).end(outcome);
        };
        let replies = self.inner.stream_append(input, option);
        Box::pin(async move {
            let replies = replies.await.inspect_err(|error| end(failure(error)))?;
            let replies = replies.inspect(move |reply| {
                end(match reply {
                    Ok(Ok(_)) => Outcome::Done,
                    Ok(Err(_)) => Outcome::Refused,
                    Err(error) => failure(error),
                });
            });
            let replies: BoxStream<'s, _> = Box::pin(replies);
            Ok(replies)
        })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let pending = self.recorder.write(&self.campaign(Request::Vote, &rpc));
        let reply = self.inner.vote(rpc, option).await;
        pending.end(vote_outcome(&reply));
        reply
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let pending = self.recorder.write(&self.campaign(Request::PreVote, &rpc));
        let reply = self.inner.pre_vote(rpc, option).await;
        pending.end(vote_outcome(&reply));
        reply
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: SnapshotOf<C, N::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let last = index_of::<C>(snapshot.meta.last_log_id.as_ref());
        let fields = [term_of_vote(&vote), 0, last, 0, 0];
        let pending = self.recorder.write(&exchange(Request::Snapshot, self.to, fields));
        let reply = self.inner.full_snapshot(vote, snapshot, cancel, option).await;
        pending.returned(&reply);
        reply
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        let pending = self.recorder.write(&exchange(Request::Transfer, self.to, [0; 5]));
        let reply = self.inner.transfer_leader(rpc, option).await;
        pending.end(reply.as_ref().map_or_else(failure, |_| Outcome::Done));
        reply
    }

    fn backoff(&self) -> Option<Backoff> {
        self.inner.backoff()
    }
}
