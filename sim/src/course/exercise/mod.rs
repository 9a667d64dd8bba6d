//! Judges a reader's moves against the goal of a lesson's file.
//!
//! The reader's turn begins at the last stop of a run. A *move* is a command after that, or the commands of one click.

mod moves;
mod with_rule;

use std::time::Duration;

use serde::Serialize;

use crate::command::Command;
use crate::course::lesson::{Case, Finding, Goal, Known, Truth};
use crate::course::scenario::Scenario;
use crate::error::{Error, ScriptError};
use crate::options::Options;
use crate::script::Script;
use crate::simulation::{Futures, Simulation};
use moves::moves_in;
use shardscope_engine::cluster::TimedCommand;
pub use with_rule::WithRule;

/// Longer attempts would make marking slow.
const TURN_MAX_NS: u64 = 300_000_000_000;
const COMMANDS_MAX: usize = 500;
/// No script of a lesson waits this long for an event.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(30);

/// What a run says about some claims, or about its goals.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Verdict {
    /// One for each claim or goal.
    pub checks: Vec<Check>,
    /// The limit of the exercise that the attempt breaks; empty if there is none.
    pub problem: String,
    /// What the exercise says if the attempt has gone wrong for good; otherwise empty.
    pub dead_end: String,
    /// Whether the outcome of a trial is missing.
    pub needs_trial: bool,
    /// Whether all goals are met within the limits.
    pub is_solved: bool,
    /// The reader's moves, in words.
    pub moves: Vec<String>,
    /// Their commands and a mark at this moment, as JSON: what a student hands in.
    pub attempt: String,
}

/// What a run says about one claim.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Check {
    /// `None` while the outcome of a trial is missing.
    pub truth: Option<Truth>,
    /// What is the case.
    pub text: String,
    /// What a search has assumed; may be empty.
    pub assumed: String,
    /// A script that shows this, from this moment on; may be empty.
    pub script: String,
    /// An earlier moment that shows it.
    pub past_ns: Option<u64>,
}

impl Verdict {
    /// Judges claims about this moment. A search returns the shortest run that it finds.
    ///
    /// # Errors
    /// Says how to write a claim.
    pub fn of_claims(claims: &[&str], futures: &mut Futures<'_>) -> Result<Self, String> {
        futures.shows = true;
        let checks = claims.iter().map(|it| Check::of(it, futures)).collect::<Result<_, _>>()?;
        Ok(Self { checks, needs_trial: futures.missed > 0, ..Self::default() })
    }

    /// Judges the goals of a run at this moment.
    ///
    /// # Errors
    /// Says that the reader's turn has not begun.
    pub fn of_goals(futures: &mut Futures<'_>) -> Result<Self, String> {
        let run = futures.run();
        let (goal, attempt) = (run.goal()?, run.attempt());
        let claims: Vec<&str> = goal.items.iter().map(|it| it.claim.as_str()).collect();
        futures.measures = true;
        let checks = Self::of_claims(&claims, futures)?.checks;
        let moves: Vec<String> = moves_in(&attempt).into_iter().map(|it| it.label).collect();
        let problem = match goal.moves_max {
            Some(most) if moves.len() as u64 > most => {
                format!("You have made {} moves, and the limit is {most}.", moves.len())
            }
            _ => check_attempt(goal, &attempt, run)
                .and(run.check_options())
                .err()
                .unwrap_or_default(),
        };
        let is_solved = problem.is_empty() && checks.iter().all(Check::holds);
        futures.shows = false;
        let mut dead_end = String::new();
        for item in goal.dead_ends.iter().filter(|_| !is_solved) {
            if dead_end.is_empty() && Check::of(&item.claim, futures)?.holds() {
                dead_end.clone_from(&item.text);
            }
        }
        let attempt = serde_json::to_string(&attempt).expect("plain data");
        Ok(Self {
            checks,
            problem,
            dead_end,
            needs_trial: futures.missed > 0,
            is_solved,
            moves,
            attempt,
        })
    }

    /// Why the goals are not met; `None` if they are.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        let unmet = self.checks.iter().find(|it| !it.holds()).map(|it| it.text.clone());
        Some(self.problem.clone()).filter(|it| !it.is_empty()).or(unmet)
    }
}

impl Check {
    fn of(claim: &str, futures: &mut Futures<'_>) -> Result<Self, String> {
        let missed = futures.missed;
        let Finding { truth, text, assumed, script, past_ns, .. } = futures.judge(claim)?;
        let truth = (futures.missed == missed).then_some(truth);
        let text = if truth.is_some() { text } else { String::new() };
        Ok(Self { truth, text, assumed, script, past_ns })
    }

    /// Whether the claim is true.
    #[must_use]
    pub fn holds(&self) -> bool {
        self.truth == Some(Truth::True)
    }
}

fn check_attempt(goal: &Goal, attempt: &[TimedCommand], run: &Simulation) -> Result<(), String> {
    let began_ns = run.narrator().turn().map_or(0, |it| it.time.as_nanos());
    let times = || [began_ns].into_iter().chain(attempt.iter().map(|it| it.time_ns));
    if !times().is_sorted() {
        return Err(
            "A move comes before the exercise begins, or the moves are out of order.".into()
        );
    }
    if attempt.len() > COMMANDS_MAX || times().any(|it| it - began_ns > TURN_MAX_NS) {
        return Err("An attempt has at most 500 commands, and takes at most five minutes.".into());
    }
    attempt.iter().try_for_each(|it| check_tool(goal, &it.command))
}

fn check_tool(goal: &Goal, command: &Command) -> Result<(), String> {
    match command.is_narration() || goal.tools.contains(&command.name()) {
        true => Ok(()),
        false => Err(format!("“{}” is not allowed in this exercise.", command.label())),
    }
}

impl Simulation {
    fn goal(&self) -> Result<&Goal, String> {
        let goal =
            self.scenario().and_then(Scenario::goal).filter(|_| self.narrator().turn().is_some());
        goal.ok_or_else(|| "The exercise has not begun yet. Go on to its goal.".into())
    }

    fn attempt(&self) -> Vec<TimedCommand> {
        self.commands_to_now().split_off(self.narrator().turn().map_or(0, |it| it.commands))
    }

    /// A link can name any options.
    fn check_options(&self) -> Result<(), String> {
        let own = self.options();
        // The scenario was read from that very text, even if it would write its copy in other words.
        let is_own = |wanted| Options { lesson: own.lesson.clone(), ..wanted } == *own;
        // Drawing the logs again would take longer than the whole verdict, and marking draws them anyway.
        match self.scenario().map(|it| it.options_with(own.seed, &|_| own.given.clone())) {
            Some(wanted) if is_own(wanted.clone()) => Ok(()),
            Some(wanted) if is_own(Options { plant: None, ..wanted.clone() }) => {
                Err("The rule is on in this run.".into())
            }
            _ => Err("This run lacks the options of the exercise.".into()),
        }
    }

    /// Checks that the run's exercise, if it has one, allows a command now.
    ///
    /// # Errors
    /// Says why not.
    #[doc(hidden)]
    pub fn check_move(&self, command: &Command) -> Result<(), String> {
        match self.scenario().and_then(Scenario::goal) {
            Some(_) => check_tool(self.goal()?, command),
            None => Ok(()),
        }
    }

    /// The run of an exercise at the beginning of the reader's turn.
    ///
    /// # Errors
    /// Names the line of its file that does not get there.
    #[doc(hidden)]
    pub fn at_turn(options: &Options) -> Result<Self, Error> {
        let mut run = Self::without_checkers(options)?;
        // The last line only waits.
        let mut script = Script::parse(run.scenario().map_or("", Scenario::script))?;
        script.steps.pop();
        script.run(&mut run, WAIT_MAX)?;
        Ok(run)
    }

    /// Repeats an [attempt](Verdict::attempt) in the run with these options.
    ///
    /// # Errors
    /// Says which limit of the exercise it breaks, or that the cluster refuses a move.
    #[doc(hidden)]
    pub fn after_attempt(options: &Options, attempt: &str) -> Result<Self, String> {
        let mut run = Self::at_turn(options).map_err(|it| it.to_string())?;
        let attempt = run.read_attempt(attempt)?;
        run.repeat(&attempt)
            .then_some(run)
            .ok_or_else(|| "The cluster refuses one of the moves.".into())
    }

    /// The commands of an attempt at this run's goal, if they keep its limits.
    pub(crate) fn read_attempt(&self, attempt: &str) -> Result<Vec<TimedCommand>, String> {
        let attempt: Vec<TimedCommand> =
            serde_json::from_str(attempt).map_err(|_| "The moves cannot be read.")?;
        check_attempt(self.goal()?, &attempt, self).map(|()| attempt)
    }

    /// Refuses a goal of a homework that leaves its shard open.
    fn check_shards(&self, goal: &Goal) -> Result<(), ScriptError> {
        let (facts, known) = (&self.facts(), self.narrator().known().unwrap_or(Known::NOTHING));
        let case = Case { options: self.options(), facts, known, ask: &mut |_| Finding::default() };
        goal.items.iter().try_for_each(|it| {
            case.check_shard(&it.claim).map_err(|reason| ScriptError { line: it.line, reason })
        })
    }
}

impl Scenario {
    /// The run after the solution in its file; `None` without one.
    ///
    /// # Errors
    /// Names a line that the cluster refuses.
    #[doc(hidden)]
    pub fn after_solution(&self, seed: u64) -> Result<Option<Simulation>, Error> {
        let Some(goal) = self.goal().filter(|it| !it.solution.is_empty()) else { return Ok(None) };
        let mut run = Simulation::at_turn(&self.options(seed))?;
        Script::parse(&goal.solution)?.run(&mut run, WAIT_MAX)?;
        Ok(Some(run))
    }

    /// Checks that its solution meets the goals, and that the start is neither a solution nor a dead end.
    pub(crate) fn check_goal(&self, seed: u64) -> Result<(), Error> {
        let Some(goal) = self.goal() else { return Ok(()) };
        let mistake = |reason| Error::from(ScriptError { line: goal.line, reason });
        let judge = |run: &Simulation| {
            if self.lesson.is_homework {
                run.check_shards(goal)?;
            }
            Verdict::of_goals(&mut Futures::by_replays(run)).map_err(mistake)
        };
        let start = judge(&Simulation::at_turn(&self.options(seed))?)?;
        if start.is_solved {
            return Err(mistake("all goals are met before the first move".into()));
        }
        if !start.dead_end.is_empty() {
            return Err(mistake("the claim of a dead end holds before the first move".into()));
        }
        let verdict = self.after_solution(seed)?.as_ref().map(judge).transpose()?;
        verdict
            .and_then(|it| it.failure())
            .map_or(Ok(()), |it| Err(mistake(format!("the solution fails. {it}"))))
    }
}
