//! A replica's vote and log, as rows on its node's disk.
//!
//! The rows are the only copy: nothing is cached. All writes go through the disk's queue in order, as
//! OpenRaft requires of vote and log together. Votes and entries are acknowledged only when they are durable.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{AsyncRuntime, LogState, OptionalSend, RaftLogReader};

use super::types::{
    Entry, LogId, NodeBatch, NodeDisk, Part, ReplicaRows, Row, RowKey, Types, Vote,
};
use crate::id::ReplicaId;

/// A replica's vote and log.
///
/// For example, replica 4 of a shard from a split has these rows. It has stored entry 8 and does not know yet whether that is committed:
///
/// ```text
/// Vote        term 6, for replica 4
/// Committed   term 6, entry 7
/// Purged      term 5, entry 5
/// Entry(6)    empty
/// Entry(7)    k50 = 1
/// Entry(8)    k50 = 2
/// ```
///
/// This always holds:
///
/// * The entries follow `Purged` without a gap. A snapshot covers all entries before them.
/// * Vote and entries are acknowledged only when they are durable.
/// * A crash loses only the last writes, never one before a write that it keeps.
#[derive(Clone)]
pub struct LogStore {
    pub(crate) disk: NodeDisk,
    pub(crate) replica: ReplicaId,
    /// A vote that OpenRaft reads as if its candidate had not won yet.
    unconfirmed: Option<Vote>,
}

impl LogStore {
    /// The vote and log of `replica` on `disk`.
    #[must_use]
    pub fn new(disk: NodeDisk, replica: ReplicaId) -> Self {
        Self { disk, replica, unconfirmed: None }
    }

    /// A raft that starts from this store does not know its leader until it hears from it. So it grants no new lease.
    pub(crate) fn without_leader(self) -> Self {
        Self { unconfirmed: self.vote(), ..self }
    }

    fn row(&self, part: Part) -> RowKey {
        self.replica.row(part)
    }

    fn read_log_id(&self, part: Part) -> Option<LogId> {
        match self.disk.get(&self.row(part)) {
            Some(Row::LogId(log_id)) => log_id,
            _ => None,
        }
    }

    fn entry_rows(&self, range: &impl RangeBounds<u64>) -> Option<(RowKey, RowKey)> {
        let first = match range.start_bound() {
            Bound::Included(i) => *i,
            Bound::Excluded(i) => i + 1,
            Bound::Unbounded => 0,
        };
        let last = match range.end_bound() {
            Bound::Included(i) => *i,
            Bound::Excluded(i) => i.checked_sub(1)?,
            Bound::Unbounded => u64::MAX,
        };
        (first <= last).then(|| (self.row(Part::Entry(first)), self.row(Part::Entry(last))))
    }

    /// Maps the last `limit` entries, oldest first, and returns the results.
    pub fn tail<T>(&self, limit: usize, map: impl FnMut(&Entry) -> T) -> Vec<T> {
        let Some((first, last)) = self.entry_rows(&(..)) else {
            return Vec::new();
        };
        let mut mapped: Vec<T> = self.disk.scan(first..=last, |rows| {
            rows.rev().take(limit).filter_map(|(_, row)| as_entry(row)).map(map).collect()
        });
        mapped.reverse();
        mapped
    }

    /// The log id of the last entry; `None` if all are purged.
    pub fn last(&self) -> Option<LogId> {
        self.tail(1, |entry| entry.log_id).pop()
    }

    /// The log id of the last entry, purged or not.
    pub fn last_log_id(&self) -> Option<LogId> {
        self.last().or_else(|| self.last_purged())
    }

    /// The log id of the last purged entry.
    pub(super) fn last_purged(&self) -> Option<LogId> {
        self.read_log_id(Part::Purged)
    }

    /// The entries with these indices, as far as the log has them.
    pub(super) fn entries(&self, range: &impl RangeBounds<u64>) -> Vec<Entry> {
        let Some((first, last)) = self.entry_rows(range) else { return Vec::new() };
        self.disk
            .scan(first..=last, |rows| rows.filter_map(|(_, row)| as_entry(row)).cloned().collect())
    }

    /// Returns once everything written to the node's disk so far is durable.
    pub(crate) async fn wait_until_durable(&self) {
        self.disk.write_durable(NodeBatch::default()).await;
    }

    /// Index of the last purged entry; 0 if there is none.
    pub fn purged(&self) -> u64 {
        self.last_purged().map_or(0, |id| id.index)
    }

    /// The vote as last written, durable or not.
    pub fn vote(&self) -> Option<Vote> {
        match self.disk.get(&self.row(Part::Vote)) {
            Some(Row::Vote(vote)) => Some(vote),
            _ => None,
        }
    }
}

fn as_entry(row: &Row) -> Option<&Entry> {
    match row {
        Row::Entry(entry) => Some(entry),
        _ => None,
    }
}

impl<R: AsyncRuntime> RaftLogReader<Types<R>> for LogStore {
    async fn try_get_log_entries<RB>(&mut self, range: RB) -> io::Result<Vec<Entry>>
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        Ok(self.entries(&range))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        let vote = self.vote().map(|vote| Vote {
            committed: vote.committed && Some(vote) != self.unconfirmed,
            ..vote
        });
        lesson_plant!(VoteGoesBack => let vote = vote.map(|vote| self.lower_term(vote)));
        Ok(vote)
    }
}

impl<R: AsyncRuntime> RaftLogStorage<Types<R>> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types<R>>> {
        let last_purged_log_id = self.read_log_id(Part::Purged);
        Ok(LogState { last_purged_log_id, last_log_id: self.last_log_id() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let mut batch = NodeBatch::default();
        batch.put(self.row(Part::Vote), Row::Vote(*vote));
        plant!(VoteNotFlushed => {
            self.disk.write(batch, None);
            return Ok(());
        });
        self.disk.write_durable(batch).await;
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let mut batch = NodeBatch::default();
        batch.put(self.row(Part::Committed), Row::LogId(committed));
        self.disk.write(batch, None);
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.read_log_id(Part::Committed))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types<R>>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut batch = NodeBatch::default();
        for entry in entries {
            lesson_plant!(JointConfigurationSkipped => let entry = Self::skip_joint(entry));
            batch.put(self.row(Part::Entry(entry.log_id.index)), Row::Entry(entry));
        }
        lesson_plant!(AcknowledgedBeforeFlush => {
            self.disk.write_and_flush(batch);
            callback.io_completed(Ok(()));
            return Ok(());
        });
        self.disk.write(batch, Some(Box::new(move || callback.io_completed(Ok(())))));
        Ok(())
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> io::Result<()> {
        let from = last_log_id.map_or(0, |id| id.index + 1);
        plant!(TruncatesTooMuch => let from = from.saturating_sub(1));
        if let Some((first, last)) = self.entry_rows(&(from..)) {
            let mut batch = NodeBatch::default();
            batch.delete_range(first..=last);
            self.disk.write(batch, None);
        }
        Ok(())
    }

    async fn purge(&mut self, log_id: LogId) -> io::Result<()> {
        invariant!(log_id.index >= self.purged(), "a purged entry stays purged");
        plant!(PurgesTooMuch => let log_id = LogId { index: log_id.index + 1, ..log_id });
        let mut batch = NodeBatch::default();
        batch.put(self.row(Part::Purged), Row::LogId(Some(log_id)));
        if let Some((first, last)) = self.entry_rows(&(..=log_id.index)) {
            batch.delete_range(first..=last);
        }
        self.disk.write(batch, None);
        Ok(())
    }
}
