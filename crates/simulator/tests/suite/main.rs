//! Tests of a small application, in one program: most of its build is OpenRaft with the application's types.
//!
//! They use OpenRaft's own runtime, and give the same verdicts with every version of OpenRaft. `cargo xtask test --all`
//! builds them with each. With the features `portable` and `single-threaded`, only those of `raft_runtime` can run.

#[cfg(feature = "alpha-37")]
mod raft_runtime;

#[cfg(target_os = "linux")]
mod app;
#[cfg(target_os = "linux")]
mod blame;
#[cfg(target_os = "linux")]
mod checks;
#[cfg(target_os = "linux")]
mod film;
#[cfg(all(target_os = "linux", feature = "alpha-25"))]
mod own_network;
#[cfg(target_os = "linux")]
mod printed;
#[cfg(all(target_os = "linux", not(any(feature = "alpha-25", feature = "storage-v2"))))]
mod recipe_0_9;
#[cfg(target_os = "linux")]
mod reports;
#[cfg(target_os = "linux")]
mod stores;
#[cfg(target_os = "linux")]
mod stores_with_files;
#[cfg(all(target_os = "linux", not(feature = "alpha-25")))]
mod whole_nodes_0_9;
#[cfg(target_os = "linux")]
mod workers;
#[cfg(target_os = "linux")]
mod worlds;

use std::panic::{AssertUnwindSafe, catch_unwind};

#[cfg(target_os = "linux")]
use printed::printed_by;

#[cfg(target_os = "linux")]
type Runtime = openraft::impls::TokioRuntime;

/// Number of seeds that a correct store must pass. The variable `SEEDS` can set another number, such as 200.
fn right_seeds() -> u64 {
    std::env::var("SEEDS").map_or(4, |seeds| seeds.parse().expect("SEEDS is a number"))
}

/// Number of seeds within which a bug must be found.
const WRONG_SEEDS: u64 = 50;

/// The report of a bug that random faults must find. The faults are not minimized.
macro_rules! found_in {
    ($simulation:expr) => {
        crate::within_wrong_seeds(crate::report_of(|| {
            $simulation.fail_fast().shorten_for(std::time::Duration::ZERO).check(crate::WRONG_SEEDS)
        }))
    };
}
use found_in;

/// The seeds that a check adds do not count.
fn within_wrong_seeds(report: String) -> String {
    let seed = report.strip_prefix("seed ").and_then(|rest| rest.split_once(',')?.0.parse().ok());
    assert!(seed.is_some_and(|seed: u64| seed <= WRONG_SEEDS), "{report}");
    report
}

/// The report of a check that must fail.
fn report_of(check: impl FnOnce()) -> String {
    let panic = catch_unwind(AssertUnwindSafe(check)).expect_err("the bug is found");
    panic.downcast_ref::<String>().expect("it is a report").clone()
}
