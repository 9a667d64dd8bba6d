//! An overloaded node serves its clients in turn.

use std::time::Duration;

use shardscope_sim::Options;

use super::{latencies, observe, run};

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

/// Given a node so slow that a single operation takes half of the time for which a client waits for a reply.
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
