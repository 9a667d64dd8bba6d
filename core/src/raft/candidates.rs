//! Decides which of several simultaneous candidates may campaign first.
//!
//! Candidates that start together split the votes, repeatedly if a round of votes takes long. A replica prevents that
//! during the pre-vote, which is not binding: it refuses a candidate while it knows of a better one. The better
//! candidate has the longer log. If the logs are equal, it is the newer replica. A candidate has this priority only for
//! a short time. So a candidate that cannot win, for example because no reply reaches it, does not block the others.
//! The priority holds in one term, so that a split vote does not repeat in the next one.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use openraft::Config;
use openraft::type_config::TypeConfigExt;

use super::message::{C, VoteRequest};
use super::types::LogId;
use crate::id::ReplicaId;
use crate::runtime::LocalInstant;

/// A candidate. The greatest one has priority.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Candidate {
    last_entry: Option<LogId>,
    replica: ReplicaId,
    term: u64,
}

impl From<&VoteRequest> for Candidate {
    fn from(request: &VoteRequest) -> Self {
        Self {
            last_entry: request.last_log_id,
            replica: request.vote.leader_id.voted_for,
            term: request.vote.leader_id.term,
        }
    }
}

/// The candidates that a replica has recently heard of, itself included.
#[derive(Clone)]
pub(super) struct RecentCandidates {
    /// The candidates, each with the time of its first request.
    known: Rc<RefCell<Vec<(Candidate, LocalInstant)>>>,
    /// How long a better candidate blocks others.
    priority: Duration,
    /// How long a candidate is remembered. After that, it may have priority again.
    memory: Duration,
}

impl RecentCandidates {
    pub(super) fn new(config: &Config) -> Self {
        Self {
            known: Rc::default(),
            // A vote takes one round trip, and a heartbeat interval is longer than that.
            priority: Duration::from_millis(config.heartbeat_interval),
            memory: Duration::from_millis(config.election_timeout_max) * 2,
        }
    }

    /// Adds a candidate. Returns whether it may campaign now, because no better one has priority.
    pub(super) fn admit(&self, new: Candidate) -> bool {
        let now = C::now();
        let mut known = self.known.borrow_mut();
        known.retain(|(_, since)| now - *since < self.memory);
        if !known.iter().any(|(other, _)| (other.replica, other.term) == (new.replica, new.term)) {
            known.push((new, now));
        }
        !known.iter().any(|(other, since)| {
            *other > new && other.term >= new.term && now - *since < self.priority
        })
    }
}
