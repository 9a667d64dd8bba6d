//! Races in which a message waits while the state that it refers to changes and changes back. A receiver that mistakes
//! the new state for the old one has an ABA problem. In another race, a leader fails while writes pass its split.

use shardscope_sim::{Command, Key, NodeId, ShardId, Traffic};

use super::fault::REPLICA_MESSAGES;
use super::run::Trigger;
use super::targets::Targets;

/// The commands of a race.
pub(super) struct Race {
    /// Starts a change, and may hold a message back.
    pub(super) begin: Vec<Command>,
    pub(super) then: Vec<RaceStep>,
}

pub(super) struct RaceStep {
    pub(super) command: Command,
    /// The event to wait for before the command; `None` to wait only for a while.
    pub(super) trigger: Option<Trigger>,
}

impl Race {
    /// Draws a race about a replica. The waiting message is between the replica and its leader.
    pub(super) fn draw(targets: &mut Targets<'_>) -> Option<Self> {
        let (node, shard) = targets.replica()?;
        let now = targets.view.shards.iter().find(|s| s.id == shard.0)?;
        let leader = now.leader.map(NodeId).filter(|leader| *leader != node)?;
        let (from, to) = if targets.rng.chance(1, 2) { (leader, node) } else { (node, leader) };
        let kind = targets.rng.choose(&REPLICA_MESSAGES);
        let traffic = Traffic::between(from, to).of_shard(shard).of_kind(kind);
        let voters: Vec<_> = now.voters.iter().copied().map(NodeId).collect();
        let others = voters.iter().copied().filter(|voter| *voter != node).collect();
        let move_to = |voters| Command::Move { shard, voters, learners: Vec::new() };
        let transfer_to = |node| Command::TransferLeader { shard, node };
        let (change, change_event, revert, revert_event) = match targets.rng.below(4) {
            0 => (Command::Crash { node }, None, Command::Restart { node }, "replica_started"),
            1 => (transfer_to(node), Some("role_changed"), transfer_to(leader), "role_changed"),
            _ => {
                (move_to(others), Some("replica_destroyed"), move_to(voters), "snapshot_installed")
            }
        };
        let trigger_for = |event| Trigger { event, shard: Some(shard) };
        let revert = RaceStep { command: revert, trigger: change_event.map(trigger_for) };
        let release = RaceStep {
            command: Command::Release(traffic),
            trigger: Some(trigger_for(revert_event)),
        };
        Some(Self { begin: vec![Command::Hold(traffic), change], then: vec![revert, release] })
    }

    /// Splits a shard, and then its new shard, before a follower hears of the first split.
    pub(super) fn two_splits(targets: &mut Targets<'_>) -> Option<Self> {
        let (node, shard) = targets.replica()?;
        let now = targets.view.shards.iter().find(|s| s.id == shard.0)?;
        let leader = now.leader.map(NodeId).filter(|leader| *leader != node)?;
        let third = Some((now.last - now.first + 1) / 3).filter(|keys| *keys > 0)?;
        // The second split is refused if placement has skipped ids.
        let child = ShardId(targets.view.shards.iter().map(|s| s.id).max()? + 1);
        let traffic = Traffic::between(leader, node).of_shard(shard);
        let split = |shard, thirds| Command::Split { shard, key: Key(now.first + thirds * third) };
        let after = |event, command| RaceStep {
            command,
            trigger: Some(Trigger { event, shard: Some(child) }),
        };
        Some(Self {
            begin: vec![Command::Hold(traffic), split(shard, 1)],
            then: vec![
                after("placement_reached", split(child, 2)),
                after("split_applied", Command::Release(traffic)),
            ],
        })
    }

    /// Crashes or deposes the leader between the proposal of a split and the first writes of the new shard.
    pub(super) fn during_split(split: &Command, targets: &mut Targets<'_>) -> Option<Self> {
        let Command::Split { shard, .. } = *split else { return None };
        let now = targets.view.shards.iter().find(|s| s.id == shard.0)?;
        let (leader, other) = (NodeId(now.leader?), NodeId(targets.rng.choose(&now.voters)));
        let event = targets.rng.choose(&[
            "split_proposed",
            "split_applied",
            "replica_started",
            "role_changed",
        ]);
        let at_event =
            |command| RaceStep { command, trigger: Some(Trigger { event, shard: None }) };
        let then = match targets.rng.below(4) {
            0 => vec![at_event(Command::Elect { shard, node: other })],
            1 => vec![at_event(Command::TransferLeader { shard, node: other })],
            _ => vec![
                at_event(Command::Crash { node: leader }),
                RaceStep { command: Command::Restart { node: leader }, trigger: None },
            ],
        };
        Some(Self { begin: vec![split.clone()], then })
    }
}
