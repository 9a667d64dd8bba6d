//! The lessons: the client's history shows harm without each rule, and none with it.

use std::fmt::Write as _;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::view::RoleView;
use shardscope_sim::{
    Answer, CHALLENGES, Challenge, Change, Command, CourseUnit, Event, EventKind, Export, LESSONS,
    Lesson, LessonView, Operation, Options, Plant, ReplayFindings, Report, Scenario, ScriptFile,
    SeekTarget, Session, Simulation, StopConditions, StopReason,
};

use crate::golden::compare_with_golden;

const SEEDS: std::ops::RangeInclusive<u64> = 1..=20;
const END: SeekTarget = SeekTarget::Time(30_000_000_000);
/// A request without an election takes about 10 ms.
const SLOW_NS: u64 = 250_000_000;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Harm {
    OldValue,
    NoValue,
    NoAnswer,
    SlowWrite,
}

/// The harm in each lesson without its rule.
const HARMS: &[(&str, Harm)] = &[
    ("why-majority", Harm::OldValue),
    ("why-flush", Harm::OldValue),
    ("why-serial", Harm::OldValue),
    ("why-random", Harm::NoAnswer),
    ("why-vote", Harm::OldValue),
    ("why-pre-vote", Harm::SlowWrite),
    ("why-read", Harm::OldValue),
    ("why-log-check", Harm::OldValue),
    ("why-old-term", Harm::OldValue),
    ("why-three", Harm::NoAnswer),
    ("why-joint", Harm::OldValue),
    ("why-route", Harm::NoValue),
    ("why-epoch", Harm::OldValue),
    ("why-atomic-split", Harm::NoAnswer),
];

/// What is wrong with the last operation of a single client on a single key.
fn harm_in(events: &[Event]) -> Option<Harm> {
    let (mut written, mut began_ns, mut harm) = (None, 0, None);
    for Event { time, kind, .. } in events {
        match *kind {
            EventKind::Invoked { .. } => (began_ns, harm) = (time.as_nanos(), Some(Harm::NoAnswer)),
            EventKind::Completed {
                operation: Operation::Write(Change::Put { value }),
                answer: Some(_),
                ..
            } => {
                written = Some(value);
                harm = (time.as_nanos() - began_ns > SLOW_NS).then_some(Harm::SlowWrite);
            }
            EventKind::Completed { answer: Some(Answer::Value(value)), .. } => {
                harm =
                    (value != written).then_some(value.map_or(Harm::NoValue, |_| Harm::OldValue));
            }
            _ => {}
        }
    }
    harm
}

/// The lessons with a single client. `choices` tests the others.
fn lessons_of_rules() -> impl Iterator<Item = LessonView> {
    LESSONS.iter().map(Lesson::view).filter(|it| it.rule.is_some() || it.name == "one-write")
}

fn options(name: &str, seed: u64) -> Options {
    Lesson::options_without_rule(name, seed)
        .unwrap_or_else(|| Scenario::named(name).expect(name).options(seed))
}

fn play(mut session: Session) -> Session {
    session.run().simulation().log().trace().keep_after(0);
    let stops = StopConditions { at_findings: true, ..StopConditions::default() };
    while session.advance(END, stops, || true).expect("accepted") == StopReason::Violation {}
    session
}

fn play_lesson(name: &str, seed: u64) -> Session {
    play(Session::new(&options(name, seed)).expect(name))
}

fn last_sentence(session: &Session) -> String {
    Simulation::commentary(session).steps.pop().expect("a sentence").caption.text
}

#[test]
fn the_client_is_harmed_without_each_rule_and_not_with_it() {
    let with_rule = LESSONS.iter().map(Lesson::view).filter(|it| it.rule.is_some());
    assert!(with_rule.map(|it| it.name).eq(HARMS.iter().map(|it| it.0)));
    for (&(name, harm), seed) in HARMS.iter().flat_map(|it| SEEDS.map(move |seed| (it, seed))) {
        let sessions = [play_lesson(name, seed), play_lesson(&format!("{name}-off"), seed)];
        let runs = sessions.each_ref().map(|it| it.run().simulation());
        let harms = runs.map(|run| harm_in(&run.log().trace().since(0, usize::MAX)));
        assert_eq!(harms, [None, Some(harm)], "{name}, seed {seed}");
        assert_eq!(runs[0].violations(), [], "{name}, seed {seed}");

        let [with, without] = runs.map(|run| {
            run.log()
                .commands()
                .iter()
                .map(|it| (it.time_ns, it.command.clone()))
                .collect::<Vec<_>>()
        });
        assert_eq!(with, without, "{name}, seed {seed}: both runs get the same commands");
        let words = match harm {
            Harm::OldValue => "the old value",
            Harm::NoValue => "empty",
            Harm::NoAnswer => "no answer",
            Harm::SlowWrite => "write took",
        };
        assert!(last_sentence(&sessions[1]).contains(words), "{name}, seed {seed}");
    }
}

/// Each sentence of a run, with the facts of its picture that do not depend on who wins an election.
fn stops_of(name: &str, seed: u64) -> Vec<(String, String)> {
    let mut session = Session::new(&options(name, seed)).expect(name);
    let steps = Simulation::commentary(&play_lesson(name, seed)).steps;
    let stops = steps.into_iter().map(|step| {
        let at = SeekTarget::Time(step.holds_ns.expect("known") + 1);
        session.advance(at, StopConditions::default(), || true).expect("accepted");
        assert_eq!(last_sentence(&session), step.caption.text, "{name}, seed {seed}");
        let (view, commentary) = Simulation::narrated_view(&session, false);
        let facts = commentary.client.map(|client| {
            let all = session.run().simulation().scene_details().replicas;
            let leaders = view.replicas.iter().filter(|it| it.role == RoleView::Leader);
            let keys = leaders.filter_map(|leader| all.iter().find(|it| it.replica == leader.id));
            let mut values: Vec<String> =
                keys.map(|it| it.values.iter().map(|it| &*it.1).collect()).collect();
            values.sort();
            let results: Vec<_> = client.requests.iter().map(|it| &it.result).collect();
            format!("leaders have {values:?}, the client has {results:?}")
        });
        (
            step.caption.text.replace("**", ""),
            format!("{}: {}", step.caption.id, facts.unwrap_or_default()),
        )
    });
    stops.collect()
}

/// A lesson has its own words, so the golden file lists them beside the facts for a review.
#[test]
fn the_facts_at_each_stop_are_the_same_on_every_seed_and_up_to_date() {
    let mut text = String::new();
    for lesson in lessons_of_rules() {
        for name in
            [lesson.name].into_iter().chain(lesson.rule.as_ref().map(|it| &*it.name_without))
        {
            let stops = stops_of(name, 7);
            writeln!(text, "{name}").expect("text");
            for (sentence, facts) in &stops {
                writeln!(text, "  {sentence}\n      {facts}").expect("text");
                assert!(sentence.chars().count() <= 75, "the page has three lines: {sentence}");
            }
            // Figure 8 has three elections.
            let stops_max = if lesson.name == "why-old-term" { 10 } else { 8 };
            assert!(stops.len() <= stops_max || lesson.rule.is_none(), "{name}");
            assert!(stops[stops.len() - 1].1.starts_with("ending"), "{name}");
            for seed in SEEDS {
                let other = stops_of(name, seed);
                assert!(
                    other.iter().map(|it| &it.1).eq(stops.iter().map(|it| &it.1)),
                    "{name}, seed {seed}: {other:#?}"
                );
            }
        }
    }
    compare_with_golden("lessons.txt", &text);
}

/// The answer that is right with the rule, and the one without it.
const RIGHT_ANSWERS: &[(&str, &[&str])] = &[
    ("one-write", &["10, from another node"]),
    ("why-majority", &["20", "10: the 20 is lost"]),
    ("why-flush", &["20", "10"]),
    ("why-serial", &["20: the last request wins", "10: the last entry wins"]),
    ("why-random", &["Yes, one follower is elected", "No, neither follower wins"]),
    ("why-vote", &["Only n1", "Both n1 and n3"]),
    ("why-pre-vote", &["It is done at once", "It waits for an election"]),
    ("why-read", &["20, from the new leader", "10, from n1"]),
    ("why-log-check", &["n2, because it has the 20", "n3, because it asks first"]),
    ("why-old-term", &["It is overwritten", "10"]),
    ("why-three", &["Yes, at once", "No, it keeps waiting"]),
    ("why-joint", &["One side", "Both sides"]),
    ("why-route", &["10", "Nothing: the key looks empty"]),
    ("why-epoch", &["20", "10"]),
    ("why-atomic-split", &["10", "It gets no answer"]),
];

#[test]
fn each_run_asks_once_and_bears_out_one_answer() {
    assert!(lessons_of_rules().map(|it| it.name).eq(RIGHT_ANSWERS.iter().map(|it| it.0)));
    for (lesson, answers) in RIGHT_ANSWERS {
        for (name, right) in [lesson.to_string(), format!("{lesson}-off")].iter().zip(*answers) {
            for seed in SEEDS {
                let commentary = Simulation::commentary(&play_lesson(name, seed));
                let prediction = commentary.prediction.expect(name);
                let results = prediction.answers.iter().zip(&prediction.results);
                let borne_out: Vec<_> = results.filter(|it| it.1.0).map(|it| it.0).collect();
                assert_eq!(borne_out, [right], "{name}, seed {seed}");
                assert!(
                    prediction.results.iter().all(|it| !it.1.is_empty()),
                    "{name}, seed {seed}"
                );

                let asks: Vec<_> = commentary.steps.iter().filter(|it| it.awaits_reader).collect();
                assert_eq!(asks.len(), 1, "{name}");
                let mut session = Session::new(&options(name, seed)).expect(name);
                let at = SeekTarget::Time(asks[0].holds_ns.expect("known") + 1);
                session.advance(at, StopConditions::default(), || true).expect("accepted");
                let open = Simulation::commentary(&session).prediction.expect(name);
                assert_eq!(open.results, [], "{name}, seed {seed}: the answer is not known yet");
            }
        }
    }
}

#[test]
fn the_endings_side_by_side_are_those_of_the_two_runs() {
    for (name, _) in HARMS {
        let runs = [name.to_string(), format!("{name}-off")];
        let endings = Lesson::endings(&options(name, 3)).expect(name);
        assert_eq!(Lesson::endings(&options(&runs[1], 3)).expect(name), endings);
        assert_ne!(endings[0], endings[1]);
        for (run, ending) in runs.iter().zip(endings) {
            let client = Simulation::commentary(&play_lesson(run, 3)).client.expect(name);
            let last = client.requests.last().expect(name);
            assert!(ending[0].contains(&last.result), "{run}: {ending:?}, {last:?}");
        }
    }
}

#[test]
fn the_course_has_every_lesson_and_challenge() {
    let course: Vec<_> = CourseUnit::all().map(|it| it.name).collect();
    let lessons = LESSONS.iter().map(Lesson::view);
    let others = lessons.map(|it| it.name).chain(CHALLENGES.iter().map(Challenge::name));
    assert!(course.iter().copied().filter(|it| !it.is_empty()).eq(others));
}

/// The stage reads a follower's timeout from a copy of OpenRaft's random stream.
#[test]
fn the_timer_that_runs_out_first_on_the_stage_is_the_one_that_fires() {
    for seed in SEEDS {
        let steps = Simulation::commentary(&play_lesson("why-random", seed)).steps;
        let campaign = steps.iter().find(|it| it.caption.id == "campaign").expect("an election");
        let mut session = Session::new(&options("why-random", seed)).expect("valid");
        let at = SeekTarget::Time(campaign.caption.shown_ns.expect("known") - 10_000_000);
        session.advance(at, StopConditions::default(), || true).expect("accepted");
        let replicas = session.view(false).replicas;
        let timers = replicas.iter().filter_map(|it| Some((it.election_left_permille?, it.node)));
        let (left, node) = timers.min().expect("followers");
        assert!((1..10).contains(&left), "seed {seed}: {left}");
        assert!(campaign.caption.text.starts_with(&format!("n{node}")), "seed {seed}");
    }
}

#[test]
fn a_script_can_use_each_switch() {
    let mut plants = Vec::new();
    for lesson in LESSONS.iter().map(Lesson::view) {
        let Some(rule) = lesson.rule else { continue };
        let file = ScriptFile::parse(&rule.option).expect(lesson.name);
        let switched = file.options_from(&options(lesson.name, 7)).expect(lesson.name);
        assert_eq!(switched, options(&rule.name_without, 7));
        plants.extend(switched.plant);
    }
    assert_eq!(plants, Plant::OF_LESSONS);
}

#[test]
fn every_export_says_that_a_rule_is_off() {
    for (name, is_off) in [("why-route", false), ("why-route-off", true), ("why-three-off", true)] {
        let session = play_lesson(name, 7);
        let run = session.run().simulation();
        let formats = [Export::Text, Export::Json, Export::Perfetto, Export::Mermaid];
        let others = [
            Report::of(run, &ReplayFindings::default(), None).to_html(),
            run.recording().to_rust_test(),
        ];
        for text in
            formats.map(|it| it.render(run, 0..=run.time().as_nanos())).into_iter().chain(others)
        {
            assert_eq!(text.contains("is switched off"), is_off, "{name}: {text}");
        }
        let opened = play(Session::open(&session.recording()).expect(name));
        assert_eq!(Simulation::commentary(&opened).rule_off.is_some(), is_off);
        assert_eq!(last_sentence(&opened), last_sentence(&session));
    }
}

#[test]
fn after_another_command_a_lesson_tells_only_what_is_true_in_any_run() {
    let mut session = Session::new(&options("why-majority-off", 7)).expect("valid");
    session
        .advance(SeekTarget::Time(205_000_000), StopConditions::default(), || true)
        .expect("accepted");
    session.submit(Command::Heal).expect("accepted");
    let steps = Simulation::commentary(&play(session)).steps;
    let own = steps.iter().filter(|it| matches!(it.topic, "lesson" | "verdict"));
    assert_eq!(own.map(|it| &*it.caption.id).collect::<Vec<_>>(), ["first"]);
    assert!(steps.iter().any(|it| it.caption.text.starts_with("Key 3 is **20**")), "{steps:#?}");
}
