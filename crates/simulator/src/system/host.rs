//! The machine of a node. It outlives the node's processes.

use std::any::Any;
use std::backtrace::Backtrace;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{self, ThreadId};

use shardscope_runtime::runtime::Rng;

use super::files::{Files, PowerLoss};
use super::in_run::InRun;
use super::panics::Panic;

/// The files of a node, and whether its process is about to end.
pub(crate) struct Host {
    pub(crate) files: Arc<Files>,
    /// The first panic in any task or thread of its process.
    panic: Mutex<Option<(Panic, ThreadId)>>,
    has_panicked: AtomicBool,
    /// Whether a report will show a panic. A backtrace takes a global lock, on which a forked run can hang.
    pub(crate) takes_backtraces: AtomicBool,
    /// What a whole node needs to create Raft, on whichever thread it does that.
    starting: Mutex<Option<InRun<Box<dyn Any>>>>,
}

impl Host {
    /// With `power_loss`, its crashes are power losses, and `rng` decides what they keep.
    pub(crate) fn new(power_loss: Option<PowerLoss>, rng: Rng) -> Arc<Self> {
        let files = Files::new(power_loss, rng);
        let (panic, has_panicked, takes_backtraces, starting) = Default::default();
        Arc::new(Self { files, panic, has_panicked, takes_backtraces, starting })
    }

    pub(crate) fn replace_starting(&self, new: Option<Box<dyn Any>>) -> Option<Box<dyn Any>> {
        let mut starting = self.starting.lock().expect("nothing panics with this lock");
        std::mem::replace(&mut *starting, new.map(InRun::new)).map(InRun::into_inner)
    }

    /// Whether its process has crashed or panicked in this step. Anything that the process does afterwards is ignored.
    pub(crate) fn is_stopping(&self) -> bool {
        self.files.has_crashed() || self.has_panicked.load(Ordering::Relaxed)
    }

    pub(super) fn panicked(&self, mut panic: Panic) {
        if !self.is_stopping() {
            panic.backtrace =
                self.takes_backtraces.load(Ordering::Relaxed).then(Backtrace::capture);
            *self.panic() = Some((panic, thread::current().id()));
            self.has_panicked.store(true, Ordering::Relaxed);
        }
    }

    pub(crate) fn take_panic(&self) -> Option<Panic> {
        self.has_panicked.store(false, Ordering::Relaxed);
        self.panic().take().map(|(panic, _)| panic)
    }

    /// The application's code has returned normally. If it has panicked on this thread, it has also caught that panic.
    pub(crate) fn forget_caught_panic(&self) {
        if self.has_panicked.load(Ordering::Relaxed)
            && self.panic().take_if(|(_, thread)| *thread == thread::current().id()).is_some()
        {
            self.has_panicked.store(false, Ordering::Relaxed);
        }
    }

    fn panic(&self) -> MutexGuard<'_, Option<(Panic, ThreadId)>> {
        self.panic.lock().expect("nothing panics with this lock")
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        self.files.release();
    }
}
