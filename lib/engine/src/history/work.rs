//! Counts the work that the cluster did without a command.

use litemap::LiteMap;

use crate::event::{Event, EventKind, Role};
use crate::id::NodeId;

/// What the cluster has done since the start.
#[derive(Default)]
pub(crate) struct WorkCounts {
    pub(crate) campaigns: u64,
    pub(crate) transfers: u64,
    /// The leader transfers and replica moves that the balancer ordered.
    pub(crate) balancer_moves: u64,
    /// The snapshots that each node installed.
    pub(crate) snapshots: LiteMap<NodeId, u64>,
}

impl WorkCounts {
    pub(super) fn note(&mut self, event: &Event) {
        let count = match event.kind {
            EventKind::RoleChanged { role: Role::Candidate, .. } => &mut self.campaigns,
            EventKind::TransferStarted { .. } => &mut self.transfers,
            EventKind::BalanceMoves { .. } => &mut self.balancer_moves,
            EventKind::SnapshotInstalled { node, .. } => self.snapshots.entry(node).or_default(),
            _ => return,
        };
        *count += 1;
    }
}
