//! Finds the commands that caused an outcome: replays the run without some of them, with many seeds.
//!
//! The search leaves out more and more commands, and halves each group without which the outcome disappears. What
//! remains is sufficient for the outcome. Each remaining command is then left out alone: if the outcome becomes rarer,
//! with 95 % confidence in 4 to 40 replays, the command is a cause, however long before the outcome it was given. So a
//! command that at most doubles the chance of the outcome is usually missed. Options are reset only one at a time,
//! because an option that protects against a fault would otherwise hide that the fault is needed.
//!
//! The search is about one failure, its [`Subject`]. All replays leave out the faults that came after it. They ignore
//! an outage if it affects other keys, ends before the failure's last possible cause, or begins with a later command.
//! A command that was given during an outage can prolong it, but is never its cause.
//!
//! The search only holds data, as a [`DecisionSearch`](super::DecisionSearch) does: the caller runs the replays.

use serde::{Deserialize, Serialize};

use super::change::{SAME_KEYS, SINCE, UNTIL};
use super::{ConfidenceInterval, MeasuredReplay, Removal, ReplayPlan, Subject, Symptom};
use crate::cluster::RunOptions;
use crate::script::command_text;
use crate::view::OUTAGE_MIN_NS;

/// Replays of the run itself, if most of them have the outcome.
const FIRST_SAMPLE: u32 = 12;
/// The number of replays that should suffice to show that the outcome has disappeared.
const SMALL_SAMPLE: u32 = 8;
/// Maximum number of replays with one change.
const FULL_SAMPLE: u32 = 40;
/// The number of replays with a change between two evaluations.
const STEP: u32 = 4;
/// With at most this many commands, each is left out alone. With more, whole groups are left out at once.
const FEW: usize = 4;

/// A search for the commands that caused an outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CauseSearch {
    symptom: Symptom,
    /// The replays with all commands.
    unchanged: ReplayCount,
    /// The replays without each command, in the order of the commands.
    removals: Vec<RemovedCommand>,
    /// The replays without several commands, by their change.
    groups: Vec<(String, ReplayCount)>,
    #[serde(default)]
    pub(crate) subject: Option<Subject>,
    /// The numbers of the commands that came after the failure. All replays leave them out.
    #[serde(default)]
    pub(crate) later: Vec<u32>,
    /// When the last command before the failure was given, if earlier outages have to be told apart from it; otherwise
    /// 0.
    #[serde(default)]
    since_ns: u64,
    /// Whether the subject is an outage whose length is not known yet. The run may have stopped before its end, and the
    /// longest outage of a replay may be another one.
    #[serde(default)]
    is_unmeasured: bool,
    /// The commands whose node each replay finds by its role.
    #[serde(default)]
    pub(crate) by_role: Vec<String>,
    /// Whether the script waits for events.
    #[serde(default)]
    pub(crate) awaits_events: bool,
    /// A change, a split, move, merge or drain that was not completed with it, and in how many replays.
    #[serde(default)]
    pub(crate) unfinished: Vec<(String, String, u32)>,
}

/// What happens to the outcome if some commands are left out.
#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    Stays,
    Rarer,
    /// Other commands are refused then.
    Unknown,
}

/// A result, or the replays that it still needs.
type Progress<T> = Result<T, ChangedReplays>;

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
    /// The counted replays that had the symptom.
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

    fn more(self, change: String, count: u32) -> ChangedReplays {
        ChangedReplays { change, first_seed_offset: self.all, count }
    }
}

impl CauseSearch {
    /// Starts a search; `None` if nothing went wrong in the run, or if there is no command to remove.
    #[must_use]
    pub fn new(outcome: &MeasuredReplay, removals: Vec<Removal>) -> Option<Self> {
        let symptom = Symptom::of(outcome)?;
        let removed = |removal| RemovedCommand { removal, replays: ReplayCount::default() };
        let removals: Vec<RemovedCommand> = removals.into_iter().map(removed).collect();
        let (unchanged, groups, later) = (ReplayCount::default(), Vec::new(), Vec::new());
        let search = Self {
            symptom,
            unchanged,
            removals,
            groups,
            subject: None,
            later,
            since_ns: 0,
            is_unmeasured: false,
            by_role: Vec::new(),
            awaits_events: false,
            unfinished: Vec::new(),
        };
        Some(search).filter(|search| !search.removals.is_empty())
    }

    /// Starts a search among the commands of a plan that came before the end of its failure. `outcome` is that of its
    /// own seed.
    #[must_use]
    pub fn of<O: RunOptions>(plan: &ReplayPlan<O>, outcome: &MeasuredReplay) -> Option<Self> {
        let has_time = |_: &Subject| {
            let outcome = &outcome.outcome;
            outcome.violations > 0 || !outcome.is_recovered || outcome.outage_ns >= OUTAGE_MIN_NS
        };
        let subject = plan.subject.filter(has_time);
        let end_ns = subject.and_then(|subject| subject.to_ns).unwrap_or(u64::MAX);
        let (earlier, later): (Vec<Removal>, Vec<Removal>) =
            plan.removals().into_iter().partition(|removal| removal.time_ns <= end_ns);
        let later = later.iter().map(|removal| removal.command).collect();
        let latest_ns = subject.filter(|one| one.is_preceded).map_or(0, Subject::latest_cause_ns);
        let times = earlier.iter().map(|removal| removal.time_ns);
        let since_ns = times.filter(|ns| *ns <= latest_ns).max().unwrap_or(0);
        let is_unmeasured = subject.is_some() && outcome.outcome.violations == 0;
        let by_role = plan.commands.iter().filter(|planned| planned.binding.is_some());
        let by_role = by_role
            .filter_map(|planned| Some(command_text(planned.command.as_ref()?, None)))
            .collect();
        let awaits_events = plan.event_patience().is_some();
        Some(Self {
            subject,
            later,
            by_role,
            awaits_events,
            since_ns,
            is_unmeasured,
            ..Self::new(outcome, earlier)?
        })
    }

    /// The prefix of every replay's change.
    fn common_change(&self) -> String {
        let later = (!self.later.is_empty()).then(|| Removal::change_for(&self.later) + ";");
        let unmeasured = self.subject.filter(|_| self.is_unmeasured);
        let since_ns = unmeasured.map_or(self.since_ns, |subject| subject.from_ns);
        let since = (since_ns > 0).then(|| format!("{SINCE}{since_ns};"));
        let keys = self.subject.and_then(|subject| subject.keys).map(|_| format!("{SAME_KEYS};"));
        let next = self.removals.iter().find(|it| self.is_during_outage(&it.removal));
        // The outage of that command would begin at the last acknowledgement, shortly before it.
        let until = next.map(|it| format!("{UNTIL}{};", it.removal.time_ns - OUTAGE_MIN_NS / 2));
        [later, since, until, keys].into_iter().flatten().collect()
    }

    /// Whether the outage had already begun when a command was given.
    pub(crate) fn is_during_outage(&self, removal: &Removal) -> bool {
        self.subject.is_some_and(|subject| removal.time_ns > subject.latest_cause_ns())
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

    /// The symptom that a replay must have to count as the same failure.
    #[must_use]
    pub fn symptom(&self) -> Symptom {
        self.symptom
    }

    /// The replays of the run itself, with other seeds.
    #[must_use]
    pub fn unchanged(&self) -> ReplayCount {
        self.unchanged
    }

    /// The replays without each command. If there are many commands, most are left out only in groups, and have no
    /// replays here.
    #[must_use]
    pub(crate) fn removals(&self) -> &[RemovedCommand] {
        &self.removals
    }

    /// The commands before the outcome without which it is rarer, in the order in which they were given.
    #[must_use]
    pub fn causes(&self) -> Vec<&RemovedCommand> {
        let mut causes = self.with_verdict(Verdict::Rarer);
        causes.retain(|cause| !self.is_during_outage(&cause.removal));
        causes
    }

    /// The commands that cannot be left out, because others are refused then.
    #[must_use]
    pub(crate) fn untestable(&self) -> Vec<&Removal> {
        self.with_verdict(Verdict::Unknown).into_iter().map(|tried| &tried.removal).collect()
    }

    fn with_verdict(&self, verdict: Verdict) -> Vec<&RemovedCommand> {
        let has_it = |tried: &&RemovedCommand| self.judge(&[tried.removal.command]) == Ok(verdict);
        self.removals.iter().filter(has_it).collect()
    }

    /// A minimal set of commands that is sufficient for the outcome. Empty until it is found.
    #[must_use]
    pub fn enough(&self) -> Vec<&Removal> {
        let Ok(Some(left_out)) = self.search() else { return Vec::new() };
        let is_kept = |removal: &&Removal| match removal.is_option() {
            true => self.judge(&[removal.command]) != Ok(Verdict::Stays),
            false => !left_out.contains(&removal.command),
        };
        self.removals.iter().map(|removed| &removed.removal).filter(is_kept).collect()
    }

    /// The commands that the search could leave out together, and the replays without them.
    pub(crate) fn without_others(&self) -> (Vec<&Removal>, ReplayCount) {
        let left_out = self.search().ok().flatten().unwrap_or_default();
        let all = self.removals.iter().map(|removed| &removed.removal);
        let others = all.filter(|removal| left_out.contains(&removal.command));
        (others.collect(), self.replays(&Removal::change_for(&left_out)))
    }

    /// Counts the outcome of a replay with this change.
    pub fn record(&mut self, change: &str, replay: &MeasuredReplay) {
        if std::mem::take(&mut self.is_unmeasured) {
            self.symptom = Symptom::of_outage(&replay.outcome);
            return;
        }
        let change = change.strip_prefix(&self.common_change()).unwrap_or(change);
        let is_match = (!replay.outcome.is_refused).then(|| self.symptom.is_true_of(replay));
        for (command, _) in MeasuredReplay::unfinished(&[replay]) {
            match self.unfinished.iter_mut().find(|known| known.0 == change && known.1 == command) {
                Some((.., count)) => *count += 1,
                None => self.unfinished.push((change.into(), command, 1)),
            }
        }
        let mut count = self.replays(change);
        count.add(is_match);
        match self.removals.iter_mut().find(|removed| removed.removal.change == change) {
            Some(removed) => removed.replays = count,
            None if change.is_empty() => self.unchanged = count,
            None => {
                self.groups.retain(|(other, _)| other != change);
                self.groups.push((change.into(), count));
            }
        }
    }

    /// The replays that the search needs next; none once it is finished.
    pub fn next_requests(&mut self) -> Vec<ChangedReplays> {
        let whole = |next: ChangedReplays| ChangedReplays {
            change: self.common_change() + &next.change,
            ..next
        };
        self.search().err().map(whole).into_iter().collect()
    }

    /// Whether so few seeds have the outcome that its absence proves nothing. The search names no cause then.
    #[must_use]
    pub(crate) fn is_too_rare(&self) -> bool {
        !self.shows_absence(FULL_SAMPLE)
    }

    /// Whether `all` replays without the outcome would show that it has become rarer.
    fn shows_absence(&self, all: u32) -> bool {
        ReplayCount { all, counted: all, matching: 0 }.is_rarer_than(self.unchanged)
    }

    fn replays(&self, change: &str) -> ReplayCount {
        let single = self.removals.iter().map(|tried| (&tried.removal.change, tried.replays));
        let mut all = single.chain(self.groups.iter().map(|(change, count)| (change, *count)));
        let found = all.find(|(other, _)| *other == change).map(|(_, count)| count);
        if change.is_empty() { self.unchanged } else { found.unwrap_or_default() }
    }

    /// The whole search, on the replays so far. Returns the commands that can be left out together; `None` if the
    /// outcome is too rare.
    fn search(&self) -> Progress<Option<Vec<u32>>> {
        if self.is_unmeasured {
            // The first seed is the run's own.
            return Err(self.unchanged.more(String::new(), 1));
        }
        let is_common = self.unchanged.all < FIRST_SAMPLE || self.shows_absence(SMALL_SAMPLE);
        let sample = if is_common { FIRST_SAMPLE } else { FULL_SAMPLE };
        if self.unchanged.all < sample {
            return Err(self.unchanged.more(String::new(), sample - self.unchanged.all));
        }
        if self.is_too_rare() {
            return Ok(None);
        }
        let mut all = Vec::new();
        for RemovedCommand { removal, .. } in &self.removals {
            if removal.is_option() {
                self.judge(&[removal.command])?;
            } else {
                all.push(removal.command);
            }
        }
        let mut left_out = Vec::new();
        if all.len() > FEW {
            self.leave_out(&all, &mut left_out)?;
        } else {
            for command in all.chunks(1) {
                self.judge(command)?;
            }
            // Without the others, a cause may not be needed any more, so causes come last.
            for is_cause in [false, true] {
                for command in all.chunks(1) {
                    if (self.judge(command)? != Verdict::Stays) == is_cause {
                        self.leave_out(command, &mut left_out)?;
                    }
                }
            }
        }
        for command in all.chunks(1).filter(|command| !left_out.contains(&command[0])) {
            self.judge(command)?;
        }
        Ok(Some(left_out))
    }

    /// Adds as many commands of a group as possible to those that are left out.
    fn leave_out(&self, group: &[u32], left_out: &mut Vec<u32>) -> Progress<()> {
        if self.judge(&[left_out, group].concat())? == Verdict::Stays {
            left_out.extend(group);
        } else if group.len() > 1 {
            let (earlier, later) = group.split_at(group.len() / 2);
            self.leave_out(earlier, left_out)?;
            self.leave_out(later, left_out)?;
        }
        Ok(())
    }

    fn judge(&self, left_out: &[u32]) -> Progress<Verdict> {
        let change = Removal::change_for(left_out);
        let (count, usual) = (self.replays(&change), self.unchanged);
        let is_over_half = 2 * count.matching * usual.counted > usual.matching * count.counted;
        if count.is_rarer_than(usual) {
            Ok(Verdict::Rarer)
        } else if count.counted >= STEP && (is_over_half || count.all >= FULL_SAMPLE) {
            Ok(Verdict::Stays)
        } else if count.all >= FULL_SAMPLE || count.all >= SMALL_SAMPLE && count.counted == 0 {
            Ok(Verdict::Unknown)
        } else {
            Err(count.more(change, STEP))
        }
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

    /// Like [`CauseSearch::of`].
    #[must_use]
    pub fn of<O: RunOptions>(plan: &ReplayPlan<O>, outcome: &MeasuredReplay) -> Option<Self> {
        CauseSearch::of(plan, outcome).map(Self::new)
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
        let outcome = ReplayOutcome { violations, is_recovered: true, ..ReplayOutcome::default() };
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
        // With command 1, both 2 and 3 are needed. Without it, 2 is enough.
        answer(&mut search, |missing| {
            !missing.contains(&2) && (missing.contains(&1) || !missing.contains(&3))
        });
        assert_eq!(search.causes().len(), 2);
        let enough: Vec<u32> = search.enough().iter().map(|removal| removal.command).collect();
        assert_eq!(enough, [2]);
    }

    #[test]
    fn the_first_of_a_hundred_commands_is_found_with_few_replays() {
        let mut search =
            CauseSearch::new(&replay(1), (1..=100).map(removal).collect()).expect("it failed");
        let replays = answer(&mut search, |missing| !missing.contains(&1));
        assert_eq!(search.enough(), [&removal(1)]);
        assert_eq!(search.causes().len(), 1);
        assert!(replays < 120, "{replays}");
    }

    #[test]
    fn refused_replays_are_no_evidence() {
        let mut search = CauseSearch::new(&replay(1), vec![removal(1)]).expect("it failed");
        let mut refused = replay(1);
        refused.outcome.is_refused = true;
        while let Some(ChangedReplays { change, .. }) = search.next_requests().pop() {
            search.record(&change, &if change.is_empty() { replay(1) } else { refused.clone() });
        }
        assert_eq!((search.causes().len(), search.untestable()), (0, vec![&removal(1)]));
    }

    #[test]
    fn a_failure_of_a_single_seed_has_no_known_cause() {
        let failed = replay(1);
        let mut search = CauseSearch::new(&failed, vec![removal(1)]).expect("it failed");
        search.record("", &failed);
        assert_eq!(answer(&mut search, |_| false), FULL_SAMPLE - 1);
        assert!(search.is_too_rare());
    }

    /// The failure needs command 5, and one of 1 and 3.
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
