//! A test's own checks of each node's state.

use std::hash::Hash;
use std::sync::Arc;

use futures::future::LocalBoxFuture;

use crate::observer::State;

/// Reads something from a state machine.
type Read<S, T> = Arc<dyn for<'a> Fn(&'a S) -> LocalBoxFuture<'a, T> + Send + Sync>;
type ReadState<S> = Arc<dyn for<'a> Fn(&'a S, bool) -> LocalBoxFuture<'a, State> + Send + Sync>;

/// The checks of a test, which run after a node applies entries or installs a snapshot.
pub(crate) struct StateChecks<S> {
    /// Its argument says whether a report will show the state.
    state: Option<ReadState<S>>,
    /// Each with its name.
    invariants: Vec<(Arc<str>, Read<S, bool>)>,
}

impl<S> Default for StateChecks<S> {
    fn default() -> Self {
        Self { state: None, invariants: Vec::new() }
    }
}

impl<S> Clone for StateChecks<S> {
    fn clone(&self) -> Self {
        Self { state: self.state.clone(), invariants: self.invariants.clone() }
    }
}

impl<S: 'static> StateChecks<S> {
    pub(crate) fn compare<T: Hash>(
        &mut self,
        state: impl AsyncFn(&S) -> T + Clone + Send + Sync + 'static,
    ) {
        self.state = Some(Arc::new(move |machine, has_reader| {
            let state = state.clone();
            Box::pin(async move { State::new(&state(machine).await, has_reader) })
        }));
    }

    pub(crate) fn add_invariant(
        &mut self,
        name: &str,
        holds: impl AsyncFn(&S) -> bool + Clone + Send + Sync + 'static,
    ) {
        let holds: Read<S, bool> = Arc::new(move |machine| {
            let holds = holds.clone();
            Box::pin(async move { holds(machine).await })
        });
        self.invariants.push((name.into(), holds));
    }

    pub(crate) fn compares_states(&self) -> bool {
        self.state.is_some()
    }

    pub(crate) fn has_invariants(&self) -> bool {
        !self.invariants.is_empty()
    }

    /// Reads the state that must be the same on all nodes.
    pub(crate) async fn state(&self, machine: &S, has_reader: bool) -> Option<State> {
        let read = self.state.as_ref()?;
        Some(read(machine, has_reader).await)
    }

    /// The name of the first invariant that is false.
    pub(crate) async fn violated(&self, machine: &S) -> Option<&str> {
        for (name, holds) in &self.invariants {
            if !holds(machine).await {
                return Some(name);
            }
        }
        None
    }
}
