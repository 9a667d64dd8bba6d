//! A saved session opens at the same moment and with the same sentences, after any sequence of a reader's actions.

use shardscope_core::runtime::Runtime;
use shardscope_sim::{
    Bookmark, Commentary, Digest, Options, Recording, Run, Scenario, Script, SeekTarget, Session,
    Simulation, StopConditions, WakeOrder,
};

use crate::branches::{advance_to, rerun_branch_to};

const MS: u64 = 1_000_000;

/// What a reader does by hand. A refused command changes nothing.
const COMMANDS: [&str; 9] = [
    "crash n1",
    "restart n1",
    "crash n3",
    "isolate n2",
    "heal",
    "write 3 5",
    "elect shard_a n2",
    "hold_timers",
    "next_phase",
];
const SCENARIOS: [&str; 6] =
    ["classroom", "why-majority", "one-write", "why-vote", "why-read", "why-epoch"];
/// The last one is refused in the middle.
const SCRIPTS: [&str; 3] = [
    "say \"Soon – it’s “n2”\"\nafter 30 ms pause n2 for 40 ms\nwait 20 ms",
    "wait 15 ms",
    "after 5 ms heal\nafter 5 ms resume n3\nheal",
];

fn now(session: &Session) -> shardscope_sim::Moment {
    session.run().simulation().moment()
}

fn screen(session: &Session) -> (Digest, Commentary, [bool; 2]) {
    let state = [session.is_in_past(), session.run().is_running_script()];
    (session.run().simulation().digest(), Simulation::commentary(session), state)
}

/// Opens a text as the page does: to the end of its branch, and then back to the bookmark.
fn open(text: &str) -> Session {
    let (mut session, bookmark) = Session::from_text(text).expect("it was just written");
    let (head, branch) = (session.head(), session.tree().current().id);
    advance_to(&mut session, SeekTarget::Moment(head));
    assert_eq!(session.run().diverged_after_ns(), None, "{text}");
    if let Some(Bookmark { at, .. }) = bookmark.filter(|it| it.at != head) {
        rerun_branch_to(&mut session, branch, SeekTarget::Moment(at));
    }
    session
}

fn share(session: &mut Session) -> String {
    let bookmark = Bookmark { at: now(session), ..Bookmark::default() };
    Session::shared_text(&session.to_text(), bookmark).expect("it was just saved")
}

fn classroom() -> Session {
    let options = Scenario::named("classroom").expect("it exists").options(7);
    let mut session = Session::new(&options).expect("valid");
    advance_to(&mut session, SeekTarget::Time(200 * MS));
    session
}

fn submit(session: &mut Session, line: &str) -> bool {
    let command = Script::parse(line).expect(line).steps.remove(0).command.expect(line);
    session.submit(command).is_ok()
}

fn walk(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("a reader", &[]);
        let name = SCENARIOS[rng.index(SCENARIOS.len())];
        let options = Scenario::named(name).expect(name).options(seed);
        let mut session = Session::new(&options).expect("valid");
        for action in 0..20 {
            let (branch, time_ns) = (session.tree().current().id, now(&session).time_ns);
            let stops = StopConditions { at_findings: true, ..StopConditions::default() };
            match rng.below(7) {
                0 | 1 => drop(submit(&mut session, COMMANDS[rng.index(COMMANDS.len())])),
                2 => {
                    rerun_branch_to(&mut session, branch, SeekTarget::Time(rng.below(time_ns + 1)));
                }
                3 => {
                    let Some(target) = session.before_last_command() else { continue };
                    rerun_branch_to(&mut session, branch, target);
                    session.branch_without_later_commands().expect("there is room");
                }
                kind => {
                    if kind == 4 {
                        let script = Script::parse(SCRIPTS[rng.index(SCRIPTS.len())]);
                        session.run_script(script.expect("valid")).expect("there is room");
                    }
                    let end = SeekTarget::Time(time_ns + 1 + rng.below(150 * MS));
                    // The page pauses at a refused line, and the reader may play on.
                    while session.advance(end, stops, || true).is_err() && rng.below(2) == 0 {}
                }
            }
            let opened = open(&share(&mut session));
            assert_eq!(screen(&opened), screen(&session), "seed {seed}, action {action}");
            assert_eq!(
                opened.before_last_command(),
                session.before_last_command(),
                "seed {seed}, action {action}"
            );
        }
        let names = |it: &Session| it.branches().into_iter().map(|it| it.name).collect::<Vec<_>>();
        assert_eq!(names(&open(&session.to_text())), names(&session), "seed {seed}");
    }
}

#[test]
fn a_shared_run_opens_where_its_reader_was() {
    walk(0..4);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn two_hundred_runs_open_where_their_readers_were() {
    walk(4..204);
}

#[test]
fn a_script_that_was_refused_has_ended_in_its_link_too() {
    let mut session = classroom();
    let script = Script::parse("after 5 ms heal\nresume n3\nwait 1 s").expect("valid");
    session.run_script(script).expect("there is room");
    let end = SeekTarget::Time(2_000 * MS);
    session.advance(end, StopConditions::default(), || true).expect_err("n3 is not paused");
    assert!(!open(&share(&mut session)).run().is_running_script());
}

#[test]
fn a_shared_run_is_a_recording_of_its_branch_alone() {
    let mut session = classroom();
    assert!(session.is_unchanged());
    assert!(submit(&mut session, "crash n4"));
    assert!(!session.is_unchanged());
    rerun_branch_to(&mut session, 0, SeekTarget::Time(150 * MS));
    assert!(submit(&mut session, "crash n1"));
    let digest = advance_to(&mut session, SeekTarget::Time(900 * MS));

    let text = share(&mut session);
    let recording = Recording::from_text(&text).expect("it was just written");
    assert_eq!(Run::replay(&recording).expect("valid").simulation().digest(), digest);
    assert!(!text.contains("\"node\":4"), "{text}");
}

#[test]
fn a_damaged_session_is_refused() {
    let mut session = classroom();
    let saved = session.to_text();
    for (intact, damaged, reason) in [
        ("\"parent\":null", "\"parent\":0", "do not form a tree"),
        ("\"current\":0", "\"current\":3", "do not form a tree"),
        ("\"afterNs\":100000000", "\"afterNs\":18446744073709551615", "waits for too long"),
        ("\"byScript\":[", "\"byScript\":[-", "cannot be read"),
    ] {
        assert!(saved.contains(intact), "{intact}");
        let error = Session::from_text(&saved.replace(intact, damaged)).err().expect(damaged);
        assert!(error.to_string().contains(reason), "{error}");
    }
}

#[test]
fn a_damaged_file_is_described_without_the_words_of_the_parser() {
    let saved = classroom().to_text();
    for (text, reason) in [
        (saved[..400].to_owned(), "its end is missing"),
        (saved.replacen(':', ";", 1), "it is damaged in line 1, at character 9"),
        ("{\"name\": \"package\"}".into(), "it is another kind of file"),
        ("[1, 2]".into(), "it is another kind of file"),
    ] {
        let error = Session::from_text(&text).err().expect(reason).to_string();
        assert!(error.contains(reason) && !error.contains("expected"), "{error}");
    }
}

#[test]
fn an_edited_command_counts_although_the_branches_have_the_old_one() {
    let mut session = classroom();
    assert!(submit(&mut session, "crash n4"));
    let edited = session.to_text().replacen("\"crash\",\"node\":4", "\"crash\",\"node\":2", 1);
    assert_ne!(edited, session.to_text());
    let commands = Recording::from_text(&edited).expect("it is valid").commands;
    let (opened, _) = Session::from_text(&edited).expect("it is valid");
    assert_eq!(opened.recording().commands, commands);
}

#[test]
fn an_edited_command_counts_although_its_script_has_the_old_one() {
    let script = Script::parse("after 5 ms crash n4\nwait 5 ms").expect("it is valid");
    let mut session = Session::new(&Options::seeded(7)).expect("it is valid");
    session.run_script(script).expect("there is room");
    advance_to(&mut session, SeekTarget::Time(10 * MS));
    let edited = share(&mut session).replacen("\"crash\",\"node\":4", "\"crash\",\"node\":2", 1);
    let commands = Recording::from_text(&edited).expect("it is valid").commands;
    assert_ne!(commands, session.recording().commands);
    let (mut opened, _) = Session::from_text(&edited).expect("it is valid");
    advance_to(&mut opened, SeekTarget::Time(10 * MS));
    assert_eq!(opened.run().simulation().recording().commands, commands);
}

#[test]
fn no_number_in_a_session_causes_a_panic() {
    let mut session = classroom();
    assert!(submit(&mut session, "crash n4"));
    let text = share(&mut session);
    let field = text.find("\"session\"").expect("it was shared");
    let starts = (field..text.len()).filter(|at| {
        text.as_bytes()[*at].is_ascii_digit() && !text.as_bytes()[at - 1].is_ascii_digit()
    });
    let mut opened = 0;
    for (start, number) in starts.flat_map(|at| [0, 9, u64::MAX].map(|number| (at, number))) {
        let rest = text[start..].trim_start_matches(|c: char| c.is_ascii_digit());
        let Ok((mut session, _)) = Session::from_text(&format!("{}{number}{rest}", &text[..start]))
        else {
            continue;
        };
        opened += 1;
        drop(session.advance(SeekTarget::Time(150 * MS), StopConditions::default(), || true));
        submit(&mut session, "crash n2");
        drop(session.to_text());
    }
    assert!(opened > 20, "{opened}");
}

#[test]
fn the_script_to_a_moment_repeats_the_run_without_its_scenario() {
    let mut session = classroom();
    assert!(submit(&mut session, "crash n1"));
    let digest = advance_to(&mut session, SeekTarget::Time(333_333_333));

    let options: Options = session.run().simulation().options().clone().with_scenario("");
    let mut again = Simulation::new(&options).expect("valid");
    let script = Script::parse(&session.script_to_here()).expect("valid");
    script.run(&mut again, std::time::Duration::from_secs(1)).expect("accepted");
    assert_eq!((again.digest(), again.time().as_nanos()), (digest, 333_333_333));
}

#[test]
fn an_earlier_link_into_the_copy_of_a_test_opens_where_that_test_began() {
    let file = include_str!("../page/stored/file-with-bookmark.txt");
    let tested =
        r#""testedAt":{"fired":9,"timeNs":1000,"commands":1,"steps":2,"event":3},"isInTest":true"#;
    let opened = Session::from_text(&file.replace(r#""testedAt":null,"isInTest":false"#, tested));
    assert_eq!(opened.expect("it is valid").1.map(|it| it.at.time_ns), Some(1000));
}
