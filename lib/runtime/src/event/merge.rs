//! The steps of a merge, and why one can fail.

use std::fmt::{self, Display, Formatter};

use serde::{Deserialize, Serialize};

use super::text::list;
use crate::id::{NodeId, ShardId};

/// A step of a merge: one log entry in one of the two shards. A successful merge takes the first two steps. The other
/// two cancel it.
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
///
/// A node that the reason names can be healthy: placement only lacks its confirmation. Another node may have held it
/// up, or placement may have been cut off or paused.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MergeFailure {
    /// The shards did not reach the same nodes.
    NotColocated,
    /// No leader of this shard answered.
    NoLeader(ShardId),
    /// These nodes were down, or their replicas did not keep up with their leader, or placement got no confirmation
    /// that they work.
    NotReady(Vec<NodeId>),
    /// Placement got no confirmation that the replicas on these nodes are durably frozen.
    NotConfirmed(Vec<NodeId>),
    /// No leader of this shard confirmed its entry.
    NotCommitted(ShardId),
    /// Placement restarted between two steps.
    PlacementRestarted,
}

impl Display for MergeFailure {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotColocated => write!(f, "the shards did not reach the same nodes in time"),
            Self::NoLeader(shard) => write!(f, "no leader of {shard} answered"),
            Self::NotReady(nodes) => {
                write!(f, "placement could not confirm in time that {} can take part", list(nodes))
            }
            Self::NotConfirmed(nodes) => {
                write!(f, "placement got no confirmation of the freeze from {}", list(nodes))
            }
            Self::NotCommitted(shard) => {
                write!(f, "no leader of {shard} confirmed its merge entry")
            }
            Self::PlacementRestarted => write!(f, "placement went down in the middle of it"),
        }
    }
}
