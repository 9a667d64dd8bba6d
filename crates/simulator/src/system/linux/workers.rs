//! Nodes with a multi-threaded runtime. All of their code runs on their own threads, so any of it may block.
//!
//! Without worker threads, a node runs on the run's main thread. That is faster, but virtual time stops while it blocks.

use std::future::{pending, poll_fn};
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread, ThreadId};

use futures::FutureExt as _;
use futures::channel::oneshot;
use futures::future::LocalBoxFuture;
use shardscope_runtime::runtime::Owner;

use super::generators;
use super::scheduler::Simulated;
use crate::system::{InRun, Limit, Panic};

/// Identifies the threads that take turns with each other.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::system) enum RunId {
    Scheduler(usize),
    Alone(ThreadId),
}

impl RunId {
    pub(in crate::system) fn current() -> Self {
        match Simulated::even_if_bypassed() {
            Some(own) => Self::Scheduler(std::ptr::from_ref(own.scheduler).addr()),
            None => Self::Alone(thread::current().id()),
        }
    }
}

fn without_workers() -> Option<Simulated> {
    Simulated::even_if_bypassed().filter(|own| !own.scheduler.has_workers())
}

/// Whether other tasks of the node run while the calling thread blocks.
pub(crate) fn is_on_worker() -> bool {
    Simulated::even_if_bypassed().is_some_and(|own| !own.is_main())
}

pub(in crate::system) fn has_own_runtime() -> bool {
    Simulated::even_if_bypassed().is_some_and(|own| own.scheduler.has_own_runtime.get())
}

/// The calling thread uses the simulator's own state.
pub(in crate::system) fn note_shared_state() {
    without_workers().filter(|own| !own.is_main()).inspect(|own| own.refuse(Limit::OneThread));
}

/// The code of a node has panicked on the calling thread.
pub(in crate::system) fn note_panic(panic: &Panic) {
    without_workers().zip(Limit::of_panic(&panic.text)).inspect(|(own, limit)| own.refuse(*limit));
}

/// Polls a future of the simulator, whose timers then belong to the thread's node. After a crash, it never completes.
pub(in crate::system) fn poll_in_node<T>(poll: impl FnOnce() -> Poll<T>) -> Poll<T> {
    let Some(own) = Simulated::even_if_bypassed().filter(|own| !own.is_main()) else {
        return poll();
    };
    note_shared_state();
    let runtime =
        own.scheduler.shared_runtime.borrow().clone().filter(|_| !own.context().has_crashed());
    runtime.map_or(Poll::Pending, |runtime| {
        runtime.enter(Owner { node: own.context().node, scope: 0 }, poll)
    })
}

/// Calls `poll` as `#[tokio::main]` would, so that tokio refuses calls that block the thread.
pub(crate) fn in_block_on<T>(poll: impl FnOnce() -> T) -> T {
    tokio::runtime::Handle::current().block_on(async {
        Simulated::even_if_bypassed().inspect(|own| generators::TOKIO.seed(own.context().draw()));
        poll()
    })
}

/// Runs the start of a node or one of its handlers, which may block as `main` may. It is dropped with this future.
pub(crate) async fn run_program<T: 'static>(mut program: LocalBoxFuture<'static, T>) -> T {
    if let Some(own) = without_workers() {
        return poll_fn(|task| own.scheduler.in_program(|| program.poll_unpin(task))).await;
    }
    let (mut program, (mut done, result)) = (InRun::new(program), oneshot::channel());
    // tokio forbids nested calls of `block_on`, and the program may make one. So this loop polls it.
    tokio::task::spawn_blocking(move || {
        let waker = Waker::from(Arc::new(Unpark(thread::current())));
        let task = &mut Context::from_waker(&waker);
        while done.poll_canceled(task).is_pending() {
            if let Poll::Ready(output) = program.poll_unpin(task) {
                return drop(done.send(InRun::new(output)));
            }
            thread::park();
        }
    });
    match result.await {
        Ok(output) => output.into_inner(),
        // The program has panicked, so its node stops.
        Err(_) => pending().await,
    }
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}
