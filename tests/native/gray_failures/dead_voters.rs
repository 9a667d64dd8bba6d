//! A voter that stays down is replaced, so that the next failure does not cost the quorum.
//!
//! Placement replaces the replicas of a node that is down, or that it cannot reach, after `replace_after_ms`. The
//! default is 30 s in the simulator and five minutes on real processes. It needs a healthy node without a replica of
//! the shard. If that node fails too, or is too slow to catch up, placement tries the next one.

use shardscope_sim::{Command, EventKind, Key, NodeId, Options};

use crate::world::{A, B, N1, N2, N3, N4, N5, World};

/// Longest time until a dead voter is replaced, in seconds.
const REPLACED_S: u64 = 120;

/// Waits until no shard has a voter on `node`.
fn wait_until_replaced(world: &mut World, node: NodeId) {
    world.wait_until(REPLACED_S, "every shard has three live voters", |world| {
        let mut shards = world.sim.descriptors().into_iter();
        shards.all(|d| {
            let live = d.members.iter().filter(|m| m.voter && m.node != node);
            live.count() == 3 && d.member_on(node).is_none()
        })
    });
}

/// The shard then survives another crash.
#[test]
fn a_voter_that_stays_down_is_replaced() {
    let mut world = World::idle();
    world.crash(N3);
    wait_until_replaced(&mut world, N3);
    world.crash(N2);
    world.assert_writable(&[50, 150]);
    world.assert_recovers();
}

/// Placement hears from `n4`, but the other nodes do not.
#[test]
fn a_replacement_that_fails_is_replaced_too() {
    let mut world = World::idle();
    world.crash(N3);
    let groups = vec![vec![N4], vec![N1, N2, N5]];
    world.submit(Command::Separate { groups, one_way: true });
    wait_until_replaced(&mut world, N3);
    assert!(world.voters(A).contains(&N5), "{:?}", world.voters(A));
}

#[test]
fn all_voters_on_a_lost_disk_are_replaced() {
    let options = Options { initial_shards: 5, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.advance_ms(500);
    world.submit(Command::LoseDisk { node: N1 });
    wait_until_replaced(&mut world, N1);
    world.crash(N2);
    world.assert_writable(&[20, 60, 100, 140, 180]);
}

#[test]
fn a_voter_that_restarts_soon_is_not_replaced() {
    let mut world = World::idle();
    world.crash(N3);
    world.advance_ms(3_000);
    world.restart(N3);
    world.advance_ms(20_000);
    let mut voters = world.voters(A);
    voters.sort_unstable();
    assert_eq!(voters, [N1, N2, N3]);
    world.assert_recovers();
}

/// With only three nodes, a dead voter cannot be replaced.
#[test]
fn a_dead_voter_stays_a_member_if_there_is_no_spare_node() {
    let options = Options { nodes: 3, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.crash(N3);
    world.advance_ms(40_000);
    assert_eq!(world.voters(A), [N1, N2, N3]);
    world.submit(Command::Write { key: Key(50), value: 7 });
    world.wait_for_reply(50);
    world.assert_safe();
}

/// Given a voter that was replaced: after its node restarts, the next phase completes.
#[test]
fn the_next_phase_completes_after_a_voter_was_replaced() {
    let mut world = World::under_load(&Options::seeded(7));
    world.crash(N3);
    world.advance_ms(40_000);
    assert!(!world.voters(A).contains(&N3));
    world.restart(N3);
    world.submit(Command::NextPhase);
    let second = |k: &EventKind| matches!(k, EventKind::PhaseCompleted { phase: 2 });
    world.wait_for("phase 2 is complete", second);
    assert_eq!((world.voters(A), world.voters(B)), (vec![N1, N2, N3], vec![N1, N2, N3]));
    world.assert_safe();
}

/// Given a dead voter, and a move to a node that has just stopped: another node takes its place.
#[test]
fn a_dead_machine_that_was_to_get_a_replica_is_replaced_too() {
    let mut world = World::idle();
    world.submit(Command::Pause { node: N5 });
    world.crash(N1);
    world.move_to(A, &[N2, N3, N5], &[]);
    wait_until_replaced(&mut world, N1);
    let mut voters = world.voters(A);
    voters.sort_unstable();
    assert_eq!(voters, [N2, N3, N4]);
    world.assert_safe();
}
