//! The calls that change the log store of a node.

use shardscope_runtime::probe::{EntryFact, LogPoint, RowFact, SnapshotFact};
use shardscope_runtime::runtime::Time;

use super::{Begun, NodeStores, RANGE};
use crate::fault::StoreCall;
use crate::raft::{Entry, LogId, Vote, next_index};
use crate::rule::{Call, Rule};
use crate::situation::Situation;

/// An append that the store has not acknowledged yet.
pub(crate) struct Append {
    call: u64,
    /// The index after its last entry.
    end: u64,
    /// When the simulated disk has flushed it.
    flushed: Time,
    begun: Begun,
    /// Whether the node crashes when the store acknowledges it.
    pub(crate) is_last: bool,
}

impl NodeStores {
    /// `save` is the store's call.
    pub(crate) async fn save_vote(&self, vote: Vote, save: impl Future<Output = ()>) {
        self.disk.flush().await;
        // OpenRaft assumes that everything before a saved vote is durable too.
        let last = self.log.borrow().last_index();
        self.until_durable(last).await;
        self.log.borrow_mut().save_vote(vote);
        let begun = self.begin(StoreCall::SaveVote);
        save.await;
        self.log.borrow_mut().vote_saved();
        self.write_durably(vec![RowFact::Vote { replica: self.replica(), vote: vote.fact() }]);
        self.end(begun).await;
    }

    /// How many entries of an append the store gets. Before a crash it is one, so that the rest cannot overwrite what a
    /// truncation has left behind.
    pub(crate) fn append_limit(&self) -> usize {
        if self.own_faults.crashes_after.get().is_some() { 1 } else { usize::MAX }
    }

    /// The store is about to append these entries.
    pub(crate) fn begin_append(&self, entries: Vec<Entry>) -> Append {
        let last = self.log.borrow().last();
        if let Some(first) = entries.first().filter(|first| first.id.index > last + 1) {
            let text = format!(
                "{}'s log store got {first} right after entry {last}, which leaves a gap",
                self.node
            );
            self.observer.report(Rule::Guarantee.at("no-gap"), text);
        }
        if let Some(first) = entries.first().filter(|first| first.id.index == 0) {
            self.observer.begin_cluster(self.node, first);
        }
        let rows = entries.iter().map(|entry| self.row(entry)).collect();
        let end = next_index(entries.last().map(|entry| entry.id));
        let has_membership = entries.iter().any(|entry| entry.members.is_some());
        let kind = if has_membership { StoreCall::AppendMembership } else { StoreCall::Append };
        let call = self.log.borrow_mut().append(entries);
        self.write(call, rows);
        let is_last = self.own_faults.crashes_after.get().is_some();
        // The flush starts now: a vote that is saved after this must not be durable before it.
        Append { call, end, flushed: self.disk.start_flush(), begun: self.begin(kind), is_last }
    }

    /// The store's call has returned, so reads must find the entries.
    pub(crate) fn appended(&self, append: &Append) {
        self.log.borrow_mut().appended(append.end);
    }

    /// The store has acknowledged the entries. Returns when the acknowledgement can be passed on to OpenRaft.
    pub(crate) async fn acknowledged(&self, Append { call, flushed, begun, is_last, .. }: Append) {
        self.log.borrow_mut().acknowledged(call);
        self.end(begun).await;
        if is_last {
            if self.own_faults.crashes_after.get() == Some(StoreCall::Truncate) {
                self.faults.reach(Situation::CrashAfterTruncation);
            }
            self.crash_now().await;
        }
        self.disk.end_flush(flushed).await;
        self.log.borrow_mut().flushed(call);
        let is_flushed = |(of, _): &mut (u64, _)| *of <= call;
        while let Some((_, rows)) = { self.unflushed.borrow_mut().pop_front_if(is_flushed) } {
            self.record_durable(rows);
        }
        self.wake_waiting();
    }

    /// The store has dropped the callback without calling it. OpenRaft 0.10 does not notice that, and treats each
    /// callback as covering all earlier ones. So a group commit needs to call only its last one.
    #[cfg(feature = "alpha-25")]
    pub(crate) async fn callback_dropped(&self, Append { call, begun, .. }: Append) {
        if !self.log.borrow().is_last_call(call) {
            return self.end(begun).await;
        }
        let text = if self.host.files.has_failed() {
            // If the store panics meanwhile, or returns the error from another call, this task ends with the node.
            self.observer.runtime.sleep(std::time::Duration::from_secs(1)).await;
            "dropped the callback of an `append` after a file operation had failed. A second later, it still had not passed an error on \
             to OpenRaft, which does not notice a dropped callback"
        } else {
            "dropped the callback of its latest `append` without calling it, so OpenRaft keeps waiting for these entries"
        };
        self.report(Rule::CallbackDropped, Call("append"), text);
        self.crash_now().await;
    }

    /// Waits until everything up to this entry is durable, or has been removed.
    pub(crate) async fn until_durable(&self, index: u64) {
        self.until(|| self.log.borrow().is_durable(index)).await;
    }

    /// `truncate` is the store's call, which removes all entries from this index on.
    pub(crate) async fn truncate(&self, from: u64, truncate: impl Future<Output = ()>) {
        self.disk.flush().await;
        let call = self.log.borrow_mut().truncate(from);
        let begun = self.begin(StoreCall::Truncate);
        truncate.await;
        self.write(
            call,
            vec![RowFact::EntriesDeleted { replica: self.replica(), from, to: u64::MAX }],
        );
        self.wake_waiting();
        self.end(begun).await;
    }

    /// Checks `last`, the end of the store's log, right after a truncation from this index on.
    pub(crate) fn check_truncated(&self, from: u64, last: Option<LogId>) {
        let allowed_end = from.max(next_index(self.log.borrow().purged));
        if let Some(last) = last.filter(|last| last.index >= allowed_end) {
            self.report(Rule::TruncationIncomplete, Call::LOG_STATE, format_args!(
                "'s `get_log_state` still returns entry {last} after it had to remove all entries from {allowed_end} on"
            ));
        }
    }

    /// `purge` is the store's call, which removes all entries up to this one.
    pub(crate) async fn purge(&self, until: LogId, purge: impl Future<Output = ()>) {
        // Older versions of OpenRaft purge while the snapshot is still being installed. A crash would then lose both.
        self.until(|| next_index(self.newest_snapshot.get()) > until.index).await;
        self.disk.flush().await;
        self.log.borrow_mut().purge(until);
        let begun = self.begin(StoreCall::Purge);
        purge.await;
        let (replica, at) = (self.replica(), until.point());
        self.write_durably(vec![
            RowFact::Purged { replica, at },
            RowFact::EntriesDeleted { replica, from: 0, to: at.index },
        ]);
        self.check_snapshot_covers_purged();
        self.wake_waiting();
        self.end(begun).await;
    }

    /// Writes rows that become durable with this call of the log store, or a later one.
    fn write(&self, call: u64, rows: Vec<RowFact>) {
        let rows = self.record_written(rows);
        self.unflushed.borrow_mut().push_back((call, rows));
    }

    /// An entry of the log, for the checkers.
    pub(super) fn row(&self, entry: &Entry) -> RowFact {
        let (replica, LogPoint { term, index }) = (self.replica(), entry.id.point());
        match entry.members.as_ref().map(crate::raft::Members::fact) {
            // The checkers count from 1, so they treat the initial membership, at index 0, as a snapshot.
            Some(config) if index == 0 => {
                let snapshot = SnapshotFact { at: LogPoint::default(), range: RANGE, config };
                RowFact::Snapshot { replica, snapshot }
            }
            config => RowFact::Entry {
                replica,
                index,
                entry: EntryFact { term, digest: entry.digest, config },
            },
        }
    }
}
