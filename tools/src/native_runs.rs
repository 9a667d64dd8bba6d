//! Native runs with their results, which the page's engine must reproduce in browsers.

use std::time::Duration;

use serde_json::{Value, json};
use shardscope_sim::{Options, ReplayPlan, Script, Simulation};

use crate::swarm::{Coverage, RunMode, RunSettings, Verdict, run};

/// How long faults happen in each swarm run.
const LENGTH: Duration = Duration::from_secs(2);
/// The number of replays from the start, and from a later moment.
const REPLAYS: u64 = 8;

/// The recordings of `count` swarm runs with their digests, and the outcomes of replays of a crash.
///
/// # Panics
/// If a run fails, or if the runs together do not use every fault.
#[must_use]
pub fn to_json(count: u64) -> Value {
    let mut reached = Coverage::default();
    let record = |seed: u64| {
        let mode = RunMode { sleep: seed.is_multiple_of(5), ..RunMode::default() };
        let all_faults = seed.is_multiple_of(2);
        let run = run(seed, &RunSettings { mode, all_faults, ..RunSettings::of(LENGTH) });
        assert_eq!(run.verdict, Verdict::Passed, "seed {seed}");
        reached.add(&run.coverage);
        json!({ "recording": run.recording.to_text(), "digest": run.recording.end.digest })
    };
    let runs: Vec<Value> = (1..=count).map(record).collect();
    assert_eq!(reached.unused_faults(), [""; 0], "these faults are in none of the runs");

    let plan = ReplayPlan::from_run(&after("phase 1\nafter 100 ms crash n1\nwait 4 s"));
    let start = || after("phase 1\nwait 50 ms");
    let replay = |seed| {
        let from_start = plan.replay(seed).expect("the options are valid");
        let from_later = plan.replay_from(&mut start(), seed).expect("no command is refused");
        json!({ "seed": seed, "outcomes": [from_start, from_later] })
    };
    let replays: Vec<Value> = (1..=REPLAYS).map(replay).collect();
    let later = start().recording().to_text();
    json!({ "runs": runs, "plan": plan.to_text(), "later": later, "replays": replays })
}

fn after(script: &str) -> Simulation {
    let mut run = Simulation::new(&Options::default()).expect("the defaults are valid");
    let script = Script::parse(script).expect("the script is right");
    script.run(&mut run, Duration::from_secs(30)).expect("no command is refused");
    run
}
