//! Lets the threads of a run share the simulator's state, which has no locks.

use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};
use std::pin::Pin;
use std::task::{Context, Poll};

use super::platform::{self, RunId};

/// A value that only the threads of its run may use. Any other thread panics if it tries, and leaks the value if it
/// drops it.
pub(crate) struct InRun<T> {
    value: ManuallyDrop<T>,
    run: RunId,
}

// SAFETY: every access checks that the thread belongs to the run. These threads take turns, and each turn happens after
// the one before.
unsafe impl<T> Send for InRun<T> {}
// SAFETY: see `Send`.
unsafe impl<T> Sync for InRun<T> {}

/// Lets OpenRaft poll a future of the simulator on any thread of its node.
pub(crate) fn in_run<F: Future>(future: F) -> InRun<Pin<Box<F>>> {
    InRun::new(Box::pin(future))
}

impl<T> InRun<T> {
    pub(crate) fn new(value: T) -> Self {
        Self { value: ManuallyDrop::new(value), run: RunId::current() }
    }

    pub(crate) fn into_inner(self) -> T {
        self.check();
        // SAFETY: the wrapper is not dropped, so nothing uses the value after this.
        unsafe { ManuallyDrop::take(&mut ManuallyDrop::new(self).value) }
    }

    fn check(&self) {
        assert!(
            self.run == RunId::current(),
            "a thread that is not simulated has used a part of the simulation"
        );
        platform::note_shared_state();
    }
}

impl<T> Deref for InRun<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.check();
        &self.value
    }
}

impl<T> DerefMut for InRun<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.check();
        &mut self.value
    }
}

impl<T: Clone> Clone for InRun<T> {
    fn clone(&self) -> Self {
        Self::new(T::clone(self))
    }
}

impl<F: Future + Unpin> Future for InRun<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<F::Output> {
        platform::poll_in_node(|| Pin::new(&mut **self).poll(task))
    }
}

impl<T> Drop for InRun<T> {
    fn drop(&mut self) {
        if self.run == RunId::current() {
            // SAFETY: nothing uses the value after this.
            unsafe { ManuallyDrop::drop(&mut self.value) };
        }
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;

    #[test]
    fn a_thread_outside_the_run_can_neither_use_nor_drop_the_value() {
        let value = Rc::new(7);
        let shared = InRun::new(Rc::clone(&value));
        assert!(std::thread::spawn(move || **shared).join().is_err());
        assert_eq!(Rc::strong_count(&value), 2);
    }
}
