//! `shardscope run FILE --likely | --decided | --what-if …`: replays the commands of a recording with many seeds,
//! on all cores, and compares the outcomes.
//!
//! The engine defines the questions and derives the answers. This module runs the replays and formats the answers. Each
//! replay has a thread to itself, so it stays deterministic.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock, mpsc};
use std::thread;

use crate::{
    CauseSearch, ChangedReplays, ConfidenceInterval, Countermeasure, DecisionSearch,
    DistinguishingEvent, MeasuredReplay, Prevention, Question, Recording, ReplayComparison,
    ReplayFindings, ReplayOutcome, ReplayPlan, ReplaySummary, Report, ReportSection, Run,
    SeekTarget, StopConditions,
};
use shardscope_runtime::time_text::{clock, seconds, span};

/// What the lengths in a summary of replays mean.
const BASIS: &str = "each run counts with its longest outage, or with a longer time without a working leader in which no write was waiting for a while\n";

/// Where `shardscope` and `cargo xtask serve` serve the page by default. The link in a report works only while one of
/// them does.
pub const LOCAL_PAGE: &str = "http://127.0.0.1:8080/";

/// The number of seeds with which a report tries each change.
pub const REPORT_SEEDS: u32 = 10;

/// A recorded run, and replays of its commands with other seeds.
pub struct ReplayStudy {
    recording: Recording,
    plan: ReplayPlan,
    /// The outcome of the recorded run.
    original: ReplayOutcome,
    /// The number of replays from the start.
    times: u32,
    /// The outcomes of these replays, once they have run.
    outcomes: OnceLock<Vec<ReplayOutcome>>,
    /// The measured replays without a change, by number. The search for causes and the comparison of changes share
    /// them.
    unchanged: Mutex<BTreeMap<u32, MeasuredReplay>>,
    replayed: AtomicUsize,
}

/// A replay: the time from which it makes other random choices (`None` for the start), and its number.
type Replay = (Option<u64>, u32);

impl ReplayStudy {
    /// Runs the recording once. Later questions replay it `times` times.
    ///
    /// # Errors
    /// If the recording cannot be run.
    pub fn of(recording: &Recording, times: u32) -> Result<Self, String> {
        let run = Run::replay(recording).map_err(|e| e.to_string())?.into_simulation();
        let (plan, original) = (ReplayPlan::from_run(&run), ReplayOutcome::of(&run, 0));
        Ok(Self {
            recording: recording.clone(),
            plan,
            original,
            times,
            outcomes: OnceLock::new(),
            unchanged: Mutex::default(),
            replayed: AtomicUsize::new(0),
        })
    }

    /// Uses the plan of the script that made the recording. The recording alone does not say how it chose nodes and times.
    #[must_use]
    #[doc(hidden)]
    pub fn with_plan(self, plan: Option<ReplayPlan>) -> Self {
        Self { plan: plan.unwrap_or(self.plan), ..self }
    }

    /// How many replays have started.
    #[doc(hidden)]
    pub fn replayed(&self) -> usize {
        self.replayed.load(Ordering::Relaxed)
    }

    /// Fails if the change cannot be applied to this run.
    #[doc(hidden)]
    pub fn check_change(&self, change: &str) -> Result<(), String> {
        if change.trim_matches([' ', ';']).is_empty() {
            return Err("the change is missing, for example: pre_vote = off".into());
        }
        self.changed_plan(change).map(drop)
    }

    /// The plan with a change, which may be the name of a row in the report.
    fn changed_plan(&self, change: &str) -> Result<ReplayPlan, String> {
        let named = self.plan.experiments().into_iter().find(|one| one.name == change.trim());
        self.plan
            .with_change(named.as_ref().map_or(change, |one| &one.change))
            .map_err(|e| e.to_string())
    }

    fn replay(&self, plan: &ReplayPlan, (from, number): Replay) -> Result<ReplayOutcome, String> {
        self.replayed.fetch_add(1, Ordering::Relaxed);
        let Some(at_ns) = from else {
            let seed = self.recording.options.seed.wrapping_add(number.into());
            return plan.replay(seed).map_err(|e| e.to_string());
        };
        let mut run = Run::from_recording(&self.recording).map_err(|e| e.to_string())?;
        run.advance(SeekTarget::Time(at_ns), StopConditions::default(), || true)
            .map_err(|e| e.to_string())?;
        plan.replay_from(&mut run.into_simulation(), number.into()).map_err(|e| e.to_string())
    }

    /// Runs the replays in parallel, and returns their outcomes in order.
    fn replay_all(
        &self,
        plan: &ReplayPlan,
        replays: &[Replay],
    ) -> Result<Vec<ReplayOutcome>, String> {
        in_parallel(replays, |replay| self.replay(plan, replay))
    }

    /// Replays with a change from the start, and measures the impact on clients.
    fn measure(&self, change: &str, numbers: Range<u32>) -> Result<Vec<MeasuredReplay>, String> {
        let plan = self.changed_plan(change)?;
        let unchanged = || self.unchanged.lock().expect("nothing panics with this lock");
        in_parallel(&numbers.collect::<Vec<u32>>(), |number| {
            if let Some(known) = unchanged().get(&number).filter(|_| change.is_empty()) {
                return Ok(known.clone());
            }
            self.replayed.fetch_add(1, Ordering::Relaxed);
            let seed = self.recording.options.seed.wrapping_add(number.into());
            let replay = plan.measure(seed).map_err(|e| e.to_string())?;
            if change.is_empty() {
                unchanged().insert(number, replay.clone());
            }
            Ok(replay)
        })
    }

    fn replay_from_start(
        &self,
        plan: &ReplayPlan,
        numbers: Range<u32>,
    ) -> Result<Vec<ReplayOutcome>, String> {
        let replays: Vec<Replay> = numbers.map(|number| (None, number)).collect();
        self.replay_all(plan, &replays)
    }

    /// The outcomes without any change.
    fn outcomes(&self) -> Result<&[ReplayOutcome], String> {
        if self.outcomes.get().is_none() {
            let outcomes = self.replay_from_start(&self.plan, 0..self.times)?;
            return Ok(self.outcomes.get_or_init(|| outcomes));
        }
        Ok(self.outcomes.get().map_or(&[], Vec::as_slice))
    }

    /// How often the run ends like the recorded one.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn likely(&self) -> Result<String, String> {
        let outcomes = self.outcomes()?;
        let question = Question::about(&self.original, outcomes);
        let is_similar = |outcome: &ReplayOutcome| question.is_true_of(outcome);
        let accepted: Vec<&ReplayOutcome> = outcomes.iter().filter(|o| !o.is_refused).collect();
        let (total, similar) = (count(&accepted, |_| true), count(&accepted, is_similar));
        let mut text = summary("without changes", outcomes) + BASIS;
        if let refused @ 1.. = outcomes.len() - accepted.len() {
            text += &format!("{refused} seeds do not count: a command was refused\n");
        }
        let outage = length(self.original.outage_ns);
        text += &match self.original.is_recovered {
            true => format!("this run: longest outage {outage}\n"),
            false => format!("this run: an outage has lasted {outage} at the end\n"),
        };
        if self.original.outage_ns == 0 && similar == 0 {
            return Ok(text);
        }
        text += &format!("{}: {}\n", describe(question), share(similar, total));
        // Among very few runs, some event always stands out.
        if let Some(event) =
            DistinguishingEvent::find(outcomes, is_similar).filter(|e| e.matching.0 > 2)
        {
            let DistinguishingEvent { text: name, times, matching, others } = event;
            let repeated = if times > 1 { format!(", occurrence {times}") } else { String::new() };
            text += &format!(
                "  typical event: \"{name}\"{repeated}: in {} of these {} runs, and in {} of the {} others\n",
                matching.0, matching.1, others.0, others.1
            );
        }
        Ok(text)
    }

    /// The moment after which the outcome no longer depended on chance.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn decided(&self) -> Result<String, String> {
        let outcomes = if self.original.violations > 0 { &[] } else { self.outcomes()? };
        let question = Question::about(&self.original, outcomes);
        let run = Run::replay(&self.recording).map_err(|e| e.to_string())?;
        let Some(known_ns) = question.became_true_ns(run.simulation()) else {
            return Ok("this run has no outage, failed operation or violation to explain\n".into());
        };
        let mut decided = DecisionSearch::new(question, known_ns);
        while decided.point_of_no_return_ns().is_none() {
            let replays = decided.next_requests().into_iter().flat_map(|request| {
                (request.first_seed_offset..request.first_seed_offset + request.count)
                    .map(move |number| (request.at_ns, number))
            });
            let replays: Vec<Replay> = replays.collect();
            if replays.is_empty() {
                break;
            }
            for ((at_ns, _), outcome) in replays.iter().zip(self.replay_all(&self.plan, &replays)?)
            {
                decided.record(*at_ns, &outcome);
            }
        }
        let mut text = format!("replays from each moment in which {}:\n", describe(question));
        for point in decided.points().iter().filter(|point| point.counted > 0) {
            let at = point.at_ns.map_or("the start".into(), |ns| plain(&clock(ns)));
            text += &format!("{at:>14}  {}\n", share(point.matching, point.counted));
        }
        if decided.is_decided_by_commands() {
            text += "the commands decided the outcome, not chance\n";
        } else if let Some(at_ns) = decided.point_of_no_return_ns() {
            text += &format!("the outcome was decided at {}\n", plain(&clock(at_ns)));
        }
        Ok(text)
    }

    /// Searches for the commands that caused the failure of the run.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn search_causes(&self) -> Result<Option<CauseSearch>, String> {
        // The run may have been stopped before an outage ended. A replay goes on until then.
        let search = CauseSearch::of(&self.plan, &self.measure("", 0..1)?[0]);
        let Some(mut search) = search else { return Ok(None) };
        loop {
            let requests = search.next_requests();
            if requests.is_empty() {
                return Ok(Some(search));
            }
            for ChangedReplays { change, first_seed_offset, count } in requests {
                let numbers = first_seed_offset..first_seed_offset + count;
                for outcome in self.measure(&change, numbers)? {
                    search.record(&change, &outcome);
                }
            }
        }
    }

    /// The commands that caused the failure of the run, and those that made no difference.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn causes(&self) -> Result<String, String> {
        let Some(search) = self.search_causes()? else {
            return Ok("this run has no outage, long wait, failed operation or violation, or no command that could be its cause\n".into());
        };
        let ReportSection { text, table, .. } = ReportSection::of_causes(&search);
        let rows = table.iter().skip(1).map(|row| format!("  without {}: {}", row[0], row[1]));
        Ok(text.into_iter().chain(rows).map(|line| plain(&line) + "\n").collect())
    }

    /// The report of the run, with its causes and what would have helped.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn report(&self) -> Result<Report, String> {
        self.report_with(self.times, None)
    }

    /// The report, which tries each change with `seeds` seeds, including the user's `own` change.
    #[doc(hidden)]
    pub fn report_with(&self, seeds: u32, own: Option<&str>) -> Result<Report, String> {
        let search = self.search_causes()?;
        let mut measures = search.as_ref().map_or_else(Vec::new, |_| self.plan.countermeasures());
        let own = own.map(|change| (change.to_owned(), change.to_owned()));
        measures.extend(own.map(|(name, change)| Countermeasure {
            name,
            change,
            cost: String::new(),
        }));
        let mut preventions = Vec::new();
        for measure in measures {
            let (before, after) =
                (self.measure("", 0..seeds)?, self.measure(&measure.change, 0..seeds)?);
            preventions.push(Prevention { measure, before, after });
        }
        let causes = search.map(|search| search.to_text()).unwrap_or_default();
        let run = Run::replay(&self.recording).map_err(|e| e.to_string())?;
        Ok(Report::of(run.simulation(), &ReplayFindings { causes, preventions }, Some(LOCAL_PAGE)))
    }

    /// Compares the outcomes with and without a change, for the same seeds.
    ///
    /// # Errors
    /// If the change is invalid, or a replay fails.
    pub fn what_if(&self, change: &str) -> Result<String, String> {
        let (unchanged, changed) =
            (self.measure("", 0..self.times)?, self.measure(change, 0..self.times)?);
        let both = unchanged.iter().zip(&changed);
        let both = both.filter(|(a, b)| !a.outcome.is_refused && !b.outcome.is_refused);
        let measured: (Vec<&MeasuredReplay>, Vec<&MeasuredReplay>) = both.unzip();
        let [before, after] = [&measured.0, &measured.1]
            .map(|all| all.iter().map(|one| one.outcome.clone()).collect::<Vec<_>>());
        let refusal = changed.iter().chain(&unchanged).find_map(MeasuredReplay::refusal);
        if let Some(reason) = refusal.filter(|_| before.is_empty()) {
            return Err(format!("with this change, no seed gets through the script: {reason}"));
        }
        let ReplayComparison { slower, faster, .. } = ReplayComparison::between(&before, &after);
        let mut text = summary("without the change", &before) + &summary(change, &after) + BASIS;
        text += &format!(
            "with the change, the longest outage is longer in {slower} of {} seeds, and shorter in {faster}\n",
            before.len()
        );
        let [usual, other] = [&measured.0, &measured.1].map(|all| {
            let mut waits: Vec<u64> = all.iter().map(|one| one.longest_wait_ns).collect();
            waits.sort_unstable();
            length(waits[waits.len() / 2])
        });
        text += &format!("the longest wait of a client, as a median: {other} instead of {usual}\n");
        for (side, replays) in [("without", &measured.0), ("with", &measured.1)] {
            for (command, count) in MeasuredReplay::unfinished(replays) {
                text += &format!(
                    "{side} the change, \"{command}\" was not completed in {count} of {} seeds\n",
                    replays.len()
                );
            }
        }
        if let Some(reason) = refusal {
            let refused = unchanged.len() - before.len();
            text += &format!("{refused} seeds do not count: a command was refused ({reason})\n");
        }
        Ok(text)
    }
}

/// Runs replays on all cores, and returns their results in order.
///
/// # Errors
/// The first error of a replay, or that one has panicked.
pub fn in_parallel<R: Copy + Sync, T: Send>(
    replays: &[R],
    run: impl Fn(R) -> Result<T, String> + Sync,
) -> Result<Vec<T>, String> {
    let (next, (sender, finished)) = (AtomicUsize::new(0), mpsc::channel());
    let jobs = thread::available_parallelism().map_or(1, usize::from);
    let work = |sender: mpsc::Sender<(usize, Result<T, String>)>| {
        while let Some((index, replay)) = take_next(replays, &next) {
            if sender.send((index, run(replay))).is_err() {
                return;
            }
        }
    };
    let work = &work;
    let mut outcomes = thread::scope(|scope| {
        let start = |sender: mpsc::Sender<_>| {
            // Panics in threads with this name are not printed. They are reported below.
            let thread = thread::Builder::new().name("run".into());
            thread.spawn_scoped(scope, move || work(sender)).map_err(|e| e.to_string())
        };
        let workers = (0..jobs).map(|_| start(sender.clone())).collect::<Result<Vec<_>, _>>()?;
        drop(sender);
        let outcomes: Vec<(usize, Result<T, String>)> = finished.into_iter().collect();
        let panicked = workers.into_iter().any(|worker| worker.join().is_err());
        if panicked { Err("a replay panicked".to_owned()) } else { Ok(outcomes) }
    })?;
    outcomes.sort_by_key(|(index, _)| *index);
    outcomes.into_iter().map(|(_, outcome)| outcome).collect()
}

fn take_next<R: Copy>(replays: &[R], next: &AtomicUsize) -> Option<(usize, R)> {
    let index = next.fetch_add(1, Ordering::Relaxed);
    replays.get(index).map(|replay| (index, *replay))
}

fn count(outcomes: &[&ReplayOutcome], matches: impl Fn(&ReplayOutcome) -> bool) -> u32 {
    u32::try_from(outcomes.iter().filter(|outcome| matches(outcome)).count()).unwrap_or(u32::MAX)
}

/// Formats a share with its confidence interval: `5 of 200 (probably 1 to 5 % of all seeds)`.
fn share(part: u32, total: u32) -> String {
    let ConfidenceInterval { low, high } = ConfidenceInterval::of(part, total);
    format!("{part} of {total} (probably {} to {} % of all seeds)", low / 10, high.div_ceil(10))
}

/// Replaces no-break spaces, which a terminal does not need and which would defeat `grep`.
fn plain(text: &str) -> String {
    text.replace('\u{a0}', " ")
}

fn length(ns: u64) -> String {
    if ns == 0 { "none".into() } else { plain(&span(ns)) }
}

fn describe(question: Question) -> String {
    match question {
        Question::Outage { least_ns } => {
            format!("keys cannot be written for {} or longer", length(least_ns))
        }
        Question::Unrecovered => "an outage outlasts the replay".into(),
        Question::Violation => "a property is violated".into(),
        Question::FaultError => "an operation fails".into(),
    }
}

/// Summarizes many outcomes in a line.
fn summary(name: &str, outcomes: &[ReplayOutcome]) -> String {
    let ReplaySummary { counted, unrecovered, median_ns, longest_ns, violated, .. } =
        ReplaySummary::of(outcomes.iter());
    if counted == 0 {
        return format!("{name}: no seed counts\n");
    }
    let open = outcomes.iter().filter(|outcome| !outcome.is_recovered && !outcome.is_refused);
    let open = open.map(|outcome| outcome.outage_ns).min().map(|ns| seconds(ns, 0));
    let time = |ns: Option<u64>| match (ns, &open) {
        (Some(ns), _) => length(ns),
        (None, open) => format!("over {}", open.as_deref().unwrap_or_default()),
    };
    let recovered = open.as_ref().map_or("every outage ended".into(), |open| {
        format!("{unrecovered} not recovered within {open}")
    });
    format!(
        "{name}, {counted} seeds: median outage {}, longest {}; {recovered}; {violated} with a violation\n",
        time(median_ns),
        time(longest_ns.filter(|_| unrecovered == 0))
    )
}
