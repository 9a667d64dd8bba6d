//! A follower whose apply loop is stuck still stores entries and votes, until it needs a snapshot.
//!
//! A shard with three voters therefore stays available with one node down and one apply loop stuck. That ends if the
//! stuck replica has missed purged entries and is sent a snapshot. OpenRaft installs a snapshot only after the entries
//! that wait to be applied, and stores no entry and no vote meanwhile. The page names that reason, and neither `T1` nor
//! `T9` counts on such a replica.

use shardscope_sim::{EventKind, OperationOutcome, Options, Simulation};
use shardscope_tests::sentences::check_sentences;

use crate::run::{continue_with, run};
use crate::single_client::{events_since, last_seq};

/// How many writes and reads succeed in ten seconds.
fn completed(simulation: &mut Simulation) -> usize {
    let from = last_seq(simulation);
    continue_with(simulation, "wait 10 s");
    let is_ok = |kind: &EventKind| {
        matches!(kind, EventKind::Completed { outcome: OperationOutcome::Ok, .. })
    };
    events_since(simulation, from).iter().filter(|event| is_ok(&event.kind)).count()
}

/// Given three nodes, one of them down and one with a stuck apply loop: the shard serves clients, even after
/// thousands of entries.
#[test]
fn a_stuck_apply_loop_does_not_stop_the_shard() {
    for seed in [7, 8, 9] {
        let options = Options { replace_after_ms: 0, ..Options::seeded(seed) };
        let script = "crash n3\nhold_apply n2 shard_a\nload on\nwait 20 s";
        let mut simulation = run(&options, script);
        for _ in 0..4 {
            assert!(completed(&mut simulation) > 500, "seed {seed}");
        }
    }
}

/// The other node then gets the whole log from it.
#[test]
fn a_stuck_replica_passes_its_log_on() {
    for seed in [7, 8, 9] {
        let script = "crash n3\nhold_apply n2 shard_a\nload on\nwait 25 s\nrestart n3\nwait 2 s\n\
                      crash n1\nwait 5 s";
        let options = Options { replace_after_ms: 0, ..Options::seeded(seed) };
        let mut simulation = run(&options, script);
        assert!(completed(&mut simulation) > 500, "seed {seed}");
        continue_with(&mut simulation, "release_apply n2 shard_a\nload off\nwait 5 s");
        let view = simulation.view();
        let applied: Vec<u64> =
            view.replicas.iter().filter(|r| r.node != 1).map(|r| r.applied).collect();
        assert!(applied.iter().all(|index| *index == applied[0]), "seed {seed}: {applied:?}");
    }
}

/// Given a stuck replica that has missed purged entries, when another node fails: then the shard has no quorum until
/// the replica applies entries again, and the page says so.
#[test]
fn a_stuck_replica_that_needs_a_snapshot_is_missing_from_the_quorum() {
    let stuck = "load on\nwait 1 s\nhold_apply n3 shard_a\nwait 200 ms\nisolate n3 for 3 s";
    for (seed, crashed) in [(7, "n2"), (8, "n1")] {
        let script = format!("{stuck}\nwait 3 s\ncrash {crashed}\nwait 7 s");
        let mut simulation = run(&Options::seeded(seed), &script);
        let whys = simulation.view().explanations;
        let reason = "a stuck apply loop keeps n3 from installing a snapshot";
        assert!(whys.iter().any(|why| why.answer.contains(reason)), "seed {seed}: {whys:?}");
        continue_with(&mut simulation, "release_apply n3 shard_a\nwait 3 s");
        assert!(completed(&mut simulation) > 500, "seed {seed}");
        check_sentences(&simulation.recording(), 20).assert_passed(600, "a stuck snapshot");
    }
}

/// The swarm always leaves a quorum of healthy nodes, so it never needs a stuck replica for long. Property `T1`
/// checks these runs.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_stuck_replica_with_another_fault_is_counted_only_while_it_stores_entries() {
    for (stuck, other) in [("n1", "n2"), ("n3", "n1"), ("n3", "n2")] {
        for fault in ["isolate", "pause", "hold_disk"] {
            for (seed, length_ms) in [(1, 100), (2, 2_500)] {
                let script = format!(
                    "load on\nwait 500 ms\nhold_apply {stuck} shard_a\n\
                     after 200 ms {fault} {stuck} for {length_ms} ms\nafter 1 s crash {other}\nwait 7 s"
                );
                run(&Options::seeded(seed), &script);
            }
        }
    }
}

#[test]
fn a_stuck_leader_hands_over_to_a_voter_whose_promotion_it_has_not_applied() {
    let script = "after 100 ms move shard_a n1 learners n2\nafter 1 s hold_apply n1 shard_a\n\
                  move shard_a n1 n2\nafter 100 ms write 5 1\nwait 8 s";
    let simulation = run(&Options { voters: 1, ..Options::default() }, script);
    assert_eq!(simulation.view().shards[0].leader, Some(2));
}
