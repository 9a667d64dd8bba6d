//! Polls the calls and tasks of a store, so that the speed of its threads makes no difference to the run.

use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Wake, Waker};
use std::thread::{self, ThreadId};

use super::{threads, with_local};

/// A call that yields more often than this may be waiting for another task, so the other tasks get a turn.
///
/// They cannot get one at every yield: `FuturesUnordered`, for example, yields only if its threads have not answered
/// yet.
const YIELDS_MAX: u32 = 100;

thread_local! {
    /// Set while [`complete`] polls.
    static IN_STORE: RefCell<Option<()>> = const { RefCell::new(None) };
}

/// Whether a call or a task of a store runs on this thread.
pub(super) fn is_in_store() -> bool {
    IN_STORE.with_borrow(Option::is_some)
}

/// The waker of a call.
struct CallWaker {
    /// The thread with the run.
    run: ThreadId,
    wakes: Mutex<Wakes>,
}

#[derive(Default)]
struct Wakes {
    /// Whether the call has been woken since its last poll began.
    is_woken: bool,
    /// How often it has woken itself since its task's turn began.
    yields: u32,
    /// Its task, between that task's turns.
    waiting: Option<Waker>,
}

impl CallWaker {
    fn wakes(&self) -> MutexGuard<'_, Wakes> {
        self.wakes.lock().expect("no thread panics with this lock")
    }
}

impl Wake for CallWaker {
    fn wake(self: Arc<Self>) {
        let mut wakes = self.wakes();
        wakes.is_woken = true;
        wakes.yields += u32::from(thread::current().id() == self.run);
        let waiting = wakes.waiting.take();
        drop(wakes);
        waiting.into_iter().for_each(Waker::wake);
    }
}

/// Completes a call of a store, or a task that it has spawned. While the store's threads work for it, virtual time does
/// not advance, and nothing else happens in the run. It is pending only if it waits for something in the run, such as
/// virtual time.
pub(crate) async fn complete<F: Future>(call: F) -> F::Output {
    let mut call = pin!(call);
    let own = Arc::new(CallWaker { run: thread::current().id(), wakes: Mutex::default() });
    let waker = Waker::from(Arc::clone(&own));
    poll_fn(|task| {
        *own.wakes() = Wakes::default();
        loop {
            let poll =
                with_local(&IN_STORE, (), || call.as_mut().poll(&mut Context::from_waker(&waker)));
            threads::wait(|| poll.is_ready() || own.wakes().is_woken);
            if poll.is_ready() {
                return poll;
            }
            let mut wakes = own.wakes();
            if !std::mem::take(&mut wakes.is_woken) {
                wakes.waiting = Some(task.waker().clone());
                return poll;
            }
            if wakes.yields > YIELDS_MAX {
                drop(wakes);
                task.waker().wake_by_ref();
                return poll;
            }
        }
    })
    .await
}
