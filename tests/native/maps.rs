//! What the page shows and tells about the maps of placement, clients and replicas.

use std::collections::BTreeSet;

use shardscope_core::runtime::{Runtime, WakeOrder};
use shardscope_sim::view::MissedChange;
use shardscope_sim::{Command, Key, NodeId, Options, Plant, Scenario, ShardId, Simulation};

use crate::reader::Reader;
use crate::run::{run, try_run};

/// The sentences that these lines lead to, after some phases and a prelude.
fn told(phases: u8, seed: u64, prelude: &str, lines: &str) -> Vec<(&'static str, String)> {
    let mut reader = Reader::after(phases, seed);
    reader.give(prelude);
    let before = reader.checker.told.len();
    reader.give(lines);
    reader.checker.check.assert_passed(1, lines);
    assert!(!Simulation::commentary(&reader.session).owes_answer, "seed {seed}: {lines}");
    reader.checker.told.drain(before..).map(|it| (it.topic, it.text)).collect()
}

#[track_caller]
fn assert_topics(told: &[(&str, String)], topics: &str) {
    let mut rest = told.iter();
    assert!(topics.split(' ').all(|topic| rest.any(|it| it.0 == topic)), "{topics}: {told:#?}");
}

#[test]
fn phase_2_tells_the_replicas_first_and_then_a_key_that_has_moved() {
    for seed in 1..=12 {
        let reader = Reader::after(2, seed);
        reader.checker.check.assert_passed(5, "two phases");
        let steps = reader.checker.told.iter().filter(|it| it.phase == 2);
        let topics: Vec<_> = steps.clone().map(|it| it.topic).collect();
        assert_eq!(
            topics[..4],
            ["propose-split", "apply-split", "split", "child-leads"],
            "seed {seed}"
        );
        let refusal = steps.clone().find(|it| it.topic == "refusal").expect("a client is refused");
        let key = refusal.text.split(' ').filter_map(|it| it.parse::<u64>().ok()).next_back();
        assert!(key > Some(100), "seed {seed}: {}", refusal.text);
    }
}

#[test]
fn an_old_route_after_a_move_is_refused_and_repaired_by_placement() {
    for seed in 7..=9 {
        let prelude =
            "load off; after 200 ms split shard_a 101; after 300 ms move shard_b n4 n5; wait 1 s";
        let told = told(1, seed, prelude, "read 150; wait 500 ms");
        let topics: Vec<_> = told.iter().map(|it| it.0).collect();
        assert_eq!(
            topics,
            ["request", "refusal", "lookup", "located", "retry", "confirming", "answer"]
        );
        assert_eq!(told[1].1, "n1 refuses client 1: key 150 is no longer in shard_a.");
        assert!(told[5].1.starts_with("Before n4"), "{told:?}");
    }
}

#[test]
fn a_client_asks_placement_once_a_node_with_a_newer_epoch_has_refused_it() {
    // The first read updates the client's route to shard_a. The client then has no route for the keys of shard_b.
    let prelude = "load off; after 200 ms split shard_a 101; after 300 ms move shard_b n4 n5; \
                   after 1 s read 50; wait 200 ms";
    let told = told(1, 7, prelude, "read 150; wait 500 ms");
    let topics: Vec<_> = told.iter().map(|it| it.0).collect();
    assert_eq!(topics[..3], ["request", "refusal", "lookup"]);
}

#[test]
fn a_client_asks_the_nodes_while_placement_is_down() {
    let prelude = "load off; after 200 ms split shard_a 101; after 300 ms read 150; \
                   after 100 ms move shard_b n4 n5; after 1 s crash_placement";
    let told = told(1, 7, prelude, "read 150; wait 4 s");
    assert!(told.iter().any(|it| it.1.contains("only a tombstone of shard_b")), "{told:#?}");
    assert_topics(&told, "refusal retry lookup lookup located retry answer");
}

#[test]
fn a_follower_that_has_missed_a_split_applies_it_late_or_gets_two_snapshots() {
    let prelude = "after 10 ms crash n3; split shard_a 101; wait 300 ms";
    let mut reader = Reader::after(1, 7);
    reader.give(prelude);
    let missed =
        reader.run().view().replicas.into_iter().filter_map(|it| Some((it.node, it.missed?)));
    assert_eq!(missed.collect::<Vec<_>>(), [(3, MissedChange::Split)]);
    reader.submit(Command::Restart { node: NodeId(3) });
    assert!(Simulation::commentary(&reader.session).owes_answer);

    let idle = "load off; after 200 ms crash n3; split shard_a 101; wait 1 s";
    assert_topics(&told(1, 7, idle, "restart n3; wait 3 s"), "late-split");
    let busy = format!("{prelude}; wait 5 s");
    assert_topics(&told(1, 7, &busy, "restart n3; wait 3 s"), "late-snapshot second-snapshot");
}

#[test]
fn a_follower_that_returns_right_after_the_split_has_missed_it_too() {
    for fault in ["crash n3", "isolate n3"] {
        let mut reader = Reader::after(1, 7);
        reader.give(fault);
        reader.submit(Command::NextPhase);
        while reader.run().phase() < 2 {
            reader.wait_ms(1);
        }
        let missed = reader.run().view().replicas.into_iter().find_map(|it| it.missed);
        assert_eq!(missed, Some(MissedChange::Split), "{fault}");
        reader.give(if fault == "crash n3" { "restart n3" } else { "heal" });
        assert!(Simulation::commentary(&reader.session).owes_answer, "{fault}");
        reader.wait_ms(3_000);
        reader.checker.check.assert_passed(5, fault);
        assert!(reader.checker.told.iter().any(|it| it.topic.starts_with("late-")), "{fault}");
    }
}

#[test]
fn placement_tells_a_replica_that_has_missed_its_removal() {
    let prelude = "crash n3; move shard_b n4 n5; wait 4 s";
    assert_topics(&told(2, 7, prelude, "restart n3; wait 5 s"), "told-removed late-destroy");
    // This node has missed the split too.
    let prelude = "crash n3; split shard_a 101; after 300 ms move shard_b n4 n5; wait 4 s";
    let told = told(1, 7, prelude, "restart n3; wait 5 s");
    assert_topics(&told, "late-snapshot");
    assert_topics(&told, "told-removed late-destroy");
}

#[test]
fn a_tombstone_stays_and_refuses_a_late_message() {
    let prelude =
        "load off; after 100 ms isolate n3; cut_off n3 placement; move shard_b n4 n5; wait 4 s";
    assert_topics(
        &told(2, 7, prelude, "heal_link n3 n1; heal_link n1 n3; wait 5 s"),
        "tombstone-refuses",
    );
    let tombstones = run(&Options::seeded(7), "phase 4; wait 5 s").scene_details().tombstones;
    assert!(tombstones.iter().map(|it| (it.node, it.shard)).eq([(1, 2), (2, 2), (3, 2)]));
}

#[test]
fn a_crashed_placement_keeps_its_old_map_and_its_target() {
    let script = "phase 1; split shard_a 101; when split_proposed crash_placement; wait 1 s";
    let view = run(&Options::seeded(7), script).view();
    let [map] = &view.placement_map[..] else { panic!("{:?}", view.placement_map) };
    assert_eq!((view.shards.len(), map.last, &map.outdated[..]), (2, 200, &[(101, 200)][..]));

    let mut reader = Reader::after(3, 7);
    reader.submit(Command::NextPhase);
    let plan = |reader: &Reader| reader.run().scene_details().plan.expect("the move is unfinished");
    while plan(&reader).done < 2 {
        reader.wait_ms(1);
    }
    let steps = ["catch up", "promote", "hand over", "remove", "destroy on n1, n2 and n3"];
    assert_eq!(
        (&*plan(&reader).title, plan(&reader).steps),
        ("Move shard_b to n4 and n5", steps.map(String::from).into())
    );
    reader.give("crash_placement; wait 1 s");
    assert!(plan(&reader).steps.contains(&"remove".into()));
    reader.give("restart_placement; wait 4 s");
    reader.checker.check.assert_passed(10, "a crash of placement");
    let told: Vec<_> = reader.checker.told.iter().map(|it| (it.topic, it.text.clone())).collect();
    assert_topics(&told, "placement-down placement-back remove destroy");
    assert_eq!(reader.run().scene_details().plan, None);
}

#[test]
fn keys_turn_red_if_no_replica_has_them_or_two_serve_them() {
    let lost = "phase 2; crash n1; crash n2; crash n3; lose_disk n1; lose_disk n2";
    assert_eq!(run(&Options::seeded(7), lost).scene_details().orphaned, []);
    let all = try_run(&Options::seeded(7), &format!("{lost}; lose_disk n3")).expect(lost);
    assert_eq!(all.scene_details().orphaned, [(1, 200)]);

    let options = Scenario::named("why-route-off").expect("built in").options(7);
    assert_eq!(options.plant, Some(Plant::EpochCheckedOnlyForWrites));
    let options = Options { scenario: String::new(), clients: 2, ..options };
    let script = "wait 100 ms; split shard_a 3; after 500 ms client 2; write 3 20; after 100 ms client 1; read 3; wait 100 ms";
    assert_eq!(try_run(&options, script).expect(script).scene_details().contested, [(3, 3)]);
}

#[test]
fn maps_and_their_sentences_stay_true_under_random_commands() {
    // Seeds 95 and 139 have a very old route during a split, and an ending that a statement replaces at once.
    command_at_random((1..=4).chain([95, 139]));
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn many_random_runs_by_hand_keep_their_maps_true() {
    let topics = command_at_random(1..=200);
    let expected = "refusal lookup located retry late-split late-snapshot second-snapshot told-removed late-destroy \
                    tombstone-refuses placement-down placement-back";
    let missing: Vec<_> = expected.split_whitespace().filter(|it| !topics.contains(it)).collect();
    assert!(missing.is_empty(), "no run has told {missing:?}");
}

/// Returns the topics that were told.
fn command_at_random(seeds: impl Iterator<Item = u64>) -> BTreeSet<&'static str> {
    let (mut failures, mut topics, mut marks) = (Vec::new(), BTreeSet::new(), 0);
    for seed in seeds {
        let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("maps", &[]);
        let mut reader = Reader::after(1 + rng.below(2) as u8, seed);
        if rng.below(3) > 0 {
            reader.give("load off; wait 200 ms");
        }
        for _ in 0..14 {
            let view = reader.run().view();
            let shard = &view.shards[rng.index(view.shards.len())];
            let (id, node) = (ShardId(shard.id), NodeId(1 + rng.below(5) as u16));
            let down = view.nodes.iter().find(|it| !it.is_up()).map(|it| NodeId(it.id));
            let is_well = down.is_none() && view.links.is_empty();
            let followers = shard.voters.iter().filter(|it| Some(**it) != shard.leader);
            let victim = followers.copied().next_back().map_or(node, NodeId);
            let command = match rng.below(12) {
                0 if is_well => Command::Isolate { node: victim },
                1 | 2 if is_well => Command::Crash { node: victim },
                0..=2 => down.map_or(Command::Heal, |node| Command::Restart { node }),
                3 if view.placement_down => Command::RestartPlacement,
                3 => Command::CrashPlacement,
                4..=6 if view.placement_down => Command::RestartPlacement,
                4 | 5 => {
                    let voters = (0..3).map(|at| NodeId((node.0 + at) % 5 + 1)).collect();
                    Command::Move { shard: id, voters, learners: Vec::new() }
                }
                6 | 7 => Command::Split { shard: id, key: Key(shard.first.midpoint(shard.last)) },
                8 => Command::Merge { shard: id, with: ShardId(view.shards[0].id) },
                9 => Command::Write { key: Key(shard.last), value: seed },
                _ => Command::Read { key: Key(shard.last) },
            };
            reader.submit(command);
            reader.wait_ms([15, 300, 300, 1_500, 3_000][rng.index(5)]);
        }
        topics.extend(reader.checker.told.iter().map(|it| it.topic));
        marks += reader.checker.marks;
        if let Some(failure) = reader.checker.check.failures.first() {
            failures.push(format!("seed {seed}: {failure}\n{}", reader.session.script()));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(marks > 100, "only {marks} marks were checked");
    topics
}
