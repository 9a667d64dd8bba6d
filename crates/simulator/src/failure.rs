//! A failed run, and the file in which it is saved.

use std::fmt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::application::{Setup, TestOption};
use crate::fault::TimedFault;
use crate::plan::Plan;
use crate::system::{PowerLoss, SIMULATES_TOKIO};
use crate::world::{Setting, World};

/// What these settings suggest, if the search for a simpler run has kept them.
const SIZE_HINTS: [(Setting, &str); 2] = [
    (
        Setting::SegmentBytes,
        "With `segment_bytes`, one `read` can return only a part of a message.",
    ),
    (
        Setting::BufferBytes,
        "With `buffer_bytes`, one `write` or `read` can take only a part of a message.",
    ),
];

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

/// The contents of [`Failure::file`]. Files of earlier versions have only the failure.
#[derive(Serialize, Deserialize)]
pub(crate) struct SavedFailure {
    #[serde(flatten)]
    pub(crate) failure: Failure,
    #[serde(default)]
    pub(crate) world: World,
    #[serde(default)]
    pub(crate) power_loss: Option<PowerLoss>,
    #[serde(default)]
    pub(crate) options: Vec<TestOption>,
}

impl SavedFailure {
    /// Reads a file for a test with this setup.
    ///
    /// # Panics
    /// If the file cannot be read or parsed. Also if the test lacks an option, because the run could then pass although
    /// the bug is still there.
    #[track_caller]
    pub(crate) fn read(file: &Path, setup: &Setup) -> Self {
        let text = std::fs::read_to_string(file);
        let text = text.unwrap_or_else(|e| panic!("cannot read {}: {e}", file.display()));
        let saved: Self = serde_json::from_str(&text)
            .unwrap_or_else(|e| panic!("{} is no file of a failed test: {e}", file.display()));
        if let Some(missing) = saved.options.iter().find(|option| !setup.has(**option)) {
            let name = serde_json::to_value(missing).unwrap_or_default();
            let name = name.as_str().unwrap_or_default();
            panic!(
                "the test that saved {} had `.{name}`, so this one needs it too",
                file.display()
            );
        }
        saved
    }

    pub(crate) fn plan(&self) -> Plan {
        Plan { world: self.world.clone(), faults: self.failure.faults.clone() }
    }

    /// The report of a check. `heading` introduces the faults, and `advice` says what to do next.
    pub(crate) fn report(&self, heading: &str, advice: &[String]) -> String {
        let (end, has_faults) = (self.plan().end(), !self.failure.faults.is_empty());
        let mut details = Vec::new();
        if has_faults && self.failure.time.since(Time::ZERO) >= end {
            details.push(format!("  at {:>5} ms  end all faults", end.as_millis()));
        }
        if !self.world.is_default() {
            let start = if has_faults { "" } else { "\n" };
            details.push(format!("{start}In a world with {}", self.world));
        }
        for (setting, hint) in SIZE_HINTS {
            details.extend(self.world.get(setting).map(|_| hint.to_owned()));
        }
        self.failure.text(heading, &details, advice)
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

    /// `heading` introduces the faults, `details` follow them, and `advice` says what to do next.
    fn text(&self, heading: &str, details: &[String], advice: &[String]) -> String {
        let mut lines = vec![self.headline()];
        if !self.faults.is_empty() {
            lines.push(format!("\n{heading}:"));
            lines.extend(self.faults.iter().map(|fault| format!("  {fault}")));
        }
        lines.extend_from_slice(details);
        if !SIMULATES_TOKIO {
            lines.push(format!("\n{REAL_THREADS}"));
        }
        lines.push(String::new());
        lines.extend_from_slice(advice);
        if let Some(page) = &self.page {
            lines.push(format!(
                "To send it to others, as a standalone page: file://{}",
                page.display()
            ));
        }
        lines.join("\n") + "\n"
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text("Faults that reproduce it", &[], &[]))
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Failure {}
