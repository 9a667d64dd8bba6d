//! `RaftStorage` on the wrappers. Without OpenRaft's feature `storage-v2`, only its `Adaptor` can implement the newer
//! traits.

use std::fmt::Debug;
use std::ops::RangeBounds;

use openraft::storage::{Adaptor, LogState, RaftLogStorage, RaftStateMachine, RaftStorage};
use openraft::{OptionalSend, RaftLogReader, Snapshot};

use super::{LogIdOf, MembershipOf, MetaOf, SimulatedTypes, Stored, VoteOf};
use crate::adapter::log::{SimulatedLog, SimulatedReader};
use crate::adapter::machine::{SimulatedBuilder, SimulatedMachine};
use crate::system::in_run;

/// One of the two stores. An `Adaptor` locks its store for each call, and the simulator lets a call of one wait for the
/// other. So each has an `Adaptor` of its own.
pub(super) enum Half<C: SimulatedTypes, L: 'static, S: 'static> {
    Log(SimulatedLog<C, L>),
    Machine(SimulatedMachine<C, S>),
}

type Adapted<C, L, S> = Adaptor<C, Half<C, L, S>>;

pub(super) fn split<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>>(
    log: SimulatedLog<C, L>,
    machine: SimulatedMachine<C, S>,
) -> (Adapted<C, L, S>, Adapted<C, L, S>) {
    (Adaptor::new(Half::Log(log)).0, Adaptor::new(Half::Machine(machine)).1)
}

impl<C: SimulatedTypes, L, S> Half<C, L, S> {
    fn log(&mut self) -> &mut SimulatedLog<C, L> {
        let Self::Log(log) = self else {
            unreachable!("OpenRaft has this half as its state machine")
        };
        log
    }

    fn machine(&mut self) -> &mut SimulatedMachine<C, S> {
        let Self::Machine(machine) = self else {
            unreachable!("OpenRaft has this half as its log store")
        };
        machine
    }
}

impl<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>> RaftLogReader<C>
    for Half<C, L, S>
{
    async fn try_get_log_entries<B>(&mut self, range: B) -> Stored<Vec<C::Entry>, C>
    where
        B: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        self.log().try_get_log_entries(range).await
    }
}

impl<C: SimulatedTypes, L: RaftLogStorage<C>, S: RaftStateMachine<C>> RaftStorage<C>
    for Half<C, L, S>
{
    type LogReader = SimulatedReader<C, L::LogReader>;
    type SnapshotBuilder = SimulatedBuilder<C, S>;

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Stored<(), C> {
        in_run(self.log().store_vote(vote)).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<VoteOf<C>>, C> {
        Ok(in_run(self.log().vote()).await)
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> Stored<(), C> {
        in_run(self.log().store_committed(committed)).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> Stored<Option<LogIdOf<C>>, C> {
        Ok(in_run(self.log().committed()).await)
    }

    async fn get_log_state(&mut self) -> Stored<LogState<C>, C> {
        Ok(in_run(self.log().state()).await)
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        in_run(self.log().reader()).await
    }

    async fn append_to_log<I>(&mut self, entries: I) -> Stored<(), C>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
    {
        let entries = entries.into_iter().collect();
        in_run(self.log().append_durably(entries)).await;
        Ok(())
    }

    async fn delete_conflict_logs_since(&mut self, first: LogIdOf<C>) -> Stored<(), C> {
        in_run(self.log().remove_since(first)).await;
        Ok(())
    }

    async fn purge_logs_upto(&mut self, last: LogIdOf<C>) -> Stored<(), C> {
        in_run(self.log().remove_until(last)).await;
        Ok(())
    }

    async fn last_applied_state(&mut self) -> Stored<(Option<LogIdOf<C>>, MembershipOf<C>), C> {
        Ok(in_run(self.machine().applied()).await)
    }

    async fn apply_to_state_machine(&mut self, entries: &[C::Entry]) -> Stored<Vec<C::R>, C> {
        Ok(in_run(self.machine().apply_all(entries.to_vec())).await)
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        in_run(self.machine().builder()).await
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<C::SnapshotData>, C> {
        Ok(in_run(self.machine().begin_receiving()).await)
    }

    async fn install_snapshot(
        &mut self,
        meta: &MetaOf<C>,
        data: Box<C::SnapshotData>,
    ) -> Stored<(), C> {
        in_run(self.machine().install(meta, data)).await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<C>>, C> {
        Ok(in_run(self.machine().current_snapshot()).await)
    }
}
