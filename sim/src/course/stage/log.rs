//! The rows of a shard's log that matter for a sentence, and the entry of each replica in them.

use serde::Serialize;

use super::entries::{SEARCHED_ENTRIES, content, has_flushed_entry, read, serial_of};
use super::past::Unflushed;
use super::{Source, Subject, Wordings};
use crate::view::ReplicaView;
use shardscope_core::id::{NodeId, ReplicaId, ShardId};
use shardscope_core::order::Order;
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::types::{Entry, EntryPayload};

/// No screen has room for more.
const ROWS_MAX: usize = 5;
/// With a single shard and no load, there is room for the logs of the Raft paper's figure 7.
const WHOLE_MAX: usize = 12;

/// Some indexes of a log, on all of its replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct LogRows {
    /// The shard's id.
    pub shard: u64,
    /// The most important first. The page shows as many as fit, in the order of the log.
    pub indexes: Vec<u64>,
    /// The index that the sentence is about.
    pub subject: Option<u64>,
    /// What the replicas have at these indexes.
    pub entries: Vec<RowEntry>,
}

/// An entry of one replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct RowEntry {
    /// The replica's id.
    pub replica: u64,
    /// Its index.
    pub index: u64,
    /// Its term; 0 if the replica's log does not have it.
    pub term: u64,
    /// Its content; empty for a given entry that writes nothing.
    pub words: Wordings,
    /// What has happened to it, if that is unusual.
    pub note: &'static str,
    /// How it is drawn.
    pub state: EntryState,
}

/// The state of an entry on one replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub enum EntryState {
    /// It is on its way, or a snapshot has replaced it.
    Absent,
    /// The replica does not know it to be committed.
    Open,
    /// The replica knows that it is committed.
    Committed,
    /// It was applied without an effect.
    Void,
    /// It conflicts with a committed entry, or a crash has lost it.
    Doomed,
}

impl Source<'_> {
    /// The rows, and the entry that is their subject, while it can still take effect.
    pub(super) fn log(&self, shard: ShardId, is_whole: bool) -> (LogRows, Option<Entry>) {
        let rows = if is_whole { WHOLE_MAX } else { ROWS_MAX };
        let mut ends: Vec<u64> = self.replicas(shard).map(|it| it.last_log).collect();
        ends.order_by_key(|it| std::cmp::Reverse(*it));
        let notable = self.notable_entries(shard);
        let is_of_replicas = matches!(self.subject, Subject::Voters(_) | Subject::Votes(..));
        let entry =
            self.entries.first().or_else(|| notable.first()).filter(|_| !is_of_replicas).cloned();
        let subject = entry.as_ref().map(|it| it.log_id.index);
        let anchor = subject.or_else(|| ends.first().copied()).unwrap_or(0);
        let near: Vec<u64> = match subject {
            _ if self.past.is_some() => notable.iter().map(|it| it.log_id.index).collect(),
            Some(index) => vec![index.saturating_sub(1), index + 1],
            None => ends.clone(),
        };
        let newest = ends.first().copied().filter(|_| self.past.is_some()).unwrap_or(anchor);
        let mut indexes = Vec::new();
        // No lesson is about the snapshot with which a shard starts.
        let is_shown = |index| {
            self.past.is_none()
                || self.replicas(shard).any(|it| self.read(it, index).is_some())
                || subject == Some(index)
        };
        for index in [anchor].into_iter().chain(near).chain((1..=newest).rev().take(rows)) {
            if index > 0 && indexes.len() < rows && !indexes.contains(&index) && is_shown(index) {
                indexes.push(index);
            }
        }
        let holders = self.replicas(shard).filter(|it| it.range.is_some());
        let cells = holders.flat_map(|it| indexes.iter().map(move |index| (it, *index)));
        let entries: Vec<_> =
            cells.filter_map(|(it, index)| self.row_entry(it, index, subject)).collect();
        let is_void =
            entries.iter().any(|it| Some(it.index) == subject && it.state == EntryState::Void);
        let is_gone = |entry: &Entry| {
            let mut at_index =
                self.replicas(shard).filter_map(|it| self.read(it, entry.log_id.index));
            at_index.all(|it| it.log_id != entry.log_id)
        };
        (
            LogRows { shard: shard.0, indexes, subject, entries },
            entry.filter(|it| !is_gone(it) && !is_void),
        )
    }

    /// In a past, the writes, splits and changes of voters in any log, newest first.
    fn notable_entries(&self, shard: ShardId) -> Vec<Entry> {
        let voters = usize::from(self.cluster.options.voters);
        let is_notable = |entry: &Entry| match &entry.payload {
            EntryPayload::Blank => false,
            EntryPayload::Membership(it) => it.voter_ids().count() != voters,
            EntryPayload::Normal(_) => true,
        };
        let replicas = self.replicas(shard).filter(|_| self.past.is_some());
        let logs =
            replicas.flat_map(|it| self.tail(it).into_iter().chain(self.lost_entry(it).cloned()));
        let mut all: Vec<Entry> = logs.filter(is_notable).collect();
        // As in Raft, a later term is newer than a higher index.
        all.order_by_key(|it| it.log_id);
        // A leader without a majority appends each retry again.
        all.dedup_by(|next, first| {
            content(next) == content(first) && next.log_id.leader_id == first.log_id.leader_id
        });
        all.reverse();
        all
    }

    fn row_entry(
        &self,
        replica: &ReplicaView,
        index: u64,
        subject: Option<u64>,
    ) -> Option<RowEntry> {
        let row = |term, words, note, state| RowEntry {
            replica: replica.id,
            index,
            term,
            words,
            note,
            state,
        };
        let absent =
            |words: [&str; 2]| row(0, words.map(Into::into).into(), "", EntryState::Absent);
        let is_subject = subject == Some(index);
        let Some(entry) = self.read(replica, index) else {
            return match self.lost_entry(replica).filter(|it| it.log_id.index == index) {
                Some(lost) => Some(row(0, content(lost), "lost", EntryState::Doomed)),
                None if index <= replica.applied => Some(absent(["in a snapshot", "snapshot"])),
                None => (is_subject && self.is_on_its_way_to(replica.node))
                    .then(|| absent(["on its way", "coming"])),
            };
        };
        let state =
            if index <= replica.committed { EntryState::Committed } else { EntryState::Open };
        let had_others =
            matches!(self.subject, Subject::Divergence(_, node) if node.0 == replica.node);
        let is_replaced =
            |former: &Entry| former.log_id.index == index && former.log_id != entry.log_id;
        let (note, state) = match self.skipped(replica, &entry).filter(|_| index <= replica.applied)
        {
            Some(word) => (word, EntryState::Void),
            None if self.conflicts(ShardId(replica.shard), &entry) => {
                ("conflict", if state == EntryState::Open { EntryState::Doomed } else { state })
            }
            None if had_others && self.entries.iter().any(is_replaced)
                || self.lost_entry(replica).is_some_and(is_replaced) =>
            {
                ("replaced", state)
            }
            None if (is_subject || self.past.is_some()) && !self.has_flushed(replica, &entry) => {
                ("in memory", state)
            }
            None if self.is_repeated(replica, &entry) => {
                (if index <= replica.applied { "again" } else { "retry" }, state)
            }
            None => ("", state),
        };
        let term = entry.log_id.leader_id.term;
        let has_only_term =
            entry.payload == EntryPayload::Blank && self.cluster.options.gives_entry(index, term);
        Some(row(term, if has_only_term { Vec::new() } else { content(&entry) }, note, state))
    }

    /// Whether a replica has committed an entry that excludes this one.
    pub(super) fn conflicts(&self, shard: ShardId, entry: &Entry) -> bool {
        let (index, term) = (entry.log_id.index, entry.log_id.leader_id.term);
        self.replicas(shard).any(|other| {
            let at = index.min(other.committed);
            let theirs = self.read(other, at).map(|it| it.log_id.leader_id.term);
            theirs.is_some_and(|theirs| theirs > term || at == index && theirs != term)
        })
    }

    fn skipped(&self, replica: &ReplicaView, entry: &Entry) -> Option<&'static str> {
        let mut all = self.past?.skipped.iter();
        all.find(|it| (it.0, it.1) == (replica.shard, entry.log_id.index)).map(|it| it.2)
    }

    /// Whether an earlier entry of a lesson has carried out the same write.
    fn is_repeated(&self, replica: &ReplicaView, entry: &Entry) -> bool {
        let is_original = |it: &Entry| {
            it.log_id < entry.log_id
                && serial_of(it) == serial_of(entry)
                && self.skipped(replica, it).is_none()
        };
        self.past.is_some()
            && serial_of(entry).is_some()
            && self.tail(replica).iter().any(is_original)
    }

    fn lost_entry(&self, replica: &ReplicaView) -> Option<&Entry> {
        match &self.past?.nodes.get(&NodeId(replica.node))?.lost {
            Some(Unflushed::Entry(entry)) => Some(entry),
            _ => None,
        }
    }

    pub(super) fn has_flushed(&self, replica: &ReplicaView, entry: &Entry) -> bool {
        has_flushed_entry(NodeId(replica.node), ReplicaId(replica.id), entry, self.cluster)
    }

    pub(super) fn read(&self, replica: &ReplicaView, index: u64) -> Option<Entry> {
        read(self.cluster, NodeId(replica.node), ReplicaId(replica.id), index)
    }

    fn tail(&self, replica: &ReplicaView) -> Vec<Entry> {
        let disk = self.cluster.nodes[usize::from(replica.node) - 1].disk();
        LogStore::new(disk.clone(), ReplicaId(replica.id))
            .tail(SEARCHED_ENTRIES as usize, Entry::clone)
    }
}
