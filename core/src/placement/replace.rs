//! Replaces the replicas on nodes that stay down (PD: `replica_checker.go`; CockroachDB: dead stores).

use std::time::Duration;

use super::Placement;
use super::plan::Layout;
use crate::id::{NodeId, ShardId};
use crate::key::Descriptor;

/// Interval of the checks. Each check looks at all shards.
const INTERVAL: Duration = Duration::from_secs(1);
/// No replica is replaced while this many shards are changing, because each change copies data (PD:
/// `replica-schedule-limit`).
const CHANGING_MAX: usize = 16;

impl Placement {
    /// Sets a new target for each shard with a replica on a node that has been down for too long: the
    /// same layout with a live node in its place.
    pub(super) fn replace_lost_nodes(&self) {
        let Some(after) = self.0.policy.get().replace_after else { return };
        plant!(LostVotersStay => return);
        let now = self.0.runtime.now();
        if now < self.0.next_replacement_at.get() {
            return;
        }
        self.0.next_replacement_at.set(now + INTERVAL);
        let shards = self.0.store.shards();
        let mut nodes: Vec<NodeId> = Vec::new();
        let mut note = |node| {
            if let Err(at) = nodes.binary_search(&node) {
                nodes.insert(at, node);
            }
        };
        for shard in &shards {
            shard.members.iter().for_each(|member| note(member.node));
            // A node that is to get a replica can be down too.
            if let Some(layout) = self.0.store.layout(shard.shard) {
                layout.nodes().for_each(&mut note);
            }
        }
        nodes.retain(|node| self.silence(*node) >= after);
        for lost in nodes {
            for shard in &shards {
                self.replace(shard, lost);
            }
        }
    }

    fn replace(&self, shard: &Descriptor, lost: NodeId) {
        let target = self.0.store.layout(shard.shard);
        let target = target.map_or_else(|| Layout::of(shard), |layout| (*layout).clone());
        let Some(leaving) = self.leaving_node(shard, &target, lost) else { return };
        if self.changing_shards() >= CHANGING_MAX {
            return;
        }
        let Some(spare) = self.spare_node(shard, &target) else { return };
        let replace = |nodes: Vec<NodeId>| {
            nodes.into_iter().map(|node| if node == leaving { spare } else { node }).collect()
        };
        let Layout { voters, learners } = target;
        self.set_layout(
            shard.shard,
            Layout { voters: replace(voters), learners: replace(learners) },
        );
    }

    /// The node to replace in the target layout. This is `lost`, or the node that has already taken its place
    /// in the layout but fails to take the replica, or to become a voter.
    fn leaving_node(&self, shard: &Descriptor, target: &Layout, lost: NodeId) -> Option<NodeId> {
        if target.nodes().any(|node| node == lost) {
            return Some(lost);
        }
        shard.member_on(lost)?;
        let impaired = self.impaired_nodes();
        let lacks_role = |node: &NodeId| {
            shard.member_on(*node).is_none_or(|m| !m.voter && target.voters.contains(node))
        };
        target.nodes().find(|node| lacks_role(node) && impaired.contains(node))
    }

    /// The healthy node with the fewest replicas, among those that are in neither the shard's members nor its target.
    fn spare_node(&self, shard: &Descriptor, target: &Layout) -> Option<NodeId> {
        let impaired = self.impaired_nodes();
        let mut spare = self.live_nodes();
        spare.retain(|node| {
            let is_used =
                shard.member_on(*node).is_some() || target.nodes().any(|wanted| wanted == *node);
            !is_used && !impaired.contains(node)
        });
        let shards = self.0.store.shards();
        let is_or_will_be_on = |shard: &Descriptor, node: NodeId| {
            let target = self.0.store.layout(shard.shard);
            shard.member_on(node).is_some()
                || target.is_some_and(|layout| layout.nodes().any(|wanted| wanted == node))
        };
        let replicas = |node: NodeId| shards.iter().filter(|d| is_or_will_be_on(d, node)).count();
        spare.into_iter().min_by_key(|node| (replicas(*node), *node))
    }

    /// Number of shards that are changing towards their target. Stuck ones do not count.
    fn changing_shards(&self) -> usize {
        let shards: Vec<ShardId> = self.0.active.borrow().drivers.keys().copied().collect();
        shards.into_iter().filter(|shard| !self.is_stuck(*shard)).count()
    }
}
