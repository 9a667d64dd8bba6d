//! What the narrator tells. The checker of sentences compares each step with the events and the view at its moment.

use shardscope_runtime::time_text::span;
use shardscope_sim::view::View;
use shardscope_sim::{
    Command, Key, Options, Scenario, Script, SeekTarget, Session, Simulation, StopConditions,
};
use shardscope_tests::sentences::StepChecker;

/// The steps that were the headline of a run, each with its topic, without those of the phases.
struct Story {
    session: Session,
    checker: StepChecker,
    told: Vec<(&'static str, String)>,
}

impl Story {
    fn of(script: &str, seed: u64) -> Self {
        Self::with(&Options::seeded(seed), script)
    }

    fn of_scenario(name: &str, seed: u64) -> Self {
        Self::with(&Scenario::named(name).expect(name).options(seed), "")
    }

    fn with(options: &Options, script: &str) -> Self {
        let mut session = Session::new(options).expect("valid");
        if !script.is_empty() {
            session
                .run_script(Script::parse(&script.replace("; ", "\n")).expect(script))
                .expect(script);
        }
        let mut story = Self { session, checker: StepChecker::default(), told: Vec::new() };
        story.play(20_000_000_000);
        story
    }

    /// Plays as the page does, to the end of the script or for at most this long.
    fn play(&mut self, limit_ns: u64) {
        let end_ns = self.session.run().simulation().time().as_nanos() + limit_ns;
        self.checker.play(&mut self.session, end_ns);
        self.checker.check.assert_passed(1, "the steps");
        let headlines = self.checker.told.iter().filter(|step| step.is_headline && step.phase == 0);
        self.told = headlines.map(|step| (step.topic, step.text.clone())).collect();
    }

    /// Asserts that these topics were told in this order, and that no answer is missing.
    #[track_caller]
    fn assert_tells(&self, topics: &str) {
        let mut told = self.told.iter();
        assert!(
            topics.split(' ').all(|topic| told.any(|it| it.0 == topic)),
            "{topics}: {:#?}",
            self.told
        );
        assert!(!Simulation::commentary(&self.session).owes_answer, "{:#?}", self.told);
    }

    fn texts(&self, topic: &str) -> Vec<&str> {
        self.told.iter().filter(|it| it.0 == topic).map(|it| it.1.as_str()).collect()
    }
}

const SEEDS: [u64; 4] = [7, 8, 9, 10];

#[test]
fn the_four_phases_tell_each_of_their_steps() {
    let all = "start leader commit hot propose-split apply-split split child-leads write-passes refusal stale-route \
               two-shards room snapshot \
               add-learner caught-up promote joint leave-joint transfer remove destroy won-back";
    for seed in 1..=8 {
        let story = Story::of("phase 4; wait 1 s", seed);
        let told = |topic| story.checker.told.iter().find(|it| it.topic == topic);
        assert!(told("won-back").is_some_and(|it| it.text.contains("share")), "seed {seed}");
        assert!(told("two-shards").is_some_and(|it| it.text.contains("n1")), "seed {seed}");
        assert_eq!(story.told, [], "seed {seed}");
        for topic in all.split(' ') {
            assert!(told(topic).is_some(), "seed {seed}: {topic}");
        }
    }
}

/// Each of these sentences is false a moment before the narrator tells it, and the checker says so.
#[test]
fn a_sentence_that_comes_too_early_is_found() {
    let cases = [
        ("minority", "overwritten", "healed"),
        ("minority", "won", "silence"),
        ("crash-in-split", "apply-split", "proposed"),
        ("crash-in-split", "ending", "again"),
        ("data-locality", "snapshot", "request"),
        ("stale-lease-read", "stale-read", "overwritten"),
        ("move-back", "joint", "snapshot"),
    ];
    for (name, topic, earlier) in cases {
        let story = Story::of_scenario(name, 7);
        let step = story.checker.told.iter().find(|it| it.topic == topic).expect(topic);
        let captions = story.session.view(false).captions;
        let ns = captions.iter().find(|it| it.id == earlier).and_then(|it| it.shown_ns);
        let (mut session, mut checker) =
            (story.session.restarted().expect(name), StepChecker::default());
        checker.play(&mut session, ns.expect(earlier) + 1);
        assert!(!checker.holds(step, &session), "{step:?}");
    }
}

#[test]
fn the_crash_of_one_of_two_replicas_is_explained() {
    Story::of("phase 4; crash n5; wait 2 s", 7).assert_tells("half-lost");
}

#[test]
fn an_election_is_told_from_the_timeouts_to_the_winner() {
    for seed in SEEDS {
        for fault in ["crash n1", "isolate n1", "pause n1"] {
            let story = Story::of(&format!("load on; wait 300 ms; {fault}; wait 6 s"), seed);
            story.assert_tells("silence pre-vote campaign vote won");
        }
    }
}

#[test]
fn an_outage_without_a_quorum_keeps_its_headline() {
    assert_eq!(Story::of("wait 300 ms; crash n1; crash n2; wait 5 s", 7).told, []);
}

#[test]
fn commands_get_the_story_of_the_phases() {
    let script = "load on; wait 300 ms; split shard_a 59; wait 500 ms; split shard_b 150; wait 500 ms; \
                  move shard_c n2 n5 learners n4; wait 1 s; merge shard_c shard_b; wait 3 s; \
                  transfer_leader shard_a n3; wait 500 ms";
    for seed in SEEDS {
        let story = Story::of(script, seed);
        story.assert_tells(
            "split-requested propose-split apply-split split child-leads two-shards split child-leads two-shards \
             move-requested room snapshot add-learner promote joint leave-joint transfer remove destroy moved \
             merge-start merge-propose merge-freeze merge-confirm merge-decide merge-absorb merged \
             transfer-requested transfer leads",
        );
        assert_eq!(
            story.texts("merge-decide"),
            ["The leader of shard_b proposes one entry that absorbs shard_c."]
        );
        let entry = Simulation::commentary(&story.session).split_entry.expect("two were proposed");
        assert_eq!(
            (entry.version, entry.key, entry.child.as_str(), entry.replicas.len()),
            (2, 150, "shard_c", 3)
        );
    }
}

#[test]
fn placement_gets_the_same_story() {
    let options = Scenario::named("horizontal-scaling").expect("built in").options(7);
    let story = Story::with(
        &Options { scenario: String::new(), ..options },
        "load on; wait 9 s; load off; wait 3 s",
    );
    story.assert_tells("propose-split two-shards balancing leads balancing snapshot moved");
}

#[test]
fn a_request_is_answered_with_its_result() {
    let script = "wait 50 ms; write 7 42; wait 50 ms; read 7; wait 50 ms; delete 7; wait 50 ms; read 7; wait 50 ms; \
                  crash n1; crash n2; read 7; wait 35 s";
    let mut story = Story::of(script, 7);
    story.assert_tells(
        "request logged copied majority applied answer request confirming answer late",
    );
    story.play(15_000_000_000);
    let beginnings = [
        "Client 1 has written 42 to key 7.",
        "Key 7 is 42.",
        "Client 1 has deleted key 7.",
        "Key 7 has no value.",
        "Client 1 could not read key 7,",
    ];
    let answers = story.texts("answer");
    assert!(
        answers.len() == 5 && answers.iter().zip(beginnings).all(|(it, to)| it.starts_with(to)),
        "{answers:#?}"
    );
}

#[test]
fn setbacks_are_told() {
    let two_shards = Options { initial_shards: 2, ..Options::seeded(7) };
    Story::with(
        &two_shards,
        "wait 100 ms; merge shard_a shard_b; when merge_proposed crash n3; wait 5 s",
    )
    .assert_tells("merge-freeze merge-cancelled");
    Story::of("wait 100 ms; isolate n4; move shard_a n1 n2 n4; wait 19 s", 7)
        .assert_tells("stuck learner-given-up");
    Story::of("wait 100 ms; isolate n3; wait 2 s; transfer_leader shard_a n3; wait 4 s", 7)
        .assert_tells("refused");
    Story::of("wait 100 ms; crash n2; crash n3; split shard_a 50; wait 8 s", 7)
        .assert_tells("stuck");
    Story::of("wait 100 ms; elect shard_a n2; wait 7 s", 7).assert_tells("campaign vote won");
    Story::of("wait 100 ms; isolate n2; elect shard_a n2; wait 1 s", 7).assert_tells("not-won");
}

#[test]
fn a_script_waits_for_a_dead_node_that_was_replaced() {
    let options = Options { replace_after_ms: 8_000, ..Options::seeded(7) };
    let story = Story::with(
        &options,
        "phase 1; after 1 ms load off; crash n1; wait 13 s; phase 2; restart n1",
    );
    story.assert_tells("won replacing promote remove moved script-waits");
    assert_eq!(
        story.texts("script-waits")[0],
        "The script waits for phase 2: n1 is down and must be restarted."
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_split_entry_is_called_lost_only_if_it_is_proposed_again() {
    let lost = (1..=30).map(|seed| {
        let story = Story::of_scenario("crash-in-split", seed);
        let events = story.session.run().simulation().major_events_since(0);
        let proposals = events.iter().filter(|event| event.kind.name() == "split_proposed").count();
        // A new leader can repeat the proposal before it has applied the first one, which gives the child r4 to r6.
        let is_lost = story.session.run().simulation().descriptors()[1].members[0].replica.0 > 6;
        assert_eq!(story.texts("split-lost").len(), usize::from(is_lost), "seed {seed}");
        assert!(proposals > usize::from(is_lost), "seed {seed}");
        is_lost
    });
    let lost: Vec<bool> = lost.collect();
    assert!(lost.contains(&true), "{lost:?}");
}

#[test]
fn a_scenario_tells_only_its_stops_until_a_person_acts() {
    let mut story = Story::of_scenario("leader-crash", 7);
    let topics: Vec<_> = story.told.iter().map(|it| it.0).collect();
    assert_eq!(topics, ["crash", "silence", "campaign", "won", "written", "restart", "ending"]);
    story.session.submit(Command::Read { key: Key(7) }).expect("accepted");
    story.play(500_000_000);
    story.assert_tells("answer");
}

#[test]
fn the_use_cases_end_with_their_figures() {
    type Figure = fn(&View) -> String;
    let rate: Figure =
        |view| view.shards.iter().map(|shard| shard.ops_per_second).sum::<u32>().to_string();
    let cases: [(&str, u64, Figure); 4] = [
        ("horizontal-scaling", 1_500, rate),
        ("load-balancing", 1_500, rate),
        ("data-locality", 3_000, |view| span(view.clients[2].latency_ns)),
        ("resource-isolation", 2_000, |view| span(view.clients[0].latency_ns)),
    ];
    for (name, before_ms, figure) in cases {
        let story = Story::of_scenario(name, 7);
        let mut before = story.session.restarted().expect(name);
        before
            .advance(SeekTarget::Time(before_ms * 1_000_000), StopConditions::default(), || true)
            .expect(name);
        let change = format!(
            "from {} to {}",
            figure(&before.view(false)),
            figure(&story.session.view(false))
        );
        assert!(
            story.told.last().is_some_and(|last| last.1.contains(&change)),
            "{change}: {:?}",
            story.told
        );
    }
}

#[test]
fn a_dropped_message_is_told_with_its_retry() {
    for seed in SEEDS {
        let story = Story::of("wait 100 ms; load on; drop_message append n1 n2; wait 2 s", seed);
        story.assert_tells("dropped resent");
        assert!(story.texts("resent")[0].starts_with("n1 "), "{:?}", story.told);
    }
}
