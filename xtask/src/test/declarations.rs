//! `www/engine/view.d.ts`, which the example `types` of `shardscope-web` generates from the Rust types.
//!
//! The derives of ts-rs are 40 % of the engine's native code, so they have an unoptimized build of their own.

use std::env::consts::EXE_EXTENSION;
use std::fs;

use anyhow::{Context as _, Result, ensure};
use duct::cmd;
use xtask::process;
use xtask::project::Project;

use super::native::PROFILE;
use super::tally::Tally;
use super::{Context, packages};

const FILE: &str = "www/engine/view.d.ts";

/// The crates that the feature `types` changes.
const CRATES: [&str; 6] = ["types", "runtime", "core", "engine", "sim", "web"];

pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let committed = fs::read_to_string(project.root.join(FILE))?;
    ensure!(committed == generate(project)?, "{FILE} is out of date: run `cargo xtask renew`");
    Ok(Tally { passed: 1, failed: 0, completed: true })
}

pub(super) fn renew(project: &Project) -> Result<()> {
    Ok(fs::write(project.root.join(FILE), generate(project)?)?)
}

fn generate(project: &Project) -> Result<String> {
    let build = ["build", "--example=types", "--features=shardscope-web/types"];
    // With the packages of the tests' build, it shares their dependencies.
    let packages = packages::with_web();
    let levels =
        CRATES.map(|name| format!("--config=profile.dev.package.shardscope-{name}.opt-level=0"));
    let arguments = build.into_iter().chain(packages).map(str::to_owned).chain(levels);
    process::run(&cmd("cargo", arguments).dir(&project.root), "cargo build")?;
    let program = project.built_with(PROFILE, None).join("examples/types");
    let output = cmd!(program.with_extension(EXE_EXTENSION)).stdout_capture().run()?;
    String::from_utf8(output.stdout).context("the declarations are not text")
}
