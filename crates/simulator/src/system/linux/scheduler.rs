//! The threads of a run take turns: one runs until it waits. The run's own thread, the main one, decides which is next.
//!
//! Only one thread at a time uses this state, so it needs no lock. Virtual time does not advance during a turn.

use std::cell::{Cell, RefCell};
use std::ffi::c_int;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use shardscope_runtime::runtime::Runtime;

use super::context::Context;
use super::descriptors::Descriptors;
use super::isolation;
use super::real_files::RealFiles;
use crate::system::{DATE, IS_BYPASSED, Limit, bypass};

/// How long the main thread may stay blocked while other threads only sleep and wake again.
const BLOCKED_MAX_NS: u64 = 60_000_000_000;
/// How long the main thread waits for a thread outside the run, once all threads of the run are blocked.
const OUTSIDE_WAIT: Duration = Duration::from_secs(1);
/// How often the threads of an ended process may sleep before they stay blocked.
const LAST_SLEEPS_MAX: usize = 32;

thread_local! {
    static OWN: Cell<Option<Simulated>> = const { Cell::new(None) };
}

/// The threads of one run. It is never freed, because they may outlive it.
pub(super) struct Scheduler {
    main: &'static Thread,
    pub(super) others: RefCell<Vec<&'static Thread>>,
    /// The wall clock at the start of the run, since 1970.
    pub(super) date: Cell<Duration>,
    /// `None` unless the run simulates sockets.
    pub(super) descriptors: RefCell<Option<Descriptors>>,
    /// Whether a run without simulated sockets ends if it tries to open a real one.
    pub(super) refuses_real_sockets: Cell<bool>,
    pub(super) real_files: RealFiles,
    /// Whether the application has created a tokio runtime with I/O.
    pub(super) has_own_runtime: Cell<bool>,
    /// The run's runtime, if nodes have worker threads, which use it too.
    pub(super) shared_runtime: RefCell<Option<Runtime>>,
    /// The first limit that a node has reached.
    pub(super) limit: Cell<Option<(u16, Limit)>>,
    /// Since when the main thread is polling the start or a handler of a node.
    program_since_ns: Cell<Option<u64>>,
}

/// A thread of a run.
pub(super) struct Thread {
    /// 1 if it may run.
    turn: AtomicU32,
    /// Whether its run has ended, so that it is an ordinary thread.
    is_released: AtomicBool,
    /// The process that it works for.
    pub(super) context: Cell<&'static Context>,
    /// The process that has started it.
    home: &'static Context,
    /// Whether it is in a tokio runtime of a node with worker threads. Then it never works for another process.
    is_resident: Cell<bool>,
    waits: Cell<Option<Wait>>,
    pub(super) handle: Cell<libc::pthread_t>,
    /// Its id in the kernel.
    pub(super) id: Cell<c_int>,
    /// Whether it gets the real clock and real random numbers.
    pub(super) is_real: Cell<bool>,
    /// How often it has read the clock or yielded in this turn.
    pub(super) spins: Cell<u32>,
}

#[derive(Clone, Copy)]
struct Wait {
    key: Key,
    /// On the clock of the thread's process.
    deadline_ns: Option<u64>,
}

/// What a thread waits for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Key {
    /// A futex at this address, while it has this value.
    Futex(usize, u32),
    /// A lock, a condition variable or a semaphore of the C library, at this address.
    Object(usize),
    /// The end of a thread.
    End(libc::pthread_t),
    /// An event for `epoll_wait` or `poll`.
    Readiness,
    Time,
}

/// The calling thread, and its run.
#[derive(Clone, Copy)]
pub(super) struct Simulated {
    pub(super) scheduler: &'static Scheduler,
    pub(super) thread: &'static Thread,
}

impl Simulated {
    /// Makes the calling thread the main one of a new run.
    pub(super) fn start_run(seed: u64) -> Self {
        let main = Thread::new(Context::new(0, None, seed));
        let scheduler = Box::leak(Box::new(Scheduler {
            main,
            others: RefCell::default(),
            date: Cell::new(DATE),
            descriptors: RefCell::default(),
            refuses_real_sockets: Cell::default(),
            real_files: RealFiles::default(),
            has_own_runtime: Cell::default(),
            shared_runtime: RefCell::default(),
            limit: Cell::default(),
            program_since_ns: Cell::default(),
        }));
        let own = Self { scheduler, thread: main };
        own.adopt_caller();
        own
    }

    fn adopt_caller(self) {
        // SAFETY: it takes no argument.
        self.thread.id.set(unsafe { libc::gettid() });
        OWN.set(Some(self));
    }

    pub(super) fn even_if_bypassed() -> Option<Self> {
        OWN.get()
    }

    /// Calls `run` if the calling thread belongs to a run. Meanwhile, the C library's own functions are called.
    pub(super) fn with<T>(run: impl FnOnce(Self) -> T) -> Option<T> {
        let own = OWN.get().filter(|_| !IS_BYPASSED.get())?;
        Some(bypass(|| run(own)))
    }

    pub(super) fn context(self) -> &'static Context {
        self.thread.context.get()
    }

    pub(super) fn is_main(self) -> bool {
        std::ptr::eq(self.thread, self.scheduler.main)
    }

    /// Ends the run, unless the thread's process has crashed. A run in the test's own process ends after this step.
    pub(super) fn refuse(self, limit: Limit) {
        let context = self.context();
        if !context.has_crashed() {
            isolation::end_at_limit(context.node, limit);
            self.scheduler.limit.update(|first| first.or(Some((context.node, limit))));
        }
    }

    /// Registers a thread that the calling one is about to start.
    pub(super) fn add_thread(self) -> Self {
        let thread = Thread::new(self.context());
        self.scheduler.others.borrow_mut().push(thread);
        self.context().wake_driver();
        Self { thread, ..self }
    }

    /// Blocks the new thread until its first turn.
    pub(super) fn begin(self) {
        take_turn(self.thread);
        if !self.thread.is_released.load(Ordering::Relaxed) {
            self.adopt_caller();
        }
    }

    /// Unregisters a thread that has ended, or could not be started.
    pub(super) fn remove(self) {
        self.scheduler.others.borrow_mut().retain(|other| !std::ptr::eq(*other, self.thread));
        self.wake(Key::End(self.thread.handle.get()), usize::MAX);
    }

    /// Ends the calling thread's last turn.
    pub(super) fn exit(self) {
        self.remove();
        OWN.set(None);
        give_turn(self.scheduler.main);
    }

    /// Waits until another thread wakes this key, or until the deadline. Returns whether it was woken.
    pub(super) fn wait(self, key: Key, deadline_ns: Option<u64>) -> bool {
        let Self { scheduler, thread } = self;
        thread.waits.set(Some(Wait { key, deadline_ns }));
        thread.spins.set(0);
        if self.is_main() {
            scheduler.run_until_main_can();
        } else {
            if scheduler.has_workers() && !thread.is_resident.get() {
                thread.is_resident.set(tokio::runtime::Handle::try_current().is_ok());
            }
            give_turn(scheduler.main);
            take_turn(thread);
            if thread.is_released.load(Ordering::Relaxed) {
                OWN.set(None);
                return true;
            }
        }
        thread.waits.take().is_none()
    }

    pub(super) fn sleep(self, duration_ns: u64) {
        self.wait(Key::Time, Some(self.context().now_ns().saturating_add(duration_ns)));
    }

    /// Wakes at most `count` threads that wait for this key. Returns their number.
    pub(super) fn wake(self, key: Key, count: usize) -> usize {
        let others = self.scheduler.others.borrow();
        let waits = |thread: &&&Thread| match (thread.waits.get().map(|wait| wait.key), key) {
            (Some(Key::Futex(one, _)), Key::Futex(other, _)) => one == other,
            (own, key) => own == Some(key),
        };
        let all = [&self.scheduler.main].into_iter().chain(others.iter());
        let wake = |thread: &&Thread| {
            thread.waits.set(None);
            // All nodes share a global pool of threads. Each of these works for the node that has woken it.
            let is_woken_by_run = self.scheduler.has_workers() && self.context().node == 0;
            let stays = thread.is_resident.get()
                || is_woken_by_run && !thread.context.get().has_ended.get();
            if !stays && !std::ptr::eq(*thread, self.scheduler.main) {
                thread.context.set(self.context());
            }
            thread.context.get().wake_driver();
        };
        all.filter(waits).take(count).map(wake).count()
    }
}

impl Thread {
    fn new(context: &'static Context) -> &'static Self {
        Box::leak(Box::new(Self {
            turn: AtomicU32::default(),
            is_released: AtomicBool::default(),
            context: Cell::new(context),
            home: context,
            is_resident: Cell::default(),
            waits: Cell::default(),
            handle: Cell::default(),
            id: Cell::default(),
            is_real: Cell::default(),
            spins: Cell::default(),
        }))
    }

    /// The earliest time at which it can run; `None` if only another thread can wake it.
    fn due_ns(&self) -> Option<u64> {
        self.waits.get().map_or(Some(0), |wait| wait.deadline_ns)
    }

    fn can_run(&self) -> bool {
        self.due_ns().is_some_and(|due| due <= self.context.get().now_ns())
    }

    fn belongs_to(&self, context: &Context) -> bool {
        std::ptr::eq(self.context.get(), context)
    }
}

impl Scheduler {
    pub(super) fn has_workers(&self) -> bool {
        self.shared_runtime.borrow().is_some()
    }

    /// Polls the start or a handler of a node on the main thread.
    pub(super) fn in_program<T>(&self, poll: impl FnOnce() -> T) -> T {
        struct Leave<'a>(&'a Cell<Option<u64>>);
        impl Drop for Leave<'_> {
            fn drop(&mut self) {
                self.0.set(None);
            }
        }
        self.program_since_ns.set(Some(self.main.context.get().now_ns()));
        let _leave = Leave(&self.program_since_ns);
        poll()
    }

    /// Refuses a program that blocks the main thread until virtual time advances. With `is_stuck`, no thread can run.
    fn check_program(&'static self, is_stuck: bool) {
        let Some(since_ns) = self.program_since_ns.get() else { return };
        let polls = self.main.waits.get().is_some_and(|wait| wait.key == Key::Readiness);
        if is_stuck || polls || self.main.context.get().now_ns() > since_ns + BLOCKED_MAX_NS {
            Simulated { scheduler: self, thread: self.main }.refuse(Limit::OneThread);
        }
    }

    /// Whether `is_it` accepts any thread of the run.
    pub(super) fn has_thread(&self, is_it: impl Fn(&Thread) -> bool) -> bool {
        is_it(self.main) || self.others.borrow().iter().any(|thread| is_it(thread))
    }

    /// Wakes the threads of this process that wait for an event.
    pub(super) fn wake_pollers_of(&self, context: &Context) {
        for thread in [&self.main].into_iter().chain(self.others.borrow().iter()) {
            let polls = thread.waits.get().is_some_and(|wait| wait.key == Key::Readiness);
            if polls && thread.belongs_to(context) {
                thread.waits.set(None);
                context.wake_driver();
            }
        }
    }

    /// Gives a turn to a thread of this process. Returns whether one could run.
    pub(super) fn run_one(&self, context: &Context) -> bool {
        self.run_any(context, |thread| thread.belongs_to(context))
    }

    /// `context` chooses among the threads that `may_run` accepts.
    fn run_any(&self, context: &Context, may_run: impl Fn(&Thread) -> bool) -> bool {
        let others = self.others.borrow();
        let ready = || others.iter().copied().filter(|thread| may_run(thread) && thread.can_run());
        let count = ready().count() as u64;
        if count == 0 {
            return false;
        }
        let next = ready().nth((context.draw_turn() % count) as usize).expect("it is one of them");
        drop(others);
        give_turn(next);
        take_turn(self.main);
        true
    }

    /// When the next thread of this process can run.
    pub(super) fn next_due_ns(&self, context: &Context) -> Option<u64> {
        let others = self.others.borrow();
        let own = others.iter().filter(|thread| thread.belongs_to(context));
        own.filter_map(|thread| thread.due_ns()).min()
    }

    /// Lets other threads run while the main one waits.
    fn run_until_main_can(&'static self) {
        self.check_program(false);
        let context = self.main.context.get();
        let limit_ns = context.now_ns() + BLOCKED_MAX_NS;
        let is_live = |thread: &Thread| !thread.context.get().has_ended.get();
        while !self.main.can_run() {
            if self.run_one(context) || self.run_any(context, is_live) {
                continue;
            }
            let of_others = self.next_due_ns(context).filter(|due| *due < limit_ns);
            if let Some(due_ns) = of_others.into_iter().chain(self.main.due_ns()).min() {
                context.skip_to(due_ns);
            } else if !self.wake_sleeper(context, limit_ns) {
                self.check_program(true);
                self.wait_for_outside();
            }
        }
    }

    /// Runs the thread of another process that is due first. A destructor may be joining it, or it may hold work from a
    /// global queue. Returns whether there is such a thread.
    fn wake_sleeper(&self, context: &Context, limit_ns: u64) -> bool {
        let sleeps = |thread: &&Thread| thread.due_ns().is_some_and(|due| due < limit_ns);
        let first = self.others.borrow().iter().copied().filter(sleeps).min_by_key(|t| t.due_ns());
        let Some(thread) = first else { return false };
        thread.context.get().skip_to(thread.due_ns().unwrap_or_default());
        self.run_any(context, |other| std::ptr::eq(other, thread))
    }

    /// The main thread is waiting for something that no thread of the run will do. A thread of another test still
    /// might.
    fn wait_for_outside(&self) {
        let is_woken = match self.main.waits.get().map(|wait| wait.key) {
            Some(Key::Futex(address, value)) => wait_on_futex(address, value, Some(OUTSIDE_WAIT)),
            _ => (std::thread::sleep(OUTSIDE_WAIT), false).1,
        };
        if !is_woken {
            isolation::end_in_deadlock();
        }
        self.main.waits.set(None);
    }

    /// Lets the threads of a process that has ended run until they wait.
    pub(super) fn finish(&self, context: &Context) {
        for _ in 0..LAST_SLEEPS_MAX {
            while self.run_one(context) {}
            let Some(due_ns) = self.next_due_ns(context) else { return };
            context.skip_to(due_ns);
        }
    }

    /// Returns the threads that an ended process had borrowed to their own processes.
    pub(super) fn return_threads(&self, context: &Context) {
        for thread in self.others.borrow().iter().filter(|thread| thread.belongs_to(context)) {
            thread.context.set(thread.home);
            thread.home.wake_driver();
        }
    }

    /// Turns the remaining threads into ordinary ones, at the end of the run. Resident ones stay blocked, because they
    /// may be in the middle of the simulator's own code.
    pub(super) fn release(&self) {
        OWN.set(None);
        self.descriptors.take();
        self.shared_runtime.take();
        for thread in self.others.take().into_iter().filter(|thread| !thread.is_resident.get()) {
            thread.is_released.store(true, Ordering::Relaxed);
            give_turn(thread);
        }
    }
}

fn give_turn(thread: &Thread) {
    thread.turn.store(1, Ordering::Release);
    let wake = libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG;
    // SAFETY: the futex is never freed.
    bypass(|| unsafe { libc::syscall(libc::SYS_futex, thread.turn.as_ptr(), wake, 1) });
}

fn take_turn(thread: &Thread) {
    while thread.turn.swap(0, Ordering::Acquire) == 0 {
        wait_on_futex(thread.turn.as_ptr() as usize, 0, None);
    }
}

/// Waits in the kernel. Returns false after a timeout.
pub(super) fn wait_on_futex(address: usize, value: u32, timeout: Option<Duration>) -> bool {
    let timeout = timeout.map(|timeout| libc::timespec {
        tv_sec: timeout.as_secs().cast_signed(),
        tv_nsec: timeout.subsec_nanos().into(),
    });
    let timeout = timeout.as_ref().map_or(std::ptr::null(), std::ptr::from_ref);
    let wait = libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
    // SAFETY: the kernel checks both addresses.
    let result =
        bypass(|| unsafe { libc::syscall(libc::SYS_futex, address, wait, value, timeout) });
    result == 0 || std::io::Error::last_os_error().raw_os_error() != Some(libc::ETIMEDOUT)
}
