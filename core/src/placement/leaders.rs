//! Moves leaderships away from nodes that are being drained, or that placement cannot reach.
//!
//! An unreachable leader may serve its clients well. But it reports no load and gets no orders, so its shard would never
//! be split, moved or repaired (tikv#9003). In both cases, placement tells a follower to ask for the leadership.
//!
//! Leaders that are stuck, slow or about to stop hand over by themselves (`replica/hand_over.rs`), because that must
//! work without placement.

use std::time::Duration;

use super::Placement;
use super::health::Allowed;
use super::state::State;
use super::view::{ClusterView, ShardView};
use crate::event::PlacementStep;
use crate::id::{NodeId, ShardId};
use crate::key::Member;
use crate::majority::is_majority;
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
#[derive(Clone, Copy, Default)]
pub(super) struct TakeOvers {
    count: usize,
    last_at: Option<Time>,
}

/// For each shard whose leader may have to go, the next suitable voter.
pub(super) fn successors(view: &ClusterView) -> impl Iterator<Item = (ShardId, Member)> {
    let due = view.shards.iter().filter_map(|it| Some((it.descriptor.shard, successor(view, it)?)));
    due.take(REQUESTS_MAX)
}

fn successor(view: &ClusterView, shard: &ShardView) -> Option<Member> {
    plant!(UnreachableLeaderStays => return None);
    let (members, asked) = (&shard.descriptor.members, shard.take_overs?);
    let voters = || members.iter().filter(|member| member.voter);
    let is_draining = |node| view.node(node).is_some_and(|it| it.is_draining);
    let is_futile = if shard.is_unreported {
        let reached = voters().filter(|m| view.node(m.node).is_some_and(|it| it.is_live)).count();
        asked.count > 0 && !is_majority(reached, voters().count())
    } else if is_draining(shard.leader?) && !shard.is_busy() {
        asked.count >= ROUNDS * voters().count()
    } else {
        return None;
    };
    let interval = if is_futile { FUTILE_INTERVAL } else { UNREPORTED_MAX };
    if asked.last_at.is_some_and(|at| view.now.since(at) < interval) {
        return None;
    }
    let may_lead = |allowed| {
        voters().filter(move |m| {
            view.state(m.node).rights().leads == allowed
                && (!is_draining(m.node) || shard.is_unreported)
        })
    };
    let successors = may_lead(Allowed::Yes).chain(may_lead(Allowed::IfNeeded));
    successors.cycle().nth(asked.count % members.len()).copied()
}

impl State {
    fn must_not_lead(&self, node: NodeId) -> bool {
        !self.is_live(node) || self.is_draining(node)
    }

    /// Keeps a count for exactly those shards that have a member which must not lead.
    pub(super) fn update_take_overs(&mut self) {
        let before = std::mem::take(&mut self.work.take_overs);
        for known in self.store.shards() {
            if known.members.iter().any(|member| self.must_not_lead(member.node)) {
                let asked = before.get(&known.shard).copied().unwrap_or_default();
                self.work.take_overs.insert(known.shard, asked);
            }
        }
    }

    pub(super) fn start_take_over(&mut self, shard: ShardId, follower: Member) {
        let (last_at, asked) = (Some(self.now()), self.work.take_overs.entry(shard).or_default());
        *asked = TakeOvers { count: asked.count + 1, last_at };
        self.spawn(self.placement().take_over(shard, follower, last_at));
    }
}

impl Placement {
    /// Orders `follower` to take over, if its leader has to go. Only the shard's latest request gives that order,
    /// because a follower that was paused answers all earlier ones at once.
    async fn take_over(self, shard: ShardId, follower: Member, asked_at: Option<Time>) {
        let status = self.order(shard, follower.node, PlacementOrder::Status).await;
        if matches!(status, Some(OrderReply::NotLeader(Some(it))) if self.state().must_not_lead(it))
            && self.state().work.take_overs.get(&shard).is_some_and(|it| it.last_at == asked_at)
        {
            self.state().record_step(shard, PlacementStep::Transfer { to: follower.node });
            self.order(shard, follower.node, PlacementOrder::Transfer { to: follower.replica })
                .await;
        }
    }
}
