//! An overloaded node admits the clients that it has rejected in turn, oldest operation first.
//!
//! No client waits longer than 1.5 times the time that the node needs to serve every client once, plus the time of its
//! own write. This is tested with capacities from 1 to 150, and with link or flush latencies of up to 60 ms.
//!
//! The bound does not hold if a client has to queue a second time, which happens in these cases:
//!
//! - A node fails.
//! - A shard or its leader changes.
//! - A write takes more than 200 ms to commit, or more than five times the sum of the longest latency and a flush, if
//!   that is longer.
//!
//! Nor does it hold for a client that cannot reach the leader. Such a client retries the direct route after 2 s, and
//! loses a timeout each time.

use std::time::Duration;

use shardscope_core::key::Key;
use shardscope_sim::Options;

use super::{latencies, observe};
use crate::run::run;

#[test]
fn no_client_waits_much_longer_than_the_others() {
    for (clients, node_capacity) in [(100, 150), (40, 150), (20, 20)] {
        let options = Options { clients, node_capacity, ..Options::seeded(1) };
        let mut simulation = run(&options, "wait 1 s");
        let waits = latencies(&observe(&mut simulation, "load on", 8));
        let fair = Duration::from_secs(clients.into()) / node_capacity;
        let most = waits.last().expect("operations end");
        assert!(*most <= fair * 3 / 2, "{clients} clients: {most:?} instead of {fair:?}");
        let served = u32::try_from(waits.len()).expect("it is small");
        assert!(served >= node_capacity * 8 * 9 / 10, "{clients} clients: {served} operations");
    }
}

/// Given a node so slow that a single operation takes half of a client's request timeout.
#[test]
fn the_clients_of_a_very_slow_node_are_served_in_turn_too() {
    for node_capacity in [1, 2, 5, 8, 10, 12, 15] {
        for clients in [3, 10, 30] {
            let options = Options { clients, node_capacity, ..Options::seeded(clients.into()) };
            let fair = Duration::from_secs(clients.into()) / node_capacity;
            let seconds = usize::try_from(fair.as_secs()).expect("it is small") * 3 + 3;
            let waits = latencies(&observe(&mut run(&options, "wait 1 s"), "load on", seconds));
            let most = waits.last().expect("operations end");
            assert!(*most <= fair * 3 / 2, "{clients} clients, {node_capacity} a second: {most:?}");
        }
    }
}

/// The node's queue has one slot, which the first client can miss while it pauses.
#[test]
fn new_operations_do_not_take_over_a_node_that_is_often_idle() {
    for seed in 1..=30 {
        let options = Options { clients: 10, node_capacity: 12, ..Options::seeded(seed) };
        let waits = latencies(&observe(&mut run(&options, "wait 1 s"), "load on", 3));
        let most = waits.last().expect("operations end");
        assert!(*most <= Duration::from_millis(1_250), "seed {seed}: {most:?}");
    }
}

/// The queue and the round trips after it take longer than a client waits in a cluster without overload.
#[test]
fn clients_are_served_in_turn_on_slow_links_and_disks_too() {
    const MS: u64 = 1_000_000;
    for (latency_ms, flush_ms, write_percent) in [(25, 0, 60), (40, 0, 0), (60, 0, 60), (3, 60, 60)]
    {
        let options = Options {
            clients: 150,
            link_latency_ns: (latency_ms * MS, latency_ms * MS),
            flush_latency_ns: flush_ms * MS,
            write_percent,
            ..Options::seeded(1)
        };
        let waits = latencies(&observe(&mut run(&options, "wait 2 s"), "load on", 6));
        let most = waits.last().expect("operations end");
        let bound = Duration::from_millis(1_500 + 6 * latency_ms + 2 * flush_ms);
        assert!(*most <= bound, "links of {latency_ms} ms, flushes of {flush_ms} ms: {most:?}");
    }
}

/// The former leader must stop rejecting its old clients as busy, or they would lose their turns at the new leader.
#[test]
fn clients_are_served_in_turn_again_after_their_shard_has_changed() {
    for change in [
        "merge shard_a shard_b",
        "transfer_leader shard_b n1",
        "move shard_b n1 n3 n4",
        "split shard_b 150",
        "crash n2 for 1 s",
    ] {
        let options = Options { initial_shards: 2, clients: 150, ..Options::seeded(7) };
        let mut simulation = run(&options, &format!("load on\nwait 2 s\n{change}\nwait 4 s"));
        let waits = latencies(&observe(&mut simulation, "", 4));
        let most = waits.last().expect("operations end");
        assert!(*most <= Duration::from_millis(1_500), "{change}: {most:?}");
    }
}

/// Clients reach the leader only through its followers, or cannot reach placement. Property `T1` checks these
/// runs.
#[test]
fn no_client_starves_while_something_is_unreachable() {
    for (seed, latency_ms, write_percent, fault) in [
        (85, 3, 100, "cut_off n1 from=clients"),
        (51, 3, 0, "cut_off n2 from=clients"),
        (53, 45, 100, "crash_placement"),
    ] {
        let options = Options {
            clients: 60,
            node_capacity: 10,
            write_percent,
            initial_shards: 2,
            link_latency_ns: (latency_ms / 2 * 1_000_000, latency_ms * 1_000_000),
            ..Options::seeded(seed)
        };
        let mut simulation = run(&options, &format!("load on\nwait 2 s\n{fault}\nwait 4 s"));
        let waits = latencies(&observe(&mut simulation, "", 22));
        assert!(waits.len() > 200, "{fault}: {} operations", waits.len());
    }
}

/// Property `T1` fails if a client goes to the back of the queue at each new leader.
#[test]
fn clients_keep_their_turns_while_the_leader_keeps_changing() {
    let round: String =
        [2, 3, 4, 5, 1].map(|n| format!("after 600 ms transfer_leader shard_a n{n}\n")).concat();
    let options = Options { clients: 30, node_capacity: 20, voters: 5, ..Options::seeded(7) };
    let simulation = run(&options, &format!("load on\n{}", round.repeat(8)));
    assert_eq!(simulation.violations(), []);
}

/// Each change of the leader wastes the turns of the operations that are in progress. Property `T1` fails if they then go
/// to the back of the queue.
#[test]
fn turns_that_a_change_of_the_leader_has_wasted_do_not_count() {
    let round = "after 1 s transfer_leader shard_a n2\nafter 1 s transfer_leader shard_a n1\n";
    for seed in 1..=5 {
        let options = Options {
            clients: 30,
            node_capacity: 20,
            flush_latency_ns: 74_000_000,
            write_percent: 90,
            ..Options::seeded(seed)
        };
        let simulation = run(&options, &format!("load on\n{}", round.repeat(10)));
        assert_eq!(simulation.violations(), []);
    }
}

/// Twelve clients wait for the first shard, and so have the oldest operations. Property `T1` fails if the other four starve.
#[test]
fn the_clients_of_an_unavailable_shard_do_not_take_every_turn() {
    for fault in ["crash", "hold_disk", "isolate"] {
        let options = Options {
            clients: 16,
            node_capacity: 10,
            initial_shards: 2,
            client_keys: [vec![(Key(1), Key(100)); 12], vec![(Key(101), Key(200)); 4]].concat(),
            ..Options::seeded(7)
        };
        let start = "move shard_b voters n1\nwait 3 s\nload on\nwait 1 s";
        let mut simulation = run(&options, &format!("{start}\n{fault} n2\n{fault} n3"));
        let waits = latencies(&observe(&mut simulation, "", 20));
        assert!(waits.len() >= 25, "{fault}: {} operations", waits.len());
    }
}

/// A rejected client looks its shard up now and then, which here takes four timeouts.
#[test]
fn clients_keep_their_turns_while_they_look_for_another_route() {
    let options = Options { clients: 16, node_capacity: 10, ..Options::seeded(7) };
    let script =
        "move shard_a voters n5\nload on\nwait 5 s\ncrash_placement\ncrash n1\ncrash n2\ncrash n3";
    let waits = latencies(&observe(&mut run(&options, script), "", 20));
    let most = waits.last().expect("operations end");
    assert!(*most <= Duration::from_millis(2_400), "{most:?}");
}
