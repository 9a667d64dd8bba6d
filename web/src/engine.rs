//! The class `Engine`, which the page's worker uses. Its methods are the calls of all hosts
//! (`shardscope_engine::calls`), and those that need keyframes or the sharded cluster.
//!
//! The module's memory contains the whole run and nothing else, so a copy of that memory is a copy of the
//! run.

use serde::{Deserialize, Serialize};
use shardscope_engine::calls::prelude::*;
use shardscope_sim::view::{
    Interruption, MarkedEvent, MessageDiagram, OperationsView, ScenarioView, View,
};
use shardscope_sim::{
    Article, CommandReference, Commentary, CourseUnit, Futures, Homework, Key, Lesson, Load, Marks,
    NodeId, OPENRAFT_VERSION, Options, Outcome, Question, Reading, Recording, ReplayPlan,
    SOURCE_DIGEST, Scenario, SceneDetails, Script, ScriptFile, SeekPlan, Session, ShardId,
    Simulation, StoredLog, StudentCopy, Submission, TestAssertions, VERSION, Variant, Verdict,
    WithRule,
};
use wasm_bindgen::prelude::*;
use web_sys::WorkerGlobalScope;

use crate::interface::methods;

/// The seed of an engine's initial run.
const DEFAULT_SEED: u64 = 7;

/// How to start a run.
#[derive(Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "RunOptions"))]
#[serde(deny_unknown_fields)]
pub struct StartOptions {
    /// An integer as text, because it may be too large for a JavaScript number.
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

impl Engine {
    fn scenario(&self) -> Result<Scenario, &'static str> {
        Scenario::of(self.simulation().options()).ok_or("this run has no lesson")
    }
}

impl Host for Engine {
    type Options = Options;
    type StartOptions = StartOptions;

    fn session(&self) -> &Session {
        &self.0
    }

    fn session_mut(&mut self) -> &mut Session {
        &mut self.0
    }

    fn options_of(&self, start: StartOptions) -> Result<Options, CallError> {
        let seed = read_seed(&start.seed)?;
        let mut options = Options::seeded(seed);
        if let Some(name) = start.scenario {
            // `Session::new` refuses an unknown name.
            options = Scenario::named(&name)
                .map(|it| it.options(seed))
                .unwrap_or(Options { scenario: name, ..options });
        }
        if let Some(shards) = start.shards {
            options.initial_shards = shards;
        }
        Ok(options)
    }

    fn timer(limit_ms: f64) -> impl FnMut() -> bool + 'static {
        // The global object of a worker and that of a window both have it.
        let global: WorkerGlobalScope = js_sys::global().unchecked_into();
        let clock = global.performance().expect("every browser has it, and node");
        let deadline = clock.now() + limit_ms;
        move || clock.now() < deadline
    }

    fn options_without_scenario(&self) -> Options {
        self.simulation().options().clone().with_scenario("")
    }

    fn setup_script(&self) -> String {
        Scenario::of(self.simulation().options()).map(|it| it.setup_script()).unwrap_or_default()
    }

    fn options_of_lesson(text: &str, options: Options) -> Result<Options, CallError> {
        let Ok(homework) = Homework::parse(text) else {
            let scenario = Scenario::parse(text)?;
            let is_copy = scenario.is_homework();
            // A copy for students was checked in the variants that it gives out.
            let mistake = if is_copy {
                String::new()
            } else {
                Article::play(&scenario, options.seed).mistake
            };
            return if mistake.is_empty() { Ok(options) } else { Err(mistake.into()) };
        };
        // The page checks all variants in other workers, and starts their copy. For any other caller, one must do.
        let mut mistakes: Vec<String> = Vec::new();
        for seed in homework.seeds() {
            if !mistakes.last().is_some_and(String::is_empty) {
                mistakes.push(homework.mistake_in(seed));
            }
        }
        Ok(Options { lesson: homework.for_students(&mistakes)?.text, ..options })
    }
}

/// Without claims, it judges the goals of the run.
fn judge(claims: &[String], futures: &mut Futures<'_>) -> Result<Verdict, String> {
    match &claims.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => Verdict::of_goals(futures),
        claims => Verdict::of_claims(claims, futures),
    }
}

shardscope_engine::declare_calls! {
    methods;

    with_run {
        /// Whether the run has the four phases: scenarios and runs with many shards have none.
        fn hasPhases(&mut self) -> bool {
            let options = self.simulation().options();
            options.scenario.is_empty() && options.supports_phases()
        }

        /// Replaces the run by the four phases under another load, with the same seed.
        fn startWithLoad(&mut self, load: Load) -> () {
            self.0 = Session::new(&load.options(self.simulation().options().seed))?;
        }

        /// Replaces the run by the same one with other rules, and with these logs at its start. Each is a line of a
        /// script, without the word `given`.
        fn startFromLogs(&mut self, logs: Vec<String>, paper_rules: bool) -> () {
            let given = logs.iter().map(|it| it.parse()).collect::<Result<_, _>>().map_err(Error::Options)?;
            self.0 = Session::new(&Options { given, paper_rules, ..self.simulation().options().clone() })?;
        }

        /// The terms of each voter's given entries, with its given term or 0, and whether the paper's rules are on.
        fn startingLogs(&mut self) -> (Vec<(Vec<u64>, u64)>, bool) {
            let options = self.simulation().options();
            (options.given_terms(), options.paper_rules)
        }

        /// The load of this run.
        fn currentLoad(&mut self) -> Load {
            Load::of(self.simulation().options())
        }

        /// The key of each request that was served in the last second.
        fn recentKeys(&mut self) -> Vec<Key> {
            self.simulation().recent_keys()
        }

        /// Judges claims about this moment, or without claims the goals of the run, from the trials so far.
        fn judge(&mut self, claims: Vec<String>, trials: Vec<(String, Outcome)>) -> Verdict {
            judge(&claims, &mut Futures::with_outcomes(self.simulation(), trials))?
        }

        /// Runs the next trial that `judge` needs; `null` if there is none. The caller restores the memory afterwards.
        fn runTrial(&mut self, claims: Vec<String>, trials: Vec<(String, Outcome)>) -> Option<(String, Outcome)> {
            let mut futures = Futures::with_outcomes(self.simulation(), trials);
            judge(&claims, &mut futures)?;
            futures.into_wanted().map(|trial| trial.run(self.0.simulation_mut()))
        }

        /// Refuses a command that the run's exercise does not allow.
        fn checkMove(&mut self, command: Command) -> () {
            self.simulation().check_move(&command)?;
        }

        /// Repeats the reader's moves with the rule that the exercise lacks.
        fn withRule(&mut self) -> WithRule {
            self.simulation().with_rule()?
        }

        /// The logs of a cluster whose futures can be searched.
        fn smallClusterLogs(&mut self) -> Vec<StoredLog> {
            self.simulation().small_cluster_logs()?
        }

        /// The file of the run's lesson.
        fn lessonFile(&mut self) -> String {
            let Options { scenario, lesson, .. } = self.simulation().options();
            CourseUnit::of_run(scenario).and_then(CourseUnit::text).map_or_else(|| lesson.clone(), Into::into)
        }

        /// A student's variant of the run's homework, given the one in which they have worked.
        fn variantOfStudent(&mut self, name: String, earlier: Option<Variant>) -> Variant {
            self.scenario()?.variant_of(&name, earlier)
        }

        /// Reads a student's own submission of the run's homework. The caller restores the memory afterwards.
        fn readSubmission(&mut self, json: String) -> Submission {
            self.scenario()?.resume(&json)?
        }

        /// Plays the run's lesson; `null` if it has no article. The caller restores the memory afterwards.
        fn article(&mut self) -> Option<Article> {
            let options = self.simulation().options();
            Scenario::of(options).and_then(|it| Article::of(&it, options.seed))
        }

        /// Replaces the run by another one of its lesson, with this seed. It repeats the attempt, unless that is empty.
        fn startLessonRun(&mut self, run: usize, seed: String, attempt: String) -> () {
            let scenario = self.scenario()?.with_run(run);
            let options = scenario.ok_or("this run has no such lesson")?.options(read_seed(&seed)?);
            // An attempt that no longer fits its exercise must not keep the reader from a new one.
            self.0 = match Some(attempt).filter(|it| !it.is_empty()).map(|it| Simulation::after_attempt(&options, &it)) {
                Some(Ok(run)) => Session::open(&run.recording())?,
                _ => Session::new(&options)?,
            };
        }

        /// How long a node of this shard must wait before it times out, so that no lease of a lost leader refuses it.
        fn nsUntilElection(&mut self, shard: ShardId, node: NodeId) -> u64 {
            self.simulation().time_until_election(shard, node).as_nanos() as u64
        }

        /// The moment before the last manual command; `null` if there was none.
        fn beforeLastCommand(&mut self) -> Option<SeekTarget> {
            self.0.before_last_command()
        }

        /// Plans a seek to a moment of a branch: the keyframe to restore first, if any, and the text for `resume`.
        fn planSeek(&mut self, branch: Option<u32>, target: SeekTarget) -> SeekPlan {
            let branch = branch.unwrap_or(self.0.tree().current().id);
            self.0.plan_seek(branch, &target)?
        }

        /// Brings the list of branches up to date after a keyframe was restored.
        fn resume(&mut self, tree: String) -> () {
            self.0.resume(&tree)?;
        }

        /// Registers a keyframe at this moment, and returns its number. The caller copies the memory next.
        fn addKeyframe(&mut self) -> u32 {
            self.0.add_keyframe()
        }

        /// Evicts the least useful keyframe and returns its number; `null` if there is only one.
        fn evictKeyframe(&mut self) -> Option<u32> {
            self.0.tree_mut().evict_keyframe()
        }

        /// Compares the current branch with another one.
        fn compareWithBranch(&mut self, branch: u32) -> Comparison {
            self.0.compare_results(branch)?
        }

        /// What the page draws, with the `logs` of all replicas or without.
        fn view(&mut self, logs: bool) -> View {
            self.0.view(logs)
        }

        /// What the scene draws besides the view.
        fn sceneDetails(&mut self) -> SceneDetails {
            self.simulation().scene_details()
        }

        /// A sentence about a script that waits for too long; otherwise empty.
        fn scriptWarning(&mut self) -> String {
            let delay = self.session().run().script_delay();
            delay.map(|delay| format!("The script is still waiting: {delay}.")).unwrap_or_default()
        }

        /// The listed events after number `seq`. If there are more than a thousand, the newest thousand.
        fn eventsSince(&mut self, seq: u64) -> Vec<MarkedEvent> {
            self.simulation().log().marked_events_since(seq)
        }

        /// The listed events of the whole current branch, including those after this moment.
        fn marks(&mut self) -> Vec<MarkedEvent> {
            self.0.marked_events()
        }

        /// The results of `view` and `commentary`, for the cost of one view.
        fn narratedView(&mut self, logs: bool, reading: Option<Reading>) -> (View, Commentary) {
            Simulation::narrated_view_for(reading.unwrap_or_default(), &self.0, logs)
        }

        /// The sentences so far, and what the stage shows of the last one's subject.
        fn commentary(&mut self) -> Commentary {
            Simulation::commentary(&self.0)
        }

        /// The messages between nodes from one time to another.
        fn messageDiagram(&mut self, fromNs: f64, toNs: f64) -> MessageDiagram {
            self.simulation().message_diagram(fromNs as u64..=toNs as u64)
        }

        /// The clients' operations in the last `spanNs` nanoseconds.
        fn operations(&mut self, spanNs: f64) -> OperationsView {
            self.simulation().operations(spanNs as u64)
        }

        /// The outages and the inferred interruptions of the whole current branch, including those after this moment.
        fn interruptions(&mut self) -> Vec<Interruption> {
            self.0.interruptions()
        }

        /// The recording so far, plus a command that is about to run and may panic.
        fn recordingWith(&mut self, command: Command) -> String {
            self.simulation().recording().with_command(command).to_text()
        }

        /// The assertions for a test of the whole branch: those that held in it.
        fn testAssertions(&mut self) -> TestAssertions {
            let current = self.0.branches().into_iter().find(|branch| branch.current);
            TestAssertions::from_outcome(current.map(|branch| branch.outcome))
        }

        /// The whole branch as a test in Rust.
        fn rustTest(&mut self, assertions: TestAssertions) -> String {
            self.0.recording().to_rust_test_with(assertions)
        }

        /// Replays the rest of a plan from this moment on with another seed, and returns the outcome. An offset of 0
        /// keeps the seed. The caller restores the memory afterwards.
        fn outcomeFromHere(&mut self, plan: String, seedOffset: u32) -> ReplayOutcome {
            self.0.replay_from_here(&ReplayPlan::from_text(&plan)?, seedOffset.into())?
        }

        /// Starts the search for the moment at which this outcome of the run was decided; `null` if the run does not
        /// have that outcome.
        fn startDecisionSearch(&mut self, question: Question) -> Option<DecisionSearchView> {
            DecisionSearchView::start(question, self.simulation())
        }
    }

    without_run {
        /// The names of all commands.
        fn commands() -> Vec<String> {
            Script::command_names().iter().map(ToString::to_string).collect()
        }

        /// An example of every command, by topic.
        fn commandReference() -> Vec<CommandReference> {
            Script::reference().to_vec()
        }

        /// The lessons, the four phases and the exercises, in the order of the course.
        fn course() -> Vec<CourseUnit> {
            CourseUnit::all().collect()
        }

        /// The other built-in scenarios.
        fn scenarios() -> Vec<ScenarioView> {
            Scenario::gallery().collect()
        }

        /// The file below `course/` that a built-in scenario needs; `null` if the engine has it, or needs none.
        fn missingFile(scenario: String) -> Option<String> {
            CourseUnit::of_run(&scenario).filter(|it| it.text().is_none()).map(|it| it.path.into())
        }

        /// Gives the engine that file.
        fn addFile(path: String, text: String) -> () {
            Scenario::parse(&text).map_err(|_| format!("the file {path} is damaged"))?;
            CourseUnit::add_file(path, text);
        }

        /// The name of the scenario of a saved, a shared or a recorded run; '' if it has none.
        fn scenarioOf(recording: String) -> String {
            Session::from_text(&recording).map_or(String::new(), |it| it.0.run().simulation().options().scenario.clone())
        }

        /// The seeds of the variants of a teacher's homework; none for any other text.
        fn variantSeeds(text: String) -> Vec<u64> {
            Homework::parse(&text).map(|it| it.seeds()).unwrap_or_default()
        }

        /// The first mistake in one variant of a teacher's homework; '' if it has none.
        fn mistakeInVariant(text: String, seed: u64) -> String {
            Homework::parse(&text)?.mistake_in(seed)
        }

        /// The copy of a teacher's homework whose variants have these mistakes.
        fn copyForStudents(text: String, mistakes: Vec<String>) -> StudentCopy {
            Homework::parse(&text)?.for_students(&mistakes)?
        }

        /// A script as it is, or a lesson as others get it.
        fn textForOthers(text: String) -> String {
            if Lesson::is_lesson(&text) { Scenario::parse(&text)?.shared_text().into() } else { text }
        }

        /// The variant of a name without a list. Its seed is the same for each spelling of that name.
        fn variantOfName(name: String) -> Variant {
            Variant::of_name(&name)
        }

        /// Marks a submission against a teacher's file. With a reason, it gives the row of a broken one instead.
        fn mark(file: String, source: String, json: String, reason: String) -> Marks {
            let homework = Homework::parse(&file)?;
            if reason.is_empty() { homework.mark(&source, &json) } else { homework.broken(&source, &reason) }
        }

        /// These rows as a table with a head, and as a CSV file.
        fn markTable(file: String, rows: Vec<Marks>) -> (Vec<Marks>, String) {
            Homework::parse(&file)?.table(rows)
        }

        /// The versions of ShardScope and OpenRaft.
        fn versions() -> Versions {
            Versions { shardscope: VERSION, engine: SOURCE_DIGEST, openraft: OPENRAFT_VERSION }
        }
    }
}
