//! R2, leader append-only: a leader never overwrites or truncates entries of its log (Raft, figure
//! 3, "leader append-only"; TLA+ `LeaderAppendOnly`).
//!
//! Checks the rows written to disk. A replica leads from the row that says it won its term until it
//! writes another vote: to follow another leader, also after a crash, it must write that vote
//! first. Dropping the log up to a snapshot is allowed.

use litemap::LiteMap;

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use crate::id::{NodeId, ReplicaId};
use crate::probe::{Fact, RowFact};

/// The checker for `R2`.
#[derive(Default)]
pub(crate) struct LeaderAppends {
    /// The log of each replica that is not destroyed.
    replicas: LiteMap<(NodeId, ReplicaId), Log>,
}

#[derive(Default)]
struct Log {
    leads: bool,
    /// Index of the last entry written.
    last: u64,
}

impl Log {
    fn of(replica: ReplicaId, rows: &Rows) -> Self {
        let leads = rows.vote.is_some_and(|vote| vote.is_won_by(replica));
        Self { leads, last: rows.last_index() }
    }

    fn write(&mut self, row: &RowFact, compared: &mut u64) -> Result<(), String> {
        let before = self.last;
        match *row {
            RowFact::Vote { replica, vote } => self.leads = vote.is_won_by(replica),
            RowFact::Snapshot { ref snapshot, .. } => self.last = before.max(snapshot.at.index),
            RowFact::Entry { index, .. } => {
                *compared += u64::from(self.leads);
                self.last = before.max(index);
                if self.leads && index <= before {
                    return Err(format!(
                        "overwrote entry {index} as leader, with a log up to index {before}"
                    ));
                }
            }
            RowFact::EntriesDeleted { from, to: u64::MAX, .. } => {
                self.last = before.min(from.saturating_sub(1));
                if self.leads && from <= before {
                    return Err(format!(
                        "truncated its log as leader, from index {from} to {before}"
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

impl Property for LeaderAppends {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R2",
            name: "leader append-only",
            topics: &[Topic::LogRowsWritten, Topic::OtherRowsWritten, Topic::DiskReset],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        match fact {
            Fact::Written { node, rows, .. } => {
                for row in rows.iter() {
                    let at = (*node, row.replica());
                    if let RowFact::Deleted { .. } = row {
                        self.replicas.remove(&at);
                        continue;
                    }
                    let result = self.replicas.entry(at).or_default().write(row, compared);
                    result.map_err(|why| format!("{} on {node} {why}", at.1))?;
                }
            }
            Fact::Crashed { node } | Fact::DiskLost { node } => {
                self.replicas.retain(|(at, _), _| at != node);
                for (replica, rows) in disks.written_on(*node) {
                    self.replicas.insert((*node, *replica), Log::of(*replica, rows));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{disk_crashed, durable, entry, first_rows, vote, written};
    use super::*;

    fn cut(from: u64) -> RowFact {
        RowFact::EntriesDeleted { replica: ReplicaId(1), from, to: u64::MAX }
    }

    /// Replica 1 leads in term 6 and has entries up to 7.
    fn new_checker() -> CheckerTest<LeaderAppends> {
        let mut checker = CheckerTest::new(LeaderAppends::default());
        let leads = vec![vote(1, 6, 1, true), entry(1, 6, 6), entry(1, 7, 6)];
        for rows in [first_rows((1, 1, 1)), leads] {
            checker.accepts_fact(&written(1, rows.clone()));
            checker.accepts_fact(&durable(1, rows));
        }
        checker
    }

    #[test]
    fn a_leader_may_append_and_purge_and_a_follower_may_truncate() {
        let mut checker = new_checker();
        checker.accepts_fact(&written(1, vec![entry(1, 8, 6)]));
        let dropped = RowFact::EntriesDeleted { replica: ReplicaId(1), from: 0, to: 7 };
        checker.accepts_fact(&written(1, vec![dropped]));
        checker.accepts_fact(&written(1, vec![vote(1, 7, 2, true)]));
        checker.accepts_fact(&written(1, vec![cut(8)]));
        checker.accepts_fact(&written(1, vec![entry(1, 8, 7)]));
        assert_eq!(checker.compared, 3);
    }

    #[test]
    fn entries_lost_in_a_crash_may_be_written_again() {
        let mut checker = new_checker();
        checker.accepts_fact(&written(1, vec![entry(1, 8, 6)]));
        checker.accepts_fact(&disk_crashed(1));
        checker.accepts_fact(&written(1, vec![vote(1, 7, 1, false)]));
        checker.accepts_fact(&written(1, vec![vote(1, 7, 1, true), entry(1, 8, 7)]));
    }

    #[test]
    fn rejects_a_leader_that_overwrites_or_truncates() {
        new_checker()
            .rejects_fact(&written(1, vec![entry(1, 7, 6)]), "overwrote entry 7 as leader");
        new_checker().rejects_fact(
            &written(1, vec![cut(7)]),
            "truncated its log as leader, from index 7 to 7",
        );
    }
}
