//! A node loses its disk, and with it the votes and entries of its replicas.

use crate::world::{A, B, N1, N2, N3, N4, N5, World, leads};
use shardscope_sim::view::{Availability, RoleView};
use shardscope_sim::{Command, EventKind, NodeId, PlacementStep, ShardId};

impl World {
    fn lose_disk(&mut self, node: NodeId) {
        self.submit(Command::LoseDisk { node });
    }

    fn replace_disk(&mut self, node: NodeId) {
        self.lose_disk(node);
        self.restart(node);
    }

    /// The id of the replica of `shard` on `node`.
    fn replica_id(&self, node: NodeId, shard: ShardId) -> Option<u64> {
        self.replica(node, shard).map(|r| r.id)
    }

    fn is_writable(&self, shard: ShardId) -> bool {
        let shards = self.sim.view().shards;
        shards.iter().any(|s| s.id == shard.0 && s.availability == Availability::Writable)
    }
}

/// Matches the event that the node joins the cluster with an empty disk.
fn joined(on: NodeId) -> impl Fn(&EventKind) -> bool {
    move |kind| matches!(kind, EventKind::NodeJoined { node, .. } if *node == on)
}

/// If one of three nodes restarts without its disk, placement tells it that all existing replica ids are lost. Its
/// replica is removed and replaced by one with a new id, by ordinary membership changes. The shard stays available, and
/// its data is on three disks again.
#[test]
fn a_node_that_lost_its_disk_gets_replicas_with_new_ids() {
    let mut world = World::idle();
    world.write(50, 5);
    let start = world.event_count();
    world.replace_disk(N3);
    world.wait_for("it joins", joined(N3));
    let steps: [fn(&PlacementStep) -> bool; 3] = [
        |step| *step == PlacementStep::Remove { nodes: vec![N3] },
        |step| matches!(step, PlacementStep::AddLearner { node: N3, .. }),
        |step| *step == PlacementStep::Promote { nodes: vec![N3] },
    ];
    for is_next in steps {
        world.wait_for(
            "the next step",
            |kind| matches!(kind, EventKind::PlacementStep { shard: A, step } if is_next(step)),
        );
    }
    world.settle();
    world.advance_ms(1_000);
    assert_eq!(world.placement_row(A), "L F F – –");
    let min_id = world.events_since(start).find_map(|kind| match kind {
        EventKind::NodeJoined { min_replica_id, .. } => Some(min_replica_id.0),
        _ => None,
    });
    assert!(min_id > Some(3), "newer than all existing replicas: {min_id:?}");
    assert!(world.replica_id(N3, A) > min_id, "{:?} {min_id:?}", world.replica_id(N3, A));
    assert_eq!(world.elections(A, start), 0, "n1 stayed leader");
    world.crash(N1);
    world.crash(N2);
    world.advance_ms(100);
    world.restart(N2);
    world.wait_for("n2 and n3 are a quorum", |kind| leads(A, N2)(kind) || leads(A, N3)(kind));
    assert_eq!(world.read(50), Some(5), "n3 has the data");
    world.assert_recovers();
}

/// Given a write that only n1 and n3 have stored: if n1 crashes and n3 loses its disk, n3 must not
/// vote for n2, which lacks the write. Once n1 is back, the write is there.
#[test]
fn a_replica_that_was_lost_with_its_disk_does_not_vote() {
    let mut world = World::idle();
    world.cut_off_shard(N2, A);
    world.write(50, 5);
    assert!(
        world
            .replica(N2, A)
            .is_some_and(|r| r.last_log < world.replica(N1, A).map_or(0, |l| l.last_log))
    );
    world.crash(N1);
    world.lose_disk(N3);
    world.submit(Command::Heal);
    world.restart(N3);
    let start = world.event_count();
    world.wait_for("n3 joins", joined(N3));
    world.advance_ms(8_000);
    assert_eq!(world.elections(A, start), 0, "one of three is no majority");
    assert_eq!(world.replica_id(N3, A), None, "it has no replica of the shard");
    world.restart(N1);
    world.wait_for("n1 leads", leads(A, N1));
    world.settle();
    assert_eq!(world.read(50), Some(5));
    world.advance_ms(1_000);
    assert_eq!(world.placement_row(A), "L F F – –");
    world.assert_recovers();
}

/// While placement is down, a node that lost its disk holds no replica: nobody can tell it which
/// ids are new.
#[test]
fn a_node_with_an_empty_disk_waits_for_placement() {
    let mut world = World::idle();
    world.submit(Command::CrashPlacement);
    world.replace_disk(N3);
    world.advance_ms(5_000);
    assert_eq!(world.replica_id(N3, A), None);
    world.write(50, 5);
    world.submit(Command::RestartPlacement);
    world.wait_for("it joins", joined(N3));
    world.settle();
    world.advance_ms(1_000);
    assert_eq!(world.placement_row(A), "L F F – –");
    world.assert_recovers();
}

/// Given a move to n4 and n5: it completes even if the node of a learner, of the old leader or of
/// an old follower loses its disk at any step.
#[test]
fn a_move_completes_although_a_disk_is_lost_at_any_step() {
    for victim in [N1, N3, N4] {
        for step in 1..=5 {
            let mut world = World::idle();
            world.move_to(A, &[N4, N5, N2], &[]);
            for _ in 0..step {
                world.wait_for("a step", |k| matches!(k, EventKind::PlacementStep { .. }));
            }
            world.advance_ms(6);
            world.lose_disk(victim);
            world.advance_ms(2_000);
            world.restart(victim);
            world.wait_for("it joins", joined(victim));
            world.advance_ms(2_000);
            world.settle();
            world.advance_ms(1_000);
            let row = world.placement_row(A);
            let held = row.replace('L', "F");
            assert_eq!(held, "– F – F F", "{victim} lost its disk after step {step}: {row}");
            world.assert_recovers();
        }
    }
}

/// Given a split that two of three nodes have applied: if the third node loses its disk, both
/// shards get a new replica there. The parent's log does not create a child with an old id.
#[test]
fn a_disk_lost_during_a_split_gets_new_replicas_of_both_shards() {
    for before_ms in [0, 4, 8, 20] {
        let mut world = World::idle();
        world.submit(Command::HoldApply { node: N3, shard: A });
        world.split(A, 101);
        world.advance_ms(before_ms);
        world.replace_disk(N3);
        world.wait_for("it joins", joined(N3));
        world.advance_ms(3_000);
        world.settle();
        world.advance_ms(1_000);
        for shard in [A, B] {
            let voters = |on| world.replica(on, shard).map(|r| r.role != RoleView::Learner);
            assert_eq!([N1, N2, N3].map(voters), [Some(true); 3], "{}", world.placement_row(shard));
        }
        world.assert_recovers();
    }
}

/// If two of three disks are lost, the shard is lost: it never accepts writes again. Its last
/// replica is kept.
#[test]
fn a_shard_that_lost_its_majority_is_not_recreated() {
    let mut world = World::idle();
    world.lose_disk(N2);
    world.lose_disk(N3);
    let again = world.sim.submit(Command::LoseDisk { node: N3 }).expect_err("it has none");
    assert!(again.to_string().contains("n3's disk is lost already: restart it"), "{again}");
    world.restart(N2);
    world.restart(N3);
    world.advance_ms(20_000);
    assert!(!world.is_writable(A));
    assert_eq!((world.replica_id(N2, A), world.replica_id(N3, A)), (None, None));
    assert!(world.replica_id(N1, A).is_some(), "the last replica is kept");
    world.assert_safe();
}
