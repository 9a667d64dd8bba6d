//! Measures the cost of all checkers: the same run with and without them, in alternation.
//!
//! Without checkers the simulation does not collect their input either, so that cost is included.

use std::time::{Duration, Instant};

use shardscope_sim::{Budget, Command, Condition, Error, Options, Simulation};

use super::load::Load;
use shardscope_tools::figures::{Figure, Target};

/// Creates a simulation with or without checkers.
type CreateSimulation = fn(&Options) -> Result<Simulation, Error>;

const LOADS: [Load; 2] = [Load::AsOnThePage, Load::WithoutPause { clients: 64 }];
/// The time limit of a phase, in virtual time. A phase needs less.
const PHASE: Duration = Duration::from_secs(5);
/// The load is measured in this many pieces, alternating between both sides, because a machine's speed changes within a
/// second.
const TURNS: u32 = 50;
/// The maximum share of the checkers in the run time, in percent.
const TARGET: f64 = 15.0;

pub(crate) fn measure(runs: u32) -> Vec<Figure> {
    LOADS.into_iter().flat_map(|load| measure_load(load, runs)).collect()
}

fn measure_load(load: Load, runs: u32) -> [Figure; 2] {
    let options = load.options();
    // The first run only warms up caches and the heap.
    run(&options, load.length());
    let (mut ratios, mut shares) = (Vec::new(), Vec::new());
    for _ in 0..runs {
        let [with, without] = run(&options, load.length());
        ratios.push(with / without);
        shares.push((with - without) / with * 100.0);
    }
    [
        Figure::new(format!("{load}, run time relative to no checkers"), "x", ratios),
        Figure::new(format!("{load}, checkers' share of the run time"), "%", shares)
            .with_target(Target::AtMost(TARGET)),
    ]
}

/// Runs the four phases and then the load. Returns the seconds with and without checkers.
fn run(options: &Options, load: Duration) -> [f64; 2] {
    let create: [CreateSimulation; 2] = [Simulation::new, Simulation::without_checkers];
    let mut sides = create.map(|create| {
        (create(options).expect("the options are within their limits"), Duration::ZERO)
    });
    let mut alternate = |act: &dyn Fn(&mut Simulation)| {
        for (simulation, took) in &mut sides {
            let started = Instant::now();
            act(simulation);
            *took += started.elapsed();
        }
    };
    for phase in 1..=4 {
        alternate(&|simulation| {
            simulation.submit(Command::NextPhase).expect("the phase before is complete");
            simulation
                .run_until(Condition::Phase(phase), PHASE)
                .expect("the phase completes in time");
        });
    }
    for _ in 0..TURNS {
        alternate(&|simulation| _ = simulation.advance(load / TURNS, Budget::UNBOUNDED));
    }
    let digests = sides.each_ref().map(|(simulation, _)| simulation.digest());
    assert_eq!(digests[0], digests[1], "checkers must change nothing");
    sides.map(|(_, took)| took.as_secs_f64())
}
