//! Follows a split, from its log entry to two working shards.

use serde::Serialize;

use super::nodes::Nodes;
use super::step::{Cut, Reroute, SplitStep, Step};
use crate::cluster::{Cluster, log_of};
use crate::course::stage::SEARCHED_ENTRIES;
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, Origin, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::KeyRange;
use shardscope_core::raft::entry::Proposal;
use shardscope_core::raft::types::{Entry, EntryPayload};
use shardscope_core::traffic::MessageKind;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Split {
    /// Known once a leader has proposed the entry.
    cut: Option<Cut>,
    /// The index of the entry and the two ranges, once a replica has applied it.
    applied: Option<(u64, KeyRange, KeyRange)>,
    /// The members on which the split has not created the child yet.
    awaited: Nodes,
    has_child: bool,
    has_leader: bool,
    has_refused_route: bool,
    has_passed_write: bool,
    /// The clients that may know the new version: a bit for each id, modulo 64.
    informed: u64,
    /// Whether the last delivered message was to or from placement. A route from there did not come with a refusal.
    is_lookup: bool,
}

impl Split {
    pub(super) fn note(&mut self, shard: ShardId, event: &EventKind) -> Option<(Cut, SplitStep)> {
        match *event {
            EventKind::SplitProposed { shard: parent, key, child, .. }
                if parent == shard && self.cut.is_none() =>
            {
                return Some((*self.cut.insert(Cut { parent, child, key }), SplitStep::Proposed));
            }
            EventKind::SplitApplied { ref parent, ref child, index, .. }
                if child.shard == self.cut?.child && self.applied.is_none() =>
            {
                self.applied = Some((index, parent.range, child.range));
                self.awaited = child.members.iter().map(|member| member.node).collect();
            }
            EventKind::RouteRepaired { client, .. } => self.informed |= 1 << (client.0 % 64),
            // A sentence about a write would replace the one about the crash.
            EventKind::NodeCrashed { .. } => self.has_passed_write = true,
            EventKind::MessageDelivered { kind, .. } => {
                self.is_lookup = kind == MessageKind::Placement;
            }
            _ => {}
        }
        let (cut, (index, ..)) = (self.cut?, self.applied?);
        let step = match *event {
            EventKind::RouteRepaired { client, shard, from, to }
                if shard == cut.parent
                    && from < to
                    && !self.is_lookup
                    && !self.has_refused_route =>
            {
                self.has_refused_route = true;
                SplitStep::RouteRefused(Reroute { client, version: from })
            }
            EventKind::WriteApplied { shard, client, index: at, .. }
                if (shard == cut.child || shard == cut.parent && at > index)
                    // Before the new shard exists, this sentence would hide the one about the split.
                    && self.has_child
                    && self.informed & (1 << (client.0 % 64)) == 0
                    && !std::mem::replace(&mut self.has_passed_write, true) =>
            {
                SplitStep::WritePassed(client, shard, at)
            }
            _ if event.shard() != Some(cut.child) => return None,
            EventKind::ReplicaStarted { node, origin: Origin::Split, .. }
                if self.awaited.contains(node) =>
            {
                self.awaited.remove(node);
                match std::mem::replace(&mut self.has_child, true) {
                    false => SplitStep::FirstApplied { node, index },
                    true if self.awaited.is_empty() => SplitStep::AllApplied,
                    true => return None,
                }
            }
            EventKind::RoleChanged { node, role: Role::Leader, .. } if !self.has_leader => {
                self.has_leader = true;
                SplitStep::ChildLeads(node)
            }
            _ => return None,
        };
        Some((cut, step))
    }

    /// The last step, once both halves take writes, and the healthy nodes have applied the entry.
    pub(super) fn ending(&self, cluster: &Cluster, history: &ClusterHistory) -> Option<Step> {
        let (cut, (_, left, right)) = (self.cut?, self.applied?);
        let leader_of = |shard| history.serving_leader(shard, cluster.runtime.now());
        let leader = leader_of(cut.child).and(leader_of(cut.parent))?;
        let waits = self.awaited.iter().any(|node| cluster.can_replicate(cut.parent, leader, node));
        (!waits).then_some(Step::Split(cut, SplitStep::Done { left, right }))
    }
}

/// The fields of a split's log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "types", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct SplitEntry {
    /// The version of the shard for which it was proposed.
    pub version: u64,
    /// The first key of the new shard.
    pub key: u64,
    /// The name of the new shard.
    pub child: String,
    /// Each node, and the id of its replica of the new shard.
    pub replicas: Vec<(u16, u64)>,
    #[serde(skip)]
    pub(super) proposer: NodeId,
}

impl SplitEntry {
    /// The entries in the log of a shard on a node that would create `child`, oldest first.
    pub(super) fn all_in_log(
        node: NodeId,
        shard: ShardId,
        child: ShardId,
        cluster: &Cluster,
    ) -> Vec<Self> {
        let Some(log) = log_of(node, shard, cluster) else { return Vec::new() };
        let read = |entry: &Entry| match &entry.payload {
            EntryPayload::Normal(Proposal::Split(split)) if split.child == child => Some(Self {
                version: split.epoch.version,
                key: split.key.0,
                child: child.to_string(),
                replicas: split.replicas.iter().map(|(node, id)| (node.0, id.0)).collect(),
                proposer: node,
            }),
            _ => None,
        };
        log.tail(SEARCHED_ENTRIES as usize, read).into_iter().flatten().collect()
    }
}
