//! The classroom: held timers, elections by hand, and sentences that stay true whatever a teacher does.

use std::time::Duration;

use shardscope_core::runtime::{Runtime, WakeOrder};
use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::view::RoleView;
use shardscope_sim::{Command, NodeId, Options, Scenario, Script, Session, ShardId, Simulation};
use shardscope_tests::sentences::StepChecker;

const SHARD: ShardId = ShardId(1);

/// The classroom, with a checker of its sentences.
struct Class {
    session: Session,
    checker: StepChecker,
}

impl Class {
    fn open(seed: u64) -> Self {
        let options = Scenario::named("classroom").expect("it is built in").options(seed);
        let mut session = Session::new(&options).expect("valid");
        let opening = shardscope_sim::SeekTarget::Time(101_000_000);
        session.advance(opening, Default::default(), || true).expect("accepted");
        Self { session, checker: StepChecker::default() }
    }

    fn run(&self) -> &Simulation {
        self.session.run().simulation()
    }

    fn wait(&mut self, time: Duration) {
        self.checker.wait(&mut self.session, time);
    }

    fn give(&mut self, lines: &str) {
        for step in Script::parse(&lines.replace("; ", "\n")).expect(lines).steps {
            self.wait(Duration::from_nanos(step.after_ns));
            step.command.into_iter().for_each(|command| self.submit(command).expect(lines));
        }
    }

    fn submit(&mut self, command: Command) -> Result<(), shardscope_sim::CommandError> {
        if let Command::Elect { node, .. } = command {
            // As the page does.
            self.wait(self.run().time_until_election(SHARD, node));
        }
        self.session.submit(command)?;
        self.wait(Duration::ZERO);
        Ok(())
    }

    /// Plays until a step of this kind is told.
    fn wait_for(&mut self, topic: &str) -> String {
        let seen = self.checker.told.len();
        for _ in 0..5_000 {
            self.wait(Duration::from_micros(200));
            if let Some(step) = self.checker.told[seen..].iter().find(|it| it.topic == topic) {
                return step.text.clone();
            }
        }
        panic!("no {topic} in {:#?}", self.checker.told);
    }

    fn leaders(&self) -> Vec<u16> {
        let replicas = self.run().view().replicas;
        replicas.iter().filter(|it| it.role == RoleView::Leader).map(|it| it.node).collect()
    }

    /// What the replicas say about the headline's subject.
    fn remarks(&self) -> Vec<String> {
        let steps = Simulation::commentary(&self.session).steps;
        let remarks = steps.into_iter().filter_map(|it| it.focus).flat_map(|it| it.remarks);
        remarks.map(|it| it.words[0].clone()).collect()
    }

    /// The sentences that are true of any run were true, and so were all properties.
    fn assert_true(&self, context: &str) {
        let failures = self.checker.check.failures.iter().filter(|it| !it.contains("\"lesson\""));
        assert_eq!(failures.collect::<Vec<_>>(), [""; 0], "{context}");
        assert_eq!(self.run().violations(), [], "{context}");
    }
}

#[test]
fn held_timers_start_no_election_until_they_are_released() {
    for seed in 1..=5 {
        let mut class = Class::open(seed);
        class.give("crash n1; crash n2; write 1 10; after 1 s restart n2; wait 12 s");
        assert_eq!(class.leaders(), [0; 0]);
        assert!(class.run().view().replicas.iter().all(|it| it.term == 1));
        class.give("release_timers; wait 10 s");
        assert_eq!((class.leaders().len(), class.run().operations_ended()), (1, 1));
        class.assert_true("released");
    }
}

#[test]
fn a_leader_without_a_majority_steps_down_once_the_timers_run() {
    let mut class = Class::open(7);
    class.give("separate groups=n1,n2; after 5 s release_timers");
    assert!(class.wait_for("stepped-down").contains("n1"));
    class.assert_true("stepped down");
}

#[test]
fn a_node_that_times_out_wins_however_soon_after_the_fault() {
    let faults = [
        "crash n1",
        "isolate n1",
        "separate groups=n1,n2",
        "pause n1",
        "crash n1; crash n2; crash n3; restart n2; wait 1100 ms",
    ];
    for (fault, seed) in faults.iter().flat_map(|it| (1..=5).map(move |seed| (it, seed))) {
        let mut class = Class::open(seed);
        class.give(&format!("{fault}; elect shard_a n4"));
        assert!(class.wait_for("won").starts_with("n4"), "{fault}, seed {seed}");
        class.assert_true(fault);
    }
}

#[test]
fn a_refused_vote_names_its_reason() {
    for (script, reason) in [
        ("wait 300 ms; elect shard_a n2", "it still hears a leader"),
        (
            "isolate n5; write 1 10; after 50 ms crash n1; heal; elect shard_a n5",
            "its own log is newer",
        ),
        (
            "crash n1; separate groups=n4,n5; elect shard_a n2; after 600 ms heal; elect shard_a n5",
            "it has voted for n2",
        ),
    ] {
        let mut class = Class::open(7);
        class.give(&format!("{script}; wait 100 ms"));
        assert!(
            class.checker.told.iter().any(|it| it.text.contains(reason)),
            "{:#?}",
            class.checker.told
        );
        class.assert_true(script);
    }
}

#[test]
fn a_candidate_on_the_minority_side_gets_the_votes_of_that_side() {
    let mut class = Class::open(7);
    class.give("separate groups=n4,n5; elect shard_a n5");
    assert!(class.wait_for("not-won").starts_with("n5"));
    assert_eq!(class.remarks(), ["voted for n5"]);
    class.assert_true("minority");
}

#[test]
fn a_deposed_leader_does_not_refuse_as_the_leader() {
    let mut class = Class::open(7);
    class.give("wait 300 ms; elect shard_a n2");
    for _ in 0..100 {
        class.give("wait 10 ms");
        let says_so = class.remarks().iter().any(|it| it == "no: is the leader");
        assert!(!says_so || class.leaders() == [1]);
    }
    assert_eq!(class.leaders(), [0; 0]);
}

#[test]
fn a_leader_behind_a_wall_leads_beside_its_successor_until_they_meet() {
    let mut class = Class::open(7);
    class.give("separate groups=n1,n2; after 2 s write 1 10");
    class.wait_for("minority");
    class.give("wait 10 s");
    assert!(class.checker.told.iter().any(|it| it.text.starts_with("n1 refuses the write")));
    class.give("elect shard_a n4; wait 1 s");
    assert_eq!(class.leaders(), [1, 4]);
    class.give("heal");
    class.wait_for("deposed");
    class.assert_true("two leaders");
}

#[test]
fn the_band_of_an_answered_write_is_on_the_entry_that_took_effect() {
    for seed in 1..=5 {
        let mut class = Class::open(seed);
        class.give("separate groups=n1,n2; write 1 10; elect shard_a n4; wait 5 s");
        let headline = Simulation::commentary(&class.session).steps.pop().expect("there is one");
        assert!(headline.caption.text.starts_with("Client 1 has written"), "{headline:?}");
        assert_eq!(headline.focus.expect("it has a log").quorums[0].counted, [3, 4, 5]);
        class.assert_true(&format!("seed {seed}"));
    }
}

#[test]
fn a_node_that_has_only_heard_of_a_campaign_has_not_voted() {
    let mut class = Class::open(7);
    class.give("isolate n5; elect shard_a n5; after 1 s heal; wait 2 s");
    let replicas = class.run().view().replicas;
    assert_eq!((replicas[0].term, &replicas[4].votes_granted[..]), (2, &[5][..]));
}

#[test]
fn candidates_beside_a_working_leader_are_no_split_vote() {
    let mut class = Class::open(7);
    class.give("separate groups=n4,n5; after 4 s elect shard_a n5; elect shard_a n4; wait 1 s");
    let topics: Vec<_> = class.checker.told.iter().map(|it| it.topic).collect();
    assert!(topics.contains(&"vote") && !topics.contains(&"split-vote"), "{topics:?}");
}

#[test]
fn a_split_vote_is_called_one() {
    for seed in 1..=20 {
        let mut class = Class::open(seed);
        class.give(
            "crash n1; separate groups=n4,n5; elect shard_a n2; after 600 ms elect shard_a n5",
        );
        assert_eq!(
            class.wait_for("split-vote"),
            "A split vote: n2 and n5 each lack a majority in term 2."
        );
        class.assert_true("split vote");
    }
}

#[test]
fn figure_8_can_be_staged_at_the_sentences_where_the_page_waits() {
    for seed in 1..=20 {
        let mut class = Class::open(seed);
        class.give("separate groups=n1,n2; write 1 10");
        class.wait_for("minority");
        class.give("crash n1; elect shard_a n5");
        class.wait_for("won");
        class.give("after 800 us isolate n5; crash n5; heal_node n1; heal_node n2; restart n1; wait 1100 ms");
        class.give("elect shard_a n1; after 600 ms elect shard_a n1");
        assert!(class.wait_for("old-entry").contains("have entry 2"), "seed {seed}");
        class.give("crash n1; heal; restart n5; wait 1100 ms; elect shard_a n5; after 600 ms elect shard_a n5");
        assert!(
            class.wait_for("repaired").contains("entry 2 of term 1, although a majority"),
            "seed {seed}"
        );
        class.assert_true(&format!("seed {seed}"));
    }
}

#[test]
fn the_sentences_stay_true_under_random_actions() {
    // A voter crashes after its vote, writes queue up, and a restarted voter answers two requests at once.
    act_at_random((1..=100).chain([105, 222, 1_365]));
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn many_random_runs_by_hand_stay_true() {
    act_at_random(101..=2_000);
}

fn act_at_random(seeds: impl Iterator<Item = u64>) {
    let (mut topics, mut bands) = (std::collections::BTreeSet::new(), 0);
    for seed in seeds {
        let (mut class, mut rng) =
            (Class::open(seed), Runtime::new(seed, WakeOrder::Fifo).rng("teacher", &[]));
        for value in 0..30 {
            let node = NodeId(1 + rng.below(5) as u16);
            let command = match rng.below(10) {
                0 => Command::Crash { node },
                1 | 2 => Command::Restart { node },
                3 => Command::Separate {
                    groups: vec![(1..=node.0).map(NodeId).collect()],
                    one_way: false,
                },
                4 => Command::Heal,
                5 => Command::Write { key: shardscope_sim::Key(1), value },
                _ => Command::Elect { shard: SHARD, node },
            };
            // A teacher also tries what is refused.
            drop(class.submit(command));
            class.wait(Duration::from_micros([0, 3_000, 7_000, 700_000, 2_000_000][rng.index(5)]));
        }
        class.assert_true(&format!("seed {seed}"));
        topics.extend(class.checker.told.iter().map(|it| it.topic));
        bands += class.checker.bands;
    }
    assert!(bands > 1_000, "{bands}");
    for topic in
        ["held", "split-vote", "deposed", "first-commit", "repaired", "minority", "not-won"]
    {
        assert!(topics.contains(topic), "{topic}");
    }
}

#[test]
fn the_script_of_a_class_repeats_it() {
    let mut class = Class::open(7);
    class.give("separate groups=n1,n2; write 1 10; after 900 ms heal; after 50 ms crash n1; after 5 s elect shard_a n3; wait 1 s");
    let file =
        shardscope_sim::ScriptFile::parse(&class.session.script()).expect("it was just written");
    let mut again =
        Simulation::new(&file.options_from(&Options::default()).expect("valid")).expect("valid");
    file.script.run(&mut again, Duration::from_secs(10)).expect("accepted");
    again.advance_to(class.run().time());
    assert_eq!(again.digest(), class.run().digest());
}
