//! The code of those bugs in `raft` that need more than one line. Only `plant!` statements call these functions.
//!
//! A submodule of `raft`, so it must reach the other modules of `raft` by `super`.

use std::sync::Arc;
use std::time::Duration;

use openraft::Config;
use openraft::errors::RPCError;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use openraft::type_config::TypeConfigExt;

use super::error::ReadError;
use super::handle::RaftHandle;
use super::log_store::LogStore;
use super::message::{AppendEntriesResponse, C, RaftReply};
use super::state::ShardState;
use super::transport::{Carrier, Connection};
use super::types::{LogId, NodeBatch, Part, ReplicaRows, Vote};
use crate::key::KeyRange;
use crate::probe::{ProofKind, ReplyProof};
use crate::traffic::MessageKind;

/// How long a leader trusts its lease after it has transferred its leadership. This is long enough for a new
/// leader to serve clients.
const LEASE_KEPT: Duration = Duration::from_secs(2);

impl LogStore {
    /// The entry before the last applied one, if it is still in the log.
    pub(super) fn entry_before(&self, applied: Option<LogId>) -> Option<LogId> {
        applied.map(|id| LogId { index: id.index - u64::from(id.index > self.purged()), ..id })
    }

    /// Deletes the last entry.
    pub(crate) fn drop_last(&self) {
        if let Some(last) = self.last() {
            let mut batch = NodeBatch::default();
            let first = self.replica.row(Part::Entry(last.index));
            batch.delete_range(first..=self.replica.row(Part::Entry(u64::MAX)));
            self.disk.write(batch, None);
        }
    }
}

impl RaftHandle {
    /// The configuration with room for only a few commands to the apply loop.
    pub(super) fn with_short_queue(config: &Config) -> Arc<Config> {
        Arc::new(Config { state_machine_channel_size: Some(8), ..config.clone() })
    }

    /// Makes a former leader lead in its old term, by sending it its own vote.
    pub(super) async fn resume_leading(&self) {
        let has_led =
            |vote: &Vote| vote.committed && vote.leader_id.voted_for == self.address.replica;
        if let Some(vote) = self.log().vote().filter(has_led) {
            drop(self.raft.vote(VoteRequest::new(vote, self.log().last_log_id())).await);
        }
    }

    /// Grants every vote in the term that the replica is in.
    pub(super) async fn grant_second_vote(
        &self,
        kind: MessageKind,
        request: VoteRequest<C>,
    ) -> RaftReply {
        let asked = request.vote;
        let Ok(mut response) = self.raft.vote(request).await else {
            return RaftReply::NotNow { kind };
        };
        if response.vote.leader_id.term == asked.leader_id.term {
            (response.vote, response.vote_granted) = (asked, true);
        }
        RaftReply::Vote { kind, response }
    }

    /// Whether the replica still trusts the lease that it had before it transferred its leadership.
    pub(super) fn keeps_lease(&self) -> bool {
        self.transfer_started.get().is_some_and(|at| C::now() - at < LEASE_KEPT)
    }

    /// Claims that this leader has a lease for a read.
    pub(super) fn claim_lease(&self) -> Result<ReplyProof, ReadError> {
        Ok(ReplyProof { kind: ProofKind::Lease, ..self.claim_quorum()? })
    }
}

impl ShardState {
    /// The state with a range that holds every key.
    pub(super) fn without_range(&self) -> Arc<Self> {
        Arc::new(Self { range: KeyRange::inclusive(0, 1 << 32), ..self.clone() })
    }

    /// The state without the clients' last writes.
    pub(super) fn without_sessions(self) -> Self {
        Self { sessions: Arc::default(), sessions_digest: 0, ..self }
    }

    /// Changes the halves of a correct split into those of the run's bug. Returns the child.
    pub(super) fn spoil_split(&mut self, mut child: Self) -> Self {
        plant!(EpochNotBumped => for half in [&mut *self, &mut child] {
            half.epoch.version -= 1;
        });
        plant!(SplitKeyOffByOne => if let Some(value) = Arc::make_mut(&mut child.data).remove(&child.range.start) {
            Arc::make_mut(&mut self.data).insert(child.range.start, value);
        });
        plant!(ChildGetsEverything => {
            Arc::make_mut(&mut self.data).append(&child.data);
            child.data = Arc::clone(&self.data);
        });
        plant!(ChildGetsWrongHalf => std::mem::swap(&mut self.data, &mut child.data));
        plant!(SessionsNotSplit => child = child.without_sessions());
        child
    }
}

impl<P: Carrier> Connection<P> {
    /// Sends entries, and returns a learner's answer if the target gives none.
    pub(super) async fn append_or_ask_learner(
        &self,
        request: AppendEntriesRequest<C>,
        timeout: Duration,
    ) -> Result<AppendEntriesResponse, RPCError<C>> {
        let answer = self.append(request.clone(), timeout).await;
        let membership = self.machine.membership();
        let learner =
            membership.membership().non_write_voter_ids().next().filter(|_| answer.is_err());
        let Some((learner, at)) = learner.and_then(|id| Some((id, *membership.get_node(&id)?)))
        else {
            return answer;
        };
        let connection = Self { target: learner, to: at.node, ..self.clone() };
        connection.append(request, timeout).await
    }
}
