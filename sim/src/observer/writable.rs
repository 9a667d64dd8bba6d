//! Whether every key has a working leader, as far as the run can tell.

use std::time::Duration;

use super::ClusterHistory;
use crate::cluster::Cluster;
use crate::view::{Effect, Interruption};
use shardscope_core::runtime::Time;

/// `None` while slow or lossy links leave it open: roles and cuts say nothing against a leader, but it has not heard from a
/// majority since those faults began, or within its lease.
pub(crate) fn is_writable(cluster: &Cluster, history: &ClusterHistory) -> Option<bool> {
    let now = cluster.runtime.now();
    if history.unwritable().is_some()
        || history.interruptions(now).iter().any(Interruption::is_open)
    {
        return Some(false);
    }
    let faults = history.outages.incidents(now).into_iter();
    let degraded = faults.filter(|it| it.ended_ns.is_none() && it.fault.has(Effect::SlowsLinks));
    let Some(since_ns) = degraded.map(|it| it.at_ns).max() else { return Some(true) };
    let lease = Duration::from_millis(cluster.options.election_timeout_ms.1);
    let limit = now.since(Time::from_nanos(since_ns)).min(lease);
    let is_confirmed = |shard| {
        let leader = cluster.running_replica(history.working_leader(shard)?, shard)?;
        Some(leader.since_quorum_ack? < limit)
    };
    cluster.shards().iter().all(|it| is_confirmed(it.shard) == Some(true)).then_some(true)
}
