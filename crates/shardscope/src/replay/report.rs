//! The result of a run, as text and as JSON.

use serde::Serialize;
use shardscope_engine::cluster::{RunOptions as _, SimulatedCluster as _};
use shardscope_engine::history::OperationCounts;
use shardscope_runtime::time_text::{milliseconds, seconds, span};
use shardscope_sim::view::{
    Handover, Interruption, InterruptionKind, SleepingRangeView, Slowdown, View,
};
use shardscope_sim::{
    Command, CommandResult, Event, EventKind, Report, RequestResult, Script, Simulation, Time,
    Violation,
};

use super::FileKind;
use super::named_operations::NamedOperations;

/// Maximum number of outages that are printed as text.
const LINES_MAX: usize = 40;

/// The result of a run, as `--json` prints it. Times are in nanoseconds.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RunReport {
    /// Whether the run was the same as in the recording; `None` for a script.
    same: Option<bool>,
    /// Where it differs.
    difference: Option<String>,
    seed: String,
    digest: String,
    end_ns: u64,
    phases_completed: u8,
    /// Says which rule is switched off.
    warning: Option<String>,
    operations: OperationCounts,
    /// The results of the operations that commands have asked for.
    results: Vec<Event>,
    /// The operations that commands have asked for, and that had no result when the run ended.
    without_result: Vec<String>,
    /// The splits, moves, merges, transfers and drains, with their results.
    commands: Vec<CommandReport>,
    /// Those of them that are not known to be done.
    not_carried_out: Vec<String>,
    /// Measured write outages.
    outages: Vec<Period>,
    slowdowns: Vec<Slowdown>,
    /// Inferred intervals without a working leader.
    without_leader: Vec<Period>,
    pauses: Vec<Period>,
    /// How many short interruptions a long run has dropped.
    omitted_periods: u64,
    violations: Vec<Violation>,
    /// How many repeated violations were not kept.
    omitted_violations: u64,
    /// The lines of `--logs`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) logs: Option<Vec<String>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct CommandReport {
    time_ns: u64,
    command: String,
    /// `None` if it had none when the run ended.
    result: Option<&'static str>,
    reason: Option<String>,
}

impl From<CommandResult> for CommandReport {
    fn from(CommandResult { time, command, result, .. }: CommandResult) -> Self {
        let words = result.as_ref().map(RequestResult::words);
        Self {
            time_ns: time.as_nanos(),
            command: Script::format_command(&command),
            result: words.map(|(word, _)| word),
            reason: words.and_then(|(_, reason)| reason).map(Into::into),
        }
    }
}

/// An interruption.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Period {
    first: u64,
    last: u64,
    from_ns: u64,
    to_ns: Option<u64>,
    /// Up to the end of the run, if it has not ended.
    length_ns: u64,
}

impl RunReport {
    pub(super) fn new(
        kind: FileKind,
        difference: Option<String>,
        run: &Simulation,
        named: NamedOperations,
    ) -> Self {
        let View { seed, digest, time_ns: end_ns, phase, .. } = run.view();
        let (all, history) = (run.interruptions(), run.history());
        let period = |one: &Interruption| {
            let Interruption { first, last, from_ns, to_ns, .. } = *one;
            Period { first, last, from_ns, to_ns, length_ns: one.lasted_ns(end_ns) }
        };
        let periods = |kind| {
            let mut own: Vec<Period> =
                all.iter().filter(|one| one.kind == kind).map(period).collect();
            own.sort_by_key(|one| (one.from_ns, one.first));
            own
        };
        Self {
            same: (kind != FileKind::Script).then_some(difference.is_none()),
            difference,
            seed,
            digest,
            end_ns,
            phases_completed: phase.completed,
            warning: run.options().warning(),
            operations: history.clients.counts,
            without_result: named.without_result(),
            results: named.results,
            commands: run.command_results().into_iter().map(Into::into).collect(),
            not_carried_out: not_done(run)
                .map(|it| script_line(&(it.time.as_nanos(), it.command)))
                .collect(),
            outages: periods(InterruptionKind::Outage),
            slowdowns: history.slowdowns(&all, run.time()),
            without_leader: periods(InterruptionKind::NoLeader),
            pauses: periods(InterruptionKind::Pause),
            omitted_periods: history.omitted_interruptions(),
            violations: run.violations(),
            omitted_violations: run.omitted_violations(),
            logs: None,
        }
    }
}

/// Summarizes the run of a script.
pub(super) fn describe_run(run: &Simulation) -> String {
    let View { seed, digest, phase, .. } = run.view();
    let OperationCounts { succeeded, failed, unknown } = run.history().clients.counts;
    let mut violated: Vec<&str> = run.violations().iter().map(|violation| violation.id).collect();
    violated.sort_unstable();
    violated.dedup();
    format!(
        "the script has ended at {}: seed {seed}, digest {digest}\n  \
         phases: {} of {} complete\n  \
         operations: {succeeded} succeeded, {failed} failed, {unknown} with an unknown outcome\n  \
         violated properties: {}",
        run.time(),
        phase.completed,
        phase.names.len(),
        violated.len()
    )
}

/// Prints the outages, the inferred times without a leader, and the slowdowns.
pub(super) fn print_observations(run: &Simulation) {
    let (all, now_ns) = (run.interruptions(), run.time().as_nanos());
    if !run.history().has_writes() {
        println!("  write outages: not measured, no writes were attempted");
    } else if !all.iter().any(Interruption::is_failure) {
        let shortest = milliseconds(run.history().clients.outage_min_ns, 0);
        println!("  write outages: none of {shortest} or more");
    }
    for (kind, name) in [
        (InterruptionKind::Outage, "write outages"),
        (InterruptionKind::NoLeader, "times without a working leader"),
    ] {
        let own = all.iter().filter(|one| one.kind == kind);
        if let Some(worst) = Interruption::worst(own.clone(), now_ns) {
            let so_far = if worst.is_open() { " so far" } else { "" };
            let longest = span(worst.lasted_ns(now_ns)).replace('\u{a0}', " ");
            println!("  {name}: {}, longest {longest}{so_far}", own.count());
        }
    }
    let observations = Report::observations(run);
    for (at_ns, text) in observations.iter().take(LINES_MAX) {
        println!("    {:>9}  {}", seconds(*at_ns, 3), text.replace('\u{a0}', " "));
    }
    if let more @ 1.. = observations.len().saturating_sub(LINES_MAX) {
        println!("    and {more} more: --json lists them");
    }
    if let omitted @ 1.. = run.history().omitted_interruptions() {
        println!("    this long run leaves out {omitted} short ones");
    }
}

/// Prints the final state: the replicas on each node, the operations that still wait, and what placement has not done.
pub(super) fn print_end(run: &Simulation) {
    let view = run.view();
    for row in &view.placement {
        let shard = view.shards.iter().find(|s| s.id == row.shard);
        let range = shard.map(|s| format!("[{}..{}] v{}", s.first, s.last, s.version));
        let is_frozen = shard.is_some_and(|s| s.handover == Some(Handover::Frozen));
        let state = if is_frozen { " (frozen for a merge)" } else { "" };
        println!("  {} {}: {}{state}", row.name, range.unwrap_or_default(), row.cells.join(" "));
    }
    for SleepingRangeView { first, last, shards } in &view.sleeping_ranges {
        let noun = if *shards == 1 { "shard" } else { "shards" };
        println!("  [{first}..{last}]: {shards} sleeping {noun}");
    }
    let stopped: Vec<&str> = view.nodes.iter().filter(|n| !n.is_up()).map(|n| &*n.name).collect();
    if !stopped.is_empty() {
        println!("  not running: {}", stopped.join(" "));
    }
    let waiting: Vec<_> = view.clients.iter().filter(|client| !client.pending.is_empty()).collect();
    for client in &waiting {
        let (id, pending, attempts) = (client.id, &client.pending, client.attempts);
        let line = format!("  c{id} waits to {pending}, attempt {attempts}. {}", client.last_error);
        println!("{}", line.trim_end());
    }
    if let more @ 1.. = run.history().clients.waiting().saturating_sub(waiting.len()) {
        println!("  other waiting clients: {more}");
    }
    let mut events = run.major_events_since(0).into_iter();
    if let Some(last) = events.rfind(|event| matches!(event.kind, EventKind::MergeCancelled { .. }))
    {
        println!("  last cancelled merge, at {}: {}", last.time, last.kind);
    }
    for note in view.proposals.iter().chain([&view.placement_note]).filter(|it| !it.is_empty()) {
        println!("  placement: {note}");
    }
}

pub(super) fn not_done(run: &Simulation) -> impl Iterator<Item = CommandResult> {
    run.command_results().into_iter().filter(|it| it.result != Some(RequestResult::Done))
}

/// Prints the commands to placement that are not known to be done.
pub(super) fn print_commands(run: &Simulation) {
    not_done(run).for_each(|it| println!("  at {} {it}", it.time));
}

/// A command and its time in nanoseconds, as a line of a script.
pub(super) fn script_line((at_ns, command): &(u64, Command)) -> String {
    format!("at {} {}", Time::from_nanos(*at_ns), Script::format_command(command))
}
