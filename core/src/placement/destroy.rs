//! Destroys replicas that are no longer members of their shard. Placement repeats the order until
//! the node confirms it. While the node is down, it waits for the node's next heartbeat.
//!
//! A *stray* is no member, although placement has no record of its removal. Either it has lost that record, or the node has
//! returned with a disk on which the replica still exists.

use std::time::Duration;

use super::Placement;
use super::state::{State, Task};
use super::store::ReplicaLocation;
use crate::event::{EventKind, PlacementStep};
use crate::guard::GuardMessage;
use crate::id::{NodeId, ReplicaId, ShardId};
use crate::message::{OrderReply, PlacementOrder};

/// Delay before the order is repeated. It doubles each time, up to the maximum.
const RETRY_DELAY: Duration = Duration::from_millis(500);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(8);
/// Most replicas that placement does not know are new, and in their leader's next report.
const STRAY_DELAY: Duration = Duration::from_secs(1);

impl State {
    pub(super) fn ensure_destroyed(&mut self, replica: ReplicaId) {
        self.spawn_once(Task::Destroy(replica), async move |it| it.destroy(replica).await);
    }

    /// Checks the replicas of a node that has sent a heartbeat, and orders the destruction of its removed ones.
    pub(super) fn clean_up(&mut self, node: NodeId, held: &[(ShardId, ReplicaId)]) {
        for &(shard, replica) in held {
            if self.is_stray(shard, replica) {
                let check = async move |it: &Placement| it.check_stray(shard, node, replica).await;
                self.spawn_once(Task::CheckStray(replica), check);
            }
        }
        let removed = self.store.removed_replicas().into_iter().filter(|it| it.1.node == node);
        removed.for_each(|(replica, _)| self.ensure_destroyed(replica));
    }

    fn is_stray(&self, shard: ShardId, replica: ReplicaId) -> bool {
        plant!(StraysKept => return false);
        let is_no_member = match self.store.shard(shard) {
            Some(known) => known.members.iter().all(|member| member.replica != replica),
            None => self.is_absorbed(shard),
        };
        is_no_member
            && self.store.removed_replica(replica).is_none()
            && self.store.ordered_learners(shard).iter().all(|(ordered, _)| *ordered != replica)
    }
}

impl Placement {
    async fn destroy(&self, replica: ReplicaId) {
        // No need to wait until this row is durable: a removed replica never becomes a member
        // again, and after a crash placement would detect its removal again.
        let Some(ReplicaLocation { shard, node }) = self.state().destroyable(replica) else {
            return;
        };
        let step = PlacementStep::Destroy { node, replica };
        self.state().trace.record(EventKind::PlacementStep { shard, step });
        let mut delay = RETRY_DELAY;
        loop {
            match self.order(shard, node, PlacementOrder::Destroy { replica }).await {
                Some(OrderReply::Destroyed) => return self.state().store.forget_removed(replica),
                _ if !self.is_live(node) => return,
                _ => self.0.runtime.sleep(delay).await,
            }
            delay = (delay * 2).min(RETRY_DELAY_MAX);
        }
    }

    async fn check_stray(&self, shard: ShardId, node: NodeId, replica: ReplicaId) {
        self.0.runtime.sleep(STRAY_DELAY).await;
        if self.state().is_stray(shard, replica) && self.is_removed(shard, replica).await {
            self.state().store.add_removed(replica, ReplicaLocation { shard, node });
            self.state().ensure_destroyed(replica);
        }
    }

    async fn is_removed(&self, shard: ShardId, replica: ReplicaId) -> bool {
        let is_absorbed = self.is_absorbed(shard);
        let leader = self.state().leader(shard).filter(|_| !is_absorbed);
        let Some(leader) = leader else { return is_absorbed };
        let answer = self.ask(leader, Some(shard), GuardMessage::AskRemoved(replica)).await;
        matches!(answer, Some(GuardMessage::Removed(true)))
    }
}
