//! The balancer moves nothing without a reason.
//!
//! It stops once the nodes are balanced, even under a varying load. Restarting placement moves nothing in a balanced,
//! sleeping cluster.
//!
//! After a node's second outage within two minutes, the balancer gives it no leader and no replica for a minute. A move
//! that has begun still completes, but leaves the leadership to another voter if one is ready. Outages are counted as
//! follows:
//!
//! - An outage is a restart, or 2 s in which placement hears nothing from the node.
//! - Two outages that end within a second count as one, because a restart also ends a silence.
//! - Outages before the node's first heartbeat do not count, because the node may be new.
//! - Placement forgets all outages when it restarts.

use shardscope_sim::{EventKind, NodeId, Options};

use super::{count, observe};
use crate::run::run;

fn is_move(kind: &EventKind) -> bool {
    matches!(kind, EventKind::BalanceMoves { .. })
}

fn is_move_to_n2(kind: &EventKind) -> bool {
    matches!(kind, EventKind::BalanceMoves { to: NodeId(2), .. })
}

/// redpanda#18497. Placement also counts crashes that are shorter than its heartbeats can show.
#[test]
fn a_machine_in_a_crash_loop_gets_no_leaders_for_a_while() {
    let options =
        Options { nodes: 3, initial_shards: 3, balance: true, clients: 0, ..Options::seeded(1) };
    for (down_ms, up_seconds) in [(3_000, 3), (100, 8), (3_000, 20)] {
        let mut simulation = run(&options, "wait 3 s");
        let crash = format!("crash n2\nwait {down_ms} ms\nrestart n2");
        observe(&mut simulation, &crash, up_seconds);
        for _ in 0..3 {
            let events = observe(&mut simulation, &crash, up_seconds);
            assert_eq!(count(&events, is_move_to_n2), 0, "down for {down_ms} ms");
        }
        observe(&mut simulation, "", 62);
        assert!(simulation.view().shards.iter().any(|shard| shard.leader == Some(2)));
    }
}

/// The balancer may have begun such a move before the second outage.
#[test]
fn a_move_to_a_machine_in_a_crash_loop_leaves_the_leadership_to_another_voter() {
    let outage = "crash n4\nwait 100 ms\nrestart n4\nwait 1 s\n";
    let script = format!("wait 1 s\n{outage}{outage}move shard_a n4 n2 n3\nwait 2 s");
    let shard = &run(&Options::default(), &script).view().shards[0];
    assert_eq!(shard.voters, [2, 3, 4]);
    assert!(matches!(shard.leader, Some(2 | 3)), "{:?}", shard.leader);
}

/// Twelve shards cannot be spread evenly over five nodes, and their load varies from second to second.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn the_balancer_comes_to_rest_under_load() {
    for seed in [1, 8] {
        let options =
            Options { initial_shards: 12, clients: 24, balance: true, ..Options::seeded(seed) };
        let mut simulation = run(&options, "load on\nwait 40 s");
        assert_eq!(count(&observe(&mut simulation, "", 40), is_move), 0, "seed {seed}");
    }
}

/// Sleeping shards report in turns, so at first placement knows only some of their leaders.
#[test]
fn a_restart_of_placement_moves_nothing() {
    let options = Options {
        initial_shards: 20,
        clients: 0,
        balance: true,
        sleep_after_ms: 1_500,
        ..Options::seeded(1)
    };
    let mut simulation = run(&options, "wait 60 s");
    assert_eq!(count(&observe(&mut simulation, "", 5), is_move), 0);
    for offset_ms in [100, 300, 600, 700] {
        let restart = format!("crash_placement\nwait {offset_ms} ms\nrestart_placement");
        assert_eq!(count(&observe(&mut simulation, &restart, 10), is_move), 0);
    }
}
