//! Remembers where a leader's log ended a moment ago. Under load, a distant replica never has the whole log, so
//! placement compares it with that earlier end to see whether it keeps up.

use std::collections::VecDeque;

use super::state::State;

use crate::message::ShardReport;
use crate::runtime::Time;

/// The last index of a leader's log at its last reports, oldest first.
#[derive(Default)]
pub(super) struct LogHistory(VecDeque<(Time, u64)>);

impl State {
    /// Adds `report` to the history, and returns the last index that the leader's log had
    /// [`learner_lag_max`](super::Policy::learner_lag_max) ago; `None` if the history is not that old yet.
    pub(super) fn old_log(&self, history: &mut LogHistory, report: &ShardReport) -> Option<u64> {
        let (now, age) = (self.now(), self.policy.learner_lag_max);
        let LogHistory(reports) = history;
        reports.push_back((now, report.last_log));
        // Keeps one report that is old enough.
        while reports.get(1).is_some_and(|(at, _)| now.since(*at) >= age) {
            reports.pop_front();
        }
        plant!(LagCountedInEntries => return None);
        let oldest = reports.front().filter(|(at, _)| now.since(*at) >= age);
        oldest.map(|(_, index)| *index)
    }
}
