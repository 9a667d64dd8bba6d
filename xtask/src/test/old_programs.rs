//! Builds the programs that the manual of the last release shows, unchanged, against today's crates.
//!
//! Each keeps its lockfile, and so its version of OpenRaft. Only the paths of our crates in its manifest are replaced.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use duct::cmd;
use xtask::files::{copy_file, copy_folder};
use xtask::project::Project;
use xtask::step;

use super::tally::{Runner, Tally};
use super::{Context, history};

/// The commit of the last release.
pub(super) const RELEASE: &str = "ff79de34";

/// Today's folders of the crates that these programs depend on.
const CRATES: [(&str, &str); 6] = [
    ("openraft-recorder", "crates/recorder"),
    ("openraft-simulator", "crates/simulator"),
    ("shardscope-core", "core"),
    ("shardscope-engine", "lib/engine"),
    ("shardscope-incident", "crates/incident"),
    ("shardscope-sim", "sim"),
];

/// The manifest of a package for the programs that use the sharded cluster.
const SHARDED_MANIFEST: &str = r#"[workspace]

[package]
name = "sharded"
edition = "2024"

[dependencies]
futures = "0.3"
futures-timer = "3"
shardscope-core = { path = ".." }
shardscope-sim = { path = ".." }

[[example]]
name = "split"
test = true
"#;

pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let (old, folder) = (history::sources(project, RELEASE)?, project.target.join("old-programs"));
    let (bank, sharded) = (folder.join("bank"), folder.join("sharded"));
    [&bank, &sharded].into_iter().try_for_each(|package| step::remove_folder(package))?;

    copy_folder(&old.join("examples/bank"), &bank)?;
    add_examples(&old, &["crates/recorder", "crates/simulator"], &bank)?;

    copy_folder(&old.join("core/examples"), &sharded.join("examples"))?;
    copy_file(&old.join("Cargo.lock"), &sharded.join("Cargo.lock"))?;
    add_examples(&old, &["core", "sim"], &sharded)?;
    // On request, a copied test also compares the digest. The page says that this holds for one build only.
    let copied = fs::read_to_string(old.join("tests/golden/copied_test.rs"))?;
    let copied: String =
        copied.split_inclusive('\n').filter(|it| !it.contains("digest()")).collect();
    fs::create_dir_all(sharded.join("tests"))?;
    fs::write(sharded.join("tests/copied.rs"), copied)?;

    let bank_manifest = fs::read_to_string(bank.join("Cargo.toml"))?;
    Ok(run_tests(project, &sharded, SHARDED_MANIFEST)? + run_tests(project, &bank, &bank_manifest)?)
}

/// Adds the documentation at the top of these `old` crates to the library of a package, which then has their doctests.
fn add_examples(old: &Path, crates: &[&str], package: &Path) -> Result<()> {
    let library = package.join("src/lib.rs");
    let mut code = if library.exists() { fs::read_to_string(&library)? } else { String::new() };
    for (number, folder) in crates.iter().enumerate() {
        let root = fs::read_to_string(old.join(folder).join("src/lib.rs"))?;
        let docs: String = root.split_inclusive('\n').filter(|it| it.starts_with("//!")).collect();
        code += &format!("mod examples_{number} {{\n{docs}}}\n");
    }
    fs::create_dir_all(package.join("src"))?;
    Ok(fs::write(library, code)?)
}

/// Tests the package in `folder`, with this manifest and today's crates.
fn run_tests(project: &Project, folder: &Path, manifest: &str) -> Result<Tally> {
    let lines = manifest.lines().map(|line| with_current_path(line, &project.root));
    fs::write(folder.join("Cargo.toml"), lines.collect::<Result<Vec<_>>>()?.join("\n"))?;
    let command = cmd!("cargo", "test", "--no-fail-fast", "--config=profile.dev.debug=false");
    let target = project.target.join("old-programs/target");
    let command = command.dir(folder).env("CARGO_TARGET_DIR", target);
    Ok(Tally::of(&command, Runner::Libtest)?.settled())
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
