//! `cargo xtask replay FILE --likely | --decided | --what-if …`: replays the commands of a recording with many seeds,
//! on all cores, and compares the outcomes.
//!
//! `shardscope_sim` defines the questions and derives the answers. This module runs the replays and formats
//! the answers.

use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{OnceLock, mpsc};
use std::thread;
use std::time::Duration;

use shardscope_sim::{
    CauseSearch, ChangedReplays, ConfidenceInterval, DecisionSearch, DistinguishingEvent,
    MeasuredReplay, Prevention, Question, Recording, RemovedCommand, ReplayCount, ReplayFindings,
    ReplayOutcome, ReplayPlan, ReplaySummary, Report, Run, SeekTarget, StopConditions, Symptom,
    Time,
};

/// Where `shardscope` and `cargo xtask serve` show the page.
pub const LOCAL_PAGE: &str = "http://127.0.0.1:8080/";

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
}

/// A replay: the time from which on it takes other random choices (`None` for the start), and its number.
type Replay = (Option<u64>, u32);

impl ReplayStudy {
    /// Runs the recording once. Later questions replay it `times` times.
    ///
    /// # Errors
    /// If the recording cannot be run.
    pub fn of(recording: &Recording, times: u32) -> Result<Self, String> {
        let run = Run::replay(recording).map_err(|e| e.to_string())?.into_simulation();
        let (plan, original) = (ReplayPlan::from_run(&run), ReplayOutcome::of(&run, 0));
        Ok(Self { recording: recording.clone(), plan, original, times, outcomes: OnceLock::new() })
    }

    fn replay(&self, plan: &ReplayPlan, (from, number): Replay) -> Result<ReplayOutcome, String> {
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

    /// Replays with a change from the start, and measures what clients felt.
    fn measure(&self, change: &str, numbers: Range<u32>) -> Result<Vec<MeasuredReplay>, String> {
        let plan = self.plan.with_change(change).map_err(|e| e.to_string())?;
        let seeds: Vec<u64> =
            numbers.map(|n| self.recording.options.seed.wrapping_add(n.into())).collect();
        in_parallel(&seeds, |seed| plan.measure(seed).map_err(|e| e.to_string()))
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
        let mut text = summary("without changes", &accepted);
        let outage = Time::from_nanos(self.original.outage_ns);
        text += &match self.original.is_over {
            true => format!("this run: {outage} without writes\n"),
            false => "this run: some keys can still not be written at the end\n".into(),
        };
        text += &format!("{}: {}\n", describe(question), share(similar, total));
        if let Some(event) = DistinguishingEvent::find(outcomes, is_similar) {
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
                (request.first_salt..request.first_salt + request.count)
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
            let at = point.at_ns.map_or("the start".into(), |ns| Time::from_nanos(ns).to_string());
            text += &format!("{at:>14}  {}\n", share(point.matching, point.counted));
        }
        if decided.is_decided_by_commands() {
            text += "the commands decided the outcome, not chance\n";
        } else if let Some(at_ns) = decided.point_of_no_return_ns() {
            text += &format!("the outcome was decided at {}\n", Time::from_nanos(at_ns));
        }
        Ok(text)
    }

    /// Searches for the commands that caused the failure of the run.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn search_causes(&self) -> Result<Option<CauseSearch>, String> {
        // The run may have been stopped before an outage ended. A replay goes on until then.
        let search = CauseSearch::new(&self.measure("", 0..1)?[0], self.plan.removals());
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
            return Ok(
                "nothing went wrong in this run, or no command could have caused it\n".into()
            );
        };
        let ReplayCount { counted, matching, .. } = search.unchanged();
        let question = match search.symptom() {
            Symptom::Failure(question) => describe(question),
            Symptom::SlowOperation { least_ns } => {
                format!("a client waits for {:?} or longer", Duration::from_nanos(least_ns))
            }
        };
        let mut text = format!("{question}: {matching} of {counted} seeds\n");
        if search.is_too_rare() {
            return Ok(text + "so leaving out commands cannot show which of them matter\n");
        }
        let (causes, enough) = (search.causes(), search.enough());
        for RemovedCommand { removal, replays } in search.removals() {
            let is_cause = causes.iter().any(|cause| cause.removal == *removal);
            text += &format!(
                "{} without \"{}\" at {}: {} of {}\n",
                if is_cause { "*" } else { " " },
                removal.text,
                Time::from_nanos(removal.time_ns),
                replays.matching,
                replays.counted
            );
        }
        let names: Vec<&str> = enough.iter().map(|removal| removal.text.as_str()).collect();
        if !names.is_empty() {
            text += &format!("these alone lead to it: {}\n", names.join(", "));
        }
        Ok(text)
    }

    /// The report of the run, with its causes and what would have helped.
    ///
    /// # Errors
    /// If a replay fails.
    pub fn report(&self) -> Result<Report, String> {
        let run = Run::replay(&self.recording).map_err(|e| e.to_string())?;
        Ok(Report::of(run.simulation(), &self.findings()?, Some(LOCAL_PAGE)))
    }

    fn findings(&self) -> Result<ReplayFindings, String> {
        let Some(search) = self.search_causes()? else { return Ok(ReplayFindings::default()) };
        let before = self.measure("", 0..self.times)?;
        let mut preventions = Vec::new();
        for measure in self.plan.countermeasures() {
            let after = self.measure(&measure.change, 0..self.times)?;
            preventions.push(Prevention { measure, before: before.clone(), after });
        }
        Ok(ReplayFindings { causes: search.to_text(), preventions })
    }

    /// Compares the outcomes with and without a change, for the same seeds.
    ///
    /// # Errors
    /// If the change is invalid, or a replay fails.
    pub fn what_if(&self, change: &str) -> Result<String, String> {
        let changed_plan = self.plan.with_change(change).map_err(|e| e.to_string())?;
        let (unchanged, changed) =
            (self.outcomes()?, self.replay_from_start(&changed_plan, 0..self.times)?);
        let both = unchanged.iter().zip(&changed).filter(|(a, b)| !a.is_refused && !b.is_refused);
        let (before, after): (Vec<&ReplayOutcome>, Vec<&ReplayOutcome>) = both.unzip();
        let slower = |a: &[&ReplayOutcome], b: &[&ReplayOutcome]| {
            a.iter().zip(b).filter(|(a, b)| b.is_slower_than(a)).count()
        };
        let mut text = summary("without the change", &before) + &summary(change, &after);
        text += &format!(
            "of {} seeds, {} recover more slowly with the change, and {} faster\n",
            before.len(),
            slower(&before, &after),
            slower(&after, &before)
        );
        match unchanged.len() - before.len() {
            0 => {}
            refused => text += &format!("{refused} seeds do not count: a command was refused\n"),
        }
        Ok(text)
    }
}

/// Runs replays on all cores, and returns their results in order.
fn in_parallel<R: Copy + Sync, T: Send>(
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

/// Formats a share with its confidence interval: `5 of 200 (1 to 5 % of all seeds)`.
fn share(part: u32, total: u32) -> String {
    let ConfidenceInterval { low, high } = ConfidenceInterval::of(part, total);
    format!("{part} of {total} ({} to {} % of all seeds)", low / 10, high.div_ceil(10))
}

fn describe(question: Question) -> String {
    match question {
        Question::Outage { least_ns } => {
            format!("keys cannot be written for {:?} or longer", Duration::from_nanos(least_ns))
        }
        Question::Unrecovered => "keys can still not be written at the end".into(),
        Question::Violation => "a property is violated".into(),
        Question::FaultError => "an operation fails".into(),
    }
}

/// Summarizes many outcomes in a line.
fn summary(name: &str, outcomes: &[&ReplayOutcome]) -> String {
    let ReplaySummary { counted, unrecovered, median_ns, longest_ns, violated, .. } =
        ReplaySummary::of(outcomes.iter().copied());
    let time = |ns: Option<u64>| ns.map_or("none".into(), |ns| Time::from_nanos(ns).to_string());
    format!(
        "{name}, {counted} seeds: median outage {}, longest {}; {unrecovered} not recovered; \
         {violated} with a violation\n",
        time(median_ns),
        time(longest_ns)
    )
}
