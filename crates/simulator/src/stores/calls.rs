//! Runs the calls of a node's stores, and injects crashes into them.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fmt::Display;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use shardscope_runtime::runtime::Time;

use super::NodeStores;
use crate::fault::{Fault, StoreCall};
use crate::system::{complete, in_call};

/// The number of file operations in a snapshot installation from which the failing one is chosen.
const INSTALL_OPERATIONS: u64 = 8;
/// A call that takes more virtual time than this counts as hanging.
const CALL_MAX: Duration = Duration::from_secs(20);

/// The only call that OpenRaft does not wait for.
pub(crate) const BUILD_SNAPSHOT: &str = "`build_snapshot`";

/// The faults that wait for a call of any node, and the calls so far.
#[derive(Default)]
pub(crate) struct CallFaults {
    /// [`Fault::CrashIn`] and [`Fault::CrashAfter`], oldest first.
    pub(crate) crashes: RefCell<Vec<Fault>>,
    /// Whether a file operation fails when a node with files next installs a snapshot.
    pub(crate) fails_at_install: Cell<bool>,
    /// The calls that a node has made.
    pub(crate) made: RefCell<BTreeSet<StoreCall>>,
}

/// A call in progress, with the pending crash that it has claimed.
#[must_use]
pub(crate) struct Begun(Option<Fault>);

/// Keeps a call in `open_calls` while it runs.
struct OpenCall<'a>(&'a NodeStores, (&'static str, Time));

impl<'a> OpenCall<'a> {
    fn new(stores: &'a NodeStores, name: &'static str) -> Self {
        let call = (name, stores.observer.runtime.now());
        stores.open_calls.borrow_mut().push(call);
        Self(stores, call)
    }
}

impl Drop for OpenCall<'_> {
    fn drop(&mut self) {
        let mut open = self.0.open_calls.borrow_mut();
        open.iter().position(|call| *call == self.1).map(|at| open.remove(at));
    }
}

impl NodeStores {
    /// Runs a call of a store. `name` says which, such as "`append`".
    ///
    /// It never returns if the node crashes meanwhile. An error stops OpenRaft, so it ends the node's process too, and
    /// is reported unless a file operation has failed.
    pub(crate) async fn call<T, E: Display>(
        &self,
        name: &'static str,
        call: impl Future<Output = Result<T, E>>,
    ) -> T {
        let (files, _open) = (&self.host.files, OpenCall::new(self, name));
        let mut call = pin!(complete(call));
        let result = poll_fn(|context| {
            let poll = if self.host.is_stopping() {
                Poll::Pending
            } else {
                let poll = in_call(name, || call.as_mut().poll(context));
                self.host.forget_caught_panic();
                poll
            };
            if poll.is_pending() && !files.exist() {
                files.count_step();
            }
            if self.host.is_stopping() { Poll::Pending } else { poll }
        });
        match result.await {
            Ok(value) => value,
            Err(error) => {
                self.failed(name, &error);
                pending().await
            }
        }
    }

    fn failed(&self, name: &str, error: &dyn Display) {
        if !self.host.files.has_failed() {
            self.report(name, format_args!("got an error from {name}, although no file operation had failed since it started: {error}"));
        }
        self.host.files.crash();
    }

    /// Runs code of the application that returns no error.
    pub(crate) async fn run<T>(&self, name: &'static str, call: impl Future<Output = T>) -> T {
        self.call(name, async { Ok::<T, Infallible>(call.await) }).await
    }

    /// The oldest call in progress, if it is hanging.
    pub(crate) fn hanging_call(&self) -> Option<&'static str> {
        let (name, since) = *self.open_calls.borrow().first()?;
        (self.observer.runtime.now().since(since) > CALL_MAX).then_some(name)
    }

    pub(crate) fn is_building_snapshot(&self) -> bool {
        self.open_calls.borrow().iter().any(|(name, _)| *name == BUILD_SNAPSHOT)
    }

    /// Marks the start of a call that changes a store.
    pub(crate) fn begin(&self, call: StoreCall) -> Begun {
        let files = &self.host.files;
        self.faults.made.borrow_mut().insert(call);
        if call == StoreCall::InstallSnapshot
            && files.exist()
            && self.faults.fails_at_install.take()
        {
            let runtime = &self.observer.runtime;
            let mut rng = runtime.rng("failed install", &[runtime.now().as_nanos()]);
            files.plan_failure(rng.below(INSTALL_OPERATIONS) as u32, false);
        }
        let mut crashes = self.faults.crashes.borrow_mut();
        let waits = |fault: &Fault| matches!(fault, Fault::CrashIn(of, _) | Fault::CrashAfter(of) if *of == call);
        let crash = crashes.iter().position(waits).map(|at| crashes.remove(at));
        if let Some(Fault::CrashIn(_, steps)) = crash {
            files.plan_crash(steps.into());
        }
        Begun(crash)
    }

    /// Marks the end of the call. It never returns if the node crashes at this point.
    pub(crate) async fn end(&self, Begun(crash): Begun) {
        match crash {
            Some(Fault::CrashIn(..)) => self.crash_now().await,
            Some(_) => self.crashes_after_append.set(true),
            None => {}
        }
    }

    /// Cancels the node's pending crash and file error.
    pub(crate) fn end_faults(&self) {
        self.crashes_after_append.set(false);
        self.host.files.cancel_failure();
    }

    pub(super) async fn crash_now(&self) {
        self.host.files.crash();
        pending::<()>().await;
    }
}
