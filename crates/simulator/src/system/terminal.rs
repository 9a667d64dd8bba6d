//! Prints lines at once, and makes sure that a long run is never silent.

use std::io::Write as _;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

use shardscope_runtime::runtime::Time;

const SILENCE_MAX_MS: u64 = 8_000;

static STARTED: LazyLock<Instant> = LazyLock::new(Instant::now);
static LAST_LINE_MS: AtomicU64 = AtomicU64::new(0);

fn now_ms() -> u64 {
    STARTED.elapsed().as_millis() as u64
}

/// The test harness would capture the output of `eprintln!` until the test ends.
pub(crate) fn say(line: &str) {
    LAST_LINE_MS.store(now_ms(), Relaxed);
    drop(std::io::stderr().write_all(format!("{line}\n").as_bytes()));
}

/// Says how far a run has come, unless some test has printed a line recently.
pub(super) fn break_silence(seed: u64, time: Time) {
    let (last, now) = (LAST_LINE_MS.load(Relaxed), now_ms());
    if now >= last + SILENCE_MAX_MS
        && LAST_LINE_MS.compare_exchange(last, now, Relaxed, Relaxed).is_ok()
    {
        say(&format!(
            "openraft-simulator: a run of seed {seed} has reached {time} of virtual time."
        ));
    }
}
