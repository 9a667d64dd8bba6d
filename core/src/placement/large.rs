//! Splits shards that have too many keys (TiKV: `region-max-keys`). A split or a move writes a whole shard at once.

use std::time::Duration;

use super::{OWNER, Placement};
use crate::event::EventKind;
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

impl Placement {
    /// Lets placement split each shard that has more than `keys` keys in the middle. `None` means never.
    pub fn set_shard_keys_max(&self, keys: Option<u64>) {
        self.0.shard_keys_max.set(keys);
    }

    /// Measures a shard that its leader has just reported, if it may have grown too large.
    pub(super) fn check_size(&self, leader: NodeId, LedShard { descriptor, load, .. }: &LedShard) {
        let Some(keys_max) = self.0.shard_keys_max.get() else { return };
        let (shard, now, mut tracker) =
            (descriptor.shard, self.0.runtime.now(), self.0.load.borrow_mut());
        let Some(check) = tracker.size_check(shard) else { return };
        check.operations_left =
            check.operations_left.saturating_sub(load.operations_per_second.into());
        if check.operations_left == 0 || now >= check.due_at {
            // This holds if the leader does not answer.
            *check = SizeCheck { operations_left: keys_max / 8, due_at: now + INTERVAL_MAX };
            self.0.runtime.spawn(OWNER, self.clone().split_if_large(shard, leader, keys_max));
        }
    }

    async fn split_if_large(self, shard: ShardId, leader: NodeId, keys_max: u64) {
        let reply = self.order(shard, leader, PlacementOrder::Measure).await;
        let Some(OrderReply::Measured { version, keys, middle }) = reply else { return };
        if self.0.store.shard(shard).is_none_or(|known| known.epoch.version != version) {
            return;
        }
        if let Some(check) = self.0.load.borrow_mut().size_check(shard) {
            check.operations_left = keys_max.saturating_add(1).saturating_sub(keys);
        }
        if keys > keys_max.max(1) && self.may_split(shard) {
            self.0.trace.record(EventKind::ShardLarge { shard, keys, key: middle });
            self.request_split(shard, middle);
        }
    }
}
