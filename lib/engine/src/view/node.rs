//! The view of a node, for runs from any source.

use serde::{Deserialize, Serialize};

use crate::id::NodeId;
use crate::network::Payload;
use crate::runtime::Runtime;
use crate::traffic::Traffic;
use crate::wire::SimulatedWire;

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Node"))]
#[serde(rename_all = "camelCase")]
pub struct NodeView {
    /// 1 to 5.
    pub id: u16,
    /// `n1` to `n5`.
    pub name: String,
    /// Up, paused or down.
    pub status: NodeStatus,
    /// Whether all links to and from it are cut.
    pub isolated: bool,
    /// How long a flush of its disk takes.
    pub flush_latency_ns: u64,
    /// The offset of its clock; `None` if it is unknown, as on real machines.
    pub clock_offset_ns: Option<i64>,
    /// Whether it has replicas, but none that votes.
    pub has_no_voter: bool,
    /// Client operations that it served in the last virtual second.
    pub ops_per_second: u32,
    /// Client operations in its queue.
    pub queued: u32,
    /// The number of times that it has started.
    pub starts: u32,
    /// How many replicas it has of the [sleeping ranges](super::View::sleeping_ranges).
    pub sleeping_replicas: u32,
}

impl NodeView {
    /// A node without faults and without load, named after its number. Its clock's offset is unknown.
    #[must_use]
    pub fn new(id: NodeId, status: NodeStatus, starts: u32) -> Self {
        Self {
            id: id.0,
            name: id.to_string(),
            status,
            isolated: false,
            flush_latency_ns: 0,
            clock_offset_ns: None,
            has_no_voter: false,
            ops_per_second: 0,
            queued: 0,
            starts,
            sleeping_replicas: 0,
        }
    }

    /// Adds the simulated state of the node's links and clock. `nodes` is the number of nodes in the cluster.
    #[must_use]
    pub fn simulated<P: Payload>(
        self,
        wire: &SimulatedWire<P>,
        runtime: &Runtime,
        nodes: u16,
    ) -> Self {
        let id = NodeId(self.id);
        let others = (1..=nodes).map(NodeId).filter(|other| *other != id);
        let mut links =
            others.flat_map(|other| [Traffic::between(id, other), Traffic::between(other, id)]);
        let [own_ns, now_ns] =
            [runtime.node_now(id.0), runtime.now()].map(|time| time.as_nanos().cast_signed());
        Self {
            isolated: nodes > 1 && links.all(|link| wire.is_cut(&link)),
            clock_offset_ns: Some(own_ns - now_ns),
            ..self
        }
    }

    /// Whether the node is up.
    #[must_use]
    pub fn is_up(&self) -> bool {
        self.status == NodeStatus::Up
    }
}

/// The status of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum NodeStatus {
    /// Running.
    Up,
    /// Paused. It keeps its memory.
    Paused,
    /// Crashed. Only its disk remains.
    Down,
}
