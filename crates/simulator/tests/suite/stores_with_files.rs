//! Right stores with files pass, and bugs in them are found.

use crate::counters::model;
use crate::counters_in_files::{Files, counters_in_files};
use crate::{WRONG_SEEDS, is_thorough, report_of, right_seeds};

/// The report of the first seed that finds a problem.
fn report(files: Files, loses_power: bool) -> String {
    let simulation = counters_in_files(files).model(model);
    let simulation = if loses_power { simulation.power_loss() } else { simulation };
    report_of(|| simulation.check(WRONG_SEEDS))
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
fn files_that_are_not_flushed_are_found() {
    let all = [Files::NeverFlushed, Files::VoteNotFlushed, Files::TruncationNotFlushed];
    for files in all.into_iter().take(if is_thorough() { all.len() } else { 1 }) {
        // It fails if no seed finds a problem.
        let report = report(files, true);
        assert!(report.starts_with("seed "), "{report}");
    }
}

#[test]
fn a_buffer_that_only_the_destructor_writes_is_found() {
    let report = report(Files::Buffered, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
}

#[test]
#[ignore = "takes a minute"]
fn a_write_that_fails_on_a_full_disk_and_counts_as_done_is_found() {
    let report = report(Files::WriteErrorsIgnored, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
}

#[test]
fn a_read_error_that_looks_like_an_empty_log_is_found() {
    let report = report(Files::ErrorsAsEmptyLog, false);
    assert!(report.contains("which its log store had acknowledged"), "{report}");
}

#[test]
fn a_snapshot_that_is_installed_in_two_steps_is_found() {
    let report = report(Files::SnapshotInTwoSteps, false);
    assert!(report.contains("has a different state from the others"), "{report}");
}
