//! "Who can win?" and "Can this entry be lost?", against an independent model of the Raft paper.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use shardscope_runtime::runtime::{Runtime, WakeOrder};
use shardscope_sim::view::RoleView;
use shardscope_sim::{Check, Futures, Options, Script, ScriptFile, Simulation, Truth, Verdict};

use crate::paper_model::Model;

fn run(text: &str) -> Simulation {
    let file = ScriptFile::parse(text).expect(text);
    let mut run =
        Simulation::new(&file.options_from(&Options::default()).expect(text)).expect(text);
    file.script.run(&mut run, Duration::from_secs(1)).expect(text);
    run
}

fn ask(run: &Simulation, claim: &str) -> Check {
    Verdict::of_claims(&[claim], &mut Futures::by_replays(run)).expect(claim).checks.remove(0)
}

/// `None` if the claim is undecided.
fn holds(answer: &Check) -> Option<bool> {
    (answer.truth != Some(Truth::Undecided)).then(|| answer.holds())
}

/// The terms in the log of a node, if it leads after the script that an answer has.
fn log_of_winner(start: &str, answer: &Check) -> (u16, Vec<u64>) {
    let end = run(&format!("{start}\n{}", answer.script));
    let view = end.view();
    let leaders = view.replicas.iter().filter(|it| it.role == RoleView::Leader);
    let leader = leaders.max_by_key(|it| it.term).expect("somebody has won").node;
    let logs = end.small_cluster_logs().expect("it is small");
    (leader, logs[usize::from(leader) - 1].terms.clone())
}

/// Returns how often each answer was no, yes, and yes only with a second election.
fn compare(model: &Model) -> [u32; 3] {
    let start = format!("option entries_per_append = 1\n{}wait 1 ms", model.script());
    let (now, mut counts) = (run(&start), [0; 3]);
    for (at, node) in (1..=model.servers.len() as u16).enumerate() {
        let (answer, can_win) =
            (ask(&now, &format!("n{node} can win")), model.after_win(at).is_some());
        assert_eq!(holds(&answer), Some(can_win), "n{node}: {}\n{start}", answer.text);
        assert!(!can_win || log_of_winner(&start, &answer).0 == node, "n{node}:\n{start}");
        counts[usize::from(can_win)] += 1;
    }
    let entries = model.servers.iter().flat_map(|it| (1..).zip(it.log.iter().copied()));
    for (index, term) in entries.collect::<BTreeSet<(usize, u64)>>() {
        let answer = ask(&now, &format!("entry {index} of term {term} can be lost"));
        let elections = model.elections_to_lose(index, term);
        assert_eq!(
            holds(&answer),
            Some(elections.is_some()),
            "{elections:?}: {}\n{start}",
            answer.text
        );
        let is_kept = || log_of_winner(&start, &answer).1.get(index - 1) == Some(&term);
        assert!(elections.is_none() || !is_kept(), "entry {index}:\n{start}");
        counts[elections.unwrap_or(0) as usize] += 1;
    }
    counts
}

fn compare_random_states(seeds: Range<u64>) {
    let states = seeds.end - seeds.start;
    let counts = seeds.map(|seed| compare(&Model::random(seed)));
    let [no, yes, _] = counts.fold([0; 3], |sum, it| [0, 1, 2].map(|at| sum[at] + it[at]));
    assert!(u64::from(no.min(yes)) > states, "{no} times no, {yes} times yes");
}

#[test]
fn the_search_agrees_with_the_model() {
    compare_random_states(0..10);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn the_search_agrees_with_the_model_on_500_states() {
    compare_random_states(0..500);
}

/// n1 or n2 wins first. n1 shortens the log of n2, which can then vote for n3.
#[test]
fn an_entry_can_need_two_elections_to_be_lost() {
    let logs = [vec![1, 2, 2, 5], vec![1, 2, 4], vec![1, 3], vec![1], vec![1, 2, 2, 5]];
    assert!(compare(&Model::of_logs(&logs))[2] > 0);
}

/// n7 wins first. When n3 refuses its message, it deletes its entry of term 4, and can then vote for n1.
#[test]
fn a_refusal_can_shorten_a_log_before_the_second_election() {
    let logs = [vec![2], vec![], vec![1, 4], vec![], vec![1, 4], vec![1, 4], vec![1, 3]];
    assert_eq!(Model::of_logs(&logs).elections_to_lose(1, 1), Some(2));
    compare(&Model::of_logs(&logs));
}

#[test]
fn a_search_begins_at_any_moment() {
    let start = "option nodes = 5\noption voters = 5\nafter 100 ms crash n5\nseparate groups=n1,n2/n3,n4,n5\n\
                 after 10 ms write 3 10\nafter 50 ms pause n3\nhold_disk n4";
    let now = run(start);
    for node in 1..=5 {
        let answer = ask(&now, &format!("n{node} can win after restarts"));
        assert_eq!((holds(&answer), log_of_winner(start, &answer).0), (Some(true), node));
    }
    let lost = ask(&now, "entry 2 of n1 can be lost");
    assert_eq!(log_of_winner(start, &lost).1[..2], [1, 2]);
    assert_eq!(holds(&ask(&now, "entry 1 of n1 can be lost")), Some(false));
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn after_random_faults_the_nodes_can_win_that_the_model_names() {
    for seed in 0..60 {
        let (mut rng, start) = (
            Runtime::new(seed, WakeOrder::Fifo).rng("faults", &[]),
            "option voters = 5\nhold_timers",
        );
        let mut now = run(&format!("option seed = {seed}\n{start}"));
        for _ in 0..12 {
            let (node, other) = (1 + rng.below(5), 1 + rng.below(5));
            let faults = [
                "crash #",
                "restart #",
                "isolate #",
                "slow_disk # flush_latency_ns=3ms",
                "pause #",
                "elect shard_a #",
                "write 3 1",
                "heal",
                &format!("hold # n{other}"),
            ];
            let line = faults[rng.index(faults.len())].replace('#', &format!("n{node}"));
            let script = Script::parse(&format!("{line}\nwait {} ms", [20, 1500][rng.index(2)]))
                .expect(&line);
            // A fault that does not fit the moment is left out.
            drop(script.run(&mut now, Duration::ZERO));
        }
        let logs: Vec<_> =
            now.small_cluster_logs().expect("it is small").into_iter().map(|it| it.terms).collect();
        for at in 0..5 {
            let answer = ask(&now, &format!("n{} can win after restarts", at + 1));
            let can_win = Model::of_logs(&logs).after_win(at).is_some();
            assert_eq!(holds(&answer), Some(can_win), "seed {seed}: {logs:?} {}", answer.text);
        }
    }
}

#[test]
fn a_no_says_why_and_a_yes_has_no_needless_move() {
    let start =
        "option nodes = 3\nafter 100 ms isolate n3\nwrite 3 10\nafter 100 ms heal\nhold_timers";
    let now = run(start);
    let Check { text, assumed, .. } = ask(&now, "n3 can win");
    assert_eq!(text, "n3 gets no majority: n1 and n2 have newer logs.");
    assert_eq!(assumed, "This assumes that n1 sends no more entries.");
    let script = ask(&now, "n2 can win").script;
    let moves: Vec<_> = script.lines().filter(|it| !it.starts_with("wait")).collect();
    assert_eq!(moves, ["isolate n1", "elect shard_a n2"]);
}

/// OpenRaft would panic if n3 really won.
#[test]
fn without_the_check_of_logs_a_node_can_win_that_lacks_a_committed_entry() {
    let now = run(
        "option plant = vote-ignores-log\nhold_timers\nafter 100 ms isolate n3\nwrite 3 10\nwait 500 ms",
    );
    for claim in ["n3 can win", "entry 2 of n1 can be lost"] {
        let answer = ask(&now, claim);
        assert!(answer.holds() && answer.assumed.contains("that rule is off"), "{answer:?}");
    }
}

#[test]
fn a_node_with_a_slow_disk_can_win() {
    let start = "hold_timers\nafter 100 ms slow_disk n2 flush_latency_ns=900ms\nisolate n1";
    assert_eq!(log_of_winner(start, &ask(&run(start), "n2 can win")).0, 2);
}

#[test]
fn a_crash_loses_an_entry_that_is_not_flushed() {
    let start = "option nodes = 3\nafter 100 ms hold_disk n2\nhold_disk n3\nwrite 3 10\nwait 50 ms";
    assert_eq!(holds(&ask(&run(start), "entry 2 of n3 can be lost")), Some(true));
}
