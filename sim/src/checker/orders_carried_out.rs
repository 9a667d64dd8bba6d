//! T4, orders are carried out: while a shard has a quorum on healthy nodes, and all nodes that it is to move
//! to are healthy, placement finishes its move, split or merge within a bound, even if other nodes are not healthy
//! (Redpanda moved no partition while another one was stuck, redpanda#5330; a CockroachDB replica never
//! caught up under load, cockroach#8629).
//!
//! The targets are those of placement, and those of the commands that it has accepted (`observer/expected_changes.rs`).
//!
//! A change must finish within 20 s plus 100 round trips. A node counts as a healthy target only 75 s after its last
//! restart, however short the outage was, because the balancer avoids nodes that keep crashing.

use std::collections::BTreeSet;
use std::time::Duration;

use super::disks::Disks;
use super::liveness::{ConditionTimers, has_healthy_quorum};
use super::{Property, PropertyInfo, Topic};
use crate::options::Options;
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::probe::{Fact, ShardFact};

/// How long a change may take: a few elections, and snapshots that are sent again.
const BOUND: Duration = Duration::from_secs(20);
/// The number of round trips over the slowest link that a change may take in addition.
const ROUND_TRIPS: u32 = 100;

/// The checker for `T4`.
pub(crate) struct OrdersCarriedOut {
    bound: Duration,
    /// The shards that can reach their targets, and these targets.
    reachable: ConditionTimers<(ShardId, BTreeSet<NodeId>)>,
}

impl OrdersCarriedOut {
    pub(crate) fn new(options: &Options) -> Self {
        let bound = BOUND + Duration::from_nanos(2 * options.max_latency_ns()) * ROUND_TRIPS;
        Self { bound, reachable: ConditionTimers::default() }
    }
}

impl Property for OrdersCarriedOut {
    fn info(&self) -> PropertyInfo {
        PropertyInfo { id: "T4", name: "orders are carried out", topics: &[Topic::ClusterState] }
    }

    fn check_fact(&mut self, fact: &Fact, _: &Disks, compared: &mut u64) -> Result<(), String> {
        let Fact::ClusterState(state) = fact else { return Ok(()) };
        let changing =
            state.shards.iter().filter_map(|shard| Some((shard, shard.target.as_ref()?)));
        let reachable = changing.filter(|(shard, target)| {
            state.has_placement
                && has_healthy_quorum(shard, state)
                && target.is_subset(&state.trusted)
        });
        let reachable = reachable.map(|(shard, target)| (shard.shard, target.clone()));
        for (shard, _) in self.reachable.update(state.at, reachable) {
            let is_done = |s: &&ShardFact| s.shard == shard && s.target.is_none();
            *compared += state.shards.iter().filter(is_done).count() as u64;
        }
        let Some((shard, target)) = self.reachable.take_overdue(state.at, self.bound) else {
            return Ok(());
        };
        let goal = match super::names(target) {
            nodes if nodes.is_empty() => "been split or merged".to_owned(),
            nodes => format!("reached {nodes}"),
        };
        Err(format!(
            "{shard} has not {goal} within {} s, although it has a healthy quorum",
            self.bound.as_secs()
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, cluster_state};
    use super::*;

    #[test]
    fn a_move_to_healthy_nodes_must_end() {
        let mut checker = CheckerTest::new(OrdersCarriedOut::new(&Options::default()));
        let moving = |seconds, sick: &[u16]| {
            cluster_state(seconds, sick, |state| {
                state.shards[0].target = Some([1, 2, 4].map(NodeId).into());
            })
        };
        checker.accepts_fact(&moving(0, &[3]));
        checker.accepts_fact(&moving(20, &[3]));
        checker.rejects_fact(&moving(22, &[3]), "shard_a has not reached n1 n2 n4");
        // The change is complete.
        checker.accepts_fact(&cluster_state(23, &[3], |_| ()));
        assert_eq!(checker.compared, 1);
    }

    #[test]
    fn a_move_to_a_sick_node_may_wait() {
        let mut checker = CheckerTest::new(OrdersCarriedOut::new(&Options::default()));
        for seconds in 0..100 {
            checker.accepts_fact(&cluster_state(seconds, &[4], |state| {
                state.shards[0].target = Some([1, 2, 4].map(NodeId).into());
            }));
        }
    }
}
