//! Takes nodes out of service. `repair` and `leaders` empty such a node. This module stores the request, and *releases*
//! the node once it is empty: it then no longer counts towards the majority that keeps the ledger.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::driver::Author;
use super::view::{ClusterView, ShardView};
use super::{Placement, repair};
use crate::event::EventKind;
use crate::id::NodeId;

/// How far the drain of a node has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DrainProgress {
    /// The node.
    pub node: NodeId,
    /// How many shards it leads.
    pub leaders: usize,
    /// How many shards have a replica on it.
    pub replicas: usize,
    /// For how many of these there is no other node.
    pub without_spare: usize,
    /// Whether the cluster no longer needs the node.
    pub is_complete: bool,
}

impl fmt::Display for DrainProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, leaders, replicas, without_spare, is_complete } = *self;
        let counted = |count, noun| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        if is_complete {
            return write!(f, "{node} is drained, and can be switched off");
        } else if replicas == 0 {
            return write!(
                f,
                "{node} has left its shards, and placement waits for the nodes to confirm that"
            );
        }
        let (held, led) = (counted(replicas, "replica"), counted(leaders, "shard"));
        write!(f, "{node} is being drained: it has {held} and leads {led}")?;
        if without_spare > 0 {
            write!(f, ", and there is no spare node for {}", counted(without_spare, "replica"))?;
        }
        Ok(())
    }
}

impl Placement {
    /// Takes a node out of service, or returns it. Placement moves the leaderships and replicas of such a node to others,
    /// and gives it no new ones. A replica stays until another node can take it.
    pub fn set_draining(&self, node: NodeId, is_draining: bool) {
        if self.is_draining(node) == is_draining {
            return;
        }
        let mut drains = self.0.store.drains();
        toggle(&mut drains.requested, node);
        self.0.store.set_drains(drains);
        self.0.trace.record(match is_draining {
            true => EventKind::DrainStarted { node },
            false => EventKind::DrainEnded { node },
        });
        if !is_draining {
            for shard in self.view().shards {
                if let Some(target) = repair::cancellation(&shard, node) {
                    self.set_target(shard.descriptor.shard, target, Author::Repair);
                }
            }
        }
        self.0.take_overs.take();
        self.0.next_check_at.take();
        self.sync_all();
    }

    /// Whether an operator has taken the node out of service. It need not be empty yet.
    pub fn is_draining(&self, node: NodeId) -> bool {
        self.0.store.drains().requested.contains(&node)
    }

    /// The progress of all nodes that are out of service.
    pub fn drains(&self) -> Vec<DrainProgress> {
        let drains = self.0.store.drains();
        let progress = |&node: &NodeId| {
            let view = self.view();
            let shards = || view.shards_on(node);
            let lacks_spare = |shard: &&ShardView| {
                shard.target.contains(node) && repair::spares(&view, shard, node).next().is_none()
            };
            DrainProgress {
                node,
                leaders: shards().filter(|it| it.leader == Some(node)).count(),
                replicas: shards().count(),
                without_spare: shards().filter(lacks_spare).count(),
                is_complete: shards().next().is_none()
                    && drains.released.contains(&node)
                    && self.is_release_recorded(node),
            }
        };
        drains.requested.iter().map(progress).collect()
    }

    /// Releases one node that is empty, or takes back one that is in service again. As with Raft's single-server
    /// changes, the previous change must be recorded first, so that consecutive majorities overlap.
    pub(super) fn release_drained(&self, view: &ClusterView) {
        let mut drains = self.0.store.drains();
        // The node may have a replica of a new shard that placement has not heard of.
        let is_empty = |node| !self.holds_replicas(node) && view.shards_on(node).next().is_none();
        let returned = drains.released.iter().filter(|node| !drains.requested.contains(node));
        let emptied = drains
            .requested
            .iter()
            .filter(|node| !drains.released.contains(node) && is_empty(**node));
        let Some(&node) = returned.chain(emptied).next().filter(|_| self.is_all_recorded()) else {
            return;
        };
        toggle(&mut drains.released, node);
        self.0.store.set_drains(drains);
        self.0.recovery.borrow_mut().released_in.insert(node, self.0.store.ledger().version);
        self.sync_all();
        if self.is_draining(node) {
            self.0.trace.record(EventKind::NodeDrained { node });
        }
    }
}

fn toggle(sorted: &mut Vec<NodeId>, node: NodeId) {
    match sorted.binary_search(&node) {
        Ok(at) => _ = sorted.remove(at),
        Err(at) => sorted.insert(at, node),
    }
}
