//! S11, a destroyed replica never comes back: no message, late split or restart creates it again,
//! in the catalog or in memory (TiKV: `PeerState::Tombstone`, and why it is kept, in
//! `components/raftstore/src/store/fsm/store.rs`).

use litemap::LiteMap;

use super::disks::Disks;
use super::tombstones::Tombstones;
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::probe::{Fact, RowFact};

/// The checker for `S11`.
pub(crate) struct DestroyedStaysDestroyed {
    tombstones: Tombstones,
    /// The newest replica with a durable tombstone, by node and shard.
    durable: LiteMap<(NodeId, ShardId), ReplicaId>,
}

impl DestroyedStaysDestroyed {
    pub(crate) fn new(options: &Options) -> Self {
        Self { tombstones: Tombstones::new(options), durable: LiteMap::new() }
    }
}

impl Property for DestroyedStaysDestroyed {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S11",
            name: "destroyed stays destroyed",
            topics: &[Topic::OtherEvent, Topic::OtherRowsWritten, Topic::OtherRowsDurable],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        self.tombstones.on_event(event);
        let EventKind::ReplicaStarted { node, shard, replica, origin, .. } = event.kind else {
            return Ok(());
        };
        *compared += 1;
        if self.tombstones.contains(node, replica) {
            return Err(format!(
                "{replica} of {shard} started on {node} after it was destroyed (origin: {origin:?})"
            ));
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let (Fact::Written { node, rows, .. } | Fact::Durable { node, rows }) = fact else {
            return Ok(());
        };
        let is_durable = matches!(fact, Fact::Durable { .. });
        for row in rows.iter() {
            let RowFact::Record { replica, shard, destroyed } = *row else { continue };
            let newest = self.durable.get(&(*node, shard)).copied();
            if destroyed && is_durable {
                self.durable.insert((*node, shard), newest.unwrap_or(replica).max(replica));
            } else if !destroyed && !is_durable {
                *compared += 1;
                if let Some(newest) = newest.filter(|newest| *newest >= replica) {
                    return Err(format!(
                        "{node} added {replica} of {shard} to its catalog, which has a durable \
                         tombstone of {newest}"
                    ));
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, crashed, destroyed, started};
    use super::super::test_facts::{disk_crashed, durable, record, written};
    use super::*;
    use shardscope_core::event::Origin;

    fn new_checker() -> CheckerTest<DestroyedStaysDestroyed> {
        let mut checker = CheckerTest::new(DestroyedStaysDestroyed::new(&Options::default()));
        checker.accepts(started((1, 2, 4), Origin::Split, Some((101, 200))));
        checker.accepts(destroyed((1, 2, 4)));
        checker
    }

    #[test]
    fn accepts_newer_replicas_and_destructions_undone_by_a_crash() {
        let mut checker = new_checker();
        checker.accepts(started((1, 2, 9), Origin::Message, None));
        checker.accepts(destroyed((1, 2, 9)));
        checker.accepts(crashed(1));
        checker.accepts(started((1, 2, 9), Origin::Restart, None));
        assert_eq!(checker.compared, 3);
    }

    #[test]
    fn rejects_a_catalog_row_older_than_a_durable_tombstone() {
        let tombstone = || vec![record((1, 2, 4), true)];
        let mut lost = CheckerTest::new(DestroyedStaysDestroyed::new(&Options::default()));
        lost.accepts_fact(&written(1, tombstone()));
        lost.accepts_fact(&disk_crashed(1));
        lost.accepts_fact(&written(1, vec![record((1, 2, 4), false)]));
        assert_eq!(lost.compared, 1);
        let mut kept = CheckerTest::new(DestroyedStaysDestroyed::new(&Options::default()));
        kept.accepts_fact(&durable(1, tombstone()));
        kept.accepts_fact(&written(1, vec![record((1, 2, 5), false)]));
        kept.rejects_fact(&written(1, vec![record((1, 2, 4), false)]), "durable tombstone of r4");
    }

    #[test]
    fn rejects_a_destroyed_replica_that_starts_again() {
        new_checker().rejects(
            started((1, 2, 4), Origin::Message, None),
            "r4 of shard_b started on n1 after it was destroyed",
        );
        let mut late = new_checker();
        late.at(1_000);
        late.accepts(crashed(1));
        late.rejects(
            started((1, 2, 4), Origin::Restart, Some((101, 200))),
            "started on n1 after it was destroyed",
        );
    }
}
