//! Compares where a shard's replicas are with where they should be.

use std::collections::BTreeSet;

use super::Cluster;
use shardscope_core::id::NodeId;
use shardscope_core::key::{Descriptor, Member};
use shardscope_core::replica::ReplicaStatus;

impl Cluster {
    /// The nodes that lack a replica of `shard` with its data, or have one that they should not have. `replicas`
    /// are those of all running nodes.
    pub(crate) fn misplaced(
        &self,
        shard: &Descriptor,
        replicas: &[ReplicaStatus],
    ) -> BTreeSet<NodeId> {
        let held: Vec<&ReplicaStatus> =
            replicas.iter().filter(|r| r.address.shard == shard.shard).collect();
        let has_data = |m: &&Member| {
            held.iter().any(|r| r.address.replica == m.replica && r.descriptor.is_some())
        };
        let missing = shard.members.iter().filter(|m| !has_data(m)).map(|m| m.node);
        let is_member =
            |r: &&&ReplicaStatus| shard.members.iter().any(|m| m.replica == r.address.replica);
        let superfluous = held.iter().filter(|r| !is_member(r)).map(|r| r.address.node);
        // Placement moves a shard that has a target to exactly these nodes. A shard without a target keeps its initial
        // voters.
        let target = self.placement.target(shard.shard);
        let is_wanted = |m: &&Member| match &target {
            Some(layout) if m.voter => layout.voters.contains(&m.node),
            Some(layout) => layout.learners.contains(&m.node),
            None => m.voter,
        };
        let unwanted = shard.members.iter().filter(|m| !is_wanted(m)).map(|m| m.node);
        let wanted = target.iter().flat_map(|layout| layout.voters.iter().chain(&layout.learners));
        let never_added = wanted.copied().filter(|node| shard.member_on(*node).is_none());
        let is_absorbed =
            |r: &&ReplicaStatus| r.descriptor.as_ref().is_some_and(|d| shard.supersedes(d));
        let absorbed = replicas.iter().filter(is_absorbed).map(|r| r.address.node);
        missing.chain(never_added).chain(superfluous).chain(unwanted).chain(absorbed).collect()
    }
}
