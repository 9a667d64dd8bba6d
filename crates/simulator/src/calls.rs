//! Runs the calls of a node's stores: waits for their threads, and lets their file operations fail.

use std::any::Any;
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

use crate::system::failures::FileFailure;
use crate::system::threads::Threads;

/// How long a wait tries again at once, before it leaves the processor to others.
const SPIN: Duration = Duration::from_micros(20);

/// Within this time, a thread has usually completed a call.
const THREAD_ANSWERS: Duration = Duration::from_micros(300);

/// The calls of one node's stores.
pub(crate) struct Calls {
    threads: &'static Threads,
    /// A file operation that is to fail.
    pub(crate) failure: FileFailure,
    /// Whether a thread has completed the last call that had to wait.
    use_threads: AtomicBool,
    /// Whether a store has panicked because of it. Its process has ended then.
    pub(crate) has_panicked: AtomicBool,
}

impl Calls {
    pub(crate) fn new(threads: &'static Threads) -> Self {
        Self {
            threads,
            failure: FileFailure::default(),
            use_threads: AtomicBool::default(),
            has_panicked: AtomicBool::default(),
        }
    }

    fn poll<F: Future>(&self, call: Pin<&mut F>, context: &mut Context<'_>) -> Poll<F::Output> {
        self.threads.have_work.store(true, Ordering::SeqCst);
        let poll = AssertUnwindSafe(|| self.failure.during(|| call.poll(context)));
        catch_unwind(poll).unwrap_or_else(|panic| self.panicked(panic))
    }

    /// Waits until a thread has woken the call, or until no thread works.
    fn wait_for_threads(&self, woken: &Woken) {
        let start = Instant::now();
        // Asking the system about all threads takes longer than most calls, so a call that is likely to be woken waits first.
        let quiet =
            if self.use_threads.load(Ordering::Relaxed) { THREAD_ANSWERS } else { Duration::ZERO };
        while !woken.by_thread.load(Ordering::SeqCst) {
            let waited = start.elapsed();
            if waited < quiet {
                thread::park_timeout(quiet - waited);
            } else if self.threads.are_idle(waited) {
                return;
            } else if waited > SPIN {
                // Each look takes a processor from the threads, so the pauses grow.
                thread::park_timeout(waited.min(THREAD_ANSWERS));
            }
        }
    }

    /// A store may end its process if a file operation fails.
    pub(crate) fn panicked<T>(&self, panic: Box<dyn Any + Send>) -> Poll<T> {
        if !self.failure.has_happened() {
            resume_unwind(panic);
        }
        self.has_panicked.store(true, Ordering::Relaxed);
        Poll::Pending
    }
}

/// Whether another thread has made a future ready.
struct Woken {
    /// The thread with the run.
    run: Thread,
    by_thread: AtomicBool,
}

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        if thread::current().id() != self.run.id() {
            self.by_thread.store(true, Ordering::SeqCst);
            self.run.unpark();
        }
    }
}

/// Wakes a task of the run. Records whether another thread does it.
struct RunWaker {
    run: Thread,
    task: Waker,
    threads: &'static Threads,
}

impl Wake for RunWaker {
    fn wake(self: Arc<Self>) {
        if thread::current().id() != self.run.id() {
            self.threads.was_late.store(true, Ordering::SeqCst);
        }
        self.task.wake_by_ref();
    }
}

/// Completes a call of a store. Virtual time stands still while the store's threads work for it, and nothing else
/// happens in the run. The call is pending only if it waits for something in the run, such as virtual time.
pub(crate) async fn complete<F: Future>(calls: &Arc<Calls>, call: F) -> F::Output {
    let mut call = pin!(call);
    let mut woken: Option<(Arc<Woken>, Waker)> = None;
    std::future::poll_fn(move |context| {
        let (woken, waker) = woken.get_or_insert_with(|| {
            let woken = Woken { run: thread::current(), by_thread: AtomicBool::default() };
            let woken = Arc::new(woken);
            (Arc::clone(&woken), Waker::from(woken))
        });
        loop {
            if calls.has_panicked.load(Ordering::Relaxed) {
                return Poll::Pending;
            }
            // Another thread must not wake a task of the run: the order of the tasks would depend on its speed.
            let poll = calls.poll(call.as_mut(), &mut Context::from_waker(waker));
            if poll.is_ready() {
                return poll;
            }
            calls.wait_for_threads(woken);
            let by_thread = woken.by_thread.swap(false, Ordering::SeqCst);
            calls.use_threads.store(by_thread, Ordering::Relaxed);
            if !by_thread {
                let (run, task) = (woken.run.clone(), context.waker().clone());
                let waker = Waker::from(Arc::new(RunWaker { run, task, threads: calls.threads }));
                return calls.poll(call.as_mut(), &mut Context::from_waker(&waker));
            }
        }
    })
    .await
}
