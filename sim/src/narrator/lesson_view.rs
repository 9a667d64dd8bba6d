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
    /// The introduction has none, and neither has a lesson about a choice.
    pub rule: Option<RuleView>,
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

/// The switch between the two runs of a lesson, as one of them shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS), ts(rename = "LessonSwitch"))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct SwitchView {
    /// The text beside the switch.
    pub label: &'static str,
    /// Whether the switch is drawn as on. A lesson about a rule starts with it on, and one about a choice with it off.
    pub is_on: bool,
    /// Whether this is the second run.
    pub is_flipped: bool,
    /// The name of this run in links.
    pub this_run: String,
    /// The name of the other run in links.
    pub other_run: String,
    /// The two lines of the button that leads to the second run.
    pub invitation: (&'static str, &'static str),
    /// The headings of the two results.
    pub headings: [&'static str; 2],
}
