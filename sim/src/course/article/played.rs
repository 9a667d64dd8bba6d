//! Plays one run of a lesson, and completes its sections.

use std::time::Duration;

use super::{ArticleGoal, ArticleQuestion, ArticleSection, ArticleStop, ArticleTask};
use crate::command::Command;
use crate::course::exercise::WAIT_MAX;
use crate::course::lesson::{
    Case, Cue, Facts, Finding, Goal, Known, LessonRun, Prose, Query, Question, RUN_MAX_NS, Section,
    Stop, TOO_LONG, Truth, Words, digest_of,
};
use crate::course::narrator::Picture;
use crate::course::scenario::Scenario;
use crate::error::{Error, ScriptError};
use crate::options::Options;
use crate::script::Script;
use crate::simulation::{Budget, Futures, Simulation};
use shardscope_core::order::Order as _;
use shardscope_engine::cluster::TimedCommand;

/// A stop may come after the last command. This is enough for several elections.
const AFTER_SCRIPT: Duration = Duration::from_secs(10);
/// By this time after its last stop, a script has ended.
const SCRIPT_END_NS: u64 = 20_000;
/// How long the reader follows the messages after a request, after another command, and before an event.
const REQUEST_NS: u64 = 14_000_000;
const COMMAND_NS: u64 = 3_000_000;
const LEAD_IN_NS: u64 = 7_000_000;
/// The way to a stop shows at most this many spans, and only the end of a longer one.
const SPANS_MAX: usize = 3;
const SPAN_MAX_NS: u64 = 24_000_000;

/// The stops of a run, with the facts and the picture of those that it has reached.
pub(super) struct Played<'a> {
    scenario: &'a Scenario,
    pub(super) options: Options,
    stops: &'a [Stop],
    facts: Vec<Option<Facts>>,
    pictures: Vec<Picture>,
    commands: Vec<TimedCommand>,
    pub(super) mistake: Option<String>,
}

impl<'a> Played<'a> {
    pub(super) fn of(scenario: &'a Scenario, seed: u64) -> Self {
        let stops = &scenario.lesson.runs[scenario.run].stops;
        let (options, facts, pictures, commands) = (scenario.options(seed), vec![], vec![], vec![]);
        let mut played =
            Self { scenario, options, stops, facts, pictures, commands, mistake: None };
        played.mistake = played.play().err().map(|it| it.to_string());
        played
    }

    fn play(&mut self) -> Result<(), Error> {
        let script = Script::parse(self.scenario.script())?;
        let mut run = Simulation::without_checkers(&self.options)?;
        let result = script.run(&mut run, WAIT_MAX);
        let missed = |run: &Simulation| {
            let mut all = self.stops.iter().zip(facts_of(run));
            all.find(|(stop, facts)| facts.is_none() && !stop.is_optional).map(|it| it.0)
        };
        let end = run.time() + AFTER_SCRIPT;
        while result.is_ok() && missed(&run).is_some() && run.time() < end {
            run.advance(Duration::from_millis(100), Budget::UNBOUNDED);
        }
        (self.facts, self.pictures) = (facts_of(&run).into(), run.narrator().pictures());
        // The run of a homework follows the students' copy, whose stops have other names.
        let followed = run.scenario().map_or(self.stops, |it| &it.lesson.runs[it.run].stops);
        for picture in &mut self.pictures {
            if let Some(at) = followed.iter().position(|it| it.id == picture.id) {
                picture.id.clone_from(&self.stops[at].id);
            }
        }
        self.commands = run.recording().commands;
        result?;
        if let Some(stop) = missed(&run) {
            let reason = "the run never gets to this stop. Either it does not happen, or it happens \
                          before the stop above: \"show\" delays no command, so write a time, such \
                          as: after 1 s crash n1";
            return Err(mistake(stop.line, reason));
        }
        let hidden = self.pictures.windows(2).find(|it| it[0].told_ns == it[1].told_ns);
        match hidden.and_then(|it| self.stops.iter().find(|stop| stop.id == it[1].id)) {
            Some(Stop { line, words: Words::Own { .. }, .. }) => Err(mistake(
                *line,
                "this stop is at the same instant as the one above: begin it with a time, such \
                 as: wait 10 ms",
            )),
            _ => Ok(()),
        }
    }

    fn known(&self, last: Option<usize>) -> Known<'_> {
        Known { stops: &self.stops[..last.map_or(0, |it| it + 1)], facts: &self.facts }
    }

    fn stop(&self, id: &str) -> Option<ArticleStop> {
        let at = self.pictures.iter().position(|it| it.id == id)?;
        let Picture { told_ns, holds_ns, .. } = self.pictures[at];
        // The picture shows neither the next stop nor a command that leads to it.
        let command_ns = self.commands.iter().map(|it| it.time_ns).find(|it| *it > told_ns);
        let next_ns = self.pictures.get(at + 1).map(|next| next.told_ns);
        let latest_ns = command_ns.into_iter().chain(next_ns).min().unwrap_or(u64::MAX);
        let deviation = self.stops.iter().find(|it| it.id == id)?.deviation;
        // A reader takes over after the script, whose last line waits for a moment.
        let is_turn = next_ns.is_none() && self.scenario.goal().is_some();
        let least_ns = if is_turn { SCRIPT_END_NS } else { 1 };
        let at_ns = holds_ns.min(latest_ns.saturating_sub(1)).max(told_ns + least_ns);
        Some(ArticleStop { id: id.into(), at_ns, spans: self.spans(at, at_ns), deviation })
    }

    fn spans(&self, picture: usize, at_ns: u64) -> Vec<(u64, u64)> {
        let Picture { id, told_ns, .. } = &self.pictures[picture];
        let since_ns = self.pictures[..picture].last().map_or(0, |it| it.told_ns);
        let given = self.commands.iter().filter(|it| (since_ns..=*told_ns).contains(&it.time_ns));
        let of_commands = given.filter_map(|it| match it.command {
            Command::Mark => None,
            _ if is_request(&it.command) => Some((it.time_ns, REQUEST_NS)),
            _ => Some((it.time_ns, COMMAND_NS)),
        });
        let is_event = !self.stops.iter().any(|it| it.id == *id && it.cues == [Cue::Mark]);
        let last = (told_ns.saturating_sub(if is_event { LEAD_IN_NS } else { 0 }), at_ns);
        let mut all: Vec<_> = of_commands.map(|(at, ns)| (at, at_ns.min(at + ns))).collect();
        all.push(last);
        all.order();
        let mut spans: Vec<(u64, u64)> = Vec::new();
        for (from, to) in all {
            match spans.last_mut() {
                Some(last) if from <= last.1 + LEAD_IN_NS => last.1 = last.1.max(to),
                _ => spans.push((from, to)),
            }
        }
        let shown = spans[spans.len().saturating_sub(SPANS_MAX)..].iter();
        shown.map(|&(from, to)| (from.max(to.saturating_sub(SPAN_MAX_NS)), to)).collect()
    }

    pub(super) fn section(&mut self, section: &Section, decides: bool) -> ArticleSection {
        let asked = section.question.as_ref();
        let question = asked.filter(|_| decides).and_then(|it| self.question(it, section.stop));
        let fill = |text: &str| self.known(section.stop).fill(text);
        let own = section.stop.filter(|_| section.is_stop);
        let is_homework = self.scenario.lesson.is_homework;
        let logs = self.known(section.stop).reached(None).map_or(&[][..], |it| &it.logs);
        let task = |it: &Question| ArticleTask {
            text: fill(&it.text),
            answers: it.answers.iter().map(|it| fill(&it.text)).collect(),
            logs: logs
                .iter()
                .filter(|_| !self.options.given.is_empty())
                .map(|it| it.terms.clone())
                .collect(),
            digits: digits_of(it),
            takes_several: it.takes_several,
        };
        let goal = |it: &Goal| ArticleGoal {
            items: it.items.iter().map(|it| fill(&it.text)).collect(),
            tools: it.tools.clone(),
            moves_max: it.moves_max,
            hint: fill(&it.hint),
            solution: if is_homework {
                Vec::new()
            } else {
                self.scenario.solution_moves(self.options.seed)
            },
        };
        ArticleSection {
            run: section.run,
            heading: Prose::filled(&section.heading, &fill),
            body: Prose::filled(&section.body, &fill),
            stop: own.and_then(|at| self.stop(&self.stops[at].id)),
            question,
            task: asked.filter(|_| is_homework).map(task),
            goal: self.scenario.goal().filter(|_| section.has_goal).map(goal),
        }
    }

    /// Covers what the file says of a section's task, and what the run has made of that. Another version of the engine
    /// may draw other logs, or elect another leader.
    pub(super) fn digest_of_task(&self, section: &Section) -> u64 {
        let mut lines = self.scenario.lesson.task_lines(section);
        // While the timers are held, the seed only shifts some times. Such a question is the same in every variant.
        let LessonRun { commands, is_large, .. } = &self.scenario.lesson.runs[section.run];
        let is_held = commands.first() == Some(&Command::HoldTimers)
            && !commands.contains(&Command::ReleaseTimers);
        if section.has_goal || *is_large || !is_held {
            lines.push(self.options.seed.to_string());
        }
        lines.extend(self.options.given.iter().map(ToString::to_string));
        for stop in [section.stop, section.question.as_ref().map(|it| it.deciding)] {
            let Some(facts) = self.known(stop).reached(None) else { continue };
            lines.extend(facts.leaders.iter().map(ToString::to_string));
            lines.extend(facts.logs.iter().map(|it| format!("{} {:?}", it.node, it.terms)));
        }
        let words = |line: &String| line.split_whitespace().collect::<Vec<_>>().join("·") + "¶";
        digest_of(&lines.iter().map(words).collect::<String>())
    }

    fn question(&mut self, question: &Question, asked: Option<usize>) -> Option<ArticleQuestion> {
        let (deciding, stop) = (Some(question.deciding), &self.stops[question.deciding].id);
        let facts = self.known(deciding).reached(None)?;
        let findings = self.decide(question, facts, deciding).map_err(|it| it.to_string());
        let findings = findings.map_err(|it| self.mistake.get_or_insert(it)).ok()?;
        let (before, after) = (self.known(asked), self.known(deciding));
        let answers = question.answers.iter().zip(&findings).map(|(it, found)| {
            let reason = if it.reason.is_empty() && self.scenario.lesson.is_homework {
                found.reason()
            } else {
                after.fill(&it.reason)
            };
            (before.fill(&it.text), found.holds(), reason)
        });
        let undecided = findings.iter().enumerate().filter(|it| it.1.truth == Truth::Undecided);
        let decided = ArticleQuestion {
            text: before.fill(&question.text),
            decided_ns: self.stop(stop)?.at_ns,
            answers: answers.collect(),
            undecided: undecided.map(|(at, it)| (at, it.reason())).collect(),
        };
        let right = decided.answers.iter().filter(|it| it.1).count();
        let undecided = decided.undecided.first().map(|(at, why)| {
            format!("“{}” is undecided. {}", decided.answers[*at].0, why.trim_end_matches('.'))
        });
        let reason = if right == 0 || right == decided.answers.len() && !question.takes_several {
            let which = if right == 0 { "no" } else { "every" };
            let advice = undecided
                .map_or("; ```ask can name a later stop".into(), |it| format!(", where {it}"));
            Some(format!("{which} answer is right at the stop \"{stop}\"{advice}"))
        } else {
            // Each tick counts, so right work would get no mark.
            undecided.filter(|_| question.takes_several)
        };
        if let Some(reason) = reason {
            self.mistake.get_or_insert(mistake(question.line, &reason).to_string());
        }
        Some(decided)
    }

    /// What the run says about each answer.
    fn decide(
        &self,
        question: &Question,
        facts: &Facts,
        stop: Option<usize>,
    ) -> Result<Vec<Finding>, Error> {
        let (known, is_marked) = (self.known(stop), self.scenario.lesson.is_homework);
        let needs_run = std::cell::Cell::new(!question.script.is_empty());
        let judge = |facts: &Facts, ask: &mut dyn FnMut(Query) -> Finding| {
            let mut case = Case { options: &self.options, facts, known, ask };
            let findings = question.answers.iter().map(|it| {
                let checked = if is_marked { case.check_shard(&it.claim) } else { Ok(()) };
                checked.and_then(|()| case.judge(&it.claim)).map_err(|why| mistake(it.line, &why))
            });
            findings.collect()
        };
        let from_facts = judge(facts, &mut |query| match query {
            Query::Rate => Finding { figure: facts.rate, ..Finding::default() },
            Query::Latency(None) => Finding { figure: facts.latency_ns(0), ..Finding::default() },
            _ => {
                needs_run.set(true);
                Finding::default()
            }
        });
        let picture = self.pictures.iter().find(|it| it.id == self.stops[question.deciding].id);
        let Some(&Picture { told_ns, .. }) = picture.filter(|_| needs_run.get()) else {
            return from_facts;
        };
        let mut commands = self.commands.clone();
        commands.retain(|it| it.time_ns <= told_ns);
        commands.push(TimedCommand { fired: u64::MAX, time_ns: told_ns, command: Command::Mark });
        let mut run = Simulation::at_start(&self.options);
        run.repeat(&commands);
        let mut facts = facts.clone();
        if !question.script.is_empty() {
            Script::parse(&question.script)?.run(&mut run, WAIT_MAX)?;
            if run.time().as_nanos() > RUN_MAX_NS {
                return Err(mistake(question.line, TOO_LONG));
            }
            facts = run.facts();
        }
        let mut futures = Futures::by_replays(&run);
        judge(&facts, &mut |query| futures.answer(query, &facts))
    }
}

fn digits_of(question: &Question) -> String {
    let sorted = question.sorted();
    let digit = |at| ('1'..).zip(&sorted).find(|it| *it.1 == at).map(|it| it.0);
    (0..sorted.len()).filter_map(digit).collect()
}

fn facts_of(run: &Simulation) -> &[Option<Facts>] {
    run.narrator().known().map_or(&[], |it| it.facts)
}

fn mistake(line: u32, reason: &str) -> Error {
    ScriptError { line, reason: reason.into() }.into()
}

pub(super) fn is_request(command: &Command) -> bool {
    matches!(command, Command::Read { .. } | Command::Write { .. })
}
