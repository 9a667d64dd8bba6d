//! The result of a run.

use std::fmt;

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// All properties and liveness conditions held.
    Passed,
    /// A property was violated.
    Safety {
        /// The id of the property.
        id: String,
        /// The name of the property, and what happened.
        text: String,
        /// The number of the event.
        event: u64,
    },
    /// A liveness condition did not hold in time.
    Liveness {
        /// The condition, and the state of the cluster.
        text: String,
    },
    /// The simulation panicked.
    Crash {
        /// The panic message.
        text: String,
    },
    /// The run's events contradict one of the page's statements.
    Sentence {
        /// The time, and what is wrong.
        text: String,
    },
    /// A backup from some of the disks would be wrong.
    Rescue {
        /// The time, the disks, and what is wrong.
        text: String,
    },
}

impl Verdict {
    /// Whether both are the same failure: the same property, or the same panic message except for numbers.
    #[must_use]
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let words = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "");
        match (self, other) {
            (Self::Safety { id, .. }, Self::Safety { id: other, .. }) => id == other,
            (Self::Crash { text }, Self::Crash { text: other }) => words(text) == words(other),
            (Self::Passed, Self::Passed)
            | (Self::Liveness { .. }, Self::Liveness { .. })
            | (Self::Rescue { .. }, Self::Rescue { .. })
            | (Self::Sentence { .. }, Self::Sentence { .. }) => true,
            _ => false,
        }
    }

    /// The kind of the result in one word; for a violation, the id of the property.
    #[must_use]
    pub fn name(&self) -> String {
        match self {
            Self::Passed => "passed".into(),
            Self::Safety { id, .. } => id.clone(),
            Self::Liveness { .. } => "liveness".into(),
            Self::Crash { .. } => "crash".into(),
            Self::Sentence { .. } => "sentence".into(),
            Self::Rescue { .. } => "rescue".into(),
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed => f.write_str("passed"),
            Self::Safety { id, text, event } => write!(f, "safety, {id}, event {event}: {text}"),
            Self::Liveness { text } => write!(f, "liveness: {text}"),
            Self::Crash { text } => write!(f, "crash: {text}"),
            Self::Sentence { text } => write!(f, "the page: {text}"),
            Self::Rescue { text } => write!(f, "rescue: {text}"),
        }
    }
}
