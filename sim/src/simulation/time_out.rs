//! How long a person's "time out now" has to wait, so that the voters' leases do not refuse it.

use std::time::Duration;

use super::Simulation;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::ShardId;
use shardscope_core::replica::ReplicaStatus;

/// A campaign that began less than this long ago is still under way.
const CAMPAIGN: Duration = Duration::from_millis(20);

impl Simulation {
    /// The time until no voter of a shard waits for a lost leader any more. A real timeout never fires earlier.
    ///
    /// It is zero if a leader works, because its lease does not end. It is also zero during another campaign, so that a
    /// person can start two at once.
    #[must_use]
    #[doc(hidden)]
    pub fn time_until_election(&self, shard: ShardId) -> Duration {
        let Self { cluster, observer, .. } = self;
        let forced = self
            .major_events_since(0)
            .into_iter()
            .rfind(|it| matches!(it.kind, EventKind::ElectionForced { .. }));
        let is_campaigning = forced.is_some_and(|it| self.time().since(it.time) < CAMPAIGN);
        if is_campaigning || observer.history.leaderless_shards().iter().all(|it| it.0 != shard) {
            return Duration::ZERO;
        }
        let lease = Duration::from_millis(cluster.options.election_timeout_ms.1);
        let heartbeat = Duration::from_millis(cluster.options.heartbeat_ms);
        let left = |replica: ReplicaStatus| {
            // A heartbeat may be in flight, and a restarted replica waits for a whole lease. Running timers would not.
            let silence = replica
                .since_leader_message
                .or(cluster.holds_timers().then_some(Duration::ZERO))?;
            Some(match replica.raft?.role {
                Role::Follower => (lease + CAMPAIGN).saturating_sub(silence),
                // It steps down, and its followers then wait for its lease to end.
                Role::Leader if !cluster.holds_timers() => lease + heartbeat,
                Role::Leader | Role::Candidate | Role::Learner => Duration::ZERO,
            })
        };
        let replicas =
            cluster.nodes.iter().filter_map(|node| cluster.running_replica(node.id(), shard));
        replicas.filter_map(left).max().unwrap_or_default()
    }
}
