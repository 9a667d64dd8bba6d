//! Ends the test program if a run in it stands still in real time.

use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

/// A step of a run takes microseconds, and opening a database less than a second.
pub(crate) const STEP_MAX: Duration = Duration::from_secs(30);

/// Watches a run until it is dropped.
pub(super) struct Watchdog {
    steps: Arc<AtomicU64>,
    _stop: Sender<()>,
}

impl Watchdog {
    pub(super) fn start(seed: u64) -> Self {
        let steps = Arc::new(AtomicU64::new(0));
        let (stop, stopped) = channel();
        let watched = Arc::clone(&steps);
        thread::spawn(move || {
            let mut last = 0;
            while stopped.recv_timeout(STEP_MAX) == Err(RecvTimeoutError::Timeout) {
                let now = watched.load(Ordering::Relaxed);
                if now == last {
                    end_process(seed);
                }
                last = now;
            }
        });
        Self { steps, _stop: stop }
    }

    /// The run has made a step.
    pub(super) fn step(&self) {
        self.steps.fetch_add(1, Ordering::Relaxed);
    }
}

fn end_process(seed: u64) -> ! {
    let text = format!(
        "The run with seed {seed} has made no progress for {} s of real time. The test or a store blocks its thread: it may \
         wait for a socket, or for a lock that another task holds across an `await`.\n",
        STEP_MAX.as_secs()
    );
    // The test harness would keep what `eprintln!` writes.
    drop(std::io::stderr().write_all(text.as_bytes()));
    std::process::abort()
}
