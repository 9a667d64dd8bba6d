//! `RaftLogStorage` and `RaftStateMachine` on the wrappers.

use openraft::storage::{LogFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::{OptionalSend, Snapshot};

use super::{LogIdOf, MembershipOf, MetaOf, SimulatedTypes, Stored, VoteOf};
use crate::adapter::log::{SimulatedLog, SimulatedReader};
use crate::adapter::machine::{SimulatedBuilder, SimulatedMachine};
use crate::system::in_run;

impl<C: SimulatedTypes, L: RaftLogStorage<C>> RaftLogStorage<C> for SimulatedLog<C, L> {
    type LogReader = SimulatedReader<C, L::LogReader>;

    async fn get_log_state(&mut self) -> Stored<LogState<C>, C> {
        Ok(in_run(self.state()).await)
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        in_run(self.reader()).await
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Stored<(), C> {
        in_run(self.store_vote(vote)).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<VoteOf<C>>, C> {
        Ok(in_run(self.vote()).await)
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> Stored<(), C> {
        in_run(self.store_committed(committed)).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> Stored<Option<LogIdOf<C>>, C> {
        Ok(in_run(self.committed()).await)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<C>) -> Stored<(), C>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        in_run(self.append_durably(entries.into_iter().collect())).await;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogIdOf<C>) -> Stored<(), C> {
        in_run(self.remove_since(first)).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogIdOf<C>) -> Stored<(), C> {
        in_run(self.remove_until(last)).await;
        Ok(())
    }
}

impl<C: SimulatedTypes, S: RaftStateMachine<C>> RaftStateMachine<C> for SimulatedMachine<C, S> {
    type SnapshotBuilder = SimulatedBuilder<C, S>;

    async fn applied_state(&mut self) -> Stored<(Option<LogIdOf<C>>, MembershipOf<C>), C> {
        Ok(in_run(self.applied()).await)
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<C::R>, C>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        Ok(in_run(self.apply_all(entries.into_iter().collect())).await)
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        in_run(self.builder()).await
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<C::SnapshotData>, C> {
        Ok(in_run(self.begin_receiving()).await)
    }

    async fn install_snapshot(
        &mut self,
        meta: &MetaOf<C>,
        data: Box<C::SnapshotData>,
    ) -> Stored<(), C> {
        in_run(self.install(meta, data)).await;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<C>>, C> {
        Ok(in_run(self.current_snapshot()).await)
    }
}
