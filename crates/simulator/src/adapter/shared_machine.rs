//! Who may use the application's state machine: OpenRaft, the check after a snapshot, or the application itself.
//!
//! A snapshot builder runs beside OpenRaft's calls, and then reads the current snapshot. The application must get its
//! state machine without waiting, so once it has asked for it, that read goes through OpenRaft's queue instead.
#![cfg_attr(
    not(feature = "alpha-25"),
    allow(dead_code, reason = "only OpenRaft 0.10 lends it out")
)]

use std::cell::{Cell, OnceCell, RefCell};
use std::future::poll_fn;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::task::Poll;

use futures::FutureExt as _;
use futures::future::LocalBoxFuture;
use futures::lock::{Mutex, OwnedMutexGuard};
use futures::task::AtomicWaker;

use crate::raft::Applied;
use crate::stores::Undropped;
use crate::system::is_on_worker;

/// Reads the end of the current snapshot.
type Read = LocalBoxFuture<'static, Option<Applied>>;
pub(super) type Loan<S> = OwnedMutexGuard<Undropped<S>>;

pub(super) struct SharedMachine<S: 'static> {
    pub(super) machine: Arc<Mutex<Undropped<S>>>,
    /// Queues a read. It is set once Raft runs.
    pub(super) queue: OnceCell<Box<dyn Fn() -> Read>>,
    was_lent: Cell<bool>,
    /// The direct read in progress, and its task.
    read: RefCell<Weak<RefCell<Option<Read>>>>,
    reader: AtomicWaker,
}

impl<S> SharedMachine<S> {
    pub(super) fn new(machine: Undropped<S>) -> Self {
        let (queue, was_lent, read, reader) = Default::default();
        Self { machine: Arc::new(Mutex::new(machine)), queue, was_lent, read, reader }
    }

    /// Cancels a direct read. It must be called between OpenRaft's calls.
    pub(super) fn lend(&self) -> Loan<S> {
        self.was_lent.set(true);
        drop(self.read.take().upgrade().map(|read| read.take()));
        self.reader.wake();
        self.machine.try_lock_owned().expect("no call is in progress")
    }

    pub(super) async fn read(&self, direct: Read) -> Option<Applied> {
        let Some(queue) = self.queue.get() else { return direct.await };
        // A read that blocks its worker could not be cancelled.
        let direct =
            Rc::new(RefCell::new(Some(direct).filter(|_| !self.was_lent.get() && !is_on_worker())));
        self.read.replace(Rc::downgrade(&direct));
        let found = poll_fn(|task| {
            self.reader.register(task.waker());
            direct
                .borrow_mut()
                .as_mut()
                .map_or(Poll::Ready(None), |read| read.poll_unpin(task).map(Some))
        });
        match found.await {
            Some(found) => found,
            None => queue().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::pin::pin;

    use super::*;

    #[test]
    fn a_loan_moves_a_read_in_progress_to_the_queue() {
        let shared = SharedMachine::new(Undropped::new(7, &Rc::default()));
        shared.queue.get_or_init(|| Box::new(|| Box::pin(ready(None))));
        let machine = Arc::clone(&shared.machine);
        let mut read = pin!(shared.read(Box::pin(async move {
            let _locked = machine.lock().await;
            pending().await
        })));
        assert!(read.as_mut().now_or_never().is_none());
        assert_eq!(**shared.lend(), 7);
        assert!(read.now_or_never().is_some());
    }
}
