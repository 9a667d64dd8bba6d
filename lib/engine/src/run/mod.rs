//! A repeatable run: it follows scripts, and after a seek it repeats the commands of its branch.
//!
//! All state of a run lives in [`Run`], so a copy of the memory that holds it is a complete keyframe. This module only
//! moves forward. Seeking back takes a keyframe or a rerun from the start; `tree` tracks the branches.

mod divergence;
mod tree;

use std::collections::VecDeque;
use std::time::Duration;

use divergence::DivergenceCheck;
use serde::{Deserialize, Serialize};
pub use tree::{BRANCHES_MAX, Branch, BranchTree, RecordedCommand};

use crate::cluster::{Recording, RunOptions, SimulatedCluster};
use crate::command::Command;
use crate::error::{CommandError, Error, ScriptError};
use crate::moment::{Moment, SeekTarget};
use crate::replay::{ReplayOutcome, ReplayPlan};
use crate::runtime::Time;
use crate::script::{NextStep, Script, ScriptRunner};

/// A simulation with the scripts and commands that are scheduled for it.
pub struct Run<C> {
    simulation: C,
    script: Option<ScriptRunner>,
    /// The script that the last one has replaced. It continues if that one is undone.
    replaced_script: Option<ScriptRunner>,
    /// Since when the script has been waiting for an event, a leader or a message.
    waits_since: Option<Time>,
    /// The later commands of this branch, each with its index among all commands. Commands from
    /// scripts are left out: the script gives them again.
    scheduled: VecDeque<(usize, RecordedCommand)>,
    /// The indices of the commands that a script gave.
    by_script: Vec<usize>,
    /// The scripts that were started so far.
    scripts: Vec<StartedScript>,
    /// The scripts that start later on this branch.
    scheduled_scripts: VecDeque<StartedScript>,
    /// [`StartedScript::refused_at`] for each script of this branch, including what lies ahead.
    scheduled_refusals: Vec<Option<Moment>>,
    /// Set if this run replays a recording.
    divergence: Option<DivergenceCheck>,
}

/// A script and the moment at which it was started.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartedScript {
    /// When it was started.
    pub at: Moment,
    /// The script.
    pub script: Script,
    /// When a refused line ended the script. The refusal leaves no other trace in the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused_at: Option<Moment>,
}

/// Why [`Run::advance`] returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum StopReason {
    /// The run reached the target, or the nearest moment to it.
    TargetReached,
    /// The caller's time slice has run out.
    Paused,
    /// A phase is complete.
    PhaseEnd,
    /// The checkers found a violation.
    Violation,
    /// A major event happened.
    Event,
    /// The script ended.
    ScriptEnd,
}

/// The conditions that stop [`Run::advance`] before its target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase", default)]
pub struct StopConditions {
    /// The end of a phase.
    pub at_phase_end: bool,
    /// A violation, and the end of the script.
    pub at_findings: bool,
    /// Every command and major event, and every other event that the page tells in a sentence.
    pub at_events: bool,
}

/// How many timers fire between two calls of `has_time`.
const TIMERS_PER_TIME_CHECK: u32 = 16;

/// A phase can take longer than in the build that recorded it. The next one waits at most this long for its end.
const PHASE_DELAY_MAX_NS: u64 = 5_000_000_000;

/// A seek to a step or an event gives up after this long without any, unless a command is still to come. The timers of a
/// cluster whose nodes are all down fire for ever, and record nothing.
const SILENCE_MAX: Duration = Duration::from_secs(60);

/// A script that waits longer than this for an event has probably named the wrong one. An election takes a few seconds.
const USUAL_WAIT_S: u64 = 15;

impl<C: SimulatedCluster> Run<C> {
    /// A run at its start. If the options name a scenario, the run follows its script.
    ///
    /// # Errors
    /// [`Error::Options`] names the option that is out of range.
    pub fn new(options: &C::Options) -> Result<Self, Error> {
        let mut run = Self::without_script(options)?;
        if let Some(scenario) = options.scenario() {
            run.run_script(Script::parse(&scenario.script)?);
        }
        Ok(run)
    }

    /// The run of a recording at its start. The recording's commands are scheduled.
    ///
    /// # Errors
    /// [`Error::Recording`] and [`Error::Options`] if the recording or its options are invalid.
    pub fn from_recording(recording: &Recording<C::Options>) -> Result<Self, Error> {
        recording.check()?;
        let mut run = Self::without_script(&recording.options)?;
        let commands = recording.commands.iter().cloned().map(RecordedCommand::manual);
        run.scheduled = commands.enumerate().collect();
        run.divergence = Some(DivergenceCheck::new(recording));
        Ok(run)
    }

    /// The run of a recording at its end.
    ///
    /// # Errors
    /// Those of [`from_recording`](Self::from_recording), and [`Error::Replay`] if a command is
    /// refused.
    pub fn replay(recording: &Recording<C::Options>) -> Result<Self, Error> {
        let mut run = Self::from_recording(recording)?;
        run.advance(recording.end_target(), StopConditions::default(), || true)?;
        Ok(run)
    }

    /// A run at its start that does not follow the script of its scenario.
    pub(crate) fn without_script(options: &C::Options) -> Result<Self, Error> {
        Ok(Self {
            simulation: options.start()?,
            script: None,
            replaced_script: None,
            waits_since: None,
            scheduled: VecDeque::new(),
            by_script: Vec::new(),
            scripts: Vec::new(),
            scheduled_scripts: VecDeque::new(),
            scheduled_refusals: Vec::new(),
            divergence: None,
        })
    }

    /// A new run with the same options at its start. The commands and scripts of `branch` are
    /// scheduled.
    ///
    /// # Errors
    /// None in practice: the options are valid.
    #[doc(hidden)]
    pub fn restarted(&self, branch: &Branch) -> Result<Self, Error> {
        let mut run = Self::without_script(self.simulation.options())?;
        run.schedule_branch(branch);
        Ok(run)
    }

    /// The simulation at the current moment.
    #[must_use]
    pub fn simulation(&self) -> &C {
        &self.simulation
    }

    /// For watching the simulation. A command or a step through it would escape the schedule.
    #[doc(hidden)]
    pub fn simulation_mut(&mut self) -> &mut C {
        &mut self.simulation
    }

    /// The simulation alone, without scheduled commands and scripts.
    #[must_use]
    pub fn into_simulation(self) -> C {
        self.simulation
    }

    /// The time of the last checkpoint at which this run matched its recording; `None` while it
    /// matches, or without a recording.
    #[must_use]
    pub fn diverged_after_ns(&self) -> Option<u64> {
        self.divergence.as_ref().and_then(DivergenceCheck::diverged_after_ns)
    }

    /// Whether a script is running.
    #[must_use]
    pub fn is_running_script(&self) -> bool {
        self.script.is_some()
    }

    /// Whether a script cannot continue before the running phase is complete.
    #[must_use]
    #[doc(hidden)]
    pub fn script_awaits_phase(&self) -> bool {
        self.simulation.is_in_phase()
            && self.script.as_ref().is_some_and(ScriptRunner::awaits_phase)
    }

    /// The commands so far, from index `from` on.
    #[must_use]
    pub(crate) fn commands_since(&self, from: usize) -> Vec<RecordedCommand> {
        let commands = self.simulation.log().commands().iter().enumerate().skip(from);
        let by_script = |index: usize| self.by_script.contains(&index);
        commands
            .map(|(index, timed)| RecordedCommand {
                by_script: by_script(index),
                ..RecordedCommand::manual(timed.clone())
            })
            .collect()
    }

    pub(super) fn scripts(&self) -> &[StartedScript] {
        &self.scripts
    }

    /// Schedules the later commands and scripts of a branch that this run is on.
    pub(crate) fn schedule_branch(&mut self, branch: &Branch) {
        let done = self.simulation.log().commands().len();
        let later = branch.given.iter().cloned().enumerate().skip(done);
        self.scheduled = later.filter(|(_, given)| !given.by_script).collect();
        self.scheduled_scripts = branch.scripts.iter().skip(self.scripts.len()).cloned().collect();
        self.scheduled_refusals = branch.scripts.iter().map(|script| script.refused_at).collect();
    }

    /// Carries out a command. The scheduled commands and scripts are dropped.
    ///
    /// # Errors
    /// [`CommandError`] says why the command is refused. Nothing has changed then.
    pub fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        self.simulation.submit(command)?;
        self.clear_schedule();
        Ok(())
    }

    /// Replays the rest of a plan from here with different random choices; see [`ReplayPlan::replay_from`]. This
    /// changes the run itself: to keep its old course, restore a keyframe afterwards.
    ///
    /// # Errors
    /// See [`ReplayPlan::replay_from`].
    #[doc(hidden)]
    pub fn replay_from_here(
        &mut self,
        plan: &ReplayPlan<C::Options>,
        salt: u64,
    ) -> Result<ReplayOutcome, CommandError> {
        self.clear_schedule();
        self.script = None;
        plan.replay_from(&mut self.simulation, salt)
    }

    /// Runs a script from here on. The scheduled commands and scripts are dropped.
    pub fn run_script(&mut self, script: Script) {
        self.clear_schedule();
        self.start_script(script);
    }

    /// Drops the scheduled commands and scripts.
    pub(crate) fn clear_schedule(&mut self) {
        self.scheduled.clear();
        self.scheduled_scripts.clear();
        self.scheduled_refusals.clear();
    }

    /// Cancels a script that was started at the current moment, as if it had never been started.
    pub(crate) fn forget_script_from_here(&mut self) {
        let now = self.simulation.log().moment().position();
        let is_from_here = |started: &StartedScript| started.at.position() == now;
        if now > Moment::default().position() && self.scripts.last().is_some_and(is_from_here) {
            self.scripts.pop();
            self.script = self.replaced_script.take();
        }
    }

    /// Says what a script waits for, if that takes unusually long. A phase explains its own delay.
    #[must_use]
    #[doc(hidden)]
    pub fn script_delay(&self) -> Option<String> {
        let script = self.script.as_ref().filter(|script| !script.awaits_phase())?;
        (self.simulation.log().time().since(self.waits_since?).as_secs() >= USUAL_WAIT_S).then(
            || {
                format!(
                    "{} did not happen within {USUAL_WAIT_S} s",
                    script.waiting_for(&self.simulation)
                )
            },
        )
    }

    fn start_script(&mut self, script: Script) {
        self.waits_since = None;
        self.replaced_script =
            self.script.replace(ScriptRunner::new(script.clone(), &self.simulation));
        self.scripts.push(StartedScript {
            at: self.simulation.log().moment(),
            script,
            refused_at: None,
        });
    }

    /// Starts the next scheduled script if it is due. Returns whether it was.
    fn start_due_script(&mut self) -> bool {
        let now = self.simulation.log().moment().position();
        let due = self.scheduled_scripts.pop_front_if(|next| next.at.position() <= now);
        due.map(|next| self.start_script(next.script)).is_some()
    }

    /// Starts the scheduled scripts of this moment, without giving any of their commands.
    pub(crate) fn start_due_scripts(&mut self) {
        while self.start_due_script() {
            self.end_script_if_over();
        }
    }

    /// Ends a script that has nothing left to do, or that this branch is known to refuse here. Returns whether it did.
    fn end_script_if_over(&mut self) -> bool {
        let last = self.scripts.len().checked_sub(1).filter(|_| self.is_running_script());
        if let Some(refused_at) = last.and_then(|last| *self.scheduled_refusals.get(last)?)
            && refused_at.position() == self.simulation.log().moment().position()
        {
            self.end_refused_script();
            return true;
        }
        let is_over = self.script.as_mut().is_some_and(|script| script.is_over(&self.simulation));
        if is_over {
            self.end_script();
        }
        is_over
    }

    /// Advances to a target. Calls `has_time` periodically, and pauses once it returns false.
    ///
    /// # Errors
    /// [`Error::Script`] names the line whose command is refused; the script ends there. It also names a line that has
    /// missed its `at` time, and the next call runs that line.
    /// [`Error::Replay`] means that a scheduled command is refused.
    pub fn advance(
        &mut self,
        target: SeekTarget,
        stops: StopConditions,
        mut has_time: impl FnMut() -> bool,
    ) -> Result<StopReason, Error> {
        let violations = self.simulation.violations().len();
        let phase = self.simulation.phase();
        let commands = self.simulation.log().commands().len();
        let mut seen = self.simulation.log().moment().event;
        let mut fired: u32 = 0;
        loop {
            if let Some(divergence) = &mut self.divergence {
                divergence.update(self.simulation.log());
            }
            // A script ends before anything else happens at its last moment, so that a seek there shows what playback did.
            if self.end_script_if_over() && stops.at_findings {
                return Ok(StopReason::ScriptEnd);
            }
            let is_before_commands = matches!(
                target,
                SeekTarget::Time(_) | SeekTarget::Timers(_) | SeekTarget::Moment(_)
            );
            if is_before_commands && self.is_at(&target) {
                return Ok(StopReason::TargetReached);
            }
            let was_running_script = self.is_running_script();
            let Some(limit) = self.submit_next_command()? else { continue };
            if was_running_script && !self.is_running_script() && stops.at_findings {
                return Ok(StopReason::ScriptEnd);
            }
            if !is_before_commands && self.is_at(&target) {
                return Ok(StopReason::TargetReached);
            }
            if stops.at_findings && self.simulation.violations().len() > violations {
                return Ok(StopReason::Violation);
            }
            if stops.at_phase_end && self.simulation.phase() > phase {
                return Ok(StopReason::PhaseEnd);
            }
            let is_told = self.simulation.last_told_event() > seen
                || self.simulation.log().commands().len() > commands;
            if stops.at_events && (is_told || self.simulation.log().has_major_event_since(seen)) {
                return Ok(StopReason::Event);
            }
            seen = self.simulation.log().moment().event;
            fired += 1;
            if fired.is_multiple_of(TIMERS_PER_TIME_CHECK) && !has_time() {
                return Ok(StopReason::Paused);
            }
            let limit = match target {
                SeekTarget::Steps(_) | SeekTarget::Event(_) if limit == Time::MAX => {
                    self.simulation.log().last_active + SILENCE_MAX
                }
                _ => limit.min(Time::from_nanos(target.latest_ns())),
            };
            let next = self.simulation.log().next_due();
            if next.is_none_or(|due| due > limit)
                && (limit <= self.simulation.log().time() || limit.as_nanos() == u64::MAX)
            {
                // No later timer leads to the target: this is the nearest moment.
                return Ok(StopReason::TargetReached);
            }
            self.simulation.fire(limit);
        }
    }

    /// Carries out the next scheduled or scripted command if it is due. Returns `None` if it did,
    /// as another one may be due at the same moment. Otherwise returns the time up to which the run
    /// may advance.
    fn submit_next_command(&mut self) -> Result<Option<Time>, Error> {
        let now = self.simulation.log().moment();
        if self.start_due_script() {
            return Ok(None);
        }
        let next_script = self.scheduled_scripts.front();
        let mut limit = Time::from_nanos(next_script.map_or(u64::MAX, |next| next.at.time_ns));
        // A higher index means that the script gives a command first.
        let next = self.scheduled.front().filter(|(index, _)| *index == now.commands);
        if let Some((_, given)) = next {
            let waits = matches!(given.timed.command, Command::NextPhase | Command::Phase { .. })
                && self.simulation.is_in_phase()
                && self.divergence.as_ref().is_some_and(|it| !it.is_same_build);
            let delay_ns = if waits { PHASE_DELAY_MAX_NS } else { 0 };
            let (fired, time_ns) =
                (given.timed.fired, given.timed.time_ns.saturating_add(delay_ns));
            let is_in_time = now.time_ns >= time_ns;
            // In another build fewer timers may have fired by then, so `fired` may never be
            // reached.
            let next = self.simulation.log().next_due().map(Time::as_nanos);
            let is_instant_over = next.is_none_or(|next| next > time_ns);
            if is_in_time && (now.fired >= fired || is_instant_over) {
                let (index, RecordedCommand { timed, .. }) =
                    self.scheduled.pop_front().expect("it was just seen");
                if let Err(reason) = self.simulation.submit(timed.command) {
                    match &mut self.divergence {
                        Some(divergence) if !divergence.is_same_build => divergence.set_diverged(),
                        _ => return Err(Error::Replay { position: index + 1, time_ns, reason }),
                    }
                    // The log does not count a refused command.
                    self.scheduled.iter_mut().for_each(|(later, _)| *later -= 1);
                }
                return Ok(None);
            }
            limit = limit.min(Time::from_nanos(time_ns));
        }
        let next = self.script.as_mut().map(|script| script.next_step(&self.simulation));
        let since = self.waits_since.unwrap_or(Time::from_nanos(now.time_ns));
        self.waits_since = matches!(next, Some(NextStep::WaitForEvent)).then_some(since);
        match next {
            None | Some(NextStep::WaitForEvent) => Ok(Some(limit)),
            Some(NextStep::WaitUntil(time)) => Ok(Some(limit.min(time))),
            Some(NextStep::Finished) => {
                self.end_script();
                Ok(Some(limit))
            }
            Some(NextStep::Late(ScriptError { line, reason })) => {
                let reason = format!("{reason}. If you continue, the line runs late");
                Err(ScriptError { line, reason }.into())
            }
            Some(NextStep::Refuse(error)) => {
                self.end_refused_script();
                Err(error.into())
            }
            Some(NextStep::Run(step)) => {
                let Some(command) = step.command else { return Ok(None) };
                if let Err(refused) = self.simulation.submit(command) {
                    self.end_refused_script();
                    return Err(ScriptError::refused(step.line, &refused).into());
                }
                self.by_script.push(now.commands);
                Ok(None)
            }
        }
    }

    fn end_refused_script(&mut self) {
        if let Some(started) = self.scripts.last_mut() {
            started.refused_at = Some(self.simulation.log().moment());
        }
        self.end_script();
    }

    fn end_script(&mut self) {
        self.script = None;
        self.simulation.end_script();
    }

    fn is_at(&self, target: &SeekTarget) -> bool {
        let now = self.simulation.log().moment();
        match target {
            SeekTarget::Time(time_ns) => {
                let next = self.simulation.log().next_due().map(Time::as_nanos);
                now.time_ns >= *time_ns && next.is_none_or(|next| next > *time_ns)
            }
            SeekTarget::Timers(fired) => now.fired >= *fired,
            SeekTarget::Steps(steps) => now.steps >= *steps,
            SeekTarget::Event(event) => now.event >= *event,
            // In a recording of another build, the timers can be used up before the time and the commands.
            SeekTarget::Moment(moment) => {
                now.fired >= moment.fired
                    && now.time_ns >= moment.time_ns
                    && now.commands >= moment.commands
            }
        }
    }
}
