//! Polls ready tasks one after the other, and kills tasks by owner.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::task::{Context, Poll};

use serde::{Deserialize, Serialize};

use super::context::{self, Entered};
use super::ready::TaskId;
use super::tasks::{BoxTask, PolledTask};
use super::{Owner, Runtime};
use crate::order::Order;

/// Maximum number of polls at one instant of virtual time. More polls indicate a livelock. A busy instant of a large
/// cluster needs a few thousand.
const POLLS_PER_INSTANT_MAX: u64 = 1_000_000;

/// Number of polls before that limit in which each task's polls are counted, for the panic message.
const POLLS_SAMPLED: u64 = 10_000;

/// Number of tasks that the panic message names.
const BUSIEST_NAMED: usize = 5;

/// Maximum number of times that killing an owner's tasks may spawn new ones for the same owner.
const KILL_ROUNDS_MAX: usize = 1_000;

/// The order of tasks that are ready at the same instant.
#[derive(Copy, Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WakeOrder {
    /// First woken, first polled.
    #[default]
    Fifo,
    /// Drawn from the seed, to explore other schedules.
    Seeded,
}

impl Runtime {
    /// Spawns `future` as a task of `owner`. It is first polled when the runtime next runs its ready tasks.
    ///
    /// After [`Runtime::shutdown`] it is dropped instead.
    pub fn spawn<F: Future<Output = ()> + 'static>(&self, owner: Owner, future: F) -> TaskId {
        self.spawn_named(owner, std::any::type_name::<F>(), Box::pin(future))
    }

    /// Like [`Runtime::spawn`], with a name for the livelock message.
    pub(super) fn spawn_named(&self, owner: Owner, name: &'static str, future: BoxTask) -> TaskId {
        if self.0.closed.get() {
            drop(future);
            return TaskId::NONE;
        }
        #[cfg(not(target_arch = "wasm32"))]
        let future = match self.0.spawn_hook.get() {
            Some(hook) => hook(future),
            None => future,
        };
        self.0.nodes.borrow_mut().get_mut(owner.node).tasks += 1;
        let mut tasks = self.0.tasks.borrow_mut();
        let id = tasks.insert(owner, name, future, self.0.ready.external());
        self.0.ready.push(id);
        id
    }

    /// Polls tasks until none is ready. Returns the number of polls.
    ///
    /// Panics on a livelock, after a million polls at the same instant.
    #[doc(hidden)]
    pub fn run_ready(&self) -> u64 {
        self.start_running().run_ready()
    }

    /// Makes this runtime the current one. Panics if it is already polling tasks.
    pub(super) fn start_running(&self) -> Running<'_> {
        let reentrant = self.0.running.replace(true);
        assert!(!reentrant, "a task or timer called run_ready, which is not reentrant");
        Running { runtime: self, _entered: context::enter(self.clone(), Owner::WORLD) }
    }

    /// Drops all tasks and timers of a node, and what their destructors spawn for the same node.
    /// Returns the number of tasks.
    ///
    /// A task may kill its own node. It is then dropped when its current poll returns.
    #[doc(hidden)]
    pub fn kill_node(&self, node: u16) -> usize {
        self.kill(|owner| owner.node == node)
    }

    /// Drops all tasks and timers of exactly this owner. Returns the number of tasks.
    #[doc(hidden)]
    pub fn kill_scope(&self, owner: Owner) -> usize {
        self.kill(|other| other == owner)
    }

    pub(super) fn kill(&self, selected: impl Fn(Owner) -> bool) -> usize {
        let mut killed = 0;
        for _ in 0..KILL_ROUNDS_MAX {
            let tasks = self.0.tasks.borrow_mut().remove_all(&selected);
            let timers = self.0.timers.borrow_mut().remove_all(&selected);
            if tasks.is_empty() && timers.is_empty() {
                return killed;
            }
            killed += tasks.len();
            let mut nodes = self.0.nodes.borrow_mut();
            for (owner, _) in &tasks {
                nodes.get_mut(owner.node).tasks -= 1;
            }
            for (owner, _) in &timers {
                nodes.get_mut(owner.node).timers -= 1;
            }
            drop(nodes);
            for (owner, task) in tasks {
                self.enter(owner, || drop(task));
            }
            for (owner, timer) in timers {
                self.enter(owner, || drop(timer));
            }
        }
        panic!("killed tasks keep spawning new ones, even after {KILL_ROUNDS_MAX} rounds");
    }

    fn describe_livelock(&self, busiest: &BTreeMap<TaskId, u64>) -> String {
        let mut by_polls: Vec<_> = busiest.iter().map(|(&id, &polls)| (polls, id)).collect();
        by_polls.order_by_key(|most| Reverse(*most));
        let mut text = format!(
            "livelock at {}: {POLLS_PER_INSTANT_MAX} polls and tasks still wake each other; \
             of the last {POLLS_SAMPLED}",
            self.now()
        );
        let tasks = self.0.tasks.borrow();
        for (polls, id) in by_polls.into_iter().take(BUSIEST_NAMED) {
            let name = tasks.name(id).unwrap_or("a completed task");
            let owner = tasks.owner(id).unwrap_or_default();
            let (node, scope) = (owner.node, owner.scope);
            write!(text, ", {polls} by {name} (node {node}, scope {scope})")
                .expect("writing to a String cannot fail");
        }
        text
    }
}

/// The runtime while it is polling tasks. It stays the current one until this guard is dropped.
pub(super) struct Running<'a> {
    runtime: &'a Runtime,
    _entered: Entered,
}

impl Running<'_> {
    /// Implements [`Runtime::run_ready`].
    pub(super) fn run_ready(&self) -> u64 {
        let mut busiest = BTreeMap::new();
        let mut polls = 0;
        while let Some((id, task)) = self.next_task() {
            self.poll(id, task);
            polls += 1;
            let polls_now = self.runtime.0.polls_now.get() + 1;
            self.runtime.0.polls_now.set(polls_now);
            if polls_now > POLLS_PER_INSTANT_MAX - POLLS_SAMPLED {
                *busiest.entry(id).or_insert(0_u64) += 1;
                let livelock = polls_now == POLLS_PER_INSTANT_MAX;
                assert!(!livelock, "{}", self.runtime.describe_livelock(&busiest));
            }
        }
        polls
    }

    /// Runs `f` with `owner` as the current one.
    pub(super) fn run_as<R>(&self, owner: Owner, f: impl FnOnce() -> R) -> R {
        context::set_owner(owner);
        f()
    }

    /// Takes the next ready task whose node is not paused.
    fn next_task(&self) -> Option<(TaskId, PolledTask)> {
        let inner = &self.runtime.0;
        loop {
            let id = match inner.order {
                WakeOrder::Fifo => inner.ready.pop()?,
                WakeOrder::Seeded => inner.ready.pop_random(&mut inner.schedule.borrow_mut())?,
            };
            let mut tasks = inner.tasks.borrow_mut();
            let Some(owner) = tasks.owner(id) else {
                continue;
            };
            if inner.nodes.borrow().get(owner.node).is_some_and(|node| node.paused) {
                inner.nodes.borrow_mut().get_mut(owner.node).parked.push(id);
                continue;
            }
            if let Some(task) = tasks.take_for_poll(id) {
                return Some((id, task));
            }
        }
    }

    fn poll_once(&self, task: &mut PolledTask) -> Poll<()> {
        let mut context = Context::from_waker(&task.waker.1);
        #[cfg(not(target_arch = "wasm32"))]
        if let Some(hook) = self.runtime.0.poll_hook.get() {
            let mut poll = Poll::Pending;
            hook(task.owner, &mut || poll = task.future.as_mut().poll(&mut context));
            return poll;
        }
        task.future.as_mut().poll(&mut context)
    }

    fn poll(&self, id: TaskId, mut task: PolledTask) {
        let owner = task.owner;
        self.run_as(owner, || {
            let ended = match self.poll_once(&mut task) {
                Poll::Pending => self.runtime.0.tasks.borrow_mut().put_back(id, task),
                Poll::Ready(()) => {
                    let was_alive = self.runtime.0.tasks.borrow_mut().finish(id, task.waker);
                    if was_alive {
                        self.runtime.0.nodes.borrow_mut().get_mut(owner.node).tasks -= 1;
                    }
                    Some(task.future)
                }
            };
            drop(ended);
        });
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.runtime.0.running.set(false);
    }
}
