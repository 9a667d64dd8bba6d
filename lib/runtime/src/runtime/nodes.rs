//! The runtime's state for each node: its clock, whether it is paused, and its task and timer
//! counts.

use super::clock::NodeClock;
use super::ready::TaskId;

/// A node, or for node 0 everything outside the nodes.
#[derive(Default)]
pub(super) struct NodeEntry {
    pub(super) clock: NodeClock,
    pub(super) paused: bool,
    /// Tasks that were woken while the node was paused, in that order.
    pub(super) parked: Vec<TaskId>,
    pub(super) tasks: usize,
    pub(super) timers: usize,
}

/// All nodes, by number. Entries are created on first use.
#[derive(Default)]
pub(super) struct NodeTable(Vec<NodeEntry>);

impl NodeTable {
    /// The node, if it has an entry.
    pub(super) fn get(&self, node: u16) -> Option<&NodeEntry> {
        self.0.get(usize::from(node))
    }

    /// The node. Creates its entry if necessary.
    pub(super) fn get_mut(&mut self, node: u16) -> &mut NodeEntry {
        let index = usize::from(node);
        if index >= self.0.len() {
            self.0.resize_with(index + 1, NodeEntry::default);
        }
        &mut self.0[index]
    }
}
