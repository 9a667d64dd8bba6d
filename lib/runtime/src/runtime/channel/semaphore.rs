//! A semaphore that hands out permits in order of arrival.
//!
//! As in tokio's semaphore, a released permit goes directly to the task that has waited longest, so
//! no later task can overtake it.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

/// The permits, and the tasks that wait for one.
pub(super) struct Semaphore(RefCell<State>);

struct State {
    free: usize,
    /// Whether the semaphore is closed: no more permits are handed out.
    closed: bool,
    /// The waiting tasks, by ticket number, ascending.
    waiting: VecDeque<(u64, Waker)>,
    /// Tickets that have a permit but were not polled since.
    granted: VecDeque<u64>,
    next_ticket: u64,
}

impl Semaphore {
    pub(super) fn new(free: usize) -> Semaphore {
        Semaphore(RefCell::new(State {
            free,
            closed: false,
            waiting: VecDeque::new(),
            granted: VecDeque::new(),
            next_ticket: 0,
        }))
    }

    /// Waits for a permit.
    pub(super) fn acquire(&self) -> Acquire<'_> {
        Acquire { semaphore: self, ticket: None }
    }

    /// Returns a permit.
    pub(super) fn release(&self) {
        let mut state = self.0.borrow_mut();
        let Some((ticket, waker)) = state.waiting.pop_front() else {
            state.free += 1;
            return;
        };
        state.granted.push_back(ticket);
        drop(state);
        waker.wake();
    }

    /// Rejects all waiting and future tasks.
    pub(super) fn close(&self) {
        let mut state = self.0.borrow_mut();
        state.closed = true;
        let waiting = std::mem::take(&mut state.waiting);
        drop(state);
        for (_, waker) in waiting {
            waker.wake();
        }
    }
}

/// Completes with true if a permit was acquired, and with false if the semaphore is closed.
pub(super) struct Acquire<'a> {
    semaphore: &'a Semaphore,
    /// The ticket. Drawn when the task first has to wait.
    ticket: Option<u64>,
}

impl Future for Acquire<'_> {
    type Output = bool;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<bool> {
        let mut state = self.semaphore.0.borrow_mut();
        if state.closed {
            return Poll::Ready(false);
        }
        let Some(ticket) = self.ticket else {
            if state.free > 0 {
                state.free -= 1;
                return Poll::Ready(true);
            }
            let ticket = state.next_ticket;
            state.next_ticket += 1;
            state.waiting.push_back((ticket, cx.waker().clone()));
            drop(state);
            self.ticket = Some(ticket);
            return Poll::Pending;
        };
        if let Some(granted) = state.granted.iter().position(|&other| other == ticket) {
            state.granted.remove(granted);
            drop(state);
            self.ticket = None;
            return Poll::Ready(true);
        }
        if let Ok(place) = state.waiting.binary_search_by_key(&ticket, |&(other, _)| other) {
            state.waiting[place].1.clone_from(cx.waker());
        }
        Poll::Pending
    }
}

/// Leaves the queue. If a permit was already granted, it goes to the next task.
impl Drop for Acquire<'_> {
    fn drop(&mut self) {
        let Some(ticket) = self.ticket else { return };
        let mut state = self.semaphore.0.borrow_mut();
        if let Some(granted) = state.granted.iter().position(|&other| other == ticket) {
            state.granted.remove(granted);
            drop(state);
            self.semaphore.release();
        } else if let Ok(place) = state.waiting.binary_search_by_key(&ticket, |&(other, _)| other) {
            let left = state.waiting.remove(place);
            drop(state);
            drop(left);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::super::testing::{WakeCounter, poll};
    use super::*;

    #[test]
    fn the_task_that_waits_longest_comes_first() {
        let semaphore = Semaphore::new(1);
        assert_eq!(poll(&mut semaphore.acquire()), Poll::Ready(true));
        let counters = [(); 3].map(|()| Arc::new(WakeCounter::default()));
        let mut waiting = [(); 3].map(|()| semaphore.acquire());
        for (acquire, counter) in waiting.iter_mut().zip(&counters) {
            assert!(counter.poll(acquire).is_pending());
        }

        semaphore.release();
        assert_eq!(counters.each_ref().map(|counter| counter.take_count()), [1, 0, 0]);
        assert!(
            poll(&mut semaphore.acquire()).is_pending(),
            "the permit belongs to the first in line"
        );
        assert!(poll(&mut waiting[1]).is_pending(), "the first in line is served first");
        assert_eq!(poll(&mut waiting[0]), Poll::Ready(true));
    }

    #[test]
    fn a_cancelled_wait_passes_its_permit_on() {
        let semaphore = Semaphore::new(0);
        let counter = Arc::new(WakeCounter::default());
        let (mut first, mut second, mut third) =
            (semaphore.acquire(), semaphore.acquire(), semaphore.acquire());
        assert!(poll(&mut first).is_pending());
        assert!(poll(&mut second).is_pending());
        assert!(counter.poll(&mut third).is_pending());
        drop(second);
        semaphore.release();
        assert_eq!(counter.take_count(), 0, "the first one has the permit");
        drop(first);
        assert_eq!(counter.take_count(), 1, "the third one is now the first in line");
        assert_eq!(poll(&mut third), Poll::Ready(true));

        drop(third);
        semaphore.release();
        assert_eq!(poll(&mut semaphore.acquire()), Poll::Ready(true));
        assert!(poll(&mut semaphore.acquire()).is_pending());
    }

    #[test]
    fn the_task_that_polled_last_is_woken() {
        let (first, last) = (Arc::new(WakeCounter::default()), Arc::new(WakeCounter::default()));
        let semaphore = Semaphore::new(0);
        let mut waiting = semaphore.acquire();
        assert!(first.poll(&mut waiting).is_pending());
        assert!(last.poll(&mut waiting).is_pending());
        semaphore.release();
        assert_eq!((first.take_count(), last.take_count()), (0, 1));
    }

    #[test]
    fn closing_rejects_everyone() {
        let semaphore = Semaphore::new(0);
        let counter = Arc::new(WakeCounter::default());
        let mut waiting = semaphore.acquire();
        assert!(counter.poll(&mut waiting).is_pending());
        semaphore.close();
        assert_eq!(counter.take_count(), 1);
        assert_eq!(poll(&mut waiting), Poll::Ready(false));
        assert_eq!(poll(&mut semaphore.acquire()), Poll::Ready(false));
    }
}
