//! The four phases continue from a reader's own cut, moves and load, and their sentences stay true.

use shardscope_core::runtime::{Runtime, WakeOrder};
use shardscope_sim::{
    Command, HotKeys, Key, Load, NodeId, Options, Script, Session, ShardId, Simulation,
};
use shardscope_tests::sentences::StepChecker;

use crate::reader::Reader;

/// Plays a script, and checks each sentence at its moment.
fn play(options: &Options, script: &str) -> Session {
    let mut session = Session::new(options).expect("valid");
    session.run_script(Script::parse(&script.replace("; ", "\n")).expect(script)).expect(script);
    let mut checker = StepChecker::default();
    checker.play(&mut session, 30_000_000_000);
    checker.check.assert_passed(1, script);
    assert!(!session.run().is_running_script(), "{script}");
    session
}

/// The last sentence of the story, and its throughput as a percentage of that before the split.
fn result(session: &Session) -> (String, u64) {
    let (view, commentary) = Simulation::narrated_view(session, false);
    let ending =
        commentary.steps.iter().find(|it| it.topic == "won-back").expect("the story has ended");
    let rate = |phase: usize| view.phase.costs[phase - 1].operations_per_second;
    (ending.caption.text.clone(), rate(4) * 100 / rate(1))
}

#[test]
fn the_phases_complete_from_any_cut_and_a_bad_one_gains_little() {
    for key in [2, 30, 101, 200] {
        // The page starts phase 2 together with the split. Without that, the split completes it.
        for between in ["next_phase", "wait 300 ms"] {
            let script = format!(
                "phase 1; wait 1 s; split shard_a {key}; {between}; next_phase; next_phase; wait 1 s"
            );
            let session = play(&Options::default(), &script);
            let moved = &session.view(false).shards[1];
            assert_eq!((moved.first, &moved.voters[..]), (key, &[4, 5][..]));
            let (ending, percent) = result(&session);
            let (words, gain) = if key == 101 {
                ("two queues", 170..210)
            } else {
                // Two replicas alone gain 16 %.
                ("most of the requests", 95..125)
            };
            assert!(
                ending.contains(words) && gain.contains(&percent),
                "{script}: {ending} {percent}%"
            );
        }
    }
}

#[test]
fn moves_by_hand_count_as_phases() {
    let mut script = String::from("phase 1; wait 1 s");
    for (command, phase) in [
        ("split shard_a 101", 2),
        ("move shard_b n1 n2 n4", 2),
        ("move shard_b n1 n4 n5", 3),
        ("transfer_leader shard_b n5", 4),
    ] {
        script = format!("{script}; {command}; wait 1 s");
        assert_eq!(
            play(&Options::default(), &script).view(false).phase.completed,
            phase,
            "{script}"
        );
    }
    // A script can still ask for these phases.
    let session = play(&Options::default(), &format!("{script}; phase 3; next_phase"));
    assert!(result(&session).0.contains("in your layout"));
}

#[test]
fn a_phase_keeps_the_readers_layout() {
    let script =
        "phase 1; move shard_a n1 n2 n4; wait 1 s; phase 2; split shard_a 30; wait 1 s; phase 3";
    let shards = play(&Options::default(), script).view(false).shards;
    assert!(shards.iter().all(|it| it.voters == [1, 2, 4]), "{shards:?}");
    assert_eq!(shards[2].learners, [5]);
}

#[test]
fn the_script_of_a_run_repeats_the_phases_after_one_by_hand() {
    let script =
        play(&Options::default(), "phase 1; split shard_a 30; wait 1 s; next_phase").script();
    assert_eq!(play(&Options::default(), &script).view(false).phase.completed, 3, "{script}");
}

#[test]
fn no_split_helps_with_a_single_hot_key() {
    // In shard_b, the key has only two replicas, which makes its leader 16 % faster.
    for (cut, percent_max) in [(50, 118), (150, 118), (151, 102)] {
        let load = Load { clients: 6, keys: HotKeys::OneKey, key: 150 };
        assert_eq!(Load::of(&load.options(7)), load);
        let session = play(
            &load.options(7),
            &format!("phase 1; wait 1 s; split shard_a {cut}; phase 4; wait 1 s"),
        );
        let (ending, percent) = result(&session);
        assert!(
            ending.starts_with("Every request is for key 150") && percent <= percent_max,
            "{ending} {percent}%"
        );
    }
}

#[test]
fn the_story_knows_that_the_new_shard_inherits_moved_replicas() {
    let script = "phase 1; move shard_a n2 n3 n4; wait 1 s; phase 2";
    let next = play(&Options::default(), script).view(false).phase.next.expect("phase 3 follows");
    assert_eq!(next.about, "Add n5 as a learner");
    let session = play(&Options::default(), &format!("{script}; phase 4"));
    let steps = Simulation::narrated_view(&session, false).1.steps;
    let said: Vec<_> =
        steps.iter().filter(|it| it.caption.phase > 2).map(|it| &it.caption.text).collect();
    assert!(said.len() > 6 && said.iter().all(|it| !it.contains("n1")), "{said:?}");
}

#[test]
fn the_story_gains_only_if_increasing_ids_are_hashed() {
    for (keys, words, gain) in [
        (HotKeys::Increasing, "hot spot moves", 90..119),
        (HotKeys::Hashed, "two queues", 160..220),
    ] {
        let options = Load { clients: 12, keys, key: 100 }.options(7);
        assert_eq!(Load::of(&options).keys, keys);
        let (ending, percent) = result(&play(&options, "phase 1; wait 1 s; phase 4; wait 1 s"));
        assert!(ending.contains(words) && gain.contains(&percent), "{ending} {percent}%");
    }
}

#[test]
fn a_third_replica_is_compared_with_the_time_before_the_outage() {
    let mut reader = Reader::after(4, 7);
    reader
        .give("after 1 s crash n1; after 4 s restart n1; after 2 s crash n5; after 2 s restart n5");
    reader.await_recovery();
    reader.give("move shard_b n3 n4 n5; wait 500 ms");
    reader.await_figures();
    reader.checker.check.assert_passed(20, "a third replica");
    assert!(reader.checker.comparisons > 0, "the page compares no figures");
}

#[test]
fn the_next_phase_does_not_bring_back_a_former_leader() {
    let mut reader = Reader::after(1, 7);
    reader.give("after 1 s transfer_leader shard_a n2; after 2 s next_phase; wait 500 ms");
    reader.checker.check.assert_passed(10, "a transfer");
}

#[test]
fn the_story_stays_true_under_random_commands() {
    // In the later seeds, changes overlap with each other, with an election, or with the end of an outage.
    command_at_random((1..=4).chain([20, 27, 44, 132, 152, 279]));
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn many_random_runs_by_hand_stay_true() {
    command_at_random(1..=300);
}

fn command_at_random(seeds: impl Iterator<Item = u64>) {
    let (mut failures, mut comparisons) = (Vec::new(), 0);
    for seed in seeds {
        let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("reader", &[]);
        let mut reader = Reader::after(1 + rng.below(4) as u8, seed);
        for _ in 0..10 {
            let view = reader.run().view();
            let shard = &view.shards[rng.index(view.shards.len())];
            let node = NodeId(1 + rng.below(5) as u16);
            let down = view.nodes.iter().find(|it| !it.is_up()).map(|it| NodeId(it.id));
            let mut voters: Vec<NodeId> = shard.voters.iter().copied().map(NodeId).collect();
            let (voter, id) = (rng.index(voters.len()), ShardId(shard.id));
            let command = match rng.below(10) {
                0..=2 => down.map_or(Command::Crash { node }, |node| Command::Restart { node }),
                3 | 4 => Command::TransferLeader { shard: id, node: voters[voter] },
                5 | 6 => {
                    // A drag moves a replica, and a click on an empty place adds one.
                    if rng.below(2) == 0 {
                        voters.remove(voter);
                    }
                    voters.push(node);
                    Command::Move { shard: id, voters, learners: Vec::new() }
                }
                7 => Command::Split { shard: id, key: Key(shard.first.midpoint(shard.last)) },
                _ => Command::NextPhase,
            };
            // A reader also tries what is refused.
            reader.submit(command);
            reader.wait_ms([5, 300, 300, 1_200, 3_000][rng.index(5)]);
            if rng.below(3) > 0 {
                reader.await_figures();
            }
        }
        comparisons += reader.checker.comparisons;
        if let Some(failure) = reader.checker.check.failures.first() {
            failures.push(format!("seed {seed}: {failure}\n{}", reader.session.script()));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(comparisons > 0);
}

/// The steps of the split are the headline for a second. The first phase's sentence must not return after them.
#[test]
fn the_headline_knows_of_a_split_by_hand() {
    let session = play(&Options::default(), "phase 1; wait 1 s; split shard_a 60; wait 3 s");
    let (_, commentary) = Simulation::narrated_view(&session, false);
    let headline = &commentary.steps.last().expect("there is a headline").caption;
    assert!(headline.text.contains("leads every shard"), "{}", headline.text);
}
