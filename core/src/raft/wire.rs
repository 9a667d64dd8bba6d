//! The wire format of a vote request and of the reply to an append.
//!
//! OpenRaft's own types for these differ between its versions. These stay the same, so a cluster can be upgraded node
//! by node.

use openraft::AsyncRuntime;
use openraft::raft::{AppendError, AppendResult};
use serde::{Deserialize, Serialize};

use super::types::{LogId, Types, Vote};

/// A request for a vote or a pre-vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoteRequest {
    /// The candidate and its term.
    pub vote: Vote,
    /// The candidate's last entry.
    pub last_log_id: Option<LogId>,
    /// Whether the previous term's leader has asked the candidate to take over.
    pub leadership_transfer: bool,
}

impl<R: AsyncRuntime> From<openraft::raft::VoteRequest<Types<R>>> for VoteRequest {
    fn from(request: openraft::raft::VoteRequest<Types<R>>) -> Self {
        let leadership_transfer = request.leadership_transfer_from.is_some();
        Self { vote: request.vote, last_log_id: request.last_log_id, leadership_transfer }
    }
}

impl VoteRequest {
    /// The request for the raft of a voter whose vote is `own`. A transfer ends only the lease of the leader that has
    /// asked for it. A term has one leader, so the term identifies it.
    pub(super) fn for_voter<R: AsyncRuntime>(
        self,
        own: Option<Vote>,
    ) -> openraft::raft::VoteRequest<Types<R>> {
        let Self { vote, last_log_id, leadership_transfer } = self;
        let leadership_transfer_from = own.filter(|own| {
            leadership_transfer && own.committed && own.leader_id.term + 1 == vote.leader_id.term
        });
        openraft::raft::VoteRequest { vote, last_log_id, leadership_transfer_from }
    }
}

/// The answer to an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendEntriesResponse {
    /// All entries are durable.
    Success,
    /// The entries up to this one are durable. As the reply to a heartbeat, it says that the follower is still working on
    /// an earlier request.
    PartialSuccess(Option<LogId>),
    /// The log lacks the entry before the first one. OpenRaft's optional conflict hint is not sent, because the frames
    /// have no field for it. The leader finds the last common entry by a binary search, which takes a few more round
    /// trips.
    Conflict,
    /// The replica knows of a newer leader or candidate.
    HigherVote(Vote),
}

impl<R: AsyncRuntime> From<AppendResult<Types<R>>> for AppendEntriesResponse {
    fn from(result: AppendResult<Types<R>>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }
}

impl AppendEntriesResponse {
    /// The result of an append of the entries after `previous`, up to `last`. `None` if this cannot be its answer.
    pub(super) fn for_leader<R: AsyncRuntime>(
        self,
        previous: Option<LogId>,
        last: Option<LogId>,
    ) -> Option<AppendResult<Types<R>>> {
        Some(match self {
            Self::Success => Ok(last),
            Self::PartialSuccess(stored) => Ok(stored),
            Self::Conflict => Err(AppendError::Conflict { log_id: previous?, hint: None }),
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::ReplicaId;
    use crate::runtime::RaftRuntime;

    #[test]
    fn a_transfer_ends_only_the_lease_of_the_term_before() {
        let ends_lease = |leadership_transfer, term| {
            let vote = Vote::new(8, ReplicaId(2));
            let own = Some(Vote::new_committed(term, ReplicaId(1)));
            let request = VoteRequest { vote, last_log_id: None, leadership_transfer };
            request.for_voter::<RaftRuntime>(own).leadership_transfer_from == own
        };
        assert_eq!([6, 7, 8].map(|term| ends_lease(true, term)), [false, true, false]);
        assert!(!ends_lease(false, 7));
    }
}
