//! A clock that is set back costs no more than a failover. A dead node does not keep unused shards
//! awake.

use shardscope_sim::{Command, Key, NodeId, Options};

use crate::world::{A, N1, N2, N3, World};

/// Sets the clocks of `nodes` back by ten seconds, and asserts that all keys stay writable.
fn assert_available_after_setting_clocks_back(mut world: World, nodes: &[NodeId]) {
    for node in nodes {
        world.submit(Command::SetClock { node: *node, offset_ns: -10_000_000_000, drift_ppm: 0 });
    }
    for _ in 0..12 {
        world.assert_writable(&[50, 150]);
        world.advance_ms(1_000);
    }
    world.assert_recovers();
}

#[test]
fn a_shard_stays_available_if_its_leaders_clock_is_set_back() {
    assert_available_after_setting_clocks_back(World::idle(), &[N1]);
}

#[test]
fn a_failover_works_if_a_followers_clock_was_set_back() {
    let mut world = World::idle();
    world.submit(Command::SetClock { node: N2, offset_ns: -10_000_000_000, drift_ppm: 0 });
    world.crash(N1);
    world.assert_writable(&[50, 150]);
    world.assert_recovers();
}

/// A time server may correct a clock like this.
#[test]
fn a_shard_stays_available_if_all_clocks_are_set_back() {
    assert_available_after_setting_clocks_back(World::idle(), &[N1, N2, N3]);
}

#[test]
fn unused_shards_sleep_although_a_node_is_dead() {
    let options = Options {
        initial_shards: 200,
        last_key: 1_000,
        sleep_after_ms: 1_500,
        ..Options::seeded(7)
    };
    let mut world = World::new(&options);
    world.advance_ms(500);
    world.crash(N3);
    world.advance_ms(5_000);
    world.wait_until(120, "all shards sleep", |world| world.sim.view().shards.is_empty());
    assert_eq!(world.leader(A), None, "it is summarized with the sleeping shards");
    world.assert_safe();
}

/// Given many sleeping shards: if a node crashes and no other one can replace it, the shards
/// that it led get a new leader and fall asleep again.
#[test]
fn shards_sleep_again_although_a_machine_is_dead() {
    let options =
        Options { nodes: 3, initial_shards: 60, sleep_after_ms: 1_500, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.crash(N1);
    world.advance_ms(15_000);
    let view = world.sim.view();
    let in_ranges: u32 = view.nodes.iter().map(|node| node.sleeping_replicas).sum();
    let asleep = in_ranges as usize + view.replicas.iter().filter(|r| r.sleeps).count();
    assert_eq!(asleep, 120, "each of the two nodes holds 60 sleeping replicas");
    world.restart(N1);
    world.submit(Command::Write { key: Key(50), value: 7 });
    world.wait_for_reply(50);
    world.assert_safe();
}
