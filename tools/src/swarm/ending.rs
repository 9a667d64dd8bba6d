//! The state in which a run ends: which nodes are healthy, and which faults stay forever.
//!
//! It is drawn once and part of the run's script. In half of the runs all other nodes are dead, as after a power cut.
//! In the other half each of them keeps a fault of its own.

use shardscope_sim::view::{RoleView, View};
use shardscope_sim::{Command, ExternalPeer, NodeId, Options, ShardId, Simulation};

use super::fault::end_of;
use super::rng::SwarmRng;
use super::targets::nodes;

/// The nodes that are healthy at the end of a run, and the faults that stay.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ending {
    /// The healthy nodes: as few as possible, but enough for a quorum of every shard.
    pub healthy: Vec<NodeId>,
    /// The fault that each other node keeps.
    pub lasting: Vec<(NodeId, LastingFault)>,
    /// Whether placement stays down.
    pub placement_down: bool,
    /// Whether the disks of all nodes are slow, as with shared storage.
    pub slow_storage: bool,
}

/// A fault that a node keeps forever.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LastingFault {
    /// The node is down.
    Dead,
    /// The node is frozen.
    Frozen,
    /// The node cannot exchange messages with other nodes. Clients and placement still reach it.
    Isolated,
    /// The node can send messages to other nodes, but receives none from them.
    ReceivesNothing,
    /// The node receives messages from other nodes, but cannot send any to them.
    SendsNothing,
    /// Clients cannot reach the node.
    ClientsCutOff,
    /// The node's disk makes nothing durable.
    StuckDisk,
    /// The node's disk is slow.
    SlowDisk,
    /// The node applies no entries.
    StuckApply,
    /// The node's disk and its network are slow.
    SlowMachine,
    /// Placement cannot reach the node. Clients and other nodes still do.
    PlacementCutOff,
    /// The node's links are so slow that heartbeats time out, but entries do not.
    SlowLinks,
}

/// The flush latency of a [slow disk](LastingFault::SlowDisk).
const SLOW_NS: u64 = 350_000_000;
/// The factor by which a [slow machine](LastingFault::SlowMachine) is slower.
const SLOWNESS: u64 = 10;
/// The flush latency of slow shared storage. A write then takes longer than a node waits for it.
pub(super) const SLOW_STORAGE_NS: u64 = 250_000_000;

impl Ending {
    /// Draws the end of a run from its current state. Without `faults_stay`, all unhealthy nodes are dead.
    pub(super) fn draw(rng: &mut SwarmRng, simulation: &Simulation, faults_stay: bool) -> Self {
        let mut ending = Self::draw_nodes(rng, simulation, usize::MAX, faults_stay);
        ending.placement_down = faults_stay && rng.chance(1, 4);
        ending.slow_storage = faults_stay && rng.chance(1, 4);
        ending
    }

    /// Draws up to `count` unhealthy nodes, without which every shard still has a quorum.
    pub(super) fn draw_nodes(
        rng: &mut SwarmRng,
        simulation: &Simulation,
        count: usize,
        faults_stay: bool,
    ) -> Self {
        let mut healthy = nodes(&simulation.view());
        let mut candidates = healthy.clone();
        rng.shuffle(&mut candidates);
        let mut lasting = Vec::new();
        for node in candidates {
            let rest: Vec<NodeId> = healthy.iter().copied().filter(|n| *n != node).collect();
            if lasting.len() < count && simulation.shard_without_quorum(&rest).is_none() {
                healthy = rest;
                lasting.push((
                    node,
                    if faults_stay { LastingFault::draw(rng) } else { LastingFault::Dead },
                ));
            }
        }
        Self { healthy, lasting, ..Self::default() }
    }

    /// Whether the unhealthy nodes are inactive, so that the whole cluster can settle.
    pub(super) fn can_settle(&self) -> bool {
        let dead = self.lasting.iter().all(|(_, fault)| *fault == LastingFault::Dead);
        dead && !self.placement_down && !self.slow_storage
    }

    /// The commands that end all faults of the healthy nodes and start those that stay.
    pub(super) fn commands(&self, simulation: &Simulation) -> Vec<Command> {
        let (view, options) = (simulation.view_with(false), simulation.options());
        let mut commands = Vec::new();
        for past in simulation.recording().commands {
            let end = end_of(&past.command, options);
            commands.retain(|open| *open != past.command && Some(open) != end.as_ref());
            commands.extend(end);
        }
        commands.retain(|end| match *end {
            Command::Restart { node } => !self.lasting.contains(&(node, LastingFault::Dead)),
            Command::RestartPlacement => !self.placement_down,
            Command::Undrain { .. } => false,
            _ => true,
        });
        // Some faults can end only on a node that runs.
        commands.sort_by_key(|end| !matches!(end, Command::Resume { .. }));
        commands.extend(self.placement_down.then_some(Command::CrashPlacement));
        let slow = nodes(&view).into_iter().filter(|_| self.slow_storage);
        commands
            .extend(slow.map(|node| Command::SlowDisk { node, flush_latency_ns: SLOW_STORAGE_NS }));
        commands.extend(
            self.lasting.iter().flat_map(|(node, fault)| fault.begin(*node, self, &view, options)),
        );
        commands
    }

    /// Heals further nodes, until placement has the majority that it needs for new ids.
    pub(super) fn with_ledger_majority(mut self, simulation: &Simulation) -> Self {
        while !simulation.has_ledger_majority(&self.healthy)
            && let Some((node, _)) = self.lasting.pop()
        {
            self.healthy.push(node);
        }
        self
    }
}

impl LastingFault {
    pub(super) fn draw(rng: &mut SwarmRng) -> Self {
        rng.choose(&[
            Self::Dead,
            Self::Frozen,
            Self::Isolated,
            Self::Isolated,
            Self::ReceivesNothing,
            Self::SendsNothing,
            Self::ClientsCutOff,
            Self::StuckDisk,
            Self::SlowDisk,
            Self::StuckApply,
            Self::SlowMachine,
            Self::PlacementCutOff,
            Self::SlowLinks,
        ])
    }

    /// The commands that start the fault on `node`.
    fn begin(self, node: NodeId, ending: &Ending, view: &View, options: &Options) -> Vec<Command> {
        let peers = &ending.healthy;
        let one_way = |groups| Command::Separate { groups, one_way: true };
        vec![match self {
            Self::Dead => Command::Crash { node },
            Self::Frozen => Command::Pause { node },
            Self::Isolated => Command::Isolate { node },
            Self::ReceivesNothing => one_way(vec![peers.clone(), vec![node]]),
            Self::SendsNothing => one_way(vec![vec![node], peers.clone()]),
            Self::ClientsCutOff => Command::CutOff { node, from: ExternalPeer::Clients },
            Self::PlacementCutOff => Command::CutOff { node, from: ExternalPeer::Placement },
            Self::SlowLinks => return slow_links(node, peers, options.heartbeat_ms * 450_000),
            Self::StuckDisk => Command::HoldDisk { node },
            Self::SlowDisk => Command::SlowDisk { node, flush_latency_ns: SLOW_NS },
            Self::StuckApply => return stuck_apply(node, view),
            Self::SlowMachine => return slow_machine(node, peers, options),
        }]
    }
}

fn stuck_apply(node: NodeId, view: &View) -> Vec<Command> {
    let replicas = view.replicas.iter().filter(|r| r.node == node.0);
    let held = replicas.filter(|r| !matches!(r.role, RoleView::Tombstone | RoleView::Asleep));
    held.map(|r| Command::HoldApply { node, shard: ShardId(r.shard) }).collect()
}

/// A machine that is [`SLOWNESS`] times slower than the others.
fn slow_machine(node: NodeId, peers: &[NodeId], options: &Options) -> Vec<Command> {
    let mut commands = slow_links(node, peers, options.link_latency_ns.1 * SLOWNESS);
    let flush_latency_ns = options.flush_latency_ns * SLOWNESS;
    commands.push(Command::SlowDisk { node, flush_latency_ns });
    commands
}

fn slow_links(node: NodeId, peers: &[NodeId], by_ns: u64) -> Vec<Command> {
    let slow = |(from, to)| Command::SlowLink { from, to, by_ns };
    peers.iter().flat_map(|peer| [(*peer, node), (node, *peer)]).map(slow).collect()
}
