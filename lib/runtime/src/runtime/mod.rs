//! A deterministic, single-threaded async runtime.
//!
//! It owns time, tasks, timers, channels and randomness, which are all that could make two runs differ. With the same
//! seed and the same calls, everything happens in the same order on every target.
//!
//! A host can drive a [`Runtime`] from any other executor: it calls [`Runtime::run_due`], and then waits for the
//! duration that this returns, or until a message arrives. In virtual time, it calls [`Runtime::fire_next`] instead.

// The runtime is our own because a simulation has to kill the tasks of a crashed node, suspend those of a paused one,
// and order all of them by a seed. The design follows FoundationDB's Flow (one thread, simulated time, one seed),
// TigerBeetle's simulator (everything from the seed, limits that panic) and turmoil (hosts that own their tasks).
//
// Runtime ─┬─ executor ── tasks (futures and their owners), ready (woken tasks, in order)
//          ├─ timers ──── at, Sleep
//          ├─ nodes ───── each node's clock, pause state and counts
//          ├─ rng ─────── named random streams, derived from the seed
//          └─ context ─── the only thread-local: the current Runtime and Owner
//
// Only `raft_runtime` and `select` use OpenRaft, whose `AsyncRuntime` they implement.
//
// Invariant: foreign code (a future, a drop, a callback, a waker) never runs while a table is borrowed, so it may call
// any method of `Runtime`.

mod clock;
mod context;
mod executor;
#[cfg(feature = "extra-draws")]
mod extra_draws;
mod nodes;
mod on_thread;
#[cfg(feature = "openraft")]
mod raft_runtime;
mod ready;
mod rng;
#[cfg(feature = "openraft")]
mod select;
mod sleep;
mod tasks;
mod timers;

#[cfg(test)]
mod tests;

#[doc(hidden)]
pub mod channel;

use std::any::Any;
use std::cell::{Cell, OnceCell, RefCell};
#[cfg(feature = "openraft")]
use std::collections::BTreeMap;
use std::rc::Rc;
use std::task::Waker;
use std::time::Duration;

pub use crate::time::{Time, nanos};
pub use clock::{Clock, DRIFT_PPM_MAX};
pub use context::Owner;
pub use executor::WakeOrder;
pub use on_thread::{FutureOnThread, OnThread, on_thread};
#[cfg(feature = "openraft")]
pub use raft_runtime::{LocalInstant, RaftRuntime};
pub use rng::Rng;
pub use sleep::Sleep;
pub use timers::TimerId;

use clock::NodeClock;
use nodes::NodeTable;
use ready::ReadyQueue;
use tasks::TaskTable;
use timers::{Action, Timers};

/// A handle on a runtime; cheap to clone.
///
/// Tasks hold handles too, so dropping all other handles does not free the runtime. Its creator
/// must call [`Runtime::shutdown`].
#[derive(Clone)]
pub struct Runtime(Rc<Inner>);

/// The shared state. Each part has its own borrow, which is never held while foreign code runs.
struct Inner {
    /// All random streams are derived from it.
    seed: Cell<u64>,
    order: WakeOrder,
    /// The host's clock. Without one, time is virtual and jumps from timer to timer.
    clock: Option<Box<dyn Clock>>,
    /// All timers due until this time have fired.
    fired_until: Cell<Time>,
    /// See [`Runtime::last_serving_timer`].
    last_serving_timer: Cell<u64>,
    /// Set by the shutdown. No task or timer is accepted afterwards.
    closed: Cell<bool>,
    /// Whether tasks are being polled. Polling is not reentrant.
    running: Cell<bool>,
    /// Number of polls at the current instant.
    polls_now: Cell<u64>,
    /// Woken tasks.
    ready: ReadyQueue,
    tasks: RefCell<TaskTable>,
    timers: RefCell<Timers>,
    nodes: RefCell<NodeTable>,
    /// For each replica, the number of election timeouts that OpenRaft has drawn, and the stream of the last one.
    #[cfg(feature = "openraft")]
    election_draws: RefCell<BTreeMap<Owner, (u64, Rng)>>,
    /// Chooses the next task if the order is [`WakeOrder::Seeded`].
    schedule: RefCell<Rng>,
    /// See [`Runtime::set_extension`].
    extension: OnceCell<Rc<dyn Any>>,
    #[cfg(not(target_arch = "wasm32"))]
    poll_hook: OnceCell<PollHook>,
    #[cfg(not(target_arch = "wasm32"))]
    spawn_hook: OnceCell<SpawnHook>,
}

/// See [`Runtime::set_poll_hook`].
#[cfg(not(target_arch = "wasm32"))]
type PollHook = Box<dyn Fn(Owner, &mut dyn FnMut())>;

/// See [`Runtime::set_spawn_hook`].
#[cfg(not(target_arch = "wasm32"))]
type SpawnHook = fn(tasks::BoxTask) -> tasks::BoxTask;

impl Runtime {
    /// A runtime with virtual time, which starts at zero.
    pub fn new(seed: u64, order: WakeOrder) -> Runtime {
        Self::build(None, seed, order)
    }

    /// A runtime that uses the host's `clock`. The host must call [`Runtime::run_due`] whenever a
    /// timer may be due or a message has arrived.
    pub fn with_clock(clock: Box<dyn Clock>, seed: u64) -> Runtime {
        Self::build(Some(clock), seed, WakeOrder::Fifo)
    }

    fn build(clock: Option<Box<dyn Clock>>, seed: u64, order: WakeOrder) -> Runtime {
        Runtime(Rc::new(Inner {
            seed: Cell::new(seed),
            order,
            clock,
            fired_until: Cell::new(Time::ZERO),
            last_serving_timer: Cell::new(u64::MAX),
            closed: Cell::new(false),
            running: Cell::new(false),
            polls_now: Cell::new(0),
            ready: ReadyQueue::default(),
            tasks: RefCell::default(),
            timers: RefCell::default(),
            nodes: RefCell::default(),
            #[cfg(feature = "openraft")]
            election_draws: RefCell::default(),
            schedule: RefCell::new(Rng::new(seed, "schedule", &[])),
            extension: OnceCell::new(),
            #[cfg(not(target_arch = "wasm32"))]
            poll_hook: OnceCell::new(),
            #[cfg(not(target_arch = "wasm32"))]
            spawn_hook: OnceCell::new(),
        }))
    }

    /// The current runtime.
    ///
    /// Panics outside of a task and of [`Runtime::enter`].
    pub fn current() -> Runtime {
        context::runtime()
            .expect("there is no current runtime: call this from a task or Runtime::enter")
    }

    /// Sets a value that the application can read wherever this runtime is the current one. It can
    /// be set once.
    #[doc(hidden)]
    pub fn set_extension(&self, value: Rc<dyn Any>) {
        let result = self.0.extension.set(value);
        assert!(result.is_ok(), "a runtime has one extension, and this one has it already");
    }

    /// Lets `hook` wrap every poll of a task. It gets the task's owner, and a function that polls the task. If it does
    /// not call that function, the task misses this wake-up. It can be set once.
    #[cfg(not(target_arch = "wasm32"))]
    #[doc(hidden)]
    pub fn set_poll_hook(&self, hook: impl Fn(Owner, &mut dyn FnMut()) + 'static) {
        let result = self.0.poll_hook.set(Box::new(hook));
        assert!(result.is_ok(), "a runtime has one poll hook, and this one has it already");
    }

    /// Lets `hook` wrap the future of every new task. It is called by the code that spawns the task, and can be set
    /// once.
    #[cfg(not(target_arch = "wasm32"))]
    #[doc(hidden)]
    pub fn set_spawn_hook(&self, hook: SpawnHook) {
        let result = self.0.spawn_hook.set(hook);
        assert!(result.is_ok(), "a runtime has one spawn hook, and this one has it already");
    }

    /// Calls `read` with the extension of the current runtime, if there is one of this type.
    ///
    /// `read` must not enter another runtime.
    #[doc(hidden)]
    pub fn with_extension<T: 'static, R>(read: impl FnOnce(&T) -> R) -> Option<R> {
        let read = |runtime: &Runtime, _| {
            let extension = runtime.0.extension.get()?;
            extension.downcast_ref().map(read)
        };
        context::with(read).flatten()
    }

    /// Whether the current runtime has the clock of a real host.
    #[doc(hidden)]
    #[must_use]
    pub fn has_real_clock() -> bool {
        context::with(|runtime: &Runtime, _| runtime.0.clock.is_some()).unwrap_or(false)
    }

    /// Runs `f` with this runtime and `owner` as the current ones. Calls can be nested.
    pub fn enter<R>(&self, owner: Owner, f: impl FnOnce() -> R) -> R {
        let _entered = context::enter(self.clone(), owner);
        f()
    }

    /// The global time.
    pub fn now(&self) -> Time {
        self.0.clock.as_ref().map_or_else(|| self.0.fired_until.get(), |clock| clock.now())
    }

    /// The time on a node's clock. Shown as zero if the clock is set to before the start of the
    /// run.
    #[doc(hidden)]
    pub fn node_now(&self, node: u16) -> Time {
        Time::from_nanos(u64::try_from(self.reading(node)).unwrap_or(0))
    }

    /// Sets a node's clock to the global time plus `offset_ns`. From then on it runs `drift_ppm`
    /// faster (at most [`clock::DRIFT_PPM_MAX`]).
    ///
    /// The node's sleeps follow its clock, so setting it forwards ends them early. While the node
    /// has tasks, its clock is monotonic: set backwards, it continues from its current value. The clock of a
    /// node without tasks can go back.
    #[doc(hidden)]
    pub fn set_clock(&self, node: u16, offset_ns: i64, drift_ppm: i32) {
        let mut nodes = self.0.nodes.borrow_mut();
        let node_state = nodes.get_mut(node);
        let in_use = node_state.tasks > 0;
        node_state.clock.set(self.now(), offset_ns, drift_ppm, in_use);
        let clock = node_state.clock;
        self.0.timers.borrow_mut().reschedule(node, |reading| clock.when(reading));
    }

    /// Stops polling a node's tasks, including new ones, until [`Runtime::resume_node`]. Wake-ups
    /// and due timers are kept.
    #[doc(hidden)]
    pub fn pause_node(&self, node: u16) {
        let mut nodes = self.0.nodes.borrow_mut();
        nodes.get_mut(node).paused = true;
        self.0.timers.borrow_mut().hold(node);
    }

    /// Resumes a paused node. Tasks that were woken run first, then the due timers fire.
    #[doc(hidden)]
    pub fn resume_node(&self, node: u16) {
        let mut nodes = self.0.nodes.borrow_mut();
        let node_state = nodes.get_mut(node);
        node_state.paused = false;
        for task in node_state.parked.drain(..) {
            self.0.ready.push(task);
        }
        self.0.timers.borrow_mut().release(node);
    }

    /// Calls `f` as `owner` at the global `time`, or at once if that is in the past.
    #[doc(hidden)]
    pub fn at(&self, time: Time, owner: Owner, f: impl FnOnce() + 'static) -> TimerId {
        self.register(owner, time.max(self.now()), None, Action::Call(Box::new(f)))
    }

    /// Like [`at`](Self::at), for work that no event describes.
    pub(crate) fn after_wait(
        &self,
        time: Time,
        owner: Owner,
        f: impl FnOnce() + 'static,
    ) -> TimerId {
        self.register(owner, time.max(self.now()), None, Action::EndWait(Box::new(f)))
    }

    /// Cancels a timer. Has no effect if it has fired.
    #[doc(hidden)]
    pub fn cancel(&self, id: TimerId) {
        let removed = self.0.timers.borrow_mut().remove(id);
        if let Some((owner, action)) = removed {
            self.0.nodes.borrow_mut().get_mut(owner.node).timers -= 1;
            drop(action);
        }
    }

    /// Completes after `duration` on the clock of the current node.
    pub fn sleep(&self, duration: Duration) -> Sleep {
        let owner = context::owner();
        let nanos = nanos(duration);
        Sleep::new(self.clone(), owner, self.reading(owner.node).saturating_add_unsigned(nanos))
    }

    /// Like [`Runtime::sleep`], for the time that a node needs to serve a request. Await it at once.
    #[doc(hidden)]
    pub fn serve_for(&self, duration: Duration) -> Sleep {
        self.0.last_serving_timer.set(self.registered_timers());
        self.sleep(duration)
    }

    /// The serial number of the last timer of [`Runtime::serve_for`]; `u64::MAX` before the first.
    #[doc(hidden)]
    pub fn last_serving_timer(&self) -> u64 {
        self.0.last_serving_timer.get()
    }

    /// When the next timer fires. Ignores paused nodes.
    pub fn next_due(&self) -> Option<Time> {
        let due = self.0.timers.borrow().next_due();
        due.map(|due| due.max(self.now()))
    }

    /// The serial number of the next timer, and whether it ends a sleep. Others end a disk flush or deliver a
    /// message.
    #[doc(hidden)]
    pub fn next_timer(&self) -> Option<(u64, bool)> {
        self.0.timers.borrow().next()
    }

    /// The number of timers registered so far, which is also the serial number of the next one.
    #[doc(hidden)]
    pub fn registered_timers(&self) -> u64 {
        self.0.timers.borrow().registered
    }

    /// Fires the next timer if it is due at or before `limit`, runs the tasks that it woke, and
    /// returns its time. Otherwise moves the clock to `limit`.
    pub fn fire_next(&self, limit: Time) -> Option<Time> {
        let running = self.start_running();
        running.run_ready();
        // Not `Runtime::next_due`: that is at least the current time, and a host's clock may have
        // passed `limit` already.
        let due = self.0.timers.borrow().next_due().map(|due| due.max(self.0.fired_until.get()));
        let Some(due) = due.filter(|&due| due <= limit) else {
            self.move_clock(limit);
            return None;
        };
        self.move_clock(due);
        let popped = self.0.timers.borrow_mut().pop();
        let (owner, action) = popped.expect("next_due returned this timer");
        self.0.nodes.borrow_mut().get_mut(owner.node).timers -= 1;
        running.run_as(owner, || match action {
            Action::Wake(waker) => waker.wake(),
            Action::Call(f) | Action::EndWait(f) => f(),
        });
        running.run_ready();
        Some(due)
    }

    /// Runs all ready tasks and due timers. Returns how long the host can sleep if no message
    /// arrives; `None` without a pending timer.
    pub fn run_due(&self) -> Option<Duration> {
        while self.fire_next(self.now()).is_some() {}
        self.next_due().map(|due| due.since(self.now()))
    }

    /// A random stream for one decision, named by `kind` and `which`. The same name always gives
    /// the same numbers, so an additional draw elsewhere changes nothing here.
    pub fn rng(&self, kind: &str, which: &[u64]) -> Rng {
        let stream = Rng::new(self.0.seed.get(), kind, which);
        #[cfg(feature = "extra-draws")]
        let stream = extra_draws::discard(stream);
        stream
    }

    /// Changes the seed of all future random streams. What is already drawn stays, such as the
    /// current election timeout of a replica.
    #[doc(hidden)]
    pub fn reseed(&self, salt: u64) {
        self.0.seed.set(Rng::new(self.0.seed.get(), "luck", &[salt]).next_u64());
    }

    /// The random stream for the current replica's next election timeout. OpenRaft draws one when a
    /// replica starts and after each of its campaigns.
    #[cfg(feature = "openraft")]
    fn election_rng(&self) -> Rng {
        let owner = context::owner();
        let mut election_draws = self.0.election_draws.borrow_mut();
        let count = election_draws.get(&owner).map_or(0, |last| last.0) + 1;
        let stream = self.rng("campaign", &[owner.node.into(), owner.scope, count]);
        election_draws.insert(owner, (count, stream.clone()));
        stream
    }

    /// The election timeout that a replica has drawn last from this range, as OpenRaft draws it.
    #[cfg(feature = "openraft")]
    #[doc(hidden)]
    pub fn drawn_timeout_ms(&self, owner: Owner, (min, max): (u64, u64)) -> Option<u64> {
        let mut stream = self.0.election_draws.borrow().get(&owner)?.1.clone();
        Some(rand::RngExt::random_range(&mut stream, min..max))
    }

    /// Number of tasks of a node.
    #[doc(hidden)]
    pub fn task_count(&self, node: u16) -> usize {
        self.0.nodes.borrow().get(node).map_or(0, |node| node.tasks)
    }

    /// Number of tasks of exactly this owner. Takes time linear in the number of all tasks.
    #[doc(hidden)]
    pub fn scope_task_count(&self, owner: Owner) -> usize {
        self.0.tasks.borrow().count(owner)
    }

    /// Number of pending timers of exactly this owner. Takes time linear in the number of all
    /// timers.
    #[doc(hidden)]
    pub fn scope_timer_count(&self, owner: Owner) -> usize {
        self.0.timers.borrow().count(owner)
    }

    /// Number of pending timers of a node.
    #[doc(hidden)]
    pub fn timer_count(&self, node: u16) -> usize {
        self.0.nodes.borrow().get(node).map_or(0, |node| node.timers)
    }

    /// Drops all tasks and timers. Tasks that are spawned later are dropped at once.
    pub fn shutdown(&self) {
        self.0.closed.set(true);
        self.kill(|_| true);
        self.0.ready.clear();
    }

    /// From now on, tasks that are woken while this runtime is not the current one, for example by another thread, wait
    /// for [`Runtime::admit_wakes`]. So the host decides when they run.
    #[doc(hidden)]
    pub fn hold_wakes(&self) {
        self.0.ready.hold_external();
    }

    /// Lets the tasks that were woken since [`Runtime::hold_wakes`] run. Returns whether there are any.
    #[doc(hidden)]
    pub fn admit_wakes(&self) -> bool {
        self.0.ready.admit()
    }

    /// The woken tasks.
    fn ready(&self) -> &ReadyQueue {
        &self.0.ready
    }

    /// The clock of a node.
    fn clock(&self, node: u16) -> NodeClock {
        self.0.nodes.borrow().get(node).map_or_else(NodeClock::default, |node| node.clock)
    }

    /// The time on a node's clock, in nanoseconds.
    fn reading(&self, node: u16) -> i64 {
        self.clock(node).read(self.now())
    }

    /// The time since `instant`, on `node`'s clock.
    #[cfg(feature = "openraft")]
    #[doc(hidden)]
    pub fn elapsed_on(&self, node: u16, instant: LocalInstant) -> Duration {
        LocalInstant::of(self.reading(node)) - instant
    }

    /// Makes a pending timer wake `waker`. Returns false if the timer is no longer pending.
    fn rearm(&self, id: TimerId, waker: &Waker) -> bool {
        let replaced = self.0.timers.borrow_mut().rearm(id, waker);
        replaced.is_ok()
    }

    /// Registers a timer. After the shutdown, the timer is cancelled at once.
    fn register(&self, owner: Owner, due: Time, reading: Option<i64>, action: Action) -> TimerId {
        let mut nodes = self.0.nodes.borrow_mut();
        let node = nodes.get_mut(owner.node);
        node.timers += 1;
        let held = node.paused;
        drop(nodes);
        let id = self.0.timers.borrow_mut().insert(owner, due, reading, action, held);
        if self.0.closed.get() {
            self.cancel(id);
        }
        id
    }

    fn move_clock(&self, to: Time) {
        if to > self.0.fired_until.get() {
            self.0.fired_until.set(to);
            self.0.polls_now.set(0);
        }
    }
}
