//! What the seeds of a check have found so far.

use std::collections::{BTreeMap, BTreeSet};

use super::Finding;
use super::coverage::Coverage;
use crate::rule::DefectId;

#[derive(Default)]
pub(super) struct Tally {
    /// All seeds that have been started.
    pub(super) started: BTreeSet<u64>,
    pub(super) passed: u64,
    /// The number of seeds that ended in a defect of OpenRaft, which does not fail the test.
    pub(super) blamed_on_openraft: u64,
    /// The first limit of the simulator that a seed has reached.
    pub(super) limit: Option<Finding>,
    defects: BTreeMap<DefectId, Defect>,
    /// What the seeds that passed have tested.
    pub(super) coverage: Coverage,
}

/// The seeds whose problems have the same id.
pub(super) struct Defect {
    /// That of the smallest seed.
    pub(super) first: Finding,
    pub(super) seeds: u64,
    /// Whether the test tolerates it.
    pub(super) is_known: bool,
}

impl Tally {
    /// Returns whether no seed has had this defect before.
    pub(super) fn add_finding(&mut self, finding: &Finding, is_known: bool) -> bool {
        let new = || Defect { first: finding.clone(), seeds: 0, is_known };
        let defect = self.defects.entry(finding.problem.id.clone()).or_insert_with(new);
        if finding.trial.seed < defect.first.trial.seed {
            defect.first = finding.clone();
        }
        defect.seeds += 1;
        defect.seeds == 1
    }

    /// Removes the defects that only seeds after the first failure have shown. Which of those seeds have run depends on
    /// the timing of threads.
    pub(super) fn keep_first_failure(&mut self) {
        let first = self.failures().map(|finding| finding.trial.seed).min();
        self.defects.retain(|_, defect| defect.is_known || Some(defect.first.trial.seed) == first);
    }

    /// In the order of their first seeds.
    pub(super) fn defects(&self) -> Vec<&Defect> {
        let mut defects: Vec<_> = self.defects.values().collect();
        defects.sort_by_key(|defect| defect.first.trial.seed);
        defects
    }

    /// The first finding of each defect that fails the test.
    pub(super) fn failures(&self) -> impl Iterator<Item = &Finding> {
        self.defects.values().filter(|defect| !defect.is_known).map(|defect| &defect.first)
    }

    /// A line for each of these patterns of known defects that no seed has matched.
    pub(super) fn missing(&self, known: &[String]) -> Vec<String> {
        let missing = known.iter().filter(|known| !self.defects.keys().any(|id| id.matches(known)));
        missing
            .map(|id| format!("Known defect {id} did not occur: it is fixed, rare or mistyped."))
            .collect()
    }

    /// The number of seeds that have passed, or have ended in a defect.
    pub(super) fn ended(&self) -> u64 {
        let failed: u64 = self.defects.values().map(|defect| defect.seeds).sum();
        self.passed + self.blamed_on_openraft + failed
    }
}

/// Such as "1 seed" or "2 seeds".
pub(super) fn count_of(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
