//! Merges without faults. Unless a test says otherwise, two shards are on n1 to n3; n1 leads shard_a, and n2 leads
//! shard_b.
//!
//! Without faults or overload, a merge fails no operation. It pauses the left shard for at most three mean round trips,
//! and the right one for at most eight. Shards on the same nodes need no snapshot. This is tested with a hundred seeds.

mod cold;
mod faults;

use shardscope_sim::view::InterruptionKind;
use shardscope_sim::{Answer, Command, EventKind, Options, ReadFrom, ShardId, Simulation};
use shardscope_tests::sentences::check_sentences;

use crate::run::{continue_with, run};
use crate::user_reports::{count, observe};

const MERGE: &str = "merge shard_a shard_b";
const MERGED: &[(u64, u64)] = &[(1, 200)];
const APART: &[(u64, u64)] = &[(1, 100), (101, 200)];

fn two_shards(seed: u64) -> Options {
    Options { initial_shards: 2, ..Options::seeded(seed) }
}

fn under_load(options: &Options) -> Simulation {
    run(options, "load on\nwait 300 ms")
}

/// First and last key of each shard.
fn ranges(run: &Simulation) -> Vec<(u64, u64)> {
    run.descriptors().iter().map(|d| (d.range.start.0, d.range.last().0)).collect()
}

/// Asserts that these shards exist and can be written, that no operation has failed, and that the page's statements
/// agree with the events.
fn assert_serves(run: &Simulation, expected: &[(u64, u64)]) {
    let name = format!("{:?}, seed {}", run.recording().commands, run.options().seed);
    assert_eq!(ranges(run), expected, "{name}");
    let outcome = run.outcome_view();
    assert_eq!((outcome.unwritable_since_ns, outcome.failed_operations), (None, 0), "{name}");
    check_sentences(&run.recording(), 8).assert_passed(100, &name);
}

#[test]
fn a_merge_pauses_the_left_shard_for_three_round_trips_and_the_right_one_for_eight() {
    let mut worst_ns = [0; 2];
    let Options { link_latency_ns: (low, high), link_jitter_ns, .. } = Options::default();
    for seed in 1..=100 {
        let mut run = under_load(&two_shards(seed));
        let events = observe(&mut run, &format!("{MERGE}\nwait 300 ms"), 0);
        assert_eq!((&ranges(&run)[..], run.outcome().not_done), (MERGED, 0), "seed {seed}");
        assert_eq!(count(&events, |e| matches!(e, EventKind::SnapshotInstalled { .. })), 0);
        assert_eq!(count(&events, |e| matches!(e, EventKind::ReplicaDestroyed { .. })), 3);
        let pauses = run.interruptions();
        assert_eq!(pauses.len(), 2, "seed {seed}: {pauses:?}");
        for (pause, worst_ns) in pauses.iter().zip(&mut worst_ns) {
            assert_eq!(pause.kind, InterruptionKind::Pause, "seed {seed}");
            *worst_ns = pause.lasted_ns(run.time().as_nanos()).max(*worst_ns);
        }
    }
    let [left, right] = worst_ns.map(|ns| ns as f64 / (low + high + link_jitter_ns) as f64);
    println!("longest pauses in mean round trips: left {left:.2}, right {right:.2}");
    assert!(left <= 3.0 && right <= 8.0);
}

/// The client's routes are stale afterwards, and its scan crosses the old boundary.
#[test]
fn the_right_shard_moves_to_the_left_one_and_keeps_its_keys() {
    let mut run = run(&Options::default(), "phase 4\nload off\nwait 300 ms");
    let events = observe(&mut run, "merge shard_b shard_a\nwhen merge_completed scan 1 201", 1);
    assert_serves(&run, MERGED);
    let merged = &run.view().shards[0];
    assert_eq!((&merged.name[..], &merged.voters[..]), ("shard_a", &[1, 2, 3][..]));
    let former: Vec<_> = merged.former_ranges.iter().map(|r| (r.shard, r.first, r.last)).collect();
    assert_eq!(former, [(1, 1, 200), (1, 1, 100), (2, 101, 200)]);
    let all = Some(Answer::Scanned { pairs: 200 });
    assert_eq!(
        count(&events, |e| matches!(e, EventKind::Completed { answer, .. } if *answer == all)),
        1
    );
}

#[test]
fn shards_merge_and_split_at_the_same_key_while_followers_serve_scans() {
    for seed in 1..=3 {
        let reads = Options {
            read_from: ReadFrom::Follower,
            scan_percent: 50,
            scan_keys: 150,
            ..two_shards(seed)
        };
        let mut run = under_load(&reads);
        for right in ["shard_b", "shard_c", "shard_d"] {
            let script = format!(
                "merge shard_a {right}\nwhen merge_completed split shard_a 101\nwait 600 ms"
            );
            continue_with(&mut run, &script);
        }
        assert_serves(&run, APART);
    }
}

#[test]
fn sleeping_shards_merge_and_fall_asleep_again() {
    let mut run = run(&Options { sleep_after_ms: 1_200, ..two_shards(7) }, "write 150 7\nwait 4 s");
    assert!(run.view().replicas.iter().all(|replica| replica.sleeps));
    continue_with(&mut run, &format!("{MERGE}\nwait 4 s"));
    assert_serves(&run, MERGED);
    assert!(run.view().replicas.iter().all(|replica| replica.sleeps && replica.keys == 1));
}

#[test]
fn a_merged_shard_has_one_outage() {
    let mut run = under_load(&two_shards(7));
    continue_with(&mut run, &format!("{MERGE}\nafter 500 ms crash n1\nwait 5 s"));
    let outages =
        run.interruptions().into_iter().filter(|one| one.kind == InterruptionKind::Outage);
    assert_eq!(outages.map(|one| (one.first, one.last)).collect::<Vec<_>>(), MERGED);
    assert_serves(&run, MERGED);
}

#[test]
fn an_impossible_merge_is_refused_with_its_reason() {
    let mut run = run(&Options { initial_shards: 3, ..Options::default() }, "wait 1 s");
    for (before, one, other, reason) in [
        ("", 1, 1, "cannot be merged with itself"),
        ("", 1, 3, "are not neighbours"),
        (MERGE, 2, 3, "still changing shard_b"),
        ("wait 1 s", 2, 3, "there is no shard shard_b"),
        ("crash n2\nwait 3 s", 1, 3, "has not heard from n2"),
        ("crash_placement", 1, 3, "placement is down"),
    ] {
        continue_with(&mut run, &format!("{before}\nwait 1 ms"));
        let digest = run.digest();
        let refused = run.submit(Command::Merge { shard: ShardId(one), with: ShardId(other) });
        let refused = refused.expect_err(reason).to_string();
        assert!(refused.contains(reason) && run.digest() == digest, "{refused}");
    }
}

#[test]
fn the_phases_end_when_their_second_shard_is_merged_away() {
    let mut run = run(
        &Options::default(),
        &format!("phase 1\nsplit shard_a 51\nafter 1 s {MERGE}\nwait 1 s"),
    );
    assert_eq!(run.view().phase.next, None);
    let refused = run.submit(Command::NextPhase).expect_err("no split can create shard_b again");
    assert!(refused.to_string().contains("shard_b was merged away"), "{refused}");
    continue_with(&mut run, "wait 1 s");
    assert_eq!(ranges(&run), MERGED);
}
