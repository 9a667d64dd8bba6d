//! Bug reports from users of TiKV, CockroachDB and other systems, reproduced as scripts. Most describe a cluster that
//! serves its clients, but never converges to the intended layout.

mod balancer;
mod drains;
mod frozen_leader;
mod increasing_keys;
mod large_shards;
mod lost_appends;
mod many_shards;
mod moved_replicas;
mod near_reads;
mod node_health;
mod overload;
mod quick_splits;
mod sites;
mod slow_leader;
mod snapshot_loop;
mod stuck_apply;
mod stuck_disk;
mod unreachable_leader;

use std::time::Duration;

use shardscope_sim::{Event, EventKind, Simulation};

use crate::run::continue_with;
use crate::single_client::{events_since, last_seq};

fn has_outage(simulation: &Simulation) -> bool {
    simulation.interruptions().iter().any(shardscope_sim::view::Interruption::is_failure)
}

/// Runs a script, waits for `seconds`, and returns all events of both.
pub(crate) fn observe(simulation: &mut Simulation, script: &str, seconds: usize) -> Vec<Event> {
    let mut events = Vec::new();
    // The simulation keeps only its last events.
    for part in script.lines().chain(std::iter::repeat_n("wait 500 ms", 2 * seconds)) {
        let from = last_seq(simulation);
        continue_with(simulation, part);
        let new = events_since(simulation, from);
        assert!(new.first().is_none_or(|first| first.seq == from + 1), "events are missing");
        events.extend(new);
    }
    events
}

/// How long each operation took that began and ended within `events`, shortest first.
fn latencies(events: &[Event]) -> Vec<Duration> {
    let mut invoked = std::collections::BTreeMap::new();
    let mut latencies = Vec::new();
    for event in events {
        match event.kind {
            EventKind::Invoked { client, .. } => drop(invoked.insert(client, event.time)),
            EventKind::Completed { client, .. } => {
                latencies.extend(invoked.remove(&client).map(|at| event.time.since(at)));
            }
            _ => {}
        }
    }
    latencies.sort_unstable();
    latencies
}

pub(crate) fn count(events: &[Event], is: impl Fn(&EventKind) -> bool) -> usize {
    events.iter().filter(|event| is(&event.kind)).count()
}

/// The node that leads the first shard.
fn leader(simulation: &Simulation) -> Option<u16> {
    simulation.view().shards.first()?.leader
}

/// Asserts that each shard has three voters and no learners. Property `T8` checks that these replicas exist.
fn assert_complete(simulation: &Simulation) {
    let seed = simulation.options().seed;
    for shard in simulation.descriptors() {
        let voters = shard.members.iter().filter(|m| m.voter).count();
        assert_eq!((voters, shard.members.len()), (3, 3), "seed {seed}: {shard:?}");
    }
}
