//! Shares runs as recordings and as tests, replays recordings of another build, and compares
//! branches.

use std::time::Duration;

use shardscope_sim::view::{NodeStatus, OperationStatus};
use shardscope_sim::{
    Command, NodeId, Options, Recording, Run, Script, SeekTarget, Session, Simulation,
    TestAssertions,
};

use crate::branches::{advance_to, rerun_branch_to};
use crate::golden::compare_with_golden;
#[path = "../golden/copied_test.rs"]
mod copied_test;

const MS: u64 = 1_000_000;

/// A split, followed by a crash of n1.
fn with_a_crash() -> Session {
    let mut session = Session::new(&Options::seeded(7)).expect("valid");
    session.submit(Command::NextPhase).expect("it is the first");
    advance_to(&mut session, SeekTarget::Time(1_500 * MS));
    session.submit(Command::NextPhase).expect("the one before is complete");
    advance_to(&mut session, SeekTarget::Time(1_700 * MS));
    session.submit(Command::Crash { node: NodeId(1) }).expect("it is up");
    advance_to(&mut session, SeekTarget::Time(2_500 * MS));
    session
}

fn by_another_build(recording: &Recording) -> Recording {
    let build = recording.build.replace("shardscope", "shardscape");
    Recording { build, ..recording.clone() }
}

/// If the run diverges, it reports the last checkpoint that still matched.
#[test]
fn a_recording_of_another_build_replays_up_to_the_first_difference() {
    let ours = with_a_crash().recording();
    let same = Run::replay(&by_another_build(&ours)).expect("as recorded");
    assert_eq!((same.diverged_after_ns(), same.simulation().digest()), (None, ours.end.digest));

    let mut theirs = by_another_build(&ours);
    let half = theirs.checkpoints.len() / 2;
    for checkpoint in &mut theirs.checkpoints[half..] {
        checkpoint.digest = ours.end.digest;
    }
    let other = Run::replay(&theirs).expect("its commands make sense");
    assert_eq!(other.diverged_after_ns(), Some(theirs.checkpoints[half - 1].time_ns));

    // A command that is impossible here was possible in the other build.
    let mut odd = by_another_build(&ours);
    odd.commands[2].command = Command::Restart { node: NodeId(1) };
    let other = Run::replay(&odd).expect("the command is skipped");
    assert!(other.diverged_after_ns().is_some_and(|at| at <= odd.commands[2].time_ns));
    odd.build = Recording::this_build();
    assert!(Run::replay(&odd).is_err(), "of this build, it is damaged");
}

/// Here the phases take longer than in the recording, and more timers fire.
#[test]
fn a_recording_of_another_build_runs_all_its_commands_to_its_end() {
    let mut run = Simulation::new(&Options::seeded(7)).expect("valid");
    let script = Script::parse("phase 4\nafter 1 s crash n5").expect("valid");
    script.run(&mut run, Duration::from_secs(10)).expect("accepted");
    let mut theirs = by_another_build(&run.recording());
    (theirs.options.flush_latency_ns, theirs.options.heartbeat_ms) = (2 * MS, 15);
    let replayed = Run::replay(&theirs).expect("it opens").into_simulation();
    assert_eq!((replayed.phase(), replayed.time()), (4, run.time()));
    assert!(!replayed.view().nodes[4].is_up());

    theirs.commands[3].command = Command::Restart { node: NodeId(1) };
    let replayed = Run::replay(&theirs).expect("the command is skipped").into_simulation();
    assert!(!replayed.view().nodes[4].is_up());
}

#[test]
fn a_recording_contains_the_whole_branch_after_a_step_back() {
    let mut session = with_a_crash();
    let whole = session.recording();
    rerun_branch_to(&mut session, 0, SeekTarget::Time(1_600 * MS));
    assert_eq!(session.recording(), whole);
    assert_eq!(session.run().simulation().recording().commands.len(), 2);
}

/// The old branch is kept.
#[test]
fn undoing_a_command_opens_a_new_branch() {
    let mut session = with_a_crash();
    let before = session.before_last_command().expect("n1 crashed");
    rerun_branch_to(&mut session, 0, before);
    assert_eq!(session.run().simulation().time(), at(1_700));
    session.branch_without_later_commands().expect("there is room for a branch");
    advance_to(&mut session, SeekTarget::Time(2_500 * MS));
    let branches = session.branches();
    let names = branches.iter().map(|b| (b.name.as_str(), b.outcome.outage_ns > 300 * MS));
    let names: Vec<_> = names.collect();
    assert_eq!(names, [("Original run", true), ("Without “Crash n1” (1.700 s)", false)]);
}

/// Events that happen on both branches are listed with both times.
#[test]
fn a_comparison_begins_with_the_first_different_command() {
    let mut session = with_a_crash();
    rerun_branch_to(&mut session, 0, SeekTarget::Time(1_600 * MS));
    session.submit(Command::Crash { node: NodeId(2) }).expect("it is up");
    advance_to(&mut session, SeekTarget::Time(2_500 * MS));
    let difference = session.compare(0).expect("it is there");
    let first = &difference.rows[0];
    assert_eq!(first.at_ns, [Some(1_600 * MS), None]);
    assert!(first.texts[0].starts_with("n2 crashed"), "{first:?}");
    assert!(difference.rows.iter().any(|row| row.texts[1].starts_with("n1 crashed")));
    assert!(difference.outcomes[0].outage_ns < difference.outcomes[1].outage_ns);
    assert!(session.compare(9).is_err());
}

fn at(ms: u64) -> shardscope_sim::Time {
    shardscope_sim::Time::ZERO + Duration::from_millis(ms)
}

/// The exported file has every assertion. This test compiles and runs it, too.
#[test]
fn the_exported_rust_test_is_up_to_date() {
    let session = with_a_crash();
    let mut recording = session.recording();
    // The build id changes with every source change.
    recording.build = "shardscope".into();
    let outcome = session.run().simulation().outcome();
    let operations = session.run().simulation().operations(1_000 * MS).operations;
    let answered = operations.iter().find(|operation| operation.fate == OperationStatus::Done);
    let assertions = TestAssertions {
        answered: answered.map(|operation| (operation.client, operation.serial)),
        same_digest: true,
        ..TestAssertions::from_outcome(Some(outcome))
    };
    compare_with_golden("copied_test.rs", &recording.to_rust_test_with(assertions));
}

/// The first published page has saved this recording. Its digest holds only for that build.
#[test]
fn a_recording_of_the_first_version_replays() {
    let text = include_str!("../golden/first_recording.json");
    let recording = Recording::from_text(text).expect("it is intact");
    let run = Run::replay(&recording).expect("no command is refused");
    let view = run.simulation().view();
    assert_eq!((view.shards.len(), view.nodes[0].status), (2, NodeStatus::Down));
}
