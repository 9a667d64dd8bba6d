//! The processes of a run's nodes. Each is a tokio runtime and some threads, which one task of the run drives.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{self, Poll};
use std::time::Duration;

use shardscope_runtime::runtime::{Owner, Runtime, Sleep};

use super::context::{Context, RuntimeTurn, TurnEnd};
use super::descriptors::Descriptors;
use super::run_thread::STACK_BYTES;
use super::scheduler::Simulated;
use super::{generators, isolation, offline};
use crate::system::{Environment, Host, Limit, bypass};

const MILLISECOND_NS: u64 = 1_000_000;
/// How much virtual time passes while the tasks of a runtime keep waking each other.
const BUSY_NS: u64 = 100_000;

/// The processes of one run. Process 0 has the clients and the test itself.
pub(crate) struct Processes {
    runtime: Runtime,
    own: Simulated,
    worker_threads: Option<usize>,
    salt: u64,
    /// Indexed by node.
    running: RefCell<Vec<Option<Rc<Process>>>>,
    /// The contexts of all processes that were started.
    contexts: RefCell<Vec<&'static Context>>,
}

struct Process {
    context: &'static Context,
    host: Option<Arc<Host>>,
    /// Whether its tasks run on its own threads. Otherwise the driver runs them.
    has_workers: bool,
    handle: tokio::runtime::Handle,
    metrics: tokio::runtime::RuntimeMetrics,
    tokio: RefCell<Option<tokio::runtime::Runtime>>,
    /// tokio counts whole milliseconds from this time on.
    started_ns: u64,
    /// When tokio's next timer is due.
    due_ns: Cell<Option<u64>>,
    /// The number of the run's timer that wakes the driver.
    timer: Cell<Option<u64>>,
    /// Whether the task that was just polled is the driver.
    was_driven: Cell<bool>,
}

impl Processes {
    /// From now on, each task of `runtime` runs in the process of its node. It must be called on the run's thread.
    pub(crate) fn new(
        runtime: &Runtime,
        Environment { date, tcp, worker_threads, allows_real_sockets, salt }: Environment,
    ) -> Rc<Self> {
        let own = Simulated::even_if_bypassed().expect("a run has its own thread");
        own.scheduler.date.set(date);
        own.scheduler.shared_runtime.replace(worker_threads.map(|_| runtime.clone()));
        generators::missing(worker_threads.is_some())
            .inspect(|name| own.refuse(Limit::Generator(name)));
        own.scheduler.refuses_real_sockets.set(!allows_real_sockets);
        if tcp.is_some() || !allows_real_sockets {
            offline::forbid_real_sockets(tcp.is_some());
        }
        if let Some(tcp) = tcp {
            own.scheduler.descriptors.replace(Some(Descriptors::new(tcp, own.scheduler)));
        }
        let (running, contexts) = Default::default();
        let processes = Rc::new(Self {
            runtime: runtime.clone(),
            own,
            worker_threads,
            salt,
            running,
            contexts,
        });
        let weak = Rc::downgrade(&processes);
        runtime.set_poll_hook(move |owner, poll| {
            weak.upgrade().inspect(|processes| processes.poll(owner.node, poll));
        });
        processes.start(0, None);
        processes
    }

    fn get(&self, node: u16) -> Option<Rc<Process>> {
        self.running.borrow().get(usize::from(node)).cloned().flatten()
    }

    fn poll(&self, node: u16, poll: &mut dyn FnMut()) {
        let Some(process) = self.get(node) else { return };
        match &process.host {
            None => self.enter_process(&process, poll),
            Some(host) if host.is_stopping() => {}
            // The host gets the panic.
            Some(_) => drop(catch_unwind(AssertUnwindSafe(|| self.enter_process(&process, poll)))),
        }
        if !process.was_driven.take() {
            self.look_for_timers(node);
        }
        self.with_sockets(|all| all.tcp.transmit());
        self.with_sockets(Descriptors::notify_changed);
        self.wake_runtimes_with_tasks();
    }

    fn with_sockets(&self, run: impl FnOnce(&Descriptors)) {
        self.own.scheduler.descriptors.borrow().as_ref().map(run);
    }

    /// The limit that a node has reached since the last call.
    pub(crate) fn take_limit(&self) -> Option<(u16, Limit)> {
        self.own.scheduler.limit.take()
    }

    /// Code of this node has run outside its tokio runtime, and may have set a timer. Only a turn of the runtime
    /// reveals that.
    pub(crate) fn look_for_timers(&self, node: u16) {
        self.get(node)
            .filter(|own| !own.has_workers)
            .inspect(|process| process.context.wake_runtime());
    }

    /// A task that is woken from outside of its tokio runtime waits in the global queue.
    fn wake_runtimes_with_tasks(&self) {
        for process in self.running.borrow().iter().flatten() {
            if !process.has_workers && process.metrics.global_queue_depth() > 0 {
                process.context.wake_runtime();
            }
        }
    }

    /// Starts a process of a node.
    pub(crate) fn start(self: &Rc<Self>, node: u16, host: Option<Arc<Host>>) {
        let count = self.contexts.borrow().iter().filter(|other| other.node == node).count();
        let seed = self.runtime.rng("entropy", &[node.into(), count as u64]).next_u64() ^ self.salt;
        let context = Context::new(node, host.clone(), seed);
        self.contexts.borrow_mut().push(context);
        let workers = self.worker_threads.filter(|_| node > 0);
        let mut builder = match workers {
            None => tokio::runtime::Builder::new_current_thread(),
            Some(count) => {
                let mut builder =
                    self.enter_context(context, tokio::runtime::Builder::new_multi_thread);
                builder.worker_threads(count).thread_stack_size(STACK_BYTES);
                builder
            }
        };
        let has_runtime = &self.own.scheduler.has_own_runtime;
        let before = has_runtime.get();
        let tokio = self.enter_context(context, || builder.enable_io().enable_time().build());
        has_runtime.set(before);
        let tokio = tokio.expect("the system has file descriptors for a tokio runtime");
        let process = Rc::new(Process {
            context,
            host,
            has_workers: workers.is_some(),
            handle: tokio.handle().clone(),
            metrics: tokio.metrics(),
            tokio: RefCell::new(Some(tokio)),
            started_ns: context.now_ns(),
            due_ns: Cell::default(),
            timer: Cell::default(),
            was_driven: Cell::default(),
        });
        let mut running = self.running.borrow_mut();
        let length = running.len().max(usize::from(node) + 1);
        running.resize(length, None);
        running[usize::from(node)] = Some(Rc::clone(&process));
        let (processes, mut sleep) = (Rc::clone(self), None);
        let drive = poll_fn(move |task| processes.drive(&process, &mut sleep, task));
        self.runtime.spawn(Owner { node, scope: 0 }, drive);
    }

    /// Calls `run` in the process of a node, if it has one.
    pub(crate) fn enter<T>(&self, node: u16, run: impl FnOnce() -> T) -> T {
        match self.get(node) {
            Some(process) => self.enter_process(&process, run),
            None => run(),
        }
    }

    fn enter_process<T>(&self, process: &Process, run: impl FnOnce() -> T) -> T {
        let _tokio = process.handle.enter();
        self.enter_context(process.context, run)
    }

    fn enter_context<T>(&self, context: &'static Context, run: impl FnOnce() -> T) -> T {
        struct Restore(Simulated, &'static Context);
        impl Drop for Restore {
            fn drop(&mut self) {
                self.0.thread.context.set(self.1);
            }
        }
        context.clock_ns.set(self.runtime.node_now(context.node).as_nanos());
        isolation::note_node(context.node);
        if self.worker_threads.is_some() {
            generators::reset_runtime_counter();
        }
        self.own.thread.spins.set(0);
        let _restore = Restore(self.own, self.own.thread.context.replace(context));
        run()
    }

    /// Gives one turn to the tokio runtime or to a thread. The other tasks of the run come between two turns.
    fn drive(
        &self,
        process: &Process,
        sleep: &mut Option<(u64, Sleep)>,
        task: &mut task::Context<'_>,
    ) -> Poll<()> {
        let (context, scheduler) = (process.context, self.own.scheduler);
        process.was_driven.set(true);
        let is_due = process.due_ns.get().is_some_and(|due| due <= context.now_ns());
        if process.has_workers {
            context.driver.take();
            bypass(|| scheduler.run_one(context));
            context.is_woken.set(false);
        } else if context.is_woken.get() || is_due {
            process.run_tokio();
        } else if bypass(|| scheduler.run_one(context)) {
            context.is_woken.set(true);
        }
        context.driver.replace(Some(task.waker().clone()));
        let due_ns = process.due_ns.get().into_iter().chain(scheduler.next_due_ns(context)).min();
        if context.is_woken.get() || due_ns.is_some_and(|due| due <= context.now_ns()) {
            context.wake_driver();
        } else if let Some(due_ns) = due_ns {
            // Convert to the node's clock by subtracting how far the process is ahead.
            let deadline_ns = due_ns - context.ahead_ns.get();
            if sleep.as_ref().is_none_or(|(known, _)| *known != deadline_ns) {
                let duration = Duration::from_nanos(due_ns - context.now_ns());
                process.timer.set(Some(self.runtime.registered_timers()));
                *sleep = Some((deadline_ns, self.runtime.sleep(duration)));
            }
            if sleep.as_mut().is_some_and(|(_, sleep)| Pin::new(sleep).poll(task).is_ready()) {
                context.wake_driver();
            }
        }
        Poll::Pending
    }

    /// Whether this timer of the run represents a timer of tokio or of a thread.
    pub(crate) fn is_foreign_timer(&self, timer: u64) -> bool {
        self.running.borrow().iter().flatten().any(|process| process.timer.get() == Some(timer))
    }

    /// Ends the process of a node. `drop_rest` drops the state that the run holds for it.
    ///
    /// Before and after that, its threads run until they block, so that a change to a disk in memory is never
    /// interrupted, and destructors can release files. Then they stay blocked.
    pub(crate) fn end(&self, node: u16, drop_rest: impl FnOnce()) {
        let Some(process) = self.get(node) else { return drop_rest() };
        let (context, scheduler) = (process.context, self.own.scheduler);
        context.end();
        let stop_tokio = || process.tokio.take().map(tokio::runtime::Runtime::shutdown_background);
        self.enter_process(&process, || {
            // Workers would keep running tasks.
            process.has_workers.then(stop_tokio);
            bypass(|| scheduler.finish(context));
            // A real crash would not run destructors, so their panics are ignored.
            drop(catch_unwind(AssertUnwindSafe(drop_rest)));
            stop_tokio();
            bypass(|| scheduler.finish(context));
        });
        scheduler.return_threads(context);
        self.running.borrow_mut()[usize::from(node)] = None;
    }

    /// Lets the threads of all processes that have ended run until they wait.
    pub(crate) fn finish_threads(&self) {
        let contexts = self.contexts.borrow();
        let ended = contexts.iter().filter(|context| context.has_ended.get());
        bypass(|| ended.for_each(|context| self.own.scheduler.finish(context)));
    }

    /// Runs everything that is ready at this instant.
    pub(crate) fn settle(&self) {
        self.with_sockets(Descriptors::notify_changed);
        self.wake_runtimes_with_tasks();
        self.runtime.run_ready();
        self.with_sockets(|all| all.tcp.transmit());
    }
}

impl Process {
    /// Runs the tokio runtime until it would sleep. `epoll_wait` ends the turn.
    fn run_tokio(&self) {
        let (context, tokio) = (self.context, self.tokio.borrow());
        let Some(tokio) = &*tokio else { return };
        context.driver.take();
        context.is_woken.set(false);
        context.turn.take();
        let end = tokio.block_on(poll_fn(|task| {
            let mut turn = context.turn.borrow_mut();
            let turn = turn.get_or_insert_with(|| {
                generators::TOKIO.seed(context.draw());
                RuntimeTurn { waker: task.waker().clone(), rounds: 0, end: None }
            });
            turn.end.map_or(Poll::Pending, Poll::Ready)
        }));
        context.turn.take();
        let now_ns = context.now_ns();
        self.due_ns.set(match end {
            TurnEnd::Idle(timer_ms) => {
                let tick_ns = now_ns - (now_ns - self.started_ns) % MILLISECOND_NS;
                timer_ms.map(|ms| tick_ns + ms * MILLISECOND_NS)
            }
            TurnEnd::Busy => Some(now_ns + BUSY_NS),
        });
    }
}
