//! The known defects of OpenRaft, which fail runs with correct stores. `docs/findings` describes them.

use crate::problem::Problem;
use crate::rule::{DefectId, Rule};

struct Defect {
    /// The prefixes of the affected versions.
    versions: &'static [&'static str],
    is_it: fn(&Problem) -> bool,
    description: &'static str,
}

const DEFECTS: [Defect; 4] = [
    Defect {
        versions: &["0.9"],
        is_it: has_sent_newer_snapshot,
        description: "in a debug build, a leader panics if the snapshot that it sends is newer than the one that it had chosen \
                  (openraft#1729)",
    },
    Defect {
        versions: &["0.9"],
        is_it: |problem| has_stopped_with(problem, "replication channel closed"),
        description: "a leader stops if it begins to send a snapshot to a node that has just answered with a higher vote",
    },
    Defect {
        versions: &["0.10.0-alpha."],
        is_it: |problem| has_stopped_with(problem, "can not be owned by the installing leader"),
        description: "a deposed leader can send a newer leader's snapshot with its old vote. A network layer avoids that if it \
                  checks `cancel` before it sends a snapshot",
    },
    Defect {
        versions: &["0.9", "0.10.0-alpha."],
        is_it: |problem| problem.id == DefectId::of_removed_voter(),
        description: "a voter stops campaigning before its removal is committed (openraft#2091)",
    },
];

/// The assertion prints the last log id of the snapshot that was sent, and then of the chosen one. An older snapshot would be
/// the store's fault.
fn has_sent_newer_snapshot(problem: &Problem) -> bool {
    let number = |text: &str| text.split(' ').next()?.parse::<u64>().ok();
    let indexes: Vec<_> = problem.text.split(" index: ").skip(1).filter_map(number).collect();
    has_stopped_with(problem, "left == right")
        && problem.text.replace('\\', "/").contains("progress/inflight/mod.rs")
        && matches!(indexes[..], [sent, chosen] if sent > chosen)
}

/// Whether OpenRaft has panicked or failed with these words.
fn has_stopped_with(problem: &Problem, words: &str) -> bool {
    matches!(problem.id.rule, Rule::RaftPanic | Rule::RaftError) && problem.text.contains(words)
}

/// Describes the defect that this problem is, if it is a known one.
pub(super) fn known_defect(version: &str, problem: &Problem) -> Option<&'static str> {
    let is_it = |defect: &&Defect| {
        defect.versions.iter().any(|prefix| version.starts_with(prefix)) && (defect.is_it)(problem)
    };
    DEFECTS.iter().find(is_it).map(|defect| defect.description)
}
