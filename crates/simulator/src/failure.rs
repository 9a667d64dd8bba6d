//! A run that found a problem.

use std::fmt;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::thread;

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::fault::{FAULTS_END, TimedFault, repeat_call};
use crate::page::film_page;

/// A run that found a problem: what is wrong, and how to repeat it.
///
/// Its `Debug` is the same report as its `Display`, because `unwrap` prints that.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// Everything random follows from it.
    pub seed: u64,
    /// When the problem was found.
    pub time: Time,
    /// What is wrong, in a sentence without a full stop.
    pub problem: String,
    /// The faults that lead to the problem.
    pub faults: Vec<TimedFault>,
    /// The file that repeats the run.
    #[serde(skip)]
    pub file: Option<PathBuf>,
    /// The page that shows the run.
    #[serde(skip)]
    pub page: Option<PathBuf>,
}

impl Failure {
    /// The failure of a run without random faults.
    pub(crate) fn new(seed: u64, (time, problem): (Time, String)) -> Self {
        Self { seed, time, problem, faults: Vec::new(), file: None, page: None }
    }

    /// The same, with the page that shows it.
    pub(crate) fn with_page(
        seed: u64,
        problem: (Time, String),
        test: &TestName,
        name: &str,
        film: String,
    ) -> Self {
        let mut failure = Self::new(seed, problem);
        failure.save_page(test, name, film);
        failure
    }

    /// Writes the file that repeats the run.
    pub(crate) fn save(&mut self, test: &TestName) {
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        self.file = test.write_file(&format!("seed-{}.json", self.seed), &text);
    }

    /// Reads a file that [`save`](Self::save) has written.
    ///
    /// # Panics
    /// If it is not one.
    pub(crate) fn read(file: &Path) -> Self {
        let text = std::fs::read_to_string(file);
        let text = text.unwrap_or_else(|e| panic!("cannot read {}: {e}", file.display()));
        let failure = serde_json::from_str(&text);
        failure.unwrap_or_else(|e| panic!("{} is no file of a failed test: {e}", file.display()))
    }

    /// Writes the page that shows the run. `film` is what it draws.
    pub(crate) fn save_page(&mut self, test: &TestName, name: &str, film: String) {
        let page = film_page(&format!("Seed {}", self.seed), &[film], self.time);
        self.page =
            page.and_then(|page| test.write_file(&format!("{name}-{}.html", self.seed), &page));
    }
}

/// The name of a test.
pub(crate) struct TestName(String);

impl TestName {
    /// The test that runs on this thread. Rust names the thread after it. With a single thread, tests run in `main`, and
    /// the line of the call tells them apart.
    pub(crate) fn current(call: &Location<'_>) -> Self {
        let thread = thread::current();
        let name = thread.name().filter(|name| *name != "main");
        Self(name.map_or_else(|| format!("line-{}", call.line()), |name| name.replace("::", "-")))
    }

    /// Writes a file into the system's temporary folder, which has a folder for each test.
    fn write_file(&self, name: &str, text: &str) -> Option<PathBuf> {
        let program = std::env::current_exe().unwrap_or_default();
        let folder = std::env::temp_dir().join("openraft-simulator");
        let folder = folder.join(program.file_stem().unwrap_or_default()).join(&self.0);
        let file = folder.join(name);
        let written = std::fs::create_dir_all(&folder).and_then(|()| std::fs::write(&file, text));
        written.is_ok().then_some(file)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "seed {}, after {}: {}.", self.seed, self.time, self.problem)?;
        if !self.faults.is_empty() {
            writeln!(f, "\nMinimal faults that reproduce it:")?;
            self.faults.iter().try_for_each(|fault| writeln!(f, "  {fault}"))?;
            if self.time.since(Time::ZERO) >= FAULTS_END {
                writeln!(f, "  at {:>5} ms  end all faults", FAULTS_END.as_millis())?;
            }
        }
        writeln!(f)?;
        if let Some(file) = &self.file {
            let thread = thread::current();
            let test = thread.name().filter(|name| *name != "main").unwrap_or_default();
            let command = |name: &str| format!("{name}={} cargo test {test}", self.seed);
            writeln!(f, "To see it, and to change what happens: {}", command("SHOW").trim_end())?;
            writeln!(f, "To run it alone: {}", command("SEED").trim_end())?;
            writeln!(f, "To repeat just these faults: replay({:?}).unwrap()", file.display())?;
            writeln!(f, "To keep them as a test: {}", repeat_call(self.seed, &self.faults))?;
        }
        if let Some(page) = &self.page {
            writeln!(f, "To send it to others, as a page of its own: file://{}", page.display())?;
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
