//! Correct stores with files pass, and bugs in them are found.

use std::time::UNIX_EPOCH;

use openraft_simulator::{Fault, StoreCall};

use crate::app::in_files::{Files, counters_in_files};
use crate::app::model;
use crate::{found_in, right_seeds};

/// The report of the first seed that finds a problem.
fn report(files: Files, loses_power: bool) -> String {
    let simulation = counters_in_files(files).model(model);
    let simulation = if loses_power { simulation.power_loss() } else { simulation };
    found_in!(simulation)
}

#[test]
fn stores_with_files_pass() {
    counters_in_files(Files::Flushed).model(model).check(right_seeds());
}

#[test]
fn flushed_files_survive_power_losses() {
    counters_in_files(Files::Flushed).model(model).power_loss().check(right_seeds());
}

#[test]
fn threads_may_write_and_flush_files() {
    for files in [Files::BlockingTasks, Files::FlushedByThread] {
        counters_in_files(files).model(model).power_loss().check(right_seeds());
    }
}

#[test]
fn files_that_are_not_flushed_are_found() {
    let lost = "which its log store had acknowledged";
    for (files, text) in [
        (Files::NeverFlushed, "forgot its vote"),
        (Files::VoteNotFlushed, "forgot its vote"),
        (Files::RewriteNotFlushed, lost),
        (Files::AcknowledgedBeforeFlush, lost),
    ] {
        let report = report(files, true);
        assert!(report.contains(text), "{files:?}: {report}");
    }
}

#[test]
fn a_plain_check_finds_a_store_that_never_flushes() {
    let never = || counters_in_files(Files::NeverFlushed).fail_fast();
    let report = crate::report_of(|| never().check(4));
    assert!(report.contains("power_loss=on"), "{report}");
    never().world("power_loss=never").check(1);
}

#[test]
fn a_truncation_that_is_not_flushed_is_found() {
    let report = report(Files::TruncationNotFlushed, true);
    assert!(report.contains("which its log store should have removed"), "{report}");
}

#[test]
fn a_truncation_that_is_not_atomic_is_found() {
    let report = report(Files::TruncationNotAtomic, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
}

#[test]
fn a_buffer_that_only_the_destructor_writes_is_found() {
    let report = report(Files::Buffered, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
}

#[test]
fn a_write_that_fails_on_a_full_disk_and_counts_as_done_is_found() {
    let report = report(Files::WriteErrorsIgnored, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
}

// OpenRaft 0.9 treats a dropped callback as an error.
#[cfg(feature = "alpha-25")]
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_callback_that_is_dropped_after_a_failed_flush_is_found() {
    let only_errors = counters_in_files(Files::FlushErrorsIgnored)
        .without(|fault| !matches!(fault, Fault::FailFile(_)));
    let report = found_in!(only_errors);
    assert!(report.contains("still had not passed an error on"), "{report}");
}

#[test]
fn a_read_error_that_looks_like_an_empty_log_is_found() {
    let report = report(Files::ErrorsAsEmptyLog, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
    assert!(report.contains("A read of `log` had failed"), "{report}");
}

#[test]
fn faults_can_be_left_out() {
    let without_errors = counters_in_files(Files::ErrorsAsEmptyLog)
        .without(|fault| matches!(fault, Fault::FailFile(_) | Fault::FailSnapshot));
    without_errors.check(12);
}

#[test]
fn a_report_says_that_writing_back_is_no_flush() {
    let report = report(Files::WrittenBack, true);
    assert!(report.contains("had called `sync_file_range` instead"), "{report}");
}

#[test]
fn a_snapshot_that_is_installed_in_two_steps_is_found() {
    let report = report(Files::SnapshotInTwoSteps, false);
    assert!(report.contains("has a different state from"), "{report}");
}

#[test]
fn a_crash_may_take_a_built_snapshot_together_with_its_purge() {
    counters_in_files(Files::CompactedLater).model(model).check(right_seeds());
}

#[test]
fn an_installed_snapshot_that_is_lost_is_found() {
    let report = report(Files::InstalledLater, false);
    assert!(report.contains("restarts behind the snapshot that it has installed"), "{report}");
}

#[test]
fn flushed_files_and_directories_survive_the_strictest_power_losses() {
    let simulation = counters_in_files(Files::DirectoryFlushed).model(model);
    simulation.strict_directories().torn_writes().check(right_seeds());
}

/// These stores pass plain power losses.
#[test]
fn a_rename_without_a_flush_of_its_directory_is_found() {
    let report = found_in!(counters_in_files(Files::Flushed).strict_directories());
    assert!(
        report.contains("Only a flush of the directory") && report.contains("`vote`"),
        "{report}"
    );
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_log_that_cannot_end_in_a_torn_write_is_found() {
    let report = found_in!(counters_in_files(Files::PartialLineIsError).torn_writes());
    let hint = "The last file that it read is `log`";
    assert!(report.contains("cannot open its stores") && report.contains(hint), "{report}");
}

/// Given an earlier read error, when a crash empties the snapshot: then the report names only the snapshot.
#[test]
fn a_report_names_the_file_that_the_failing_call_has_read() {
    let faults = [
        (1_000, Fault::FailFile(1)),
        (1_000, Fault::FailFile(2)),
        (1_000, Fault::FailFile(3)),
        (1_100, Fault::Crash(1)),
        (1_200, Fault::Restart(1)),
        (3_000, Fault::CrashIn(StoreCall::BuildSnapshot, 1)),
    ];
    let simulation = counters_in_files(Files::SnapshotInPlace).world("errors_in=open");
    let problem = simulation.repeat(1, &faults).expect_err("it cannot be read").problem;
    assert!(
        problem.ends_with("). The last file that it read is `snapshot`, which is empty"),
        "{problem}"
    );
}

/// Given power losses that discard harmless changes, when a store has another bug: then the report names no file.
#[test]
fn a_report_has_no_hint_if_the_failing_call_has_read_no_file() {
    let simulation = counters_in_files(Files::Flushed).power_loss();
    // Only the node whose clock jumps is past this time.
    let is_late = async |_: &_| UNIX_EPOCH.elapsed().is_ok_and(|now| now.as_secs() % 3_600 > 30);
    let crash = (500, Fault::CrashIn(StoreCall::Append, 1));
    let faults = [crash, crash, crash, (2_000, Fault::MoveClock(1, 60_000))];
    let problem =
        simulation.same_state(is_late).repeat(1, &faults).expect_err("it differs").problem;
    assert!(problem.contains("different state") && !problem.contains("power loss"), "{problem}");
}
