//! Properties of events: the node, the shard, and whether the event is major.

use super::EventKind;
use crate::id::{NodeId, ShardId};
use crate::traffic::Endpoint;

impl EventKind {
    /// Whether this is a major event, which the page lists even when the simulation runs fast. All events are major
    /// except those of messages, single entries and client operations. The result of a request is no major event either,
    /// because the change that it reports has one.
    #[must_use]
    pub fn is_major(&self) -> bool {
        if let Self::RouteRepaired { from, to, .. } = self {
            return from != to;
        }
        !matches!(
            self,
            Self::MessageSent { .. }
                | Self::MessageDelivered { .. }
                | Self::MessageDropped { .. }
                | Self::MessageDelayed { .. }
                | Self::MessageDuplicated { .. }
                | Self::MessageReleased { .. }
                | Self::Applied { .. }
                | Self::WriteApplied { .. }
                | Self::Invoked { .. }
                | Self::Scanned { .. }
                | Self::Completed { .. }
                | Self::SnapshotTaken { .. }
                | Self::RequestEnded { .. }
        )
    }

    /// The node where the event happened.
    #[must_use]
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::LinkSlowed { from: node, .. }
            | Self::LinkSpoiled { from: node, .. }
            | Self::MessageDelivered { to: Endpoint::Node(node), .. }
            | Self::MessageSent { from: Endpoint::Node(node), .. } => Some(*node),
            _ => self.node_field().or_else(|| Some(self.traffic()?.from)),
        }
    }

    /// The shard that the event concerns.
    #[must_use]
    pub fn shard(&self) -> Option<ShardId> {
        match self {
            Self::MergeStarted { left, .. }
            | Self::MergeCompleted { left, .. }
            | Self::MergeCancelled { left, .. } => Some(*left),
            Self::MembershipApplied { descriptor, .. }
            | Self::ShardFenced { descriptor, .. }
            | Self::ShardThawed { descriptor, .. } => Some(descriptor.shard),
            Self::MergeApplied { merged, .. } => Some(merged.shard),
            Self::SplitApplied { parent, .. } => Some(parent.shard),
            _ => self.shard_field().or_else(|| self.traffic()?.shard),
        }
    }
}
