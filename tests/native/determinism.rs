//! The same seed, options and commands give the same run: in any process, after any other run, and
//! from a recording.
//!
//! Each source of nondeterminism is excluded and checked:
//!
//! - **Wall clock.** Time is virtual, in whole nanoseconds, and OpenRaft runs on our `AsyncRuntime`. A lint (`cargo
//!   xtask check`) and OpenRaft's runtime suites check this.
//! - **Threads and wake order.** There is one thread. Ready tasks run in wake order, or optionally in an order drawn
//!   from the seed. The tests repeat a run, after another seed and in another process.
//! - **Randomness.** There is one seed, and each decision has a named stream, so an extra draw does not shift the
//!   others. The unit tests in `lib/runtime/src/runtime/` check this.
//! - **Hash order.** A lint forbids `HashMap` and `HashSet`.
//! - **Floating point.** Latencies and probabilities are integers. The digests are compared on every target.
//! - **`usize` and byte order.** The digest covers structured events in fixed-width little-endian, and is compared on
//!   64-bit and 32-bit targets.
//! - **The page's frame rate.** The page passes durations, and many short steps give the same run as a long one.
//! - **Commands between steps.** A recording stores each command with its time and the number of timers fired. A test
//!   replays a recording with faults.
//! - **Another build.** A recording names its source version, and its checkpoints show where another version diverges
//!   (`sharing`).
//!
//! Only the four phases have fixed digests, in `tests/golden/digests.txt`. This module checks them natively, and
//! `tests/browser/phases.rs` checks them in browsers. For swarm runs, `tests/page/digests.spec.js` compares a native
//! build with a wasm build of the same sources.

use std::time::Duration;

use crate::reference::{self, SEED, run_phases};
use shardscope_sim::{
    Budget, Command, NodeId, Options, Recording, Run, SeekTarget, Simulation, StopConditions,
    WakeOrder,
};

/// A run in which the leader crashes in the middle of a split, and restarts.
fn run_with_faults(options: &Options) -> Simulation {
    inject_faults(Simulation::new(options).expect("the options are within their limits"))
}

fn inject_faults(mut simulation: Simulation) -> Simulation {
    let mut ask = |command: Command, ms: u64| {
        simulation.submit(command).expect("possible at this point");
        simulation.advance(Duration::from_millis(ms), Budget::UNBOUNDED);
    };
    let (n1, n3) = (NodeId(1), NodeId(3));
    ask(Command::NextPhase, 1_500);
    ask(Command::NextPhase, 12);
    ask(Command::Crash { node: n1 }, 2_500);
    ask(Command::Isolate { node: n3 }, 400);
    ask(Command::Restart { node: n1 }, 1_000);
    ask(Command::Heal, 2_000);
    simulation
}

#[test]
fn a_run_is_the_same_twice_and_after_another_seed() {
    let first = run_with_faults(&Options::seeded(3)).digest();
    let other = run_with_faults(&Options::seeded(4)).digest();
    assert_ne!(first, other, "another seed is another run");
    assert_eq!(first, run_with_faults(&Options::seeded(3)).digest());
}

#[test]
fn a_run_is_the_same_with_and_without_checkers() {
    let options = Options::seeded(3);
    let checked = run_with_faults(&options);
    let unchecked =
        Simulation::without_checkers(&options).expect("the options are within their limits");
    let unchecked = inject_faults(unchecked);
    assert_eq!(checked.digest(), unchecked.digest());
    assert_eq!(checked.recording(), unchecked.recording());
    assert!(unchecked.property_counts().is_empty());
}

/// Runs the test of the reference run's digests in another process, and returns its output.
fn reference_test_in_another_process(extra_draws: &str) -> String {
    let exe = std::env::current_exe().expect("a running test has a file");
    let mut command = std::process::Command::new(exe);
    command.args(["--exact", "determinism::the_reference_run_has_its_digests"]);
    let output = command.env("SHARDSCOPE_EXTRA_DRAWS", extra_draws).output();
    String::from_utf8_lossy(&output.expect("it can be run").stdout).into_owned()
}

#[test]
fn a_run_is_the_same_in_another_process() {
    let output = reference_test_in_another_process("0");
    assert!(output.contains("1 passed"), "{output}");
}

/// Otherwise the suite "shifted seeds" would only repeat the other suites.
#[test]
fn an_extra_draw_changes_a_run() {
    let output = reference_test_in_another_process("1");
    assert!(output.contains("`left == right` failed"), "{output}");
}

#[test]
fn the_reference_run_has_its_digests() {
    assert_eq!(reference::digests().collect::<Vec<_>>(), reference::expected_digests());
}

#[test]
fn a_recording_replays_to_the_same_digest_and_survives_as_text() {
    let run = run_with_faults(&Options::seeded(5));
    let text = run.recording().to_text();
    let recording = Recording::from_text(&text).expect("it was written by this build");
    assert_eq!(recording, run.recording());
    let again = Run::replay(&recording).expect("it ran once").into_simulation();
    assert_eq!(
        (again.digest(), again.time(), again.steps()),
        (run.digest(), run.time(), run.steps())
    );
    assert_eq!(again.digest(), recording.end.digest);
}

#[test]
fn a_step_back_and_forward_leads_to_the_same_state() {
    let mut run = run_with_faults(&Options::seeded(6));
    let before = (run.digest(), run.steps());
    run.step().expect("a timer is left");
    assert_eq!(run.steps(), before.1 + 1);
    let mut back = Run::from_recording(&run.recording()).expect("it ran once");
    let one_back = SeekTarget::Steps(run.steps() - 1);
    back.advance(one_back, StopConditions::default(), || true).expect("it ran once");
    let mut back = back.into_simulation();
    assert_eq!((back.digest(), back.steps()), before);
    back.step().expect("a timer is left");
    assert_eq!(back.digest(), run.digest());
}

#[test]
fn a_seeded_task_order_gives_another_run_that_also_completes() {
    let options = Options { wake_order: WakeOrder::Seeded, ..Options::seeded(SEED) };
    let drawn = run_phases(&options, |_, _| {});
    assert_ne!(drawn.digest().to_string(), reference::expected_digests()[3]);
    assert_eq!(drawn.digest(), run_phases(&options, |_, _| {}).digest());
    assert_eq!(drawn.violations(), []);
}

#[test]
fn inspecting_a_run_does_not_change_it() {
    let run = |look: bool| {
        let mut simulation = Simulation::new(&Options::seeded(9)).expect("valid");
        simulation.submit(Command::NextPhase).expect("it is the next phase");
        for _ in 0..2_000 {
            if look {
                let _ = (simulation.view(), simulation.usage(), simulation.recording());
            }
            simulation.step().expect("a timer is left");
        }
        simulation.digest()
    };
    assert_eq!(run(true), run(false));
}

#[test]
fn many_short_steps_give_the_same_run_as_a_long_one() {
    let start = || {
        let mut simulation = Simulation::new(&Options::seeded(8)).expect("valid");
        simulation.submit(Command::NextPhase).expect("it is the next phase");
        simulation
    };
    let (mut whole, mut pieces) = (start(), start());
    whole.advance(Duration::from_millis(700), Budget::UNBOUNDED);
    while pieces.time() < whole.time() {
        let left = whole.time().since(pieces.time());
        pieces
            .advance(left.min(Duration::from_millis(3)), Budget { timers: 7, ..Budget::UNBOUNDED });
    }
    assert_eq!(pieces.digest(), whole.digest());
}
