//! Runs work on all processors.

use std::sync::Barrier;
use std::thread;

/// Calls `work` once on each processor, and waits for all calls.
pub(super) fn on_all_processors(work: impl Fn() + Sync) {
    let workers = thread::available_parallelism().map_or(1, usize::from);
    // Starting a thread takes a lock in the standard library, which a forked process must not inherit.
    let all_started = Barrier::new(workers);
    let work = || {
        all_started.wait();
        work();
    };
    thread::scope(|scope| (0..workers).for_each(|_| drop(scope.spawn(work))));
}
