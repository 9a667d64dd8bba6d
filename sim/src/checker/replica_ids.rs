//! S9, replica ids only increase: on each node, every new replica of a shard has a higher id than
//! all earlier ones, and an id belongs to one shard on one node (TiKV: `Peer::replicate` and
//! `maybe_create_peer` refuse an older peer id; ids are PD's `alloc_id`).
//!
//! A creation or destruction that a crash undid does not count. The ids that a node lost with its
//! disk count forever: none of them may be created again. Checked when replicas start and when the
//! catalog is written.

use std::collections::BTreeMap;

use super::disks::Disks;
use super::unflushed_writes::UnflushedWrites;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind, Origin};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::probe::{Fact, RowFact};

/// How many replicas' shards and nodes are remembered: the newest ones, because only recent ids can
/// collide.
const IDS_MAX: usize = 1 << 14;

/// The checker for `S9`.
pub(crate) struct ReplicaIds {
    /// The highest replica id so far, by node and shard.
    highest: BTreeMap<(NodeId, ShardId), ReplicaId>,
    /// The highest replica id at the time the node lost its disk, by node and shard.
    lost: BTreeMap<(NodeId, ShardId), ReplicaId>,
    /// The last replica of each shard that was added to a node's catalog. It starts later; on a
    /// slow disk, much later.
    created: BTreeMap<(NodeId, ShardId), ReplicaId>,
    /// The node and shard of each replica.
    owners: BTreeMap<ReplicaId, (NodeId, ShardId)>,
    /// Recent changes of `highest`: the shard, the new id, and the one before.
    unflushed: UnflushedWrites<(ShardId, ReplicaId, ReplicaId)>,
}

impl ReplicaIds {
    pub(crate) fn new(options: &Options) -> Self {
        Self {
            highest: BTreeMap::new(),
            lost: BTreeMap::new(),
            created: BTreeMap::new(),
            owners: BTreeMap::new(),
            unflushed: UnflushedWrites::new(options),
        }
    }

    fn record(&mut self, event: &Event, node: NodeId, shard: ShardId, replica: ReplicaId) {
        let highest = self.highest.entry((node, shard)).or_default();
        if replica > *highest {
            let before = std::mem::replace(highest, replica);
            self.unflushed.write(node, event.time, (shard, replica, before));
        }
    }

    fn check_owner(
        &mut self,
        node: NodeId,
        shard: ShardId,
        replica: ReplicaId,
    ) -> Result<(), String> {
        let owner = *self.owners.entry(replica).or_insert((node, shard));
        if self.owners.len() > IDS_MAX {
            self.owners.pop_first();
        }
        if owner == (node, shard) {
            return Ok(());
        }
        Err(format!(
            "the id {replica} is used twice: for {} on {}, and for {shard} on {node}",
            owner.1, owner.0
        ))
    }
}

impl Property for ReplicaIds {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S9",
            name: "replica ids grow",
            topics: &[Topic::OtherEvent, Topic::OtherRowsWritten],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        for (shard, replica, before) in self.unflushed.on_event(event).into_iter().rev() {
            let Some(node) = event.kind.node() else { continue };
            let highest = self.highest.entry((node, shard)).or_default();
            if *highest == replica {
                *highest = before;
            }
        }
        match event.kind {
            EventKind::ReplicaStarted { node, shard, replica, origin, .. } => {
                *compared += 1;
                if self.lost.get(&(node, shard)).is_some_and(|lost| replica <= *lost) {
                    return Err(format!(
                        "{node} created {replica} of {shard}, although it had that id or a higher \
                         one before it lost its disk"
                    ));
                }
                let highest = self.highest.get(&(node, shard)).copied();
                self.record(event, node, shard, replica);
                // Not new: a replica restored from disk, or one already in the catalog.
                let is_new =
                    origin != Origin::Restart && self.created.get(&(node, shard)) != Some(&replica);
                if let Some(highest) = highest.filter(|highest| is_new && replica < *highest) {
                    return Err(format!(
                        "{node} created {replica} of {shard}, although it already had {highest}"
                    ));
                }
                self.check_owner(node, shard, replica)
            }
            EventKind::ReplicaDestroyed { node, shard, replica, .. } => {
                self.record(event, node, shard, replica);
                Ok(())
            }
            EventKind::DiskLost { node } | EventKind::DiskRestored { node } => {
                let here = (node, ShardId(0))..=(node, ShardId(u64::MAX));
                self.lost.extend(self.highest.range(here).map(|(at, replica)| (*at, *replica)));
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Written { node, rows, .. } = fact else { return Ok(()) };
        for row in rows.iter() {
            let RowFact::Record { replica, shard, destroyed: false } = *row else { continue };
            *compared += 1;
            let newer = disks
                .written_on(*node)
                .find(|(id, rows)| **id > replica && rows.shard == Some(shard));
            if let Some((newer, _)) = newer {
                return Err(format!(
                    "{node} added {replica} of {shard} to its catalog, which already has {newer}"
                ));
            }
            self.created.insert((*node, shard), replica);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, crashed, destroyed, started};
    use super::super::test_facts::{disk_crashed, record, written};
    use super::*;

    /// `n4` had r7 of shard_b, which was destroyed, and now has r9.
    fn new_checker() -> CheckerTest<ReplicaIds> {
        let mut checker = CheckerTest::new(ReplicaIds::new(&Options::default()));
        checker.accepts(started((4, 2, 7), Origin::Message, None));
        checker.at(1_000);
        checker.accepts(destroyed((4, 2, 7)));
        checker.accepts(started((4, 2, 9), Origin::Message, None));
        checker
    }

    #[test]
    fn accepts_increasing_ids_and_restarts() {
        let mut checker = new_checker();
        checker.accepts(started((4, 2, 9), Origin::Split, Some((101, 200))));
        checker.at(2_000);
        checker.accepts(crashed(4));
        checker.accepts(started((4, 2, 9), Origin::Restart, Some((101, 200))));
        checker.accepts(started((5, 2, 8), Origin::Message, None));
        assert_eq!(checker.compared, 5);
    }

    #[test]
    fn a_replica_counts_from_its_catalog_row() {
        let mut checker = CheckerTest::new(ReplicaIds::new(&Options::default()));
        checker.accepts_fact(&written(4, vec![record((4, 2, 7), false)]));
        // r8 is destroyed before it exists here, while r7 is still starting.
        checker.accepts(destroyed((4, 2, 8)));
        checker.accepts(started((4, 2, 7), Origin::Message, None));
        checker.rejects(started((4, 2, 6), Origin::Message, None), "it already had r8");
    }

    #[test]
    fn a_creation_undone_by_a_crash_does_not_count() {
        let mut checker = new_checker();
        checker.accepts(crashed(4));
        checker.accepts(started((4, 2, 7), Origin::Restart, Some((101, 200))));
        checker.accepts(started((4, 2, 8), Origin::Message, None));
    }

    #[test]
    fn rejects_ids_from_a_lost_disk() {
        let mut checker = new_checker();
        checker.accepts(crashed(4));
        checker.accepts(EventKind::DiskLost { node: NodeId(4) });
        checker.accepts(started((4, 2, 10), Origin::Message, None));
        checker.rejects(started((4, 2, 7), Origin::Message, None), "before it lost its disk");
        let mut same = CheckerTest::new(ReplicaIds::new(&Options::default()));
        same.accepts(started((4, 2, 7), Origin::Message, None));
        same.at(2_000);
        same.accepts(EventKind::DiskLost { node: NodeId(4) });
        same.rejects(started((4, 2, 7), Origin::Message, None), "before it lost its disk");
    }

    #[test]
    fn rejects_an_older_id_in_the_catalog_unless_a_crash_undid_the_newer_one() {
        let mut checker = CheckerTest::new(ReplicaIds::new(&Options::default()));
        checker.accepts_fact(&written(4, vec![record((4, 2, 9), true)]));
        checker.accepts_fact(&written(4, vec![record((4, 2, 9), true), record((4, 3, 8), false)]));
        assert_eq!(checker.compared, 1);
        checker.rejects_fact(&written(4, vec![record((4, 2, 8), false)]), "which already has r9");
        checker.accepts_fact(&disk_crashed(4));
        checker.accepts_fact(&written(4, vec![record((4, 2, 8), false)]));
    }

    #[test]
    fn rejects_older_ids_and_ids_used_twice() {
        new_checker().rejects(started((4, 2, 8), Origin::Message, None), "it already had r9");
        new_checker().rejects(
            started((5, 2, 9), Origin::Message, None),
            "the id r9 is used twice: for shard_b on n4",
        );
        let mut late = new_checker();
        late.at(2_000);
        late.accepts(crashed(4));
        late.rejects(started((4, 2, 8), Origin::Split, Some((101, 200))), "it already had r9");
    }
}
