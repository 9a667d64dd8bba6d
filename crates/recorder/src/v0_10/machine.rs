//! Records the calls to a state machine.

use std::io;

use futures::stream::{Stream, StreamExt as _};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, StoredMembershipOf};
use openraft::{OptionalSend, RaftSnapshotBuilder, RaftTypeConfig};

use super::{index_of, snapshot_of, term_of_leader};
use crate::format::{Call, Kind};
use crate::ring::Entry;
use crate::{RecordedBuilder, RecordedMachine};

/// The snapshot data type of a state machine.
#[cfg(feature = "alpha-29")]
macro_rules! data_of {
    ($config:ty, $machine:ty) => {
        <$machine>::SnapshotData
    };
}
#[cfg(not(feature = "alpha-29"))]
macro_rules! data_of {
    ($config:ty, $machine:ty) => {
        <$config>::SnapshotData
    };
}

impl<C: RaftTypeConfig, S: RaftStateMachine<C>> RaftStateMachine<C> for RecordedMachine<S> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = S::SnapshotData;
    type SnapshotBuilder = RecordedBuilder<S::SnapshotBuilder>;

    async fn applied_state(&mut self) -> io::Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>)> {
        self.recorder.call(Call::ReadAppliedState, || self.machine.applied_state()).await
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> io::Result<()>
    where
        Strm: Stream<Item = io::Result<EntryResponder<C>>> + Unpin + OptionalSend,
    {
        let Self { machine, recorder } = self;
        let began_ns = recorder.now_ns();
        let (mut term, mut first, mut last) = (0, None, 0);
        let entries = entries.inspect(|entry| {
            let Ok((entry, _)) = entry else { return };
            let (leader, index) = entry.log_id_parts();
            if first.is_none() {
                (first, term) = (Some(index), term_of_leader::<C>(leader));
            }
            last = index;
        });
        recorder.call(Call::Apply, || machine.apply(entries)).await?;
        if let Some(first) = first {
            recorder.note_done(began_ns, Kind::Applied, [term, first, last]);
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        let Self { machine, recorder } = self;
        let builder = recorder
            .timed(Call::GetSnapshot, || machine.try_create_snapshot_builder(force))
            .await?;
        Some(RecordedBuilder { builder, recorder: recorder.clone() })
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let Self { machine, recorder } = self;
        let builder = recorder.timed(Call::GetSnapshot, || machine.get_snapshot_builder()).await;
        RecordedBuilder { builder, recorder: recorder.clone() }
    }

    #[cfg(not(feature = "alpha-32"))]
    async fn begin_receiving_snapshot(&mut self) -> io::Result<data_of!(C, S)> {
        self.recorder.call(Call::InstallSnapshot, || self.machine.begin_receiving_snapshot()).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<C>,
        snapshot: data_of!(C, S),
    ) -> io::Result<()> {
        let Self { machine, recorder } = self;
        let fields = [0, index_of::<C>(meta.last_log_id.as_ref()), 0, 0, 0];
        let pending = recorder.begin(&Entry::new(Kind::SnapshotInstalled, fields));
        let install = || machine.install_snapshot(meta, snapshot);
        pending.returned(recorder.call(Call::InstallSnapshot, install).await)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<snapshot_of!(C, S)>> {
        self.recorder.call(Call::GetSnapshot, || self.machine.get_current_snapshot()).await
    }
}

impl<C: RaftTypeConfig, B: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C> for RecordedBuilder<B> {
    #[cfg(feature = "alpha-29")]
    type SnapshotData = B::SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<snapshot_of!(C, B)> {
        let Self { builder, recorder } = self;
        let began_ns = recorder.now_ns();
        let snapshot = recorder.call(Call::BuildSnapshot, || builder.build_snapshot()).await?;
        let last = index_of::<C>(snapshot.meta.last_log_id.as_ref());
        recorder.note_done(began_ns, Kind::SnapshotBuilt, [0, last, 0]);
        Ok(snapshot)
    }
}
