//! The puzzles of the course: each can be solved without its rule, and not with it.

use std::time::Duration;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_runtime::runtime::{Runtime, WakeOrder};
use shardscope_sim::{
    Article, Budget, Command, CourseUnit, Futures, NodeId, Options, Recording, Run, Scenario,
    Script, ShardId, Simulation, Truth, Verdict,
};

use crate::lessons::{Harm, harm_in};

fn exercises() -> impl Iterator<Item = Scenario> {
    let names = CourseUnit::all().filter(|it| it.is_exercise);
    names.map(|it| Scenario::named(it.name).expect(it.name))
}

fn puzzles() -> impl Iterator<Item = Scenario> {
    exercises().filter(|it| it.options(7).plant.is_some())
}

fn verdict(run: &Simulation) -> Verdict {
    Verdict::of_goals(&mut Futures::by_replays(run)).expect("it is the reader's turn")
}

/// Judges the events of a replay, with other code than the goal.
fn is_harmed(recording: &Recording) -> bool {
    let mut replay = Run::from_recording(recording).expect("valid");
    replay.simulation().log().trace().keep_after(0);
    replay.advance(recording.end_target(), Default::default(), || true).expect("it replays");
    let harm = harm_in(&replay.simulation().log().trace().since(0, usize::MAX));
    matches!(harm, Some(Harm::OldValue | Harm::NoValue))
}

#[test]
fn each_solution_harms_the_client_and_fails_with_the_rule_on() {
    assert_eq!(puzzles().count(), 7);
    for (puzzle, seed) in puzzles().flat_map(|it| (1..=20).map(move |seed| (it.clone(), seed))) {
        let name = format!("{}, seed {seed}", puzzle.name());
        let solved = puzzle.after_solution(seed).expect(&name).expect("it has a solution");
        assert_eq!(verdict(&solved).failure(), None, "{name}");
        assert!(is_harmed(&solved.recording()), "{name}");

        let with_rule = solved.with_rule().expect("it is the reader's turn");
        let recording = Recording::from_text(&with_rule.recording).expect("valid");
        let replay = Run::replay(&recording).expect("it replays");
        assert_eq!(verdict(replay.simulation()).checks[0].truth, Some(Truth::False), "{name}");
        assert!(!is_harmed(&recording), "{name}");
        assert_eq!(replay.simulation().violations(), [], "{name}");
        assert!(with_rule.text.starts_with("Raft stops you at move"), "{name}: {}", with_rule.text);
    }
}

#[test]
fn the_replay_with_the_rule_names_the_move_that_raft_stops() {
    let solved = Scenario::named("lose-a-write").and_then(|it| it.after_solution(7).ok()?);
    assert_eq!(
        solved.expect("it has a solution").with_rule().expect("it is the reader's turn").text,
        "Raft stops you at move 2, “Write 20 to key 3”.\nWithout the rule: The client's write of 20 is done.\n\
         With it: The client's write of 20 has no answer yet.\nAfter all moves: The client has read 20 from key 3."
    );
}

/// The page pauses at an answer, so the next move comes before the slower run with the rule has that answer.
#[test]
fn harmless_moves_before_the_solution_are_not_what_raft_stops() {
    let solution = "separate groups=n1/n2,n3\nafter 700 ms write 3 30\nafter 700 ms elect shard_a n2\nafter 100 ms read 3\nwait 2 s";
    for (harmless, number) in [
        ("write 3 20\nwhen completed mark", 3),
        ("read 3\nwhen completed write 3 20\nwhen completed read 3\nwhen completed mark", 5),
        // With the rule, this write only waits until the wall is gone.
        ("separate groups=n1/n2,n3\nafter 100 ms write 3 20\nafter 100 ms heal\nwait 2 s", 5),
    ] {
        let mut run =
            Simulation::at_turn(&Scenario::named("lose-a-write").expect("it exists").options(7))
                .expect("valid");
        Script::parse(&format!("{harmless}\n{solution}"))
            .expect("valid")
            .run(&mut run, Duration::from_secs(5))
            .expect(harmless);
        assert_eq!(verdict(&run).failure(), None, "{harmless}");
        let text = run.with_rule().expect("it is the reader's turn").text;
        assert!(
            text.starts_with(&format!("Raft stops you at move {number}, “Write 30 to key 3”.")),
            "{harmless}: {text}"
        );
    }
}

#[test]
fn a_lost_attempt_is_named_and_no_step_of_a_solution_is() {
    for (name, moves, told) in [
        (
            "forgetful-voter",
            "write 3 20\nafter 700 ms crash n2\nafter 700 ms heal\nwait 700 ms",
            "n1 no longer believes",
        ),
        ("figure-8", "heal\nwait 700 ms", "Entry 2 is safe now"),
    ] {
        let puzzle = Scenario::named(name).expect(name);
        let mut run = Simulation::at_turn(&puzzle.options(7)).expect("valid");
        Script::parse(moves).expect(moves).run(&mut run, Duration::ZERO).expect(moves);
        assert!(verdict(&run).dead_end.starts_with(told), "{name}: {:?}", verdict(&run));

        let solution = puzzle
            .shared_text()
            .split("```")
            .find_map(|it| it.strip_prefix("solution"))
            .expect(name);
        let mut run = Simulation::at_turn(&puzzle.options(7)).expect("valid");
        for line in solution.lines() {
            Script::parse(line).expect(line).run(&mut run, Duration::ZERO).expect(line);
            assert_eq!(verdict(&run).dead_end, "", "{name}: {line}");
        }
        assert!(verdict(&run).is_solved, "{name}");
    }
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn no_exercise_has_a_mistake() {
    for (exercise, seed) in exercises().flat_map(|it| [7, 8].map(|seed| (it.clone(), seed))) {
        assert_eq!(Article::play(&exercise, seed).mistake, "", "{}, seed {seed}", exercise.name());
    }
}

/// What a reader can click in a puzzle, in the words of a script.
fn random_move(nodes: u64, value: usize, below: &mut dyn FnMut(u64) -> u64) -> String {
    let (node, left) = (1 + below(nodes), 1 + below(nodes - 1));
    let side =
        |first, last| (first..=last).map(|it| format!("n{it}")).collect::<Vec<_>>().join(",");
    let moves = [
        format!("crash n{node}"),
        format!("restart n{node}"),
        format!("restart n{node}"),
        format!("elect shard_a n{node}"),
        format!("elect shard_a n{node}"),
        format!("heal\nseparate groups={}/{}", side(1, left), side(left + 1, nodes)),
        "heal".into(),
        format!("write 3 {value}"),
        "read 3".into(),
        format!("hold_disk n{node}"),
        format!("release_disk n{node}"),
        format!("cut_off n{node} from=clients"),
        "split shard_a 3".into(),
    ];
    moves[below(moves.len() as u64) as usize].clone()
}

fn play_at_random(options: &Options) -> Simulation {
    let mut rng = Runtime::new(options.seed, WakeOrder::Fifo).rng("moves", &[]);
    let mut run = Simulation::at_turn(options).expect("valid");
    for value in 20..80 {
        let line = random_move(options.nodes.into(), value, &mut |bound| rng.below(bound));
        for command in
            Script::parse(&line).expect(&line).steps.into_iter().filter_map(|it| it.command)
        {
            if let Command::Elect { node, .. } = command {
                run.advance(run.time_until_election(ShardId(1), node), Budget::UNBOUNDED);
            }
            if run.check_move(&command).is_ok() && run.submit(command).is_ok() {
                run.advance(Duration::from_millis(700 * rng.below(2) + 15), Budget::UNBOUNDED);
            }
        }
    }
    run
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn no_random_moves_solve_a_puzzle_with_the_rule_on() {
    for (puzzle, seed) in puzzles().flat_map(|it| (1..=30).map(move |seed| (it.clone(), seed))) {
        let run = play_at_random(&Options { plant: None, ..puzzle.options(seed) });
        assert_eq!(
            verdict(&run).checks[0].truth,
            Some(Truth::False),
            "{}, seed {seed}",
            puzzle.name()
        );
    }
}

#[test]
fn only_the_tools_of_a_goal_are_allowed_and_only_in_the_readers_turn() {
    let options = Scenario::named("lose-a-write").expect("it exists").options(7);
    let (crash, lose) = (Command::Crash { node: NodeId(1) }, Command::LoseDisk { node: NodeId(1) });
    let early = Simulation::new(&options).expect("valid").check_move(&crash);
    assert!(early.is_err_and(|it| it.contains("has not begun")));
    let mut run = Simulation::at_turn(&options).expect("valid");
    assert_eq!(run.check_move(&crash), Ok(()));
    assert!(run.check_move(&lose).is_err());
    run.submit(lose).expect("a script can give it");
    assert!(verdict(&run).problem.contains("not allowed"));
}

#[test]
fn a_link_without_the_last_mark_still_reaches_the_readers_turn() {
    let options: Options = Scenario::named("challenge-sites").expect("it exists").options(7);
    let mut run = Simulation::new(&options).expect("valid");
    let script = Script::parse("phase 1\nafter 1 s move shard_a n1 n3 n5").expect("valid");
    script.run(&mut run, Duration::from_secs(10)).expect("it runs");
    let verdict = Verdict::of_goals(&mut Futures::with_outcomes(&run, Vec::new()));
    assert_eq!(verdict.expect("it is the reader's turn").moves.len(), 1);
}
