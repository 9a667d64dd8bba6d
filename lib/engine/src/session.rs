//! A run and its branches, as the page drives them: seek in time, branch off, compare.
//!
//! Seeking back needs a keyframe, a copy of the memory that all of this lives in. The owner of the
//! keyframes calls [`plan_seek`](Session::plan_seek), restores the keyframe that it names, and
//! hands the branch tree to [`resume`](Session::resume). Without keyframes,
//! [`rerun_to`](Session::rerun_to) runs the branch again from its start and reaches the same state.

mod saved;

pub use saved::{Bookmark, ReaderState};
use serde::{Deserialize, Serialize};

use crate::cluster::{Recording, RunOptions, SimulatedCluster};
use crate::command::Command;
use crate::difference::{Comparison, Difference, RunSummary, gaps, outages};
use crate::error::{CommandError, Error};
use crate::moment::{Moment, RunOutcome, SeekTarget};
use crate::replay::{ReplayOutcome, ReplayPlan, message_by_id};
use crate::run::{
    Branch, BranchTree, RecordedCommand, Run, StartedScript, StopConditions, StopReason,
};
use crate::runtime::Time;
use crate::script::{Script, ScriptFile, ScriptStep, ScriptWriter};
use crate::time_text::seconds;
use crate::view::{
    AvailabilityChange, CaptionView, EventView, Interruption, MarkedEvent, OutcomeView, View,
    set_title,
};

/// The id prefix of captions that come from commands.
const OWN_CAPTION: &str = "own-";

/// A run and its branches. One branch is current, and the run is at some moment on it.
pub struct Session<C> {
    run: Run<C>,
    tree: BranchTree,
}

/// How to reach a moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct SeekPlan {
    /// The keyframe to restore first; `None` if advancing the run is enough.
    pub keyframe: Option<u32>,
    /// The branch tree as text, for [`Session::resume`].
    pub tree: String,
}

/// A branch in the page's list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Branch"))]
#[serde(rename_all = "camelCase")]
pub struct BranchView {
    /// Its id.
    pub id: u32,
    /// The branch that it forked from.
    pub parent: Option<u32>,
    /// Its display name.
    pub name: String,
    /// When it forked.
    pub from_ns: u64,
    /// The latest time that the run reached on it.
    pub head_ns: u64,
    /// Whether the run is on it.
    pub current: bool,
    /// Its outcome so far.
    pub outcome: RunOutcome,
    /// Its outcome so far, with the impact on clients.
    pub result: OutcomeView,
    /// Start and end of each period in which some key was unavailable for writes.
    pub gaps: Vec<(u64, u64)>,
}

/// The events and changes on the current branch's timeline, including those after the current
/// moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Timeline {
    /// The major events.
    pub marks: Vec<EventView>,
    /// The changes in the availability of keys.
    pub changes: Vec<AvailabilityChange>,
}

/// Where a run is, and why it stopped there.
#[derive(Clone, Copy, Debug, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Position {
    #[serde(flatten)]
    /// Its moment.
    pub moment: Moment,
    /// Why the run stopped there.
    pub stop: StopReason,
    /// The end of the current branch.
    pub head_ns: u64,
    /// Whether the current branch continues after this moment.
    pub is_in_past: bool,
    /// Whether a script is running.
    pub is_running_script: bool,
    /// When the run diverged from its recording; `null` if it has not.
    pub diverged_ns: Option<u64>,
}

const FIRST_BRANCH_NAME: &str = "Original run";

/// The name of a branch that begins with this command, such as `Crash n1 (1.700 s)`.
fn branch_name(command: &Command, at_ns: u64) -> String {
    format!("{} ({})", command.label(), seconds(at_ns, 3))
}

/// Whether this is a manual command that changes the cluster.
fn is_manual(given: &RecordedCommand) -> bool {
    !given.by_script && !given.timed.command.is_narration()
}

/// Whether two commands came from one click. A plain recording does not say so, but its changes of walls are recognized.
fn is_one_click(first: &RecordedCommand, next: &RecordedCommand) -> bool {
    is_manual(first) && (next.is_joined || next.timed.continues(&first.timed))
}

impl<C: SimulatedCluster> Session<C> {
    /// A run at its start. If the options name a scenario, the run follows its script.
    ///
    /// # Errors
    /// [`Error::Options`] names the option that is out of range.
    pub fn new(options: &C::Options) -> Result<Self, Error> {
        let run = Run::new(options)?;
        let tree = BranchTree::new(&run, FIRST_BRANCH_NAME);
        Ok(Self { run, tree })
    }

    /// The run of a recording, at its start. The recording's end is the branch's
    /// [`head`](Self::head).
    ///
    /// # Errors
    /// [`Error::Recording`] and [`Error::Options`] if the recording or its options are invalid.
    pub fn open(recording: &Recording<C::Options>) -> Result<Self, Error> {
        let run = Run::from_recording(recording)?;
        let tree = BranchTree::from_recording(&run, FIRST_BRANCH_NAME, recording);
        Ok(Self { run, tree })
    }

    /// A new session with the same options, and so the same seed and scenario, at its start.
    ///
    /// # Errors
    /// None in practice: the options are valid.
    pub fn restarted(&self) -> Result<Self, Error> {
        Self::new(self.run.simulation().options())
    }

    /// Whether the run has had no command or script since its start, on any branch. Its options and its first script then
    /// reproduce it.
    #[must_use]
    pub fn is_unchanged(&self) -> bool {
        let [branch] = self.tree.branches() else { return false };
        branch.given.iter().all(|given| given.by_script)
            && branch.scripts.len() <= 1
            && branch.scripts.iter().all(|script| script.at.time_ns == 0)
    }

    /// The run at the current moment.
    #[must_use]
    pub fn run(&self) -> &Run<C> {
        &self.run
    }

    /// The view that the page draws, with or without the replicas' logs. A run that began with a title
    /// has it at every moment.
    #[must_use]
    pub fn view(&self, logs: bool) -> View {
        let mut view = self.run.simulation().view_with(logs);
        if let (None, Some(title)) = (&view.scenario, self.first_title()) {
            let View { phase, scenario, captions, .. } = &mut view;
            set_title(title, phase, scenario, captions);
        }
        view
    }

    /// Until when a scenario or a script tells the run with its own captions, in nanoseconds: up to the first command
    /// that a person gives. 0 if the run has no such captions.
    #[must_use]
    #[doc(hidden)]
    pub fn authored_until_ns(&self) -> u64 {
        let given = &self.tree.current().given;
        let is_told = |script: &Script| script.steps.iter().any(ScriptStep::is_narration);
        let authored_commands = match self.run.scripts().last() {
            Some(last) => is_told(&last.script).then_some(last.at.commands),
            // A recording does not say which commands came from a script.
            None => given.iter().rposition(|it| it.timed.command.is_narration()),
        };
        authored_commands.map_or(0, |count| {
            given
                .iter()
                .skip(count)
                .find(|it| is_manual(it))
                .map_or(u64::MAX, |it| it.timed.time_ns)
        })
    }

    /// The run's initial title, even if its command has not run yet.
    fn first_title(&self) -> Option<&str> {
        let Branch { given, scripts, .. } = self.tree.current();
        if let Some(Command::Title { text }) = given.first().map(|given| &given.timed.command) {
            return Some(text);
        }
        let first =
            scripts.first().filter(|script| script.at.position() == Moment::default().position());
        first?.script.title()
    }

    /// The latest moment that the run reached on the current branch.
    #[must_use]
    pub fn head(&self) -> Moment {
        self.tree.current().head
    }

    /// Where the run is. `stop` is why it stopped there.
    #[must_use]
    pub fn position(&self, stop: StopReason) -> Position {
        Position {
            moment: self.run.simulation().log().moment(),
            stop,
            head_ns: self.head().time_ns,
            is_in_past: self.is_in_past(),
            is_running_script: self.run.is_running_script(),
            diverged_ns: self.run.diverged_after_ns(),
        }
    }

    /// Whether the run is before the head of its branch. Advancing then repeats the branch's commands.
    #[must_use]
    pub fn is_in_past(&self) -> bool {
        self.tree.is_before_head(&self.run)
    }

    /// Carries out a command. In the past, this forks a branch that is named after the command.
    ///
    /// # Errors
    /// [`CommandError`] says why the command is refused. Nothing has changed then.
    pub fn submit(&mut self, command: Command) -> Result<(), CommandError> {
        if !self.is_in_past() {
            self.run.submit(command)?;
            self.tree.record_progress(&self.run);
            return Ok(());
        }
        let (left, now) = (self.tree.current().id, self.run.simulation().log().moment());
        self.tree.fork(&self.run)?;
        let name = branch_name(&command, now.time_ns);
        if let Err(refused) = self.run.submit(command) {
            self.tree.undo_fork(left);
            return Err(refused);
        }
        self.tree.rename(None, &name);
        self.tree.record_progress(&self.run);
        Ok(())
    }

    /// Makes the last command a part of the click that gave the one before it, so that one undo takes both back.
    pub fn join_last_command(&mut self) {
        let count = self.run.simulation().log().moment().commands;
        self.tree.join(count.saturating_sub(1));
    }

    /// The moment before the last manual command or script; `None` if there is none. The script that began the run does
    /// not count. To undo the command, seek there and call
    /// [`branch_without_later_commands`](Self::branch_without_later_commands).
    #[must_use]
    pub fn before_last_command(&self) -> Option<SeekTarget> {
        self.last_command_before(self.run.simulation().log().moment())
    }

    /// Like [`before_last_command`](Self::before_last_command), but as seen from the moment `now` of the current
    /// branch.
    #[must_use]
    pub fn last_command_before(&self, now: Moment) -> Option<SeekTarget> {
        let Branch { given, scripts, .. } = self.tree.current();
        let last = given.iter().take(now.commands).rposition(is_manual);
        let command = last.map(|last| {
            let commands =
                (1..=last).rfind(|at| !is_one_click(&given[at - 1], &given[*at])).unwrap_or(0);
            let (fired, time_ns) = (given[commands].timed.fired, given[commands].timed.time_ns);
            Moment { fired, time_ns, commands, ..Moment::default() }
        });
        let is_later = |script: &&StartedScript| {
            let at = script.at.position();
            // A script without lines only ends the one before it, because of a command.
            at > Moment::default().position()
                && at <= now.position()
                && !script.script.steps.is_empty()
        };
        let script = scripts.iter().rfind(is_later).map(|script| script.at);
        // A command at the same position came after the script.
        let last = match (command, script) {
            (Some(command), Some(script)) if script.commands > command.commands => script,
            (command, script) => command.or(script)?,
        };
        Some(SeekTarget::Moment(last))
    }

    /// Forks a branch here that omits the later commands of the current branch.
    ///
    /// # Errors
    /// [`CommandError::TooManyBranches`].
    pub fn branch_without_later_commands(&mut self) -> Result<(), CommandError> {
        let now = self.run.simulation().log().moment();
        let next = self.tree.current().given.get(now.commands).cloned();
        if !next.as_ref().is_some_and(is_manual) {
            self.run.forget_script_from_here();
        }
        self.tree.fork(&self.run)?;
        self.run.clear_schedule();
        let name = next.filter(is_manual).map_or("Without the script".into(), |skipped| {
            format!("Without “{}” ({})", skipped.timed.command.label(), seconds(now.time_ns, 3))
        });
        self.tree.rename(None, &name);
        Ok(())
    }

    /// The current branch up to its head.
    #[must_use]
    pub fn recording(&self) -> Recording<C::Options> {
        let here = self.run.simulation().recording();
        if !self.is_in_past() {
            return here;
        }
        let Branch { given, checkpoints, end, .. } = self.tree.current();
        let commands = given.iter().map(|given| given.timed.clone()).collect();
        Recording { commands, checkpoints: checkpoints.clone(), end: *end, ..here }
    }

    /// The run up to this moment as an editable script, with its title and captions.
    #[must_use]
    pub fn script(&self) -> String {
        let run = self.run.simulation();
        let mut writer = ScriptWriter::default();
        for timed in run.log().commands().iter().filter(|it| it.command != Command::Mark) {
            let mut command = timed.command.clone();
            let id = command.message_mut().copied();
            writer.add(timed, id.and_then(|id| message_by_id(run, id, timed.time_ns)));
        }
        // The captions of a built-in scenario are not among its commands.
        let Some(scenario) = run.options().scenario() else {
            return ScriptFile::with_options(run.options(), &writer.finish(""));
        };
        for CaptionView { id, text, shown_ns, .. } in run.view_with(false).captions {
            if let Some(shown_ns) = shown_ns.filter(|_| !id.starts_with(OWN_CAPTION)) {
                writer.say(shown_ns, &text);
            }
        }
        ScriptFile::with_options(run.options(), &writer.finish(&scenario.title))
    }

    /// The cluster, for a change that the session does not record. The caller must then discard the session.
    #[doc(hidden)]
    pub fn simulation_mut(&mut self) -> &mut C {
        self.run.simulation_mut()
    }

    /// A script that leads exactly to this moment, without the title and the captions. Another script can follow it.
    #[must_use]
    pub fn script_to_here(&self) -> String {
        let log = self.run.simulation().log();
        let mut writer = ScriptWriter::exact();
        for timed in log.commands().iter().filter(|timed| !timed.command.is_narration()) {
            writer.add(timed, None);
        }
        writer.wait_until(log.time().as_nanos());
        writer.finish("")
    }

    /// Runs a script from here on. In the past, this forks a branch.
    ///
    /// # Errors
    /// [`CommandError::TooManyBranches`].
    pub fn run_script(&mut self, script: Script) -> Result<(), CommandError> {
        if self.is_in_past() {
            self.tree.fork(&self.run)?;
            self.tree.rename(None, "A script");
        }
        self.run.run_script(script);
        self.tree.record_progress(&self.run);
        Ok(())
    }

    /// Replays the rest of a plan from here with other random choices; see
    /// [`Run::replay_from_here`].
    ///
    /// # Errors
    /// See [`Run::replay_from_here`].
    pub fn replay_from_here(
        &mut self,
        plan: &ReplayPlan<C::Options>,
        salt: u64,
    ) -> Result<ReplayOutcome, CommandError> {
        self.run.replay_from_here(plan, salt)
    }

    /// Continues from here with the rest of a plan and with other random choices; salt 0 keeps the
    /// choices. In the past, this forks a branch.
    ///
    /// # Errors
    /// [`CommandError`] if there is no room for another branch or command.
    pub fn continue_with_salt(
        &mut self,
        plan: &ReplayPlan<C::Options>,
        salt: u64,
    ) -> Result<(), CommandError> {
        let rest = plan.remaining_script(&self.run.simulation().log().moment());
        if salt > 0 {
            self.submit(Command::Luck { salt })?;
        }
        self.run_script(rest)
    }

    /// Advances the run to a later moment on this branch; see [`Run::advance`].
    ///
    /// # Errors
    /// See [`Run::advance`].
    pub fn advance(
        &mut self,
        target: SeekTarget,
        stops: StopConditions,
        mut has_time: impl FnMut() -> bool,
    ) -> Result<StopReason, Error> {
        let stop = loop {
            match self.run.advance(target, stops, &mut has_time) {
                // The run has got past this refusal before, and a seek must not end there.
                Err(Error::Script(_)) if self.is_in_past() => {}
                stop => break stop,
            }
        };
        // A seek stops before the scripts of its moment, but those of the first and the last moment have begun.
        if !self.is_in_past() || self.run.simulation().log().time() == Time::ZERO {
            self.run.start_due_scripts();
        }
        self.tree.record_progress(&self.run);
        stop
    }

    /// Plans the shortest way to a moment on a branch, and makes that branch the current one.
    ///
    /// # Errors
    /// [`Error::NoSuchBranch`].
    pub fn plan_seek(&mut self, branch: u32, target: &SeekTarget) -> Result<SeekPlan, Error> {
        self.tree.record_timeline(&self.run);
        let (now, left) = (self.run.simulation().log().moment(), self.tree.current().id);
        let Some((keyframe, at)) = self.tree.switch_to_keyframe(branch, target) else {
            return Err(Error::NoSuchBranch(branch));
        };
        let can_advance =
            left == branch && target.is_ahead_of(&now) && at.position() <= now.position();
        Ok(SeekPlan { keyframe: (!can_advance).then_some(keyframe), tree: self.tree.to_text() })
    }

    /// Continues from a restored keyframe. `tree` is the branch tree of the [`SeekPlan`].
    ///
    /// # Errors
    /// Says where the text is damaged.
    pub fn resume(&mut self, tree: &str) -> Result<(), String> {
        self.tree = BranchTree::from_text(tree)?;
        self.run.schedule_branch(self.tree.current());
        Ok(())
    }

    /// Seeks to a moment on a branch by running that branch again from its start.
    ///
    /// # Errors
    /// [`Error::NoSuchBranch`], and those of [`Run::advance`].
    pub fn rerun_to(&mut self, branch: u32, target: SeekTarget) -> Result<StopReason, Error> {
        self.rerun(branch)?;
        self.advance(target, StopConditions::default(), || true)
    }

    /// Goes back to the start of a branch. Advancing then repeats its commands.
    ///
    /// # Errors
    /// [`Error::NoSuchBranch`].
    pub fn rerun(&mut self, branch: u32) -> Result<(), Error> {
        self.tree.record_timeline(&self.run);
        if !self.tree.switch(branch) {
            return Err(Error::NoSuchBranch(branch));
        }
        self.run = self.run.restarted(self.tree.current())?;
        Ok(())
    }

    /// The branches and keyframes.
    #[must_use]
    pub fn tree(&self) -> &BranchTree {
        &self.tree
    }

    /// Mutable access to the branches and keyframes, to rename or remove them.
    pub fn tree_mut(&mut self) -> &mut BranchTree {
        &mut self.tree
    }

    /// Registers a keyframe of the current moment and returns its id. The caller copies the memory
    /// next.
    pub fn add_keyframe(&mut self) -> u32 {
        self.tree.add_keyframe(&self.run)
    }

    /// All branches, oldest first.
    #[must_use]
    pub fn branches(&self) -> Vec<BranchView> {
        let current = self.tree.current().id;
        let view = |branch: &Branch| {
            let at_head = branch.id == current && !self.is_in_past();
            let outcome = at_head.then(|| self.run.simulation().outcome());
            let result = at_head.then(|| self.run.simulation().outcome_view());
            let interruptions = self.interruptions_of(branch.id);
            BranchView {
                id: branch.id,
                parent: branch.parent,
                name: branch.name.clone(),
                from_ns: branch.from.time_ns,
                head_ns: branch.head.time_ns,
                current: branch.id == current,
                outcome: outcome.unwrap_or(branch.outcome),
                result: result.unwrap_or(branch.result),
                gaps: gaps(&interruptions, branch.head.time_ns),
            }
        };
        self.tree.branches().iter().map(view).collect()
    }

    /// Compares the current branch with another one.
    ///
    /// # Errors
    /// [`Error::NoSuchBranch`].
    pub fn compare(&self, with: u32) -> Result<Difference, Error> {
        let other = self.tree.branch(with).ok_or(Error::NoSuchBranch(with))?;
        Ok(self.compare_with(&self.summarize(other)))
    }

    /// Compares the current branch with any other run.
    #[must_use]
    pub(crate) fn compare_with(&self, other: &RunSummary) -> Difference {
        Difference::between(&self.summary(), other)
    }

    /// Compares the current branch with another one, including the impact on clients.
    ///
    /// # Errors
    /// [`Error::NoSuchBranch`].
    pub fn compare_results(&self, with: u32) -> Result<Comparison, Error> {
        let other = self.tree.branch(with).ok_or(Error::NoSuchBranch(with))?;
        Ok(self.compare_results_with(&self.summarize(other)))
    }

    /// Compares two branches, as [`compare_results`](Self::compare_results) does.
    ///
    /// # Errors
    /// [`Error::NoSuchBranch`].
    pub fn compare_branches(&self, branch: u32, with: u32) -> Result<Comparison, Error> {
        if branch == self.tree.current().id {
            return self.compare_results(with);
        }
        let found = self.tree.branch(branch).ok_or(Error::NoSuchBranch(branch))?;
        let other = self.tree.branch(with).ok_or(Error::NoSuchBranch(with))?;
        let is_current = with == self.tree.current().id;
        let other = if is_current { self.summary() } else { self.summarize(other) };
        Ok(Comparison::between(&self.summarize(found), &other))
    }

    /// Compares the current branch with any other run, including the impact on clients.
    #[must_use]
    pub fn compare_results_with(&self, other: &RunSummary) -> Comparison {
        Comparison::between(&self.summary(), other)
    }

    /// The summary of the whole current branch.
    fn summary(&self) -> RunSummary {
        if self.is_in_past() {
            self.summarize(self.tree.current())
        } else {
            RunSummary::of(self.run.simulation())
        }
    }

    /// The interruptions of the whole current branch, including those after this moment.
    #[must_use]
    pub fn interruptions(&self) -> Vec<Interruption> {
        self.interruptions_of(self.tree.current_id())
    }

    fn interruptions_of(&self, branch: u32) -> Vec<Interruption> {
        let is_current = branch == self.tree.current_id();
        match self.tree.interruptions(branch) {
            Some(saved) if !is_current || self.is_in_past() => saved.to_vec(),
            _ if is_current => self.run.simulation().interruptions(),
            _ => Vec::new(),
        }
    }

    fn summarize(&self, branch: &Branch) -> RunSummary {
        let (interruptions, end_ns) = (self.interruptions_of(branch.id), branch.head.time_ns);
        RunSummary {
            events: self.tree.compared_events(branch),
            outcome: branch.outcome,
            result: branch.result,
            gaps: gaps(&interruptions, end_ns),
            outages: outages(&interruptions, end_ns),
            end_ns,
        }
    }

    /// The timeline of the current branch.
    #[must_use]
    pub fn timeline(&self) -> Timeline {
        let (simulation, branch) = (self.run.simulation(), self.tree.current());
        if self.has_later_marks() {
            return Timeline { marks: branch.marks.clone(), changes: branch.changes.clone() };
        }
        let marks = simulation.log().event_views_since(0);
        Timeline { marks, changes: simulation.history().availability.changes_since(0) }
    }

    /// The marks of the [`timeline`](Self::timeline) with their milestones.
    #[must_use]
    #[doc(hidden)]
    pub fn marked_events(&self) -> Vec<MarkedEvent> {
        match self.has_later_marks() {
            true => self.tree.marked_events(),
            false => self.run.simulation().log().marked_events_since(0),
        }
    }

    fn has_later_marks(&self) -> bool {
        self.is_in_past() && !self.tree.current().marks.is_empty()
    }
}
