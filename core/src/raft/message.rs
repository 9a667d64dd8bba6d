//! Messages between the replicas of a shard, and their sizes on a link.

use std::sync::Arc;

use openraft::EntryPayload;
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteResponse,
};

use super::row_facts::point;
use super::state::ShardState;
use super::types::{Entry, LogId, SnapshotMeta, Types, Vote};
pub use super::wire::{AppendEntriesResponse, VoteRequest};
use serde::{Deserialize, Serialize};

use crate::id::ReplicaId;
use crate::key::KeyRange;
use crate::network::HEADER_BYTES;
use crate::probe::Promise;
use crate::runtime::RaftRuntime;
use crate::traffic::MessageKind;

/// The type configuration of the cluster.
pub type C = Types<RaftRuntime>;

/// A request from one replica to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RaftMessage {
    /// The receiving replica. No other replica of the shard may answer.
    pub to: ReplicaId,
    /// The sender; `None` while it has not applied a membership that contains it.
    pub from: Option<Sender>,
    /// The request.
    pub rpc: Rpc,
}

/// The sender of a message, and the version of the membership that it has applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sender {
    /// The sending replica.
    pub replica: ReplicaId,
    /// The `conf_ver` of the shard's epoch, as far as the sender has applied it.
    pub conf_ver: u64,
}

/// A request from one replica to another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Rpc {
    /// Store these entries. Without entries, a heartbeat.
    Append(AppendEntriesRequest<C>),
    /// Vote for the sender in this term.
    Vote(VoteRequest),
    /// Say whether you would vote for the sender. The answer is not binding.
    PreVote(VoteRequest),
    /// Say whether you need a snapshot, once you have room for it.
    Offer {
        /// The vote of the leader that sends it.
        vote: Vote,
        /// The last entry that the leader has purged. A replica that has it can continue from the leader's log.
        last: Option<LogId>,
        /// The shard's range in the snapshot.
        range: KeyRange,
    },
    /// Install this snapshot.
    Snapshot {
        /// The vote of the leader that sends it.
        vote: Vote,
        /// The last entry and membership that it covers.
        meta: SnapshotMeta,
        /// The shard's state at that point.
        state: Arc<ShardState>,
    },
    /// The leader transfers its leadership to a replica. All members get this, so that they vote for it.
    Transfer(TransferLeaderRequest<C>),
    /// Answer once you have flushed your disk, and could apply an entry.
    HealthCheck,
    /// Answer at once. This measures the network alone.
    Ping,
    /// A slow leader asks a follower whether it reaches a quorum promptly, and is healthy.
    SpeedCheck,
    /// A follower asks its leader for the leadership. The leader sends no reply.
    RequestTransfer,
}

/// The answer to a [`RaftMessage`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum RaftReply {
    /// Whether the entries are stored.
    Append(AppendEntriesResponse),
    /// Whether the candidate gets the vote, or would get it.
    Vote {
        /// Vote or pre-vote.
        kind: MessageKind,
        /// The answer, with the voter's own vote.
        response: VoteResponse<C>,
    },
    /// The answer to an offer. A conflict means that the snapshot is needed.
    Offer(AppendEntriesResponse),
    /// The answer to a snapshot.
    Snapshot {
        /// The follower's own vote. A newer one deposes the leader.
        response: SnapshotResponse<C>,
        /// Whether everything in the snapshot is durable on the follower.
        taken: bool,
    },
    /// Whether the target campaigns.
    Transfer(TransferLeaderResponse<C>),
    /// The replica has passed the check, or got the ping.
    Healthy,
    /// The replica was destroyed or replaced by a newer one.
    Gone {
        /// The kind of the request.
        kind: MessageKind,
    },
    /// The sender is no longer a member of the shard.
    Expelled {
        /// The kind of the request.
        kind: MessageKind,
    },
    /// The node refuses for now, for example because a snapshot overlaps a range that it still holds.
    NotNow {
        /// The kind of the request.
        kind: MessageKind,
    },
}

/// Bytes of a vote or a log id.
const LOG_ID_BYTES: u64 = 16;
/// Bytes of a key and its value, with overhead.
const PAIR_BYTES: u64 = 24;

impl RaftMessage {
    /// Its kind. An append without entries is a heartbeat.
    pub fn kind(&self) -> MessageKind {
        match &self.rpc {
            Rpc::Append(r) if r.entries.is_empty() => MessageKind::Heartbeat,
            rpc => MessageKind::from(rpc),
        }
    }

    /// Its size on a link.
    pub fn bytes(&self) -> u64 {
        HEADER_BYTES + self.rpc.bytes()
    }

    /// A short, human-readable description of its content.
    pub fn summary(&self) -> String {
        let index = |id: &Option<super::types::LogId>| id.map_or(0, |id| id.index);
        match &self.rpc {
            Rpc::Append(r) => {
                let term = r.vote.leader_id.term;
                match (r.entries.first(), r.entries.last()) {
                    (Some(first), Some(last)) => format!(
                        "term {term}, entries {}..{}, commit {}",
                        first.log_id.index,
                        last.log_id.index,
                        index(&r.leader_commit)
                    ),
                    _ => format!("term {term}, commit {}", index(&r.leader_commit)),
                }
            }
            Rpc::Vote(r) | Rpc::PreVote(r) => {
                format!("term {}, last entry {}", r.vote.leader_id.term, index(&r.last_log_id))
            }
            Rpc::Offer { vote, last, range } => format!(
                "term {}, do you need a snapshot of {range}, or do you have entry {}?",
                vote.leader_id.term,
                index(last)
            ),
            Rpc::Snapshot { vote, meta, state } => format!(
                "term {}, {} keys of {} up to entry {}",
                vote.leader_id.term,
                state.data.len(),
                state.range,
                index(&meta.last_log_id)
            ),
            Rpc::Transfer(r) => {
                format!("term {}, lead in my place", r.from_leader().leader_id.term)
            }
            Rpc::HealthCheck => "can you store and apply entries?".into(),
            Rpc::Ping => "ping".into(),
            Rpc::SpeedCheck => "do you reach a quorum faster?".into(),
            Rpc::RequestTransfer => "let me lead in your place".into(),
        }
    }
}

impl From<&Rpc> for MessageKind {
    fn from(rpc: &Rpc) -> Self {
        match rpc {
            Rpc::Append(_) => Self::Append,
            Rpc::Vote(_) => Self::Vote,
            Rpc::PreVote(_) => Self::PreVote,
            Rpc::Offer { .. } | Rpc::Snapshot { .. } => Self::Snapshot,
            Rpc::Transfer(_) => Self::Transfer,
            Rpc::HealthCheck | Rpc::Ping | Rpc::SpeedCheck | Rpc::RequestTransfer => {
                Self::Heartbeat
            }
        }
    }
}

impl Rpc {
    /// Its size on a link, without the header.
    pub fn bytes(&self) -> u64 {
        match self {
            Self::Append(r) => r.entries.iter().map(entry_bytes).sum(),
            Self::Vote(_) | Self::PreVote(_) | Self::Offer { .. } | Self::Transfer(_) => {
                LOG_ID_BYTES
            }
            Self::HealthCheck | Self::Ping | Self::SpeedCheck | Self::RequestTransfer => 0,
            Self::Snapshot { state, .. } => {
                (state.data.len() + state.sessions.len()) as u64 * PAIR_BYTES
            }
        }
    }

    /// The promise that a positive reply makes; `None` if it promises nothing that must be durable.
    pub(crate) fn asks_to_promise(&self) -> Option<Promise> {
        match self {
            Self::Append(r) => {
                let last = r.entries.last().map(|entry| entry.log_id).or(r.prev_log_id);
                last.map(|last| Promise::Log(point(Some(&last))))
            }
            Self::Vote(r) => {
                let id = &r.vote.leader_id;
                Some(Promise::Vote { term: id.term, candidate: id.voted_for })
            }
            Self::Offer { last, .. } => Some(Promise::Log(point(last.as_ref()))),
            Self::Snapshot { meta, .. } => Some(Promise::Log(point(meta.last_log_id.as_ref()))),
            Self::PreVote(_)
            | Self::Transfer(_)
            | Self::HealthCheck
            | Self::Ping
            | Self::SpeedCheck
            | Self::RequestTransfer => None,
        }
    }

    /// The replica that asks for a vote or a pre-vote.
    pub(crate) fn candidate(&self) -> Option<ReplicaId> {
        match self {
            Self::Vote(r) | Self::PreVote(r) => Some(r.vote.leader_id.voted_for),
            _ => None,
        }
    }

    /// Whether this is a request for a vote that a leader's lease forbids. A leader that transfers its
    /// leadership gives up its lease, so it forbids no vote.
    pub(crate) fn challenges_leader(&self) -> bool {
        matches!(self, Self::Vote(r) | Self::PreVote(r) if !r.leadership_transfer)
    }
}

impl RaftReply {
    /// Whether it gives the promise that was `asked` for.
    pub(crate) fn promises(&self, asked: &Promise) -> bool {
        match (self, asked) {
            (
                Self::Append(
                    AppendEntriesResponse::Success | AppendEntriesResponse::PartialSuccess(_),
                )
                | Self::Offer(AppendEntriesResponse::Success),
                Promise::Log(_),
            ) => true,
            (Self::Snapshot { taken, .. }, Promise::Log(_)) => *taken,
            (Self::Vote { response, .. }, Promise::Vote { .. }) => response.vote_granted,
            _ => false,
        }
    }

    /// The kind of its request, except that a heartbeat counts as an append.
    pub fn kind(&self) -> MessageKind {
        match self {
            Self::Append(_) => MessageKind::Append,
            Self::Offer(_) | Self::Snapshot { .. } => MessageKind::Snapshot,
            Self::Transfer(_) => MessageKind::Transfer,
            Self::Healthy => MessageKind::Heartbeat,
            Self::Vote { kind, .. }
            | Self::Gone { kind }
            | Self::Expelled { kind }
            | Self::NotNow { kind } => *kind,
        }
    }

    /// Its size on a link.
    pub fn bytes(&self) -> u64 {
        HEADER_BYTES + LOG_ID_BYTES
    }

    /// Whether it is positive.
    pub fn ok(&self) -> bool {
        match self {
            Self::Append(
                AppendEntriesResponse::Success | AppendEntriesResponse::PartialSuccess(_),
            )
            | Self::Offer(AppendEntriesResponse::Success | AppendEntriesResponse::Conflict)
            | Self::Snapshot { .. }
            | Self::Transfer(Ok(()))
            | Self::Healthy => true,
            Self::Vote { response, .. } => response.vote_granted,
            _ => false,
        }
    }

    /// A short, human-readable description of its content.
    pub fn summary(&self) -> String {
        match self {
            Self::Append(AppendEntriesResponse::Conflict) => {
                "conflict: send earlier entries".into()
            }
            Self::Offer(AppendEntriesResponse::Conflict) => "yes, send it".into(),
            Self::Offer(AppendEntriesResponse::Success) => "no, I have that entry".into(),
            Self::Append(AppendEntriesResponse::HigherVote(v))
            | Self::Offer(AppendEntriesResponse::HigherVote(v)) => {
                format!("refused: term {} is newer", v.leader_id.term)
            }
            Self::Append(_) | Self::Offer(_) => "stored".into(),
            Self::Vote { response, .. } if response.vote_granted => {
                format!("granted in term {}", response.vote.leader_id.term)
            }
            Self::Vote { response, .. } => {
                format!("refused in term {}", response.vote.leader_id.term)
            }
            Self::Snapshot { .. } => "installed".into(),
            Self::Transfer(Ok(())) => "campaigning".into(),
            Self::Healthy => "yes".into(),
            Self::Transfer(Err(e)) => e.to_string(),
            Self::Gone { .. } => "gone: that replica was destroyed".into(),
            Self::Expelled { .. } => "you are no longer a member".into(),
            Self::NotNow { .. } => "not now".into(),
        }
    }
}

fn entry_bytes(entry: &Entry) -> u64 {
    LOG_ID_BYTES
        + match &entry.payload {
            EntryPayload::Blank => 0,
            EntryPayload::Normal(_) => PAIR_BYTES,
            EntryPayload::Membership(m) => m.nodes().count() as u64 * LOG_ID_BYTES,
        }
}
