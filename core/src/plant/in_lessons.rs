//! The code of those lessons' bugs that need more than one line. Only planted bugs call these functions.
//!
//! A submodule of `raft`, so it must reach the other modules of `raft` by `super`.

use std::time::Duration;

use openraft::raft::VoteRequest;
use openraft::type_config::TypeConfigExt;

use super::bootstrap::membership;
use super::entry::{Proposal, Write};
use super::error::ReadError;
use super::handle::RaftHandle;
use super::log_store::LogStore;
use super::message::C;
use super::state::has_quorum;
use super::types::{Entry, EntryPayload, Vote};
use crate::order::inserted;
use crate::probe::{ProofKind, ReplyProof};

/// How far back a leader looks for the first attempt of a write.
const SEARCHED_ENTRIES: usize = 256;

impl LogStore {
    /// A vote for this replica in the term before. No term precedes a shard's first one.
    pub(super) fn lower_term(&self, vote: Vote) -> Vote {
        let term = vote.leader_id.term;
        let is_first = self.last().is_none()
            && self.last_log_id().is_some_and(|start| start.leader_id.term == term);
        if is_first { vote } else { Vote::new(term - 1, self.replica) }
    }

    /// Replaces a joint configuration with its newer half.
    pub(super) fn skip_joint(mut entry: Entry) -> Entry {
        if let EntryPayload::Membership(joint) = &mut entry.payload {
            let newer = joint.get_joint_config().last().cloned().into_iter().collect();
            *joint = membership(newer, inserted(joint.nodes().map(|(id, at)| (*id, *at))));
        }
        entry
    }
}

impl RaftHandle {
    /// Makes a candidate's log look at least as long as that of this replica.
    pub(super) fn pretend_longer_log(&self, mut request: VoteRequest<C>) -> VoteRequest<C> {
        request.last_log_id = request.last_log_id.max(self.log().last());
        request
    }

    /// Whether this leader has an entry of this write from an older term, and a majority has it within `timeout`.
    pub(crate) async fn counts_old_entry(&self, write: &Write, timeout: Duration) -> bool {
        let status = self.status();
        let index_if_old = |entry: &Entry| {
            let EntryPayload::Normal(Proposal::Write(it)) = &entry.payload else { return None };
            // A given entry has no client.
            let is_it = (it.key, it.change) == (write.key, write.change);
            (is_it && entry.log_id.leader_id.term < status.term).then_some(entry.log_id.index)
        };
        let mut found = self.log().tail(SEARCHED_ENTRIES, index_if_old).into_iter().flatten();
        let Some(index) = found.find(|it| *it > status.applied && self.is_leader()) else {
            return false;
        };
        let is_on_majority = |metrics: &openraft::RaftMetrics<C>| {
            let matched = |replica| *metrics.replication.as_ref()?.get(&replica)?;
            let has_it = |replica| matched(replica).is_some_and(|id| id.index >= index);
            has_quorum(metrics.membership_config.membership(), has_it)
        };
        let wait = self.raft.wait(None);
        matches!(C::timeout(timeout, wait.metrics(is_on_majority, "a majority")).await, Ok(Ok(_)))
    }

    /// Claims that a quorum has confirmed this leader for a read.
    pub(super) fn claim_quorum(&self) -> Result<ReplyProof, ReadError> {
        let replica = self.address().replica;
        Ok(ReplyProof { replica, term: self.status().term, kind: ProofKind::Quorum })
    }
}
