//! A set of nodes, which prints as a list: `n1, n2 and n3`.

use std::fmt;

use shardscope_core::id::NodeId;
use shardscope_engine::words::names;

/// A bit for each node. A page shows far fewer than 32.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Nodes(u32);

impl Nodes {
    pub(crate) fn of(nodes: &[NodeId]) -> Self {
        nodes.iter().copied().collect()
    }

    pub(super) fn insert(&mut self, node: NodeId) {
        self.0 |= bit(node);
    }

    pub(super) fn remove(&mut self, node: NodeId) {
        self.0 &= !bit(node);
    }

    pub(super) fn contains(self, node: NodeId) -> bool {
        self.0 & bit(node) != 0
    }

    pub(super) fn without(self, others: Self) -> Self {
        Self(self.0 & !others.0)
    }

    pub(crate) fn len(self) -> usize {
        self.0.count_ones() as usize
    }

    pub(super) fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub(super) fn iter(self) -> impl Iterator<Item = NodeId> {
        (0..32).map(NodeId).filter(move |node| self.contains(*node))
    }

    /// The nodes, followed by the words for one or for several.
    pub(super) fn and(self, one: &str, several: &str) -> String {
        format!("{self} {}", if self.len() == 1 { one } else { several })
    }
}

fn bit(node: NodeId) -> u32 {
    1_u32.checked_shl(node.0.into()).unwrap_or(0)
}

impl FromIterator<NodeId> for Nodes {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        Self(nodes.into_iter().fold(0, |bits, node| bits | bit(node)))
    }
}

impl fmt::Display for Nodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&names(self.iter()))
    }
}
