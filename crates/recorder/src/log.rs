//! Records what a log store does.

use std::io;

use openraft::alias::{CommittedLeaderIdOf, LogIdOf, VoteOf};
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::vote::{RaftLeaderId, RaftVote};
use openraft::{OptionalSend, RaftTypeConfig};

use crate::format::Kind;
use crate::ring::Entry;
use crate::{Pending, Recorder, index_of, term_of_leader, term_of_vote};

/// A log store whose calls are recorded.
pub struct RecordedLog<L> {
    pub(crate) store: L,
    pub(crate) recorder: Recorder,
}

impl<L> RecordedLog<L> {
    fn note<T>(&self, what: &str, result: Result<T, io::Error>) -> Result<T, io::Error> {
        result.inspect_err(|error| self.recorder.note_failure(what, error))
    }
}

/// The entries of a call. Those of each leader have a record of their own, and the last one tells how the call ended.
struct Batch<'a, C: RaftTypeConfig> {
    recorder: &'a Recorder,
    began_ns: u64,
    /// A leader with its first and its last entry, which are not written yet.
    run: Option<(CommittedLeaderIdOf<C>, u64, u64)>,
    pending: Option<Pending<'a>>,
}

impl<C: RaftTypeConfig> Batch<'_, C> {
    fn add(&mut self, entry: &C::Entry) {
        let (leader, index) = entry.log_id_parts();
        match &mut self.run {
            Some((same, _, last)) if same == leader => *last = index,
            _ => {
                self.write(true);
                self.run = Some((leader.clone(), index, index));
            }
        }
    }

    fn write(&mut self, has_more: bool) {
        if let Some((leader, first, last)) = self.run.take() {
            let fields = [term_of_leader::<C>(&leader), first, last, 0, 0];
            let flag = has_more.into();
            let entry = Entry { flag, ..Entry::new(Kind::Append, fields) };
            self.pending = Some(self.recorder.write_at(self.began_ns, &entry));
        }
    }
}

/// Records entries as soon as the store has taken all of them: its call may never return.
struct Noted<'a, 'b, C: RaftTypeConfig, I> {
    entries: I,
    batch: &'a mut Batch<'b, C>,
}

impl<C: RaftTypeConfig, I: Iterator<Item = C::Entry>> Iterator for Noted<'_, '_, C, I> {
    type Item = C::Entry;

    fn next(&mut self) -> Option<C::Entry> {
        let entry = self.entries.next();
        match &entry {
            Some(entry) => self.batch.add(entry),
            None => self.batch.write(false),
        }
        entry
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.entries.size_hint()
    }
}

impl<C: RaftTypeConfig, L: RaftLogStorage<C>> RaftLogStorage<C> for RecordedLog<L> {
    type LogReader = L::LogReader;

    async fn get_log_state(&mut self) -> Result<LogState<C>, io::Error> {
        self.store.get_log_state().await
    }

    async fn get_log_reader(&mut self) -> L::LogReader {
        self.store.get_log_reader().await
    }

    async fn save_vote(&mut self, vote: &VoteOf<C>) -> Result<(), io::Error> {
        let Self { store, recorder } = self;
        let pending = recorder.write(&Entry {
            flag: vote.is_committed().into(),
            peer: recorder.name(vote.leader_id().node_id()),
            ..Entry::new(Kind::Vote, [term_of_vote(vote), 0, 0, 0, 0])
        });
        let result = store.save_vote(vote).await;
        pending.returned(&result);
        self.note("the log store could not save a vote", result)
    }

    async fn save_committed(&mut self, committed: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        self.store.save_committed(committed).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogIdOf<C>>, io::Error> {
        self.store.read_committed().await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<C>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let Self { store, recorder } = self;
        let result = {
            let mut batch =
                Batch { recorder, began_ns: recorder.now_ns(), run: None, pending: None };
            let noted = Noted::<C, _> { entries: entries.into_iter(), batch: &mut batch };
            let result = store.append(noted, callback).await;
            batch.write(false);
            if let Some(pending) = batch.pending {
                pending.returned(&result);
            }
            result
        };
        self.note("the log store could not append", result)
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<C>>) -> Result<(), io::Error> {
        let fields = [0, index_of::<C>(last.as_ref()), 0, 0, 0];
        self.recorder.write(&Entry::new(Kind::Truncated, fields));
        let result = self.store.truncate_after(last).await;
        self.note("the log store could not truncate", result)
    }

    async fn purge(&mut self, until: LogIdOf<C>) -> Result<(), io::Error> {
        self.recorder.write(&Entry::new(Kind::Purged, [0, until.index(), 0, 0, 0]));
        let result = self.store.purge(until).await;
        self.note("the log store could not purge", result)
    }
}
