//! The model teaches what the story says: each phase is worth its cost, and shards fail independently.

use shardscope_sim::Options;

use crate::run::run;

/// The requests of each shard in the last second.
fn rates(seed: u64, script: &str) -> Vec<u32> {
    run(&Options::seeded(seed), script)
        .view()
        .shards
        .iter()
        .map(|shard| shard.ops_per_second)
        .collect()
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn the_migration_gains_more_than_a_leader_transfer() {
    for seed in 1..=20 {
        let [hot, transferred, moved] = [
            "phase 1; wait 1 s",
            "phase 2; transfer_leader shard_b n2; wait 6 s",
            "phase 4; wait 1 s",
        ]
        .map(|script| rates(seed, script).iter().sum::<u32>());
        assert!(
            transferred > hot && moved * 10 >= transferred * 11 && moved * 10 >= hot * 16,
            "seed {seed}: {hot}, {transferred}, {moved}"
        );
    }
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_healthy_shard_keeps_its_clients_while_the_other_has_no_leader() {
    for seed in 1..=20 {
        let before = rates(seed, "phase 4; wait 1 s");
        let after = rates(seed, "phase 4; wait 1 s; crash leader of shard_a; wait 1400 ms");
        assert!(
            after[0] == 0 && after[1] * 10 >= before[1] * 9,
            "seed {seed}: {before:?}, {after:?}"
        );
    }
}

#[test]
fn a_leader_that_also_follows_is_busy_with_both() {
    let busy_ms = run(&Options::seeded(7), "phase 2; transfer_leader shard_b n2; wait 2 s")
        .scene_details()
        .busy_ms;
    for (leading, following) in &busy_ms[..2] {
        assert!(*following > 150 && leading + following > 900, "{busy_ms:?}");
    }
    assert!(matches!(busy_ms[2..], [(0, 300..), (0, 0), (0, 0)]), "{busy_ms:?}");
}

#[test]
fn a_majority_completes_the_phases() {
    for fault in ["crash n1", "pause n3", "isolate n2"] {
        let run = run(&Options::seeded(7), &format!("phase 1; {fault}; phase 4"));
        assert_eq!((run.phase(), run.violations()), (4, Vec::new()), "{fault}");
        assert!(run.time().as_nanos() < 10_000_000_000, "{fault}: {}", run.time());
    }
}
