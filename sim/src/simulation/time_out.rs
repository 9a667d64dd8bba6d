//! How long a person's "time out now" has to wait, so that the voters' leases do not refuse it.

use std::time::Duration;

use super::Simulation;
use shardscope_core::event::{EventKind, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::majority::is_majority;
use shardscope_core::replica::ReplicaStatus;
use shardscope_core::traffic::Traffic;

/// A campaign that began less than this long ago is still under way.
const CAMPAIGN: Duration = Duration::from_millis(20);

impl Simulation {
    /// The time until no voter that `candidate` reaches waits for a lost leader any more. A real timeout never fires
    /// earlier.
    ///
    /// A lease that heartbeats renew does not count, because it does not end. The time is zero during another campaign,
    /// so that a person can start two at once.
    #[must_use]
    #[doc(hidden)]
    pub fn time_until_election(&self, shard: ShardId, candidate: NodeId) -> Duration {
        let cluster = &self.cluster;
        let forced = self
            .major_events_since(0)
            .into_iter()
            .rfind(|it| matches!(it.kind, EventKind::ElectionForced { .. }));
        if forced.is_some_and(|it| self.time().since(it.time) < CAMPAIGN) {
            return Duration::ZERO;
        }
        let lease = Duration::from_millis(cluster.options.election_timeout_ms.1);
        let heartbeat = Duration::from_millis(cluster.options.heartbeat_ms);
        let replicas: Vec<_> = cluster
            .nodes
            .iter()
            .filter_map(|node| cluster.running_replica(node.id(), shard))
            .collect();
        let passes = |from, to| {
            from == to || cluster.wire.passes(&Traffic::between(from, to).of_shard(shard))
        };
        let leads =
            |it: &&ReplicaStatus| it.raft.as_ref().is_some_and(|it| it.role == Role::Leader);
        let has_majority = |leader: &ReplicaStatus| {
            let voters =
                || leader.descriptor.iter().flat_map(|it| &it.members).filter(|it| it.voter);
            let own = leader.address.node;
            let answers = |node| cluster.is_up(node) && passes(own, node) && passes(node, own);
            is_majority(voters().filter(|it| answers(it.node)).count(), voters().count())
        };
        let steps_down = !cluster.holds_timers() && !cluster.options.paper_rules;
        let left = |replica: &ReplicaStatus| {
            let mut heard = replicas
                .iter()
                .filter(leads)
                .filter(|it| passes(it.address.node, replica.address.node));
            let silence = match replica.raft.as_ref()?.role {
                Role::Leader if has_majority(replica) => return None,
                // Its followers then wait for its lease to end.
                Role::Leader if steps_down => return Some(lease + heartbeat),
                Role::Leader => replica.since_quorum_ack?,
                Role::Follower if heard.any(|it| has_majority(it) || !steps_down) => return None,
                // A restarted replica waits for a whole lease. Running timers would not.
                Role::Follower if replica.raft.as_ref()?.leader.is_some() => replica
                    .since_leader_message
                    .or(cluster.holds_timers().then_some(Duration::ZERO))?,
                Role::Follower | Role::Candidate | Role::Learner => return None,
            };
            // A heartbeat may be in flight.
            Some((lease + CAMPAIGN).saturating_sub(silence))
        };
        let reached = replicas.iter().filter(|it| passes(candidate, it.address.node));
        reached.filter_map(left).max().unwrap_or_default()
    }
}
