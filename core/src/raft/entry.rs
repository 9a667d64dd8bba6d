//! The entries of a shard's log, and the results of applying them.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::types::{Entry, EntryPayload};
use crate::event::{EntryKind, MergeStep};
use crate::id::{ClientId, NodeId, ReplicaId, ShardId};
use crate::key::{Epoch, Key};
use crate::operation::{Change, WriteAnswer};
use crate::trace::digest_of;

/// An entry for the state machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Proposal {
    /// A client's write.
    Write(Write),
    /// A split (TiKV: `AdminCmdType::BatchSplit`).
    Split(Split),
    /// A step of a merge.
    Merge(MergeStep, Merge),
}

/// A client's write. Each `(client, serial)` takes effect once, even if the client retries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Write {
    /// The client.
    pub client: ClientId,
    /// The number of the write among the client's operations.
    pub serial: u64,
    /// The key to change.
    pub key: Key,
    /// The change.
    pub change: Change,
    /// The epoch version in the client's route.
    pub version: u64,
}

/// A split: one entry that creates the new shard on every replica.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Split {
    /// The epoch for which it was proposed.
    pub epoch: Epoch,
    /// First key of the new shard.
    pub key: Key,
    /// Id of the new shard.
    pub child: ShardId,
    /// One new replica id for each node that holds the parent.
    pub replicas: Vec<(NodeId, ReplicaId)>,
}

/// One attempt to merge two adjacent shards. Its steps have an effect only at these epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Merge {
    /// The shard with the smaller keys, which remains.
    pub left: ShardId,
    /// The left shard's epoch before the merge.
    pub left_epoch: Epoch,
    /// The shard that is absorbed.
    pub right: ShardId,
    /// The right shard's epoch before the merge.
    pub right_epoch: Epoch,
}

impl Merge {
    /// The shard that takes `step`, and the other one.
    pub(crate) fn shards(&self, step: MergeStep) -> (ShardId, ShardId) {
        match step {
            MergeStep::Absorb | MergeStep::Fence => (self.left, self.right),
            MergeStep::Freeze | MergeStep::Thaw => (self.right, self.left),
        }
    }

    /// The left shard's version after the fence. A left shard that reaches it never absorbs the right one in this
    /// attempt.
    pub(crate) fn fenced_version(&self) -> u64 {
        self.left_epoch.version + 1
    }

    /// The version of the merged shard. It exceeds those of both shards, so routers prefer it. It also skips the fenced
    /// version, so the two outcomes cannot be confused.
    pub(crate) fn merged_version(&self) -> u64 {
        plant!(MergedVersionIgnoresRight => return self.fenced_version() + 1);
        self.fenced_version().max(self.right_epoch.version) + 1
    }
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write(w) => write!(f, "{}#{} {} {}", w.client, w.serial, w.key, w.change),
            Self::Split(s) => write!(f, "split at {} into {}", s.key, s.child),
            Self::Merge(step, m) => write!(f, "merge {} into {}: {step:?}", m.right, m.left),
        }
    }
}

/// The result of applying an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Applied {
    /// The entry is blank, or a membership change.
    Nothing,
    /// The write is done.
    Written {
        /// Log index at which it took effect.
        index: u64,
        /// The answer for the client.
        answer: WriteAnswer,
        /// Whether the write took effect now. If not, it is a retry, and `answer` is that of the first
        /// attempt.
        fresh: bool,
    },
    /// The entry names an old epoch, or a key that the shard no longer holds. It has no effect.
    Stale,
    /// The split is done.
    Split,
    /// The split key is not inside the range, or a member's node got no new replica id. The split has no
    /// effect.
    Refused,
    /// The shard may have forgotten the client's last write, because it remembers only
    /// [`SESSIONS_MAX`](super::state::SESSIONS_MAX) clients. The write has no effect.
    SessionExpired,
    /// The step of a merge is done.
    MergeStep,
    /// The shard is frozen for a merge. The entry has no effect.
    Frozen,
}

impl fmt::Display for Applied {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:?}")
    }
}

/// Digest of an entry's content, term and index.
pub fn digest(entry: &Entry) -> u64 {
    let at = (entry.log_id.leader_id.term, entry.log_id.index);
    match &entry.payload {
        EntryPayload::Blank => digest_of(&(at, 0u8)),
        EntryPayload::Normal(proposal) => digest_of(&(at, 1u8, proposal)),
        EntryPayload::Membership(membership) => {
            let nodes: Vec<_> = membership.nodes().map(|(id, at)| (*id, at.node)).collect();
            digest_of(&(at, 2u8, membership.get_joint_config(), nodes))
        }
    }
}

/// The kind of an entry.
pub fn entry_kind(entry: &Entry) -> EntryKind {
    match &entry.payload {
        EntryPayload::Blank => EntryKind::Blank,
        EntryPayload::Membership(_) => EntryKind::Membership,
        EntryPayload::Normal(Proposal::Write(_)) => EntryKind::Data,
        EntryPayload::Normal(Proposal::Split(_)) => EntryKind::Split,
        EntryPayload::Normal(Proposal::Merge(step, _)) => EntryKind::Merge(*step),
    }
}
