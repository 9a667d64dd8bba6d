//! Tracks which store calls a check has made and which answers it has compared, and warns about what it has not tested.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};

use crate::fault::StoreCall;
use crate::observer::Comparisons;

/// The calls that a run can do without.
const OPTIONAL: [(StoreCall, &str); 4] = [
    (StoreCall::BuildSnapshot, "built a snapshot"),
    (StoreCall::InstallSnapshot, "installed a snapshot"),
    (StoreCall::Purge, "purged its log"),
    (StoreCall::Truncate, "truncated its log"),
];

/// What all runs so far have tested.
#[derive(Default)]
pub(super) struct Coverage {
    calls: Mutex<BTreeSet<StoreCall>>,
    answers: Mutex<Comparisons>,
}

fn locked<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().expect("no thread panics with it")
}

impl Coverage {
    pub(super) fn add(&self, calls: BTreeSet<StoreCall>, answers: Comparisons) {
        locked(&self.calls).extend(calls);
        let mut all = locked(&self.answers);
        all.made += answers.made;
        all.missed += answers.missed;
        all.example = all.example.take().or(answers.example);
    }

    pub(super) fn has_compared_answers(&self) -> bool {
        locked(&self.answers).made > 0
    }

    /// Says how many answers the model could not judge, and why.
    pub(super) fn missed_answers(&self) -> Option<String> {
        let Comparisons { made, missed, example } = locked(&self.answers).clone();
        Some(format!(
            "{missed} of {} answers were not compared with the model, because their requests were not in the log, such as \"{}\". \
             That happens if a read bypasses the log, if the client or the server changes a request, or if a write is answered but lost.",
            made + missed,
            example?
        ))
    }

    /// Says what was not tested, and which settings decide that.
    pub(super) fn gap(&self) -> Option<String> {
        let made = locked(&self.calls);
        let missing = OPTIONAL.iter().filter(|(call, _)| !made.contains(call));
        let missing: Vec<_> = missing.map(|(_, action)| *action).collect();
        let actions = match missing.split_last()? {
            (last, []) => (*last).to_owned(),
            (last, others) => format!("{} or {last}", others.join(", ")),
        };
        let mut text = format!("No node {actions} in these runs, so that is not tested.");
        if !made.contains(&StoreCall::InstallSnapshot) {
            text += " A node installs a snapshot only if it falls behind the purged log, and a run usually has only 500 to 1,000 entries. Allow more faults, or try the defaults of `snapshot_policy` and `max_in_snapshot_log_to_keep`.";
        }
        if !made.contains(&StoreCall::Truncate) {
            text += " A log is truncated only after a change of leader, and most faults end within a second. Allow more faults, or try the default election timeouts and at least three nodes.";
        }
        Some(text)
    }
}
