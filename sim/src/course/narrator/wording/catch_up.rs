//! The sentences about a replica that has missed a change, and about its tombstone.

use super::Sentence;
use crate::course::narrator::step::CatchUpStep;
use crate::course::stage::Subject;
use crate::course::topic::Topic;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::KeyRange;

pub(super) fn catch_up(node: NodeId, shard: ShardId, step: CatchUpStep) -> Sentence {
    let keys = |range: KeyRange| format!("keys {}–{}", range.start, range.last());
    match step {
        CatchUpStep::Split(child) => Sentence::new(
            Topic::LateSplit,
            format!("{node} **applies the split late**, and creates its own replica of {child}."),
            format!(
                "The leader still had the entry in its log. {node} divides its keys as the others did, and then gets \
                 the newer writes of {child} from that shard's log."
            ),
        )
        .shows(Subject::Ranges(shard, child)),
        CatchUpStep::Merge(right) => Sentence::new(
            Topic::LateMerge,
            format!("{node} **applies the merge late**, and absorbs its copy of {right}."),
            "The node has kept its frozen replica. Nothing was written after the freeze, so it has the same data that \
             the other nodes have absorbed.",
        )
        .shows(Subject::Ranges(shard, shard)),
        CatchUpStep::Snapshot(range) => Sentence::new(
            Topic::LateSnapshot,
            format!("{node} gets a **snapshot** of {shard}, which now has {}.", keys(range)),
            "The leader has deleted the entries that this replica lacks, so it never applies the change. The snapshot \
             replaces its data, its range and its epoch. Keys that were split off need a snapshot of their own.",
        )
        .in_tikv("MsgSnapshot")
        .shows(Subject::Ranges(shard, shard)),
        CatchUpStep::SecondSnapshot(range) => Sentence::new(
            Topic::SecondSnapshot,
            format!("A **second snapshot** gives {node} its replica of {shard}, with {}.", keys(range)),
            "This snapshot had to wait for the first one. A node refuses a snapshot while another of its replicas has \
             some of the same keys.",
        )
        .in_tikv("check_snapshot")
        .shows(Subject::Ranges(shard, shard)),
        CatchUpStep::Told(id) => Sentence::new(
            Topic::ToldRemoved,
            format!("**Placement** tells {node} that it was removed from {shard}."),
            "The leader sends nothing to a removed replica, so Raft never tells it. Placement remembers the replica \
             until its node has destroyed it. Meanwhile it can do no harm, because no voter would elect it. A wall \
             between nodes does not stop placement's messages.",
        )
        .in_tikv("ValidatePeer")
        .shows_in_flight(Subject::Notice(id)),
        CatchUpStep::Destroyed { had_data } => Sentence::new(
            Topic::LateDestroy,
            match had_data {
                true => format!("{node} **deletes** its outdated replica of {shard}, and keeps a tombstone."),
                false => format!("{node} has no data of {shard} to delete, but keeps a **tombstone**."),
            },
            "The tombstone remembers the replica's id, so that a late message cannot create that replica.",
        )
        .in_tikv("PeerState::Tombstone")
        .shows(Subject::Ranges(shard, shard)),
        CatchUpStep::Refuses(sender, id) => Sentence::new(
            Topic::TombstoneRefuses,
            format!("The **tombstone** on {node} refuses a late message of {shard} from {sender}."),
            "A node creates a replica when the first message for it arrives. Without the tombstone, this message would \
             bring the old replica back, with no memory of its votes.",
        )
        .in_tikv("PeerState::Tombstone")
        .shows_in_flight(Subject::Notice(id)),
    }
}
