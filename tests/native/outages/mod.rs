//! Tests that outages match what clients observed, and that reports make only supported claims.

mod random;
mod reports;
mod scripted;

use std::time::Duration;

use shardscope_engine::cluster::SimulatedCluster as _;
use shardscope_sim::view::{Interruption, InterruptionKind};
use shardscope_sim::{Options, ReplayFindings, ReplayPlan, Report, Simulation};
use shardscope_tests::sentences::{check_interruptions, check_sentences};

use crate::run::try_run;

const MS: u64 = 1_000_000;

pub(crate) fn script(name: &str) -> String {
    let path = format!("{}/native/outages/scripts/{name}.txt", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("it is part of the repository")
}

/// Runs a script, and checks every statement about the run against the oracle.
fn checked_run(script: &str) -> Simulation {
    let run = try_run(&Options::default(), script).expect("no command is refused");
    check_sentences(&run.recording(), 20).assert_passed(200, script);
    run
}

/// Returns the script with the first seed whose run satisfies `is_wanted`.
fn with_seed_where(script: &str, is_wanted: impl Fn(&Simulation) -> bool) -> String {
    let mut scripts = (1..=30).map(|seed| format!("option seed = {seed}\n{script}"));
    let found = scripts
        .find(|script| try_run(&Options::default(), script).is_ok_and(|run| is_wanted(&run)));
    found.unwrap_or_else(|| panic!("no seed gives the wanted run of\n{script}"))
}

/// Whether a replay with the run's own seed submits the same commands. Otherwise, the search for causes would analyse a
/// different run.
fn replays_itself(run: &Simulation) -> bool {
    let (options, script) = ReplayPlan::from_run(run).for_seed(run.options().seed);
    let mut replay = Simulation::new(&options).expect("they are in range");
    script.run(&mut replay, Duration::from_secs(30)).is_ok()
        && replay.log().commands() == run.log().commands()
}

/// The length of each interruption of a kind, in milliseconds.
fn lengths_ms(run: &Simulation, kind: InterruptionKind) -> Vec<u64> {
    let own = run.interruptions().into_iter().filter(|one| one.kind == kind);
    own.map(|one| one.lasted_ns(run.time().as_nanos()) / MS).collect()
}

fn title(run: &Simulation) -> String {
    Report::of(run, &ReplayFindings::default(), None).title.replace('\u{a0}', " ")
}

/// In each of these runs a leader seems to work, at least for a while, and no write succeeds.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn outages_that_roles_and_links_do_not_show_are_measured() {
    for (name, least_ms) in
        [("lossy-link-and-stuck-disk", 1_000), ("no-commit-for-six-seconds", 2_000)]
    {
        let scripts = (0..6).map(|seed| {
            format!("{}\n", script(name).replace("option seed = 271916", ""))
                + &format!("option seed = {seed}")
        });
        let is_hidden = |run: &Simulation| {
            let inferred_ms = run.history().availability.longest_gap(run.time()) / MS;
            run.outcome().outage_ns / MS > least_ms.max(inferred_ms + 300)
        };
        let runs: Vec<Simulation> =
            [script(name)].into_iter().chain(scripts).map(|s| checked_run(&s)).collect();
        assert!(runs.iter().any(is_hidden), "{name}");
    }
}

/// The oracle distinguishes measured outages from those inferred from the cluster's state.
#[test]
fn the_oracle_rejects_inferred_outages() {
    for name in ["lossy-link-and-stuck-disk", "no-commit-for-six-seconds", "isolated-and-frozen"] {
        let inferred = |run: &Simulation| {
            let states = run.history().availability.outages().into_iter();
            let states = states.map(|state| Interruption::inferred(state, 0));
            states.map(|one| Interruption { kind: InterruptionKind::Outage, ..one }).collect()
        };
        let recording = checked_run(&script(name)).recording();
        assert!(!check_interruptions(&recording, inferred).failures.is_empty(), "{name}");
    }
}

#[test]
fn a_leader_that_returns_in_vain_does_not_divide_an_outage() {
    for name in ["isolated-and-frozen", "one-outage-told-as-two"] {
        let run = checked_run(&script(name));
        assert_eq!(run.summary().outages.len(), 1, "{name}: {:?}", run.interruptions());
    }
    let run = checked_run(&script("leader-that-never-led"));
    // Clients that have backed off can add short ones.
    let long = lengths_ms(&run, InterruptionKind::Outage).into_iter().filter(|ms| *ms > 1_000);
    assert_eq!(long.count(), 2);
    let states = run.history().availability.outages();
    assert!(
        states.iter().rev().take(2).all(|state| state.length_ns() > Some(1_800 * MS)),
        "{states:?}"
    );
}

/// Given a leader that commits but applies nothing, when followers answer the clients' retries, then the run lists
/// outages but no leaderless interval.
#[test]
fn a_write_that_succeeds_refutes_an_inferred_interruption() {
    let run = checked_run(
        "option write_percent = 100\nload on\nafter 1 s hold_apply n1 shard_a\nwait 6 s",
    );
    assert!(run.history().availability.longest_gap(run.time()) > 1_000 * MS);
    assert!(lengths_ms(&run, InterruptionKind::Outage).len() > 1, "{:?}", run.interruptions());
    assert_eq!(lengths_ms(&run, InterruptionKind::NoLeader), [0; 0]);
}

/// A leaderless interval stays listed although a restarted node answers some writes from its log.
#[test]
fn a_time_without_a_leader_goes_on_after_a_write_that_succeeded() {
    let holds = "hold_apply n1 shard_a\nhold_apply n2 shard_a\nhold_apply n3 shard_a";
    let ends = "restart n1\nrelease_apply n2 shard_a\nrelease_apply n3 shard_a";
    let run = checked_run(&format!(
        "phase 3\nload on\nafter 1 s {holds}\nafter 300 ms crash n1\nafter 1200 ms {ends}\nwait 2 s"
    ));
    let states = run.history().availability.outages();
    let state = states.iter().rfind(|state| state.first == 1).expect("shard_a lost its leader");
    let end_ns = state.to_ns.expect("it has a new one");
    let listed = run.interruptions();
    let covers = |one: &Interruption, ns| {
        one.first == 1 && one.from_ns <= ns && one.to_ns.is_none_or(|to_ns| ns <= to_ns)
    };
    let is_missing = |ms: &u64| !listed.iter().any(|one| covers(one, ms * MS));
    let missing_ms = (state.from_ns / MS..end_ns / MS).filter(is_missing).count();
    // Writes succeed from the log for a moment.
    assert!(missing_ms < 200, "{missing_ms} ms of {state:?}: {listed:?}");
    assert!(!is_missing(&(end_ns / MS)), "the end of {state:?}: {listed:?}");
}

#[test]
fn the_time_until_an_election_counts_from_the_fault() {
    let campaign_of = |run: &Simulation| run.history().availability.outages().last()?.campaign_ns;
    let script = "load on\nat 1 s crash n2\nat 1400 ms fill_disk n3\nwait 5 s";
    let run = checked_run(&with_seed_where(script, |run| campaign_of(run).is_some()));
    let campaign_ns = campaign_of(&run);
    let told: Vec<_> = run
        .view()
        .incidents
        .iter()
        .filter_map(|one| Some(one.at_ns + one.noticed_after_ns?))
        .collect();
    assert!(!told.is_empty() && told.iter().all(|ns| Some(*ns) == campaign_ns), "{told:?}");
}

/// A leader that was frozen for longer than its lease keeps its leadership if it resumes before anyone campaigns.
#[test]
fn a_leader_that_wakes_in_time_costs_no_election() {
    for seed in 1..=5 {
        let load = format!("option seed = {seed}\noption write_percent = 100\nload on");
        let run = checked_run(&format!("{load}\nafter 1 s pause n1 for 1500 ms\nwait 4 s"));
        assert!(run.outcome().outage_ns < 2_200 * MS, "seed {seed}: {:?}", run.interruptions());
        assert!(run.major_events_since(0).iter().all(|event| event.kind.name() != "stepped_down"));
    }
}

/// All clients wait for the upper keys, so no client notices that the lower keys lose their leader.
#[test]
fn each_range_has_its_own_interruption_and_every_replay_recovers() {
    let run = checked_run(&script("two-ranges"));
    let failures: Vec<_> =
        run.interruptions().into_iter().filter(|one| one.lasted_ns(0) > 1_000 * MS).collect();
    let found: Vec<_> = failures.iter().map(|one| (one.kind, one.first, one.last)).collect();
    assert_eq!(found, [(InterruptionKind::Outage, 101, 200), (InterruptionKind::NoLeader, 1, 100)]);
    assert!(failures[0].lasted_ns(0) > 5_000 * MS && failures[1].lasted_ns(0) < 4_000 * MS);
    let plan = ReplayPlan::from_run(&run);
    assert!((1..=8).all(|seed| plan.replay(seed).expect("it starts").is_recovered));
}

#[test]
fn without_writes_a_missing_leader_is_no_outage() {
    let run = checked_run("wait 1 s\ncrash n1\nwait 5 s");
    assert!(lengths_ms(&run, InterruptionKind::Outage).is_empty());
    assert!(title(&run).starts_with("Keys 1–200 had no working leader for "), "{}", title(&run));
    assert_eq!(title(&checked_run("wait 1 s")), "No violation; no writes were attempted");
}

#[test]
fn low_throughput_is_an_incident() {
    // With the third link, no other leader would be faster.
    let slow =
        "slow_link n1 n2 by_ns=100ms\nslow_link n1 n3 by_ns=100ms\nslow_link n2 n3 by_ns=100ms";
    let run = checked_run(&format!("phase 1\nwait 2 s\n{slow}\nwait 8 s\nheal\nwait 2 s"));
    let slowdowns = run.history().slowdowns(&run.interruptions(), run.time());
    let [slowdown] = slowdowns[..] else { panic!("{slowdowns:?}") };
    assert!((7_500 * MS..=8_500 * MS).contains(&(slowdown.to_ns - slowdown.from_ns)));
    assert!(title(&run).starts_with("Throughput fell to "), "{}", title(&run));
    let idle = checked_run("phase 1\nwait 2 s\nload off\nwait 4 s");
    assert_eq!(title(&idle), "No outage and no violation");
}

/// Clients give up after half a minute, and try again at once.
#[test]
fn an_outage_outlasts_the_patience_of_its_clients_only_if_they_go_on() {
    let down = "crash n2\ncrash n3\nwait 70 s";
    let busy = checked_run(&format!("option write_percent = 100\nload on\nwait 1 s\n{down}"));
    assert!(matches!(lengths_ms(&busy, InterruptionKind::Outage)[..], [69_900..70_100]));
    let once = checked_run(&format!("write 1 1\n{down}"));
    let [outage, state] = once.interruptions()[..] else { panic!("{:?}", once.interruptions()) };
    assert!(outage.is_abandoned && state.is_open() && !state.is_measured());
}

/// The headline at the end of a script, with its details.
fn headline(script: &str) -> String {
    let captions = checked_run(script).view().captions;
    let newest = captions.last().expect("there is a headline");
    format!("{} {}", newest.text, newest.details).replace("**", "").replace('\u{a0}', " ")
}

#[test]
fn a_leader_in_the_minority_is_no_loss_of_the_quorum() {
    let partition = "phase 1\nseparate groups=n1,n4,n5/n2,n3\n";
    let text = headline(&format!("{partition}wait 500 ms"));
    assert!(text.contains("n1 leads, but gets no answers from a majority"), "{text}");
    let text = headline(&format!("{partition}when stepped_down\nwait 10 ms"));
    assert!(!text.contains("probably on n1"), "{text}");
}

#[test]
fn a_leader_that_applies_nothing_still_counts_for_the_quorum() {
    let text = headline("phase 1\nfill_disk n3\nhold_apply n1 shard_a\nwait 600 ms");
    assert!(text.contains("n1 leads, but applies no entries"), "{text}");
}

#[test]
fn a_replay_does_not_take_a_former_leader_for_the_leader() {
    assert!(replays_itself(&checked_run("phase 2\nhold_disk n1\nafter 2 s crash n1\nwait 1 s")));
}

#[test]
fn an_earlier_sentence_of_the_story_names_the_leader_of_its_time() {
    let view = checked_run("phase 1\nafter 500 ms crash n1\nwait 4 s").view();
    let hot = view.captions.iter().find(|caption| caption.id == "hot").expect("phase 1 has ended");
    assert!(hot.text.starts_with("**n1** serves"), "{}", hot.text);
}
