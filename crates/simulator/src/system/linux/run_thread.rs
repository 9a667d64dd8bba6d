//! The thread of a run. It must be a new one: `HashMap` and `rand` ask the system for random numbers only once in each
//! thread.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};

use shardscope_runtime::runtime::Time;

use super::scheduler::Simulated;
use super::{generators, isolation};
use crate::system::watchdog::Watchdog;
use crate::system::{bypass, panics};

/// Without optimization, the futures of OpenRaft and of a store need megabytes. Unused stack takes no memory.
pub(super) const STACK_BYTES: usize = 64 << 20;

/// A function on the stack of the calling thread, which waits until it has returned.
struct Job(*mut (dyn FnMut() + 'static));

// SAFETY: the two threads never run at the same time, and the channels order their accesses.
unsafe impl Send for Job {}

/// Runs all code of one run.
pub(crate) struct RunThread {
    jobs: Option<Sender<Job>>,
    done: Receiver<()>,
    thread: Option<JoinHandle<()>>,
    watchdog: Option<Watchdog>,
}

impl RunThread {
    /// With `is_watched`, the run is aborted if it stalls.
    pub(crate) fn start(seed: u64, is_watched: bool) -> Self {
        panics::install_hook();
        generators::locate();
        let ((jobs, waiting), (report, done)) = (channel::<Job>(), channel());
        let name = thread::current().name().unwrap_or("run").to_owned();
        let thread = thread::Builder::new().name(name).stack_size(STACK_BYTES).spawn(move || {
            stay_on_this_processor();
            let own = Simulated::start_run(seed);
            generators::TOKIO.seed(own.context().draw());
            generators::FUTURES.seed(own.context().draw());
            isolation::note_step(Time::ZERO);
            while let Ok(Job(job)) = bypass(|| waiting.recv()) {
                // SAFETY: see `Job`.
                unsafe { (*job)() };
                bypass(|| report.send(())).expect("the caller waits");
            }
            own.scheduler.release();
        });
        let thread = Some(thread.expect("the system can start a thread"));
        let watchdog = (is_watched && !isolation::is_isolated()).then(|| Watchdog::start(seed));
        Self { jobs: Some(jobs), done, thread, watchdog }
    }

    /// Calls `run` on this thread, and waits for it.
    pub(crate) fn call<T>(&self, run: impl FnOnce() -> T) -> T {
        if Simulated::even_if_bypassed().is_some() {
            return run();
        }
        let (mut run, mut result) = (Some(run), None);
        let mut job = || result = run.take().map(|run| catch_unwind(AssertUnwindSafe(run)));
        let job: *mut (dyn FnMut() + '_) = &raw mut job;
        // SAFETY: this function returns only after the job has.
        let job = Job(unsafe { std::mem::transmute::<*mut dyn FnMut(), *mut dyn FnMut()>(job) });
        self.jobs.as_ref().and_then(|jobs| jobs.send(job).ok()).expect("the thread takes jobs");
        self.done.recv().expect("the thread catches panics");
        result.expect("the job has run").unwrap_or_else(|panic| resume_unwind(panic))
    }

    /// Records that the run has made progress.
    pub(crate) fn step(&self, time: Time) {
        isolation::note_step(time);
        self.watchdog.iter().for_each(|watchdog| watchdog.step(time));
    }
}

impl Drop for RunThread {
    fn drop(&mut self) {
        self.jobs.take();
        drop(self.thread.take().map(JoinHandle::join));
    }
}

/// Pins the run to one processor. Its threads take turns, which is several times faster that way. A store that sizes a
/// pool by the number of processors also gets the same number on every machine.
fn stay_on_this_processor() {
    // SAFETY: an empty set consists of zeros, and the call gets its size. If it fails, the run is only slower.
    unsafe {
        let Ok(processor @ ..1_024) = usize::try_from(libc::sched_getcpu()) else { return };
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        libc::CPU_SET(processor, &mut set);
        libc::sched_setaffinity(0, size_of_val(&set), &set);
    }
}
