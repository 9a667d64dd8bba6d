//! S18, learners never lead and their votes never count: the leader of a shard is a voter of its
//! membership, elected by a majority of the voters, of both configurations while they are joint
//! (Raft, section 4.2.1 of Ongaro's thesis; etcd/raft's learners; openraft's `Engine::elect`).
//!
//! `R6` checks that a learner's log does not count for commits, and `S6` checks leases.
//!
//! Some shards start with a leader. Those lead in the initial term, which has no election.
//!
//! **Votes** are collected when they become durable. When a replica writes that it has won, the
//! votes for it are compared with the newest membership in its log.
//!
//! **Leaders** are compared with the applied membership. A membership takes effect when it is appended, so a replica
//! may legitimately lead before any replica has applied the membership that made it a voter. But all entries that a
//! leader had at its election are applied before the first entry of its own term. So the checker waits for that entry,
//! and then knows the membership of the election. A learner that claims to lead but never commits an entry has no
//! effect.
//!
//! A voter whose removal is in its log but not applied there may lead once more, to complete the
//! removal; its own vote does not count then (openraft's `is_voter_in_effective_or_committed`;
//! Raft, section 6: a leader may manage a cluster that does not include itself). So a voter of the
//! previous membership may lead, unless it had applied its removal.

use std::collections::{BTreeMap, BTreeSet};

use litemap::LiteMap;

use super::disks::{Disks, Rows};
use super::{Property, PropertyInfo, Topic};
use shardscope_core::event::{Event, EventKind, Origin, Role};
use shardscope_core::id::{ReplicaId, ShardId};
use shardscope_core::key::Descriptor;
use shardscope_core::probe::{Fact, RowFact, VoteFact};

/// Maximum number of elections remembered for each shard: those that are superseded before they commit
/// anything.
const ELECTIONS_MAX: usize = 64;

/// The checker for `S18`.
#[derive(Default)]
pub(crate) struct LearnersNeverLead {
    shards: LiteMap<ShardId, Shard>,
    grants: LiteMap<ShardId, Grants>,
}

/// The votes in a shard, by term and candidate.
type Grants = BTreeMap<(u64, ReplicaId), BTreeSet<ReplicaId>>;

impl LearnersNeverLead {
    fn grant(&mut self, shard: ShardId, voter: ReplicaId, vote: &VoteFact) {
        let grants = self.grants.entry(shard).or_default();
        grants.entry((vote.term, vote.candidate)).or_default().insert(voter);
        if grants.len() > ELECTIONS_MAX {
            grants.pop_first();
        }
    }

    /// Checks that a quorum of voters elected `replica` in `term`.
    fn check_election(&self, replica: ReplicaId, term: u64, rows: &Rows) -> Result<(), String> {
        let shard = rows.shard.unwrap_or_default();
        let Some(config) = rows.effective_config() else {
            return Err(format!("{replica} became leader of {shard} without a membership"));
        };
        let votes = self.grants.get(&shard).and_then(|grants| grants.get(&(term, replica)));
        let voted = |id| id == replica || votes.is_some_and(|votes| votes.contains(&id));
        if config.has_quorum(|id, _| voted(id)) {
            return Ok(());
        }
        Err(format!(
            "{replica} became leader of {shard} in term {term} with votes of [{}], which are no \
             quorum of the voters {}",
            super::names(votes.into_iter().flatten()),
            super::voter_names(config)
        ))
    }
}

#[derive(Default)]
struct Shard {
    /// The voters of the newest applied membership.
    voters: BTreeSet<ReplicaId>,
    /// The voters of the membership before it.
    voters_before: BTreeSet<ReplicaId>,
    /// The index of the newest applied membership; 0 for the initial one.
    index: u64,
    /// The term of the newest entry applied.
    term: u64,
    /// The replicas that have applied their own removal since they last started.
    removed: BTreeSet<ReplicaId>,
    /// The leaders of terms after `term`, and whether each had applied its removal.
    elected: BTreeMap<u64, (ReplicaId, bool)>,
}

impl Shard {
    fn set_membership(&mut self, index: u64, descriptor: &Descriptor) {
        self.index = index;
        let voters = descriptor.members.iter().filter(|m| m.voter).map(|m| m.replica);
        self.voters_before = std::mem::replace(&mut self.voters, voters.collect());
    }

    /// The first entry of `term` is applied. Returns the leader of that term, if it is known.
    fn advance_to(&mut self, term: u64) -> Option<(ReplicaId, bool)> {
        self.term = term;
        let later = self.elected.split_off(&(term + 1));
        let mut now = std::mem::replace(&mut self.elected, later);
        now.remove(&term)
    }
}

impl Property for LearnersNeverLead {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "S18",
            name: "learners never lead",
            topics: &[
                Topic::EntryApplied,
                Topic::OtherEvent,
                Topic::OtherRowsWritten,
                Topic::OtherRowsDurable,
            ],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        match &event.kind {
            EventKind::ReplicaStarted { shard, replica, origin: Origin::Bootstrap, .. } => {
                self.shards.entry(*shard).or_default().voters.insert(*replica);
            }
            EventKind::ReplicaStarted { shard, replica, .. } => {
                self.shards.entry(*shard).or_default().removed.remove(replica);
            }
            EventKind::SplitApplied { child, .. } => {
                self.shards.entry(child.shard).or_insert_with(|| {
                    let mut shard = Shard::default();
                    shard.set_membership(0, child);
                    shard
                });
            }
            EventKind::MembershipApplied { descriptor, index, replica, .. } => {
                let shard = self.shards.entry(descriptor.shard).or_default();
                if descriptor.members.iter().any(|m| m.voter && m.replica == *replica) {
                    shard.removed.remove(replica);
                } else {
                    shard.removed.insert(*replica);
                }
                if *index > shard.index {
                    shard.set_membership(*index, descriptor);
                }
            }
            EventKind::RoleChanged { shard, replica, role: Role::Leader, term, .. } => {
                let shard = self.shards.entry(*shard).or_default();
                if *term > shard.term {
                    let removed = shard.removed.contains(replica);
                    shard.elected.insert(*term, (*replica, removed));
                }
                if shard.elected.len() > ELECTIONS_MAX {
                    shard.elected.pop_first();
                }
            }
            EventKind::Applied { shard, term, .. } => {
                let Some(known) = self.shards.get_mut(shard).filter(|known| *term > known.term)
                else {
                    return Ok(());
                };
                let Some((leader, removed)) = known.advance_to(*term) else { return Ok(()) };
                *compared += 1;
                let completes_removal = !removed && known.voters_before.contains(&leader);
                if !completes_removal && !known.voters.contains(&leader) {
                    return Err(format!(
                        "{leader} led {shard} in term {term}, but the voters are {}",
                        super::names(&known.voters)
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, disks: &Disks, compared: &mut u64) -> Result<(), String> {
        let (Fact::Written { node, rows, .. } | Fact::Durable { node, rows }) = fact else {
            return Ok(());
        };
        // The first rows of a shard that starts asleep name its leader.
        let is_new = |replica| {
            rows.iter()
                .any(|row| matches!(row, RowFact::Snapshot { .. }) && row.replica() == replica)
        };
        for row in rows.iter() {
            let RowFact::Vote { replica, vote } = *row else { continue };
            let Some(known) = disks.written(*node, replica) else { continue };
            match fact {
                Fact::Durable { .. } if !vote.won => {
                    if let Some(shard) = known.shard {
                        self.grant(shard, replica, &vote);
                    }
                }
                Fact::Written { .. } if vote.is_won_by(replica) && !is_new(replica) => {
                    *compared += 1;
                    self.check_election(replica, vote.term, known)?;
                }
                _ => {}
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, applied, membership, role, split, started};
    use super::super::test_facts::{config, config_entry, durable, first_rows, vote, written};
    use super::*;

    /// shard_a has the initial voters 1, 2 and 3. Replica 1 leads in term 6.
    fn new_checker() -> CheckerTest<LearnersNeverLead> {
        let mut checker = CheckerTest::new(LearnersNeverLead::default());
        for replica in 1..=3 {
            checker.accepts(started((1, 1, replica), Origin::Bootstrap, Some((1, 200))));
        }
        checker.accepts(role((1, 1, 1), Role::Leader, 6));
        checker.accepts(applied((1, 1, 1), 6, 6, 0));
        checker.accepts(membership(7, 2, &[1, 2, 3], &[4], false));
        checker
    }

    #[test]
    fn a_replica_may_lead_before_its_promotion_is_applied_anywhere() {
        let mut checker = new_checker();
        checker.accepts(role((4, 1, 4), Role::Leader, 8));
        checker.accepts(membership(8, 3, &[1, 2, 3, 4], &[], true));
        checker.accepts(applied((4, 1, 4), 8, 6, 0));
        checker.accepts(applied((4, 1, 4), 9, 8, 0));
        checker.accepts(split(1));
        checker.accepts(role((2, 2, 5), Role::Leader, 6));
        checker.accepts(applied((2, 2, 5), 6, 6, 0));
        assert_eq!(checker.compared, 3);
    }

    /// Given a membership that removes two voters, when one of them becomes leader because it does
    /// not know that the membership is committed, then that is allowed until the next membership.
    #[test]
    fn a_removed_voter_may_lead_only_to_complete_its_removal() {
        let mut checker = new_checker();
        checker.accepts(role((3, 1, 3), Role::Leader, 7));
        checker.accepts(membership(8, 3, &[1, 2], &[], false));
        checker.accepts(applied((3, 1, 3), 8, 6, 0));
        checker.accepts(applied((3, 1, 3), 9, 7, 0));
        checker.accepts(role((3, 1, 3), Role::Leader, 8));
        checker.accepts(membership(10, 4, &[1], &[], false));
        checker.rejects(applied((3, 1, 3), 11, 8, 0), "r3 led shard_a in term 8");
    }

    #[test]
    fn rejects_learners_and_non_members_as_leaders() {
        for replica in [4, 9] {
            let mut checker = new_checker();
            checker.accepts(role((4, 1, replica), Role::Leader, 7));
            checker.accepts(role((1, 1, 1), Role::Follower, 7));
            checker.rejects(applied((4, 1, replica), 8, 7, 0), "in term 7, but the voters are");
        }
    }

    /// Replicas 1, 2 and 3 of shard_a are voters, and 4 and 5 are learners. The replicas in
    /// `voters` have a durable vote for 1 in term 6.
    fn election(voters: &[u16]) -> CheckerTest<LearnersNeverLead> {
        let mut checker = CheckerTest::new(LearnersNeverLead::default());
        let added = config(&[&[1, 2, 3]], &[4, 5]);
        for n in 1..=5 {
            let replica = u64::from(n);
            checker.accepts_fact(&written(n, first_rows((n, 1, replica))));
            checker.accepts_fact(&written(n, vec![config_entry(replica, 6, 5, added.clone())]));
        }
        for n in voters {
            checker.accepts_fact(&durable(*n, vec![vote(u64::from(*n), 6, 1, false)]));
        }
        checker
    }

    #[test]
    fn accepts_a_leader_elected_by_voters() {
        let mut checker = election(&[1, 3]);
        checker.accepts_fact(&written(1, vec![vote(1, 6, 1, true)]));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn rejects_a_leader_elected_by_learners() {
        let mut checker = election(&[1, 4, 5]);
        checker.rejects_fact(&written(1, vec![vote(1, 6, 1, true)]), "no quorum of");
        let mut unflushed = election(&[1]);
        unflushed.accepts_fact(&written(2, vec![vote(2, 6, 1, false)]));
        unflushed.rejects_fact(&written(1, vec![vote(1, 6, 1, true)]), "no quorum of");
    }

    #[test]
    fn rejects_a_removed_voter_as_leader() {
        let mut checker = new_checker();
        checker.accepts(membership(8, 3, &[1, 2, 3, 4], &[], true));
        checker.accepts(membership(9, 4, &[2, 3, 4], &[], false));
        checker.accepts(role((1, 1, 1), Role::Leader, 7));
        checker.rejects(applied((2, 1, 2), 10, 7, 0), "r1 led shard_a in term 7");
    }
}
