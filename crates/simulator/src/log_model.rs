//! What a log store must have, by the calls that it got.
//!
//! A call that had not returned at a crash may have happened or not. OpenRaft requires that writes take effect in
//! their order. So when the store acknowledges an append, everything before it is durable too. A truncation without a
//! later acknowledgement may be lost: the entries that it removed may be there again.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Bound, RangeBounds};

use openraft::alias::{LogIdOf, VoteOf};
use openraft::entry::RaftEntry;

use crate::SimulatedConfig;
use crate::debug_digest::debug_digest;
use crate::version::next_index;

/// What one log store has, and what it may have after a crash.
pub(crate) struct LogModel<C: SimulatedConfig> {
    /// The last call that writes entries. Calls are numbered from 1.
    last_call: u64,
    /// The last call that is durable for sure.
    durable_call: u64,
    entries: BTreeMap<u64, KnownEntry<C>>,
    /// Entries that a truncation has removed, and that may still be on the disk.
    removed: Vec<KnownEntry<C>>,
    /// The last entry that a call of `purge` has named.
    pub(crate) purged: Option<LogIdOf<C>>,
    vote: Option<VoteOf<C>>,
    /// The vote of a call that has not returned.
    new_vote: Option<VoteOf<C>>,
    /// How often entries were removed.
    removals: u64,
    /// The last index that the store must be able to read.
    readable: u64,
}

struct KnownEntry<C: SimulatedConfig> {
    log_id: LogIdOf<C>,
    digest: u64,
    /// The entry in the user's words. Empty if nobody will read it.
    text: String,
    /// The call that wrote or removed it.
    call: u64,
}

impl<C: SimulatedConfig> KnownEntry<C> {
    fn new(entry: &C::Entry, digest: u64, call: u64, has_reader: bool) -> Self {
        let text = if has_reader { entry.to_string() } else { String::new() };
        Self { log_id: entry.log_id(), digest, text, call }
    }
}

/// The entry in the user's words, if somebody will read them.
impl<C: SimulatedConfig> fmt::Display for KnownEntry<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.text.as_str() {
            "" => write!(f, "entry {}", self.log_id),
            text => write!(f, "entry \"{text}\""),
        }
    }
}

impl<C: SimulatedConfig> Default for LogModel<C> {
    fn default() -> Self {
        Self {
            last_call: 0,
            durable_call: 0,
            entries: BTreeMap::new(),
            removed: Vec::new(),
            purged: None,
            vote: None,
            new_vote: None,
            removals: 0,
            readable: 0,
        }
    }
}

/// A read that has begun.
pub(crate) struct Read {
    removals: u64,
    /// The indices that it must return.
    expected: std::ops::Range<u64>,
}

/// What a log store has after a restart.
pub(crate) struct FoundLog<C: SimulatedConfig> {
    pub(crate) vote: Option<VoteOf<C>>,
    pub(crate) purged: Option<LogIdOf<C>>,
    pub(crate) last: Option<LogIdOf<C>>,
    pub(crate) entries: Vec<C::Entry>,
}

impl<C: SimulatedConfig> LogModel<C> {
    /// The store is asked to append these entries. Returns the number of the call.
    pub(crate) fn append(
        &mut self,
        entries: &[C::Entry],
        digests: &[u64],
        has_reader: bool,
    ) -> u64 {
        self.last_call += 1;
        for (entry, digest) in entries.iter().zip(digests) {
            let known = KnownEntry::new(entry, *digest, self.last_call, has_reader);
            self.entries.insert(entry.index(), known);
        }
        self.last_call
    }

    /// The call that appends entries up to this one has returned.
    pub(crate) fn appended(&mut self, last: u64) {
        self.readable = self.readable.max(last);
    }

    /// This call is durable, and so are all before it.
    pub(crate) fn acknowledged(&mut self, call: u64) {
        self.durable_call = self.durable_call.max(call);
        let durable = self.durable_call;
        self.removed.retain(|entry| entry.call > durable);
    }

    /// The index of the last entry.
    pub(crate) fn last_index(&self) -> u64 {
        self.entries.keys().next_back().copied().unwrap_or_default()
    }

    /// The index of the last entry, also if that was purged.
    pub(crate) fn last(&self) -> u64 {
        self.last_index().max(self.purged.as_ref().map_or(0, LogIdOf::<C>::index))
    }

    /// The last entries, at most `count`, each with the text of its content.
    pub(crate) fn tail<T>(&self, count: usize, view: impl Fn(&LogIdOf<C>, &str) -> T) -> Vec<T> {
        let skipped = self.entries.len().saturating_sub(count);
        let tail = self.entries.values().skip(skipped);
        tail.map(|entry| view(&entry.log_id, &entry.text)).collect()
    }

    /// Whether the store has acknowledged everything up to this entry.
    pub(crate) fn is_durable(&self, index: u64) -> bool {
        self.entries.get(&index).is_none_or(|entry| entry.call <= self.durable_call)
    }

    /// The store is asked to remove all entries after this one.
    /// Returns the number of the call.
    pub(crate) fn truncate(&mut self, after: Option<&LogIdOf<C>>) -> u64 {
        self.last_call += 1;
        self.removals += 1;
        let from = next_index::<C>(after);
        let removed = self.entries.split_off(&from).into_values();
        let call = self.last_call;
        self.removed.extend(removed.map(|entry| KnownEntry { call, ..entry }));
        self.readable = self.readable.min(from.saturating_sub(1));
        call
    }

    /// The store is asked to remove all entries up to this one.
    pub(crate) fn purge(&mut self, until: &LogIdOf<C>) {
        self.removals += 1;
        self.purged = self.purged.take().max(Some(until.clone()));
        self.readable = self.readable.max(until.index());
        self.entries = self.entries.split_off(&(until.index() + 1));
    }

    pub(crate) fn save_vote(&mut self, vote: &VoteOf<C>) {
        self.new_vote = Some(vote.clone());
    }

    pub(crate) fn vote_saved(&mut self) {
        self.vote = self.new_vote.take().or(self.vote.take());
    }

    /// The last vote that the store has saved.
    pub(crate) fn vote(&self) -> Option<&VoteOf<C>> {
        self.vote.as_ref()
    }

    /// The last entry that is durable for sure.
    pub(crate) fn last_durable(&self) -> Option<LogIdOf<C>> {
        let mut durable = self.entries.values().rev().filter(|e| e.call <= self.durable_call);
        durable.next().map(|entry| entry.log_id.clone()).max(self.purged.clone())
    }

    /// A read of this range begins.
    pub(crate) fn begin_read(&self, range: &impl RangeBounds<u64>) -> Read {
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
        let purged = next_index::<C>(self.purged.as_ref());
        let first = self.entries.keys().next().copied().unwrap_or(u64::MAX);
        let expected = from.max(first).max(purged)..to.min(self.readable + 1);
        Read { removals: self.removals, expected }
    }

    /// Checks what a read has returned. The error names an entry that is missing.
    pub(crate) fn end_read(&self, read: &Read, found: &[C::Entry]) -> Result<(), String> {
        let mut expected = read.expected.clone();
        if read.removals != self.removals {
            // The log has changed meanwhile.
            return Ok(());
        }
        let first = expected.start;
        let mut found = found.iter().skip_while(|entry| entry.index() < first);
        let Some(missing) = expected.find(|index| {
            let known = self.entries.get(index);
            let found = found.next();
            known.is_some_and(|known| found.map(RaftEntry::log_id).as_ref() != Some(&known.log_id))
        }) else {
            return Ok(());
        };
        let known = &self.entries[&missing];
        Err(known.to_string())
    }

    /// Compares what the store has after a restart with what it must have. From now on, that is what it has.
    /// Returns the first index at which it could differ from what was durable before. The error says what is wrong.
    pub(crate) fn restart(
        &mut self,
        found: &FoundLog<C>,
        has_reader: bool,
    ) -> (u64, Result<(), String>) {
        let result = self.check_restart(found);
        let is_unsure = |entry: &&KnownEntry<C>| entry.call > self.durable_call;
        let first_unsure = self.entries.values().find(is_unsure).map(|entry| entry.log_id.index());
        let first_removed = self.removed.iter().map(|entry| entry.log_id.index()).min();
        let last = self.entries.keys().next_back().map_or(0, |last| last + 1);
        let changed = first_unsure.unwrap_or(last).min(first_removed.unwrap_or(u64::MAX));
        self.vote.clone_from(&found.vote);
        self.new_vote = None;
        self.removed.clear();
        self.removals += 1;
        self.last_call += 1;
        self.durable_call = self.last_call;
        let call = self.last_call;
        let known = |entry: &C::Entry| {
            (entry.index(), KnownEntry::new(entry, debug_digest(entry), call, has_reader))
        };
        self.entries = found.entries.iter().map(known).collect();
        self.purged.clone_from(&found.purged);
        self.readable = found.last.as_ref().map_or(0, LogIdOf::<C>::index);
        (changed, result)
    }

    fn check_restart(&self, found: &FoundLog<C>) -> Result<(), String> {
        let FoundLog { vote, purged, last, entries } = found;
        if *vote != self.vote && (self.new_vote.is_none() || *vote != self.new_vote) {
            let text = |vote: &Option<VoteOf<C>>| {
                vote.as_ref().map_or("none".to_owned(), |vote| format!("the vote {vote}"))
            };
            return Err(format!(
                "forgot its vote in a restart: `save_vote` had saved {}, and `read_vote` returns {}. So it \
                 may vote for two nodes in one term",
                text(&self.vote),
                text(vote)
            ));
        }
        if *purged > self.purged {
            return Err(format!(
                "has purged its log up to {} after a restart, but `purge` was called only up to {}",
                purged.as_ref().map_or_else(String::new, ToString::to_string),
                self.purged.as_ref().map_or("no entry".to_owned(), ToString::to_string),
            ));
        }
        let first = next_index::<C>(purged.as_ref());
        let found: BTreeMap<u64, &C::Entry> = entries.iter().map(|e| (e.index(), e)).collect();
        let is_same = |known: &KnownEntry<C>, entry: &C::Entry| {
            known.log_id == entry.log_id() && known.digest == debug_digest(entry)
        };
        let known = self.entries.range(first..).map(|(_, known)| known);
        let lost = known.filter(|known| known.call <= self.durable_call).find(|known| {
            !found.get(&known.log_id.index()).is_some_and(|entry| is_same(known, entry))
        });
        if let Some(lost) = lost {
            return Err(format!("lost {lost} in a restart, which its log store had acknowledged"));
        }
        // A purge need not be durable, so entries that it has removed may be there again.
        let known_from = first.max(next_index::<C>(self.purged.as_ref()));
        for (index, entry) in found.range(known_from..) {
            let current = self.entries.get(index).into_iter();
            let mut candidates = current.chain(self.removed.iter());
            if !candidates.any(|known| is_same(known, entry)) {
                return Err(format!(
                    "has entry \"{entry}\" after a restart, which its log store should have removed: \
                     `truncate_after` had returned, and later entries were acknowledged"
                ));
            }
        }
        let last_found = found.keys().next_back().copied();
        let next = |index: &u64| found.contains_key(index);
        let hole = last_found.and_then(|last| (first..last).find(|index| !next(index)));
        if let Some(hole) = hole {
            return Err(format!(
                "has no entry {hole} after a restart, but later ones: its log has a hole"
            ));
        }
        let end = last_found.max(purged.as_ref().map(LogIdOf::<C>::index));
        if last.as_ref().map(LogIdOf::<C>::index) != end {
            return Err(format!(
                "`get_log_state` returns {} as the last entry, but the last entry of its log is {end:?}",
                last.as_ref().map_or("none".to_owned(), ToString::to_string)
            ));
        }
        Ok(())
    }
}
