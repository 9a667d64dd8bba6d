//! A place for the waker of one waiting task.
//!
//! It keeps the waker between waits. The same task usually waits again, and cloning its waker is
//! the most expensive part of a wait.

use std::cell::Cell;
use std::task::Waker;

/// The waker of a task, and whether the task is waiting.
#[derive(Default)]
pub(super) struct WakerSlot {
    waiting: Cell<bool>,
    waker: Cell<Option<Waker>>,
}

impl WakerSlot {
    /// Registers `waker` for the next wake-up.
    pub(super) fn wait(&self, waker: &Waker) {
        let kept = self.waker.take().filter(|kept| kept.will_wake(waker));
        self.waker.set(Some(kept.unwrap_or_else(|| waker.clone())));
        self.waiting.set(true);
    }

    /// Cancels the wait.
    pub(super) fn stop(&self) {
        self.waiting.set(false);
    }

    /// Wakes the task if it is waiting.
    pub(super) fn wake(&self) {
        if let Some(waker) = self.take() {
            waker.wake_by_ref();
            self.keep(waker);
        }
    }

    /// Takes the waker if the task is waiting, and ends the wait.
    pub(super) fn take(&self) -> Option<Waker> {
        if self.waiting.replace(false) { self.waker.take() } else { None }
    }

    /// Puts a waker back for the next wait, unless there is a newer one.
    pub(super) fn keep(&self, waker: Waker) {
        let newer = self.waker.take();
        self.waker.set(newer.or(Some(waker)));
    }
}
