//! The types that wrap an application's network and stores. Each version of OpenRaft has a module that implements its traits for them.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::Ordering;

use crate::Recorder;

/// A network whose requests are recorded.
pub struct RecordedNetwork<F> {
    pub(crate) factory: F,
    pub(crate) recorder: Recorder,
}

/// A connection whose requests are recorded.
pub struct RecordedConnection<N> {
    pub(crate) inner: N,
    pub(crate) recorder: Recorder,
    /// The number of the other node's name.
    pub(crate) to: u32,
    #[cfg(feature = "alpha-25")]
    pub(crate) waiting: crate::waiting::WaitingRequests,
}

/// A log store or a log reader whose calls are recorded.
pub struct RecordedLog<L> {
    pub(crate) store: L,
    pub(crate) recorder: Recorder,
}

/// A state machine whose calls are recorded.
#[cfg_attr(not(any(feature = "alpha-25", feature = "storage-v2")), allow(dead_code))]
pub struct RecordedMachine<S> {
    pub(crate) machine: S,
    pub(crate) recorder: Recorder,
}

/// So `Raft::with_state_machine` reaches the application's own methods.
impl<S> Deref for RecordedMachine<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.machine
    }
}

impl<S> DerefMut for RecordedMachine<S> {
    fn deref_mut(&mut self) -> &mut S {
        &mut self.machine
    }
}

/// A snapshot builder whose calls are recorded.
pub struct RecordedBuilder<B> {
    pub(crate) builder: B,
    pub(crate) recorder: Recorder,
}

impl Recorder {
    /// Records requests to other nodes, and how they end.
    pub fn network<F>(&self, factory: F) -> RecordedNetwork<F> {
        RecordedNetwork { factory, recorder: self.clone() }
    }

    /// Records the calls of a log store, with its votes and entries. With OpenRaft 0.9, it also takes a `RaftStorage`.
    pub fn log<L>(&self, store: L) -> RecordedLog<L> {
        if let Some(shared) = &self.shared {
            shared.has_log.store(true, Ordering::Relaxed);
        }
        RecordedLog { store, recorder: self.clone() }
    }

    /// Records the calls of a state machine. With OpenRaft 0.10, this changes the type of your `Raft`. Without it, a state machine that
    /// hangs is still seen, but not its errors.
    pub fn machine<S>(&self, machine: S) -> RecordedMachine<S> {
        RecordedMachine { machine, recorder: self.clone() }
    }
}

impl<F> RecordedNetwork<F> {
    pub(crate) fn connection<N>(
        &self,
        inner: N,
        to: &impl std::fmt::Display,
    ) -> RecordedConnection<N> {
        RecordedConnection {
            inner,
            to: self.recorder.name(to),
            recorder: self.recorder.clone(),
            #[cfg(feature = "alpha-25")]
            waiting: crate::waiting::WaitingRequests::default(),
        }
    }
}
