//! A new replica is promoted although its shard is under constant write load.
//!
//! Entries in flight to the replica do not count as missing if they are at most 400 ms old. That allowance grows with
//! the configured latency, but not with a link fault.

use shardscope_sim::{Command, NodeId, Options};

use crate::world::{A, N1, N2, N4, N5, World};

/// A cluster under write load.
fn written(options: Options) -> World {
    let mut world = World::new(&Options { write_percent: 100, ..options });
    world.advance_ms(500);
    world.submit(Command::Load { on: true });
    world.advance_ms(1_000);
    world
}

/// Moves `shard_a` under load, and asserts that the move completes.
fn assert_moves(world: &mut World, voters: &[NodeId]) {
    world.move_to(A, voters, &[]);
    let wanted = |world: &World| {
        let mut on = world.voters(A);
        on.sort_unstable();
        on == voters
    };
    world.wait_until(30, "the shard is on its new nodes", wanted);
    world.assert_safe();
}

#[test]
fn a_distant_replica_is_promoted_under_load() {
    let far = Options { far_nodes: vec![N4], far_latency_ns: 40_000_000, ..Options::seeded(7) };
    assert_moves(&mut written(far), &[N1, N2, N4]);
}

/// The shard then has no quorum without a distant replica.
#[test]
fn two_distant_replicas_are_promoted_under_load() {
    let far_nodes = vec![N4, N5];
    let far = Options { far_nodes, far_latency_ns: 40_000_000, ..Options::seeded(7) };
    assert_moves(&mut written(far), &[N1, N4, N5]);
}

/// A flush takes a tenth of a second.
#[test]
fn a_replica_with_a_slow_disk_is_promoted_under_load() {
    let mut world = written(Options::seeded(7));
    world.submit(Command::SlowDisk { node: N4, flush_latency_ns: 100_000_000 });
    assert_moves(&mut world, &[N1, N2, N4]);
}
