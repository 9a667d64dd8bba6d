//! The result of a run, as text and as JSON.

use serde::Serialize;
use shardscope_sim::view::{ClientView, View};
use shardscope_sim::{Time, Violation};

use super::FileKind;

/// The result of a run, as `--json` prints it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RunReport<'a> {
    /// Whether the run was the same as in the recording; `None` for a script.
    same: Option<bool>,
    /// Where it differs.
    difference: Option<String>,
    seed: &'a str,
    digest: &'a str,
    end_ns: u64,
    phases_completed: u8,
    operations: OperationCounts,
    violations: &'a [Violation],
}

/// What became of the clients' operations.
#[derive(Serialize)]
struct OperationCounts {
    succeeded: u64,
    failed: u64,
    /// They timed out, and may have taken effect.
    unknown: u64,
}

impl OperationCounts {
    fn of(clients: &[ClientView]) -> Self {
        let count = |of: fn(&ClientView) -> u64| clients.iter().map(of).sum();
        Self {
            succeeded: count(|c| c.ok),
            failed: count(|c| c.failed),
            unknown: count(|c| c.unknown),
        }
    }
}

impl<'a> RunReport<'a> {
    pub(super) fn new(
        kind: FileKind,
        difference: Option<String>,
        view: &'a View,
        violations: &'a [Violation],
    ) -> Self {
        Self {
            same: (kind == FileKind::Recording).then_some(difference.is_none()),
            difference,
            seed: &view.seed,
            digest: &view.digest,
            end_ns: view.time_ns,
            phases_completed: view.phase.completed,
            operations: OperationCounts::of(&view.clients),
            violations,
        }
    }
}

/// Summarizes the run of a script.
pub(super) fn describe_run(view: &View, violations: usize) -> String {
    let View { seed, digest, phase, clients, .. } = view;
    let OperationCounts { succeeded, failed, unknown } = OperationCounts::of(clients);
    let (end, phases) = (Time::from_nanos(view.time_ns), phase.names.len());
    format!(
        "the script has ended at {end}: seed {seed}, digest {digest}\n  \
         phases: {} of {phases} complete\n  \
         operations: {succeeded} succeeded, {failed} failed, {unknown} with an unknown outcome\n  \
         violated properties: {violations}",
        phase.completed
    )
}

/// Prints the final state: the replicas on each node, and the operations that still wait.
pub(super) fn print_end(view: &View) {
    for row in &view.placement {
        let shard = view.shards.iter().find(|s| s.id == row.shard);
        let range = shard.map(|s| format!("[{}..{}] v{}", s.first, s.last, s.version));
        println!("  shard {} {}: {}", row.shard, range.unwrap_or_default(), row.cells.join(" "));
    }
    for client in view.clients.iter().filter(|client| !client.pending.is_empty()) {
        let (id, pending, attempts) = (client.id, &client.pending, client.attempts);
        println!("  c{id} waits to {pending} after {attempts} attempts. {}", client.setback);
    }
    if !view.placement_note.is_empty() {
        println!("  placement: {}", view.placement_note);
    }
}
