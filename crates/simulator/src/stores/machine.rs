//! Checks the entries and snapshots that a node's state machine applies, builds and installs.

use std::fmt::Display;

use shardscope_runtime::event::{EntryKind, EventKind};
use shardscope_runtime::id::ReplicaAddress;
use shardscope_runtime::key::Epoch;
use shardscope_runtime::probe::{Fact, LogPoint, RowFact, SnapshotFact};

use super::{NodeStores, RANGE};
use crate::observer::{Difference, Reload, Source, State};
use crate::raft::{Applied, Entry, LogId, SnapshotEnd, entry_text, membership_text, next_index};
use crate::rule::{Call, Rule};

impl NodeStores {
    /// Whether the state machine gets the next entries one at a time, so that the states after all of them can be
    /// compared. Otherwise it gets them in one batch, as from OpenRaft.
    pub(crate) fn splits_batch(&self) -> bool {
        self.batches.borrow_mut().chance(1, 2)
    }

    /// The state machine gets entries or a snapshot up to this one.
    pub(crate) fn give(&self, last: Option<LogId>) {
        self.given.set(self.given.get().max(last.map_or(0, |last| last.index)));
    }

    /// The state machine is about to install a snapshot up to this entry. A crash may interrupt that.
    pub(crate) fn give_snapshot(&self, last: Option<LogId>) {
        self.give(last);
        let (index, source) = (last.map_or(0, |last| last.index), Source::InstalledSnapshot);
        self.observer.states.note(Reload { node: self.node, index, source });
    }

    /// Whether the node's state after this entry is known. After a crash, parts of later entries may be in it already.
    pub(crate) fn knows_state(&self, index: u64) -> bool {
        index >= self.unsure_until.get()
    }

    /// The state machine has applied these entries. Afterwards it reports `found` as applied, and has this state.
    pub(crate) fn applied(&self, entries: &[Entry], found: Option<LogId>, state: Option<&State>) {
        let Some((last, before)) = entries.split_last() else { return };
        if before.iter().any(|entry| Some(entry.id) == found) {
            let found = entry_text(found);
            self.report(
                Rule::WrongLastApplied,
                Call::APPLIED_STATE,
                format_args!(
                    "has applied the entries up to {}, but `applied_state` returns {found}",
                    last.id
                ),
            );
        }
        self.check_id(Call::APPLIED_STATE, "its last entry", found);
        before.iter().for_each(|entry| self.record_applied(entry, None));
        self.record_applied(last, state);
        let state = state.filter(|_| last.id.index > 0 && self.knows_state(last.id.index));
        self.compare(Call::APPLY, last.id.index, state, format_args!("it has applied {last}"));
    }

    /// The state machine has restarted with this state, and reports `applied` as its last entry.
    pub(super) fn check_restarted_state(
        &self,
        applied: Option<LogId>,
        snapshot: Option<LogId>,
        state: Option<&State>,
    ) {
        let is_at_snapshot = applied.is_some() && applied == snapshot;
        let source = if is_at_snapshot { Source::RestartAtSnapshot } else { Source::Restart };
        let index = applied.map_or(0, |last| last.index);
        self.observer.states.note(Reload { node: self.node, index, source });
        if let Some(last) = applied.filter(|_| index > 0 && self.knows_state(index)) {
            self.compare(Call::OPEN, index, state, format_args!("a restart at entry {last}"));
        }
    }

    fn record_applied(&self, entry: &Entry, state: Option<&State>) {
        let at @ LogPoint { term, index: index @ 1.. } = entry.id.point() else { return };
        let address @ ReplicaAddress { node, shard, replica } = self.address();
        self.observer.probe.record(|| Fact::Applied { address, at, digest: entry.digest });
        let kind = if entry.members.is_some() { EntryKind::Membership } else { EntryKind::Data };
        let digest = state.map_or(0, |state| state.digest);
        self.observer.trace.record(EventKind::Applied {
            node,
            shard,
            replica,
            index,
            term,
            kind,
            digest,
        });
    }

    /// Compares the state that `call` has left. A difference counts against the reload that may have caused it.
    fn compare(&self, call: Call<'_>, index: u64, state: Option<&State>, after: impl Display) {
        let difference = state.and_then(|own| self.observer.states.compare(index, self.node, own));
        let Some(Difference { from, values, suspect }) = difference else { return };
        let blamed = match suspect.map(|reload| reload.source) {
            None => call,
            Some(Source::InstalledSnapshot) => Call::INSTALL_SNAPSHOT,
            Some(_) => Call::OPEN,
        };
        let is_news = |reload: &Reload| {
            (reload.node, reload.index) != (self.node, index)
                || matches!(
                    reload.source,
                    Source::RestartAtSnapshot | Source::RestartAfterInstallation
                )
        };
        let since = suspect
            .filter(is_news)
            .map(|reload| format!(". They may have differed since {reload}"));
        let since = since.unwrap_or_default();
        let text = format!("has a different state from {from}, after {after}{since}{values}");
        self.report_as(Rule::StateDiffers.at(blamed.0), call, text);
    }

    /// `build_snapshot` has returned `built`, and `get_current_snapshot` then `current`. That may be a newer one.
    pub(crate) fn snapshot_built(&self, built: &Applied, current: Option<&Applied>) {
        if let Some(last) = built.last.filter(|last| last.index > self.given.get()) {
            self.report(Rule::SnapshotTooFar, Call::BUILD_SNAPSHOT, format_args!(
                "'s `build_snapshot` returns a snapshot up to entry {last}, but its state machine got only the entries up to {}",
                self.given.get()
            ));
        }
        self.check_applied(Call::BUILD_SNAPSHOT, built);
        self.has_current_snapshot(Call::BUILD_SNAPSHOT, built, current);
        let ReplicaAddress { node, shard, replica } = self.address();
        let index = built.last.map_or(0, |last| last.index);
        self.observer.trace.record(EventKind::SnapshotTaken { node, shard, replica, index });
    }

    /// The state machine has installed `snapshot`. Afterwards it reports `found` as applied, and has this state and
    /// this snapshot.
    pub(crate) fn snapshot_installed(
        &self,
        snapshot: &Applied,
        found: &Applied,
        state: Option<&State>,
        current: Option<&Applied>,
    ) {
        let last = entry_text(snapshot.last);
        if found.last != snapshot.last {
            let found = entry_text(found.last);
            self.report(
                Rule::SnapshotNotInstalled,
                Call::INSTALL_SNAPSHOT,
                format_args!(
                    "has installed a snapshot up to {last}, but `applied_state` returns {found}"
                ),
            );
        } else if found != snapshot {
            self.report(Rule::MembershipLost, Call::INSTALL_SNAPSHOT, format_args!(
                "has installed a snapshot up to {last}, but `applied_state` does not return the snapshot's membership. \
                 It returns {} with {}, and the snapshot's metadata has {} with {}",
                membership_text(found.membership),
                found.members,
                membership_text(snapshot.membership),
                snapshot.members
            ));
        }
        self.installed.set(snapshot.last);
        self.has_current_snapshot(Call::INSTALL_SNAPSHOT, snapshot, current);
        let LogPoint { term, index } = snapshot.last.map(LogId::point).unwrap_or_default();
        let ReplicaAddress { node, shard, replica } = self.address();
        let (range, epoch, keys, digest) =
            (RANGE, Epoch::default(), 0, state.map_or(0, |state| state.digest));
        let installed = EventKind::SnapshotInstalled {
            node,
            shard,
            replica,
            index,
            term,
            range,
            epoch,
            keys,
            digest,
        };
        self.observer.trace.record(installed);
        let after = format_args!("`install_snapshot` with a snapshot up to entry {index}");
        self.compare(Call::INSTALL_SNAPSHOT, index, state, after);
    }

    /// This call has stored a snapshot.
    fn has_current_snapshot(&self, call: Call<'_>, stored: &Applied, current: Option<&Applied>) {
        self.has_snapshot(Some(stored));
        self.has_snapshot(current);
        if next_index(self.snapshot.get().last()) < next_index(stored.last) {
            self.report(Rule::SnapshotNotStored, call, format_args!(
                "'s `get_current_snapshot` returns {} right after {call} has completed a snapshot up to {}",
                self.snapshot.get(),
                entry_text(stored.last)
            ));
        }
        self.check_snapshot_covers_purged();
    }

    /// Records the state machine's current snapshot.
    pub(crate) fn has_snapshot(&self, snapshot: Option<&Applied>) {
        snapshot.inspect(|snapshot| self.check_applied(Call::CURRENT_SNAPSHOT, snapshot));
        let end = SnapshotEnd::of(snapshot);
        self.snapshot.set(end);
        let is_newer = next_index(end.last()) > next_index(self.newest_snapshot.get());
        if let Some(row) = snapshot.filter(|_| is_newer).and_then(|one| self.snapshot_row(one)) {
            self.newest_snapshot.set(end.last());
            self.write_durably(vec![row]);
            self.wake_waiting();
        }
    }

    pub(super) fn snapshot_row(&self, Applied { last, members, .. }: &Applied) -> Option<RowFact> {
        let snapshot = SnapshotFact { at: (*last)?.point(), range: RANGE, config: members.fact() };
        Some(RowFact::Snapshot { replica: self.replica(), snapshot })
    }

    pub(super) fn check_snapshot_covers_purged(&self) {
        let (purged, current) = (self.log.borrow().purged, self.snapshot.get());
        if next_index(current.last()) < next_index(purged) {
            self.report(Rule::SnapshotBehindPurge, Call::CURRENT_SNAPSHOT, format_args!(
                "had a snapshot up to {}, and has purged its log up to {}. But now `get_current_snapshot` returns {current}",
                entry_text(self.newest_snapshot.get()),
                entry_text(purged)
            ));
        }
    }
}
