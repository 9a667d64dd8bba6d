//! R8, applied in order: a replica applies every index once, in order, and takes snapshots only of
//! what it has applied (`purged ≤ snapshot ≤ applied`; Raft, section 5.3, "lastApplied"; openraft's
//! own `valid_raft_state`).
//!
//! After a crash a replica continues from a snapshot. It may apply entries again, but it never starts at or below its
//! last durable snapshot, nor beyond what it had applied. At each applied entry, the rows on its disk must satisfy the
//! full ordering: `purged ≤ snapshot ≤ applied ≤ committed ≤ last log`.

use std::collections::BTreeMap;

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use crate::event::{Event, EventKind};
use crate::id::{NodeId, ReplicaAddress, ReplicaId};
use crate::probe::Fact;

/// The checker for `R8`.
#[derive(Default)]
pub(crate) struct AppliedInOrder {
    replicas: BTreeMap<(NodeId, ReplicaId), Progress>,
}

/// How far a replica has applied its log. There is one for each replica that is not destroyed.
#[derive(Clone, Copy, Default)]
struct Progress {
    /// Index and term of the last entry applied or installed since the replica started; `None`
    /// before the first.
    applied: Option<(u64, u64)>,
    /// The highest index ever applied, across restarts; 0 before the first.
    highest: u64,
    /// Index of the last durable snapshot; 0 before the first.
    snapshot: u64,
}

impl Progress {
    fn apply(&mut self, index: u64, term: u64) -> Result<(), String> {
        let Self { applied, highest, snapshot } = *self;
        self.applied = Some((index, term));
        self.highest = highest.max(index);
        match applied {
            Some((last, _)) if index != last + 1 => {
                Err(format!("applied index {index} after index {last}, expected {}", last + 1))
            }
            Some((last, _)) if index <= snapshot => {
                Err(format!("has a snapshot at index {snapshot} but had applied only up to {last}"))
            }
            Some((last, before)) if term < before => Err(format!(
                "applied an entry of term {term} at index {index} after one of term {before} at \
                 index {last}"
            )),
            None if index <= snapshot => Err(format!(
                "started to apply at index {index}, not after its snapshot at {snapshot}"
            )),
            None if highest > 0 && index > highest + 1 => Err(format!(
                "started to apply at index {index} but had applied only up to {highest}"
            )),
            _ => Ok(()),
        }
    }

    /// Only the next applied entry shows whether the snapshot was ahead of the applied index: for
    /// an installed snapshot, both events are recorded at once, in either order.
    fn take_snapshot(&mut self, index: u64) {
        self.snapshot = self.snapshot.max(index);
    }

    fn install(&mut self, index: u64, term: u64) -> Result<(), String> {
        let before = self.applied.map_or(self.snapshot, |(applied, _)| applied);
        self.applied = Some((index, term));
        self.highest = self.highest.max(index);
        self.snapshot = self.snapshot.max(index);
        if index < before {
            return Err(format!("installed a snapshot at index {index} after applying {before}"));
        }
        Ok(())
    }
}

impl Property for AppliedInOrder {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R8",
            name: "applied in order",
            topics: &[Topic::EntryApplied, Topic::OtherEvent, Topic::EntryDigest],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        let (shard, replica, done) = match event.kind {
            EventKind::Applied { node, shard, replica, index, term, .. } => {
                (shard, replica, self.replica(node, replica).apply(index, term))
            }
            EventKind::SnapshotTaken { node, replica, index, .. } => {
                self.replica(node, replica).take_snapshot(index);
                return Ok(());
            }
            EventKind::SnapshotInstalled { node, shard, replica, index, term, .. } => {
                (shard, replica, self.replica(node, replica).install(index, term))
            }
            EventKind::NodeCrashed { node, .. } => {
                let here = (node, ReplicaId(0))..=(node, ReplicaId(u64::MAX));
                self.replicas.range_mut(here).for_each(|(_, progress)| progress.applied = None);
                return Ok(());
            }
            EventKind::SteppedDown { node, replica, .. }
            | EventKind::ReplicaWoke { node, replica, .. } => {
                self.replica(node, replica).applied = None;
                return Ok(());
            }
            EventKind::ReplicaDestroyed { node, replica, .. } => {
                self.replicas.remove(&(node, replica));
                return Ok(());
            }
            _ => return Ok(()),
        };
        *compared += 1;
        done.map_err(|why| format!("{replica} of {shard} {why}"))
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Applied { address: ReplicaAddress { node, shard, replica }, at, .. } = *fact
        else {
            return Ok(());
        };
        let Some(rows) = disks.written(node, replica) else { return Ok(()) };
        *compared += 1;
        match disorder(rows, at.index) {
            None => Ok(()),
            Some(why) => Err(format!("{replica} of {shard} on {node} {why}")),
        }
    }
}

/// Finds two log positions in the wrong order when the entry at `applied` is applied.
fn disorder(rows: &Rows, applied: u64) -> Option<String> {
    let snapshot = rows.snapshot.as_ref().map_or(0, |snapshot| snapshot.at.index);
    let places = [
        ("purged", rows.purged.index),
        ("snapshot", snapshot),
        ("applied", applied),
        ("committed", rows.committed.index),
        ("last log", rows.last_index()),
    ];
    let pair = places.windows(2).find(|pair| pair[0].1 > pair[1].1)?;
    let [(lower, lower_at), (upper, upper_at)] = [pair[0], pair[1]];
    Some(format!("has {lower} at index {lower_at}, beyond {upper} at index {upper_at}"))
}

impl AppliedInOrder {
    fn replica(&mut self, node: NodeId, replica: ReplicaId) -> &mut Progress {
        self.replicas.entry((node, replica)).or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{
        CheckerTest, applied, crashed, destroyed, installed, snapshot_taken,
    };
    use super::super::test_facts::{
        config, entry, entry_applied, first_rows, purged, snapshot, written,
    };
    use super::*;
    use crate::probe::{LogPoint, RowFact};

    const AT: (u16, u64, u64) = (1, 1, 1);

    /// A replica that has applied entries 6 to 9, with a snapshot at 7.
    fn new_checker() -> CheckerTest<AppliedInOrder> {
        let mut checker = CheckerTest::new(AppliedInOrder::default());
        (6..=9).for_each(|index| checker.accepts(applied(AT, index, 6, 0)));
        checker.accepts(snapshot_taken(AT, 7));
        checker
    }

    #[test]
    fn accepts_entries_in_order_snapshots_and_restarts() {
        let mut checker = new_checker();
        checker.accepts(applied(AT, 10, 7, 0));
        checker.accepts(snapshot_taken(AT, 30));
        checker.accepts(installed(AT, 30, (1, 200), 0));
        checker.accepts(applied(AT, 31, 7, 0));
        checker.accepts(crashed(1));
        checker.accepts(applied(AT, 31, 7, 0));
        checker.accepts(destroyed(AT));
        checker.accepts(applied((1, 1, 2), 40, 8, 0));
        assert_eq!(checker.compared, 9);
        let mut checker = new_checker();
        checker.accepts(crashed(1));
        checker.accepts(applied(AT, 9, 6, 0));
    }

    #[test]
    fn rejects_gaps_steps_back_and_lower_terms() {
        new_checker().rejects(applied(AT, 11, 6, 0), "applied index 11 after index 9");
        new_checker().rejects(applied(AT, 9, 6, 0), "applied index 9 after index 9");
        new_checker().rejects(applied(AT, 10, 5, 0), "of term 5 at index 10 after one of term 6");
        new_checker()
            .rejects(installed(AT, 8, (1, 200), 0), "a snapshot at index 8 after applying 9");
        let mut ahead = new_checker();
        ahead.accepts(snapshot_taken(AT, 12));
        ahead.rejects(applied(AT, 10, 6, 0), "has a snapshot at index 12");
    }

    fn committed(term: u64, index: u64) -> RowFact {
        RowFact::Committed { replica: ReplicaId(1), at: LogPoint { term, index } }
    }

    #[test]
    fn rejects_log_positions_in_the_wrong_order() {
        let new_checker = |rows: Vec<RowFact>| {
            let mut checker = CheckerTest::new(AppliedInOrder::default());
            checker.accepts_fact(&written(1, first_rows(AT)));
            let log = vec![entry(1, 6, 6), entry(1, 7, 6), committed(6, 6)];
            checker.accepts_fact(&written(1, log));
            checker.accepts_fact(&written(1, rows));
            checker
        };
        let mut right = new_checker(vec![]);
        right.accepts_fact(&entry_applied(AT, 6, 6));
        assert_eq!(right.compared, 1);
        right.rejects_fact(
            &entry_applied(AT, 7, 6),
            "applied at index 7, beyond committed at index 6",
        );
        let taken = |index| snapshot(1, 6, index, config(&[&[1, 2, 3]], &[]));
        let mut ahead = new_checker(vec![taken(7)]);
        ahead.rejects_fact(
            &entry_applied(AT, 6, 6),
            "snapshot at index 7, beyond applied at index 6",
        );
        let mut dropped = new_checker(vec![purged(1, 6, 6)]);
        dropped.rejects_fact(
            &entry_applied(AT, 6, 6),
            "purged at index 6, beyond snapshot at index 5",
        );
        let mut beyond = new_checker(vec![committed(6, 8)]);
        beyond.rejects_fact(
            &entry_applied(AT, 6, 6),
            "committed at index 8, beyond last log at index 7",
        );
    }

    #[test]
    fn rejects_a_start_below_the_snapshot_or_beyond_the_log() {
        for (index, what) in [(7, "not after its snapshot at 7"), (11, "had applied only up to 9")]
        {
            let mut checker = new_checker();
            checker.accepts(crashed(1));
            checker.rejects(applied(AT, index, 6, 0), what);
        }
    }
}
