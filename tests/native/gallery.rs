//! The built-in scenarios: each runs to its end and tells all of its stops, which are true. All properties hold,
//! except for the one that a scenario violates on purpose.

use std::time::Duration;

use crate::run::gallery;
use shardscope_core::runtime::nanos;
use shardscope_sim::{
    Options, Run, Scenario, Script, SeekTarget, Session, Simulation, StopConditions,
};
use shardscope_tests::sentences::StepChecker;

const LIMIT: Duration = Duration::from_secs(30);
/// Time after the end of a script, in which late violations still count.
const REST: Duration = Duration::from_secs(4);
/// Number of steps after which the violation has been found.
const STEPS: u64 = 4_000;

/// The properties that a scenario names are checked.
#[test]
fn every_scenario_shows_all_captions_and_only_the_expected_violation() {
    gallery().for_each(|scenario| assert_outcome(&scenario, 7));
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn scenarios_have_the_same_outcome_with_other_seeds() {
    for scenario in gallery() {
        // Scenarios that the page speeds up take much longer to run, so they get fewer seeds.
        let last = if scenario.view().shows_benefit { 9 } else { 20 };
        (8..=last).for_each(|seed| assert_outcome(&scenario, seed));
    }
}

fn assert_outcome(scenario: &Scenario, seed: u64) {
    let name = format!("{} under seed {seed}", scenario.name());
    let mut session = Session::new(&scenario.options(seed)).expect(&name);
    let mut checker = StepChecker::default();
    checker.play(&mut session, nanos(LIMIT));
    checker.check.assert_passed(4, &name);
    // The answer comes only after all stops.
    let headline = Simulation::commentary(&session).steps.pop().expect(&name).caption;
    assert_eq!(headline.id, "ending", "{name}: {:#?}", checker.told);
    for step in &checker.told {
        assert!(step.is_headline, "{name}: {step:?}");
    }
    let end = SeekTarget::Time((session.run().simulation().time() + REST).as_nanos());
    session.advance(end, StopConditions::default(), || true).expect(&name);
    let run = session.run().simulation();
    let found: Vec<&str> = run.violations().iter().map(|v| v.id).collect();
    assert_eq!(found.first().copied(), scenario.finds(), "{name}: {:?}", run.violations());
    let counts = run.property_counts();
    for property in scenario.view().property.split(" · ") {
        let (id, what) = property.split_once(' ').expect("an id and a name");
        let compared = counts.iter().find(|(i, n, _)| (*i, *n) == (id, what));
        let compared = compared.unwrap_or_else(|| panic!("{name}: no property {property}"));
        assert!(compared.2 > 0, "{name}: {property} was compared with nothing");
    }
}

/// Whether they run after each step or only once, the checkers find the same violation at the same event, after the
/// same number of comparisons.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn violations_do_not_depend_on_how_often_the_checkers_run() {
    let finds = Scenario::named("stale-lease-read");
    let options = finds.expect("one scenario violates a property").options(7);
    // Each call first runs the checkers.
    let found_in = |at_once: u64| {
        let mut run = Run::new(&options).expect("valid");
        for steps in (at_once..=STEPS).step_by(usize::try_from(at_once).expect("a few")) {
            run.advance(SeekTarget::Steps(steps), StopConditions::default(), || true)
                .expect("no command is refused");
        }
        assert_eq!(run.simulation().steps(), STEPS);
        (run.simulation().violations(), run.simulation().property_counts())
    };
    let each_step = found_in(1);
    assert_ne!(each_step.0, []);
    assert_eq!(each_step, found_in(STEPS));
}

#[test]
fn a_recorded_scenario_replays_to_the_same_run() {
    let scenario = Scenario::named("leader-crash").expect("it is built in");
    let mut run = Simulation::new(&scenario.options(7)).expect("valid");
    Script::parse(scenario.script()).expect("valid script").run(&mut run, LIMIT).expect("accepted");
    let again = Run::replay(&run.recording()).expect("this build made it").into_simulation();
    assert_eq!(again.digest(), run.digest());
    assert_eq!(again.view().scenario.map(|s| s.name).as_deref(), Some(&*scenario.name()));
}

#[test]
fn an_unknown_scenario_is_refused_with_the_list_of_scenarios() {
    let options = Options { scenario: "perpetual-motion".into(), ..Options::default() };
    let error = Simulation::new(&options).map(|_| ()).expect_err("there is none").to_string();
    assert!(error.contains("leader-crash, split-under-load"), "{error}");
}
