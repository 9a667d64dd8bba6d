//! A step that fails is retried less and less often: the pause between two attempts grows.
//!
//! Placement retries a node that failed to take a replica or a leadership after 2 s. The pause doubles with each
//! failure, up to a minute.

use std::collections::BTreeMap;

use shardscope_sim::{
    AutoSplit, Command, EventKind, NodeId, Options, PlacementStep, ShardId, Traffic,
};

use crate::world::{A, N1, N2, N4, NODES, World, split_applied};

/// Maximum number of attempts at the same step in 40 s: the pause begins with half a second and
/// doubles each time.
const ATTEMPTS_MAX: usize = 8;

/// Asserts that since `start` no shard was transferred to the same node more than [`ATTEMPTS_MAX`]
/// times.
fn assert_few_transfers(world: &World, start: usize) {
    let mut attempts: BTreeMap<(ShardId, NodeId), usize> = BTreeMap::new();
    for kind in world.events_since(start) {
        if let EventKind::PlacementStep { shard, step: PlacementStep::Transfer { to } } = kind {
            *attempts.entry((*shard, *to)).or_default() += 1;
        }
    }
    let most = attempts.iter().max_by_key(|(_, count)| **count);
    assert!(most.is_none_or(|(_, count)| *count <= ATTEMPTS_MAX), "{attempts:?}");
}

#[test]
fn balancing_rarely_retries_a_transfer_to_a_stuck_disk() {
    let options = Options { initial_shards: 5, balance: true, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.submit(Command::Load { on: true });
    world.advance_ms(3_000);
    world.crash(N2);
    world.advance_ms(3_000);
    world.submit(Command::HoldDisk { node: N2 });
    world.restart(N2);
    let start = world.event_count();
    world.advance_ms(40_000);
    assert_few_transfers(&world, start);
    world.assert_safe();
}

#[test]
fn a_move_rarely_retries_a_transfer_to_a_stuck_disk() {
    let mut world = World::idle();
    world.submit(Command::HoldDisk { node: N2 });
    let start = world.event_count();
    world.move_to(A, &[N2], &[]);
    world.advance_ms(40_000);
    assert_few_transfers(&world, start);
    world.assert_writable(&[50, 150]);
}

#[test]
fn a_hot_shard_is_split_although_its_move_waits_for_a_dead_node() {
    let options = Options { auto_split: AutoSplit::Split, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.advance_ms(500);
    world.move_to(A, &[N1, N2, N4], &[]);
    world.crash(N4);
    world.submit(Command::Load { on: true });
    let start = world.event_count();
    let is_split = |world: &World| world.events_since(start).any(split_applied(A, N1));
    world.wait_until(15, "it is split", is_split);
    world.assert_safe();
}

/// Given a follower that reaches placement but not its peers: to balance the nodes, placement tries
/// to transfer leaderships to it, but only a few times.
#[test]
fn failing_transfers_are_retried_less_and_less() {
    let options = Options { initial_shards: 4, balance: true, ..Options::seeded(7) };
    let mut world = World::new(&options);
    for node in NODES.into_iter().filter(|node| *node != N2) {
        world.submit(Command::Cut(Traffic::between(node, N2)));
        world.submit(Command::Cut(Traffic::between(N2, node)));
    }
    world.submit(Command::Load { on: true });
    let start = world.event_count();
    world.advance_ms(40_000);
    let futile = world.events_since(start).filter(|k| {
        matches!(k, EventKind::PlacementStep { step: PlacementStep::Transfer { to: N2 }, .. })
    });
    let futile = futile.count();
    assert!(futile <= 5, "{futile} transfers to n2");
    world.assert_safe();
}
