//! `cargo xtask test`: runs the test suites and adds up their results.
//!
//! A suite that cannot run, or that runs no test, counts as failed.

mod installation;
mod tally;

use std::path::Path;
use std::process::ExitCode;
use std::thread;

use anyhow::Result;
use duct::cmd;
use xtask::project::Project;
use xtask::{process, step};

use crate::cluster;
use crate::page::{self, Build, TOOLS_PROFILE};
use crate::serve::static_files::{self, StaticFiles};
use crate::setup::browsers::{self, Browser};
use crate::setup::{cargo_tools, npm, rust};
use tally::Tally;

/// The profile of all tests, which `cargo test`, `wasm-pack test` and `cargo xtask serve` use too.
const PROFILE: &str = "dev";

/// The manifest of an example application, which is a separate workspace.
pub(crate) const EXAMPLE_MANIFEST: &str = "simulator/example/Cargo.toml";

/// Cargo's arguments to build that application.
pub(crate) const EXAMPLE: [&str; 8] = [
    "--manifest-path",
    EXAMPLE_MANIFEST,
    "--target-dir",
    "target/example",
    "--config",
    "profile.dev.debug=false",
    "--config",
    "build.incremental=false",
];

/// Selects all packages except the page's engine, which the page tests cover, and those with their own suites.
const NATIVE: [&str; 9] = [
    "--workspace",
    "--exclude",
    "shardscope-web",
    "--exclude",
    "openraft-simulator",
    "--exclude",
    "xtask",
    "--exclude",
    "xtask-page",
];

/// Duration of the torture suite.
const TORTURE_S: u32 = 60;

/// Which tests to run.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Selection {
    /// The native tests without the long ones, and one browser test of the page's four phases.
    Usual,
    /// Every test.
    All,
    /// Every test that runs natively.
    Native,
    /// The tests that `wasm-pack` runs in Chrome and in Firefox.
    Wasm,
    /// Every test of the page.
    Page,
}

/// What to do with tests that run for half a minute and more. They are marked `#[ignore]`.
#[derive(Clone, Copy, PartialEq)]
enum Long {
    Skipped,
    Included,
}

impl Selection {
    /// What the arguments of `cargo xtask test` select.
    pub(crate) fn new(part: Option<&str>, all: bool) -> Self {
        match part {
            Some("native") => Self::Native,
            Some("wasm") => Self::Wasm,
            Some("page") => Self::Page,
            _ if all => Self::All,
            _ => Self::Usual,
        }
    }

    fn has(self, part: Self) -> bool {
        self == part || self == Self::All
    }
}

/// Runs the selected suites, and prints the total as the last line.
pub(crate) fn run(project: &Project, selection: Selection) -> Result<ExitCode> {
    let mut suites: Vec<(&str, Tally)> = Vec::new();
    let mut suite = |name: &'static str, outcome: &dyn Fn() -> Result<Tally>| {
        let tally = step::step(name, outcome).unwrap_or_else(|error| {
            println!("error: {name}: {error:#}");
            Tally::default()
        });
        suites.push((name, tally));
    };
    if selection == Selection::Usual || selection.has(Selection::Native) {
        let long = if selection == Selection::Usual { Long::Skipped } else { Long::Included };
        suite("native tests", &|| cargo_test(project, PROFILE, long, &NATIVE));
        suite("tests of xtask", &|| {
            let package = ["--package", "xtask", "--features", "page-tools"];
            cargo_test(project, TOOLS_PROFILE, Long::Included, &package)
        });
    }
    if selection.has(Selection::Native) {
        // Built alone, so without OpenRaft's feature `single-threaded`.
        suite("other applications", &|| {
            cargo_test(project, PROFILE, Long::Included, &["--package", "openraft-simulator"])
        });
        suite("an application with files", &|| {
            cargo_test(project, PROFILE, Long::Included, &EXAMPLE)
        });
        suite("faults on real processes", &|| torture(project));
        let plants = ["--package", "shardscope-tests", "--features", "plants", "--test", "plants"];
        suite("planted bugs", &|| cargo_test(project, PROFILE, Long::Included, &plants));
    }
    if selection.has(Selection::Wasm) {
        suite("wasm tests in Chrome", &|| {
            let Browser { driver, .. } = browsers::chrome(project)?;
            wasm(project, "--chrome", &driver)
        });
        suite("wasm tests in Firefox", &|| {
            let Browser { driver, .. } = browsers::firefox(project)?;
            wasm(project, "--firefox", &driver)
        });
    }
    match selection {
        Selection::Usual => suite("the four phases in a browser", &|| four_phases(project)),
        Selection::All | Selection::Page => {
            suite("page tests", &|| whole_page(project));
            suite("the installed program", &|| installation::test(project));
        }
        Selection::Native | Selection::Wasm => {}
    }

    println!();
    let total = suites.into_iter().fold(Tally::default(), |total, (name, tally)| {
        println!("{name}: {}{}", tally.settled(), tally.remark());
        total + tally.settled()
    });
    println!("{total}");
    Ok(if total.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Builds the programs of the [`NATIVE`] packages for other suites. A program alone would need these packages once more,
/// because cargo would build them with fewer features.
fn build_programs(project: &Project) -> Result<()> {
    let command = [&["build", "--profile", PROFILE, "--bins", "--tests"], &NATIVE[..]].concat();
    process::run(&cmd("cargo", command).dir(&project.root), "cargo build")
}

/// Runs tests with `cargo nextest` if it is installed, because it runs the packages in parallel.
fn cargo_test(project: &Project, profile: &str, long: Long, arguments: &[&str]) -> Result<Tally> {
    let (runner, include): (&[&str], &[&str]) = match process::on_path("cargo-nextest") {
        Some(_) => (
            &["nextest", "run", "--cargo-profile", profile, "--no-fail-fast"],
            &["--run-ignored", "all"],
        ),
        None => (&["test", "--profile", profile, "--no-fail-fast"], &["--", "--include-ignored"]),
    };
    let include = if long == Long::Included { include } else { &[] };
    let command = cmd("cargo", [runner, arguments, include].concat()).dir(&project.root);
    let mut tally = Tally::default();
    tally.completed =
        process::run_and_watch(&command, "the test runner", |line| tally.add_line(line))?;
    Ok(tally)
}

/// Kills, pauses and isolates real processes while clients check their replies. Counts as one test.
fn torture(project: &Project) -> Result<Tally> {
    build_programs(project)?;
    let server = project.program(PROFILE, cluster::SERVER);
    let options = [format!("--server={}", server.display()), format!("--seconds={TORTURE_S}")];
    let command = cmd(project.program(PROFILE, "torture"), options).dir(&project.root);
    let passed = process::exit_code(&command, "torture")? == ExitCode::SUCCESS;
    let (good, bad) = (u64::from(passed), u64::from(!passed));
    Ok(Tally { passed: good, failed: bad, completed: passed })
}

/// Runs `wasm-pack test`, with its tools on `PATH`.
fn wasm(project: &Project, browser: &str, driver: &Path) -> Result<Tally> {
    let runner = cargo_tools::test_runner(project)?;
    let wasm_pack = cargo_tools::wasm_pack(project)?;
    let folders = [&runner, &wasm_pack, driver].map(|program| program.parent().map(Path::to_owned));
    let folders: Vec<_> = folders.into_iter().flatten().collect();
    let command = cmd!("wasm-pack", "test", "--headless", browser, "tests");
    let command = command.env("PATH", process::path_with(&folders)?).dir(&project.root);
    let mut tally = Tally::default();
    tally.completed = process::run_and_watch(&command, "wasm-pack test", |line| {
        tally.add_line(line);
    })?;
    Ok(tally)
}

fn four_phases(project: &Project) -> Result<Tally> {
    page::build(project, Build::Development)?;
    let server = StaticFiles::start(&project.www(), static_files::listen(0)?, None)?;
    let run = ["phases.spec.js", "--project", "together"];
    playwright(project, &run, &[("SHARDSCOPE_URL", server.url())])
}

fn whole_page(project: &Project) -> Result<Tally> {
    build_programs(project)?;
    // The page also shows an application of one's own: tests/page/application.spec.js.
    let application = ["test", "--no-run", "--package", "openraft-simulator", "--test", "suite"];
    process::run(&cmd("cargo", application).dir(&project.root), "cargo test --no-run")?;
    rust::set_up_wasm()?;
    thread::scope(|scope| {
        // The linker uses only one processor for the published engine.
        let engine = scope.spawn(|| page::build(project, Build::Published));
        page::build_clients(project)?;
        engine.join().expect("it returns its errors")
    })?;
    let server = StaticFiles::start(&project.www(), static_files::listen(0)?, None)?;
    let single = project.target.join("shardscope.html");
    npm::set_up(project)?;
    page::single_file(project, &single)?;
    let firefox = browsers::firefox(project)?;
    let path = |path: &Path| path.display().to_string();
    let variables = [
        ("SHARDSCOPE_FIREFOX", path(&firefox.browser)),
        ("SHARDSCOPE_GECKODRIVER", path(&firefox.driver)),
        ("SHARDSCOPE_LIVE", path(&project.program(PROFILE, cluster::LIVE))),
        ("SHARDSCOPE_SERVER", path(&project.program(PROFILE, cluster::SERVER))),
        ("SHARDSCOPE_SINGLE", path(&single)),
        ("SHARDSCOPE_URL", server.url()),
    ];
    // Tests that measure times run alone. The others mostly wait for the page, so they run in parallel.
    let [together, alone] =
        ["together", "alone"].map(|part| playwright(project, &["--project", part], &variables));
    Ok(together? + alone?)
}

fn playwright(
    project: &Project,
    arguments: &[&str],
    variables: &[(&str, String)],
) -> Result<Tally> {
    npm::set_up(project)?;
    let fixed = ["test", "--reporter=list", "--config", "tests/page/playwright.config.js"];
    let command = cmd(project.npm_program("playwright"), [&fixed, arguments].concat())
        .dir(&project.root)
        .env("SHARDSCOPE_CHROMIUM", browsers::chromium(project)?);
    let with = |command: duct::Expression, (name, value): &(&str, String)| command.env(name, value);
    let command = variables.iter().fold(command, with);
    let mut tally = Tally::default();
    tally.completed =
        process::run_and_watch(&command, "playwright", |line| tally.add_playwright_line(line))?;
    Ok(tally)
}
