//! `cargo xtask cluster` and `cargo xtask torture`: build and run a cluster of real processes on this machine.
//!
//! `shardscope-live` starts the processes of `cluster`, and the program `torture` of `shardscope-tools` starts its own.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use duct::cmd;
use xtask::process;
use xtask::project::Project;

use crate::page::{self, Build};
use crate::swarm;

/// The package and program of a node, of the placement service and of clients.
pub(crate) const SERVER: &str = "shardscope-server";
/// The package and program that connects the page to a cluster.
pub(crate) const LIVE: &str = "shardscope-live";

/// Runs a cluster and the page that shows it until Ctrl-C. Returns the exit code of `shardscope-live`.
pub(crate) fn run(project: &Project, arguments: &[String]) -> Result<ExitCode> {
    // One build for both programs, so that they share the crates below them.
    let profile = swarm::profile(arguments, swarm::PROFILE);
    let build =
        cmd!("cargo", "build", "--profile", profile, "--package", SERVER, "--package", LIVE);
    process::run(&build.dir(&project.root), "cargo build")?;
    let [server, live] = [SERVER, LIVE].map(|name| project.program(profile, name));
    if !swarm::asks_for_help(arguments) {
        page::build(project, Build::Development)?;
        page::build_clients(project)?;
    }
    let paths =
        [format!("--server={}", server.display()), format!("--www={}", project.www().display())];
    process::exit_code(&cmd(live, paths.iter().chain(arguments)), LIVE)
}

/// Injects faults into real processes. The exit code says whether all replies to clients were correct.
pub(crate) fn torture(project: &Project, arguments: &[String]) -> Result<ExitCode> {
    let server = format!("--server={}", build(project, swarm::PROFILE, SERVER)?.display());
    let arguments: Vec<String> = [server].into_iter().chain(arguments.to_vec()).collect();
    swarm::run(project, "torture", &arguments)
}

/// Builds the program that a package is named after, and returns its path.
pub(crate) fn build(project: &Project, profile: &str, package: &str) -> Result<PathBuf> {
    let build = cmd!("cargo", "build", "--profile", profile, "--package", package);
    process::run(&build.dir(&project.root), "cargo build")?;
    Ok(project.program(profile, package))
}
