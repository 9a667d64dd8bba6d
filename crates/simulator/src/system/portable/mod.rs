//! Runs nodes on systems other than Linux. Only `RaftRuntime` is simulated here: threads are real, and the run waits
//! for them.

mod calls;
#[cfg(test)]
mod tests;
mod threads;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::thread;

use shardscope_runtime::runtime::{Runtime, Time};

use super::watchdog::Watchdog;
use super::{Environment, Host, Isolated, Limit, Panic, panics};
pub(crate) use calls::complete;
use threads::{CURRENT, Threads};

pub(crate) const SIMULATES_TOKIO: bool = false;

thread_local! {
    /// See [`current_node`].
    static NODE: RefCell<Option<Option<Arc<Host>>>> = const { RefCell::new(None) };
}

/// `None` unless the code of a node runs on this thread. Its host is `None` if its process has ended.
pub(crate) fn current_node() -> Option<Option<Arc<Host>>> {
    NODE.try_with(|node| node.borrow().clone()).ok().flatten()
}

#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
pub(super) use unneeded::{receive, transmit, wait_for_flush, wake_pollers};

/// The file functions call these hooks, which matter only where threads take turns and sockets are simulated.
#[cfg(any(all(target_os = "linux", target_env = "gnu"), target_os = "macos"))]
mod unneeded {
    pub(in crate::system) fn wake_pollers(_: i32) {}

    pub(in crate::system) fn wait_for_flush() {}

    pub(in crate::system) fn receive(_: i32, _: impl Iterator, _: i32) -> Option<isize> {
        None
    }

    pub(in crate::system) use receive as transmit;
}

/// Threads do not take turns here, so only the run's own one may use the simulator's state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct RunId(thread::ThreadId);

impl RunId {
    pub(super) fn current() -> Self {
        Self(thread::current().id())
    }
}

pub(crate) fn is_on_worker() -> bool {
    false
}

pub(super) fn has_own_runtime() -> bool {
    true
}

pub(super) fn note_shared_state() {}

pub(super) fn note_panic(_: &Panic) {}

pub(super) fn poll_in_node<T>(poll: impl FnOnce() -> T) -> T {
    poll()
}

pub(crate) fn in_block_on<T>(poll: impl FnOnce() -> T) -> T {
    poll()
}

pub(crate) async fn run_program<F: Future>(program: F) -> F::Output {
    program.await
}

pub(crate) fn refuse(limit: Limit) {
    panic!("a node {limit}");
}

/// The clock and random numbers are always real here.
pub(crate) fn with_real_names<T>(_protects_run: bool, make: impl FnOnce() -> T) -> T {
    make()
}

/// A run in this process cannot be aborted, so nothing needs the name.
pub(crate) fn in_call<T>(_name: &str, poll: impl FnOnce() -> T) -> T {
    poll()
}

/// Calls `run` in this process.
pub(crate) fn isolated<T>(
    _seed: u64,
    run: impl FnOnce(&mut dyn FnMut(T)),
    _ended: impl FnOnce(u32),
) -> Isolated<T> {
    let mut result = None;
    run(&mut |value| result = Some(value));
    Isolated { result: Ok(result.expect("a run has a result")), output: String::new() }
}

/// A run uses the thread that calls it.
pub(crate) struct RunThread {
    threads: Arc<Threads>,
    /// For stores that call `tokio::task::spawn_blocking`.
    tokio: Option<tokio::runtime::Runtime>,
    watchdog: Option<Watchdog>,
}

impl RunThread {
    /// With `is_watched`, the run is aborted if it stalls.
    pub(crate) fn start(seed: u64, is_watched: bool) -> Self {
        panics::install_hook();
        let watchdog = is_watched.then(|| Watchdog::start(seed));
        let mut own = Self { threads: Arc::default(), tokio: None, watchdog };
        let tokio =
            own.call(|| tokio::runtime::Builder::new_multi_thread().worker_threads(1).build());
        own.tokio = Some(tokio.expect("the system can start a thread"));
        own
    }

    /// Calls `run`. The threads that it starts belong to this run.
    pub(crate) fn call<T>(&self, run: impl FnOnce() -> T) -> T {
        let _tokio = self.tokio.as_ref().map(tokio::runtime::Runtime::enter);
        with_local(&CURRENT, Arc::clone(&self.threads), run)
    }

    /// Records that the run has made progress.
    pub(crate) fn step(&self, time: Time) {
        self.watchdog.iter().for_each(|watchdog| watchdog.step(time));
    }
}

impl Drop for RunThread {
    fn drop(&mut self) {
        if let Some(tokio) = self.tokio.take() {
            tokio.shutdown_background();
        }
    }
}

type Local<V> = thread::LocalKey<RefCell<Option<V>>>;

fn with_local<V, T>(local: &'static Local<V>, value: V, run: impl FnOnce() -> T) -> T {
    struct Restore<V: 'static>(&'static Local<V>, Option<V>);
    impl<V> Drop for Restore<V> {
        fn drop(&mut self) {
            self.0.set(self.1.take());
        }
    }
    let _restore = Restore(local, local.replace(Some(value)));
    run()
}

/// The processes of one run.
pub(crate) struct Processes {
    runtime: Runtime,
    running: RefCell<BTreeMap<u16, Arc<Host>>>,
}

impl Processes {
    /// From now on, each task of `runtime` runs in the process of its node.
    pub(crate) fn new(runtime: &Runtime, _: Environment) -> Rc<Self> {
        let processes = Rc::new(Self { runtime: runtime.clone(), running: RefCell::default() });
        let weak = Rc::downgrade(&processes);
        // The order of the tasks must not depend on the speed of the threads that wake them.
        runtime.hold_wakes();
        // Nor must it matter whether a thread is done before or after a task of the store looks at its result.
        runtime.set_spawn_hook(|task| match calls::is_in_store() {
            true => Box::pin(complete(task)),
            false => task,
        });
        runtime.set_poll_hook(move |owner, poll| {
            match weak.upgrade().and_then(|processes| processes.host(owner.node)) {
                None => poll(),
                Some(host) if host.is_stopping() => {}
                // The host gets the panic.
                host => drop(catch_unwind(AssertUnwindSafe(|| with_local(&NODE, host, poll)))),
            }
        });
        processes
    }

    fn host(&self, node: u16) -> Option<Arc<Host>> {
        self.running.borrow().get(&node).cloned()
    }

    /// Starts a process of a node.
    pub(crate) fn start(self: &Rc<Self>, node: u16, host: Option<Arc<Host>>) {
        self.running.borrow_mut().extend(host.map(|host| (node, host)));
    }

    /// Calls `run` in the process of a node, if it has one.
    pub(crate) fn enter<T>(&self, node: u16, run: impl FnOnce() -> T) -> T {
        match self.host(node) {
            None => run(),
            host => with_local(&NODE, host, run),
        }
    }

    /// All timers are the run's own.
    pub(crate) fn look_for_timers(&self, _node: u16) {}

    pub(crate) fn take_limit(&self) -> Option<(u16, Limit)> {
        None
    }

    pub(crate) fn is_foreign_timer(&self, _timer: u64) -> bool {
        false
    }

    /// Ends the process of a node. `drop_rest` drops the state that the run holds for it. Its threads cannot be
    /// stopped.
    pub(crate) fn end(&self, node: u16, drop_rest: impl FnOnce()) {
        self.running.borrow_mut().remove(&node);
        // A real crash would not run destructors, so their panics are ignored.
        drop(catch_unwind(AssertUnwindSafe(|| with_local(&NODE, None, drop_rest))));
        // Work that destructors hand to threads must be rolled back too, so it has to finish before the files are
        // restored.
        self.finish_threads();
    }

    /// Lets the threads run until they wait.
    pub(crate) fn finish_threads(&self) {
        threads::wait(|| true);
    }

    /// Runs everything that is ready at this instant.
    pub(crate) fn settle(&self) {
        loop {
            self.runtime.run_ready();
            self.finish_threads();
            if !self.runtime.admit_wakes() {
                return;
            }
        }
    }
}
