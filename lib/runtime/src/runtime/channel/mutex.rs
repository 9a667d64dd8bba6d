//! A mutex that can be held across an await. Tasks get it in order of arrival.

use std::cell::{RefCell, RefMut};
use std::fmt;
use std::ops::{Deref, DerefMut};

use super::semaphore::Semaphore;

/// A value that one task at a time can lock.
pub struct Mutex<T> {
    turn: Semaphore,
    value: RefCell<T>,
}

impl<T> Mutex<T> {
    /// An unlocked mutex.
    pub fn new(value: T) -> Mutex<T> {
        Mutex { turn: Semaphore::new(1), value: RefCell::new(value) }
    }

    /// Waits until the mutex is free, and locks it.
    pub async fn lock(&self) -> Guard<'_, T> {
        let turn = self.turn.acquire().await;
        assert!(turn, "the semaphore of a mutex is never closed");
        let value = self.value.borrow_mut();
        Guard { value, turn: Turn(&self.turn) }
    }
}

/// Access to the value. Dropping it unlocks the mutex for the next task.
pub struct Guard<'a, T> {
    // The fields drop in this order: the borrow must end before the next task is woken.
    value: RefMut<'a, T>,
    #[expect(dead_code, reason = "held for its drop")]
    turn: Turn<'a>,
}

struct Turn<'a>(&'a Semaphore);

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.0.release();
    }
}

impl<T> Deref for Guard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Guard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.value
    }
}

impl<T> fmt::Debug for Mutex<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mutex").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;
    use std::task::Poll;

    use super::super::testing::{WakeCounter, poll};
    use super::*;

    #[test]
    fn dropping_the_guard_wakes_the_next_task() {
        let counter = Arc::new(WakeCounter::default());
        let mutex = Mutex::new(1);
        let Poll::Ready(mut guard) = poll(&mut pin!(mutex.lock())) else {
            panic!("the mutex is free")
        };
        let mut waiting = Box::pin(mutex.lock());
        assert!(counter.poll(&mut waiting).is_pending());
        *guard += 1;
        assert_eq!(counter.take_count(), 0);
        drop(guard);
        assert_eq!(counter.take_count(), 1);
        assert!(poll(&mut pin!(mutex.lock())).is_pending(), "the waiting task comes first");
        assert!(matches!(poll(&mut waiting), Poll::Ready(guard) if *guard == 2));
    }
}
