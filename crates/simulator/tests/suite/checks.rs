//! What a check says: its list of defects, and what a pass has covered.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::{BasicNode, Config, SnapshotPolicy};
use openraft_simulator::{Fault, Simulation, StoreCall};

use crate::app::Add;
use crate::app::in_files::{Files, counters_in_files};
use crate::app::in_memory::{Disk, Variant, counters};
use crate::app::version::{Opened, Types};
use crate::{WRONG_SEEDS, found_in, printed_by, report_of};

/// The rules that [`Variant::ThreeBugs`] breaks.
const THREE: [&str; 3] = ["log-hole", "membership-lost", "wrong-log-end"];

fn three_bugs() -> Simulation<Types, Disk, Opened, Opened> {
    counters(Variant::ThreeBugs).shorten_for(Duration::ZERO)
}

/// The id, the first seed and the number of seeds in each row of the list that ends a report.
fn rows(report: &str) -> Vec<(&str, u64, u64)> {
    let (_, list) = report.rsplit_once("first seed  seeds\n").expect("it has a list");
    let rows = list.lines().take_while(|line| line.starts_with("  "));
    let rows = rows.map(|line| line.split_whitespace().collect::<Vec<_>>());
    let number = |text: &str| text.parse().expect("it is a number");
    rows.map(|row| (row[0], number(row[1]), number(row[2]))).collect()
}

#[test]
fn one_check_lists_all_defects() {
    let report = report_of(|| three_bugs().check(WRONG_SEEDS));
    let rows = rows(&report);
    let rules: BTreeSet<_> =
        rows.iter().filter_map(|(id, ..)| Some(id.split_once('/')?.0)).collect();
    assert_eq!(rules, THREE.into(), "{report}");
    for (id, first, _) in &rows {
        assert!(
            report.contains(&format!("of {}: {id}\nseed {first}, after", rows.len())),
            "{report}"
        );
    }
    let (start, _) = report.rsplit_once(" passed:\n").expect("the list has a heading");
    let heading = start.lines().last().unwrap_or_default().split([' ', ',']);
    let numbers: Vec<u64> = heading.filter_map(|word| word.parse().ok()).collect();
    let failed: u64 = rows.iter().map(|(.., seeds)| seeds).sum();
    assert_eq!(numbers, [rows.len() as u64, numbers[2] + failed, numbers[2]], "{report}");
}

#[test]
fn a_new_defect_fails_a_check_with_known_ones() {
    let report = found_in!(three_bugs().known_defect(THREE[1]).known_defect(THREE[2]));
    assert!(report.ends_with("known_defect(\"log-hole/try_get_log_entries\")"), "{report}");
}

/// `a_check_says_what_became_of_its_known_defects` reads what this prints.
#[test]
fn a_known_defect_does_not_fail_a_check() {
    counters(Variant::TruncatedInSteps).known_defect("vote-lost").known_defect("log-hole").check(8);
}

#[test]
fn a_check_says_what_became_of_its_known_defects() {
    let printed = printed_by("checks::a_known_defect_does_not_fail_a_check", &[]);
    for text in [
        " of 10 seeds passed in",
        "Known defect log-hole/try_get_log_entries ended ",
        "Known defect vote-lost did not occur",
    ] {
        assert!(printed.contains(text), "{printed}");
    }
}

#[test]
fn a_check_fails_if_every_seed_ends_in_a_known_defect() {
    let known = counters(Variant::ForgottenVote).known_defect("vote-lost").known_defect("log-hole");
    let report = report_of(|| known.check(2));
    for text in [
        "no grounds to pass: 0 of 2 seeds passed in",
        "Known defect vote-lost/read_vote ended 2 seeds, first seed 1.",
        "Known defect log-hole did not occur",
    ] {
        assert!(report.contains(text) && !report.contains("Checked"), "{report}");
    }
    assert!(known.repeat(1, &[(1_000, Fault::Crash(1))]).is_err());
}

#[test]
fn more_options_do_not_hide_a_hole() {
    let config =
        Config { election_timeout_min: 300, election_timeout_max: 600, ..Config::default() };
    let simulation =
        counters(Variant::TruncatedInSteps).power_loss().joining([(6, BasicNode::default())]);
    let report = found_in!(simulation.model(crate::app::model).config(config));
    assert!(report.contains("its log has a hole"), "{report}");
}

#[test]
fn a_mistyped_defect_is_refused() {
    let refusal = report_of(|| drop(counters(Variant::Usual).known_defect("vote_lost")));
    assert!(refusal.starts_with("\"vote_lost\" is not the id of a defect"), "{refusal}");
}

#[test]
fn a_check_without_same_state_finds_an_apply_that_is_not_deterministic() {
    let bare = |variant| {
        let members = (1..=3).map(|n| (n, BasicNode::default()));
        Simulation::new(members, move |disk: &Disk| disk.open(variant), Add::random)
    };
    for variant in [Variant::AddsTheTime, Variant::AddsAtRandom, Variant::AnswersInOrderOfAMap] {
        let report = report_of(|| bare(variant).check(1));
        assert!(report.starts_with("`apply` is not deterministic"), "{variant:?}: {report}");
    }
    bare(Variant::UsesEverything).check(1);
}

#[test]
fn a_real_socket_fails_a_run_unless_the_test_allows_it() {
    let simulation = || {
        let open = |disk: &Disk| {
            std::net::UdpSocket::bind("127.0.0.1:0").expect("the system has a free port");
            disk.open(Variant::Usual)
        };
        Simulation::new([(1, BasicNode::default())], open, Add::random).world("end_ms=100")
    };
    let steps = simulation().run(1, async |cluster| cluster.leader().await);
    for report in
        [report_of(|| simulation().check(1)), steps.expect_err("it opens one").to_string()]
    {
        assert!(report.contains("tried to open a real socket"), "{report}");
    }
    simulation().world("real_sockets=on").check(1);
}

/// `a_pass_says_what_it_has_not_tested` reads what this prints.
#[test]
fn checks_with_gaps_pass() {
    let members = (1..=3).map(|n| (n, BasicNode::default()));
    let bare = Simulation::new(members, |disk: &Disk| disk.open(Variant::Usual), Add::random);
    let bare = bare.config(Config { snapshot_policy: SnapshotPolicy::Never, ..Config::default() });
    bare.check(1);
    bare.same_state(async |_: &Opened| 7).check(1);
    let small = || counters_in_files(Files::Flushed).world("end_ms=500");
    small().world("power_loss=never").check(1);
    small().check(1);
}

#[test]
fn a_pass_says_what_it_has_not_tested() {
    let printed = printed_by("checks::checks_with_gaps_pass", &[]);
    let checks: Vec<_> = printed.split("1 seed passed in").skip(1).collect();
    for (gap, expected) in [
        ("not compared, only responses: add `.same_state`.", [true, false, false, false]),
        ("the value of `.same_state` never changed", [false, true, false, false]),
        ("equal data on all nodes", [false, false, true, true]),
        ("Snapshots and purges were not tested", [true, true, false, false]),
        ("your stores keep no files", [true, true, false, false]),
        ("Flushes were not tested", [false, false, true, false]),
        ("add `.strict_directories()`", [false, false, false, true]),
        ("add `.torn_writes()`", [false, false, false, true]),
        ("Not reached: a ", [true; 4]),
    ] {
        let found: Vec<_> = checks.iter().map(|check| check.contains(gap)).collect();
        assert_eq!(found, expected, "{gap}\n{printed}");
    }
}

/// `a_check_reaches_all_situations` reads what this prints.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn fifty_seeds_with_files_pass() {
    counters_in_files(Files::DirectoryFlushed).check(50);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_check_reaches_all_situations() {
    let printed = printed_by("checks::fifty_seeds_with_files_pass", &[]);
    assert!(printed.contains("Reached: 28 of 28 situations."), "{printed}");
}

/// `a_check_adds_seeds_for_missing_situations` reads what this prints.
#[test]
fn four_seeds_pass() {
    counters(Variant::Usual).check(4);
}

#[test]
fn a_check_adds_seeds_for_missing_situations() {
    let printed = printed_by("checks::four_seeds_pass", &[]);
    assert!(printed.contains("5 seeds passed") && printed.contains("added 1 of them"), "{printed}");
}

#[test]
fn a_snapshot_without_data_is_not_blamed_on_apply() {
    let without_data = counters(Variant::SnapshotWithoutData).shorten_for(Duration::ZERO);
    let report = report_of(|| without_data.check(20));
    assert!(rows(&report).iter().all(|(id, ..)| !id.ends_with("/apply")), "{report}");
    let faults = [(2_000, Fault::Crash(2)), (2_010, Fault::Restart(2))];
    let failure = without_data.world("snapshot_every=100").repeat(1, &faults);
    let problem = failure.expect_err("n2 has lost its counters").problem;
    assert!(problem.contains("since n2 restarted at entry "), "{problem}");
    assert!(problem.contains("where its snapshot ends"), "{problem}");
}

/// The crash comes at the end of the call, before the installed state is compared.
#[test]
fn a_restart_does_not_hide_the_installation_before_it() {
    let crash = Fault::CrashIn(StoreCall::InstallSnapshot, 40);
    let faults = [(500, Fault::Crash(3)), (2_000, crash), (2_000, Fault::Restart(3))];
    let stale = counters(Variant::InstallsOnlyMetadata)
        .world("snapshot_every=40 kept_entries=0 compare_on_restart=on");
    let problem = stale.repeat(1, &faults).expect_err("n3 has its old counters").problem;
    assert!(
        problem.contains("since n3 began to install a snapshot and then restarted"),
        "{problem}"
    );
    assert!(problem.contains("so check `install_snapshot`"), "{problem}");
}

#[test]
fn a_restart_is_not_blamed_once_its_state_has_matched() {
    let faults = [(100, Fault::Crash(2)), (110, Fault::Restart(2))];
    let is_late = || std::time::UNIX_EPOCH.elapsed().is_ok_and(|now| now.as_secs() % 100 >= 3);
    let drifts = counters(Variant::Usual)
        .same_state(async move |_: &Opened| is_late().then(rand::random::<u64>));
    let problem = drifts.repeat(1, &faults).expect_err("the states differ after 3 s").problem;
    assert!(problem.contains("after it has applied") && !problem.contains("since"), "{problem}");
}
