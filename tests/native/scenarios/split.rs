//! Splits: their result, and requests, messages and faults that coincide with them.

use crate::world::{A, B, C, N1, N2, N3, N4, N5, World, leads, request, split_applied};
use shardscope_sim::{Command, EventKind, Key, MessageKind, Options, Origin, ShardId, Traffic};

/// The leader of the parent leads both halves, and both serve their keys. (TiKV:
/// `test_server_base_split_region_left_derive`)
#[test]
fn both_halves_of_a_split_have_a_leader_and_adjacent_ranges() {
    let mut world = World::idle_and_split();
    assert_eq!(
        (world.placement_row(A), world.placement_row(B)),
        ("L F F – –".into(), "L F F – –".into())
    );
    for node in [N1, N2, N3] {
        let range = |shard| world.replica(node, shard).and_then(|r| r.range);
        assert_eq!((range(A), range(B)), (Some((1, 100)), Some((101, 200))));
    }
    world.write(100, 7);
    world.write(101, 8);
    assert_eq!((world.read(100), world.read(101)), (Some(7), Some(8)));
    world.assert_recovers();
}

#[test]
fn a_new_shard_can_be_split_at_once() {
    let mut world = World::idle();
    world.split(A, 101);
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.split_when_settled(B, 151);
    world.settle();
    let ranges: Vec<_> = [A, B, C].map(|s| world.replica(N2, s).and_then(|r| r.range)).into();
    assert_eq!(ranges, [Some((1, 100)), Some((101, 150)), Some((151, 200))]);
    world.assert_recovers();
}

/// If a split order arrives late, after a repeated order has already been carried out, its epoch is
/// stale and it has no effect. (TiKV: `test_split_with_epoch_not_match`)
#[test]
fn a_split_order_with_a_stale_epoch_has_no_effect() {
    let mut world = World::idle();
    world.split(A, 101);
    let late = world.wait_for_message(|m| m.to == "n1" && m.summary.starts_with("split"));
    world.submit(Command::DelayMessage { id: late.id, by_ns: 3_000_000_000 });
    world.settle();
    let start = world.event_count();
    let arrives = move |kind: &EventKind| matches!(kind, EventKind::MessageDelivered { id, .. } if *id == late.id);
    world.wait_for("the late order arrives", arrives);
    world.advance_ms(500);
    let split = |kind: &&EventKind| {
        matches!(kind, EventKind::SplitProposed { .. } | EventKind::SplitApplied { .. })
    };
    assert_eq!(world.events_since(start).filter(split).count(), 0);
    world.assert_recovers();
}

/// Given a split that is committed but not applied: a write to the right half that is proposed
/// after it has no effect in the parent. The client's retry writes to the new shard. (TiKV:
/// `test_reject_proposal_during_region_split`)
#[test]
fn a_write_proposed_after_a_split_is_retried_in_the_new_shard() {
    let mut world = World::idle();
    let start = world.event_count();
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.split(A, 101);
    world.wait_for("the split is proposed", |k| matches!(k, EventKind::SplitProposed { .. }));
    world.submit(Command::Write { key: Key(150), value: 99 });
    world.advance_ms(50);
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    world.wait_for_reply(150);
    let refused = |k: &&EventKind| matches!(k, EventKind::StaleRefused { node, .. } if *node == N1);
    assert_eq!(world.events_since(start).filter(refused).count(), 1);
    let wrote = world.events_since(start).find_map(|k| match k {
        EventKind::WriteApplied { shard, key: Key(150), fresh: true, .. } => Some(*shard),
        _ => None,
    });
    assert_eq!(wrote, Some(B));
    assert_eq!(world.read(150), Some(99));
    world.assert_recovers();
}

/// Given a read of the right half whose read index is behind a split: once the split is applied,
/// the new shard answers the read. (CockroachDB: `TestSplitBlocksReadsToRHS`)
#[test]
fn a_read_that_waits_for_a_split_is_answered_by_the_new_shard() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.split(A, 101);
    world.wait_for("the split is proposed", |k| matches!(k, EventKind::SplitProposed { .. }));
    world.advance_ms(20);
    let start = world.event_count();
    world.submit(Command::Read { key: Key(150) });
    world.advance_ms(50);
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    assert!(world.wait_for_reply(150).is_some());
    let repaired =
        |k: &&EventKind| matches!(k, EventKind::RouteRepaired { shard, .. } if *shard == B);
    assert_eq!(world.events_since(start).filter(repaired).count(), 1);
    world.assert_recovers();
}

/// Given a follower that has not applied a split: the new shard's candidate creates an
/// uninitialized replica there, which votes. When the follower applies the split, it initializes
/// that replica. The shard needs one election. (TiKV: `test_follower_slow_split`,
/// `test_split_should_split_existing_same_uninitialied_peer`)
#[test]
fn a_split_initializes_the_replica_that_a_vote_request_created() {
    let mut world = World::idle();
    let start = world.event_count();
    world.submit(Command::HoldApply { node: N3, shard: A });
    world.split(A, 101);
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.advance_ms(20);
    assert_eq!(world.placement_row(B), "L F U – –");
    let early = world.replica(N3, B).map(|r| r.id);
    world.submit(Command::ReleaseApply { node: N3, shard: A });
    world.settle();
    world.advance_ms(500);
    let started: Vec<(Option<u64>, Origin)> = world
        .events_since(start)
        .filter_map(|k| match k {
            EventKind::ReplicaStarted { node, shard, replica, origin, .. }
                if (*node, *shard) == (N3, B) =>
            {
                Some((Some(replica.0), *origin))
            }
            _ => None,
        })
        .collect();
    assert_eq!(started, [(early, Origin::Message), (early, Origin::Split)]);
    assert_eq!((world.placement_row(B), world.elections(B, start)), ("L F F – –".into(), 1));
    world.assert_recovers();
}

/// The uninitialized replicas on the followers vote.
#[test]
fn a_new_shard_gets_a_leader_before_the_followers_apply_the_split() {
    let mut world = World::idle();
    world.split(A, 101);
    world.wait_for("it is proposed", |k| matches!(k, EventKind::SplitProposed { .. }));
    for node in [N2, N3] {
        world.submit(Command::HoldApply { node, shard: A });
    }
    world.wait_for("shard_b has a leader", leads(B, N1));
    assert_eq!(world.placement_row(B), "L U U – –");
    world.assert_recovers();
}

/// Given a follower that missed a split: it declines a snapshot of the new shard, because its
/// replica of the parent still has those keys. When the links heal, the split brings the data.
/// (TiKV: `test_node_split_overlap_snapshot`)
#[test]
fn no_snapshot_is_sent_while_the_parent_still_has_its_range() {
    let mut world = World::idle();
    world.cut_off_shard(N3, A);
    world.split(A, 101);
    let start = world.event_count();
    world.wait_for_message(request(MessageKind::Snapshot, B, N1, N3));
    world.advance_ms(5_000);
    let snapshots = |k: &&EventKind| {
        matches!(k, EventKind::SnapshotRefused { .. } | EventKind::SnapshotInstalled { .. })
    };
    assert_eq!(world.events_since(start).filter(snapshots).count(), 0);
    assert_eq!(world.placement_row(B), "L F U – –");
    world.submit(Command::Heal);
    world.wait_for("the follower applies the split", split_applied(A, N3));
    world.advance_ms(1_000);
    assert_eq!(
        (world.placement_row(A), world.placement_row(B)),
        ("L F F – –".into(), "L F F – –".into())
    );
    world.assert_recovers();
}

/// The same, but the parent's log arrives before the snapshot, which is no longer needed.
/// (CockroachDB: `TestSplitSnapshotRace_SplitWins`)
#[test]
fn no_snapshot_is_installed_when_the_split_itself_arrives_first() {
    let mut world = World::idle();
    let start = world.event_count();
    let snapshots = Traffic::between(N1, N3).of_shard(B).of_kind(MessageKind::Snapshot);
    world.submit(Command::Hold(snapshots));
    world.cut_off_shard(N3, A);
    world.split(A, 101);
    world.wait_for_message(request(MessageKind::Snapshot, B, N1, N3));
    for from in [N1, N2, N4, N5] {
        world.submit(Command::HealLink(Traffic::between(from, N3).of_shard(A)));
    }
    world.wait_for("the follower applies the split", split_applied(A, N3));
    world.submit(Command::Release(snapshots));
    world.advance_ms(1_000);
    let installed = |k: &&EventKind| matches!(k, EventKind::SnapshotInstalled { node, shard, .. } if (*node, *shard) == (N3, B));
    assert_eq!(world.events_since(start).filter(installed).count(), 0);
    world.assert_recovers();
}

/// If a follower is down while its shard is split and the log is compacted, it gets both shards by
/// snapshot. (TiKV: `test_node_apply_new_version_snapshot`)
#[test]
fn a_follower_behind_a_compacted_split_gets_both_shards_by_snapshot() {
    let mut world =
        World::under_load(&Options { snapshot_every: 8, log_kept: 0, ..Options::seeded(7) });
    world.crash(N3);
    world.split(A, 101);
    world.settle();
    world.advance_ms(1_000);
    let start = world.event_count();
    world.restart(N3);
    world.advance_ms(3_000);
    let mut shards: Vec<_> = world
        .events_since(start)
        .filter_map(|k| match k {
            EventKind::SnapshotInstalled { node, shard, .. } if *node == N3 => Some(*shard),
            _ => None,
        })
        .collect();
    shards.sort_unstable();
    shards.dedup();
    assert_eq!(shards, [A, B]);
    let keys = |shard| world.replica(N3, shard).map(|r| r.keys);
    assert_eq!((keys(A), keys(B)), (Some(100), Some(100)));
    world.assert_recovers();
}

/// If the leader changes before the split order arrives, placement sends the order to the new
/// leader, and the shard is split once.
#[test]
fn a_split_order_is_sent_to_the_new_leader() {
    let mut world = World::idle();
    let start = world.event_count();
    world.split(A, 101);
    let order = world.wait_for_message(|m| m.to == "n1" && m.summary.starts_with("split"));
    world.submit(Command::DelayMessage { id: order.id, by_ns: 3_000_000_000 });
    world.elect(A, N2);
    world.settle();
    assert_eq!(world.events_since(start).filter(|k| split_applied(A, N2)(k)).count(), 1);
    assert_eq!(world.leader(B), Some(N2));
    world.assert_recovers();
}

/// The new shard has a leader within three round trips. (TiKV:
/// `test_node_quick_election_after_split`)
#[test]
fn a_new_shard_gets_a_leader_on_the_same_node_at_once() {
    let mut world = World::idle();
    world.split(A, 101);
    let applied = world.wait_for("the leader applies the split", split_applied(A, N1));
    let led = world.wait_for("shard_b has a leader", leads(B, N1));
    let took_ns = led.time.as_nanos() - applied.time.as_nanos();
    let round_trip_ns = 2 * Options::default().link_latency_ns.1;
    assert!(took_ns <= 3 * round_trip_ns, "it took {took_ns} ns");
    world.assert_recovers();
}

/// (CockroachDB: `TestSplitBlocksReadsToRHS`)
#[test]
fn the_parent_is_available_while_the_new_shard_has_no_leader() {
    let mut world = World::idle();
    let votes = |to| Traffic::between(N1, to).of_shard(B).of_kind(MessageKind::Vote);
    for to in [N2, N3] {
        world.submit(Command::Hold(votes(to)));
    }
    world.split(A, 101);
    world.wait_for("the leader applies the split", split_applied(A, N1));
    world.write(50, 5);
    assert_eq!(world.read(50), Some(5));
    let start = world.event_count();
    world.submit(Command::Read { key: Key(150) });
    world.advance_ms(100);
    assert_eq!(world.events_since(start).filter(|k| k.name() == "completed").count(), 0);
    for to in [N2, N3] {
        world.submit(Command::Release(votes(to)));
    }
    assert!(world.wait_for_reply(150).is_some());
    world.assert_recovers();
}

/// (CockroachDB: `TestStoreSplitDisappearingReplicas`)
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn every_key_belongs_to_one_shard_during_a_hundred_splits() {
    let mut world = World::idle();
    for key in 2..=101 {
        let last = world.sim.view().shards.last().map(|s| s.id).expect("there are shards");
        world.split(ShardId(last), key);
        for _ in 0..STEPS_PER_SPLIT {
            world.step();
            let shards = world.sim.descriptors();
            let next = shards.iter().fold(1, |next, s| {
                assert_eq!(s.range.start.0, next, "{} begins where the last one ends", s.shard);
                s.range.last().0 + 1
            });
            assert_eq!(next, 201);
            let has_leaders = || world.sim.view().shards.iter().all(|s| s.leader.is_some());
            if shards.len() as u64 == key && has_leaders() {
                break;
            }
        }
        world.settle();
    }
    assert_eq!(world.sim.view().shards.len(), 101);
    world.assert_safe();
}

/// More steps than one split takes.
const STEPS_PER_SPLIT: usize = 400;

/// If a shard is split again while placement's answer is on its way to a client, the client
/// corrects the stale route and completes its operation. (CockroachDB:
/// `TestStoreSplitRangeLookupRace`)
#[test]
fn a_route_that_is_stale_when_it_arrives_is_repaired() {
    let mut world = World::idle_and_split();
    world.move_to(B, &[N4, N5], &[]);
    world.settle();
    world.submit(Command::Write { key: Key(180), value: 3 });
    let answer = world.wait_for_message(|m| m.from == "placement" && m.to == "c1" && m.reply);
    world.submit(Command::DelayMessage { id: answer.id, by_ns: 3_000_000_000 });
    world.split(B, 151);
    world.wait_for("the split is applied", split_applied(B, N4));
    world.wait_for_reply(180);
    assert_eq!(world.read(180), Some(3));
    world.assert_recovers();
}

/// (TiKV: `test_pending_peers`)
#[test]
fn placement_reports_a_new_replica_whose_node_is_down() {
    let mut world = World::idle();
    world.crash(N4);
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.advance_ms(500);
    let note = world.sim.view().placement_note;
    assert!(note.contains("n4"), "placement says: {note}");
    world.restart(N4);
    world.settle();
    assert_eq!(world.placement_row(A), "L F F N –");
    world.assert_recovers();
}

/// This holds even if the learner is down during the split. (CockroachDB: `TestSplitWithLearnerOrJointConfig`)
#[test]
fn both_halves_of_a_split_keep_the_learner() {
    for away in [false, true] {
        let mut world = World::idle();
        world.move_to(A, &[N1, N2, N3], &[N4]);
        world.settle();
        if away {
            world.crash(N4);
        }
        world.split(A, 101);
        world.wait_for("the leader applies the split", split_applied(A, N1));
        if away {
            world.restart(N4);
        }
        world.settle();
        world.advance_ms(2_000);
        assert_eq!(
            (world.placement_row(A), world.placement_row(B)),
            ("L F F N –".into(), "L F F N –".into())
        );
        world.assert_recovers();
    }
}
