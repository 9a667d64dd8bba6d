//! The types of a node's disk.

// This file also has OpenRaft's type configuration, aliases for OpenRaft's types, and the rows on the disk.

use std::marker::PhantomData;
use std::sync::Arc;

use derive_where::derive_where;
use openraft::impls::leader_id_std::LeaderId;
use openraft::vote::leader_id_std::CommittedLeaderId;
use openraft::{AsyncRuntime, OptionalSend, RaftTypeConfig};
use serde::{Deserialize, Serialize};

use super::entry::{Applied, Proposal};
use super::state::ShardState;
use crate::disk::{Batch, Disk};
use crate::guard::{Halt, Ledger, Lineage, Stamp};
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::key::Epoch;
use crate::traffic::Endpoint;

/// OpenRaft's type configuration on the runtime `R`. OpenRaft's "node id" is a [`ReplicaId`], which is never
/// reused: a reused id could vote twice.
#[derive_where(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[doc(hidden)]
pub struct Types<R>(PhantomData<fn() -> R>);

impl<R: AsyncRuntime> RaftTypeConfig for Types<R> {
    type D = Proposal;
    type R = Applied;
    type NodeId = ReplicaId;
    type Node = ReplicaNode;
    type Term = u64;
    // One leader in a term, as in the Raft paper. OpenRaft's default allows several.
    type LeaderId = LeaderId<u64, ReplicaId>;
    type Vote = Vote;
    type Membership = Membership;
    type MembershipEdit = openraft::ChangeMembers<ReplicaId, ReplicaNode>;
    type Payload = EntryPayload;
    type Entry = Entry;
    type AsyncRuntime = R;
    type Responder<T>
        = openraft::impls::ProgressResponder<Self, T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = openraft::impls::InlineBatch<T>
    where
        T: OptionalSend + 'static;
    type ErrorSource = openraft::impls::BoxedErrorSource;
}

/// The node of a replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ReplicaNode {
    /// The node that holds the replica.
    pub node: NodeId,
}

/// A vote: term and candidate, and whether the candidate has won.
#[doc(hidden)]
pub type Vote = openraft::impls::Vote<LeaderId<u64, ReplicaId>>;
/// A term and an index.
#[doc(hidden)]
pub type LogId = openraft::impls::LogId<CommittedLeaderId<u64>>;
/// The payload of a log entry.
#[doc(hidden)]
pub type EntryPayload = openraft::EntryPayload<Proposal, Membership>;
/// A log entry.
#[doc(hidden)]
pub type Entry = openraft::Entry<CommittedLeaderId<u64>, EntryPayload>;
/// A membership: one set of voters, or two while joint, and the nodes of all members.
#[doc(hidden)]
pub type Membership = openraft::Membership<ReplicaId, ReplicaNode>;
/// A membership with the log id of its entry.
#[doc(hidden)]
pub type StoredMembership = openraft::StoredMembership<CommittedLeaderId<u64>, Membership>;
/// The last log id and membership in a snapshot.
#[doc(hidden)]
pub type SnapshotMeta = openraft::SnapshotMeta<CommittedLeaderId<u64>, Membership>;
/// A snapshot in memory.
#[doc(hidden)]
pub type Snapshot = openraft::Snapshot<CommittedLeaderId<u64>, Membership, Arc<ShardState>>;

/// A term and an index as a [`LogId`].
#[must_use]
#[doc(hidden)]
pub fn log_id(term: u64, index: u64) -> LogId {
    LogId { leader_id: CommittedLeaderId::new(term), index }
}

/// The key of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[doc(hidden)]
pub struct RowKey {
    /// The replica that it belongs to.
    pub replica: ReplicaId,
    /// The kind of row.
    pub part: Part,
}

/// The kinds of rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[doc(hidden)]
pub enum Part {
    /// The node's catalog record of the replica.
    Record,
    /// The replica's vote.
    Vote,
    /// The last log id that the replica knows to be committed.
    Committed,
    /// The last purged log id.
    Purged,
    /// The replica's last snapshot.
    Snapshot,
    /// One log entry.
    Entry(u64),
    /// The node's own row: the smallest replica id that this disk accepts. Older replicas were lost with an
    /// older disk.
    MinReplicaId,
    /// The node's own row: the history of this disk.
    Lineage,
    /// The node's own row: what it knows about the disks of another node.
    Stamps(NodeId),
    /// The node's own row: its copy of placement's ledger.
    Ledger,
    /// The node's own row: the verdict that this disk is an old copy.
    Distrusted,
    /// The node's own row: it has met another history.
    Halted,
}

/// The content of a row.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub enum Row {
    /// A replica's record in the node's catalog.
    Record(Record),
    /// A replica's vote.
    Vote(Vote),
    /// The last committed or purged log id.
    LogId(Option<LogId>),
    /// A replica's last snapshot.
    Snapshot(Arc<StoredSnapshot>),
    /// One log entry.
    Entry(Entry),
    /// The smallest replica id that the disk accepts.
    MinReplicaId(ReplicaId),
    /// The history of the disk.
    Lineage(Box<Lineage>),
    /// The end of each known run of each disk of another node.
    Stamps(Vec<Stamp>),
    /// A copy of placement's ledger.
    Ledger(Box<Ledger>),
    /// The history of an old copy, and the witness against it.
    Distrusted(Box<Lineage>, Endpoint),
    /// Why the node has stopped serving.
    Halted(Halt),
}

/// A replica in the node's catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Record {
    /// The replica's shard.
    pub shard: ShardId,
    /// Whether the replica is live or destroyed.
    pub state: RecordState,
}

/// Whether a replica is live.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub enum RecordState {
    /// The replica is live. It may be uninitialized.
    Live,
    /// The replica was destroyed at this epoch. It is never created again.
    Tombstone(Epoch),
    /// Some rows of the replica cannot be read. This state exists only in memory: the disk keeps the rows
    /// until the replica is destroyed.
    #[serde(skip)]
    Damaged,
}

/// A snapshot on disk.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[doc(hidden)]
pub struct StoredSnapshot {
    /// The last log id and membership that it covers.
    pub meta: SnapshotMeta,
    /// The shard's state at that point.
    pub state: Arc<ShardState>,
}

/// A node's disk.
pub type NodeDisk = Disk<RowKey, Row>;
/// A batch of changes to a node's disk.
pub type NodeBatch = Batch<RowKey, Row>;

/// The keys of a replica's rows.
#[doc(hidden)]
pub trait ReplicaRows: Copy {
    /// The key of one row.
    fn row(self, part: Part) -> RowKey;

    /// The keys of all rows.
    fn rows(self) -> std::ops::RangeInclusive<RowKey>;
}

impl ReplicaRows for ReplicaId {
    fn row(self, part: Part) -> RowKey {
        RowKey { replica: self, part }
    }

    fn rows(self) -> std::ops::RangeInclusive<RowKey> {
        self.row(Part::Record)..=self.row(Part::Entry(u64::MAX))
    }
}
