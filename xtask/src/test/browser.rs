//! The builds and the suites that run in a browser: `wasm-pack test`, and the page's tests.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::Result;
use duct::cmd;
use xtask::process;
use xtask::project::Project;

use super::Context;
use super::native::{self, PROFILE};
use super::tally::{Runner, Tally};
use super::unit_tests::WRAPPER_VARIABLE;
use crate::page::{self, Build};
use crate::serve;
use crate::setup::rust::{self, WASM};
use crate::setup::{browsers, cargo_tools, npm};
use crate::{cluster, dist};

/// Playwright's arguments for the one test that runs all phases.
const FOUR_PHASES: [&str; 3] =
    ["phases.spec.js", "--grep", "Next phase runs each phase to its end"];

/// How many swarm runs the browsers repeat: in CI, and in a thorough run. `docs/guarantees.md` names both numbers.
const NATIVE_RUNS: (u32, u32) = (40, 200);

pub(super) fn build_engine(&Context { project, selection }: &Context<'_>) -> Result<()> {
    page::build(
        project,
        if selection.is_thorough() { Build::Published } else { Build::Development },
    )
}

pub(super) fn build_rest_of_page(context: &Context<'_>) -> Result<()> {
    let &Context { project, selection } = context;
    // The nightly page tests show one of the simulator's applications.
    if selection.is_thorough() {
        native::build_simulator(context)?;
    }
    page::build_clients(project)?;
    npm::set_up(project)?;
    page::bundled(project, &bundled(project))?;
    page::single_file(project, &single_file(project))
}

/// The page's tests use its scripts as they are published, which also load faster than a hundred modules.
fn bundled(project: &Project) -> PathBuf {
    project.target.join("bundled-page")
}

fn single_file(project: &Project) -> PathBuf {
    project.target.join("shardscope.html")
}

/// Builds what `wasm-pack test` would, so that the time of its suite is that of the tests.
pub(super) fn build_wasm_tests(context: &Context<'_>) -> Result<()> {
    rust::set_up_wasm()?;
    let command = cmd!("cargo", "build", "--tests", "--package=shardscope-tests", "--target", WASM);
    process::run(&command.dir(&context.project.root), "cargo build")
}

pub(super) fn wasm_in_chrome(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    wasm_pack(project, "--chrome", &browsers::chrome(project)?.driver)
}

pub(super) fn wasm_in_firefox(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    wasm_pack(project, "--firefox", &browsers::firefox(project)?.driver)
}

/// Runs `wasm-pack test`, with its tools on `PATH`.
fn wasm_pack(project: &Project, browser: &str, driver: &Path) -> Result<Tally> {
    let [runner, wasm_pack] = cargo_tools::for_wasm_tests(project)?;
    let folders = [&runner, &wasm_pack, driver].map(|program| program.parent().map(Path::to_owned));
    let folders: Vec<_> = folders.into_iter().flatten().collect();
    let command = cmd!("wasm-pack", "test", "--headless", browser, "tests");
    let command = command.env("PATH", process::path_with(&folders)?).dir(&project.root);
    Tally::of(&command, Runner::Libtest)
}

pub(super) fn four_phases(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let server = serve::files(&project.www())?;
    four_phases_at(project, server.url())
}

/// Runs the four phases on the page with this address.
pub(super) fn four_phases_at(project: &Project, url: String) -> Result<Tally> {
    playwright(project, &browsers::chromium(project)?, &FOUR_PHASES, &[("SHARDSCOPE_URL", url)])
}

pub(super) fn page(&Context { project, selection }: &Context<'_>) -> Result<Tally> {
    let server = serve::files(&bundled(project))?;
    let path = |path: &Path| path.display().to_string();
    let program = |name| path(&project.program(PROFILE, name));
    let runs = if selection.is_thorough() { NATIVE_RUNS.1 } else { NATIVE_RUNS.0 };
    let mut variables = vec![
        // Some tests start cargo, which must find the simulator's tests built.
        (WRAPPER_VARIABLE, path(&env::current_exe()?)),
        ("SHARDSCOPE_LIVE", program(cluster::LIVE)),
        ("SHARDSCOPE_NATIVE_RUNS", program("native-runs")),
        ("SHARDSCOPE_PROGRAM", program("shardscope")),
        ("SHARDSCOPE_RUN_COUNT", runs.to_string()),
        ("SHARDSCOPE_SERVER", program(cluster::SERVER)),
        ("SHARDSCOPE_SINGLE", path(&single_file(project))),
        ("SHARDSCOPE_URL", server.url()),
    ];
    if !selection.is_thorough() {
        let browser = browsers::fastest_chromium(project)?;
        variables.push(("SHARDSCOPE_QUICK", "1".into()));
        return playwright(project, &browser, &["--grep-invert=@firefox|@nightly"], &variables);
    }
    let firefox = browsers::firefox(project)?;
    variables.push(("SHARDSCOPE_FIREFOX", path(&firefox.browser)));
    variables.push(("SHARDSCOPE_GECKODRIVER", path(&firefox.driver)));
    playwright(project, &browsers::chromium(project)?, &[], &variables)
}

/// Publishing fails if the page is over its budget, or if a lesson gives no handout.
pub(super) fn size(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    dist::run(project, &project.target.join("published-page"))?;
    Ok(Tally { passed: 1, failed: 0, completed: true })
}

fn playwright(
    project: &Project,
    browser: &Path,
    arguments: &[&str],
    variables: &[(&str, String)],
) -> Result<Tally> {
    npm::set_up(project)?;
    let fixed = ["test", "--reporter=list", "--config", "tests/page/playwright.config.js"];
    let command = cmd(project.npm_program("playwright"), [&fixed, arguments].concat())
        .dir(&project.root)
        .env("SHARDSCOPE_CHROMIUM", browser);
    let with = |command: duct::Expression, (name, value): &(&str, String)| command.env(name, value);
    Tally::of(&variables.iter().fold(command, with), Runner::Playwright)
}
