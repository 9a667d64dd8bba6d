//! Checks the figures that the page compares after a move or a leader transfer: "Before → now".
//!
//! Each must be a second of the clients' operations without an outage. The first must be from before the command, and
//! from the layout that the command has changed.

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{Command, Simulation};

use super::ledger::Ledger;

const SECOND_NS: u64 = 1_000_000_000;
/// An outage begins at the last acknowledgement, which under load is at most this long before its fault.
const LAST_ANSWER_NS: u64 = 50_000_000;

/// Why the comparison is false; `None` if it is true, or if the page makes none.
pub(crate) fn fault(run: &Simulation, ledger: &Ledger) -> Option<String> {
    let (details, now_ns) = (run.scene_details(), run.time().as_nanos());
    let [before, now] = [details.performance_before?, details.performance]
        .map(|it| (u64::from(it.requests_per_second), it.latency_ns));
    let commands = run.log().commands();
    let change = commands.iter().rfind(|it| {
        matches!(
            it.command,
            Command::Split { .. } | Command::Move { .. } | Command::TransferLeader { .. }
        )
    })?;
    let outages = ledger.oracle.gaps(run);
    let is_fair = |figures, end_ns: u64| {
        ledger.performance_until(end_ns) == figures
            && outages.iter().all(|it| {
                it.from_ns + LAST_ANSWER_NS >= end_ns
                    || it.to_ns.is_some_and(|ns| ns + SECOND_NS <= end_ns)
            })
    };
    let changed_ns = ledger.layout_changes_ns.iter().rfind(|ns| **ns < change.time_ns);
    let mut ends = commands
        .iter()
        .map(|it| it.time_ns)
        .filter(|ns| (changed_ns.copied().unwrap_or(0)..=change.time_ns).contains(ns));
    let why = match (ends.any(|ns| is_fair(before, ns)), is_fair(now, now_ns)) {
        (true, true) => return None,
        (false, _) => "first",
        (true, false) => "second",
    };
    Some(format!("{before:?} → {now:?}: the {why} figures are of no second without an outage"))
}
