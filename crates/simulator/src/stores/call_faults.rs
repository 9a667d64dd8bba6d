//! Injects faults into the calls that change a store, and records the situations that these faults meet.

use std::cell::{Cell, RefCell};
use std::fmt::Display;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use futures::FutureExt;

use super::NodeStores;
use crate::fault::{Fault, StoreCall};
use crate::rule::Call;
use crate::situation::Situation;
use crate::system::complete;
use crate::world::{Setting, Value, World};

/// The number of file operations from the start of a call, among which the failing one is chosen.
const CALL_OPERATIONS: u64 = 8;

/// The faults that wait for a call of any node, and what faults have met so far.
#[derive(Default)]
pub(crate) struct CallFaults {
    /// [`Fault::CrashIn`] and [`Fault::CrashAfter`], oldest first.
    pub(crate) crashes: RefCell<Vec<Fault>>,
    /// Whether a file operation fails when a node with files next installs a snapshot.
    pub(crate) fails_at_install: Cell<bool>,
    /// The call for which [`Fault::FailFile`] waits, if the world has one.
    pub(crate) errors_in: Option<StoreCall>,
    /// How long some snapshot builds are held up, until all faults end.
    pub(crate) build_delay: Cell<Option<Duration>>,
    /// Each as often as it was reached.
    pub(crate) reached: RefCell<Vec<Situation>>,
}

impl CallFaults {
    pub(crate) fn new(world: &World) -> Self {
        let errors_in = match world.get(Setting::ErrorsIn) {
            Some(Value::Call(call)) => Some(call),
            _ => None,
        };
        let build_delay = world.number(Setting::BuildDelayMs).map(Duration::from_millis);
        Self { errors_in, build_delay: build_delay.into(), ..Self::default() }
    }

    pub(crate) fn reach(&self, situation: Situation) {
        self.reached.borrow_mut().push(situation);
    }
}

/// The faults and the calls in progress of one node. A crash resets them, except for `awaits_error`.
#[derive(Default)]
pub(super) struct NodeFaults {
    /// Whether a file error waits for the call that the world names.
    awaits_error: Cell<bool>,
    /// The call after which the node crashes, when its log store next acknowledges an entry.
    pub(super) crashes_after: Cell<Option<StoreCall>>,
    /// Whether the node has begun to install a snapshot since its last build began.
    has_installed: Cell<bool>,
    changes: RefCell<Vec<Change>>,
}

/// A call in progress that changes a store.
#[derive(Clone, Copy, PartialEq)]
struct Change {
    call: StoreCall,
    /// Whether a crash in it counts as a situation.
    can_be_partial: bool,
    /// Whether it is the node's first purge, or builds its first snapshot.
    is_first: bool,
    /// The number of planned file errors before it.
    errors: u32,
}

/// A call in progress, with the pending crash that it has claimed.
#[must_use]
pub(crate) struct Begun(Change, Option<Fault>);

impl NodeStores {
    /// Marks the start of a call that changes a store.
    pub(crate) fn begin(&self, call: StoreCall) -> Begun {
        let (files, own) = (&self.host.files, &self.own_faults);
        let fails_at_install = call == StoreCall::InstallSnapshot
            && files.exist()
            && self.faults.fails_at_install.take();
        let is_awaited = self.faults.errors_in == Some(call.general()) && own.awaits_error.take();
        if fails_at_install || is_awaited {
            let runtime = &self.observer.runtime;
            let mut rng = runtime.rng("failed install", &[runtime.now().as_nanos()]);
            let count = if is_awaited && rng.chance(2, 3) { 2 } else { CALL_OPERATIONS };
            files.plan_failure(rng.below(count) as u32, call == StoreCall::Open);
        }
        let mut crashes = self.faults.crashes.borrow_mut();
        let waits = |fault: &Fault| matches!(fault, Fault::CrashIn(of, _) | Fault::CrashAfter(of) if [call, call.general()].contains(of));
        let crash = crashes.iter().position(waits).map(|at| crashes.remove(at));
        if let Some(Fault::CrashIn(_, steps)) = crash {
            files.plan_crash(steps.into());
        }
        if call == StoreCall::InstallSnapshot {
            own.has_installed.set(true);
        }
        let log = self.log.borrow();
        let change = Change {
            call,
            can_be_partial: call != StoreCall::Truncate || log.last_truncated_count() > 1,
            is_first: match call {
                StoreCall::Purge => log.is_first_purge(),
                StoreCall::BuildSnapshot => self.snapshot.get().last().is_none(),
                _ => false,
            },
            errors: files.errors().planned,
        };
        own.changes.borrow_mut().push(change);
        Begun(change, crash)
    }

    /// Marks the end of the call. It never returns if the node crashes at this point.
    pub(crate) async fn end(&self, Begun(change, crash): Begun) {
        let own = &self.own_faults;
        match crash {
            Some(Fault::CrashIn(_, steps)) => {
                // A truncation in several steps can leave a hole only if the crash comes between them.
                if change.call == StoreCall::Truncate
                    && self.host.files.steps_left() < Some(u32::from(steps).saturating_sub(1))
                {
                    own.changes.borrow_mut().retain(|open| *open != change);
                }
                self.crash_now().await;
            }
            Some(_) => own.crashes_after.set(Some(change.call)),
            None => {}
        }
        let mut changes = own.changes.borrow_mut();
        changes.iter().position(|open| *open == change).map(|at| changes.remove(at));
        self.note_error(change);
    }

    /// Returns whether a file operation has failed during this call.
    fn note_error(&self, change: Change) -> bool {
        let has_failed = self.host.files.errors().planned > change.errors;
        if has_failed {
            self.faults.reach(Situation::ErrorIn(change.call.general()));
        }
        has_failed
    }

    /// Runs a call of `build_snapshot`. If the world holds it up, the state machine gets entries and snapshots
    /// meanwhile, as it does during the build of a large snapshot.
    pub(crate) async fn build<T, E: Display>(
        &self,
        build: impl Future<Output = Result<T, E>>,
    ) -> T {
        self.own_faults.has_installed.set(false);
        self.disk.flush().await;
        let runtime = &self.observer.runtime;
        let mut rng = runtime.rng("build delay", &[self.node.0.into(), runtime.now().as_nanos()]);
        // A leader with a slow build would send no snapshots.
        let leads = self.log.borrow().vote().is_some_and(|vote| vote.candidate == self.node.0);
        let delay = self.faults.build_delay.get().filter(|_| !leads && rng.chance(1, 2));
        // A builder reads its state either when it is created, or at the start of the call.
        let waits = delay.map(|_| if rng.chance(1, 3) { 0 } else { 1 + rng.below(2) });
        if let (Some(delay), Some(0)) = (delay, waits) {
            runtime.sleep(delay).await;
        }
        let begun = self.begin(StoreCall::BuildSnapshot);
        let held_up = async {
            // A wait for a real thread must not count, because it depends on the speed of that thread.
            let mut build = pin!(complete(build));
            if let (Some(delay), Some(waits @ 1..)) = (delay, waits) {
                if let Some(built) = until_waits(waits, build.as_mut()).await {
                    return built;
                }
                runtime.sleep(delay).await;
            }
            build.await
        };
        let built = self.call(Call::BUILD_SNAPSHOT, held_up).await;
        self.end(begun).await;
        // A build that a crash ends cannot replace the newer snapshot.
        if self.own_faults.has_installed.get() {
            self.faults.reach(Situation::InstallDuringBuild);
        }
        built
    }

    /// A file operation will fail during the next call that the world names.
    pub(crate) fn await_error(&self) {
        self.own_faults.awaits_error.set(true);
    }

    /// Cancels the node's pending crash and file error.
    pub(crate) fn end_faults(&self) {
        self.own_faults.crashes_after.take();
        self.own_faults.awaits_error.set(false);
        self.host.files.cancel_failure();
    }

    /// Records what the node was doing when it stopped.
    pub(super) fn interrupt_calls(&self) {
        let own = &self.own_faults;
        own.crashes_after.take();
        own.has_installed.set(false);
        for change in own.changes.take() {
            if !self.note_error(change) && change.can_be_partial && !self.host.files.has_failed() {
                self.faults.reach(Situation::CrashIn(change.call));
                if change.is_first {
                    self.faults.reach(Situation::CrashInFirst(change.call));
                }
            }
        }
        if self.host.files.errors().no_room > 0 {
            self.faults.reach(Situation::FullDisk);
        }
    }

    pub(super) async fn crash_now(&self) {
        self.host.files.crash();
        pending::<()>().await;
    }
}

/// Polls a future until it ends, or has had to wait this often.
async fn until_waits<F: Future + Unpin>(mut count: u64, mut future: F) -> Option<F::Output> {
    poll_fn(|context| match future.poll_unpin(context) {
        Poll::Ready(output) => Poll::Ready(Some(output)),
        Poll::Pending if count == 1 => Poll::Ready(None),
        Poll::Pending => {
            count -= 1;
            Poll::Pending
        }
    })
    .await
}
