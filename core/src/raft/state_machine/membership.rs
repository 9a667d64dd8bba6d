//! Whether this replica and its peers are members of the shard.

use super::StateMachine;
use crate::raft::message::Sender;
use crate::raft::to_node::ToNode;
use crate::raft::types::{Entry, EntryPayload};

impl StateMachine {
    /// What this replica tells its peers about itself; `None` while it has not applied a membership that
    /// contains it.
    pub(crate) fn as_sender(&self) -> Option<Sender> {
        let applied = self.0.applied.borrow();
        let replica = self.0.address.replica;
        let state = applied.shard.as_ref()?;
        applied.membership.get_node(&replica)?;
        Some(Sender { replica, conf_ver: state.epoch.conf_ver })
    }

    /// Whether `peer` was removed in a newer membership than the one that it knows (TiKV: `handle_stale_msg` in
    /// `fsm/store.rs`).
    pub(crate) fn has_removed(&self, peer: Sender) -> bool {
        let applied = self.0.applied.borrow();
        let newer = applied.shard.as_ref().is_some_and(|s| s.epoch.conf_ver > peer.conf_ver);
        newer && applied.membership.get_node(&peer.replica).is_none()
    }

    /// The `conf_ver` after all membership changes in the log, applied or not; `None` while uninitialized.
    pub(crate) fn conf_ver_in_log(&self) -> Option<u64> {
        let applied = self.0.applied.borrow();
        let conf_ver = applied.shard.as_ref()?.epoch.conf_ver;
        let last = applied.last.map_or(0, |id| id.index);
        let is_ahead = |entry: &Entry| {
            let is_membership = matches!(entry.payload, EntryPayload::Membership(_));
            u64::from(is_membership && entry.log_id.index > last)
        };
        Some(conf_ver + self.log().tail(usize::MAX, is_ahead).iter().sum::<u64>())
    }

    /// Whether this replica has applied its own removal.
    pub(crate) fn is_removed(&self) -> bool {
        self.0.applied.borrow().removed
    }

    /// Reports to the node that, according to a peer, this replica is no longer a member.
    pub(crate) fn report_expelled(&self) {
        (self.0.notify)(ToNode::Expelled(self.0.address));
    }

    /// Reports to the node that a follower lacks entries that it has acknowledged.
    pub(crate) fn report_lost_entries(&self, follower: crate::id::ReplicaAddress) {
        (self.0.notify)(ToNode::LostEntries(follower));
    }
}
