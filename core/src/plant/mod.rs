//! Planted bugs, as in mutation testing. They show that the checkers find such bugs.
//!
//! The options of a run switch on one bug. In the code that it breaks, each bug is a `plant!` statement, and
//! all other lines are as they would be without it. A bug that needs more code has it in `in_raft.rs`,
//! `in_replica.rs` or `in_node.rs`. These files are submodules of `raft`, `replica` and `node`. Most bugs exist
//! only in builds with the cargo feature `plants`. Those of the page's lessons are `lesson_plant!` statements, and
//! every build has them. No bug can be switched on in a runtime with a real clock.

mod list;
mod planted;

use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

pub use list::Plant;
pub use planted::Planted;
pub(crate) use planted::{is_any, is_on};

/// A planted bug: does something wrong if the current run has that bug, else nothing.
///
/// ```text
/// plant!(StalledLeaderStays => return);
/// plant!(TombstoneIgnored => let is_gone = false);  // changes a variable from here on
/// plant!(WholeRouteForgotten if answer.is_err() => break);
/// ```
///
/// Builds without the feature `plants` contain nothing of it.
macro_rules! plant {
    ($($bug:tt)+) => {
        #[cfg(feature = "plants")]
        lesson_plant!($($bug)+);
    };
}

/// Like `plant!`, for the bugs of [`Plant::OF_LESSONS`]. Every build contains it.
macro_rules! lesson_plant {
    ($bug:ident $(if $when:expr)? => let $name:ident = $wrong:expr) => {
        let $name = if $crate::plant::is_on($crate::plant::Plant::$bug) $(&& $when)? {
            $wrong
        } else {
            $name
        };
    };
    ($bug:ident $(if $when:expr)? => $wrong:expr) => {
        if $crate::plant::is_on($crate::plant::Plant::$bug) $(&& $when)? {
            $wrong;
        }
    };
}

/// Panics unless a condition holds that only a bug of this crate or of OpenRaft can break. Real processes have no other
/// checkers. With a planted bug the run continues, because it must show that a checker finds the bug.
macro_rules! invariant {
    ($holds:expr, $reason:literal) => {
        assert!($holds || $crate::plant::is_any(), $reason)
    };
}

impl Plant {
    /// The bugs that take a rule out for a lesson.
    pub const OF_LESSONS: &[Self] = &[
        Self::WriteAnsweredBeforeCommit,
        Self::AcknowledgedBeforeFlush,
        Self::RetryAppliedAgain,
        Self::VoteGoesBack,
        Self::ReadWithoutReadIndex,
        Self::VoteIgnoresLog,
        Self::OldEntryCounted,
        Self::JointConfigurationSkipped,
        Self::EpochCheckedOnlyForWrites,
        Self::NoEpochCheckAtApply,
        Self::ChildNotInParentsBatch,
    ];

    fn is_in_this_build(self) -> bool {
        cfg!(feature = "plants") || Self::OF_LESSONS.contains(&self)
    }
}

/// Why a bug cannot be planted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlantError {
    /// This build has only the bugs of the lessons.
    #[error(
        "no lesson has the switch {0}, and other planted bugs need a build with `--features plants`; the switches \
         are {names}",
        names = Plant::OF_LESSONS.iter().map(|it| it.name()).collect::<Vec<_>>().join(", ")
    )]
    NotInThisBuild(String),
    /// No planted bug has that name.
    #[error(
        "there is no planted bug {0}: docs/lessons.md names those of the lessons, and `cargo xtask swarm --list-plants` all"
    )]
    Unknown(String),
}

/// Whether the current run has that bug.
#[cfg(feature = "plants")]
pub fn is(plant: Plant) -> bool {
    is_on(plant)
}

/// Checks that this build has the bug, if one is chosen.
///
/// # Errors
/// [`PlantError::NotInThisBuild`] says which build can.
pub fn check(plant: Option<Plant>) -> Result<(), PlantError> {
    match plant {
        Some(plant) if !plant.is_in_this_build() => {
            Err(PlantError::NotInThisBuild(plant.name().into()))
        }
        _ => Ok(()),
    }
}

impl FromStr for Plant {
    type Err = PlantError;

    fn from_str(name: &str) -> Result<Self, PlantError> {
        // Scripts read a hyphen as an underscore.
        let with_hyphens = name.replace('_', "-");
        let named = Self::ALL.iter().copied().find(|plant| plant.name() == with_hyphens);
        match named.filter(|plant| plant.is_in_this_build()) {
            Some(plant) => Ok(plant),
            None if cfg!(feature = "plants") => Err(PlantError::Unknown(name.into())),
            None => Err(PlantError::NotInThisBuild(with_hyphens)),
        }
    }
}

impl Serialize for Plant {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Plant {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        String::deserialize(from)?.parse().map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_descriptions_are_unique() {
        let mut names: Vec<&str> = Plant::ALL.iter().map(|p| p.name()).collect();
        let mut sentences: Vec<&str> = Plant::ALL.iter().map(|p| p.breaks()).collect();
        for texts in [&mut names, &mut sentences] {
            texts.sort_unstable();
            texts.dedup();
            assert_eq!(texts.len(), Plant::ALL.len());
        }
        let kebab = |name: &&str| name.chars().all(|c| c.is_ascii_lowercase() || c == '-');
        assert!(names.iter().all(kebab));
    }

    #[test]
    fn a_build_without_planted_bugs_names_one_that_has_them() {
        let refused = check(Some(Plant::NoTombstone)).err().map(|e| e.to_string());
        let named = "no-tombstone".parse::<Plant>().err().map(|e| e.to_string());
        if cfg!(feature = "plants") {
            assert_eq!((refused, named), (None, None));
        } else {
            for text in [refused, named] {
                assert!(text.is_some_and(|text| text.contains("--features plants")));
            }
        }
    }
}
