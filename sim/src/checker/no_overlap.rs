//! S2, the ranges of a node's live replicas never overlap (TiKV: `meta.region_ranges` in
//! `components/raftstore/src/store/fsm/store.rs`, and the overlap check before a snapshot is
//! applied).
//!
//! When a split is applied, the parent shrinks before the child starts. After a restart, a node's
//! replicas are checked again as they start.

use std::collections::BTreeMap;

use litemap::LiteMap;

use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::key::{Key, KeyRange};

/// The checker for `S2`.
#[derive(Default)]
pub(crate) struct NoOverlap {
    nodes: LiteMap<NodeId, NodeRanges>,
}

/// The ranges of the live replicas on one node.
#[derive(Default)]
struct NodeRanges {
    replicas: LiteMap<ShardId, (ReplicaId, KeyRange)>,
    /// The shard of each range's first key, so that only neighbours are compared.
    starts: BTreeMap<Key, ShardId>,
}

impl NodeRanges {
    fn remove(&mut self, shard: ShardId) {
        if let Some((_, range)) = self.replicas.remove(&shard)
            && self.starts.get(&range.start) == Some(&shard)
        {
            self.starts.remove(&range.start);
        }
    }

    /// Stores the replica's range. Returns a shard that overlaps it.
    fn put(&mut self, shard: ShardId, replica: ReplicaId, range: KeyRange) -> Option<ShardId> {
        self.remove(shard);
        // The stored ranges do not overlap each other, so only the last one that starts before the
        // end of this one can overlap it.
        let neighbour = self.starts.range(..range.end).next_back().map(|(_, shard)| *shard);
        let overlaps = neighbour.filter(|neighbour| {
            let held = self.replicas.get(neighbour).map(|(_, held)| held);
            held.is_some_and(|held| held.overlaps(&range))
        });
        self.replicas.insert(shard, (replica, range));
        self.starts.insert(range.start, shard);
        overlaps
    }
}

impl Property for NoOverlap {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "S2", name: "no overlap on a node", topics: &[Topic::OtherEvent] }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let (node, shard, replica, range) = match event.kind {
            EventKind::ReplicaStarted { node, shard, replica, range: Some(range), .. }
            | EventKind::SnapshotInstalled { node, shard, replica, range, .. } => {
                (node, shard, replica, range)
            }
            EventKind::SplitApplied { node, ref parent, replica, .. }
            | EventKind::MergeApplied { node, merged: ref parent, replica, .. } => {
                let held = self.nodes.entry(node).or_default();
                if !held.replicas.contains_key(&parent.shard) {
                    // The node is restarting and applies the entry again. The replica is checked
                    // when it starts.
                    return Ok(());
                }
                (node, parent.shard, replica, parent.range)
            }
            EventKind::SteppedDown { node, shard, replica }
            | EventKind::ReplicaWoke { node, shard, replica }
            | EventKind::ReplicaDestroyed { node, shard, replica, .. } => {
                let held = self.nodes.entry(node).or_default();
                if held.replicas.get(&shard).is_some_and(|(id, _)| *id == replica) {
                    held.remove(shard);
                }
                return Ok(());
            }
            EventKind::NodeCrashed { node, .. } => {
                self.nodes.remove(&node);
                return Ok(());
            }
            _ => return Ok(()),
        };
        *compared += 1;
        match self.nodes.entry(node).or_default().put(shard, replica, range) {
            None => Ok(()),
            Some(other) => Err(format!(
                "{replica} of {shard} on {node} has range {range}, which overlaps {other} on the \
                 same node"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, crashed, destroyed, installed, split, started};
    use super::*;
    use shardscope_core::event::Origin;

    /// `n1` has shard_a with keys 1 to 200, and shard_c with keys 201 to 300.
    fn new_checker() -> CheckerTest<NoOverlap> {
        let mut checker = CheckerTest::new(NoOverlap::default());
        checker.accepts(started((1, 1, 1), Origin::Bootstrap, Some((1, 200))));
        checker.accepts(started((1, 3, 9), Origin::Bootstrap, Some((201, 300))));
        checker
    }

    #[test]
    fn accepts_splits_snapshots_destructions_and_restarts() {
        let mut checker = new_checker();
        checker.accepts(split(1));
        checker.accepts(started((1, 2, 4), Origin::Split, Some((101, 200))));
        checker.accepts(destroyed((1, 2, 4)));
        checker.accepts(started((1, 2, 12), Origin::Message, None));
        checker.accepts(installed((1, 2, 12), 40, (101, 200), 0));
        checker.accepts(started((2, 4, 7), Origin::Message, Some((1, 200))));
        checker.accepts(crashed(1));
        checker.accepts(split(1));
        checker.accepts(started((1, 2, 12), Origin::Restart, Some((101, 200))));
        checker.accepts(started((1, 1, 1), Origin::Restart, Some((1, 100))));
        assert_eq!(checker.compared, 8);
    }

    #[test]
    fn rejects_children_and_snapshots_that_overlap_a_live_range() {
        new_checker()
            .rejects(started((1, 2, 4), Origin::Split, Some((101, 200))), "overlaps shard_a");
        new_checker().rejects(installed((1, 2, 4), 8, (150, 160), 0), "overlaps shard_a");
        new_checker().rejects(installed((1, 2, 4), 8, (200, 250), 0), "overlaps shard_c");
        new_checker().rejects(installed((1, 2, 4), 8, (1, 500), 0), "overlaps shard_c");
        let mut late = new_checker();
        late.accepts(destroyed((1, 1, 99)));
        late.rejects(installed((1, 2, 4), 8, (1, 50), 0), "overlaps shard_a");
    }
}
