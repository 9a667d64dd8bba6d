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
