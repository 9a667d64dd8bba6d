//! Destroys replicas that are no longer members of their shard. Placement repeats the order until
//! the node confirms it. While the node is down, it waits for the node's next heartbeat.

use std::time::Duration;

use super::{OWNER, Placement};
use crate::event::{EventKind, PlacementStep};
use crate::id::{NodeId, ReplicaId};
use crate::message::{OrderReply, PlacementOrder};

/// Delay before the order is repeated. It doubles each time, up to the maximum.
const RETRY_DELAY: Duration = Duration::from_millis(500);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(8);

impl Placement {
    pub(super) fn ensure_destroyed(&self, replica: ReplicaId) {
        if self.0.active.borrow_mut().destroying.insert(replica) {
            self.0.runtime.spawn(OWNER, self.clone().destroy(replica));
        }
    }

    /// Orders the destruction of all removed replicas on a node that has sent a heartbeat.
    pub(super) fn destroy_removed_replicas(&self, node: NodeId) {
        let mut removed = self.0.store.removed_replicas();
        removed.retain(|(_, location)| location.node == node);
        removed.into_iter().for_each(|(replica, _)| self.ensure_destroyed(replica));
    }

    async fn destroy(self, replica: ReplicaId) {
        // No need to wait until this row is durable: a removed replica never becomes a member
        // again, and after a crash placement would detect its removal again.
        if let Some(location) = self.destroyable(replica) {
            let step = PlacementStep::Destroy { node: location.node, replica };
            self.0.trace.record(EventKind::PlacementStep { shard: location.shard, step });
            let order =
                || self.order(location.shard, location.node, PlacementOrder::Destroy { replica });
            let mut delay = RETRY_DELAY;
            loop {
                if let Some(OrderReply::Destroyed) = order().await {
                    self.0.store.forget_removed_replica(replica);
                    break;
                }
                if !self.is_live(location.node) {
                    break;
                }
                self.0.runtime.sleep(delay).await;
                delay = (delay * 2).min(RETRY_DELAY_MAX);
            }
        }
        self.0.active.borrow_mut().destroying.remove(&replica);
    }
}
