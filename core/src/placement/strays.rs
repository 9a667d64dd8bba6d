//! Finds replicas that are no members, although placement has no record of their removal. Either it has lost that
//! record, or their node has returned with a disk on which they still exist.

use std::time::Duration;

use super::store::ReplicaLocation;
use super::{OWNER, Placement};
use crate::guard::GuardMessage;
use crate::id::{NodeId, ReplicaId, ShardId};

/// Most replicas that placement does not know are new, and in their leader's next report.
const DELAY: Duration = Duration::from_secs(1);

impl Placement {
    /// Checks the replicas that a node holds.
    pub(super) fn find_strays(&self, node: NodeId, held: &[(ShardId, ReplicaId)]) {
        plant!(StraysKept => return);
        for &(shard, replica) in held {
            if self.is_stray(shard, replica) && self.0.active.borrow_mut().strays.insert(replica) {
                self.0.runtime.spawn(
                    OWNER,
                    self.clone().check_stray(ReplicaLocation { shard, node }, replica),
                );
            }
        }
    }

    fn is_stray(&self, shard: ShardId, replica: ReplicaId) -> bool {
        let store = &self.0.store;
        let is_no_member = match store.shard(shard) {
            Some(known) => known.members.iter().all(|member| member.replica != replica),
            None => store.is_absorbed(shard),
        };
        is_no_member
            && store.removed_replica(replica).is_none()
            && store.ordered_learners(shard).iter().all(|(ordered, _)| *ordered != replica)
    }

    async fn check_stray(self, location: ReplicaLocation, replica: ReplicaId) {
        self.0.runtime.sleep(DELAY).await;
        if self.is_stray(location.shard, replica) && self.is_removed(location.shard, replica).await
        {
            self.0.store.add_removed_replica(replica, location);
            self.ensure_destroyed(replica);
        }
        self.0.active.borrow_mut().strays.remove(&replica);
    }

    async fn is_removed(&self, shard: ShardId, replica: ReplicaId) -> bool {
        let is_absorbed = self.0.store.is_absorbed(shard);
        let Some(leader) = self.leader(shard).filter(|_| !is_absorbed) else { return is_absorbed };
        let answer = self.ask(leader, Some(shard), GuardMessage::AskRemoved(replica)).await;
        matches!(answer, Some(GuardMessage::Removed(true)))
    }
}
