//! `cargo xtask check`: checks the sources without running or changing them.
//!
//! A failed check does not stop the others, so one run reports all failures.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use duct::cmd;

use crate::layers;
use crate::page::{self, Build};
use crate::setup::npm;
use crate::setup::rust::{self, WASM};
use crate::test::{DATABASES_MANIFEST, EXAMPLE_MANIFEST, packages};
use xtask::files::files_below;
use xtask::project::Project;
use xtask::step::Summary;
use xtask::{browsers, process};

const DENY_WARNINGS: [&str; 3] = ["--", "--deny", "warnings"];

/// Runs every check; the error names those that failed.
pub(crate) fn run(project: &Project) -> Result<()> {
    let (mut summary, mut failed) = (Summary::default(), Vec::new());
    let mut check = |name: &'static str, outcome: &dyn Fn() -> Result<()>| {
        if summary.run(name, outcome).is_none() {
            failed.push(name);
        }
    };
    check("format", &|| {
        let [example, databases] =
            [EXAMPLE_MANIFEST, DATABASES_MANIFEST].map(|path| ["--manifest-path", path]);
        for selection in [&["--all"][..], &example, &databases] {
            let format = cmd("cargo", [&["fmt", "--check"], selection].concat());
            process::run(&format.dir(&project.root), "cargo fmt")
                .with_context(|| format!("run `cargo fmt {}`", selection.join(" ")))?;
        }
        // Their manifests are generated, so cargo does not know of them.
        let files = ["tests/versions/main.rs", "tests/packaged/failure_page.rs"];
        let format = cmd("rustfmt", [["--check", "--edition=2024"], files].concat());
        process::run(&format.dir(&project.root), "rustfmt")
    });
    check("clippy", &|| clippy(project));
    check("clippy for wasm32", &|| clippy_for_wasm(project));
    check("imports in one direction", &|| layers::check(&project.root));
    check("the tests share their builds", &|| packages::check(project));
    // The page's types include those of its bindings.
    check("build: the page's engine", &|| page::build(project, Build::Development));
    check("JavaScript types", &|| types(project));
    check("JavaScript format and lint", &|| {
        npm::set_up(project)?;
        let biome = cmd!(project.npm_program("biome"), "check", "--error-on-warnings");
        process::run(&biome.dir(&project.root), "biome")
            .context("run `npx biome check --write`, and fix the rest by hand")
    });
    check("bundled JavaScript libraries", &|| vendored(project));
    check("the oldest browsers", &|| oldest_browsers(project));
    println!("\n{summary}");
    if failed.is_empty() {
        println!("All checks passed.");
        return Ok(());
    }
    bail!("these checks failed; their reports are above: {}", failed.join(", "))
}

/// Lints use the profile of the tests, so that both share the compiled macros and build scripts.
fn clippy(project: &Project) -> Result<()> {
    rust::set_up_clippy()?;
    let lint = |arguments: &[&str]| {
        let clippy = cmd("cargo", [&["clippy"], arguments, &DENY_WARNINGS].concat());
        process::run(&clippy.dir(&project.root), "cargo clippy")
    };
    // The code for builds without these features is linted with the page's engine.
    lint(&["--workspace", "--all-targets", "--all-features"])?;
    // With all features, the newest version of OpenRaft counts.
    let for_0_9 = ["--no-default-features", "--features=openraft-0.9,storage-v2"];
    // Their tests are linted above. Without the feature `portable`, the simulator simulates Linux.
    lint(
        &[&["--package=openraft-recorder", "--package=openraft-simulator"], &for_0_9[..]].concat(),
    )?;
    // Its example with tonic does not compile with the feature `single-threaded`.
    lint(&["--package=openraft-simulator", "--all-targets"])?;
    // With the workspace's settings and folder, it shares the macros and many dependencies.
    let as_workspace = [
        "--config=profile.dev.debug=false",
        "--config=profile.dev.opt-level=0",
        "--config=profile.dev.lto='off'",
        "--target-dir=target",
    ];
    [EXAMPLE_MANIFEST, DATABASES_MANIFEST].iter().try_for_each(|manifest| {
        lint(&[&["--all-targets", "--manifest-path", manifest], &as_workspace[..]].concat())
    })
}

fn clippy_for_wasm(project: &Project) -> Result<()> {
    rust::set_up_wasm()?;
    // Clippy checks the packages that these depend on too.
    let packages =
        ["--package=shardscope-web", "--package=shardscope-clients", "--package=shardscope-tests"];
    let targets = ["--lib", "--tests", "--target", WASM];
    let arguments = [&["clippy"], &packages[..], &targets, &DENY_WARNINGS].concat();
    process::run(&cmd("cargo", arguments).dir(&project.root), "cargo clippy for wasm32")
}

/// Checks the types of the page, which runs in a browser, and of its tests, which run in Node.js.
fn types(project: &Project) -> Result<()> {
    npm::set_up(project)?;
    for configuration in ["tsconfig.json", "tsconfig.tests.json"] {
        let tsc = cmd!(project.npm_program("tsc"), "--project", configuration);
        process::run(&tsc.dir(&project.root), "tsc")
            .with_context(|| format!("type errors ({configuration})"))?;
    }
    Ok(())
}

/// The development server has no bundler, so the page imports npm packages from a bundle in `www/vendor`.
/// Checks that esbuild makes the same bundle of the installed packages.
fn vendored(project: &Project) -> Result<()> {
    const BUNDLE: &str = "www/vendor/lit-html.js";
    const ARGUMENTS: [&str; 4] =
        ["www/vendor/lit-html.d.ts", "--bundle", "--format=esm", "--minify"];
    npm::set_up(project)?;
    let esbuild = cmd(project.npm_program("esbuild"), ARGUMENTS).dir(&project.root);
    let expected = esbuild.read().context("esbuild cannot bundle lit-html")?;
    let bundle = fs::read_to_string(project.root.join(BUNDLE))
        .with_context(|| format!("cannot read {BUNDLE}"))?;
    if bundle.trim_end() == expected.trim_end() {
        return Ok(());
    }
    bail!("{BUNDLE} is out of date: run `npx esbuild {} --outfile={BUNDLE}`", ARGUMENTS.join(" "))
}

/// `cargo xtask serve`, the simulator and `cargo install` ship the page's sources without esbuild. Checks that esbuild would add
/// nothing to them for the oldest browsers, such as a prefix.
fn oldest_browsers(project: &Project) -> Result<()> {
    npm::set_up(project)?;
    let mut sources = files_below(&project.www())?;
    sources.retain(|file| file.extension().is_some_and(|end| end == "css" || end == "js"));
    let [newest, oldest] =
        ["newest", "oldest"].map(|name| project.target.join("browsers").join(name));
    for (folder, target) in
        [(&newest, "--target=esnext".into()), (&oldest, browsers::esbuild_target())]
    {
        let options =
            ["--log-level=warning".into(), target, format!("--outdir={}", folder.display())];
        let arguments = options.map(PathBuf::from).into_iter().chain(sources.clone());
        process::run(&cmd(project.npm_program("esbuild"), arguments), "esbuild")?;
    }
    for source in &sources {
        let path = source.strip_prefix(project.www())?;
        let [newest, oldest] = [&newest, &oldest].map(|folder| folder.join(path));
        ensure!(
            fs::read(&newest)? == fs::read(&oldest)?,
            "{} does not work as it is in the README's browsers: see `diff {} {}`",
            source.display(),
            newest.display(),
            oldest.display()
        );
    }
    Ok(())
}
