//! The state machine in the type of a whole node's `Raft`. That type is the same inside a simulation and outside of it.
#![allow(unreachable_pub, reason = "`SimulatedRaft` names these types")]

use std::io::Result;

use futures::Stream;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, RaftSnapshotBuilder};

use super::{DataOf, LogIdOf, MembershipOf, MetaOf, SimulatedTypes, SnapshotOf};
use crate::adapter::machine::{SimulatedBuilder, SimulatedMachine};

/// The application's state machine, which the simulator observes if the node is simulated.
pub struct NodeMachine<C: SimulatedTypes, S: 'static>(pub(super) Either<SimulatedMachine<C, S>, S>);

/// Its snapshot builder.
pub struct NodeBuilder<C: SimulatedTypes, S: RaftStateMachine<C>>(
    Either<SimulatedBuilder<C, S>, S::SnapshotBuilder>,
);

pub(super) enum Either<A, B> {
    Simulated(A),
    Real(B),
}

/// Calls the same method of either.
macro_rules! forward {
    ($own:ident.$method:ident($($argument:expr),*)) => {
        match &mut $own.0 {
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
        Some(NodeBuilder(match &mut self.0 {
            Either::Simulated(own) => {
                Either::Simulated(own.try_create_snapshot_builder(force).await?)
            }
            Either::Real(own) => Either::Real(own.try_create_snapshot_builder(force).await?),
        }))
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        NodeBuilder(match &mut self.0 {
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
        forward!(self.build_snapshot())
    }
}
