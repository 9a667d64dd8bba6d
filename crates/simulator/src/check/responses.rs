//! Finds a nondeterministic `apply` without the test's help.
//!
//! OpenRaft 0.10 drops the responses of followers, so the replicas of one run cannot be compared. Instead, two runs
//! without faults get the same requests, at other times and with other random numbers.

use super::Test;
use super::trial::{Detail, Trial};
use crate::plan::Plan;

/// A single client sends its requests in the same order, whatever its pauses are.
const WORLDS: [&str; 2] =
    ["clients=1 burst=1 pause_ms=5 end_ms=3000", "clients=1 burst=1 pause_ms=25 end_ms=5000"];

impl Test {
    /// # Panics
    /// With the first entry that got two different responses.
    pub(super) fn compare_responses(&self) {
        let [one, other] = [0, 1].map(|salt| {
            let own = WORLDS[salt].parse().expect("it is a world");
            let plan =
                Plan { world: self.setup.bounds.world.clone().with(&own), faults: Vec::new() };
            let mut trial = Trial::new(1, plan);
            let run = |trial: &Trial| trial.run(&self.application, Detail::Responses(salt as u64));
            let outcome = run(&trial);
            if outcome.problem.is_some_and(|problem| problem.needs_workers()) {
                trial.plan.world = trial.plan.world.with_workers();
                return run(&trial).responses;
            }
            outcome.responses
        });
        let mut comparable = one.iter().zip(&other).take_while(|(one, other)| one.log == other.log);
        if let Some((one, other)) = comparable.find(|(one, other)| one.digest != other.digest) {
            panic!(
                "`apply` is not deterministic: two clusters with the same log gave different responses to entry {}.\n  {}\n  {}\n\
                 Usual reasons: the clock, random numbers, and the order of a HashMap. If your responses may differ, say what \
                 must not with `.same_state`.",
                one.index, one.text, other.text
            );
        }
    }
}
