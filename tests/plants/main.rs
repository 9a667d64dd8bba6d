//! The checkers find every planted bug, in a short script that provokes it.
//!
//! A script says what happens and leaves the timing to the seed, so a change of behaviour needs no new script. To see a
//! run: add `option plant = NAME` to its file, and give that to `cargo xtask replay --planted`.
//!
//! Each bug must be found within 100 seeds, no script may violate a property without its bug, and every property must
//! find at least one bug. `cargo xtask verify` checks that the swarm finds the bugs too.
#![cfg(not(target_arch = "wasm32"))]
// The test runner captures what the standard macros print.
#![allow(clippy::print_stdout)]

mod cases;

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use cases::CASES;
use shardscope_sim::{Options, Plant, Run, ScriptFile, SeekTarget, Simulation, StopConditions};

/// Used in place of a property id if the script waits for something that never happens.
const NEVER_ENDS: &str = "the script never ends";
/// Used in place of a property id if the run does not start.
const REFUSED: &str = "the options are refused";

/// A bug must be found within this many seeds. The test prints how many it took.
const SEEDS: u64 = 100;
/// The number of seeds with which each script runs without a bug.
const CLEAN_SEEDS: u64 = 3;
/// A run is checked after each slice of virtual time.
const SLICE_NS: u64 = 100_000_000;
/// Every script ends earlier, unless it waits for something that does not happen.
const LIMIT_NS: u64 = 90_000_000_000;

/// Runs a script, and returns its failures: the ids of violated properties, or a message. Stops as soon as they include
/// `wanted`.
fn failures(script: &str, plant: Option<Plant>, seed: u64, wanted: &str) -> BTreeSet<String> {
    let path = format!("{}/plants/scripts/{script}.txt", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).expect(script);
    let line = plant.map_or_else(String::new, |plant| format!("option plant = {}", plant.name()));
    let file = ScriptFile::parse(&(text + &line)).expect(script);
    let Ok(options) = file.options_from(&Options::seeded(seed)) else {
        return BTreeSet::from([REFUSED.into()]);
    };
    let mut run = Run::new(&options).expect("the options were checked");
    run.run_script(file.script);
    let mut found = BTreeSet::new();
    while !found.contains(wanted) && run.is_running_script() {
        let next_ns = run.simulation().time().as_nanos() + SLICE_NS;
        let advance = || run.advance(SeekTarget::Time(next_ns), StopConditions::default(), || true);
        // OpenRaft panics if a bug breaks its invariants.
        let end = match catch_unwind(AssertUnwindSafe(advance)) {
            Ok(Ok(_)) => (next_ns > LIMIT_NS).then(|| NEVER_ENDS.to_owned()),
            Ok(Err(refused)) => Some(refused.to_string()),
            Err(_) => Some("a panic".to_owned()),
        };
        found.extend(run.simulation().violations().iter().map(|violation| violation.id.into()));
        if let Some(end) = end {
            found.insert(end);
            break;
        }
    }
    found
}

/// Asserts that each of these properties finds the bug with some seed.
fn assert_found(plant: Plant, script: &str, found_by: &[&str]) {
    for &wanted in found_by {
        let mut seen = BTreeSet::new();
        let detects = |seed: &u64| {
            seen.extend(failures(script, Some(plant), *seed, wanted));
            seen.contains(wanted)
        };
        let seed = (1..=SEEDS).find(detects);
        let seed = seed.unwrap_or_else(|| panic!("{plant:?} in {script}: {seen:?}, not {wanted}"));
        println!("{plant:?}: {wanted} with seed {seed}");
    }
}

/// This shows that the bug fails a run, and not the script.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn the_scripts_pass_without_a_bug() {
    let scripts: BTreeSet<&str> = CASES.iter().map(|case| case.script).collect();
    let mut failed = Vec::new();
    for script in scripts {
        // This bug is a missing check of the options.
        let expected = (script == "far-nodes").then_some(REFUSED);
        for seed in 1..=CLEAN_SEEDS {
            let found = failures(script, None, seed, NEVER_ENDS);
            if !found.iter().eq(expected) {
                failed.push(format!("{script}, seed {seed}: {found:?}"));
            }
        }
    }
    assert!(failed.is_empty(), "{failed:#?}");
}

#[test]
fn every_planted_bug_has_a_script() {
    let has_none = |plant: &&Plant| CASES.iter().all(|case| case.plant != **plant);
    assert_eq!(Plant::ALL.iter().find(has_none), None, "add it to tests/plants/cases.rs");
}

/// A checker that has never reported a violation may be unable to detect one.
#[test]
fn every_property_has_a_planted_bug() {
    let properties = Simulation::new(&Options::default()).expect("valid").property_counts();
    let ids: BTreeSet<&str> = properties.iter().map(|(id, ..)| *id).collect();
    assert_eq!(ids.len(), properties.len(), "two checkers with one id would cover for each other");
    let finds_none = |id: &&str| CASES.iter().all(|case| !case.found_by.contains(id));
    let idle: Vec<&str> = properties.iter().map(|(id, ..)| *id).filter(finds_none).collect();
    assert_eq!(idle, [""; 0]);
}

#[test]
fn repeats_of_one_violation_do_not_hide_a_lost_write() {
    let lines = "option nodes = 3; load on; after 1 s load off; after 500 ms hold_disk n1; hold_disk n2; hold_disk n3; \
                 write 5 2; after 100 ms crash n1 for 1 ms; crash n2 for 1 ms; crash n3 for 1 ms; release_disk n1; \
                 release_disk n2; release_disk n3; after 6 s read 5; wait 2 s";
    let file = ScriptFile::parse(&lines.replace("; ", "\n")).expect("the script is valid");
    let options = Options { plant: Some(Plant::AcknowledgedBeforeFlush), ..Options::default() };
    let mut run = Simulation::new(&file.options_from(&options).expect("valid")).expect("valid");
    file.script.run(&mut run, std::time::Duration::from_secs(20)).expect("no command is refused");
    assert!(run.omitted_violations() > 100);
    assert!(
        run.violations().iter().any(|violation| violation.id == "S27"),
        "{:?}",
        run.violations()
    );
}
