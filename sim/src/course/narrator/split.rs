//! Follows a split, from its log entry to two working shards.

use serde::Serialize;

use super::nodes::Nodes;
use super::step::{Cut, Reroute, SplitStep, Step};
use super::write_path::leads;
use crate::cluster::{Cluster, log_of};
use crate::course::stage::SEARCHED_ENTRIES;
use crate::observer::ClusterHistory;
use shardscope_core::event::{EventKind, Origin, Role};
use shardscope_core::id::{ClientId, NodeId, ShardId};
use shardscope_core::key::KeyRange;
use shardscope_core::message::{Message, Reply};
use shardscope_core::raft::entry::Proposal;
use shardscope_core::raft::types::{Entry, EntryPayload};
use shardscope_core::traffic::Endpoint;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Split {
    /// Known once a leader has proposed the entry.
    cut: Option<Cut>,
    /// The index of the entry and the two ranges, once a replica has applied it.
    applied: Option<(u64, KeyRange, KeyRange)>,
    /// The members on which the split has not created the child yet.
    awaited: Nodes,
    has_child: bool,
    /// The newest leader of the new shard.
    leader: Option<NodeId>,
    /// Whether its election has been told.
    has_leader: bool,
    /// Whether a request has ended after all steps of the clients, so that these have a moment of their own.
    pub(super) is_over: bool,
    /// The first client that was refused for a key that has moved, and whether it has corrected its route.
    refused: Option<(ClientId, bool)>,
    has_passed_write: bool,
    /// The client of that write. Its refusal would seem to be about the same request.
    writer: Option<ClientId>,
    /// The clients that may know the new version: a bit for each id, modulo 64.
    informed: u64,
}

impl Split {
    /// The clients' steps come only after those of the replicas. Refusals need the `cluster`, which real processes lack.
    pub(super) fn note(
        &mut self,
        shard: ShardId,
        event: &EventKind,
        cluster: Option<&Cluster>,
    ) -> Option<(Cut, SplitStep)> {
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
            EventKind::RoleChanged { node, shard, role: Role::Leader, .. }
                if Some(shard) == self.cut.map(|it| it.child) =>
            {
                self.leader = Some(node);
            }
            // A replica that gets a snapshot never applies the entry.
            EventKind::SnapshotInstalled { node, .. } => self.awaited.remove(node),
            EventKind::Completed { .. } => {
                self.is_over = self.has_passed_write && self.refused.is_some_and(|it| it.1);
            }
            // A sentence about a write would replace the one about the crash.
            EventKind::NodeCrashed { .. } => self.has_passed_write = true,
            _ => {}
        }
        self.step_of(event, cluster)
    }

    /// The steps from the first replica's split on.
    fn step_of(
        &mut self,
        event: &EventKind,
        cluster: Option<&Cluster>,
    ) -> Option<(Cut, SplitStep)> {
        let (cut, (index, ..)) = (self.cut?, self.applied?);
        let step = match *event {
            EventKind::MessageSent {
                id,
                from: Endpoint::Node(node),
                to: Endpoint::Client(client),
                shard: Some(named),
                ..
            } if named == cut.parent
                && self.has_leader
                && self.refused.is_none()
                && self.writer != Some(client) =>
            {
                let key = cluster?.clients.get(client.position())?.activity().pending?.key;
                cluster?.read_message(id, |it| names(&it.payload, cut.child).then_some(()))?;
                self.refused = Some((client, false));
                SplitStep::Refusing(client, key, node)
            }
            EventKind::RouteRepaired { client, shard, .. }
                if shard == cut.child && self.refused == Some((client, false)) =>
            {
                self.refused = Some((client, true));
                SplitStep::Rerouted(Reroute { client, shard })
            }
            EventKind::WriteApplied { shard, client, key, index: at, .. }
                if (shard == cut.child || shard == cut.parent && at > index)
                    && self.has_leader
                    && self.refused.is_none_or(|(_, is_rerouted)| is_rerouted)
                    && self.informed & (1 << (client.0 % 64)) == 0
                    && !std::mem::replace(&mut self.has_passed_write, true) =>
            {
                self.writer = Some(client);
                SplitStep::WritePassed(client, key, shard, at)
            }
            // The election can end before the last healthy replica has split.
            EventKind::RoleChanged { role: Role::Leader, .. }
            | EventKind::MessageDelivered { .. }
                if !self.has_leader =>
            {
                let leader = self.leader?;
                let leads = cluster.is_none_or(|it| {
                    leads(leader, cut.child, it) && !self.awaits_replica(leader, it)
                });
                self.has_leader = leads;
                leads.then_some(SplitStep::ChildLeads(leader))?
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
            _ => return None,
        };
        Some((cut, step))
    }

    /// The last step, once both halves take writes, and the healthy nodes have applied the entry.
    pub(super) fn ending(&self, cluster: &Cluster, history: &ClusterHistory) -> Option<Step> {
        let (cut, (_, left, right)) = (self.cut?, self.applied?);
        let leader_of = |shard| history.serving_leader(shard, cluster.runtime.now());
        let leader = leader_of(cut.child).and(leader_of(cut.parent))?;
        (self.has_leader && !self.awaits_replica(leader, cluster))
            .then_some(Step::Split(cut, SplitStep::Done { left, right }))
    }

    fn awaits_replica(&self, leader: NodeId, cluster: &Cluster) -> bool {
        self.cut.is_some_and(|cut| {
            self.awaited.iter().any(|it| cluster.can_replicate(cut.parent, leader, it))
        })
    }
}

/// Whether a message is a refusal that names this shard as the owner of its key.
fn names(message: &Message, shard: ShardId) -> bool {
    matches!(message, Message::Reply { reply: Reply::EpochNotMatch(located), .. }
        if located.iter().any(|it| it.descriptor.shard == shard))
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
