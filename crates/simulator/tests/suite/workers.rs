//! Stores on a multi-threaded runtime get the same verdicts as on one thread.

use crate::app::in_files::{Files, counters_in_files};
use crate::app::in_memory::{Variant, counters};
use crate::{found_in, right_seeds};

const WORKERS: &str = "worker_threads=2";

#[test]
fn correct_stores_pass() {
    counters(Variant::AcknowledgedLater).world(WORKERS).power_loss().check(right_seeds());
    counters_in_files(Files::DirectoryFlushed)
        .world(WORKERS)
        .strict_directories()
        .check(right_seeds());
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn bugs_are_found() {
    for (variant, text) in [
        (Variant::ForgottenVote, "forgot its vote"),
        (Variant::TruncatedInSteps, "its log has a hole"),
        (Variant::PanicsInTask, "panicked"),
        (Variant::KeptByDestructor, "entry-lost"),
    ] {
        let report = found_in!(counters(variant).world(WORKERS));
        assert!(report.contains(text), "{report}");
    }
}
