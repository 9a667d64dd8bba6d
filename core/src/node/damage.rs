//! Damaged replicas. The node does not start them, and placement replaces them like those on a lost disk.

use super::Node;
use crate::event::EventKind;
use crate::id::{ReplicaAddress, ReplicaId};
use crate::raft::rows;

impl Node {
    /// Fences off replicas whose rows cannot be read. Must be called before the node starts.
    #[doc(hidden)]
    pub fn fence_off(&self, damaged: Vec<ReplicaId>) {
        plant!(DamagedRowsServed => return);
        for replica in damaged {
            self.fence(self.address(rows::shard_of(self.disk(), replica), replica));
        }
    }

    /// Stops a replica that cannot apply its log, and fences it off.
    pub(super) fn mark_damaged(&self, address: ReplicaAddress) {
        if self.stop_replica(address) {
            self.fence(address);
        }
    }

    /// Fences off a replica that does not run.
    pub(super) fn fence(&self, address: ReplicaAddress) {
        let ReplicaAddress { node, shard, replica } = address;
        self.0.context.trace.record(EventKind::ReplicaLost { node, shard, replica });
        rows::fence(self.disk(), shard, replica);
        self.0.damaged.borrow_mut().push(replica);
    }

    /// The replicas that are fenced off and not destroyed yet.
    #[doc(hidden)]
    pub fn damaged(&self) -> Vec<ReplicaId> {
        let mut damaged = self.0.damaged.borrow_mut();
        damaged.retain(|replica| rows::is_damaged(self.disk(), *replica));
        damaged.clone()
    }
}
