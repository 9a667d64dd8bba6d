//! R10, durable before reply: when a replica's response leaves its node, the vote or the entries
//! that it acknowledges are durable there (Raft, figure 2, "updated on stable storage before
//! responding to RPCs"; Ongaro's thesis, section 3.8).
//!
//! A later vote still honours an acknowledged one if its term is newer, or if it follows the winner of the same term:
//! the replica votes for no other candidate in that term. An entry that was durable but has been replaced by a later
//! leader also counts: the leader that sent it has been deposed, and the replica had the entry during that leader's
//! term.

use std::collections::BTreeSet;

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use crate::id::{ReplicaAddress, ReplicaId};
use crate::probe::{Fact, LogPoint, Promise, RowFact};

/// The checker for `R10`.
#[derive(Default)]
pub(crate) struct DurableBeforeReply {
    /// Replica, index and term of durable entries that a later leader replaced.
    replaced: BTreeSet<(ReplicaId, u64, u64)>,
}

impl DurableBeforeReply {
    /// Remembers durable entries that are truncated, and truncated entries that become durable only
    /// later.
    fn remember_replaced(&mut self, fact: &Fact, disks: &Disks) {
        match fact {
            Fact::Written { node, rows, .. } => {
                for row in rows.iter() {
                    if let RowFact::EntriesDeleted { replica, from, to: u64::MAX } = row
                        && let Some(durable) = disks.durable(*node, *replica)
                    {
                        let truncated = durable.log.iter().filter(|(index, _)| *index >= from);
                        self.replaced
                            .extend(truncated.map(|(index, entry)| (*replica, *index, entry.term)));
                    }
                }
            }
            Fact::Durable { node, rows } => {
                for row in rows.iter() {
                    if let RowFact::Entry { replica, index, entry } = row
                        && let Some(written) = disks.written(*node, *replica)
                        && !written.has_entry(LogPoint { term: entry.term, index: *index })
                    {
                        self.replaced.insert((*replica, *index, entry.term));
                    }
                }
            }
            _ => {}
        }
    }
}

/// Whether the durable `rows` honour the promise.
fn is_durable(rows: &Rows, promise: &Promise) -> bool {
    match *promise {
        Promise::Vote { term, candidate } => rows.vote.is_some_and(|vote| {
            vote.term > term || (vote.term == term && (vote.candidate == candidate || vote.won))
        }),
        Promise::Log(at) => rows.has_entry(at),
    }
}

impl Property for DurableBeforeReply {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R10",
            name: "durable before reply",
            topics: &[
                Topic::OtherRowsWritten,
                Topic::LogRowsDurable,
                Topic::OtherRowsDurable,
                Topic::ReplySent,
            ],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        self.remember_replaced(fact, disks);
        let Fact::ReplySent { address: ReplicaAddress { node, shard, replica }, promise } = fact
        else {
            return Ok(());
        };
        *compared += 1;
        let was_durable = matches!(promise, Promise::Log(at)
            if self.replaced.contains(&(*replica, at.index, at.term)));
        let durable = disks.durable(*node, *replica);
        if was_durable || durable.is_some_and(|rows| is_durable(rows, promise)) {
            return Ok(());
        }
        let what = match promise {
            Promise::Vote { term, candidate } => {
                format!("its vote for {candidate} in term {term}")
            }
            Promise::Log(LogPoint { term, index }) => {
                format!("entry {index} of term {term}")
            }
        };
        Err(format!("{replica} of {shard} on {node} acknowledged {what} before it was durable"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{
        disk_crashed, durable, entry, first_rows, promised, vote, written,
    };
    use super::*;

    const AT: (u16, u64, u64) = (1, 1, 1);

    fn log(term: u64, index: u64) -> Fact {
        promised(AT, Promise::Log(LogPoint { term, index }))
    }

    fn votes(term: u64, candidate: u64) -> Fact {
        promised(AT, Promise::Vote { term, candidate: crate::id::ReplicaId(candidate) })
    }

    /// Replica 1 of shard_a has voted for 2 in term 6, and has entry 6.
    fn new_checker() -> CheckerTest<DurableBeforeReply> {
        let mut checker = CheckerTest::new(DurableBeforeReply::default());
        for rows in [first_rows(AT), vec![vote(1, 6, 2, false), entry(1, 6, 6)]] {
            checker.accepts_fact(&written(1, rows.clone()));
            checker.accepts_fact(&durable(1, rows));
        }
        checker
    }

    #[test]
    fn accepts_durable_votes_and_entries() {
        let mut checker = new_checker();
        checker.accepts_fact(&log(6, 6));
        checker.accepts_fact(&log(5, 5));
        checker.accepts_fact(&votes(6, 2));
        let won = vec![vote(1, 6, 3, true)];
        checker.accepts_fact(&written(1, won.clone()));
        checker.accepts_fact(&durable(1, won));
        checker.accepts_fact(&votes(6, 2));
        let later = vec![vote(1, 7, 3, false)];
        checker.accepts_fact(&written(1, later.clone()));
        checker.accepts_fact(&durable(1, later));
        checker.accepts_fact(&votes(6, 2));
        assert_eq!(checker.compared, 5);
    }

    #[test]
    fn accepts_durable_entries_that_a_later_leader_replaced() {
        let mut checker = new_checker();
        let cut = RowFact::EntriesDeleted { replica: ReplicaId(1), from: 6, to: u64::MAX };
        checker.accepts_fact(&written(1, vec![entry(1, 7, 6)]));
        checker.accepts_fact(&written(1, vec![cut.clone(), entry(1, 6, 8)]));
        checker.accepts_fact(&durable(1, vec![entry(1, 7, 6)]));
        checker.accepts_fact(&log(6, 6));
        checker.accepts_fact(&log(6, 7));
        checker.accepts_fact(&durable(1, vec![cut, entry(1, 6, 8)]));
        checker.accepts_fact(&log(6, 6));
        checker.rejects_fact(&log(6, 8), "acknowledged entry 8 of term 6");
    }

    #[test]
    fn rejects_votes_and_entries_that_a_crash_would_lose() {
        let mut checker = new_checker();
        checker.accepts_fact(&written(1, vec![vote(1, 7, 3, false), entry(1, 7, 6)]));
        checker.rejects_fact(&log(6, 7), "acknowledged entry 7 of term 6 before it was durable");
        checker.rejects_fact(&votes(7, 3), "its vote for r3 in term 7");
        checker.rejects_fact(&votes(6, 3), "its vote for r3 in term 6");
        checker.accepts_fact(&disk_crashed(1));
        checker.accepts_fact(&votes(6, 2));
    }
}
