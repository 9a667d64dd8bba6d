//! S23, no repeated snapshot refusals: a node refuses only a few snapshots in a row for the same replica
//! (CockroachDB: a snapshot is declined before its data is sent; TiKV: `snap-wait-split-duration`).
//!
//! Single refusals are normal: another replica may take the range between the offer and the
//! snapshot.

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ShardId};

/// Maximum number of refusals in a row for one replica.
const IN_A_ROW_MAX: u32 = 3;

/// The checker for `S23`.
#[derive(Default)]
pub(crate) struct SnapshotRefusals {
    refused: LiteMap<(NodeId, ShardId), u32>,
}

impl Property for SnapshotRefusals {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S23",
            name: "no repeated snapshot refusals",
            topics: &[Topic::OtherEvent],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::SnapshotInstalled { node, shard, .. } => {
                *compared += 1;
                self.refused.remove(&(node, shard));
            }
            EventKind::ReplicaStarted { node, shard, .. } => {
                self.refused.remove(&(node, shard));
            }
            EventKind::SnapshotRefused { node, shard, overlaps } => {
                *compared += 1;
                let times = self.refused.entry((node, shard)).or_insert(0);
                *times += 1;
                if *times > IN_A_ROW_MAX {
                    return Err(format!(
                        "{node} refused {times} snapshots of {shard} in a row because {overlaps} \
                         still covers that range"
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, installed};
    use super::*;

    const REFUSED: EventKind =
        EventKind::SnapshotRefused { node: NodeId(1), shard: ShardId(2), overlaps: ShardId(1) };

    #[test]
    fn rejects_too_many_refusals_in_a_row() {
        let mut checker = CheckerTest::new(SnapshotRefusals::default());
        for _ in 0..3 {
            (0..IN_A_ROW_MAX).for_each(|_| checker.accepts(REFUSED));
            checker.accepts(installed((1, 2, 4), 9, (101, 200), 1));
        }
        (0..IN_A_ROW_MAX).for_each(|_| checker.accepts(REFUSED));
        checker.rejects(REFUSED, "refused 4 snapshots of shard_b in a row");
        assert_eq!(checker.compared, 16);
    }
}
