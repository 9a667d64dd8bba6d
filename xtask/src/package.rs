//! `cargo xtask package`: the program `shardscope` as one archive, with its sources and the ready-made page.
//!
//! `cargo install --path` builds it without Node.js and without Rust's library for wasm.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use duct::cmd;
use xtask::files::{copy_file, copy_folder, files_below};
use xtask::project::{COURSE, Project};
use xtask::{process, step};

use crate::page::{self, Build};
use crate::setup::npm;

/// The crate that the archive installs.
const PACKAGE: &str = "shardscope";

/// Its folder.
pub(crate) const FOLDER: &str = "crates/shardscope";

/// The files of the checkout's root that the archive contains besides the crates.
const ROOT_FILES: [&str; 5] =
    ["Cargo.toml", "Cargo.lock", "README.md", "LICENSE-APACHE", "LICENSE-MIT"];

/// The parts of a crate that its build does not need.
const LEFT_OUT: [&str; 2] = ["tests", "proptest-regressions"];

/// Writes the archive to the folder `out`.
pub(crate) fn run(project: &Project, out: &Path) -> Result<()> {
    let out = std::env::current_dir()?.join(out);
    let name = format!("{PACKAGE}-{}", project.locked_version(PACKAGE)?);
    let folder = out.join(&name);
    step::remove_folder(&folder)?;
    npm::set_up(project)?;
    page::build(project, Build::Published)?;
    let page = folder.join(FOLDER).join("page");
    fs::create_dir_all(&folder).with_context(|| format!("cannot write {}", out.display()))?;
    page::publish_compressed(project, &page)?;
    step::step("sources", || copy_sources(project, &folder))?;
    let archive = out.join(format!("{name}.tar.gz"));
    let tar = cmd!("tar", "--create", "--gzip", "--file", &archive, "--directory", &out, &name);
    process::run(&tar, "tar")?;
    step::remove_folder(&folder)?;
    println!("{} contains the program. To install it:\n", archive.display());
    println!("    tar xf {name}.tar.gz && cargo install --locked --path {name}/{FOLDER}");
    Ok(())
}

/// Copies the crates that the program consists of, as a workspace of their own.
fn copy_sources(project: &Project, folder: &Path) -> Result<()> {
    for file in ROOT_FILES {
        copy_file(&project.root.join(file), &folder.join(file))?;
    }
    copy_folder(&project.root.join(COURSE), &folder.join(COURSE))?;
    let crates = crates_of(project)?;
    for name in &crates {
        let source = project.root.join(name);
        for file in files_below(&source)? {
            let path = file.strip_prefix(&source)?;
            if !LEFT_OUT.iter().any(|part| path.starts_with(part)) {
                copy_file(&file, &folder.join(name).join(path))?;
            }
        }
    }
    let manifest = folder.join("Cargo.toml");
    let text = fs::read_to_string(&manifest)?;
    fs::write(&manifest, with_members(&text, &crates)?)?;
    // Removes the packages of all other crates from the copy of `Cargo.lock`. The rest keep their versions.
    process::run_quietly(&cmd!("cargo", "update", "--workspace").dir(folder), "cargo update")
}

/// The folders of the workspace's crates that the program consists of.
fn crates_of(project: &Project) -> Result<Vec<String>> {
    let options = ["--edges=normal,build", "--prefix=none", "--format={p}", "--target=all"];
    let tree = cmd("cargo", ["tree", "--package", PACKAGE].iter().chain(&options));
    let tree = tree.dir(&project.root).read().context("cargo tree failed")?;
    Ok(folders_below(&project.root, &tree))
}

/// The folders below `root` in lines such as `shardscope-core v0.1.0 (/checkout/core)`.
pub(crate) fn folders_below(root: &Path, tree: &str) -> Vec<String> {
    let folders = tree.lines().filter_map(|line| {
        let (_, path) = line.split_once(" (")?;
        let path = PathBuf::from(path.split_once(')')?.0);
        Some(path.strip_prefix(root).ok()?.to_str()?.to_owned())
    });
    let mut folders: Vec<String> = folders.collect();
    folders.sort();
    folders.dedup();
    folders
}

/// The manifest of the workspace with other members.
fn with_members(manifest: &str, members: &[String]) -> Result<String> {
    let is_members = |line: &&str| line.starts_with("members = [");
    ensure!(manifest.lines().filter(is_members).count() == 1, "Cargo.toml has no line `members`");
    let line = |line| {
        if is_members(&line) { format!("members = {members:?}\n") } else { format!("{line}\n") }
    };
    Ok(manifest.lines().map(line).collect())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::{folders_below, with_members};

    #[test]
    fn the_archive_has_the_crates_that_the_program_consists_of() {
        let tree = "shardscope v0.1.0 (/checkout/shardscope)\nserde v1.0.1\n\
                    shardscope-core v0.1.0 (/checkout/core)\nshardscope-core v0.1.0 (/checkout/core) (*)\n\
                    serde_derive v1.0.1 (proc-macro)";
        assert_eq!(folders_below(Path::new("/checkout"), tree), ["core", "shardscope"]);
    }

    #[test]
    fn only_the_members_of_the_workspace_change() {
        let manifest = "[workspace]\nmembers = [\"core\", \"web\"]\n[profile.dev]\n";
        let changed = with_members(manifest, &["core".to_owned()]).expect("it has members");
        assert_eq!(changed, "[workspace]\nmembers = [\"core\"]\n[profile.dev]\n");
        with_members("[package]\n", &[]).expect_err("no workspace");
    }
}
