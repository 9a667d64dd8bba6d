//! Properties of events: the name, the node, the shard, and whether the event is major.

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
            Self::NodeStarted { node, .. }
            | Self::ProcessStarted { node }
            | Self::ProcessEnded { node, .. }
            | Self::StoreStuck { node }
            | Self::StoreReleased { node }
            | Self::NodeCrashed { node, .. }
            | Self::NodePaused { node }
            | Self::NodeResumed { node }
            | Self::ReplicaStarted { node, .. }
            | Self::ReplicaDestroyed { node, .. }
            | Self::SteppedDown { node, .. }
            | Self::RoleChanged { node, .. }
            | Self::Applied { node, .. }
            | Self::WriteApplied { node, .. }
            | Self::StaleRefused { node, .. }
            | Self::SplitProposed { node, .. }
            | Self::SplitDropped { node, .. }
            | Self::TransferStarted { node, .. }
            | Self::SplitApplied { node, .. }
            | Self::MergeProposed { node, .. }
            | Self::MergeDropped { node, .. }
            | Self::ShardFrozen { node, .. }
            | Self::MergeApplied { node, .. }
            | Self::ShardFenced { node, .. }
            | Self::ShardThawed { node, .. }
            | Self::MembershipApplied { node, .. }
            | Self::SnapshotTaken { node, .. }
            | Self::SnapshotInstalled { node, .. }
            | Self::SnapshotRefused { node, .. }
            | Self::LinkSlowed { from: node, .. }
            | Self::LinkSpoiled { from: node, .. }
            | Self::DiskSlowed { node, .. }
            | Self::DiskHeld { node }
            | Self::DiskReleased { node }
            | Self::DiskFilled { node }
            | Self::DiskFreed { node }
            | Self::DiskLost { node }
            | Self::DiskRestored { node }
            | Self::DrainStarted { node }
            | Self::NodeDrained { node }
            | Self::DrainEnded { node }
            | Self::DiskCheckStarted { node }
            | Self::BitFlipped { node, .. }
            | Self::OldDiskFound { node, .. }
            | Self::ReplicaLost { node, .. }
            | Self::NodeJoined { node, .. }
            | Self::ClockSet { node, .. }
            | Self::NodeCutOff { node, .. }
            | Self::NodeReconnected { node, .. }
            | Self::ElectionForced { node, .. }
            | Self::ApplyHeld { node, .. }
            | Self::ApplyReleased { node, .. }
            | Self::ReplicaSlept { node, .. }
            | Self::ReplicaWoke { node, .. } => Some(*node),
            Self::LinkCut { traffic }
            | Self::LinkHealed { traffic }
            | Self::LinkHeld { traffic }
            | Self::LinkReleased { traffic } => Some(traffic.from),
            Self::MessageDelivered { to: Endpoint::Node(node), .. }
            | Self::MessageSent { from: Endpoint::Node(node), .. } => Some(*node),
            _ => None,
        }
    }

    /// The shard that the event concerns.
    #[must_use]
    pub fn shard(&self) -> Option<ShardId> {
        match self {
            Self::ReplicaStarted { shard, .. }
            | Self::ReplicaDestroyed { shard, .. }
            | Self::SteppedDown { shard, .. }
            | Self::RoleChanged { shard, .. }
            | Self::Applied { shard, .. }
            | Self::WriteApplied { shard, .. }
            | Self::StaleRefused { shard, .. }
            | Self::SplitProposed { shard, .. }
            | Self::SplitDropped { shard, .. }
            | Self::MergeProposed { shard, .. }
            | Self::MergeDropped { shard, .. }
            | Self::ShardFrozen { shard, .. }
            | Self::MergeStarted { left: shard, .. }
            | Self::MergeCompleted { left: shard, .. }
            | Self::MergeCancelled { left: shard, .. }
            | Self::TransferStarted { shard, .. }
            | Self::SnapshotTaken { shard, .. }
            | Self::SnapshotInstalled { shard, .. }
            | Self::SnapshotRefused { shard, .. }
            | Self::RouteRepaired { shard, .. }
            | Self::PlacementStep { shard, .. }
            | Self::ShardHot { shard, .. }
            | Self::HotSpotMoves { shard, .. }
            | Self::ShardLarge { shard, .. }
            | Self::BalanceMoves { shard, .. }
            | Self::PlacementReached { shard }
            | Self::StepRefused { shard, .. }
            | Self::TransferDropped { shard, .. }
            | Self::BitFlipped { shard, .. }
            | Self::ReplicaLost { shard, .. }
            | Self::ElectionForced { shard, .. }
            | Self::ApplyHeld { shard, .. }
            | Self::ApplyReleased { shard, .. }
            | Self::ReplicaSlept { shard, .. }
            | Self::ReplicaWoke { shard, .. } => Some(*shard),
            Self::LinkCut { traffic }
            | Self::LinkHealed { traffic }
            | Self::LinkHeld { traffic }
            | Self::LinkReleased { traffic } => traffic.shard,
            Self::MembershipApplied { descriptor, .. }
            | Self::ShardFenced { descriptor, .. }
            | Self::ShardThawed { descriptor, .. } => Some(descriptor.shard),
            Self::MergeApplied { merged, .. } => Some(merged.shard),
            Self::SplitApplied { parent, .. } => Some(parent.shard),
            Self::MessageSent { shard, .. } | Self::MessageDelivered { shard, .. } => *shard,
            _ => None,
        }
    }
}

/// Implements `EventKind::NAMES`, `EventKind::name` and `EventKind::position`.
macro_rules! names {
    ($($kind:ident: $name:literal,)+) => {
        impl EventKind {
            /// The names of all kinds.
            pub const NAMES: &[&str] = &[$($name),+];

            /// The stable name, as in the serialized form.
            #[must_use]
            pub fn name(&self) -> &'static str {
                match self {
                    $(Self::$kind { .. } => $name,)+
                }
            }

            /// The position of its name in [`NAMES`](Self::NAMES).
            #[doc(hidden)]
            #[must_use]
            pub fn position(&self) -> usize {
                enum Position {
                    $($kind,)+
                }
                match self {
                    $(Self::$kind { .. } => Position::$kind as usize,)+
                }
            }
        }
    };
}

names! {
    PhaseStarted: "phase_started",
    PhaseCompleted: "phase_completed",
    NodeStarted: "node_started",
    NodeCrashed: "node_crashed",
    NodePaused: "node_paused",
    NodeResumed: "node_resumed",
    LinkCut: "link_cut",
    NodeCutOff: "node_cut_off",
    NodeReconnected: "node_reconnected",
    LinksHealed: "links_healed",
    ReplicaStarted: "replica_started",
    ReplicaDestroyed: "replica_destroyed",
    SteppedDown: "stepped_down",
    RoleChanged: "role_changed",
    Applied: "applied",
    WriteApplied: "write_applied",
    StaleRefused: "stale_refused",
    SplitProposed: "split_proposed",
    SplitDropped: "split_dropped",
    TransferStarted: "transfer_started",
    SplitApplied: "split_applied",
    MembershipApplied: "membership_applied",
    SnapshotTaken: "snapshot_taken",
    SnapshotInstalled: "snapshot_installed",
    SnapshotRefused: "snapshot_refused",
    MessageSent: "message_sent",
    MessageDelivered: "message_delivered",
    MessageDropped: "message_dropped",
    Invoked: "invoked",
    Scanned: "scanned",
    Completed: "completed",
    RouteRepaired: "route_repaired",
    PlacementStep: "placement_step",
    PlacementReached: "placement_reached",
    ShardHot: "shard_hot",
    BalanceMoves: "balance_moves",
    LinkHealed: "link_healed",
    LinkHeld: "link_held",
    LinkReleased: "link_released",
    LinkSlowed: "link_slowed",
    LinkSpoiled: "link_spoiled",
    MessageDelayed: "message_delayed",
    MessageDuplicated: "message_duplicated",
    MessageReleased: "message_released",
    DiskSlowed: "disk_slowed",
    DiskHeld: "disk_held",
    DiskReleased: "disk_released",
    DiskFilled: "disk_filled",
    DiskFreed: "disk_freed",
    DiskLost: "disk_lost",
    NodeJoined: "node_joined",
    ClockSet: "clock_set",
    ElectionForced: "election_forced",
    ApplyHeld: "apply_held",
    ApplyReleased: "apply_released",
    StepRefused: "step_refused",
    PlacementCrashed: "placement_crashed",
    PlacementRestarted: "placement_restarted",
    ReplicaSlept: "replica_slept",
    ReplicaWoke: "replica_woke",
    Noted: "noted",
    ProcessStarted: "process_started",
    ProcessEnded: "process_ended",
    StoreStuck: "store_stuck",
    StoreReleased: "store_released",
    MergeStarted: "merge_started",
    MergeProposed: "merge_proposed",
    MergeDropped: "merge_dropped",
    ShardFrozen: "shard_frozen",
    MergeApplied: "merge_applied",
    ShardFenced: "shard_fenced",
    ShardThawed: "shard_thawed",
    MergeCompleted: "merge_completed",
    MergeCancelled: "merge_cancelled",
    TransferDropped: "transfer_dropped",
    DiskRestored: "disk_restored",
    PlacementDiskReplaced: "placement_disk_replaced",
    BitFlipped: "bit_flipped",
    DiskCheckStarted: "disk_check_started",
    OldDiskFound: "old_disk_found",
    ReplicaLost: "replica_lost",
    PlacementRebuilt: "placement_rebuilt",
    DrainStarted: "drain_started",
    NodeDrained: "node_drained",
    DrainEnded: "drain_ended",
    ShardLarge: "shard_large",
    RequestEnded: "request_ended",
    TimersHeld: "timers_held",
    TimersReleased: "timers_released",
    HotSpotMoves: "hot_spot_moves",
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Serde lists all valid names in its error for an unknown one.
    #[test]
    fn the_names_match_the_serialized_form() {
        let none = serde_json::json!({ "name": "" });
        let error = serde_json::from_value::<EventKind>(none).expect_err("the name is unknown");
        let error = error.to_string();
        let mut serialized: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
        let mut names = EventKind::NAMES.to_vec();
        serialized.sort_unstable();
        names.sort_unstable();
        assert_eq!(names, serialized);
    }
}
