//! The causes that an outage can have. `explain` chooses among them.

use shardscope_runtime::id::NodeId;

/// Why an outage happened. The numbers are indexes into [`Analysis::observations`](crate::Analysis::observations).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Explanation {
    /// What started the outage.
    pub cause: Cause,
    /// Other observations that together prevented a majority for part of the outage.
    pub prolonged_by: Vec<usize>,
}

/// What started an outage.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant says what its fields are")]
pub enum Cause {
    /// The records show no cause.
    #[default]
    Unknown,
    /// This fault hit the leader.
    Leader(usize),
    /// Together, these faults cost the leader its majority. If there was no leader, they kept every node from getting
    /// one.
    NoMajority(Vec<usize>),
    /// The leader stepped down, because another node had called an election in this term.
    Election { node: NodeId, term: u64 },
    /// The leader transferred its leadership to this node.
    Transfer { node: NodeId },
    /// The leader was removed from the voters.
    Removed,
    /// No node knew any voters: the cluster was not initialized.
    NoVoters,
}

impl Cause {
    /// The observations that it names.
    #[must_use]
    pub(crate) fn observations(&self) -> &[usize] {
        match self {
            Self::Leader(one) => std::slice::from_ref(one),
            Self::NoMajority(all) => all,
            _ => &[],
        }
    }
}
