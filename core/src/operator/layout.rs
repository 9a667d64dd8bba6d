//! Where a shard is, or is to be.

use serde::{Deserialize, Serialize};

use crate::id::NodeId;
use crate::key::{Descriptor, Member};

/// The target of a shard: the nodes of its voters and of its learners.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    /// The nodes of the voters. The first one gets the leadership if the leader has to move.
    pub voters: Vec<NodeId>,
    /// The nodes of the learners.
    pub learners: Vec<NodeId>,
}

impl Layout {
    /// The current layout of a shard.
    pub fn of(descriptor: &Descriptor) -> Self {
        let nodes = |voter| {
            let those = descriptor.members.iter().filter(move |m| m.voter == voter);
            those.map(|m| m.node).collect()
        };
        Self { voters: nodes(true), learners: nodes(false) }
    }

    /// Whether `members` are exactly on these nodes, in these roles.
    pub(crate) fn is_reached(&self, members: &[Member]) -> bool {
        let is_wanted = |m: &Member| {
            let nodes = if m.voter { &self.voters } else { &self.learners };
            nodes.contains(&m.node)
        };
        members.len() == self.nodes().count() && members.iter().all(is_wanted)
    }

    pub(crate) fn contains(&self, node: NodeId) -> bool {
        self.nodes().any(|wanted| wanted == node)
    }

    /// All nodes, voters first.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.voters.iter().chain(&self.learners).copied()
    }
}
