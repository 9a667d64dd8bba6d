//! Runs that start from given logs: the figures of the Raft paper, its election rule, and states that it cannot reach.

use std::time::Duration;

use shardscope_sim::view::RoleView;
use shardscope_sim::{Options, Run, ScriptFile, Simulation};

use crate::paper_model::Model;

const FIGURES: [&str; 3] = [
    include_str!("../../examples/paper/figure-6.txt"),
    include_str!("../../examples/paper/figure-7.txt"),
    include_str!("../../examples/paper/figure-8.txt"),
];

pub(crate) fn try_run(text: &str) -> Result<Simulation, String> {
    let file = ScriptFile::parse(text).map_err(|it| it.to_string())?;
    let options = file.options_from(&Options::default()).map_err(|it| it.to_string())?;
    let mut run = Simulation::new(&options).expect("the options are valid");
    file.script.run(&mut run, Duration::from_secs(10)).map_err(|it| it.to_string())?;
    Ok(run)
}

fn run(text: &str) -> Simulation {
    let run = try_run(text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert_eq!(run.violations(), [], "{text}");
    run
}

/// The terms in each log.
fn terms(run: &Simulation) -> Vec<Vec<u64>> {
    run.view().logs.iter().map(|log| log.entries.iter().map(|it| it.term).collect()).collect()
}

fn leaders(run: &Simulation) -> Vec<u16> {
    run.view().replicas.iter().filter(|it| it.role == RoleView::Leader).map(|it| it.node).collect()
}

/// The lines of a script before the first one that contains this text.
fn before<'a>(script: &'a str, text: &str) -> &'a str {
    let at = script.find(text).expect(text);
    &script[..script[..at].rfind('\n').expect("it is not the first line")]
}

#[test]
fn each_figure_takes_at_most_25_lines() {
    assert_eq!(FIGURES.map(|it| it.lines().count() <= 25), [true; 3]);
}

#[test]
fn figure_6_has_its_logs_and_its_committed_values() {
    let start = run(before(FIGURES[0], "elect shard_a"));
    let whole = [1, 1, 1, 2, 3, 3, 3, 3];
    assert_eq!(terms(&start), [8, 5, 8, 2, 7].map(|length| &whole[..length]));
    assert_eq!(start.view().replicas[0].applied, 7);
    let end = run(FIGURES[0]);
    assert_eq!(terms(&end), [[1, 1, 1, 2, 3, 3, 3, 3, 4]; 5]);
    let read = end.events_since(0).iter().rev().find_map(|event| match event.kind {
        shardscope_sim::EventKind::Completed { answer, .. } => answer,
        _ => None,
    });
    assert_eq!(read, Some(shardscope_sim::Answer::Value(Some(4))));
}

#[test]
fn figure_7_ends_with_the_log_of_its_leader() {
    assert_eq!(terms(&run(FIGURES[1])), [[1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8]; 7]);
}

#[test]
fn without_the_leader_of_figure_7_three_of_its_followers_can_win() {
    let start = before(FIGURES[1], "elect shard_a");
    let wins = |node: &u16| {
        leaders(&run(&format!("{start}\ncrash n1\nelect shard_a n{node}\nwait 100 ms"))) == [*node]
    };
    assert_eq!((2..=7).filter(wins).collect::<Vec<_>>(), [2, 4, 5]);
}

#[test]
fn figure_8_goes_through_its_parts() {
    let at = |part: &str| terms(&run(before(FIGURES[2], part)));
    assert_eq!(at("# (c)"), [&[1, 2][..], &[1, 2], &[1], &[1], &[1, 3]]);
    assert_eq!(at("# (d)"), [&[1, 2, 4][..], &[1, 2], &[1, 2], &[1], &[1, 3]]);
    assert_eq!(terms(&run(FIGURES[2])), [[1, 3, 5]; 5]);
}

#[test]
fn printed_logs_and_exported_scripts_start_the_same_state_again() {
    let end = run(FIGURES[2]);
    let lines: String = end.logs().iter().map(|line| format!("given {line}\n")).collect();
    assert_eq!(run(&format!("option voters = 5\n{lines}hold_timers")).logs(), end.logs());
    let recording = end.recording();
    assert_eq!(Run::replay(&recording).expect("it replays").simulation().digest(), end.digest());
    let exported = ScriptFile::format_recording(&recording);
    assert_eq!(run(&format!("{exported}wait 3 s")).logs(), end.logs());
}

#[test]
fn a_new_cluster_counts_terms_and_indexes_from_1() {
    let logs = run("after 50 ms write 3 10\nwait 300 ms").logs();
    assert_eq!(logs[1], "n2 log 1 1:3=10 term 1 vote n1 commit 2");
}

#[test]
fn an_unreachable_state_is_refused_with_its_line_and_its_rule() {
    for (lines, line, reason) in [
        ("n1 log 1; n2 log 1 3 2", 2, "never fall"),
        ("n1 log 1 3 term 2", 1, "cannot be in term 2"),
        ("n1 log 1 1 3; n2 log 1 2 3", 2, "Log Matching"),
        ("n1 log 1:3=10; n2 log 1:3=20", 2, "Log Matching"),
        ("n1 log 1 1 2; n2 log 1 2", 2, "Election Safety"),
        ("n1 log 1 2; n2 log 1 term 1; n3 log 1 term 1", 1, "no majority has reached"),
        ("n1 log 1 1 term 2; n2 log 1 1 term 2; n3 log 1 2", 3, "a majority had newer logs"),
        ("n1 log 1; n2 log 2; n3 log 3", 3, "a majority had newer logs"),
        ("n1 log 1 vote n1; n2 vote n2; n3 vote n3", 1, "a majority of the votes"),
        ("n1 term 2 vote n2; n2 term 1", 1, "raises its own term"),
        ("n1 term 2 vote n2; n2 vote n3", 1, "votes for itself"),
        ("n1 log 1 commit 2", 1, "its log ends at 1"),
        ("n1 log 1 1 commit 2; n2 log 1", 1, "only 1 of 3"),
        ("n1 log 1 2 commit 2 term 4; n2 log 1 2; n3 log 1 3", 1, "Leader Completeness"),
        ("n1 log 1; n4 log 1", 2, "set the option voters to 4"),
        ("n1 log 1; n1 log 1", 2, "line 1"),
        ("n1 log 0", 1, "1 to 999"),
        ("n1 log 1:900=1", 1, "key 900"),
        ("n1 logs 1", 1, "unexpected \"logs\""),
    ] {
        let text = format!("given {}\nwait 1 ms", lines.replace("; ", "\ngiven "));
        let error = try_run(&text).err().unwrap_or_else(|| panic!("{lines} is accepted"));
        assert!(
            error.starts_with(&format!("line {line}:")) && error.contains(reason),
            "{lines}: {error}"
        );
    }
}

#[test]
fn in_random_reachable_states_the_nodes_win_that_the_papers_rule_names() {
    let (mut winners, mut losers) = (0, 0);
    for seed in 0..500 {
        let model = Model::random(seed);
        let (servers, start) = (&model.servers, model.script());
        let highest = servers.iter().map(|it| it.term).max().expect("there are servers");
        for (node, server) in (1..).zip(servers) {
            let voters =
                servers.iter().filter(|it| server.is_at_least_as_up_to_date_as(it)).count();
            let can_win = 2 * voters > servers.len();
            // It times out until it is in a term in which nobody has voted.
            let mut simulation = run(&format!("{start}wait 1 ms"));
            let elect =
                shardscope_sim::Script::parse(&format!("elect shard_a n{node}\nwait 15 ms"))
                    .expect("valid");
            for _ in server.term..=highest {
                if leaders(&simulation).is_empty() {
                    elect.run(&mut simulation, Duration::ZERO).expect("it is no leader");
                }
            }
            assert_eq!(leaders(&simulation) == [node], can_win, "n{node}, seed {seed}:\n{start}");
            assert_eq!(simulation.violations(), [], "n{node}, seed {seed}:\n{start}");
            *if can_win { &mut winners } else { &mut losers } += 1;
        }
    }
    assert!(winners > 500 && losers > 400, "{winners} winners, {losers} losers");
}

#[test]
fn with_the_papers_rules_a_leader_that_cannot_hear_blocks_every_write() {
    let script = "option clients = 1\nafter 100 ms cut n2 n1\ncut n3 n1\nwrite 3 10\nwait 10 s";
    let ends = ["", "option paper_rules = on\n"].map(|rules| {
        let end = try_run(&format!("{rules}{script}")).expect("it runs");
        (leaders(&end) == [1], end.view().clients[0].ok, end.violations().first().map(|it| it.id))
    });
    assert_eq!(ends, [(false, 1, None), (true, 0, Some("T1"))]);
}

#[test]
fn a_pre_vote_raises_the_term_only_of_a_node_that_can_win() {
    let start = "given n1 log 1 1\ngiven n2 log 1 1\ngiven n3 log 1\nhold_timers\nafter 10 ms";
    let term_after = |command: &str, node: usize| {
        run(&format!("{start} {command} shard_a n{node}\nwait 50 ms")).view().replicas[node - 1]
            .term
    };
    assert_eq!(
        [term_after("pre_vote", 3), term_after("elect", 3), term_after("pre_vote", 2)],
        [1, 2, 2]
    );
}

#[test]
fn a_pre_vote_that_openraft_would_skip_is_refused() {
    let error = try_run("after 500 ms pre_vote shard_a n2").err().expect("n1 is alive");
    assert!(error.contains("holds no pre-vote"), "{error}");
}

#[test]
fn the_papers_names_mean_the_same() {
    let logs = |lines| run(&format!("{lines}\nhold_timers")).logs();
    assert_eq!(
        logs(
            "given S1 log 1 currentTerm 2 votedFor S1 commitIndex 1\ngiven S2 log 1 votedFor none"
        ),
        logs("given n1 log 1 term 2 vote n1 commit 1\ngiven n2 log 1")
    );
}

#[test]
fn the_writes_of_several_clients_are_in_flight_together() {
    let script = "after 50 ms isolate n1\nwrite 1 10\nclient 2\nwrite 2 20\nwait 50 ms";
    let logs = run(script).logs();
    assert!(logs[0].contains(" 1:1=10") && logs[0].contains(" 1:2=20"), "{logs:?}");
    let error = try_run("option clients = 1\nclient 2").err().expect("there is one client");
    assert!(error.contains("no client 2"), "{error}");
}

#[test]
fn a_negative_term_is_out_of_range() {
    let error = "n1 log 1 term -1".parse::<shardscope_sim::Given>().expect_err("no term");
    assert!(error.starts_with("the term must be 0 to 999, not -1"), "{error}");
}
