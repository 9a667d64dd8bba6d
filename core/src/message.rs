//! The messages between nodes, clients and placement.
//!
//! A host's wire only has to carry each [`Message`] to its receiver. It need not look inside.

use serde::{Deserialize, Serialize};

use crate::event::{MergeStep, Refusal};
use crate::guard::GuardMessage;
use crate::id::{ClientId, NodeId, ReplicaId, ShardId};
use crate::key::{Descriptor, Epoch, Key, KeyRange};
use crate::network::{HEADER_BYTES, Payload};
use crate::operation::{ReadMode, ReadPolicy, WriteAnswer};
use crate::raft::entry::{Merge, Split, Write};
use crate::raft::transport::Carrier;
use crate::raft::{RaftMessage, RaftReply};
use crate::traffic::MessageKind;

/// The payload of a network message.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Message {
    /// A raft request from one replica to another of the same shard.
    Raft(RaftMessage),
    /// The reply to [`Self::Raft`].
    RaftReply(RaftReply),
    /// A client's operation, for the node to serve.
    Request(Request),
    /// A client's operation for a leader that the client cannot reach. The receiving node forwards
    /// it to the leader.
    Forward(Request),
    /// The reply to [`Self::Request`] and [`Self::Forward`].
    Reply {
        /// Whether the operation was a write.
        write: bool,
        /// The result.
        reply: Reply,
    },
    /// A follower asks its leader for a read index, to serve a read itself.
    ReadIndex {
        /// The replica that the follower believes to lead. Any other replica answers `None`.
        leader: ReplicaId,
        /// How the leader confirms that it still leads.
        policy: ReadPolicy,
    },
    /// The reply to [`Self::ReadIndex`]; `None` if the replica does not lead or cannot confirm it.
    ReadIndexReply(Option<u64>),
    /// Placement orders a node to change a shard, or asks for its status.
    Order(PlacementOrder),
    /// The reply to [`Self::Order`].
    OrderReply(OrderReply),
    /// A node reports its replicas and the shards that it leads to placement.
    Heartbeat(Heartbeat),
    /// A node with an empty disk asks placement for the smallest replica id that it may hold.
    Join,
    /// The reply to [`Self::Join`]: the first replica id that can be on the node's disk. Replicas
    /// with lower ids were on a disk that is lost.
    JoinReply(ReplicaId),
    /// The reply to a heartbeat: replicas that are no longer members of their shard and must be
    /// destroyed.
    DestroyReplicas(Vec<(ShardId, ReplicaId)>),
    /// A client asks placement, or any node, which shard holds a key.
    Locate(Key),
    /// The reply to [`Self::Locate`]; `None` if the receiver knows no such shard.
    LocateReply(Option<ShardLocation>),
    /// A node that leads idle shards asks another node to put its replicas of them to sleep.
    Sleep(Vec<SleepRequest>),
    /// The reply to [`Self::Sleep`]: the shards whose replicas are now asleep.
    SleepReply(Vec<ShardId>),
    /// A node tells another node, with which it shares sleeping shards, that it is up.
    NodeUp {
        /// The first replica id that can be on the sender's disk.
        min_replica_id: ReplicaId,
    },
    /// Wakes a replica. A follower that has woken sends it to its leader, and a leader sends it to its followers.
    Wake,
    /// A node tells placement that it has started again.
    Restarted,
    /// A node whose replica has been frozen for too long asks a leader to cancel the merge: that of the left shard to
    /// fence it, and then that of the right shard to thaw it. The reply is a [`Self::OrderReply`].
    CancelMerge(Merge),
    /// A later attempt of a client's operation. A busy node admits the oldest operations first.
    Retry(Retry),
    /// Part of the check that no disk is an old copy.
    #[doc(hidden)]
    Guard(GuardMessage),
    /// A node tells placement which nodes answer its leaders only slowly.
    SlowNodes(Vec<NodeId>),
}

/// A [`Message::Request`] or [`Message::Forward`] with the client and the age of its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Retry {
    /// The client, also if a node forwards the request.
    pub client: ClientId,
    /// The age of the operation.
    pub age_ms: u32,
    /// Whether the receiver must forward the request to the leader.
    pub forward: bool,
    /// The request.
    pub request: Request,
}

impl Retry {
    /// The same request without its client and age.
    #[must_use]
    pub fn plain(self) -> Message {
        if self.forward { Message::Forward(self.request) } else { Message::Request(self.request) }
    }
}

/// A request to put one replica to sleep, valid only if the replica's state matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct SleepRequest {
    /// The shard.
    pub shard: ShardId,
    /// The replica on the receiving node.
    pub replica: ReplicaId,
    /// The replica that leads the shard.
    pub leader: ReplicaId,
    /// The leader's term.
    pub term: u64,
    /// Index of the last log entry. All members have applied it.
    pub last: u64,
}

/// A client's operation on the shard named in the envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub enum Request {
    /// Writes one key. A retry with the same serial is applied once.
    Write(Write),
    /// Reads one key.
    Read {
        /// The key to read.
        key: Key,
        /// The epoch version in the client's route.
        version: u64,
        /// Which replicas may serve the read, and how they ensure that it is linearizable.
        mode: ReadMode,
    },
    /// Reads the pairs in `start..end`. One reply covers at most one shard and [`PAGE_PAIRS_MAX`]
    /// pairs.
    Scan {
        /// The first key.
        start: Key,
        /// The first key after the range.
        end: Key,
        /// The epoch version in the client's route.
        version: u64,
        /// The same as for a read of one key.
        mode: ReadMode,
    },
}

impl Request {
    fn summary(&self) -> String {
        match self {
            Self::Write(w) => format!("write {} {} at epoch {}", w.key, w.change, w.version),
            Self::Read { key, version, .. } => format!("read {key} at epoch {version}"),
            Self::Scan { version, .. } => format!("scan {} at epoch {version}", self.keys()),
        }
    }

    /// The epoch version in the client's route.
    pub fn version(&self) -> u64 {
        match *self {
            Self::Write(Write { version, .. })
            | Self::Read { version, .. }
            | Self::Scan { version, .. } => version,
        }
    }

    /// The keys that the operation reads or writes.
    pub fn keys(&self) -> KeyRange {
        match *self {
            Self::Write(Write { key, .. }) | Self::Read { key, .. } => {
                KeyRange { start: key, end: Key(key.0.saturating_add(1)) }
            }
            Self::Scan { start, end, .. } => KeyRange { start, end },
        }
    }
}

/// Maximum number of pairs in one reply to a scan. Such a page takes about as long to send as a
/// snapshot of a small shard. (TiKV limits a raw scan to 10,240 pairs; its clients ask for 256 at a
/// time.)
pub(crate) const PAGE_PAIRS_MAX: usize = 256;

/// A shard and its leader, as far as the sender knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardLocation {
    /// The shard's range, epoch and members.
    pub descriptor: Descriptor,
    /// The node that leads the shard, if the sender knows it.
    pub leader: Option<NodeId>,
}

/// A node's reply to a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub enum Reply {
    /// The write is applied, by this request or by an earlier attempt.
    Written(WriteAnswer),
    /// The value of the key, if it has one.
    Value(Option<u64>),
    /// The pairs from the start of the scan up to, but not including, `next`.
    Page {
        /// Ordered by key, at most [`PAGE_PAIRS_MAX`].
        pairs: Vec<(Key, u64)>,
        /// The key at which to continue the scan.
        next: Key,
    },
    /// The client's route is stale; nothing was done. Carries the shards that now hold the keys, if the node
    /// knows them.
    EpochNotMatch(Vec<ShardLocation>),
    /// The node does not lead the shard; nothing was done. Carries the leader, if the node knows
    /// it.
    NotLeader(Option<NodeId>),
    /// The node holds no replica of the shard; nothing was done.
    ShardNotFound,
    /// The replica cannot serve the operation yet; nothing was done.
    NotReady,
    /// Too many operations are queued on the node; nothing was done (TiKV: `ServerIsBusy`).
    Busy,
    /// The write is proposed but not committed yet. The client must retry with the same serial.
    NotYet,
    /// The operation may have taken effect. The client must retry with the same serial.
    Unknown,
    /// The shard no longer knows whether the client has sent this write before; nothing was done. The client
    /// needs a new id.
    SessionExpired,
}

/// An order from placement to a shard's leader, or to the node whose replica is to be destroyed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub enum PlacementOrder {
    /// Report the shard's status.
    Status,
    /// Split the shard.
    Split(Split),
    /// Add a replica as a learner.
    AddLearner {
        /// The epoch that the order was planned for. At another epoch it has no effect.
        epoch: Epoch,
        /// The id of the new replica, never used before.
        replica: ReplicaId,
        /// The node that is to hold the replica.
        node: NodeId,
    },
    /// Turn learners into voters.
    Promote {
        /// The epoch that the order was planned for. At another epoch it has no effect.
        epoch: Epoch,
        /// The learners to promote.
        replicas: Vec<ReplicaId>,
    },
    /// Transfer leadership. A follower that is the target forwards this to its leader.
    Transfer {
        /// The replica that is to lead.
        to: ReplicaId,
    },
    /// Remove replicas from the membership.
    Remove {
        /// The epoch that the order was planned for. At another epoch it has no effect.
        epoch: Epoch,
        /// The voters and learners to remove.
        replicas: Vec<ReplicaId>,
    },
    /// Leave a joint configuration; the newer half stays.
    LeaveJoint {
        /// The epoch that the order was planned for. At another epoch it has no effect.
        epoch: Epoch,
    },
    /// Destroy a replica that is no longer a member.
    Destroy {
        /// The replica to destroy. A newer replica of the same shard stays.
        replica: ReplicaId,
    },
    /// Take a step of a merge.
    Merge(MergeStep, Merge),
    /// For any member: confirm that the replica has durably reached this state, and can apply more entries.
    Confirm {
        /// The shard's epoch.
        epoch: Epoch,
        /// Whether the shard is frozen.
        is_frozen: bool,
    },
    /// For any member: report the number of keys. A sleeping replica does not wake for this.
    CountKeys,
    /// Like [`Self::CountKeys`], but also report where to split the shard.
    Measure,
}

impl PlacementOrder {
    /// The order in a few words.
    #[must_use]
    pub fn summary(&self) -> String {
        match self {
            Self::Status => "report",
            Self::Split(split) => return format!("split at {}", split.key),
            Self::AddLearner { node, .. } => return format!("add {node} as a learner"),
            Self::Promote { .. } => "promote the learners",
            Self::Transfer { .. } => "hand over",
            Self::Remove { .. } => "remove members",
            Self::LeaveJoint { .. } => "leave the joint configuration",
            Self::Destroy { .. } => "destroy your replica",
            Self::Merge(MergeStep::Freeze, _) => "freeze",
            Self::Merge(MergeStep::Absorb, _) => "absorb",
            Self::Merge(MergeStep::Fence, _) => "fence",
            Self::Merge(MergeStep::Thaw, _) => "thaw",
            Self::Confirm { .. } => "confirm",
            Self::CountKeys | Self::Measure => "count your keys",
        }
        .into()
    }
}

/// A node's reply to a [`PlacementOrder`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub enum OrderReply {
    /// The order is carried out, or started if it takes time. Carries the shard's current state.
    Done(ShardReport),
    /// The replica is destroyed, or was never on this node.
    Destroyed,
    /// The shard's epoch has changed, or is about to; nothing was done. Carries the shard's current state.
    Stale(ShardReport),
    /// The node does not lead the shard; nothing was done. Carries the leader, if the node knows
    /// it.
    NotLeader(Option<NodeId>),
    /// The order may have taken effect. Placement must ask for the status before it repeats it.
    Unknown(String),
    /// The order would be unsafe in the current state; nothing was done.
    Refused(Refusal),
    /// The reply to [`PlacementOrder::Confirm`].
    Confirmed(bool),
    /// The reply to [`PlacementOrder::CountKeys`].
    Keys(u64),
    /// The reply to [`PlacementOrder::Measure`].
    Measured {
        /// The shard's epoch version.
        version: u64,
        /// The number of keys.
        keys: u64,
        /// The first key of the upper half.
        middle: Key,
    },
}

/// The state of a shard, reported by its leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ShardReport {
    /// The descriptor that the leader has applied.
    pub descriptor: Descriptor,
    /// The leader's term.
    pub term: u64,
    /// Index of the leader's last log entry.
    pub last_log: u64,
    /// For each other replica, the index up to which its log is known to match.
    pub matched: Vec<(ReplicaId, u64)>,
    /// The other replicas that have not answered the leader for an election timeout.
    pub silent: Vec<ReplicaId>,
}

/// A node's periodic report to placement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Heartbeat {
    /// The first replica id that can be on the node's disk; 0 until placement has told the node.
    pub min_replica_id: ReplicaId,
    /// All live and damaged replicas on the node.
    pub holds: Vec<(ShardId, ReplicaId)>,
    /// The shards that the node leads.
    pub leads: Vec<LedShard>,
    /// The load of the shards that the node only follows. Followers serve reads, too.
    pub follows: Vec<(ShardId, ShardLoad)>,
    /// Whether the node's disk or an apply loop is stuck.
    pub stalled: bool,
    /// The replicas whose rows the node cannot read. They never recover.
    pub damaged: Vec<ReplicaId>,
}

/// A shard in the heartbeat of the node that leads it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct LedShard {
    /// The descriptor that the leader has applied.
    pub descriptor: Descriptor,
    /// The leader's term.
    pub term: u64,
    /// The load since the last heartbeat.
    pub load: ShardLoad,
    /// The nodes of members that have not answered the leader yet, or not for an election timeout.
    pub silent: Vec<NodeId>,
}

/// The client operations on a shard that one of its nodes received in one interval.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ShardLoad {
    /// Average rate of reads, writes and scans.
    pub operations_per_second: u32,
    /// The keys of a uniform sample of the operations, at most [`SAMPLES_MAX`].
    pub samples: Vec<KeyRange>,
}

/// Maximum number of samples in one [`ShardLoad`] (TiKV: `split.sample-num`).
pub(crate) const SAMPLES_MAX: usize = 20;

/// Size of a descriptor in a message.
const DESCRIPTOR_BYTES: u64 = 96;
/// Size of a key with its value in a message.
const PAIR_BYTES: u64 = 16;

impl From<RaftMessage> for Message {
    fn from(message: RaftMessage) -> Self {
        Self::Raft(message)
    }
}

impl Carrier for Message {
    fn into_reply(self) -> Option<RaftReply> {
        if let Self::RaftReply(reply) = self { Some(reply) } else { None }
    }
}

impl Payload for Message {
    fn kind(&self) -> MessageKind {
        match self {
            Self::Raft(m) => m.kind(),
            Self::RaftReply(r) => r.kind(),
            Self::Retry(retry) => retry.plain().kind(),
            Self::Request(Request::Write(_))
            | Self::Forward(Request::Write(_))
            | Self::Reply { write: true, .. } => MessageKind::Write,
            Self::Request(Request::Read { .. } | Request::Scan { .. })
            | Self::Forward(Request::Read { .. } | Request::Scan { .. })
            | Self::Reply { write: false, .. } => MessageKind::Read,
            Self::ReadIndex { .. } | Self::ReadIndexReply(_) => MessageKind::ReadIndex,
            Self::Sleep(_) | Self::SleepReply(_) | Self::NodeUp { .. } | Self::Wake => {
                MessageKind::Heartbeat
            }
            Self::Order(_)
            | Self::OrderReply(_)
            | Self::Heartbeat(_)
            | Self::Restarted
            | Self::SlowNodes(_)
            | Self::Guard(_)
            | Self::CancelMerge(_)
            | Self::Join
            | Self::JoinReply(_)
            | Self::DestroyReplicas(_)
            | Self::Locate(_)
            | Self::LocateReply(_) => MessageKind::Placement,
        }
    }

    fn is_background(&self) -> bool {
        matches!(self, Self::Guard(_))
    }

    fn bytes(&self) -> u64 {
        match self {
            Self::Raft(m) => m.bytes(),
            Self::RaftReply(r) => r.bytes(),
            Self::Reply { reply: Reply::EpochNotMatch(located), .. } => {
                HEADER_BYTES + located.len() as u64 * DESCRIPTOR_BYTES
            }
            Self::Reply { reply: Reply::Page { pairs, .. }, .. } => {
                HEADER_BYTES + pairs.len() as u64 * PAIR_BYTES
            }
            Self::OrderReply(_) => HEADER_BYTES + DESCRIPTOR_BYTES,
            Self::Heartbeat(h) => {
                let loads = h.leads.iter().map(|led| &led.load);
                let loads = loads.chain(h.follows.iter().map(|(_, load)| load));
                let samples: u64 = loads.map(|load| load.samples.len() as u64).sum();
                HEADER_BYTES
                    + (h.holds.len() + h.leads.len() + h.follows.len()) as u64 * 16
                    + h.damaged.len() as u64 * 8
                    + h.leads.len() as u64 * DESCRIPTOR_BYTES
                    + samples * PAIR_BYTES
            }
            Self::Sleep(requests) => HEADER_BYTES + requests.len() as u64 * 40,
            Self::SleepReply(shards) => HEADER_BYTES + shards.len() as u64 * 8,
            _ => HEADER_BYTES + 16,
        }
    }

    fn ok(&self) -> bool {
        match self {
            Self::RaftReply(r) => r.ok(),
            Self::Reply { reply, .. } => reply.is_done(),
            Self::OrderReply(r) => matches!(
                r,
                OrderReply::Done(_)
                    | OrderReply::Destroyed
                    | OrderReply::Confirmed(true)
                    | OrderReply::Keys(_)
                    | OrderReply::Measured { .. }
            ),
            Self::ReadIndexReply(index) => index.is_some(),
            _ => true,
        }
    }

    fn summary(&self) -> String {
        match self {
            Self::Raft(m) => m.summary(),
            Self::RaftReply(r) => r.summary(),
            Self::Retry(retry) => retry.plain().summary(),
            Self::Request(request) => request.summary(),
            Self::Forward(request) => format!("forward: {}", request.summary()),
            Self::ReadIndex { .. } => "what is the read index?".into(),
            Self::ReadIndexReply(Some(index)) => format!("read index {index}"),
            Self::ReadIndexReply(None) => "no read index".into(),
            Self::Reply { reply, .. } => reply.summary(),
            Self::Order(order) => order.summary(),
            Self::OrderReply(OrderReply::Done(r) | OrderReply::Stale(r)) => {
                r.descriptor.to_string()
            }
            Self::OrderReply(r) => format!("{r:?}"),
            Self::Heartbeat(h) => format!("{} replicas, leads {}", h.holds.len(), h.leads.len()),
            Self::CancelMerge(m) => format!("cancel the merge of {} into {}", m.right, m.left),
            Self::Guard(message) => message.summary().into(),
            Self::SlowNodes(nodes) => format!("slow nodes: {}", nodes.len()),
            Self::Restarted => "this node has restarted".into(),
            Self::Join => "my disk is empty: what is the first replica id?".into(),
            Self::JoinReply(first) => format!("first replica id is {first}"),
            Self::Locate(key) => format!("where is key {key}?"),
            Self::LocateReply(Some(l)) => l.descriptor.to_string(),
            Self::LocateReply(None) => "unknown".into(),
            Self::Sleep(requests) => format!("put {} idle shards to sleep", requests.len()),
            Self::SleepReply(shards) => format!("{} shards are asleep", shards.len()),
            Self::NodeUp { .. } => "this node is up, and so are its sleeping shards".into(),
            Self::Wake => "a follower woke up: wake up too".into(),
            Self::DestroyReplicas(destroy) => format!("{} replicas to destroy", destroy.len()),
        }
    }
}

impl Reply {
    /// Whether the operation, or this part of it, is done.
    pub fn is_done(&self) -> bool {
        matches!(self, Self::Written(_) | Self::Value(_) | Self::Page { .. })
    }

    fn summary(&self) -> String {
        match self {
            Self::Written(WriteAnswer::Done) => "written".into(),
            Self::Written(WriteAnswer::Unequal { found: Some(v) }) => {
                format!("not written: the value is {v}")
            }
            Self::Written(WriteAnswer::Unequal { found: None }) => "not written: no value".into(),
            Self::Value(Some(v)) => format!("value {v}"),
            Self::Value(None) => "no value".into(),
            Self::Page { pairs, next } => format!("{} pairs, next is {next}", pairs.len()),
            Self::EpochNotMatch(located) => {
                let names: Vec<_> = located.iter().map(|it| it.descriptor.to_string()).collect();
                format!("stale epoch, now: {}", names.join(", "))
            }
            Self::NotLeader(Some(node)) => format!("not leader, try {node}"),
            Self::NotLeader(None) => "not leader".into(),
            Self::ShardNotFound => "no replica here".into(),
            Self::NotReady => "not ready".into(),
            Self::Busy => "busy, retry".into(),
            Self::NotYet => "not committed yet, retry".into(),
            Self::Unknown => "outcome unknown".into(),
            Self::SessionExpired => "the client's session has expired".into(),
        }
    }
}
