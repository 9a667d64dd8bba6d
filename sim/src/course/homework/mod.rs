//! A teacher's homework: the copy that students get, and the marks for what they hand in.
//!
//! A submission has only a name, answers and moves. The goals and the right answers come from the teacher's file.

mod attempt;
mod first_format;
mod marking;
mod submission;
mod table;
mod variants;

use serde::Serialize;

use crate::course::article::Article;
use crate::course::lesson::with_plain_line_ends;
use crate::course::scenario::Scenario;
use shardscope_core::order::Order as _;
pub use submission::{Submission, TaskWork};
pub use table::Marks;
pub use variants::Variant;

/// A longer text that the copy lacks is shown by its beginning.
const EXCERPT_MAX: usize = 100;

/// A teacher's file.
pub struct Homework {
    scenario: Scenario,
    text: String,
}

/// What students get of a homework.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct StudentCopy {
    /// A lesson with only what a student's page shows and runs.
    pub text: String,
    /// Says how many variants work, and why another one does not.
    pub about_variants: String,
    /// The line and the first words of each text of the teacher's file that it lacks.
    pub left_out: Vec<(u32, String)>,
}

impl Homework {
    /// # Errors
    /// Names a line with a mistake, or says that the file is not a teacher's homework.
    pub fn parse(text: &str) -> Result<Self, String> {
        let scenario = Scenario::parse(text).map_err(|it| it.to_string())?;
        if !scenario.lesson.is_homework {
            return Err(
                "this is no homework: add the line \"homework\" to its first setup block".into()
            );
        }
        if scenario.lesson.variants.is_some() {
            return Err(
                "this is the students' copy, which has no answers: use your own file".into()
            );
        }
        Ok(Self { scenario, text: with_plain_line_ends(text) })
    }

    /// The seeds of the variants that students can get, if they work.
    #[must_use]
    pub fn seeds(&self) -> Vec<u64> {
        self.scenario.variant_seeds()
    }

    /// Plays a variant with its solutions, and returns its first mistake; empty if it has none.
    #[must_use]
    pub fn mistake_in(&self, seed: u64) -> String {
        Article::play(&self.scenario, seed).mistake
    }

    /// The copy that gives out only variants without a mistake. `mistakes` are those of the first [seeds](Self::seeds).
    ///
    /// # Errors
    /// Names the first mistake, if no variant works.
    pub fn for_students(&self, mistakes: &[String]) -> Result<StudentCopy, String> {
        let working = mistakes.iter().zip(0..u32::BITS).filter(|it| it.0.is_empty());
        let variants = working.fold(0_u32, |all, (_, bit)| all | 1 << bit);
        let (count, all) = (variants.count_ones(), mistakes.len());
        let about_variants = match mistakes.iter().zip(self.seeds()).find(|it| !it.0.is_empty()) {
            Some((mistake, _)) if count == 0 => return Err(mistake.clone()),
            Some((mistake, seed)) => format!(
                "{count} of {all} variants work, and students get only these. In that of seed {seed}, {}.",
                mistake.trim_end_matches('.')
            ),
            None => format!("All {all} variants work."),
        };
        let lesson = &self.scenario.lesson;
        let mut left_out: Vec<_> =
            lesson.left_out.iter().map(|it| (it.0, excerpt(&it.1))).collect();
        left_out.order_by_key(|it| it.0);
        Ok(StudentCopy { text: lesson.copy_for_students(variants), about_variants, left_out })
    }
}

fn excerpt(text: &str) -> String {
    let text = on_one_line(text);
    if text.chars().count() > EXCERPT_MAX { format!("{text:.EXCERPT_MAX$}…") } else { text }
}

/// Also removes what would control a terminal.
fn on_one_line(text: &str) -> String {
    text.replace(char::is_control, " ").split_whitespace().collect::<Vec<_>>().join(" ")
}
