//! A leader that applies or stores nothing is replaced.

use shardscope_sim::{Command, EventKind, NodeId, Options};

use crate::world::{A, B, N1, N2, N3, N4, World};

#[test]
fn a_leader_that_applies_nothing_is_replaced() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.assert_writable(&[50, 150]);
    assert_ne!(world.leader(A), Some(N1));
    assert_eq!(world.read(50), Some(50));
    world.assert_recovers();
}

/// The third voter leads then. The other two still store entries.
#[test]
fn a_second_leader_that_applies_nothing_is_replaced_too() {
    let mut world = World::under_load(&Options::seeded(7));
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.wait_until(5, "another node leads", |w| !matches!(w.leader(A), None | Some(N1)));
    let second = world.leader(A).expect("it is led");
    world.submit(Command::HoldApply { node: second, shard: A });
    world.submit(Command::Load { on: false });
    world.assert_writable(&[50, 150]);
    let third = |w: &World| ![None, Some(N1), Some(second)].contains(&w.leader(A));
    world.wait_until(5, "the third node leads", third);
    world.assert_recovers();
}

#[test]
fn a_node_with_one_stuck_shard_keeps_leading_the_other_one() {
    let mut world = World::idle_and_split();
    world.submit(Command::HoldApply { node: N1, shard: B });
    world.assert_writable(&[50, 150]);
    world.advance_ms(5_000);
    assert_eq!(world.leader(A), Some(N1));
    assert_ne!(world.leader(B), Some(N1));
    world.assert_recovers();
}

#[test]
fn a_transfer_to_a_replica_that_applies_nothing_does_not_block_the_shard() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N2, shard: A });
    world.try_submit(Command::TransferLeader { shard: A, node: N2 });
    world.advance_ms(500);
    world.assert_writable(&[50, 150]);
    world.assert_recovers();
}

/// While clients read and write, a leader with a stuck disk transfers its leadership.
#[test]
fn a_leader_whose_disk_is_stuck_hands_over() {
    let mut world = World::idle();
    world.submit(Command::HoldDisk { node: N1 });
    world.write(50, 1);
    world.advance_ms(5_000);
    assert_ne!(world.leader(A), Some(N1));
    assert_eq!(world.read(50), Some(1));
    world.assert_recovers();
}

/// Given a leader that cannot apply entries, when its shard is moved off its node, then it hands over without having
/// applied its own membership change, and the move completes.
#[test]
fn a_shard_moves_away_from_a_leader_that_cannot_apply_entries() {
    let mut world = World::under_load(&Options::seeded(7));
    let leader = world.leader(A).expect("a shard under load has a leader");
    world.submit(Command::HoldApply { node: leader, shard: A });
    let others: Vec<NodeId> = [N1, N2, N3, N4].into_iter().filter(|n| *n != leader).collect();
    world.move_to(A, &others, &[]);
    world.wait_until(20, "the shard is on its new nodes", |world| {
        world.leader(A).is_some_and(|now| now != leader) && world.voters(A) == others
    });
    world.assert_safe();
}

/// Repeating the order for a transfer causes only one transfer.
#[test]
fn repeated_orders_for_one_transfer_are_one() {
    let mut world = World::under_load(&Options::seeded(7));
    let start = world.event_count();
    for _ in 0..5 {
        world.submit(Command::TransferLeader { shard: A, node: N3 });
    }
    world.advance_ms(1_000);
    let is_order = |kind: &&EventKind| matches!(kind, EventKind::PlacementStep { shard: A, .. });
    assert_eq!(world.events_since(start).filter(is_order).count(), 1);
    assert_eq!(world.leader(A), Some(N3));
}

/// A follower whose disk needs 350 ms for a flush does not get the leadership. The shard would have no leader while
/// that candidate stores its vote, and others would campaign meanwhile.
#[test]
fn a_machine_with_a_slow_disk_gets_no_leadership() {
    let mut world = World::idle();
    world.submit(Command::SlowDisk { node: N3, flush_latency_ns: 350_000_000 });
    let start = world.event_count();
    world.submit(Command::TransferLeader { shard: A, node: N3 });
    world.advance_ms(10_000);
    assert_eq!((world.leader(A), world.elections(A, start)), (Some(N1), 0));
    world.assert_safe();
}
