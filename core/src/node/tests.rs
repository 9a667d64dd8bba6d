//! Messages and orders for replicas that a node does not hold or has fenced off, and limits of what a node serves.

use std::time::Duration;

use futures::FutureExt as _;

use super::Node;
use super::catalog::Admission;
use super::operation_queue::SERVING_MAX;
use super::test_cluster::TestCluster;
use crate::event::{Origin, Role};
use crate::id::{ReplicaAddress, ReplicaId, ShardId};
use crate::key::Key;
use crate::message::{Reply, Request};
use crate::operation::{ReadMode, ReadPolicy};
use crate::raft::message::Sender;
use crate::raft::rows;
use crate::replica::WakeReason;
use crate::runtime::Owner;

const A: ShardId = ShardId(1);
const OLD: ReplicaId = ReplicaId(1);
const NEW: ReplicaId = ReplicaId(9);

/// A cluster with replica 1 of `shard_a` on the first node, at `conf_ver` 1.
fn new_cluster() -> TestCluster {
    let cluster = TestCluster::new(3);
    cluster.advance(Duration::from_millis(50));
    cluster
}

fn on_first_node<T>(cluster: &TestCluster, act: impl FnOnce(&Node) -> T) -> T {
    cluster.runtime.enter(Owner::WORLD, || act(&cluster.nodes[0]))
}

fn is_live(node: &Node) -> bool {
    let old = node.replica(A).filter(|replica| replica.address().replica == OLD);
    old.is_some_and(|old| old.raft().is_some()) && rows::is_initialized(node.disk(), OLD)
}

fn sender(conf_ver: u64) -> Option<Sender> {
    Some(Sender { replica: ReplicaId(2), conf_ver })
}

/// If a node is ordered to destroy a newer replica that it never had, the older one keeps its data, and no
/// late message creates the newer one. No event suggests that the node has lost the shard.
#[test]
fn destroying_an_unknown_replica_keeps_the_older_one() {
    let cluster = new_cluster();
    on_first_node(&cluster, |node| {
        let address = ReplicaAddress { node: node.id(), shard: A, replica: NEW };
        let seq = node.0.context.trace.seq();
        drop(node.destroy(address));
        assert_eq!(node.0.context.trace.seq(), seq);
        assert!(is_live(node));
        assert_eq!(node.admit(A, OLD, sender(2)), Admission::Admitted);
        assert!(is_live(node));
        assert_eq!(node.admit(A, NEW, sender(2)), Admission::Gone);
        assert!(is_live(node));
    });
}

/// If a message for a newer replica arrives, the node replaces the older one only if the sender has applied a newer
/// membership than the older one has.
#[test]
fn a_replica_is_replaced_only_if_the_sender_knows_of_its_removal() {
    let cluster = new_cluster();
    on_first_node(&cluster, |node| {
        for not_newer in [None, sender(0), sender(1)] {
            assert_eq!(node.admit(A, NEW, not_newer), Admission::NotNow);
            assert!(is_live(node));
        }
        assert_eq!(node.admit(A, NEW, sender(2)), Admission::Admitted);
        assert!(!is_live(node));
        assert_eq!(node.admit(A, OLD, sender(2)), Admission::Gone);
    });
}

/// Given a replica with rows that cannot be read: its node starts without it, and no message creates it again. An
/// order to destroy it makes room for a new one.
#[test]
fn a_damaged_replica_is_fenced_off_until_it_is_destroyed() {
    let cluster = new_cluster();
    on_first_node(&cluster, |node| {
        node.crash();
        node.fence_off(vec![OLD]);
        node.start(Origin::Restart, |_| false);
        assert!(node.replicas().is_empty());
        assert_eq!(node.admit(A, OLD, sender(2)), Admission::Gone);
        assert_eq!(node.damaged(), [OLD], "placement is told");

        drop(node.destroy(ReplicaAddress { node: node.id(), shard: A, replica: OLD }));
        assert!(node.damaged().is_empty());
        assert_eq!(node.admit(A, OLD, sender(2)), Admission::Gone);
        assert_eq!(node.admit(A, NEW, sender(2)), Admission::Admitted);
    });
}

const READ: Request = Request::Read {
    key: Key(50),
    version: 1,
    mode: ReadMode { policy: ReadPolicy::ReadIndex, allow_follower: false },
};

fn count_busy(replies: &[Reply]) -> usize {
    replies.iter().filter(|reply| **reply == Reply::Busy).count()
}

/// Given a shard that sleeps, when more requests arrive than can wait until it is awake, then the node replies to the
/// others that it is busy.
#[test]
fn a_waking_shard_leaves_no_request_without_a_reply() {
    let cluster = TestCluster::with_sleep(3, Some(Duration::from_secs(1)));
    cluster.advance(Duration::from_secs(10));
    let sleeps = |node: &Node| node.replica(A).is_some_and(|replica| replica.asleep().is_some());
    assert!(on_first_node(&cluster, sleeps));
    let replies = cluster.requests(1, READ, 100);
    assert_eq!((replies.len(), count_busy(&replies)), (100, 100 - crate::replica::WAITING_MAX));
}

#[test]
fn a_sleeping_leader_that_has_lost_its_quorum_names_no_leader_while_it_wakes() {
    let cluster = TestCluster::with_sleep(3, Some(Duration::from_secs(1)));
    cluster.advance(Duration::from_secs(10));
    on_first_node(&cluster, |node| {
        let replica = node.replica(A).expect("it sleeps");
        let status = || replica.status().raft.map(|it| (it.role, it.leader));
        assert_eq!(status(), Some((Role::Leader, Some(OLD))));
        replica.wake(WakeReason::QuorumLost, None);
        assert_eq!(status(), Some((Role::Follower, None)));
    });
}

/// Otherwise a replica that wakes and loses the election would hold its requests until the timeout.
#[test]
fn the_wait_for_a_leader_also_ends_when_another_replica_leads() {
    let cluster = new_cluster();
    cluster.runtime.enter(Owner::WORLD, || {
        let follower = cluster.nodes[1].replica(A).and_then(|it| it.raft()).expect("it runs");
        assert_eq!(follower.wait_for_leader(Duration::from_secs(1)).now_or_never(), Some(()));
    });
}

/// Given a shard that has lost its quorum, so that reads wait: the node refuses requests when too many wait, and takes
/// new ones when those have timed out.
#[test]
fn a_node_without_a_limit_refuses_requests_when_too_many_wait() {
    let cluster = new_cluster();
    cluster.nodes[1..].iter().for_each(Node::pause);
    let in_progress = &cluster.nodes[0].0.operations.in_progress;
    assert_eq!(cluster.requests(1, READ, 3), [], "they wait for a quorum");
    assert_eq!(in_progress.get(), 3);
    in_progress.set(SERVING_MAX);
    assert_eq!(cluster.requests(1, READ, 1), [Reply::Busy]);
    cluster.advance(Duration::from_secs(2));
    assert_eq!(in_progress.get(), SERVING_MAX - 3);
    assert_ne!(cluster.requests(1, READ, 1), [Reply::Busy]);
}
