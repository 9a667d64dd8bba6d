//! T6, healthy nodes share the work: if placement balances the nodes, no healthy node stays empty for long
//! while another one has several replicas that can move (YugabyteDB balanced nothing while one move could not
//! finish, yugabyte-db#2590).
//!
//! An empty node must get a replica within 25 s. As in `T4`, a node counts as a healthy target only 75 s after its last
//! restart.

use std::time::Duration;

use super::disks::Disks;
use super::liveness::{ConditionTimers, has_healthy_quorum};
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::id::NodeId;
use shardscope_core::probe::{Fact, ShardFact};

/// How long balancing may take. It moves one replica at a time, and waits for a second after each.
const BOUND: Duration = Duration::from_secs(25);
/// A node with at least this many movable replicas can give one to an empty node.
const SEVERAL: usize = 3;

/// The checker for `T6`.
pub(crate) struct IdleNodesGetWork {
    is_balanced: bool,
    /// The nodes without a replica that could get one.
    idle: ConditionTimers<NodeId>,
}

impl IdleNodesGetWork {
    pub(crate) fn new(options: &Options) -> Self {
        Self { is_balanced: options.balance, idle: ConditionTimers::default() }
    }
}

impl Property for IdleNodesGetWork {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "T6",
            name: "healthy nodes share the work",
            topics: &[Topic::ClusterState],
        }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::ClusterState(state) = fact else { return Ok(()) };
        if !self.is_balanced {
            return Ok(());
        }
        // While a member is down, the shard's other replicas must stay where they are.
        let can_move = |shard: &&ShardFact| {
            let runs = |node| !state.down.contains(&node);
            shard.target.is_none()
                && has_healthy_quorum(shard, state)
                && shard.members.iter().all(|member| runs(member.node))
        };
        let movable: Vec<&ShardFact> = state.shards.iter().filter(can_move).collect();
        let has_several =
            |node: &NodeId| movable.iter().filter(|shard| shard.is_on(*node)).count() >= SEVERAL;
        let has_work_to_share = state.has_placement && state.healthy.iter().any(has_several);
        let is_empty = |node: &NodeId| !state.shards.iter().any(|shard| shard.is_on(*node));
        let idle = state.trusted.iter().copied();
        let idle = idle.filter(|node| has_work_to_share && is_empty(node));
        let ended = self.idle.update(state.at, idle);
        *compared += ended.iter().filter(|node| !is_empty(node)).count() as u64;
        match self.idle.take_overdue(state.at, BOUND) {
            None => Ok(()),
            Some(node) => Err(format!(
                "{node} is healthy and has had no replica for {} s, while another node has several",
                BOUND.as_secs()
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state};
    use super::*;

    /// `count` shards on `n1` to `n3`.
    fn shards(seconds: u64, sick: &[u16], count: usize) -> Fact {
        cluster_state(seconds, sick, |state| {
            state.shards = vec![state.shards[0].clone(); count];
        })
    }

    fn new_checker() -> CheckerTest<IdleNodesGetWork> {
        let options = Options { balance: true, ..Options::default() };
        CheckerTest::new(IdleNodesGetWork::new(&options))
    }

    #[test]
    fn a_healthy_node_must_not_stay_empty() {
        let mut checker = new_checker();
        checker.accepts_fact(&shards(0, &[4], 3));
        checker.accepts_fact(&shards(25, &[4], 3));
        checker.rejects_fact(&shards(26, &[4], 3), "n5 is healthy and has had no replica for 25 s");
    }

    #[test]
    fn it_may_stay_empty_while_there_is_little_to_share() {
        let mut checker = new_checker();
        checker.accepts_fact(&shards(0, &[], 2));
        checker.accepts_fact(&shards(100, &[], 2));
    }
}
