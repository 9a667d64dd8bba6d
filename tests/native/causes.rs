//! The search for causes finds the commands behind a failure by replaying the run without them.
//!
//! A cause may lie long before the failure or before many other commands, and an option can be a cause too
//! (`outages::reports`). The search can be wrong if a replay diverges from the run, for example if a command hits
//! another node there.

use shardscope_core::runtime::{Runtime, WakeOrder};
use shardscope_sim::replay_study::ReplayStudy;
use shardscope_sim::{CauseSearch, Options, Recording, ReportSection, Scenario, Symptom};

use crate::run::run;

/// The number of random scripts, which `SEEDS` overrides. Each takes about a hundred replays.
fn stories() -> u64 {
    std::env::var("SEEDS").map_or(3, |seeds| seeds.parse().expect("SEEDS is a number"))
}

/// Options for one client with long pauses, which keeps the many replays fast.
fn quiet(seed: u64) -> Options {
    Options { clients: 1, think_ns: 500_000_000, ..Options::seeded(seed) }
}

fn record(seed: u64, script: &str) -> Recording {
    run(&quiet(seed), script).recording()
}

fn search(recording: &Recording) -> Option<CauseSearch> {
    let study = ReplayStudy::of(recording, 0).expect("it can be run");
    study.search_causes().expect("all replays succeed")
}

fn causes(recording: &Recording) -> Vec<String> {
    let search = search(recording).expect("something went wrong");
    search.causes().into_iter().map(|cause| cause.removal.text.clone()).collect()
}

/// Given a harmless fault that makes a crash fatal more than ten seconds later: the search names both, and none of the
/// commands in between.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_cause_long_before_its_effect_is_found() {
    const HIDDEN: [&str; 6] =
        ["fill_disk n2", "hold_disk n3", "crash n3", "pause n2", "isolate n2", "fill_disk n3"];
    const HARMLESS: [&str; 6] = [
        "slow_link n4 n5 by_ns=5ms",
        "set_clock n4 offset_ns=1ms drift_ppm=0",
        "isolate n5",
        "cut_off n4 from=placement",
        "write 5 7",
        "pause n4",
    ];
    let mut found = 0;
    for seed in 1..=stories() {
        let mut rng = Runtime::new(seed, WakeOrder::Fifo).rng("a story", &[]);
        let hidden = HIDDEN[rng.index(HIDDEN.len())];
        let mut script = format!("phase 1\nafter {} ms {hidden}\n", 100 + rng.below(2_000));
        let mut harmless = HARMLESS.to_vec();
        for _ in 0..1 + rng.below(3) {
            let harmless = harmless.swap_remove(rng.index(harmless.len()));
            script += &format!("after {} ms {harmless}\n", 100 + rng.below(3_000));
        }
        script += &format!("after {} ms crash leader\nwait 6 s", 10_000 + rng.below(9_000));
        let causes = causes(&record(seed, &script));
        let is_right = matches!(&causes[..], [first, second]
            if first == hidden && second.starts_with("crash"));
        found += u64::from(is_right);
        if !is_right {
            println!("seed {seed}: {causes:?} of\n{script}\n");
        }
    }
    assert!(found * 20 >= stories() * 19, "{found} of {}", stories());
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn faults_that_are_each_enough_are_reduced_to_some_that_are() {
    let script =
        "phase 1\nwait 1 s\nfill_disk n1\nfill_disk n2\nfill_disk n3\nisolate n5\nwait 6 s";
    let search = search(&record(7, script)).expect("nobody can write");
    assert!(search.causes().is_empty(), "{:?}", search.causes());
    let enough: Vec<&str> = search.enough().iter().map(|removal| removal.text.as_str()).collect();
    assert_eq!(enough, ["fill_disk n2", "fill_disk n3"]);
}

#[test]
fn a_run_without_a_failure_has_no_cause() {
    assert!(search(&record(7, "phase 1\nisolate n5\nwait 3 s")).is_none());
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_slow_operation_has_a_cause_without_an_outage() {
    let script = "isolate n5\ncut_off n1 from=clients\ncut_off n2 from=clients\ncut_off n3 from=clients\nread 1\nafter 2 s heal\nwait 2 s";
    let search = search(&record(7, script)).expect("the client has waited");
    assert!(matches!(search.symptom(), Symptom::SlowOperation { .. }));
    let enough: Vec<&str> = search.enough().iter().map(|removal| removal.text.as_str()).collect();
    assert!(
        enough.contains(&"cut_off n1 from=clients") && !enough.contains(&"isolate n5"),
        "{enough:?}"
    );
}

/// With held timers, an election that deposes a leader starts an outage too. But that is another one.
#[test]
fn a_command_during_an_outage_prolongs_it_and_is_not_its_cause() {
    let options = Scenario::named("classroom").expect("it is built in").options(7);
    let answer = |script: &str| {
        let script = format!("after 100 ms hold_timers; after 1 ms crash n1; {script}; wait 1 s");
        let search = search(&run(&options, &script).recording()).expect("nobody leads");
        ReportSection::of_causes(&search).text[0].replace('\u{a0}', " ")
    };
    let split_vote = "after 200 ms separate groups=n1,n2,n3; at 3020 ms elect shard_a n2; \
                      after 5 ms elect shard_a n5";
    let text = answer(&format!("{split_vote}; after 1 s heal; after 1 s elect shard_a n3"));
    assert!(text.contains("\"crash n1\" at 0.101 s") && !text.contains("elect"), "{text}");
    let text = answer("at 1 s crash n2; at 2 s crash n3; release_timers");
    let (cause, later) = text.split_once(". ").expect(&text);
    assert_eq!(cause, "The cause is \"crash n1\" at 0.101 s");
    assert!(later.ends_with("at 2.000 s came later, and prolonged the outage."), "{text}");
}
