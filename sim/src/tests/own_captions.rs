//! The title and the captions that a script gives its run.

use crate::engine::Session;
use crate::moment::SeekTarget;
use crate::options::Options;
use crate::run::StopConditions;
use crate::script::Script;

const SCRIPT: &str = "title \"A short crash\"\nphase 1\nsay \"n1 leads\"\nafter 1 s crash n1\n\
                      say \"n1 is **down**\"\nafter 1 s restart n1\nwait 1 s";

/// The title and the newest caption.
fn shown(session: &Session) -> (String, String) {
    let view = session.view(false);
    let title = view.scenario.map_or_else(String::new, |scenario| scenario.title);
    let caption = view.captions.iter().rfind(|caption| caption.shown_ns.is_some());
    (title, caption.map_or_else(String::new, |caption| caption.text.clone()))
}

fn pair(title: &str, caption: &str) -> (String, String) {
    (title.into(), caption.into())
}

/// Given a script with a title and captions: every moment has its own caption, also after one goes
/// back, and in the recording.
#[test]
fn every_moment_has_its_caption() {
    let mut session = Session::new(&Options::seeded(7)).expect("the defaults are valid");
    session.run_script(Script::parse(SCRIPT).expect("it is valid")).expect("there is room");
    assert_eq!(shown(&session), pair("A short crash", ""));
    let stops = StopConditions { at_findings: true, ..StopConditions::default() };
    let end = SeekTarget::Time(60_000_000_000);
    session.advance(end, stops, || true).expect("no command is refused");
    assert_eq!(shown(&session), pair("A short crash", "n1 is **down**"));

    let recording = session.recording();
    let crash_ns = recording.commands[3].time_ns;
    session.rerun_to(0, SeekTarget::Time(crash_ns - 1)).expect("the branch exists");
    assert_eq!(shown(&session), pair("A short crash", "n1 leads"));
    session.rerun_to(0, SeekTarget::Time(0)).expect("the branch exists");
    assert_eq!(shown(&session), pair("A short crash", ""));

    let mut opened = Session::open(&recording).expect("it was just made");
    opened.advance(SeekTarget::Time(crash_ns + 1), stops, || true).expect("it is the same run");
    assert_eq!(shown(&opened), pair("A short crash", "n1 is **down**"));
    assert_eq!(Script::parse(SCRIPT).expect("it is valid").title(), Some("A short crash"));
}

/// Given a caption in the four phases: it comes after theirs, and undoing a command ignores it.
#[test]
fn a_caption_without_a_title_joins_those_of_the_phases() {
    let mut session = Session::new(&Options::seeded(7)).expect("the defaults are valid");
    let text = "phase 1\ncrash n1\nsay \"One busy shard\"";
    let script = Script::parse(text).expect("it is valid");
    session.run_script(script).expect("there is room");
    session
        .advance(SeekTarget::Time(3_000_000_000), StopConditions::default(), || true)
        .expect("it runs");
    assert_eq!(shown(&session), pair("", "One busy shard"));
    assert!(session.run().simulation().view().captions.len() > 1);
    assert_eq!(session.before_last_command(), None, "a script gave all commands");
}
