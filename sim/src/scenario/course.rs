//! The course: the lessons, the four phases and the challenges as one path.

use serde::Serialize;

use super::{CHALLENGES, Scenario};

/// The title of each chapter before the challenges, and the names of its scenarios. The four phases have no name.
const CHAPTERS: &[(&str, &[&str])] = &[
    ("One write", &["one-write", "why-majority", "why-flush", "why-serial"]),
    ("Elections", &["why-random", "why-vote", "why-pre-vote", "why-read"]),
    ("Logs", &["why-log-check", "why-old-term"]),
    ("Members", &["why-three", "why-joint"]),
    ("The four phases", &[""]),
    ("The rules of a split", &["why-route", "why-epoch", "why-atomic-split"]),
    ("Still hot, slow or down", &["increasing-keys", "more-replicas", "data-centres"]),
];

/// A part of the course.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CourseUnit {
    /// The title of its chapter.
    pub chapter: &'static str,
    /// Its name in links; empty for the four phases.
    pub name: &'static str,
    /// Its question or its task.
    pub title: &'static str,
}

impl CourseUnit {
    /// All units, in their order.
    pub fn all() -> impl Iterator<Item = Self> {
        let of_chapter = |&(chapter, names): &(&'static str, &'static [&'static str])| {
            names.iter().map(move |name| {
                let title = Scenario::named(name)
                    .map_or("How does a hot shard split and move?", |it| it.title);
                Self { chapter, name, title }
            })
        };
        let challenges = CHALLENGES.iter().map(|it| Self {
            chapter: "Challenges",
            name: it.name(),
            title: it.view().title,
        });
        CHAPTERS.iter().flat_map(of_chapter).chain(challenges)
    }
}
