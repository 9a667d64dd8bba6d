//! Finds the operator's commands that were accepted, but whose result never came about.
//!
//! Placement can forget a command in a crash, give it up, or replace its target. This judges by the results alone.

use std::collections::{BTreeMap, BTreeSet};

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{
    Command, Descriptor, Event, EventKind, NodeId, Recording, Role, Script, ShardId, Simulation,
    Time,
};

pub(super) struct OpenCommands {
    /// The unfinished and future commands, each with its time in nanoseconds.
    commands: Vec<(u64, Command)>,
    shards: BTreeMap<ShardId, Descriptor>,
    leaders: BTreeMap<ShardId, NodeId>,
}

impl OpenCommands {
    pub(super) fn of(recording: &Recording, start: &Simulation) -> Self {
        use Command::{Drain, Merge, Move, Split, TransferLeader};
        let commands = recording.commands.iter().filter(|it| {
            matches!(
                it.command,
                Split { .. } | Merge { .. } | Move { .. } | TransferLeader { .. } | Drain { .. }
            )
        });
        let shards: BTreeMap<_, _> =
            start.descriptors().into_iter().map(|it| (it.shard, it)).collect();
        let transferred = commands.clone().filter_map(|it| match it.command {
            TransferLeader { shard, .. } => Some((shard, start.leader_of(shard)?)),
            _ => None,
        });
        let leaders = transferred.collect();
        Self {
            commands: commands.map(|it| (it.time_ns, it.command.clone())).collect(),
            shards,
            leaders,
        }
    }

    pub(super) fn note(&mut self, Event { time, kind, .. }: &Event) {
        match kind {
            EventKind::RoleChanged { shard, node, role: Role::Leader, .. } => {
                self.leaders.insert(*shard, *node);
            }
            EventKind::MembershipApplied { descriptor, .. } => self.learn(descriptor),
            EventKind::SplitApplied { child, .. } => self.learn(child),
            _ => {}
        }
        let mut commands = std::mem::take(&mut self.commands);
        commands
            .retain(|(at_ns, command)| time.as_nanos() < *at_ns || !self.is_done(command, kind));
        self.commands = commands;
    }

    /// The open commands as lines of a script.
    pub(super) fn lines(&self) -> Vec<String> {
        self.commands.iter().map(script_line).collect()
    }

    fn learn(&mut self, shard: &Descriptor) {
        if self.shards.get(&shard.shard).is_none_or(|known| known.epoch < shard.epoch) {
            self.shards.insert(shard.shard, shard.clone());
        }
    }

    fn is_done(&self, command: &Command, event: &EventKind) -> bool {
        match (command, event) {
            (Command::Split { key, .. }, EventKind::SplitApplied { child, .. }) => {
                child.range.start == *key
            }
            (Command::Merge { shard, with }, EventKind::MergeApplied { absorbed, .. }) => {
                [shard, with].contains(&&absorbed.shard)
            }
            (Command::Drain { node }, EventKind::NodeDrained { node: drained }) => node == drained,
            (Command::TransferLeader { shard, node }, _) => self.leaders.get(shard) == Some(node),
            (Command::Move { shard, voters, learners }, _) => {
                self.shards.get(shard).is_some_and(|shard| {
                    let wanted = voters
                        .iter()
                        .map(|it| (*it, true))
                        .chain(learners.iter().map(|it| (*it, false)));
                    let members: BTreeSet<_> =
                        shard.members.iter().map(|it| (it.node, it.voter)).collect();
                    !shard.joint && members == wanted.collect()
                })
            }
            _ => false,
        }
    }
}

/// A command and its time in nanoseconds, as a line of a script.
pub(super) fn script_line((at_ns, command): &(u64, Command)) -> String {
    format!("at {} {}", Time::from_nanos(*at_ns), Script::format_command(command))
}
