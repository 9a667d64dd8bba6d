//! A future that waits until a given time.
//!
//! It registers a timer when it is first polled, and cancels it when it is dropped. openraft's
//! sleeps and timeouts use it too.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use super::timers::{Action, TimerId};
use super::{Owner, Runtime};

/// Completes when its node's clock reaches the deadline.
#[must_use = "it only waits when it is polled"]
pub struct Sleep {
    runtime: Runtime,
    owner: Owner,
    /// On the clock of the owner's node.
    deadline: i64,
    timer: Option<TimerId>,
}

impl Sleep {
    pub(super) fn new(runtime: Runtime, owner: Owner, deadline: i64) -> Sleep {
        Sleep { runtime, owner, deadline, timer: None }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let clock = self.runtime.clock(self.owner.node);
        if clock.read(self.runtime.now()) >= self.deadline {
            if let Some(timer) = self.timer.take() {
                self.runtime.cancel(timer);
            }
            return Poll::Ready(());
        }
        let pending = self.timer.is_some_and(|timer| self.runtime.rearm(timer, cx.waker()));
        if !pending {
            let due = clock.when(self.deadline);
            let action = Action::Wake(cx.waker().clone());
            let timer = self.runtime.register(self.owner, due, Some(self.deadline), action);
            self.timer = Some(timer);
        }
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(timer) = self.timer {
            self.runtime.cancel(timer);
        }
    }
}
