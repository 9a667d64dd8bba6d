//! Simulates processes on Linux, with tokio's tasks and timers, threads, the clock and random numbers.
//!
//! ```text
//! isolation   each run has a process of the system
//! run_thread  … and a new thread, on which all nodes run
//! processes   each node has a tokio runtime, which runs until it would sleep
//! scheduler   the threads that stores start take turns with that thread
//! workers     a node can have a multi-threaded runtime instead
//! context     each node has a clock and random numbers
//! generators  seeds the random numbers of `select!`
//! descriptors the application's sockets, if the run simulates them
//! offline     … and then the kernel refuses real ones
//! real_files  the other descriptors that wake a runtime
//! c_library   connects all this to the application
//! ```

mod c_library;
mod context;
mod descriptors;
mod generators;
mod isolation;
mod offline;
mod processes;
mod real_files;
mod run_thread;
mod scheduler;
#[cfg(test)]
mod socket_tests;
#[cfg(test)]
mod tests;
mod workers;

use std::sync::Arc;

use super::{Host, Limit};
use scheduler::Simulated;

pub(super) use c_library::sockets::transfer::{receive, transmit};
pub(crate) use isolation::{in_call, isolated};
pub(crate) use processes::Processes;
pub(super) use real_files::wake_pollers;
pub(crate) use run_thread::RunThread;
pub(super) use workers::{RunId, has_own_runtime, note_panic, note_shared_state, poll_in_node};
pub(crate) use workers::{in_block_on, is_on_worker, run_program};

pub(crate) const SIMULATES_TOKIO: bool = true;

/// How long a flush takes in a thread of a store. Meanwhile, the node can crash.
const FLUSH_NS: u64 = 200_000;

/// Completes a call of a store. Its threads take turns with the tasks, so there is nothing to wait for.
pub(crate) fn complete<F: Future>(call: F) -> F {
    call
}

/// `None` unless the code of a node runs on this thread. Its host is `None` if its process has ended.
pub(crate) fn current_node() -> Option<Option<Arc<Host>>> {
    let context = Simulated::even_if_bypassed()?.context();
    (context.node > 0).then(|| context.host.borrow().clone())
}

/// Ends the run, because the calling thread has reached a limit.
pub(crate) fn refuse(limit: Limit) {
    Simulated::even_if_bypassed().inspect(|own| own.refuse(limit));
}

pub(super) fn wait_for_flush() {
    Simulated::with(|own| (!own.is_main()).then(|| own.sleep(FLUSH_NS)));
}

/// Calls `make` with the real clock and real random numbers, so that runs with the same seed do not give their folders
/// the same names.
///
/// It runs on another thread if `protects_run`, because `rand` seeds each thread only once.
pub(crate) fn with_real_names<T>(protects_run: bool, make: impl FnOnce() -> T) -> T {
    struct Sendable<T>(T);
    // SAFETY: the calling thread waits while the other one uses the value.
    unsafe impl<T> Send for Sendable<T> {}
    let make = Sendable(|| {
        // Initialize this thread's hash keys first, so that they come from the seed.
        std::hint::black_box(std::hash::RandomState::new());
        Simulated::with(|own| own.thread.is_real.set(true));
        let made = make();
        Simulated::with(|own| own.thread.is_real.set(false));
        Sendable(made)
    });
    if !protects_run {
        return make.0().0;
    }
    let made = std::thread::scope(|scope| scope.spawn(move || { make }.0()).join());
    made.unwrap_or_else(|panic| std::panic::resume_unwind(panic)).0
}
