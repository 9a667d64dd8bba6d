//! Simulates the latency of a node's flushes.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use futures::channel::oneshot;
use shardscope_runtime::runtime::{Owner, Runtime, Time};

/// The latency of a flush without faults.
pub(crate) const FLUSH: Duration = Duration::from_millis(1);

/// A disk that performs one flush at a time.
pub(crate) struct Disk {
    runtime: Runtime,
    owner: Owner,
    pub(crate) latency: Cell<Duration>,
    /// When all queued flushes will be complete.
    busy_until: Cell<Time>,
    /// The blocked flushes, while the disk is held. Each continues when its sender is dropped.
    held: RefCell<Option<Vec<oneshot::Sender<()>>>>,
}

impl Disk {
    pub(super) fn new(runtime: Runtime, owner: Owner) -> Self {
        let (busy_until, held) = Default::default();
        Self { runtime, owner, latency: Cell::new(FLUSH), busy_until, held }
    }

    /// Queues a flush. Returns the time at which it and all earlier ones will be complete.
    pub(super) fn start_flush(&self) -> Time {
        let done = self.runtime.now().max(self.busy_until.get()) + self.latency.get();
        self.busy_until.set(done);
        done
    }

    /// Waits for a flush that is due at `done`.
    pub(super) async fn end_flush(&self, done: Time) {
        let (sender, receiver) = oneshot::channel::<()>();
        self.runtime.at(done, self.owner, move || drop(sender));
        // The timer drops the sender.
        let _ = receiver.await;
        let released = self.held.borrow_mut().as_mut().map(|waiting| {
            let (sender, receiver) = oneshot::channel();
            waiting.push(sender);
            receiver
        });
        if let Some(released) = released {
            let _ = released.await;
        }
    }

    pub(crate) async fn flush(&self) {
        self.end_flush(self.start_flush()).await;
    }

    /// Blocks or unblocks all flushes. Returns whether anything changed.
    pub(crate) fn hold(&self, is_held: bool) -> bool {
        let changes = self.is_held() != is_held;
        if changes {
            self.held.replace(is_held.then(Vec::new));
        }
        changes
    }

    pub(crate) fn is_held(&self) -> bool {
        self.held.borrow().is_some()
    }

    /// The time until all queued flushes are complete.
    pub(crate) fn backlog(&self) -> Duration {
        let now = self.runtime.now();
        self.busy_until.get().max(now).since(now)
    }

    pub(super) fn crash(&self) {
        self.busy_until.set(Time::ZERO);
    }
}
