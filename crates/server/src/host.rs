//! Runs the layer's runtime as one tokio task, on the machine's clock.
//!
//! The layer's tasks run inside [`Runtime::run_due`]; tokio's tasks run between two calls, on the same thread. Only
//! transactions, and the encoding of rows and snapshots, run on other threads.

use std::ops::ControlFlow;
use std::rc::Rc;
use std::time::{Duration, Instant};

use shardscope_core::event::Event;
use shardscope_core::message::Message;
use shardscope_core::network::{CallId, Dispatcher, Network, RequestHandler};
use shardscope_core::runtime::{Clock, Owner, Runtime, Time};
use shardscope_core::trace::Trace;
use shardscope_core::traffic::Endpoint;
use tokio::sync::{Notify, oneshot};
use tracing::debug;

use crate::wire::TcpWire;

/// The resolution of tokio's timers. For shorter pauses the host polls instead of sleeping.
const TIMER_RESOLUTION: Duration = Duration::from_millis(1);

/// A monotonic clock that starts with the process.
struct MachineClock(Instant);

impl Clock for MachineClock {
    fn now(&self) -> Time {
        Time::ZERO + self.0.elapsed()
    }
}

/// Gives code outside of the layer access to its runtime, for example to deliver a message or to report a finished
/// flush. Cheap to clone.
#[derive(Clone)]
pub struct RuntimeHandle {
    runtime: Runtime,
    wakeup: Rc<Notify>,
}

impl RuntimeHandle {
    /// Calls `work` as `owner`, then wakes the runtime.
    pub(crate) fn run_as(&self, owner: Owner, work: impl FnOnce()) {
        self.runtime.enter(owner, work);
        self.wakeup.notify_one();
    }

    /// Runs `work` as a task of the layer, and waits for its result. Never returns if the runtime drops the task.
    pub(crate) async fn complete<T: 'static>(
        &self,
        owner: Owner,
        work: impl Future<Output = T> + 'static,
    ) -> T {
        let (sender, result) = oneshot::channel();
        self.run_as(owner, || {
            _ = self.runtime.spawn(owner, async { drop(sender.send(work.await)) });
        });
        match result.await {
            Ok(result) => result,
            Err(_) => std::future::pending().await,
        }
    }

    /// The time on the runtime's clock.
    #[must_use]
    pub fn now(&self) -> Time {
        self.runtime.now()
    }
}

/// Everything that the layer needs in a process: runtime, network, wire and trace.
pub struct Host {
    /// The layer's runtime.
    pub runtime: Runtime,
    /// The layer's network, which sends over `wire`.
    pub network: Network<Message>,
    /// Carries messages over TCP.
    pub wire: TcpWire,
    /// Records the layer's events.
    pub trace: Trace,
    /// Wakes the runtime from outside.
    pub handle: RuntimeHandle,
}

impl Host {
    /// Creates the host of `own`. It has no connections yet.
    ///
    /// # Errors
    /// If the system provides no random numbers.
    pub fn new(own: Endpoint) -> Result<Self, getrandom::Error> {
        let runtime =
            Runtime::with_clock(Box::new(MachineClock(Instant::now())), getrandom::u64()?);
        let handle = RuntimeHandle { runtime: runtime.clone(), wakeup: Rc::default() };
        let arrivals = Rc::new(Dispatcher::default());
        let wire = TcpWire::new(own, deliver_to(Rc::clone(&arrivals), handle.clone()));
        let (calls, waker) = (Rc::clone(&arrivals), handle.clone());
        wire.set_abandon(Rc::new(move |call| waker.run_as(Owner::WORLD, || calls.abandon(call))));
        let network = Network::new(Rc::new(wire.clone()), arrivals);
        // The first call id is random, so that answers to an earlier process are not mistaken for answers to this one.
        // The shift leaves half of all ids for later calls.
        network.set_first_call_id(CallId(getrandom::u64()? >> 1));
        Ok(Self { runtime, network, wire, trace: Trace::observed(), handle })
    }

    /// Runs the layer and passes each event to `on_event`, until that breaks.
    pub async fn run<T>(&self, mut on_event: impl FnMut(&Event) -> ControlFlow<T>) -> T {
        loop {
            self.trace.set_time(self.runtime.now());
            let until_next_timer = self.runtime.run_due();
            let mut result = None;
            self.trace.observe(|event| {
                if result.is_none() {
                    result = on_event(event).break_value();
                }
            });
            if let Some(result) = result {
                return result;
            }
            let woken = self.handle.wakeup.notified();
            match until_next_timer {
                None => woken.await,
                Some(pause) if pause < TIMER_RESOLUTION => tokio::task::yield_now().await,
                Some(pause) => drop(tokio::time::timeout(pause, woken).await),
            }
        }
    }
}

/// Delivers received messages to `arrivals`.
fn deliver_to(arrivals: Rc<Dispatcher<Message>>, handle: RuntimeHandle) -> RequestHandler<Message> {
    Rc::new(move |envelope| {
        let (now, from) = (handle.now(), envelope.from);
        handle.run_as(Owner::WORLD, || {
            if let Err(reason) = arrivals.deliver_remote(now, envelope) {
                debug!("dropped a message from {from}: {reason:?}");
            }
        });
    })
}

/// Waits for Ctrl-C or SIGTERM.
///
/// # Errors
/// If the system cannot report these signals.
pub async fn stop_signal() -> std::io::Result<()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let mut terminated = signal(SignalKind::terminate())?;
        tokio::select! {
            interrupted = tokio::signal::ctrl_c() => interrupted,
            _ = terminated.recv() => Ok(()),
        }
    }
    #[cfg(not(unix))]
    tokio::signal::ctrl_c().await
}

/// Like [`stop_signal`], but also completes when the terminal closes. That does not stop a program under `nohup`, which only
/// Linux reveals. So on other systems the program continues.
pub(crate) async fn interruption() -> std::io::Result<()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
        let ignored = ignored.and_then(|mask| u128::from_str_radix(mask.trim(), 16).ok());
        let mut hangups = signal(SignalKind::hangup())?;
        tokio::select! {
            stopped = stop_signal() => stopped,
            _ = hangups.recv(), if ignored.is_some_and(|mask| mask & 1 == 0) => Ok(()),
        }
    }
    #[cfg(not(unix))]
    stop_signal().await
}

impl Drop for Host {
    fn drop(&mut self) {
        // Breaks reference cycles: tasks hold runtime, network and wire, and these hold the tasks.
        self.runtime.shutdown();
        self.network.shutdown();
        self.wire.shutdown();
    }
}
