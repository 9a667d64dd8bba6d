//! The test that is running: its name, its output, and the folder for its files.

use std::cell::Cell;
use std::fmt;
use std::panic::Location;
use std::path::PathBuf;
use std::thread;

use super::cargo::cargo_test;

thread_local! {
    /// The number of checks that the test on this thread has started.
    static CHECKS: Cell<u32> = const { Cell::new(0) };
}

/// Counts a check of the test on this thread. Returns its number, from 1.
pub(super) fn begin_check() -> u32 {
    CHECKS.set(CHECKS.get() + 1);
    CHECKS.get()
}

/// The name of a test.
pub(super) struct TestName {
    /// Rust names the thread after the test. With a single thread, tests run in `main`.
    thread: Option<String>,
    /// The line of the call, which tells tests without a name apart.
    line: u32,
}

impl TestName {
    /// The test that runs on this thread.
    pub(super) fn current(call: &Location<'_>) -> Self {
        let thread = thread::current().name().filter(|name| *name != "main").map(str::to_owned);
        Self { thread, line: call.line() }
    }

    fn label(&self) -> String {
        self.thread.clone().unwrap_or_else(|| format!("line-{}", self.line))
    }

    /// The command that runs only this test.
    pub(super) fn command(&self) -> String {
        let filter = self.thread.as_ref().map(|test| format!(" {test} -- --exact"));
        cargo_test() + &filter.unwrap_or_default()
    }

    /// Prints to the terminal at once.
    pub(super) fn say(&self, text: impl fmt::Display) {
        crate::system::say(&format!("{}: {text}", self.label()));
    }

    /// Writes a file into the system's temporary folder, which has a folder for each test.
    pub(super) fn write_file(&self, name: &str, text: &str) -> Option<PathBuf> {
        let program = std::env::current_exe().unwrap_or_default();
        let folder = std::env::temp_dir().join("openraft-simulator");
        let folder = folder
            .join(program.file_stem().unwrap_or_default())
            .join(self.label().replace("::", "-"));
        let file = folder.join(name);
        let written = std::fs::create_dir_all(&folder).and_then(|()| std::fs::write(&file, text));
        written.is_ok().then_some(file)
    }
}
