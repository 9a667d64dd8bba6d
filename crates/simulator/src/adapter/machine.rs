//! Wraps the application's state machine. An error in it ends the node's process, so these methods return no errors.
#![allow(unreachable_pub, reason = "`SimulatedRaft` names these types with OpenRaft 0.10")]

use std::fmt::Display;
use std::rc::Rc;

use openraft::RaftSnapshotBuilder as _;
use openraft::storage::RaftStateMachine;

use super::shared_machine::SharedMachine;
use super::version::{DataOf, LogIdOf, MembershipOf, MetaOf, SimulatedTypes, SnapshotOf};
use super::{OnNode, StateChecks};
use crate::fault::StoreCall;
use crate::observer::State;
use crate::raft::{Applied, Entry, entry_text};
use crate::rule::{Call, Rule};
use crate::stores::Undropped;
use crate::system::InRun;

/// The application's state machine on a simulated node.
pub struct SimulatedMachine<C: SimulatedTypes, S: 'static> {
    /// Shared with its snapshot builders.
    pub(super) shared: InRun<Rc<SharedMachine<S>>>,
    pub(super) node: OnNode<C>,
    checks: StateChecks<S>,
}

/// The application's snapshot builder.
pub struct SimulatedBuilder<C: SimulatedTypes, S: RaftStateMachine<C>> {
    builder: Undropped<S::SnapshotBuilder>,
    machine: SimulatedMachine<C, S>,
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> SimulatedMachine<C, S> {
    pub(super) fn new(machine: S, node: OnNode<C>, checks: StateChecks<S>) -> Self {
        let shared = SharedMachine::new(Undropped::new(machine, &node.stores.crashed));
        Self { shared: InRun::new(Rc::new(shared)), node, checks }
    }

    fn handle(&self) -> Self {
        Self { shared: self.shared.clone(), node: self.node.clone(), checks: self.checks.clone() }
    }

    /// Runs a call of the state machine.
    pub(super) async fn call<T, E: Display>(
        &self,
        name: Call<'static>,
        call: impl AsyncFnOnce(&mut S) -> Result<T, E>,
    ) -> T {
        let mut machine = self.shared.machine.lock().await;
        self.node.stores.call(name, call(&mut machine)).await
    }

    pub(super) async fn run<T>(
        &self,
        name: Call<'static>,
        call: impl AsyncFnOnce(&mut S) -> T,
    ) -> T {
        let mut machine = self.shared.machine.lock().await;
        self.node.stores.run(name, call(&mut machine)).await
    }

    pub(super) async fn applied(&self) -> (Option<LogIdOf<C>>, MembershipOf<C>) {
        self.call(Call::APPLIED_STATE, async |machine| machine.applied_state().await).await
    }

    pub(super) async fn current_snapshot(&self) -> Option<SnapshotOf<C, S>> {
        self.call(Call::CURRENT_SNAPSHOT, async |machine| machine.get_current_snapshot().await)
            .await
    }

    /// The applied state of its current snapshot.
    pub(super) async fn snapshot_end(&self) -> Option<Applied> {
        self.current_snapshot().await.map(|snapshot| self.node.names.snapshot(&snapshot.meta))
    }

    /// Waits until the log store has these entries, and splits them into the batches that the state machine gets.
    ///
    /// OpenRaft also applies entries that only other nodes have flushed. It refuses to start if a crash removes those
    /// from the log, but not from the state machine.
    pub(super) async fn batches<T>(
        &self,
        all: Vec<T>,
        entry: impl Fn(&T) -> &C::Entry,
    ) -> Vec<(Vec<T>, Vec<Entry>)> {
        let (stores, names) = (&self.node.stores, &self.node.names);
        let known: Vec<Entry> =
            all.iter().map(|one| names.entry(entry(one), stores.has_reader())).collect();
        stores.until_durable(known.last().map_or(0, |last| last.id.index)).await;
        for (known, one) in known.iter().zip(&all) {
            stores.observer.begin_apply(known, || names.request_in(entry(one)));
        }
        match stores.splits_batch() {
            true => {
                all.into_iter().zip(known).map(|(one, known)| (vec![one], vec![known])).collect()
            }
            false => vec![(all, known)],
        }
    }

    /// `apply` passes these entries to the state machine, and returns how many it consumed.
    pub(super) async fn apply_batch<E: Display>(
        &self,
        entries: &[Entry],
        apply: impl AsyncFnOnce(&mut S) -> Result<usize, E>,
    ) {
        let (stores, Some(last)) = (&self.node.stores, entries.last()) else { return };
        stores.give(Some(last.id));
        let has_membership = entries.iter().any(|entry| entry.members.is_some());
        let begun = stores.begin(if has_membership {
            StoreCall::ApplyMembership
        } else {
            StoreCall::Apply
        });
        let taken = self.call(Call::APPLY, apply).await;
        stores.end(begun).await;
        if taken != entries.len() {
            stores.report(
                Rule::BatchIncomplete,
                Call::APPLY,
                format_args!(
                    "'s `apply` {} for a batch of {}",
                    super::version::processed_text(taken),
                    entries.len()
                ),
            );
        }
        let (names, (found, membership)) = (&self.node.names, self.applied().await);
        if has_membership {
            stores.check_applied(Call::APPLIED_STATE, &names.applied(found.as_ref(), &membership));
        }
        stores.applied(entries, names.last(found.as_ref()), self.state().await.as_ref());
        if stores.knows_state(last.id.index) {
            self.check_invariants(last).await;
        }
    }

    pub(super) async fn builder(&self) -> SimulatedBuilder<C, S> {
        let builder = self.run(Call("get_snapshot_builder"), async |machine| {
            machine.get_snapshot_builder().await
        });
        self.wrap_builder(builder.await)
    }

    pub(super) fn wrap_builder(&self, builder: S::SnapshotBuilder) -> SimulatedBuilder<C, S> {
        let machine = self.handle();
        SimulatedBuilder { builder: Undropped::new(builder, &self.node.stores.crashed), machine }
    }

    pub(super) async fn install(&self, meta: &MetaOf<C>, data: DataOf<C, S>) {
        let (stores, names) = (&self.node.stores, &self.node.names);
        let snapshot = names.snapshot(meta);
        stores.disk.flush().await;
        stores.give_snapshot(snapshot.last);
        let begun = stores.begin(StoreCall::InstallSnapshot);
        self.call(Call::INSTALL_SNAPSHOT, async |machine| {
            machine.install_snapshot(meta, data).await
        })
        .await;
        stores.end(begun).await;
        let ((last, membership), state) = (self.applied().await, self.state().await);
        let (found, current) =
            (names.applied(last.as_ref(), &membership), self.snapshot_end().await);
        stores.snapshot_installed(&snapshot, &found, state.as_ref(), current.as_ref());
        self.check_invariants(format!(
            "`install_snapshot` with a snapshot up to {}",
            entry_text(snapshot.last)
        ))
        .await;
    }

    pub(super) async fn state(&self) -> Option<State> {
        let has_reader = self.node.stores.has_reader();
        self.run(Call::SAME_STATE, async |machine| self.checks.state(machine, has_reader).await)
            .await
    }

    /// Reports an invariant that is false after what the state machine has just done.
    async fn check_invariants(&self, done: impl Display) {
        let (stores, checks) = (&self.node.stores, &self.checks);
        if let Some(name) =
            self.run(Call::INVARIANT, async |machine| checks.violated(machine).await).await
        {
            stores.observer.report(
                Rule::Invariant.at(name),
                format!("\"{name}\" is false on {} after {done}", stores.node),
            );
        }
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> SimulatedBuilder<C, S> {
    pub(super) async fn build(&mut self) -> SnapshotOf<C, S> {
        let (stores, names) = (&self.machine.node.stores, &self.machine.node.names);
        let snapshot = stores.build(async { self.builder.build_snapshot().await }).await;
        // The state machine may legitimately keep a newer snapshot that it has installed meanwhile.
        let machine = self.machine.handle();
        let current =
            self.machine.shared.read(Box::pin(async move { machine.snapshot_end().await })).await;
        stores.snapshot_built(&names.snapshot(&snapshot.meta), current.as_ref());
        snapshot
    }
}
