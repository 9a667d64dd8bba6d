//! Finds shards that have too many keys (TiKV: `region-max-keys`). A split or a move writes a whole shard at once.

use std::time::Duration;

use super::Placement;
use super::schedule::{SplitCause, SplitWish};
use super::state::State;
use crate::id::{NodeId, ShardId};
use crate::message::{LedShard, OrderReply, PlacementOrder};
use crate::runtime::Time;

/// Each shard is measured at least this often, because reports of its load can be lost.
const INTERVAL_MAX: Duration = Duration::from_secs(30);

/// When a shard must be measured again. An operation adds at most one key.
#[derive(Default)]
pub(super) struct SizeCheck {
    operations_left: u64,
    due_at: Time,
}

impl State {
    /// Measures a shard that its leader has just reported, if it may have grown too large.
    pub(super) fn check_size(&mut self, leader: NodeId, led: &LedShard) {
        let (Some(keys_max), now) = (self.shard_keys_max, self.now()) else { return };
        let Some(check) = self.work.load.size_check(led.descriptor.shard) else { return };
        check.operations_left =
            check.operations_left.saturating_sub(led.load.operations_per_second.into());
        if check.operations_left == 0 || now >= check.due_at {
            // This holds if the leader does not answer.
            *check = SizeCheck { operations_left: keys_max / 8, due_at: now + INTERVAL_MAX };
            self.spawn(self.placement().measure(led.descriptor.shard, leader, keys_max));
        }
    }
}

impl Placement {
    async fn measure(self, shard: ShardId, leader: NodeId, keys_max: u64) {
        let reply = self.order(shard, leader, PlacementOrder::Measure).await;
        let Some(OrderReply::Measured { version, keys, middle: key }) = reply else { return };
        let mut state = self.state();
        if state.store.shard(shard).is_none_or(|known| known.epoch.version != version) {
            return;
        }
        if let Some(check) = state.work.load.size_check(shard) {
            check.operations_left = keys_max.saturating_add(1).saturating_sub(keys);
        }
        if keys > keys_max.max(1) {
            state.schedule(vec![SplitWish { shard, key, cause: SplitCause::Large { keys } }]);
        }
    }
}
