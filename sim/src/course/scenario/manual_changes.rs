//! What a person's own splits, moves and transfers mean for the four phases.
//!
//! A phase is complete once such commands have reached its goal. The later phases build on their result, and never undo
//! it.

use crate::cluster::Cluster;
use crate::command::Command;
use crate::observer::ClusterHistory;
use crate::phase::PhasePlan;
use shardscope_core::key::Key;
use shardscope_core::placement::Layout;

/// The commands so far, as far as they concern the phases.
#[derive(Default)]
pub(super) struct ManualChanges {
    /// The key of the first split, if a command has asked for it before phase 2.
    pub(super) cut: Option<Key>,
    /// Whether the layout may differ from the plan by more than that key.
    pub(super) has_own_layout: bool,
}

impl ManualChanges {
    /// Notes an accepted command. `started` is the last phase that is running or complete.
    pub(super) fn note(&mut self, command: &Command, started: u8) {
        match *command {
            Command::Split { key, .. } if started < 2 && self.cut.is_none() => self.cut = Some(key),
            Command::Split { .. }
            | Command::Move { .. }
            | Command::Merge { .. }
            | Command::Drain { .. } => {
                self.has_own_layout = true;
            }
            _ => {}
        }
    }

    /// Whether they have reached the goal of a phase.
    pub(super) fn complete(&self, phase: u8, cluster: &Cluster, history: &ClusterHistory) -> bool {
        let has_child = || history.working_leader(PhasePlan::CHILD).is_some();
        match phase {
            2 => self.cut.is_some() && cluster.is_reconciled(PhasePlan::PARENT) && has_child(),
            3 | 4 if self.has_own_layout && has_child() => {
                phase == 3 && is_child_copied(cluster) || has_shard_moved(cluster, history)
            }
            _ => false,
        }
    }

    /// The layout that phase 3 or 4 gives the new shard.
    pub(super) fn layout_for(&self, phase: u8, cluster: &Cluster) -> Layout {
        let shard = PhasePlan::CHILD;
        let current = cluster
            .destination(shard)
            .or_else(|| cluster.shard(shard).ok().as_ref().map(Layout::of));
        let Some(mut layout) = current.filter(|_| phase == 3 && self.has_own_layout) else {
            let (voters, learners) = PhasePlan::nodes_of(shard, phase);
            return Layout { voters: voters.to_vec(), learners: learners.to_vec() };
        };
        for node in PhasePlan::NEW_NODES {
            if !layout.voters.contains(&node) && !layout.learners.contains(&node) {
                layout.learners.push(node);
            }
        }
        layout
    }
}

/// Whether both new nodes have the new shard.
fn is_child_copied(cluster: &Cluster) -> bool {
    let Some(target) = cluster.placement.target(PhasePlan::CHILD) else { return false };
    let has_it = |node| target.voters.contains(node) || target.learners.contains(node);
    PhasePlan::NEW_NODES.iter().all(has_it) && cluster.is_reconciled(PhasePlan::CHILD)
}

/// Whether both new nodes vote in one of the two shards, and one of them leads it.
fn has_shard_moved(cluster: &Cluster, history: &ClusterHistory) -> bool {
    [PhasePlan::PARENT, PhasePlan::CHILD].into_iter().any(|shard| {
        let leader = history.working_leader(shard).filter(|it| PhasePlan::NEW_NODES.contains(it));
        let descriptor = leader.and_then(|node| cluster.running_replica(node, shard)?.descriptor);
        let Some(Layout { voters, .. }) =
            descriptor.filter(|it| !it.joint).as_ref().map(Layout::of)
        else {
            return false;
        };
        let is_final = |to: Layout| {
            to.voters.len() == voters.len() && to.voters.iter().all(|it| voters.contains(it))
        };
        PhasePlan::NEW_NODES.iter().all(|node| voters.contains(node))
            && cluster.destination(shard).is_none_or(is_final)
    })
}
