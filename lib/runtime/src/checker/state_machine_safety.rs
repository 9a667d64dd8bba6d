//! R5, state machine safety: all replicas that apply an index of a shard apply the same entry and
//! reach the same state (Raft, figure 3; TLA+ `StateMachineSafety`; TiKV's consistency check,
//! `ComputeHash`).
//!
//! The first replica to apply an index sets its term, kind and state digest. Every other replica,
//! the same one after a restart, and every installed snapshot that ends at that index must have the
//! same. This also covers log matching (`R3`) on the applied prefix.

use super::log_history::LogHistory;
use super::{Property, PropertyInfo, Topic};
use crate::event::{EntryKind, Event, EventKind};

/// The checker for `R5`.
#[derive(Default)]
pub(crate) struct StateMachineSafety {
    applied: LogHistory<AppliedState>,
}

/// A shard's last entry and its state after it.
#[derive(Clone, Copy, PartialEq, Eq)]
struct AppliedState {
    term: u64,
    kind: EntryKind,
    digest: u64,
}

impl Property for StateMachineSafety {
    fn info(&self) -> PropertyInfo {
        PropertyInfo {
            id: "R5",
            name: "state machine safety",
            topics: &[Topic::EntryApplied, Topic::OtherEvent],
        }
    }

    fn check_event(&mut self, event: &Event, compared: &mut u64) -> Result<(), String> {
        self.applied.on_event(&event.kind);
        let (node, shard, index, first, same) = match event.kind {
            EventKind::Applied { node, shard, index, term, kind, digest, .. } => {
                let now = AppliedState { term, kind, digest };
                let Some(first) = self.applied.first_seen(shard, index, now) else { return Ok(()) };
                (node, shard, index, first, first == now)
            }
            EventKind::SnapshotInstalled { node, shard, index, term, digest, .. } => {
                let Some(first) = self.applied.get(shard, index) else { return Ok(()) };
                (node, shard, index, first, (first.term, first.digest) == (term, digest))
            }
            _ => return Ok(()),
        };
        *compared += 1;
        if same {
            return Ok(());
        }
        let AppliedState { term, kind, digest } = first;
        Err(format!(
            "the state of {shard} after index {index} on {node} differs from the first replica's: \
             {kind:?} entry of term {term}, digest {digest:016x}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::super::test_events::{CheckerTest, applied, crashed, installed};
    use super::*;

    #[test]
    fn accepts_equal_states_also_after_restarts_and_snapshots() {
        let mut checker = CheckerTest::new(StateMachineSafety::default());
        checker.accepts(applied((1, 1, 1), 6, 6, 60));
        checker.accepts(applied((1, 1, 1), 7, 6, 70));
        checker.accepts(applied((2, 1, 2), 6, 6, 60));
        checker.accepts(crashed(2));
        checker.accepts(applied((2, 1, 2), 6, 6, 60));
        checker.accepts(installed((3, 1, 3), 7, (1, 200), 70));
        checker.accepts(applied((4, 2, 9), 6, 8, 61));
        assert_eq!(checker.compared, 3);
    }

    #[test]
    fn rejects_different_states_terms_and_snapshots() {
        let mut checker = CheckerTest::new(StateMachineSafety::default());
        checker.accepts(applied((1, 1, 1), 6, 6, 60));
        checker.rejects(applied((2, 1, 2), 6, 6, 61), "on n2 differs");
        checker.rejects(applied((3, 1, 3), 6, 7, 60), "on n3 differs");
        checker.rejects(installed((3, 1, 3), 6, (1, 200), 99), "on n3 differs");
    }
}
