//! Runs an application with many seeds, and turns the first problem into a report.

mod blame;
mod coverage;
mod defects;
mod seeds;
mod trial;

use std::cell::RefCell;
use std::panic::Location;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::LocalBoxFuture;
use shardscope_engine::shrink::remove_parts;
use shardscope_runtime::runtime::{Owner, Time};

use crate::application::Application;
use crate::cluster::Group;
use crate::failure::{Failure, TestName};
use crate::page;
use crate::problem::{Kind, Problem};
use crate::record::Record;
use crate::run::options::Options;
use crate::run::{Run, Start};
use crate::system::{AbortReason, RunThread};
use blame::Blame;
use coverage::Coverage;
use trial::{Detail, Outcome};

pub(crate) use seeds::Seeds;
pub(crate) use trial::{Faults, Trial};

/// The virtual time limit of a test's own steps.
const RUN_MAX: Duration = Duration::from_secs(3_600);

/// Each run with this problem takes half a minute.
const STALLED: Kind = Kind::Aborted(AbortReason::Stalled);

/// The runs of one test.
pub(crate) struct Test {
    application: Arc<dyn Application>,
    name: TestName,
    coverage: Coverage,
}

/// A run with a problem.
struct Finding {
    trial: Trial,
    problem: Problem,
    blame: Blame,
}

impl Finding {
    /// A run that hangs or ends its process has no film.
    fn can_be_shown(&self) -> bool {
        !matches!(self.problem.kind, Kind::Aborted(_))
    }
}

impl Test {
    #[track_caller]
    pub(crate) fn new(application: Arc<dyn Application>) -> Self {
        Self {
            application,
            name: TestName::current(Location::caller()),
            coverage: Coverage::default(),
        }
    }

    fn trial_of(&self, seed: u64) -> Trial {
        Trial { seed, faults: Faults::Plan(self.application.setup().plan(seed)) }
    }

    /// Runs a trial and prints its output. Returns its events, and its problem with the blame for it.
    fn examine(&self, trial: &Trial, detail: Detail) -> (Vec<String>, Option<Finding>) {
        let mut outcome = trial.run(&self.application, detail);
        // A forked process hangs if another test held a lock during the fork. That seldom happens twice.
        let kind = outcome.problem.as_ref().map(|found| &found.kind);
        if kind == Some(&STALLED) {
            self.name
                .say(format_args!("seed {} makes no progress. Trying it once more.", trial.seed));
        }
        if matches!(kind, Some(Kind::Aborted(_) | Kind::NoRecovery)) {
            outcome = trial.run(&self.application, detail);
        }
        let Outcome { problem, refusal, events, store_calls, comparisons, output, .. } = outcome;
        self.coverage.add(trial.seed, store_calls, comparisons);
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
        let blamed = |problem| Finding {
            blame: Blame::of(&self.application, trial, &problem),
            trial: trial.clone(),
            problem,
        };
        (events, problem.map(blamed))
    }

    /// Whether this fails the test. Otherwise it is only mentioned.
    fn counts(&self, finding: &Finding) -> bool {
        !finding.blame.is_openraft() || self.application.setup().fails_on_openraft_defects
    }

    fn failure(&self, Finding { trial, problem, blame }: &Finding) -> Failure {
        let text = blame.explain(self.application.setup().version, problem);
        Failure::new(trial.seed, Problem { text, ..problem.clone() }, trial.plan())
    }

    fn mention(&self, finding: &Finding) {
        let headline = self.failure(finding).headline().replace("\n\n", "\n");
        self.name.say(format_args!("{headline} It does not fail the test."));
    }

    /// Runs one trial. `page` names the file with the page of a failure.
    pub(crate) fn repeat(&self, trial: &Trial, page: &str) -> Result<(), Failure> {
        match self.examine(trial, Detail::None).1 {
            Some(finding) if self.counts(&finding) => Err(self.filmed(finding, page)),
            other => {
                other.inspect(|finding| self.mention(finding));
                self.coverage.missed_answers().inspect(|missed| self.name.say(missed));
                Ok(())
            }
        }
    }

    /// Reruns a failure to record a film, which is slower than a plain run. Only this run quotes entries and states.
    fn filmed(&self, mut finding: Finding, page: &str) -> Failure {
        if !finding.can_be_shown() {
            return self.failure(&finding);
        }
        let Outcome { problem, film, .. } =
            finding.trial.run(&self.application, Detail::Film(finding.problem.time));
        let Some(problem) = problem.filter(|problem| problem.kind == finding.problem.kind) else {
            let failure = self.failure(&finding);
            let text = "A second run with the same seed and faults did not fail like this, so something in the application does \
                        not follow from the seed";
            return Failure { problem: format!("{}.\n\n{text}", failure.problem), ..failure };
        };
        finding.problem = problem;
        let mut failure = self.failure(&finding);
        failure.save_page(&self.name, page, film);
        failure
    }

    /// Removes faults while the same problem remains. Returns whether the remaining faults are minimal.
    fn shorten(&self, finding: &mut Finding) -> bool {
        let (started, seed) = (Instant::now(), finding.trial.seed);
        let limit = self.application.setup().shortening;
        let (mut faults, mut is_minimal) = (self.failure(finding).faults, false);
        while !is_minimal && started.elapsed() < limit {
            is_minimal = true;
            remove_parts(faults.len(), |part| {
                if started.elapsed() > limit {
                    is_minimal = false;
                    return None;
                }
                let fewer = [&faults[..part.start], &faults[part.end..]].concat();
                let trial = Trial { seed, faults: Faults::Plan(fewer) };
                let problem = trial.run(&self.application, Detail::None).problem;
                (finding.problem, finding.trial) =
                    (problem.filter(|found| found.kind == finding.problem.kind)?, trial);
                (faults, is_minimal) = (self.failure(finding).faults, false);
                Some(faults.len())
            });
        }
        is_minimal
    }

    /// Prints the headline at once, then minimizes the faults and returns the full report.
    fn report(&self, mut finding: Finding) -> String {
        let (headline, limit) =
            (self.failure(&finding).headline(), self.application.setup().shortening.as_secs());
        self.name.say(headline);
        let searches = finding.problem.kind != STALLED;
        if searches && limit > 0 {
            self.name.say(format_args!(
                "Looking for the faults that matter. The search starts no new run after {limit} s."
            ));
        }
        let heading = match searches.then(|| self.shorten(&mut finding)) {
            None => "Faults that reproduce it".to_owned(),
            Some(true) => "Minimal faults that reproduce it".to_owned(),
            Some(false) => {
                "Faults that reproduce it (the search for fewer ran out of time)".to_owned()
            }
        };
        let can_show = finding.can_be_shown();
        let mut failure = self.filmed(finding, "seed");
        failure.save(&self.name);
        let mut report = String::new();
        failure
            .write_report(&mut report, &heading, can_show)
            .expect("writing to a String cannot fail");
        report
    }

    /// Shows a run in the browser until the process ends. `shown` is a seed, or the file of a failure.
    fn show(&self, shown: &str) {
        let (trial, is_shortened) = match shown.trim().parse() {
            Ok(seed) => (self.trial_of(seed), false),
            Err(_) => {
                let Failure { seed, faults, .. } = Failure::read(Path::new(shown));
                (Trial { seed, faults: Faults::Plan(faults) }, true)
            }
        };
        let failure = self.examine(&trial, Detail::None).1.map(|mut finding| {
            assert!(
                finding.can_be_shown(),
                "this run cannot be shown: {}",
                self.failure(&finding).headline()
            );
            if !is_shortened {
                self.name.say("This seed fails. Looking for the faults that matter.");
                self.shorten(&mut finding);
            }
            self.filmed(finding, "seed")
        });
        let faults = failure.as_ref().map_or(trial.plan(), |failure| &failure.faults);
        let faults =
            Some(faults.to_vec()).filter(|faults| faults != self.trial_of(trial.seed).plan());
        let failed = failure.as_ref().map(|failure| (failure.time, &*failure.problem));
        page::show(Arc::clone(&self.application), Options::new(trial.seed, faults), failed);
    }

    /// Runs a test's own steps. They may return anything, so the run stays in this process.
    pub(crate) fn run<T: 'static>(
        &self,
        seed: u64,
        steps: impl FnOnce(Group) -> LocalBoxFuture<'static, T>,
    ) -> Result<T, Failure> {
        let (application, options) =
            (Arc::clone(&self.application), Options::new(seed, Some(Vec::new())));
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
                    .report(Kind::Timeout, "the test did not end within an hour of virtual time");
            }
            run.group.observer().check().map(|problem| (problem, run.take_film()))
        });
        let Some((problem, film)) = found else {
            return Ok(result.take().expect("the test has ended"));
        };
        let version = self.application.setup().version;
        let text = Blame::without_reference(version, &problem).explain(version, &problem);
        let mut failure = Failure::new(seed, Problem { text, ..problem }, &[]);
        failure.save_page(&self.name, "run", film);
        Err(failure)
    }
}
