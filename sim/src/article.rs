//! Plays the runs of a lesson. The result is its text with the figures, the times of the stops, and the right answers.

use std::time::Duration;

use serde::Serialize;

use crate::command::Command;
use crate::deviation::Deviation;
use crate::error::{Error, ScriptError};
use crate::lesson::{Cue, Facts, Known, Prose, Question, Section, Stop, Style, Words, holds};
use crate::narrator::Picture;
use crate::options::Options;
use crate::scenario::Scenario;
use crate::script::Script;
use crate::simulation::{Budget, Simulation};
use shardscope_engine::cluster::TimedCommand;

/// No lesson waits this long for an event.
const WAIT_MAX: Duration = Duration::from_secs(30);
/// A stop may come after the last command. This is enough for several elections.
const AFTER_SCRIPT: Duration = Duration::from_secs(10);
/// The page plays a lesson before it shows it, so a long one would keep its reader waiting.
const SCRIPT_MAX_NS: u64 = 300_000_000_000;
/// How long the reader follows the messages after a request, after another command, and before an event.
const REQUEST_NS: u64 = 14_000_000;
const COMMAND_NS: u64 = 3_000_000;
const LEAD_IN_NS: u64 = 7_000_000;
/// The way to a stop shows at most this many spans, and only the end of a longer one.
const SPANS_MAX: usize = 3;
const SPAN_MAX_NS: u64 = 24_000_000;

/// A lesson as its reader gets it, for one seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Article {
    /// Its title.
    pub title: String,
    /// What it covers of the Raft paper; may be empty.
    pub paper: String,
    /// The parts of the stage that it has not introduced.
    pub hidden: Vec<String>,
    /// Whether its client sends a request. Otherwise the stage needs no keys.
    pub has_requests: bool,
    /// The name of each of its runs in links.
    pub runs: Vec<String>,
    /// The label of the switch between two runs; empty without a second one.
    pub switch: String,
    /// The name of the planted bug or the option that takes a rule out; empty if the switch is a choice.
    pub rule: String,
    /// Its text.
    pub sections: Vec<ArticleSection>,
    /// The first thing that has not gone as the file says; empty if all did.
    pub mistake: String,
}

/// A heading with its paragraphs, or the paragraphs before the first heading or after a question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ArticleSection {
    /// The run that it belongs to.
    pub run: usize,
    /// May be empty.
    pub heading: Vec<Prose>,
    /// The paragraphs.
    pub body: Vec<Prose>,
    /// The moment that the stage shows for it.
    pub stop: Option<ArticleStop>,
    /// The question that follows it.
    pub question: Option<ArticleQuestion>,
}

/// A moment of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ArticleStop {
    /// The id of its caption.
    pub id: String,
    /// When its picture is clearest.
    pub at_ns: u64,
    /// The spans since the stop before in which the reader follows the messages. The rest of the way is waiting.
    pub spans: Vec<(u64, u64)>,
    /// Where it would be false of the Raft paper or of TiKV.
    pub deviation: Option<Deviation>,
}

/// A question, and what the run has made of each answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ArticleQuestion {
    /// Its words.
    pub text: String,
    /// The time of the stop that decides it.
    pub decided_ns: u64,
    /// The words of each answer, whether it is right, and why.
    pub answers: Vec<(String, bool, String)>,
}

/// The stops of a run, with the facts and the picture of those that it has reached.
#[derive(Default)]
struct Played<'a> {
    stops: &'a [Stop],
    facts: Vec<Option<Facts>>,
    pictures: Vec<Picture>,
    commands: Vec<TimedCommand>,
    mistake: Option<String>,
}

impl Article {
    /// The article of a scenario's file; `None` if the page tells that file one sentence at a time.
    #[must_use]
    pub fn of(scenario: &Scenario, seed: u64) -> Option<Self> {
        (scenario.lesson.style == Style::Article).then(|| Self::play(scenario, seed))
    }

    /// Plays all runs of a scenario's file.
    #[must_use]
    pub fn play(scenario: &Scenario, seed: u64) -> Self {
        let lesson = &scenario.lesson;
        let runs: Vec<_> = (0..2).filter_map(|run| scenario.with_run(run)).collect();
        let mut played: Vec<_> = runs.iter().map(|it| Played::of(it, seed)).collect();
        let sections = lesson.sections.iter().map(|it| played[it.run].section(it)).collect();
        let is_rule = lesson.switch.as_ref().is_some_and(|it| it.is_rule);
        let options: Vec<_> = runs.iter().map(|it| it.options(seed)).collect();
        Self {
            title: lesson.title.clone(),
            paper: lesson.paper.clone(),
            hidden: lesson.hidden.clone(),
            has_requests: lesson.runs.iter().flat_map(|it| &it.commands).any(is_request),
            runs: runs.iter().map(Scenario::name).collect(),
            switch: lesson.switch.iter().map(|it| it.label.as_str()).collect(),
            rule: if is_rule { name_of_change(&options[0], &options[1]) } else { "" }.into(),
            sections,
            mistake: played.into_iter().find_map(|it| it.mistake).unwrap_or_default(),
        }
    }
}

fn is_request(command: &Command) -> bool {
    matches!(command, Command::Read { .. } | Command::Write { .. })
}

fn name_of_change(with: &Options, without: &Options) -> &'static str {
    match without.plant {
        Some(plant) => plant.name(),
        None if with.pre_vote != without.pre_vote => "pre_vote",
        None if with.election_timeout_ms != without.election_timeout_ms => "election_timeout_ms",
        None => "option",
    }
}

impl<'a> Played<'a> {
    fn of(scenario: &'a Scenario, seed: u64) -> Self {
        let stops = &scenario.lesson.runs[scenario.run].stops;
        let mut played = Self { stops, ..Self::default() };
        played.mistake = played.play(scenario, seed).err().map(|it| it.to_string());
        played
    }

    fn play(&mut self, scenario: &Scenario, seed: u64) -> Result<(), Error> {
        let script = Script::parse(scenario.script())?;
        let mut planned_ns = 0;
        for step in &script.steps {
            planned_ns = step.at_ns.unwrap_or(0).max(planned_ns) + step.after_ns;
            if planned_ns > SCRIPT_MAX_NS {
                return Err(mistake(step.line, "a run of a lesson takes at most five minutes"));
            }
        }
        let mut run = Simulation::without_checkers(&scenario.options(seed))?;
        let result = script.run(&mut run, WAIT_MAX);
        let missed = |run: &Simulation| {
            let mut all = self.stops.iter().zip(run.narrator().facts());
            all.find(|(stop, facts)| facts.is_none() && !stop.is_optional).map(|it| it.0)
        };
        let end = run.time() + AFTER_SCRIPT;
        while result.is_ok() && missed(&run).is_some() && run.time() < end {
            run.advance(Duration::from_millis(100), Budget::UNBOUNDED);
        }
        (self.facts, self.pictures) = (run.narrator().facts().into(), run.narrator().pictures());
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
        let at_ns = holds_ns.min(latest_ns.saturating_sub(1)).max(told_ns + 1);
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
        all.sort_unstable();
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

    fn section(&mut self, section: &Section) -> ArticleSection {
        let question = section.question.as_ref().and_then(|it| self.question(it, section.stop));
        let fill = |text: &str| self.known(section.stop).fill(text);
        let own = section.stop.filter(|_| section.is_stop);
        ArticleSection {
            run: section.run,
            heading: Prose::filled(&section.heading, &fill),
            body: Prose::filled(&section.body, &fill),
            stop: own.and_then(|at| self.stop(&self.stops[at].id)),
            question,
        }
    }

    fn question(&mut self, question: &Question, asked: Option<usize>) -> Option<ArticleQuestion> {
        let deciding = self.stops.iter().position(|it| it.id == question.decided_at);
        let (before, after) = (self.known(asked), self.known(deciding));
        let answers = question.answers.iter().map(|it| {
            let is_right = holds(&it.claim, after) == Ok(true);
            (before.fill(&it.text), is_right, after.fill(it.reason.trim()))
        });
        let decided = ArticleQuestion {
            text: before.fill(question.text.trim()),
            decided_ns: self.stop(&question.decided_at)?.at_ns,
            answers: answers.collect(),
        };
        let right = decided.answers.iter().filter(|it| it.1).count();
        if right == 0 || right == decided.answers.len() {
            let which = if right == 0 { "no" } else { "every" };
            let reason = format!(
                "{which} answer is right at the stop \"{}\"; ```ask can name a later stop",
                question.decided_at
            );
            self.mistake.get_or_insert(mistake(question.line, &reason).to_string());
        }
        Some(decided)
    }
}

fn mistake(line: u32, reason: &str) -> Error {
    ScriptError { line, reason: reason.into() }.into()
}
