//! While a quorum of a shard is up, connected and able to store entries, and a client reaches it,
//! the client gets an answer in time, whatever else is broken.
//!
//! The checker of property `T1`, in `sim/src/checker/answered_in_time.rs`, lists when the time limit grows or restarts.

use std::collections::BTreeMap;
use std::time::Duration;

use shardscope_sim::{
    AutoSplit, Budget, Command, EventKind, Key, MessageKind, NodeId, OperationOutcome, Options,
    ReadFrom, ShardId, Simulation, Traffic,
};

use crate::world::{A, B, N1, N2, N3, N4, NODES, World, leads, split_applied};

/// Longest time to an answer with the default options.
const WAIT_MAX: Duration = Duration::from_secs(5);

/// How long each operation took that began after the first `start` events, and its outcome. The
/// longest comes first. An operation that is still pending counts up to now.
fn waits(world: &World, start: usize) -> Vec<(Duration, Option<OperationOutcome>)> {
    let mut pending = BTreeMap::new();
    let mut waits = Vec::new();
    for event in &world.events()[start..] {
        match event.kind {
            EventKind::Invoked { client, serial, .. } => {
                pending.insert((client, serial), event.time);
            }
            EventKind::Completed { client, serial, outcome, .. } => {
                if let Some(begun) = pending.remove(&(client, serial)) {
                    waits.push((event.time.since(begun), Some(outcome)));
                }
            }
            _ => {}
        }
    }
    waits.extend(pending.into_values().map(|begun| (world.sim.time().since(begun), None)));
    waits.sort_by_key(|(took, _)| std::cmp::Reverse(*took));
    waits
}

/// Asserts that no operation since `start` took longer than [`WAIT_MAX`].
fn assert_answered_in_time(world: &World, start: usize) {
    let waits = waits(world, start);
    let stuck = waits.iter().filter(|(took, _)| *took > WAIT_MAX).count();
    assert_eq!(stuck, 0, "of {} operations; the longest took {:?}", waits.len(), waits[0]);
}

/// Given a follower that has asked its leader for a read index: if the shard moves off its node and
/// back before the reply arrives, the new replica there has an older snapshot, and must not answer
/// the read.
#[test]
fn a_newer_replica_does_not_answer_a_read_of_its_predecessor() {
    let mut world =
        World::under_load(&Options { read_from: ReadFrom::Follower, ..Options::seeded(7) });
    world.submit(Command::Load { on: false });
    world.advance_ms(100);
    world.write(50, 777);
    let answers = Traffic::between(N1, N2).of_kind(MessageKind::ReadIndex);
    world.submit(Command::Hold(answers));
    world.submit(Command::Read { key: Key(50) });
    world.wait_for_message(|m| m.kind == MessageKind::ReadIndex && m.reply && m.to == "n2");
    world.move_to(A, &[N1, N3, N4], &[]);
    world.wait_for("n2's replica is destroyed", |k| {
        matches!(k, EventKind::ReplicaDestroyed { node: N2, .. })
    });
    world.move_to(A, &[N1, N2, N3], &[]);
    // The snapshot does not contain the last write, and the later entries have not arrived.
    world.wait_for("n2 has a snapshot", |k| {
        matches!(k, EventKind::SnapshotInstalled { node: N2, .. })
    });
    world.submit(Command::Release(answers));
    assert_eq!(world.wait_for_reply(50), Some(777));
    world.assert_recovers();
}

/// Given a follower that is cut off from its peers but not from clients, while the others split the
/// shard and elect a new leader: a client that asks this follower also asks the others.
#[test]
fn clients_leave_a_node_that_lags_behind() {
    let options = Options { clients: 120, node_capacity: 0, ..Options::seeded(7) };
    let mut world = World::under_load(&options);
    world.submit(Command::Isolate { node: N3 });
    world.split(A, 101);
    world.wait_for("n2 has split", split_applied(A, N2));
    let start = world.event_count();
    world.submit(Command::TransferLeader { shard: A, node: N2 });
    world.wait_for("n2 leads", leads(A, N2));
    world.advance_ms(7_000);
    assert_answered_in_time(&world, start);
    world.assert_recovers();
}

/// Given a node that never returns, and a shard that has left it: placement splits and balances the
/// other shards without waiting for that node.
#[test]
fn a_node_that_never_returns_does_not_block_placement() {
    let options = Options { initial_shards: 5, balance: true, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.advance_ms(300);
    world.crash(N3);
    for shard in 1..=5 {
        let shard = ShardId(shard);
        world.move_to(shard, &[N1, N2, N4], &[]);
        world.wait_for(
            "it has left n3",
            |k| matches!(k, EventKind::PlacementReached { shard: s } if *s == shard),
        );
    }
    let start = world.event_count();
    world.split(A, 21);
    world.wait_for(
        "it is split",
        |k| matches!(k, EventKind::SplitApplied { parent, .. } if parent.shard == A),
    );
    world.advance_ms(10_000);
    let moves =
        world.events_since(start).filter(|k| matches!(k, EventKind::BalanceMoves { .. })).count();
    assert!(moves > 0, "n5 gets no replica");
    world.assert_safe();
}

/// Given a split that placement does not know yet: if the parent is then ordered to move, the child
/// stays where the split created it, also after a restart of placement.
#[test]
fn a_later_move_of_the_parent_does_not_move_the_child() {
    let mut world = World::idle();
    world.split(A, 101);
    world.wait_for("n1 has split", split_applied(A, N1));
    world.move_to(A, &[N1, N2, N4], &[]);
    world.settle();
    let start = world.event_count();
    world.submit(Command::CrashPlacement);
    world.submit(Command::RestartPlacement);
    world.advance_ms(3_000);
    let steps =
        world.events_since(start).filter(|k| matches!(k, EventKind::PlacementStep { .. })).count();
    assert_eq!(steps, 0, "{}", world.placement_row(B));
    let on = |shard| {
        let found = world.sim.descriptors().into_iter().find(|d| d.shard == shard);
        found.map(|d| d.members.iter().map(|m| m.node).collect::<Vec<NodeId>>())
    };
    assert_eq!((on(A), on(B)), (Some(vec![N1, N2, N4]), Some(vec![N1, N2, N3])));
    world.assert_recovers();
}

/// Given an isolated leader that still reports to placement: placement believes the new leader,
/// whose shard is hot, and splits that shard.
#[test]
fn a_deposed_leader_does_not_hide_a_hot_shard_from_placement() {
    let options = Options { auto_split: AutoSplit::Split, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.advance_ms(500);
    world.submit(Command::Isolate { node: N1 });
    world.advance_ms(2_000);
    world.submit(Command::Load { on: true });
    world.advance_ms(10_000);
    let split = world.events().iter().any(|e| split_applied(A, N2)(&e.kind));
    assert!(split, "the hot shard is not split: {}", world.sim.view().placement_note);
    world.assert_safe();
}

/// Given a follower that has not applied a split, so its replica of the child is empty: no other
/// voter of the child is removed, because the remaining ones could not commit.
#[test]
fn a_voter_is_not_removed_while_the_others_cannot_store_entries() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N2, shard: A });
    world.split(A, 101);
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.advance_ms(500);
    world.move_to(B, &[N1, N2], &[]);
    world.advance_ms(3_000);
    let start = world.event_count();
    world.submit(Command::Write { key: Key(150), value: 1 });
    world.advance_ms(1_000);
    assert_answered_in_time(&world, start);
    assert_eq!(waits(&world, start)[0].1, Some(OperationOutcome::Ok));
    world.submit(Command::ReleaseApply { node: N2, shard: A });
    world.settle();
    world.assert_recovers();
}

/// The checker of `T1` must not count on the learner, which cannot be elected.
#[test]
fn no_answer_is_due_while_the_only_voter_cannot_apply() {
    let mut world = World::idle();
    world.move_to(A, &[N1], &[N2]);
    world.settle();
    world.submit(Command::HoldApply { node: N1, shard: A });
    let start = world.event_count();
    world.submit(Command::Load { on: true });
    world.advance_ms(10_000);
    assert!(waits(&world, start)[0].0 > WAIT_MAX);
    world.assert_safe();
}

/// Given a leader whose disk is held: it commits with the disks of its followers, so none of them
/// is removed.
#[test]
fn a_leader_does_not_count_itself_while_its_own_disk_is_held() {
    let mut world = World::idle();
    world.submit(Command::HoldDisk { node: N1 });
    world.move_to(A, &[N1, N2], &[]);
    world.advance_ms(3_000);
    let start = world.event_count();
    world.submit(Command::Write { key: Key(50), value: 1 });
    world.advance_ms(1_000);
    assert_eq!(waits(&world, start)[0].1, Some(OperationOutcome::Ok));
    world.submit(Command::ReleaseDisk { node: N1 });
    world.settle();
    world.assert_recovers();
}

/// Given a client with the route from before a split: it finds both halves while placement is down.
#[test]
fn clients_find_both_halves_of_a_split_without_placement() {
    let mut world = World::idle_and_split();
    world.submit(Command::CrashPlacement);
    let start = world.event_count();
    for key in [50, 150, 50, 150] {
        world.submit(Command::Write { key: Key(key), value: key });
    }
    world.advance_ms(1_000);
    let ended = waits(&world, start);
    assert!(ended.iter().all(|(_, outcome)| *outcome == Some(OperationOutcome::Ok)), "{ended:?}");
    world.assert_recovers();
}

/// If every disk takes 350 ms for a flush, a write takes longer, but it succeeds.
#[test]
fn a_write_succeeds_on_slow_disks() {
    let mut world = World::idle();
    for node in NODES {
        world.submit(Command::SlowDisk { node, flush_latency_ns: 350_000_000 });
    }
    let start = world.event_count();
    world.submit(Command::Write { key: Key(50), value: 1 });
    world.advance_ms(6_000);
    let (took, outcome) = waits(&world, start)[0];
    assert!(outcome == Some(OperationOutcome::Ok) && took < WAIT_MAX, "{outcome:?} after {took:?}");
    world.assert_recovers();
}

/// With the highest latency that the options allow, clients read and write. A higher one is refused
/// with the reason.
#[test]
fn the_highest_allowed_latency_works() {
    let far = |far_latency_ns| Options {
        far_nodes: vec![N2, N3],
        far_latency_ns,
        write_percent: 50,
        ..Options::seeded(7)
    };
    let allowed = |ns: &u64| far(*ns).validate().is_ok();
    let greatest = (0..=100).map(|ms| ms * 1_000_000).filter(allowed).max().expect("0 is allowed");
    assert!(greatest >= 50_000_000, "no more than {greatest} ns");
    let refused = far(greatest + 1_000_000).validate().expect_err("a greater value is refused");
    assert!(refused.to_string().contains("heartbeat"), "{refused}");
    let mut sim = Simulation::new(&far(greatest)).expect("it is allowed");
    sim.submit(Command::Load { on: true }).expect("there are clients");
    sim.advance(Duration::from_secs(10), Budget::UNBOUNDED);
    let view = sim.view();
    let done: u64 = view.clients.iter().map(|c| c.ok).sum();
    let other: u64 = view.clients.iter().map(|c| c.failed + c.unknown).sum();
    assert!(done > 100 && other == 0, "{done} done, {other} not");
}

/// With the slowest disks that the options allow, a lost leader is replaced in time. Slower disks
/// are refused with the reason.
#[test]
fn the_slowest_allowed_disks_elect_a_leader_in_time() {
    let slow = |flush_latency_ns| Options { flush_latency_ns, ..Options::seeded(7) };
    let allowed = |ns: &u64| slow(*ns).validate().is_ok();
    let slowest = (0..=500).map(|ms| ms * 1_000_000).filter(allowed).max().expect("0 is allowed");
    assert!(slowest >= 50_000_000, "no more than {slowest} ns");
    let refused = slow(slowest + 1_000_000).validate().expect_err("a greater value is refused");
    assert!(refused.to_string().contains("election_timeout_ms"), "{refused}");
    let mut world = World::new(&slow(slowest));
    world.submit(Command::Load { on: true });
    world.advance_ms(3_000);
    let start = world.event_count();
    world.crash(N1);
    world.advance_ms(10_000);
    assert_answered_in_time(&world, start);
    world.assert_recovers();
}

/// Given a follower that has not applied a split: its replica of the child lacks all data, but gets
/// no snapshot, which its node would refuse. It takes part as soon as the split is applied.
#[test]
fn a_follower_that_applies_a_split_late_gets_no_snapshot() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N3, shard: A });
    let start = world.event_count();
    world.split(A, 101);
    world.advance_ms(10_000);
    let refused = |k: &&EventKind| matches!(k, EventKind::SnapshotRefused { .. });
    assert_eq!(world.events_since(start).filter(refused).count(), 0);
    world.write(150, 1);
    let start = world.event_count();
    world.submit(Command::ReleaseApply { node: N3, shard: A });
    world.advance_ms(1_000);
    let applied = |node| world.replica(node, B).map(|r| r.applied);
    assert_eq!(applied(N3), applied(N1), "it has caught up");
    let snapshots = |k: &&EventKind| matches!(k, EventKind::SnapshotInstalled { .. });
    assert_eq!(world.events_since(start).filter(snapshots).count(), 0, "a split sends no data");
    world.assert_recovers();
}
