//! A lesson as the page gets it.

use serde::Serialize;

/// A lesson, and its place in the course.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Lesson"))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct LessonView {
    /// The name of its scenario.
    pub name: &'static str,
    /// Its question.
    pub title: &'static str,
    /// The short answer.
    pub about: &'static str,
    /// The introduction has no rule.
    pub rule: Option<RuleView>,
    /// The name and the title of what follows in the course. The four phases have an empty name.
    pub next: Option<(&'static str, &'static str)>,
}

/// The rule of a lesson.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "Rule"))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct RuleView {
    /// The words on its switch.
    pub label: &'static str,
    /// What the code does without it.
    pub instead: &'static str,
    /// The line of a script that switches it off.
    pub option: String,
    /// The name in links of the run without it.
    pub name_without: String,
}
