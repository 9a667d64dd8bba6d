//! Which events are faults, and of what kind.

use crate::command::Command;
use crate::event::EventKind;
use crate::id::NodeId;
use crate::traffic::{ExternalPeer, LinkFaults};
use crate::view::{DiskFault, Fault};

impl Fault {
    /// The fault that an event reports, if it is one.
    #[must_use]
    pub fn of(event: &EventKind) -> Option<Self> {
        let disk = |node: NodeId, state| Self::Disk { node: node.0, state };
        Some(match *event {
            EventKind::NodeCrashed { node, .. } | EventKind::ProcessEnded { node, .. } => {
                Self::Crash { node: node.0 }
            }
            EventKind::NodePaused { node } => Self::Pause { node: node.0 },
            EventKind::LinkCut { traffic } | EventKind::LinkHeld { traffic } => {
                Self::Links { links: vec![(traffic.from.0, traffic.to.0)] }
            }
            EventKind::LinkSlowed { from, to, by_ns } if by_ns > 0 => {
                Self::SlowLink { from: from.0, to: to.0 }
            }
            EventKind::LinkSpoiled { from, to, lossy } if lossy != LinkFaults::default() => {
                Self::SlowLink { from: from.0, to: to.0 }
            }
            EventKind::DiskHeld { node } | EventKind::StoreStuck { node } => {
                disk(node, DiskFault::Stuck)
            }
            EventKind::DiskFilled { node } => disk(node, DiskFault::Full),
            EventKind::DiskLost { node } | EventKind::DiskRestored { node } => {
                disk(node, DiskFault::Lost)
            }
            EventKind::DiskSlowed { node, flush_latency_ns }
                if flush_latency_ns > Command::FAST_FLUSH_NS =>
            {
                disk(node, DiskFault::Slow)
            }
            EventKind::ApplyHeld { node, shard, .. } => {
                Self::Apply { node: node.0, shard: shard.0 }
            }
            EventKind::ClockSet { node, offset_ns, drift_ppm }
                if (offset_ns, drift_ppm) != (0, 0) =>
            {
                Self::Clock { node: node.0 }
            }
            EventKind::NodeCutOff { node, from } => Self::cut_off(node, from),
            EventKind::PlacementCrashed { .. } => Self::PlacementDown,
            _ => return None,
        })
    }

    /// The fault in which clients or placement cannot reach a node.
    pub(super) fn cut_off(node: NodeId, from: ExternalPeer) -> Self {
        match from {
            ExternalPeer::Clients => Self::NoClients { node: node.0 },
            ExternalPeer::Placement => Self::NoPlacement { node: node.0 },
        }
    }

    /// Whether the fault destroys data permanently.
    pub(crate) fn is_lost_disk(&self) -> bool {
        matches!(self, Self::Disk { state: DiskFault::Lost, .. })
    }

    /// Whether the fault keeps the node from storing entries or from reaching any other node.
    pub(super) fn stops_node(&self) -> bool {
        matches!(
            self,
            Self::Crash { .. }
                | Self::Pause { .. }
                | Self::Isolation { .. }
                | Self::Disk { state: DiskFault::Full | DiskFault::Stuck | DiskFault::Lost, .. }
        )
    }
}
