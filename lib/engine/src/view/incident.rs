//! Faults and their effect.

use serde::{Deserialize, Serialize};

/// A fault and its impact. Simultaneous faults count as one, such as the cut links of an isolated node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Incident"))]
#[serde(rename_all = "camelCase")]
pub struct IncidentView {
    /// Its text in the event list.
    pub text: String,
    /// What failed.
    pub fault: Fault,
    /// The node that it affected, if it was a single one.
    pub node: Option<u16>,
    /// When it happened.
    pub at_ns: u64,
    /// When it ended, such as when the node restarted; `None` while it is active.
    pub ended_ns: Option<u64>,
    /// The first key range that it made unavailable for writes: first key, and last key inclusive.
    pub affected_keys: Option<(u64, u64)>,
    /// Time from the fault until a replica asked for votes, in an outage that it caused.
    pub noticed_after_ns: Option<u64>,
    /// Time until all keys were writable again.
    pub recovered_after_ns: Option<u64>,
    /// The length of the longest outage that it caused; `None` while one lasts, or if there was none.
    pub outage_ns: Option<u64>,
    /// The nodes that ended these outages.
    pub elected: Vec<u16>,
}

/// What failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Fault {
    /// The node is down.
    Crash {
        /// The node.
        node: u16,
    },
    /// The node is paused.
    Pause {
        /// The node.
        node: u16,
    },
    /// The node is isolated from all other nodes.
    Isolation {
        /// The node.
        node: u16,
    },
    /// Messages from one node to another are lost or held, each pair in one direction.
    Links {
        /// Sender and receiver of each link.
        links: Vec<(u16, u16)>,
    },
    /// Messages from one node to another are slow, or some of them are lost.
    SlowLink {
        /// The sender.
        from: u16,
        /// The receiver.
        to: u16,
    },
    /// The disk is full, stuck or slow, or has lost its data.
    Disk {
        /// The node.
        node: u16,
        /// What is wrong with it.
        state: DiskFault,
    },
    /// The node has stopped applying the entries of a shard.
    Apply {
        /// The node.
        node: u16,
        /// The shard.
        shard: u64,
    },
    /// The node's clock has an offset or a drift.
    Clock {
        /// The node.
        node: u16,
    },
    /// The node is cut off from all clients.
    NoClients {
        /// The node.
        node: u16,
    },
    /// The node is cut off from placement.
    NoPlacement {
        /// The node.
        node: u16,
    },
    /// Placement is down.
    PlacementDown,
}

/// What is wrong with a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DiskFault {
    /// It is full.
    Full,
    /// Flushes do not complete.
    Stuck,
    /// Each flush takes longer.
    Slow,
    /// It has lost all its data.
    Lost,
}

impl Fault {
    /// The node that it affects, if it is a single one.
    #[must_use]
    pub fn node(&self) -> Option<u16> {
        match *self {
            Self::Crash { node }
            | Self::Pause { node }
            | Self::Isolation { node }
            | Self::Disk { node, .. }
            | Self::Apply { node, .. }
            | Self::Clock { node }
            | Self::NoClients { node }
            | Self::NoPlacement { node } => Some(node),
            Self::Links { .. } | Self::SlowLink { .. } | Self::PlacementDown => None,
        }
    }
    /// Whether the fault is located at this node and can stop writes there.
    #[must_use]
    pub fn is_at(&self, node: u16) -> bool {
        match self {
            Self::NoClients { .. } | Self::NoPlacement { .. } | Self::PlacementDown => false,
            Self::Links { links } => links.iter().any(|(from, to)| [*from, *to].contains(&node)),
            Self::SlowLink { from, to } => [*from, *to].contains(&node),
            _ => self.node() == Some(node),
        }
    }
}
