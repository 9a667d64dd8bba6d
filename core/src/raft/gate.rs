//! A gate that pauses tasks between two steps of their work.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Poll, Waker};

/// A gate. It starts open.
#[derive(Default)]
pub struct Gate {
    closed: Cell<bool>,
    /// Wakes the tasks that wait: such as the one that applies entries, and those of health checks.
    waiting: RefCell<Vec<Waker>>,
}

impl Gate {
    /// Whether it is closed.
    pub(crate) fn is_closed(&self) -> bool {
        self.closed.get()
    }

    /// Closes the gate: tasks wait before their next step.
    pub fn close(&self) {
        self.closed.set(true);
    }

    /// Opens the gate and wakes the tasks, in the order in which they came.
    pub fn open(&self) {
        self.closed.set(false);
        let waiting = self.waiting.take();
        waiting.into_iter().for_each(Waker::wake);
    }

    /// Returns once the gate is open.
    pub fn pass(&self) -> impl Future<Output = ()> {
        poll_fn(|cx| {
            if !self.closed.get() {
                return Poll::Ready(());
            }
            let mut waiting = self.waiting.borrow_mut();
            // A health check that was given up leaves its waker until the gate opens. Checks are seconds apart.
            if !waiting.iter().any(|waker| waker.will_wake(cx.waker())) {
                waiting.push(cx.waker().clone());
            }
            Poll::Pending
        })
    }
}
