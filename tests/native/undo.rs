//! Undoing commands and scripts, one after the other.

use shardscope_sim::{Bookmark, Command, NodeId, Options, Script, SeekTarget, Session};

use crate::branches::{advance_to, rerun_branch_to};

const MS: u64 = 1_000_000;

/// The page's run: phase 1 is complete.
fn opened(seed: u64) -> Session {
    let mut session = Session::new(&Options::seeded(seed)).expect("valid");
    session.run_script(Script::parse("phase 1").expect("valid")).expect("there is room");
    advance_to(&mut session, SeekTarget::Time(2_400 * MS));
    session
}

/// Undoes the last command or script. Returns the commands that are left, or `None` if there was nothing to undo.
fn undo(session: &mut Session) -> Option<Vec<String>> {
    let target = session.before_last_command()?;
    let branch = session.tree().current().id;
    rerun_branch_to(session, branch, target);
    session.branch_without_later_commands().expect("there is room for a branch");
    let commands = session.run().simulation().recording().commands;
    Some(commands.iter().map(|timed| Script::format_command(&timed.command)).collect())
}

/// Each undo reverts one command, until only the start of the run is left.
#[test]
fn each_undo_takes_one_command_back() {
    for seed in [7, 8] {
        let mut session = opened(seed);
        for (phase, end_ms) in [(2, 3_400), (3, 4_400), (4, 5_400)] {
            session.submit(Command::NextPhase).expect("the one before is complete");
            advance_to(&mut session, SeekTarget::Time(end_ms * MS));
            assert_eq!(session.run().simulation().phase(), phase);
        }
        let script = Script::parse("after 50 ms crash n1\nafter 300 ms restart n1\nwait 100 ms");
        session.run_script(script.expect("valid")).expect("there is room");
        advance_to(&mut session, SeekTarget::Time(6_000 * MS));
        session.submit(Command::Crash { node: NodeId(2) }).expect("it is up");
        advance_to(&mut session, SeekTarget::Time(6_100 * MS));
        let phases = ["phase 1", "next_phase", "next_phase", "next_phase"];
        let with_script = [&phases[..], &["crash n1", "restart n1"]].concat();
        assert_eq!(undo(&mut session).expect("a command"), with_script);
        for left in (0..phases.len()).rev() {
            assert_eq!(undo(&mut session).expect("a command"), phases[..=left], "seed {seed}");
        }
        assert_eq!(undo(&mut session), None, "the run began with the first phase");
    }
}

/// The commands of one click are one step of Undo, also on a later branch, after a reload, and in a link.
#[test]
fn one_undo_takes_a_whole_click_back() {
    let mut session = opened(7);
    session.submit(Command::Crash { node: NodeId(5) }).expect("it is up");
    session.submit(Command::NextPhase).expect("the one before is complete");
    advance_to(&mut session, SeekTarget::Time(3_400 * MS));
    session.submit(Command::Restart { node: NodeId(5) }).expect("it is down");
    session.join_last_command();
    session.submit(Command::Crash { node: NodeId(4) }).expect("it is up");
    assert_eq!(undo(&mut session).expect("a command").len(), 4);

    let saved = session.to_text();
    let shared = Session::shared_text(&saved, Bookmark::default()).expect("it was just written");
    let reopened = [saved, shared].map(|text| {
        let (mut session, _) = Session::from_text(&text).expect("it was just written");
        let head = SeekTarget::Moment(session.head());
        advance_to(&mut session, head);
        session
    });
    for mut session in reopened.into_iter().chain([session]) {
        assert_eq!(undo(&mut session).expect("a command"), ["phase 1", "crash n5"]);
    }
}
