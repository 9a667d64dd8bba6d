//! Answers the calls that the page's worker makes to its engine. The class `Engine` of `shardscope-web` has the same methods.
//!
//! The page goes back by itself, with the film of the run. So there are no keyframes, and each answer brings what the film has
//! got since.

use std::time::{Duration, Instant};

use openraft_simulator_base::cluster::{RunOptions as _, SimulatedCluster as _};
use openraft_simulator_base::command::Command;
use openraft_simulator_base::difference::RunSummary;
use openraft_simulator_base::error::Error;
use openraft_simulator_base::export::Export;
use openraft_simulator_base::moment::{Moment, SeekTarget};
use openraft_simulator_base::replay::{
    CauseSearchView, ChangedReplay, DecisionSearchView, MeasuredReplay, Question, ReplayComparison,
    ReplayFrom, ReplayOutcome, ReplayStatistics, ReplaySummary, Setting,
};
use openraft_simulator_base::report::{ReplayFindings, Report, ReportView};
use openraft_simulator_base::run::{StopConditions, StopReason};
use openraft_simulator_base::runtime::{Time, nanos};
use openraft_simulator_base::script::Script;
use openraft_simulator_base::session;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{BEFORE_FAILURE, film_page};
use crate::cluster::commands;
use crate::options::Options;
use crate::quiet::catch_panic;
use crate::run::Run;
use crate::version::OPENRAFT;

type Session = session::Session<Run>;
type Recording = openraft_simulator_base::cluster::Recording<Options>;
type ReplayPlan = openraft_simulator_base::replay::ReplayPlan<Options>;
type ScriptFile = openraft_simulator_base::script::ScriptFile<Options>;

/// How long after it the timeline ends at first, so that the failure is on it.
const AFTER_FAILURE: Duration = Duration::from_millis(1);
/// Where the page opens if the run does not fail: after all faults, when the clients write again.
const CALM: Duration = Duration::from_millis(8_500);

/// How to start a run, as the page asks for it.
#[derive(Deserialize)]
struct StartOptions {
    seed: String,
}

/// The run that the page shows, with its branches.
pub(super) struct Player {
    /// The run that it opened with.
    first: Options,
    /// Where it goes first, and where it opens.
    opening: [SeekTarget; 2],
    session: Session,
    /// The number of the film. Each run that starts has a new one.
    film: u64,
    /// All parts of the film, for a file.
    parts: Vec<String>,
}

/// Declares calls like the methods of the class `Engine`. Their bodies may use `?`.
macro_rules! calls {
    ($name:expr, $arguments:expr; $(fn $call:ident($($argument:ident: $type:ty),*) $body:block)*) => {{
        let mut arguments = $arguments.into_iter();
        match $name {
            $(stringify!($call) => {
                $(let $argument: $type = read(arguments.next())?;)*
                Ok(json!($body))
            })*
            name => Err(format!("your own application has no {name} here")),
        }
    }};
}

fn read<T: DeserializeOwned>(value: Option<Value>) -> Result<T, String> {
    serde_json::from_value(value.unwrap_or_default()).map_err(|e| format!("invalid argument: {e}"))
}

#[expect(clippy::needless_pass_by_value, reason = "`map_err` passes it so")]
fn text(error: impl ToString) -> String {
    error.to_string()
}

fn read_seed(seed: &str) -> Result<u64, String> {
    let error =
        || format!("the seed must be a whole number from 0 to {}, not \"{seed}\"", u64::MAX);
    seed.trim().parse().map_err(|_| error())
}

/// Splits a call into its name and its arguments.
pub(super) fn parse(call: &str) -> Option<(String, Vec<Value>)> {
    let mut call: Vec<Value> = serde_json::from_str(call).ok()?;
    let name = call.first()?.as_str()?.to_owned();
    Some((name, call.split_off(1)))
}

/// The answer as the page reads it.
pub(super) fn written(answer: Result<Value, String>, film: &str) -> String {
    match answer {
        Ok(value) if film.is_empty() => format!("{{\"value\":{value}}}"),
        Ok(value) => format!("{{\"value\":{value},\"film\":{film}}}"),
        Err(error) => json!({ "error": error }).to_string(),
    }
}

/// The calls that need no run. Other threads answer them, several at once.
pub(super) const WITHOUT_RUN: [&str; 22] = [
    "versions",
    "commands",
    "commandReference",
    "scenarios",
    "scriptTitle",
    "changePlan",
    "experiments",
    "countermeasures",
    "outcomeWithSeed",
    "measureWithSeed",
    "summaryWithSeed",
    "exportRecording",
    "readRecording",
    "outcomeFrom",
    "startDecisionSearch",
    "continueDecisionSearch",
    "startCauseSearch",
    "continueCauseSearch",
    "summarizeReplays",
    "countSlowerReplays",
    "compareReplays",
    "replayStatistics",
];

#[allow(non_snake_case, reason = "the names are those of JavaScript")]
pub(super) fn answer_without_run(name: &str, arguments: Vec<Value>) -> Result<Value, String> {
    calls! { name, arguments;
        fn versions() {
            json!({ "shardscope": env!("CARGO_PKG_VERSION"), "engine": "", "openraft": OPENRAFT })
        }
        fn commands() { commands::names() }
        fn commandReference() {
            let known = |line: &&_| -> bool {
                let openraft_simulator_base::script::CommandReference { example, .. } = line;
                let name = example.split(' ').next().unwrap_or_default();
                commands::names().contains(&name)
            };
            let lines = Script::reference().iter().filter(known).map(|line| {
                let own = |text: &str| text.replace("shard_a", "group");
                json!({ "topic": line.topic, "example": own(line.example), "does": own(line.does) })
            });
            lines.collect::<Vec<_>>()
        }
        fn scenarios() { Value::Array(Vec::new()) }
        fn scriptTitle(script: String) {
            ScriptFile::parse(&script).map_err(text)?.script.title().unwrap_or_default().to_owned()
        }
        fn changePlan(plan: String, change: String) {
            let plan = ReplayPlan::from_text(&plan).map_err(text)?;
            plan.with_change(&change).map_err(text)?.to_text()
        }
        fn countermeasures(plan: String) {
            ReplayPlan::from_text(&plan).map_err(text)?.countermeasures()
        }
        fn experiments(plan: String) { ReplayPlan::from_text(&plan).map_err(text)?.experiments() }
        fn outcomeWithSeed(plan: String, seed: String) {
            ReplayPlan::from_text(&plan).map_err(text)?.replay(read_seed(&seed)?).map_err(text)?
        }
        fn measureWithSeed(plan: String, seed: String) {
            ReplayPlan::from_text(&plan).map_err(text)?.measure(read_seed(&seed)?).map_err(text)?
        }
        fn summaryWithSeed(plan: String, seed: String) {
            let plan = ReplayPlan::from_text(&plan).map_err(text)?;
            plan.summary(read_seed(&seed)?).map_err(text)?.to_text()
        }
        fn exportRecording(recording: String, format: Export, span_ns: f64) {
            let recording = Recording::from_text(&recording).map_err(text)?;
            let end_ns = recording.end.time_ns;
            let period = end_ns.saturating_sub(span_ns as u64)..=end_ns;
            format.render_recording(&recording, period).map_err(text)?
        }
        fn readRecording(recording: String) {
            let run = at_end(&recording)?;
            let plan = ReplayPlan::from_run(run.run().simulation());
            let experiments = plan.experiments();
            json!({ "recording": recording, "plan": plan.to_text(), "experiments": experiments, "branch": 0 })
        }
        fn outcomeFrom(recording: String, plan: String, from: SeekTarget, seed_offset: u32) {
            let mut run = Session::open(&Recording::from_text(&recording).map_err(text)?).map_err(text)?;
            run.advance(from, StopConditions::default(), || true).map_err(text)?;
            let plan = ReplayPlan::from_text(&plan).map_err(text)?;
            run.replay_from_here(&plan, seed_offset.into()).map_err(text)?
        }
        fn startDecisionSearch(recording: String, question: Question) {
            let run = at_end(&recording)?;
            DecisionSearchView::start(question, run.run().simulation())
        }
        fn startCauseSearch(plan: String, outcome: MeasuredReplay) {
            let removals = ReplayPlan::from_text(&plan).map_err(text)?.removals();
            CauseSearchView::start(&outcome, removals)
        }
        fn continueCauseSearch(state: String, replays: Vec<ChangedReplay>) {
            CauseSearchView::resume(&state, &replays).map_err(text)?
        }
        fn continueDecisionSearch(state: String, replays: Vec<ReplayFrom>) {
            DecisionSearchView::resume(&state, &replays).map_err(text)?
        }
        fn summarizeReplays(outcomes: Vec<ReplayOutcome>) { ReplaySummary::of(outcomes.iter()) }
        fn countSlowerReplays(outcomes: Vec<ReplayOutcome>) {
            outcomes.first().map_or(0, |own| ReplaySummary::slower_than(&outcomes, own))
        }
        fn compareReplays(before: Vec<ReplayOutcome>, after: Vec<ReplayOutcome>) {
            ReplayComparison::between(&before, &after)
        }
        fn replayStatistics(outcomes: Vec<ReplayOutcome>) { ReplayStatistics::of(&outcomes) }
    }
}

/// The run of a recording at its end.
fn at_end(recording: &str) -> Result<Session, String> {
    let recording = Recording::from_text(recording).map_err(text)?;
    let mut session = Session::open(&recording).map_err(text)?;
    session.advance(recording.end_target(), StopConditions::default(), || true).map_err(text)?;
    Ok(session)
}

impl Player {
    /// The run stands at its start.
    pub(super) fn new(first: Options, failed: Option<Time>) -> Self {
        let session = Session::new(&first).expect("the test has run it");
        let (end, before) = match failed {
            Some(time) => (time + AFTER_FAILURE, BEFORE_FAILURE + AFTER_FAILURE),
            None => (Time::ZERO + CALM, Duration::ZERO),
        };
        let opens_at = end.as_nanos().saturating_sub(nanos(before));
        let opening = [end.as_nanos(), opens_at].map(SeekTarget::Time);
        Self { first, opening, session, film: 1, parts: Vec::new() }
    }

    /// Answers a call.
    pub(super) fn answer(&mut self, call: &str) -> String {
        let Some((name, arguments)) = parse(call) else {
            return written(Err("a call is a list that begins with its name".into()), "");
        };
        let answer = catch_panic(|| self.call(&name, arguments));
        let answer = answer.unwrap_or_else(|text| Err(format!("the simulator panicked: {text}")));
        let part = self.run().take_film();
        let branch = self.session.tree().current().id;
        let film = format!("{{\"id\":{},\"branch\":{branch},\"part\":{part}}}", self.film);
        self.parts.push(part);
        written(answer, &film)
    }

    fn run(&self) -> &Run {
        self.session.run().simulation()
    }

    fn replace(&mut self, session: Session) {
        self.session = session;
        self.begin_film();
    }

    fn begin_film(&mut self) {
        self.film += 1;
        self.parts.clear();
    }

    fn start_script(&mut self, options: &Options, script: &str) -> Result<(), String> {
        let file = ScriptFile::parse(script).map_err(text)?;
        let mut session = Session::new(&file.options_from(options).map_err(text)?).map_err(text)?;
        session.run_script(file.script).map_err(text)?;
        self.replace(session);
        Ok(())
    }

    /// The options for a seed. The first one keeps the faults with which the page was opened.
    fn options(&self, seed: &str) -> Result<Options, String> {
        let seed = read_seed(seed)?;
        let is_first = seed == self.first.seed;
        Ok(if is_first { self.first.clone() } else { Options::new(seed, None) })
    }

    #[allow(non_snake_case, reason = "the names are those of JavaScript")]
    fn call(&mut self, name: &str, arguments: Vec<Value>) -> Result<Value, String> {
        let unknown = |branch: u32| text(Error::NoSuchBranch(branch));
        calls! { name, arguments;
            fn start(options: StartOptions) {
                let options = self.options(&options.seed)?;
                self.replace(Session::new(&options).map_err(text)?);
            }
            fn startScript(options: StartOptions, script: String) {
                let options = self.options(&options.seed)?;
                self.start_script(&options, &script)?;
            }
            fn opening() { self.opening }
            fn restart(script: Option<String>) {
                match script {
                    Some(script) => {
                        let options = self.run().options().clone();
                        self.start_script(&options, &script)?;
                    }
                    None => {
                        let session = self.session.restarted().map_err(text)?;
                        self.replace(session);
                    }
                }
            }
            fn openRecording(recording: String) {
                let recording = Recording::from_text(&recording).map_err(text)?;
                self.replace(Session::open(&recording).map_err(text)?);
            }
            fn save() { self.session.to_text() }
            fn reopen(saved: String) {
                let (session, at) = Session::reopen(&saved).map_err(text)?;
                self.replace(session);
                at
            }
            fn startReplay(plan: String, seed: String) {
                let plan = ReplayPlan::from_text(&plan).map_err(text)?;
                let (options, script) = plan.for_seed(read_seed(&seed)?);
                let mut session = Session::new(&options).map_err(text)?;
                session.run_script(script).map_err(text)?;
                self.replace(session);
            }
            fn position() { self.session.position(StopReason::TargetReached) }
            fn advance(target: SeekTarget, stops: StopConditions, sliceMs: Option<f64>) {
                let slice = Duration::from_secs_f64(sliceMs.unwrap_or(f64::from(u32::MAX)) / 1e3);
                let started = Instant::now();
                let stop = self.session.advance(target, stops, || started.elapsed() < slice);
                self.session.position(stop.map_err(text)?)
            }
            fn rerun(branch: u32) {
                self.session.rerun(branch).map_err(text)?;
                self.begin_film();
            }
            fn submit(command: Command) { self.session.submit(command).map_err(text)? }
            fn runScript(script: String) {
                let file = ScriptFile::parse(&script).map_err(text)?;
                file.check_run(self.run().options()).map_err(text)?;
                self.session.run_script(file.script).map_err(text)?;
            }
            fn continueWithSeed(plan: String, seed_offset: u32) {
                let plan = ReplayPlan::from_text(&plan).map_err(text)?;
                self.session.continue_with_salt(&plan, seed_offset.into()).map_err(text)?;
            }
            fn beforeLastCommand(moment: Moment) { self.session.last_command_before(moment) }
            fn branchWithoutRest() { self.session.branch_without_later_commands().map_err(text)? }
            fn head(branch: Option<u32>) {
                let branch = branch.unwrap_or(self.session.tree().current().id);
                let found = self.session.tree().branch(branch).ok_or_else(|| unknown(branch))?;
                SeekTarget::Moment(found.head)
            }
            fn branches() { self.session.branches() }
            fn renameBranch(branch: u32, name: String) {
                self.session.tree_mut().rename(Some(branch), &name);
            }
            fn removeBranch(branch: u32) { self.session.tree_mut().remove(branch)? }
            fn compareBranches(branch: u32, with: u32) {
                self.session.compare_branches(branch, with).map_err(text)?
            }
            fn compareWithSummary(summary: String) {
                let summary = RunSummary::from_text(&summary).map_err(text)?;
                self.session.compare_results_with(&summary)
            }
            fn summary() { RunSummary::of(self.run()).to_text() }
            fn causesOf(event: u64) { self.run().log().causes_of(event) }
            fn recording(whole: bool) {
                let recording =
                    if whole { self.session.recording() } else { self.run().recording() };
                recording.to_text()
            }
            fn page() {
                let title = format!("Seed {}", self.run().options().seed());
                film_page(&title, &self.parts, self.run().log().time())
                    .ok_or("the files of the page are missing")?
            }
            fn script() { self.session.script() }
            fn completeScript(script: String) {
                ScriptFile::complete(&script, self.run().options()).map_err(text)?
            }
            fn incidentReport(found: ReplayFindings) { ReportView::from(Report::of(self.run(), &found, None)) }
            fn settings() { Setting::all(self.run().options()) }
            fn replayPlan() { ReplayPlan::from_run(self.run()).to_text() }
        }
    }
}
