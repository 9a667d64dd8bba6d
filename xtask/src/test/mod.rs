//! `cargo xtask test`: runs the test suites, and ends with the result and the time of each.
//!
//! A suite that cannot run, or that runs no test, counts as failed. No test is ever retried.

mod browser;
mod declarations;
mod dependencies;
mod history;
mod installation;
mod longest;
mod native;
mod old_programs;
mod packaged;
pub(crate) mod packages;
mod suites;
mod tally;
pub(crate) mod unit_tests;
mod versions;

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use anyhow::{Result, bail, ensure};
use xtask::project::Project;
use xtask::step::Summary;

pub(crate) use native::{DATABASES_MANIFEST, EXAMPLE_MANIFEST, renew};
use suites::{Build, Level, NAMED, Part, SUITES, Suite};
use tally::Tally;

/// Which tests to run.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Selection {
    /// The quick native tests of what the page is made of, and its four phases in a browser.
    Usual,
    /// What CI runs after the usual tests.
    Ci,
    /// Every test.
    All,
    /// Every test of a part.
    Part(Part),
    /// The tests of the workspace's native build with this text in their name, long ones too.
    Named(String),
    /// The suites with one of these texts in their name.
    Suites(Vec<String>),
}

/// How to look for tests that fail only sometimes.
#[derive(Clone, Copy)]
pub(crate) struct Stress {
    /// How often each suite runs.
    pub(crate) repeat: u32,
    /// Whether to keep all cores busy meanwhile.
    pub(crate) is_busy: bool,
}

/// What every build and every suite gets.
struct Context<'a> {
    project: &'a Project,
    selection: &'a Selection,
}

impl Selection {
    /// All tests of the part with this name.
    pub(crate) fn part(name: &str) -> Self {
        Self::Part(match name {
            "native" => Part::Native,
            "wasm" => Part::Wasm,
            _ => Part::Page,
        })
    }

    fn suites(&self) -> Vec<&'static Suite> {
        let those =
            |has: &dyn Fn(&Suite) -> bool| SUITES.iter().filter(|suite| has(suite)).collect();
        match self {
            Self::Usual => those(&|suite| suite.level == Level::Usual),
            Self::Ci => those(&|suite| suite.level == Level::Ci),
            Self::All => those(&|_| true),
            Self::Part(part) => those(&|suite| suite.part == *part),
            Self::Named(_) => vec![&NAMED],
            Self::Suites(names) => {
                those(&|suite| names.iter().any(|name| suite.name.contains(name)))
            }
        }
    }

    /// Whether the page's tests use the published engine and the whole browser, and Firefox too.
    fn is_thorough(&self) -> bool {
        matches!(self, Self::All | Self::Part(_))
    }
}

/// Runs the selected suites, and prints the total as the last line.
pub(crate) fn run(project: &Project, selection: &Selection, stress: Stress) -> Result<ExitCode> {
    if let Selection::Suites(names) = selection
        && let Some(name) = names.iter().find(|name| SUITES.iter().all(|s| !s.name.contains(*name)))
    {
        bail!("no suite has {name:?} in its name; the suites are {:?}", SUITES.map(|s| s.name));
    }
    let context = Context { project, selection };
    let (mut summary, mut total) = (Summary::default(), Tally::default());
    let mut built: Vec<(&Build, bool)> = Vec::new();
    for suite in selection.suites() {
        let can_run = suite.needs.iter().all(|build| {
            if let Some((_, is_built)) = built.iter().find(|(done, _)| done.name == build.name) {
                return *is_built;
            }
            let is_built = summary.run(build.name, || (build.run)(&context)).is_some();
            built.push((build, is_built));
            is_built
        });
        for _ in 0..if can_run { stress.repeat } else { 1 } {
            let tally = summary.run(suite.name, || {
                ensure!(can_run, "its build has failed");
                under_load(stress.is_busy, || (suite.run)(&context))
            });
            let tally = tally.unwrap_or_default();
            summary.set_result(format!("{}{}", tally.settled(), tally.remark()));
            total = total + tally.settled();
        }
    }
    println!("\n{summary}");
    if *selection == Selection::Usual {
        println!("\n{}", left_out());
    }
    println!("{total}");
    Ok(if total.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Names the suites that the usual tests leave out, and the commands that run them.
fn left_out() -> String {
    let in_ci: String =
        Selection::Ci.suites().iter().map(|suite| format!("  {}\n", suite.name)).collect();
    let nightly = SUITES.iter().filter(|suite| suite.level == Level::Nightly).count();
    format!(
        "Left out, and run by `cargo xtask test --ci`:\n{in_ci}\
         `cargo xtask test --all` runs everything, with {nightly} more suites, and takes hours.\n"
    )
}

/// Runs `work`; if `is_busy`, beside a spinning thread for each core.
fn under_load(is_busy: bool, work: impl FnOnce() -> Result<Tally>) -> Result<Tally> {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let is_done = AtomicBool::new(false);
    thread::scope(|scope| {
        for _ in 0..if is_busy { cores } else { 0 } {
            scope.spawn(|| {
                while !is_done.load(Ordering::Relaxed) {
                    std::hint::spin_loop();
                }
            });
        }
        let tally = work();
        is_done.store(true, Ordering::Relaxed);
        tally
    })
}
