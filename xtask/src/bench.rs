//! `cargo xtask bench`: runs the benchmarks, a program of `shardscope-tools`.

use std::env::consts::EXE_EXTENSION;
use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::Result;
use duct::cmd;

use crate::cluster;
use crate::setup::{browsers, npm};
use crate::swarm;
use crate::test::EXAMPLE_MANIFEST;
use xtask::process;
use xtask::project::Project;

/// The benchmarks that need a browser.
const IN_A_BROWSER: [&str; 5] = ["waiting", "frames", "moments", "futures", "links"];

/// The benchmarks that start real processes.
const ON_PROCESSES: [&str; 5] = ["etcd", "following", "large", "processes", "split"];

/// Runs the bench program with `args`.
pub(crate) fn run(project: &Project, args: &[String]) -> Result<()> {
    let fixed = ["run", "--profile", swarm::profile(args, "published")];
    let program = ["--package", "shardscope-tools", "--features", "bench", "--bin", "bench", "--"];
    let fixed = [&fixed[..], &program].concat();
    let command = cmd("cargo", fixed.iter().map(|&word| word.to_owned()).chain(args.to_vec()));
    let mut command = command.dir(&project.root);
    let is_named = |word: &str| args.iter().any(|arg| arg.contains(word));
    let all = !is_named("--only");
    let for_help = args.iter().any(|arg| arg == "--help" || arg == "-h");
    if (ON_PROCESSES.into_iter().any(is_named) || all) && !for_help {
        command = command
            .env("SHARDSCOPE_SERVER", cluster::build(project, "published", cluster::SERVER)?);
    }
    if (is_named("recorder") || all) && !for_help {
        command = command.env("SHARDSCOPE_BANK", build_bank(project)?);
    }
    if (IN_A_BROWSER.into_iter().any(is_named) || all) && !for_help {
        npm::set_up(project)?;
        let firefox = browsers::firefox(project)?;
        command = command
            .env("SHARDSCOPE_CHROMIUM", browsers::chromium(project)?)
            .env("SHARDSCOPE_FIREFOX", firefox.browser)
            .env("SHARDSCOPE_GECKODRIVER", firefox.driver);
    }
    process::run(&command, "the benchmark")
}

/// Builds the example application, and returns its program.
fn build_bank(project: &Project) -> Result<PathBuf> {
    let target = project.target.join("example");
    let build = ["build", "--release", "--manifest-path", EXAMPLE_MANIFEST, "--target-dir"];
    let build = cmd("cargo", build.map(OsString::from).into_iter().chain([target.clone().into()]));
    process::run(&build.dir(&project.root), "cargo build")?;
    Ok(target.join("release").join("bank").with_extension(EXE_EXTENSION))
}
