//! Checks what the stores of a node have after a restart.

use shardscope_runtime::probe::RowFact;

use super::machine::snapshot_text;
use super::{FoundLog, NodeStores};
use crate::raft::{Applied, LogId, entry_text, next_index};

/// What both stores have.
pub(crate) struct Found {
    pub(crate) log: FoundLog,
    /// The last entry that the state machine has applied.
    pub(crate) applied: Option<LogId>,
    pub(crate) snapshot: Option<Applied>,
}

impl Found {
    fn snapshot_end(&self) -> Option<LogId> {
        self.snapshot.as_ref()?.last
    }

    /// Whether the state machine is ahead of both the log and the snapshot, as after a crash in the middle of an installation.
    /// OpenRaft would purge the log beyond the snapshot then, and fail an assertion.
    pub(crate) fn needs_snapshot(&self) -> bool {
        next_index(self.applied) > next_index(self.log.last).max(next_index(self.snapshot_end()))
    }
}

impl NodeStores {
    /// Compares what the stores have with what they must have. `loads_snapshot` is whether OpenRaft loads a snapshot into a state
    /// machine that is behind it.
    pub(crate) fn check_restart(&self, found: &Found, loads_snapshot: bool) {
        let covered = found.applied.max(found.snapshot_end());
        let of_log = self.log.borrow().check_restart(&found.log, covered);
        if let Err(problem) = of_log.and_then(|()| self.check_machine(found, loads_snapshot)) {
            self.report(problem);
        }
        let changed = self.log.borrow_mut().restart(&found.log);
        let replica = self.replica();
        let mut rows = vec![RowFact::EntriesDeleted { replica, from: changed, to: u64::MAX }];
        let entries = found.log.entries.iter().filter(|entry| entry.id.index >= changed.max(1));
        rows.extend(entries.map(|entry| self.row(entry)));
        rows.extend(found.log.vote.map(|vote| RowFact::Vote { replica, vote: vote.fact() }));
        self.write_durably(rows);
        self.newest_snapshot.set(None);
        self.has_snapshot(found.snapshot.as_ref());
    }

    fn check_machine(&self, found: &Found, loads_snapshot: bool) -> Result<(), String> {
        let (applied, snapshot, purged) = (found.applied, found.snapshot_end(), found.log.purged);
        if let Some(applied) = applied.filter(|applied| applied.index > self.given.get()) {
            return Err(format!(
                "says after a restart that it has applied entry {applied}, but it got only the entries up to {}",
                self.given.get()
            ));
        }
        let consequence = match [applied, snapshot, purged].map(next_index) {
            [applied, snapshot, purged] if applied.max(snapshot) < purged => {
                "So it cannot restore its state"
            }
            [applied, snapshot, _] if applied < snapshot && !loads_snapshot => {
                "This version of OpenRaft does not load a snapshot when it starts, so the state machine must do that"
            }
            // Without any snapshot, OpenRaft builds one.
            [_, snapshot, purged] if (1..purged).contains(&snapshot) => {
                "So it has lost the snapshot for which it purged"
            }
            _ => return Ok(()),
        };
        let purged = purged
            .map_or("is not purged".to_owned(), |last| format!("is purged up to entry {last}"));
        Err(format!(
            "restarts with a log that {purged}, while `applied_state` returns {} and `get_current_snapshot` returns {}. {consequence}",
            entry_text(applied),
            snapshot_text(snapshot)
        ))
    }
}
