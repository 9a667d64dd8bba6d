//! T8, replicas are in place: once placement has nothing to do for a shard, it has all replicas of its target and
//! no others, whether it is awake or asleep (tikv#9022, pd#2422).
//!
//! The bound is 20 s, and only healthy nodes are checked. It also holds if a node missed a split, or if the shard was
//! split while it moved.

use std::time::Duration;

use super::disks::Disks;
use super::liveness::{ConditionTimers, has_healthy_quorum};
use super::{Property, PropertyInfo, Topic};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::probe::{Fact, ShardFact};

/// How long it may take to create or destroy a replica on a healthy node: an election, a snapshot that is sent
/// again, and the pauses between attempts.
const BOUND: Duration = Duration::from_secs(20);

/// The checker for `T8`.
#[derive(Default)]
pub(crate) struct ReplicasInPlace {
    /// The healthy nodes that lack a replica of a shard, or have one that they should not have.
    misplaced: ConditionTimers<(ShardId, NodeId)>,
}

impl Property for ReplicasInPlace {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "T8", name: "replicas are in place", topics: &[Topic::ClusterState] }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::ClusterState(state) = fact else { return Ok(()) };
        let settled = state.shards.iter().filter(|shard| {
            state.has_placement && shard.target.is_none() && has_healthy_quorum(shard, state)
        });
        let misplaced = settled.flat_map(|shard| {
            let nodes = shard.misplaced.intersection(&state.healthy);
            nodes.map(|node| (shard.shard, *node))
        });
        for (shard, node) in self.misplaced.update(state.at, misplaced) {
            let is_right = |s: &&ShardFact| s.shard == shard && !s.misplaced.contains(&node);
            *compared += state.shards.iter().filter(is_right).count() as u64;
        }
        let Some((shard, node)) = self.misplaced.take_overdue(state.at, BOUND) else {
            return Ok(());
        };
        let is_member = state.shards.iter().any(|s| s.shard == shard && s.is_on(node));
        let what =
            if is_member { "has no proper replica" } else { "has a missing or extra replica" };
        Err(format!(
            "{node} {what} of {shard} for {} s, although it is healthy and placement has nothing to do",
            BOUND.as_secs()
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state};
    use super::*;

    fn misplaced(seconds: u64, sick: &[u16], node: u16) -> Fact {
        cluster_state(seconds, sick, |state| state.shards[0].misplaced = [NodeId(node)].into())
    }

    #[test]
    fn a_replica_must_not_stay_missing_or_superfluous() {
        for (node, text) in
            [(3, "n3 has no proper replica"), (4, "n4 has a missing or extra replica")]
        {
            let mut checker = CheckerTest::new(ReplicasInPlace::default());
            checker.accepts_fact(&misplaced(0, &[], node));
            checker.accepts_fact(&misplaced(20, &[], node));
            checker.rejects_fact(&misplaced(21, &[], node), text);
            checker.accepts_fact(&cluster_state(22, &[], |_| ()));
            assert_eq!(checker.compared, 1);
        }
    }

    #[test]
    fn it_may_while_its_node_is_sick_or_the_shard_moves() {
        let mut checker = CheckerTest::new(ReplicasInPlace::default());
        for seconds in 0..100 {
            checker.accepts_fact(&misplaced(seconds, &[3], 3));
        }
        for seconds in 100..200 {
            checker.accepts_fact(&cluster_state(seconds, &[], |state| {
                state.shards[0].misplaced = [NodeId(4)].into();
                state.shards[0].target = Some([1, 2, 4].map(NodeId).into());
            }));
        }
    }
}
