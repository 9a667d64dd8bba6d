//! Measures how long a node needs to apply the split of a shard with many keys.
//!
//! The time depends only on the data on the node, because a split sends none. `tests/native/split_cost.rs` checks that
//! with fewer keys.

use std::time::{Duration, Instant};

use shardscope_sim::{Budget, Command, Condition, Key, Options, ShardId, Simulation};

use shardscope_tools::figures::{Figure, Target};

/// The number of keys in the shard.
const KEYS: u64 = 100_000;
/// The number of clients, which write every key once.
const CLIENTS: u16 = 512;
/// Rare snapshots, because each one copies the whole shard and would dominate the filling.
const SNAPSHOT_EVERY: u64 = 20_000;
/// The time limit for filling the shard and for the split, in virtual time.
const LIMIT: Duration = Duration::from_secs(600);
/// The maximum time, in seconds.
const TARGET: f64 = 1.0;

/// Splits a shard in the middle, in a new simulation for each run.
pub(crate) fn measure(runs: u32) -> Vec<Figure> {
    let (mut apply_times, mut total_times) = (Vec::new(), Vec::new());
    for _ in 0..runs {
        let mut simulation = filled();
        let started = Instant::now();
        let shard = ShardId(1);
        let split = Command::Split { shard, key: Key(KEYS / 2 + 1) };
        simulation.submit(split).expect("the key is within the shard");
        apply_times.push(slowest_apply(&mut simulation));
        simulation.run_until(Condition::Settled, LIMIT).expect("both halves have leaders");
        total_times.push(started.elapsed().as_secs_f64());
    }
    let name = format!("simulated split of {KEYS} keys");
    vec![
        Figure::new(format!("{name}, time to apply it on a node"), "s", apply_times)
            .with_target(Target::AtMost(TARGET)),
        Figure::new(format!("{name}, total time"), "s", total_times),
    ]
}

/// A cluster with all keys written, and without load.
fn filled() -> Simulation {
    let options = Options {
        clients: CLIENTS,
        think_ns: 0,
        last_key: KEYS,
        node_capacity: 0,
        snapshot_every: SNAPSHOT_EVERY,
        ..Options::default()
    };
    let mut simulation = Simulation::new(&options).expect("the options are within their limits");
    simulation.submit(Command::NextPhase).expect("it is the first phase");
    simulation.run_until(Condition::Phase(1), LIMIT).expect("every key is written");
    simulation.submit(Command::Load { on: false }).expect("load can always be stopped");
    simulation.advance(Duration::from_secs(2), Budget::UNBOUNDED);
    simulation
}

/// The seconds of the longest step in which one of the three replicas applies the split.
fn slowest_apply(simulation: &mut Simulation) -> f64 {
    let (mut applied, mut slowest) = (0, 0.0_f64);
    let mut seen = simulation.view().event_seq;
    while applied < 3 {
        let started = Instant::now();
        simulation.step().expect("the split is on its way");
        let took = started.elapsed().as_secs_f64();
        let events = simulation.events_since(seen);
        seen = events.last().map_or(seen, |event| event.seq);
        let splits = events.iter().filter(|event| event.kind.name() == "split_applied").count();
        applied += splits;
        if splits > 0 {
            slowest = slowest.max(took);
        }
    }
    slowest
}
