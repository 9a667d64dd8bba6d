//! The faults of a run, each with the commands that end it.

use shardscope_sim::{Command, ExternalPeer, MessageKind, NodeId, Options, Traffic};

use super::action::Action;
use super::ending::SLOW_STORAGE_NS;
use super::rng::SwarmRng;
use super::targets::Targets;

/// Defines [`FaultKind`] from its variants, each with the name of the command that starts it.
macro_rules! kinds {
    ($($kind:ident $name:literal,)+) => {
        /// A kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[allow(missing_docs, reason = "each fault has the name of the command that starts it")]
        pub enum FaultKind {
            $($kind,)+
            /// Not a fault: clients pause, so that shards fall asleep. Only drawn if shards can sleep.
            PauseClients,
        }

        impl FaultKind {
            /// All kinds of faults.
            pub(crate) const ALL: [Self; [$($name),+].len()] = [$(Self::$kind),+];

            /// The name of the command that starts the fault.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)+
                    Self::PauseClients => "load",
                }
            }
        }
    };
}

kinds! {
    Crash "crash", Pause "pause", Isolate "isolate", Separate "separate", Cut "cut", Hold "hold",
    SlowLink "slow_link", LossyLink "lossy_link", DropMessage "drop_message", DelayMessage "delay_message",
    DuplicateMessage "duplicate_message", Elect "elect", HoldApply "hold_apply", SlowDisk "slow_disk",
    HoldDisk "hold_disk", FillDisk "fill_disk", LoseDisk "lose_disk", SetClock "set_clock",
    CrashPlacement "crash_placement", CutOff "cut_off",
}

/// Limits of the clock faults.
pub(super) const CLOCK_OFFSET_MAX_NS: u64 = 300_000_000;
const CLOCK_DRIFT_MAX_PPM: u64 = 50_000;

/// The messages that the replicas of a shard exchange.
pub(super) const REPLICA_MESSAGES: [MessageKind; 7] = [
    MessageKind::Vote,
    MessageKind::PreVote,
    MessageKind::Append,
    MessageKind::Heartbeat,
    MessageKind::Snapshot,
    MessageKind::Transfer,
    MessageKind::ReadIndex,
];

impl FaultKind {
    /// Draws a fault of this kind; `None` if it has no possible target.
    pub(super) fn draw(self, targets: &mut Targets<'_>, options: &Options) -> Option<Action> {
        let node = targets.node();
        let begin = match self {
            Self::Crash => Command::Crash { node },
            Self::Pause => Command::Pause { node },
            Self::Isolate => Command::Isolate { node },
            Self::Separate => separation(targets),
            Self::Cut => Command::Cut(traffic(targets)),
            Self::Hold => Command::Hold(traffic(targets)),
            Self::SlowLink => {
                let (from, to) = targets.link();
                Command::SlowLink {
                    from,
                    to,
                    by_ns: targets.rng.log_uniform(1_000_000, 500_000_000),
                }
            }
            Self::LossyLink => lossy(targets),
            Self::DropMessage => Command::DropMessage { id: targets.message()? },
            Self::DelayMessage => {
                let by_ns = targets.rng.log_uniform(1_000_000, 2_000_000_000);
                let delays =
                    targets.queue().into_iter().map(|id| Command::DelayMessage { id, by_ns });
                return Some(Action::fault(delays.collect(), options));
            }
            Self::DuplicateMessage => Command::DuplicateMessage { id: targets.message()? },
            Self::Elect => targets.replica().map(|(node, shard)| Command::Elect { shard, node })?,
            Self::HoldApply => {
                targets.replica().map(|(node, shard)| Command::HoldApply { node, shard })?
            }
            Self::SlowDisk if targets.rng.chance(1, 4) => {
                let slow = |node| Command::SlowDisk { node, flush_latency_ns: SLOW_STORAGE_NS };
                return Some(Action::fault(
                    targets.nodes().into_iter().map(slow).collect(),
                    options,
                ));
            }
            Self::SlowDisk => Command::SlowDisk {
                node,
                flush_latency_ns: targets.rng.log_uniform(1_000_000, 400_000_000),
            },
            Self::HoldDisk => Command::HoldDisk { node },
            Self::FillDisk => Command::FillDisk { node },
            Self::LoseDisk => Command::LoseDisk { node },
            Self::SetClock => clock(targets.rng, node),
            Self::CrashPlacement => Command::CrashPlacement,
            Self::CutOff => {
                let from = targets.rng.choose(&[ExternalPeer::Clients, ExternalPeer::Placement]);
                Command::CutOff { node, from }
            }
            Self::PauseClients => {
                return Some(Action::until(
                    Command::Load { on: false },
                    Command::Load { on: true },
                ));
            }
        };
        Some(Action::fault(vec![begin], options))
    }
}

/// The command that ends the fault which `begin` starts; `None` if it starts none that lasts.
pub(super) fn end_of(begin: &Command, options: &Options) -> Option<Command> {
    use Command as C;
    // The listed faults have no exact inverse, so a script cannot give them a duration.
    let end = match *begin {
        C::LoseDisk { node } | C::RestoreDisk { node } | C::FlipBit { node, .. } => {
            C::Restart { node }
        }
        C::LosePlacement | C::RestorePlacement => C::RestartPlacement,
        C::Separate { .. } => C::Heal,
        C::DelayMessage { id, .. } => C::ReleaseMessage { id },
        C::SlowDisk { node, .. } => {
            C::SlowDisk { node, flush_latency_ns: options.flush_latency_ns }
        }
        C::SetClock { node, .. } => C::SetClock { node, offset_ns: 0, drift_ppm: 0 },
        _ => begin.inverse()?,
    };
    (end != *begin).then_some(end)
}

/// Draws the traffic that a link fault affects: all of a link, one shard, one kind of message, or that of a message in
/// flight.
fn traffic(targets: &mut Targets<'_>) -> Traffic {
    let now = if targets.rng.chance(1, 2) { targets.traffic() } else { None };
    if let Some(now) = now {
        return now;
    }
    let (from, to) = targets.link();
    let mut traffic = Traffic::between(from, to);
    if targets.rng.chance(1, 2) {
        traffic = traffic.of_shard(targets.shard());
    }
    if targets.rng.chance(1, 2) {
        traffic = traffic.of_kind(targets.rng.choose(&REPLICA_MESSAGES));
    }
    traffic
}

/// Draws a network partition: a minority, a minority with a leader, two groups that exclude a node, or two groups that
/// share one. It may work in one direction only.
fn separation(targets: &mut Targets<'_>) -> Command {
    let nodes = targets.nodes();
    let shards = &targets.view.shards;
    let leaders: Vec<NodeId> = shards.iter().filter_map(|s| s.leader.map(NodeId)).collect();
    let rng = &mut *targets.rng;
    let groups = match rng.below(4) {
        0 => vec![nodes[..2].to_vec()],
        1 if !leaders.is_empty() => {
            let mut minority = vec![rng.choose(&leaders), nodes[0]];
            minority.dedup();
            vec![minority]
        }
        2 => vec![nodes[..2].to_vec(), nodes[2..4].to_vec()],
        _ => vec![nodes[..3].to_vec(), nodes[2..].to_vec()],
    };
    Command::Separate { groups, one_way: rng.chance(1, 3) }
}

fn lossy(targets: &mut Targets<'_>) -> Command {
    let (from, to) = targets.link();
    let rng = &mut *targets.rng;
    let mut permille = || u16::try_from(rng.below(400)).unwrap_or(0);
    let (loss_permille, duplicate_permille) = (permille(), permille());
    let reorder_ns = rng.log_uniform(100_000, 100_000_000);
    Command::LossyLink { from, to, loss_permille, duplicate_permille, reorder_ns }
}

fn clock(rng: &mut SwarmRng, node: NodeId) -> Command {
    let off =
        rng.below(2 * CLOCK_OFFSET_MAX_NS + 1).cast_signed() - CLOCK_OFFSET_MAX_NS.cast_signed();
    let drift =
        rng.below(2 * CLOCK_DRIFT_MAX_PPM + 1).cast_signed() - CLOCK_DRIFT_MAX_PPM.cast_signed();
    Command::SetClock { node, offset_ns: off, drift_ppm: i32::try_from(drift).unwrap_or(0) }
}
