//! Watches a run in the test's own process: prints its progress, and aborts the program if it stalls in real time.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

use super::terminal;

/// A step of a run takes microseconds, and opening a database less than a second.
pub(crate) const STEP_MAX: Duration = Duration::from_secs(30);
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// Watches a run until it is dropped.
pub(super) struct Watchdog {
    progress: Arc<Progress>,
    _stop: Sender<()>,
}

#[derive(Default)]
struct Progress {
    steps: AtomicU64,
    time_ns: AtomicU64,
}

impl Watchdog {
    pub(super) fn start(seed: u64) -> Self {
        let progress = Arc::new(Progress::default());
        let (stop, stopped) = channel();
        let watched = Arc::clone(&progress);
        thread::spawn(move || {
            let looks = std::iter::from_fn(|| {
                let goes_on = stopped.recv_timeout(LOOK_INTERVAL) == Err(RecvTimeoutError::Timeout);
                terminal::break_silence(
                    seed,
                    Time::from_nanos(watched.time_ns.load(Ordering::Relaxed)),
                );
                goes_on.then(|| watched.steps.load(Ordering::Relaxed))
            });
            if comes_to_a_stop(looks) {
                end_process(seed);
            }
        });
        Self { progress, _stop: stop }
    }

    /// Records that the run has made progress.
    pub(super) fn step(&self, time: Time) {
        self.progress.time_ns.store(time.as_nanos(), Ordering::Relaxed);
        self.progress.steps.fetch_add(1, Ordering::Relaxed);
    }
}

/// Returns as soon as the number of steps has been the same for [`STEP_MAX`], or when the run ends.
fn comes_to_a_stop(mut looks: impl Iterator<Item = u64>) -> bool {
    let (mut last, mut still) = (0, Duration::ZERO);
    looks.any(|steps| {
        still = if steps == last { still + LOOK_INTERVAL } else { Duration::ZERO };
        last = steps;
        still >= STEP_MAX
    })
}

fn end_process(seed: u64) -> ! {
    let text = format!(
        "The run with seed {seed} has made no progress for {} s of real time. The test, a store or one of their threads is in an \
         endless loop, or it waits for something that does not come, such as a socket, or a lock that another task holds across an \
         `await`.",
        STEP_MAX.as_secs()
    );
    terminal::say(&text);
    std::process::abort()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_stopped_thirty_seconds_after_its_last_step() {
        for last_step in [0, 1, 29, 45] {
            let looks = |seconds| (1..=seconds).map(|second: u64| second.min(last_step));
            assert!(!comes_to_a_stop(looks(last_step + 29)), "{last_step}");
            assert!(comes_to_a_stop(looks(last_step + 30)), "{last_step}");
        }
    }
}
