//! Puts the page into the program: writes a table of its files, each compressed.
//!
//! A package has the ready-made page in the folder `page`. Elsewhere, `cargo xtask page` builds it. Debug builds inside the
//! checkout leave it out, because there `cargo xtask serve` shows the page: `.cargo/config.toml` sets
//! `SHARDSCOPE_WITHOUT_PAGE`.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Variables that cargo sets for this build. The page is built for another target.
const OF_THIS_BUILD: [&str; 3] = ["CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_TARGET", "RUSTFLAGS"];

/// What the page is made of.
const SOURCES: [&str; 8] = [
    "lib/runtime",
    "lib/engine",
    "core/src",
    "sim",
    "course",
    "crates/submissions",
    "web/src",
    "www",
];

fn main() {
    println!("cargo:rerun-if-env-changed=SHARDSCOPE_WITHOUT_PAGE");
    println!("cargo:rerun-if-changed=build.rs");
    let folder = |name: &str| PathBuf::from(env::var_os(name).expect("cargo sets it"));
    let (package, out) = (folder("CARGO_MANIFEST_DIR"), folder("OUT_DIR"));
    let ready = package.join("page");
    if ready.is_dir() {
        // Cargo would run this again each time if it watched a folder that is not there.
        println!("cargo:rerun-if-changed=page");
    }
    let is_debug = env::var("PROFILE").is_ok_and(|name| name == "debug");
    let page = if env::var_os("CARGO_FEATURE_PAGE").is_none() {
        None
    } else if ready.is_dir() {
        Some(ready)
    } else if is_debug && env::var_os("SHARDSCOPE_WITHOUT_PAGE").is_some() {
        None
    } else {
        Some(build_page(&package, &out))
    };
    let mut files = Vec::new();
    if let Some(page) = &page {
        add_files(page, page, &mut files);
    }
    files.sort();
    let row =
        |(path, file): &(String, PathBuf)| format!("    ({path:?}, include_bytes!({file:?})),\n");
    let rows: String = files.iter().map(row).collect();
    fs::write(out.join("files.rs"), format!("&[\n{rows}]\n")).expect("cargo's folder is writable");
}

/// Builds the page in `out` with the project's own commands.
///
/// The engine is that of `cargo xtask serve`, not the published one: the program serves it on this machine, where its
/// size does not matter. As one codegen unit for each crate, it is nearly as fast.
fn build_page(package: &Path, out: &Path) -> PathBuf {
    let (root, page) = (package.ancestors().nth(2).expect("a workspace"), out.join("page"));
    for sources in SOURCES {
        println!("cargo:rerun-if-changed={}", root.join(sources).display());
    }
    let mut command = Command::new(env::var_os("CARGO").expect("cargo sets it"));
    command
        .args(["run", "--profile", "quick", "--package", "xtask", "--bin", "xtask", "--", "page"])
        .arg(format!("--out={}", page.display()))
        .envs([("CARGO_INCREMENTAL", "0"), ("CARGO_PROFILE_DEV_CODEGEN_UNITS", "1")])
        .current_dir(root)
        // The outer cargo has locked its own folder.
        .env("CARGO_TARGET_DIR", out.join("build"))
        .env("SHARDSCOPE_TOOLS", out.join("tools"));
    for variable in OF_THIS_BUILD {
        command.env_remove(variable);
    }
    let output = command.output().expect("cargo can be started");
    if !output.status.success() {
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        let reason = text.lines().rev().find(|line| line.starts_with("error"));
        println!("cargo:warning=The page cannot be built. {}", reason.unwrap_or("See below."));
        panic!("{}\n{text}", String::from_utf8_lossy(&output.stdout));
    }
    page
}

/// Adds the files below `folder`: their path below `root` without `.gz`, and where they are.
fn add_files(root: &Path, folder: &Path, files: &mut Vec<(String, PathBuf)>) {
    for entry in fs::read_dir(folder).expect("the page can be read") {
        let path = entry.expect("the page can be read").path();
        if path.is_dir() {
            add_files(root, &path, files);
        } else if path.extension().is_some_and(|end| end == "gz") {
            let name = path.with_extension("");
            let name = name.strip_prefix(root).expect("it is below").iter();
            let name: Vec<_> = name.map(|part| part.to_string_lossy()).collect();
            files.push((name.join("/"), path));
        }
    }
}
