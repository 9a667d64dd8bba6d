//! The conditions that must hold after the faults have ended.

use std::time::Duration;

use shardscope_sim::view::{Availability, RoleView, View};
use shardscope_sim::{Command, Descriptor, NodeId, Options, Simulation};

use super::ending::Ending;
use super::fault::CLOCK_OFFSET_MAX_NS;

/// The time limit, in election timeouts.
const ELECTION_TIMEOUTS: u64 = 10;

/// The time limit for the conditions. It starts when the faults end, and again whenever an operation ends. It consists
/// of ten election timeouts and the time for which a corrected clock may stand still.
#[must_use]
pub(super) fn time_limit(options: &Options) -> Duration {
    let (_, longest) = options.election_timeout_ms;
    Duration::from_millis(longest * ELECTION_TIMEOUTS) + Duration::from_nanos(CLOCK_OFFSET_MAX_NS)
}

/// The first condition that does not hold yet; `None` if all hold.
pub(super) fn unmet_condition(
    simulation: &Simulation,
    view: &View,
    ending: &Ending,
) -> Option<String> {
    if !ending.can_settle() {
        // A node with a lasting fault may lead a shard, or hold its only replicas, where no client reaches it. Property
        // `T1` checks the operations of clients that can be served.
        return None;
    }
    let is_healthy = |node: u16| ending.healthy.contains(&NodeId(node));
    // A placement that has restarted changes nothing until most nodes answer, and no empty node can join until then.
    let has_placement =
        simulation.has_recovered() || simulation.has_ledger_majority(&ending.healthy);
    let shard = simulation
        .descriptors()
        .into_iter()
        .find_map(|d| unmet_shard_condition(view, &d, &is_healthy, has_placement));
    shard.or_else(|| {
        let client = view.clients.iter().find(|c| !c.pending.is_empty())?;
        Some(format!("client {} still waits to {}", client.id, client.pending))
    })
}

fn unmet_shard_condition(
    view: &View,
    d: &Descriptor,
    is_healthy: &dyn Fn(u16) -> bool,
    has_placement: bool,
) -> Option<String> {
    let name = d.shard;
    if d.joint && has_placement {
        return Some(format!("{name} is left in a joint configuration"));
    }
    let replicas = || view.replicas.iter().filter(|r| r.shard == d.shard.0 && is_healthy(r.node));
    let live = || replicas().filter(|r| r.role != RoleView::Tombstone);
    let leaders: Vec<u16> = live().filter(|r| r.role == RoleView::Leader).map(|r| r.node).collect();
    let [leader] = leaders[..] else {
        return Some(format!("{name} has {} leaders", leaders.len()));
    };
    let leading = live().find(|r| r.node == leader);
    if leading.is_some_and(|r| r.sleeps) {
        if let Some(awake) = live().find(|r| !r.sleeps) {
            return Some(format!("{name}'s leader sleeps, and n{} does not", awake.node));
        }
    } else if leading.and_then(|r| r.election_left_permille).is_none_or(|left| left == 0) {
        return Some(format!("{name}'s leader holds no lease"));
    }
    let shard = view.shards.iter().find(|s| s.id == d.shard.0);
    if shard.is_none_or(|s| s.availability != Availability::Writable) {
        return Some(format!("{name} cannot be written"));
    }
    let member_id = |node: u16| d.member_on(NodeId(node)).map(|m| m.replica.0);
    if let Some(stray) = live().find(|r| has_placement && member_id(r.node) != Some(r.id)) {
        return Some(format!(
            "n{} still holds r{} of {name}, but is not a member",
            stray.node, stray.id
        ));
    }
    let live = || live().filter(|r| member_id(r.node) == Some(r.id));
    let applied = live().find(|r| r.node == leader).map_or(0, |r| r.applied);
    if let Some(behind) = live().find(|r| r.applied != applied || r.range.is_none()) {
        let (node, at) = (behind.node, behind.applied);
        return Some(format!("n{node} has applied {name} to {at}, its leader to {applied}"));
    }
    let is_on_healthy_node = |m: &&shardscope_sim::Member| is_healthy(m.node.0);
    let absent =
        d.members.iter().filter(is_on_healthy_node).find(|m| !live().any(|r| r.id == m.replica.0));
    absent
        .filter(|_| has_placement)
        .map(|m| format!("{} does not hold its replica of {name}", m.node))
}

/// Writes and reads in every shard, and reads of keys from the whole key space.
pub(super) fn probes(simulation: &Simulation) -> Vec<Command> {
    /// Enough to notice a lost write. One client can read them within the time limit, even if it asks a dead follower
    /// first each time.
    const KEYS_MAX: u64 = 24;
    let view = simulation.view();
    let write = |s: &shardscope_sim::view::ShardView| {
        let key = shardscope_sim::Key(s.first);
        [Command::Write { key, value: 1 }, Command::Read { key }]
    };
    let (first, last) = (view.key_space.first, view.key_space.last);
    let step = (last - first) / KEYS_MAX + 1;
    let keys = (first..=last).step_by(usize::try_from(step).unwrap_or(1));
    let reads = keys.map(|key| Command::Read { key: shardscope_sim::Key(key) });
    view.shards.iter().flat_map(write).chain(reads).collect()
}
