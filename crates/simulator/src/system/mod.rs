//! What the application gets from the operating system: files, sockets, threads, the clock and random numbers.
//!
//! This module redefines some functions of the C library. The linker prefers these definitions, so the whole test
//! program calls them. Each forwards to the library's own function, unless the call concerns a simulation.
//!
//! The folders `linux` and `portable` have the same interface. Only `linux` can simulate tokio, sockets, the clock
//! and random numbers.

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
#[macro_use]
mod replace;

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
mod buffers;
mod files;
mod host;
mod in_run;
mod limit;
mod panics;
mod terminal;
mod watchdog;

#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    not(feature = "portable")
))]
#[path = "linux/mod.rs"]
mod platform;
#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    not(feature = "portable")
)))]
#[path = "portable/mod.rs"]
mod platform;

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

use crate::tcp::Tcp;

pub(crate) use files::PowerLoss;
pub(crate) use host::Host;
pub(crate) use in_run::{InRun, in_run};
pub(crate) use limit::Limit;
pub(crate) use panics::{Panic, catch_panic};
pub(crate) use platform::{
    Processes, RunThread, SIMULATES_TOKIO, complete, current_node, in_block_on, in_call,
    is_on_worker, isolated, refuse, run_program, with_real_names,
};
pub(crate) use terminal::say;
pub(crate) use watchdog::STEP_MAX;

/// The default wall clock at the start of a run, since 1970: 2027-01-01 00:00:00 UTC.
pub(crate) const DATE: Duration = Duration::from_secs(1_798_761_600);

/// What all processes of a run share.
#[allow(dead_code, reason = "only Linux simulates these")]
pub(crate) struct Environment {
    /// The wall clock at the start of the run, since 1970.
    pub(crate) date: Duration,
    /// `None` unless the run simulates sockets.
    pub(crate) tcp: Option<Rc<Tcp>>,
    /// `None` if each node has a single-threaded runtime.
    pub(crate) worker_threads: Option<usize>,
    /// Whether a run without simulated sockets may open real ones.
    pub(crate) allows_real_sockets: bool,
    /// Changes the random numbers that the nodes get from the system.
    pub(crate) salt: u64,
}

impl Default for Environment {
    fn default() -> Self {
        Self { date: DATE, tcp: None, worker_threads: None, allows_real_sockets: false, salt: 0 }
    }
}

thread_local! {
    static IS_BYPASSED: Cell<bool> = const { Cell::new(false) };
}

/// Runs the simulator's own code, whose calls go straight to the C library.
pub(crate) fn bypass<T>(run: impl FnOnce() -> T) -> T {
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            IS_BYPASSED.set(self.0);
        }
    }
    let _restore = Restore(IS_BYPASSED.replace(true));
    run()
}

/// What [`isolated`] returns.
pub(crate) struct Isolated<T> {
    pub(crate) result: Result<T, Aborted>,
    /// What the run has printed, if it had a process of its own.
    pub(crate) output: String,
}

/// A run that ended without a result.
pub(crate) struct Aborted {
    /// The virtual time that it had reached.
    pub(crate) time: Time,
    /// The node whose code ran last; 0 for the clients.
    pub(crate) node: u16,
    /// The call of a store that was running, such as "`append`".
    pub(crate) call: Option<String>,
    pub(crate) reason: AbortReason,
}

/// Why a run ended without a result.
#[allow(dead_code, reason = "only Linux can abort a run")]
pub(crate) enum AbortReason {
    /// A step took longer than [`STEP_MAX`].
    Stalled,
    /// The runtime's thread waited for something that no thread was going to do.
    Deadlock,
    /// The process exited with this status.
    Exited(String),
    Limit(Limit),
}
