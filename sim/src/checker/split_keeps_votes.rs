//! S15, a split preserves the child's votes: a message may create the child's replica before its
//! node applies the split, and that replica may have voted. It keeps that vote when the split gives
//! it its range (TiKV: `write_peer_state` and `check_new_peer_state` keep the raft local state of
//! an uninitialized peer).

use litemap::LiteMap;

use super::disks::Disks;
use super::{Property, PropertyInfo, Topic};
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::probe::{Fact, RowFact, VoteFact, created_replicas};

/// The checker for `S15`.
#[derive(Default)]
pub(crate) struct SplitKeepsVotes {
    /// The last vote of each replica that is not destroyed.
    votes: LiteMap<(NodeId, ReplicaId), VoteFact>,
}

impl SplitKeepsVotes {
    fn on_written(
        &mut self,
        node: NodeId,
        rows: &[RowFact],
        compared: &mut u64,
    ) -> Result<(), String> {
        let mut result = Ok(());
        for row in rows {
            match *row {
                RowFact::Vote { replica, vote } => {
                    let before = self.votes.insert((node, replica), vote);
                    let Some(before) = before else { continue };
                    let created =
                        created_replicas(rows).into_iter().find(|(created, _)| *created == replica);
                    let Some((_, shard)) = created else { continue };
                    *compared += 1;
                    if !vote.may_follow(&before) {
                        result = Err(format!(
                            "the split on {node} replaced a vote of {replica} of {shard}: for {} \
                             in term {} before, for {} in term {} now",
                            before.candidate, before.term, vote.candidate, vote.term
                        ));
                    }
                }
                RowFact::Deleted { replica } => _ = self.votes.remove(&(node, replica)),
                _ => {}
            }
        }
        result
    }
}

impl Property for SplitKeepsVotes {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S15",
            name: "a split preserves votes",
            topics: &[Topic::OtherRowsWritten, Topic::DiskReset],
        }
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        match fact {
            Fact::Written { node, rows, .. } => self.on_written(*node, rows, compared),
            Fact::Crashed { node } | Fact::DiskLost { node } => {
                self.votes.retain(|(at, _), _| at != node);
                let votes = disks
                    .written_on(*node)
                    .filter_map(|(replica, rows)| Some(((*node, *replica), rows.vote?)));
                for (replica, vote) in votes {
                    self.votes.insert(replica, vote);
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::CheckerTest;
    use super::super::test_facts::{disk_crashed, first_rows, record, vote, written};
    use super::*;

    /// A message has created r4 of shard_b on `n1`, which has voted for r5 in term 6.
    fn new_checker() -> CheckerTest<SplitKeepsVotes> {
        let mut checker = CheckerTest::new(SplitKeepsVotes::default());
        checker.accepts_fact(&written(1, vec![record((1, 2, 4), false)]));
        checker.accepts_fact(&written(1, vec![vote(4, 6, 5, false)]));
        checker
    }

    /// The first rows that the split writes for r4, with this vote.
    fn split_writes(vote: RowFact) -> Fact {
        let mut rows = first_rows((1, 2, 4));
        rows[1] = vote;
        written(1, rows)
    }

    #[test]
    fn accepts_a_preserved_vote_and_one_lost_in_a_crash() {
        let mut kept = new_checker();
        kept.accepts_fact(&split_writes(vote(4, 6, 5, false)));
        assert_eq!(kept.compared, 1);
        let mut lost = new_checker();
        lost.accepts_fact(&disk_crashed(1));
        lost.accepts_fact(&split_writes(vote(4, 5, 4, false)));
        assert_eq!(lost.compared, 0);
    }

    #[test]
    fn rejects_lower_and_different_votes() {
        new_checker().rejects_fact(&split_writes(vote(4, 5, 4, false)), "for r5 in term 6 before");
        new_checker().rejects_fact(&split_writes(vote(4, 6, 4, false)), "for r4 in term 6 now");
    }
}
