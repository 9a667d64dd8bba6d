//! Follows a split, from its log entry to two working shards.

use serde::Serialize;

use super::step::{SplitStep, Step};
use crate::cluster::Cluster;
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, Origin, Role};
use shardscope_core::id::{NodeId, ShardId};
use shardscope_core::key::Descriptor;
use shardscope_core::raft::entry::Proposal;
use shardscope_core::raft::log_store::LogStore;
use shardscope_core::raft::types::{Entry, EntryPayload};
use shardscope_core::traffic::MessageKind;

/// How far back a log is searched for split entries. Few entries follow one that is not applied yet.
const SEARCHED_ENTRIES: usize = 256;

#[derive(Default)]
pub(super) struct Split {
    is_proposed: bool,
    /// The parent and the child, once a replica has applied the entry.
    halves: Option<Box<(Descriptor, Descriptor)>>,
    /// The nodes on which the split has created the child.
    applied_on: Vec<NodeId>,
    has_leader: bool,
    has_refused_route: bool,
    /// Whether the last delivered message was to or from placement. A route from there did not come with a refusal.
    is_lookup: bool,
}

impl Split {
    pub(super) fn note(&mut self, shard: ShardId, event: &EventKind) -> Option<Step> {
        match *event {
            EventKind::SplitProposed { shard: parent, key, child, .. }
                if parent == shard && !self.is_proposed =>
            {
                self.is_proposed = true;
                return Some(Step::Split { parent, child, key, step: SplitStep::Proposed });
            }
            EventKind::SplitApplied { ref parent, ref child, .. }
                if parent.shard == shard && self.is_proposed && self.halves.is_none() =>
            {
                self.halves = Some(Box::new(((**parent).clone(), (**child).clone())));
            }
            EventKind::MessageDelivered { kind, .. } => {
                self.is_lookup = kind == MessageKind::Placement;
            }
            _ => {}
        }
        let (parent, child) = self.halves.as_deref()?;
        let step = match *event {
            EventKind::RouteRepaired { shard, from, to, .. }
                if shard == parent.shard
                    && from < to
                    && !self.is_lookup
                    && !self.has_refused_route =>
            {
                self.has_refused_route = true;
                SplitStep::RouteRefused
            }
            _ if event.shard() != Some(child.shard) => return None,
            EventKind::ReplicaStarted { node, origin: Origin::Split, .. } => {
                self.applied_on.push(node);
                match self.applied_on.len() {
                    1 => SplitStep::FirstApplied(node),
                    count if count == child.members.len() => SplitStep::AllApplied,
                    _ => return None,
                }
            }
            EventKind::RoleChanged { role: Role::Leader, .. } if !self.has_leader => {
                self.has_leader = true;
                SplitStep::ChildLeads
            }
            _ => return None,
        };
        self.told(step)
    }

    /// The last step, once both halves take writes, and the healthy nodes have applied the entry.
    pub(super) fn ending(&self, cluster: &Cluster, history: &ClusterHistory) -> Option<Step> {
        let (parent, child) = self.halves.as_deref()?;
        let leader =
            history.working_leader(child.shard).and(history.working_leader(parent.shard))?;
        let mut awaited = child.members.iter().filter(|m| !self.applied_on.contains(&m.node));
        if awaited.any(|member| cluster.can_replicate(parent.shard, leader, member.node)) {
            return None;
        }
        self.told(SplitStep::Done { left: parent.range, right: child.range })
    }

    fn told(&self, step: SplitStep) -> Option<Step> {
        let (parent, child) = self.halves.as_deref()?;
        Some(Step::Split { parent: parent.shard, child: child.shard, key: child.range.start, step })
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
        let (Ok(home), Some(replica)) = (cluster.node(node), cluster.running_replica(node, shard))
        else {
            return Vec::new();
        };
        let log = LogStore::new(home.disk().clone(), replica.address.replica);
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
        log.tail(SEARCHED_ENTRIES, read).into_iter().flatten().collect()
    }
}
