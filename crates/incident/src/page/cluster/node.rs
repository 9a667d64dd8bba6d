//! The state of one recorded node.

use std::collections::BTreeMap;

use shardscope_engine::group::{ALL, GroupReplica};
use shardscope_engine::view::{
    LogEntryKind, LogEntryView, LogView, NodeStatus, ProgressView, ReplicaView, RoleView,
};
use shardscope_runtime::event::Role;
use shardscope_runtime::id::{NodeId, ReplicaAddress, ReplicaId};

use super::GROUP;

/// What the records so far say about a node.
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) name: String,
    pub(super) status: NodeStatus,
    pub(super) starts: u32,
    pub(super) role: Option<Role>,
    pub(super) term: u64,
    pub(super) leader: Option<NodeId>,
    pub(super) last: u64,
    /// The last entry according to its previous state; `None` before the first one of a process.
    pub(super) reported_last: Option<u64>,
    pub(super) committed: u64,
    pub(super) applied: u64,
    pub(super) snapshot: u64,
    pub(super) purged: u64,
    /// The terms of its last entries.
    pub(super) entries: BTreeMap<u64, u64>,
    pub(super) votes: Vec<u16>,
    /// For a leader: the last index that each peer has acknowledged.
    pub(super) matched: BTreeMap<NodeId, u64>,
    /// What it had applied at the times of its states in the last second.
    pub(super) progress: Vec<(u64, u64)>,
}

impl Node {
    pub(super) fn new(id: NodeId, name: String) -> Self {
        Self {
            id,
            name,
            // Nothing is known of a node before its first record, so no fault is shown.
            status: NodeStatus::Up,
            starts: 0,
            role: None,
            term: 0,
            leader: None,
            last: 0,
            reported_last: None,
            committed: 0,
            applied: 0,
            snapshot: 0,
            purged: 0,
            entries: BTreeMap::new(),
            votes: Vec::new(),
            matched: BTreeMap::new(),
            progress: Vec::new(),
        }
    }

    pub(super) fn replica(&self, apply_held: bool) -> GroupReplica {
        let address =
            ReplicaAddress { shard: GROUP, node: self.id, replica: ReplicaId(self.id.0.into()) };
        let role = self.role.map_or(RoleView::Asleep, RoleView::from);
        let progress = self
            .matched
            .iter()
            .map(|(node, matched)| ProgressView { node: node.0, matched: *matched });
        let view = ReplicaView {
            term: self.term,
            committed: self.committed,
            applied: self.applied,
            last_log: self.last,
            snapshot: self.snapshot,
            range: Some((ALL.start.0, ALL.last().0)),
            leader: self.leader.map(|node| node.0),
            votes_granted: self.votes.clone(),
            progress: progress.collect(),
            apply_held,
            ..ReplicaView::blank(address, role)
        };
        GroupReplica { view, since_quorum_ack: None }
    }

    pub(super) fn log(&self) -> LogView {
        let entry = |(index, term): (&u64, &u64)| LogEntryView {
            index: *index,
            term: *term,
            kind: LogEntryKind::Data,
            text: String::new(),
        };
        LogView {
            replica: self.id.0.into(),
            shard: GROUP.0,
            node: self.id.0,
            purged: self.purged,
            entries: self.entries.iter().map(entry).collect(),
        }
    }
}
