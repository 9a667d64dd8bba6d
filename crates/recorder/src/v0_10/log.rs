//! Records the calls to a log store.

use std::fmt::Debug;
use std::io;
use std::ops::{RangeBounds, RangeInclusive};

use futures::Stream;
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, LeaderBoundedStreamResult, LogState, RaftLogStorage};
use openraft::type_config::alias::{LeaderIdOf, LogIdOf, VoteOf};
use openraft::vote::{RaftLeaderId, RaftVote};
use openraft::{OptionalSend, RaftLogReader, RaftTypeConfig};

use super::{index_of, term_of_leader, term_of_vote};
use crate::RecordedLog;
use crate::format::Call;

/// The term and the index of each entry. Finding a term takes time, so it is done once for each leader.
fn ids<C: RaftTypeConfig>(entries: &[C::Entry]) -> impl Iterator<Item = (u64, u64)> {
    let of_one_leader = entries.chunk_by(|a, b| a.log_id_parts().0 == b.log_id_parts().0);
    of_one_leader.flat_map(|entries| {
        let term = term_of_leader::<C>(entries[0].log_id_parts().0);
        entries.iter().map(move |entry| (term, entry.index()))
    })
}

impl<C: RaftTypeConfig, L: RaftLogStorage<C>> RaftLogStorage<C> for RecordedLog<L> {
    type LogReader = RecordedLog<L::LogReader>;

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        self.recorder.call(Call::ReadLogState, || self.store.get_log_state()).await
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        let reader = self.recorder.timed(Call::ReadLogState, || self.store.get_log_reader()).await;
        self.recorder.log(reader)
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> io::Result<()> {
        let Self { store, recorder } = self;
        let candidate = recorder.name(vote.leader_id().node_id());
        let pending = recorder.begin_vote(term_of_vote(vote), candidate, vote.is_committed());
        pending.returned(recorder.call(Call::SaveVote, || store.save_vote(vote)).await)
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> io::Result<()> {
        self.recorder.call(Call::SaveCommitted, || self.store.save_committed(committed)).await
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogIdOf<C>>> {
        self.recorder.call(Call::ReadLogState, || self.store.read_committed()).await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let Self { store, recorder } = self;
        let entries: Vec<C::Entry> = entries.into_iter().collect();
        let pending = recorder.begin_append(ids::<C>(&entries));
        pending.returned(recorder.call(Call::Append, || store.append(entries, callback)).await)
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> io::Result<()> {
        self.recorder.note_truncated(index_of::<C>(last.as_ref()));
        self.recorder.call(Call::Truncate, || self.store.truncate_after(last)).await
    }

    async fn purge(&mut self, until: LogIdOf<C>) -> io::Result<()> {
        self.recorder.note_purged(until.index());
        self.recorder.call(Call::Purge, || self.store.purge(until)).await
    }
}

/// Also forwards the provided methods, because the store may override them.
impl<C: RaftTypeConfig, L: RaftLogReader<C>> RaftLogReader<C> for RecordedLog<L> {
    async fn leader_bounded_stream<R>(
        &mut self,
        leader: LeaderIdOf<C>,
        range: R,
    ) -> impl Stream<Item = LeaderBoundedStreamResult<C>> + OptionalSend
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let Self { store, recorder } = self;
        recorder.timed(Call::ReadEntries, || store.leader_bounded_stream(leader, range)).await
    }

    async fn entries_stream<R>(
        &mut self,
        range: R,
    ) -> impl Stream<Item = io::Result<C::Entry>> + OptionalSend
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let Self { store, recorder } = self;
        recorder.timed(Call::ReadEntries, || store.entries_stream(range)).await
    }

    async fn try_get_log_entries<R>(&mut self, range: R) -> io::Result<Vec<C::Entry>>
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        self.recorder.call(Call::ReadEntries, || self.store.try_get_log_entries(range)).await
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<C>>> {
        self.recorder.call(Call::ReadLogState, || self.store.read_vote()).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<C::Entry>> {
        self.recorder
            .call(Call::ReadEntries, || self.store.limited_get_log_entries(start, end))
            .await
    }

    async fn get_key_log_ids(
        &mut self,
        range: RangeInclusive<LogIdOf<C>>,
    ) -> io::Result<Vec<LogIdOf<C>>> {
        self.recorder.call(Call::ReadEntries, || self.store.get_key_log_ids(range)).await
    }
}
