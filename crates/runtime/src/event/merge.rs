//! The steps of a merge, and why one can fail.

use std::fmt::{self, Display, Formatter};

use serde::{Deserialize, Serialize};

use crate::id::{NodeId, ShardId};

/// A step of a merge: one log entry in one of the two shards. A merge takes the first two. The others cancel it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MergeStep {
    /// The right shard stops serving (TiKV: `PrepareMerge`).
    Freeze,
    /// The left shard takes over the right shard's keys (TiKV: `CommitMerge`).
    Absorb,
    /// The left shard raises its version, so that a late `Absorb` has no effect.
    Fence,
    /// The right shard serves again (TiKV: `RollbackMerge`).
    Thaw,
}

/// Why placement cancelled a merge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MergeFailure {
    /// The shards did not reach the same nodes.
    NotColocated,
    /// No leader of this shard answered.
    NoLeader(ShardId),
    /// This node did not confirm that its replicas are up to date.
    NotReady(NodeId),
    /// This node did not confirm that its replica is durably frozen.
    NotConfirmed(NodeId),
    /// No leader of this shard confirmed its step.
    NotCommitted(ShardId),
    /// Placement restarted between two steps.
    PlacementRestarted,
}

impl Display for MergeFailure {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotColocated => write!(f, "the shards did not reach the same nodes"),
            Self::NoLeader(shard) => write!(f, "no leader of {shard} answered"),
            Self::NotReady(node) => write!(f, "{node} did not confirm that it is ready"),
            Self::NotConfirmed(node) => write!(f, "{node} did not confirm the freeze"),
            Self::NotCommitted(shard) => write!(f, "no leader of {shard} confirmed its step"),
            Self::PlacementRestarted => write!(f, "placement restarted in the middle of it"),
        }
    }
}
