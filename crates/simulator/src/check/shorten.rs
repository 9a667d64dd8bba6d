//! Simplifies the plan of a failure while the same defect remains.

use std::time::{Duration, Instant};

use shardscope_engine::shrink::remove_parts;

use super::cuts::Cuts;
use super::trial::{Detail, Trial};
use super::{Finding, Test};
use crate::plan::Plan;

/// A simpler run counts as passed if it has not failed this many election timeouts after the original. Most of these
/// runs do pass, and would otherwise go on until their cluster has recovered.
const GRACE_TIMEOUTS: u32 = 3;

/// A search in progress. Its finding is the simplest so far.
struct Search<'a> {
    test: &'a Test,
    finding: &'a mut Finding,
    started: Instant,
    is_out_of_time: bool,
    /// The plans that have not shown the defect.
    rejected: Vec<Plan>,
}

impl Test {
    /// Returns whether the remaining faults are minimal: without any one of them, the defect is gone or comes later.
    pub(super) fn shorten(&self, finding: &mut Finding) -> bool {
        finding.drop_later_faults();
        let mut search = Search {
            test: self,
            finding,
            started: Instant::now(),
            is_out_of_time: false,
            rejected: Vec::new(),
        };
        search.make_cuts();
        search.remove_parts();
        let mut minimal: Option<Finding> = None;
        loop {
            while search.remove_single_faults() {}
            if search.is_out_of_time {
                // Minimal faults are worth more than the same faults in a simpler world.
                let count = search.plan().faults.len();
                let minimal = minimal.filter(|earlier| earlier.trial.plan.faults.len() == count);
                return minimal.map(|earlier| *finding = earlier).is_some();
            }
            minimal = Some(search.finding.clone());
            if !search.reset_settings() {
                return true;
            }
        }
    }
}

impl Search<'_> {
    fn plan(&self) -> &Plan {
        &self.finding.trial.plan
    }

    /// Runs the plan with a change, and keeps that if the defect remains.
    fn attempt(&mut self, change: impl FnOnce(&mut Plan)) -> bool {
        let mut plan = self.plan().clone();
        change(&mut plan);
        if plan == *self.plan() || self.rejected.contains(&plan) {
            return false;
        }
        self.is_out_of_time |= self.started.elapsed() >= self.test.setup.shortening;
        if self.is_out_of_time {
            return false;
        }
        let timeout = Duration::from_millis(self.test.setup.bounds.election_timeout_ms);
        let limit = self.finding.problem.time + timeout * GRACE_TIMEOUTS;
        let trial = Trial::new(self.finding.trial.seed, plan);
        let problem = trial.run(&self.test.application, Detail::Until(limit)).problem;
        let Some(problem) = problem.filter(|found| found.id == self.finding.problem.id) else {
            self.rejected.push(trial.plan);
            return false;
        };
        (self.finding.trial, self.finding.problem) = (trial, problem);
        self.finding.drop_later_faults();
        true
    }

    fn make_cuts(&mut self) {
        let mut cuts = Cuts::all();
        while let Some(left) = cuts.take_largest(&self.plan().faults) {
            self.attempt(|plan| plan.faults = left);
        }
    }

    fn remove_parts(&mut self) {
        remove_parts(self.plan().faults.len(), |part| {
            let is_removed = part.len() > 1 && self.attempt(|plan| drop(plan.faults.drain(part)));
            is_removed.then(|| self.plan().faults.len())
        });
    }

    /// Returns whether any was removed.
    fn remove_single_faults(&mut self) -> bool {
        let (mut at, count) = (0, self.plan().faults.len());
        while at < self.plan().faults.len() {
            at += usize::from(!self.attempt(|plan| drop(plan.faults.drain(at..=at))));
        }
        self.plan().faults.len() < count
    }

    /// Gives settings their defaults, except those of the test itself. Returns whether any has changed.
    fn reset_settings(&mut self) -> bool {
        let (before, own) = (self.plan().world.clone(), &self.test.setup.bounds.world);
        if !self.attempt(|plan| plan.world = own.clone()) {
            for setting in before.settings() {
                self.attempt(|plan| plan.world.set(setting, own.get(setting)));
            }
        }
        self.plan().world != before
    }
}
