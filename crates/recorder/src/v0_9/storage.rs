//! Records the calls of a `RaftStorage`, and of the readers and snapshot builders of any store.

// With the feature `storage-v2`, OpenRaft deprecates `RaftStorage`.
#![allow(deprecated)]

use std::fmt::Debug;
use std::ops::RangeBounds;

use openraft_0_9::storage::{LogState, RaftStorage, Snapshot};
use openraft_0_9::{
    LogId, OptionalSend, RaftLogReader, RaftSnapshotBuilder, RaftTypeConfig, SnapshotMeta,
    StorageError, StoredMembership, Vote,
};

use super::{index_of, span_of};
use crate::format::{Call, Kind};
use crate::{RecordedBuilder, RecordedLog};

pub(super) type Stored<T, C> = Result<T, StorageError<<C as RaftTypeConfig>::NodeId>>;

impl<C: RaftTypeConfig, L: RaftLogReader<C>> RaftLogReader<C> for RecordedLog<L> {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<C::Entry>, C>
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        self.recorder.call(Call::ReadEntries, || self.store.try_get_log_entries(range)).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Stored<Vec<C::Entry>, C> {
        self.recorder
            .call(Call::ReadEntries, || self.store.limited_get_log_entries(start, end))
            .await
    }
}

impl<C: RaftTypeConfig, B: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C> for RecordedBuilder<B> {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<C>, C> {
        let Self { builder, recorder } = self;
        let began_ns = recorder.now_ns();
        let snapshot = recorder.call(Call::BuildSnapshot, || builder.build_snapshot()).await?;
        let last = index_of(snapshot.meta.last_log_id.as_ref());
        recorder.note_done(began_ns, Kind::SnapshotBuilt, [0, last, 0]);
        Ok(snapshot)
    }
}

impl<C: RaftTypeConfig, S: RaftStorage<C>> RaftStorage<C> for RecordedLog<S> {
    type LogReader = RecordedLog<S::LogReader>;
    type SnapshotBuilder = RecordedBuilder<S::SnapshotBuilder>;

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

    async fn get_log_state(&mut self) -> Stored<LogState<C>, C> {
        self.recorder.call(Call::ReadLogState, || self.store.get_log_state()).await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        let reader = self.recorder.timed(Call::ReadLogState, || self.store.get_log_reader()).await;
        self.recorder.log(reader)
    }

    async fn append_to_log<I>(&mut self, entries: I) -> Stored<(), C>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
    {
        let Self { store, recorder } = self;
        let entries: Vec<C::Entry> = entries.into_iter().collect();
        let pending = recorder.begin_appending::<C>(&entries);
        pending.returned(recorder.call(Call::Append, || store.append_to_log(entries)).await)
    }

    async fn delete_conflict_logs_since(&mut self, first: LogId<C::NodeId>) -> Stored<(), C> {
        self.recorder.note_truncated(first.index.saturating_sub(1));
        self.recorder.call(Call::Truncate, || self.store.delete_conflict_logs_since(first)).await
    }

    async fn purge_logs_upto(&mut self, last: LogId<C::NodeId>) -> Stored<(), C> {
        self.recorder.note_purged(last.index);
        self.recorder.call(Call::Purge, || self.store.purge_logs_upto(last)).await
    }

    async fn last_applied_state(
        &mut self,
    ) -> Stored<(Option<LogId<C::NodeId>>, StoredMembership<C::NodeId, C::Node>), C> {
        self.recorder.call(Call::ReadAppliedState, || self.store.last_applied_state()).await
    }

    async fn apply_to_state_machine(&mut self, entries: &[C::Entry]) -> Stored<Vec<C::R>, C> {
        let Self { store, recorder } = self;
        let (began_ns, span) = (recorder.now_ns(), span_of::<C>(entries));
        let replies = recorder.call(Call::Apply, || store.apply_to_state_machine(entries)).await?;
        recorder.note_applied(began_ns, span);
        Ok(replies)
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let Self { store, recorder } = self;
        let builder = recorder.timed(Call::GetSnapshot, || store.get_snapshot_builder()).await;
        RecordedBuilder { builder, recorder: recorder.clone() }
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<C::SnapshotData>, C> {
        self.recorder.call(Call::InstallSnapshot, || self.store.begin_receiving_snapshot()).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<C::NodeId, C::Node>,
        snapshot: Box<C::SnapshotData>,
    ) -> Stored<(), C> {
        let Self { store, recorder } = self;
        let pending = recorder.begin_installing(meta.last_log_id.as_ref());
        let install = || store.install_snapshot(meta, snapshot);
        pending.returned(recorder.call(Call::InstallSnapshot, install).await)
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<C>>, C> {
        self.recorder.call(Call::GetSnapshot, || self.store.get_current_snapshot()).await
    }
}
