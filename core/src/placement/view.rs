//! What placement knows about the cluster at one instant, as plain data. Its automatic changes follow from this alone.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Layout;
use super::driver::Author;
use super::health::NodeState;
use super::leaders::{TakeOvers, UNREPORTED_MAX};
use super::sites::Sites;
use super::state::State;
use crate::id::{NodeId, ShardId};
use crate::key::Descriptor;
use crate::runtime::Time;

pub(super) struct ClusterView {
    /// The nodes that have reported, and those that a shard, a target or a drain names, in order.
    pub(super) nodes: Vec<NodeView>,
    pub(super) shards: Vec<ShardView>,
    pub(super) sites: Sites,
    /// The number of merges in progress.
    pub(super) merges: usize,
    pub(super) is_all_recorded: bool,
    pub(super) now: Time,
}

pub(super) struct NodeView {
    pub(super) id: NodeId,
    pub(super) state: NodeState,
    /// Whether it has sent a heartbeat since placement started.
    pub(super) has_reported: bool,
    pub(super) is_live: bool,
    pub(super) is_draining: bool,
    pub(super) is_released: bool,
    pub(super) holds_replicas: bool,
}

pub(super) struct ShardView {
    pub(super) descriptor: Arc<Descriptor>,
    pub(super) leader: Option<NodeId>,
    pub(super) target: Arc<Layout>,
    /// Who chose the target; `None` once the shard has reached it.
    pub(super) author: Option<Author>,
    pub(super) is_reconciled: bool,
    pub(super) is_stuck: bool,
    /// Whether a split or a merge has been requested.
    is_range_changing: bool,
    pub(super) is_unreported: bool,
    /// `None` if all members may lead.
    pub(super) take_overs: Option<TakeOvers>,
    /// The nodes whose replicas are due to be replaced.
    pub(super) leaving: Vec<NodeId>,
    /// The nodes that are down or stuck, or do not answer the shard's leader.
    pub(super) broken: Vec<NodeId>,
    pub(super) operations_per_second: u32,
    /// Whether it has been cold for long enough to be merged.
    pub(super) is_cold: bool,
}

impl ClusterView {
    pub(super) fn node(&self, node: NodeId) -> Option<&NodeView> {
        self.nodes.iter().find(|it| it.id == node)
    }

    pub(super) fn state(&self, node: NodeId) -> NodeState {
        self.node(node).map_or(NodeState::Down, |it| it.state)
    }

    /// Notes that the shard is to be split. Returns false if another change must end first.
    pub(super) fn begin_split(&mut self, shard: ShardId) -> bool {
        let shard = self.shards.iter_mut().find(|it| it.descriptor.shard == shard);
        let shard = shard.filter(|it| !it.is_range_changing && !it.is_busy());
        shard.map(|it| (it.is_reconciled, it.is_range_changing) = (false, true)).is_some()
    }

    /// The shards that have a replica on `node`, or are to get one.
    pub(super) fn shards_on(&self, node: NodeId) -> impl Iterator<Item = &ShardView> {
        self.shards.iter().filter(move |shard| shard.nodes().any(|it| it == node))
    }
}

impl ShardView {
    fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.descriptor.members.iter().map(|member| member.node).chain(self.target.nodes())
    }

    /// Whether a change of the shard is making progress.
    pub(super) fn is_busy(&self) -> bool {
        !self.is_reconciled && !self.is_stuck
    }

    /// Whether the node has yet to get the role that the target gives it.
    pub(super) fn is_newcomer(&self, node: NodeId) -> bool {
        self.descriptor
            .member_on(node)
            .is_none_or(|it| !it.voter && self.target.voters.contains(&node))
    }
}

impl State {
    pub(super) fn view(&self) -> ClusterView {
        let mut shards: Vec<_> =
            self.store.shards().into_iter().map(|it| self.view_shard(it)).collect();
        let (health, now, drains) = (&self.health, self.now(), self.store.drains());
        let (reported, named) = (health.nodes(), shards.iter().flat_map(ShardView::nodes));
        let others = reported.iter().chain(&drains.requested).chain(&drains.released);
        let ids: BTreeSet<_> = named.chain(others.copied()).collect();
        let view_node = |id| NodeView {
            id,
            state: self.node_state(id),
            has_reported: reported.contains(&id),
            is_live: self.is_live(id),
            is_draining: drains.requested.contains(&id),
            is_released: drains.released.contains(&id),
            holds_replicas: self.holds_replicas(id),
        };
        let nodes: Vec<_> = ids.into_iter().map(view_node).collect();
        for node in nodes.iter().filter(|node| !node.state.is_sound()) {
            for shard in shards.iter_mut().filter(|shard| shard.nodes().any(|it| it == node.id)) {
                let id = shard.descriptor.shard;
                let is_broken =
                    node.state >= NodeState::Stuck || health.silence(node.id, id, now).is_some();
                shard.broken.extend(is_broken.then_some(node.id));
                shard.leaving.extend(self.must_leave(id, node.id).then_some(node.id));
            }
        }
        let (merges, is_all_recorded) = (self.work.merges.len(), self.is_all_recorded());
        let sites = self.sites.clone();
        plant!(SitesIgnored => let sites = Sites::default());
        ClusterView { nodes, shards, sites, merges, is_all_recorded, now }
    }

    fn view_shard(&self, descriptor: Arc<Descriptor>) -> ShardView {
        let (id, load) = (descriptor.shard, &self.work.load);
        ShardView {
            leader: self.leader(id),
            target: self.target(id).unwrap_or_else(|| Arc::new(Layout::of(&descriptor))),
            author: self.work.drivers.get(&id).map(|driver| driver.author),
            is_reconciled: self.is_reconciled(id),
            is_stuck: self.is_stuck(id),
            is_range_changing: self.is_merging(id) || self.store.requested_split(id).is_some(),
            is_unreported: self.unreported_for(id) >= UNREPORTED_MAX,
            take_overs: self.work.take_overs.get(&id).copied(),
            leaving: Vec::new(),
            broken: Vec::new(),
            operations_per_second: load.average(id),
            is_cold: self.merge_after.is_some_and(|after| load.is_cold(&descriptor, after)),
            descriptor,
        }
    }

    /// Whether the node's replica of `shard` is due to be replaced.
    pub(super) fn must_leave(&self, shard: ShardId, node: NodeId) -> bool {
        let (health, now) = (&self.health, self.now());
        let is_kept = self.node_state(node).rights().keeps_replicas;
        let failing_for = (!is_kept).then(|| health.failing_for(node, now));
        let failing_for = failing_for.max(health.silence(node, shard, now));
        let is_overdue = self.policy.replace_after.is_some_and(|it| failing_for >= Some(it));
        // If placement was cut off itself, all members seem to have failed, and they return one after the other.
        self.is_draining(node) || is_overdue && self.is_in_contact(shard)
    }
}
