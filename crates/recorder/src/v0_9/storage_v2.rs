//! Records the calls of a `RaftLogStorage` and of a `RaftStateMachine`.

use openraft_0_9::storage::{LogFlushed, LogState, RaftLogStorage, RaftStateMachine, Snapshot};
use openraft_0_9::{LogId, OptionalSend, RaftTypeConfig, SnapshotMeta, StoredMembership, Vote};

use super::span_of;
use super::storage::Stored;
use crate::format::Call;
use crate::{RecordedBuilder, RecordedLog, RecordedMachine};

impl<C: RaftTypeConfig, L: RaftLogStorage<C>> RaftLogStorage<C> for RecordedLog<L> {
    type LogReader = RecordedLog<L::LogReader>;

    async fn get_log_state(&mut self) -> Stored<LogState<C>, C> {
        self.recorder.call(Call::ReadLogState, || self.store.get_log_state()).await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        let reader = self.recorder.timed(Call::ReadLogState, || self.store.get_log_reader()).await;
        self.recorder.log(reader)
    }

    async fn save_vote(&mut self, vote: &Vote<C::NodeId>) -> Stored<(), C> {
        let Self { store, recorder } = self;
        let pending = recorder.begin_saving(vote);
        pending.returned(recorder.call(Call::SaveVote, || store.save_vote(vote)).await)
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<C::NodeId>>, C> {
        self.recorder.call(Call::ReadLogState, || self.store.read_vote()).await
    }

    async fn save_committed(&mut self, committed: Option<LogId<C::NodeId>>) -> Stored<(), C> {
        self.recorder.note_committed(committed.as_ref());
        self.recorder.call(Call::SaveCommitted, || self.store.save_committed(committed)).await
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId<C::NodeId>>, C> {
        self.recorder.call(Call::ReadLogState, || self.store.read_committed()).await
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<C>) -> Stored<(), C>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let Self { store, recorder } = self;
        let entries: Vec<C::Entry> = entries.into_iter().collect();
        let pending = recorder.begin_appending::<C>(&entries);
        pending.returned(recorder.call(Call::Append, || store.append(entries, callback)).await)
    }

    async fn truncate(&mut self, first: LogId<C::NodeId>) -> Stored<(), C> {
        self.recorder.note_truncated(first.index.saturating_sub(1));
        self.recorder.call(Call::Truncate, || self.store.truncate(first)).await
    }

    async fn purge(&mut self, last: LogId<C::NodeId>) -> Stored<(), C> {
        self.recorder.note_purged(last.index);
        self.recorder.call(Call::Purge, || self.store.purge(last)).await
    }
}

impl<C: RaftTypeConfig, S: RaftStateMachine<C>> RaftStateMachine<C> for RecordedMachine<S> {
    type SnapshotBuilder = RecordedBuilder<S::SnapshotBuilder>;

    async fn applied_state(
        &mut self,
    ) -> Stored<(Option<LogId<C::NodeId>>, StoredMembership<C::NodeId, C::Node>), C> {
        self.recorder.call(Call::ReadAppliedState, || self.machine.applied_state()).await
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<C::R>, C>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let Self { machine, recorder } = self;
        let entries: Vec<C::Entry> = entries.into_iter().collect();
        let (began_ns, span) = (recorder.now_ns(), span_of::<C>(&entries));
        let replies = recorder.call(Call::Apply, || machine.apply(entries)).await?;
        recorder.note_applied(began_ns, span);
        Ok(replies)
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let Self { machine, recorder } = self;
        let builder = recorder.timed(Call::GetSnapshot, || machine.get_snapshot_builder()).await;
        RecordedBuilder { builder, recorder: recorder.clone() }
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<C::SnapshotData>, C> {
        self.recorder.call(Call::InstallSnapshot, || self.machine.begin_receiving_snapshot()).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<C::NodeId, C::Node>,
        snapshot: Box<C::SnapshotData>,
    ) -> Stored<(), C> {
        let Self { machine, recorder } = self;
        let pending = recorder.begin_installing(meta.last_log_id.as_ref());
        let install = || machine.install_snapshot(meta, snapshot);
        pending.returned(recorder.call(Call::InstallSnapshot, install).await)
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<C>>, C> {
        self.recorder.call(Call::GetSnapshot, || self.machine.get_current_snapshot()).await
    }
}
