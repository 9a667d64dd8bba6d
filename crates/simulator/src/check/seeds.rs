//! Runs many seeds on all processors.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Barrier, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use super::trial::Detail;
use super::{Finding, Test};
use crate::failure::begin_check;

/// How often a check prints its progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// How many seeds that end in a defect of OpenRaft a check describes. It only counts the rest.
const MENTIONS_MAX: u64 = 3;
/// A check gives up when the seeds that ended in a defect of OpenRaft outnumber those that passed by this much.
const DEFECTS_AHEAD_MAX: u64 = 10;

/// With the default configuration, this many seeds exercise every call of the stores.
const COVERING_SEEDS: u64 = 10;

/// Which seeds a check runs. They start with 1.
#[derive(Clone, Copy)]
pub(crate) enum Seeds {
    Count(u64),
    /// As many as start within this time.
    Within(Duration),
}

/// What the seeds of a check have found so far.
struct Tally {
    passed: u64,
    /// The number of seeds that ended in a defect of OpenRaft.
    defects: u64,
    /// The failure with the smallest seed.
    first: Option<Finding>,
    /// When the check last printed its progress.
    reported: Instant,
}

impl Tally {
    fn goes_on(&self) -> bool {
        self.first.is_none() && self.defects < self.passed + DEFECTS_AHEAD_MAX
    }
}

impl Test {
    /// Runs these seeds, or the one that `SEED` or `SHOW` names.
    ///
    /// # Panics
    /// With a report, if a run finds a problem.
    pub(crate) fn check(&self, seeds: Seeds) {
        let number = begin_check();
        if let Ok(shown) = std::env::var("SHOW") {
            let wanted = std::env::var("SHOW_CHECK").map_or(1, |wanted| {
                wanted.parse().unwrap_or_else(|_| panic!("SHOW_CHECK={wanted} is not a number"))
            });
            if number == wanted {
                self.show(&shown);
            }
            self.name
                .say(format_args!("check {number} is skipped, because SHOW_CHECK is {wanted}."));
            return;
        }
        let started = Instant::now();
        let tally = Mutex::new(Tally { passed: 0, defects: 0, first: None, reported: started });
        let alone = std::env::var("SEED").ok();
        let alone = alone
            .map(|seed| seed.parse().unwrap_or_else(|_| panic!("SEED={seed} is not a number")));
        match alone {
            Some(seed) => self.add(
                &tally,
                Seeds::Count(1),
                self.examine(&self.trial_of(seed), Detail::None).1,
            ),
            None => {
                self.add(&tally, seeds, self.check_determinism(1));
                self.run_from(2, seeds, started, &tally);
            }
        }
        let Tally { passed, defects, first, .. } =
            tally.into_inner().expect("no thread panics with it");
        if let Some(finding) = first {
            panic!("{}", self.report(finding));
        }
        assert!(
            defects <= passed.max(1),
            "{defects} of {} seeds ended early because of OpenRaft or its configuration, so this check says little about the application",
            passed + defects
        );
        if let Some(missed) = self.coverage.missed_answers() {
            assert!(
                self.coverage.has_compared_answers(),
                "this check says nothing about the answers. {missed}"
            );
            self.name.say(missed);
        }
        if defects > 0 || matches!(seeds, Seeds::Within(_)) || started.elapsed() > PROGRESS_INTERVAL
        {
            let rest = if defects > 0 {
                format!(", and {defects} ended early because of OpenRaft or its configuration")
            } else {
                String::new()
            };
            let noun = if passed == 1 { "seed" } else { "seeds" };
            self.name.say(format_args!(
                "{passed} {noun} passed in {} s{rest}.",
                started.elapsed().as_secs()
            ));
        }
        if let Some(gap) = self.coverage.gap().filter(|_| passed >= COVERING_SEEDS) {
            self.name.say(gap);
        }
    }

    /// Runs seeds until one fails. All smaller seeds still finish, so the report does not depend on thread timing.
    fn run_from(&self, first: u64, seeds: Seeds, started: Instant, tally: &Mutex<Tally>) {
        let (next, workers) =
            (AtomicU64::new(first), thread::available_parallelism().map_or(1, usize::from));
        // Starting a thread takes a lock in the standard library, which a forked process must not inherit.
        let all_started = Barrier::new(workers);
        let work = || {
            all_started.wait();
            while tally.lock().is_ok_and(|tally| tally.goes_on()) {
                let seed = next.fetch_add(1, Ordering::Relaxed);
                match seeds {
                    Seeds::Count(count) if seed > count => return,
                    Seeds::Within(limit) if started.elapsed() > limit => return,
                    _ => self.add(tally, seeds, self.examine(&self.trial_of(seed), Detail::None).1),
                }
            }
        };
        thread::scope(|scope| (0..workers).for_each(|_| drop(scope.spawn(work))));
    }

    /// Counts a seed that has ended.
    fn add(&self, tally: &Mutex<Tally>, seeds: Seeds, finding: Option<Finding>) {
        let mut tally = tally.lock().expect("no thread panics with it");
        match finding {
            None => tally.passed += 1,
            Some(finding) if !self.counts(&finding) => {
                tally.defects += 1;
                if tally.defects <= MENTIONS_MAX {
                    self.mention(&finding);
                }
            }
            Some(finding) => {
                tally.first = tally
                    .first
                    .take()
                    .into_iter()
                    .chain([finding])
                    .min_by_key(|one| one.trial.seed);
            }
        }
        if tally.first.is_none() && tally.reported.elapsed() > PROGRESS_INTERVAL {
            tally.reported = Instant::now();
            let all = if let Seeds::Count(count) = seeds {
                format!(" of {count}")
            } else {
                String::new()
            };
            self.name.say(format_args!("{}{all} seeds passed so far.", tally.passed));
        }
    }

    /// Runs a seed twice, unless it fails. Returns its problem.
    ///
    /// # Panics
    /// With the first difference, if there is one.
    fn check_determinism(&self, seed: u64) -> Option<Finding> {
        let trial = self.trial_of(seed);
        let (one, finding) = self.examine(&trial, Detail::Events);
        if finding.is_some() {
            return finding;
        }
        let (other, finding) = self.examine(&trial, Detail::Events);
        let difference = (0..one.len().max(other.len())).find(|at| one.get(*at) != other.get(*at));
        let (None, Some(at)) = (&finding, difference) else { return finding };
        let [one, other] =
            [&one, &other].map(|events| events.get(at).map_or("the run has ended", String::as_str));
        panic!(
            "two runs with seed {seed} differ, so a failure could not be repeated. The first difference, in the simulator's \
             own events, whose terms and ids are not OpenRaft's:\n  {one}\n  {other}\n\
             Usual reasons: {}",
            if crate::system::SIMULATES_TOKIO {
                "the names or times of files, the id of the process, `/dev/urandom`, the processor's cycle counter, and something \
                 that runs share outside of their disks"
            } else {
                "the order of a HashMap, the system's time, random numbers that do not come from the request's `Rng`, and other threads"
            }
        );
    }
}
