//! Tests whether a failure is blamed on the application or on OpenRaft.

use openraft::BasicNode;
use openraft_simulator::{Fault, Simulation};

use crate::app::in_memory::{Disk, Variant, counters};
use crate::app::version::Types;
use crate::report_of;

/// How reports name the call that appends entries.
const APPEND: &str = match (cfg!(feature = "alpha-25"), cfg!(feature = "storage-v2")) {
    (true, _) => "`append`",
    (false, true) => "`append` or its callback",
    (false, false) => "`append_to_log`",
};

#[test]
fn a_store_that_ends_its_run_is_named() {
    for (variant, text) in [
        (Variant::Deadlocks, &*format!(", in {APPEND}, blocks the thread of its runtime")),
        (Variant::Aborts, "It had printed:\n  out of counters"),
        (Variant::PanicsInTask, "panicked: out of counters ("),
        (Variant::NeverAcknowledges, &format!("waits for {APPEND}")),
    ] {
        let report = counters(variant).repeat(1, &[]).expect_err("it cannot go on").to_string();
        assert!(report.contains(text) && !report.contains("OpenRaft"), "{variant:?}: {report}");
    }
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_store_that_waits_for_a_pipe_is_named() {
    let report = report_of(|| counters(Variant::WaitsForPipe).check(1));
    let expected = format!(", in {APPEND}, made no progress for 30 s of real time");
    assert!(report.contains(&expected), "{report}");
}

#[test]
fn a_report_does_not_offer_to_show_a_run_that_ends_its_process() {
    let report = crate::found_in!(counters(Variant::Aborts));
    assert!(report.contains("SEED=1") && !report.contains("SHOW="), "{report}");
}

#[test]
fn a_check_may_follow_other_tests_with_tokio() {
    let runtime = tokio::runtime::Runtime::new().expect("it starts");
    let _entered = runtime.enter();
    counters(Variant::Usual).run(1, async |cluster| cluster.leader().await).expect("one leads");
    counters(Variant::Usual).check(1);
}

/// With this setting, OpenRaft 0.10.0-alpha.37 fails after a power loss: `docs/findings/fixed.md`.
#[cfg(feature = "alpha-37")]
#[test]
fn a_failure_that_the_reference_stores_have_too_still_fails_the_test() {
    let config = openraft::Config { enable_leader_restore: Some(true), ..Default::default() };
    let simulation = || counters(Variant::Usual).config(config.clone()).power_loss();
    let crashes = |seed| {
        let script =
            "at 1 s slow_disk leader flush_latency_ns=40ms\nat 1500 ms crash leader for 10 ms";
        simulation().follow(seed, script).err()
    };
    let found = (1..=20).find_map(crashes);
    if cfg!(feature = "openraft-0.10") {
        return assert_eq!(found, None, "0.10.2 has no such defect");
    }
    let report = found.expect("a seed shows it").to_string();
    assert!(report.contains("This is not a defect of your stores"), "{report}");
}

#[cfg(feature = "alpha-37")]
#[test]
fn a_config_that_breaks_the_reference_stores_too_fails_the_test() {
    let config = openraft::Config {
        enable_elect: false,
        enable_leader_restore: Some(false),
        ..Default::default()
    };
    let failure = counters(Variant::Usual).config(config).follow(1, "at 1 s crash leader");
    let report = failure.expect_err("nobody is elected").to_string();
    assert!(report.contains("or in your configuration"), "{report}");
}

/// The leader removes itself from a group of two, and is cut off before the other node has the last entry.
#[test]
fn a_removed_voter_that_blocks_all_elections_is_a_defect_of_openraft() {
    let members = (1..=2).map(|n| (n, BasicNode::default()));
    let pair = Simulation::<Types, _, _, _>::new(
        members,
        |disk: &Disk| disk.open(Variant::Usual),
        crate::app::Add::random,
    );
    let pair = pair.world("clients=0 end_ms=2000");
    let found = (500..530)
        .find_map(|ms| pair.repeat(1, &[(500, Fault::Demote(1)), (ms, Fault::Isolate(1))]).err());
    if cfg!(feature = "alpha-37") {
        return assert_eq!(found, None, "this version has no such defect");
    }
    let report = found.expect("one of these moments shows it").to_string();
    assert!(report.contains("a known defect of OpenRaft") && report.contains("#2091"), "{report}");
}

#[test]
fn a_panic_of_the_test_is_not_blamed_on_a_node() {
    let report = report_of(|| {
        drop(counters(Variant::Usual).run(1, async |_| assert_eq!(1 + 1, 3, "{}", "my own")));
    });
    assert!(report.contains("my own"), "{report}");
}

#[test]
fn a_panic_outside_the_nodes_is_reported_with_its_location() {
    let no_request = |_: &mut _| panic!("out of requests");
    let open = |disk: &Disk| disk.open(Variant::Usual);
    let simulation =
        Simulation::<Types, _, _, _>::new([(1, BasicNode::default())], open, no_request);
    let report = simulation.repeat(1, &[]).expect_err("it cannot go on").to_string();
    let expected = format!("code outside the nodes panicked: out of requests ({}:", file!());
    assert!(report.contains(&expected), "{report}");
}

#[test]
fn a_panic_of_the_model_is_not_blamed_on_a_node() {
    let simulation = counters(Variant::Usual).model(|(): &mut (), _, _| panic!("no model yet"));
    let report = simulation.repeat(1, &[]).expect_err("it cannot go on").to_string();
    assert!(report.contains("code outside the nodes panicked: no model yet"), "{report}");
}
