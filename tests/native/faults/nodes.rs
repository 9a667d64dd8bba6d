//! Disks that are held, full or slow, wrong clocks, replicas that apply nothing, and triggered
//! election timeouts.

use std::time::Duration;

use shardscope_sim::view::RoleView;
use shardscope_sim::{Command, Condition, EventKind, NodeId, Options};

use super::{clock, one_shard_of_writes, two_shards};
use crate::world::{A, B, N1, N2, N3, N4};

const LIMIT: Duration = Duration::from_secs(20);

#[test]
fn an_election_timeout_can_be_triggered() {
    let mut world = two_shards(3);
    let term = world.replica_on(N1, A).term;
    world.advance_ms(2_000);
    world.submit(Command::Elect { shard: A, node: N3 });
    world.advance_ms(3_000);
    assert!(world.replica_on(N3, A).term > term);
    assert!(world.leader(A).is_some());
    world.assert_all_succeed();
}

/// Each election waits for a flush, so 300 of them in a row would take 22 s. Swarm seed 900627 has found this.
#[test]
fn forced_elections_do_not_queue_up_behind_a_slow_disk() {
    let mut world = two_shards(3);
    world.submit(Command::SlowDisk { node: N3, flush_latency_ns: 75_000_000 });
    world.submit(Command::Isolate { node: N3 });
    for _ in 0..300 {
        world.submit(Command::Elect { shard: A, node: N3 });
        world.advance_ms(1);
    }
    world.submit(Command::Heal);
    let committed = world.replica_on(N2, A).committed;
    world.advance_ms(8_000);
    assert!(world.replica_on(N3, A).applied > committed, "it is still working off old commands");
}

/// A learner has no election timeout, so the command is refused.
#[test]
fn a_learner_cannot_be_elected() {
    let mut world = two_shards(3);
    let (voters, learners) = (vec![N1, N2, N3], vec![N4]);
    world.submit(Command::Move { shard: A, voters, learners });
    world.sim.run_until(Condition::Event("placement_reached"), LIMIT).expect("a learner is added");
    assert_eq!(world.replica_on(N4, A).role, RoleView::Learner);
    let error =
        world.sim.submit(Command::Elect { shard: A, node: N4 }).expect_err("it is a learner");
    assert!(error.to_string().contains("n4 holds no voting replica of shard_a"), "{error}");
}

/// The replica catches up after it is released, or after a crash and a restart.
#[test]
fn a_replica_that_applies_nothing_still_stores_entries() {
    for crash in [false, true] {
        let mut world = two_shards(3);
        world.submit(Command::HoldApply { node: N3, shard: A });
        let before = world.replica_on(N3, A);
        assert!(before.apply_held);
        world.advance_ms(2_000);
        let after = world.replica_on(N3, A);
        assert!(after.applied <= before.applied + 1, "{} {}", before.applied, after.applied);
        assert!(after.last_log > before.last_log + 10, "{} {}", before.last_log, after.last_log);
        assert!(world.replica_on(N3, B).applied > 0 && !world.replica_on(N3, B).apply_held);
        if crash {
            world.submit(Command::Crash { node: N3 });
            world.submit(Command::Restart { node: N3 });
        } else {
            world.submit(Command::ReleaseApply { node: N3, shard: A });
        }
        world.advance_ms(3_000);
        assert!(world.replica_on(N3, A).applied >= after.last_log);
        assert!(!world.replica_on(N3, A).apply_held);
        world.assert_all_succeed();
    }
}

/// Held or full disks on both followers stop all writes; on one follower they have no effect.
#[test]
fn a_write_succeeds_only_if_a_quorum_has_flushed_it() {
    type OnNode = fn(NodeId) -> Command;
    let faults: [(OnNode, OnNode); 2] = [
        (|node| Command::HoldDisk { node }, |node| Command::ReleaseDisk { node }),
        (|node| Command::FillDisk { node }, |node| Command::FreeDisk { node }),
    ];
    for (stall, end) in faults {
        let mut world = one_shard_of_writes();
        world.submit(stall(N3));
        assert!(world.operations_in_ms(500) > 10, "two of three flush");
        world.submit(stall(N2));
        world.advance_ms(10);
        assert_eq!(world.operations_in_ms(400), 0);
        assert!(!world.sim.view().health(N2.0).can_store());
        world.submit(end(N2));
        assert!(world.operations_in_ms(2_000) > 10);
        world.submit(end(N3));
        world.assert_all_succeed();
    }
}

/// The node loses exactly what was not flushed, and catches up after its restart.
#[test]
fn a_node_can_crash_in_the_middle_of_a_flush() {
    let mut world = two_shards(3);
    world.submit(Command::HoldDisk { node: N3 });
    let durable = world.sim.usage().nodes[2].rows;
    world.advance_ms(200);
    assert_eq!(world.sim.usage().nodes[2].rows, durable);
    let seq = world.sim.view().event_seq;
    world.submit(Command::Crash { node: N3 });
    let events = world.sim.events_since(seq);
    let lost = events.iter().find_map(|e| match e.kind {
        EventKind::NodeCrashed { unflushed, .. } => Some(unflushed),
        _ => None,
    });
    assert!(lost.is_some_and(|lost| lost > 0), "{lost:?}");
    world.submit(Command::ReleaseDisk { node: N3 });
    world.submit(Command::Restart { node: N3 });
    world.assert_all_succeed();
}

#[test]
fn slow_disks_make_writes_slow() {
    let mut world = two_shards(3);
    let before = world.operations_in_ms(1_000);
    for node in [N1, N2, N3] {
        world.submit(Command::SlowDisk { node, flush_latency_ns: 40_000_000 });
    }
    let slowed = world.operations_in_ms(1_000);
    assert!(slowed < before / 2, "{before}, then {slowed}");
    assert_eq!(world.node(N2).flush_latency_ns, 40_000_000);
    for node in [N1, N2, N3] {
        world.submit(Command::SlowDisk { node, flush_latency_ns: 200_000 });
    }
    world.assert_all_succeed();
}

/// The follower's election timeout fires again and again, but its pre-votes are refused.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_followers_wrong_clock_does_not_depose_the_leader() {
    for (offset_ns, drift_ppm) in [(30_000_000_000, 0), (0, 500_000), (-30_000_000_000, 0)] {
        let mut world = two_shards(3);
        let term = world.replica_on(N1, A).term;
        world.submit(clock(N3, offset_ns, drift_ppm));
        world.advance_ms(4_000);
        assert_eq!((world.leader(A), world.replica_on(N1, A).term), (Some(N1), term));
        if offset_ns > 0 {
            assert!(world.node(N3).clock_offset_ns > Some(29_000_000_000));
        }
        world.submit(clock(N3, 0, 0));
        world.advance_ms(30_000);
        world.assert_all_succeed();
    }
}

/// Three of the five voters are running, but only one of the three old ones.
#[test]
fn a_joint_configuration_has_no_majority_without_its_old_voters() {
    let mut run = crate::run::run(&Options::seeded(7), "phase 1; load off; wait 100 ms");
    let voters = (1..=5).map(NodeId).collect();
    run.submit(Command::Move { shard: A, voters, learners: Vec::new() }).expect("valid");
    let is_joint = (0..10_000).any(|_| {
        run.step();
        run.view().shards[0].is_joint
    });
    assert!(is_joint, "the move passes through a joint configuration");
    run.submit(Command::Crash { node: N1 }).expect("it is up");
    assert!(run.scene_details().without_majority.is_empty());
    run.submit(Command::Crash { node: N2 }).expect("it is up");
    assert_eq!(run.scene_details().without_majority, [1]);
}
