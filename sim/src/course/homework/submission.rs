//! What a student hands in, and what their browser keeps meanwhile. A link has it as deflated JSON.

use serde::{Deserialize, Serialize};

use super::first_format::FirstFormat;
use super::{Variant, on_one_line};
use crate::course::article::Article;
use crate::course::scenario::Scenario;

/// The format of a submission.
const FORMAT: u64 = 2;
pub(super) const NAME_MAX: usize = 100;

/// A student's work on a homework.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Submission {
    /// Its format.
    pub homework: u64,
    /// Names the engine that the student's page had; empty if that is unknown.
    pub engine: String,
    /// The title of the homework.
    pub title: String,
    /// Whether the page has offered the right answers.
    pub is_practice: bool,
    /// The student's name or number.
    pub name: String,
    /// The student's variant.
    pub variant: Variant,
    /// When the student has made it, by their own clock, such as `2027-01-09 14:05:30 UTC`.
    pub time: String,
    /// Every task that the student had, in their order.
    pub tasks: Vec<TaskWork>,
}

/// A student's work on one task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct TaskWork {
    /// The [identity](crate::ArticleHomework::tasks) of the task.
    pub id: String,
    /// The digest of the [text above it](crate::ArticleHomework::texts) when the work was done; empty if that is unknown.
    pub text: String,
    /// Nothing, the [digits](crate::ArticleTask::digits) of the chosen answers, or an [attempt](crate::Verdict::attempt).
    pub work: String,
    /// Whether the student's page has found that the attempt meets the goals. This alone earns no point.
    pub is_solved: bool,
}

/// A submission in one of its formats.
pub(super) enum Format {
    First(FirstFormat),
    Current(Submission),
}

impl Format {
    pub(super) fn read(json: &str) -> Result<Self, String> {
        let current =
            serde_json::from_str(json).ok().filter(|it: &Submission| it.homework == FORMAT);
        let read = current.map(Self::Current).or_else(|| FirstFormat::read(json).map(Self::First));
        read.ok_or_else(|| "This is no submission, or one of a later version.".into())
    }

    /// Its name and its time, each on one line.
    pub(super) fn author(&self) -> (String, String) {
        match self {
            Self::First(FirstFormat { name, time, .. })
            | Self::Current(Submission { name, time, .. }) => {
                (on_one_line(name), on_one_line(time))
            }
        }
    }

    /// Checks that it belongs to this homework, and returns it with the article of its variant.
    pub(super) fn open(
        &self,
        scenario: &Scenario,
        play: impl FnOnce(u64) -> Article,
    ) -> Result<(Submission, Article), String> {
        let name = self.author().0;
        let (title, variant) = match self {
            Self::First(first) => (&first.title, Variant::of_name(&name)),
            Self::Current(current) => (&current.title, current.variant),
        };
        if name.is_empty() || name.chars().count() > NAME_MAX {
            return Err(format!("It needs a name of at most {NAME_MAX} characters."));
        }
        if on_one_line(title) != on_one_line(&scenario.lesson.title) {
            return Err(format!("It belongs to another homework: “{:.80}”.", on_one_line(title)));
        }
        if variant != scenario.choose(&name, variant.among) {
            return Err("The student had other logs or timings than this name gets.".into());
        }
        let article = play(variant.seed);
        let submission = match self {
            Self::First(first) => Submission { homework: FORMAT, ..first.convert(&article)? },
            Self::Current(current) => current.clone(),
        };
        Ok((submission, article))
    }
}

impl Scenario {
    /// Reads a student's own submission of this homework, so that they can continue it.
    ///
    /// # Errors
    /// Says why it does not belong to this homework.
    pub fn resume(&self, json: &str) -> Result<Submission, String> {
        let format = Format::read(json)?;
        let (mut submission, _) = format.open(self, |seed| Article::without_answers(self, seed))?;
        if let Format::First(_) = format {
            // That format does not say which goals are met.
            for ((_, section), task) in self.lesson.tasks().zip(&mut submission.tasks) {
                let run = self.with_run(section.run).filter(|_| section.has_goal);
                let mark = run.map(|it| it.mark_attempt(submission.variant.seed, &task.work));
                task.is_solved = mark.is_some_and(|it| it.is_right == Some(true));
            }
        }
        Ok(submission)
    }
}
