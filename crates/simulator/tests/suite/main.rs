//! Tests of small applications, in one program: most of its build is OpenRaft with their types.

mod counters;
mod counters_in_files;
mod old_paths;
mod own_network;
mod reports;
mod stores;
mod stores_with_files;

use std::panic::{AssertUnwindSafe, catch_unwind};

/// Number of seeds that a right store must pass. The variable `SEEDS` can set another number, such as 200.
fn right_seeds() -> u64 {
    std::env::var("SEEDS").map_or(5, |seeds| seeds.parse().expect("SEEDS is a number"))
}

/// Whether to test for longer what is slow, because its stores wait for real files and threads: with the variable `SEEDS`.
fn is_thorough() -> bool {
    std::env::var("SEEDS").is_ok()
}

/// Number of seeds within which a bug must be found.
const WRONG_SEEDS: u64 = 100;

/// The report of a check that must fail.
fn report_of(check: impl FnOnce()) -> String {
    let panic = catch_unwind(AssertUnwindSafe(check)).expect_err("the bug is found");
    panic.downcast_ref::<String>().expect("it is a report").clone()
}
