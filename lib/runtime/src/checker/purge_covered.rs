//! R11, a durable snapshot covers every purged entry: a crash never leaves a log that starts after
//! the snapshot from which the replica recovers (Raft, section 7: "once a server completes writing
//! a snapshot, it may delete all log entries up through the last included index"; TiKV:
//! `compact_raft_log` up to the truncated state that the apply state holds).

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::probe::{Fact, RowFact};

/// The checker for `R11`.
pub(crate) struct PurgeCovered;

impl Property for PurgeCovered {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R11",
            name: "a snapshot covers purged entries",
            topics: &[Topic::OtherRowsDurable],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Durable { node, rows } = fact else { return Ok(()) };
        for row in rows.iter() {
            let (RowFact::Purged { replica, .. } | RowFact::Snapshot { replica, .. }) = row else {
                continue;
            };
            let Some(rows) = disks.durable(*node, *replica) else { continue };
            *compared += 1;
            let purged = rows.purged.index;
            let covered = rows.snapshot.as_ref().map_or(0, |snapshot| snapshot.at.index);
            if purged > covered {
                return Err(format!(
                    "{replica} on {node} has purged its log up to index {purged}, but its durable \
                     snapshot ends at index {covered}"
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{config, durable, first_rows, purged, snapshot, written};
    use super::*;

    #[test]
    fn a_log_may_be_purged_up_to_the_snapshot() {
        let mut checker = CheckerTest::new(PurgeCovered);
        checker.accepts_fact(&durable(1, first_rows((1, 1, 1))));
        let taken = snapshot(1, 6, 9, config(&[&[1, 2, 3]], &[]));
        checker.accepts_fact(&written(1, vec![taken.clone()]));
        checker.accepts_fact(&durable(1, vec![taken]));
        checker.accepts_fact(&durable(1, vec![purged(1, 6, 9)]));
        assert_eq!(checker.compared, 4);
        checker.rejects_fact(
            &durable(1, vec![purged(1, 6, 10)]),
            "its durable snapshot ends at index 9",
        );
    }

    #[test]
    fn a_snapshot_that_is_not_durable_covers_nothing() {
        let mut checker = CheckerTest::new(PurgeCovered);
        checker.accepts_fact(&durable(1, first_rows((1, 1, 1))));
        checker.accepts_fact(&written(1, vec![snapshot(1, 6, 9, config(&[&[1, 2, 3]], &[]))]));
        checker.rejects_fact(
            &durable(1, vec![purged(1, 6, 9)]),
            "its durable snapshot ends at index 5",
        );
    }
}
