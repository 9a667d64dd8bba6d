//! A run as a list of commands, which can be repeated and reduced.

use std::panic::{self, AssertUnwindSafe};
use std::time::Duration;

use shardscope_sim::{
    Budget, Checkpoint, Command, Options, Recording, ScriptFile, Simulation, Time, TimedCommand,
};

use super::ending::Ending;
use super::guard::SharedRecording;
use super::verdict::Verdict;
use super::{liveness, operator};

/// How often conditions are checked.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// How long clients create load under the faults that stay. This is longer than any operation may take.
const LOAD_TIME: Duration = Duration::from_secs(8);

/// The commands of a run, with their times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunScript {
    /// The options of the simulation.
    pub options: Options,
    /// The commands in order, each with its virtual time.
    pub commands: Vec<(u64, Command)>,
    /// The virtual time at which the script ends.
    pub end_ns: u64,
    /// The state in which the run ends, if it has a liveness phase. That phase follows the script and has its own
    /// commands.
    pub ending: Option<Ending>,
}

/// The first violation, if any.
pub(super) fn violation(simulation: &Simulation) -> Option<Verdict> {
    let v = simulation.violations().into_iter().next()?;
    let text = format!("{}: {}", v.name, v.text);
    Some(Verdict::Safety { id: v.id.into(), text, event: v.event.seq })
}

/// Advances the simulation to `until_ns`. Stops at a violation.
pub(super) fn advance(simulation: &mut Simulation, until_ns: u64) -> Option<Verdict> {
    while simulation.time().as_nanos() < until_ns {
        let left = Time::from_nanos(until_ns).since(simulation.time());
        let mut go_on = || simulation.advance(left.min(POLL_INTERVAL), Budget::UNBOUNDED);
        let result = panic::catch_unwind(AssertUnwindSafe(&mut go_on));
        let found = violation(simulation);
        if found.is_some() {
            return found;
        }
        // A violation explains more than the panic that follows it.
        if let Err(panicked) = result {
            panic::resume_unwind(panicked);
        }
    }
    None
}

/// Waits until all liveness conditions hold. Fails if no operation ends for as long as `limit`: clients work through
/// their queues one operation at a time, and shards keep changing meanwhile.
pub(super) fn wait_for_liveness(
    simulation: &mut Simulation,
    ending: &Ending,
    limit: Duration,
) -> Option<Verdict> {
    let mut ended = None;
    let mut until = simulation.time() + limit;
    loop {
        let view = simulation.view();
        let unmet = liveness::unmet_condition(simulation, &view, ending)?;
        let now = simulation.time();
        let ended_now = Some(simulation.operations_ended());
        if ended_now != ended {
            (ended, until) = (ended_now, now + limit);
        }
        if now >= until {
            return Some(Verdict::Liveness { text: unmet });
        }
        let found = advance(simulation, until.min(now + POLL_INTERVAL).as_nanos());
        if found.is_some() {
            return found;
        }
    }
}

/// The liveness phase. Ends all faults except those that stay, and checks that the cluster makes progress: by itself,
/// after reads and writes in every shard, and after an operator's changes. If most nodes have failed, it checks what
/// needs no new id, and heals further nodes for the rest.
pub(super) fn check_progress(
    simulation: &mut Simulation,
    ending: &Ending,
    options: &Options,
    recording: &SharedRecording,
) -> Option<Verdict> {
    let submit = |simulation: &mut Simulation, commands: Vec<Command>| {
        for command in commands {
            // Some commands are refused, because they change nothing.
            drop(simulation.submit(command));
        }
        recording.update(simulation);
    };
    let limit = liveness::time_limit(options);
    let commands = ending.commands(simulation);
    submit(simulation, commands);
    if !ending.can_settle() {
        submit(simulation, vec![Command::Load { on: true }]);
        let until = simulation.time() + LOAD_TIME;
        let found = advance(simulation, until.as_nanos());
        if found.is_some() {
            return found;
        }
    }
    submit(simulation, vec![Command::Load { on: false }]);
    let found = wait_for_liveness(simulation, ending, limit).or_else(|| {
        let probes = liveness::probes(simulation);
        submit(simulation, probes);
        wait_for_liveness(simulation, ending, limit)
    });
    let found = found.or_else(|| {
        // Placement must not change shards by itself, or they would differ from what the operator requested.
        let changes_shards = options.changes_shards_automatically();
        let can_rearrange = !ending.placement_down && !ending.slow_storage && !changes_shards;
        let wider = ending.clone().with_ledger_majority(simulation);
        let mut found = None;
        if wider != *ending && (can_rearrange || ending.can_settle()) {
            if can_rearrange && simulation.has_recovered() {
                found = operator::shrink(simulation, &ending.healthy, limit);
            }
            found = found.or_else(|| {
                let commands = wider.commands(simulation);
                submit(simulation, commands);
                wait_for_liveness(simulation, &wider, limit)
            });
        }
        found.or_else(|| {
            can_rearrange.then(|| operator::rearrange(simulation, &wider.healthy, limit))?
        })
    });
    recording.update(simulation);
    found
}

impl RunScript {
    /// The script as text, with the options that it depends on. The page and `cargo xtask replay` run it.
    #[must_use]
    pub fn to_text(&self) -> String {
        let timed = |(time_ns, command): &(u64, Command)| TimedCommand {
            fired: 0,
            time_ns: *time_ns,
            command: command.clone(),
        };
        let recording = Recording {
            build: Recording::this_build(),
            options: self.options.clone(),
            commands: self.commands.iter().map(timed).collect(),
            checkpoints: Vec::new(),
            end: Checkpoint::default(),
        };
        format!("{}at {} ns\n", ScriptFile::format_recording(&recording), self.end_ns)
    }

    /// Runs the script.
    pub(super) fn run(&self, recording: &SharedRecording) -> Verdict {
        let Ok(mut simulation) = Simulation::new(&self.options) else {
            return Verdict::Passed;
        };
        recording.update(&simulation);
        for (time_ns, command) in &self.commands {
            if let Some(found) = advance(&mut simulation, *time_ns) {
                recording.update(&simulation);
                return found;
            }
            // In a reduced script, some commands no longer apply. They are skipped.
            if simulation.submit(command.clone()).is_ok() {
                recording.update(&simulation);
            }
        }
        let found = advance(&mut simulation, self.end_ns).or_else(|| {
            let ending = self.ending.as_ref()?;
            // In a reduced script, the healthy nodes may no longer hold a quorum of every shard.
            let has_quorum = simulation.shard_without_quorum(&ending.healthy).is_none();
            has_quorum.then(|| check_progress(&mut simulation, ending, &self.options, recording))?
        });
        recording.update(&simulation);
        found.or_else(|| violation(&simulation)).unwrap_or(Verdict::Passed)
    }
}
