//! Ends the process if a run stands still in real time.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

/// A step of a run takes microseconds.
const STEP_MAX: Duration = Duration::from_secs(60);

/// Watches a run until it is dropped.
pub(crate) struct Watchdog {
    steps: Arc<AtomicU64>,
    _stop: Sender<()>,
}

impl Watchdog {
    pub(crate) fn start(seed: u64) -> Self {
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
    pub(crate) fn step(&self) {
        self.steps.fetch_add(1, Ordering::Relaxed);
    }
}

#[expect(clippy::print_stderr, reason = "the thread with the run cannot report anything")]
fn end_process(seed: u64) -> ! {
    eprintln!(
        "The run with seed {seed} has made no progress for {} s of real time. A store blocks the thread, for example with a \
         lock that another task holds across an `await`.",
        STEP_MAX.as_secs()
    );
    std::process::abort()
}
