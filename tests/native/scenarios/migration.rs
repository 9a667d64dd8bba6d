//! Learners, moves and removals while nodes are down or isolated.

use crate::world::{A, B, N1, N2, N3, N4, N5, World, leads};
use shardscope_sim::{
    Command, CommandError, EventKind, Key, MessageKind, NodeId, Options, Role, ShardId,
};

/// A learner gets its data by snapshot, and does not campaign before its promotion. (etcd-io/raft:
/// `TestLearnerPromotion`)
#[test]
fn a_new_learner_gets_a_snapshot_and_does_not_campaign() {
    let mut world = World::idle();
    let start = world.event_count();
    world.move_to(A, &[N1, N2, N3, N4], &[]);
    world.settle();
    let changes: Vec<&str> = world
        .events_since(start)
        .filter_map(|k| match k {
            EventKind::SnapshotInstalled { node, .. } if *node == N4 => Some("snapshot"),
            EventKind::MembershipApplied { node, descriptor, .. } if *node == N1 => {
                let voter = descriptor.member_on(N4).map(|m| m.voter);
                Some(if voter == Some(true) { "voter" } else { "learner" })
            }
            EventKind::RoleChanged { node, role: Role::Candidate | Role::Leader, .. }
                if *node == N4 =>
            {
                Some("campaign")
            }
            _ => None,
        })
        .collect();
    assert_eq!(changes.first(), Some(&"learner"));
    assert!(!changes.contains(&"campaign"), "{changes:?}");
    let (snapshot, promoted) =
        (changes.iter().position(|s| *s == "snapshot"), changes.iter().position(|s| *s == "voter"));
    assert!(snapshot.is_some() && snapshot < promoted, "{changes:?}");
    assert_eq!(world.placement_row(A), "L F F F –");
    world.assert_recovers();
}

/// If a learner is no longer wanted while it is being added, it is removed completely.
/// (CockroachDB: `TestLearnerAdminChangeReplicasRace`)
#[test]
fn a_learner_can_be_cancelled_at_any_moment() {
    for wait_ms in [0, 3, 6, 9, 12, 15, 20, 30] {
        let mut world = World::idle();
        world.move_to(A, &[N1, N2, N3, N4], &[]);
        world.advance_ms(wait_ms);
        world.move_to(A, &[N1, N2, N3], &[]);
        world.settle();
        world.advance_ms(1_500);
        assert_eq!(world.placement_row(A), "L F F – –", "unwanted after {wait_ms} ms");
        world.assert_recovers();
    }
}

/// Neither a leader transfer nor an election can make a learner lead. (etcd-io/raft:
/// `TestLearnerCampaign`)
#[test]
fn a_learner_cannot_lead() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.settle();
    let refused = world.sim.submit(Command::TransferLeader { shard: A, node: N4 });
    assert_eq!(refused, Err(CommandError::NotAVoter(A, N4)));
    assert!(world.sim.submit(Command::Elect { shard: A, node: N4 }).is_err());
    world.assert_recovers();
}

/// Given a learner that is isolated when it is added, while the log is compacted: it catches up by
/// snapshot once the links heal. (CockroachDB: `TestNonVoterCatchesUpViaRaftSnapshotQueue`)
#[test]
fn a_learner_isolated_from_its_start_catches_up_by_snapshot() {
    let mut world =
        World::under_load(&Options { snapshot_every: 8, log_kept: 0, ..Options::seeded(7) });
    world.submit(Command::Isolate { node: N4 });
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.advance_ms(3_000);
    world.submit(Command::Heal);
    world.settle();
    assert_eq!(world.placement_row(A), "L F F N –");
    assert_eq!(world.replica(N4, A).map(|r| r.keys), Some(200));
    world.assert_recovers();
}

/// Given two new learners: if one crashes while its snapshot is being sent, and the leader changes,
/// the other one still gets its data. The first one follows after its restart.
#[test]
fn a_dead_learner_does_not_block_another_one() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N2, N3], &[N4, N5]);
    world.wait_for_message(|m| m.kind == MessageKind::Snapshot && m.to == "n4");
    world.crash(N4);
    // n2 can only win the election with the entry that added the learners.
    world.advance_ms(20);
    world.elect(A, N2);
    world.advance_ms(4_000);
    assert!(world.replica(N5, A).is_some_and(|r| r.keys == 200), "{}", world.placement_row(A));
    world.restart(N4);
    world.settle();
    assert_eq!(world.placement_row(A), "F L F N N");
    world.assert_recovers();
}

/// If the target layout changes while the configuration is joint, the joint configuration is left
/// first. The changes happen one after the other. (TiKV: `test_enter_joint_state`)
#[test]
fn a_new_target_layout_waits_for_the_joint_configuration() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N4, N5], &[]);
    world.wait_for(
        "the configuration is joint",
        |k| matches!(k, EventKind::MembershipApplied { descriptor, .. } if descriptor.joint),
    );
    world.move_to(A, &[N1, N2, N3], &[]);
    world.settle();
    world.advance_ms(1_500);
    assert_eq!(world.placement_row(A), "L F F – –");
    world.assert_recovers();
}

/// Given a node that is down while its shard moves to entirely different nodes: after its restart
/// it learns that its replica was removed, and destroys it. Its replica of another shard is
/// unaffected. (TiKV: `test_node_stale_peer_out_of_region`)
#[test]
fn a_node_that_missed_a_move_destroys_its_old_replica() {
    let mut world = World::idle_and_split();
    world.crash(N3);
    world.move_to(B, &[N4, N5], &[]);
    world.advance_ms(5_000);
    assert_eq!(world.leader(B), Some(N4));
    world.restart(N3);
    world.settle();
    world.advance_ms(1_500);
    assert_eq!(
        (world.placement_row(A), world.placement_row(B)),
        ("L F F – –".into(), "– – – L F".into())
    );
    world.assert_recovers();
}

/// Given a node that misses several moves: other keys are served all the time, the moving shard is served on its new
/// nodes before the whole move ends, and its data is deleted from the old ones. (MadRaft: `miss_change_4b`,
/// `challenge2_unaffected_4b`)
#[test]
fn other_keys_stay_available_while_nodes_miss_several_changes() {
    let mut world = World::under_load(&Options::seeded(13));
    world.split_when_settled(A, 101);
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.crash(N5);
    let moves: [&[NodeId]; 3] = [&[N2, N3, N4], &[N1, N2, N4], &[N3, N4]];
    for voters in moves {
        let start = world.event_count();
        world.move_to(B, voters, &[]);
        world.settle();
        world.advance_ms(300);
        let served = |range: std::ops::Range<u64>| {
            let is = |k: &&EventKind| matches!(k, EventKind::Completed { key: Key(key), .. } if range.contains(key));
            world.events_since(start).filter(is).count()
        };
        let (left, right) = (served(1..101), served(101..201));
        assert!(left > 0 && right > 0, "served while it moves to {voters:?}: {left}, {right}");
    }
    world.restart(N5);
    world.settle();
    world.advance_ms(1_500);
    let holds = |node: NodeId, shard: ShardId| world.replica(node, shard).map(|r| r.keys);
    assert_eq!((holds(N1, B), holds(N2, B), holds(N5, B)), (None, None, None));
    assert_eq!((holds(N3, B), holds(N4, B)), (Some(100), Some(100)));
    world.assert_recovers();
}
