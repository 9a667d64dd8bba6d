//! Wraps the application's log store. An error in it ends the node's process, so these methods return no errors.

use std::collections::BTreeSet;
use std::fmt::{Debug, Display};
use std::ops::{Range, RangeBounds};

use openraft::RaftLogReader;
use openraft::storage::{LogState, RaftLogStorage};

use super::OnNode;
use super::version::{self, LogIdOf, SimulatedTypes, VoteOf};
use crate::raft::{LogId, next_index};
use crate::rule::{Call, Rule};
use crate::stores::{Append, FoundLog, Undropped};

/// The application's log store on a simulated disk.
pub(super) struct SimulatedLog<C: SimulatedTypes, L: 'static> {
    pub(super) store: Undropped<L>,
    pub(super) node: OnNode<C>,
}

/// A reader of the application's log.
pub(super) struct SimulatedReader<C: SimulatedTypes, R: 'static> {
    pub(super) reader: Undropped<R>,
    pub(super) node: OnNode<C>,
}

impl<C: SimulatedTypes, L: RaftLogStorage<C>> SimulatedLog<C, L> {
    pub(super) async fn state(&mut self) -> LogState<C> {
        self.node.stores.call(Call::LOG_STATE, async { self.store.get_log_state().await }).await
    }

    pub(super) async fn reader(&mut self) -> SimulatedReader<C, L::LogReader> {
        let stores = &self.node.stores;
        let reader =
            stores.run(Call("get_log_reader"), async { self.store.get_log_reader().await }).await;
        SimulatedReader { reader: Undropped::new(reader, &stores.crashed), node: self.node.clone() }
    }

    pub(super) async fn store_vote(&mut self, vote: &VoteOf<C>) {
        let (stores, names) = (&self.node.stores, &self.node.names);
        let save = stores.call(Call("save_vote"), async { self.store.save_vote(vote).await });
        stores.save_vote(names.vote(vote), save).await;
    }

    pub(super) async fn store_committed(&mut self, committed: Option<LogIdOf<C>>) {
        let stores = &self.node.stores;
        stores.save_committed(committed.as_ref().map_or(0, |committed| committed.index));
        stores
            .call(Call("save_committed"), async { self.store.save_committed(committed).await })
            .await;
    }

    /// A node may know that an entry is committed before its log store has flushed it. If a crash loses the entry,
    /// OpenRaft refuses to start with that commit index, so the index is capped at the end of the log.
    pub(super) async fn committed(&mut self) -> Option<LogIdOf<C>> {
        let read = async { self.store.read_committed().await };
        let committed = self.node.stores.call(Call::READ_COMMITTED, read).await;
        self.node.stores.check_committed(self.node.names.last(committed.as_ref()));
        committed.min(self.state().await.last_log_id)
    }

    /// Returns the entries that the store gets.
    pub(super) fn begin_append(&self, mut entries: Vec<C::Entry>) -> (Vec<C::Entry>, Append) {
        let (stores, names) = (&self.node.stores, &self.node.names);
        entries.truncate(stores.append_limit());
        let append = stores.begin_append(
            entries.iter().map(|entry| names.entry(entry, stores.has_reader())).collect(),
        );
        (entries, append)
    }

    /// `truncate` lets the store remove all entries from this index on.
    pub(super) async fn remove_from<E: Display>(
        &mut self,
        from: u64,
        truncate: impl AsyncFnOnce(&mut L) -> Result<(), E>,
    ) {
        let node = self.node.clone();
        let call = node.stores.call(version::TRUNCATE, truncate(&mut self.store));
        node.stores.truncate(from, call).await;
        // OpenRaft reads the end of the log only after a restart, which seldom comes before the next entries.
        node.stores.check_truncated(from, node.names.last(self.state().await.last_log_id.as_ref()));
    }

    pub(super) async fn remove_until(&mut self, last: LogIdOf<C>) {
        let (stores, until) = (&self.node.stores, self.node.names.log_id(&last));
        stores
            .purge(until, stores.call(Call("purge"), async { self.store.purge(last).await }))
            .await;
    }

    /// Reads the whole log after a restart. With `loses_entries`, it first removes the entries that a store without
    /// files loses in a power loss.
    pub(super) async fn read_all(&mut self, loses_entries: bool) -> FoundLog {
        let node = self.node.clone();
        let (stores, names) = (&node.stores, &node.names);
        let LogState { last_purged_log_id, last_log_id } = self.state().await;
        let (purged, mut last) =
            (names.last(last_purged_log_id.as_ref()), names.last(last_log_id.as_ref()));
        let mut reader = self.reader().await;
        let range =
            next_index(purged)..stores.log.borrow().end().max(next_index(last.max(purged)) + 1);
        let mut entries = reader.read_after_restart(range).await;
        let mut known: Vec<_> =
            entries.iter().map(|entry| names.entry(entry, stores.has_reader())).collect();
        // Removing entries from a damaged log could repair it, and hide the bug.
        if loses_entries && stores.log.borrow().check_contents(purged, &known).is_ok() {
            let end = next_index(stores.log.borrow_mut().lose_power()).max(next_index(purged));
            let lost = entries
                .split_off(entries.partition_point(|entry| version::id_of::<C>(entry).index < end));
            known.truncate(entries.len());
            if let Some(first) = lost.first() {
                let kept = entries.last().map(version::id_of::<C>).or(last_purged_log_id);
                last = names.last(kept.as_ref());
                let truncate =
                    version::truncate(&mut *self.store, kept, version::id_of::<C>(first));
                stores.call(version::TRUNCATE, truncate).await;
            }
        }
        let vote = stores
            .call(Call::READ_VOTE, version::read_vote(&mut *self.store, &mut *reader.reader))
            .await;
        FoundLog { vote: vote.map(|vote| names.vote(&vote)), purged, last, entries: known }
    }
}

impl<C: SimulatedTypes, R: RaftLogReader<C>> SimulatedReader<C, R> {
    /// Reads the first missing entry again, so that a faulty read is not mistaken for lost data.
    async fn read_after_restart(&mut self, range: Range<u64>) -> Vec<C::Entry> {
        const NAME: Call<'_> = Call::READ_ENTRIES;
        let (stores, names) = (&self.node.stores, &self.node.names);
        let mut read =
            async |range| stores.call(NAME, self.reader.try_get_log_entries(range)).await;
        let index_of = |entry: &C::Entry| version::id_of::<C>(entry).index;
        let entries = read(range.clone()).await;
        let indices: BTreeSet<u64> = entries.iter().map(index_of).collect();
        let known_end = stores.log.borrow().end();
        if let Some(index) = (range.start..known_end).find(|index| !indices.contains(index))
            && let Some(entry) =
                read(index..index + 1).await.iter().find(|entry| index_of(entry) == index)
        {
            stores.report(Rule::ReadIncomplete, NAME, format_args!(
                "'s {NAME} did not return {} for the range {range:?} after a restart, although it does for {index}..{}",
                names.entry(entry, stores.has_reader()),
                index + 1
            ));
        }
        entries
    }
}

/// How much of its range a read must return.
#[derive(Clone, Copy)]
pub(super) enum Needed {
    All,
    FirstEntry,
}

/// Runs a read of the log, and checks that it returns the needed entries that the log has.
pub(super) async fn checked_read<C: SimulatedTypes, E: Display>(
    node: &OnNode<C>,
    name: Call<'static>,
    (range, needed): (impl RangeBounds<u64> + Debug, Needed),
    read: impl Future<Output = Result<Vec<C::Entry>, E>>,
) -> Vec<C::Entry> {
    let (stores, names) = (&node.stores, &node.names);
    let count = match needed {
        Needed::All => u64::MAX,
        Needed::FirstEntry => 1,
    };
    let expected = stores.log.borrow().begin_read(&range, count);
    let found = stores.call(name, read).await;
    let ids = || found.iter().map(|entry| names.log_id(&version::id_of::<C>(entry)));
    let missed = stores.log.borrow().missed_by(expected, ids()).cloned();
    let purged = stores.log.borrow().purged;
    let follows_purge =
        |purged: &LogId| missed.as_ref().is_some_and(|missed| missed.id.index == purged.index + 1);
    let purge = purged
        .filter(follows_purge)
        .map(|last| format!(". `purge` was called only up to entry {last}"));
    let (rule, text) = match (missed, ids().find(|id| !range.contains(&id.index))) {
        (Some(missed), _) => match ids().position(|id| id == missed.id) {
            Some(at) => (
                Rule::ReadOutOfOrder,
                format!("returned {missed} out of order, at position {},", at + 1),
            ),
            None => (Rule::ReadIncomplete, format!("did not return {missed}")),
        },
        (None, Some(outside)) => (Rule::ReadOutOfRange, format!("returned entry {outside}")),
        (None, None) => {
            let read = found.iter().map(|entry| names.entry(entry, stores.has_reader()));
            let changed = stores.log.borrow().first_changed(read);
            let Some((read, appended)) = changed else { return found };
            let [appended, read] = appended.contrast(&read);
            stores.report(
                Rule::EntryChanged,
                name,
                format_args!("had appended {appended}, but its {name} returned {read}"),
            );
            return found;
        }
    };
    let returned = match ids().collect::<Vec<_>>()[..] {
        [] => "0 entries".to_owned(),
        [only] => format!("1 entry, {only}"),
        [first, .., last] => format!("{} entries, from {first} to {last}", found.len()),
    };
    stores.report(
        rule,
        name,
        format_args!(
            "'s {name} {text} when OpenRaft read {range:?}. It returned {returned}{}",
            purge.unwrap_or_default()
        ),
    );
    found
}
