//! Counts passed and failed tests from the output of the test runners.

use std::fmt;
use std::ops::Add;
use std::process::ExitCode;

use anyhow::Result;
use duct::Expression;
use xtask::process;

/// A program that runs tests. Each has its own summary lines, and a failed test can print those of another one.
#[derive(Clone, Copy)]
pub(crate) enum Runner {
    /// `cargo test` and `wasm-pack test`.
    Libtest,
    Nextest,
    Playwright,
}

/// The counts of a suite.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Tally {
    /// Tests that passed.
    pub(crate) passed: u64,
    /// Tests that failed.
    pub(crate) failed: u64,
    /// Whether the suite finished and reported success.
    pub(crate) completed: bool,
}

impl Tally {
    /// Runs tests, shows their output, and counts them.
    pub(crate) fn of(command: &Expression, runner: Runner) -> Result<Self> {
        let mut tally = Self::default();
        tally.completed = process::run_and_watch(command, "the test runner", |line| {
            tally.add_line(runner, line);
        })?;
        Ok(tally)
    }

    /// Runs a program, which counts as one test.
    pub(crate) fn of_program(command: &Expression, name: &str) -> Result<Self> {
        let passed = process::exit_code(command, name)? == ExitCode::SUCCESS;
        Ok(Self { passed: passed.into(), failed: (!passed).into(), completed: passed })
    }

    /// Adds the counts of a summary line of `runner`. Ignores all other lines.
    fn add_line(&mut self, runner: Runner, line: &str) {
        let line = without_colours(line);
        let counts = match runner {
            Runner::Libtest => libtest_counts(&line),
            Runner::Nextest => nextest_counts(&line),
            Runner::Playwright => return self.add_playwright_line(&line),
        };
        let (passed, failed) = counts.unwrap_or_default();
        self.passed += passed;
        self.failed += failed;
    }

    /// Adds `  12 passed (3.4s)` or `  1 failed` of Playwright, which has a line for each kind.
    fn add_playwright_line(&mut self, line: &str) {
        let mut words = line.strip_prefix("  ").unwrap_or_default().splitn(2, ' ');
        let Some(count) = words.next().and_then(|count| count.parse::<u64>().ok()) else {
            return;
        };
        match words.next().unwrap_or_default().trim_end() {
            kind if kind == "passed" || kind.starts_with("passed (") => self.passed += count,
            // A flaky test counts as failed: every run is seeded, so a repetition must not change the result.
            "failed" | "flaky" | "interrupted" | "did not run" => self.failed += count,
            _ => {}
        }
    }

    /// Counts a suite that did not finish, or ran no test, as one failure if it reported none.
    pub(crate) fn settled(self) -> Self {
        let is_good = self.completed && self.passed > 0;
        let failed = if is_good { self.failed } else { self.failed.max(1) };
        Self { failed, ..self }
    }

    /// Says why a suite without any test counts as failed.
    pub(crate) fn remark(self) -> &'static str {
        match (self.completed, self.passed + self.failed) {
            (true, 0) => " (no test ran)",
            (false, 0) => " (it did not run; see above)",
            _ => "",
        }
    }
}

impl Add for Tally {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            passed: self.passed + other.passed,
            failed: self.failed + other.failed,
            completed: self.completed && other.completed,
        }
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, text: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(text, "{} passed, {} failed", self.passed, self.failed)
    }
}

/// Passed and failed of the summary line of libtest and wasm-bindgen-test.
fn libtest_counts(line: &str) -> Option<(u64, u64)> {
    let counts = line.strip_prefix("test result: ")?.split_once(". ")?.1;
    let count = |name: &str| {
        let words = counts.split("; ").find_map(|field| field.strip_suffix(name))?;
        words.trim().parse().ok()
    };
    Some((count(" passed")?, count(" failed")?))
}

/// Passed and failed of `Summary [ 12.3s] 9 tests run: 7 passed (1 slow), 2 failed, 0 skipped`, by nextest.
fn nextest_counts(line: &str) -> Option<(u64, u64)> {
    let (_, counts) = line.trim().strip_prefix("Summary [")?.split_once(" run: ")?;
    let count = |name: &str| {
        let counts = counts.split(", ").filter(|count| count.contains(name));
        counts.filter_map(|count| count.split(' ').next()?.parse::<u64>().ok()).sum()
    };
    Some((count(" passed"), count(" failed") + count(" timed out")))
}

/// The line without terminal escapes of the form `ESC [ … m`.
fn without_colours(line: &str) -> String {
    let mut parts = line.split("\u{1b}[");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + part.split_once('m').map_or("", |(_, rest)| rest))
}

#[cfg(test)]
mod tests {
    use super::{Runner, Tally};

    fn tally_of(runner: Runner, lines: &[&str]) -> Tally {
        let mut tally = Tally { completed: true, ..Tally::default() };
        lines.iter().for_each(|line| tally.add_line(runner, line));
        tally
    }

    #[test]
    fn adds_the_summary_lines_of_libtest() {
        let tally = tally_of(
            Runner::Libtest,
            &[
                "running 3 tests",
                "test result: ok. 3 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out; \
             finished in 0.02s",
                "test result: FAILED. 1 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out",
                "test result: ok. 4 passed; 0 failed; 0 ignored; 0 filtered out; finished in 1.5s\r\n",
            ],
        );
        assert_eq!((tally.passed, tally.failed), (8, 2));
        assert_eq!(tally.to_string(), "8 passed, 2 failed");
    }

    #[test]
    fn reads_coloured_lines() {
        let line = "test result: \u{1b}[32mok\u{1b}(B\u{1b}[m. 2 passed; 0 failed; 0 ignored";
        assert_eq!(tally_of(Runner::Libtest, &[line]).passed, 2);
    }

    #[test]
    fn ignores_other_lines_that_contain_counts() {
        let tally = tally_of(
            Runner::Libtest,
            &["8 passed, 0 failed", "the test result: ok. 1 passed; 0 failed"],
        );
        assert_eq!(tally, Tally { completed: true, ..Tally::default() });
    }

    #[test]
    fn reads_the_summary_of_nextest() {
        let tally = tally_of(
            Runner::Nextest,
            &[
                // Nextest repeats the output of a failed test.
                "    test result: FAILED. 0 passed; 1 failed; 0 ignored; 0 measured; 16 filtered out",
                "     Summary [  65.2s] 9 tests run: 6 passed (1 slow), 2 failed, 1 timed out, 0 skipped",
                "        PASS [   0.1s] shardscope-core a::test",
            ],
        );
        assert_eq!((tally.passed, tally.failed), (6, 3));
    }

    #[test]
    fn reads_the_summary_of_playwright() {
        let mut tally = Tally::default();
        for line in [
            "Running 11 tests using 2 workers",
            "  1 failed\n",
            "    [together] \u{203a} time.spec.js:12:1 \u{203a} 5 passed tests are shown",
            "  2 flaky\n",
            "  3 skipped\n",
            "  5 passed (1.2m)\n",
        ] {
            tally.add_line(Runner::Playwright, line);
        }
        assert_eq!((tally.passed, tally.failed), (5, 3));
    }

    #[test]
    fn a_suite_that_runs_no_test_or_does_not_finish_has_failed() {
        let nothing = Tally { completed: true, ..Tally::default() };
        assert_eq!(nothing.settled().to_string(), "0 passed, 1 failed");
        assert_eq!(Tally::default().settled().to_string(), "0 passed, 1 failed");
        let interrupted = Tally { passed: 7, failed: 0, completed: false };
        assert_eq!(interrupted.settled().to_string(), "7 passed, 1 failed");
        let failed = Tally { passed: 7, failed: 2, completed: false };
        assert_eq!(failed.settled().to_string(), "7 passed, 2 failed");
        let good = Tally { passed: 7, failed: 0, completed: true };
        assert_eq!(good.settled().to_string(), "7 passed, 0 failed");
    }
}
