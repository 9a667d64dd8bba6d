//! Tracks from events which replicas are permanently destroyed. Used by `S10` and `S11`.

use std::collections::BTreeSet;

use super::unflushed_writes::UnflushedWrites;
use crate::options::Options;
use shardscope_core::event::{Event, EventKind};
use shardscope_core::id::{NodeId, ReplicaId};

/// How many destroyed replicas are remembered: the newest ones. Messages for older ones have long
/// been answered.
const TOMBSTONES_MAX: usize = 1 << 14;

/// The replicas that are permanently destroyed.
pub(super) struct Tombstones {
    destroyed: BTreeSet<(ReplicaId, NodeId)>,
    unflushed: UnflushedWrites<ReplicaId>,
}

impl Tombstones {
    pub(super) fn new(options: &Options) -> Self {
        Self { destroyed: BTreeSet::new(), unflushed: UnflushedWrites::new(options) }
    }

    /// Records destructions, and removes those that a crash undoes.
    pub(super) fn on_event(&mut self, event: &Event) {
        for replica in self.unflushed.on_event(event) {
            if let Some(node) = event.kind.node() {
                self.destroyed.remove(&(replica, node));
            }
        }
        if let EventKind::ReplicaDestroyed { node, replica, .. } = event.kind {
            self.unflushed.write(node, event.time, replica);
            self.destroyed.insert((replica, node));
            if self.destroyed.len() > TOMBSTONES_MAX {
                self.destroyed.pop_first();
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.destroyed.is_empty()
    }

    /// Whether the replica was destroyed, and no crash has undone that.
    pub(super) fn contains(&self, node: NodeId, replica: ReplicaId) -> bool {
        self.destroyed.contains(&(replica, node))
    }
}
