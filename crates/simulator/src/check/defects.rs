//! The known defects of OpenRaft, which fail runs with correct stores. `docs/findings` describes them.

use crate::problem::Problem;
use crate::rule::Rule;

/// A defect that ends in a panic or an error of OpenRaft.
struct Defect {
    /// The prefix of the affected versions.
    versions: &'static str,
    /// The problem's text contains all of these.
    signs: &'static [&'static str],
    description: &'static str,
}

const DEFECTS: [Defect; 2] = [
    Defect {
        versions: "0.9",
        signs: &["replication channel closed"],
        description: "a leader stops if it begins to send a snapshot to a node that has just answered with a higher vote",
    },
    Defect {
        versions: "0.10.0-alpha.",
        signs: &["can not be owned by the installing leader"],
        description: "a deposed leader can send a newer leader's snapshot with its old vote. A network layer avoids that if it \
                  checks `cancel` before it sends a snapshot",
    },
];

/// Describes the defect that this problem is, if it is a known one.
pub(super) fn known_defect(version: &str, problem: &Problem) -> Option<&'static str> {
    let is_it = |defect: &&Defect| {
        version.starts_with(defect.versions)
            && defect.signs.iter().all(|sign| problem.text.contains(sign))
    };
    let has_stopped = matches!(problem.id.rule, Rule::RaftPanic | Rule::RaftError);
    DEFECTS.iter().filter(|_| has_stopped).find(is_it).map(|defect| defect.description)
}
