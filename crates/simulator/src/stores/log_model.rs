//! A model of what a log store must contain, given the calls that it has received.
//!
//! A call that had not returned at a crash may or may not have taken effect. OpenRaft requires that writes take effect
//! in order, so an acknowledged append makes everything before it durable too. A truncation without a later
//! acknowledgement may be lost, so the entries that it removed may reappear.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, Range, RangeBounds};

use super::Breach;
use crate::raft::{Entry, LogId, Vote, entry_text, next_index};
use crate::rule::{Call, Rule};

/// What one log store contains, and what it may contain after a crash.
#[derive(Default)]
pub(crate) struct LogModel {
    /// The last call that writes entries. Calls are numbered from 1.
    last_call: u64,
    /// The last call that the store has acknowledged.
    acknowledged_call: u64,
    /// The last call that OpenRaft knows to be durable. The simulated disk passes an acknowledgement on when its flush
    /// ends.
    durable_call: u64,
    entries: BTreeMap<u64, KnownEntry>,
    /// Entries that a truncation has removed, and that may still be on the disk.
    removed: Vec<KnownEntry>,
    /// All entries that truncations have removed since the last restart.
    truncated: BTreeSet<LogId>,
    /// The first index of the last truncation.
    truncated_from: Option<u64>,
    /// The number of entries that it has removed.
    truncated_count: usize,
    /// Whether nothing was purged before the last call of `purge`.
    is_first_purge: bool,
    /// The last entry that a call of `purge` has named.
    pub(crate) purged: Option<LogId>,
    vote: Option<Vote>,
    /// The vote of a call that has not returned.
    new_vote: Option<Vote>,
    /// The number of truncations and purges so far.
    removals: u64,
    /// The index after the last one that the store must be able to read.
    readable_end: u64,
}

struct KnownEntry {
    entry: Entry,
    /// The call that wrote or removed it.
    call: u64,
}

/// A read in progress.
pub(crate) struct Read {
    removals: u64,
    /// The indices that it must return.
    expected: Range<u64>,
}

/// The contents of a log store after a restart.
pub(crate) struct FoundLog {
    pub(crate) vote: Option<Vote>,
    pub(crate) purged: Option<LogId>,
    pub(crate) last: Option<LogId>,
    pub(crate) entries: Vec<Entry>,
}

impl LogModel {
    /// The store is asked to append these entries. Returns the number of the call.
    pub(super) fn append(&mut self, entries: Vec<Entry>) -> u64 {
        self.last_call += 1;
        let call = self.last_call;
        self.entries
            .extend(entries.into_iter().map(|entry| (entry.id.index, KnownEntry { entry, call })));
        call
    }

    /// The call that appends the entries before this index has returned.
    pub(super) fn appended(&mut self, end: u64) {
        self.readable_end = self.readable_end.max(end);
    }

    #[cfg(feature = "alpha-25")]
    pub(super) fn is_last_call(&self, call: u64) -> bool {
        call == self.last_call
    }

    /// The store has acknowledged this call.
    pub(super) fn acknowledged(&mut self, call: u64) {
        self.acknowledged_call = self.acknowledged_call.max(call);
    }

    /// OpenRaft learns that this call is durable, and so are all before it.
    pub(super) fn flushed(&mut self, call: u64) {
        self.durable_call = self.durable_call.max(call);
        let durable = self.durable_call;
        self.removed.retain(|known| known.call > durable);
    }

    /// The simulated disk loses what it has not flushed. Returns the last entry that is left.
    pub(crate) fn lose_power(&mut self) -> Option<LogId> {
        self.acknowledged_call = self.durable_call;
        let mut durable =
            self.entries.values().rev().filter(|known| known.call <= self.durable_call);
        durable.next().map(|known| known.entry.id).max(self.purged)
    }

    /// The index of the last entry.
    pub(super) fn last_index(&self) -> u64 {
        self.entries.keys().next_back().copied().unwrap_or_default()
    }

    /// The index of the last entry, even if it was purged.
    pub(crate) fn last(&self) -> u64 {
        self.last_index().max(self.purged.map_or(0, |purged| purged.index))
    }

    /// The index after all entries that the store can have.
    pub(crate) fn end(&self) -> u64 {
        self.removed.iter().map(|known| known.entry.id.index).fold(self.last(), u64::max) + 1
    }

    /// The last entries, at most `count`.
    pub(crate) fn tail(&self, count: usize) -> impl Iterator<Item = &Entry> {
        self.entries
            .values()
            .skip(self.entries.len().saturating_sub(count))
            .map(|known| &known.entry)
    }

    /// Whether everything up to this entry is durable.
    pub(super) fn is_durable(&self, index: u64) -> bool {
        self.entries.get(&index).is_none_or(|known| known.call <= self.durable_call)
    }

    /// The store is asked to remove all entries from this index on. Returns the number of the call.
    pub(super) fn truncate(&mut self, from: u64) -> u64 {
        self.last_call += 1;
        self.removals += 1;
        let (removed, call) = (self.entries.split_off(&from), self.last_call);
        (self.truncated_from, self.truncated_count) = (Some(from), removed.len());
        self.truncated.extend(removed.values().map(|known| known.entry.id));
        self.removed.extend(removed.into_values().map(|known| KnownEntry { call, ..known }));
        self.readable_end = self.readable_end.min(from);
        call
    }

    /// The store is asked to remove all entries up to this one.
    pub(super) fn purge(&mut self, until: LogId) {
        self.removals += 1;
        self.is_first_purge = self.purged.is_none();
        self.purged = self.purged.max(Some(until));
        self.entries = self.entries.split_off(&(until.index + 1));
    }

    pub(super) fn last_truncated_count(&self) -> usize {
        self.truncated_count
    }

    pub(super) fn is_first_purge(&self) -> bool {
        self.is_first_purge
    }

    pub(super) fn save_vote(&mut self, vote: Vote) {
        self.new_vote = Some(vote);
    }

    pub(super) fn vote_saved(&mut self) {
        self.vote = self.new_vote.take().or(self.vote);
    }

    /// The last vote that the store has saved.
    pub(crate) fn vote(&self) -> Option<Vote> {
        self.vote
    }

    /// Starts a read that must return the first `count` entries of this range.
    pub(crate) fn begin_read(&self, range: &impl RangeBounds<u64>, count: u64) -> Read {
        let from = match range.start_bound() {
            Bound::Included(from) => *from,
            Bound::Excluded(before) => before + 1,
            Bound::Unbounded => 0,
        };
        let to = match range.end_bound() {
            Bound::Included(last) => last.saturating_add(1),
            Bound::Excluded(to) => *to,
            Bound::Unbounded => u64::MAX,
        };
        let to = to.min(from.saturating_add(count));
        let first = self.entries.keys().next().copied().unwrap_or(u64::MAX);
        let expected = from.max(first).max(next_index(self.purged))..to.min(self.readable_end);
        Read { removals: self.removals, expected }
    }

    /// The first entry that a read failed to return at the expected position.
    pub(crate) fn missed_by(
        &self,
        read: Read,
        found: impl Iterator<Item = LogId>,
    ) -> Option<&Entry> {
        // The log may have changed meanwhile.
        let expected = Some(read.expected).filter(|_| read.removals == self.removals)?;
        let mut found = found.skip_while(|id| id.index < expected.start);
        let known =
            expected.clone().map(|index| self.entries.get(&index).map(|known| &known.entry));
        known
            .map(|known| (known, found.next()))
            .find_map(|(known, id)| known.filter(|known| Some(known.id) != id))
    }

    /// The first of these entries whose content differs from what was appended, in both versions.
    pub(crate) fn first_changed(
        &self,
        mut read: impl Iterator<Item = Entry>,
    ) -> Option<(Entry, Entry)> {
        read.find_map(|read| {
            let appended = &self.entries.get(&read.id.index)?.entry;
            (appended.id == read.id && appended.digest != read.digest)
                .then(|| (read, appended.clone()))
        })
    }

    /// Resets the model to what was found after a restart.
    pub(super) fn restart(&mut self, found: &FoundLog) {
        let call = self.last_call + 1;
        let known = |entry: &Entry| (entry.id.index, KnownEntry { entry: entry.clone(), call });
        *self = Self {
            last_call: call,
            acknowledged_call: call,
            durable_call: call,
            entries: found.entries.iter().map(known).collect(),
            purged: found.purged,
            vote: found.vote,
            removals: self.removals + 1,
            readable_end: next_index(found.last),
            ..Self::default()
        };
    }

    /// Compares the store's contents after a restart with the model. The store may have purged by itself up to
    /// `covered`, the end of its snapshot or of its state machine. With `repairs_end`, its last entry may be one that
    /// it reports as purged.
    pub(super) fn check_restart(
        &self,
        found: &FoundLog,
        covered: Option<LogId>,
        repairs_end: bool,
    ) -> Result<(), Breach> {
        self.check_vote(found.vote)?;
        let FoundLog { purged, last, entries, .. } = found;
        let first = next_index(*purged);
        if first > next_index(self.purged).max(next_index(covered)) {
            let calls = match self.purged {
                Some(last) => format!("`purge` was called only up to entry {last}"),
                None => "`purge` was not called".to_owned(),
            };
            let text = format!(
                "has purged its log up to {} after a restart, but {calls}",
                entry_text(*purged)
            );
            return Err((Rule::PurgedTooMuch, Call::LOG_STATE, text));
        }
        self.check_contents(*purged, entries)?;
        let end = entries
            .iter()
            .map(|entry| entry.id)
            .max_by_key(|id| id.index)
            .filter(|id| id.index >= first);
        let is_repaired = repairs_end && end.is_none() && last < purged;
        let is_right = end.map_or(next_index(*last) == first, |end| *last == Some(end));
        if !is_right && !is_repaired {
            let log = match (end, purged) {
                (None, Some(purged)) => format!("is purged up to entry {purged}"),
                _ => format!("ends with {}", entry_text(end)),
            };
            return Err((
                Rule::WrongLogEnd,
                Call::LOG_STATE,
                format!(
                    "has a log that {log} after a restart, but `get_log_state` returns {} as the last one",
                    entry_text(*last)
                ),
            ));
        }
        Ok(())
    }

    /// Checks the entries that a store has after a restart.
    pub(crate) fn check_contents(
        &self,
        purged: Option<LogId>,
        entries: &[Entry],
    ) -> Result<(), Breach> {
        let first = next_index(purged);
        let found: BTreeMap<u64, &Entry> =
            entries.iter().map(|entry| (entry.id.index, entry)).collect();
        self.check_entries(first, &found)?;
        let last_found = found.keys().next_back().copied();
        if let Some(hole) =
            last_found.and_then(|last| (first..last).find(|at| !found.contains_key(at)))
        {
            let up_to = |last| format!("up to entry {last}");
            let says = purged.map_or("nothing".to_owned(), up_to);
            let called = self.purged.filter(|_| self.purged > purged).map(up_to);
            let called = called.map(|last| format!(". `purge` had been called {last}"));
            let text = format!(
                "lacks entry {hole} after a restart, although it has later ones, and `get_log_state` says that it has purged {says}: its \
                 log has a hole{}",
                called.unwrap_or_default()
            );
            return Err((Rule::LogHole, Call::READ_ENTRIES, text));
        }
        Ok(())
    }

    fn check_vote(&self, returned: Option<Vote>) -> Result<(), Breach> {
        // No node campaigns in term 0, so such a vote is equivalent to none.
        let real = |vote: Option<Vote>| vote.filter(|vote| vote.number > 0);
        let (found, saved) = (real(returned), real(self.vote));
        if found == saved || found.is_some() && found == self.new_vote {
            return Ok(());
        }
        let text = |vote: Option<Vote>| vote.map_or("none".to_owned(), |vote| vote.to_string());
        let votes = format!(
            "`save_vote` had saved {}, and `read_vote` returns {}",
            text(self.vote),
            text(returned)
        );
        let number = |vote: Option<Vote>| vote.map(|vote| vote.number);
        if number(found) >= number(saved) {
            return Err((
                Rule::VoteChanged,
                Call::READ_VOTE,
                format!("has a different vote after a restart: {votes}"),
            ));
        }
        Err((
            Rule::VoteLost,
            Call::READ_VOTE,
            format!(
                "forgot its vote in a restart: {votes}. So it may accept a leader that it has to reject"
            ),
        ))
    }

    /// Checks the entries from the index `first` on.
    fn check_entries(&self, first: u64, found: &BTreeMap<u64, &Entry>) -> Result<(), Breach> {
        let acknowledged =
            self.entries.range(first..).filter(|(_, known)| known.call <= self.acknowledged_call);
        for (index, KnownEntry { entry, .. }) in acknowledged {
            if found.get(index).is_none_or(|found| found.id != entry.id) {
                let instead =
                    found.get(index).map(|found| format!(". It has {found} in its place"));
                let truncation = (self.truncated_from == Some(index + 1)).then(|| {
                    ". The last truncation should have removed only the entries after it".to_owned()
                });
                return Err((
                    Rule::EntryLost,
                    Call::READ_ENTRIES,
                    format!(
                        "restarts without {entry}, which its log store had acknowledged{}",
                        instead.or(truncation).unwrap_or_default()
                    ),
                ));
            }
        }
        // A purge need not be durable, so purged entries may reappear.
        for (index, entry) in found.range(first.max(next_index(self.purged))..) {
            let removed = self.removed.iter().filter(|known| known.call > self.acknowledged_call);
            let mut candidates = self.entries.get(index).into_iter().chain(removed);
            match candidates.find(|known| known.entry.id == entry.id).map(|known| &known.entry) {
                Some(known) if known.digest == entry.digest => {}
                Some(known) => {
                    let [known, entry] = known.contrast(entry);
                    return Err((
                        Rule::EntryChanged,
                        Call::READ_ENTRIES,
                        format!("had appended {known}, but has {entry} after a restart"),
                    ));
                }
                None if !self.truncated.contains(&entry.id) => {
                    let text =
                        format!("has {entry} after a restart, which was not in its log before");
                    return Err((Rule::EntryAdded, Call::READ_ENTRIES, text));
                }
                None => {
                    return Err((
                        Rule::TruncationUndone,
                        Call::READ_ENTRIES,
                        format!(
                            "has {entry} after a restart, which its log store should have removed: it had truncated its log, and \
                         has acknowledged later entries"
                        ),
                    ));
                }
            }
        }
        Ok(())
    }
}
