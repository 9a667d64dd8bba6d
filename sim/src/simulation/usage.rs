//! The resources that a run uses: tasks, timers, disk rows and messages. Tests use it to find
//! leaks.

use super::Simulation;
use crate::cluster::Cluster;
use shardscope_core::node::Node;

/// The resources that a run uses; see [`Simulation::usage`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Usage {
    /// The resources of each node, by id.
    pub nodes: Vec<NodeUsage>,
    /// Messages in flight.
    pub in_flight: usize,
    /// Live tasks of placement.
    pub placement_tasks: usize,
    /// Rows on placement's disk.
    pub placement_rows: usize,
}

/// The resources that a node uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeUsage {
    /// Live tasks.
    pub tasks: usize,
    /// Pending timers.
    pub timers: usize,
    /// Durable rows on its disk.
    pub rows: usize,
}

impl Simulation {
    /// The resources that the run uses now.
    #[must_use]
    #[doc(hidden)]
    pub fn usage(&self) -> Usage {
        let Cluster { runtime, nodes, wire, placement, .. } = &self.cluster;
        let (placement_tasks, placement_rows) = placement.usage();
        let usage = |node: &Node| NodeUsage {
            tasks: runtime.task_count(node.id().0),
            timers: runtime.timer_count(node.id().0),
            rows: node.disk().row_counts().1,
        };
        Usage {
            nodes: nodes.iter().map(usage).collect(),
            in_flight: wire.in_flight(|messages| messages.len()),
            placement_tasks,
            placement_rows,
        }
    }
}
