//! Seeking in time and switching branches. Every path to a moment leads to the same state, and a command in the past
//! opens a new branch.
//!
//! An event can be traced to the command or timeout that caused it, even if a split, a move or a merge shares its
//! messages with client writes. An election timeout or a step-down is traced to the fault that stopped the first
//! missing message. `sim/src/tests/causes.rs` tests the details. The chain is inferred from messages and timers, so it
//! has limits:
//!
//! - Each step has one cause, even if several were needed.
//! - Where work overlaps, as in one flush or in the orders for two shards, a step can name the wrong message. The page
//!   says so.
//! - A chain can stop at a heartbeat, a report, a leader's own decision to hand over, or the command that released a
//!   delayed event.

use crate::run::gallery;
use shardscope_sim::{
    BranchView, Budget, Command, Condition, Digest, Key, NodeId, Options, Run, Script, SeekTarget,
    Session, Simulation, StopConditions, StopReason,
};
use std::time::Duration;

const N1: NodeId = NodeId(1);
const MS: u64 = 1_000_000;

fn new_session() -> Session {
    Session::new(&Options::seeded(7)).expect("valid")
}

/// Advances to a moment ahead, and returns the digest there.
pub(crate) fn advance_to(session: &mut Session, target: SeekTarget) -> Digest {
    let stop =
        session.advance(target, StopConditions::default(), || true).expect("nothing is refused");
    assert_eq!(stop, StopReason::TargetReached);
    session.run().simulation().digest()
}

/// Runs the branch again from its start, as native builds have no keyframes.
pub(crate) fn rerun_branch_to(session: &mut Session, branch: u32, target: SeekTarget) -> Digest {
    let stop = session.rerun_to(branch, target).expect("nothing is refused");
    assert_eq!(stop, StopReason::TargetReached);
    session.run().simulation().digest()
}

/// The slices end at random moments, when the time runs out, and at each event.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_scenario_gives_the_same_run_in_small_slices() {
    for scenario in gallery() {
        let options = scenario.options(7);
        let mut whole = Simulation::new(&options).expect("valid");
        let script = Script::parse(scenario.script()).expect("valid script");
        script.run(&mut whole, Duration::from_secs(60)).expect("accepted");
        let mut run = Run::new(&options).expect("valid");
        let (mut looks, mut time_ns) = (0, 0);
        while run.is_running_script() {
            time_ns += 7_300_001;
            let stops =
                StopConditions { at_phase_end: true, at_findings: true, at_events: looks % 2 == 0 };
            let enough = || {
                looks += 1;
                looks % 3 != 0
            };
            run.advance(SeekTarget::Time(time_ns), stops, enough).expect("accepted");
            time_ns = run.simulation().time().as_nanos();
        }
        assert_eq!(run.simulation().digest(), whole.digest(), "{}", scenario.name());
    }
}

/// The transfer waits until placement has started, and is then sent at the end of some step.
#[test]
fn a_postponed_command_gives_the_same_run_in_small_slices() {
    let start = "wait 1 s\ncrash_placement\nrestart_placement\ntransfer_leader shard_a n2\n";
    let digest = |waits: &str| {
        let mut simulation = Simulation::new(&Options::seeded(7)).expect("valid");
        let script = Script::parse(&format!("{start}{waits}")).expect("valid script");
        script.run(&mut simulation, Duration::from_secs(60)).expect("accepted");
        simulation.digest()
    };
    assert_eq!(digest(&"wait 500 us\n".repeat(600)), digest("wait 300 ms"));
}

/// The new branch is named after the command. Moving back and forth on a branch repeats it exactly.
#[test]
fn a_command_in_the_past_opens_a_branch_and_keeps_the_old_one() {
    let mut session = new_session();
    session.submit(Command::NextPhase).expect("it is the first");
    advance_to(&mut session, SeekTarget::Time(2_000 * MS));
    session.submit(Command::Crash { node: N1 }).expect("it is up");
    let first = advance_to(&mut session, SeekTarget::Time(4_000 * MS));
    let head = session.head();
    let drawn = session.timeline();

    rerun_branch_to(&mut session, 0, SeekTarget::Time(2_000 * MS));
    assert!(session.is_in_past());
    assert_eq!(session.run().simulation().view().nodes[0].starts, 1, "it crashes later");
    let ahead = session.timeline();
    assert_eq!(
        (&ahead.marks, &ahead.changes),
        (&drawn.marks, &drawn.changes),
        "the timeline shows later events"
    );
    assert_eq!(advance_to(&mut session, SeekTarget::Moment(head)), first, "the same events follow");

    rerun_branch_to(&mut session, 0, SeekTarget::Time(2_000 * MS));
    let refused = session.submit(Command::Restart { node: N1 });
    assert!(refused.is_err() && session.tree().branches().len() == 1, "nothing has changed");
    session.submit(Command::Crash { node: NodeId(2) }).expect("it is up");
    let second = advance_to(&mut session, SeekTarget::Time(4_000 * MS));
    assert_ne!(second, first);
    let other = session.head();
    let names = |session: &Session| -> Vec<(String, bool)> {
        session.branches().into_iter().map(|b| (b.name, b.current)).collect()
    };
    let act = "Crash n2 (2.000 s)".to_owned();
    assert_eq!(names(&session), [("Original run".into(), false), (act.clone(), true)]);

    assert_eq!(rerun_branch_to(&mut session, 0, SeekTarget::Moment(head)), first);
    assert_eq!(names(&session), [("Original run".into(), true), (act, false)]);
    assert_eq!(rerun_branch_to(&mut session, 1, SeekTarget::Moment(other)), second);
    assert!(session.tree_mut().remove(1).is_err(), "the run is on it");
    assert!(session.rerun_to(7, SeekTarget::Time(0)).is_err(), "there is none");
    let [first, second] = &session.branches()[..] else { panic!("two branches") };
    assert!(first.outcome.outage_ns > 1_000 * MS, "the leader crashed: {:?}", first.outcome);
    assert!(second.outcome.outage_ns < 1_000 * MS, "a follower did: {:?}", second.outcome);
    let longest = |branch: &BranchView| branch.gaps.iter().map(|(from, to)| to - from).max();
    assert!(longest(first) > Some(1_000 * MS) && longest(second) < Some(1_000 * MS), "{first:?}");
}

/// A script that was started in the middle of a run starts again at the same moment, and submits each command once.
#[test]
fn a_step_back_before_a_script_repeats_the_script() {
    let mut session = new_session();
    advance_to(&mut session, SeekTarget::Time(500 * MS));
    let script =
        Script::parse("phase 1\nafter 20 ms crash n2\nafter 1 s restart n2").expect("valid script");
    session.run_script(script).expect("there is room");
    advance_to(&mut session, SeekTarget::Time(1_000 * MS));
    session.submit(Command::Read { key: Key(3) }).expect("it is a key");
    let end = advance_to(&mut session, SeekTarget::Time(6_000 * MS));
    let head = session.head();
    assert_eq!(head.commands, 4);
    for at in [100, 700, 1_000, 1_500, 5_000] {
        rerun_branch_to(&mut session, 0, SeekTarget::Time(at * MS));
        assert_eq!(advance_to(&mut session, SeekTarget::Moment(head)), end, "from {at} ms");
    }
}

#[test]
fn a_step_back_keeps_a_script_that_has_not_given_a_command_yet() {
    let mut session = new_session();
    advance_to(&mut session, SeekTarget::Time(500 * MS));
    session
        .run_script(Script::parse("after 20 ms crash n2").expect("valid script"))
        .expect("there is room");
    let head = session.head();
    for _ in 0..2 {
        rerun_branch_to(&mut session, 0, SeekTarget::Time(100 * MS));
        advance_to(&mut session, SeekTarget::Moment(head));
    }
    advance_to(&mut session, SeekTarget::Time(600 * MS));
    assert_eq!(session.run().simulation().recording().commands.len(), 1);
}

#[test]
fn a_run_can_seek_to_every_step() {
    let mut session = new_session();
    session.submit(Command::NextPhase).expect("it is the first");
    advance_to(&mut session, SeekTarget::Time(300 * MS));
    let from = session.head().steps;
    let steps = from + 1..=from + 20;
    let digests: Vec<(u64, Digest)> =
        steps.map(|step| (step, advance_to(&mut session, SeekTarget::Steps(step)))).collect();
    for (step, digest) in digests.into_iter().rev() {
        assert_eq!(
            rerun_branch_to(&mut session, 0, SeekTarget::Steps(step)),
            digest,
            "step {step}"
        );
        assert_eq!(session.run().simulation().steps(), step);
    }
}

/// Keyframes of other branches do not count, unless the branches share that moment.
#[test]
fn a_seek_begins_at_the_last_keyframe_before_its_target() {
    let mut session = new_session();
    let mut taken = vec![(session.add_keyframe(), 0)];
    for s in 1..=8 {
        advance_to(&mut session, SeekTarget::Time(s * 1_000 * MS));
        taken.push((session.add_keyframe(), s));
    }
    let second = |id: u32| taken.iter().find(|(known, _)| *known == id).map(|(_, s)| *s);
    let keyframe_for = |session: &mut Session, branch, ms: u64| {
        session
            .plan_seek(branch, &SeekTarget::Time(ms * MS))
            .expect("there is one")
            .keyframe
            .and_then(second)
    };
    assert_eq!(keyframe_for(&mut session, 0, 5_500), Some(5));
    assert_eq!(keyframe_for(&mut session, 0, 10), Some(0));
    assert_eq!(keyframe_for(&mut session, 0, 9_000), None, "the run only has to advance");

    rerun_branch_to(&mut session, 0, SeekTarget::Time(3_500 * MS));
    session.submit(Command::Crash { node: N1 }).expect("it is up");
    advance_to(&mut session, SeekTarget::Time(7_000 * MS));
    let branch = session.tree().current().id;
    assert_eq!(keyframe_for(&mut session, branch, 6_000), Some(3), "5 lies on the other branch");
    assert_eq!(keyframe_for(&mut session, 0, 6_500), Some(6));
}

/// If memory runs short, the last twelve seconds keep all keyframes, and every other one before them
/// is dropped.
#[test]
fn old_keyframes_are_thinned_out_evenly() {
    let mut session = new_session();
    let taken: Vec<(u32, u64)> = (0..=30)
        .map(|second| {
            advance_to(&mut session, SeekTarget::Time(second * 1_000 * MS));
            (session.add_keyframe(), second)
        })
        .collect();
    let second = |id: u32| taken.iter().find(|(known, _)| *known == id).map(|(_, s)| *s);
    let dropped: Vec<u64> =
        (0..9).filter_map(|_| session.tree_mut().evict_keyframe().and_then(second)).collect();
    assert_eq!(dropped, [1, 3, 5, 7, 9, 11, 13, 15, 17]);
}

#[test]
fn every_event_is_traced_to_a_command_or_a_timeout() {
    let mut simulation = Simulation::new(&Options::seeded(7)).expect("valid");
    simulation
        .run_until(Condition::Event("role_changed"), Duration::from_secs(9))
        .expect("one campaigns");
    let causes = |simulation: &Simulation, name: &str| -> Vec<String> {
        let events = simulation.events_since(0);
        let event =
            events.iter().rfind(|event| event.kind.name() == name).expect("it has happened");
        simulation.causes_of(event.seq).into_iter().map(|cause| cause.text).collect()
    };
    let campaign = ["n1 flushed its disk in 200 µs", "the run began"];
    assert_eq!(causes(&simulation, "role_changed"), campaign);

    simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
    simulation.submit(Command::Write { key: Key(17), value: 4 }).expect("it is a key");
    simulation.run_until(Condition::NextCommit, Duration::from_secs(1)).expect("it is written");
    let causes = causes(&simulation, "completed");
    assert_eq!(causes.first().map(String::as_str), Some("c1 got n1's answer to its write"));
    assert_eq!(
        causes.last().map(String::as_str),
        Some("a command was given: c1 starts: write 17"),
        "{causes:#?}"
    );
    assert!(causes.iter().any(|text| text.contains("append")), "it had a quorum: {causes:?}");
}

#[test]
fn a_step_back_before_a_script_repeats_later_commands_too() {
    let mut session = new_session();
    session
        .run_script(Script::parse("phase 1").expect("valid script"))
        .expect("nothing lies ahead");
    let stops = StopConditions { at_phase_end: true, ..StopConditions::default() };
    let stop = session.advance(SeekTarget::Time(60_000 * MS), stops, || true).expect("accepted");
    assert_eq!(stop, StopReason::PhaseEnd);
    session.submit(Command::Crash { node: NodeId(3) }).expect("it is up");
    let later = session.run().simulation().time().as_nanos() + 100 * MS;
    let digest = advance_to(&mut session, SeekTarget::Time(later));
    rerun_branch_to(&mut session, 0, SeekTarget::Time(0));
    assert_eq!(advance_to(&mut session, SeekTarget::Time(later)), digest);
}

/// Given a session in the middle of a script, on the second of two branches: saving and reopening it restores the same
/// state, and the script continues.
#[test]
fn a_saved_session_goes_on_where_it_was() {
    let mut session = new_session();
    let script = "phase 1\nafter 100 ms crash n2\nsay \"n2 is down\"\nafter 800 ms restart n2";
    session.run_script(Script::parse(script).expect("valid script")).expect("there is room");
    advance_to(&mut session, SeekTarget::Time(3_000 * MS));
    rerun_branch_to(&mut session, 0, SeekTarget::Time(1_000 * MS));
    session.submit(Command::Write { key: Key(7), value: 9 }).expect("the key exists");
    let digest = advance_to(&mut session, SeekTarget::Time(1_400 * MS));

    let saved = session.to_text();
    let (mut again, _) = Session::from_text(&saved).expect("it was just saved");
    assert_eq!(advance_to(&mut again, SeekTarget::Moment(session.head())), digest);
    let names = |session: &Session| -> Vec<String> {
        session.branches().into_iter().map(|branch| branch.name).collect()
    };
    assert_eq!(names(&again), names(&session));
    let end = SeekTarget::Time(4_000 * MS);
    assert_eq!(advance_to(&mut again, end), advance_to(&mut session, end));
    assert_eq!(again.recording(), session.recording());
    assert!(Session::from_text(&saved[1..]).is_err());
}

#[test]
fn a_step_forward_ends_although_every_node_is_down() {
    let mut session = new_session();
    advance_to(&mut session, SeekTarget::Time(500 * MS));
    for node in (1..=5).map(NodeId) {
        session.submit(Command::Crash { node }).expect("it is up");
    }
    let (far_ahead, mut slices) = (SeekTarget::Steps(u64::MAX), 0..100_000);
    let stop = session.advance(far_ahead, StopConditions::default(), || slices.next().is_some());
    assert_eq!(stop, Ok(StopReason::TargetReached));
    assert!(session.run().simulation().time().as_nanos() < 120_000 * MS);
}
