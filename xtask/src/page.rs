//! Builds the wasm modules of the page and writes them, with their bindings, into `www/`.

use std::env::consts::EXE_EXTENSION;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use anyhow::{Context, Result};
use duct::{Expression, cmd};
use xtask::files::copy_folder;
use xtask::project::{COURSE, ENGINE, Project};
use xtask::{process, step};

use crate::setup::rust::{self, WASM};

/// The profile of xtask and its tools. They mostly wait for other programs, so only their build time matters.
pub(crate) const TOOLS_PROFILE: &str = "quick";

/// The package that has the page's engine and the program that makes the bindings of modules.
const PACKAGE: &str = "xtask-page";
const BINDINGS: &str = "bindings";
const ENGINE_PACKAGE: &str = "shardscope-web";
const CLIENTS: &str = "shardscope-clients";
/// The module that finds submissions in files. It has a folder of its own beside the engine.
const SUBMISSIONS: &str = "shardscope-submissions";

/// Keeps the published module within its budget, at some cost in speed. These flags follow those of
/// `.cargo/config.toml`, and so replace them.
const LESS_INLINING: &str = "target.wasm32-unknown-unknown.rustflags=\
    ['-Cllvm-args=--inline-threshold=10', '-Cllvm-args=--inlinehint-threshold=45', '-Cllvm-args=--unroll-threshold=0']";

/// How the page's wasm is built.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Build {
    /// Builds fast: for development and tests.
    Development,
    /// Small and fast code, which takes minutes to build: for a static host and for benchmarks.
    Published,
}

impl Build {
    /// The profile in the root Cargo.toml.
    fn profile(self) -> &'static str {
        match self {
            Self::Development => "dev",
            Self::Published => "page",
        }
    }
}

/// Builds the page's engine.
pub(crate) fn build(project: &Project, build: Build) -> Result<()> {
    engine(project, build, &project.www_pkg())
}

/// Builds the client module, which the page uses when it is connected to real processes. Call [`build`] first: it also
/// builds the program that makes the bindings.
pub(crate) fn build_clients(project: &Project) -> Result<()> {
    // With the engine, so that both have the same features and share the crates below them.
    let arguments = ["--lib", "--package", CLIENTS, "--package", PACKAGE, "--target", WASM];
    step::step(CLIENTS, || process::run(&cargo_build(project, &arguments), "cargo build"))?;
    let wasm = module(project, Build::Development, CLIENTS);
    write_module(project, &wasm, CLIENTS, &project.www().join("clients/pkg"))
}

/// Builds the page's engine and writes it, with its bindings, to the folder `to`.
fn engine(project: &Project, build: Build, to: &Path) -> Result<()> {
    rust::set_up_wasm()?;
    let host = rust::host()?;
    let package = if build == Build::Development { PACKAGE } else { ENGINE_PACKAGE };
    let packages = ["--package", package, "--package", SUBMISSIONS];
    let for_web = [&packages[..], &["--profile", build.profile(), "--target", WASM]].concat();
    let run = |more: &[&str]| {
        process::run(&cargo_build(project, &[&for_web[..], more].concat()), "cargo build")
            .context("the page's engine does not build")
    };
    step::step("the engine", || {
        if build == Build::Development {
            return run(&["--target", &host]);
        }
        // Both builds run at the same time, because neither alone keeps all processors busy.
        let tool =
            cargo_build(project, &["--package", PACKAGE, "--bin", BINDINGS, "--target", &host]);
        let tool = tool.stdin_null().start().context("cannot start cargo")?;
        let built = run(&["--lib", "--config", LESS_INLINING]);
        tool.wait().context("the program that makes the bindings does not build")?;
        built
    })?;
    write_module(project, &module(project, build, package), ENGINE_PACKAGE, to)?;
    write_module(
        project,
        &module(project, build, SUBMISSIONS),
        SUBMISSIONS,
        &to.join("submissions"),
    )?;
    // The engine fetches a lesson's file when it starts that lesson.
    copy_folder(&project.root.join(COURSE), &to.join(COURSE))
}

fn cargo_build(project: &Project, arguments: &[&str]) -> Expression {
    cmd("cargo", [&["build"], arguments].concat()).dir(&project.root)
}

/// Where cargo puts the wasm module of a package.
fn module(project: &Project, build: Build, package: &str) -> PathBuf {
    let file = format!("{}.wasm", package.replace('-', "_"));
    project.built_with(build.profile(), Some(WASM)).join(file)
}

/// Writes `wasm` and its bindings to the folder `pkg` as a module for browsers, unless they are up to date.
fn write_module(project: &Project, wasm: &Path, package: &str, pkg: &Path) -> Result<()> {
    let stamp = pkg.join("made-from.stamp");
    let content = describe(wasm)?;
    let is_made = || step::is_stamped(&stamp, &content);
    step::once(project, "JavaScript bindings", is_made, || {
        let partial = pkg.with_extension("partial");
        step::remove_folder(&partial)?;
        let program = project.built_with("dev", Some(&rust::host()?)).join(BINDINGS);
        let name = package.replace('-', "_");
        let command = cmd!(program.with_extension(EXE_EXTENSION), wasm, name, &partial);
        process::run(&command, BINDINGS)?;
        step::replace_folder(&partial, pkg)?;
        step::write_stamp(&stamp, &content)
    })
}

/// The content of the stamp. It changes when the module is built again.
fn describe(wasm: &Path) -> Result<String> {
    let metadata = fs::metadata(wasm)
        .with_context(|| format!("{} was not built: its crate must be a cdylib", wasm.display()))?;
    let modified = metadata.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(format!("{} {} bytes {modified:?}\n", wasm.display(), metadata.len()))
}

/// Writes the published page to the folder `out`.
pub(crate) fn publish(project: &Project, out: &Path) -> Result<()> {
    publish_with(project, &["dist".as_ref(), out.as_os_str()])
}

/// Writes the page with bundled scripts, and with the engine that was built last, to the folder `out`.
pub(crate) fn bundled(project: &Project, out: &Path) -> Result<()> {
    publish_with(project, &["bundled".as_ref(), out.as_os_str()])
}

/// Writes the page, with the engine that was built last, as the single file `out`.
pub(crate) fn single_file(project: &Project, out: &Path) -> Result<()> {
    let engine = project.www().join(ENGINE);
    publish_with(project, &["single-file".as_ref(), engine.as_os_str(), out.as_os_str()])
}

/// Builds the page and writes it to the folder `out`, each file compressed, as the program `shardscope` contains it. This
/// needs only Rust.
pub(crate) fn write_compressed(project: &Project, out: &Path) -> Result<()> {
    step::remove_folder(out)?;
    engine(project, Build::Development, &out.join("pkg"))?;
    publish_with(project, &["compressed-sources".as_ref(), out.as_os_str()])
}

/// Writes the published page to the folder `out`, as the program `shardscope` contains it.
pub(crate) fn publish_compressed(project: &Project, out: &Path) -> Result<()> {
    publish_with(project, &["page".as_ref(), out.as_os_str()])?;
    publish_with(project, &["compress".as_ref(), out.as_os_str()])
}

/// Builds the tools that publish the page, and runs them.
fn publish_with(project: &Project, arguments: &[&OsStr]) -> Result<()> {
    const NAME: &str = "page-tools";
    let package = ["build", "--profile", TOOLS_PROFILE, "--package", "xtask"];
    let program = ["--features", NAME, "--bin", NAME];
    let build = cmd("cargo", [&package[..], &program].concat()).dir(&project.root);
    process::run(&build, "cargo build")?;
    process::run(&cmd(project.program(TOOLS_PROFILE, NAME), arguments), NAME)
}
