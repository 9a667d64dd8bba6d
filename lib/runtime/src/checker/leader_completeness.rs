//! R4, leader completeness: a new leader has every entry that was committed before its election, in
//! its log or in its snapshot (Raft, figure 3 and section 5.4.3; TLA+ `LeaderCompleteness`).
//!
//! Checked when a replica writes that it has won. An entry is required only of leaders whose term
//! is higher than every term that any replica of the shard had written when the entry was first
//! applied. Those leaders were certainly elected after the commit, even if their victory is
//! recorded late.

use std::collections::BTreeMap;

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::id::ShardId;
use crate::probe::{Fact, LogPoint, RowFact};

/// How many terms are remembered for each shard: those of candidates whose victory may still be
/// recorded.
const TERMS_MAX: usize = 64;

/// The checker for `R4`.
#[derive(Default)]
pub(crate) struct LeaderCompleteness {
    shards: LiteMap<ShardId, Shard>,
}

#[derive(Default)]
struct Shard {
    /// The highest term that any replica has written.
    term: u64,
    /// For each highest term, the last entry that was applied during it.
    committed: BTreeMap<u64, LogPoint>,
    /// The highest index that any replica has applied.
    last: u64,
}

impl Shard {
    fn commit(&mut self, at: LogPoint) {
        if at.index > self.last {
            self.last = at.index;
            self.committed.insert(self.term, at);
        }
        if self.committed.len() > TERMS_MAX {
            self.committed.pop_first();
        }
    }
}

impl Property for LeaderCompleteness {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R4",
            name: "leader completeness",
            topics: &[Topic::OtherRowsWritten, Topic::EntryDigest],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        match fact {
            Fact::Applied { address, at, .. } => {
                self.shards.entry(address.shard).or_default().commit(*at);
            }
            Fact::Written { node, rows, .. } => {
                for row in rows.iter() {
                    let RowFact::Vote { replica, vote } = *row else { continue };
                    let Some(rows) = disks.written(*node, replica) else { continue };
                    let Some(shard) = rows.shard else { continue };
                    let known = self.shards.entry(shard).or_default();
                    known.term = known.term.max(vote.term);
                    if !vote.is_won_by(replica) {
                        continue;
                    }
                    let before = known.committed.range(..vote.term).next_back();
                    let Some((_, at)) = before else { continue };
                    *compared += 1;
                    if !rows.has_entry(*at) {
                        return Err(format!(
                            "{replica} on {node} became leader of {shard} in term {} without entry \
                             {} of term {}, which was committed before",
                            vote.term, at.index, at.term
                        ));
                    }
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
    use super::super::test_facts::{entry, entry_applied, first_rows, vote, written};
    use super::*;

    /// Replica 1 leads shard_a in term 6. Replicas 1 and 2 have the committed entry 7, and 3 has
    /// only 6.
    fn new_checker() -> CheckerTest<LeaderCompleteness> {
        let mut checker = CheckerTest::new(LeaderCompleteness::default());
        for n in 1..=3 {
            let replica = u64::from(n);
            checker.accepts_fact(&written(n, first_rows((n, 1, replica))));
            checker
                .accepts_fact(&written(n, vec![vote(replica, 6, 1, true), entry(replica, 6, 6)]));
        }
        for n in 1..=2 {
            checker.accepts_fact(&written(n, vec![entry(u64::from(n), 7, 6)]));
        }
        checker.accepts_fact(&entry_applied((1, 1, 1), 6, 6));
        checker.accepts_fact(&entry_applied((1, 1, 1), 7, 6));
        checker
    }

    #[test]
    fn accepts_a_leader_with_all_committed_entries() {
        let mut checker = new_checker();
        checker.accepts_fact(&written(2, vec![vote(2, 7, 2, false)]));
        checker.accepts_fact(&written(2, vec![vote(2, 7, 2, true)]));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_a_leader_without_a_committed_entry() {
        new_checker().rejects_fact(&written(3, vec![vote(3, 7, 3, true)]), "without entry 7");
    }

    /// Given a candidate that won term 7 before the leader of term 8 committed entry 8, when its
    /// victory is recorded only later, then it does not need that entry.
    #[test]
    fn a_leader_recorded_late_does_not_need_later_entries() {
        let mut checker = new_checker();
        checker.accepts_fact(&written(2, vec![vote(2, 8, 2, true), entry(2, 8, 8)]));
        checker.accepts_fact(&entry_applied((2, 1, 2), 8, 8));
        checker.accepts_fact(&written(1, vec![vote(1, 7, 1, true)]));
        assert_eq!(checker.compared, 2);
    }
}
