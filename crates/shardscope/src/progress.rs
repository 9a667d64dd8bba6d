//! Shows a progress line on a terminal during long tasks.

use std::io::{self, IsTerminal as _, Write as _};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

/// Shorter work needs no progress line.
const DELAY: Duration = Duration::from_secs(2);
const INTERVAL: Duration = Duration::from_millis(250);
/// Goes to the start of the line, and erases it.
const CLEAR: &str = "\r\x1b[K";

/// Runs `work`, which must print nothing. Meanwhile, a line on stderr shows the `status` and the elapsed time.
pub(crate) fn with_progress<T>(status: impl Fn() -> String + Send, work: impl FnOnce() -> T) -> T {
    if !io::stderr().is_terminal() {
        return work();
    }
    let (done, is_done) = mpsc::channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            let (start, mut pause) = (Instant::now(), DELAY);
            // Nothing depends on this line, so errors are ignored.
            while is_done.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
                drop(write!(io::stderr(), "{CLEAR}{}, {} s", status(), start.elapsed().as_secs()));
                pause = INTERVAL;
            }
            if pause == INTERVAL {
                drop(write!(io::stderr(), "{CLEAR}"));
            }
        });
        let _done = done;
        work()
    })
}
