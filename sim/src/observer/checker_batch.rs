//! Runs the checkers in batches, which is faster than after each step.
//!
//! The code of the cluster and of all checkers together does not fit into a processor's fastest cache. The
//! checkers see the same events and facts, in the same order, as if they ran after each step.

use std::cell::{Ref, RefCell};

use crate::checker::{Checkers, checkers};
use crate::cluster::Cluster;
use shardscope_core::probe::{Probe, Timed};
use shardscope_core::trace::Trace;

/// Maximum number of events in a batch: far fewer than the trace keeps.
const BATCH_MAX: u64 = 2_000;

/// The checkers, and the position up to which they have seen the events.
pub(super) struct CheckerBatch {
    trace: Trace,
    probe: Probe,
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    checkers: Checkers,
    /// Empty between two batches. Kept for its memory.
    facts: Vec<Timed>,
    /// Number of the last event that the checkers have seen.
    seen: u64,
}

impl CheckerBatch {
    pub(super) fn new(cluster: &Cluster, checked: bool) -> Self {
        let checkers = if checked { checkers(&cluster.options) } else { Checkers::default() };
        let state = RefCell::new(State { checkers, ..State::default() });
        Self { trace: cluster.trace.clone(), probe: cluster.probe.clone(), state }
    }

    /// Runs the checkers if the batch is full. Must be called after each step.
    pub(super) fn run_if_full(&self) {
        if self.trace.seq() - self.state.borrow().seen > BATCH_MAX {
            self.run();
        }
    }

    /// Runs the checkers on everything that they have not seen, and returns them.
    pub(super) fn run(&self) -> Ref<'_, Checkers> {
        let mut state = self.state.borrow_mut();
        let State { checkers, facts, seen } = &mut *state;
        checkers.run(&self.trace, &self.probe, facts, |_| {});
        *seen = self.trace.seq();
        drop(state);
        Ref::map(self.state.borrow(), |state| &state.checkers)
    }
}
