//! Tracks which store calls a check has made, and warns about those that it has not tested.

use std::collections::BTreeSet;
use std::sync::Mutex;

use crate::fault::StoreCall;

/// The calls that a run can do without.
const OPTIONAL: [(StoreCall, &str); 4] = [
    (StoreCall::BuildSnapshot, "built a snapshot"),
    (StoreCall::InstallSnapshot, "installed a snapshot"),
    (StoreCall::Purge, "purged its log"),
    (StoreCall::Truncate, "truncated its log"),
];

/// The calls of all runs so far.
#[derive(Default)]
pub(super) struct Coverage(Mutex<BTreeSet<StoreCall>>);

impl Coverage {
    pub(super) fn add(&self, calls: BTreeSet<StoreCall>) {
        self.0.lock().expect("no thread panics with it").extend(calls);
    }

    /// Says what was not tested, and which settings decide that.
    pub(super) fn gap(&self) -> Option<String> {
        let made = self.0.lock().expect("no thread panics with it");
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
