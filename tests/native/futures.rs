//! Replays of a recording with other seeds, as `cargo xtask replay` runs them.
//!
//! A replay can switch seeds at the start or at any later moment. The delays between commands stay the same, and so do
//! the random choices before that moment.

use shardscope_sim::replay_study::ReplayStudy;
use shardscope_sim::{Options, Recording, Run, Scenario, StopConditions};

use crate::run::run;

fn record_crash() -> Recording {
    run(&Options::seeded(7), "phase 1; after 100 ms crash n1; wait 4 s").recording()
}

/// If the leader crashes, the outage takes about two seconds with every seed. A leader transfer
/// before the crash always shortens it.
#[test]
fn replays_show_how_likely_an_outage_was_and_what_shortens_it() {
    let study = ReplayStudy::of(&record_crash(), 8).expect("it can be run");
    let likely = study.likely().expect("the study succeeds");
    assert!(likely.contains("without changes, 8 seeds: median outage"), "{likely}");
    assert!(likely.contains("every outage ended; 0 with a violation"), "{likely}");
    let other = "transfer_leader shard_a follower of shard_a";
    let changed = study.what_if(other).expect("the study succeeds");
    assert!(
        changed.contains("the longest outage is longer in 0 of 8 seeds, and shorter in 8"),
        "{changed}"
    );
    let wrong = study.what_if("crush n1").expect_err("there is no such command");
    assert!(wrong.starts_with("line 1: there is no command"), "{wrong}");
}

/// Nearly every seed has the stale read: the commands caused it, not chance.
#[test]
fn the_commands_decide_the_stale_read() {
    let options = Scenario::named("stale-lease-read").expect("it is in the gallery").options(7);
    let mut run = Run::new(&options).expect("valid");
    let stops = StopConditions { at_findings: true, ..StopConditions::default() };
    run.advance(shardscope_sim::SeekTarget::Time(3_000_000_000), stops, || true)
        .expect("no command is refused");
    assert!(!run.simulation().violations().is_empty(), "the read is wrong");
    let study = ReplayStudy::of(&run.simulation().recording(), 0).expect("it can be run");
    let decided = study.decided().expect("the study succeeds");
    assert!(decided.ends_with("the commands decided the outcome, not chance\n"), "{decided}");
}
