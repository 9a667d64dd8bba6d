//! Memory and disk use stay bounded under any load.

use std::time::Duration;

use shardscope_sim::{Budget, Command, Options, Simulation, Usage};

/// Far more load than on the page: clients never pause, and nodes have no limit.
fn busy(clients: u16) -> Options {
    Options { clients, think_ns: 0, write_percent: 100, node_capacity: 0, ..Options::seeded(7) }
}

/// Rows of a replica besides its log: record, vote, committed, purged and snapshot.
const OTHER_ROWS: u64 = 5;
/// How many times longer the slowest follower's round trip can be than the fastest one's. Link
/// latencies differ by up to 2.3 times. Each client has one write in progress per round trip of the
/// fastest follower.
const SLOWER_ROUND_TRIP: u64 = 3;

/// The number of the slowest follower's round trips that the log covers. After a snapshot, the leader needs two round
/// trips to learn that this follower has its entries. It needs two more for the next snapshot, which lets it purge the
/// entries before the first one.
const ROUND_TRIPS: u64 = 4;

/// Maximum number of rows on a leader's disk.
fn rows_max(options: &Options) -> u64 {
    let under_way = u64::from(options.clients) * SLOWER_ROUND_TRIP;
    ROUND_TRIPS * under_way + 2 * options.snapshot_every + options.log_kept + OTHER_ROWS
}

fn rows(usage: &Usage) -> u64 {
    usage.nodes.iter().map(|node| node.rows as u64).max().unwrap_or(0)
}

/// Clients write without pause. No node's log ever holds more than the entries in progress and
/// those that snapshots leave.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn logs_stay_short_under_any_load() {
    for (clients, virtual_ms) in [(3, 2_000), (64, 1_000), (1_024, 600)] {
        let options = busy(clients);
        let mut simulation = Simulation::new(&options).expect("the options are valid");
        simulation.submit(Command::Load { on: true }).expect("load can always be started");
        // Let every client find the leader.
        simulation.advance(Duration::from_secs(1), Budget::UNBOUNDED);
        let mut most = 0;
        for _ in 0..virtual_ms / 10 {
            simulation.advance(Duration::from_millis(10), Budget::UNBOUNDED);
            most = most.max(rows(&simulation.usage()));
        }
        let applied = simulation.view().replicas.iter().map(|r| r.applied).max().unwrap_or(0);
        let bound = rows_max(&options);
        assert!(applied > 2 * bound, "{clients} clients: only {applied} entries are too few");
        assert!(most <= bound, "{clients} clients: {most} rows, and {bound} are allowed");
    }
}
