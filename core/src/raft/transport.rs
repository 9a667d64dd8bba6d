//! Implements OpenRaft's network on [`Network`]. All shards share the link between two nodes.
//!
//! Every call has a timeout: without one, a lost reply would block replication for ever.

use std::cell::Cell;
use std::future::Future;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures::Stream;
use futures::future::{Either, select};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt;
use openraft::{AnyError, OptionalSend};

use super::acknowledged::Acknowledged;
use super::candidates::{Candidate, RecentCandidates};
use super::first_writes::merge_first_commit;
use super::message::{AppendEntriesResponse, C, RaftMessage, RaftReply, Rpc};
use super::prompt_replies::PromptReplies;
use super::state::ShardState;
use super::state_machine::StateMachine;
use super::types::{ReplicaNode, Snapshot, Vote};
use super::unanswered::Unanswered;
use crate::id::{NodeId, ReplicaAddress, ReplicaId, ShardId};
use crate::network::{Network, Payload};
use crate::traffic::Endpoint;

/// A message type that can carry raft requests and replies. This module must not know `message`, which contains its
/// own types.
pub trait Carrier: Payload + From<RaftMessage> {
    /// The reply of another replica, if this is one.
    fn into_reply(self) -> Option<RaftReply>;
}

/// A node's access to the network, for all its replicas.
#[derive(Clone)]
pub struct Transport<P> {
    network: Network<P>,
    from: NodeId,
    /// A follower that takes longer to answer is slow.
    pub(super) slow_round_trip: Duration,
}

impl<P: Carrier> Transport<P> {
    /// Sends as the node `from`.
    pub fn new(network: Network<P>, from: NodeId) -> Self {
        Self { network, from, slow_round_trip: Duration::MAX }
    }

    /// Treats a follower as slow if it needs more than `slow_round_trip` to answer.
    pub(crate) fn with_slow_round_trip(self, slow_round_trip: Duration) -> Self {
        Self { slow_round_trip, ..self }
    }

    /// Connects the replica of `shard` whose state is in `machine`.
    pub(super) fn for_replica(
        self,
        shard: ShardId,
        machine: &StateMachine,
        candidates: &RecentCandidates,
        prompt_replies: &PromptReplies,
    ) -> ReplicaTransport<P> {
        ReplicaTransport {
            transport: self,
            shard,
            machine: machine.clone(),
            candidates: candidates.clone(),
            prompt_replies: prompt_replies.clone(),
            acknowledged: Acknowledged::default(),
            unanswered: Unanswered::default(),
        }
    }
}

/// Creates the connections of one replica.
pub struct ReplicaTransport<P> {
    transport: Transport<P>,
    shard: ShardId,
    machine: StateMachine,
    candidates: RecentCandidates,
    prompt_replies: PromptReplies,
    acknowledged: Acknowledged,
    unanswered: Unanswered,
}

impl<P: Carrier> RaftNetworkFactory<C> for ReplicaTransport<P> {
    type Network = Connection<P>;

    async fn new_client(&mut self, target: ReplicaId, at: &ReplicaNode) -> Self::Network {
        let connection = Connection {
            transport: self.transport.clone(),
            machine: self.machine.clone(),
            candidates: self.candidates.clone(),
            prompt_replies: self.prompt_replies.clone(),
            acknowledged: self.acknowledged.clone(),
            unanswered: self.unanswered.clone(),
            shard: self.shard,
            target,
            to: at.node,
            timeout_factor: Rc::new(Cell::new(TIMEOUT_FACTOR_MIN)),
        };
        connection.keep_first_entries();
        connection
    }
}

/// The smallest timeout of an append with entries, as a multiple of a heartbeat's timeout: about the shortest election
/// timeout. The factor doubles after each timeout, because the disk may be slower still, and entries that are sent
/// again only add to its queue. The factor halves when a quarter of the time was enough.
pub(super) const TIMEOUT_FACTOR_MIN: u32 = 4;
const TIMEOUT_FACTOR_MAX: u32 = 16;

fn next_timeout_factor(factor: u32, timeout: Duration, took: Duration) -> u32 {
    let next = match took {
        _ if took >= timeout => factor * 2,
        _ if took * 4 < timeout => factor / 2,
        _ => factor,
    };
    next.clamp(TIMEOUT_FACTOR_MIN, TIMEOUT_FACTOR_MAX)
}

/// A replica's connection to another one.
#[derive(Clone)]
pub struct Connection<P> {
    pub(super) transport: Transport<P>,
    pub(super) machine: StateMachine,
    pub(super) candidates: RecentCandidates,
    pub(super) prompt_replies: PromptReplies,
    pub(super) acknowledged: Acknowledged,
    pub(super) unanswered: Unanswered,
    pub(super) shard: ShardId,
    pub(super) target: ReplicaId,
    pub(super) to: NodeId,
    pub(super) timeout_factor: Rc<Cell<u32>>,
}

/// The reply of another replica, or why there is none.
pub(super) type RpcResult = Result<RaftReply, RPCError<C>>;

/// Why a request has no usable reply.
#[derive(Debug, thiserror::Error)]
pub(super) enum Failure {
    #[error("no reply in time")]
    TimedOut,
    #[error("the request or its reply is lost")]
    Lost,
    #[error("the target replica was destroyed")]
    Gone,
    #[error("this replica is no longer a member")]
    Expelled,
    #[error("the target replica cannot handle the request now")]
    NotNow,
    #[error("the log no longer continues this snapshot")]
    Outdated,
    #[error("the reply does not match the request")]
    WrongReply,
    #[error("the target replica lacks entries that it has acknowledged")]
    LostEntries,
}

impl<P: Carrier> Connection<P> {
    pub(super) async fn ask(&self, rpc: Rpc, timeout: Duration) -> RpcResult {
        let Transport { network, from, .. } = &self.transport;
        let message = P::from(RaftMessage { to: self.target, from: self.machine.as_sender(), rpc });
        let from = Endpoint::Node(*from);
        let to = Endpoint::Node(self.to);
        // After a `Network` error, OpenRaft retries at once. No further pause is needed after a timeout.
        let timed_out = |_| RPCError::Network(NetworkError::new(&Failure::TimedOut));
        let answer = network.call(from, to, Some(self.shard), message, timeout).await;
        match answer.map_err(timed_out)?.into_reply() {
            Some(RaftReply::Gone { .. }) => Err(unreachable_peer(&Failure::Gone)),
            Some(RaftReply::Expelled { .. }) => {
                self.machine.report_expelled();
                Err(unreachable_peer(&Failure::Expelled))
            }
            Some(RaftReply::NotNow { .. }) => Err(unreachable_peer(&Failure::NotNow)),
            Some(reply) => Ok(reply),
            None => Err(unreachable_peer(&Failure::WrongReply)),
        }
    }

    /// Like [`ask`](Self::ask), but fails as soon as a heartbeat shows that the request is lost.
    pub(super) async fn ask_until_lost(&self, rpc: Rpc, timeout: Duration) -> RpcResult {
        let request = self.unanswered.add(self.target);
        match select(pin!(self.ask(rpc, timeout)), request.lost()).await {
            Either::Left((answer, _)) => answer,
            Either::Right(_) => Err(RPCError::Network(NetworkError::new(&Failure::Lost))),
        }
    }

    /// Sends a heartbeat, and gives up the earlier request to the follower if the reply shows that it is lost.
    async fn send_heartbeat(&self, rpc: Rpc, timeout: Duration) -> RpcResult {
        let last = self.unanswered.last();
        let answer = self.ask(rpc, timeout).await;
        let may_be_busy = matches!(
            answer,
            Ok(RaftReply::Append(AppendEntriesResponse::PartialSuccess(_)))
                | Err(RPCError::Network(_))
        );
        plant!(LostAppendAwaited => let may_be_busy = true);
        if !may_be_busy {
            self.unanswered.give_up(self.target, last);
        }
        answer
    }

    async fn ask_for_vote(
        &self,
        rpc: Rpc,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        match self.ask(rpc, option.soft_ttl()).await? {
            RaftReply::Vote { response, .. } => Ok(response),
            _ => Err(unreachable_peer(&Failure::WrongReply)),
        }
    }

    /// Sends entries or a heartbeat, and adapts the timeout of the next entries.
    pub(super) async fn append(
        &self,
        rpc: AppendEntriesRequest<C>,
        heartbeat_timeout: Duration,
    ) -> Result<AppendEntriesResponse, RPCError<C>> {
        // The next heartbeat follows soon, so a heartbeat has a short timeout. Entries wait for a disk: if the
        // leader sent them again before a slow disk has stored them, every answer would come too late.
        let has_entries = !rpc.entries.is_empty();
        let factor = if has_entries { self.timeout_factor.get() } else { 1 };
        let timeout = heartbeat_timeout * factor;
        let (vote, last) = (rpc.vote, rpc.last_log_id().map_or(0, |id| id.index));
        let must_match = rpc
            .prev_log_id
            .is_some_and(|id| self.acknowledged.contains(self.target, &vote, id.index));
        let sent = C::now();
        let answer = if has_entries {
            let answer = self.ask_until_lost(Rpc::Append(rpc), timeout).await;
            self.timeout_factor.set(next_timeout_factor(factor, timeout, C::now() - sent));
            answer
        } else {
            self.send_heartbeat(Rpc::Append(rpc), timeout).await
        };
        match answer? {
            RaftReply::Append(AppendEntriesResponse::Conflict) if must_match => {
                let Self { to: node, shard, target: replica, .. } = *self;
                self.machine.report_lost_entries(ReplicaAddress { node, shard, replica });
                Err(unreachable_peer(&Failure::LostEntries))
            }
            RaftReply::Append(response) => {
                self.prompt_replies.record(self.target, sent);
                if has_entries && response == AppendEntriesResponse::Success {
                    self.machine.compaction().release_log(self.target);
                    self.acknowledged.record(self.target, &vote, last);
                }
                Ok(response)
            }
            _ => Err(unreachable_peer(&Failure::WrongReply)),
        }
    }
}

/// An error after which OpenRaft pauses before it asks again.
pub(super) fn unreachable_peer(failure: &Failure) -> RPCError<C> {
    RPCError::Unreachable(Unreachable::new(&AnyError::error(failure)))
}

impl<P: Carrier> RaftNetworkV2<C> for Connection<P> {
    type SnapshotData = Arc<ShardState>;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        let (previous, last) = (rpc.prev_log_id, rpc.last_log_id());
        let result = |response: AppendEntriesResponse| {
            response
                .for_leader(previous, last)
                .ok_or_else(|| unreachable_peer(&Failure::WrongReply))
        };
        let timeout = option.soft_ttl();
        plant!(LearnerCountedInQuorum => return result(self.append_or_ask_learner(rpc, timeout).await?));
        let answer = self.append(rpc, timeout).await;
        plant!(LostAnswerTakenForSuccess if answer.is_err() => return Ok(Ok(last)));
        plant!(ConflictTakenForSuccess if matches!(answer, Ok(AppendEntriesResponse::Conflict)) => {
            return Ok(Ok(last));
        });
        result(answer?)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<C>, RPCError<C>>>, RPCError<C>>>
    where
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        stream_append_sequential(self, merge_first_commit(input), option)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        self.ask_for_vote(Rpc::Vote(rpc.into()), option).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let rpc = rpc.into();
        self.candidates.admit(Candidate::from(&rpc));
        self.ask_for_vote(Rpc::PreVote(rpc), option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let sent = pin!(self.offer_and_send(vote, snapshot));
        // A deposed leader must stop: its next snapshot would hold entries of its successor.
        match select(pin!(cancel), sent).await {
            Either::Left((closed, _)) => Err(StreamingError::Closed(closed)),
            Either::Right((sent, _)) => Ok(sent?),
        }
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        match self.ask(Rpc::Transfer(req), option.soft_ttl()).await? {
            RaftReply::Transfer(response) => Ok(response),
            _ => Err(unreachable_peer(&Failure::WrongReply)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_of_entries_grows_for_a_slow_disk_and_shrinks_when_it_is_fast_again() {
        let next = |factor, took_ms| {
            next_timeout_factor(factor, Duration::from_secs(1), Duration::from_millis(took_ms))
        };
        assert_eq!([next(4, 1_000), next(16, 1_000), next(16, 250)], [8, 16, 16]);
        assert_eq!([next(16, 249), next(4, 1)], [8, 4]);
    }
}
