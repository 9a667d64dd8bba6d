//! Follows a merge, from the freeze of the right shard to its absorption by the left one.

use super::step::{MergeProgress, Step};
use crate::cluster::Cluster;
use shardscope_core::event::{EventKind, MergeStep, PlacementStep};
use shardscope_core::id::{NodeId, ShardId};

#[derive(Default)]
pub(super) struct Merge {
    /// The left and the right shard, once placement has begun.
    shards: Option<(ShardId, ShardId)>,
    progress: Option<MergeProgress>,
    /// The index of the last entry that was applied.
    index: u64,
    /// The node that absorbed the right shard first.
    first_node: Option<NodeId>,
}

impl Merge {
    pub(super) fn left(&self) -> Option<ShardId> {
        self.shards.map(|(left, _)| left)
    }

    /// Notes an event. `shard` is either of the two.
    pub(super) fn note(&mut self, shard: ShardId, event: &EventKind) -> Option<Step> {
        let step = match *event {
            EventKind::MergeStarted { left, right } if [left, right].contains(&shard) => {
                self.shards.get_or_insert((left, right));
                MergeProgress::Started
            }
            EventKind::MergeProposed { step: MergeStep::Freeze, .. } => {
                MergeProgress::FreezeProposed
            }
            EventKind::ShardFrozen { .. } => MergeProgress::Frozen,
            EventKind::PlacementStep {
                step: PlacementStep::Merge { step: MergeStep::Absorb, .. },
                ..
            } => MergeProgress::Confirmed,
            EventKind::MergeProposed { step: MergeStep::Absorb, .. } => {
                MergeProgress::AbsorbProposed
            }
            EventKind::MergeApplied { .. } => MergeProgress::Absorbed,
            _ => return None,
        };
        let (left, right) = self.shards?;
        // A lagging replica can still apply the steps of an earlier merge.
        let is_next = step as u8 == self.progress.map_or(0, |last| last as u8 + 1);
        if !is_next || ![Some(left), Some(right)].contains(&event.shard()) {
            return None;
        }
        self.progress = Some(step);
        self.first_node = event.node().filter(|_| step == MergeProgress::Absorbed);
        if let EventKind::ShardFrozen { index, .. } | EventKind::MergeApplied { index, .. } = *event
        {
            self.index = index;
        }
        Some(Step::Merge { left, right, index: self.index, step })
    }

    /// The last step, once the healthy nodes have absorbed the right shard.
    pub(super) fn ending(&self, cluster: &Cluster) -> Option<Step> {
        let ((left, right), first) = (self.shards?, self.first_node?);
        let is_awaited = |node| {
            cluster.can_replicate(left, first, node)
                && cluster.running_replica(node, right).is_some()
        };
        let is_done = !cluster.nodes.iter().any(|node| is_awaited(node.id()));
        is_done.then_some(Step::Merge { left, right, index: self.index, step: MergeProgress::Done })
    }
}
