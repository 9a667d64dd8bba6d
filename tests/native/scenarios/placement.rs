//! Placement crashes, changes several shards at once, and gives up steps that do not succeed.
//!
//! After a crash, placement continues from its disk. It allocates no id twice and leaves no joint configuration behind,
//! provided that its disk is intact and current.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::run::{continue_with, run};
use crate::world::{A, B, N1, N2, N3, N4, N5, World, leads, split_applied};
use shardscope_sim::{
    Command, CommandError, Condition, EventKind, Key, MessageKind, NodeId, Options, PlacementStep,
    ShardId,
};

/// Matches the event that placement orders a step.
fn ordered(kind: &EventKind) -> bool {
    matches!(kind, EventKind::PlacementStep { .. })
}

impl World {
    fn crash_placement(&mut self) {
        self.submit(Command::CrashPlacement);
    }

    fn restart_placement(&mut self) {
        self.submit(Command::RestartPlacement);
    }

    /// Asserts that `shard` has voters on exactly these nodes, and no learner.
    fn assert_on(&self, shard: ShardId, nodes: &[NodeId]) {
        let found = self.sim.descriptors().into_iter().find(|d| d.shard == shard);
        let members = found.map(|d| d.members).unwrap_or_default();
        assert!(members.iter().all(|m| m.voter), "{members:?}");
        let on: BTreeSet<NodeId> = members.iter().map(|m| m.node).collect();
        assert_eq!(on, nodes.iter().copied().collect(), "{}", self.placement_row(shard));
    }
}

/// If placement crashes at any step of a move, before or after the leader's reply, the move
/// completes after the restart, and no other replica is left.
#[test]
fn a_move_completes_although_placement_crashes_at_any_step() {
    for step in 1..=6 {
        for later_ms in [0, 2, 5, 9, 14] {
            let mut world = World::idle();
            world.move_to(A, &[N4, N5], &[]);
            (0..step).for_each(|_| drop(world.wait_for("a step", ordered)));
            world.advance_ms(later_ms);
            world.crash_placement();
            world.advance_ms(700);
            world.restart_placement();
            world.settle();
            world.advance_ms(1_500);
            world.assert_on(A, &[N4, N5]);
            let held: Vec<u16> = world.sim.view().replicas.iter().map(|r| r.node).collect();
            assert_eq!(held, [4, 5], "after a crash {later_ms} ms after step {step}");
            world.assert_recovers();
        }
    }
}

/// Given a removal that placement ordered before it crashed, and that the leader has not carried out:
/// `shard_without_quorum` still takes the removal into account.
#[test]
fn a_removal_that_placement_ordered_counts_after_its_crash() {
    let mut world = World::idle();
    assert_eq!(world.sim.shard_without_quorum(&[N2, N3]), None);
    world.move_to(A, &[N1, N3], &[]);
    world.wait_for("it asks for the removal", ordered);
    world.crash_placement();
    assert_eq!(
        world.sim.shard_without_quorum(&[N2, N3]),
        Some(A),
        "n1 and n3 may soon be the only voters"
    );
    assert_eq!(world.sim.shard_without_quorum(&[N1, N3]), None);
    world.restart_placement();
    world.settle();
    world.assert_on(A, &[N1, N3]);
    world.assert_recovers();
}

/// If placement and the leader crash during a joint configuration, placement leaves that
/// configuration after its restart, and the move completes. (CockroachDB:
/// `TestReplicateQueueSeesLearnerOrJointConfig`)
#[test]
fn placement_leaves_a_joint_configuration_after_its_restart() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N4, N5], &[]);
    world.wait_for(
        "the configuration is joint",
        |k| matches!(k, EventKind::MembershipApplied { descriptor, .. } if descriptor.joint),
    );
    world.crash_placement();
    world.crash(N1);
    world.advance_ms(3_000);
    let joint = |world: &World| world.sim.descriptors().iter().any(|d| d.joint);
    assert!(joint(&world), "only placement leaves it");
    world.restart(N1);
    world.restart_placement();
    world.settle();
    world.assert_on(A, &[N1, N4, N5]);
    assert!(!joint(&world));
    world.assert_recovers();
}

/// If placement crashes just after a split was requested, it splits the shard once after its
/// restart, provided that the request was durable. Otherwise it does not split the shard.
#[test]
fn a_durable_split_order_survives_a_crash_of_placement() {
    for durable in [true, false] {
        let mut world = World::idle();
        let start = world.event_count();
        world.split(A, 101);
        if durable {
            world.sim.advance(Duration::from_micros(250), shardscope_sim::Budget::UNBOUNDED);
        }
        world.crash_placement();
        world.advance_ms(500);
        assert_eq!(world.events_since(start).filter(|k| split_applied(A, N1)(k)).count(), 0);
        world.restart_placement();
        world.advance_ms(1_000);
        world.settle();
        let splits = world.events_since(start).filter(|k| split_applied(A, N1)(k)).count();
        assert_eq!(splits, usize::from(durable));
        world.assert_recovers();
    }
}

/// If an ordered split completes while placement is down, placement learns of it after its restart,
/// and does not split again.
#[test]
fn a_split_during_a_crash_of_placement_is_not_repeated() {
    let mut world = World::idle();
    world.split(A, 101);
    world.wait_for_message(|m| m.to == "n1" && m.summary.starts_with("split"));
    world.crash_placement();
    world.wait_for("shard_b has a leader", leads(B, N1));
    world.advance_ms(600);
    world.restart_placement();
    world.settle();
    assert_eq!(world.sim.descriptors().len(), 2);
    world.move_to(B, &[N3, N4, N5], &[]);
    world.settle();
    world.assert_on(B, &[N3, N4, N5]);
    world.assert_recovers();
}

/// While placement crashes repeatedly between splits and moves, it never allocates a shard id or
/// replica id twice.
#[test]
fn placement_never_allocates_an_id_twice() {
    let mut world = World::idle();
    let layouts: [&[NodeId]; 3] = [&[N3, N4, N5], &[N1, N2, N3], &[N2, N4, N5]];
    for round in 0..12_u64 {
        world.split_when_settled(A, 190 - round * 10);
        world.move_to(A, layouts[(round % 3) as usize], &[]);
        world.advance_ms(round * 3);
        world.crash_placement();
        world.advance_ms(5);
        world.restart_placement();
        world.settle();
    }
    let mut homes: BTreeMap<_, BTreeSet<(ShardId, NodeId)>> = BTreeMap::new();
    let mut children: Vec<ShardId> = Vec::new();
    for kind in world.events_since(0) {
        match kind {
            EventKind::PlacementStep {
                shard,
                step: PlacementStep::AddLearner { node, replica },
            } => {
                homes.entry(*replica).or_default().insert((*shard, *node));
            }
            EventKind::SplitApplied { node: N1 | N3, child, born: true, .. } => {
                for m in &child.members {
                    homes.entry(m.replica).or_default().insert((child.shard, m.node));
                }
                children.push(child.shard);
            }
            _ => {}
        }
    }
    children.sort_unstable();
    children.dedup();
    assert!(children.len() >= 8, "only {} splits are too few", children.len());
    for (replica, homes) in &homes {
        assert_eq!(homes.len(), 1, "{replica} was allocated to {homes:?}");
    }
    world.assert_recovers();
}

/// The error says how to continue. Reads and writes still work, and placement works again after its
/// restart.
#[test]
fn commands_that_need_placement_are_refused_while_it_is_down() {
    let mut world = World::idle_and_split();
    let refused = world.sim.submit(Command::RestartPlacement);
    assert_eq!(refused, Err(CommandError::PlacementUp));
    world.crash_placement();
    assert!(world.sim.view().placement_down);
    let (voters, learners) = (vec![N1, N2, N3], vec![N4]);
    for command in [
        Command::CrashPlacement,
        Command::Split { shard: A, key: Key(51) },
        Command::Move { shard: A, voters, learners },
        Command::TransferLeader { shard: A, node: N2 },
        Command::NextPhase,
    ] {
        let before = world.sim.digest();
        let refused = world.sim.submit(command.clone());
        assert_eq!(refused, Err(CommandError::PlacementDown), "{command:?}");
        assert_eq!(world.sim.digest(), before);
    }
    // Reads and writes do not need placement.
    world.write(50, 5);
    world.restart_placement();
    assert!(!world.sim.view().placement_down);
    world.split(A, 51);
    world.settle();
    assert_eq!(world.sim.descriptors().len(), 3);
    world.assert_recovers();
}

/// How long it takes to move these shards if all moves start at the same instant.
fn time_to_move(shards: &[u64]) -> Duration {
    let options = Options { initial_shards: 3, ..Options::seeded(7) };
    let mut world = World::new(&options);
    world.advance_ms(1_000);
    let begun = world.sim.time();
    for shard in shards {
        world.move_to(ShardId(*shard), &[N3, N4, N5], &[]);
    }
    world.sim.run_until(Condition::Settled, Duration::from_secs(20)).expect("they move");
    for shard in shards {
        world.assert_on(ShardId(*shard), &[N3, N4, N5]);
    }
    world.sim.time().since(begun)
}

/// Moving three shards takes about as long as the slowest single move.
#[test]
fn three_shards_move_in_parallel() {
    let alone = [1, 2, 3].map(|shard| time_to_move(&[shard]));
    let (together, slowest) =
        (time_to_move(&[1, 2, 3]), alone.into_iter().max().unwrap_or_default());
    let sum: Duration = alone.into_iter().sum();
    assert!(together * 10 <= sum * 6, "{together:?} together, {sum:?} one after another");
    assert!(together <= slowest * 2, "{together:?} together, the slowest alone {slowest:?}");
}

/// Given a shard that waits for a node that is down: another shard still moves.
#[test]
fn a_blocked_move_does_not_block_other_shards() {
    let mut world = World::idle_and_split();
    world.crash(N4);
    world.advance_ms(3_000);
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.move_to(B, &[N2, N3, N5], &[]);
    world.advance_ms(1_000);
    world.assert_on(B, &[N2, N3, N5]);
    let note = world.sim.view().placement_note;
    assert!(note.contains("n4"), "placement says: {note}");
    world.restart(N4);
    world.settle();
    assert_eq!(world.placement_row(A), "L F F N –");
    world.assert_recovers();
}

/// If the node of a new learner crashes while the snapshot is being sent, placement removes the
/// learner after ten seconds without progress, and tries nothing else. When the node is back, it
/// gets a learner with a new id. (CockroachDB: `TestLearnerSnapshotFailsRollback`)
#[test]
fn a_learner_on_a_dead_node_is_removed_and_later_replaced() {
    let mut world = World::idle();
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.wait_for_message(|m| m.kind == MessageKind::Snapshot && m.to == "n4");
    world.crash(N4);
    let start = world.event_count();
    world.advance_ms(9_000);
    let member = |world: &World| world.sim.descriptors()[0].member_on(N4).map(|m| m.replica);
    let first = member(&world).expect("the learner still has time");
    world.advance_ms(2_000);
    assert_eq!(member(&world), None);
    world.advance_ms(5_000);
    let steps = |k: &&EventKind| {
        matches!(
            k,
            EventKind::PlacementStep {
                step: PlacementStep::AddLearner { .. } | PlacementStep::RollBack { .. },
                ..
            }
        )
    };
    assert_eq!(
        world.events_since(start).filter(steps).count(),
        1,
        "given up once, and tried no more"
    );
    world.restart(N4);
    world.settle();
    assert_eq!(world.placement_row(A), "L F F N –");
    assert!(member(&world) > Some(first));
    world.assert_recovers();
}

/// If all snapshots to a live node are lost, placement replaces the learner by one with a new id
/// every ten seconds. Once the link works again, the current one catches up. (CockroachDB:
/// `TestLearnerSnapshotFailsRollback`)
#[test]
fn a_learner_whose_snapshots_are_lost_is_replaced_by_a_new_one() {
    let mut world = World::idle();
    let late = shardscope_sim::Traffic::between(N1, N4).of_kind(MessageKind::Snapshot);
    world.submit(Command::Cut(late));
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.wait_for("the first is given up", |k| {
        matches!(k, EventKind::PlacementStep { step: PlacementStep::RollBack { .. }, .. })
    });
    world.wait_for("another one is tried", |k| {
        matches!(
            k,
            EventKind::PlacementStep { step: PlacementStep::AddLearner { node: N4, .. }, .. }
        )
    });
    world.submit(Command::Heal);
    world.settle();
    assert_eq!(world.placement_row(A), "L F F N –");
    world.assert_recovers();
}

/// Given a client whose route names only nodes that are down, while the shard has moved: it asks
/// placement for the new route. If placement is down too, it asks other nodes.
#[test]
fn a_client_whose_known_nodes_are_down_asks_placement_or_others() {
    for placement_down in [false, true] {
        let mut world = World::idle_and_split();
        world.move_to(B, &[N4], &[]);
        world.settle();
        assert!(world.read(150).is_some(), "the client has a route");
        world.move_to(B, &[N1, N3, N5], &[]);
        world.settle();
        world.crash(N4);
        if placement_down {
            world.crash_placement();
        }
        let asked = world.sim.time();
        assert!(world.read(150).is_some());
        assert!(world.sim.time().since(asked) < Duration::from_secs(3));
        world.assert_recovers();
    }
}

/// Given a learner that the current leader has not applied yet: placement already knows it, and
/// ignores that leader's report. It does not order a second learner on the same node.
#[test]
fn placement_ignores_reports_from_leaders_that_lag() {
    let mut world = World::idle();
    world.submit(Command::HoldApply { node: N1, shard: A });
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.advance_ms(50);
    world.elect(A, N2);
    world.advance_ms(1_000);
    // n1 has not applied the entry that added the learner on n4.
    world.elect(A, N1);
    world.move_to(A, &[N1, N2, N3, N4], &[]);
    world.advance_ms(1_000);
    world.submit(Command::ReleaseApply { node: N1, shard: A });
    world.settle();
    let ids: BTreeSet<_> = world
        .events_since(0)
        .filter_map(|k| match k {
            EventKind::PlacementStep {
                step: PlacementStep::AddLearner { node: N4, replica },
                ..
            } => Some(*replica),
            _ => None,
        })
        .collect();
    assert_eq!(ids.len(), 1, "{ids:?}");
    world.assert_on(A, &[N1, N2, N3, N4]);
    world.assert_recovers();
}

/// If the parent changes again before placement hears of a split, placement still knows the new
/// shard as the split created it, and can move it.
#[test]
fn placement_knows_a_new_shard_although_its_parent_has_changed() {
    let mut world = World::idle();
    world.split(A, 101);
    world.wait_for("the split is applied", split_applied(A, N1));
    world.move_to(A, &[N1, N2, N3], &[N4]);
    world.settle();
    world.move_to(B, &[N1, N2, N5], &[]);
    world.settle();
    world.assert_on(B, &[N1, N2, N5]);
    world.assert_recovers();
}

/// If any order of a move is lost, duplicated, or delivered after its timeout, the move still
/// completes, and each new replica is created once.
#[test]
fn lost_duplicated_or_late_orders_do_no_harm() {
    type Fault = fn(u64) -> Command;
    let faults: [Fault; 3] = [
        |id| Command::DropMessage { id },
        |id| Command::DuplicateMessage { id },
        |id| Command::DelayMessage { id, by_ns: 2_500_000_000 },
    ];
    for fault in faults {
        let mut world = World::idle();
        world.move_to(A, &[N4, N5], &[]);
        for step in ["add", "add", "promote", "hand over", "remove", "destroy"] {
            let order =
                world.wait_for_message(|m| m.to != "placement" && m.summary.starts_with(step));
            let name = format!("{:?} of {step}", fault(0));
            world.submit(fault(order.id));
            assert!(world.step(), "{name}");
        }
        world.settle();
        world.advance_ms(3_000);
        world.assert_on(A, &[N4, N5]);
        let started =
            |k: &&EventKind| matches!(k, EventKind::ReplicaStarted { node: N4 | N5, shard: A, .. });
        assert_eq!(world.events_since(0).filter(started).count(), 2);
        world.assert_recovers();
    }
}

/// An empty note means that placement is idle, as `shardscope status` says.
#[test]
fn placement_has_a_note_from_the_start_of_a_move_to_its_end() {
    let mut simulation = run(&Options::default(), "wait 1 s\nmove shard_a n3 n4 n5");
    while simulation.view().shards[0].voters != [3, 4, 5] {
        assert_ne!(simulation.view().placement_note, "", "at {}", simulation.time());
        continue_with(&mut simulation, "wait 1 ms");
    }
}
