//! Moves leaderships away from nodes that placement cannot reach.
//!
//! Such a leader may serve its clients well. But it reports no load and gets no orders, so its shard would never be
//! split, moved or repaired (tikv#9003). Placement tells a follower to ask for the leadership.

use std::time::Duration;

use litemap::LiteMap;

use super::{OWNER, Placement};
use crate::event::PlacementStep;
use crate::id::ShardId;
use crate::key::Member;
use crate::message::{OrderReply, PlacementOrder};
use crate::runtime::Time;

/// Interval of the checks. Each check looks at all shards.
const INTERVAL: Duration = Duration::from_secs(1);
/// Placement acts when a shard's leader has not reported for this long, and again after each such time. By then, a
/// shard whose leader has died has a new one.
const UNREPORTED_MAX: Duration = Duration::from_secs(4);
/// The interval if placement reaches no quorum of the shard, and has asked before. A new leader would help little then,
/// and each transfer interrupts the clients.
const UNREPORTED_WITHOUT_QUORUM_MAX: Duration = Duration::from_secs(60);

/// When the shards were last reported.
#[derive(Default)]
pub(super) struct Reports {
    shards: LiteMap<ShardId, LastReport>,
    next_check_at: Time,
}

struct LastReport {
    /// When the leader reported, or placement last asked a follower.
    at: Time,
    /// How many followers placement has asked. A report does not reset it: a slow follower may hand the leadership
    /// back.
    asked: usize,
}

impl Reports {
    pub(super) fn forget(&mut self, shard: ShardId) {
        self.shards.remove(&shard);
    }

    /// Records that the leader of `shard` has reported.
    pub(super) fn record(&mut self, shard: ShardId, now: Time) {
        self.shards.entry(shard).or_insert(LastReport { at: now, asked: 0 }).at = now;
    }
}

impl Placement {
    /// For each shard whose leader may be on a silent node, asks the next voter on a live node to take over.
    pub(super) fn replace_unreachable_leaders(&self) {
        plant!(UnreachableLeaderStays => return);
        let now = self.0.runtime.now();
        let mut reports = self.0.reports.borrow_mut();
        if now < reports.next_check_at {
            return;
        }
        reports.next_check_at = now + INTERVAL;
        for known in self.0.store.shards() {
            let last =
                reports.shards.entry(known.shard).or_insert(LastReport { at: now, asked: 0 });
            if known.members.iter().all(|member| self.is_live(member.node)) {
                last.asked = 0;
                continue;
            }
            let voters = || known.members.iter().filter(|member| member.voter);
            let live = || voters().filter(|member| self.is_live(member.node));
            let is_useful = last.asked == 0 || live().count() * 2 > voters().count();
            let patience = if is_useful { UNREPORTED_MAX } else { UNREPORTED_WITHOUT_QUORUM_MAX };
            if now.since(last.at) < patience {
                continue;
            }
            if let Some(follower) = live().cycle().nth(last.asked % known.members.len()) {
                self.0.runtime.spawn(OWNER, self.clone().take_over(known.shard, *follower));
            }
            *last = LastReport { at: now, asked: last.asked + 1 };
        }
    }

    /// Orders `follower` to take over, if it follows a leader on a silent node.
    async fn take_over(self, shard: ShardId, follower: Member) {
        let status = self.order(shard, follower.node, PlacementOrder::Status).await;
        if matches!(status, Some(OrderReply::NotLeader(Some(leader))) if !self.is_live(leader)) {
            self.record_step(shard, PlacementStep::Transfer { to: follower.node });
            let transfer = PlacementOrder::Transfer { to: follower.replica };
            self.order(shard, follower.node, transfer).await;
        }
    }
}
