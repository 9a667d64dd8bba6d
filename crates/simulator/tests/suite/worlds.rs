//! Seeds differ in their worlds, and a failure repeats in its own.

use std::time::Duration;

use openraft::{Config, SnapshotPolicy};
use openraft_simulator::Fault;

use crate::app::Add;
use crate::app::in_files::{Files, counters_in_files};
use crate::app::in_memory::{Variant, counters};
use crate::{WRONG_SEEDS, found_in, report_of};

/// What a report has between these texts.
fn between<'a>(report: &'a str, start: &str, end: &str) -> &'a str {
    let found = report.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no {start:?} in {report}")).0
}

#[test]
fn snapshots_are_tested_although_the_configuration_takes_them_seldom() {
    let snapshot_policy = SnapshotPolicy::LogsSinceLast(100_000);
    let config =
        Config { snapshot_policy, max_in_snapshot_log_to_keep: 5_000, ..Config::default() };
    let simulation = || counters(Variant::SnapshotInMemory).config(config.clone());
    let report = found_in!(simulation());
    assert!(report.contains("So it cannot restore its state"), "{report}");
    simulation().world("snapshot_every=own").check(2);
}

#[test]
fn faults_outlast_long_election_timeouts() {
    let config = Config {
        heartbeat_interval: 500,
        election_timeout_min: 1_500,
        election_timeout_max: 3_000,
        ..Config::default()
    };
    let report = found_in!(counters(Variant::TruncatedTooLittle).config(config));
    assert!(report.contains("truncation-incomplete"), "{report}");
}

#[test]
fn large_requests_are_tested_if_the_test_can_make_them() {
    let large = |_: &mut _, bytes| Add::new(&"c".repeat(bytes), 1);
    let report = found_in!(counters(Variant::LongNamesCut).sized_requests(300, large));
    assert!(report.contains("entry-changed") && report.contains("request_bytes=300"), "{report}");
}

#[test]
fn a_world_without_clients_has_no_requests_until_its_faults_end() {
    let is_empty = async |machine: &_| crate::app::version::values(machine).await.is_empty();
    let simulation = counters(Variant::Usual).invariant("there is no request", is_empty);
    let failure =
        simulation.world("clients=0 end_ms=2000").repeat(1, &[]).expect_err("one follows");
    assert!((2_000..2_100).contains(&(failure.time.as_nanos() / 1_000_000)), "{failure}");
}

/// Given a bug that needs a long log without a purge: then the report has that setting, and says how to repeat it.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_report_has_the_world_that_its_failure_needs() {
    let simulation = || counters(Variant::LongLogLost);
    let report =
        report_of(|| simulation().fail_fast().shorten_for(Duration::MAX).check(WRONG_SEEDS));
    let world = between(&report, "To keep them as a test: world(\"", "\").repeat(");
    assert!(world.starts_with("snapshot_every=") || world.starts_with("kept_entries="), "{report}");

    let failure =
        simulation().replay(between(&report, "replay(\"", "\")")).expect_err("it repeats");
    assert!(report.starts_with(failure.to_string().lines().next().unwrap_or_default()), "{report}");
    let faults: Vec<_> = failure.faults.iter().map(|timed| (timed.at_ms, timed.fault)).collect();
    let repeated = simulation().world(world).repeat(failure.seed, &faults);
    assert_eq!(repeated.map_err(|repeated| repeated.time), Err(failure.time));
    assert_eq!(simulation().repeat(failure.seed, &faults), Ok(()));
}

#[test]
fn a_saved_failure_does_not_pass_for_lack_of_an_option() {
    let simulation = || counters_in_files(Files::VoteNotFlushed);
    let report = found_in!(simulation().power_loss());
    assert!(report.contains("To keep them as a test: power_loss()."), "{report}");
    let failure =
        simulation().replay(between(&report, "replay(\"", "\")")).expect_err("it repeats");
    assert!(failure.problem.contains("forgot its vote"), "{failure}");

    let report = found_in!(counters(Variant::AppliesTwice).model(crate::app::model));
    let file = between(&report, "replay(\"", "\")");
    let refusal = report_of(|| drop(counters(Variant::AppliesTwice).replay(file)));
    assert!(refusal.ends_with("had `.model`, so this one needs it too"), "{refusal}");
}

/// These files were saved before seeds had worlds.
#[cfg(feature = "openraft-0.10")]
#[test]
fn an_old_failure_repeats_to_the_nanosecond() {
    use openraft_simulator::Failure;
    // The path of this file is absolute, or relative to the workspace.
    let this = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file!());
    let files = ["truncated-in-steps", "snapshot-in-two-steps", "truncation-not-flushed"]
        .map(|name| this.with_file_name(format!("saved/{name}.json")));
    let results = [
        counters(Variant::TruncatedInSteps).replay(&files[0]),
        counters_in_files(Files::SnapshotInTwoSteps).replay(&files[1]),
        counters_in_files(Files::TruncationNotFlushed).power_loss().replay(&files[2]),
    ];
    // That variable changes the run of every seed.
    if std::env::var_os("SHARDSCOPE_EXTRA_DRAWS").is_some() {
        return;
    }
    for (file, result) in files.iter().zip(results) {
        let text = std::fs::read_to_string(file).expect("it exists");
        let saved: Failure = serde_json::from_str(&text).expect("it is valid");
        assert_eq!(result.map_err(|failure| failure.time), Err(saved.time), "{file:?}");
    }
}

#[test]
fn a_filter_for_a_call_also_covers_its_memberships() {
    use openraft_simulator::StoreCall::Apply;
    let simulation = counters(Variant::MembershipAfterIndex);
    let is_other = |fault| !matches!(fault, Fault::CrashIn(..));
    simulation
        .without(is_other)
        .without(|fault| matches!(fault, Fault::CrashIn(Apply, _)))
        .check(4);
}
