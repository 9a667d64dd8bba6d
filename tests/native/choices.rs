//! The lessons that compare two choices. The tests count and time the clients' operations themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::{
    Article, ClientId, Command, Event, EventKind, NodeId, Operation, Options, Scenario, ScriptFile,
    SeekTarget, Session, Simulation, StopConditions,
};

use crate::golden::compare_with_golden;
use crate::run::run;

const SECOND_NS: u64 = 1_000_000_000;
/// The seeds of the usual tests. The long ones have twenty.
const SOME: std::ops::RangeInclusive<u64> = 7..=7;
const TWENTY: std::ops::RangeInclusive<u64> = 1..=20;

/// Each run, and the answer that it bears out.
const RUNS: [(&str, &str); 6] = [
    ("increasing-keys", "It stays about the same"),
    ("increasing-keys-hashed", "It rises by half or more"),
    ("more-replicas", "It falls"),
    ("more-shards", "It rises"),
    ("data-centres", "No, writes stop"),
    ("three-data-centres", "About 40 ms"),
];

/// A lesson that has been played to its end.
struct Played {
    name: String,
    /// The time and the text of each sentence, by its id.
    stops: Vec<(String, u64, String)>,
    events: Vec<Event>,
}

fn play(name: &str, seed: u64) -> Played {
    let scenario = Scenario::named(name).expect(name);
    let mut session = Session::new(&scenario.options(seed)).expect(name);
    session.run().simulation().log().trace().keep_after(0);
    let at_end = StopConditions { at_findings: true, ..StopConditions::default() };
    session.advance(SeekTarget::Time(60 * SECOND_NS), at_end, || true).expect(name);
    let (simulation, commentary) = (session.run().simulation(), Simulation::commentary(&session));
    let named = format!("{name}, seed {seed}");
    assert_eq!(simulation.violations(), [], "{named}");
    assert!(commentary.lesson.expect(name).is_followed, "{named}");
    let stops = commentary.steps.into_iter().map(|it| it.caption);
    Played {
        name: named,
        stops: stops
            .map(|it| (it.id, it.shown_ns.expect("told"), it.text.replace("**", "")))
            .collect(),
        events: simulation.log().trace().since(0, usize::MAX),
    }
}

/// The latency of each write that has succeeded in the second before `end_ns`, in order.
fn latencies_ns(events: &[Event], end_ns: u64) -> Vec<u64> {
    let (mut began, mut latencies) = (BTreeMap::<ClientId, u64>::new(), Vec::new());
    for Event { time, kind, .. } in events.iter().take_while(|it| it.time.as_nanos() <= end_ns) {
        match *kind {
            EventKind::Invoked { client, .. } => drop(began.insert(client, time.as_nanos())),
            EventKind::Completed {
                client,
                operation: Operation::Write(_),
                answer: Some(_),
                ..
            } if time.as_nanos() + SECOND_NS >= end_ns => {
                latencies.push(time.as_nanos() - began[&client]);
            }
            _ => {}
        }
    }
    latencies.sort_unstable();
    latencies
}

impl Played {
    fn stop(&self, id: &str) -> (Vec<u64>, &str) {
        let (_, at_ns, text) = self.stops.iter().find(|it| it.0 == id).expect(id);
        (latencies_ns(&self.events, *at_ns), text)
    }

    /// The throughput at a stop, which its sentence must name.
    fn rate(&self, id: &str) -> usize {
        let (latencies, text) = self.stop(id);
        assert!(
            text.contains(&format!(" {} requests/s", latencies.len())),
            "{}: {text}",
            self.name
        );
        latencies.len()
    }

    /// The median latency at a stop, which its sentence must name.
    fn latency_ms(&self, id: &str) -> u64 {
        let (latencies, text) = self.stop(id);
        let ns = latencies[(latencies.len() - 1) / 2];
        let said: f64 =
            text.split_whitespace().rev().nth(1).and_then(|it| it.parse().ok()).expect(text);
        assert!((said - ns as f64 / 1e6).abs() <= 0.5, "{}: {text}, {ns}", self.name);
        ns / 1_000_000
    }

    /// Whether writes succeed at a stop, which its sentence must say.
    fn takes_writes(&self, id: &str) -> bool {
        let (latencies, text) = self.stop(id);
        assert_eq!(
            text.contains("writes continue"),
            !latencies.is_empty(),
            "{}: {text}",
            self.name
        );
        !latencies.is_empty()
    }

    /// The thirds of the key space that the scan has read, which its sentence must count.
    fn scanned_shards(&self) -> usize {
        let thirds: BTreeSet<u64> = (self.events.iter())
            .filter_map(|it| match it.kind {
                EventKind::Scanned { start, .. } => Some((start.0 - 1) / 4_000),
                _ => None,
            })
            .collect();
        assert!(self.stop("scan").1.contains(&format!("{} of 3", thirds.len())), "{}", self.name);
        thirds.len()
    }
}

/// Checks the right answers of a lesson's two runs, and plays them.
fn play_both(name: &str, seed: u64) -> [Played; 2] {
    let article = Article::play(&Scenario::named(name).expect(name), seed);
    assert_eq!(article.mistake, "", "{name}, seed {seed}");
    let answers = article.sections.iter().flat_map(|it| &it.question).flat_map(|it| &it.answers);
    let expected = RUNS.iter().filter(|it| article.runs.iter().any(|run| run == it.0));
    assert!(
        answers.filter(|it| it.1).map(|it| &it.0).eq(expected.map(|it| it.1)),
        "{name}, seed {seed}"
    );
    [0, 1].map(|run| play(&article.runs[run], seed))
}

fn check_keys(seed: u64) {
    let [rising, hashed] = play_both("increasing-keys", seed);
    for stop in ["two", "three"] {
        assert!(rising.rate(stop) * 100 <= rising.rate("one") * 115, "{}", rising.name);
    }
    assert!(hashed.rate("two") > hashed.rate("one"), "{}", hashed.name);
    assert!(
        hashed.rate("three") * 100 >= hashed.rate("one") * 160,
        "{}: {:?}",
        hashed.name,
        hashed.stops
    );
    assert_eq!([rising.scanned_shards(), hashed.scanned_shards()], [1, 3]);
}

/// A row of the table `following` in `docs/figures.md`.
fn measured_percent(row: &str) -> f64 {
    let line =
        include_str!("../../docs/figures.md").lines().find(|it| it.contains(row)).expect(row);
    line.split('|').nth(2).and_then(|it| it.split_whitespace().next()?.parse().ok()).expect(line)
}

fn check_replicas(seed: u64) {
    let [five, shards] = play_both("more-replicas", seed);
    let cost_percent = 100.0 * five.rate("before") as f64 / five.rate("after") as f64;
    let measured = measured_percent("a leader with 5 voters");
    assert!((cost_percent - measured).abs() < 5.0, "{}: {cost_percent}", five.name);
    assert!(shards.rate("after") * 100 >= shards.rate("before") * 150, "{}", shards.name);
    let survives = |run: &Played| ["one-down", "two-down"].map(|it| run.takes_writes(it));
    assert_eq!([survives(&five), survives(&shards)], [[true, true], [true, false]], "seed {seed}");
}

fn check_sites(seed: u64) {
    let [two, three] = play_both("data-centres", seed);
    let survives = ["second-off", "first-off", "even-off"].map(|it| two.takes_writes(it));
    assert_eq!(survives, [true, false, false], "{}", two.name);
    assert!(
        ["first-off", "second-off", "third-off"].iter().all(|it| three.takes_writes(it)),
        "{}",
        three.name
    );
    let latencies = [two.latency_ms("layout"), two.latency_ms("even"), three.latency_ms("layout")];
    assert!(matches!(latencies, [0..5, 40..50, 40..50]), "seed {seed}: {latencies:?}");
}

#[test]
fn splits_help_only_with_hashed_keys_whose_scans_ask_every_shard() {
    SOME.for_each(check_keys);
}

#[test]
fn replicas_cost_their_measured_share_and_shards_add_throughput() {
    SOME.for_each(check_replicas);
}

#[test]
fn only_three_sites_survive_the_loss_of_any_and_each_write_pays_for_that() {
    SOME.for_each(check_sites);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn the_choices_have_the_same_results_on_twenty_seeds() {
    for check in [check_keys, check_replicas, check_sites] {
        TWENTY.for_each(check);
    }
}

#[test]
fn the_sentences_of_the_choices_are_up_to_date() {
    let mut text = String::new();
    for (name, _) in RUNS {
        writeln!(text, "{name}").expect("text");
        for (_, _, sentence) in play(name, 7).stops {
            assert!(sentence.chars().count() <= 75, "lecture view has two lines: {sentence}");
            writeln!(text, "  {sentence}").expect("text");
        }
    }
    compare_with_golden("choices.txt", &text);
}

#[test]
fn each_follower_and_each_learner_slows_its_leader_down() {
    let rate = |members: &str| {
        let options = Options { clients: 12, write_percent: 100, ..Options::seeded(7) };
        let script = format!("load on; after 100 ms move shard_a {members}; wait 3 s");
        run(&options, &script).view().nodes[0].ops_per_second
    };
    let rates = ["n1", "n1 n2 n3", "n1 n2 n3 learners n4", "n1 n2 n3 n4 n5"].map(rate);
    assert!(rates.is_sorted_by(|more, fewer| more > fewer), "{rates:?}");
}

#[test]
fn far_nodes_are_a_second_site() {
    let digest = |places: &str| {
        let file = ScriptFile::parse(&format!("option {places}\noption far_latency_ns = 30 ms"))
            .expect(places);
        let options = file.options_from(&Options::default()).expect(places);
        run(&options, "move shard_a n1 n4 n5; write 1 1; wait 1 s").digest()
    };
    assert_eq!(digest("far_nodes = n4, n5"), digest("sites = 1, 1, 1, 2, 2"));
    assert_ne!(digest("far_nodes = n4, n5"), digest("sites = 1, 1, 1, 2, 3"));
}

#[test]
fn sites_that_do_not_fit_the_nodes_are_refused() {
    for (lines, reason) in [
        ("option sites = 1, 2", "for each of the 5 nodes"),
        ("option sites = 0, 1, 1, 2, 2", "from 1 to 9"),
        ("option sites = a, b", "option sites = 1, 1, 2, 2, 3"),
        ("option key_pattern = up", "\"increasing\""),
    ] {
        let options = ScriptFile::parse(lines).and_then(|it| it.options_from(&Options::default()));
        let error = options.expect_err(lines).to_string();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn a_fault_at_the_very_end_of_a_lesson_replaces_its_last_sentence() {
    let mut session =
        Session::new(&Scenario::named("more-replicas").expect("known").options(7)).expect("valid");
    let at_end = StopConditions { at_findings: true, ..StopConditions::default() };
    session.advance(SeekTarget::Time(60 * SECOND_NS), at_end, || true).expect("accepted");
    session.submit(Command::Crash { node: NodeId(4) }).expect("it is up");
    let later = SeekTarget::Time(session.view(false).time_ns + 5 * SECOND_NS);
    session.advance(later, StopConditions::default(), || true).expect("accepted");
    let headline = Simulation::commentary(&session).steps.pop().expect("a sentence").caption.text;
    assert!(headline.contains("cannot be written"), "{headline}");
}
