//! Shards that move to other nodes and back leave nothing behind.

use std::time::Duration;

use shardscope_sim::{
    Budget, Command, Condition, NodeId, NodeUsage, Options, ShardId, Simulation, Usage,
};

/// Number of log entries per snapshot. A shard's log can differ by as many rows.
const SNAPSHOT_EVERY: u64 = 8;
const SHARDS: u16 = 10;
const LIMIT: Duration = Duration::from_secs(60);

/// The number of rounds: a hundred, or the value of `ROUNDS`.
fn rounds() -> u64 {
    std::env::var("ROUNDS").ok().and_then(|n| n.parse().ok()).unwrap_or(100)
}

fn world() -> Simulation {
    let options = Options {
        initial_shards: SHARDS,
        snapshot_every: SNAPSHOT_EVERY,
        log_kept: 0,
        ..Options::seeded(7)
    };
    let mut simulation = Simulation::new(&options).expect("valid");
    simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    simulation
}

/// The target nodes of shard `i` after `turns` turns.
fn layout(i: u16, turns: u16) -> Vec<NodeId> {
    let node = |k: u16| NodeId((i + turns + k) % 5 + 1);
    (0..3).map(node).collect()
}

/// Moves all shards to their nodes after `turns` turns.
fn move_all(simulation: &mut Simulation, turns: u16) {
    for i in 0..SHARDS {
        let (shard, voters) = (ShardId(u64::from(i) + 1), layout(i, turns));
        let command = Command::Move { shard, voters, learners: vec![] };
        simulation.submit(command).expect("all nodes are live");
    }
    simulation.run_until(Condition::Settled, LIMIT).expect("they move");
}

/// The resources in use once the cluster is idle.
fn idle_usage(simulation: &mut Simulation) -> Usage {
    simulation.advance(Duration::from_secs(5), Budget::UNBOUNDED);
    let violations: Vec<String> = simulation.violations().iter().map(|v| v.text.clone()).collect();
    assert!(violations.is_empty(), "{violations:?}");
    simulation.usage()
}

/// Ten shards move over five nodes and back, a hundred times. Tasks, timers, rows and messages in
/// flight are then the same as after the first round.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn moving_shards_repeatedly_leaks_nothing() {
    let mut simulation = world();
    let round = |simulation: &mut Simulation| {
        for turns in [2, 0] {
            move_all(simulation, turns);
        }
    };
    // The first round leaves permanent tombstones.
    round(&mut simulation);
    let before = idle_usage(&mut simulation);
    for _ in 0..rounds() {
        round(&mut simulation);
    }
    let after = idle_usage(&mut simulation);

    assert_eq!(after.placement_rows, before.placement_rows);
    assert_eq!(after.placement_tasks, 0, "placement has no work left");
    let rows = |usage: &Usage| usage.nodes.iter().map(|n| n.rows as u64).sum::<u64>();
    // The replicas may have taken their last snapshots at different log indexes.
    let logs = u64::from(SHARDS) * 3 * SNAPSHOT_EVERY;
    assert!(rows(&after) <= rows(&before) + logs, "{} rows, then {}", rows(&before), rows(&after));
    for (n, (NodeUsage { tasks, timers, .. }, was)) in
        (1..).zip(after.nodes.iter().zip(&before.nodes))
    {
        assert!(*tasks <= was.tasks + 8, "n{n}: {} tasks, then {tasks}", was.tasks);
        assert!(*timers <= was.timers + 16, "n{n}: {} timers, then {timers}", was.timers);
    }
    assert!(after.in_flight <= before.in_flight + 50, "{} in flight", after.in_flight);
}
