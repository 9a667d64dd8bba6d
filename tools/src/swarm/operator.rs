//! Rearranges shards after the faults, as an operator would, with several requests for the same shard at once. All of
//! them must succeed. Afterwards placement must be idle, and stay idle after a restart.

use std::time::Duration;

use shardscope_core::checker::names;
use shardscope_sim::{
    Command, Descriptor, EventKind, Key, NodeId, PlacementStep, ShardId, Simulation,
};

use super::script::{POLL_INTERVAL, advance};
use super::verdict::Verdict;

/// Maximum number of shards that are rearranged.
const SHARDS_MAX: usize = 2;
/// How long placement is watched after its restart. All nodes have reported to it by then.
const WATCH_TIME: Duration = Duration::from_secs(1);

/// Rearranges some shards on the `healthy` nodes. Each step must finish within `limit`.
pub(super) fn rearrange(
    simulation: &mut Simulation,
    healthy: &[NodeId],
    limit: Duration,
) -> Option<Verdict> {
    let shards: Vec<ShardId> = simulation.descriptors().iter().map(|d| d.shard).collect();
    let mut rearranged = Vec::new();
    for shard in shards.into_iter().take(SHARDS_MAX) {
        let voters_left = healthy_voters(&descriptor(simulation, shard)?, healthy);
        // First removes the replicas on unhealthy nodes, so that later steps need not wait for them.
        let found =
            submit_until_accepted(simulation, shard, &move_shard(shard, &voters_left), limit)
                .or_else(|| wait_until_settled(simulation, shard, &voters_left, limit));
        if found.is_some() {
            return found;
        }
        rearranged.push(shard);
        // An earlier split may have completed meanwhile.
        let now = descriptor(simulation, shard)?;
        let (first, last) = (now.range.start, now.range.last());
        if first < last {
            // Moves the parent before the split is complete.
            let key = Key(first.0 + 1 + (last.0 - first.0) / 2);
            let left = &voters_left[..voters_left.len().div_ceil(2)];
            let found =
                submit_until_accepted(simulation, shard, &Command::Split { shard, key }, limit)
                    .or_else(|| {
                        submit_until_accepted(simulation, shard, &move_shard(shard, left), limit)
                    })
                    .or_else(|| wait_until_settled(simulation, shard, left, limit));
            if found.is_some() {
                return found;
            }
            // The new shard has the target that its parent had before the move, and may still have to reach it.
            let child = simulation.descriptors().into_iter().find(|d| d.range.start == key);
            if let Some(Descriptor { shard, .. }) = child {
                let found = wait_until_settled(simulation, shard, &voters_left, limit);
                if found.is_some() {
                    return found;
                }
                rearranged.push(shard);
            }
        }
    }
    check_idle_after_restart(simulation, &rearranged)
}

/// Removes the first shard from all other nodes. That needs no new id, and so no majority of the cluster.
pub(super) fn shrink(
    simulation: &mut Simulation,
    healthy: &[NodeId],
    limit: Duration,
) -> Option<Verdict> {
    let first = simulation.descriptors().into_iter().next()?;
    let (shard, voters) = (first.shard, healthy_voters(&first, healthy));
    submit_until_accepted(simulation, shard, &move_shard(shard, &voters), limit).or_else(|| {
        retry(simulation, limit, |simulation| {
            let members = descriptor(simulation, shard).map(|it| it.members).unwrap_or_default();
            let Some(extra) = members.iter().find(|it| !voters.contains(&it.node)) else {
                return Ok(());
            };
            Err(format!(
                "{shard} has not left {}: {}",
                extra.node,
                simulation.view().placement_note
            ))
        })
    })
}

fn healthy_voters(shard: &Descriptor, healthy: &[NodeId]) -> Vec<NodeId> {
    shard.members.iter().filter(|m| m.voter && healthy.contains(&m.node)).map(|m| m.node).collect()
}

fn move_shard(shard: ShardId, voters: &[NodeId]) -> Command {
    Command::Move { shard, voters: voters.to_vec(), learners: Vec::new() }
}

/// Submits a command until it is accepted.
fn submit_until_accepted(
    simulation: &mut Simulation,
    shard: ShardId,
    command: &Command,
    limit: Duration,
) -> Option<Verdict> {
    retry(simulation, limit, |simulation| {
        let result = simulation.submit(command.clone());
        result.map_err(|refused| format!("a change of {shard} is still refused: {refused}"))
    })
}

/// Waits until the shard is on exactly these nodes, and placement has finished its changes.
fn wait_until_settled(
    simulation: &mut Simulation,
    shard: ShardId,
    voters: &[NodeId],
    limit: Duration,
) -> Option<Verdict> {
    let mut wanted = voters.to_vec();
    wanted.sort_unstable();
    retry(simulation, limit, |simulation| {
        let now = descriptor(simulation, shard);
        let mut on: Vec<NodeId> = now.iter().flat_map(|d| &d.members).map(|m| m.node).collect();
        on.sort_unstable();
        if on == wanted && simulation.has_wanted_layout(shard) {
            return Ok(());
        }
        let note = simulation.view().placement_note;
        Err(match on == wanted {
            true => {
                format!("{shard} is on {}, but placement is still changing it: {note}", names(&on))
            }
            false => {
                format!("{shard} should be on {} but is on {}: {note}", names(&wanted), names(&on))
            }
        })
    })
}

/// Retries `attempt` for up to `limit`. Returns a verdict with the last error if it never succeeds.
fn retry(
    simulation: &mut Simulation,
    limit: Duration,
    mut attempt: impl FnMut(&mut Simulation) -> Result<(), String>,
) -> Option<Verdict> {
    let until = simulation.time() + limit;
    loop {
        let Err(text) = attempt(simulation) else { return None };
        if simulation.time() >= until {
            return Some(Verdict::Liveness { text });
        }
        let next = until.min(simulation.time() + POLL_INTERVAL);
        let found = advance(simulation, next.as_nanos());
        if found.is_some() {
            return found;
        }
    }
}

fn descriptor(simulation: &Simulation, shard: ShardId) -> Option<Descriptor> {
    simulation.descriptors().into_iter().find(|d| d.shard == shard)
}

/// Restarts placement, which must not change the `idle` shards again.
fn check_idle_after_restart(simulation: &mut Simulation, idle: &[ShardId]) -> Option<Verdict> {
    let seen = simulation.major_events_since(0).last().map_or(0, |event| event.seq);
    for command in [Command::CrashPlacement, Command::RestartPlacement] {
        // Refused if placement is already down.
        drop(simulation.submit(command));
    }
    let until = simulation.time() + WATCH_TIME;
    let found = advance(simulation, until.as_nanos());
    let steps =
        simulation.major_events_since(seen).into_iter().find_map(|event| match event.kind {
            EventKind::PlacementStep { step: PlacementStep::Destroy { .. }, .. } => None,
            EventKind::PlacementStep { shard, step } if idle.contains(&shard) => {
                let text = format!(
                    "{shard} was idle, but after a restart placement changes it again: {step}"
                );
                Some(Verdict::Liveness { text })
            }
            _ => None,
        });
    found.or(steps)
}
