//! The builds and the suites that need no browser.

use std::env;

use anyhow::Result;
use duct::{Expression, cmd};
use xtask::process;
use xtask::project::Project;

use super::old_programs::RELEASE;
use super::tally::{Runner, Tally};
use super::unit_tests::without_optimization;
use super::{Context, Selection, declarations, history, longest, packages};
use crate::cluster::SERVER;
use crate::page::TOOLS_PROFILE;
use crate::setup::apt;

/// The profile of all tests, which `cargo test`, `wasm-pack test` and `cargo xtask serve` use too.
pub(super) const PROFILE: &str = "dev";

/// The simulator is built alone, as its users build it: without OpenRaft's feature `single-threaded`.
/// Its runs spend much of their time in tokio. `tests/page/application.spec.js` has the same arguments.
const SIMULATOR: [&str; 2] =
    ["--package=openraft-simulator", "--config=profile.dev.package.tokio.opt-level=2"];

/// The simulator's tests without its example with tonic, which takes as long to build as all of these.
const SIMULATOR_TESTS: [&str; 4] = [SIMULATOR[0], SIMULATOR[1], "--lib", "--test=suite"];

/// The names of the simulator's tests of right and wrong stores contain one of these. They are a suite of their own.
const STORE_TESTS: [&str; 2] = ["stores::", "stores_with_files::"];

/// The manifest of an example application, which is a separate workspace.
pub(crate) const EXAMPLE_MANIFEST: &str = "examples/bank/Cargo.toml";

/// Cargo's arguments to build that application.
const EXAMPLE: [&str; 5] = [
    "--manifest-path",
    EXAMPLE_MANIFEST,
    "--target-dir=target/example",
    "--config=profile.dev.debug=false",
    "--config=build.incremental=false",
];

/// The manifest of the simulator's tests with real databases, which are a separate workspace too.
pub(crate) const DATABASES_MANIFEST: &str = "tests/databases/Cargo.toml";

/// They share most of their build with the example.
const DATABASES: [&str; 5] = [EXAMPLE[0], DATABASES_MANIFEST, EXAMPLE[2], EXAMPLE[3], EXAMPLE[4]];

/// The commits of the servers whose folders a test opens: the first one, and the last release.
const OLD_COMMITS: [&str; 2] = ["9a94c08", RELEASE];
/// The names of the tests that need that server contain this.
const UPGRADE_TESTS: &str = "upgrade::";
/// The names of the tests that write a file if `UPDATE_GOLDEN` is set contain this.
const GOLDEN_TESTS: &str = "_up_to_date";
/// The names of the tests that compare a run with one of those files contain one of these.
const PINNED_TESTS: [&str; 3] =
    [GOLDEN_TESTS, "copied_test::", "the_reference_run_has_its_digests"];
/// Gives every seed another course: see `lib/runtime/src/runtime/extra_draws.rs`.
const EXTRA_DRAWS: &str = "SHARDSCOPE_EXTRA_DRAWS";

pub(super) fn build_page_crates(context: &Context<'_>) -> Result<()> {
    build_tests(context.project, &packages::page())
}

pub(super) fn build(context: &Context<'_>) -> Result<()> {
    build_tests(context.project, &packages::workspace())
}

pub(super) fn build_simulator(context: &Context<'_>) -> Result<()> {
    let build = cargo(context.project, &["test", "--no-run"], &SIMULATOR_TESTS, &[])?;
    process::run(&build, "cargo test")
}

pub(super) fn build_example(context: &Context<'_>) -> Result<()> {
    // Its tests turn on features that its program lacks.
    process::run(&cargo(context.project, &["check"], &EXAMPLE, &[])?, "cargo check")?;
    build_tests(context.project, &EXAMPLE)
}

pub(super) fn build_databases(&Context { project, .. }: &Context<'_>) -> Result<()> {
    // Elsewhere, the linker says which library is missing.
    if process::on_path("apt-get").is_some() {
        apt::install(&["librocksdb-dev", "libsqlite3-dev"])?;
    }
    build_tests(project, &DATABASES)
}

/// This also builds the programs of all packages that have integration tests.
fn build_tests(project: &Project, packages: &[&str]) -> Result<()> {
    process::run(&cargo(project, &["build", "--tests"], packages, &[])?, "cargo build")
}

pub(super) fn build_old_servers(&Context { project, .. }: &Context<'_>) -> Result<()> {
    OLD_COMMITS.iter().try_for_each(|commit| build_old_server(project, commit))
}

fn build_old_server(project: &Project, commit: &str) -> Result<()> {
    let sources = history::sources(project, commit)?;
    let command = cmd!("cargo", "build", "--locked", "--package", SERVER, "--target-dir=target");
    process::run(&command.env("CARGO_PROFILE_DEV_OPT_LEVEL", "0").dir(sources), "cargo build")
}

pub(super) fn page_crates(context: &Context<'_>) -> Result<Tally> {
    cargo_test(context.project, &packages::page(), &[])
}

pub(super) fn other_crates(context: &Context<'_>) -> Result<Tally> {
    cargo_test(context.project, &packages::others(), &[])
}

/// The tests that `--only` names, long ones too.
pub(super) fn named(&Context { project, selection }: &Context<'_>) -> Result<Tally> {
    let Selection::Named(name) = selection else {
        unreachable!("only `--only` selects this suite")
    };
    cargo_test(
        project,
        &packages::workspace(),
        &["--include-ignored", "--skip", UPGRADE_TESTS, name],
    )
}

/// The tests that are marked `#[ignore]`, without those of other suites.
pub(super) fn long(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let nightly = longest::names(project)?;
    cargo_test(project, &packages::workspace(), &skipping("--ignored", &nightly, &[]))
}

/// The native tests of CI once more, after one more random draw in each decision, or as many as the variable says. A test
/// that fails only here has found a bug, or depends on the luck of one seed.
pub(super) fn shifted_seeds(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let draws = env::var_os(EXTRA_DRAWS).unwrap_or_else(|| "1".into());
    let run = |packages: &[&str], filter: &[&str]| {
        let (runner, command) = test_command(project, packages, filter)?;
        Tally::of(&command.env(EXTRA_DRAWS, &draws), runner).map(Tally::settled)
    };
    let nightly = longest::names(project)?;
    let filter = skipping("--include-ignored", &nightly, &PINNED_TESTS);
    Ok(run(&packages::workspace(), &filter)? + run(&SIMULATOR, &[])?)
}

/// A filter that starts with `flag`, and skips the tests with these names.
fn skipping<'a>(flag: &'a str, nightly: &'a [String], more: &[&'a str]) -> Vec<&'a str> {
    let skipped = nightly.iter().map(String::as_str).chain(more.iter().copied());
    [flag].into_iter().chain(skipped.flat_map(|name| ["--skip", name])).collect()
}

pub(super) fn longest(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let names = longest::names(project)?;
    let mut filter = vec!["--ignored", "--skip", UPGRADE_TESTS];
    filter.extend(names.iter().map(String::as_str));
    cargo_test(project, &packages::workspace(), &filter)
}

pub(super) fn simulator(context: &Context<'_>) -> Result<Tally> {
    cargo_test(
        context.project,
        &SIMULATOR_TESTS,
        STORE_TESTS.map(|name| ["--skip", name]).as_flattened(),
    )
}

pub(super) fn stores(context: &Context<'_>) -> Result<Tally> {
    cargo_test(context.project, &SIMULATOR_TESTS, &STORE_TESTS)
}

/// The simulator's example with tonic, and its planted bugs.
pub(super) fn whole_nodes(context: &Context<'_>) -> Result<Tally> {
    cargo_test(
        context.project,
        &[SIMULATOR[0], SIMULATOR[1], "--test=grpc"],
        &["--include-ignored"],
    )
}

/// Nextest does not run these.
pub(super) fn doctests(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let run = |packages: &[&str]| {
        let command = cargo(project, &["test", "--doc", "--no-fail-fast"], packages, &[])?;
        Tally::of(&command, Runner::Libtest).map(Tally::settled)
    };
    Ok(run(&packages::workspace())? + run(&SIMULATOR)?)
}

/// As it runs where tokio cannot be simulated.
pub(super) fn portable_simulator(context: &Context<'_>) -> Result<Tally> {
    cargo_test(
        context.project,
        &[SIMULATOR[0], "--all-features", "--lib", "--test=suite"],
        &["raft_runtime::", "system::platform::"],
    )
}

pub(super) fn example(context: &Context<'_>) -> Result<Tally> {
    cargo_test(context.project, &EXAMPLE, &[])
}

pub(super) fn databases(context: &Context<'_>) -> Result<Tally> {
    cargo_test(context.project, &DATABASES, &[])
}

pub(super) fn upgrades(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let (runner, command) =
        test_command(project, &packages::workspace(), &["--ignored", UPGRADE_TESTS])?;
    OLD_COMMITS.iter().try_fold(Tally { completed: true, ..Tally::default() }, |tally, commit| {
        let old = history::sources(project, commit)?.join("target/debug").join(SERVER);
        Ok(tally + Tally::of(&command.env("SHARDSCOPE_OLD_SERVER", old), runner)?.settled())
    })
}

/// Kills, pauses and isolates real processes for a minute, while clients check their replies.
pub(super) fn torture(&Context { project, .. }: &Context<'_>) -> Result<Tally> {
    let server = format!("--server={}", project.program(PROFILE, SERVER).display());
    run_program(project, "torture", &[&server, "--seconds=60"])
}

pub(super) fn long_swarm(context: &Context<'_>) -> Result<Tally> {
    run_program(context.project, "swarm", &["--seeds=1..501"])
}

pub(super) fn verify(context: &Context<'_>) -> Result<Tally> {
    run_program(context.project, "verify", &["--dry-run", "--minimise=0"])
}

pub(super) fn rustdoc(context: &Context<'_>) -> Result<Tally> {
    let arguments = ["doc", "--profile", TOOLS_PROFILE, "--workspace", "--no-deps"];
    let command = cmd("cargo", arguments).env("RUSTDOCFLAGS", "-D warnings");
    Tally::of_program(&command.dir(&context.project.root), "cargo doc")
}

/// `cargo xtask renew`: writes all files that are generated from the code or from its runs.
pub(crate) fn renew(project: &Project) -> Result<()> {
    let (_, command) = test_command(project, &packages::workspace(), &[GOLDEN_TESTS])?;
    process::run(&command.env("UPDATE_GOLDEN", "1"), "the test runner")?;
    declarations::renew(project)?;
    println!("The generated files are up to date. Read their changes before you commit them.");
    Ok(())
}

/// Runs a program of the workspace's build, which counts as one test.
fn run_program(project: &Project, name: &str, arguments: &[&str]) -> Result<Tally> {
    Tally::of_program(&cmd(project.program(PROFILE, name), arguments).dir(&project.root), name)
}

fn cargo_test(project: &Project, packages: &[&str], filter: &[&str]) -> Result<Tally> {
    let (runner, command) = test_command(project, packages, filter)?;
    Tally::of(&command, runner)
}

/// Uses `cargo nextest` if it is installed, because it runs the packages in parallel. Both runners understand `filter`.
fn test_command(
    project: &Project,
    packages: &[&str],
    filter: &[&str],
) -> Result<(Runner, Expression)> {
    let (runner, start): (_, &[&str]) = match process::on_path("cargo-nextest") {
        Some(_) => (Runner::Nextest, &["nextest", "run"]),
        None => (Runner::Libtest, &["test"]),
    };
    let rest = [&["--no-fail-fast", "--"], filter].concat();
    Ok((runner, cargo(project, start, packages, &rest)?))
}

fn cargo(
    project: &Project,
    start: &[&str],
    packages: &[&str],
    rest: &[&str],
) -> Result<Expression> {
    let command = cmd("cargo", [start, packages, rest].concat()).dir(&project.root);
    // These are built as any application would be.
    if packages == EXAMPLE || packages == DATABASES {
        Ok(command)
    } else {
        without_optimization(&command)
    }
}
