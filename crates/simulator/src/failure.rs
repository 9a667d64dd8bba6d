//! A failed run: its report, and the files that are saved for it.

use std::cell::Cell;
use std::fmt;
use std::io::Write as _;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::thread;

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::cargo::cargo_test;
use crate::fault::{TimedFault, faults_end, repeat_call};
use crate::page::film_page;
use crate::problem::Problem;
use crate::system::SIMULATES_TOKIO;

/// The warning in reports on systems where threads are not simulated.
const REAL_THREADS: &str = "Threads are not simulated on this system. That matters only if your stores use threads, as `tokio::spawn` \
    and `tokio::fs` do. Such stores can fail here although they are correct, for example if a thread sleeps, panics or belongs to a \
    global pool. Test them on 64-bit Linux with glibc to be sure.";

/// A failed run: what went wrong, and how to repeat it.
///
/// `Debug` prints the same report as `Display`, so that `unwrap` shows it. The report numbers nodes as
/// [`Fault`](crate::Fault) does.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The seed of the run.
    pub seed: u64,
    /// The virtual time at which the problem was found.
    pub time: Time,
    /// What went wrong, as a sentence without the final full stop.
    pub problem: String,
    /// The faults that lead to the problem.
    pub faults: Vec<TimedFault>,
    /// The saved seed and faults, for [`Simulation::replay`](crate::Simulation::replay).
    #[serde(skip)]
    pub file: Option<PathBuf>,
    /// A standalone HTML page with the recorded run, usually of 1 to 2 MB. It can play the run, step through it and
    /// show causes, but not change it. It contains the run's requests and log entries.
    #[serde(skip)]
    pub page: Option<PathBuf>,
}

impl Failure {
    /// The failure of a run with this plan. It keeps only the faults that came before the problem.
    pub(crate) fn new(seed: u64, Problem { time, text, .. }: Problem, plan: &[TimedFault]) -> Self {
        let is_before =
            |fault: &&TimedFault| u128::from(fault.at_ms) <= time.since(Time::ZERO).as_millis();
        let faults = plan.iter().filter(is_before).copied().collect();
        Self { seed, time, problem: text, faults, file: None, page: None }
    }

    /// Writes the file that repeats the run.
    pub(crate) fn save(&mut self, test: &TestName) {
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        self.file = test.write_file(&format!("seed-{}.json", self.seed), &text);
    }

    /// Reads a file that [`save`](Self::save) has written.
    ///
    /// # Panics
    /// If the file cannot be read or parsed.
    pub(crate) fn read(file: &Path) -> Self {
        let text = std::fs::read_to_string(file);
        let text = text.unwrap_or_else(|e| panic!("cannot read {}: {e}", file.display()));
        let failure = serde_json::from_str(&text);
        failure.unwrap_or_else(|e| panic!("{} is no file of a failed test: {e}", file.display()))
    }

    /// Writes the standalone page that plays `film`.
    pub(crate) fn save_page(&mut self, test: &TestName, name: &str, film: String) {
        let film = Some(film).filter(|film| !film.is_empty());
        let page = film.map(|film| film_page(&format!("Seed {}", self.seed), &[film], self.time));
        self.page =
            page.and_then(|page| test.write_file(&format!("{name}-{}.html", self.seed), &page));
    }
}

thread_local! {
    /// The number of checks that the test on this thread has started.
    static CHECKS: Cell<u32> = const { Cell::new(0) };
}

/// Counts a check of the test on this thread. Returns its number, from 1.
pub(crate) fn begin_check() -> u32 {
    CHECKS.set(CHECKS.get() + 1);
    CHECKS.get()
}

/// The name of a test.
pub(crate) struct TestName(String);

impl TestName {
    /// The test that runs on this thread. Rust names the thread after it. With a single thread, tests run in `main`,
    /// and the line of the call tells them apart.
    pub(crate) fn current(call: &Location<'_>) -> Self {
        let thread = thread::current();
        let name = thread.name().filter(|name| *name != "main");
        Self(name.map_or_else(|| format!("line-{}", call.line()), str::to_owned))
    }

    /// Prints to the terminal at once. The test harness would capture the output of `eprintln!` until the test ends.
    pub(crate) fn say(&self, text: impl fmt::Display) {
        drop(std::io::stderr().write_all(format!("{}: {text}\n", self.0).as_bytes()));
    }

    /// Writes a file into the system's temporary folder, which has a folder for each test.
    fn write_file(&self, name: &str, text: &str) -> Option<PathBuf> {
        let program = std::env::current_exe().unwrap_or_default();
        let folder = std::env::temp_dir().join("openraft-simulator");
        let folder =
            folder.join(program.file_stem().unwrap_or_default()).join(self.0.replace("::", "-"));
        let file = folder.join(name);
        let written = std::fs::create_dir_all(&folder).and_then(|()| std::fs::write(&file, text));
        written.is_ok().then_some(file)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write_report(f, "Faults that reproduce it", true)
    }
}

impl Failure {
    /// The first line of the report.
    pub(crate) fn headline(&self) -> String {
        let problem = self.problem.trim_end_matches('.');
        let ends_with_quote = problem.lines().last().is_some_and(|line| line.starts_with(' '));
        let stop = if ends_with_quote { "" } else { "." };
        format!("seed {}, after {}: {problem}{stop}", self.seed, self.time)
    }

    /// `heading` introduces the list of faults. `can_show` is whether `SHOW` works for this run.
    pub(crate) fn write_report(
        &self,
        f: &mut dyn fmt::Write,
        heading: &str,
        can_show: bool,
    ) -> fmt::Result {
        writeln!(f, "{}", self.headline())?;
        if !self.faults.is_empty() {
            writeln!(f, "\n{heading}:")?;
            self.faults.iter().try_for_each(|fault| writeln!(f, "  {fault}"))?;
            let end = faults_end(&self.faults);
            if self.time.since(Time::ZERO) >= end {
                writeln!(f, "  at {:>5} ms  end all faults", end.as_millis())?;
            }
        }
        if !SIMULATES_TOKIO {
            writeln!(f, "\n{REAL_THREADS}")?;
        }
        writeln!(f)?;
        if let Some(file) = &self.file {
            let thread = thread::current();
            let test = thread.name().filter(|name| *name != "main");
            let filter = test.map(|test| format!(" {test} -- --exact")).unwrap_or_default();
            let (seed, command) = (self.seed, cargo_test() + &filter);
            if can_show {
                let check = match CHECKS.get() {
                    ..=1 => String::new(),
                    later => format!(" SHOW_CHECK={later}"),
                };
                writeln!(f, "To see it, and to change what happens: SHOW={seed}{check} {command}")?;
            }
            writeln!(f, "To run it alone: SEED={seed} {command}")?;
            writeln!(f, "To repeat just these faults: replay({:?}).unwrap()", file.display())?;
            writeln!(f, "To keep them as a test: {}", repeat_call(self.seed, &self.faults))?;
        }
        if let Some(page) = &self.page {
            writeln!(f, "To send it to others, as a standalone page: file://{}", page.display())?;
        }
        Ok(())
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Failure {}
