//! Draws an operator's commands: splits, moves, transfers, reads and writes.

use shardscope_sim::{Command, Key, NodeId, ShardId};

use super::action::Action;
use super::targets::Targets;

/// Draws one command, or sometimes several for the same shard at once. Does not split if there are `shards_max` shards.
/// The cluster may refuse a command. Half of the actions are moves that are reverted later.
pub(super) fn draw(targets: &mut Targets<'_>, shards_max: usize) -> Action {
    let shard = targets.shard();
    if targets.rng.chance(1, 2) {
        return move_and_restore(targets, shard);
    }
    let commands = targets.rng.choose(&[1, 1, 1, 3]);
    let begin = (0..commands).map(|_| draw_command(targets, shard, shards_max)).collect();
    Action { begin, end: Vec::new() }
}

fn draw_command(targets: &mut Targets<'_>, shard: ShardId, shards_max: usize) -> Command {
    let view = targets.view;
    let (first, last) = (view.key_space.first, view.key_space.last);
    let key = Key(first + targets.rng.below(last - first + 1));
    match targets.rng.below(10) {
        0 | 1 => match view.shards.iter().find(|s| s.id == shard.0) {
            Some(s) if s.last > s.first && view.shards.len() < shards_max => {
                let key = Key(s.first + 1 + targets.rng.below(s.last - s.first));
                Command::Split { shard, key }
            }
            _ => Command::Read { key },
        },
        2..=5 => move_to_random_nodes(targets, shard),
        6 | 7 => Command::TransferLeader { shard, node: targets.node() },
        // Few different values, so that equal values often overwrite each other.
        8 => Command::Write { key, value: targets.rng.below(5) },
        _ => Command::Read { key },
    }
}

/// Moves a shard to random nodes.
fn move_to_random_nodes(targets: &mut Targets<'_>, shard: ShardId) -> Command {
    let mut nodes = targets.nodes();
    targets.rng.shuffle(&mut nodes);
    let voters = usize::from(targets.rng.choose(&[1_u8, 2, 2, 3, 3, 3, 4, 5])).min(nodes.len());
    let mut learners = nodes.split_off(voters);
    learners.truncate(usize::from(targets.rng.choose(&[0_u8, 0, 1, 2])));
    Command::Move { shard, voters: nodes, learners }
}

/// Removes some replicas of a shard, or adds one, and later restores the old layout.
fn move_and_restore(targets: &mut Targets<'_>, shard: ShardId) -> Action {
    let node = targets.node();
    let now = targets.view.shards.iter().find(|s| s.id == shard.0);
    let nodes = |ids: &[u16]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
    let (original, learners) =
        now.map_or((vec![node], Vec::new()), |s| (nodes(&s.voters), nodes(&s.learners)));
    let mut temporary = original.clone();
    if original.len() < 2 || (targets.rng.chance(1, 4) && !original.contains(&node)) {
        temporary.push(node);
        temporary.dedup();
    } else {
        targets.rng.shuffle(&mut temporary);
        temporary.sort_by_key(|other| *other == node);
        temporary.truncate(targets.rng.choose(&[1, 2, original.len() - 1]).min(original.len() - 1));
    }
    let begin = Command::Move { shard, voters: temporary, learners: Vec::new() };
    Action::until(begin, Command::Move { shard, voters: original, learners })
}
