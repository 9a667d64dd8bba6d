//! Deprecated names, kept so that existing code still compiles.
#![allow(missing_docs, reason = "the notes name the documented items")]

use std::ops::RangeInclusive;

use crate::cluster::{Recording, RunOptions, SimulatedCluster, TimedCommand};
use crate::command::Command;
use crate::difference::{Difference, RunSummary};
use crate::error::{CommandError, Error};
use crate::event::EventKind;
use crate::export::Export;
use crate::link_commands;
use crate::moment::{Moment, SeekTarget};
use crate::network::Payload;
use crate::replay::{Question, ReplayOutcome, ReplayPlan};
use crate::run::{Branch, BranchTree, RecordedCommand, Run, StopReason};
use crate::script::{EventMatcher, Script};
use crate::session::{SeekPlan, Session};
use crate::wire::SimulatedWire;
use shardscope_runtime::deprecated::CarriesOut;

#[doc(hidden)]
impl SeekTarget {
    #[deprecated(note = "renamed to `is_ahead_of`")]
    #[must_use]
    pub fn lies_ahead_of(&self, from: &Moment) -> bool {
        self.is_ahead_of(from)
    }
}

#[doc(hidden)]
impl<O: RunOptions> Recording<O> {
    #[deprecated(note = "renamed to `end_target`")]
    #[must_use]
    pub fn end_goal(&self) -> SeekTarget {
        self.end_target()
    }
    #[deprecated(note = "renamed to `with_command`")]
    #[must_use]
    pub fn and(self, command: Command) -> Self {
        self.with_command(command)
    }
    #[deprecated(note = "renamed to `end_target`")]
    #[must_use]
    pub fn end(&self) -> SeekTarget {
        self.end_target()
    }
    #[deprecated(note = "renamed to `to_rust_test`")]
    #[must_use]
    pub fn to_test(&self) -> String {
        self.to_rust_test()
    }
}

#[doc(hidden)]
impl<C: SimulatedCluster> Run<C> {
    #[deprecated(note = "renamed to `from_recording`")]
    pub fn of(recording: &Recording<C::Options>) -> Result<Self, Error> {
        Self::from_recording(recording)
    }
    #[deprecated(note = "renamed to `restarted`")]
    pub fn again(&self, branch: &Branch) -> Result<Self, Error> {
        self.restarted(branch)
    }
    #[deprecated(note = "renamed to `diverged_after_ns`")]
    #[must_use]
    pub fn parted_ns(&self) -> Option<u64> {
        self.diverged_after_ns()
    }
    #[deprecated(note = "renamed to `is_running_script`")]
    #[must_use]
    pub fn is_scripted(&self) -> bool {
        self.is_running_script()
    }
    #[deprecated(note = "renamed to `commands_since`")]
    #[must_use]
    pub fn given_since(&self, from: usize) -> Vec<RecordedCommand> {
        self.commands_since(from)
    }
    #[deprecated(note = "renamed to `schedule_branch`")]
    pub fn look_ahead(&mut self, branch: &Branch) {
        self.schedule_branch(branch);
    }
    #[deprecated(note = "renamed to `replay_from_here`")]
    pub fn retold(
        &mut self,
        plan: &ReplayPlan<C::Options>,
        salt: u64,
    ) -> Result<ReplayOutcome, CommandError> {
        self.replay_from_here(plan, salt)
    }
    #[deprecated(note = "renamed to `run_script`")]
    pub fn follow(&mut self, script: Script) {
        self.run_script(script);
    }
    #[deprecated(note = "renamed to `clear_schedule`")]
    pub fn forget_ahead(&mut self) {
        self.clear_schedule();
    }
}

impl<C: SimulatedCluster> Session<C> {
    #[deprecated(note = "renamed to `restarted`")]
    pub fn afresh(&self) -> Result<Self, Error> {
        self.restarted()
    }
    #[deprecated(note = "renamed to `is_in_past`")]
    #[must_use]
    pub fn is_back(&self) -> bool {
        self.is_in_past()
    }
    #[deprecated(note = "renamed to `before_last_command`")]
    #[must_use]
    pub fn before_last_act(&self) -> Option<SeekTarget> {
        self.before_last_command()
    }
    #[deprecated(note = "renamed to `branch_without_later_commands`")]
    pub fn leave_out(&mut self) -> Result<(), CommandError> {
        self.branch_without_later_commands()
    }
    #[deprecated(note = "renamed to `run_script`")]
    pub fn follow(&mut self, script: Script) -> Result<(), CommandError> {
        self.run_script(script)
    }
    #[deprecated(note = "renamed to `replay_from_here`")]
    pub fn retold(
        &mut self,
        plan: &ReplayPlan<C::Options>,
        salt: u64,
    ) -> Result<ReplayOutcome, CommandError> {
        self.replay_from_here(plan, salt)
    }
    #[deprecated(note = "renamed to `continue_with_salt`")]
    pub fn try_luck(
        &mut self,
        plan: &ReplayPlan<C::Options>,
        salt: u64,
    ) -> Result<(), CommandError> {
        self.continue_with_salt(plan, salt)
    }
    #[deprecated(note = "renamed to `plan_seek`")]
    pub fn leave_for(&mut self, branch: u32, target: &SeekTarget) -> Result<SeekPlan, Error> {
        self.plan_seek(branch, target)
    }
    #[deprecated(note = "renamed to `rerun_to`")]
    pub fn go_again(&mut self, branch: u32, target: SeekTarget) -> Result<StopReason, Error> {
        self.rerun_to(branch, target)
    }
    #[deprecated(note = "renamed to `compare_with`")]
    #[must_use]
    pub fn beside(&self, other: &RunSummary) -> Difference {
        self.compare_with(other)
    }
}

impl BranchTree {
    #[deprecated(note = "renamed to `from_recording`")]
    #[must_use]
    pub fn of_recording<C: SimulatedCluster>(
        run: &Run<C>,
        name: &str,
        recording: &Recording<C::Options>,
    ) -> Self {
        Self::from_recording(run, name, recording)
    }
    #[deprecated(note = "renamed to `is_before_head`")]
    #[must_use]
    pub fn is_back(&self, run: &Run<impl SimulatedCluster>) -> bool {
        self.is_before_head(run)
    }
    #[deprecated(note = "renamed to `record_progress`")]
    pub fn note(&mut self, run: &Run<impl SimulatedCluster>) {
        self.record_progress(run);
    }
    #[deprecated(note = "renamed to `record_timeline`")]
    pub fn note_drawn(&mut self, run: &Run<impl SimulatedCluster>) {
        self.record_timeline(run);
    }
    #[deprecated(note = "renamed to `fork`")]
    pub fn leave(&mut self, run: &Run<impl SimulatedCluster>) -> Result<(), CommandError> {
        self.fork(run)
    }
    #[deprecated(note = "renamed to `undo_fork`")]
    pub fn return_to(&mut self, branch: u32) {
        self.undo_fork(branch);
    }
    #[deprecated(note = "renamed to `switch_to_keyframe`")]
    pub fn go(&mut self, branch: u32, target: &SeekTarget) -> Option<(u32, Moment)> {
        self.switch_to_keyframe(branch, target)
    }
    #[deprecated(note = "renamed to `evict_keyframe`")]
    pub fn thin(&mut self) -> Option<u32> {
        self.evict_keyframe()
    }
}

impl RecordedCommand {
    #[deprecated(note = "renamed to `manual`")]
    #[must_use]
    pub fn by_hand(timed: TimedCommand) -> Self {
        Self::manual(timed)
    }
}

#[doc(hidden)]
impl Script {
    #[deprecated(note = "renamed to `command_names`")]
    #[must_use]
    pub fn commands() -> &'static [&'static str] {
        Self::command_names()
    }
    #[deprecated(note = "renamed to `format_command`")]
    #[must_use]
    pub fn line(command: &Command) -> String {
        Self::format_command(command)
    }
    #[deprecated(note = "renamed to `format_recording`")]
    #[must_use]
    pub fn of(recording: &Recording<impl RunOptions>) -> String {
        Self::format_recording(recording)
    }
}

impl EventMatcher {
    #[deprecated(note = "renamed to `matches`")]
    #[must_use]
    pub fn is(&self, event: &EventKind) -> bool {
        self.matches(event)
    }
}

impl<O: RunOptions> ReplayPlan<O> {
    #[deprecated(note = "renamed to `from_run`")]
    #[must_use]
    pub fn of(run: &O::Cluster) -> Self {
        Self::from_run(run)
    }
    #[deprecated(note = "renamed to `with_change`")]
    pub fn but(&self, change: &str) -> Result<Self, Error> {
        self.with_change(change)
    }
    #[deprecated(note = "renamed to `remaining_script`")]
    #[must_use]
    pub fn after(&self, moment: &Moment) -> Script {
        self.remaining_script(moment)
    }
    #[deprecated(note = "renamed to `for_seed`")]
    #[must_use]
    pub fn with(&self, seed: u64) -> (O, Script) {
        self.for_seed(seed)
    }
    #[deprecated(note = "renamed to `replay`")]
    pub fn retold(&self, seed: u64) -> Result<ReplayOutcome, Error> {
        self.replay(seed)
    }
    #[deprecated(note = "renamed to `replay_from`")]
    pub fn retold_from(
        &self,
        run: &mut O::Cluster,
        salt: u64,
    ) -> Result<ReplayOutcome, CommandError> {
        self.replay_from(run, salt)
    }
}

impl Question {
    #[deprecated(note = "renamed to `FaultError`")]
    #[allow(non_upper_case_globals, reason = "it was a variant")]
    pub const NotDone: Self = Self::FaultError;

    #[deprecated(note = "renamed to `became_true_ns`")]
    #[must_use]
    pub fn came_about(&self, run: &impl SimulatedCluster) -> Option<u64> {
        self.became_true_ns(run)
    }
}

#[doc(hidden)]
impl StopReason {
    #[deprecated(note = "renamed to `TargetReached`")]
    #[allow(non_upper_case_globals, reason = "it was a variant")]
    pub const There: Self = Self::TargetReached;
}

impl Export {
    #[deprecated(note = "renamed to `render`")]
    #[must_use]
    pub fn of(self, simulation: &impl SimulatedCluster, window: RangeInclusive<u64>) -> String {
        self.render(simulation, window)
    }
}

impl<P: Payload> CarriesOut<P> for Command {
    type Error = CommandError;

    fn carry_out(&self, wire: &SimulatedWire<P>, nodes: u16) -> Option<Result<(), CommandError>> {
        link_commands::carry_out(wire, nodes, self)
    }
}
