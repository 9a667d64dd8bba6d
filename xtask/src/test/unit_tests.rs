//! Builds unit tests without optimization.
//!
//! The simulation's crates are optimized, and cargo gives their unit tests the same profile: it would optimize each crate
//! twice, which takes far longer than its unit tests run. No profile can say otherwise, so cargo calls the compiler through
//! xtask.

use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use duct::Expression;

/// Names the program through which cargo calls the compiler.
pub(super) const WRAPPER_VARIABLE: &str = "RUSTC_WORKSPACE_WRAPPER";

/// Lets this cargo command call the compiler through xtask.
pub(super) fn without_optimization(cargo: &Expression) -> Result<Expression> {
    Ok(cargo.env(WRAPPER_VARIABLE, env::current_exe()?))
}

/// Runs the compiler if cargo has started this program in its place; otherwise returns `None`.
pub(crate) fn compile() -> Option<Result<ExitCode>> {
    let mut arguments = env::args_os().skip(1);
    let rustc =
        arguments.next().filter(|first| Path::new(first).file_stem() == Some("rustc".as_ref()))?;
    let status = Command::new(rustc).args(with_opt_level(arguments.collect())).status();
    let status = status.context("cannot start rustc");
    Some(status.map(|status| if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE }))
}

/// The last level counts. Cargo names debug assertions and overflow checks itself if the profile optimizes, so they stay on.
fn with_opt_level(mut arguments: Vec<OsString>) -> Vec<OsString> {
    // An integration test is compiled only once, so it keeps the level of its package.
    let is_in_src = |argument: &OsString| {
        Path::new(argument).is_relative() && Path::new(argument).iter().any(|part| part == "src")
    };
    if arguments.iter().any(|argument| argument == "--test") && arguments.iter().any(is_in_src) {
        arguments.push("-Copt-level=0".into());
    }
    arguments
}
