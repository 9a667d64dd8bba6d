//! Runs an application with many seeds, and turns their problems into reports.

mod blame;
mod cargo;
mod coverage;
mod cuts;
mod defects;
mod parallel;
mod report;
mod responses;
mod seeds;
mod shorten;
mod tally;
mod test_name;
mod trial;

use std::cell::RefCell;
use std::panic::Location;
use std::path::Path;
use std::rc::Rc;
use std::sync::{Arc, Once};
use std::time::Duration;

use futures::future::LocalBoxFuture;
use shardscope_runtime::runtime::{Owner, Time};

use crate::application::{Application, Setup};
use crate::cluster::Group;
use crate::failure::{Failure, SavedFailure};
use crate::page::{self, film_page};
use crate::plan::Plan;
use crate::problem::Problem;
use crate::record::Record;
use crate::rule::Rule;
use crate::run::options::Options;
use crate::run::{Run, Start};
use crate::system::RunThread;
use blame::Blame;
use coverage::{Coverage, Tested};
use test_name::TestName;
use trial::{Detail, Outcome};

pub(crate) use seeds::Seeds;
pub(crate) use trial::Trial;

/// The virtual time limit of a test's own steps.
const RUN_MAX: Duration = Duration::from_secs(3_600);

/// The runs of one test.
pub(crate) struct Test {
    application: Arc<dyn Application>,
    setup: Setup,
    name: TestName,
    workers_notice: Once,
}

/// A run with a problem.
#[derive(Clone)]
struct Finding {
    trial: Trial,
    problem: Problem,
    blame: Blame,
}

/// What a run has shown.
struct Examined {
    /// With worker threads, if the application has needed them.
    trial: Trial,
    finding: Option<Finding>,
    events: Vec<String>,
    tested: Tested,
}

impl Finding {
    /// A run that hangs or ends its process has no film.
    fn can_be_shown(&self) -> bool {
        !self.problem.id.rule.is_abort() && !self.problem.is_limit()
    }

    #[expect(clippy::print_stderr, reason = "the test harness shows it as the test's own output")]
    fn print_backtrace(&self, backtrace: Option<String>) {
        if let Some(backtrace) = backtrace {
            eprintln!(
                "seed {}: {}\nstack backtrace:\n{backtrace}",
                self.trial.seed, self.problem.text
            );
        }
    }

    /// Keeps only the faults that came before the problem.
    fn drop_later_faults(&mut self) {
        let failed_ms = self.problem.time.since(Time::ZERO).as_millis();
        self.trial.plan.faults.retain(|timed| u128::from(timed.at_ms) <= failed_ms);
    }
}

impl Test {
    #[track_caller]
    pub(crate) fn new(application: Arc<dyn Application>) -> Self {
        let (setup, name) = (application.setup(), TestName::current(Location::caller()));
        Self { application, setup, name, workers_notice: Once::new() }
    }

    fn trial_of(&self, seed: u64) -> Trial {
        Trial::new(seed, Plan::of_seed(seed, &self.setup.bounds))
    }

    /// Runs a trial, prints its output, and attributes its problem to the application or to OpenRaft.
    fn examine(&self, trial: &Trial, detail: Detail) -> Examined {
        let mut outcome = trial.run(&self.application, detail);
        if self.setup.uses_tokio && outcome.problem.as_ref().is_some_and(Problem::needs_workers) {
            self.workers_notice.call_once(|| self.name.say(
                "a node needs a multi-threaded runtime, so its run starts again with one. `.world(\"worker_threads=2\")` saves that time.",
            ));
            let mut trial = trial.clone();
            trial.plan.world = trial.plan.world.with_workers();
            return self.examine(&trial, detail);
        }
        // A forked process hangs if another test held a lock during the fork. That seldom happens twice.
        let rule = outcome.problem.as_ref().map(|found| found.id.rule);
        if rule == Some(Rule::Stall) {
            self.name
                .say(format_args!("seed {} makes no progress. Trying it once more.", trial.seed));
        }
        if rule.is_some_and(|rule| rule.is_abort() || rule == Rule::NoRecovery) {
            outcome = trial.run(&self.application, detail);
        }
        let Outcome { problem, refusal, events, tested, output, .. } = outcome;
        #[expect(
            clippy::print_stdout,
            reason = "the test harness shows it as the test's own output"
        )]
        {
            print!("{output}");
        }
        if let (None, Some(refusal)) = (&problem, refusal) {
            panic!("{refusal}");
        }
        let blamed = |problem| {
            let blame = Blame::of(&self.application, trial, &problem);
            let mut finding = Finding { trial: trial.clone(), problem, blame };
            finding.drop_later_faults();
            finding
        };
        Examined { trial: trial.clone(), finding: problem.map(blamed), events, tested }
    }

    /// Whether this fails a check. Otherwise it is only mentioned, and the other seeds decide.
    fn counts(&self, finding: &Finding) -> bool {
        !finding.blame.is_known_defect() || self.setup.fails_on_openraft_defects
    }

    fn failure(&self, Finding { trial, problem, blame }: &Finding) -> Failure {
        Failure {
            seed: trial.seed,
            time: problem.time,
            problem: blame.explain(self.setup.version, problem),
            faults: trial.plan.faults.clone(),
            file: None,
            page: None,
        }
    }

    fn mention(&self, finding: &Finding) {
        let headline = self.failure(finding).headline().replace("\n\n", "\n");
        self.name.say(format_args!("{headline} It does not fail the test."));
    }

    /// Runs one trial. `page` names the file with the page of a failure.
    pub(crate) fn repeat(&self, trial: &Trial, page: &str) -> Result<(), Failure> {
        let Examined { finding, tested, .. } = self.examine(trial, Detail::None);
        if let Some(finding) = finding {
            return Err(self.filmed(finding, page));
        }
        let mut coverage = Coverage::default();
        coverage.add(trial.seed, tested);
        coverage.missed_answers().inspect(|missed| self.name.say(missed));
        Ok(())
    }

    /// Reruns a failure to record a film, which is slower than a plain run. Only this run quotes entries and states, and
    /// names files.
    fn filmed(&self, mut finding: Finding, page: &str) -> Failure {
        if !finding.can_be_shown() {
            return self.failure(&finding);
        }
        let Outcome { problem, film, backtrace, .. } =
            finding.trial.run(&self.application, Detail::Film(finding.problem.time));
        let Some(problem) = problem.filter(|problem| problem.id == finding.problem.id) else {
            let text = "A second run with the same seed and faults did not fail like this, so something in the application does \
                        not follow from the seed";
            let failure = self.failure(&finding);
            return Failure { problem: format!("{}.\n\n{text}", failure.problem), ..failure };
        };
        finding.problem = problem;
        finding.print_backtrace(backtrace);
        self.with_page(&finding, page, film)
    }

    /// Writes the standalone page that plays `film`.
    fn with_page(&self, finding: &Finding, name: &str, film: String) -> Failure {
        let (seed, time) = (finding.trial.seed, finding.problem.time);
        let page = (!film.is_empty()).then(|| film_page(&format!("Seed {seed}"), &[film], time));
        let page =
            page.and_then(|page| self.name.write_file(&format!("{name}-{seed}.html"), &page));
        Failure { page, ..self.failure(finding) }
    }

    /// Shows a run in the browser until the process ends. `shown` is a seed, or the file of a failure.
    fn show(&self, shown: &str) {
        let (trial, is_shortened) = match shown.trim().parse() {
            Ok(seed) => (self.trial_of(seed), false),
            Err(_) => {
                let saved = SavedFailure::read(Path::new(shown), &self.setup);
                (Trial::new(saved.failure.seed, saved.plan()), true)
            }
        };
        let Examined { mut trial, finding, .. } = self.examine(&trial, Detail::None);
        let failure = finding.map(|mut finding| {
            assert!(
                finding.can_be_shown(),
                "this run cannot be shown: {}",
                self.failure(&finding).headline()
            );
            if !is_shortened {
                self.name.say("This seed fails. Looking for the faults that matter.");
                self.shorten(&mut finding);
            }
            trial = finding.trial.clone();
            self.filmed(finding, "seed")
        });
        let plan = Some(trial.plan).filter(|plan| *plan != self.trial_of(trial.seed).plan);
        let failed = failure.as_ref().map(|failure| (failure.time, &*failure.problem));
        page::show(Arc::clone(&self.application), Options::new(trial.seed, plan), failed);
    }

    /// Runs a test's own steps. They may return anything, so the run stays in this process.
    pub(crate) fn run<T: 'static>(
        &self,
        seed: u64,
        steps: impl FnOnce(Group) -> LocalBoxFuture<'static, T>,
    ) -> Result<T, Failure> {
        let plan = Plan { world: self.setup.bounds.world.clone(), faults: Vec::new() };
        let (application, options) =
            (Arc::clone(&self.application), Options::new(seed, Some(plan.clone())));
        let start = Start {
            application,
            options,
            record: Record::with_film(Time::ZERO),
            catches_panics: false,
        };
        let (thread, result) = (Rc::new(RunThread::start(seed, true)), Rc::new(RefCell::new(None)));
        let found = thread.call(|| {
            let (mut run, ()) = Run::start(&thread, start, |group| {
                let (steps, result) = (steps(group.clone()), Rc::clone(&result));
                group
                    .runtime()
                    .spawn(Owner::WORLD, async move { drop(result.replace(Some(steps.await))) });
            });
            run.advance(Time::ZERO + RUN_MAX, || result.borrow().is_some());
            if result.borrow().is_none() {
                run.group
                    .observer()
                    .report(Rule::Timeout, "the test did not end within an hour of virtual time");
            }
            let found = run.group.observer().check();
            found.map(|found| (found, run.take_film(), run.record.backtrace.take()))
        });
        let Some((problem, film, backtrace)) = found else {
            return Ok(result.take().expect("the test has ended"));
        };
        let blame = Blame::without_reference(self.setup.version, &problem);
        let finding = Finding { trial: Trial::new(seed, plan), problem, blame };
        finding.print_backtrace(backtrace);
        Err(self.with_page(&finding, "run", film))
    }
}
