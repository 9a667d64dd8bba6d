//! Version 2 of the protocol, for rolling upgrades from that version.
//!
//! The types here are those whose bytes differ. All others have the same bytes in both versions, because postcard
//! encodes neither names nor the width of an integer.
//!
//! To test such an upgrade under faults, build the last commit that sends this version, and start the fault test with
//! it:
//!
//! ```sh
//! git worktree add /tmp/old 9a94c08
//! (cd /tmp/old && cargo build --profile swarm -p shardscope-server)
//! cargo xtask torture --seconds 600 --clients 24 --upgrade-from /tmp/old/target/swarm/shardscope-server
//! ```

use bytes::Bytes;
use openraft::raft::{SnapshotResponse, TransferLeaderResponse, VoteResponse};
use serde::{Deserialize, Serialize};
use shardscope_core::event;
use shardscope_core::id::{ClientId, NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::message::{
    self, PlacementOrder, Reply, Request, ShardLoad, ShardLocation, ShardReport, SleepRequest,
};
use shardscope_core::network::Envelope;
use shardscope_core::operation::ReadPolicy;
use shardscope_core::raft::message::{self as raft, AppendEntriesResponse, C, RaftMessage, Rpc};
use shardscope_core::traffic::{Endpoint, MessageKind};

use crate::frame::admin::{AdminError, AdminRequest, AdminResponse};
use crate::frame::{self, FRAME_BYTES_MAX, FrameError};
use crate::secret::Challenge;

/// The version byte.
pub(super) const VERSION: u8 = 2;

/// The greatest client id. The ids of this version have 16 bits.
const CLIENT_ID_MAX: u64 = u16::MAX as u64;

/// Encodes a frame, without the length. Returns `None` for a message that this version does not have.
///
/// # Errors
/// If the frame is too long, or a request that this version does not have.
pub(crate) fn encode(frame: frame::Frame) -> Result<Option<Bytes>, FrameError> {
    let frame = match frame {
        frame if super::version_4::lacks(VERSION, &frame) => return Ok(None),
        frame::Frame::Message(Envelope {
            payload: message::Message::Raft(RaftMessage { rpc: Rpc::HealthCheck, .. }),
            ..
        }) => return Ok(None),
        frame::Frame::Message(envelope) => {
            let from = with_short_id(envelope.from);
            Frame::Message(Envelope { from, ..translate(envelope) })
        }
        frame::Frame::Challenge(challenge) => Frame::Challenge(challenge),
        frame::Frame::Proof(proof) => Frame::Proof(proof),
        frame::Frame::Hello { from, to } => Frame::Hello { from: with_short_id(from), to },
        frame::Frame::Heartbeat => Frame::Heartbeat,
        frame::Frame::AdminRequest(request) => Frame::AdminRequest(request),
        frame::Frame::AdminResponse(response) => Frame::AdminResponse(response),
        _ => return Err(FrameError::Unsupported(VERSION)),
    };
    let bytes = postcard::to_extend(&frame, vec![VERSION])?;
    if bytes.len() > FRAME_BYTES_MAX {
        Err(FrameError::TooLong(bytes.len()))
    } else {
        Ok(Some(bytes.into()))
    }
}

/// Decodes a frame, without the length and the version byte.
///
/// # Errors
/// If the bytes are not exactly one frame.
pub(crate) fn decode(bytes: &[u8]) -> Result<frame::Frame, FrameError> {
    let (frame, rest): (Frame, _) = postcard::take_from_bytes(bytes)?;
    if !rest.is_empty() {
        return Err(FrameError::TrailingBytes(rest.len()));
    }
    Ok(match frame {
        Frame::Message(envelope) => frame::Frame::Message(translate(envelope)),
        Frame::Challenge(challenge) => frame::Frame::Challenge(challenge),
        Frame::Proof(proof) => frame::Frame::Proof(proof),
        Frame::Hello { from, to } => frame::Frame::Hello { from, to },
        Frame::Heartbeat => frame::Frame::Heartbeat,
        Frame::AdminRequest(request) => frame::Frame::AdminRequest(request),
        Frame::AdminResponse(response) => frame::Frame::AdminResponse(response),
    })
}

fn translate<P: Into<Q>, Q>(envelope: Envelope<P>) -> Envelope<Q> {
    let Envelope { id, from, to, shard, sent, due, call, in_reply_to, payload } = envelope;
    let payload = payload.into();
    Envelope { id, from, to, shard, sent, due, call, in_reply_to, payload }
}

/// The reply to a message that this version does not have, if its sender waits for one.
///
/// This applies only to the health check. While a node of this version is connected, its replicas count as healthy.
pub(super) fn answer_for_peer(
    envelope: &Envelope<message::Message>,
) -> Option<Envelope<message::Message>> {
    let message::Message::Raft(RaftMessage { rpc: Rpc::HealthCheck, .. }) = envelope.payload else {
        return None;
    };
    let healthy = message::Message::RaftReply(raft::RaftReply::Healthy);
    let answer = Envelope::new(envelope.to, envelope.from, envelope.shard, healthy);
    Some(Envelope { in_reply_to: envelope.call, ..answer })
}

/// Nodes of this version know a client's process by an id that it shares with others. Their replies still arrive,
/// because they name the request.
fn with_short_id(endpoint: Endpoint) -> Endpoint {
    match endpoint {
        Endpoint::Client(ClientId(id)) if id > CLIENT_ID_MAX => {
            Endpoint::Client(ClientId(id % CLIENT_ID_MAX + 1))
        }
        endpoint => endpoint,
    }
}

/// The frames that are sent between processes of different versions.
#[derive(Serialize, Deserialize)]
enum Frame {
    Challenge(Challenge),
    Proof([u8; 32]),
    Hello { from: Endpoint, to: Endpoint },
    Message(Envelope<Message>),
    Heartbeat,
    AdminRequest(AdminRequest),
    AdminResponse(Result<AdminResponse, AdminError>),
}

#[derive(Clone, Serialize, Deserialize)]
enum Message {
    Raft(RaftMessage),
    RaftReply(RaftReply),
    Request(Request),
    Forward(Request),
    Reply { write: bool, reply: Reply },
    ReadIndex { leader: ReplicaId, policy: ReadPolicy },
    ReadIndexReply(Option<u64>),
    Order(PlacementOrder),
    OrderReply(OrderReply),
    Heartbeat(Heartbeat),
    Join,
    JoinReply(ReplicaId),
    DestroyReplicas(Vec<(ShardId, ReplicaId)>),
    Locate(Key),
    LocateReply(Option<ShardLocation>),
    Sleep(Vec<SleepRequest>),
    SleepReply(Vec<ShardId>),
    NodeUp { min_replica_id: ReplicaId },
    Wake,
}

/// The current version has `Healthy` before `Gone`.
#[derive(Clone, Serialize, Deserialize)]
enum RaftReply {
    Append(AppendEntriesResponse),
    Vote { kind: MessageKind, response: VoteResponse<C> },
    Offer(AppendEntriesResponse),
    Snapshot { response: SnapshotResponse<C>, taken: bool },
    Transfer(TransferLeaderResponse<C>),
    Gone { kind: MessageKind },
    Expelled { kind: MessageKind },
    NotNow { kind: MessageKind },
}

#[derive(Clone, Serialize, Deserialize)]
enum OrderReply {
    Done(ShardReport),
    Destroyed,
    Stale(ShardReport),
    NotLeader(Option<NodeId>),
    Unknown(String),
    Refused(Refusal),
}

/// The current version has `Stalled` before `Behind`.
#[derive(Clone, Serialize, Deserialize)]
enum Refusal {
    NoQuorum { live: u16, voters: u16 },
    Silent,
    Behind { entries: u64 },
    Learner,
    NotAMember,
    ChangePending,
}

/// The current version also reports the load of followers, and faults.
#[derive(Clone, Serialize, Deserialize)]
struct Heartbeat {
    min_replica_id: ReplicaId,
    holds: Vec<(ShardId, ReplicaId)>,
    leads: Vec<LedShard>,
}

#[derive(Clone, Serialize, Deserialize)]
struct LedShard {
    descriptor: Descriptor,
    term: u64,
    load: ShardLoad,
}

impl From<message::Message> for Message {
    fn from(message: message::Message) -> Self {
        use message::Message as M;
        match message {
            M::Raft(message) => Self::Raft(message),
            M::RaftReply(reply) => Self::RaftReply(reply.into()),
            M::Retry(retry) => retry.plain().into(),
            M::Request(request) => Self::Request(request),
            M::Forward(request) => Self::Forward(request),
            // The client tries again until it gives up, and then says that the outcome is unknown.
            M::Reply { write, reply: Reply::SessionExpired } => {
                Self::Reply { write, reply: Reply::Unknown }
            }
            M::Reply { write, reply } => Self::Reply { write, reply },
            M::ReadIndex { leader, policy } => Self::ReadIndex { leader, policy },
            M::ReadIndexReply(index) => Self::ReadIndexReply(index),
            M::Order(order) => Self::Order(order),
            M::OrderReply(reply) => Self::OrderReply(reply.into()),
            M::Heartbeat(heartbeat) => Self::Heartbeat(heartbeat.into()),
            M::Join => Self::Join,
            M::JoinReply(first) => Self::JoinReply(first),
            M::DestroyReplicas(replicas) => Self::DestroyReplicas(replicas),
            M::Locate(key) => Self::Locate(key),
            M::LocateReply(location) => Self::LocateReply(location),
            M::Sleep(requests) => Self::Sleep(requests),
            M::SleepReply(shards) => Self::SleepReply(shards),
            M::NodeUp { min_replica_id } => Self::NodeUp { min_replica_id },
            M::Wake => Self::Wake,
            M::Restarted | M::CancelMerge(_) | M::SlowNodes(_) | M::Guard(_) => {
                unreachable!("`encode` drops the messages that this version lacks")
            }
        }
    }
}

impl From<Message> for message::Message {
    fn from(message: Message) -> Self {
        match message {
            Message::Raft(message) => Self::Raft(message),
            Message::RaftReply(reply) => Self::RaftReply(reply.into()),
            Message::Request(request) => Self::Request(request),
            Message::Forward(request) => Self::Forward(request),
            Message::Reply { write, reply } => Self::Reply { write, reply },
            Message::ReadIndex { leader, policy } => Self::ReadIndex { leader, policy },
            Message::ReadIndexReply(index) => Self::ReadIndexReply(index),
            Message::Order(order) => Self::Order(order),
            Message::OrderReply(reply) => Self::OrderReply(reply.into()),
            Message::Heartbeat(heartbeat) => Self::Heartbeat(heartbeat.into()),
            Message::Join => Self::Join,
            Message::JoinReply(first) => Self::JoinReply(first),
            Message::DestroyReplicas(replicas) => Self::DestroyReplicas(replicas),
            Message::Locate(key) => Self::Locate(key),
            Message::LocateReply(location) => Self::LocateReply(location),
            Message::Sleep(requests) => Self::Sleep(requests),
            Message::SleepReply(shards) => Self::SleepReply(shards),
            Message::NodeUp { min_replica_id } => Self::NodeUp { min_replica_id },
            Message::Wake => Self::Wake,
        }
    }
}

impl From<raft::RaftReply> for RaftReply {
    fn from(reply: raft::RaftReply) -> Self {
        use raft::RaftReply as R;
        match reply {
            R::Append(response) => Self::Append(response),
            R::Vote { kind, response } => Self::Vote { kind, response },
            R::Offer(response) => Self::Offer(response),
            R::Snapshot { response, taken } => Self::Snapshot { response, taken },
            R::Transfer(response) => Self::Transfer(response),
            // Never sent: replicas of this version make no health checks.
            R::Healthy => Self::NotNow { kind: MessageKind::Heartbeat },
            R::Gone { kind } => Self::Gone { kind },
            R::Expelled { kind } => Self::Expelled { kind },
            R::NotNow { kind } => Self::NotNow { kind },
        }
    }
}

impl From<RaftReply> for raft::RaftReply {
    fn from(reply: RaftReply) -> Self {
        match reply {
            RaftReply::Append(response) => Self::Append(response),
            RaftReply::Vote { kind, response } => Self::Vote { kind, response },
            RaftReply::Offer(response) => Self::Offer(response),
            RaftReply::Snapshot { response, taken } => Self::Snapshot { response, taken },
            RaftReply::Transfer(response) => Self::Transfer(response),
            RaftReply::Gone { kind } => Self::Gone { kind },
            RaftReply::Expelled { kind } => Self::Expelled { kind },
            RaftReply::NotNow { kind } => Self::NotNow { kind },
        }
    }
}

impl From<message::OrderReply> for OrderReply {
    fn from(reply: message::OrderReply) -> Self {
        use event::Refusal as R;
        use message::OrderReply as O;
        match reply {
            O::Done(report) => Self::Done(report),
            O::Destroyed => Self::Destroyed,
            O::Stale(report) => Self::Stale(report),
            O::NotLeader(leader) => Self::NotLeader(leader),
            O::Unknown(reason) => Self::Unknown(reason),
            O::Confirmed(_) | O::Measured { .. } | O::Keys(_) => {
                unreachable!("`encode` drops the messages that this version lacks")
            }
            O::Refused(refusal) => Self::Refused(match refusal {
                R::NoQuorum { live, voters } => Refusal::NoQuorum { live, voters },
                R::Silent | R::Stalled => Refusal::Silent,
                R::Behind { entries } => Refusal::Behind { entries },
                R::Learner => Refusal::Learner,
                R::NotAMember => Refusal::NotAMember,
                R::ChangePending | R::IdInUse => Refusal::ChangePending,
            }),
        }
    }
}

impl From<OrderReply> for message::OrderReply {
    fn from(reply: OrderReply) -> Self {
        match reply {
            OrderReply::Done(report) => Self::Done(report),
            OrderReply::Destroyed => Self::Destroyed,
            OrderReply::Stale(report) => Self::Stale(report),
            OrderReply::NotLeader(leader) => Self::NotLeader(leader),
            OrderReply::Unknown(reason) => Self::Unknown(reason),
            OrderReply::Refused(refusal) => Self::Refused(match refusal {
                Refusal::NoQuorum { live, voters } => event::Refusal::NoQuorum { live, voters },
                Refusal::Silent => event::Refusal::Silent,
                Refusal::Behind { entries } => event::Refusal::Behind { entries },
                Refusal::Learner => event::Refusal::Learner,
                Refusal::NotAMember => event::Refusal::NotAMember,
                Refusal::ChangePending => event::Refusal::ChangePending,
            }),
        }
    }
}

impl From<message::Heartbeat> for Heartbeat {
    fn from(heartbeat: message::Heartbeat) -> Self {
        let message::Heartbeat { min_replica_id, holds, leads, .. } = heartbeat;
        let led =
            |message::LedShard { descriptor, term, load, .. }| LedShard { descriptor, term, load };
        Self { min_replica_id, holds, leads: leads.into_iter().map(led).collect() }
    }
}

impl From<Heartbeat> for message::Heartbeat {
    fn from(heartbeat: Heartbeat) -> Self {
        let Heartbeat { min_replica_id, holds, leads } = heartbeat;
        let led = |LedShard { descriptor, term, load }| message::LedShard {
            descriptor,
            term,
            load,
            silent: Vec::new(),
        };
        let leads = leads.into_iter().map(led).collect();
        let (follows, damaged) = (Vec::new(), Vec::new());
        Self { min_replica_id, holds, leads, follows, stalled: false, damaged }
    }
}
