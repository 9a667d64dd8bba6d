//! The reference run: the four phases with seed 7, and the digest at the end of each. They are the
//! same on every target.

use std::time::Duration;

use shardscope_sim::{Command, Condition, Options, Simulation};

/// The seed of the reference run.
pub(crate) const SEED: u64 = 7;
/// The expected digests, one a line. They change with OpenRaft's version, with the events, and with
/// the behaviour of nodes. If you did not intend such a change, it is a bug. The golden file of the
/// events shows the difference.
const DIGESTS: &str = include_str!("../golden/digests.txt");
/// Much longer than a phase takes.
pub(crate) const PHASE_LIMIT: Duration = Duration::from_secs(20);

/// Runs the four phases with `options` and calls `at_end` at the end of each.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn run_phases(
    options: &Options,
    mut at_end: impl FnMut(u8, &mut Simulation),
) -> Simulation {
    let mut simulation = new_simulation(options);
    for phase in 1..=4 {
        run_phase(&mut simulation, phase);
        at_end(phase, &mut simulation);
    }
    simulation
}

/// The expected digest of each phase.
pub(crate) fn expected_digests() -> Vec<&'static str> {
    DIGESTS.lines().collect()
}

/// The digests of the reference run, phase by phase. Each phase runs when its digest is asked for.
pub(crate) fn digests() -> impl Iterator<Item = String> {
    let mut simulation = new_simulation(&Options::seeded(SEED));
    (1..=4).map(move |phase| {
        run_phase(&mut simulation, phase);
        simulation.digest().to_string()
    })
}

fn new_simulation(options: &Options) -> Simulation {
    Simulation::new(options).expect("the options are within their limits")
}

fn run_phase(simulation: &mut Simulation, phase: u8) {
    simulation.submit(Command::NextPhase).expect("it is the next phase");
    let done = simulation.run_until(Condition::Phase(phase), PHASE_LIMIT);
    done.unwrap_or_else(|error| panic!("phase {phase}: {error}"));
}
