//! The table of tasks, with their futures and owners.
//!
//! It never polls or drops a future but returns it to the executor, so that no foreign code runs
//! while the table is borrowed.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Waker;

use super::context::Owner;
use super::ready::{ExternalWakes, TaskId, TaskWaker};
use crate::order::Order;

/// A task's future.
pub(super) type BoxTask = Pin<Box<dyn Future<Output = ()>>>;

/// Number of waker handles that a [`Slot`] holds itself.
const OWN_HANDLES: usize = 2;

/// All tasks that have not completed.
#[derive(Default)]
pub(super) struct TaskTable {
    slots: Vec<Slot>,
    /// Slots without a task. The last one freed is reused first.
    free: Vec<u32>,
    /// Number of tasks spawned so far.
    spawned: u64,
}

struct Slot {
    generation: u32,
    /// Two handles on the task's waker: one to control it, and one as a `Waker` for polls. If no
    /// other handles exist, the next task in this slot reuses them.
    waker: Option<(Arc<TaskWaker>, Waker)>,
    task: Option<Task>,
}

struct Task {
    owner: Owner,
    /// Number of tasks spawned before this one. Tasks that are killed together are dropped in this
    /// order.
    serial: u64,
    /// The type name of the future, for the livelock message.
    name: &'static str,
    /// `None` while the task is being polled.
    future: Option<BoxTask>,
}

/// A task that is being polled.
pub(super) struct PolledTask {
    pub(super) owner: Owner,
    pub(super) future: BoxTask,
    pub(super) waker: (Arc<TaskWaker>, Waker),
}

impl TaskTable {
    /// Adds a task. The caller must put it into the ready queue, because it ignores wake-ups until
    /// its first poll.
    pub(super) fn insert(
        &mut self,
        owner: Owner,
        name: &'static str,
        future: BoxTask,
        external: &Arc<ExternalWakes>,
    ) -> TaskId {
        let serial = self.spawned;
        self.spawned += 1;
        let index = self.free.pop().unwrap_or_else(|| {
            self.slots.push(Slot { generation: 0, waker: None, task: None });
            u32::try_from(self.slots.len() - 1).expect("memory runs out long before 2^32 tasks")
        });
        let slot = &mut self.slots[index as usize];
        let id = TaskId { index, generation: slot.generation };
        match &slot.waker {
            Some((waker, _)) if Arc::strong_count(waker) == OWN_HANDLES => {
                waker.set_generation(id.generation);
            }
            _ => {
                let waker = Arc::new(TaskWaker::new(id, external.clone()));
                slot.waker = Some((waker.clone(), Waker::from(waker)));
            }
        }
        slot.task = Some(Task { owner, serial, name, future: Some(future) });
        id
    }

    /// The task's owner, if the task exists.
    pub(super) fn owner(&self, id: TaskId) -> Option<Owner> {
        self.live(id).map(|task| task.owner)
    }

    /// The type name of the task's future, if the task exists.
    pub(super) fn name(&self, id: TaskId) -> Option<&'static str> {
        self.live(id).map(|task| task.name)
    }

    /// Takes the task out for a poll. From now on it accepts wake-ups.
    pub(super) fn take_for_poll(&mut self, id: TaskId) -> Option<PolledTask> {
        let slot = self.slots.get_mut(id.index as usize)?;
        if slot.generation != id.generation {
            return None;
        }
        let task = slot.task.as_mut()?;
        let future = task.future.take()?;
        let waker = slot.waker.take().expect("a task that is not being polled has its wakers");
        waker.0.accept_wakes();
        Some(PolledTask { owner: task.owner, future, waker })
    }

    /// Puts a task back after a poll. Returns its future if the task was killed during the poll.
    pub(super) fn put_back(&mut self, id: TaskId, polled: PolledTask) -> Option<BoxTask> {
        let slot = &mut self.slots[id.index as usize];
        match &mut slot.task {
            Some(task) if slot.generation == id.generation => {
                slot.waker = Some(polled.waker);
                task.future = Some(polled.future);
                None
            }
            _ => {
                polled.waker.0.ignore_wakes();
                Some(polled.future)
            }
        }
    }

    /// Removes a completed task. Returns false if it was killed during the poll.
    pub(super) fn finish(&mut self, id: TaskId, waker: (Arc<TaskWaker>, Waker)) -> bool {
        waker.0.ignore_wakes();
        let slot = &mut self.slots[id.index as usize];
        let was_alive = slot.generation == id.generation && slot.task.take().is_some();
        if was_alive {
            slot.waker = Some(waker);
            self.free_slot(id.index);
        }
        was_alive
    }

    /// Removes all tasks whose owner is `selected`, in the order in which they were spawned.
    ///
    /// A task that is being polled has no future here, because the executor holds it.
    pub(super) fn remove_all(
        &mut self,
        selected: impl Fn(Owner) -> bool,
    ) -> Vec<(Owner, Option<BoxTask>)> {
        let mut removed = Vec::new();
        for index in 0..self.slots.len() {
            let slot = &mut self.slots[index];
            let Some(task) = slot.task.take_if(|task| selected(task.owner)) else {
                continue;
            };
            if let Some((waker, _)) = &slot.waker {
                waker.ignore_wakes();
            }
            removed.push(task);
            self.free_slot(u32::try_from(index).expect("insert made the index from a u32"));
        }
        removed.order_by_key(|task| task.serial);
        removed.into_iter().map(|task| (task.owner, task.future)).collect()
    }

    /// Number of tasks of `owner`.
    pub(super) fn count(&self, owner: Owner) -> usize {
        let tasks = self.slots.iter().filter_map(|slot| slot.task.as_ref());
        tasks.filter(|task| task.owner == owner).count()
    }

    fn live(&self, id: TaskId) -> Option<&Task> {
        let slot = self.slots.get(id.index as usize)?;
        slot.task.as_ref().filter(|_| slot.generation == id.generation)
    }

    fn free_slot(&mut self, index: u32) {
        let slot = &mut self.slots[index as usize];
        slot.generation = slot.generation.wrapping_add(1);
        self.free.push(index);
    }
}
