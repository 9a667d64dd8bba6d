//! Tracks which store calls a check has made and which answers it has compared, and warns about what it has not tested.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};

use crate::fault::StoreCall;
use crate::observer::Comparisons;

/// The store calls that a run may never make.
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
    /// By seed, because a seed can run more than once.
    answers: Mutex<BTreeMap<u64, Comparisons>>,
}

fn locked<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().expect("no thread panics with it")
}

impl Coverage {
    pub(super) fn add(&self, seed: u64, calls: BTreeSet<StoreCall>, answers: Comparisons) {
        locked(&self.calls).extend(calls);
        locked(&self.answers).insert(seed, answers);
    }

    pub(super) fn has_compared_answers(&self) -> bool {
        locked(&self.answers).values().any(|answers| answers.made > 0)
    }

    /// Describes how many responses were not compared with the model, and why.
    pub(super) fn missed_answers(&self) -> Option<String> {
        let seeds = locked(&self.answers);
        let example = seeds.values().find_map(|answers| answers.example.as_ref())?;
        let missed: u64 = seeds.values().map(|answers| answers.missed).sum();
        let made: u64 = seeds.values().map(|answers| answers.made).sum();
        Some(format!(
            "{missed} of {} answers were not compared with the model, because no node had applied their request by then. The first \
             was that to \"{example}\". This is normal for a read that bypasses the log, and for a request that the client or the server \
             changes. Otherwise it can mean that a write is answered too early, or is lost.",
            made + missed
        ))
    }

    /// Describes which calls were not tested, and which settings affect that.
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
