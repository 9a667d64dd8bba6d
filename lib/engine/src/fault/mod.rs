//! Faults: what can fail, and one row for each kind with its events, effects, sentences and buttons.
//!
//! Checkers, causes and the page ask for the [`Effect`] of a fault, so they need no change for a new kind. An
//! effect has no size: a fault that slows flushes must also record `DiskSlowed`, from which the checkers learn how much.

mod active;
mod commands;
mod effect;
mod links;
mod table;

use serde::{Deserialize, Serialize};

pub use active::ActiveFaults;
pub use effect::{Effect, Health};
pub use table::{Button, Row};

use table::{button, faults};

use crate::command::Command as C;
use crate::event::EventKind as E;
use crate::id::{NodeId, ShardId};
use crate::traffic::ExternalPeer::{Clients, Placement};
use crate::traffic::LinkFaults;

/// What has failed, and where.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "camelCase")]
#[allow(missing_docs, reason = "the names of the fields say what they hold")]
pub enum Fault {
    /// The node is down.
    Crash { node: u16 },
    /// The node is paused.
    Pause { node: u16 },
    /// The node is isolated from all other nodes.
    Isolation { node: u16 },
    /// Messages are lost or held on these links, each from a sender to a receiver.
    Links { links: Vec<(u16, u16)> },
    /// Messages from one node to another are slow, or some of them are lost.
    SlowLink { from: u16, to: u16 },
    /// Something is wrong with the node's disk.
    Disk { node: u16, state: DiskFault },
    /// The node has stopped applying the entries of a shard.
    Apply { node: u16, shard: u64 },
    /// The node's clock has an offset or a drift.
    Clock { node: u16 },
    /// The node is cut off from all clients.
    NoClients { node: u16 },
    /// The node is cut off from placement.
    NoPlacement { node: u16 },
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

// A row for each kind. `begins` and `ends` name its events, and `table::Row` explains the fields after `effects`. The
// page lists buttons and badges in this order. In a row, `node` and `shard` are ids, which print as `n1` and `shard_a`.
faults! {
    given node, shard, usual_flush_ns;

    Crash { node } {
        begins: [E::NodeCrashed { node, .. }, E::ProcessEnded { node, .. }],
        ends: E::NodeStarted { .. } | E::ProcessStarted { .. },
        effects: [EndsProcess, StopsTasks, SurvivesCrash],
        name: "crashed",
        active: format!("**{node}** is down"),
        over: format!("**{node}** is back"),
        inject: button(C::Crash { node }, "Crash", "Stop the node at once. Writes that its disk has not flushed are lost (K)"),
        repair: button(C::Restart { node }, "Restart", "Start it again from its disk (K)"),
        remedy: Some(format!("Restart {node}")),
    }
    Pause { node } {
        begins: [E::NodePaused { node }],
        ends: E::NodeResumed { .. },
        effects: [StopsTasks],
        name: "paused",
        active: format!("**{node}** is paused"),
        over: format!("**{node}** is back"),
        inject: button(C::Pause { node }, "Suspend", "Pause the node: it stops, but keeps its memory"),
        repair: button(C::Resume { node }, "Resume", "Resume it where it stopped"),
        remedy: Some(format!("Resume {node}")),
    }
    Isolation { node } {
        effects: [BreaksLinks, Isolates, SurvivesCrash],
        name: "cut off",
        active: format!("**{node}** has lost contact with the other nodes"),
        over: format!("**{node}** reaches the other nodes again"),
        inject: None,
        repair: None,
        remedy: None,
    }
    Disk { node, state: DiskFault::Stuck } {
        begins: [E::DiskHeld { node }, E::StoreStuck { node }],
        ends: E::DiskReleased { .. } | E::StoreReleased { .. },
        effects: [StopsFlushes, SurvivesCrash],
        name: "disk stuck",
        active: format!("The disk of **{node}** is stuck"),
        over: format!("The disk of **{node}** works again"),
        inject: button(C::HoldDisk { node }, "Hold disk", "Stop flushing: a crash then loses all later writes"),
        repair: button(C::ReleaseDisk { node }, "Release disk", "Flush again"),
        remedy: Some(format!("Release {node}’s disk")),
    }
    Disk { node, state: DiskFault::Full } {
        begins: [E::DiskFilled { node }],
        ends: E::DiskFreed { .. },
        effects: [StopsFlushes, SurvivesCrash],
        name: "disk full",
        active: format!("The disk of **{node}** is full"),
        over: format!("The disk of **{node}** works again"),
        inject: button(C::FillDisk { node }, "Fill disk", "Writes wait until there is space on the disk"),
        repair: button(C::FreeDisk { node }, "Free disk", "Make space on the disk"),
        remedy: Some(format!("Free {node}’s disk")),
    }
    Disk { node, state: DiskFault::Lost } {
        begins: [E::DiskLost { node }, E::DiskRestored { node }],
        ends: E::NodeStarted { .. } | E::ProcessStarted { .. },
        effects: [LosesData, SurvivesCrash],
        name: "disk lost",
        active: format!("The disk of **{node}** has lost its data"),
        over: format!("**{node}** is back. It had **lost** its replicas"),
        inject: button(C::LoseDisk { node }, "Lose disk", "Stop the node and delete its data. It restarts with an empty disk"),
        repair: None,
        remedy: None,
    }
    Disk { node, state: DiskFault::Slow } {
        begins: [E::DiskSlowed { node, flush_latency_ns } if flush_latency_ns > usual_flush_ns],
        ends: E::DiskSlowed { .. },
        effects: [SlowsFlushes, SurvivesCrash],
        name: "disk slow",
        active: format!("The disk of **{node}** is slow"),
        over: format!("The disk of **{node}** is fast again"),
        inject: button(C::SlowDisk { node, flush_latency_ns: 20_000_000 }, "Slow disk", "Each flush takes 20 ms"),
        repair: button(C::SlowDisk { node, flush_latency_ns: 200_000 }, "Normal disk", "Each flush takes 0.2 ms"),
        remedy: None,
    }
    NoClients { node } {
        begins: [E::NodeCutOff { node, from: Clients }],
        ends: E::NodeReconnected { to: Clients, .. } | E::LinksHealed {},
        effects: [BlocksClients, SurvivesCrash],
        name: "no clients",
        active: format!("Clients cannot reach **{node}**"),
        over: format!("Clients can reach **{node}** again"),
        inject: button(C::CutOff { node, from: Clients }, "No clients", "Cut the node off from all clients, but not from other nodes"),
        repair: button(C::Reconnect { node, to: Clients }, "Reconnect clients", "Let clients reach the node again"),
        remedy: Some(format!("Connect {node} to clients")),
    }
    NoPlacement { node } {
        begins: [E::NodeCutOff { node, from: Placement }],
        ends: E::NodeReconnected { to: Placement, .. } | E::LinksHealed {},
        effects: [BlocksPlacement, SurvivesCrash],
        name: "no placement",
        active: format!("**Placement** cannot reach {node}"),
        over: format!("Placement can reach **{node}** again"),
        inject: button(C::CutOff { node, from: Placement }, "No placement", "Cut the node off from placement, but not from other nodes"),
        repair: button(C::Reconnect { node, to: Placement }, "Reconnect placement", "Let placement reach the node again"),
        remedy: Some(format!("Connect {node} to placement")),
    }
    Clock { node } {
        begins: [E::ClockSet { node, offset_ns, drift_ppm } if (offset_ns, drift_ppm) != (0, 0)],
        ends: E::ClockSet { .. },
        effects: [SkewsClock, SurvivesCrash],
        name: "clock off",
        active: format!("The clock of **{node}** is off"),
        over: format!("The clock of **{node}** is correct again"),
        inject: button(C::SetClock { node, offset_ns: 300_000_000, drift_ppm: 0 }, "Clock ahead", "Set its clock 0.3 s ahead"),
        repair: button(
            C::SetClock { node, offset_ns: 0, drift_ppm: 0 },
            "Correct clock",
            "Correct its clock: it stands still until the true time catches up",
        ),
        remedy: None,
    }
    Links { links } {
        ends: E::LinkHealed { .. } | E::LinkReleased { .. } | E::LinksHealed {},
        effects: [BreaksLinks, SurvivesCrash],
        name: "link broken",
        active: links::broken(links),
        over: links::healed(links),
        inject: None,
        repair: button(C::Heal, "Heal", "End the faults of all links"),
        remedy: Some("Heal the links".into()),
    }
    SlowLink { from, to } {
        begins: [
            E::LinkSlowed { from, to, by_ns: 1.. },
            E::LinkSpoiled { from, to, lossy } if lossy != LinkFaults::default()
        ],
        ends: E::LinkSlowed { .. } | E::LinkSpoiled { .. },
        effects: [SlowsLinks, SurvivesCrash],
        name: "link slow",
        active: format!("The link from **n{from}** to **n{to}** is slow or lossy"),
        over: format!("The link from **n{from}** to **n{to}** is healthy again"),
        inject: None,
        repair: None,
        remedy: None,
    }
    PlacementDown {} {
        begins: [E::PlacementCrashed { .. }],
        ends: E::PlacementRestarted {},
        effects: [EndsProcess, BlocksPlacement],
        name: "placement down",
        active: "**Placement** is down: no shard is split or moved until it is back".into(),
        over: "**Placement** is back".into(),
        inject: button(C::CrashPlacement, "Crash", "Stop placement at once"),
        repair: button(C::RestartPlacement, "Restart", "Start placement again from its disk and the reports of the nodes"),
        remedy: Some("Restart placement".into()),
    }
    Apply { node, shard } {
        begins: [E::ApplyHeld { node, shard, .. }],
        ends: E::ApplyReleased { .. },
        effects: [StopsApply],
        name: "apply stuck",
        active: format!("**{node}** has stopped applying entries of {shard}"),
        over: format!("**{node}** applies entries of {shard} again"),
        inject: button(C::HoldApply { node, shard }, "Hold apply", "Store new entries, but apply none"),
        repair: button(C::ReleaseApply { node, shard }, "Release apply", "Apply entries again"),
        remedy: Some(format!("Let {node} apply entries")),
    }
}

impl Fault {
    /// The fault that an event begins. The cut of a link is a fault of that link alone.
    #[must_use]
    pub fn of(event: &E) -> Option<Self> {
        match event {
            E::LinkCut { traffic } | E::LinkHeld { traffic } => {
                Some(Self::Links { links: vec![(traffic.from.0, traffic.to.0)] })
            }
            _ => Self::begun_by(event, C::FAST_FLUSH_NS),
        }
    }

    /// Whether an event begins or repairs a fault.
    #[must_use]
    pub fn is_changed_by(event: &E) -> bool {
        Self::is_repair(event) || Self::of(event).is_some()
    }

    /// Whether the fault has this effect.
    #[must_use]
    pub fn has(&self, effect: Effect) -> bool {
        self.effects().contains(&effect)
    }

    /// Whether the fault is located at this node and can stop writes there.
    #[must_use]
    pub fn is_at(&self, node: NodeId) -> bool {
        match self {
            Self::Links { links } => links.iter().any(|(from, to)| [*from, *to].contains(&node.0)),
            Self::SlowLink { from, to } => [*from, *to].contains(&node.0),
            _ if self.has(Effect::BlocksClients) || self.has(Effect::BlocksPlacement) => false,
            _ => self.node() == Some(node),
        }
    }

    /// Whether the fault keeps its node from answering other nodes.
    pub(crate) fn silences_node(&self) -> bool {
        self.has(Effect::StopsTasks) || self.has(Effect::Isolates)
    }

    /// Whether the fault keeps its node from storing entries, or from answering other nodes.
    pub(crate) fn stops_node(&self) -> bool {
        self.silences_node() || self.has(Effect::StopsFlushes) || self.has(Effect::LosesData)
    }

    /// Whether an event ends this fault. A fault of links ends with its last link, so one event cannot tell.
    pub(crate) fn is_ended_by(&self, event: &E) -> bool {
        let ends = match event {
            E::NodeCrashed { .. } | E::ProcessEnded { .. } => !self.has(Effect::SurvivesCrash),
            // A fault of a replica is in the replica's memory.
            E::ReplicaStarted { .. } | E::ReplicaDestroyed { .. } => self.shard().is_some(),
            _ => self.is_repaired_by(event),
        };
        ends && !self.is_of_links()
            && event.node().is_none_or(|node| self.node() == Some(node))
            && event.shard().is_none_or(|shard| self.shard() == Some(shard))
    }

    pub(crate) fn is_of_links(&self) -> bool {
        self.has(Effect::BreaksLinks) || self.has(Effect::SlowsLinks)
    }
}
