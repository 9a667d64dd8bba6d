//! S21, destruction leaves only a tombstone: a destroyed replica keeps no other row on disk, then
//! or later; and at the end of the step that destroyed it, it has no task and no timer, and its
//! node no longer holds it (TiKV: `destroy_peer` in `components/raftstore/src/store/fsm/peer.rs`,
//! and `PeerStorage::clear_meta`).

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use shardscope_core::id::{NodeId, ReplicaAddress};
use shardscope_core::probe::{Fact, RowFact};

/// The checker for `S21`.
pub(crate) struct DestroyedLeavesTombstone;

/// What a destroyed replica still has on disk besides its tombstone.
fn leftover(rows: &Rows) -> Option<&'static str> {
    if !rows.destroyed {
        return None;
    }
    let tombstone = Rows { shard: rows.shard, destroyed: true, ..Rows::default() };
    match rows {
        rows if *rows == tombstone => None,
        Rows { snapshot: Some(_), .. } => Some("snapshot rows"),
        Rows { vote: Some(_), .. } => Some("vote rows"),
        rows if !rows.log.is_empty() => Some("log entries"),
        _ => Some("log ids"),
    }
}

/// Whether the node's disk has the replica's tombstone, or a newer replica of the shard.
fn has_tombstone(address: &ReplicaAddress, disks: &Disks) -> bool {
    disks.written_on(address.node).any(|(replica, rows)| {
        rows.shard == Some(address.shard)
            && (*replica > address.replica || (*replica == address.replica && rows.destroyed))
    })
}

impl Property for DestroyedLeavesTombstone {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S21",
            name: "destruction leaves only a tombstone",
            topics: &[Topic::LogRowsWritten, Topic::OtherRowsWritten, Topic::ReplicaRemains],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        match fact {
            Fact::Written { node, rows, .. } => written(*node, rows, disks),
            Fact::ReplicaRemains { address, tasks, timers, held } => {
                *compared += 1;
                let ReplicaAddress { node, replica, .. } = address;
                if !has_tombstone(address, disks) {
                    return Err(format!("{replica} on {node} was destroyed without a tombstone"));
                }
                if (*tasks, *timers, *held) == (0, 0, false) {
                    return Ok(());
                }
                let held = if *held { " and is still held by its node" } else { "" };
                Err(format!(
                    "{replica} on {node} is destroyed, but has {tasks} tasks and {timers} \
                     timers{held}"
                ))
            }
            _ => Ok(()),
        }
    }
}

fn written(node: NodeId, batch: &[RowFact], disks: &Disks) -> Result<(), String> {
    for row in batch {
        let replica = row.replica();
        if let Some(leftover) = disks.written(node, replica).and_then(leftover) {
            return Err(format!(
                "{replica} on {node} is destroyed, but {leftover} of it remain on disk"
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, address};
    use super::super::test_facts::{entry, first_rows, record, vote, written};
    use super::*;
    use shardscope_core::id::ReplicaId;

    fn gone() -> Vec<RowFact> {
        vec![RowFact::Deleted { replica: ReplicaId(4) }, record((1, 2, 4), true)]
    }

    fn remains(tasks: usize, timers: usize, held: bool) -> Fact {
        Fact::ReplicaRemains { address: address((1, 2, 4)), tasks, timers, held }
    }

    /// r4 of shard_b on `n1` was destroyed.
    fn new_checker() -> CheckerTest<DestroyedLeavesTombstone> {
        let mut checker = CheckerTest::new(DestroyedLeavesTombstone);
        checker.accepts_fact(&written(1, first_rows((1, 2, 4))));
        checker.accepts_fact(&written(1, gone()));
        checker
    }

    #[test]
    fn accepts_a_tombstone_and_newer_replicas() {
        let mut checker = new_checker();
        checker.accepts_fact(&remains(0, 0, false));
        checker.accepts_fact(&written(1, gone()));
        checker.accepts_fact(&written(1, first_rows((1, 2, 9))));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_rows_that_remain_or_are_written_later() {
        let mut checker = CheckerTest::new(DestroyedLeavesTombstone);
        checker.accepts_fact(&written(1, first_rows((1, 2, 4))));
        checker
            .rejects_fact(&written(1, vec![record((1, 2, 4), true)]), "snapshot rows of it remain");
        let late = |row| vec![row];
        new_checker().rejects_fact(&written(1, late(entry(4, 6, 6))), "log entries of it remain");
        new_checker()
            .rejects_fact(&written(1, late(vote(4, 6, 4, false))), "vote rows of it remain");
    }

    #[test]
    fn rejects_destruction_without_a_tombstone() {
        let mut checker = CheckerTest::new(DestroyedLeavesTombstone);
        checker.accepts_fact(&written(1, first_rows((1, 2, 4))));
        checker.accepts_fact(&written(1, vec![RowFact::Deleted { replica: ReplicaId(4) }]));
        checker.rejects_fact(&remains(0, 0, false), "without a tombstone");
        checker.accepts_fact(&written(1, vec![record((1, 2, 9), false)]));
        checker.accepts_fact(&remains(0, 0, false));
    }

    #[test]
    fn rejects_remaining_tasks_timers_and_replicas() {
        new_checker().rejects_fact(&remains(1, 0, false), "has 1 tasks");
        new_checker().rejects_fact(&remains(0, 2, false), "and 2 timers");
        new_checker().rejects_fact(&remains(0, 0, true), "still held by its node");
    }
}
