//! A leader keeps its log while a snapshot is in flight, so that the follower does not need another one (consul#9609).
//!
//! A replica that needs purged entries catches up with at most two snapshots, if a round trip takes less than 1.5 s.
//! Beyond that, every snapshot offer times out, and the replica stays behind until the link recovers or the operator
//! moves it. A learner on a slow link follows the log, but is not promoted under load while entries take more than 400
//! ms to reach it.
//!
//! The leader keeps its log until the replica stores entries again. It keeps at most 65,536 entries, and for at most 64
//! s after the replica has accepted a snapshot.

use shardscope_sim::{EventKind, Options};

use super::{count, observe};
use crate::run::{continue_with, run};

/// The leader would take several snapshots while it sends one.
fn slow_links(seed: u64) -> Options {
    Options {
        snapshot_every: 8,
        log_kept: 0,
        link_ns_per_byte: 40_000,
        last_key: 2_000,
        ..Options::seeded(seed)
    }
}

#[test]
fn a_replica_needs_at_most_two_snapshots() {
    let far = "slow_link n1 n3 by_ns=50ms\nslow_link n3 n1 by_ns=50ms\nrestart n3";
    for (seed, script) in (1..).zip(["restart n3", "restart n3", far, "move shard_a n1 n2 n4"]) {
        let mut simulation = run(&slow_links(seed), "load on\nafter 3 s crash n3\nwait 3 s");
        let events = observe(&mut simulation, script, 6);
        let snapshots = count(&events, |kind| matches!(kind, EventKind::SnapshotInstalled { .. }));
        assert!((1..=2).contains(&snapshots), "seed {seed}: {snapshots} snapshots");
    }
}

/// The first appends after the snapshot time out. The snapshot offer does not, because its timeout is 1.5 s.
#[test]
fn a_replica_catches_up_over_a_link_with_a_round_trip_of_more_than_a_second() {
    let script = "load on\nwait 1 s\nslow_link n1 n3 by_ns=725ms\nslow_link n3 n1 by_ns=725ms\ncrash n3\nwait 3 s";
    for (snapshot_every, log_kept) in [(64, 16), (8, 0)] {
        let mut simulation =
            run(&Options { snapshot_every, log_kept, ..Options::seeded(17) }, script);
        let events = observe(&mut simulation, "restart n3", 25);
        let snapshots = count(&events, |kind| matches!(kind, EventKind::SnapshotInstalled { .. }));
        assert!((1..=2).contains(&snapshots), "{snapshots} snapshots with {log_kept} entries kept");
    }
}

/// Given a follower that needs a snapshot, and never gets it.
#[test]
fn the_log_is_not_kept_for_a_dead_replica() {
    let mut simulation = run(&slow_links(1), "load on\nafter 1 s crash n3\nwait 3 s");
    for _ in 0..10 {
        continue_with(&mut simulation, "wait 500 ms");
        let rows = simulation.usage().nodes[0].rows;
        assert!(rows < 50, "{rows} rows");
    }
}
