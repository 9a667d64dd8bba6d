//! The queue of woken tasks, in the order in which they were woken.
//!
//! A `Waker` must be `Send` and `Sync`, so it cannot hold the queue. If its runtime is the current
//! one, it finds the queue through the context, without a lock. Otherwise, for example when the
//! host sends on a channel, it adds the task to a list behind a mutex. Every queue operation first
//! takes over that list, so the order is preserved. The context is four times as fast as the mutex
//! alone.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Wake;

use super::context;
use super::rng::Rng;

/// Identifies a task. Has no effect once the task has completed or was killed.
#[derive(Copy, Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TaskId {
    pub(super) index: u32,
    pub(super) generation: u32,
}

impl TaskId {
    /// An id that no task ever has.
    pub(super) const NONE: TaskId = TaskId { index: u32::MAX, generation: 0 };
}

/// The woken tasks, first woken first.
#[derive(Default)]
pub(super) struct ReadyQueue {
    queue: RefCell<VecDeque<TaskId>>,
    external: Arc<ExternalWakes>,
    /// Whether external wake-ups wait for [`ReadyQueue::admit`].
    holds_external: Cell<bool>,
}

/// Tasks that were woken while their runtime was not the current one.
#[derive(Default)]
pub(super) struct ExternalWakes {
    filled: AtomicBool,
    tasks: Mutex<VecDeque<TaskId>>,
}

impl ReadyQueue {
    /// Appends a task.
    pub(super) fn push(&self, task: TaskId) {
        let mut queue = self.queue.borrow_mut();
        self.take_over(&mut queue);
        queue.push_back(task);
    }

    /// Takes the first task.
    pub(super) fn pop(&self) -> Option<TaskId> {
        let mut queue = self.queue.borrow_mut();
        self.take_over(&mut queue);
        queue.pop_front()
    }

    /// Takes a random task.
    pub(super) fn pop_random(&self, rng: &mut Rng) -> Option<TaskId> {
        let mut queue = self.queue.borrow_mut();
        self.take_over(&mut queue);
        match queue.len() {
            0 | 1 => queue.pop_front(),
            len => queue.swap_remove_back(rng.index(len)),
        }
    }

    fn take_over(&self, queue: &mut VecDeque<TaskId>) {
        if !self.holds_external.get() {
            self.external.drain_into(queue);
        }
    }

    /// From now on, external wake-ups wait for [`ReadyQueue::admit`].
    pub(super) fn hold_external(&self) {
        self.holds_external.set(true);
    }

    /// Adds the external wake-ups, in an order that does not depend on when they arrived. Returns whether there were
    /// any.
    pub(super) fn admit(&self) -> bool {
        let mut woken = VecDeque::new();
        self.external.drain_into(&mut woken);
        woken.make_contiguous().sort_unstable();
        let is_woken = !woken.is_empty();
        self.queue.borrow_mut().append(&mut woken);
        is_woken
    }

    /// The list for wake-ups from outside the runtime.
    pub(super) fn external(&self) -> &Arc<ExternalWakes> {
        &self.external
    }

    /// Removes all tasks.
    pub(super) fn clear(&self) {
        let mut queue = self.queue.borrow_mut();
        self.external.drain_into(&mut queue);
        queue.clear();
    }
}

impl ExternalWakes {
    fn push(&self, task: TaskId) {
        self.tasks.lock().expect(NO_PANIC).push_back(task);
        self.filled.store(true, Ordering::Release);
    }

    fn drain_into(&self, queue: &mut VecDeque<TaskId>) {
        if self.filled.load(Ordering::Acquire) {
            self.filled.store(false, Ordering::Release);
            queue.append(&mut self.tasks.lock().expect(NO_PANIC));
        }
    }
}

/// Why the lock is never poisoned.
const NO_PANIC: &str = "nothing that holds the lock can panic";

/// The state that all wakers of one task share.
pub(super) struct TaskWaker {
    index: u32,
    generation: AtomicU32,
    /// True while the task is in the queue, and after it has ended.
    ignores_wakes: AtomicBool,
    external: Arc<ExternalWakes>,
}

impl TaskWaker {
    /// A waker that ignores wake-ups until [`TaskWaker::accept_wakes`].
    pub(super) fn new(task: TaskId, external: Arc<ExternalWakes>) -> TaskWaker {
        let generation = AtomicU32::new(task.generation);
        TaskWaker { index: task.index, generation, ignores_wakes: AtomicBool::new(true), external }
    }

    /// From now on, a wake-up adds the task to the queue.
    pub(super) fn accept_wakes(&self) {
        self.ignores_wakes.store(false, Ordering::Release);
    }

    /// From now on, wake-ups have no effect.
    pub(super) fn ignore_wakes(&self) {
        self.ignores_wakes.store(true, Ordering::Release);
    }

    /// Reuses the waker for the next task in the same slot.
    pub(super) fn set_generation(&self, generation: u32) {
        self.generation.store(generation, Ordering::Release);
    }
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        // A load and a store are faster than a swap. With a race, a task would be polled once too
        // often, which is harmless.
        if self.ignores_wakes.load(Ordering::Acquire) {
            return;
        }
        self.ignores_wakes.store(true, Ordering::Release);
        let generation = self.generation.load(Ordering::Acquire);
        let task = TaskId { index: self.index, generation };
        let running = context::with(|runtime, _| {
            let ready = runtime.ready();
            let own = Arc::ptr_eq(ready.external(), &self.external);
            if own {
                ready.push(task);
            }
            own
        });
        if running != Some(true) {
            self.external.push(task);
        }
    }
}
