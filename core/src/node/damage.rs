//! Damaged replicas. The node does not start them, and placement replaces them like those on a lost disk.

use super::Node;
use crate::id::{ReplicaAddress, ReplicaId};
use crate::raft::rows;

impl Node {
    /// Fences off replicas whose rows cannot be read. Must be called before the node starts.
    #[doc(hidden)]
    pub fn fence_off(&self, damaged: Vec<ReplicaId>) {
        damaged.iter().for_each(|replica| rows::fence_off(self.disk(), *replica));
        self.0.damaged.replace(damaged);
    }

    /// Stops a replica that cannot apply its log, and fences it off.
    pub(super) fn mark_damaged(&self, address: ReplicaAddress) {
        if self.stop_replica(address) {
            rows::fence_off(self.disk(), address.replica);
            self.0.damaged.borrow_mut().push(address.replica);
        }
    }

    /// The replicas that are fenced off and not destroyed yet.
    pub(super) fn damaged(&self) -> Vec<ReplicaId> {
        let mut damaged = self.0.damaged.borrow_mut();
        damaged.retain(|replica| rows::is_damaged(self.disk(), *replica));
        damaged.clone()
    }
}
