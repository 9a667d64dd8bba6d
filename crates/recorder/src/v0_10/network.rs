//! Records requests to other nodes, and how they end.

use futures::stream::{Stream, StreamExt as _};
use openraft::base::{BoxFuture, BoxStream};
use openraft::entry::RaftEntry;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption,
    RaftNetworkFactory, RaftNetworkV2,
};
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{LogIdOf, VoteOf};
use openraft::{AnyError, OptionalSend, RaftTypeConfig};

use super::{index_of, snapshot_of, term_of_vote};
use crate::calls::exchange;
use crate::format::{Outcome, Request};
use crate::ring::Entry;
use crate::waiting::WaitingRequests;
use crate::{RecordedConnection, RecordedNetwork, Recorder};

// In the alphas, single and streamed appends have different response types.
std::cfg_select! {
    feature = "openraft-0.10" => {
        use openraft::raft::{AppendResult, AppendResult as AppendResponse};

        fn response<C: RaftTypeConfig>(result: AppendResult<C>, _: Option<&LogIdOf<C>>) -> AppendResponse<C> {
            result
        }
    }
    _ => {
        use openraft::raft::{AppendEntriesResponse as AppendResponse, StreamAppendResult as AppendResult};

        fn response<C: RaftTypeConfig>(result: AppendResult<C>, last: Option<&LogIdOf<C>>) -> AppendResponse<C> {
            match result {
                Ok(matched) if matched.as_ref() != last => AppendResponse::PartialSuccess(matched),
                result => result.into(),
            }
        }
    }
}

impl<C: RaftTypeConfig, F: RaftNetworkFactory<C>> RaftNetworkFactory<C> for RecordedNetwork<F> {
    type Network = RecordedConnection<F::Network>;

    async fn new_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_client(target.clone(), node).await;
        self.connection(inner, &target)
    }

    #[cfg(feature = "alpha-31")]
    async fn new_heartbeat_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_heartbeat_client(target.clone(), node).await;
        self.connection(inner, &target)
    }

    #[cfg(feature = "alpha-31")]
    async fn new_snapshot_client(&mut self, target: C::NodeId, node: &C::Node) -> Self::Network {
        let inner = self.factory.new_snapshot_client(target.clone(), node).await;
        self.connection(inner, &target)
    }
}

/// Records the answers of a stream. Dropping it ends the requests that are still unanswered.
struct Answers<'a> {
    recorder: &'a Recorder,
    waiting: &'a WaitingRequests,
}

impl Answers<'_> {
    /// Ends the oldest request. Returns whether there was one.
    fn end(&self, outcome: Outcome) -> bool {
        let oldest = self.recorder.ring().zip(self.waiting.lock().pop_front());
        oldest.map(|(ring, open)| ring.end(open, outcome)).is_some()
    }
}

impl Drop for Answers<'_> {
    fn drop(&mut self) {
        while self.end(Outcome::TimedOut) {}
    }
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

fn append<C: RaftTypeConfig>(to: u32, rpc: &AppendEntriesRequest<C>) -> Entry<'static> {
    let before = index_of::<C>(rpc.prev_log_id.as_ref());
    let last = rpc.entries.last().map_or(before, RaftEntry::index);
    let committed = index_of::<C>(rpc.leader_commit.as_ref());
    exchange(Request::Append, to, [term_of_vote(&rpc.vote), before, last, committed])
}

fn campaign<C: RaftTypeConfig>(request: Request, to: u32, rpc: &VoteRequest<C>) -> Entry<'static> {
    let last = index_of::<C>(rpc.last_log_id.as_ref());
    exchange(request, to, [term_of_vote(&rpc.vote), last, last, 0])
}

/// The connection needs only the `Net*` traits, which every `RaftNetworkV2` has too.
impl<C: RaftTypeConfig, N> RaftNetworkV2<C> for RecordedConnection<N>
where
    N: NetBackoff<C> + NetStreamAppend<C> + NetVote<C> + NetSnapshot<C> + NetTransferLeader<C>,
{
    #[cfg(feature = "alpha-29")]
    type SnapshotData = N::SnapshotData;

    /// OpenRaft itself only calls `stream_append`.
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResponse<C>, RPCError<C>> {
        let last = rpc.entries.last().map(RaftEntry::log_id).or_else(|| rpc.prev_log_id.clone());
        let input = Box::pin(futures::stream::iter([rpc]));
        let reply = RaftNetworkV2::stream_append(self, input, option).await?.next().await;
        let no_reply = || Unreachable::new(&AnyError::error("the stream ended without a reply"));
        Ok(response::<C>(reply.ok_or_else(no_reply)??, last.as_ref()))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<C>, RPCError<C>>>, RPCError<C>>>
    where
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        let Self { inner, recorder, to, waiting } = self;
        if recorder.ring().is_none() {
            return inner.stream_append(input, option);
        }
        let (sender, to, sent) = (recorder.clone(), *to, waiting.clone());
        let input = input.inspect(move |rpc| {
            sent.lock().extend(sender.ring().map(|ring| ring.write(&append(to, rpc))));
        });
        let (began_ns, answers) = (recorder.now_ns(), Answers { recorder, waiting });
        let replies = inner.stream_append(input, option);
        Box::pin(async move {
            let replies = replies.await.inspect_err(|error| {
                // A connection can fail before it reads the first request. The attempt is then recorded instead.
                if !answers.end(failure(error))
                    && let Some(ring) = answers.recorder.ring()
                {
                    let attempt = exchange(Request::Append, to, [0; 4]);
                    ring.end(ring.write_at(began_ns, &attempt), failure(error));
                }
            })?;
            let replies = replies.inspect(move |reply| {
                answers.end(match reply {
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
        let pending = self.recorder.begin(&campaign(Request::Vote, self.to, &rpc));
        let reply = self.inner.vote(rpc, option).await;
        pending.end(vote_outcome(&reply));
        reply
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let pending = self.recorder.begin(&campaign(Request::PreVote, self.to, &rpc));
        let reply = self.inner.pre_vote(rpc, option).await;
        pending.end(vote_outcome(&reply));
        reply
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<C>,
        snapshot: snapshot_of!(C, N),
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let fields = [term_of_vote(&vote), 0, index_of::<C>(snapshot.meta.last_log_id.as_ref()), 0];
        let pending = self.recorder.begin(&exchange(Request::Snapshot, self.to, fields));
        pending.returned(self.inner.full_snapshot(vote, snapshot, cancel, option).await)
    }

    async fn transfer_leader(
        &mut self,
        rpc: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        let pending = self.recorder.begin(&exchange(Request::Transfer, self.to, [0; 4]));
        let reply = self.inner.transfer_leader(rpc, option).await;
        pending.end(reply.as_ref().map_or_else(failure, |_| Outcome::Done));
        reply
    }

    fn backoff(&self) -> Option<Backoff> {
        self.inner.backoff()
    }
}
