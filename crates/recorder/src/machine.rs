//! Records what a state machine does.

use std::io;

use futures::stream::{Stream, StreamExt as _};
use openraft::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::entry::RaftEntry;
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{OptionalSend, RaftSnapshotBuilder, RaftTypeConfig};

use crate::format::{Kind, Outcome};
use crate::ring::Entry;
use crate::{Recorder, index_of, term_of_leader};

/// A state machine whose calls are recorded.
pub struct RecordedMachine<S> {
    pub(crate) machine: S,
    pub(crate) recorder: Recorder,
}

impl<C: RaftTypeConfig, S: RaftStateMachine<C>> RaftStateMachine<C> for RecordedMachine<S> {
    type SnapshotData = S::SnapshotData;
    type SnapshotBuilder = RecordedBuilder<S::SnapshotBuilder>;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogIdOf<C>>, StoredMembershipOf<C>), io::Error> {
        self.machine.applied_state().await
    }

    async fn apply<Strm>(&mut self, entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<C>, io::Error>> + Unpin + OptionalSend,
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
        let result = machine.apply(entries).await;
        if let Some(first) = first {
            let fields = [term, first, last, 0, 0];
            recorder.write_at(began_ns, &Entry::new(Kind::Applied, fields)).returned(&result);
        }
        result.inspect_err(|error| {
            recorder.note_failure("the state machine could not apply entries", error);
        })
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        let builder = self.machine.try_create_snapshot_builder(force).await?;
        Some(RecordedBuilder { builder, recorder: self.recorder.clone() })
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        let builder = self.machine.get_snapshot_builder().await;
        RecordedBuilder { builder, recorder: self.recorder.clone() }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<C>,
        snapshot: S::SnapshotData,
    ) -> Result<(), io::Error> {
        let Self { machine, recorder } = self;
        let fields = [0, index_of::<C>(meta.last_log_id.as_ref()), 0, 0, 0];
        let pending = recorder.write(&Entry::new(Kind::SnapshotInstalled, fields));
        let result = machine.install_snapshot(meta, snapshot).await;
        pending.returned(&result);
        result.inspect_err(|error| {
            recorder.note_failure("the state machine could not install a snapshot", error);
        })
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<SnapshotOf<C, S::SnapshotData>>, io::Error> {
        self.machine.get_current_snapshot().await
    }
}

/// A snapshot builder whose calls are recorded.
pub struct RecordedBuilder<B> {
    builder: B,
    recorder: Recorder,
}

impl<C: RaftTypeConfig, B: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C> for RecordedBuilder<B> {
    type SnapshotData = B::SnapshotData;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf<C, B::SnapshotData>, io::Error> {
        let Self { builder, recorder } = self;
        let began_ns = recorder.now_ns();
        let result = builder.build_snapshot().await;
        match &result {
            Ok(snapshot) => {
                let last = index_of::<C>(snapshot.meta.last_log_id.as_ref());
                let entry = Entry::new(Kind::SnapshotBuilt, [0, last, 0, 0, 0]);
                recorder.write_at(began_ns, &entry).end(Outcome::Done);
            }
            Err(error) => {
                recorder.note_failure("the state machine could not take a snapshot", error);
            }
        }
        result
    }
}
