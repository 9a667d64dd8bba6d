//! Follows the last drain that a command has asked for. The narrator tells its moves like any others.

use std::time::Duration;

use super::step::{DrainStep, Step};
use crate::cluster::Cluster;
use shardscope_core::event::EventKind;
use shardscope_core::id::NodeId;
use shardscope_core::runtime::Time;

/// A drain counts as stuck if nothing was told for this long. Placement takes up to 4 s to confirm that a node is empty.
const STUCK_AFTER: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Drain {
    followed: Option<NodeId>,
    /// The nodes that are empty, but must not be switched off until a majority has recorded that.
    emptied: Vec<NodeId>,
}

impl Drain {
    pub(super) fn owes_answer(&self) -> bool {
        self.followed.is_some()
    }

    pub(super) fn note(&mut self, event: &EventKind) -> Option<Step> {
        match *event {
            EventKind::DrainStarted { node } => {
                Some(Step::Drain(*self.followed.insert(node), DrainStep::Started))
            }
            EventKind::NodeDrained { node } => {
                self.emptied.push(node);
                None
            }
            EventKind::DrainEnded { node } => Some(self.end(node, DrainStep::Ended)),
            _ => None,
        }
    }

    pub(super) fn update(&mut self, cluster: &Cluster, last_told: Time) -> Option<Step> {
        let is_complete = |node: &NodeId| {
            cluster.placement.drains().iter().any(|it| it.node == *node && it.is_complete)
        };
        if let Some(node) = self.emptied.iter().copied().find(is_complete) {
            return Some(self.end(node, DrainStep::Complete));
        }
        let node = self.followed.take_if(|_| cluster.runtime.now() >= last_told + STUCK_AFTER)?;
        Some(Step::Drain(node, DrainStep::Stuck(cluster.placement_note())))
    }

    fn end(&mut self, node: NodeId, step: DrainStep) -> Step {
        self.followed.take_if(|followed| *followed == node);
        self.emptied.retain(|other| *other != node);
        Step::Drain(node, step)
    }
}
