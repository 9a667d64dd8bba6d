//! The example in the page's Script tab works in any run.

use std::time::Duration;

use crate::run::gallery;
use shardscope_sim::{Budget, Command, Condition, Options, Script, ScriptFile, Simulation};

const LIMIT: Duration = Duration::from_secs(20);

fn example() -> Script {
    let page = include_str!("../../www/controls/script.js");
    let (_, text) = page.split_once("const EXAMPLE = `").expect("the page has an example");
    let (text, _) = text.split_once("`;").expect("the example has an end");
    ScriptFile::parse(text).expect("the example is valid").script
}

fn run_example(run: &mut Simulation, when: &str) {
    example().run(run, LIMIT).unwrap_or_else(|error| panic!("{when}: {error}"));
}

/// After any phase, the example can run twice without a refused command.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn the_example_runs_after_each_phase() {
    for seed in [7, 8, 9] {
        let mut run = Simulation::new(&Options::seeded(seed)).expect("valid");
        run_example(&mut run, "at the start");
        for phase in 1..=4 {
            run.submit(Command::NextPhase).expect("it is the next phase");
            run.run_until(Condition::Phase(phase), LIMIT).expect("the phase completes");
            for time in ["first", "second"] {
                run_example(&mut run, &format!("seed {seed}, phase {phase}, {time} time"));
            }
        }
        assert_eq!(run.violations(), []);
    }
}

/// Except for the scenario in which all shards sleep: they have no leader to crash.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn the_example_runs_after_each_scenario() {
    for scenario in gallery().filter(|scenario| scenario.options(7).sleep_after_ms == 0) {
        let mut run = Simulation::new(&scenario.options(7)).expect("valid");
        let script = Script::parse(scenario.script()).expect("valid");
        script.run(&mut run, Duration::from_secs(60)).expect("no command is refused");
        run.advance(Duration::from_secs(3), Budget::UNBOUNDED);
        run_example(&mut run, &scenario.name());
    }
}
