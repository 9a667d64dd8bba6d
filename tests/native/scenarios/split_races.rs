//! Splits that coincide with the destruction, removal or replacement of a replica.

use std::time::Duration;

use crate::world::{A, B, N1, N2, N3, N4, N5, World, leads, request, split_applied};
use shardscope_sim::{
    Command, Endpoint, EventKind, MessageKind, Operation, OperationOutcome, Options, ReadPolicy,
    Traffic,
};

/// If `n3` applies the split: whether that creates a replica of the child there.
fn creates_child_on_n3(kind: &EventKind) -> Option<bool> {
    match kind {
        EventKind::SplitApplied { node, born, .. } if *node == N3 => Some(*born),
        _ => None,
    }
}

/// `shard_a` is split and `shard_b` has a leader, but `n3` cannot apply the split.
fn split_except_on_n3() -> World {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N3, shard: A });
    world.split(A, 101);
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.advance_ms(500);
    world
}

/// `shard_a` is split, but its leader `n1` cannot apply the split. So no replica of `shard_b`
/// campaigns.
fn split_except_on_the_leader(world: &mut World) {
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.split(A, 101);
    world.wait_for("the split is proposed", |k| k.name() == "split_proposed");
    world.advance_ms(20);
    for node in [N2, N3] {
        assert_eq!(world.replica(node, A).and_then(|r| r.range), Some((1, 100)));
    }
}

/// Given a child that was destroyed on a node before that node applies the split: the split does
/// not create it again. (TiKV: `test_split_not_to_split_existing_tombstone_region`)
#[test]
fn a_late_split_does_not_recreate_a_destroyed_child() {
    let mut world = split_except_on_n3();
    world.move_to(B, &[N1, N2, N4], &[]);
    world.settle();
    world.advance_ms(1_000);
    let start = world.event_count();
    world.submit(Command::ReleaseApply { node: N3, shard: A });
    world.wait_for("n3 applies the split", split_applied(A, N3));
    assert_eq!(world.events_since(start).find_map(creates_child_on_n3), Some(false));
    world.advance_ms(1_000);
    assert_eq!(world.placement_row(B), "L F – F –");
    world.assert_recovers();
}

/// Given a child that moved off a node and back before that node applies the split: the newer
/// replica stays the only one. (TiKV:
/// `test_split_not_to_split_existing_different_uninitialied_peer`)
#[test]
fn a_late_split_keeps_the_newer_replica_of_the_child() {
    let mut world = split_except_on_n3();
    world.move_to(B, &[N1, N2], &[]);
    world.settle();
    world.move_to(B, &[N1, N2, N3], &[]);
    world.wait_for_message(request(MessageKind::Snapshot, B, N1, N3));
    let newer = world.replica(N3, B).map(|r| r.id);
    let start = world.event_count();
    world.submit(Command::ReleaseApply { node: N3, shard: A });
    world.settle();
    world.advance_ms(1_000);
    assert_eq!(world.events_since(start).find_map(creates_child_on_n3), Some(false));
    assert_eq!(world.replica(N3, B).map(|r| r.id), newer);
    assert_eq!(world.placement_row(B), "L F F – –");
    world.assert_recovers();
}

/// The order to destroy the child can arrive before or after the split is applied. In both cases
/// nothing of the child is left. (TiKV: `test_split_continue_when_destroy_peer_after_mem_check`)
#[test]
fn a_child_can_be_destroyed_while_the_split_creates_it() {
    for wait_ms in [0, 1, 2, 3, 4, 6, 8, 12, 20, 40] {
        let mut world = split_except_on_n3();
        world.move_to(B, &[N1, N2], &[]);
        world.wait_for("placement orders the removal", |k| {
            k.name() == "placement_step" && k.to_string().contains("remove")
        });
        world.advance_ms(wait_ms);
        world.submit(Command::ReleaseApply { node: N3, shard: A });
        world.settle();
        world.advance_ms(2_000);
        assert_eq!(world.placement_row(B), "L F – – –", "released after {wait_ms} ms");
        world.assert_recovers();
    }
}

/// Given one node down: if the other follower receives the child's vote request just before it
/// applies the split, it still votes, and the child gets its leader at once. (TiKV keeps such
/// requests in `pending_msgs`, `fsm/store.rs`.)
#[test]
fn a_vote_request_that_arrives_before_the_split_is_answered_after_it() {
    let mut world = World::idle();
    world.crash(N3);
    world.submit(Command::HoldApply { node: N2, shard: A });
    world.split(A, 101);
    let requested = world.wait_for("n2 creates the replica of the child", |k| {
        matches!(k, EventKind::ReplicaStarted { node: N2, shard: B, .. })
    });
    world.submit(Command::ReleaseApply { node: N2, shard: A });
    let elected = world.wait_for("shard_b has a leader", leads(B, N1));
    let round_trip = 2 * Duration::from_nanos(Options::default().link_latency_ns.1);
    assert!(
        elected.time.since(requested.time) <= round_trip,
        "{:?}",
        elected.time.since(requested.time)
    );
    world.assert_recovers();
}

/// Given a follower that applies the split while its empty replica of the child answers the first append: the leader
/// does not have to wait for a timeout.
#[test]
fn an_append_that_arrives_before_the_split_is_answered_after_it() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N2, shard: A });
    world.submit(Command::SlowDisk { node: N2, flush_latency_ns: 5_000_000 });
    world.split(A, 101);
    world.wait_for("n2 gets the first append of the child", |k| {
        matches!(
            k,
            EventKind::MessageDelivered {
                kind: MessageKind::Append,
                shard: Some(B),
                to: Endpoint::Node(N2),
                ..
            }
        )
    });
    world.submit(Command::ReleaseApply { node: N2, shard: A });
    world.advance_ms(150);
    let applied = |node| world.replica(node, B).expect("the split has created it").applied;
    assert_eq!(applied(N2), applied(N1));
    world.assert_recovers();
}

/// Given a message to the uninitialized child that is delayed until the child has been initialized,
/// removed and destroyed: it creates no replica. (TiKV: `test_node_tombstone`)
#[test]
fn a_late_message_does_not_recreate_a_destroyed_child() {
    let kinds =
        [MessageKind::Snapshot, MessageKind::Vote, MessageKind::Append, MessageKind::Heartbeat];
    for kind in kinds {
        let mut world = World::idle();
        let late = Traffic::between(N1, N3).of_shard(B).of_kind(kind);
        world.submit(Command::Hold(late));
        world.submit(Command::HoldApply { node: N3, shard: A });
        world.split(A, 101);
        world.wait_for("shard_b has a leader", leads(B, N1));
        world.advance_ms(1_000);
        world.submit(Command::ReleaseApply { node: N3, shard: A });
        world.wait_for("n3 applies the split", split_applied(A, N3));
        world.move_to(B, &[N1, N2], &[]);
        world.settle();
        world.advance_ms(500);
        assert_eq!(world.placement_row(B), "L F – – –", "{kind}");
        let start = world.event_count();
        world.submit(Command::Release(late));
        world.advance_ms(1_000);
        let back = |k: &&EventKind| matches!(k, EventKind::ReplicaStarted { node, shard, .. } if (*node, *shard) == (N3, B));
        assert_eq!(world.events_since(start).filter(back).count(), 0, "{kind}");
        world.assert_recovers();
    }
}

/// In either order. (CockroachDB: `TestStoreRangeSplitRaceUninitializedRHS`)
#[test]
fn a_simultaneous_message_and_split_create_one_child() {
    for message_first in [false, true] {
        let mut world = World::idle();
        let held = Traffic::between(N1, N3).of_shard(B);
        world.submit(Command::Hold(held));
        world.submit(Command::HoldApply { node: N3, shard: A });
        world.split(A, 101);
        world.wait_for("shard_b has a leader", leads(B, N1));
        let release = Command::ReleaseApply { node: N3, shard: A };
        let both = [Command::Release(held), release];
        let order = if message_first { [0, 1] } else { [1, 0] };
        order.into_iter().for_each(|i: usize| world.submit(both[i].clone()));
        world.settle();
        world.advance_ms(1_000);
        assert_eq!(world.placement_row(B), "L F F – –");
        world.assert_recovers();
    }
}

/// Given a node that is down while its replica is removed, the shard is split, and the child is
/// added to the node and removed five times: after its restart, the old replica learns that it was
/// removed. Other shards are unaffected. (CockroachDB: `TestSplitTriggerMeetsUnexpectedReplicaID`)
#[test]
fn a_node_that_missed_a_split_and_five_moves_destroys_its_replica() {
    let mut world = World::idle();
    world.crash(N2);
    world.split(A, 101);
    world.wait_for("the leader applies the split", split_applied(A, N1));
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.move_to(A, &[N1, N3], &[]);
    for _ in 0..5 {
        world.move_to(B, &[N1, N3], &[N2]);
        world.advance_ms(400);
        world.move_to(B, &[N1, N3], &[]);
        world.advance_ms(400);
    }
    world.restart(N2);
    world.settle();
    world.advance_ms(2_000);
    assert_eq!(
        (world.placement_row(A), world.placement_row(B)),
        ("L – F – –".into(), "L – F – –".into())
    );
    world.assert_recovers();
}

/// (TiKV: `test_node_split_with_stale_peer`)
#[test]
fn a_child_can_move_to_a_node_that_its_parent_was_removed_from() {
    let mut world = World::idle();
    world.crash(N3);
    world.move_to(A, &[N1, N2, N4], &[]);
    world.advance_ms(2_000);
    world.restart(N3);
    world.settle();
    world.split(A, 101);
    world.settle();
    world.move_to(B, &[N1, N2, N3], &[]);
    world.settle();
    world.advance_ms(1_000);
    assert_eq!(
        (world.placement_row(A), world.placement_row(B)),
        ("L F – F –".into(), "L F F – –".into())
    );
    world.assert_recovers();
}

/// Given a leader that cannot apply a split: the next leader has applied it, and makes its replica
/// of the child campaign at once, without waiting for an election timeout.
#[test]
fn a_new_leader_of_the_parent_starts_the_election_of_the_child() {
    let mut world = World::idle();
    split_except_on_the_leader(&mut world);
    assert_eq!(world.leader(B), None);
    world.submit(Command::TransferLeader { shard: A, node: N2 });
    let parent = world.wait_for("n2 leads shard_a", leads(A, N2)).time;
    let child = world.wait_for("n2 leads shard_b", leads(B, N2)).time;
    let shortest = Duration::from_millis(Options::default().election_timeout_ms.0);
    assert!(child.since(parent) < shortest / 5, "it took {:?}", child.since(parent));
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    world.advance_ms(1_000);
    assert_eq!(
        (world.placement_row(A), world.placement_row(B)),
        ("F L F – –".into(), "F L F – –".into())
    );
    world.assert_recovers();
}

/// Given a leader that cannot apply a split, while the others have elected leaders of both shards:
/// when it applies the split at last, it does not campaign.
#[test]
fn a_leader_that_applies_a_split_late_starts_no_election() {
    let mut world = World::idle();
    split_except_on_the_leader(&mut world);
    world.submit(Command::Elect { shard: A, node: N2 });
    world.wait_for("shard_b has a leader", |k| leads(B, N2)(k) || leads(B, N3)(k));
    world.advance_ms(3_000);
    let (start, leader) = (world.event_count(), world.leader(B));
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    world.wait_for("n1 applies the split", split_applied(A, N1));
    world.advance_ms(2_000);
    assert_eq!((world.leader(B), world.elections(B, start)), (leader, 0));
    world.assert_recovers();
}

/// Given a leader that cannot apply a split and reads with a lease, while the child has another
/// leader that accepts writes: a read of the child's keys that reaches the old leader waits until
/// it has applied the split, and is redirected. (TiKV:
/// `test_node_stale_read_during_splitting_left_derive`)
#[test]
fn a_lease_of_the_parent_does_not_cover_the_child() {
    // With some seeds, all clients wait for the old leader, and none writes to the child.
    assert!((1..=20).any(child_takes_writes_beside_a_lease), "no seed has this race");
}

fn child_takes_writes_beside_a_lease(seed: u64) -> bool {
    let read_policy = ReadPolicy::Lease;
    let options = Options { clients: 16, write_percent: 10, read_policy, ..Options::seeded(seed) };
    let mut world = World::under_load(&options);
    split_except_on_the_leader(&mut world);
    world.submit(Command::Elect { shard: B, node: N2 });
    world.wait_for("n2 leads shard_b", leads(B, N2));
    let start = world.event_count();
    // Short enough that a leader that applies nothing is not replaced.
    world.advance_ms(500);
    assert_eq!(world.leader(A), Some(N1), "it keeps its leadership");
    let written = |k: &&EventKind| matches!(k, EventKind::Completed { key, operation: Operation::Write(_), outcome: OperationOutcome::Ok, .. } if key.0 > 100);
    let takes_writes = world.events_since(start).filter(written).count() > 0;
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    world.advance_ms(1_000);
    world.assert_recovers();
    takes_writes
}

/// (TiKV: `test_split_store_channel_full`)
#[test]
fn a_node_that_was_paused_for_long_applies_the_split() {
    let mut world = World::idle();
    world.submit(Command::Load { on: true });
    world.submit(Command::Pause { node: N3 });
    world.split(A, 101);
    world.advance_ms(5_000);
    world.submit(Command::Resume { node: N3 });
    world.wait_for("n3 applies the split, or is past it", |k| {
        split_applied(A, N3)(k)
            || matches!(k, EventKind::SnapshotInstalled { node, shard, .. }
                if (*node, *shard) == (N3, A))
    });
    world.advance_ms(1_000);
    world.assert_recovers();
}

#[test]
fn a_shard_can_move_to_entirely_different_nodes_and_back() {
    let mut world = World::idle_and_split();
    world.move_to(B, &[N4, N5], &[]);
    world.settle();
    assert_eq!(world.placement_row(B), "– – – L F");
    world.move_to(B, &[N1, N2, N3], &[]);
    world.settle();
    world.advance_ms(1_000);
    assert_eq!(world.placement_row(B), "L F F – –");
    world.assert_recovers();
}
