//! Moves leaderships away from nodes that are being drained, or that placement cannot reach.
//!
//! An unreachable leader may serve its clients well. But it reports no load and gets no orders, so its shard would never
//! be split, moved or repaired (tikv#9003). In both cases, placement tells a follower to ask for the leadership.
//!
//! Leaders that are stuck, slow or about to stop hand over by themselves (`replica/hand_over.rs`), because that must
//! work without placement.

use std::sync::Arc;
use std::time::Duration;

use super::health::Allowed;
use super::{OWNER, Placement};
use crate::event::PlacementStep;
use crate::id::{NodeId, ShardId};
use crate::key::{Descriptor, Member};
use crate::message::{OrderReply, PlacementOrder};
use crate::runtime::Time;

/// Placement acts when a shard's leader has not reported for this long, and again after each such time. By then, a
/// shard whose leader has died has a new one.
pub(super) const UNREPORTED_MAX: Duration = Duration::from_secs(4);
/// The interval once further requests are unlikely to help. Each transfer interrupts the clients.
const FUTILE_INTERVAL: Duration = Duration::from_secs(60);
/// How often each voter is asked before that, if the leader is being drained.
const ROUNDS: usize = 2;
/// Maximum number of requests in one check.
const REQUESTS_MAX: usize = 128;

/// Placement's requests to the followers of a shard. A new leader does not reset them: a slow follower may hand the
/// leadership back.
#[derive(Default)]
pub(super) struct TakeOvers {
    count: usize,
    last_at: Option<Time>,
}

impl Placement {
    /// For each shard whose leader may have to go, asks the next suitable voter to take over.
    pub(super) fn replace_leaders(&self, shards: &[Arc<Descriptor>]) {
        plant!(UnreachableLeaderStays => return);
        let due =
            shards.iter().filter_map(|shard| Some((shard.shard, self.next_successor(shard)?)));
        for (shard, follower) in due.take(REQUESTS_MAX) {
            self.0.runtime.spawn(OWNER, self.clone().take_over(shard, follower));
        }
    }

    fn must_not_lead(&self, node: NodeId) -> bool {
        !self.is_live(node) || self.is_draining(node)
    }

    fn next_successor(&self, known: &Descriptor) -> Option<Member> {
        let (shard, now) = (known.shard, self.0.runtime.now());
        let mut all = self.0.take_overs.borrow_mut();
        if !known.members.iter().any(|member| self.must_not_lead(member.node)) {
            all.remove(&shard);
            return None;
        }
        let asked = all.entry(shard).or_default();
        let voters = || known.members.iter().filter(|member| member.voter);
        let is_futile = if self.unreported_for(shard) >= UNREPORTED_MAX {
            let reached = voters().filter(|member| self.is_live(member.node)).count();
            asked.count > 0 && reached * 2 <= voters().count()
        } else if self.is_draining(self.leader(shard)?) && !self.is_busy(shard) {
            asked.count >= ROUNDS * voters().count()
        } else {
            return None;
        };
        let interval = if is_futile { FUTILE_INTERVAL } else { UNREPORTED_MAX };
        if asked.last_at.is_some_and(|at| now.since(at) < interval) {
            return None;
        }
        let may_lead = |allowed| {
            voters().filter(move |m| {
                self.node_state(m.node).rights().leads == allowed
                    && (!self.is_draining(m.node) || self.unreported_for(shard) >= UNREPORTED_MAX)
            })
        };
        let successors = may_lead(Allowed::Yes).chain(may_lead(Allowed::IfNeeded));
        let successor = *successors.cycle().nth(asked.count % known.members.len())?;
        *asked = TakeOvers { count: asked.count + 1, last_at: Some(now) };
        Some(successor)
    }

    /// Orders `follower` to take over, if its leader has to go.
    async fn take_over(self, shard: ShardId, follower: Member) {
        let status = self.order(shard, follower.node, PlacementOrder::Status).await;
        if matches!(status, Some(OrderReply::NotLeader(Some(leader))) if self.must_not_lead(leader))
        {
            self.record_step(shard, PlacementStep::Transfer { to: follower.node });
            let transfer = PlacementOrder::Transfer { to: follower.replica };
            self.order(shard, follower.node, transfer).await;
        }
    }
}
