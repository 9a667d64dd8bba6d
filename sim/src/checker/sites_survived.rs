//! S29, placement keeps shards spread over the sites: unless an operator moves or merges them, keys never come to survive
//! the loss of fewer sites (PD: `location-labels`; CockroachDB: the diversity score of its allocator).
//!
//! The repair of a failed replica may lower the number, but only if no free node would have been better. Layouts count
//! only while placement has no work for the shard, because a move passes through an even number of voters. They also
//! need a healthy quorum, because a minority may know only an old layout.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use super::disks::Disks;
use super::liveness::has_healthy_quorum;
use super::{Property, PropertyInfo, Topic, names};
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::probe::{ClusterState, Fact, Goal, ShardFact};
use shardscope_core::runtime::Time;

/// For how long after a fault placement may still believe that a node has failed.
const FAULT_REMEMBERED: Duration = Duration::from_secs(5);

/// The checker for `S29`.
pub(crate) struct SitesSurvived {
    sites: Vec<Vec<NodeId>>,
    /// Each shard when it was last at rest, as a state and its position in it.
    rested: Vec<(Rc<ClusterState>, usize)>,
    /// The operator's moves and merges that have no result yet, by their numbers.
    commands: Vec<(usize, ShardId)>,
    /// When some node was last sick.
    fault_at: Option<Time>,
}

fn voters(shard: &ShardFact) -> Vec<NodeId> {
    shard.members.iter().filter(|it| it.voter).map(|it| it.node).collect()
}

impl SitesSurvived {
    pub(crate) fn new(options: &Options) -> Self {
        Self {
            sites: options.nodes_by_site(),
            rested: Vec::new(),
            commands: Vec::new(),
            fault_at: None,
        }
    }

    /// The number of sites that have fewer than half of the voters.
    fn survived(&self, voters: &[NodeId]) -> usize {
        let held = |site: &Vec<NodeId>| site.iter().filter(|node| voters.contains(node)).count();
        self.sites.iter().filter(|site| 2 * held(site) < voters.len()).count()
    }

    /// Whether one of the `free` nodes would be better than a voter that is new.
    fn has_better(&self, old: &[NodeId], new: &[NodeId], free: &BTreeSet<NodeId>) -> bool {
        let mut free = free.iter().filter(|node| !new.contains(node) && !old.contains(node));
        free.any(|better| {
            (0..new.len()).filter(|at| !old.contains(&new[*at])).any(|at| {
                let mut other = new.to_vec();
                other[at] = *better;
                self.survived(&other) > self.survived(new)
            })
        })
    }

    fn note_rest(&mut self, state: &Rc<ClusterState>, at: usize) {
        let (shard, count) = (&state.shards[at], self.rested.len());
        self.rested.retain(|(then, at)| !then.shards[*at].range.overlaps(&shard.range));
        // After a loss of its data, placement resumes a move only when it hears from the leader.
        if self.rested.len() < count || shard.misplaced.is_empty() {
            self.rested.push((Rc::clone(state), at));
        }
    }

    fn check(
        &self,
        shard: &ShardFact,
        now: &ClusterState,
        compared: &mut u64,
    ) -> Result<(), String> {
        let new = voters(shard);
        for (then, at) in &self.rested {
            let before = &then.shards[*at];
            if !before.range.overlaps(&shard.range) || before.members == shard.members {
                continue;
            }
            let old = voters(before);
            *compared += 1;
            let (was, is) = (self.survived(&old), self.survived(&new));
            let may_be_repair = self.fault_at.is_some_and(|at| at + FAULT_REMEMBERED >= then.at);
            let mut free = now.trusted.clone();
            free.retain(|node| then.trusted.contains(node) && !shard.is_on(*node));
            if is < was && (!may_be_repair || self.has_better(&old, &new, &free)) {
                return Err(format!(
                    "placement has moved keys of {} from {} to {}, so they depend on one more site",
                    shard.shard,
                    names(old),
                    names(new)
                ));
            }
        }
        Ok(())
    }
}

impl Property for SitesSurvived {
    fn info(&self) -> PropertyInfo {
        // With a single site, all layouts are equally good.
        let topics: &[Topic] =
            if self.sites.len() > 1 { &[Topic::ClusterState, Topic::OtherEvent] } else { &[] };
        PropertyInfo { id: "S29", name: "shards stay spread over the sites", topics }
    }

    fn check_event(&mut self, event: &Event, _: &mut u64) -> Result<(), String> {
        // Placement may have forgotten a change halfway, or may repeat an operator's old move that it finds on the nodes.
        if let EventKind::PlacementDiskReplaced { .. } | EventKind::PlacementRebuilt {} = event.kind
        {
            self.rested.clear();
        }
        Ok(())
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let mut result = Ok(());
        match fact {
            Fact::CommandGiven { number, goal } => match **goal {
                Goal::Layout(shard, _) => self.commands.push((*number, shard)),
                Goal::Merge(shards) => self.commands.extend(shards.map(|shard| (*number, shard))),
                _ => {}
            },
            Fact::CommandEnded { number, .. } => self.commands.retain(|it| it.0 != *number),
            Fact::ClusterState(state) => {
                if !state.sick.is_empty() {
                    self.fault_at = Some(state.at);
                }
                for (at, shard) in state.shards.iter().enumerate() {
                    if shard.target.is_none()
                        && state.has_placement
                        && has_healthy_quorum(shard, state)
                    {
                        result = result.and(self.check(shard, state, compared));
                        self.note_rest(state, at);
                    }
                }
            }
            _ => {}
        }
        let commands = &self.commands;
        // A command for a shard that did not exist then may concern any keys.
        self.rested.retain(|(then, at)| {
            let position = |shard| then.shards.iter().position(|it| it.shard == shard);
            commands.iter().all(|it| position(it.1).is_some_and(|named| named != *at))
        });
        result
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state};
    use super::*;

    /// The first voters are in three sites. n4 is in that of n1, and n5 in that of n3.
    fn after_a_start_with(sick: &[u16]) -> CheckerTest<SitesSurvived> {
        let options = Options { sites: vec![1, 2, 3, 1, 3], ..Options::default() };
        let mut checker = CheckerTest::new(SitesSurvived::new(&options));
        checker.accepts_fact(&cluster_state(0, sick, |_| ()));
        checker
    }

    fn n3_replaced_by(node: u16, sick: &[u16]) -> Fact {
        cluster_state(1, sick, |state| state.shards[0].members[2].node = NodeId(node))
    }

    #[test]
    fn a_voter_may_move_only_to_a_site_that_is_as_good() {
        after_a_start_with(&[]).accepts_fact(&n3_replaced_by(5, &[]));
        after_a_start_with(&[]).rejects_fact(&n3_replaced_by(4, &[]), "depend on one more site");
    }

    #[test]
    fn placement_may_resume_a_move_after_it_has_rebuilt_its_data() {
        let rebuilt_with = |misplaced: &[NodeId]| {
            let mut checker = after_a_start_with(&[]);
            checker.accepts(EventKind::PlacementRebuilt {});
            checker.accepts_fact(&cluster_state(0, &[], |state| {
                state.shards[0].misplaced.extend(misplaced);
            }));
            checker
        };
        rebuilt_with(&[NodeId(3), NodeId(4)]).accepts_fact(&n3_replaced_by(4, &[]));
        rebuilt_with(&[]).rejects_fact(&n3_replaced_by(4, &[]), "depend on one more site");
    }

    #[test]
    fn an_operator_may_move_a_shard_that_has_just_been_split_off() {
        let mut checker = after_a_start_with(&[]);
        let goal = Rc::new(Goal::Layout(ShardId(2), Default::default()));
        checker.accepts_fact(&Fact::CommandGiven { number: 0, goal });
        checker.accepts_fact(&cluster_state(1, &[], |state| {
            state.shards[0].shard = ShardId(2);
            state.shards[0].members[2].node = NodeId(4);
        }));
    }

    #[test]
    fn a_layout_is_judged_only_once_a_quorum_runs() {
        let mut checker = after_a_start_with(&[]);
        checker.accepts_fact(&n3_replaced_by(4, &[1, 2]));
        checker.rejects_fact(&n3_replaced_by(4, &[]), "depend on one more site");
    }

    #[test]
    fn a_repair_may_use_a_worse_site_only_without_a_better_node() {
        after_a_start_with(&[3, 5]).accepts_fact(&n3_replaced_by(4, &[3, 5]));
        after_a_start_with(&[3]).rejects_fact(&n3_replaced_by(4, &[3]), "to n1 n2 n4");
    }
}
