//! Each challenge has different solutions, and plausible attempts fail for the reason that the verdict gives.

use shardscope_sim::view::Availability;
use shardscope_sim::{
    CHALLENGES, Challenge, Evidence, Options, Script, SeekTarget, Session, StopConditions,
};

fn advance(session: &mut Session, target: SeekTarget) {
    session.advance(target, StopConditions::default(), || true).expect("no command is refused");
}

/// Gives these commands, 300 ms apart.
fn act(session: &mut Session, commands: &str) {
    let script = commands.replace("; ", "\nwait 300 ms\n");
    session.run_script(Script::parse(&script).expect(commands)).expect(commands);
    let at_end = StopConditions { at_findings: true, ..StopConditions::default() };
    session.advance(SeekTarget::Time(u64::MAX), at_end, || true).expect(commands);
}

/// The first failed check of a run's recording, and the run at the moment that it names.
fn first_failure(challenge: &Challenge, attempt: &Session) -> Option<(String, Session)> {
    let recording = attempt.recording();
    let replay_to = |target| {
        let mut replay = Session::open(&recording).expect("valid");
        advance(&mut replay, target);
        replay
    };
    for index in 0.. {
        let mut replay = replay_to(recording.end_target());
        let check = challenge.check(index, &mut replay).expect("no script runs")?;
        match check.failure {
            Some(Evidence::Past { ns }) => {
                return Some((check.text, replay_to(SeekTarget::Time(ns))));
            }
            Some(_) => return Some((check.text, replay)),
            None => {}
        }
    }
    None
}

fn test(number: usize, seed: u64, commands: &str) -> Option<(String, Session)> {
    let challenge = &CHALLENGES[number - 1];
    let mut attempt = challenge.start(seed).expect("valid");
    act(&mut attempt, commands);
    first_failure(challenge, &attempt)
}

fn assert_pass(number: usize, solutions: [&str; 2]) {
    for (seed, commands) in [7, 8].into_iter().flat_map(|seed| solutions.map(|it| (seed, it))) {
        assert_eq!(test(number, seed, commands).map(|it| it.0), None, "seed {seed}: {commands}");
    }
}

#[track_caller]
fn failure(number: usize, commands: &str, reason: &str) -> Session {
    let (text, shown) = test(number, 7, commands).expect("it fails");
    assert!(text.contains(reason), "{text}");
    shown
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_script_cannot_help_during_a_check() {
    const CRASH_OF_N4: usize = 5;
    let mut attempt = CHALLENGES[0].start(7).expect("valid");
    let helper = Script::parse("when node_crashed after 1 s restart n4").expect("valid");
    attempt.run_script(helper).expect("there is room");
    let check = CHALLENGES[0].check(CRASH_OF_N4, &mut attempt).expect("no script runs");
    assert!(check.expect("it exists").text.contains("stay unavailable"));
}

fn unavailable_keys(session: &Session) -> Vec<(u64, u64)> {
    let shards = session.view(false).shards.into_iter();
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
    let shown = failure(1, "wait 1 ms", "If n4 crashes, keys 101–200 stay unavailable");
    assert_eq!(unavailable_keys(&shown), [(101, 200)]);
    let shown = failure(1, "move shard_b n3 n4 n5", "your layout serves");
    assert!(shown.view(false).nodes.iter().map(|it| it.ops_per_second).sum::<u32>() < 310);
    failure(1, "crash n2", "n2 is off. Switch it on first");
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
        let shown = failure(2, commands, "the median latency is");
        assert!(shown.view(false).clients.iter().all(|it| it.latency_ns > 60_000_000));
    }
    failure(2, "split shard_a 175; split shard_b 179; split shard_c 183", "you have made 3");
    failure(2, "split shard_a 179; move shard_b n4", "shard_b needs 3 voters");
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
        "Still to upgrade: n1, n2, n4 and n5.",
    );
    failure(3, "load off", "The clients were stopped");
}

#[test]
fn faster_nodes_are_no_solution() {
    let challenge = &CHALLENGES[1];
    let mut attempt =
        Session::new(&Options { node_capacity: 0, ..challenge.options(7) }).expect("valid");
    act(&mut attempt, "phase 1");
    assert!(
        first_failure(challenge, &attempt).is_some_and(|it| it.0.contains("lacks the options"))
    );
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
    let shown = failure(4, "move shard_a n1 n3 n5", "the median latency near site 2 is");
    assert!(shown.view(false).clients[..4].iter().all(|it| it.latency_ns > 80_000_000));
}
