//! The rules that a run can break, and the ids of defects.

use std::fmt;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::system::Panic;

/// How many of an error's causes an id names, and with how many words each.
const CAUSES_MAX: usize = 4;
const CAUSE_WORDS_MAX: usize = 6;

/// Identifies a defect: the rule that is broken, and where. Failures with the same id count as the same defect, even on
/// different nodes or entries.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct DefectId {
    pub(crate) rule: Rule,
    /// Usually the call that broke the rule. It can be empty.
    place: String,
}

macro_rules! rules {
    ($($(#[$doc:meta])* $rule:ident = $name:literal,)*) => {
        /// How a run can fail. Tests name these in `known_defect`, so their names never change.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub(crate) enum Rule {
            $($(#[$doc])* $rule,)*
        }

        impl Rule {
            const NAMES: &[&str] = &[$($name),*];
        }
    };
}

rules! {
    EntryLost = "entry-lost",
    EntryChanged = "entry-changed",
    EntryAdded = "entry-added",
    TruncationUndone = "truncation-undone",
    TruncationIncomplete = "truncation-incomplete",
    LogHole = "log-hole",
    WrongLogEnd = "wrong-log-end",
    PurgedTooMuch = "purged-too-much",
    VoteLost = "vote-lost",
    VoteChanged = "vote-changed",
    ReadIncomplete = "read-incomplete",
    ReadOutOfOrder = "read-out-of-order",
    ReadOutOfRange = "read-out-of-range",
    CallbackDropped = "callback-dropped",
    WrongCommitIndex = "wrong-commit-index",
    WrongLogId = "wrong-log-id",

    BatchIncomplete = "batch-incomplete",
    WrongLastApplied = "wrong-last-applied",
    StateDiffers = "state-differs",
    StateLost = "state-lost",
    StateBehindSnapshot = "state-behind-snapshot",
    MembershipLost = "membership-lost",
    MembershipChanged = "membership-changed",
    WrongMembershipId = "wrong-membership-id",
    SnapshotTooFar = "snapshot-too-far",
    SnapshotNotInstalled = "snapshot-not-installed",
    SnapshotNotStored = "snapshot-not-stored",
    SnapshotBehindPurge = "snapshot-behind-purge",
    SnapshotLost = "snapshot-lost",

    Error = "error",
    Panic = "panic",
    /// A call does not return in virtual time.
    Hang = "hang",
    Invariant = "invariant",
    WrongResponse = "wrong-response",
    WrongAddress = "wrong-address",
    SnapshotClosed = "snapshot-closed",
    /// A call of a network layer with sockets does not return.
    CallHangs = "call-hangs",
    CallFails = "call-fails",
    /// The run has reached a limit of the simulator. That is no defect, so no report prints this id.
    Unsupported = "unsupported",
    /// A whole node has changed its id, or has that of another.
    WrongId = "wrong-id",
    TwoClusters = "two-clusters",
    NoCluster = "no-cluster",
    /// The test's own steps have not finished in time.
    Timeout = "timeout",

    /// The run makes no progress in real time.
    Stall = "stall",
    Deadlock = "deadlock",
    /// The process of the run has ended.
    Exit = "exit",

    RaftPanic = "openraft-panic",
    /// OpenRaft has stopped or not started, although no store returned an error.
    RaftError = "openraft-error",
    Guarantee = "raft-guarantee",
    NoRecovery = "no-recovery",
}

impl Rule {
    /// Whether the process of the run has ended, so that it has left no film.
    pub(crate) fn is_abort(self) -> bool {
        matches!(self, Self::Stall | Self::Deadlock | Self::Exit)
    }

    pub(crate) fn at(self, place: impl Into<String>) -> DefectId {
        DefectId { rule: self, place: place.into() }
    }
}

impl From<Rule> for DefectId {
    fn from(rule: Rule) -> Self {
        rule.at("")
    }
}

impl DefectId {
    /// `call` is the call of a store that has panicked, if it was one.
    pub(crate) fn of_panic(panic: &Panic, call: Option<Call<'_>>) -> Self {
        let parts: Vec<_> =
            Path::new(&panic.location).iter().map(|part| part.to_string_lossy()).collect();
        let is_openraft = |name: &str| {
            name == "openraft"
                || ["openraft-0.", "openraft-rt-", "validit-"]
                    .iter()
                    .any(|start| name.starts_with(start))
        };
        let last = parts.last().map_or("", |last| last);
        let line = last.rsplit_once(':').map_or(last, |(line, _column)| line);
        match (parts.windows(2).any(|pair| is_openraft(&pair[0]) && pair[1] == "src"), call) {
            (true, _) => Rule::RaftPanic.at(line),
            (false, Some(Call(call))) => Rule::Panic.at(format!("{call}/{line}")),
            (false, None) => Rule::Panic.at(line),
        }
    }

    /// A node or its server has exited with this error. Numbers and paths differ between runs, so they are left out.
    pub(crate) fn of_exit(call: Call<'_>, error: &str) -> Self {
        let words_of = |cause: &str| {
            let words = cause
                .split_whitespace()
                .filter(|word| !word.contains(|c: char| c.is_numeric() || c == '/'));
            let words = words.flat_map(|word| word.split(|c: char| !c.is_alphabetic()));
            words
                .filter(|word| !word.is_empty())
                .take(CAUSE_WORDS_MAX)
                .collect::<Vec<_>>()
                .join("-")
                .to_lowercase()
        };
        let causes = error.lines().next().unwrap_or_default().split(": ").map(words_of);
        let causes = causes.filter(|cause| !cause.is_empty()).take(CAUSES_MAX);
        Rule::Error.at(causes.fold(call.0.to_owned(), |place, cause| format!("{place}/{cause}")))
    }

    /// The cluster has no leader, because only a removed voter could be elected.
    pub(crate) fn of_removed_voter() -> Self {
        Rule::NoRecovery.at("removed-voter")
    }

    /// A node stays behind, because the application has removed it from the membership.
    pub(crate) fn of_removed_node() -> Self {
        Rule::NoRecovery.at("removed-node")
    }

    /// Whether the cause can be in OpenRaft. Otherwise it is in the application.
    pub(crate) fn can_be_openraft(&self) -> bool {
        use Rule::{Guarantee, NoRecovery, RaftError, RaftPanic};
        matches!(self.rule, RaftPanic | RaftError | Guarantee | NoRecovery)
            && *self != Self::of_removed_node()
    }

    /// Whether `pattern` is this id, or its start up to a `/` or a `:`.
    pub(crate) fn matches(&self, pattern: &str) -> bool {
        let id = self.to_string();
        id.strip_prefix(pattern).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', ':']))
    }

    /// Whether any id can match this pattern.
    pub(crate) fn is_pattern(pattern: &str) -> bool {
        let (rule, place) = pattern.split_once('/').unwrap_or((pattern, "any"));
        Rule::NAMES.contains(&rule) && !place.is_empty()
    }
}

impl fmt::Display for DefectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let slash = if self.place.is_empty() { "" } else { "/" };
        write!(f, "{}{slash}{}", Rule::NAMES[self.rule as usize], self.place)
    }
}

/// A call of the application's code: the name of a method, or one of the constants.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Call<'a>(pub(crate) &'a str);

impl Call<'static> {
    pub(crate) const OPEN: Self = Self("open");
    pub(crate) const START: Self = Self("start");
    pub(crate) const SERVE: Self = Self("serve");
    pub(crate) const CALLBACK: Self = Self("callback");
    /// OpenRaft 0.9 merges their results.
    pub(crate) const APPEND_OR_CALLBACK: Self = Self("append_or_callback");
    pub(crate) const SAME_STATE: Self = Self("same_state");
    pub(crate) const INVARIANT: Self = Self("invariant");

    pub(crate) const READ_VOTE: Self = Self("read_vote");
    pub(crate) const LOG_STATE: Self = Self("get_log_state");
    pub(crate) const READ_ENTRIES: Self = Self("try_get_log_entries");
    pub(crate) const READ_COMMITTED: Self = Self("read_committed");
    pub(crate) const APPLY: Self = Self("apply");
    pub(crate) const APPLIED_STATE: Self = Self("applied_state");
    pub(crate) const BUILD_SNAPSHOT: Self = Self("build_snapshot");
    pub(crate) const INSTALL_SNAPSHOT: Self = Self("install_snapshot");
    pub(crate) const CURRENT_SNAPSHOT: Self = Self("get_current_snapshot");
}

impl fmt::Display for Call<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match *self {
            Call::OPEN => "the function that opens its stores",
            Call::START => "the function that starts it",
            Call::SERVE => "its server",
            Call::CALLBACK => "the callback of `append`",
            Call::APPEND_OR_CALLBACK => "`append` or its callback",
            Call::SAME_STATE => "the function of `same_state`",
            Call::INVARIANT => "an invariant",
            Call(method) => return write!(f, "`{method}`"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn panic_at(location: &str, text: &str) -> DefectId {
        let panic = Panic { location: location.into(), text: text.into(), backtrace: None };
        DefectId::of_panic(&panic, Some(Call::APPLY))
    }

    #[test]
    fn panics_at_two_places_are_two_problems() {
        let first = panic_at("src/log.rs:1:2", "no entry 5");
        assert_eq!(first, panic_at("src/log.rs:1:2", "entry 7 is missing"));
        assert_ne!(first, panic_at("src/log.rs:9:2", "no entry 5"));
    }

    #[test]
    fn a_panic_belongs_to_openraft_only_if_it_is_in_its_source() {
        let is_openraft = |location: &str| panic_at(location, "").rule == Rule::RaftPanic;
        assert!(is_openraft("/registry/openraft-0.9.26/src/engine/mod.rs:1:2"));
        assert!(is_openraft("/checkouts/openraft-1f2e/9a94c08/openraft/src/lib.rs:1:2"));
        assert!(!is_openraft("src/openraft/store.rs:1:2"));
        assert!(!is_openraft("/registry/openraft-memstore-0.9.26/src/lib.rs:1:2"));
    }

    #[test]
    fn an_exit_is_named_after_its_cause() {
        let id = |error| DefectId::of_exit(Call::START, error);
        let empty = id("cannot read /tmp/aBc/vote: EOF at line 1");
        assert_eq!(empty.to_string(), "error/start/cannot-read/eof-at-line");
        assert_eq!(empty, id("cannot read /tmp/xYz/vote: EOF at line 7"));
        assert!(
            empty.matches("error/start")
                && !id("cannot read: no such file").matches(&empty.to_string())
        );
    }

    #[test]
    fn a_pattern_matches_whole_parts_of_an_id() {
        let id = panic_at("src/log.rs:41:2", "");
        for pattern in ["panic", "panic/apply", "panic/apply/log.rs", "panic/apply/log.rs:41"] {
            assert!(id.matches(pattern) && DefectId::is_pattern(pattern), "{pattern}");
        }
        for pattern in ["", "pan", "panic/", "panic/app", "panic/apply/log.rs:4", "error/apply"] {
            assert!(!id.matches(pattern), "{pattern}");
        }
    }
}
