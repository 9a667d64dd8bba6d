//! Checks the figures that the page compares after a move, a leader transfer or the last phase: "Before → now".
//!
//! Each must be a second of the clients' operations without an outage. The first must be from before the change, and
//! from the layout that it has changed.

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{Command, Simulation};

use super::ledger::Ledger;

const SECOND_NS: u64 = 1_000_000_000;
/// An outage begins at the last acknowledgement, which under load is at most this long before its fault.
const LAST_ANSWER_NS: u64 = 50_000_000;

/// Why the comparison is false; `None` if it is true, or if the page makes none.
pub(crate) fn fault(run: &Simulation, ledger: &Ledger) -> Option<String> {
    let details = run.scene_details();
    let [before, now] = [details.performance_before?, details.performance]
        .map(|it| (u64::from(it.requests_per_second), it.latency_ns));
    let commands = run.log().commands();
    let change = commands.iter().rfind(|it| {
        matches!(
            it.command,
            Command::Split { .. } | Command::Move { .. } | Command::TransferLeader { .. }
        )
    })?;
    let changed_ns = ledger.layout_changes_ns.iter().rfind(|ns| **ns < change.time_ns);
    let ends = commands.iter().map(|it| it.time_ns);
    let ends = ends.filter(|ns| (changed_ns.copied().unwrap_or(0)..=change.time_ns).contains(ns));
    compare([before, now], ends, run, ledger)
}

/// The same for the comparison of the last phase with the first.
pub(crate) fn fault_of_gain(run: &Simulation, ledger: &Ledger) -> Option<String> {
    let phases = Some(run.view_with(false).phase).filter(|it| it.is_comparable)?;
    let figures =
        [0, 3].map(|at| (phases.costs[at].operations_per_second, phases.costs[at].latency_ns));
    let ends = run.log().commands().iter().map(|it| it.time_ns).chain(ledger.first_split_ns);
    let ends =
        ends.filter(|ns| ledger.filled.as_nanos() <= *ns && Some(*ns) <= ledger.first_split_ns);
    compare(figures, ends, run, ledger)
}

/// `ends` are the times at which the first second may end.
fn compare(
    [before, now]: [(u64, u64); 2],
    mut ends: impl Iterator<Item = u64>,
    run: &Simulation,
    ledger: &Ledger,
) -> Option<String> {
    let outages = ledger.oracle.gaps(run);
    let is_fair = |figures, end_ns: u64| {
        ledger.performance_until(end_ns) == figures
            && outages.iter().all(|it| {
                it.from_ns + LAST_ANSWER_NS >= end_ns
                    || it.to_ns.is_some_and(|ns| ns + SECOND_NS <= end_ns)
            })
    };
    let why = match (ends.any(|ns| is_fair(before, ns)), is_fair(now, run.time().as_nanos())) {
        (true, true) => return None,
        (false, _) => "first",
        (true, false) => "second",
    };
    Some(format!("{before:?} → {now:?}: the {why} figures are of no second without an outage"))
}
