//! A paused leader keeps its leadership if it resumes before its followers campaign.
//!
//! With the default options, this holds for pauses of up to 1.5 s, provided that a quorum has answered the leader since
//! its previous pause.

use shardscope_sim::{EventKind, Options};

use super::{count, latencies, observe};
use crate::run::run;

#[test]
fn a_leader_that_was_frozen_briefly_stays() {
    for load in ["on", "off"] {
        for frozen_ms in [1_100, 1_300, 1_500] {
            for (seed, offset_ms) in (1..).zip((0..600).step_by(70)) {
                let script = format!("load {load}\nwait {} ms", 1_000 + offset_ms);
                let mut simulation = run(&Options::seeded(seed), &script);
                let freeze = format!("pause n1\nwait {frozen_ms} ms\nresume n1");
                let events = observe(&mut simulation, &freeze, 1);
                let steps = count(&events, |kind| matches!(kind, EventKind::SteppedDown { .. }));
                assert_eq!(steps, 0, "load {load}, seed {seed}, frozen for {frozen_ms} ms");
            }
        }
    }
}

#[test]
fn a_leader_stays_if_a_quorum_has_answered_it_between_its_pauses() {
    for (seed, gap_ms) in (1..).zip([20, 50, 100, 150, 250]) {
        let mut simulation = run(&Options::seeded(seed), "load on\nwait 1 s");
        let pauses = format!("pause n1 for 1500 ms\nwait {gap_ms} ms\n").repeat(3);
        let events = observe(&mut simulation, &pauses, 1);
        let steps = count(&events, |kind| matches!(kind, EventKind::SteppedDown { .. }));
        assert_eq!(steps, 0, "{gap_ms} ms between the pauses");
    }
}

#[test]
fn pauses_do_not_keep_a_leader_without_a_quorum_in_office() {
    let mut simulation = run(&Options::default(), "wait 1 s\nisolate n1");
    let events = observe(&mut simulation, &"pause n1 for 500 ms\nwait 20 ms\n".repeat(4), 0);
    assert_eq!(count(&events, |kind| matches!(kind, EventKind::SteppedDown { .. })), 1);
}

/// Given clients that have tried all voters during the pause, one of which is dead.
#[test]
fn clients_stay_with_a_leader_that_has_served_them_again() {
    for seed in 1..=10 {
        let script = "load on\nwait 1 s\ncrash n3\nwait 1 s\npause n1 for 1500 ms\nwait 1 s";
        let mut simulation = run(&Options::seeded(seed), script);
        let waits = latencies(&observe(&mut simulation, "", 3));
        let most = waits.last().expect("operations end");
        assert!(most.as_millis() < 300, "seed {seed}: a client has timed out: {most:?}");
    }
}

/// Given a leader that is paused while it checks its quorum, and whose disk got stuck after it had checked it: when a
/// follower's reply arrives during the pause, then the leader does not act on it. Property `S22` checks these runs.
#[test]
fn a_check_of_the_quorum_does_not_outlast_a_pause() {
    let script = "wait 1 s\nhold_disk n2\nhold_disk n3\nsplit shard_a 101\nafter 50 ms hold_disk n1\n\
                  after 700 ms pause n1\nafter 200 ms release_disk n2\nafter 450 ms resume n1\nwait 1 s";
    run(&Options::seeded(7), script);
}
