//! The class `Engine`, which the page's worker uses. Its methods call a [`Session`].
//!
//! The module's memory contains the whole run and nothing else, so a copy of that memory is a copy of the
//! run.

use serde::{Deserialize, Serialize};
use shardscope_sim::view::{
    AvailabilityChange, CauseView, EventView, MessageDiagram, OperationsView, ScenarioView, View,
};
use shardscope_sim::{
    BranchView, CauseSearchView, ChangedReplay, Command, CommandReference, Comparison,
    Countermeasure, DecisionSearchView, Error, Experiment, Export, MeasuredReplay,
    OPENRAFT_VERSION, Options, Position, Question, Recording, ReplayComparison, ReplayFindings,
    ReplayFrom, ReplayOutcome, ReplayPlan, ReplayStatistics, ReplaySummary, Report, ReportView,
    RunSummary, SCENARIOS, SOURCE_DIGEST, Scenario, Script, ScriptFile, SeekPlan, SeekTarget,
    Session, Setting, Simulation, StopConditions, StopReason, TestAssertions, Timeline, VERSION,
};
use wasm_bindgen::prelude::*;
use web_sys::{Performance, WorkerGlobalScope};

use crate::interface::methods;

/// The seed of the run that an engine has before it is given another one.
const DEFAULT_SEED: u64 = 7;

/// How to start a run.
#[derive(Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
struct RunOptions {
    /// A whole number as text: it may exceed what a JavaScript number holds.
    seed: String,
    /// A scenario of the gallery; `null` for the four phases.
    scenario: Option<String>,
    /// The number of equal shards at the start; `null` for one.
    shards: Option<u16>,
}

/// The versions that the page shows.
#[derive(Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
struct Versions {
    /// The version of ShardScope.
    shardscope: &'static str,
    /// Names the engine, and the folder in which a published page keeps this version.
    engine: &'static str,
    /// The version of OpenRaft.
    openraft: &'static str,
}

/// A run of the cluster and its branches.
#[wasm_bindgen]
pub struct Engine(Session);

#[wasm_bindgen]
impl Engine {
    /// An engine with a run of the default seed.
    ///
    /// # Errors
    /// None: the default options are valid.
    #[wasm_bindgen(constructor)]
    pub fn new() -> Result<Engine, JsError> {
        Ok(Self(Session::new(&Options::seeded(DEFAULT_SEED))?))
    }
}

methods! {
    /// Replaces the run by a new one.
    fn start(&mut self, options: RunOptions) -> () {
        self.0 = Session::new(&read_options(options)?)?;
    }

    /// Replaces the run by a new one that follows a script.
    fn startScript(&mut self, options: RunOptions, script: String) -> () {
        self.0 = start_script(&read_options(options)?, &script)?;
    }

    /// Replaces the run by a recorded one, at its beginning.
    fn openRecording(&mut self, recording: String) -> () {
        self.0 = Session::open(&Recording::from_text(&recording)?)?;
    }

    /// Goes back to the beginning of the run and forgets its commands and branches. Runs the script, if there is one.
    fn restart(&mut self, script: Option<String>) -> () {
        self.0 = match script {
            // The captions of a built-in scenario do not fit another script.
            Some(script) => {
                let options = Options { scenario: String::new(), ..self.simulation().options().clone() };
                start_script(&options, &script)?
            }
            None => self.0.restarted()?,
        };
    }

    /// The run with all its branches as text, for `reopen`.
    fn save(&mut self) -> String {
        self.0.to_text()
    }

    /// Replaces the run by a saved one, at its beginning. Returns where it was.
    fn reopen(&mut self, saved: String) -> SeekTarget {
        let (session, at) = Session::reopen(&saved)?;
        self.0 = session;
        at
    }

    /// Replaces the run by a replay with another seed, at its beginning.
    fn startReplay(&mut self, plan: String, seed: String) -> () {
        let (options, script) = ReplayPlan::from_text(&plan)?.for_seed(read_seed(&seed)?);
        let mut session = Session::new(&options)?;
        session.run_script(script)?;
        self.0 = session;
    }

    /// Whether the run has the four phases: scenarios and runs with many shards have none.
    fn hasPhases(&mut self) -> bool {
        let options = self.simulation().options();
        options.scenario.is_empty() && options.supports_phases()
    }

    /// Carries out a command. In the past, it opens a new branch.
    fn submit(&mut self, command: Command) -> () {
        self.0.submit(command)?;
    }

    /// Runs a script from now on.
    fn runScript(&mut self, text: String) -> () {
        let file = ScriptFile::parse(&text)?;
        file.check_run(self.simulation().options())?;
        self.0.run_script(file.script)?;
    }

    /// Advances to a target ahead on this branch. Stops early after `sliceMs` of wall time or at one of the `stops`.
    fn advance(&mut self, target: SeekTarget, stops: StopConditions, sliceMs: f64) -> Position {
        let clock = wall_clock();
        let deadline = clock.now() + sliceMs;
        let stop = self.0.advance(target, stops, || clock.now() < deadline)?;
        self.0.position(stop)
    }

    /// Where the run is.
    fn position(&mut self) -> Position {
        self.0.position(StopReason::TargetReached)
    }

    /// The moment before the last command that was not a script's; `null` if there was none.
    fn beforeLastCommand(&mut self) -> Option<SeekTarget> {
        self.0.before_last_command()
    }

    /// Opens a new branch here, without the commands that the current branch has after this moment.
    fn branchWithoutRest(&mut self) -> () {
        self.0.branch_without_later_commands()?;
    }

    /// The end of a branch; `null` stands for the current one.
    fn head(&mut self, branch: Option<u32>) -> SeekTarget {
        let branch = branch.unwrap_or(self.0.tree().current().id);
        let found = self.0.tree().branch(branch);
        SeekTarget::Moment(found.ok_or(Error::NoSuchBranch(branch))?.head)
    }

    /// How to get to a moment of a branch: the keyframe to restore first, if any, and the text for `resume`.
    fn planSeek(&mut self, branch: Option<u32>, target: SeekTarget) -> SeekPlan {
        let branch = branch.unwrap_or(self.0.tree().current().id);
        self.0.plan_seek(branch, &target)?
    }

    /// Brings the list of branches up to date after a keyframe was restored.
    fn resume(&mut self, tree: String) -> () {
        self.0.resume(&tree).map_err(|e| JsError::new(&e))?;
    }

    /// Registers a keyframe at this moment, and returns its number. The caller copies the memory next.
    fn addKeyframe(&mut self) -> u32 {
        self.0.add_keyframe()
    }

    /// Chooses the keyframe that is missed least, to make room; `null` if there is only one.
    fn evictKeyframe(&mut self) -> Option<u32> {
        self.0.tree_mut().evict_keyframe()
    }

    /// Renames a branch.
    fn renameBranch(&mut self, branch: u32, name: String) -> () {
        self.0.tree_mut().rename(Some(branch), &name);
    }

    /// Removes a branch. It must not be the current one, nor have branches of its own.
    fn removeBranch(&mut self, branch: u32) -> () {
        self.0.tree_mut().remove(branch).map_err(|e| JsError::new(&e))?;
    }

    /// All branches, in the order in which they began.
    fn branches(&mut self) -> Vec<BranchView> {
        self.0.branches()
    }

    /// Compares the current branch with another one.
    fn compareWithBranch(&mut self, branch: u32) -> Comparison {
        self.0.compare_results(branch)?
    }

    /// Compares the current branch with any other run, of which this is the summary.
    fn compareWithSummary(&mut self, summary: String) -> Comparison {
        self.0.compare_results_with(&RunSummary::from_text(&summary)?)
    }

    /// The run as text, for `compareWithSummary` in another engine.
    fn summary(&mut self) -> String {
        self.simulation().summary().to_text()
    }

    /// The marks and the availability of the whole current branch, also after this moment.
    fn timeline(&mut self) -> Timeline {
        self.0.timeline()
    }

    /// What the page draws, with the `logs` of all replicas or without.
    fn view(&mut self, logs: bool) -> View {
        self.0.view(logs)
    }

    /// The listed events after number `seq`: at most a thousand, and then the newest.
    fn eventsSince(&mut self, seq: u64) -> Vec<EventView> {
        self.simulation().event_views_since(seq)
    }

    /// What led to an event of the last seconds, the nearest cause first.
    fn causesOf(&mut self, event: u64) -> Vec<CauseView> {
        self.simulation().causes_of(event)
    }

    /// The messages between nodes from one time to another.
    fn messageDiagram(&mut self, fromNs: f64, toNs: f64) -> MessageDiagram {
        self.simulation().message_diagram(fromNs as u64..=toNs as u64)
    }

    /// The clients' operations in the last `spanNs` nanoseconds.
    fn operations(&mut self, spanNs: f64) -> OperationsView {
        self.simulation().operations(spanNs as u64)
    }

    /// The changes of availability from number `first` on.
    fn availabilitySince(&mut self, first: u64) -> Vec<AvailabilityChange> {
        self.simulation().availability_since(first)
    }

    /// The run as text: up to here, or the `whole` branch.
    fn recording(&mut self, whole: bool) -> String {
        let recording = if whole { self.0.recording() } else { self.simulation().recording() };
        recording.to_text()
    }

    /// The run up to here with one more command, which may be about to panic.
    fn recordingWith(&mut self, command: Command) -> String {
        self.simulation().recording().with_command(command).to_text()
    }

    /// What a test of the whole branch should assert: what held in it.
    fn testAssertions(&mut self) -> TestAssertions {
        let current = self.0.branches().into_iter().find(|branch| branch.current);
        TestAssertions::from_outcome(current.map(|branch| branch.outcome))
    }

    /// The whole branch as a test in Rust.
    fn rustTest(&mut self, assertions: TestAssertions) -> String {
        self.0.recording().to_rust_test_with(assertions)
    }

    /// The last `spanNs` nanoseconds of a recording in the format of another tool. This runs the recording again, so
    /// the page calls it in a worker without a run.
    fn exportRecording(&mut self, recording: String, format: Export, spanNs: f64) -> String {
        let recording = Recording::from_text(&recording)?;
        let end_ns = recording.end.time_ns;
        format.render_recording(&recording, end_ns.saturating_sub(spanNs as u64)..=end_ns)?
    }

    /// The run so far as a script.
    fn script(&mut self) -> String {
        self.0.script()
    }

    /// A script with lines for the options of this run that it depends on, so that others can run it.
    fn completeScript(&mut self, text: String) -> String {
        ScriptFile::complete(&text, self.simulation().options())?
    }

    /// The commands of the run so far as a plan that can be replayed with other seeds.
    fn replayPlan(&mut self) -> String {
        ReplayPlan::from_run(self.simulation()).to_text()
    }

    /// Replays the rest of a plan from this moment on with another seed, and returns the outcome. An offset of 0 keeps
    /// the seed. The caller restores the memory afterwards.
    fn outcomeFromHere(&mut self, plan: String, seedOffset: u32) -> ReplayOutcome {
        self.0.replay_from_here(&ReplayPlan::from_text(&plan)?, seedOffset.into())?
    }

    /// Changes the seed from this moment on, and runs the rest of a plan next.
    fn continueWithSeed(&mut self, plan: String, seedOffset: u32) -> () {
        self.0.continue_with_salt(&ReplayPlan::from_text(&plan)?, seedOffset.into())?;
    }

    /// Starts the search for the moment from which on this outcome of the run was fixed; `null` if the run does not have
    /// that outcome.
    fn startDecisionSearch(&mut self, question: Question) -> Option<DecisionSearchView> {
        DecisionSearchView::start(question, self.simulation())
    }

    /// Continues the search with the outcomes of the replays that it needed.
    fn continueDecisionSearch(&mut self, state: String, replays: Vec<ReplayFrom>) -> DecisionSearchView {
        DecisionSearchView::resume(&state, &replays)?
    }

    /// Starts the search for the commands that caused the outcome of a plan; `null` if nothing went wrong.
    fn startCauseSearch(&mut self, plan: String, outcome: MeasuredReplay) -> Option<CauseSearchView> {
        CauseSearchView::start(&outcome, ReplayPlan::from_text(&plan)?.removals())
    }

    /// Continues the search with the outcomes of the replays that it needed.
    fn continueCauseSearch(&mut self, state: String, replays: Vec<ChangedReplay>) -> CauseSearchView {
        CauseSearchView::resume(&state, &replays)?
    }

    /// A report of the run so far, with what replays have shown.
    fn incidentReport(&mut self, findings: ReplayFindings, page: Option<String>) -> ReportView {
        Report::of(self.simulation(), &findings, page.as_deref()).into()
    }

    /// The settings of this run that people can change by hand.
    fn settings(&mut self) -> Vec<Setting> {
        Setting::all(self.simulation().options())
    }

    /// Replays a plan with another seed, and measures what its clients felt.
    fn measureWithSeed(&mut self, plan: String, seed: String) -> MeasuredReplay {
        ReplayPlan::from_text(&plan)?.measure(read_seed(&seed)?)?
    }

    /// Replays a plan with another seed, and returns the outcome.
    fn outcomeWithSeed(&mut self, plan: String, seed: String) -> ReplayOutcome {
        ReplayPlan::from_text(&plan)?.replay(read_seed(&seed)?)?
    }

    /// Replays a plan with another seed, and returns the summary for `compareWithSummary`.
    fn summaryWithSeed(&mut self, plan: String, seed: String) -> String {
        ReplayPlan::from_text(&plan)?.summary(read_seed(&seed)?)?.to_text()
    }

    /// Changes a plan by one experiment.
    fn changePlan(&mut self, plan: String, change: String) -> String {
        ReplayPlan::from_text(&plan)?.with_change(&change)?.to_text()
    }

    /// The experiments that fit a plan.
    fn experiments(&mut self, plan: String) -> Vec<Experiment> {
        ReplayPlan::from_text(&plan)?.experiments()
    }

    /// The changes that can have prevented an outage of a plan's run.
    fn countermeasures(&mut self, plan: String) -> Vec<Countermeasure> {
        ReplayPlan::from_text(&plan)?.countermeasures()
    }

    /// Summarizes replays. They need no events for this.
    fn summarizeReplays(&mut self, outcomes: Vec<ReplayOutcome>) -> ReplaySummary {
        ReplaySummary::of(outcomes.iter())
    }

    /// How many replays recovered later than the first one, or not at all.
    fn countSlowerReplays(&mut self, outcomes: Vec<ReplayOutcome>) -> u32 {
        outcomes.first().map_or(0, |own| ReplaySummary::slower_than(&outcomes, own))
    }

    /// Compares replays with others of the same seeds, in the same order.
    fn compareReplays(&mut self, before: Vec<ReplayOutcome>, after: Vec<ReplayOutcome>) -> ReplayComparison {
        ReplayComparison::between(&before, &after)
    }

    /// Finds what many replays have in common. The first one is the run itself.
    fn replayStatistics(&mut self, outcomes: Vec<ReplayOutcome>) -> ReplayStatistics {
        ReplayStatistics::of(&outcomes)
    }

    /// The title of a script; '' if it has none.
    fn scriptTitle(&mut self, text: String) -> String {
        ScriptFile::parse(&text)?.script.title().unwrap_or_default().into()
    }

    /// The names of all commands.
    fn commands(&mut self) -> Vec<String> {
        Script::command_names().iter().map(ToString::to_string).collect()
    }

    /// An example of every command, by topic.
    fn commandReference(&mut self) -> Vec<CommandReference> {
        Script::reference().to_vec()
    }

    /// The built-in scenarios.
    fn scenarios(&mut self) -> Vec<ScenarioView> {
        SCENARIOS.iter().map(ScenarioView::from).collect()
    }

    /// The versions of ShardScope and OpenRaft.
    fn versions(&mut self) -> Versions {
        Versions { shardscope: VERSION, engine: SOURCE_DIGEST, openraft: OPENRAFT_VERSION }
    }
}

impl Engine {
    fn simulation(&self) -> &Simulation {
        self.0.run().simulation()
    }
}

/// Starts a run that follows a script. Options that the script sets replace those given here.
fn start_script(options: &Options, text: &str) -> Result<Session, JsError> {
    let file = ScriptFile::parse(text)?;
    let mut session = Session::new(&file.options_from(options)?)?;
    session.run_script(file.script)?;
    Ok(session)
}

fn read_options(RunOptions { seed, scenario, shards }: RunOptions) -> Result<Options, JsError> {
    let seed = read_seed(&seed)?;
    let mut options = Options::seeded(seed);
    if let Some(name) = scenario {
        // `Session::new` refuses an unknown name.
        options = Scenario::named(&name)
            .map_or_else(|| Options { scenario: name, ..options }, |s| s.options(seed));
    }
    if let Some(shards) = shards {
        options.initial_shards = shards;
    }
    Ok(options)
}

fn read_seed(seed: &str) -> Result<u64, JsError> {
    seed.trim().parse().map_err(|_| {
        JsError::new(&format!(
            "the seed must be a whole number from 0 to {}, not \"{seed}\"",
            u64::MAX
        ))
    })
}

fn wall_clock() -> Performance {
    // The global object of a worker and that of a window both have it.
    let global: WorkerGlobalScope = js_sys::global().unchecked_into();
    global.performance().expect("every browser has it, and node")
}
