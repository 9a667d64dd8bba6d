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
pub(super) struct Drain(Option<NodeId>);

impl Drain {
    pub(super) fn owes_answer(&self) -> bool {
        self.0.is_some()
    }

    pub(super) fn note(&mut self, event: &EventKind) -> Option<Step> {
        let (node, step) = match *event {
            EventKind::DrainStarted { node } => {
                return Some(Step::Drain(*self.0.insert(node), DrainStep::Started));
            }
            EventKind::NodeDrained { node } => (node, DrainStep::Complete),
            EventKind::DrainEnded { node } => (node, DrainStep::Ended),
            _ => return None,
        };
        self.0.take_if(|followed| *followed == node);
        Some(Step::Drain(node, step))
    }

    pub(super) fn update(&mut self, cluster: &Cluster, last_told: Time) -> Option<Step> {
        let node = self.0.take_if(|_| cluster.runtime.now() >= last_told + STUCK_AFTER)?;
        Some(Step::Drain(node, DrainStep::Stuck(cluster.placement.note())))
    }
}
