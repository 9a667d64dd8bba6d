//! Takes nodes out of service. `repair` and `leaders` empty such a node. This module stores the request, and *releases*
//! the node once it is empty: it then no longer counts towards the majority that keeps the ledger.

use super::driver::Author;
use super::state::State;
use super::view::{ClusterView, NodeView, ShardView};
use super::{DrainProgress, OperatorRequest, RequestResult, repair};
use crate::event::EventKind;
use crate::id::NodeId;

/// A node that is in service again, or else a drained one that is empty. As with Raft's single-server changes, the previous
/// change must be recorded first, so that consecutive majorities overlap.
pub(super) fn next_release(view: &ClusterView) -> Option<NodeId> {
    // The node may have a replica of a new shard that placement has not heard of.
    let is_empty = |it: &NodeView| !it.holds_replicas && view.shards_on(it.id).next().is_none();
    let returned = view.nodes.iter().filter(|it| it.is_released && !it.is_draining);
    let emptied = view.nodes.iter().filter(|it| it.is_draining && !it.is_released && is_empty(it));
    returned.chain(emptied).next().filter(|_| view.is_all_recorded).map(|it| it.id)
}

impl State {
    pub(super) fn set_draining(&mut self, node: NodeId, is_draining: bool) {
        if self.is_draining(node) == is_draining {
            return;
        }
        let mut drains = self.store.drains();
        toggle(&mut drains.requested, node);
        self.store.set_drains(drains);
        self.trace.record(match is_draining {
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
        self.work.take_overs.clear();
        self.work.next_check_at = self.now();
        self.sync_all();
    }

    pub(super) fn is_draining(&self, node: NodeId) -> bool {
        self.store.drains().requested.contains(&node)
    }

    pub(super) fn drains(&self) -> Vec<DrainProgress> {
        let drains = self.store.drains();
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
                is_held_by_sites: shards()
                    .filter(lacks_spare)
                    .any(|shard| repair::candidates(&view, shard, node).next().is_some()),
                is_complete: shards().next().is_none()
                    && drains.released.contains(&node)
                    && self.is_release_recorded(node),
            }
        };
        drains.requested.iter().map(progress).collect()
    }

    /// Ends the requests of the drains that are complete.
    pub(super) fn finish_drains(&mut self) {
        for node in self.store.drains().released {
            let request = OperatorRequest::Drain(node);
            if self.open_ticket(&request).is_some()
                && self.drains().iter().any(|it| it.node == node && it.is_complete)
            {
                self.finish(&request, &RequestResult::Done);
            }
        }
    }

    pub(super) fn toggle_release(&mut self, node: NodeId) {
        let mut drains = self.store.drains();
        toggle(&mut drains.released, node);
        self.store.set_drains(drains);
        self.work.recovery.released_in.insert(node, self.store.ledger().version);
        self.sync_all();
        if self.is_draining(node) {
            self.trace.record(EventKind::NodeDrained { node });
        }
    }
}

fn toggle(sorted: &mut Vec<NodeId>, node: NodeId) {
    match sorted.binary_search(&node) {
        Ok(at) => _ = sorted.remove(at),
        Err(at) => sorted.insert(at, node),
    }
}
