//! Tests of the whole runtime, and their helpers.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::Duration;

use futures::channel::oneshot;

use super::*;

mod order;
mod owners;
mod time;

const N1: Owner = Owner { node: 1, scope: 0 };
const N2: Owner = Owner { node: 2, scope: 0 };

/// A shared list of what happened.
struct Log<T>(Rc<RefCell<Vec<T>>>);

impl<T: 'static> Log<T> {
    fn new() -> Log<T> {
        Log(Rc::default())
    }

    fn add(&self, what: T) {
        self.0.borrow_mut().push(what);
    }

    /// A callback that adds `what`.
    fn adding(&self, what: T) -> impl FnOnce() + 'static {
        let log = self.clone();
        move || log.add(what)
    }

    fn take(&self) -> Vec<T> {
        self.0.take()
    }
}

impl<T> Clone for Log<T> {
    fn clone(&self) -> Self {
        Log(self.0.clone())
    }
}

/// Calls a function when it is dropped.
struct OnDrop<F: FnMut()>(F);

impl<F: FnMut()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        (self.0)();
    }
}

fn runtime() -> Runtime {
    Runtime::new(7, WakeOrder::Fifo)
}

fn at_ms(ms: u64) -> Time {
    Time::from_nanos(ms * 1_000_000)
}

fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Runs until no timer is left.
fn run(runtime: &Runtime) {
    while runtime.fire_next(at_ms(1_000_000)).is_some() {}
}

/// Returns the panic message of `f`.
fn panic_of(f: impl FnOnce()) -> String {
    let payload = catch_unwind(AssertUnwindSafe(f)).expect_err("it should have panicked");
    payload.downcast_ref::<String>().cloned().unwrap_or_else(|| {
        (*payload.downcast_ref::<&str>().expect("panics carry text")).to_string()
    })
}
