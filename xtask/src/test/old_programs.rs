//! Compiles the example programs of earlier commits, unchanged, against today's crates.
//!
//! Each keeps its lockfile, and so its version of OpenRaft. Only the paths of our crates in its manifest are replaced.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use duct::cmd;
use xtask::files::copy_folder;
use xtask::project::Project;
use xtask::step;

use super::tally::Tally;
use super::{Context, history};

/// A commit, and the folder of an application with its tests.
const APPLICATIONS: [(&str, &str); 5] = [
    ("6f16fd6", "simulator/example"),
    ("4009e41", "simulator/example"),
    ("0b14323", "examples/bank"),
    ("f8dd8bf", "examples/bank"),
    ("3cb0e7ef", "examples/bank"),
];

/// The commit whose `core/examples/split.rs` must compile.
const SPLIT_COMMIT: &str = "0b14323";

/// Today's folders of the crates that these programs depend on.
const CRATES: [(&str, &str); 6] = [
    ("openraft-recorder", "crates/recorder"),
    ("openraft-simulator", "crates/simulator"),
    ("openraft-simulator-base", "crates/simulator-base"),
    ("shardscope-core", "core"),
    ("shardscope-engine", "lib/engine"),
    ("shardscope-incident", "crates/incident"),
];

/// The manifest of the example `split` as a package of its own.
const SPLIT_MANIFEST: &str = r#"[workspace]

[package]
name = "split"
edition = "2024"

[dependencies]
futures = "0.3"
futures-timer = "3"
shardscope-core = { path = ".." }
"#;

pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let folder = project.target.join("old-programs");
    let mut tally = Tally { completed: true, ..Tally::default() };
    for (commit, path) in APPLICATIONS {
        let (old, copy) = (history::sources(project, commit)?.join(path), folder.join(commit));
        step::remove_folder(&copy)?;
        copy_folder(&old, &copy)?;
        tally = tally + check(project, &copy, &fs::read_to_string(old.join("Cargo.toml"))?)?;
    }
    let (old, split) = (history::sources(project, SPLIT_COMMIT)?, folder.join("split"));
    copy_folder(&old.join("core/examples"), &split.join("examples"))?;
    fs::copy(old.join("Cargo.lock"), split.join("Cargo.lock"))?;
    Ok(tally + check(project, &split, SPLIT_MANIFEST)?)
}

/// Checks all targets of the package in `folder`, with this manifest and today's crates.
fn check(project: &Project, folder: &Path, manifest: &str) -> Result<Tally> {
    let lines = manifest.lines().map(|line| with_current_path(line, &project.root));
    fs::write(folder.join("Cargo.toml"), lines.collect::<Result<Vec<_>>>()?.join("\n"))?;
    let command = cmd!("cargo", "check", "--all-targets").dir(folder);
    let target = project.target.join("old-programs/target");
    Tally::of_program(&command.env("CARGO_TARGET_DIR", target), "cargo check")
}

/// Replaces the path in a line such as `openraft-simulator = { path = ".." }`. Other lines stay as they are.
fn with_current_path(line: &str, root: &Path) -> Result<String> {
    let Some((name, rest)) = line.split_once(" = { path = \"") else { return Ok(line.to_owned()) };
    let (_, rest) = rest.split_once('"').context("a path has no closing quote")?;
    let (_, folder) = CRATES
        .iter()
        .find(|(known, _)| *known == name)
        .with_context(|| format!("add the folder of {name} to CRATES"))?;
    Ok(format!("{name} = {{ path = {:?}{rest}", root.join(folder)))
}
