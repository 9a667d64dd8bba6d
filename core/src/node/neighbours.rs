//! Tracks the nodes with which this one shares shards.
//!
//! Sleeping replicas exchange no heartbeats. Instead, each node regularly sends its neighbours one `NodeUp` message,
//! which counts as a heartbeat of every sleeping leader on that node. If these messages stop, the followers wake early
//! enough to campaign at the same time as if they had been awake.

use std::time::Duration;

use litemap::LiteMap;

use crate::id::{NodeId, ReplicaId};
use crate::runtime::Time;

/// The nodes with which this one shares shards, asleep or not.
#[derive(Default)]
pub(super) struct Neighbours(LiteMap<NodeId, Neighbour>);

#[derive(Default)]
struct Neighbour {
    /// When the node last sent `NodeUp`, or last agreed to put replicas to sleep.
    last_heard_at: Time,
    /// Whether the node has been silent for too long.
    is_missing: bool,
    /// Whether a leader has found the node slow, and it has not answered promptly since.
    is_slow: bool,
    /// The smallest replica id that the node's disk accepts. Older replicas are lost.
    min_replica_id: ReplicaId,
}

impl Neighbours {
    pub(super) fn record_contact(&mut self, node: NodeId, now: Time) {
        let neighbour = self.0.entry(node).or_default();
        (neighbour.last_heard_at, neighbour.is_missing) = (now, false);
    }

    /// Records a `NodeUp` message. Returns whether the node's disk was replaced since its last one.
    pub(super) fn record_node_up(
        &mut self,
        node: NodeId,
        min_replica_id: ReplicaId,
        now: Time,
    ) -> bool {
        self.record_contact(node, now);
        let neighbour = self.0.get_mut(&node);
        neighbour.is_some_and(|n| {
            std::mem::replace(&mut n.min_replica_id, min_replica_id) < min_replica_id
        })
    }

    pub(super) fn last_heard(&self, node: NodeId) -> Option<Time> {
        self.0.get(&node).map(|neighbour| neighbour.last_heard_at)
    }

    /// Whether a node is missing or unknown.
    pub(super) fn is_missing(&self, node: NodeId) -> bool {
        self.0.get(&node).is_none_or(|neighbour| neighbour.is_missing)
    }

    pub(super) fn is_slow(&self, node: NodeId) -> bool {
        self.0.get(&node).is_some_and(|neighbour| neighbour.is_slow)
    }

    pub(super) fn set_slow(&mut self, node: NodeId, is_slow: bool) {
        if let Some(neighbour) = self.0.get_mut(&node) {
            neighbour.is_slow = is_slow;
        }
    }

    /// Marks nodes that have been silent for `timeout` as missing. Returns whether any of them is newly
    /// missing.
    pub(super) fn find_missing(&mut self, now: Time, timeout: Duration) -> bool {
        let mut has_new = false;
        for (_, neighbour) in self.0.iter_mut() {
            let is_missing = now.since(neighbour.last_heard_at) >= timeout;
            has_new |= is_missing && !std::mem::replace(&mut neighbour.is_missing, is_missing);
        }
        has_new
    }

    /// Keeps exactly the nodes in `sharing`.
    pub(super) fn update(&mut self, sharing: &[NodeId], now: Time) {
        self.0.retain(|node, _| sharing.contains(node));
        for node in sharing {
            if self.0.get(node).is_none() {
                self.record_contact(*node, now);
            }
        }
    }

    /// The nodes, and whether each is missing.
    pub(super) fn nodes(&self) -> impl Iterator<Item = (NodeId, bool)> {
        self.0.iter().map(|(node, neighbour)| (*node, neighbour.is_missing))
    }
}
