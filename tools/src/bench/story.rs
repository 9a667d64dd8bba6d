//! The run that is measured natively and in wasm: the four phases, then load, then an idle time.
//!
//! `wasm.mjs` gets the same settings, so both sides must end with the same digest.

use std::time::{Duration, Instant};

use serde::Serialize;
use shardscope_sim::{Budget, Command, Options, Simulation};

/// The seed of the reference scenario.
const SEED: u64 = 7;
/// The time limit of a phase, in virtual time. A phase needs less.
const PHASE: Duration = Duration::from_secs(5);
/// The duration of the load after the last phase.
const LOAD: Duration = Duration::from_secs(10);
/// How long the cluster settles after the load.
const SETTLE: Duration = Duration::from_secs(5);
/// The idle time after that.
const IDLE: Duration = Duration::from_secs(300);
/// The virtual minutes of load after which memory is measured.
pub(crate) const MINUTES: [u64; 3] = [1, 5, 10];

/// The settings for `wasm.mjs`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RunConfig {
    seed: String,
    phase_ns: u128,
    load_ns: u128,
    settle_ns: u128,
    idle_ns: u128,
    minutes: [u64; 3],
}

impl RunConfig {
    pub(crate) fn new() -> Self {
        Self {
            seed: SEED.to_string(),
            phase_ns: PHASE.as_nanos(),
            load_ns: LOAD.as_nanos(),
            settle_ns: SETTLE.as_nanos(),
            idle_ns: IDLE.as_nanos(),
            minutes: MINUTES,
        }
    }
}

/// The duration of each part of a run, in seconds.
pub(crate) struct RunResult {
    /// The four phases and the load.
    pub(crate) story_s: f64,
    /// The idle time.
    pub(crate) idle_s: f64,
    /// The virtual time of the phases and the load.
    pub(crate) virtual_s: f64,
    /// The digest at the end.
    pub(crate) digest: String,
}

/// The virtual duration of the idle time.
pub(crate) fn idle_virtual_s() -> f64 {
    IDLE.as_secs_f64()
}

/// A run that has completed the four phases. Its clients continue.
pub(crate) fn after_four_phases() -> Simulation {
    let mut simulation = Simulation::new(&Options::seeded(SEED)).expect("the defaults are valid");
    for phase in 1..=4 {
        simulation.submit(Command::NextPhase).expect("the phase before is complete");
        // The page also stops at the end of a phase.
        simulation.advance(PHASE, Budget { stops_early: true, ..Budget::UNBOUNDED });
        assert_eq!(simulation.phase(), phase, "the phase did not complete in time");
    }
    simulation
}

/// Runs all parts natively.
pub(crate) fn run() -> RunResult {
    let started = Instant::now();
    let mut simulation = after_four_phases();
    simulation.advance(LOAD, Budget::UNBOUNDED);
    let story_s = started.elapsed().as_secs_f64();
    let virtual_s = Duration::from_nanos(simulation.time().as_nanos()).as_secs_f64();

    simulation.submit(Command::Load { on: false }).expect("load can always be stopped");
    simulation.advance(SETTLE, Budget::UNBOUNDED);
    let started = Instant::now();
    simulation.advance(IDLE, Budget::UNBOUNDED);
    let idle_s = started.elapsed().as_secs_f64();
    RunResult { story_s, idle_s, virtual_s, digest: simulation.digest().to_string() }
}
