//! Cancels merges that take too long. Reads and writes must not depend on placement, which may have crashed after the
//! freeze. So each node with a frozen replica takes the same two steps as placement would.
//!
//! The right shard stays frozen while the left one has no working leader, because only the left shard's log can decide
//! the outcome.

use std::time::Duration;

use super::Node;
use crate::event::MergeStep;
use crate::id::ShardId;
use crate::message::{Message, OrderReply, PlacementOrder};
use crate::raft::entry::Merge;
use crate::replica::WakeReason;
use crate::traffic::Endpoint;

impl Node {
    /// Tries to cancel each merge that has kept a replica frozen for the longest election timeout.
    pub(super) fn cancel_overdue_merges(&self) {
        plant!(OnlyPlacementThaws => return);
        let context = &self.0.context;
        let limit = Duration::from_millis(context.raft.election_timeout_max);
        for replica in self.awake_replicas() {
            if replica.frozen_for() >= limit
                && let Some(merge) = replica.frozen()
            {
                context.spawn(self.clone().cancel_merge(merge));
            }
        }
    }

    async fn cancel_merge(self, merge: Merge) {
        let left = self.replica(merge.left).and_then(|left| left.descriptor());
        let mut version = left.map(|left| left.epoch.version);
        plant!(ThawedWithoutFence => version = Some(merge.fenced_version()));
        if version == Some(merge.left_epoch.version) {
            version = self.ask_leader_to_cancel(merge.left, merge).await;
        }
        // At any other version, the left shard may have absorbed the right one, or may still do so.
        if version == Some(merge.fenced_version()) {
            self.ask_leader_to_cancel(merge.right, merge).await;
        }
    }

    /// Returns the version that the leader of `shard` has applied afterwards.
    async fn ask_leader_to_cancel(&self, shard: ShardId, merge: Merge) -> Option<u64> {
        let context = &self.0.context;
        let replica = self.replica(shard)?;
        self.wake(&replica, WakeReason::Needed);
        let leader = replica.leader_node()?;
        let reply = if leader == context.node {
            Message::OrderReply(replica.execute_order(cancellation(shard, merge)).await)
        } else {
            let (from, to) = (Endpoint::Node(context.node), Endpoint::Node(leader));
            let timeout = context.timeouts.forwarded();
            context
                .network
                .call(from, to, Some(shard), Message::CancelMerge(merge), timeout)
                .await
                .ok()?
        };
        match reply {
            Message::OrderReply(OrderReply::Done(now) | OrderReply::Stale(now)) => {
                Some(now.descriptor.epoch.version)
            }
            _ => None,
        }
    }
}

/// The order with which `shard` cancels a merge.
pub(super) fn cancellation(shard: ShardId, merge: Merge) -> PlacementOrder {
    PlacementOrder::Merge(
        if shard == merge.left { MergeStep::Fence } else { MergeStep::Thaw },
        merge,
    )
}

#[cfg(test)]
mod tests {
    use super::super::test_cluster::TestCluster;
    use super::*;
    use crate::event::Origin;
    use crate::id::{NodeId, ReplicaId};
    use crate::key::{Epoch, Key};
    use crate::raft::entry::Split;
    use crate::runtime::Owner;

    const EPOCH: Epoch = Epoch { version: 2, conf_ver: 1 };
    const MERGE: Merge =
        Merge { left: ShardId(1), left_epoch: EPOCH, right: ShardId(2), right_epoch: EPOCH };

    /// Gives orders to the leader on n1, all at once.
    fn order(cluster: &TestCluster, shard: ShardId, orders: &[PlacementOrder]) {
        for order in orders.iter().cloned() {
            let leader = cluster.nodes[0].replica(shard).expect("n1 has the shard");
            cluster.runtime.spawn(Owner { node: 1, scope: 0 }, async move {
                drop(leader.execute_order(order).await);
            });
        }
        cluster.advance(Duration::from_millis(100));
    }

    fn step(step: MergeStep) -> PlacementOrder {
        PlacementOrder::Merge(step, MERGE)
    }

    fn split(version: u64, key: u64) -> PlacementOrder {
        let replicas =
            (1..=3).map(|n| (NodeId(n), ReplicaId(3 * version + u64::from(n)))).collect();
        PlacementOrder::Split(Split {
            epoch: Epoch { version, ..EPOCH },
            key: Key(key),
            child: ShardId(version + 1),
            replicas,
        })
    }

    fn with_frozen_shard() -> TestCluster {
        let cluster = TestCluster::new(3);
        cluster.advance(Duration::from_millis(50));
        order(&cluster, MERGE.left, &[split(1, 101)]);
        order(&cluster, MERGE.right, &[step(MergeStep::Freeze)]);
        cluster
    }

    /// The epochs of the shards on n1.
    fn epochs(cluster: &TestCluster) -> Vec<Epoch> {
        cluster.nodes[0]
            .replicas()
            .iter()
            .filter_map(|replica| Some(replica.descriptor()?.epoch))
            .collect()
    }

    #[test]
    fn a_frozen_shard_takes_no_late_split_or_membership_change() {
        let cluster = with_frozen_shard();
        let remove = PlacementOrder::Remove { epoch: EPOCH, replicas: vec![ReplicaId(6)] };
        order(&cluster, MERGE.right, &[split(2, 151), remove]);
        assert_eq!(epochs(&cluster), [EPOCH, EPOCH]);
    }

    #[test]
    fn an_order_that_reuses_an_id_is_refused() {
        let cluster = with_frozen_shard();
        let node = &cluster.nodes[0];
        let (PlacementOrder::Split(old), PlacementOrder::Split(new)) =
            (split(1, 101), split(2, 51))
        else {
            unreachable!()
        };
        let learner = |id| PlacementOrder::AddLearner {
            epoch: EPOCH,
            replica: ReplicaId(id),
            node: NodeId(4),
        };
        for (order, is_refused) in [
            (PlacementOrder::Split(Split { child: old.child, ..new.clone() }), true),
            (PlacementOrder::Split(Split { replicas: old.replicas, ..new.clone() }), true),
            (PlacementOrder::Split(new), false),
            (learner(5), true),
            (learner(7), false),
        ] {
            assert_eq!(node.check_ids(MERGE.left, &order).is_some(), is_refused, "{order:?}");
        }
    }

    #[test]
    fn the_first_of_absorb_and_fence_in_the_log_decides() {
        use MergeStep::{Absorb, Fence};
        for (steps, versions) in [([Absorb, Fence], &[4][..]), ([Fence, Absorb], &[3, 2])] {
            let cluster = with_frozen_shard();
            order(&cluster, MERGE.left, &steps.map(step));
            assert!(epochs(&cluster).iter().map(|epoch| &epoch.version).eq(versions), "{steps:?}");
        }
    }

    #[test]
    fn a_replica_whose_frozen_copy_is_damaged_reports_itself_as_damaged() {
        let cluster = with_frozen_shard();
        let node = &cluster.nodes[2];
        cluster.runtime.enter(Owner::WORLD, || node.crash());
        order(&cluster, MERGE.left, &[step(MergeStep::Absorb)]);
        node.fence_off(vec![ReplicaId(6)]);
        cluster.runtime.enter(Owner::WORLD, || node.start(Origin::Restart, |_| false));
        cluster.advance(Duration::from_secs(2));
        assert_eq!((node.damaged(), node.replicas().len()), (vec![ReplicaId(6), ReplicaId(3)], 0));
    }
}
