//! The options that decide what runs check, and what fails a test.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::{RaftLogStorage, RaftStateMachine};

use super::Simulation;
use crate::adapter::version::SimulatedTypes;
use crate::observer::{Model, Replay};
use crate::rule::DefectId;

impl<C: SimulatedTypes, D: 'static, L: RaftLogStorage<C>, S: RaftStateMachine<C>>
    Simulation<C, D, L, S>
{
    /// Checks that all nodes have the same state after the same entry. `state` reads the part to compare: return a
    /// `BTreeMap` or a sorted list, not a `HashMap`.
    ///
    /// This finds state that depends on the clock or on the order of a map, and entries that are applied twice after a
    /// crash. Without this option, [`check`](Self::check) can only compare responses: it sends the same requests to two
    /// clusters with different clocks and random numbers.
    ///
    /// States are compared after each call of `apply`, so the cause can be a few entries before the one in the report.
    /// They are not compared while a restarted node catches up to where it was, because it may legitimately hold parts
    /// of later entries. In [`check`](Self::check), a node that restarts with all its entries applied is compared at once,
    /// before a snapshot can repair it.
    ///
    /// A report names two nodes, either of which can be the wrong one. It lists the hashed values around the
    /// difference, except for `usize` and `isize`.
    #[must_use]
    pub fn same_state<T: Hash>(
        mut self,
        state: impl AsyncFn(&S) -> T + Clone + Send + Sync + 'static,
    ) -> Self {
        self.checks.compare(state);
        self
    }

    /// Checks a property of each node's state machine, after every call of `apply` or `install_snapshot`. A failure
    /// quotes `name`, so it should say what must hold.
    ///
    /// The simulator splits half of the batches into single entries, so that intermediate states are checked too.
    #[must_use]
    pub fn invariant(
        mut self,
        name: &str,
        holds: impl AsyncFn(&S) -> bool + Clone + Send + Sync + 'static,
    ) -> Self {
        self.checks.add_invariant(name, holds);
        self
    }

    /// Checks that the responses to requests in the log are linearizable.
    ///
    /// `apply` is a model of the state machine. It updates a state, which starts as `M::default()`, and returns the
    /// expected response. It also gets the index of the entry, because some responses contain it.
    ///
    /// If the state machine deduplicates requests, the model must do so too. The simulator may replay the log through
    /// the model, so `apply` must have no side effects. With your own [`client`](Self::client), further rules apply.
    ///
    /// In [`run`](Self::run), every entry is applied to the model, including retries. The responses of
    /// [`Cluster::write`](crate::Cluster::write) are checked, but not those to requests that are sent through [`Cluster::client`](crate::Cluster::client).
    ///
    /// An application with its own type of entry or payload also needs [`request_in`](Self::request_in).
    #[must_use]
    pub fn model<M: Default + 'static>(
        self,
        apply: impl Fn(&mut M, &C::D, u64) -> C::R + Clone + Send + Sync + 'static,
    ) -> Self
    where
        C::R: PartialEq + Debug,
    {
        let make = move || -> Box<dyn Model> { Box::new(Replay::new(apply.clone())) };
        Self { model: Some(Arc::new(make)), ..self }
    }

    /// Tells the [`model`](Self::model) how to read the request in an entry, if the application does not use OpenRaft's own
    /// `Entry` and `EntryPayload`. `read` returns `None` for a blank entry or a membership.
    #[must_use]
    pub fn request_in(
        self,
        read: impl Fn(&C::Entry) -> Option<C::D> + Send + Sync + 'static,
    ) -> Self {
        Self { request_in: Some(Arc::new(read)), ..self }
    }

    /// Makes a known defect of OpenRaft fail [`check`](Self::check).
    ///
    /// A few defects of older versions end a run even if the stores are correct. By default, a check reports such a seed
    /// and continues with the next. It fails if no seed runs to its end, or if more than one ends early and fewer pass.
    /// The other methods have only one run, so they always fail.
    #[must_use]
    pub fn fail_on_openraft_defects(self) -> Self {
        Self { fails_on_openraft_defects: true, ..self }
    }

    /// Limits the search for the minimal faults of each defect, in real time. The default is 20 s.
    ///
    /// The search starts no new run after that time, and the report says if it was incomplete. With fewer faults, the
    /// same rule may be broken at a different time, node or entry. A fault stays if the failure would come more than three
    /// election timeouts later without it.
    #[must_use]
    pub fn shorten_for(self, duration: Duration) -> Self {
        Self { shortening: duration, ..self }
    }

    /// Lets [`check`](Self::check) pass despite this defect, while it still fails for any other.
    ///
    /// A report prints the id of each defect, such as `"vote-lost/read_vote"`: the rule, and the call that broke it. The
    /// start of an id names all defects that share it, as `"vote-lost"` or `"panic/apply"` do.
    ///
    /// A seed ends at its first defect, so a known one can hide others. The check says how many seeds have ended in it,
    /// or that none has. It fails if no seed has run to its end. [`repeat`](Self::repeat) and the other methods still fail
    /// for a known defect.
    ///
    /// # Panics
    /// If the id does not start with a rule.
    #[must_use]
    #[track_caller]
    pub fn known_defect(mut self, id: &str) -> Self {
        assert!(
            DefectId::is_pattern(id),
            "{id:?} is not the id of a defect: copy one from a report, such as \"vote-lost/read_vote\""
        );
        self.known_defects.push(id.to_owned());
        self
    }

    /// Makes [`check`](Self::check) stop at its first failure, instead of looking for further defects.
    #[must_use]
    pub fn fail_fast(self) -> Self {
        Self { fails_fast: true, ..self }
    }
}
