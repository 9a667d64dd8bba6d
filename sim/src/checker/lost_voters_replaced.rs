//! T5, lost replicas are replaced: if a node is down or cut off from placement for longer than the options
//! allow, and another healthy node is free, its replicas are replaced within a bound (PD:
//! `replica_checker.go`; CockroachDB replaces the replicas of dead stores).
//!
//! A replacement is due after `replace_after_ms`, and must then complete within 25 s. As in `T4`, a node counts as a
//! healthy target only 75 s after its last restart.

use std::time::Duration;

use super::disks::Disks;
use super::liveness::{ConditionTimers, has_healthy_quorum};
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::probe::{Fact, ShardFact};

/// How long a replacement may take. Placement replaces the replicas of a few shards at a time.
const BOUND: Duration = Duration::from_secs(25);

/// The checker for `T5`.
pub(crate) struct LostVotersReplaced {
    /// How long a node may be down with replicas on it; `None` if they are never replaced.
    bound: Option<Duration>,
    /// The replicas that can be replaced: their shards and the nodes that are down.
    replaceable: ConditionTimers<(ShardId, NodeId)>,
}

impl LostVotersReplaced {
    pub(crate) fn new(options: &Options) -> Self {
        let bound = options.placement_policy().replace_after.map(|after| after + BOUND);
        Self { bound, replaceable: ConditionTimers::default() }
    }
}

impl Property for LostVotersReplaced {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T5",
            name: "lost replicas are replaced",
            topics: &[Topic::ClusterState],
        }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let (Fact::ClusterState(state), Some(bound)) = (fact, self.bound) else { return Ok(()) };
        let has_spare = |shard: &ShardFact| {
            let is_target = |node| shard.target.as_ref().is_some_and(|t| t.contains(node));
            state.trusted.iter().any(|node| !is_target(node) && !shard.is_on(*node))
        };
        let shards = state.shards.iter().filter(|shard| {
            state.has_placement && has_healthy_quorum(shard, state) && has_spare(shard)
        });
        let lost = shards.flat_map(|shard| {
            let lost = shard.members.iter().filter(|member| state.down.contains(&member.node));
            lost.map(|member| (shard.shard, member.node))
        });
        for (shard, node) in self.replaceable.update(state.at, lost) {
            let is_replaced = |s: &&ShardFact| s.shard == shard && !s.is_on(node);
            *compared += state.shards.iter().filter(is_replaced).count() as u64;
        }
        let Some((shard, node)) = self.replaceable.take_overdue(state.at, bound) else {
            return Ok(());
        };
        Err(format!(
            "{node} has been down for {} s, and still has a replica of {shard}, although another \
             healthy node has room",
            bound.as_secs()
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state};
    use super::*;

    fn down(seconds: u64, node: u16) -> Fact {
        cluster_state(seconds, &[node], |state| state.down = [NodeId(node)].into())
    }

    #[test]
    fn a_replica_on_a_lost_node_must_get_a_new_place() {
        let options = Options { replace_after_ms: 10_000, ..Options::default() };
        let mut checker = CheckerTest::new(LostVotersReplaced::new(&options));
        checker.accepts_fact(&down(0, 3));
        checker.accepts_fact(&down(35, 3));
        checker.rejects_fact(&down(36, 3), "n3 has been down for 35 s, and still has a replica");
    }

    #[test]
    fn without_another_node_or_the_option_it_may_stay() {
        let never = Options { replace_after_ms: 0, ..Options::default() };
        let mut checker = CheckerTest::new(LostVotersReplaced::new(&never));
        checker.accepts_fact(&down(0, 3));
        checker.accepts_fact(&down(100, 3));
        let mut checker = CheckerTest::new(LostVotersReplaced::new(&Options::default()));
        for seconds in 0..100 {
            checker.accepts_fact(&cluster_state(seconds, &[3, 4, 5], |state| {
                state.down = [NodeId(3)].into();
            }));
        }
    }
}
