//! Placement merges cold neighbours by itself.
//!
//! With `auto_merge`, 200 idle shards become one within three minutes, and nothing changes in the following minute.
//! Placement does not merge a shard that is serving load, or one that was just split. It merges nothing while
//! clients are held up, because busy shards then look cold.

use shardscope_sim::{AutoSplit, EventKind, Key, Options};

use super::{APART, MERGED, ranges, two_shards};
use crate::run::{continue_with, run};
use crate::user_reports::{count, observe};

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn two_hundred_idle_shards_merge_and_stay_merged() {
    let options = Options {
        initial_shards: 200,
        sleep_after_ms: 2_000,
        auto_merge: true,
        auto_split: AutoSplit::Split,
        balance: true,
        ..Options::default()
    };
    let mut run = run(&options, "wait 1 s");
    let seconds = (2..180).find(|_| {
        continue_with(&mut run, "wait 1 s");
        ranges(&run) == MERGED
    });
    println!("one shard after {} s", seconds.expect("they merge within three minutes"));
    continue_with(&mut run, "wait 5 s");
    let events = observe(&mut run, "", 60);
    assert_eq!(count(&events, |e| matches!(e, EventKind::PlacementStep { .. })), 0);
}

#[test]
fn a_fresh_split_stays_for_ten_seconds() {
    for then in ["wait 1 s", "crash_placement for 1 s"] {
        let options = Options { auto_merge: true, ..Options::default() };
        let mut run =
            run(&options, &format!("at 20 s split shard_a 101\nwait 1 s\n{then}\nat 30 s"));
        assert_eq!(ranges(&run), APART);
        continue_with(&mut run, "wait 5 s");
        assert_eq!(ranges(&run), MERGED);
    }
}

#[test]
fn a_shard_with_load_is_merged_only_when_the_load_is_gone() {
    let client_keys = vec![(Key(151), Key(200))];
    let options = Options {
        initial_shards: 4,
        clients: 1,
        client_keys,
        auto_merge: true,
        ..Options::default()
    };
    let mut run = run(&options, "load on\nwait 40 s");
    assert_eq!(ranges(&run), [(1, 150), (151, 200)]);
    continue_with(&mut run, "load off\nwait 30 s");
    assert_eq!(ranges(&run), MERGED);
}

#[test]
fn no_key_loses_a_replica_to_an_automatic_merge() {
    let run =
        run(&Options { auto_merge: true, ..two_shards(7) }, "after 1 s move shard_a n1\nwait 30 s");
    assert_eq!(ranges(&run), APART);
}

/// Given a move that cannot complete, so that each attempt takes as long as a shard needs to become cold.
#[test]
fn a_cancelled_merge_is_not_tried_again_at_once() {
    let script = "move shard_b n3 n4 n5\nwait 1 s\nslow_link n3 n2 by_ns=2s\nat 20 s";
    let mut run = run(&Options { auto_merge: true, ..two_shards(7) }, script);
    let events = observe(&mut run, "", 10);
    assert_eq!(count(&events, |e| matches!(e, EventKind::MergeCancelled { .. })), 1);
    assert_eq!(count(&events, |e| matches!(e, EventKind::MergeStarted { .. })), 0);
}

/// cockroach#62700. All clients end up waiting for `shard_e`.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn busy_shards_are_not_merged_while_clients_wait_for_another_one() {
    for fault in [
        "crash N",
        "cut_off N from=clients",
        "hold_apply N shard_e",
        "slow_disk N flush_latency_ns=450ms",
    ] {
        let faults = ["n4", "n5", "n6"].map(|node| fault.replace('N', node)).join("\n");
        let run = run(
            &Options::default(),
            &format!(
                "option initial_shards = 5\noption nodes = 6\noption auto_merge = on\noption clients = 12\n\
             move shard_e n4 n5 n6\nload on\nwait 5 s\n{faults}\nwait 60 s"
            ),
        );
        assert!(ranges(&run).starts_with(&[(1, 40), (41, 80), (81, 120), (121, 160)]), "{fault}");
    }
}

/// cockroach#171648.
#[test]
fn a_slow_disk_causes_no_futile_freezes() {
    let options = Options { auto_merge: true, clients: 1, think_ns: 150_000_000, ..two_shards(7) };
    let events =
        observe(&mut run(&options, "slow_disk n3 flush_latency_ns=450ms\nload on"), "", 120);
    assert_eq!(count(&events, |e| matches!(e, EventKind::ShardFrozen { .. })), 0);
}

#[test]
fn the_pause_grows_after_a_futile_freeze() {
    let mut run = run(
        &Options { auto_merge: true, ..two_shards(7) },
        "when merge_proposed hold_disk n3\nwhen merge_cancelled release_disk n3\nwait 35 s",
    );
    assert_eq!(ranges(&run), APART);
    continue_with(&mut run, "wait 15 s");
    assert_eq!(ranges(&run), MERGED);
}
