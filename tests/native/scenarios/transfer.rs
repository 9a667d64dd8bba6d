//! Leadership transfers: successful, lost and refused ones.
//!
//! A transfer to a node that is dead, far behind or removed is refused without interrupting writes. A transfer to a
//! voter that is being removed does not block the shard.

use std::time::Duration;

use crate::world::{A, N1, N2, N3, N4, World, leads, request};
use shardscope_sim::{
    Budget, Command, CommandError, EventKind, Key, MessageKind, NodeId, Options, PlacementStep,
    ReadPolicy, Refusal, Traffic,
};

fn transfer_to(node: NodeId) -> Command {
    Command::TransferLeader { shard: A, node }
}

/// Within four round trips, without an election timeout. (etcd-io/raft:
/// `TestLeaderTransferToUpToDateNode`)
#[test]
fn a_healthy_follower_takes_over_at_once() {
    let mut world = World::idle();
    world.submit(transfer_to(N2));
    let started = world.wait_for("it begins", |k| matches!(k, EventKind::TransferStarted { .. }));
    let led = world.wait_for("n2 leads", leads(A, N2));
    let took_ms = (led.time.as_nanos() - started.time.as_nanos()) / 1_000_000;
    assert!(took_ms <= 28, "it took {took_ms} ms");
    world.assert_recovers();
}

/// (etcd-io/raft: `TestLeaderTransferTimeout`)
#[test]
fn a_lost_transfer_message_does_not_block_the_shard() {
    let mut world = World::idle();
    world.submit(transfer_to(N2));
    let lost = world.wait_for_message(request(MessageKind::Transfer, A, N1, N2));
    world.submit(Command::DropMessage { id: lost.id });
    world.write(50, 5);
    assert_eq!(world.read(50), Some(5));
    world.assert_recovers();
}

#[test]
fn a_transfer_to_a_node_that_applies_nothing_is_refused() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N2, shard: A });
    world.submit(transfer_to(N2));
    world.wait_for("the leader refuses", refused(N2, |why| *why == Refusal::Stalled));
    assert_eq!(world.leader(A), Some(N1));
    world.assert_recovers();
}

/// (etcd-io/raft: `TestReadOnlyForNewLeader`)
#[test]
fn a_new_leader_serves_no_read_before_it_has_applied_its_log() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N2, shard: A });
    world.write(50, 5);
    world.elect(A, N2);
    world.submit(Command::Read { key: Key(50) });
    world.advance_ms(200);
    world.submit(Command::ReleaseApply { node: N2, shard: A });
    assert_eq!(world.wait_for_reply(50), Some(5));
    world.assert_recovers();
}

/// The client then asks the new leader. (TiKV: `test_node_lease_expired`)
#[test]
fn an_isolated_leader_answers_no_read() {
    let mut world = World::idle();
    world.submit(Command::Isolate { node: N1 });
    let start = world.event_count();
    world.submit(Command::Read { key: Key(50) });
    world.advance_ms(100);
    assert_eq!(world.events_since(start).filter(|k| k.name() == "completed").count(), 0);
    assert!(world.wait_for_reply(50).is_some());
    assert_ne!(world.leader(A), Some(N1));
    world.assert_recovers();
}

/// Thanks to the pre-vote, its term has not increased, and the leader stays. (etcd-io/raft:
/// `TestDisruptiveFollowerPreVote`)
#[test]
fn a_follower_that_was_isolated_starts_no_election() {
    let mut world = World::idle();
    let term = world.replica(N1, A).map(|r| r.term);
    let start = world.event_count();
    world.submit(Command::Isolate { node: N3 });
    world.advance_ms(5_000);
    world.submit(Command::Heal);
    world.advance_ms(3_000);
    assert_eq!((world.leader(A), world.elections(A, start)), (Some(N1), 0));
    assert_eq!(world.replica(N3, A).map(|r| r.term), term);
    world.assert_recovers();
}

/// (etcd-io/raft: `TestLeaderTransferSecondTransferToAnotherNode`)
#[test]
fn the_shard_has_a_leader_after_a_transfer_to_a_node_that_crashes() {
    let mut world = World::idle();
    world.submit(transfer_to(N2));
    world.wait_for_message(request(MessageKind::Transfer, A, N1, N2));
    world.crash(N2);
    world.write(50, 5);
    let other = if world.leader(A) == Some(N1) { N3 } else { N1 };
    world.submit(transfer_to(other));
    world.wait_for("another transfer works", leads(A, other));
    world.assert_recovers();
}

/// Matches the event that the leader refuses to transfer its leadership to that node.
fn refused(wanted: NodeId, is: impl Fn(&Refusal) -> bool) -> impl Fn(&EventKind) -> bool {
    move |kind| {
        matches!(kind, EventKind::StepRefused { shard: A, step: PlacementStep::Transfer { to }, why }
            if *to == wanted && is(why))
    }
}

/// Asserts that a refused transfer had no effect: none was started, `n1` still leads in the same
/// term, and a write succeeds at once.
fn assert_leader_stayed(world: &mut World, start: usize) {
    let begun = |k: &&EventKind| matches!(k, EventKind::TransferStarted { .. });
    assert_eq!(world.events_since(start).filter(begun).count(), 0);
    assert_eq!((world.leader(A), world.elections(A, start)), (Some(N1), 0));
    let asked = world.sim.time();
    world.write(50, 5);
    let took = world.sim.time().since(asked);
    assert!(took.as_millis() < 100, "a write took {took:?}");
}

/// If the target crashed so recently that placement has not noticed, the leader refuses: it asks
/// the target first. Later, placement refuses the command.
#[test]
fn a_transfer_to_a_dead_node_is_refused() {
    for dead_ms in [0, 1_000] {
        let mut world = World::idle();
        world.crash(N2);
        world.advance_ms(dead_ms);
        let start = world.event_count();
        world.submit(transfer_to(N2));
        world.wait_for("the leader refuses", refused(N2, |why| *why == Refusal::Silent));
        assert_leader_stayed(&mut world, start);
        world.advance_ms(2_500);
        let error = world.sim.submit(transfer_to(N2));
        assert_eq!(error, Err(CommandError::NotLive(A, N2)));
        world.restart(N2);
        world.advance_ms(1_000);
        world.submit(transfer_to(N2));
        world.wait_for("n2 leads", leads(A, N2));
        world.assert_recovers();
    }
}

/// (etcd-io/raft: `TestLeaderTransferToSlowFollower`)
#[test]
fn a_transfer_to_a_node_that_lags_is_refused_until_it_has_caught_up() {
    let mut world = World::idle();
    for kind in [MessageKind::Append, MessageKind::Snapshot] {
        world.submit(Command::Cut(Traffic::between(N1, N3).of_shard(A).of_kind(kind)));
    }
    (0..70).for_each(|value| world.write(50, value));
    let start = world.event_count();
    world.submit(transfer_to(N3));
    world.wait_for(
        "the leader refuses",
        refused(N3, |why| matches!(why, Refusal::Behind { entries } if *entries >= 70)),
    );
    assert_leader_stayed(&mut world, start);
    world.submit(Command::Heal);
    // The lost snapshot is sent again after its timeout.
    world.advance_ms(3_000);
    world.submit(transfer_to(N3));
    world.wait_for("n3 leads", leads(A, N3));
    world.assert_recovers();
}

#[test]
fn a_refusal_counts_the_entries_that_were_written_during_the_check() {
    let mut world = World::idle();
    world.submit(Command::Cut(Traffic::between(N1, N3).of_shard(A).of_kind(MessageKind::Append)));
    world.submit(transfer_to(N3));
    (0..10).for_each(|value| world.write(50, value));
    let counts_all = |why: &Refusal| matches!(why, Refusal::Behind { entries } if *entries > 10);
    world.wait_for("the leader refuses", refused(N3, counts_all));
}

/// The second order arrives at different moments of the first transfer.
#[test]
fn a_leader_that_hands_over_during_its_check_blames_no_healthy_target() {
    for delay_ms in 0..20 {
        let mut world = World::idle();
        world.submit(transfer_to(N3));
        world.advance_ms(delay_ms);
        world.submit(transfer_to(N2));
        world.advance_ms(2_000);
        let events = world.sim.major_events_since(0);
        let refusal = events.iter().find(|e| matches!(e.kind, EventKind::StepRefused { .. }));
        assert!(refusal.is_none(), "after {delay_ms} ms: {refusal:?}");
    }
}

/// The replica is removed while the order is on its way to the leader. (etcd-io/raft:
/// `TestLeaderTransferRemoveNode`)
#[test]
fn a_transfer_to_a_replica_that_was_removed_is_refused() {
    let mut world = World::idle();
    world.submit(transfer_to(N2));
    let order = world.wait_for_message(|m| m.to == "n1" && m.summary.starts_with("hand over"));
    world.submit(Command::DelayMessage { id: order.id, by_ns: 800_000_000 });
    let start = world.event_count();
    world.move_to(A, &[N1, N3], &[]);
    world.wait_for("the leader refuses", refused(N2, |why| *why == Refusal::NotAMember));
    assert_eq!(world.placement_row(A), "L – F – –");
    assert_leader_stayed(&mut world, start);
    world.assert_recovers();
}

/// The leader gets no reply from the lost replica, while its successor on the same node does answer.
#[test]
fn a_transfer_to_a_replica_that_is_replaced_meanwhile_does_not_blame_the_node() {
    let mut world = World::idle();
    world.submit(Command::LoseDisk { node: N2 });
    world.restart(N2);
    world.submit(transfer_to(N2));
    world.wait_for("the leader refuses", refused(N2, |why| *why == Refusal::NotAMember));
    world.assert_recovers();
}

/// A leader that cannot apply a committed change still hands over, and the next leader completes the change.
#[test]
fn a_leader_that_cannot_apply_a_membership_change_hands_over() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.advance_ms(100);
    world.submit(transfer_to(N2));
    world.wait_for("n2 leads", leads(A, N2));
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    world.settle();
    assert_eq!(world.placement_row(A), "F L F N –");
    world.assert_recovers();
}

/// The learner catches up under the new leader. (TiKV refuses such a transfer:
/// `test_server_transfer_leader_during_snapshot`.)
#[test]
fn a_transfer_works_while_a_learner_gets_its_snapshot() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.wait_for_message(|m| m.kind == MessageKind::Snapshot && m.to == "n4");
    world.advance_ms(20);
    world.submit(transfer_to(N2));
    world.wait_for("n2 leads", leads(A, N2));
    world.settle();
    assert_eq!(world.placement_row(A), "F L F N –");
    world.assert_recovers();
}

/// Whenever the transfer is ordered during the removal, the leader does not wait for that node forever.
#[test]
fn a_transfer_to_a_voter_that_is_being_removed_does_not_block_the_shard() {
    for micros in (0..40_000).step_by(1_000) {
        let mut world = World::idle();
        world.move_to(A, &[N1], &[]);
        world.sim.advance(Duration::from_micros(micros), Budget::UNBOUNDED);
        // Refused if the target is no longer a voter.
        drop(world.sim.submit(transfer_to(N2)));
        world.advance_ms(500);
        let asked = world.sim.time();
        world.write(50, 5);
        let took = world.sim.time().since(asked);
        assert!(took < Duration::from_secs(3), "{micros} µs: {took:?}");
        world.assert_safe();
    }
}

/// A cluster in which n1 still leads `shard_a` although it has just been removed from the
/// membership. Before the removal it transferred its leadership, and during the removal an operator
/// transferred it back.
fn removed_as_leader(read_policy: ReadPolicy) -> World {
    let mut moments = (0..40).flat_map(|ms| (1..=20).map(move |seed| (seed, ms)));
    let tried = moments.find_map(|(seed, ms)| {
        let options = Options { clients: 16, read_policy, ..Options::seeded(seed) };
        let mut world = World::under_load(&options);
        world.submit(Command::Load { on: false });
        // Before that, no replica is bound by a lease.
        world.advance_ms(3_000);
        world.move_to(A, &[N1, N2], &[]);
        world.settle();
        world.move_to(A, &[N2], &[]);
        world.wait_for("its removal begins", |kind| {
            matches!(kind, EventKind::PlacementStep { step: PlacementStep::Remove { nodes }, .. } if nodes == &[N1])
        });
        world.advance_ms(ms);
        // Refused if the target is no longer a voter.
        drop(world.sim.submit(transfer_to(N1)));
        let mut is_out_and_leads = || {
            world.advance_ms(1);
            let descriptors = world.sim.descriptors();
            descriptors[0].member_on(N1).is_none() && world.leader(A) == Some(N1)
        };
        (0..400).any(|_| is_out_and_leads()).then_some(world)
    });
    tried.expect("its removal takes some milliseconds")
}

/// The new leader does not wait for an election timeout.
#[test]
fn a_removed_leader_transfers_its_leadership_before_it_is_destroyed() {
    let mut world = removed_as_leader(ReadPolicy::ReadIndex);
    let out = world.sim.time();
    let led = world.wait_for("n2 leads", leads(A, N2)).time;
    assert!(led.since(out) < Duration::from_millis(100), "{:?}", led.since(out));
    world.wait_for("n1 goes", |k| matches!(k, EventKind::ReplicaDestroyed { node: N1, .. }));
    world.assert_recovers();
}

/// The only remaining voter elects itself at once, although it granted the removed leader a lease.
#[test]
fn a_removed_leader_does_not_use_its_lease() {
    let mut world = removed_as_leader(ReadPolicy::Lease);
    // The isolated leader and the other voter cannot learn of each other.
    world.submit(Command::Isolate { node: N1 });
    world.submit(Command::Load { on: true });
    world.advance_ms(1_000);
    world.assert_safe();
}
