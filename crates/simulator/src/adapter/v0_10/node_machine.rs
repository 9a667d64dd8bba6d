//! The state machine in the type of a whole node's `Raft`. That type is the same inside a simulation and outside of it.
#![allow(unreachable_pub, reason = "`SimulatedRaft` names these types")]

use std::cell::OnceCell;
use std::io::Result;
use std::ops::{Deref, DerefMut};

use futures::Stream;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, RaftSnapshotBuilder};

use super::{DataOf, LogIdOf, MembershipOf, MetaOf, SimulatedRaft, SimulatedTypes, SnapshotOf};
use crate::adapter::machine::{SimulatedBuilder, SimulatedMachine};
use crate::adapter::shared_machine::Loan;
use crate::raft::Applied;
use crate::system::{InRun, in_run};

/// The application's state machine, which the simulator observes if the node is simulated.
pub struct NodeMachine<C: SimulatedTypes, S: 'static>(Either<Lender<C, S>, S>);

struct Lender<C: SimulatedTypes, S: 'static> {
    /// The application's own access, which lasts until OpenRaft's next call.
    loan: InRun<OnceCell<Loan<S>>>,
    machine: SimulatedMachine<C, S>,
}

/// Its snapshot builder.
pub struct NodeBuilder<C: SimulatedTypes, S: RaftStateMachine<C>>(
    Either<SimulatedBuilder<C, S>, S::SnapshotBuilder>,
);

enum Either<A, B> {
    Simulated(A),
    Real(B),
}

impl<C: SimulatedTypes, S> NodeMachine<C, S> {
    pub(super) fn simulated(machine: SimulatedMachine<C, S>) -> Self {
        Self(Either::Simulated(Lender { loan: InRun::new(OnceCell::new()), machine }))
    }

    pub(super) fn real(machine: S) -> Self {
        Self(Either::Real(machine))
    }

    /// Ends the loan.
    fn either(&mut self) -> Either<&mut SimulatedMachine<C, S>, &mut S> {
        match &mut self.0 {
            Either::Simulated(Lender { loan, machine }) => {
                loan.take();
                Either::Simulated(machine)
            }
            Either::Real(machine) => Either::Real(machine),
        }
    }
}

impl<C: SimulatedTypes, S> Deref for NodeMachine<C, S> {
    type Target = S;

    fn deref(&self) -> &S {
        match &self.0 {
            Either::Simulated(Lender { loan, machine }) => {
                loan.get_or_init(|| machine.shared.lend())
            }
            Either::Real(machine) => machine,
        }
    }
}

impl<C: SimulatedTypes, S> DerefMut for NodeMachine<C, S> {
    fn deref_mut(&mut self) -> &mut S {
        match &mut self.0 {
            Either::Simulated(Lender { loan, machine }) => {
                loan.get_or_init(|| machine.shared.lend());
                loan.get_mut().expect("it was just set")
            }
            Either::Real(machine) => machine,
        }
    }
}

/// Reads the end of the current snapshot between two calls of OpenRaft. It never returns if Raft stops.
pub(super) async fn queue_read<C: SimulatedTypes, S: RaftStateMachine<C>>(
    raft: SimulatedRaft<C, S>,
) -> Option<Applied> {
    let read = raft.with_state_machine(|machine| match machine.either() {
        Either::Simulated(own) => Box::pin(in_run(own.snapshot_end())),
        Either::Real(_) => unreachable!("only simulated nodes are checked"),
    });
    match read.await {
        Ok(found) => found,
        Err(_) => std::future::pending().await,
    }
}

/// Calls the same method of either.
macro_rules! forward {
    ($own:ident.$method:ident($($argument:expr),*)) => {
        match $own.either() {
            Either::Simulated(own) => own.$method($($argument),*).await,
            Either::Real(own) => own.$method($($argument),*).await,
        }
    };
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftStateMachine<C> for NodeMachine<C, S> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = S::SnapshotData;
    type SnapshotBuilder = NodeBuilder<C, S>;

    async fn applied_state(&mut self) -> Result<(Option<LogIdOf<C>>, MembershipOf<C>)> {
        forward!(self.applied_state())
    }

    async fn apply<E>(&mut self, entries: E) -> Result<()>
    where
        E: Stream<Item = Result<EntryResponder<C>>> + Unpin + OptionalSend,
    {
        forward!(self.apply(entries))
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        Some(NodeBuilder(match self.either() {
            Either::Simulated(own) => {
                Either::Simulated(own.try_create_snapshot_builder(force).await?)
            }
            Either::Real(own) => Either::Real(own.try_create_snapshot_builder(force).await?),
        }))
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        NodeBuilder(match self.either() {
            Either::Simulated(own) => Either::Simulated(own.get_snapshot_builder().await),
            Either::Real(own) => Either::Real(own.get_snapshot_builder().await),
        })
    }

    #[cfg(not(feature = "alpha-32"))]
    async fn begin_receiving_snapshot(&mut self) -> Result<DataOf<C, S>> {
        forward!(self.begin_receiving_snapshot())
    }

    async fn install_snapshot(&mut self, meta: &MetaOf<C>, data: DataOf<C, S>) -> Result<()> {
        forward!(self.install_snapshot(meta, data))
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<C, S>>> {
        forward!(self.get_current_snapshot())
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftSnapshotBuilder<C> for NodeBuilder<C, S> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = S::SnapshotData;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<C, S>> {
        match &mut self.0 {
            Either::Simulated(own) => own.build_snapshot().await,
            Either::Real(own) => own.build_snapshot().await,
        }
    }
}
