//! The lessons: the client's history shows harm without each rule, and none with it.

use std::fmt::Write as _;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::view::RoleView;
use shardscope_sim::{
    Answer, Article, Change, Command, CourseUnit, Event, EventKind, Export, Operation, Options,
    Plant, Prose, ReplayFindings, Report, Scenario, SeekTarget, Session, Simulation,
    StopConditions, StopReason,
};

use crate::golden::compare_with_golden;

const SEEDS: std::ops::RangeInclusive<u64> = 1..=20;
const END: SeekTarget = SeekTarget::Time(30_000_000_000);
/// A request without an election takes about 10 ms.
const SLOW_NS: u64 = 250_000_000;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Harm {
    OldValue,
    NoValue,
    NoAnswer,
    SlowWrite,
}

/// The harm in each lesson without its rule.
const HARMS: &[(&str, Harm)] = &[
    ("why-majority", Harm::OldValue),
    ("why-random", Harm::NoAnswer),
    ("why-vote", Harm::OldValue),
    ("why-pre-vote", Harm::SlowWrite),
    ("why-log-check", Harm::OldValue),
    ("why-old-term", Harm::OldValue),
    ("why-flush", Harm::OldValue),
    ("why-read", Harm::OldValue),
    ("why-serial", Harm::OldValue),
    ("why-three", Harm::NoAnswer),
    ("why-joint", Harm::OldValue),
    ("why-route", Harm::NoValue),
    ("why-epoch", Harm::OldValue),
    ("why-atomic-split", Harm::NoAnswer),
];

/// What is wrong with the last operation of a single client on a single key.
pub(crate) fn harm_in(events: &[Event]) -> Option<Harm> {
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

/// The lessons without load. `choices` tests the others.
fn small_lessons() -> impl Iterator<Item = &'static str> {
    let names =
        CourseUnit::all().filter(|it| !it.path.is_empty() && !it.is_exercise).map(|it| it.name);
    names.filter(|name| !Scenario::named(name).expect(name).script().contains("load on"))
}

fn options(name: &str, seed: u64) -> Options {
    Scenario::named(name).expect(name).options(seed)
}

fn article(name: &str, seed: u64) -> Article {
    let article = Article::of(&Scenario::named(name).expect(name), seed).expect(name);
    assert_eq!(article.mistake, "", "{name}, seed {seed}");
    article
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
    let with_rule = small_lessons().filter(|name| !article(name, 7).rule.is_empty());
    assert!(with_rule.eq(HARMS.iter().map(|it| it.0)));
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
            Harm::OldValue => " 10",
            Harm::NoValue => "empty",
            Harm::NoAnswer => "**no ",
            Harm::SlowWrite => "delayed the write",
        };
        let ending = last_sentence(&sessions[1]);
        assert!(ending.contains(words), "{name}, seed {seed}: {ending}");
    }
}

/// Each sentence of a run, with the facts of its picture that do not depend on who wins an election.
fn stops_of(article: &Article, run: usize, seed: u64) -> Vec<(String, String)> {
    let name = &article.runs[run];
    let mut session = Session::new(&options(name, seed)).expect(name);
    let sections = article.sections.iter().filter(|it| it.run == run);
    let stops = sections.filter_map(|it| Some((it.stop.as_ref()?, Prose::caption(&it.heading))));
    let stops = stops.map(|(stop, heading)| {
        let at = SeekTarget::Time(stop.at_ns);
        session.advance(at, StopConditions::default(), || true).expect("accepted");
        assert_eq!(last_sentence(&session), heading, "{name}, seed {seed}");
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
        (heading.replace("**", ""), format!("{}: {}", stop.id, facts.unwrap_or_default()))
    });
    stops.collect()
}

/// A lesson has its own words, so the golden file lists them beside the facts for a review.
#[test]
fn the_facts_at_each_stop_are_the_same_on_every_seed_and_up_to_date() {
    let mut text = String::new();
    for lesson in small_lessons() {
        let first = article(lesson, 7);
        let others: Vec<_> = SEEDS.map(|seed| (article(lesson, seed), seed)).collect();
        for (run, name) in first.runs.iter().enumerate() {
            let stops = stops_of(&first, run, 7);
            writeln!(text, "{name}").expect("text");
            for (sentence, facts) in &stops {
                writeln!(text, "  {sentence}\n      {facts}").expect("text");
                assert!(sentence.chars().count() <= 80, "lecture view has two lines: {sentence}");
            }
            assert!(stops[stops.len() - 1].1.starts_with("ending"), "{name}");
            for (article, seed) in &others {
                let other = stops_of(article, run, *seed);
                assert!(
                    other.iter().map(|it| &it.1).eq(stops.iter().map(|it| &it.1)),
                    "{name}, seed {seed}: {other:#?}"
                );
            }
        }
    }
    compare_with_golden("lessons.txt", &text);
}

/// The right answer to each question of a lesson.
const RIGHT_ANSWERS: &[(&str, &[&str])] = &[
    ("one-server", &["10"]),
    ("copies-disagree", &["20, whichever node it asks"]),
    ("one-write", &["10, from another node"]),
    ("why-majority", &["20", "10: the 20 is lost"]),
    ("election", &["n1 becomes a follower"]),
    ("why-random", &["No, neither follower wins"]),
    ("why-vote", &["Only n1", "Both n1 and n3"]),
    ("why-pre-vote", &["It waits for an election"]),
    ("log-repair", &["I refuse", "I accept"]),
    ("why-log-check", &["n2, because it has the 20", "n3, because it asks first"]),
    ("why-old-term", &["It is overwritten", "10"]),
    ("why-flush", &["20", "10"]),
    ("snapshots", &["The leader sends its snapshot"]),
    ("linearizable", &["10, and that is correct"]),
    ("why-read", &["20, from the new leader", "10, from n1"]),
    ("why-serial", &["20: the last request wins", "10: the last entry wins"]),
    ("why-three", &["No, it keeps waiting"]),
    ("why-joint", &["One side", "Both sides"]),
    ("why-route", &["10", "Nothing: the key looks empty"]),
    ("why-epoch", &["20", "10"]),
    ("why-atomic-split", &["It gets no answer"]),
    ("cross-shard", &["70"]),
];

#[test]
fn each_question_has_one_right_answer_on_every_seed() {
    for (name, seed) in small_lessons().flat_map(|name| SEEDS.map(move |seed| (name, seed))) {
        let questions = article(name, seed).sections.into_iter().filter_map(|it| it.question);
        let mut right = Vec::new();
        for question in questions {
            assert!(
                question.answers.iter().all(|it| !it.2.is_empty()),
                "{name}: each has a reason"
            );
            right.extend(question.answers.into_iter().filter(|it| it.1).map(|it| it.0));
            let known = RIGHT_ANSWERS.iter().find(|it| it.0 == name);
            assert!(known.is_some() || right.len() == 1, "{name}, seed {seed}: {right:?}");
        }
        if let Some((_, expected)) = RIGHT_ANSWERS.iter().find(|it| it.0 == name) {
            assert_eq!(right, *expected, "{name}, seed {seed}");
        }
    }
}

fn links_in(prose: &[Prose]) -> Vec<&str> {
    let mut links = Vec::new();
    for it in prose {
        if let Prose::Element { link, children, .. } = it {
            links.push(link.as_str());
            links.extend(links_in(children));
        }
    }
    links
}

#[test]
fn the_contents_list_every_file_under_its_title() {
    let course = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../course");
    let files = [course.clone(), course.join("scenarios")].into_iter().flat_map(|folder| {
        std::fs::read_dir(folder).expect("a folder").map(|it| it.expect("a file").path())
    });
    for file in files.filter(|it| it.is_file() && !it.ends_with("README.md")) {
        let name = file.file_stem().and_then(|it| it.to_str()).expect("a name");
        let text = std::fs::read_to_string(&file).expect(name);
        let scenario = Scenario::parse(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(CourseUnit::of_run(name).expect(name).title, scenario.view().title);
    }
}

#[test]
fn the_summary_links_to_the_run_without_each_rule() {
    let sections = article("rules", 7).sections;
    let links = sections.iter().flat_map(|it| links_in(&it.body));
    let runs: Vec<_> = links.filter_map(|it| it.strip_prefix("#scenario=")).collect();
    assert!(runs.iter().all(|name| Scenario::named(name).is_some()), "{runs:?}");
    assert!(HARMS.iter().all(|it| runs.contains(&&*format!("{}-off", it.0))), "{runs:?}");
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
fn a_script_names_each_planted_bug_as_its_lesson_does() {
    let mut plants = Vec::new();
    for (name, _) in HARMS {
        let options = options(&format!("{name}-off"), 7);
        let Some(plant) = options.plant else { continue };
        let alone = Session::new(&options.with_scenario("")).expect(name);
        assert_eq!(Simulation::commentary(&alone).rule_off, Some(article(name, 7).switch));
        plants.push(plant);
    }
    assert!(Plant::OF_LESSONS.iter().all(|it| plants.contains(it)), "{plants:?}");
}

#[test]
fn a_recording_that_names_the_first_run_but_lacks_the_rule_is_the_second() {
    let options = options("why-flush-off", 7).with_scenario("why-flush");
    assert_eq!(Scenario::of(&options).expect("it is built in").name(), "why-flush-off");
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
    let mut session = Session::new(&options("why-majority", 7)).expect("valid");
    session
        .advance(SeekTarget::Time(205_000_000), StopConditions::default(), || true)
        .expect("accepted");
    session.submit(Command::Heal).expect("accepted");
    let steps = Simulation::commentary(&play(session)).steps;
    let own = steps.iter().filter(|it| it.topic == "lesson");
    assert_eq!(own.map(|it| &*it.caption.id).collect::<Vec<_>>(), ["first"]);
    assert!(steps.iter().any(|it| it.caption.text.starts_with("Key 3 is **20**")), "{steps:#?}");
}
