//! Placement with many shards.

use shardscope_sim::{Endpoint, EventKind, MessageKind, NodeId, Options, Simulation};

use super::assert_complete;
use crate::run::{continue_with, run};
use crate::single_client::{events_since, last_seq};

fn two_hundred_shards() -> Options {
    Options {
        initial_shards: 200,
        last_key: 1_000,
        clients: 1,
        sleep_after_ms: 1_500,
        ..Options::seeded(7)
    }
}

/// How many messages placement sends to `node` in ten seconds.
fn orders(simulation: &mut Simulation, node: u16) -> usize {
    let from = last_seq(simulation);
    continue_with(simulation, "wait 10 s");
    let is_order = |kind: &EventKind| {
        matches!(kind, EventKind::MessageSent { kind: MessageKind::Placement, from: Endpoint::Placement, to, .. }
            if *to == Endpoint::Node(NodeId(node)))
    };
    events_since(simulation, from).iter().filter(|event| is_order(&event.kind)).count()
}

/// Given a dead node whose replicas were replaced: placement sends it at most ten orders in 10 s. When the node
/// returns, placement destroys the old replicas.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn placement_sends_no_orders_to_a_dead_machine() {
    let mut simulation = run(&two_hundred_shards(), "wait 5 s\ncrash n3\nwait 60 s");
    let sent = orders(&mut simulation, 3);
    assert!(sent <= 10, "{sent} orders in 10 s");
    continue_with(&mut simulation, "restart n3\nwait 20 s");
    assert_complete(&simulation);
}

/// Given 200 shards, many of them without a quorum because two nodes are dead: placement does not ask for their
/// leaders all the time.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn placement_asks_ever_more_rarely_for_leaders_that_are_gone() {
    let mut simulation = run(&two_hundred_shards(), "wait 5 s\ncrash n3\ncrash n4\nwait 90 s");
    let sent: usize = (1..=5).map(|node| orders(&mut simulation, node)).sum();
    assert!(sent <= 2_000, "{sent} orders in 50 s");
    continue_with(&mut simulation, "restart n3\nrestart n4\nwait 90 s");
    assert_complete(&simulation);
}

/// Given 40 shards, of which a few have most of the load: the busiest node soon serves at most 1.5 times as many
/// operations as the least busy one. Balancing needs ten moves for that, and makes one in about 1.3 s.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn many_shards_are_balanced() {
    let options = Options {
        initial_shards: 40,
        last_key: 400,
        clients: 12,
        balance: true,
        node_capacity: 0,
        ..Options::seeded(7)
    };
    let mut simulation = run(&options, "load on\nwait 15 s");
    let mut served = [0; 5];
    for _ in 0..3 {
        continue_with(&mut simulation, "wait 1 s");
        for (sum, node) in served.iter_mut().zip(simulation.view().nodes) {
            *sum += node.ops_per_second;
        }
    }
    let (least, most) = (served.iter().min(), served.iter().max());
    assert!(least.zip(most).is_some_and(|(least, most)| most * 2 <= least * 3), "{served:?}");
}
