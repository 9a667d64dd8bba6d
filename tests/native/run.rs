//! Runs scripts in a simulation. A script on one line separates its steps with `; `.

use std::time::Duration;

use shardscope_sim::{Error, Options, Scenario, ScriptFile, Simulation};

/// Longer than any wait for an event in these scripts.
const LIMIT: Duration = Duration::from_secs(30);

/// The scenarios of the page's gallery.
pub(crate) fn gallery() -> impl Iterator<Item = Scenario> {
    Scenario::gallery().map(|it| Scenario::named(&it.name).expect("its file is valid"))
}

/// Runs a script in a new cluster. Every command must be accepted, and every property must hold.
#[track_caller]
pub(crate) fn run(options: &Options, script: &str) -> Simulation {
    let simulation = try_run(options, script)
        .unwrap_or_else(|error| panic!("seed {}: {error}\n{script}", options.seed));
    assert_safe(&simulation, script);
    simulation
}

/// Like [`run`], for a script that may be refused or may violate a property. Its `option` lines override `options`.
#[track_caller]
pub(crate) fn try_run(options: &Options, script: &str) -> Result<Simulation, Error> {
    let file = parse(script);
    let mut simulation = Simulation::new(&file.options_from(options).expect(script))?;
    file.script.run(&mut simulation, LIMIT)?;
    Ok(simulation)
}

/// Like [`run`], in a cluster that is already running.
#[track_caller]
pub(crate) fn continue_with(simulation: &mut Simulation, script: &str) {
    let seed = simulation.options().seed;
    try_continue(simulation, script).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
    assert_safe(simulation, script);
}

/// Why the cluster refuses a line of a script.
#[track_caller]
pub(crate) fn refusal(simulation: &mut Simulation, line: &str) -> String {
    try_continue(simulation, line).expect_err(line).to_string()
}

#[track_caller]
fn try_continue(simulation: &mut Simulation, script: &str) -> Result<(), Error> {
    let file = parse(script);
    file.check_run(simulation.options()).expect(script);
    file.script.run(simulation, LIMIT)
}

#[track_caller]
fn parse(script: &str) -> ScriptFile {
    // In a longer script, a caption or a comment can contain a semicolon.
    let lines = if script.contains('\n') { script.into() } else { script.replace("; ", "\n") };
    ScriptFile::parse(&lines).expect(script)
}

#[track_caller]
fn assert_safe(simulation: &Simulation, script: &str) {
    assert_eq!(simulation.violations(), [], "seed {}: {script}", simulation.options().seed);
}
