//! Regular checks of all replicas: leaders without a quorum step down, stalled or slow ones transfer their leadership,
//! and followers without a leader campaign.
//!
//! A leader steps down when no quorum has answered it for the length of a lease. If its node was paused, it first gets
//! one heartbeat interval to reach its followers.

use std::time::Duration;

use super::Node;
use crate::event::{EventKind, Origin};
use crate::id::ReplicaAddress;
use crate::replica::{Replica, Start};

impl Node {
    /// Checks all replicas once a heartbeat interval, for ever.
    pub(super) async fn check_quorums(self) {
        let context = &self.0.context;
        let interval = Duration::from_millis(context.raft.heartbeat_interval);
        loop {
            let before = context.runtime.now();
            context.runtime.sleep(interval).await;
            self.check_sleeping_shards();
            // A node that was paused has sent no heartbeats, and its followers may still wait for it. So a late check
            // deposes only the leaders that had no quorum before the pause.
            let elapsed = context.runtime.now().since(before);
            let pause = if elapsed > interval * 2 { elapsed } else { Duration::ZERO };
            if self.holds_timers() || context.keeps_leaders.get() {
                self.cancel_overdue_merges();
                continue;
            }
            self.depose_leaders_without_quorum(pause);
            self.awake_replicas().iter().for_each(Replica::hand_over_if_slow);
            self.hand_over_if_stalled();
            self.cancel_overdue_merges();
            self.campaign_where_leaderless(interval);
        }
    }

    /// Holds the election timers of all replicas, including later ones, or releases them. Meanwhile, the node starts
    /// no election and no transfer by itself, and no leader steps down for lack of a quorum.
    #[doc(hidden)]
    pub fn hold_timers(&self, hold: bool) {
        self.0.context.holds_timers.set(hold);
        self.replicas().iter().filter_map(Replica::raft).for_each(|raft| raft.hold_timer(hold));
    }

    /// From now on, no leader steps down or hands over by itself, as in the Raft paper.
    #[doc(hidden)]
    pub fn keep_leaders(&self) {
        self.0.context.keeps_leaders.set(true);
    }

    /// Whether the election timers are held.
    #[must_use]
    #[doc(hidden)]
    pub fn holds_timers(&self) -> bool {
        self.0.context.holds_timers.get()
    }

    /// Restarts leaders without a quorum as followers, because OpenRaft has no way to step down. Followers
    /// that still hear such a leader would not elect another one, and the shard would stop for ever.
    fn depose_leaders_without_quorum(&self, pause: Duration) {
        let mut deposed = self.awake_replicas();
        deposed.retain(|r| {
            r.raft().is_some_and(|raft| raft.is_leader() && !raft.leads_a_quorum_despite(pause))
        });
        for leader in deposed.iter().filter(|leader| !leader.may_hand_over_soon()) {
            leader.stop();
            let ReplicaAddress { node, shard, replica } = leader.address();
            self.0.context.trace.record(EventKind::SteppedDown { node, shard, replica });
            self.start_replica(leader.address(), Start::new(Origin::Restart));
        }
    }

    /// Makes followers without a leader campaign. The pre-vote fails where a quorum still has a leader.
    ///
    /// By itself, OpenRaft would wait too long: a replica that knows of a longer log waits for twice the
    /// longest election timeout, so that the replica with that log campaigns first. But that replica may be
    /// dead. Without pre-votes, these campaigns would depose healthy leaders, so OpenRaft's timer alone decides.
    fn campaign_where_leaderless(&self, interval: Duration) {
        let context = &self.0.context;
        if context.raft.enable_pre_vote != Some(true) {
            return;
        }
        // The leader's lease, and the longest election timeout that the replica can have drawn.
        let patience = Duration::from_millis(2 * context.raft.election_timeout_max);
        let retry = Duration::from_millis(context.raft.election_timeout_min);
        let now = context.runtime.now();
        let campaigns_after = |silence: Duration| {
            silence.saturating_sub(patience).as_nanos() / retry.as_nanos().max(1)
        };
        for replica in self.awake_replicas() {
            let silence = replica.leader_heard().map_or(Duration::ZERO, |at| now.since(at));
            let before = silence.saturating_sub(interval);
            let is_due = campaigns_after(silence) > campaigns_after(before);
            if is_due && !replica.is_leader() {
                replica.campaign(true);
            }
        }
    }
}
