//! The same application on `RaftRuntime`, which every system can simulate.

#[path = "app/mod.rs"]
#[allow(dead_code, clippy::duplicate_mod, reason = "it is compiled once for each runtime")]
mod app;

use std::time::Duration;

use openraft_simulator::RaftRuntime as Runtime;

use crate::{found_in, right_seeds};
use app::in_files::{Files, counters_in_files};
use app::in_memory::{Variant, counters};
use app::{Add, model};

#[test]
fn right_stores_pass() {
    for variant in
        [Variant::Usual, Variant::AcknowledgedLater, Variant::BlockingTasks, Variant::FlushedByTask]
    {
        counters(variant).model(model).power_loss().check(right_seeds() / 2);
    }
}

#[test]
fn a_bug_in_memory_is_found() {
    let report = found_in!(counters(Variant::KeptByDestructor));
    assert!(report.contains("which its log store had acknowledged"), "{report}");
    let is_linux = cfg!(all(target_os = "linux", target_env = "gnu", target_pointer_width = "64"));
    let threads_are_real = !is_linux || cfg!(feature = "portable");
    assert_eq!(report.contains("Threads are not simulated"), threads_are_real, "{report}");
}

#[cfg(unix)]
#[test]
fn a_missing_flush_is_found() {
    let report = found_in!(counters_in_files(Files::VoteNotFlushed).power_loss());
    assert!(report.contains("forgot its vote"), "{report}");
}

#[test]
fn a_test_can_have_its_own_steps() {
    let written = counters(Variant::Usual).run(7, async |cluster| {
        cluster.crash(cluster.leader().await);
        cluster.write(Add::new("city", 4), Duration::from_secs(5)).await
    });
    assert_eq!(written.expect("nothing is wrong"), Ok(4));
}
