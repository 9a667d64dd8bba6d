//! Measures the speed of a simulated cluster without requests, in virtual seconds per second.
//!
//! If the shards are awake, this is the cost of OpenRaft's ticks and heartbeats. If they sleep, it is the cost of the
//! nodes' own heartbeats and their reports to placement.

use std::time::{Duration, Instant};

use shardscope_sim::{Budget, Options, Simulation};

use super::allocations::Live;
use shardscope_tools::figures::{Figure, Target};

/// The number of shards and the virtual seconds of each run. A run takes a few tenths of a second.
const SIZES: [(u16, u64); 3] = [(2, 1_000), (16, 120), (128, 12)];
/// Clusters whose shards sleep, each compared with one whose shards are awake.
const ASLEEP: [Sleepers; 2] = [
    Sleepers { shards: 128, awake_s: 5, asleep_s: 2_000, target: 100.0 },
    Sleepers { shards: 1_000, awake_s: 1, asleep_s: 2_000, target: 300.0 },
];
/// When idle shards fall asleep.
const SLEEP_AFTER_MS: u64 = 2_000;
/// By this virtual time, all shards sleep.
const ASLEEP_AFTER: Duration = Duration::from_secs(20);
/// The maximum memory of a sleeping replica, in kB.
const REPLICA_KB_MAX: f64 = 8.0;

/// By this virtual time, every shard has a leader.
const ELECTED_AFTER: Duration = Duration::from_secs(5);
/// The minimum speed with two shards, in virtual seconds per second.
const TARGET: f64 = 500.0;

struct Sleepers {
    shards: u16,
    awake_s: u64,
    asleep_s: u64,
    target: f64,
}

pub(crate) fn measure(runs: u32) -> Vec<Figure> {
    let sizes = SIZES.into_iter().map(|(shards, seconds)| measure_size(shards, seconds, runs));
    let asleep = ASLEEP.iter().flat_map(|sleepers| sleepers.measure(runs));
    let mut figures: Vec<Figure> = sizes.chain(asleep).collect();
    // Comes last, because the first cluster of a process also allocates tables that all clusters share.
    figures.push(measure_replica());
    figures
}

impl Sleepers {
    /// The speed with sleeping shards, and its ratio to the speed with awake ones, measured in alternation.
    fn measure(&self, runs: u32) -> [Figure; 2] {
        let Self { shards, awake_s, asleep_s, target } = *self;
        let mut awake = idle(shards, 0);
        awake.advance(ELECTED_AFTER, Budget::UNBOUNDED);
        let mut asleep = sleeping(shards);
        let (mut rates, mut ratios) = (Vec::new(), Vec::new());
        for _ in 0..runs {
            let rate = measure_rate(&mut asleep, asleep_s);
            ratios.push(rate / measure_rate(&mut awake, awake_s));
            rates.push(rate);
        }
        let name = format!("{shards} shards, asleep");
        let ratio = Figure::new(format!("{name}, speed relative to awake"), "x", ratios);
        [Figure::new(name, "virtual s/s", rates), ratio.with_target(Target::AtLeast(target))]
    }
}

/// The memory of each additional sleeping replica. It includes its rows, and what placement and clients store about its
/// shard.
fn measure_replica() -> Figure {
    let [few, many] = ASLEEP.map(|sleepers| sleepers.shards);
    let bytes = |shards| {
        let before = Live::now();
        let simulation = sleeping(shards);
        let live = Live::now().since(before).bytes;
        drop(simulation);
        live as f64
    };
    let replicas = f64::from((many - few) * Options::default().voters);
    let each = (bytes(many) - bytes(few)) / replicas / 1e3;
    Figure::new("memory of a sleeping replica", "kB", vec![each])
        .with_target(Target::AtMost(REPLICA_KB_MAX))
}

/// A cluster without clients.
fn idle(shards: u16, sleep_after_ms: u64) -> Simulation {
    let last_key = Options::default().last_key.max(shards.into());
    let options = Options {
        clients: 0,
        initial_shards: shards,
        last_key,
        sleep_after_ms,
        ..Options::default()
    };
    Simulation::without_checkers(&options).expect("the options are within their limits")
}

/// A cluster whose shards all sleep.
fn sleeping(shards: u16) -> Simulation {
    let mut simulation = idle(shards, SLEEP_AFTER_MS);
    simulation.advance(ASLEEP_AFTER, Budget::UNBOUNDED);
    let asleep: u32 = simulation.view().sleeping_ranges.iter().map(|run| run.shards).sum();
    assert_eq!(asleep, u32::from(shards), "a shard is still awake");
    simulation
}

/// Advances the simulation by `seconds`. Returns its virtual seconds per second.
fn measure_rate(simulation: &mut Simulation, seconds: u64) -> f64 {
    let started = Instant::now();
    simulation.advance(Duration::from_secs(seconds), Budget::UNBOUNDED);
    seconds as f64 / started.elapsed().as_secs_f64()
}

fn measure_size(shards: u16, seconds: u64, runs: u32) -> Figure {
    let options = Options { clients: 0, initial_shards: shards, ..Options::default() };
    let mut simulation = Simulation::new(&options).expect("the options are within their limits");
    simulation.advance(ELECTED_AFTER, Budget::UNBOUNDED);
    let leaders = simulation.view().shards.iter().filter(|shard| shard.leader.is_some()).count();
    assert_eq!(leaders, usize::from(shards), "a shard has no leader yet");

    measure_rate(&mut simulation, seconds);
    let rates = (0..runs).map(|_| measure_rate(&mut simulation, seconds)).collect();
    let figure = Figure::new(format!("{shards} shards, awake"), "virtual s/s", rates);
    if shards == SIZES[0].0 { figure.with_target(Target::AtLeast(TARGET)) } else { figure }
}
