//! Chooses the seeds of a check, runs them on all processors, and gives the verdict.

use std::sync::{Mutex, MutexGuard, Once};
use std::time::{Duration, Instant};

use super::parallel::on_all_processors;
use super::tally::{Defect, Tally, count_of};
use super::test_name::begin_check;
use super::trial::Detail;
use super::{Examined, Test};
use crate::application::TestOption;
use crate::rule::Rule;
use crate::situation::Situation;

/// How often a check prints its progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(7);

/// How many seeds that end in a defect of OpenRaft a check describes. It only counts the rest.
const MENTIONS_MAX: u64 = 3;
/// A check gives up when the seeds that ended in a defect of OpenRaft outnumber the others by this much.
const DEFECTS_AHEAD_MAX: u64 = 10;
/// A failed check ends once this many seeds have shown no new defect.
const PATIENCE: u64 = 200;
/// For this many seeds in order, a check may add one that aims at a rare situation.
const SEEDS_PER_ADDED: u64 = 4;
/// How many seeds it adds for one situation. The test's options may rule that situation out.
const ADDED_MAX: u64 = 6;

/// Which seeds a check runs in order. They start with 1.
#[derive(Clone, Copy)]
pub(crate) enum Seeds {
    Count(u64),
    /// As many as start within this time.
    Within(Duration),
}

/// A check in progress.
struct Check<'a> {
    test: &'a Test,
    seeds: Seeds,
    started: Instant,
    tally: Mutex<Tally>,
    /// When it last printed its progress.
    reported: Mutex<Instant>,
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
        if cfg!(unoptimized) {
            static NOTICE: Once = Once::new();
            NOTICE.call_once(|| self.name.say("this build is not optimized, so seeds take several times as long as with `--release`."));
        }
        let started = Instant::now();
        let check =
            Check { test: self, seeds, started, tally: Mutex::default(), reported: started.into() };
        let alone = std::env::var("SEED").ok();
        let alone = alone
            .map(|seed| seed.parse().unwrap_or_else(|_| panic!("SEED={seed} is not a number")));
        let added = match alone {
            Some(seed) => {
                check.run(seed);
                0
            }
            None => check.run_all(),
        };
        let mut tally = check.tally();
        if let Some(limit) = &tally.limit {
            panic!("{}", self.failure(limit).headline());
        }
        if self.setup.fails_fast {
            tally.keep_first_failure();
        }
        if tally.failures().next().is_some() {
            panic!("{}", self.report(&tally, number));
        }
        let (passed, early) = (tally.passed, tally.blamed_on_openraft);
        assert!(
            early <= (tally.ended() - early).max(1),
            "{early} of {} seeds ended early because of known defects of OpenRaft, so this check says little about the application",
            tally.ended()
        );
        if alone.is_none() && passed > 0 && !self.setup.has(TestOption::SameState) {
            self.compare_responses();
        }
        if let Some(missed) = tally.coverage.missed_answers() {
            assert!(
                tally.coverage.has_compared_answers(),
                "this check says nothing about the answers. {missed}"
            );
            self.name.say(missed);
        }
        let mut lines = vec![check.outcome(&tally, added)];
        if passed > 0 {
            lines.extend(tally.coverage.summary(&self.setup));
        }
        for Defect { first, seeds, .. } in tally.defects() {
            let (id, seeds) = (&first.problem.id, count_of(*seeds, "seed"));
            lines
                .push(format!("Known defect {id} ended {seeds}, first seed {}.", first.trial.seed));
        }
        lines.extend(tally.missing(&self.setup.known_defects));
        let summary = lines.join("\n  ");
        assert!(
            passed > 0,
            "no seed ran to its end, so this check has no grounds to pass: {summary}"
        );
        self.name.say(summary);
    }
}

impl Check<'_> {
    fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().expect("no thread panics with it")
    }

    /// Returns the number of seeds that were added for rare situations.
    fn run_all(&self) -> u64 {
        self.check_determinism(1);
        // The rest of the time is for added seeds.
        self.run_in_order(match self.seeds {
            Seeds::Within(limit) => Seeds::Within(limit - limit / (SEEDS_PER_ADDED as u32 + 1)),
            count => count,
        });
        let added = self.steer();
        self.run_in_order(self.seeds);
        added
    }

    fn is_late(&self, seeds: Seeds) -> bool {
        matches!(seeds, Seeds::Within(limit) if self.started.elapsed() > limit)
    }

    /// Whether more seeds are worth their time, after the findings so far.
    fn is_promising(&self, tally: &Tally) -> bool {
        let stops = |rule| self.test.setup.fails_fast || rule == Rule::Stall;
        let early = tally.blamed_on_openraft;
        tally.limit.is_none()
            && !tally.failures().any(|finding| stops(finding.problem.id.rule))
            && early < tally.ended() - early + DEFECTS_AHEAD_MAX
    }

    fn run_in_order(&self, seeds: Seeds) {
        self.run_each(
            (1..).take_while(move |seed| !matches!(seeds, Seeds::Count(count) if *seed > count)),
            |seed, tally| {
                let newest = tally.failures().map(|finding| finding.trial.seed).max();
                !self.is_late(seeds) && newest.is_none_or(|newest| seed <= newest + PATIENCE)
            },
        );
    }

    /// Runs later seeds that aim at the situations that are still rare. It chooses them only between rounds, so that
    /// the timing of threads has no effect. Returns their number.
    fn steer(&self) -> u64 {
        let in_order = self.tally().started.len() as u64;
        let added = || self.tally().started.len() as u64 - in_order;
        for _ in 0..ADDED_MAX {
            let room = (in_order / SEEDS_PER_ADDED - added()) as usize;
            let tally = self.tally();
            let is_for =
                |aim, seed: &u64| Situation::of_seed(*seed) == aim && !tally.started.contains(seed);
            let rare = tally.coverage.rare(&self.test.setup).into_iter().take(room);
            let seeds: Vec<u64> =
                rare.filter_map(|aim| (1..).find(|seed| is_for(aim, seed))).collect();
            drop(tally);
            if seeds.is_empty() {
                break;
            }
            self.run_each(seeds.into_iter(), |_, _| !self.is_late(self.seeds));
        }
        added()
    }

    /// Runs those of the seeds that have not run yet, until `is_wanted` is false for one.
    fn run_each(
        &self,
        seeds: impl Iterator<Item = u64> + Send,
        is_wanted: impl Fn(u64, &Tally) -> bool + Sync,
    ) {
        let seeds = Mutex::new(seeds.peekable());
        let next = || {
            let (mut seeds, mut tally) = (seeds.lock().ok()?, self.tally());
            while seeds.next_if(|seed| tally.started.contains(seed)).is_some() {}
            let seed =
                seeds.next_if(|seed| self.is_promising(&tally) && is_wanted(*seed, &tally))?;
            tally.started.insert(seed);
            Some(seed)
        };
        on_all_processors(|| std::iter::from_fn(next).for_each(|seed| self.run(seed)));
    }

    fn run(&self, seed: u64) {
        self.add(seed, self.test.examine(&self.test.trial_of(seed), Detail::None));
    }

    /// Counts a seed that has ended.
    fn add(&self, seed: u64, Examined { finding, tested, .. }: Examined) {
        let (test, mut tally) = (self.test, self.tally());
        match finding {
            None => {
                tally.passed += 1;
                tally.coverage.add(seed, tested);
            }
            Some(finding) if finding.problem.is_limit() => _ = tally.limit.get_or_insert(finding),
            Some(finding) if !test.counts(&finding) => {
                tally.blamed_on_openraft += 1;
                if tally.blamed_on_openraft <= MENTIONS_MAX {
                    test.mention(&finding);
                }
            }
            Some(finding) => {
                let is_known =
                    test.setup.known_defects.iter().any(|id| finding.problem.id.matches(id));
                if tally.add_finding(&finding, is_known) && !is_known {
                    test.name.say(test.failure(&finding).headline());
                }
            }
        }
        let mut reported = self.reported.lock().expect("no thread panics with it");
        if reported.elapsed() > PROGRESS_INTERVAL {
            *reported = Instant::now();
            let (ended, passed) = (count_of(tally.ended(), "seed"), tally.passed);
            test.name.say(format_args!("{ended} so far, of which {passed} passed."));
        }
    }

    /// The first line of the summary of a check that has not failed.
    fn outcome(&self, tally: &Tally, added: u64) -> String {
        let (passed, ended) = (tally.passed, tally.ended());
        let of = if passed < ended { format!("{passed} of ") } else { String::new() };
        let (seeds, seconds) = (count_of(ended, "seed"), self.started.elapsed().as_secs());
        let mut text = format!("{of}{seeds} passed in {seconds} s.");
        if added > 0 {
            text += &format!(" The check added {added} of them, to aim at rare situations.");
        }
        if let early @ 1.. = tally.blamed_on_openraft {
            text += &format!(" {early} ended early because of known defects of OpenRaft.");
        }
        text
    }

    /// Runs a seed twice, unless it fails.
    ///
    /// # Panics
    /// With the first difference, if there is one.
    fn check_determinism(&self, seed: u64) {
        self.tally().started.insert(seed);
        let run = || self.test.examine(&self.test.trial_of(seed), Detail::Events);
        let first = run();
        if first.finding.is_some() {
            return self.add(seed, first);
        }
        if self.started.elapsed() > PROGRESS_INTERVAL {
            self.test.name.say(format_args!(
                "seed {seed} has passed, and runs again to check that it repeats. Less load is faster: `.world(\"clients=1\")`."
            ));
        }
        let second = run();
        let (one, other) = (&first.events, &second.events);
        let difference = (0..one.len().max(other.len())).find(|at| one.get(*at) != other.get(*at));
        let (None, Some(at)) = (&second.finding, difference) else { return self.add(seed, second) };
        let [one, other] =
            [one, other].map(|events| events.get(at).map_or("the run has ended", String::as_str));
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
