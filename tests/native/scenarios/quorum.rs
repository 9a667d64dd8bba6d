//! Placement refuses changes that would leave a shard without a live quorum, and allows the others.

use crate::world::{A, N1, N2, N3, N4, World};
use shardscope_sim::{Command, CommandError, EventKind, NodeId, PlacementStep, Refusal};

/// A shard on three nodes. The third one has been down long enough for placement to notice.
fn one_of_three_down() -> World {
    let mut world = World::idle();
    world.crash(N3);
    world.advance_ms(3_000);
    world
}

fn move_of(voters: &[NodeId]) -> Command {
    Command::Move { shard: A, voters: voters.to_vec(), learners: vec![] }
}

/// Matches the event that a step of `shard_a` is refused because too few voters would be healthy.
fn refused(is: impl Fn(&PlacementStep) -> bool, wanted: (u16, u16)) -> impl Fn(&EventKind) -> bool {
    move |kind| {
        matches!(kind, EventKind::StepRefused { shard: A, step, why: Refusal::NoQuorum { live, voters } }
            if is(step) && (*live, *voters) == wanted)
    }
}

/// The error names the node that is down, and nothing has changed. (etcd:
/// `TestRejectUnhealthyRemove`)
#[test]
fn a_healthy_voter_is_not_removed_while_another_one_is_down() {
    let mut world = one_of_three_down();
    let before = world.sim.digest();
    let error = world.sim.submit(move_of(&[N1, N3])).expect_err("n1 alone is no quorum of two");
    assert!(matches!(error, CommandError::NoQuorum { shard: A, voters: 2, .. }), "{error}");
    assert!(error.to_string().contains("n3 cannot be reached"), "{error}");
    assert_eq!(world.sim.digest(), before);
    world.write(50, 5);
    world.assert_recovers();
}

/// (etcd: `TestRejectUnhealthyRemove`)
#[test]
fn a_dead_voter_can_be_removed_or_replaced() {
    for (voters, row) in [(&[N1, N2][..], "L F – – –"), (&[N1, N2, N4][..], "L F – F –")]
    {
        let mut world = one_of_three_down();
        world.move_to(A, voters, &[]);
        world.advance_ms(3_000);
        assert_eq!(world.placement_row(A), row);
        world.write(50, 5);
        world.restart(N3);
        world.settle();
        world.advance_ms(1_500);
        assert_eq!(world.placement_row(A), row, "n3 has learned of its removal");
        world.assert_recovers();
    }
}

/// Given a node that crashed too recently for placement to notice: the leader asks the voters
/// before a removal, and refuses it. The shard stays available. Once the node is back, the removal
/// takes place. (etcd: `TestRejectUnhealthyRemove`)
#[test]
fn a_removal_is_refused_before_placement_notices_a_dead_voter() {
    for dead_ms in [0, 1_000] {
        let mut world = World::idle();
        world.crash(N3);
        world.advance_ms(dead_ms);
        world.submit(move_of(&[N1, N3]));
        let is_removal = |step: &PlacementStep| *step == PlacementStep::Remove { nodes: vec![N2] };
        world.wait_for("the removal is refused", refused(is_removal, (1, 2)));
        let note = world.sim.view().placement_note;
        assert!(note.contains("remove n2") && note.contains("no quorum"), "it says: {note}");
        world.advance_ms(5_000);
        assert!(world.sim.descriptors().iter().all(|d| !d.joint && d.members.len() == 3));
        world.write(50, 5);
        world.restart(N3);
        world.settle();
        assert_eq!(world.placement_row(A), "L – F – –");
        world.assert_recovers();
    }
}

/// Given one of three voters down, and a learner that has caught up and then crashed: it is not
/// promoted, because two live voters of four are no quorum. After its restart it is. (etcd:
/// `TestRejectUnhealthyAdd`)
#[test]
fn a_dead_learner_is_not_promoted_if_that_would_cost_the_quorum() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.settle();
    world.crash(N3);
    world.crash(N4);
    world.advance_ms(1_000);
    world.submit(move_of(&[N1, N2, N3, N4]));
    let is_promotion = |step: &PlacementStep| *step == PlacementStep::Promote { nodes: vec![N4] };
    world.wait_for("the promotion is refused", refused(is_promotion, (2, 4)));
    world.advance_ms(2_000);
    world.write(50, 5);
    world.restart(N4);
    world.settle();
    assert_eq!(world.sim.descriptors()[0].members.iter().filter(|m| m.voter).count(), 4);
    world.write(51, 5);
    world.assert_recovers();
}

/// Placement orders no change while a shard has no live quorum, and continues when it has one
/// again. (etcd: `TestRejectUnhealthyAdd`)
#[test]
fn a_shard_without_a_live_quorum_is_not_changed() {
    let mut world = World::idle();
    world.crash(N2);
    world.crash(N3);
    world.advance_ms(1_000);
    let start = world.event_count();
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.advance_ms(3_000);
    let added = |k: &&EventKind| matches!(k, EventKind::PlacementStep { .. });
    assert_eq!(world.events_since(start).filter(added).count(), 0);
    world.restart(N2);
    world.settle();
    assert_eq!(world.sim.descriptors()[0].member_on(N4).map(|m| m.voter), Some(false));
    world.assert_recovers();
}
