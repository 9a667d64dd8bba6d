//! Tests the simulator and the recorder as a registry would deliver them.
//!
//! It packages both with their dependencies, and unpacks them outside the checkout. A copy of the bank then uses them: it builds
//! their documentation, and runs `tests/packaged/failure_page.rs`.

use std::path::Path;
use std::{env, fs};

use anyhow::Result;
use duct::cmd;
use xtask::files::{copy_file, copy_folder};
use xtask::project::Project;
use xtask::{process, step};

use super::Context;
use super::tally::{Runner, Tally};

/// The two libraries, and the crates that they depend on.
const PACKAGES: [&str; 7] = [
    "openraft-recorder",
    "openraft-simulator",
    "shardscope-engine",
    "shardscope-page-server",
    "shardscope-runtime",
    "shardscope-single-file",
    "shardscope-www",
];

/// Their default features are for alpha.37, and the lockfile has 0.10.2.
const FEATURES: &str =
    "--features=openraft-recorder/openraft-0.10,openraft-simulator/openraft-0.10";

pub(super) fn test(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let target = project.target.join("packaged");
    let cargo = |arguments: &[&str]| cmd("cargo", arguments).env("CARGO_TARGET_DIR", &target);
    let packages = PACKAGES.into_iter().flat_map(|name| ["--package", name]);
    let publish: Vec<_> = ["--allow-dirty", FEATURES].into_iter().chain(packages).collect();
    for command in [&["publish", "--dry-run"], &["package", "--no-verify"]] {
        process::run(&cargo(&[&command[..], &publish].concat()).dir(&project.root), command[0])?;
    }

    let folder = env::temp_dir().join(format!("shardscope-packaged-{}", std::process::id()));
    write_application(project, &target.join("package"), &folder)?;
    let bank = folder.join("bank");
    let doc = cargo(&["doc", "--no-deps", "-p", PACKAGES[0], "-p", PACKAGES[1]]).dir(&bank);
    let tally = Tally::of_program(&doc, "cargo doc")?
        + Tally::of(&cargo(&["test", "--test=failure_page"]).dir(&bank), Runner::Libtest)?
            .settled();
    step::remove_folder(&folder)?;
    Ok(tally)
}

/// Writes the bank to `folder`, and beside it the crates from the folder `archives`, which replace those of the registry.
fn write_application(project: &Project, archives: &Path, folder: &Path) -> Result<()> {
    let (example, bank) = (project.root.join("examples/bank"), folder.join("bank"));
    copy_folder(&example.join("src"), &bank.join("src"))?;
    copy_folder(&project.root.join("tests/packaged"), &bank.join("tests"))?;
    copy_file(&example.join("Cargo.lock"), &bank.join("Cargo.lock"))?;
    let mut manifest = String::new();
    for line in fs::read_to_string(example.join("Cargo.toml"))?.lines() {
        match line.split_once(" = { path") {
            // `cargo doc` panics if it is asked for a dev-dependency, so all become normal ones.
            None if line == "[dev-dependencies]" => {}
            None => manifest += &format!("{line}\n"),
            Some((name, _)) if name.starts_with("openraft-") => {
                manifest +=
                    &format!("{name} = {{ version = \"*\", features = [\"openraft-0.10\"] }}\n");
            }
            // Only the bank's own tests need the others.
            Some(_) => {}
        }
    }
    manifest += "\n[patch.crates-io]\n";
    for name in PACKAGES {
        let package = format!("{name}-{}", project.locked_version(name)?);
        let archive = archives.join(format!("{package}.crate"));
        process::run(&cmd!("tar", "--extract", "--gzip", "--file", archive).dir(folder), "tar")?;
        manifest += &format!("{name} = {{ path = \"../{package}\" }}\n");
    }
    Ok(fs::write(bank.join("Cargo.toml"), manifest)?)
}
