//! Each exercise about a layout has different solutions, and plausible attempts fail for the reason that the verdict gives.

use std::time::Duration;

use shardscope_sim::view::Availability;
use shardscope_sim::{Budget, Futures, Options, Scenario, Script, Simulation, Verdict};

const NAMES: [&str; 4] = ["throughput", "latency", "upgrade", "sites"];

fn options(number: usize, seed: u64) -> Options {
    Scenario::named(&format!("challenge-{}", NAMES[number - 1])).expect("it exists").options(seed)
}

fn follow(run: &mut Simulation, script: &str) {
    Script::parse(script).expect(script).run(run, Duration::from_secs(30)).expect(script);
}

/// Gives these commands, 300 ms apart. Returns why the goal is not met, and the run at the moment that shows it.
fn test_with(options: &Options, commands: &str) -> Option<(String, Simulation)> {
    let mut run = Simulation::at_turn(options).expect("valid");
    follow(&mut run, &commands.replace("; ", "\nwait 300 ms\n"));
    let verdict = Verdict::of_goals(&mut Futures::by_replays(&run)).expect("it has a goal");
    let (failure, unmet) = (verdict.failure()?, verdict.checks.iter().find(|it| !it.holds()));
    match unmet.map(|it| (it.past_ns, &it.script)) {
        Some((Some(ns), _)) => {
            let mut commands = run.recording().commands;
            commands.retain(|it| it.time_ns <= ns);
            run = Simulation::new(options).expect("valid");
            for timed in commands {
                run.advance(
                    Duration::from_nanos(timed.time_ns - run.time().as_nanos()),
                    Budget::UNBOUNDED,
                );
                run.submit(timed.command).expect("it was accepted before");
            }
            run.advance(Duration::from_nanos(ns - run.time().as_nanos()), Budget::UNBOUNDED);
        }
        Some((_, script)) if !script.is_empty() => follow(&mut run, script),
        _ => follow(&mut run, "wait 3 s"),
    }
    Some((failure, run))
}

fn test(number: usize, seed: u64, commands: &str) -> Option<(String, Simulation)> {
    test_with(&options(number, seed), commands)
}

fn assert_pass(number: usize, solutions: [&str; 2]) {
    for (seed, commands) in [7, 8].into_iter().flat_map(|seed| solutions.map(|it| (seed, it))) {
        assert_eq!(test(number, seed, commands).map(|it| it.0), None, "seed {seed}: {commands}");
    }
}

#[track_caller]
fn failure(number: usize, commands: &str, reason: &str) -> Simulation {
    let (text, shown) = test(number, 7, commands).expect("it fails");
    assert!(text.contains(reason), "{text}");
    shown
}

fn unavailable_keys(run: &Simulation) -> Vec<(u64, u64)> {
    let shards = run.view().shards.into_iter();
    shards
        .filter(|it| it.availability != Availability::Writable)
        .map(|it| (it.first, it.last))
        .collect()
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn more_leaders_with_three_replicas_each_beat_the_story() {
    assert_pass(
        1,
        [
            "move shard_b n3 n4 n5; split shard_a 85; transfer_leader shard_c n2",
            "move shard_b n3 n4 n5; split shard_b 116; transfer_leader shard_c n5; split shard_a 85; transfer_leader shard_d n2",
        ],
    );
}

#[test]
fn the_story_survives_no_crash_and_a_third_replica_adds_no_throughput() {
    let shown = failure(
        1,
        "split shard_a 85; transfer_leader shard_c n2",
        "If n4 crashes, keys 101–200 stay unavailable",
    );
    assert_eq!(unavailable_keys(&shown), [(101, 200)]);
    let shown = failure(1, "move shard_b n3 n4 n5", "The throughput is");
    assert!(shown.view().nodes.iter().map(|it| it.ops_per_second).sum::<u32>() < 310);
    failure(4, "crash n2", "n2 is down.");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn two_cuts_through_the_hot_keys_reach_the_latency() {
    assert_pass(
        2,
        [
            "split shard_a 177; split shard_b 182; move shard_a n1 n4 n5; move shard_b n2 n4 n5; move shard_c n3 n4 n5",
            "split shard_a 179; move shard_b n4 n5 n3; split shard_b 183; transfer_leader shard_c n5",
        ],
    );
}

#[test]
fn a_cut_in_the_middle_or_without_new_leaders_misses_the_latency() {
    for commands in
        ["split shard_a 101; move shard_b n4 n5 n3", "split shard_a 177; split shard_b 182"]
    {
        let shown = failure(2, commands, "The median latency is");
        assert!(shown.view().clients.iter().all(|it| it.latency_ns > 60_000_000));
    }
    failure(
        2,
        "split shard_a 177; split shard_b 182; move shard_a n1 n4 n5; move shard_b n2 n4 n5; move shard_c n3 n4 n5; split shard_a 9; wait 1 s",
        "The number of shards is 4",
    );
    failure(
        2,
        "split shard_a 177; split shard_b 182; move shard_a n1; move shard_b n2; move shard_c n3; wait 1 s",
        "number of voters is 1",
    );
}

/// Switches each node off and on, after the commands for it.
fn upgrade(before: [&str; 5], after: &str) -> String {
    let steps = (1..).zip(before).map(|(n, it)| {
        format!("{it}crash #; wait 1 s; restart #{after}").replace('#', &format!("n{n}"))
    });
    steps.collect::<Vec<_>>().join("; wait 700 ms; ")
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn transfers_or_drains_make_an_upgrade_without_an_outage() {
    let by_transfers = [
        "transfer_leader shard_a n2; ",
        "transfer_leader shard_a n1; ",
        "",
        "move shard_b n3 n4 n5; transfer_leader shard_b n3; ",
        "",
    ];
    assert_pass(
        3,
        [&upgrade(by_transfers, ""), &upgrade(["drain #; wait 2 s; "; 5], "; undrain #")],
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_upgrade_fails_at_a_leader_and_at_one_of_two_replicas() {
    let shown = failure(3, &upgrade([""; 5], ""), "Keys 1–100");
    assert_eq!(unavailable_keys(&shown), [(1, 100)]);
    let shown = failure(3, "crash n5; wait 1 s; restart n5; wait 4 s", "Keys 101–200");
    assert_eq!(unavailable_keys(&shown), [(101, 200)]);
    failure(
        3,
        "crash n2; restart n2; wait 1 s; crash n3; wait 1 s; restart n3",
        "n1 has not been down.",
    );
    failure(3, "load off", "“Load” is not allowed");
}

#[test]
fn faster_nodes_are_no_solution() {
    let failure = test_with(&Options { node_capacity: 0, ..options(2, 7) }, "wait 1 s");
    assert!(failure.is_some_and(|it| it.0.contains("lacks the options")));
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_voter_in_each_site_and_a_leader_with_the_clients_solve_the_sites() {
    let solutions = [
        "move shard_a n1 n3 n5; wait 3 s; transfer_leader shard_a n3",
        "move shard_a n1 n2 n3 n4 n5; wait 3 s; transfer_leader shard_a n4",
    ];
    for (seed, commands) in (1..=20).flat_map(|seed| solutions.map(|it| (seed, it))) {
        assert_eq!(test(4, seed, commands).map(|it| it.0), None, "seed {seed}: {commands}");
    }
}

#[test]
fn a_majority_in_one_site_is_lost_with_it_and_a_distant_leader_is_slow() {
    let shown =
        failure(4, "move shard_a n3 n4 n5", "If site 2 crashes, keys 1–60 stay unavailable");
    assert_eq!(unavailable_keys(&shown), [(1, 60)]);
    let shown = failure(4, "move shard_a n1 n3 n5", "The median latency is");
    assert!(shown.view().clients[..4].iter().all(|it| it.latency_ns > 80_000_000));
}
