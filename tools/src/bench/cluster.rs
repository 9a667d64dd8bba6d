//! Measures the writes per second of a whole simulated cluster, including routers, links, disks, trace and checkers.
//!
//! Some loads have clients without pauses, to show the maximum. The other load is the page's.

use std::time::{Duration, Instant};

use shardscope_sim::{Budget, Command, Options, Simulation};

use super::load::Load;
use shardscope_tools::figures::Figure;

const LOADS: [Load; 3] =
    [Load::AsOnThePage, Load::WithoutPause { clients: 64 }, Load::WithoutPause { clients: 1_024 }];
/// By this virtual time, the shard has a leader and every client knows it.
const SETTLED: Duration = Duration::from_secs(3);

pub(crate) fn measure(runs: u32) -> Vec<Figure> {
    LOADS.into_iter().flat_map(|load| measure_load(load, runs)).collect()
}

fn measure_load(load: Load, runs: u32) -> [Figure; 2] {
    let options = Options { write_percent: 100, node_capacity: 0, ..load.options() };
    let mut simulation = Simulation::new(&options).expect("the options are within their limits");
    simulation.submit(Command::Load { on: true }).expect("load can always be started");
    simulation.advance(SETTLED, Budget::UNBOUNDED);
    let (mut writes, mut speeds) = (Vec::new(), Vec::new());
    for _ in 0..runs {
        let before = applied(&simulation);
        let started = Instant::now();
        simulation.advance(load.length(), Budget::UNBOUNDED);
        let took = started.elapsed().as_secs_f64();
        writes.push((applied(&simulation) - before) as f64 / took);
        speeds.push(load.length().as_secs_f64() / took);
    }
    let name = format!("whole cluster, {load}");
    [
        Figure::new(format!("{name}, throughput"), "writes/s", writes),
        Figure::new(format!("{name}, speed"), "virtual s/s", speeds),
    ]
}

/// The number of applied log entries. Nearly all of them are writes, and a few are retries.
fn applied(simulation: &Simulation) -> u64 {
    simulation.view().replicas.iter().map(|replica| replica.applied).max().unwrap_or(0)
}
