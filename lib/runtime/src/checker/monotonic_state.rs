//! R9, durable state never regresses: a replica's reported term, its durable vote, its durable
//! commit index and its durable snapshot never go back, also not across restarts (Raft, figure 2:
//! `currentTerm`, `commitIndex` and `lastApplied` "increase monotonically"; TLA+
//! `MonotonicCurrentTerm`).
//!
//! OpenRaft reports only votes that are flushed, so a reported term holds as long as the replica
//! lives. Until a replica has read its disk it reports term 0, which is ignored. The snapshot and
//! the commit index together determine the durable part of the state machine.

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use crate::event::{Event, EventKind};
use crate::id::{NodeId, ReplicaId};
use crate::probe::{Fact, RowFact, VoteFact};

/// The checker for `R9`.
#[derive(Default)]
pub(crate) struct MonotonicState {
    /// The last term reported by each replica that is not destroyed.
    terms: LiteMap<(NodeId, ReplicaId), u64>,
    /// The durable state of each replica.
    durable: LiteMap<(NodeId, ReplicaId), Durable>,
}

#[derive(Default)]
struct Durable {
    vote: Option<VoteFact>,
    committed: u64,
    snapshot: u64,
}

impl Durable {
    /// Stores a row. Fails if the state regresses.
    fn update(&mut self, row: &RowFact, compared: &mut u64) -> Result<(), String> {
        let (what, before, now) = match *row {
            RowFact::Vote { vote, .. } => {
                let Some(before) = self.vote.replace(vote) else { return Ok(()) };
                *compared += 1;
                if vote.may_follow(&before) {
                    return Ok(());
                }
                return Err(format!(
                    "its vote went from {} in term {} to {} in term {}",
                    before.candidate, before.term, vote.candidate, vote.term
                ));
            }
            RowFact::Committed { at, .. } => {
                ("commit index", std::mem::replace(&mut self.committed, at.index), at.index)
            }
            RowFact::Snapshot { ref snapshot, .. } => {
                let index = snapshot.at.index;
                ("snapshot index", std::mem::replace(&mut self.snapshot, index), index)
            }
            _ => return Ok(()),
        };
        *compared += 1;
        if now >= before { Ok(()) } else { Err(format!("its {what} went from {before} to {now}")) }
    }
}

impl Property for MonotonicState {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R9",
            name: "durable state never regresses",
            topics: &[Topic::OtherEvent, Topic::LogRowsDurable, Topic::OtherRowsDurable],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match event.kind {
            EventKind::RoleChanged { node, shard, replica, term, .. } if term > 0 => {
                let Some(before) = self.terms.insert((node, replica), term) else { return Ok(()) };
                *compared += 1;
                if term >= before {
                    return Ok(());
                }
                Err(format!(
                    "the term of {replica} of {shard} on {node} went from {before} to {term}"
                ))
            }
            EventKind::ReplicaDestroyed { node, replica, .. } => {
                self.terms.remove(&(node, replica));
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::Durable { node, rows } = fact else { return Ok(()) };
        for row in rows.iter() {
            let at = (*node, row.replica());
            if let RowFact::Deleted { .. } = row {
                self.durable.remove(&at);
                continue;
            }
            let result = self.durable.entry(at).or_default().update(row, compared);
            result.map_err(|why| {
                format!("the durable state of {} on {node} regressed: {why}", at.1)
            })?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, crashed, destroyed, role};
    use super::super::test_facts::{config, disk_crashed, durable, first_rows, snapshot, vote};
    use super::*;
    use crate::event::Role;
    use crate::probe::LogPoint;

    #[test]
    fn rejects_a_lower_term_also_after_a_restart() {
        let mut checker = CheckerTest::new(MonotonicState::default());
        checker.accepts(role((1, 1, 1), Role::Follower, 6));
        checker.accepts(role((1, 1, 1), Role::Leader, 6));
        checker.accepts(role((2, 1, 2), Role::Follower, 5));
        checker.accepts(role((1, 1, 1), Role::Follower, 8));
        checker.accepts(crashed(1));
        checker.accepts(role((1, 1, 1), Role::Learner, 0));
        checker.accepts(role((1, 1, 1), Role::Follower, 8));
        assert_eq!(checker.compared, 3);
        checker.accepts(crashed(1));
        checker.rejects(role((1, 1, 1), Role::Follower, 7), "went from 8 to 7");
        checker.accepts(destroyed((2, 1, 2)));
        checker.accepts(role((2, 1, 7), Role::Learner, 0));
    }

    #[test]
    fn rejects_durable_votes_commit_indices_and_snapshots_that_go_back() {
        let replica = ReplicaId(1);
        let committed = |index| RowFact::Committed { replica, at: LogPoint { term: 6, index } };
        let taken = |index| snapshot(1, 6, index, config(&[&[1, 2, 3]], &[]));
        let new_checker = || {
            let mut checker = CheckerTest::new(MonotonicState::default());
            checker.accepts_fact(&durable(1, first_rows((1, 1, 1))));
            checker.accepts_fact(&durable(1, vec![vote(1, 6, 2, false), committed(8), taken(8)]));
            checker.accepts_fact(&disk_crashed(1));
            checker
        };
        let mut right = new_checker();
        right.accepts_fact(&durable(1, vec![vote(1, 6, 3, true), committed(8), taken(9)]));
        assert_eq!(
            right.compared, 8,
            "it may follow the winner after voting for another candidate"
        );
        right.rejects_fact(&durable(1, vec![vote(1, 6, 2, true)]), "to r2 in term 6");
        new_checker().rejects_fact(
            &durable(1, vec![vote(1, 5, 1, false)]),
            "its vote went from r2 in term 6",
        );
        new_checker().rejects_fact(&durable(1, vec![vote(1, 6, 3, false)]), "to r3 in term 6");
        new_checker()
            .rejects_fact(&durable(1, vec![committed(7)]), "its commit index went from 8 to 7");
        new_checker()
            .rejects_fact(&durable(1, vec![taken(7)]), "its snapshot index went from 8 to 7");
        let mut destroyed = new_checker();
        destroyed.accepts_fact(&durable(1, vec![RowFact::Deleted { replica }]));
        destroyed.accepts_fact(&durable(1, first_rows((1, 1, 1))));
    }
}
