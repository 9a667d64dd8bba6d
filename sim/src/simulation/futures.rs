//! Judges claims about the present moment of a run. Some need *trials*: copies of the run that go on.
//!
//! A native build gets a copy by a replay. The page has a faster way, its keyframes, but only between two calls. So
//! there, judging only names the first trial that it lacks, and is repeated with that trial's outcome.

use std::time::Duration;

use super::{Budget, Simulation};
use crate::command::Command;
use crate::course::lesson::{Case, Facts, Finding, Known, Query};
use crate::options::Options;
use crate::script::Script;
use shardscope_core::runtime::Time;
use shardscope_engine::cluster::{SimulatedCluster as _, TimedCommand};

/// What a trial has found: a text and two figures, whose meaning is its own.
pub type Outcome = (String, u64, u64);
type Trial = Box<dyn FnOnce(&mut Simulation) -> Outcome>;

/// A moment of a run, and what is known of its futures.
pub struct Futures<'a> {
    pub(super) now: &'a Simulation,
    /// The outcome of each trial so far, with that trial's name.
    known: Vec<(String, Outcome)>,
    replays: bool,
    /// The first trial whose outcome was missing.
    wanted: Option<(String, Trial)>,
    /// How often an outcome was missing.
    pub(crate) missed: usize,
    /// Whether throughput and latency are those of the next seconds, and not of the last one.
    pub(crate) measures: bool,
    /// Whether a search must find a short run that shows its yes.
    pub(crate) shows: bool,
}

/// A trial that has not run yet.
pub struct WantedTrial(String, Trial);

impl WantedTrial {
    /// Runs it in a copy of its moment. Returns its name and its outcome.
    pub fn run(self, copy: &mut Simulation) -> (String, Outcome) {
        (self.0, self.1(copy))
    }
}

impl<'a> Futures<'a> {
    /// Runs each trial in a replay.
    #[must_use]
    pub fn by_replays(now: &'a Simulation) -> Self {
        Self { replays: true, ..Self::with_outcomes(now, Vec::new()) }
    }

    /// Runs no trial.
    #[must_use]
    pub fn with_outcomes(now: &'a Simulation, known: Vec<(String, Outcome)>) -> Self {
        Self { now, known, replays: false, wanted: None, missed: 0, measures: false, shows: false }
    }

    /// The trial to run next.
    #[must_use]
    pub fn into_wanted(self) -> Option<WantedTrial> {
        self.wanted.map(|(name, trial)| WantedTrial(name, trial))
    }

    pub(crate) fn run(&self) -> &'a Simulation {
        self.now
    }

    /// The outcome of a trial. One that is missing is empty.
    pub(super) fn trial(&mut self, name: String, trial: Trial) -> Outcome {
        if let Some((_, outcome)) = self.known.iter().find(|it| it.0 == name) {
            return outcome.clone();
        }
        if !self.replays {
            self.missed += 1;
            self.wanted.get_or_insert((name, trial));
            return Outcome::default();
        }
        // A scenario only adds words, and its file would have to be read again.
        let mut copy = Simulation::at_start(&self.now.options().clone().with_scenario(""));
        copy.repeat(&self.now.commands_to_now());
        self.known.push((name, trial(&mut copy)));
        self.known[self.known.len() - 1].1.clone()
    }

    /// # Errors
    /// Says how to write a claim, if this is none.
    pub(crate) fn judge(&mut self, claim: &str) -> Result<Finding, String> {
        let (now, facts) = (self.now, self.now.facts());
        let ask = &mut |query| self.answer(query, &facts);
        let known = now.narrator.known().unwrap_or(Known::NOTHING);
        Case { options: now.options(), facts: &facts, known, ask }.judge(claim)
    }

    pub(crate) fn answer(&mut self, query: Query, facts: &Facts) -> Finding {
        let figure = |figure| Finding { figure, ..Finding::default() };
        match query {
            Query::Rate if self.measures => figure(self.measure(None).1),
            Query::Latency(site) if self.measures => figure(self.measure(site).2),
            Query::Rate => figure(facts.rate),
            Query::Latency(site) => figure(self.now.latency_ns(site)),
            Query::Healthy => self.health(),
            Query::NoOutage => self.outages(),
            Query::SurvivesCrash(node) => self.crash(&node.to_string(), &[node]),
            Query::SurvivesSiteLoss(site) => {
                self.crash(&format!("site {site}"), &self.now.options().nodes_in_site(site))
            }
            Query::CanWin { node, restarts } => self.can_win(node, restarts),
            Query::CanLose { index, term } => self.can_lose(index, term, facts),
        }
    }
}

impl Simulation {
    /// A run without checkers, for options that another run has had.
    pub(crate) fn at_start(options: &Options) -> Self {
        Self::without_checkers(options).expect("these options have started a run before")
    }

    pub(crate) fn facts(&self) -> Facts {
        Facts::read(&self.cluster, &self.observer.history, &self.history)
    }

    /// The commands so far, and a mark at this moment.
    pub(crate) fn commands_to_now(&self) -> Vec<TimedCommand> {
        let now = self.moment();
        let mark = TimedCommand { fired: now.fired, time_ns: now.time_ns, command: Command::Mark };
        self.log.commands().iter().cloned().chain([mark]).collect()
    }

    /// Gives commands at their times, even if this run has gone another way than theirs. The last one only marks the end.
    /// Returns whether all were accepted.
    pub(crate) fn repeat(&mut self, all: &[TimedCommand]) -> bool {
        let mut are_accepted = true;
        for (at, timed) in all.iter().enumerate() {
            self.advance_to(timed);
            are_accepted &= at + 1 == all.len() || self.submit(timed.command.clone()).is_ok();
        }
        are_accepted
    }

    /// Goes on to the moment of a command.
    pub(crate) fn advance_to(&mut self, &TimedCommand { fired, time_ns, .. }: &TimedCommand) {
        let time = Time::from_nanos(time_ns).max(self.time());
        while (self.time() < time || self.moment().fired < fired) && self.fire(time).is_some() {}
    }

    pub(crate) fn wait(&mut self, duration_ns: u64) {
        self.advance(Duration::from_nanos(duration_ns), Budget::UNBOUNDED);
    }

    /// Runs a line of a script, and adds it to `script` if it is accepted. Returns whether it is.
    pub(super) fn follow(&mut self, line: &str, script: &mut String) -> bool {
        let limit = Duration::from_millis(500);
        let is_accepted = Script::parse(line).is_ok_and(|it| it.run(self, limit).is_ok());
        if is_accepted {
            *script += &format!("{line}\n");
        }
        is_accepted
    }
}
