//! Checks the contents of a node's stores after a restart.

use shardscope_runtime::id::ReplicaAddress;
use shardscope_runtime::probe::RowFact;

use super::{Begun, Breach, FoundLog, NodeStores};
use crate::fault::StoreCall;
use crate::observer::State;
use crate::raft::{Applied, LogId, SnapshotEnd, entry_text, membership_text, next_index};
use crate::rule::{Call, Rule};
use crate::situation::{LogState, Situation};

/// The contents of both stores.
pub(crate) struct Found {
    pub(crate) log: FoundLog,
    pub(crate) machine: Applied,
    pub(crate) snapshot: Option<Applied>,
}

/// The inconsistencies that a version of OpenRaft repairs when it starts.
#[derive(Clone, Copy)]
pub(crate) struct Repairs {
    /// It loads a snapshot into a state machine that is behind it.
    pub(crate) loads_snapshot: bool,
    /// It accepts a log whose last entry comes before the purged one, if the state machine has applied the purged one.
    pub(crate) takes_early_end: bool,
}

impl Found {
    fn snapshot_end(&self) -> Option<LogId> {
        self.snapshot.as_ref()?.last
    }

    /// Whether the state machine is ahead of both the log and the snapshot, as after a crash in the middle of an
    /// installation. OpenRaft would purge the log beyond the snapshot then, and fail an assertion.
    pub(crate) fn needs_snapshot(&self) -> bool {
        next_index(self.machine.last)
            > next_index(self.log.last).max(next_index(self.snapshot_end()))
    }
}

impl NodeStores {
    /// The node is about to open its stores again.
    pub(crate) fn begin_restart(&self) -> Begun {
        self.is_restarting.set(true);
        self.begin(StoreCall::Open)
    }

    /// Compares the contents of the stores with what they must contain.
    pub(crate) fn check_restart(&self, found: &Found, state: Option<&State>, repairs: Repairs) {
        let Repairs { loads_snapshot, takes_early_end } = repairs;
        let repairs_end = takes_early_end && found.machine.last >= found.log.purged;
        let covered = found.machine.last.max(found.snapshot_end());
        let of_log = self.log.borrow().check_restart(&found.log, covered, repairs_end);
        if let Err((rule, call, problem)) =
            of_log.and_then(|()| self.check_machine(found, loads_snapshot))
        {
            self.report(rule, call, problem);
        }
        self.check_id(Call::LOG_STATE, "the last purged entry", found.log.purged);
        self.check_applied(Call::APPLIED_STATE, &found.machine);
        self.check_restarted_state(found.machine.last, found.snapshot_end(), state);
        self.log.borrow_mut().restart(&found.log);
        if found.log.purged.is_none() && found.log.entries.is_empty() {
            self.observer.forget_cluster(self.node);
        }
        self.write_durably(self.rows_of(found));
        self.newest_snapshot.set(None);
        self.has_snapshot(found.snapshot.as_ref());
        self.is_restarting.set(false);
        self.host.files.recovered();
        self.faults.reach(Situation::Restart(match (found.log.purged, &found.log.entries[..]) {
            (None, []) => LogState::Empty,
            (None, _) => LogState::Unpurged,
            (Some(_), []) => LogState::FullyPurged,
            (Some(_), _) => LogState::PartlyPurged,
        }));
    }

    /// Replaces everything that the checkers know about this disk. The crash may have lost more than they assume, such
    /// as a purge.
    fn rows_of(&self, Found { log, machine, snapshot }: &Found) -> Vec<RowFact> {
        let ReplicaAddress { shard, replica, .. } = self.address();
        let mut rows = vec![
            RowFact::Deleted { replica },
            RowFact::Record { replica, shard, destroyed: false },
        ];
        rows.extend(log.entries.iter().map(|entry| self.row(entry)));
        // Without a snapshot, the state machine covers the purged entries.
        let base = snapshot.as_ref().or(log.purged.map(|_| machine));
        rows.extend(base.and_then(|base| self.snapshot_row(base)));
        rows.extend(log.purged.map(|purged| RowFact::Purged { replica, at: purged.point() }));
        rows.extend(log.vote.map(|vote| RowFact::Vote { replica, vote: vote.fact() }));
        rows
    }

    fn check_installed(&self, found: &Found) -> Result<(), Breach> {
        let installed = self.installed.get();
        if found.machine.last.max(found.snapshot_end()).max(found.log.last) >= installed {
            return Ok(());
        }
        Err((
            Rule::SnapshotLost,
            Call::CURRENT_SNAPSHOT,
            format!(
                "restarts behind the snapshot that it has installed: `install_snapshot` had returned for a snapshot up to {}, but \
                 `get_current_snapshot` returns {}, `applied_state` returns {}, and its log ends with {}",
                entry_text(installed),
                SnapshotEnd::of(found.snapshot.as_ref()),
                entry_text(found.machine.last),
                entry_text(found.log.last)
            ),
        ))
    }

    fn check_machine(&self, found: &Found, loads_snapshot: bool) -> Result<(), Breach> {
        let (applied, snapshot, purged) =
            (found.machine.last, found.snapshot_end(), found.log.purged);
        if let Some(applied) = applied.filter(|applied| applied.index > self.given.get()) {
            return Err((
                Rule::WrongLastApplied,
                Call::APPLIED_STATE,
                format!(
                    "says after a restart that it has applied entry {applied}, but it got only the entries up to {}",
                    self.given.get()
                ),
            ));
        }
        let expected = self.observer.membership_at(applied);
        if next_index(found.machine.membership) < next_index(expected) {
            return Err((
                Rule::MembershipLost,
                Call::APPLIED_STATE,
                format!(
                    "has forgotten its membership in a restart: `applied_state` returns {} with {}, but the last \
                 membership up to there is in {}",
                    entry_text(applied),
                    membership_text(found.machine.membership),
                    entry_text(expected)
                ),
            ));
        }
        let (rule, consequence) = match [applied, snapshot, purged].map(next_index) {
            [applied, snapshot, purged] if applied.max(snapshot) < purged => {
                (Rule::StateLost, "So it cannot restore its state")
            }
            [applied, snapshot, _] if applied < snapshot && !loads_snapshot => (
                Rule::StateBehindSnapshot,
                "The state machine must not be behind its snapshot, because this version of OpenRaft does not load one when it starts",
            ),
            // Without any snapshot, OpenRaft builds one.
            [_, snapshot, purged] if found.snapshot.is_some() && snapshot < purged => {
                (Rule::SnapshotBehindPurge, "So its snapshot lacks entries that it has purged")
            }
            _ => return self.check_installed(found),
        };
        let purged = purged
            .map_or("is not purged".to_owned(), |last| format!("is purged up to entry {last}"));
        Err((
            rule,
            Call::CURRENT_SNAPSHOT,
            format!(
                "restarts with a log that {purged}, while `applied_state` returns {} and `get_current_snapshot` returns {}. {consequence}",
                entry_text(applied),
                SnapshotEnd::of(found.snapshot.as_ref())
            ),
        ))
    }
}
