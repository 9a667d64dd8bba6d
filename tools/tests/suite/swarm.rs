//! The swarm: its runs pass and check enough, and a seed or a recording determines a run completely.
//!
//! Shards split, merge and move under random faults. All properties must hold, and the cluster must recover afterwards.
//! CI runs 60 seeds. The nightly tests run 200, which together must use every kind of fault, and 500 more with `cargo
//! xtask swarm`.

use std::time::Duration;

use shardscope_sim::{Recording, Run, SeekTarget, StopConditions};
use shardscope_tools::swarm::{BatchConfig, Rescues, RunSettings, SwarmBatch, run_seed};

const LENGTH: Duration = Duration::from_secs(2);
/// Every property must make at least this many comparisons in two hundred runs.
const COMPARISONS_MIN: u64 = 10;
/// The sentence checker must compare at least this many claims each time it samples a run.
const CLAIMS_PER_LOOK_MIN: u64 = 30;

/// Runs seeds in all modes, and asserts that they pass. That includes what the page would say about them.
fn assert_passes(seeds: u64, seconds: u64) -> SwarmBatch {
    let settings = RunSettings::of(Duration::from_secs(seconds));
    let config =
        BatchConfig { settings, jobs: 2, limit: None, minimise: 0, looks: 25, rescues: false };
    let batch = SwarmBatch::run_all_modes(seeds, &config, |run, mode| {
        let (seed, verdict) = (run.seed, &run.verdict);
        println!("cargo xtask swarm --seeds {seed} --seconds {seconds} {mode}\n  {verdict}");
    });
    assert_eq!((&batch.failed[..], batch.passed), (&[][..], seeds));
    let claims = batch.coverage.claims();
    assert!(claims >= seeds * config.looks * CLAIMS_PER_LOOK_MIN, "only {claims} claims");
    batch
}

#[test]
fn ten_runs_pass() {
    assert_passes(10, 5);
}

/// In each run, faults happen for ten seconds or more. Then only a quorum of each shard is left. All properties
/// hold, and the cluster recovers.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn sixty_runs_pass() {
    assert_passes(60, 10);
}

/// Each run is stopped many times, often inside a change. A backup from any of its disks has every acknowledged write, or
/// warns.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn rescues_lose_no_write_silently() {
    let settings = RunSettings::of(Duration::from_secs(10));
    let config =
        BatchConfig { settings, jobs: 2, limit: None, minimise: 0, looks: 0, rescues: true };
    let batch = SwarmBatch::run(1..31, &config, |_, _| ());
    assert_eq!(batch.failed, []);
    let Rescues { in_changes, complete, lacking, .. } = batch.coverage.rescues;
    assert!(in_changes > 500 && complete > 500 && lacking > 50, "{:?}", batch.coverage.rescues);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn two_hundred_runs_pass_and_check_every_property() {
    let coverage = assert_passes(200, 10).coverage;
    println!("{}", coverage.table());
    assert_eq!(coverage.missing(), [""; 0], "these runs together use every fault");
    let rare: Vec<_> =
        coverage.properties().filter(|(_, count)| *count < COMPARISONS_MIN).collect();
    assert_eq!(rare, [], "these properties compared too little");
}

/// The recording is stored as text. Its digests match at each checkpoint.
#[test]
fn a_seed_and_its_recording_repeat_the_same_run() {
    let mut runs = (1..=20).map(|seed| run_seed(seed, LENGTH));
    let first = runs.find(|run| run.recording.checkpoints.len() > 3).expect("most are that long");
    drop(run_seed(first.seed + 1, LENGTH));
    let second = run_seed(first.seed, LENGTH);
    assert_eq!(first.recording, second.recording);

    let read = Recording::from_text(&first.recording.to_text()).expect("as it was written");
    let mut replay = Run::from_recording(&read).expect("within its limits");
    assert!(!read.checkpoints.is_empty());
    for checkpoint in &read.checkpoints {
        let there =
            replay
                .advance(SeekTarget::Timers(checkpoint.fired), StopConditions::default(), || true);
        there.expect("no command is refused");
        assert_eq!(replay.simulation().digest(), checkpoint.digest);
    }
    replay
        .advance(read.end_target(), StopConditions::default(), || true)
        .expect("no command is refused");
    assert_eq!(replay.simulation().digest(), read.end.digest);
}
