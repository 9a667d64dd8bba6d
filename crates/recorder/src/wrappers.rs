//! The types that wrap an application's network and stores. Each version of OpenRaft has a module that implements its
//! traits for them.

use std::ops::{Deref, DerefMut};
use std::sync::atomic::Ordering;

use crate::Recorder;

/// A network factory whose requests are recorded. Created by [`Recorder::network`].
pub struct RecordedNetwork<F> {
    pub(crate) factory: F,
    pub(crate) recorder: Recorder,
}

/// A connection of a [`RecordedNetwork`].
pub struct RecordedConnection<N> {
    pub(crate) inner: N,
    pub(crate) recorder: Recorder,
    /// The index of the peer's name.
    pub(crate) to: u32,
    #[cfg(feature = "alpha-25")]
    pub(crate) waiting: crate::waiting::WaitingRequests,
}

/// A log store or a log reader whose calls are recorded. Created by [`Recorder::log`].
pub struct RecordedLog<L> {
    pub(crate) store: L,
    pub(crate) recorder: Recorder,
}

/// A state machine whose calls are recorded. Created by [`Recorder::machine`]; dereferences to your state machine.
#[cfg_attr(not(any(feature = "alpha-25", feature = "storage-v2")), allow(dead_code))]
pub struct RecordedMachine<S> {
    pub(crate) machine: S,
    pub(crate) recorder: Recorder,
}

/// Lets `Raft::with_state_machine` reach the application's own methods.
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

/// The snapshot builder of a recorded state machine.
pub struct RecordedBuilder<B> {
    pub(crate) builder: B,
    pub(crate) recorder: Recorder,
}

impl Recorder {
    /// Wraps a network factory to record each request with its outcome and latency.
    ///
    /// Each response of `stream_append` is matched with one request. If your network merges or splits requests, their
    /// recorded outcomes and latencies are wrong. OpenRaft does not say why it rejects a vote, so only the rejection is
    /// recorded.
    pub fn network<F>(&self, factory: F) -> RecordedNetwork<F> {
        RecordedNetwork { factory, recorder: self.clone() }
    }

    /// Wraps a log store to record its votes, appends, truncations and purges, and any call that fails or takes more
    /// than 50 ms.
    ///
    /// With OpenRaft 0.9, it also accepts a `RaftStorage`. Wrap the store before its adaptor:
    /// `Adaptor::new(recorder.log(store))`.
    pub fn log<L>(&self, store: L) -> RecordedLog<L> {
        if let Some(shared) = &self.shared {
            shared.has_log.store(true, Ordering::Relaxed);
        }
        RecordedLog { store, recorder: self.clone() }
    }

    /// Wraps a state machine to record applied entries, snapshots, and any call that fails or takes more than 50 ms.
    ///
    /// With OpenRaft 0.10, this changes the type of your `Raft` to `Raft<C, RecordedMachine<S>>`. The wrapper is
    /// optional. Without it, the analysis still detects a state machine that stops applying, but not its errors or a
    /// snapshot that hangs, and some outages are less certain.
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
