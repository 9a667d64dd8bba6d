//! The problems that a run can find.

use std::path::Path;

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::system::{AbortReason, Panic};

/// A failed check, or another reason why a run fails.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Problem {
    pub(crate) time: Time,
    pub(crate) kind: Kind,
    /// A sentence without a full stop.
    pub(crate) text: String,
}

/// The kind of a problem. Only `Application` says whose fault it is. Two problems of equal kind count as the same
/// failure, even on different nodes or entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    /// The application has broken a rule of OpenRaft's traits, returned an error, panicked, or failed a check of the
    /// test. The string tells these apart and is never shown: it is the rule, the name of the call or check, or the
    /// location of the panic.
    Application(String),
    /// OpenRaft has panicked at this location.
    RaftPanic(String),
    /// OpenRaft has stopped or not started, although no store returned an error.
    RaftError,
    /// The Raft guarantee with this name is violated.
    Violation(String),
    /// The cluster has not recovered from its faults.
    NoRecovery,
    /// The test's own steps have not finished in time.
    Timeout,
    Aborted(AbortReason),
}

impl From<&Panic> for Kind {
    fn from(panic: &Panic) -> Self {
        let folders: Vec<_> =
            Path::new(&panic.location).iter().map(|part| part.to_string_lossy()).collect();
        let is_openraft = |name: &str| {
            name == "openraft"
                || ["openraft-0.", "openraft-rt-", "validit-"]
                    .iter()
                    .any(|start| name.starts_with(start))
        };
        match folders.windows(2).any(|pair| is_openraft(&pair[0]) && pair[1] == "src") {
            true => Self::RaftPanic(panic.location.clone()),
            false => Self::Application(panic.location.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panics_at_two_places_are_two_problems() {
        let at = |location: &str, text: &str| {
            Kind::from(&Panic { location: location.into(), text: text.into() })
        };
        assert_eq!(at("src/log.rs:1:2", "no entry 5"), at("src/log.rs:1:2", "entry 7 is missing"));
        assert_ne!(at("src/log.rs:1:2", "no entry 5"), at("src/log.rs:9:2", "no entry 5"));
    }

    #[test]
    fn a_panic_belongs_to_openraft_only_if_it_is_in_its_source() {
        let is_openraft = |location: &str| {
            let panic = Panic { location: location.into(), ..Panic::default() };
            matches!(Kind::from(&panic), Kind::RaftPanic(_))
        };
        assert!(is_openraft("/registry/openraft-0.9.26/src/engine/mod.rs:1:2"));
        assert!(is_openraft("/checkouts/openraft-1f2e/9a94c08/openraft/src/lib.rs:1:2"));
        assert!(!is_openraft("src/openraft/store.rs:1:2"));
        assert!(!is_openraft("/registry/openraft-memstore-0.9.26/src/lib.rs:1:2"));
    }
}
