//! The calls that the page makes to its engine. They are shared by all hosts: the wasm module with the sharded cluster,
//! and test programs that simulate their own application.
//!
//! A host implements [`Host`] and expands [`declare_calls!`](crate::declare_calls). It only decides how arguments and
//! results are transported, and adds any calls of its own.

use crate::cluster::{RunOptions, SimulatedCluster};
use crate::script::ScriptFile;
use crate::session::Session;

/// Why a call failed. Its text is a sentence for the user.
pub type CallError = Box<dyn std::error::Error>;

/// What the calls need from their host.
pub trait Host {
    /// The options of its runs.
    type Options: RunOptions;
    /// The page's description of a new run.
    type StartOptions;

    /// The run that the page shows.
    fn session(&self) -> &Session<<Self::Options as RunOptions>::Cluster>;

    /// Mutable access to the run that the page shows.
    fn session_mut(&mut self) -> &mut Session<<Self::Options as RunOptions>::Cluster>;

    /// The options of the run that the page asks for.
    ///
    /// # Errors
    /// If one of them is invalid.
    fn options_of(&self, start: Self::StartOptions) -> Result<Self::Options, CallError>;

    /// Returns a function that tells whether less than `limit_ms` have passed on the wall clock.
    fn timer(limit_ms: f64) -> impl FnMut() -> bool + 'static;

    /// Replaces the run that the page shows.
    fn replace(&mut self, session: Session<<Self::Options as RunOptions>::Cluster>) {
        *self.session_mut() = session;
    }

    /// The cluster at the current moment.
    fn simulation(&self) -> &<Self::Options as RunOptions>::Cluster {
        self.session().run().simulation()
    }

    /// The run's options without its built-in scenario, whose captions would not fit another script.
    fn options_without_scenario(&self) -> Self::Options {
        self.simulation().options().clone()
    }

    /// The script of a built-in scenario that only prepares the cluster for the reader's own commands; otherwise empty.
    fn setup_script(&self) -> String {
        String::new()
    }

    /// Plays a lesson, to find the mistakes that only a run shows, and completes the options that its text gives.
    ///
    /// # Errors
    /// Names the line of the first one.
    fn options_of_lesson(_text: &str, options: Self::Options) -> Result<Self::Options, CallError> {
        Ok(options)
    }

    /// Replaces the run by one that follows a script or a lesson. Options that it sets replace those given here.
    ///
    /// # Errors
    /// If the text or the options are invalid.
    fn start_text(&mut self, options: &Self::Options, text: &str) -> Result<(), CallError> {
        let session = match options.of_lesson(text).transpose()? {
            Some(options) => Session::new(&Self::options_of_lesson(text, options)?)?,
            None => start_script(options, text)?,
        };
        self.replace(session);
        Ok(())
    }

    /// Completes a script, so that it gives the same run from the start of any page.
    ///
    /// `prelude` leads to the moment at which the script was tried. A script that was not tried, and has no options of
    /// its own, follows the [`setup_script`](Self::setup_script).
    ///
    /// # Errors
    /// If the script has a mistake.
    fn complete_script(&self, text: &str, prelude: Option<&str>) -> Result<String, CallError> {
        if let Some(lesson) = self.simulation().options().of_lesson(text) {
            return Ok(lesson.map(|_| text.into())?);
        }
        let setup = self.setup_script();
        let has_options = ScriptFile::<Self::Options>::parse(text)?.has_options();
        let prelude = prelude.unwrap_or(if has_options { "" } else { &setup });
        let gap = if prelude.is_empty() { "" } else { "\n" };
        Ok(ScriptFile::complete(&format!("{prelude}{gap}{text}"), self.simulation().options())?)
    }
}

fn start_script<O: RunOptions>(options: &O, text: &str) -> Result<Session<O::Cluster>, CallError> {
    let file = ScriptFile::<O>::parse(text)?;
    if file.script.steps.is_empty() && !file.has_options() {
        return Err("the script is empty".into());
    }
    let mut session = Session::new(&file.options_from(options)?)?;
    session.run_script(file.script)?;
    Ok(session)
}

/// Parses a seed. The page sends it as text, because it may be too large for a JavaScript number.
///
/// # Errors
/// If it is not an integer in range.
pub fn read_seed(seed: &str) -> Result<u64, CallError> {
    let error =
        |_| format!("the seed must be a whole number from 0 to {}, not \"{seed}\"", u64::MAX);
    Ok(seed.trim().parse().map_err(error)?)
}

/// The names that the calls use, except for the host's own types.
pub mod prelude {
    pub use super::{CallError, Host, read_seed};
    pub use crate::cluster::{RunOptions as _, SimulatedCluster as _};
    pub use crate::command::Command;
    pub use crate::difference::{Comparison, RunSummary};
    pub use crate::error::Error;
    pub use crate::export::Export;
    pub use crate::moment::SeekTarget;
    pub use crate::replay::{
        CauseSearchView, ChangedReplay, Countermeasure, DecisionSearchView, Experiment,
        MeasuredReplay, ReplayComparison, ReplayFrom, ReplayOutcome, ReplayStatistics,
        ReplaySummary, Setting,
    };
    pub use crate::report::{ReplayFindings, Report, ReportView};
    pub use crate::run::{StopConditions, StopReason};
    pub use crate::session::{Bookmark, BranchView, Position};
    pub use crate::view::CauseView;
}

/// Passes the calls of all hosts, followed by a host's own, to that host's macro `$declare`.
///
/// Each call is written like a Rust function, with two differences. Its name and arguments are in camel case, as in
/// JavaScript. And its body may use `?`, with any error that becomes a [`CallError`].
///
/// The calls `with_run` are methods of a [`Host`]; the others can run on any thread. The module that expands this
/// imports [`prelude`], and names its own types `Session`, `Recording`, `ReplayPlan`, `ScriptFile` and `StartOptions`.
#[macro_export]
macro_rules! declare_calls {
    ($declare:ident; with_run { $($with_run:tt)* } without_run { $($without_run:tt)* }) => { $declare! {
        with_run {
            /// Replaces the run by a new one.
            fn start(&mut self, options: StartOptions) -> () {
                let options = self.options_of(options)?;
                self.replace(Session::new(&options)?);
            }

            /// Replaces the run by a new one that follows a script.
            fn startScript(&mut self, options: StartOptions, script: String) -> () {
                let options = self.options_of(options)?;
                self.start_text(&options, &script)?;
            }

            /// Replaces the run by a saved, a shared or a recorded one, at its beginning. Returns its bookmark, if it has
            /// one.
            fn openRecording(&mut self, text: String) -> Option<Bookmark> {
                let (session, bookmark) = Session::from_text(&text)?;
                self.replace(session);
                bookmark
            }

            /// Goes back to the beginning of the run and forgets its commands and branches. Runs the script, if there
            /// is one.
            fn restart(&mut self, script: Option<String>) -> () {
                match script {
                    Some(script) => self.start_text(&self.options_without_scenario(), &script)?,
                    None => self.replace(self.session().restarted()?),
                }
            }

            /// The run with all its branches as text, and whether it has had no command or script since its start.
            fn save(&mut self) -> (String, bool) {
                (self.session_mut().to_text(), self.session().is_unchanged())
            }

            /// Replaces the run by a replay with another seed, at its beginning.
            fn startReplay(&mut self, plan: String, seed: String) -> () {
                let (options, script) = ReplayPlan::from_text(&plan)?.for_seed(read_seed(&seed)?);
                let mut session = Session::new(&options)?;
                session.run_script(script)?;
                self.replace(session);
            }

            /// Carries out a command. In the past, it opens a new branch.
            fn submit(&mut self, command: Command) -> () {
                self.session_mut().submit(command)?;
            }

            /// Makes the last command a part of the click that gave the one before it.
            fn joinLastCommand(&mut self) -> () {
                self.session_mut().join_last_command();
            }

            /// Runs a script, starting at the current moment.
            fn runScript(&mut self, text: String) -> () {
                if self.simulation().options().of_lesson(&text).is_some() {
                    Err("a lesson has its own start: run it from the start")?;
                }
                let file = ScriptFile::parse(&text)?;
                file.check_run(self.simulation().options())?;
                self.session_mut().run_script(file.script)?;
            }

            /// The line for which `runScript`, or else `restart`, refuses a script; `null` if no line is to blame.
            fn lineOfMistake(&mut self, text: String, fromStart: bool) -> Option<u32> {
                let of_script = || ScriptFile::parse(&text).and_then(|file| match fromStart {
                    true => file.options_from(&self.options_without_scenario()).map(drop),
                    false => file.check_run(self.simulation().options()),
                });
                let checked = self.simulation().options().of_lesson(&text).map_or_else(of_script, |it| it.map(drop));
                checked.err().map(|error| error.line)
            }

            /// Advances to a target ahead on this branch. Stops early after `sliceMs` of wall time or at one of the
            /// `stops`.
            fn advance(&mut self, target: SeekTarget, stops: StopConditions, sliceMs: Option<f64>) -> Position {
                let has_time = Self::timer(sliceMs.unwrap_or(f64::INFINITY));
                let stop = self.session_mut().advance(target, stops, has_time)?;
                self.session().position(stop)
            }

            /// The current position of the run.
            fn position(&mut self) -> Position {
                self.session().position(StopReason::TargetReached)
            }

            /// Opens a new branch here, without the commands that the current branch has after this moment.
            fn branchWithoutRest(&mut self) -> () {
                self.session_mut().branch_without_later_commands()?;
            }

            /// The end of a branch; `null` stands for the current one.
            fn head(&mut self, branch: Option<u32>) -> SeekTarget {
                let branch = branch.unwrap_or(self.session().tree().current().id);
                let found = self.session().tree().branch(branch);
                SeekTarget::Moment(found.ok_or(Error::NoSuchBranch(branch))?.head)
            }

            /// Renames a branch.
            fn renameBranch(&mut self, branch: u32, name: String) -> () {
                self.session_mut().tree_mut().rename(Some(branch), &name);
            }

            /// Removes a branch. It must not be the current one, and must have no child branches.
            fn removeBranch(&mut self, branch: u32) -> () {
                self.session_mut().tree_mut().remove(branch)?;
            }

            /// All branches, oldest first.
            fn branches(&mut self) -> Vec<BranchView> {
                self.session().branches()
            }

            /// Compares the current branch with another run, given its summary.
            fn compareWithSummary(&mut self, summary: String) -> Comparison {
                self.session().compare_results_with(&RunSummary::from_text(&summary)?)
            }

            /// The run as text, for `compareWithSummary` in another engine.
            fn summary(&mut self) -> String {
                RunSummary::of(self.simulation()).to_text()
            }

            /// The causes of a recent event, the most direct one first.
            fn causesOf(&mut self, event: u64) -> Vec<CauseView> {
                self.simulation().log().causes_of(event)
            }

            /// The recording as text: up to the current moment, or of the `whole` branch.
            fn recording(&mut self, whole: bool) -> String {
                let recording = if whole { self.session().recording() } else { self.simulation().recording() };
                recording.to_text()
            }

            /// The run so far as a script.
            fn script(&mut self) -> String {
                self.session().script()
            }

            /// A script that leads exactly to this moment, as a prelude for `completeScript`.
            fn scriptToHere(&mut self) -> String {
                self.session().script_to_here()
            }

            /// Adds what a script needs to give the same run elsewhere: option lines, and the commands before it.
            fn completeScript(&mut self, text: String, prelude: Option<String>) -> String {
                self.complete_script(&text, prelude.as_deref())?
            }

            /// The commands of the run so far as a plan that can be replayed with other seeds.
            fn replayPlan(&mut self) -> String {
                ReplayPlan::from_run(self.simulation()).to_text()
            }

            /// Changes the seed at the current moment, and schedules the rest of a plan.
            fn continueWithSeed(&mut self, plan: String, seedOffset: u32) -> () {
                self.session_mut().continue_with_salt(&ReplayPlan::from_text(&plan)?, seedOffset.into())?;
            }

            /// An incident report of the run so far, including the findings of replays.
            fn incidentReport(&mut self, findings: ReplayFindings, page: Option<String>) -> ReportView {
                Report::of(self.simulation(), &findings, page.as_deref()).into()
            }

            /// The settings of this run that people can change by hand.
            fn settings(&mut self) -> Vec<Setting> {
                Setting::all(self.simulation().options())
            }

            $($with_run)*
        }

        without_run {
            /// The text of a link or a file: the current branch of what `save` has returned, and a bookmark.
            fn sharedText(saved: String, bookmark: Bookmark) -> String {
                Session::shared_text(&saved, bookmark)?
            }

            /// Exports the last `spanNs` nanoseconds of a recording to another tool's format. This replays the
            /// recording, so the page calls it in a worker that has no run.
            fn exportRecording(recording: String, format: Export, spanNs: f64) -> String {
                let recording = Recording::from_text(&recording)?;
                let end_ns = recording.end.time_ns;
                format.render_recording(&recording, end_ns.saturating_sub(spanNs as u64)..=end_ns)?
            }

            /// Continues the search with the outcomes of the replays that it requested.
            fn continueDecisionSearch(state: String, replays: Vec<ReplayFrom>) -> DecisionSearchView {
                DecisionSearchView::resume(&state, &replays)?
            }

            /// Starts the search for the commands that caused the outcome of a plan; `null` if nothing went wrong.
            fn startCauseSearch(plan: String, outcome: MeasuredReplay) -> Option<CauseSearchView> {
                CauseSearchView::of(&ReplayPlan::from_text(&plan)?, &outcome)
            }

            /// Continues the search with the outcomes of the replays that it requested.
            fn continueCauseSearch(state: String, replays: Vec<ChangedReplay>) -> CauseSearchView {
                CauseSearchView::resume(&state, &replays)?
            }

            /// Replays a plan with another seed, and measures the impact on its clients.
            fn measureWithSeed(plan: String, seed: String) -> MeasuredReplay {
                ReplayPlan::from_text(&plan)?.measure(read_seed(&seed)?)?
            }

            /// Replays a plan with another seed, and returns the outcome.
            fn outcomeWithSeed(plan: String, seed: String) -> ReplayOutcome {
                ReplayPlan::from_text(&plan)?.replay(read_seed(&seed)?)?
            }

            /// Replays a plan with another seed, and returns the summary for `compareWithSummary`.
            fn summaryWithSeed(plan: String, seed: String) -> String {
                ReplayPlan::from_text(&plan)?.summary(read_seed(&seed)?)?.to_text()
            }

            /// Applies one experiment to a plan.
            fn changePlan(plan: String, change: String) -> String {
                ReplayPlan::from_text(&plan)?.with_change(&change)?.to_text()
            }

            /// The experiments that apply to a plan.
            fn experiments(plan: String) -> Vec<Experiment> {
                ReplayPlan::from_text(&plan)?.experiments()
            }

            /// The changes that might have prevented an outage in a plan's run.
            fn countermeasures(plan: String) -> Vec<Countermeasure> {
                ReplayPlan::from_text(&plan)?.countermeasures()
            }

            /// Summarizes replays from their outcomes alone.
            fn summarizeReplays(outcomes: Vec<ReplayOutcome>) -> ReplaySummary {
                ReplaySummary::of(outcomes.iter())
            }

            /// How many replays recovered later than the first one, or not at all.
            fn countSlowerReplays(outcomes: Vec<ReplayOutcome>) -> u32 {
                outcomes.first().map_or(0, |own| ReplaySummary::slower_than(&outcomes, own))
            }

            /// Compares replays with others of the same seeds, in the same order.
            fn compareReplays(before: Vec<ReplayOutcome>, after: Vec<ReplayOutcome>) -> ReplayComparison {
                ReplayComparison::between(&before, &after)
            }

            /// Finds what many replays have in common. The first one is the run itself.
            fn replayStatistics(outcomes: Vec<ReplayOutcome>) -> ReplayStatistics {
                ReplayStatistics::of(&outcomes)
            }

            /// The title of a script or a lesson; '' if it has none.
            fn scriptTitle(text: String) -> String {
                ScriptFile::title_and_caption(&text)?.0
            }

            /// The first caption of a script, or the first paragraph of a lesson; '' if it has none.
            fn firstCaption(text: String) -> String {
                ScriptFile::title_and_caption(&text)?.1
            }

            /// Whether this build has made a recording, and the digest of the sources of the build that has.
            fn originOf(text: String) -> (bool, String) {
                let recording = Recording::from_text(&text)?;
                (recording.is_of_this_build(), recording.source_digest().into())
            }

            $($without_run)*
        }
    } };
}
