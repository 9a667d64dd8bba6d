//! A simulated storage medium: a node's disk writes to it. It can be slow, held or full.
//!
//! These faults outlast a crash of the node: they belong to the disk.

#[cfg(test)]
mod model_tests;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::mem::take;
use std::rc::Rc;
use std::time::Duration;

use futures::channel::oneshot;
use shardscope_core::disk::{Disk, FlushCallback, Medium, RowChange};
use shardscope_core::runtime::{Owner, Runtime};

/// A write in the background lasts as long as this many flushes, but no longer than a real store delays it.
const BACKGROUND_FLUSHES: u32 = 25;
const BACKGROUND_MAX: Duration = Duration::from_millis(200);

/// A handle on a simulated medium, cheap to clone.
#[derive(Clone)]
pub(crate) struct SimulatedMedium(Rc<Inner>);

struct Inner {
    runtime: Runtime,
    /// The owner of its timers.
    owner: Owner,
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    flush_latency: Duration,
    stall: Stall,
    /// The number of crashes, so that a flush from before a crash does not end after it.
    crashes: u64,
    /// The writes whose latency elapsed while the medium was held.
    overdue: Vec<FlushCallback>,
    /// The tasks that wait for a write in the background, which starts after the next flush.
    in_background: Vec<oneshot::Sender<()>>,
}

/// The faults that keep writes from becoming durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stall {
    /// Nothing becomes durable, not even the flush in progress.
    pub(crate) held: bool,
    /// There is no room for new flushes. The flush in progress still ends. Later ones wait, as on a
    /// file system that blocks writers. A file system that returns an error instead would end the
    /// process, which is a crash.
    pub(crate) full: bool,
}

impl SimulatedMedium {
    /// Creates a medium whose flushes take `flush_latency`. Its timers belong to `owner`.
    pub(crate) fn new(runtime: Runtime, owner: Owner, flush_latency: Duration) -> Self {
        let state = State { flush_latency, ..State::default() };
        Self(Rc::new(Inner { runtime, owner, state: RefCell::new(state) }))
    }

    /// How long a flush takes.
    pub(crate) fn latency(&self) -> Duration {
        self.0.state.borrow().flush_latency
    }

    /// Sets how long a flush takes, from the next one on.
    pub(crate) fn set_latency(&self, flush_latency: Duration) {
        self.0.state.borrow_mut().flush_latency = flush_latency;
    }

    /// The current faults.
    pub(crate) fn stall(&self) -> Stall {
        self.0.state.borrow().stall
    }

    /// Sets the faults. `disk` must be the one that writes to this medium: it flushes what can be
    /// flushed now.
    pub(crate) fn set_stall<K: Ord + Copy + 'static, V: 'static>(
        &self,
        stall: Stall,
        disk: &Disk<K, V>,
    ) {
        let mut state = self.0.state.borrow_mut();
        state.stall = stall;
        let overdue = if stall.held { Vec::new() } else { take(&mut state.overdue) };
        drop(state);
        for done in overdue {
            // On a timer of the owner, so that it waits while the node is paused.
            self.finish_at(Duration::ZERO, done);
        }
        disk.flush();
    }

    fn finish_at(&self, after: Duration, done: FlushCallback) {
        let Inner { runtime, owner, state } = &*self.0;
        let (medium, crashes) = (self.clone(), state.borrow().crashes);
        runtime.at(runtime.now() + after, *owner, move || medium.finish(crashes, done));
    }

    fn finish(&self, crashes: u64, done: FlushCallback) {
        let mut state = self.0.state.borrow_mut();
        if state.crashes != crashes {
            return;
        }
        if state.stall.held {
            state.overdue.push(done);
            return;
        }
        drop(state);
        done();
    }
}

impl<K, V> Medium<K, V> for SimulatedMedium {
    fn write(&self, _: &[RowChange<K, V>]) {}

    fn write_in_background(&self, _: &K, _: &V) -> Option<oneshot::Receiver<()>> {
        let (done, written) = oneshot::channel();
        self.0.state.borrow_mut().in_background.push(done);
        Some(written)
    }

    /// As on a real disk, rows that no task awaits, such as the commit index, stay behind until the next flush.
    fn flush(&self, awaited: bool, done: FlushCallback) -> bool {
        if !awaited || self.stall() != Stall::default() {
            return false;
        }
        let (medium, in_background) =
            (self.clone(), take(&mut self.0.state.borrow_mut().in_background));
        let flushed = move || {
            let latency = (medium.latency() * BACKGROUND_FLUSHES).min(BACKGROUND_MAX);
            for written in in_background {
                medium.finish_at(latency, Box::new(move || _ = written.send(())));
            }
            done();
        };
        self.finish_at(self.latency(), Box::new(flushed));
        true
    }

    fn crashed(&self) {
        let mut state = self.0.state.borrow_mut();
        state.crashes += 1;
        let lost = (take(&mut state.overdue), take(&mut state.in_background));
        drop(state);
        drop(lost);
    }
}
