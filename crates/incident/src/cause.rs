//! The causes that an outage can have. `explain` chooses among them.

use shardscope_runtime::id::NodeId;

/// Why an outage happened. The numbers are positions in [`Analysis::observations`](crate::Analysis::observations).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Explanation {
    /// What it began with.
    pub cause: Cause,
    /// Other observations that together left no majority for a part of it.
    pub prolonged_by: Vec<usize>,
}

/// What an outage began with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each variant says what its fields are")]
pub enum Cause {
    /// The records do not tell.
    #[default]
    Unknown,
    /// This happened to the leader.
    Leader(usize),
    /// Together, these kept the leader from a majority; or all nodes, if none had led.
    NoMajority(Vec<usize>),
    /// The leader stepped down, because another node had called an election in this term.
    Election { node: NodeId, term: u64 },
    /// The leader asked this node to take over.
    Transfer { node: NodeId },
    /// The leader was removed from the voters.
    Removed,
    /// No node knew any voters: the cluster was not initialized.
    NoVoters,
}

impl Cause {
    /// The observations that it names.
    #[must_use]
    pub fn observations(&self) -> &[usize] {
        match self {
            Self::Leader(one) => std::slice::from_ref(one),
            Self::NoMajority(all) => all,
            _ => &[],
        }
    }
}
