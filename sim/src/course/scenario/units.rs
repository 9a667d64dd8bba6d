//! The contents of the course and of the gallery, as `course/README.md` lists them, and the files that they name.

use std::borrow::Cow;
use std::cell::RefCell;

use serde::Serialize;

use crate::course::topic::Topic;
use shardscope_core::plant::Plant;

const CONTENTS: &str = include_str!("../../../../course/README.md");
/// The name and the text of each file. The page's module has none, and gets them through [`CourseUnit::add_file`].
const BUILT_IN: &[(&str, &str)] = &include!(concat!(env!("OUT_DIR"), "/course.rs"));

thread_local!(static ADDED: RefCell<Vec<(String, String)>> = const { RefCell::new(Vec::new()) });

/// A line of the contents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct CourseUnit {
    /// The title of its chapter.
    pub chapter: &'static str,
    /// Its name in links; empty for the four phases.
    pub name: &'static str,
    /// Its question or its task.
    pub title: &'static str,
    /// Whether the reader makes the moves.
    pub is_exercise: bool,
    /// The text after its link.
    #[serde(skip)]
    pub(super) about: &'static str,
    /// Its file, relative to `course/`.
    #[serde(skip)]
    pub path: &'static str,
}

impl CourseUnit {
    /// The lessons, the four phases and the exercises, in their order.
    pub fn all() -> impl Iterator<Item = Self> {
        Self::listed().filter(|it| !it.path.starts_with("scenarios/"))
    }

    pub(super) fn listed() -> impl Iterator<Item = Self> {
        let mut chapter = "";
        CONTENTS.lines().filter_map(move |line| {
            chapter = line.strip_prefix("## ").unwrap_or(chapter);
            let (title, rest) = line.strip_prefix("* [")?.split_once("](")?;
            let (path, about) = rest.split_once(')')?;
            // The four phases have a page of the manual instead of a file.
            let path = if path.starts_with("../") { "" } else { path };
            let name = path.rsplit('/').next()?.trim_end_matches(".md");
            let is_exercise = path.starts_with("exercises/");
            Some(Self { chapter, name, title, is_exercise, about: about.trim(), path })
        })
    }

    /// The name of its second run, if its line links to one.
    pub(super) fn second_name(self) -> Option<&'static str> {
        Some(self.about.split_once(".md#")?.1.split_once(')')?.0)
    }

    /// The line whose file has a run of this name.
    #[must_use]
    pub fn of_run(name: &str) -> Option<Self> {
        let first = name.strip_suffix(super::OFF).unwrap_or(name);
        let first = first.split_once(super::NUMBERED).map_or(first, |it| it.0);
        let mut files = Self::listed().filter(|it| !it.path.is_empty());
        files.find(|it| it.name == first || it.second_name() == Some(name))
    }

    /// Supplies the text of a file that this build lacks.
    pub fn add_file(path: String, text: String) {
        ADDED.with_borrow_mut(|files| files.push((path, text)));
    }

    /// The text of its file, if this build has it.
    #[must_use]
    pub fn text(self) -> Option<Cow<'static, str>> {
        let built_in = BUILT_IN.iter().find(|it| it.0 == self.path).map(|it| it.1.into());
        built_in.or_else(|| {
            ADDED.with_borrow(|it| Some(it.iter().find(|it| it.0 == self.path)?.1.clone().into()))
        })
    }
}

/// The name and the title of the lesson to which the narrator's sentences of a topic link.
pub(crate) fn lesson_about(topic: Topic) -> Option<(&'static str, &'static str)> {
    use Topic as T;
    let name = match topic {
        T::Hot => "one-server",
        T::ProposeSplit | T::Leader | T::Logged | T::Applied => "one-write",
        T::Commit | T::Majority | T::Minority => "why-majority",
        T::Campaign | T::Won => "election",
        T::Silence | T::SplitVote => "why-random",
        T::Vote => "why-vote",
        T::PreVote | T::Deposed => "why-pre-vote",
        T::Mismatch | T::Repaired | T::Diverged | T::Overwritten => "log-repair",
        T::NotWon | T::Held => "why-log-check",
        T::OldEntry | T::FirstCommit => "why-old-term",
        T::Copied | T::Crash | T::Restart => "why-flush",
        T::Compacted | T::Snapshot => "snapshots",
        T::Confirming | T::Isolated | T::StaleRead => "why-read",
        T::Written => "why-serial",
        T::HalfLost | T::Start => "why-three",
        T::Promote | T::Joint | T::LeaveJoint => "why-joint",
        T::StaleRoute | T::Refusal | T::Lookup | T::Retry | T::WritePasses => "why-route",
        T::ApplySplit => "why-epoch",
        T::Split | T::LateSplit => "why-atomic-split",
        _ => return None,
    };
    CourseUnit::of_run(name).map(|it| (it.name, it.title))
}

/// The rule that a planted bug takes out. A script can use it without its lesson.
pub(crate) fn rule_of(plant: Plant) -> Option<&'static str> {
    Some(match plant {
        Plant::WriteAnsweredBeforeCommit => "Wait for a majority",
        Plant::AcknowledgedBeforeFlush => "Flush before answering",
        Plant::RetryAppliedAgain => "Skip repeated writes",
        Plant::VoteGoesBack => "Remember the vote",
        Plant::ReadWithoutReadIndex => "Confirm before a read",
        Plant::VoteIgnoresLog => "Compare logs before voting",
        Plant::OldEntryCounted => "Count only the current term",
        Plant::JointConfigurationSkipped => "Change voters in two steps",
        Plant::EpochCheckedOnlyForWrites => "Check the range of a read",
        Plant::NoEpochCheckAtApply => "Check the range at apply",
        Plant::ChildNotInParentsBatch => "Save both halves at once",
        _ => return None,
    })
}
