//! The status of a replica as plain data, for views, metrics and checkers.
//!
//! The status can be sent to other processes, whose clocks differ. So times are given as durations up to now.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::event::Role;
use crate::id::{ReplicaAddress, ReplicaId};
use crate::key::Descriptor;

/// A learner that lacks at most this many committed entries has caught up.
pub const LEARNER_LAG_MAX: u64 = 10;

/// The status of a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaStatus {
    /// The replica's shard, node and id.
    pub address: ReplicaAddress,
    /// The shard as this replica has applied it; `None` while uninitialized.
    pub descriptor: Option<Descriptor>,
    /// Role, term and log positions; `None` until the replica's raft has started. A sleeping replica reports its last
    /// values.
    pub raft: Option<RaftStatus>,
    /// Time since the replica received the last message of a leader; `None` if it has received none.
    pub since_leader_message: Option<Duration>,
    /// For a leader: time since a quorum last confirmed its leadership.
    pub since_quorum_ack: Option<Duration>,
    /// Term and candidate of its vote.
    pub vote: Option<(u64, ReplicaId)>,
    /// Number of keys.
    pub keys: u64,
    /// Whether an operator stopped the replica from applying entries. It still appends them to its log.
    pub is_apply_held: bool,
    /// Whether the replica is asleep or still waking up.
    pub is_asleep: bool,
}

impl ReplicaStatus {
    /// Whether the replica believes that it leads. There may be a newer leader.
    pub fn leads(&self) -> bool {
        self.raft.as_ref().is_some_and(|raft| raft.role == Role::Leader)
    }
}

/// A replica's role, term and log positions, as OpenRaft reports them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaftStatus {
    /// Leader, follower, candidate or learner.
    pub role: Role,
    /// The newest term that the replica knows of.
    pub term: u64,
    /// The leader of that term, if the replica knows it.
    pub leader: Option<ReplicaId>,
    /// Index of the last entry in the log.
    pub last_log: u64,
    /// Index of the last entry that the replica knows to be committed.
    pub committed: u64,
    /// Index of the last entry that the replica has applied.
    pub applied: u64,
    /// Index of the last entry in the snapshot; 0 without one.
    pub snapshot: u64,
    /// For a leader: the last index at which each other replica is known to match.
    pub matched: Vec<(ReplicaId, u64)>,
}
