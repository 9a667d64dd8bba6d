//! A lesson as its reader gets it: its text with the figures, the times of the stops, and the right answers.

mod played;

use serde::Serialize;

use crate::course::deviation::Deviation;
use crate::course::lesson::{Lesson, LessonRun, Prose, Style, digest_of};
use crate::course::scenario::Scenario;
use crate::options::Options;
use played::{Played, is_request};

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
    /// For each run, whether its client sends a request. Otherwise the stage needs no keys.
    pub has_requests: Vec<bool>,
    /// The name of each of its runs in links.
    pub runs: Vec<String>,
    /// The label of the switch between two runs; empty without a second one.
    pub switch: String,
    /// The name of the planted bug or the option that takes a rule out; empty if the switch is a choice.
    pub rule: String,
    /// What a student's work refers to, if it is a homework.
    pub homework: Option<ArticleHomework>,
    /// Its text.
    pub sections: Vec<ArticleSection>,
    /// The first thing that has not gone as the file says; empty if all did.
    pub mistake: String,
}

/// The tasks of a homework in one variant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ArticleHomework {
    /// The identity of each task: a digest of its words and of the run that leads to it. It is the same in the teacher's
    /// file and in the students' copy.
    pub tasks: Vec<String>,
    /// For each task, the digest of the text above it. A teacher may correct that text without changing the task.
    pub texts: Vec<String>,
    /// The digest of all given logs, by which format 1 of a submission names its variant.
    pub logs: String,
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
    /// The same in a homework, which does not tell the right answers.
    pub task: Option<ArticleTask>,
    /// The goal that follows it.
    pub goal: Option<ArticleGoal>,
}

/// A question of a homework.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ArticleTask {
    /// Its words.
    pub text: String,
    /// Those of each answer.
    pub answers: Vec<String>,
    /// The digit that stands for each answer in a submission. It does not depend on the answer's position.
    pub digits: String,
    /// With given logs, the terms in each at this stop. A small stage shows only their ends.
    pub logs: Vec<Vec<u64>>,
    /// Whether the reader ticks all right answers.
    pub takes_several: bool,
}

/// What the reader must bring about, and with which means.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ArticleGoal {
    /// The words of each goal.
    pub items: Vec<String>,
    /// The names of the commands that are allowed.
    pub tools: Vec<&'static str>,
    /// The limit of moves.
    pub moves_max: Option<u64>,
    /// What helps; may be empty.
    pub hint: String,
    /// The moves of the file's solution; empty without one, and in a homework.
    pub solution: Vec<String>,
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
    /// The position of each answer that the run cannot decide, and why. None of them is right.
    pub undecided: Vec<(usize, String)>,
}

impl Article {
    /// The article of a scenario's file; `None` if the page tells that file one sentence at a time.
    #[must_use]
    pub fn of(scenario: &Scenario, seed: u64) -> Option<Self> {
        let is_article = scenario.lesson.style == Style::Article;
        is_article.then(|| Self::new(scenario, seed, !scenario.lesson.is_homework))
    }

    /// Plays all runs of a scenario's file, and its solutions.
    #[must_use]
    pub fn play(scenario: &Scenario, seed: u64) -> Self {
        let mut article = Self::with_answers(scenario, seed);
        if article.mistake.is_empty() {
            let checked = scenario.runs().try_for_each(|it| it.check_goal(seed));
            article.mistake = checked.err().map(|it| it.to_string()).unwrap_or_default();
        }
        article
    }

    /// Has the right answers even of a homework, unless that is the students' copy.
    pub(crate) fn with_answers(scenario: &Scenario, seed: u64) -> Self {
        Self::new(scenario, seed, scenario.lesson.variants.is_none())
    }

    pub(crate) fn without_answers(scenario: &Scenario, seed: u64) -> Self {
        Self::new(scenario, seed, false)
    }

    fn new(scenario: &Scenario, seed: u64, decides: bool) -> Self {
        let lesson = &scenario.lesson;
        let runs: Vec<_> = scenario.runs().collect();
        let mut played: Vec<_> = runs.iter().map(|it| Played::of(it, seed)).collect();
        let sections =
            lesson.sections.iter().map(|it| played[it.run].section(it, decides)).collect();
        let is_rule = lesson.switch.as_ref().is_some_and(|it| it.is_rule);
        Self {
            title: lesson.title.clone(),
            paper: lesson.paper.clone(),
            hidden: lesson.hidden.clone(),
            has_requests: lesson.runs.iter().map(has_requests).collect(),
            runs: runs.iter().map(Scenario::name).collect(),
            switch: lesson.switch.iter().map(|it| it.label.as_str()).collect(),
            rule: if is_rule { name_of_change(&played[0].options, &played[1].options) } else { "" }
                .into(),
            homework: lesson.is_homework.then(|| ArticleHomework::of(lesson, &played)),
            sections,
            mistake: played.into_iter().find_map(|it| it.mistake).unwrap_or_default(),
        }
    }
}

impl ArticleHomework {
    fn of(lesson: &Lesson, played: &[Played<'_>]) -> Self {
        let mut tasks: Vec<String> = Vec::new();
        for (_, section) in lesson.tasks() {
            let mut id = format!("{:016x}", played[section.run].digest_of_task(section));
            // A file can ask the same twice.
            while tasks.contains(&id) {
                id.push('+');
            }
            tasks.push(id);
        }
        let given = played.iter().flat_map(|it| &it.options.given).map(ToString::to_string);
        let texts =
            lesson.tasks().map(|it| format!("{:x}", digest_of(&lesson.text_above(it.0)) as u32));
        Self {
            tasks,
            texts: texts.collect(),
            logs: digest_of(&given.collect::<String>()).to_string(),
        }
    }
}

fn has_requests(run: &LessonRun) -> bool {
    run.commands.iter().any(is_request)
        || run.goal.as_ref().is_some_and(|it| it.tools.contains(&"write"))
}

fn name_of_change(with: &Options, without: &Options) -> &'static str {
    match without.plant {
        Some(plant) => plant.name(),
        None if with.pre_vote != without.pre_vote => "pre_vote",
        None if with.election_timeout_ms != without.election_timeout_ms => "election_timeout_ms",
        None => "option",
    }
}
