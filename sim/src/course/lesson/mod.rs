//! A lesson as its Markdown file describes it: prose, commands, stops, questions, goals, and further runs. The
//! built-in scenarios have the same format, which `docs/writing-lessons.md` describes.
//!
//! Nothing here runs a lesson. The narrator's `outline` follows its stops, and `article` plays it.

mod checks;
mod claim;
mod copy;
mod cue;
mod facts;
mod file;
mod markdown;
mod prose;
mod random_logs;
mod reader;
mod source;
mod task;

use crate::command::Command;
use crate::course::deviation::Deviation;
use crate::course::stage::Subject;
use crate::error::ScriptError;
use crate::options::Options;
use crate::script::ScriptFile;
pub(crate) use checks::{RUN_MAX_NS, TOO_LONG};
pub use claim::Truth;
pub(crate) use claim::{Case, Claim, Finding, Query};
pub(crate) use cue::{BALANCING, Cue};
pub(crate) use facts::{Facts, Known};
pub use prose::Prose;
pub(crate) use random_logs::random_logs;
pub(crate) use source::{line_at, with_plain_line_ends};
pub(crate) use task::{Goal, Question};

/// The content of a lesson's file.
#[derive(Debug, Default)]
pub struct Lesson {
    pub(crate) title: String,
    /// The first paragraph, as plain text.
    pub(crate) about: String,
    /// What it covers of the Raft paper.
    pub(crate) paper: String,
    pub(crate) style: Style,
    /// The parts of the stage that it has not introduced.
    pub(crate) hidden: Vec<String>,
    /// The ids and names of the properties that it shows.
    pub(crate) properties: String,
    /// The id of the property that it violates; empty if all hold.
    pub(crate) violates: String,
    /// Whether its tasks are handed in, and each student gets a variant.
    pub(crate) is_homework: bool,
    /// In the students' copy of a homework, the variants that it gives out, one in each bit.
    pub(crate) variants: Option<u32>,
    /// Its text, or the students' copy if it is a homework.
    pub(crate) shared_text: String,
    /// The line and the words of each text that such a copy lacks.
    pub(crate) left_out: Vec<(u32, String)>,
    /// The first run, and the one after the switch or those after each further setup.
    pub(crate) runs: Vec<LessonRun>,
    pub(crate) switch: Option<Switch>,
    pub(crate) sections: Vec<Section>,
}

/// How the page presents a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Style {
    /// As a text beside the stage, which waits for its reader.
    #[default]
    Article,
    /// One sentence at a time, as the four phases.
    Story,
    /// Its commands only prepare the cluster for the reader's own.
    Classroom,
}

#[derive(Debug, Default)]
pub(crate) struct LessonRun {
    /// Whether it starts from the options of the four phases.
    pub(crate) is_large: bool,
    /// Whether the seed chooses the logs at its start.
    pub(crate) has_random_logs: bool,
    /// Its option lines. Those of a switch add to those of the first run.
    options: ScriptFile<Options>,
    /// Its commands, on the same lines as in the file.
    pub(crate) script: String,
    pub(crate) commands: Vec<Command>,
    pub(crate) stops: Vec<Stop>,
    pub(crate) goal: Option<Goal>,
}

#[derive(Debug)]
pub(crate) struct Switch {
    pub(crate) label: String,
    /// Whether it takes a rule out. Otherwise it compares two choices.
    pub(crate) is_rule: bool,
}

/// A moment of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stop {
    pub(crate) id: String,
    pub(crate) line: u32,
    /// The number of commands that come before it.
    pub(crate) after: usize,
    /// What it waits for, in this order.
    pub(crate) cues: Vec<Cue>,
    /// Whether later stops do not wait for it, because their order depends on the seed.
    pub(crate) is_optional: bool,
    pub(crate) words: Words,
    /// What the stage shows instead of the cue's own subject. `Some(None)` keeps that of the stop before.
    pub(crate) picture: Option<Option<Subject>>,
    pub(crate) deviation: Option<Deviation>,
}

impl Stop {
    /// The id of a stop without a name.
    fn default_id(index: usize) -> String {
        format!("stop-{}", index + 1)
    }

    /// Whether it comes right after its commands, and waits for nothing.
    pub(crate) fn is_at_mark(&self) -> bool {
        self.cues == [Cue::Mark]
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Words {
    /// The stop only takes figures.
    #[default]
    None,
    /// The narrator's sentence for the step.
    OfStep,
    /// The heading and the paragraphs of a section, with names in braces for its figures.
    Own { text: String, details: String },
}

/// A heading with its paragraphs. A question or a goal ends a section, so the text after it is one without a heading.
#[derive(Debug, Default)]
pub(crate) struct Section {
    pub(crate) run: usize,
    /// The index of the last stop of that run up to here. Its figures are those of the section.
    pub(crate) stop: Option<usize>,
    /// Whether that stop is its own.
    pub(crate) is_stop: bool,
    pub(crate) heading: Vec<Prose>,
    pub(crate) body: Vec<Prose>,
    blocks: Vec<ScriptBlock>,
    pub(crate) question: Option<Question>,
    /// Whether the goal of its run follows it.
    pub(crate) has_goal: bool,
}

/// A `setup`, `switch` or `run` block, with only the lines that a reader's run needs: no comments, and no claims.
#[derive(Debug)]
struct ScriptBlock {
    kind: String,
    lines: Vec<String>,
}

impl Lesson {
    /// Whether a text is a lesson. No script has a fenced block.
    #[must_use]
    pub fn is_lesson(text: &str) -> bool {
        let is_fence = |line: &str| line.starts_with("```") || line.starts_with("~~~");
        text.trim_start_matches('\u{feff}').split(['\n', '\r']).map(str::trim_start).any(is_fence)
    }

    /// Whether a run splits or merges a shard, or crashes placement.
    pub(crate) fn is_about_shards(&self) -> bool {
        self.runs.iter().flat_map(|run| &run.commands).any(|it| {
            matches!(it, Command::Split { .. } | Command::Merge { .. } | Command::CrashPlacement)
        })
    }

    /// The goal that follows a section.
    pub(crate) fn goal_of(&self, section: &Section) -> Option<&Goal> {
        self.runs[section.run].goal.as_ref().filter(|_| section.has_goal)
    }

    /// The sections that have a question or a goal, with their indexes.
    pub(crate) fn tasks(&self) -> impl Iterator<Item = (usize, &Section)> {
        self.sections.iter().enumerate().filter(|it| it.1.question.is_some() || it.1.has_goal)
    }

    /// The options of one of its runs, without random logs.
    pub(crate) fn options(&self, run: usize, seed: u64) -> Result<Options, ScriptError> {
        let runs = &self.runs[self.setup_of(run)..=run];
        let base = if runs[0].is_large { Options::seeded(seed) } else { small_cluster(seed) };
        runs.iter().try_fold(base, |options, run| run.options.options_from(&options))
    }

    /// The run whose setup this one has.
    pub(crate) fn setup_of(&self, run: usize) -> usize {
        if self.switch.is_some() { 0 } else { run }
    }

    /// Whether these options have the lesson's rule switched off.
    pub(crate) fn lacks_rule(&self, options: &Options) -> bool {
        self.switch.as_ref().is_some_and(|it| it.is_rule)
            && self.runs[1].options.check_run(options).is_ok()
    }
}

/// A number that depends on all characters of a text except for spaces (FNV-1a). Homework depends on its staying the same.
pub(crate) fn digest_of(text: &str) -> u64 {
    let bytes = text.split_whitespace().flat_map(str::bytes);
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, it| {
        (hash ^ u64::from(it)).wrapping_mul(0x100_0000_01b3)
    })
}

/// Links and flushes take about equally long, so that each can be seen, and a script can aim between them on any seed.
fn small_cluster(seed: u64) -> Options {
    Options {
        nodes: 3,
        clients: 1,
        last_key: 4,
        node_capacity: 0,
        link_latency_ns: (2_000_000, 2_400_000),
        link_jitter_ns: 100_000,
        flush_latency_ns: 2_000_000,
        ..Options::seeded(seed)
    }
}
