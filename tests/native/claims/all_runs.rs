//! Claims about all runs, against an enumeration of the paper's figure 2.

use std::collections::BTreeSet;

use shardscope_engine::cluster::SimulatedCluster as _;

use super::Is::{False, True, Undecided};
use super::figure_2::{Bounds, Log, elections, reachable, state_of};
use super::{assert_claims, truth};
use crate::given::try_run;

/// The lines of `given` or of `impossible`.
fn lines(logs: &[Log]) -> Vec<String> {
    (1..).zip(logs).map(|(node, log)| format!("n{node} log {log:?}")).collect()
}

/// The sets of logs that three nodes can have, each in order. Two later terms can spread and replace entries.
fn possible_logs(Bounds { entries, term }: Bounds) -> BTreeSet<Vec<Log>> {
    let states = reachable(state_of(&vec![Log::new(); 3]), Bounds { entries, term: term + 2 });
    let sets =
        states.into_iter().map(|state| state.into_iter().map(|it| it.log).collect::<Vec<_>>());
    sets.filter(|logs| logs.iter().flatten().all(|it| *it <= term)).collect()
}

/// Tries each set of logs in each order. Returns the number of possible sets.
fn compare_impossible(bounds: Bounds) -> usize {
    let mut logs = vec![Log::new()];
    for at in 0.. {
        let Some(log) = logs.get(at).filter(|it| it.len() < bounds.entries).cloned() else { break };
        logs.extend(
            (log.last().copied().unwrap_or(1)..=bounds.term)
                .map(|term| [&log[..], &[term]].concat()),
        );
    }
    let (possible, run) = (possible_logs(bounds), try_run("wait 1 ms").expect("it runs"));
    for number in 0..logs.len().pow(3) {
        let set = [0, 1, 2].map(|digit| logs[number / logs.len().pow(digit) % logs.len()].clone());
        let mut sorted = set.to_vec();
        sorted.sort();
        let (is_possible, lines) = (possible.contains(&sorted), lines(&set));
        let claim = format!("impossible {}", lines.join("; "));
        assert_eq!(
            truth(&run, &claim),
            if is_possible { False } else { True },
            "{claim}: {:?}",
            run.expect(&claim)
        );
        if is_possible {
            let script = format!("given {}\nwait 1 ms", lines.join("\ngiven "));
            assert_eq!(try_run(&script).err(), None, "{script}");
        }
    }
    possible.len()
}

fn compare_searches(bounds: Bounds) {
    for logs in possible_logs(bounds) {
        let script = format!("given {}\nhold_timers\nwait 1 ms", lines(&logs).join("\ngiven "));
        let (run, start) = (try_run(&script).expect(&script), state_of(&logs));
        let term = start[0].term;
        let expect = |claim: String, holds: bool| {
            let expected = if holds { True } else { False };
            assert_eq!(
                truth(&run, &claim),
                expected,
                "{claim}: {:?}\n{script}",
                run.expect(&claim)
            );
        };
        for at in 0..3 {
            expect(format!("n{} can win", at + 1), !elections(&start, at, term + 1).is_empty());
        }
        let futures = reachable(start, Bounds { entries: bounds.entries + 1, term: term + 3 });
        let entries = logs.iter().flat_map(|log| log.iter().copied().enumerate());
        for (at, term) in entries.collect::<BTreeSet<_>>() {
            let can_be_lost =
                futures.iter().any(|state| state.iter().all(|it| it.log.get(at) != Some(&term)));
            expect(format!("entry {} of term {term} can be lost", at + 1), can_be_lost);
        }
    }
}

#[test]
fn impossible_and_the_searches_agree_with_figure_2_for_short_logs() {
    assert!(compare_impossible(Bounds { entries: 2, term: 2 }) > 30);
    compare_searches(Bounds { entries: 1, term: 3 });
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn impossible_agrees_with_figure_2_for_three_entries_and_three_terms() {
    assert_eq!(compare_impossible(Bounds { entries: 3, term: 3 }), 589);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn the_searches_agree_with_figure_2_for_three_entries_and_three_terms() {
    compare_searches(Bounds { entries: 3, term: 3 });
}

#[test]
fn logs_that_need_a_later_leader_are_possible_and_start_in_its_term() {
    let run = assert_claims(
        "given n1 log 1 2; given n2 log 1 2; given n3 log 1 3; hold_timers",
        &[
            ("impossible n1 log 1 2; n2 log 1 2; n3 log 1 3", False),
            ("impossible n1 log 1; n2 log 2; n3 log 3", True),
        ],
    );
    assert_eq!(run.logs()[0], "n1 log 1 2 term 4");
}

#[test]
fn impossible_reads_terms_votes_and_commit_indexes() {
    assert_claims(
        "wait 1 ms",
        &[
            ("impossible n1 log 1 2 term 3; n2 log 1 2 term 3; n3 log 1 3", True),
            ("impossible n1 log 1 2 commit 2; n2 log 1 2; n3 log 1 3", True),
            ("impossible n1 log 1 2 commit 2; n2 log 1 2 vote n1; n3 log 1 commit 1", False),
            // The claim is about the three voters.
            ("impossible n4 log 1", Undecided),
        ],
    );
}

#[test]
fn an_entry_can_be_lost_through_a_partial_append() {
    let logs = "option nodes = 5; option voters = 5; given n1 log 1 1 4 4 6 term 6; given n2 log 2 term 3; \
                given n3 log 1 5 5 term 5; given n4 log 1 1 4 4 6 term 6; given n5 log 1 1 term 6; hold_timers; wait 10 ms";
    assert_claims(logs, &[("entry 1 of term 1 can be lost", True), ("n2 can win", False)]);
}

#[test]
fn both_searches_let_a_crash_lose_what_is_not_flushed() {
    assert_claims(
        "hold_timers; wait 200 ms; isolate n3; hold_disk n2; write 3 10; wait 100 ms",
        &[("entry 2 of n1 can be lost", True), ("n3 can win", True)],
    );
}

#[test]
fn a_node_that_is_down_neither_wins_nor_votes_unless_the_claim_restarts_it() {
    let script = "option voters = 5; given n1 log 1 1; given n2 log 1; given n3 log 1; given n4 log 1; given n5 log 1; \
                  hold_timers; after 100 ms crash n4; crash n5";
    let run = assert_claims(
        script,
        &[
            ("n1 can win", True),
            ("n2 can win", False),
            ("n4 can win", False),
            ("n2 can win after restarts", True),
            ("n4 can win after restarts", True),
            ("entry 2 of n1 can be lost", True),
        ],
    );
    for (claim, assumed) in [
        ("n2 can win", "n4 and n5 stay down"),
        ("not entry 2 of n1 can be lost", "n4 and n5 can restart"),
    ] {
        let reason = run.expect(claim).expect_err(claim);
        assert!(reason.contains(assumed), "{reason}");
    }
}
