//! One run under load, in a process of its own.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_engine::script::Script;
use shardscope_runtime::runtime::Time;

use crate::application::Application;
use crate::cluster::Load;
use crate::fault::{StoreCall, TimedFault};
use crate::folder;
use crate::observer::Comparisons;
use crate::problem::{Kind, Problem};
use crate::record::Record;
use crate::run::options::Options;
use crate::run::{Run, Start};
use crate::system::{AbortReason, Aborted, Isolated, RunThread, STEP_MAX, isolated};

/// How long a script waits for an event.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// How many of the last lines of a dead process's output a report quotes.
const QUOTED_LINES: usize = 4;

/// The seed and the faults of a run.
#[derive(Clone)]
pub(crate) struct Trial {
    pub(crate) seed: u64,
    pub(crate) faults: Faults,
}

#[derive(Clone)]
pub(crate) enum Faults {
    Plan(Vec<TimedFault>),
    /// The text of a valid script.
    Script(String),
}

/// What a run records besides its problem.
#[derive(Clone, Copy)]
pub(crate) enum Detail {
    None,
    Events,
    /// A film, which shows every step shortly before this time. The problem then quotes entries and states.
    Film(Time),
}

/// The result of a run.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Outcome {
    pub(crate) problem: Option<Problem>,
    /// Why a command of the script was refused.
    pub(crate) refusal: Option<String>,
    pub(crate) events: Vec<String>,
    pub(crate) film: String,
    pub(crate) store_calls: BTreeSet<StoreCall>,
    pub(crate) comparisons: Comparisons,
    /// What the application has printed.
    #[serde(skip)]
    pub(crate) output: String,
}

impl Trial {
    pub(crate) fn plan(&self) -> &[TimedFault] {
        match &self.faults {
            Faults::Plan(plan) => plan,
            Faults::Script(_) => &[],
        }
    }

    pub(crate) fn run(&self, application: &Arc<dyn Application>, detail: Detail) -> Outcome {
        let run = |report: &mut dyn FnMut(Outcome)| {
            let thread = Rc::new(RunThread::start(self.seed, true));
            thread.call(|| {
                let (outcome, _run) = self.run_on(&thread, Arc::clone(application), detail);
                report(outcome);
            });
        };
        let Isolated { result, output } = isolated(run, folder::remove_all_of);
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
        let record = match (detail, &self.faults) {
            (Detail::Film(failed), _) => Record::with_film(failed),
            // A script waits for events.
            (_, Faults::Script(_)) => Record::with_reader(),
            (Detail::Events, _) => Record::with_events(),
            (Detail::None, _) => Record::default(),
        };
        let options = Options::new(self.seed, Some(self.plan().to_vec()));
        let start = Start { application, options, record, catches_panics: true };
        let (mut run, load) = Run::start(thread, start, |group| Load::start(group, false));
        let mut refusal = None;
        match &self.faults {
            Faults::Plan(plan) => load.plan_faults(plan.clone()),
            Faults::Script(text) => {
                let script = Script::parse(text).expect("it was read before");
                refusal = script.run(&mut run, WAIT_MAX).err().map(|error| error.to_string());
                load.end_faults_at(run.log().time());
            }
        }
        // The load reports a problem if the cluster does not recover in time.
        run.advance(Time::MAX, || load.is_over());
        let problem = run.group.observer().check();
        let events = run.record.events.take().unwrap_or_default();
        let events =
            events.iter().map(|event| format!("{} {:?}", event.time, event.kind)).collect();
        let (film, store_calls) = (run.take_film(), run.group.store_calls());
        let (comparisons, output) = (run.group.observer().comparisons(), String::new());
        (Outcome { problem, refusal, events, film, store_calls, comparisons, output }, run)
    }
}

fn problem_of(Aborted { time, node, call, reason }: Aborted, output: &str) -> Problem {
    let who = match (node, call) {
        (0, _) => "the test, a client or the simulator".to_owned(),
        (_, Some(call)) => format!("n{node}, in {call},"),
        (_, None) => format!("n{node}"),
    };
    let text = match &reason {
        AbortReason::Stalled => format!(
            "{who} made no progress for {} s of real time. It is in an endless loop, or it waits for something that is not \
             simulated, such as a socket, a pipe or another process",
            STEP_MAX.as_secs()
        ),
        AbortReason::Deadlock => format!(
            "{who} blocks the thread of its runtime, and none of its other threads can release it. It may wait for a lock that \
             another task holds across an `await`, for a task, or for a thread that was started before the run"
        ),
        AbortReason::Exited(status) => {
            let lines: Vec<_> = output.lines().filter(|line| !line.trim().is_empty()).collect();
            let last = lines[lines.len().saturating_sub(QUOTED_LINES)..].join("\n  ");
            let quote = if last.is_empty() { last } else { format!(". It had printed:\n  {last}") };
            format!("{who} ended the process of the run ({status}){quote}")
        }
    };
    Problem { time, kind: Kind::Aborted(reason), text }
}
