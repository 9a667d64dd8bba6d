//! Draws the logs for `given random` from a real run with random elections, writes and partitions.

use std::time::Duration;

use crate::cluster::Cluster;
use crate::command::Command;
use crate::course::run_history::StoredLog;
use crate::options::{Given, GivenEntry, Options};
use crate::phase::PhasePlan;
use shardscope_core::id::NodeId;
use shardscope_core::key::Key;
use shardscope_core::runtime::Owner;

/// n1 has at least this many entries, so that a question can name them. Another log conflicts with one of them.
const FIRST_LOG_MIN: usize = 4;
/// A phone shows a log of this length whole.
const LOG_MAX: usize = 8;
const CLIENTS: u16 = 8;
/// The longest election timeout, which is also a leader's lease.
const LEASE_MS: u64 = 40;
/// A run in which the logs have not become interesting after so many leaders is given up.
const ROUNDS_MAX: usize = 8;

/// Logs of at least three voters that conflict at some index. They show their highest term, so that a student can count on it.
pub(crate) fn random_logs(options: &Options, run: usize) -> Vec<Given> {
    let seeds = (0..)
        .map(|it: u64| options.seed.wrapping_mul(0x9e37_79b9) ^ (it << 40 | (run as u64) << 56));
    seeds.filter_map(|seed| draw(seed, options.voters)).next().expect("the seeds do not end")
}

fn draw(seed: u64, voters: u16) -> Option<Vec<Given>> {
    let options = Options {
        nodes: voters,
        voters,
        clients: CLIENTS,
        node_capacity: 0,
        heartbeat_ms: 15,
        election_timeout_ms: (LEASE_MS - 1, LEASE_MS),
        link_latency_ns: (200_000, 300_000),
        link_jitter_ns: 0,
        link_ns_per_byte: 0,
        paper_rules: true,
        replace_after_ms: 0,
        ..Options::seeded(seed)
    };
    let cluster = Cluster::new(&options, false).expect("these options are valid");
    let mut rng = cluster.runtime.rng("random logs", &[]);
    // A command that does not fit the moment is left out.
    let act = |command: Command, then_ms: u64| {
        drop(cluster.runtime.enter(Owner::WORLD, || cluster.apply(&command)));
        cluster.runtime.run_ready();
        let end = cluster.runtime.now() + Duration::from_millis(then_ms);
        while cluster.runtime.fire_next(end).is_some() {}
    };
    let (mut leader, nodes) = (NodeId(1), (1..=voters).map(NodeId));
    act(Command::HoldTimers, 10);
    for _ in 0..ROUNDS_MAX {
        let mut wall = |leader| {
            let group = nodes.clone().filter(|it| *it == leader || rng.chance(1, 3)).collect();
            Command::Separate { groups: vec![group], one_way: false }
        };
        let (narrow, next) = (wall(leader), NodeId(1 + rng.below(voters.into()) as u16));
        act(narrow, 0);
        for _ in 0..rng.below(3) {
            act(Command::Client { number: 1 + rng.below(CLIENTS.into()) }, 0);
            act(Command::Write { key: Key(1), value: 1 }, 3);
        }
        let stored = StoredLog::all(&cluster);
        let mut logs: Vec<Given> = stored.iter().map(given).collect();
        let is_settled = stored.iter().any(|it| it.commit >= FIRST_LOG_MIN as u64);
        if logs.iter().any(|it| it.log.len() > LOG_MAX) {
            return None;
        }
        if let Some(first) = logs.iter().position(|it| is_contested(it, &logs)) {
            logs.rotate_left(first);
            let given = nodes.clone().zip(logs).map(|(node, it)| Given { node, ..it }).collect();
            let drawn = Options { given, ..options };
            return drawn.starts_in_highest_term().then_some(drawn.given);
        }
        if is_settled {
            return None;
        }
        act(Command::Crash { node: leader }, 0);
        act(Command::Heal, 0);
        act(Command::Restart { node: leader }, LEASE_MS + 10);
        leader = next;
        // The winner's first entry has not left after one millisecond.
        act(Command::Elect { shard: PhasePlan::PARENT, node: leader }, 1 + 3 * rng.below(2));
    }
    None
}

fn given(log: &StoredLog) -> Given {
    let entries = log.terms.iter().map(|&term| GivenEntry { term, write: None });
    Given { node: log.node, log: entries.collect(), term: None, vote: None, commit: 0 }
}

fn is_contested(own: &Given, all: &[Given]) -> bool {
    let conflicts =
        |other: &Given| own.log.iter().zip(&other.log).take(FIRST_LOG_MIN).any(|(a, b)| a != b);
    own.log.len() >= FIRST_LOG_MIN && all.iter().any(conflicts)
}
