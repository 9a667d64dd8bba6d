//! Waits with a timeout, and temporary folders that are kept after a failure.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use shardscope_io::eprintln;
use tempfile::TempDir;

/// Far longer than any step takes, also on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Calls `look` until it succeeds. Its error describes the current state, and the last error is printed on a timeout.
#[track_caller]
pub(crate) fn wait_for<T>(description: &str, look: impl Fn() -> Result<T, String>) -> T {
    let started = Instant::now();
    loop {
        match look() {
            Ok(found) => return found,
            Err(state) if started.elapsed() >= TIMEOUT => {
                panic!("not true after {TIMEOUT:?}: {description}\nThe last state:\n{state}")
            }
            Err(_) => thread::sleep(POLL_INTERVAL),
        }
    }
}

/// A temporary folder, which is kept if its test fails.
pub(crate) struct Folder(TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().expect("a temporary folder"))
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if thread::panicking() {
            self.0.disable_cleanup(true);
            eprintln!("The data and logs of this test are kept in {}", self.path().display());
        }
    }
}
