//! Finds the commands that caused an outcome: replays the run without each of them, with many seeds.
//!
//! If the outcome stays away without a command, that command is a cause, however long before it was given. If several commands were
//! each enough, no single one is missed. So the search then leaves out more and more of the others, as long as the outcome stays:
//! the rest explains it.
//!
//! The search only holds data, as a [`DecisionSearch`](super::DecisionSearch) does: the caller runs the replays.

use serde::{Deserialize, Serialize};

use super::{ConfidenceInterval, MeasuredReplay, Removal, Symptom};

/// Replays without each command before the search draws a conclusion.
const FIRST_SAMPLE: u32 = 12;
/// Replays of the run itself, and without each command that is a cause.
const FULL_SAMPLE: u32 = 40;

/// A search for the commands that caused an outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CauseSearch {
    symptom: Symptom,
    /// The replays with all commands.
    unchanged: ReplayCount,
    /// The replays without each command, in the order of the commands.
    removals: Vec<RemovedCommand>,
    /// The commands that can be left out together.
    left_out: Vec<u32>,
    /// The trials so far: first all other commands at once, then one after the other.
    trials: usize,
    /// The replays of the current trial.
    trial: ReplayCount,
}

/// The replays of a run without one of its commands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct RemovedCommand {
    /// The command.
    pub removal: Removal,
    /// The replays without it.
    pub replays: ReplayCount,
}

/// How many replays had the symptom.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct ReplayCount {
    /// All replays.
    pub all: u32,
    /// The replays in which no command was refused. Only these count.
    pub counted: u32,
    /// Those of them that had the outcome.
    pub matching: u32,
}

/// Replays that a [`CauseSearch`] needs, with consecutive seeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct ChangedReplays {
    /// The change, as [`ReplayPlan::with_change`](super::ReplayPlan::with_change) reads it; empty for the run itself.
    pub change: String,
    /// What to add to the run's seed for the first one.
    pub first_seed_offset: u32,
    /// How many replays.
    pub count: u32,
}

impl ReplayCount {
    fn add(&mut self, is_match: Option<bool>) {
        self.all += 1;
        self.counted += u32::from(is_match.is_some());
        self.matching += u32::from(is_match == Some(true));
    }

    /// Whether the outcome is rarer in all possible replays than in those of `other`, with 95 % confidence.
    fn is_rarer_than(self, other: Self) -> bool {
        let interval = |count: Self| ConfidenceInterval::of(count.matching, count.counted);
        self.counted > 0 && interval(self).high < interval(other).low
    }

    fn missing(self, change: &str, sample: u32) -> Option<ChangedReplays> {
        let count = sample.checked_sub(self.all).filter(|count| *count > 0)?;
        Some(ChangedReplays { change: change.into(), first_seed_offset: self.all, count })
    }
}

impl CauseSearch {
    /// Starts a search; `None` if nothing went wrong in the run, or if there is no command to remove.
    #[must_use]
    pub fn new(outcome: &MeasuredReplay, removals: Vec<Removal>) -> Option<Self> {
        let symptom = Symptom::of(outcome)?;
        let removed = |removal| RemovedCommand { removal, replays: ReplayCount::default() };
        let removals: Vec<RemovedCommand> = removals.into_iter().map(removed).collect();
        let [unchanged, trial] = [ReplayCount::default(); 2];
        let search = Self { symptom, unchanged, removals, left_out: Vec::new(), trials: 0, trial };
        Some(search).filter(|search| !search.removals.is_empty())
    }

    /// The search as text.
    #[must_use]
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("plain data without maps always has a JSON form")
    }

    /// Reads the text of [`to_text`](Self::to_text).
    ///
    /// # Errors
    /// If the text is damaged.
    pub fn from_text(text: &str) -> serde_json::Result<Self> {
        serde_json::from_str(text)
    }

    /// What the search calls a failure like that of the run.
    #[must_use]
    pub fn symptom(&self) -> Symptom {
        self.symptom
    }

    /// The replays of the run itself, with other seeds.
    #[must_use]
    pub fn unchanged(&self) -> ReplayCount {
        self.unchanged
    }

    /// The replays without each command.
    #[must_use]
    pub fn removals(&self) -> &[RemovedCommand] {
        &self.removals
    }

    /// The commands without which the outcome is rarer, in the order in which they were given.
    #[must_use]
    pub fn causes(&self) -> Vec<&RemovedCommand> {
        let is_cause = |removed: &&RemovedCommand| removed.replays.is_rarer_than(self.unchanged);
        self.removals.iter().filter(is_cause).collect()
    }

    /// Commands that are enough for the outcome together, and of which none can be left out. Empty until they are found.
    #[must_use]
    pub fn enough(&self) -> Vec<&Removal> {
        if self.trials <= self.removals.len() {
            return Vec::new();
        }
        let commands = self.removals.iter().map(|removed| &removed.removal);
        commands.filter(|removal| !self.left_out.contains(&removal.command)).collect()
    }

    /// Counts the outcome of a replay with this change.
    pub fn record(&mut self, change: &str, replay: &MeasuredReplay) {
        let is_match = (!replay.outcome.is_refused).then(|| self.symptom.is_true_of(replay));
        let removed = self.removals.iter_mut().find(|removed| removed.removal.change == change);
        if change.is_empty() {
            self.unchanged.add(is_match);
        } else if let Some(removed) = removed {
            removed.replays.add(is_match);
        } else {
            self.trial.add(is_match);
        }
    }

    /// The replays that the search needs next; none once it is finished.
    pub fn next_requests(&mut self) -> Vec<ChangedReplays> {
        if let Some(unchanged) = self.unchanged.missing("", FULL_SAMPLE) {
            return vec![unchanged];
        }
        let Some(sample) = self.sample() else { return Vec::new() };
        let first = self.missing(sample, |_| true);
        if !first.is_empty() {
            return first;
        }
        let causes: Vec<u32> = self.causes().iter().map(|cause| cause.removal.command).collect();
        let of_causes =
            self.missing(FULL_SAMPLE, |removed| causes.contains(&removed.removal.command));
        if !of_causes.is_empty() {
            return of_causes;
        }
        self.next_trial(&causes, sample).into_iter().collect()
    }

    /// Whether so few seeds have the outcome that its absence proves nothing. The search names no cause then.
    #[must_use]
    pub fn is_too_rare(&self) -> bool {
        self.sample().is_none()
    }

    /// How many replays without the outcome show that it has become rarer.
    fn sample(&self) -> Option<u32> {
        [FIRST_SAMPLE, FULL_SAMPLE].into_iter().find(|&all| {
            ReplayCount { all, counted: all, matching: 0 }.is_rarer_than(self.unchanged)
        })
    }

    fn missing(
        &self,
        sample: u32,
        counts: impl Fn(&RemovedCommand) -> bool,
    ) -> Vec<ChangedReplays> {
        let removals = self.removals.iter().filter(|removed| counts(removed));
        removals
            .filter_map(|removed| removed.replays.missing(&removed.removal.change, sample))
            .collect()
    }

    /// The next commands to leave out together, unless the outcome then becomes rarer.
    fn next_trial(&mut self, causes: &[u32], sample: u32) -> Option<ChangedReplays> {
        while self.trials <= self.removals.len() {
            let numbers = self.removals.iter().map(|removed| removed.removal.command);
            let (needed, mut order): (Vec<u32>, Vec<u32>) =
                numbers.partition(|number| causes.contains(number));
            let others = order.len();
            // Without the others, a cause may not be needed any more.
            order.extend(needed);
            let tried: Vec<u32> = match self.trials.checked_sub(1) {
                None => order[..others].to_vec(),
                Some(index) => self.left_out.iter().copied().chain([order[index]]).collect(),
            };
            let replays = match &tried[..] {
                // These were left out before.
                [] => self.unchanged,
                [only] => self.without(*only),
                tried if self.trial.all < sample => {
                    return self.trial.missing(&Removal::change_for(tried), sample);
                }
                _ => self.trial,
            };
            if replays.counted > 0 && !replays.is_rarer_than(self.unchanged) {
                self.left_out = tried;
                if self.trials == 0 {
                    self.trials = others;
                }
            }
            self.trial = ReplayCount::default();
            self.trials += 1;
        }
        None
    }

    fn without(&self, command: u32) -> ReplayCount {
        let mut removals = self.removals.iter();
        let found = removals.find(|removed| removed.removal.command == command);
        found.map_or(ReplayCount::default(), |removed| removed.replays)
    }
}

/// A [`CauseSearch`], as the page uses it.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "CauseSearch"))]
pub struct CauseSearchView {
    /// The search as text.
    pub state: String,
    /// The replays that are needed next; none if the search is over.
    pub requests: Vec<ChangedReplays>,
}

/// The outcome of a replay with a change.
#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
pub struct ChangedReplay {
    /// The change, as in [`ChangedReplays`].
    pub change: String,
    /// Its outcome.
    pub outcome: MeasuredReplay,
}

impl CauseSearchView {
    /// Starts a search; `None` if nothing went wrong in the run.
    #[must_use]
    pub fn start(outcome: &MeasuredReplay, removals: Vec<Removal>) -> Option<Self> {
        CauseSearch::new(outcome, removals).map(Self::new)
    }

    /// Continues a search from its [`state`](Self::state), with the outcomes of the replays that it needed.
    ///
    /// # Errors
    /// If the state is damaged.
    pub fn resume(state: &str, replays: &[ChangedReplay]) -> serde_json::Result<Self> {
        let mut search = CauseSearch::from_text(state)?;
        for ChangedReplay { change, outcome } in replays {
            search.record(change, outcome);
        }
        Ok(Self::new(search))
    }

    fn new(mut search: CauseSearch) -> Self {
        let requests = search.next_requests();
        Self { state: search.to_text(), requests }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::ReplayOutcome;

    fn replay(violations: usize) -> MeasuredReplay {
        let outcome = ReplayOutcome { violations, is_over: true, ..ReplayOutcome::default() };
        MeasuredReplay { outcome, ..MeasuredReplay::default() }
    }

    fn removal(command: u32) -> Removal {
        let change = Removal::change_for([&command]);
        Removal { command, time_ns: command.into(), text: format!("crash n{command}"), change }
    }

    /// Answers all requests. `fails` says whether a run fails without these commands.
    fn answer(search: &mut CauseSearch, fails: impl Fn(&[u32]) -> bool) -> u32 {
        let mut replays = 0;
        loop {
            let requests = search.next_requests();
            if requests.is_empty() {
                return replays;
            }
            for ChangedReplays { change, count, .. } in requests {
                let missing: Vec<u32> =
                    change.split(' ').filter_map(|word| word.parse().ok()).collect();
                let violations = usize::from(fails(&missing));
                let outcome = replay(violations);
                (0..count).for_each(|_| search.record(&change, &outcome));
                replays += count;
            }
        }
    }

    #[test]
    fn causes_are_the_commands_without_which_nothing_fails() {
        let failed = replay(1);
        let mut search =
            CauseSearch::new(&failed, (1..=5).map(removal).collect()).expect("it failed");
        let replays = answer(&mut search, |missing| !missing.contains(&2) && !missing.contains(&4));
        let causes: Vec<u32> = search.causes().iter().map(|cause| cause.removal.command).collect();
        assert_eq!(causes, [2, 4]);
        assert_eq!(search.enough().len(), 2, "nothing else is needed");
        assert!(replays < 200, "{replays}");
        assert!(CauseSearch::new(&replay(0), vec![removal(1)]).is_none());
    }

    /// Given a command that matters only because of another one, then the other one alone is enough.
    #[test]
    fn a_cause_that_is_only_needed_because_of_another_command_is_left_out() {
        let failed = replay(1);
        let mut search =
            CauseSearch::new(&failed, (1..=3).map(removal).collect()).expect("it failed");
        // With the command 1, it takes 2 and 3. Without it, 2 is enough.
        answer(&mut search, |missing| {
            !missing.contains(&2) && (missing.contains(&1) || !missing.contains(&3))
        });
        assert_eq!(search.causes().len(), 2);
        let enough: Vec<u32> = search.enough().iter().map(|removal| removal.command).collect();
        assert_eq!(enough, [2]);
    }

    #[test]
    fn a_failure_of_a_single_seed_has_no_known_cause() {
        let failed = replay(1);
        let mut search = CauseSearch::new(&failed, vec![removal(1)]).expect("it failed");
        search.record("", &failed);
        assert_eq!(answer(&mut search, |_| false), FULL_SAMPLE - 1);
        assert!(search.is_too_rare());
    }

    /// It takes the command 5, and one of 1 and 3.
    #[test]
    fn one_of_several_others_is_named_with_the_causes() {
        let failed = replay(1);
        let mut search =
            CauseSearch::new(&failed, (1..=5).map(removal).collect()).expect("it failed");
        answer(&mut search, |missing| {
            !(missing.contains(&5) || missing.contains(&1) && missing.contains(&3))
        });
        assert_eq!(search.causes().len(), 1);
        let enough: Vec<u32> = search.enough().iter().map(|removal| removal.command).collect();
        assert_eq!(enough, [3, 5]);
    }

    /// Two of the commands 1, 3 and 4 are enough.
    #[test]
    fn if_no_single_command_is_needed_some_that_are_enough_are_found() {
        let failed = replay(1);
        let mut search =
            CauseSearch::new(&failed, (1..=4).map(removal).collect()).expect("it failed");
        answer(&mut search, |missing| [1, 3, 4].iter().filter(|n| missing.contains(n)).count() < 2);
        assert!(search.causes().is_empty());
        let enough: Vec<u32> = search.enough().iter().map(|removal| removal.command).collect();
        assert_eq!(enough, [3, 4]);
    }
}
