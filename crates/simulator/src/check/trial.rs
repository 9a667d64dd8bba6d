//! One run under load, in a process of its own.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_engine::script::Script;
use shardscope_runtime::runtime::Time;

use super::coverage::Tested;
use crate::application::Application;
use crate::cluster::Load;
use crate::folder;
use crate::plan::Plan;
use crate::problem::Problem;
use crate::record::{Record, Response};
use crate::rule::{Call, Rule};
use crate::run::options::Options;
use crate::run::{Run, Start};
use crate::system::{AbortReason, Aborted, Isolated, RunThread, STEP_MAX, isolated};
use crate::world::Setting;

/// How long a script waits for an event.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// How many of the last lines of a dead process's output a report quotes.
const QUOTED_LINES: usize = 4;

/// What determines a run.
#[derive(Clone)]
pub(crate) struct Trial {
    pub(crate) seed: u64,
    pub(crate) plan: Plan,
    /// The text of a valid script, which takes the place of the plan's faults.
    pub(crate) script: Option<String>,
}

/// What a run records besides its problem.
#[derive(Clone, Copy)]
pub(super) enum Detail {
    None,
    /// Nothing either, and the run is cut short at this time.
    Until(Time),
    Events,
    /// The responses to clients. The salt changes the application's random numbers, but not its requests.
    Responses(u64),
    /// A film, which shows every step shortly before this time. The problem then quotes entries and states.
    Film(Time),
}

impl Detail {
    fn salt(self) -> u64 {
        if let Self::Responses(salt) = self { salt } else { 0 }
    }
}

/// The result of a run.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Outcome {
    pub(super) problem: Option<Problem>,
    /// Why a command of the script was refused.
    pub(super) refusal: Option<String>,
    pub(super) events: Vec<String>,
    pub(super) responses: Vec<Response>,
    pub(super) film: String,
    pub(super) backtrace: Option<String>,
    pub(super) tested: Tested,
    /// What the application has printed.
    #[serde(skip)]
    pub(super) output: String,
}

impl Trial {
    pub(crate) fn new(seed: u64, plan: Plan) -> Self {
        Self { seed, plan, script: None }
    }

    pub(super) fn run(&self, application: &Arc<dyn Application>, detail: Detail) -> Outcome {
        let run = |report: &mut dyn FnMut(Outcome)| {
            let thread = Rc::new(RunThread::start(self.seed ^ detail.salt(), true));
            thread.call(|| {
                let (outcome, _run) = self.run_on(&thread, Arc::clone(application), detail);
                report(outcome);
            });
        };
        let Isolated { result, output } = isolated(self.seed, run, folder::remove_all_of);
        let problem =
            |aborted| Outcome { problem: Some(problem_of(aborted, &output)), ..Outcome::default() };
        let outcome = result.unwrap_or_else(problem);
        Outcome { output, ..outcome }
    }

    fn run_on(
        &self,
        thread: &Rc<RunThread>,
        application: Arc<dyn Application>,
        detail: Detail,
    ) -> (Outcome, Run) {
        let record = match (detail, &self.script) {
            (Detail::Film(failed), _) => Record::with_film(failed),
            // A script waits for events.
            (_, Some(_)) => Record::with_reader(),
            (Detail::Events, _) => Record::with_events(),
            (Detail::Responses(salt), _) => Record::with_responses(salt),
            (Detail::None | Detail::Until(_), _) => Record::default(),
        };
        let options = Options::new(self.seed, Some(self.plan.clone()));
        let start = Start { application, options, record, catches_panics: true };
        let (mut run, load) = Run::start(thread, start, |group| Load::start(group, false));
        let mut refusal = None;
        match &self.script {
            None => load.plan_faults(&self.plan),
            Some(text) => {
                let script = Script::parse(text).expect("it was read before");
                refusal = script.run(&mut run, WAIT_MAX).err().map(|error| error.to_string());
                load.end_faults_at(run.log().time());
            }
        }
        // The load reports a problem if the cluster does not recover in time.
        run.advance(if let Detail::Until(limit) = detail { limit } else { Time::MAX }, || {
            load.is_over()
        });
        let problem = run.group.observer().check();
        let events = run.record.events.take().unwrap_or_default();
        let events =
            events.iter().map(|event| format!("{} {:?}", event.time, event.kind)).collect();
        let (group, film) = (&run.group, run.take_film());
        let tested = Tested {
            situations: group.situations(),
            entries: group.observer().applied_count(),
            has_files: group.has_files(),
            has_changed_state: group.observer().states.has_changed(),
            answers: group.observer().comparisons(),
            sockets: group.sockets_tested(problem.is_none()),
            has_power_loss: self.plan.world.is_on(Setting::PowerLoss),
        };
        let (backtrace, output) = (run.record.backtrace.take(), String::new());
        let responses = run.record.responses.take().unwrap_or_default();
        (Outcome { problem, refusal, events, responses, film, backtrace, tested, output }, run)
    }
}

fn problem_of(Aborted { time, node, call, reason }: Aborted, output: &str) -> Problem {
    let who = match (node, call.as_deref().map(Call)) {
        (0, _) => "the test, a client or the simulator".to_owned(),
        (_, Some(call)) => format!("n{node}, in {call},"),
        (_, None) => format!("n{node}"),
    };
    let (rule, text) = match reason {
        AbortReason::Limit(limit) => return Problem::of_limit(time, node, limit),
        AbortReason::Stalled => (
            Rule::Stall,
            format!(
                "{who} made no progress for {} s of real time. It is in an endless loop, or it waits for something that is not \
             simulated, such as a socket, a pipe or another process",
                STEP_MAX.as_secs()
            ),
        ),
        AbortReason::Deadlock => (
            Rule::Deadlock,
            format!(
                "{who} blocks the thread of its runtime, and none of its other threads can release it. It may wait for a lock that \
             another task holds across an `await`, for a task, or for a thread that was started before the run"
            ),
        ),
        AbortReason::Exited(status) => {
            let lines: Vec<_> = output.lines().filter(|line| !line.trim().is_empty()).collect();
            let last = lines[lines.len().saturating_sub(QUOTED_LINES)..].join("\n  ");
            let quote = if last.is_empty() { last } else { format!(". It had printed:\n  {last}") };
            (Rule::Exit, format!("{who} ended the process of the run ({status}){quote}"))
        }
    };
    Problem { time, id: rule.at(call.unwrap_or_default()), text }
}
