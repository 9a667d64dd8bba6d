//! S14, splits are idempotent: applying a split again never overwrites a replica that is
//! initialized or destroyed, nor creates one older than a known replica of the shard (TiKV:
//! `check_need_skip` and `NewSplitPeer` in `components/raftstore/src/store/fsm/apply.rs`;
//! CockroachDB: `splitPreApply` on a right-hand side that already exists).
//!
//! Checks the written rows, so it knows what a crash has undone.

use litemap::LiteMap;

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::probe::{Fact, RowFact, created_replicas};

/// The checker for `S14`.
#[derive(Default)]
pub(crate) struct SplitIsIdempotent {
    /// The newest replica of each shard on each node.
    newest: LiteMap<(NodeId, ShardId), Newest>,
}

#[derive(Clone, Copy)]
struct Newest {
    replica: ReplicaId,
    /// Whether it is initialized or destroyed.
    is_final: bool,
}

impl SplitIsIdempotent {
    fn record(&mut self, node: NodeId, replica: ReplicaId, rows: &Rows) {
        let Some(shard) = rows.shard else { return };
        let is_final = rows.destroyed || rows.is_initialized();
        let newest = self.newest.entry((node, shard)).or_insert(Newest { replica, is_final });
        if newest.replica < replica {
            *newest = Newest { replica, is_final };
        } else if newest.replica == replica {
            newest.is_final |= is_final;
        }
    }

    fn on_written(&mut self, node: NodeId, rows: &[RowFact], disks: &Disks) -> Result<(), String> {
        let mut result = Ok(());
        for (replica, shard) in created_replicas(rows) {
            let newest = self.newest.get(&(node, shard));
            let conflicts =
                |n: &&Newest| n.replica > replica || (n.replica == replica && n.is_final);
            if let Some(newest) = newest.filter(conflicts) {
                result = Err(format!(
                    "{node} wrote the first rows of {replica} of {shard}, although {} {}",
                    newest.replica,
                    if newest.is_final {
                        "is already initialized or destroyed"
                    } else {
                        "is newer"
                    }
                ));
            }
        }
        for row in rows {
            let (RowFact::Record { replica, .. } | RowFact::Snapshot { replica, .. }) = row else {
                continue;
            };
            if let Some(rows) = disks.written(node, *replica) {
                self.record(node, *replica, rows);
            }
        }
        result
    }
}

impl Property for SplitIsIdempotent {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S14",
            name: "splits are idempotent",
            topics: &[Topic::OtherEvent, Topic::OtherRowsWritten, Topic::DiskReset],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        *compared += u64::from(matches!(event.kind, EventKind::SplitApplied { .. }));
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, _: &mut u64) -> Result<(), String> {
        match fact {
            Fact::Written { node, rows, .. } => self.on_written(*node, rows, disks),
            Fact::Crashed { node } | Fact::DiskLost { node } => {
                self.newest.retain(|(at, _), _| at != node);
                for (replica, rows) in disks.written_on(*node) {
                    self.record(*node, *replica, rows);
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, split};
    use super::super::test_facts::{disk_crashed, durable, first_rows, record, written};
    use super::*;

    fn child() -> Vec<RowFact> {
        first_rows((1, 2, 4))
    }

    fn new_checker() -> CheckerTest<SplitIsIdempotent> {
        CheckerTest::new(SplitIsIdempotent::default())
    }

    #[test]
    fn accepts_a_new_child_and_an_uninitialized_one() {
        let mut checker = new_checker();
        checker.accepts_fact(&written(1, vec![record((1, 2, 4), false)]));
        checker.accepts_fact(&written(1, child()));
        checker.accepts(split(1));
        checker.accepts_fact(&disk_crashed(1));
        checker.accepts_fact(&written(1, child()));
        checker.accepts_fact(&durable(1, child()));
        checker.accepts_fact(&disk_crashed(1));
        checker.accepts(split(1));
        assert_eq!(checker.compared, 2, "a crash undid one of them");
    }

    #[test]
    fn rejects_first_rows_over_a_live_destroyed_or_replaced_child() {
        let mut lives = new_checker();
        lives.accepts_fact(&written(1, child()));
        lives.rejects_fact(
            &written(1, child()),
            "the first rows of r4 of shard_b, although r4 is already",
        );
        let mut destroyed = new_checker();
        destroyed.accepts_fact(&written(1, vec![record((1, 2, 4), true)]));
        destroyed
            .rejects_fact(&written(1, child()), "although r4 is already initialized or destroyed");
        let mut replaced = new_checker();
        replaced.accepts_fact(&written(1, vec![record((1, 2, 9), false)]));
        replaced.rejects_fact(&written(1, child()), "although r9 is newer");
    }
}
