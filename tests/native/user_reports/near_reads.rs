//! Clients read from the nearest replica, even after a move. The checker of property `T10` has the bounds.

use shardscope_sim::{
    Endpoint, Event, EventKind, MessageKind, NodeId, Options, ReadFrom, ShardId, Simulation,
};

use crate::run::{continue_with, run};
use crate::single_client::{A, events_since, last_seq, readers};

/// A client beside `n4`, which the shard's first members are far away from.
fn options(seed: u64) -> Options {
    Options {
        clients: 1,
        read_from: ReadFrom::Nearest,
        client_homes: vec![NodeId(4)],
        far_nodes: [1, 2, 3].map(NodeId).to_vec(),
        far_latency_ns: 40_000_000,
        ..Options::seeded(seed)
    }
}

/// The nodes that got the reads of `shard` since `from`.
fn reads(simulation: &Simulation, shard: ShardId, from: u64) -> Vec<NodeId> {
    let reader = |event: &Event| match event.kind {
        EventKind::MessageSent {
            kind: MessageKind::Read,
            reply: false,
            shard: Some(of),
            to: Endpoint::Node(node),
            ..
        } if of == shard => Some(node),
        _ => None,
    };
    events_since(simulation, from).iter().filter_map(reader).collect()
}

/// Given a shard that has moved next to the client, with one of its old replicas left: the client soon reads from a
/// new one (tidb#45297).
#[test]
fn a_client_finds_the_new_replicas_beside_it() {
    for seed in 1..=10 {
        let script = "write 50 1\nwait 1 s\nmove shard_a n4 n5 n2\nwait 5 s\nwrite 50 2\nwait 30 s";
        let mut simulation = run(&options(seed), script);
        let from = last_seq(&simulation);
        continue_with(&mut simulation, "read 50\nwait 1 s\nread 50\nwait 1 s");
        let nodes = readers(&simulation, from);
        assert!(nodes.iter().all(|node| node.0 >= 4), "seed {seed}: {nodes:?}");
    }
}

/// The client only reads, so it never asks for the new leader.
#[test]
fn a_client_that_only_reads_finds_them_too() {
    for seed in 1..=10 {
        let options = Options { write_percent: 0, ..options(seed) };
        let script = "write 50 1\nwait 1 s\nload on\nwait 2 s\nmove shard_a n4 n5 n2\nwait 10 s";
        let mut simulation = run(&options, script);
        let from = last_seq(&simulation);
        continue_with(&mut simulation, "wait 10 s");
        let nodes = readers(&simulation, from);
        let near = nodes.iter().filter(|node| node.0 >= 4).count();
        assert!(near * 100 > nodes.len() * 95, "seed {seed}: {near} of {}", nodes.len());
    }
}

/// Given clients beside `n1`, which leads one of three shards: they read that shard from `n1`, even shortly after it
/// was briefly frozen.
#[test]
fn clients_read_each_shard_from_where_it_is_fastest() {
    for seed in 1..=5 {
        let options = Options {
            clients: 8,
            client_homes: vec![NodeId(1); 8],
            initial_shards: 3,
            far_nodes: [2, 3, 4, 5].map(NodeId).to_vec(),
            node_capacity: 0,
            think_ns: 8_000_000,
            write_percent: 0,
            ..options(seed)
        };
        // Clients may take 8 s to find the near replicas.
        let mut simulation = run(&options, "load on\nwait 8 s");
        for pause in ["", "pause n1 for 500 ms\nwait 6 s"] {
            continue_with(&mut simulation, pause);
            let from = last_seq(&simulation);
            continue_with(&mut simulation, "wait 5 s");
            let reads = reads(&simulation, A, from);
            let near = reads.iter().filter(|node| node.0 == 1).count();
            assert!(near * 5 > reads.len() * 4, "seed {seed}: {near} of {}", reads.len());
        }
    }
}

/// Given clients that read rarely, and found the near followers slow while the leader was far away.
#[test]
fn clients_try_near_replicas_again_after_the_leader_has_changed() {
    let options = Options {
        clients: 2,
        client_homes: Vec::new(),
        far_nodes: vec![NodeId(1)],
        far_latency_ns: 20_000_000,
        node_capacity: 0,
        think_ns: 500_000_000,
        write_percent: 0,
        ..options(7)
    };
    let script = "wait 1 s\nslow_link n1 n2 by_ns=20ms\nslow_link n1 n3 by_ns=20ms\nload on\nwait 5 s\nheal\ntransfer_leader shard_a n2\nwait 5 s";
    let mut simulation = run(&options, script);
    let from = last_seq(&simulation);
    continue_with(&mut simulation, "wait 10 s");
    let reads = reads(&simulation, A, from);
    assert!(reads.len() > 10 && !reads.contains(&NodeId(1)), "{reads:?}");
}

/// The near followers of `shard_a` often refuse reads, because their distant leader answers them too late.
#[test]
fn a_node_that_refuses_one_shard_still_gets_the_reads_of_another() {
    let options = Options {
        clients: 4,
        client_homes: Vec::new(),
        initial_shards: 2,
        far_nodes: vec![NodeId(2)],
        far_latency_ns: 45_000_000,
        node_capacity: 0,
        write_percent: 0,
        ..options(7)
    };
    let script = "wait 2 s\ntransfer_leader shard_a n2\ntransfer_leader shard_b n1\nwait 2 s\nload on\nwait 5 s";
    let mut simulation = run(&options, script);
    let from = last_seq(&simulation);
    continue_with(&mut simulation, "wait 10 s");
    let reads = reads(&simulation, ShardId(2), from);
    let far = reads.iter().filter(|node| node.0 == 2).count();
    assert!(far * 20 < reads.len(), "{far} of {}", reads.len());
}
