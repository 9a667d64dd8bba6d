//! Finds what a phase has achieved. That depends on the cut, on the load, and on a person's own moves.

use super::nodes::Nodes;
use super::step::PhaseResult;
use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use crate::phase::PhasePlan;
use shardscope_core::client::KeyPattern;
use shardscope_core::id::NodeId;
use shardscope_core::key::{Descriptor, Key};
use shardscope_core::placement::Layout;

/// The load is uneven if one node gets more than this share of the requests.
const UNEVEN_PERCENT: usize = 70;
/// The load is judged by about this many requests.
const SAMPLE: u64 = 600;

/// The leaders at the end of a phase, and its result.
pub(super) fn read(phase: u8, cluster: &Cluster, history: &ClusterHistory) -> (Nodes, PhaseResult) {
    let shards = cluster.shards();
    let leaders: Nodes = shards.iter().filter_map(|it| history.working_leader(it.shard)).collect();
    // The requests of the last second would blame the cut for a fault that has held up some of the clients.
    let each = SAMPLE.div_ceil(cluster.clients.len().max(1) as u64);
    let clients = cluster.clients.iter().filter(|_| phase == 4);
    let keys: Vec<Key> = clients.flat_map(|it| it.upcoming_keys(each)).collect();
    let gets_most = |node: &NodeId| {
        let led = shards.iter().filter(|it| history.working_leader(it.shard) == Some(*node));
        let requests = led.map(|it| keys.iter().filter(|key| it.range.contains(**key)).count());
        requests.sum::<usize>() * 100 > keys.len() * UNEVEN_PERCENT
    };
    let is_planned = |shard: &Descriptor| {
        let (layout, (voters, learners)) =
            (Layout::of(shard), PhasePlan::nodes_of(shard.shard, phase));
        Nodes::of(&layout.voters) == Nodes::of(voters)
            && Nodes::of(&layout.learners) == Nodes::of(learners)
    };
    let keys_increase = cluster.options.key_pattern == KeyPattern::Increasing
        && cluster.options.client_keys.is_empty();
    let result = match leaders.iter().find(gets_most) {
        _ if phase == 4 && keys_increase => PhaseResult::IncreasingKeys,
        Some(_) if keys.iter().all(|key| *key == keys[0]) => PhaseResult::OneKey(keys[0]),
        Some(node) => PhaseResult::Uneven(node),
        None if shards.len() == 2 && shards.iter().all(is_planned) => PhaseResult::AsPlanned,
        None => PhaseResult::OwnLayout,
    };
    (leaders, result)
}
