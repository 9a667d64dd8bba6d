//! Replays with other seeds keep the delays and the roles of a run.

use std::time::Duration;

use shardscope_engine::cluster::SimulatedCluster as _;

use crate::{
    Budget, Command, Endpoint, Event, EventKind, MessageKind, NodeId, Options, ReplayOutcome,
    ReplayPlan, Script, Simulation,
};

const LIMIT: Duration = Duration::from_secs(30);

fn run_script(lines: &str) -> Simulation {
    let mut run = Simulation::new(&Options::seeded(7)).expect("the defaults are valid");
    let script = Script::parse(lines).expect("the script is valid");
    script.run(&mut run, LIMIT).expect("no command is refused");
    run
}

/// A run in which the leader crashes 200 ms after the second phase.
fn crashed() -> Simulation {
    run_script("phase 1\nafter 300 ms phase 2\nafter 200 ms crash n1\nwait 5 s")
}

/// Starts a replay with this seed and runs the plan's script in it.
fn replayed(plan: &ReplayPlan, seed: u64) -> Simulation {
    let (options, script) = plan.for_seed(seed);
    let mut run = Simulation::new(&options).expect("the options are valid");
    script.run(&mut run, LIMIT).expect("no command is refused");
    run
}

#[test]
fn a_replay_with_the_same_seed_is_the_same_run() {
    let run = crashed();
    let mut replay = replayed(&ReplayPlan::from_run(&run), 7);
    replay.advance(run.time().since(replay.time()), Budget::UNBOUNDED);
    assert_eq!(replay.digest(), run.digest());
}

/// Given other seeds, then phase 2 ends at another time, the crash still comes 200 ms later,
/// and the outages differ.
#[test]
fn a_replay_with_another_seed_keeps_the_delays_between_commands() {
    let plan = ReplayPlan::from_run(&crashed());
    let mut outages = Vec::new();
    for seed in 8..14 {
        let replay = replayed(&plan, seed);
        let mut events = replay.major_events_since(0).into_iter();
        let end = events.rfind(|event| event.kind.name() == "phase_completed");
        let end = end.expect("two phases are complete").time;
        assert_eq!(replay.time().since(end), Duration::from_millis(200), "seed {seed}");
        let outcome = plan.replay(seed).expect("the options are valid");
        let is_normal = outcome.is_recovered && !outcome.is_refused && outcome.violations == 0;
        assert!(is_normal, "{outcome:?}");
        outages.push(outcome.outage_ns);
    }
    assert!(outages.iter().all(|ns| (1_500_000_000..5_000_000_000).contains(ns)), "{outages:?}");
    outages.dedup();
    assert!(outages.len() > 3, "{outages:?}");
}

/// Given a crash of a leader, when it transfers its leadership first, then the same node
/// crashes and the outage is short.
#[test]
fn a_change_shortens_or_prolongs_the_outage() {
    let plan = ReplayPlan::from_run(&crashed());
    let experiments = plan.experiments();
    let named = |name: &str| {
        experiments.iter().find(|e| e.name == name).expect("the run fits the experiment")
    };
    assert_eq!(named("a slow link").question, "the link between n2 and n3 were 40 ms slower?");
    let mean_outage = |plan: &ReplayPlan| -> u64 {
        let outages = (9..13).map(|seed| {
            let outcome = plan.replay(seed).expect("the options are valid");
            assert!(outcome.is_recovered && !outcome.is_refused, "{outcome:?}");
            assert!(outcome.events.iter().any(|event| event.text == "n1 crashed"));
            outcome.outage_ns
        });
        outages.sum::<u64>() / 4
    };
    let unchanged = mean_outage(&plan);
    let [transferred, slow] = ["a leader transfer first", "a slow link"]
        .map(|name| mean_outage(&plan.with_change(&named(name).change).expect("valid change")));
    assert!(transferred < 100_000_000, "{transferred}");
    assert!(unchanged > 1_500_000_000, "{unchanged}");
    assert!(slow > unchanged + 200_000_000, "{unchanged}, slow {slow}");

    let error = |change: &str| plan.with_change(change).expect_err("invalid").to_string();
    assert!(error("heartbeat_ms = soon").contains("\"soon\" is not a valid option value"));
    assert!(error("prevote = off").contains("no option \"prevote\": did you mean \"pre_vote\"?"));
    assert!(error("after 3 ms heal").contains("a change cannot wait"));
    assert!(error("heartbeat_ms = 600").contains("election_timeout_ms"));
}

/// Given a dropped message, then a replay drops the message of the same kind, link and order,
/// which has another id.
#[test]
fn a_message_is_found_by_link_kind_and_order() {
    let mut run = run_script("phase 1\nafter 100 ms phase 2");
    let append = |run: &Simulation| {
        let (from, to) = (Endpoint::Node(NodeId(1)), Endpoint::Node(NodeId(3)));
        run.in_flight(MessageKind::Append, false, from, to).first().copied()
    };
    while append(&run).is_none() {
        run.step().expect("clients write");
    }
    let id = append(&run).expect("it was just seen");
    run.submit(Command::DropMessage { id }).expect("it is in flight");
    let replay = replayed(&ReplayPlan::from_run(&run), 8);
    let Some(Command::DropMessage { id: other }) =
        replay.recording().commands.pop().map(|timed| timed.command)
    else {
        panic!("the last command drops a message");
    };
    let is_it = |event: &Event| match event.kind {
        EventKind::MessageSent { id, kind, reply, from, to, .. } => {
            (id, kind, reply, from.to_string() + &to.to_string())
                == (other, MessageKind::Append, false, "n1n3".into())
        }
        _ => false,
    };
    let mut found = false;
    replay.log().trace().for_each_since(0, |event| found |= is_it(event));
    assert!(found && other != id, "{other}");
}

/// Given a crash, when random choices change right after it, then the outage hardly changes:
/// the followers have already drawn their election timeouts.
#[test]
fn a_salt_changes_only_later_choices() {
    let run = |lines: &str| {
        let mut run = run_script(lines);
        run.advance(Duration::from_secs(5), Budget::UNBOUNDED);
        (run.digest(), ReplayOutcome::of(&run, 0).outage_ns)
    };
    let (original, outage) = run("phase 1\nafter 100 ms crash n1");
    let mut outages = vec![outage];
    for salt in 1..5 {
        let (digest, outage) = run(&format!("phase 1\nafter 100 ms crash n1\nluck {salt}"));
        assert_ne!(digest, original, "message latencies differ");
        outages.push(outage);
    }
    let (least, most) = (outages.iter().min(), outages.iter().max());
    let spread = most.expect("five") - least.expect("five");
    assert!(spread < 100_000_000, "{outages:?}");
}
