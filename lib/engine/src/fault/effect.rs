//! What faults do, and what a node can still do despite them.

use serde::{Deserialize, Serialize};

use super::Fault;

/// What a fault does to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum Effect {
    /// A process loses its memory, and stays down until it is restarted.
    EndsProcess,
    /// No task of the node runs.
    StopsTasks,
    /// Nothing becomes durable on the node.
    StopsFlushes,
    /// Flushes take longer than usual.
    SlowsFlushes,
    /// The node has lost data that were durable.
    LosesData,
    /// The node applies no entries, or one of its replicas does not.
    StopsApply,
    /// Messages between some nodes are lost or held.
    BreaksLinks,
    /// Messages between two nodes are slow or unreliable.
    SlowsLinks,
    /// The node reaches no other node.
    Isolates,
    /// Clients do not reach the node.
    BlocksClients,
    /// Placement does not reach the node, or reaches no node.
    BlocksPlacement,
    /// The node's clock is wrong.
    SkewsClock,
    /// A crash of the node does not end the fault.
    SurvivesCrash,
}

/// The combined effects of the faults of a node or a replica. Checkers, views and sentences all judge health by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Health(u32);

impl Health {
    /// The health of a node with these faults.
    pub fn of<'a>(faults: impl Iterator<Item = &'a Fault>) -> Self {
        Self(faults.flat_map(Fault::effects).fold(0, |bits, effect| bits | 1 << *effect as u32))
    }

    /// Whether one of the faults has this effect.
    #[must_use]
    pub fn has(self, effect: Effect) -> bool {
        self.0 & 1 << effect as u32 != 0
    }

    /// Whether the node runs, and its writes become durable.
    #[must_use]
    pub fn can_store(self) -> bool {
        !self.has(Effect::StopsTasks) && !self.has(Effect::StopsFlushes)
    }

    /// Whether it also flushes as fast as usual.
    #[must_use]
    pub fn can_store_promptly(self) -> bool {
        self.can_store() && !self.has(Effect::SlowsFlushes)
    }

    /// Whether it stores entries and applies them.
    #[must_use]
    pub fn can_apply(self) -> bool {
        self.can_store() && !self.has(Effect::StopsApply)
    }

    /// Whether it stores entries, and clients reach it.
    #[must_use]
    pub fn can_serve(self) -> bool {
        self.can_store() && !self.has(Effect::BlocksClients)
    }

    /// Whether it does all of that promptly, and placement reaches it. A wrong clock does not hinder that.
    #[must_use]
    pub fn is_healthy(self) -> bool {
        self.can_store_promptly()
            && self.can_apply()
            && self.can_serve()
            && !self.has(Effect::BlocksPlacement)
    }
}
