//! The summary of a run says neither less nor more than what has happened.

use std::time::Duration;

use shardscope_sim::view::Interruption;
use shardscope_sim::{Budget, Command, Simulation};
use shardscope_tools::swarm::RunPlan;

use crate::command_line::run;

fn summary(script: &str) -> String {
    let (code, output, errors) = run(script.replace("; ", "\n").as_bytes(), &["--quiet"]);
    assert_eq!(code, Some(0), "{errors}");
    output
}

#[test]
fn a_time_without_a_leader_is_reported_even_if_no_write_waits() {
    let output = summary(
        "option clients = 1; write 3 10; after 500 ms crash n1; crash n2; read 3; wait 10 s",
    );
    assert!(
        output.contains("times without a working leader: 1, longest 10.0 s so far"),
        "{output}"
    );
    assert!(!output.contains("none"), "{output}");
}

#[test]
fn an_ordinary_write_to_a_distant_leader_is_no_outage_but_its_crash_is_one() {
    let far = "option far_nodes = n1; option far_latency_ns = 60 ms; load on; wait 10 s";
    let output = summary(far);
    assert!(output.contains("write outages: none of 600 ms or more"), "{output}");
    let output = summary(&format!("{far}; crash n1; wait 5 s"));
    assert!(output.contains("write outages: 1, "), "{output}");
}

#[test]
fn a_hot_shard_that_no_split_would_help_is_named() {
    let output =
        summary("option key_pattern = increasing; option auto_split = split; load on; wait 5 s");
    assert!(output.contains("placement: shard_a is hot: a split would not help"), "{output}");
}

#[test]
fn many_sleeping_shards_share_a_row() {
    let output = summary("option initial_shards = 101; option sleep_after_ms = 1200; wait 10 s");
    assert!(output.contains("[1..200]: 101 sleeping shards"), "{output}");
}

#[test]
fn a_phase_that_takes_too_long_names_its_line_and_the_cause() {
    let (code, _, errors) = run(b"option last_key = 20000\nphase 1", &["--quiet"]);
    assert_eq!(code, Some(2));
    assert!(errors.contains("the phase in line 2") && errors.contains("last_key"), "{errors}");
}

/// The options are those of the swarm, with its distances, disks and loads. An overloaded node does keep writes waiting.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn no_run_without_faults_has_an_outage() {
    let mut failed = Vec::new();
    for seed in 1..=100 {
        let options = RunPlan::of(seed, Duration::from_secs(20), None).options;
        let mut simulation = Simulation::new(&options).expect("the swarm draws valid options");
        let is_overloaded = (1..5 * u32::from(options.clients)).contains(&options.node_capacity);
        if is_overloaded || options.changes_shards_automatically() {
            continue;
        }
        simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
        simulation.submit(Command::Load { on: true }).expect("the load can always start");
        simulation.advance(Duration::from_secs(5), Budget::UNBOUNDED);
        let outage = simulation.interruptions().into_iter().find(Interruption::is_measured);
        failed.extend(outage.map(|it| format!("seed {seed}: {it:?}, {options:?}")));
    }
    assert!(failed.is_empty(), "{failed:#?}");
}
