//! Checks that the memory of a run does not grow over time.
//!
//! The native build counts every allocation. For wasm there is only the size of the module's memory, which never
//! shrinks.

use std::path::Path;
use std::time::Duration;

use shardscope_sim::{Budget, Command, Condition, NodeId, Options, ShardId, Simulation};

use super::allocations::Live;
use super::story::{MINUTES, after_four_phases};
use super::wasm::{Memory, Node};
use shardscope_tools::figures::{Figure, Target};

/// The maximum size of the wasm memory.
const WASM_MB_MAX: f64 = 100.0;
/// The maximum ratio between the last and the first measurement. Queues and heaps vary a little.
const GROWTH_MAX: f64 = 1.1;

/// The number of clients without pauses, for a much higher load than the page's.
const BUSY_CLIENTS: u16 = 1_024;
/// The virtual seconds of this load after which memory is measured.
const BUSY_SECONDS: [u64; 2] = [2, 6];

/// The number of shards that are moved to other nodes and back.
const MOVED_SHARDS: u16 = 10;
/// The numbers of rounds after which memory is measured.
const MOVE_ROUNDS: [u16; 2] = [10, 100];
/// The time limit of a round, in virtual time.
const ROUND_LIMIT: Duration = Duration::from_secs(60);

const MB: f64 = 1e6;

/// The memory of a native run.
pub(crate) fn measure_native() -> Vec<Figure> {
    // The first run allocates tables that stay forever: 27 MB, mostly OpenRaft's.
    drop(after_four_phases());
    let before = Live::now();
    let mut simulation = after_four_phases();
    let mut passed = 0;
    let mut samples = Vec::new();
    for minutes in MINUTES {
        simulation.advance(Duration::from_secs((minutes - passed) * 60), Budget::UNBOUNDED);
        passed = minutes;
        samples.push(Live::now().since(before));
    }
    let mut figures = Vec::new();
    for (minutes, live) in MINUTES.into_iter().zip(&samples) {
        let name = |what: &str| format!("native, {what} after {minutes} min");
        figures.push(Figure::count(name("live allocations"), live.blocks as f64));
        figures.push(Figure::new(name("heap"), "MB", vec![live.bytes as f64 / MB]));
    }
    let name = format!(
        "native, heap after {} min relative to {} min",
        MINUTES[MINUTES.len() - 1],
        MINUTES[0]
    );
    figures.push(growth(name, samples.iter().map(|live| live.bytes as f64)));
    drop(simulation);
    figures.extend(measure_busy());
    figures.extend(measure_moves());
    figures
}

/// The memory of a native run under a very high load.
fn measure_busy() -> Vec<Figure> {
    let options = Options {
        clients: BUSY_CLIENTS,
        think_ns: 0,
        write_percent: 100,
        node_capacity: 0,
        ..Options::default()
    };
    let before = Live::now();
    let mut simulation = Simulation::new(&options).expect("the options are within their limits");
    simulation.submit(Command::Load { on: true }).expect("load can always be started");
    let mut passed = 0;
    let samples = BUSY_SECONDS.map(|seconds| {
        simulation.advance(Duration::from_secs(seconds - passed), Budget::UNBOUNDED);
        passed = seconds;
        Live::now().since(before).bytes as f64
    });
    let what = format!("native, {BUSY_CLIENTS} clients without pauses, heap");
    let [from, to] = BUSY_SECONDS;
    vec![
        Figure::new(format!("{what} after {to} s"), "MB", vec![samples[1] / MB]),
        growth(format!("{what} after {to} s relative to {from} s"), samples.into_iter()),
    ]
}

/// The memory of a native run while shards move. `tests/native/leaks.rs` also counts tasks, timers and rows.
fn measure_moves() -> Vec<Figure> {
    let options = Options { initial_shards: MOVED_SHARDS, ..Options::default() };
    let before = Live::now();
    let mut simulation = Simulation::new(&options).expect("the options are within their limits");
    simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    let mut done = 0;
    let samples = MOVE_ROUNDS.map(|rounds| {
        for _ in done..rounds {
            for offset in [2, 0] {
                move_all(&mut simulation, offset);
            }
        }
        done = rounds;
        Live::now().since(before).bytes as f64
    });
    let what = format!("native, {MOVED_SHARDS} moving shards, heap");
    let [from, to] = MOVE_ROUNDS;
    vec![
        Figure::new(format!("{what} after {to} rounds"), "MB", vec![samples[1] / MB]),
        growth(format!("{what} after {to} rounds relative to {from}"), samples.into_iter()),
    ]
}

/// Moves every shard to three consecutive nodes. Shard `i` starts at node `i + offset`.
fn move_all(simulation: &mut Simulation, offset: u16) {
    for i in 0..MOVED_SHARDS {
        let voters = (0..3).map(|k| NodeId((i + offset + k) % 5 + 1)).collect();
        let shard = ShardId(u64::from(i) + 1);
        let command = Command::Move { shard, voters, learners: vec![] };
        simulation.submit(command).expect("all nodes are live");
    }
    simulation
        .run_until(Condition::Settled, ROUND_LIMIT)
        .expect("the shards reach their nodes in time");
}

/// The size of the wasm module's memory.
pub(crate) fn measure_wasm(page: &Path) -> Result<Vec<Figure>, String> {
    let Memory { bytes } = Node::start(page)?.ask("memory")?;
    let mut figures: Vec<Figure> = MINUTES
        .into_iter()
        .zip(&bytes)
        .map(|(minutes, bytes)| {
            let name = format!("wasm, memory after {minutes} min");
            Figure::new(name, "MB", vec![bytes / MB]).with_target(Target::AtMost(WASM_MB_MAX))
        })
        .collect();
    let name = format!(
        "wasm, memory after {} min relative to {} min",
        MINUTES[MINUTES.len() - 1],
        MINUTES[0]
    );
    figures.push(growth(name, bytes.into_iter()));
    Ok(figures)
}

/// The ratio between the last and the first measurement.
fn growth(name: String, samples: impl DoubleEndedIterator<Item = f64>) -> Figure {
    let mut samples = samples;
    let first = samples.next().expect("there are several samples");
    let last = samples.next_back().unwrap_or(first);
    Figure::new(name, "x", vec![last / first]).with_target(Target::AtMost(GROWTH_MAX))
}
