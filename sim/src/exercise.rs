//! Judges a reader's moves against the goal of a lesson's file, and repeats them in another run.
//!
//! The reader's turn begins at the last stop of a run. A *move* is a command after that, or the commands of one click.

use std::time::Duration;

use serde::Serialize;

use crate::command::Command;
use crate::error::{Error, ScriptError};
use crate::lesson::Goal;
use crate::options::Options;
use crate::scenario::Scenario;
use crate::script::Script;
use crate::simulation::{Futures, Simulation};
use shardscope_engine::cluster::TimedCommand;

/// Longer attempts would make marking slow.
const TURN_MAX_NS: u64 = 300_000_000_000;
const COMMANDS_MAX: usize = 500;
/// With the rule, the last request may take longer than it did without.
const ANSWER_NS: u64 = 3_000_000_000;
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
    /// Whether it holds; `None` while the outcome of a trial is missing.
    pub holds: Option<bool>,
    /// What is the case.
    pub text: String,
    /// A script that shows this, from this moment on; may be empty.
    pub script: String,
    /// An earlier moment that shows it.
    pub past_ns: Option<u64>,
}

/// The moves of a reader, repeated with the rule that their exercise lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct WithRule {
    /// That run.
    pub recording: String,
    /// The moment at which the first move has had another effect, or else the end.
    pub at_ns: u64,
    /// What is different then.
    pub text: String,
}

impl Verdict {
    /// Judges claims about this moment. A search returns the shortest run that it finds.
    ///
    /// # Errors
    /// Says how to write a claim.
    pub fn of_claims(claims: &[&str], futures: &mut Futures<'_>) -> Result<Self, String> {
        futures.shortens = true;
        let mut checks = Vec::new();
        for claim in claims {
            let missed = futures.missed;
            let found = futures.judge(claim)?;
            let holds = (futures.missed == missed).then_some(found.holds);
            let text = if holds.is_some() { found.text } else { String::new() };
            checks.push(Check { holds, text, script: found.script, past_ns: found.past_ns });
        }
        Ok(Self { checks, ..Self::default() })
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
        let moves: Vec<String> = moves_in(&attempt).map(|at| attempt[at].command.label()).collect();
        let problem = match goal.moves_max {
            Some(most) if moves.len() as u64 > most => {
                format!("You have made {} moves, and the limit is {most}.", moves.len())
            }
            _ => check_attempt(goal, &attempt, run)
                .and(run.check_options())
                .err()
                .unwrap_or_default(),
        };
        let is_solved = problem.is_empty() && checks.iter().all(|it| it.holds == Some(true));
        let attempt = serde_json::to_string(&attempt).expect("plain data");
        Ok(Self { checks, problem, is_solved, moves, attempt })
    }
}

/// The position of the last command of each move.
fn moves_in(attempt: &[TimedCommand]) -> impl Iterator<Item = usize> {
    let is_last = |at: &usize| attempt.get(at + 1).is_none_or(|it| !it.continues(&attempt[*at]));
    (0..attempt.len()).filter(|at| !attempt[*at].command.is_narration()).filter(is_last)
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
        // Drawing the logs again would take longer than the whole verdict, and marking draws them anyway.
        match self.scenario().map(|it| it.options_with(own.seed, &|_| own.given.clone())) {
            Some(wanted) if wanted == *own => Ok(()),
            Some(wanted) if Options { plant: None, ..wanted.clone() } == *own => {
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
        let attempt: Vec<TimedCommand> =
            serde_json::from_str(attempt).map_err(|_| "The moves cannot be read.")?;
        let mut run = Self::at_turn(options).map_err(|it| it.to_string())?;
        check_attempt(run.goal()?, &attempt, &run)?;
        let mut are_accepted = true;
        run.repeat(&attempt, &mut |_, was_accepted| are_accepted &= was_accepted);
        are_accepted.then_some(run).ok_or_else(|| "The cluster refuses one of the moves.".into())
    }

    /// Repeats the reader's moves so far without the run's planted bug.
    ///
    /// # Errors
    /// Says that the reader's turn has not begun.
    #[doc(hidden)]
    pub fn with_rule(&self) -> Result<WithRule, String> {
        self.goal()?;
        let mut attempt = self.attempt();
        attempt.last_mut().expect("it ends with a mark").time_ns += ANSWER_NS;
        // What the client and the nodes know just before each command.
        let effects = |plant| {
            let mut run = Self::at_turn(&Options { plant, ..self.options().clone() })?;
            let mut effects = Vec::new();
            run.repeat(&attempt, &mut |run, was_accepted| {
                let facts = run.facts();
                let refusal = if was_accepted { "" } else { "The cluster refuses this move." };
                effects.push([refusal.into(), facts.describe_request(), facts.describe_leaders()]);
            });
            Ok((run, effects))
        };
        let both = effects(None).and_then(|with| Ok((with, effects(self.options().plant)?.1)));
        let ((run, with), without) = both.map_err(|it: Error| it.to_string())?;
        let end = run.facts().describe_request();
        let difference = (1..).zip(moves_in(&attempt)).find_map(|(number, at)| {
            let (with, without) = with[at + 1].iter().zip(&without[at + 1]).find(|it| it.0 != it.1)?;
            let label = attempt[at].command.label();
            let without = if without.is_empty() { "The move is possible." } else { without };
            let text = format!("Raft stops you at move {number}, “{label}”.\nWithout the rule: {without}\nWith it: {with}\nAfter all moves: {end}");
            Some((attempt[at + 1].time_ns.saturating_sub(1).max(attempt[at].time_ns), text))
        });
        let same = "These moves have the same effect with the rule.";
        let (at_ns, text) = difference.unwrap_or((run.time().as_nanos(), same.into()));
        Ok(WithRule { recording: run.recording().to_text(), at_ns, text })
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

    /// Checks that its solution meets the goals, and that they are not met from the start.
    pub(crate) fn check_goal(&self, seed: u64) -> Result<(), Error> {
        let Some(goal) = self.goal() else { return Ok(()) };
        let mistake = |reason| Error::from(ScriptError { line: goal.line, reason });
        let judge =
            |run: &Simulation| Verdict::of_goals(&mut Futures::by_replays(run)).map_err(mistake);
        if judge(&Simulation::at_turn(&self.options(seed))?)?.is_solved {
            return Err(mistake("all goals are met before the first move".into()));
        }
        let verdict = self.after_solution(seed)?.as_ref().map(judge).transpose()?;
        verdict
            .and_then(|it| it.failure())
            .map_or(Ok(()), |it| Err(mistake(format!("the solution fails. {it}"))))
    }
}

impl Verdict {
    /// Why the goals are not met; `None` if they are.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        let unmet = self.checks.iter().find(|it| it.holds != Some(true)).map(|it| it.text.clone());
        Some(self.problem.clone()).filter(|it| !it.is_empty()).or(unmet)
    }
}

/// The moves of a solution, in words.
pub(crate) fn moves_of(solution: &str) -> Vec<String> {
    let (mut attempt, mut time_ns) = (Vec::new(), 0);
    for step in Script::parse(solution).unwrap_or_default().steps {
        time_ns += step.after_ns + u64::from(step.at_ns.is_some() || step.when.is_some());
        attempt.extend(step.command.map(|command| TimedCommand { fired: 0, time_ns, command }));
    }
    let words = |at: usize| match &attempt[at].command {
        wall @ Command::Separate { groups, .. } => {
            let sides: Vec<String> = groups.iter().map(|it| crate::lesson::names(it)).collect();
            format!("{}: {}", wall.label(), sides.join(" | "))
        }
        other => other.label(),
    };
    moves_in(&attempt).map(words).collect()
}
