//! What a run has found.

use std::path::Path;

use serde::{Deserialize, Serialize};
use shardscope_runtime::runtime::Time;

use crate::system::{AbortReason, Panic};

/// Something that must not happen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Problem {
    pub(crate) time: Time,
    pub(crate) kind: Kind,
    /// A sentence without a full stop.
    pub(crate) text: String,
}

impl Problem {
    /// Whether this is the same failure, perhaps on another node or with another entry. Each rule has its own first words.
    pub(crate) fn resembles(&self, other: &Self) -> bool {
        let start = |problem: &Self| -> String {
            let words = problem.text.split(' ').take(4);
            words.flat_map(str::chars).filter(|letter| !letter.is_ascii_digit()).collect()
        };
        self.kind == other.kind && (self.kind != Kind::Application || start(self) == start(other))
    }
}

/// What was observed. Only the first kind says whose fault it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Kind {
    /// The application has broken a rule of OpenRaft's traits, returned an error, panicked, or failed a check of the test.
    Application,
    /// OpenRaft has panicked at this place.
    RaftPanic(String),
    /// OpenRaft has stopped or not started, although no store returned an error.
    RaftError,
    /// The guarantee of Raft with this name does not hold.
    Violation(String),
    /// The cluster has not recovered from its faults.
    NoRecovery,
    /// The test's own steps have not ended.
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
            false => Self::Application,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_problems_with_the_same_rule_resemble_each_other() {
        let problem =
            |text: &str| Problem { time: Time::ZERO, kind: Kind::Application, text: text.into() };
        let lost = problem("n3 lost entry T1-N1.586 (c0 += 77) in a restart");
        assert!(lost.resembles(&problem("n1 lost entry T12-N2.9 in a restart")));
        assert!(!lost.resembles(&problem("n3 forgot its vote in a restart")));
    }

    #[test]
    fn a_panic_belongs_to_openraft_only_if_it_is_in_its_source() {
        let is_openraft = |location: &str| {
            Kind::from(&Panic { location: location.into(), ..Panic::default() })
                != Kind::Application
        };
        assert!(is_openraft("/registry/openraft-0.9.26/src/engine/mod.rs:1:2"));
        assert!(is_openraft("/checkouts/openraft-1f2e/9a94c08/openraft/src/lib.rs:1:2"));
        assert!(!is_openraft("src/openraft/store.rs:1:2"));
        assert!(!is_openraft("/registry/openraft-memstore-0.9.26/src/lib.rs:1:2"));
    }
}
