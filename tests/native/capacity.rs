//! The limit of a node's operations per second: queueing, and rejected requests.

use std::time::Duration;

use shardscope_sim::{Budget, Command, NodeId, Options, Simulation};

use crate::single_client::{assert_safe, submit};

/// Clients that never pause, and nodes that serve a hundred operations per second each.
fn under_load(clients: u16) -> Simulation {
    let options = Options {
        clients,
        think_ns: 0,
        node_capacity: 100,
        initial_shards: 3,
        ..Options::seeded(7)
    };
    let mut simulation = Simulation::new(&options).expect("valid");
    submit(&mut simulation, Command::Load { on: true });
    simulation
}

fn wait(simulation: &mut Simulation, ms: u64) {
    simulation.advance(Duration::from_millis(ms), Budget::UNBOUNDED);
}

/// For each node, the operations that it served in the last second, and the length of its queue.
fn nodes(simulation: &Simulation) -> Vec<(u32, u32)> {
    simulation.view().nodes.iter().map(|n| (n.ops_per_second, n.queued)).collect()
}

fn answered(simulation: &Simulation) -> u64 {
    simulation.view().clients.iter().map(|c| c.ok).sum()
}

/// At most 19 operations wait in the queue: with the one that is being served, they take 200 ms. The other clients get
/// "busy" and retry. No operation fails.
#[test]
fn a_node_serves_its_capacity_and_rejects_requests_that_would_wait_too_long() {
    let mut simulation = under_load(100);
    let (mut busy, mut longest) = (false, 0);
    // The queue is full at first. Later, some of its slots are reserved for clients that were rejected.
    for _ in 0..400 {
        wait(&mut simulation, 10);
        let view = simulation.view();
        busy |= view.messages.iter().any(|m| m.summary == "busy, retry");
        longest = view.nodes.iter().map(|n| n.queued).max().unwrap_or(0).max(longest);
        for node in &view.nodes {
            assert!(node.ops_per_second <= 101, "{} serves {}", node.name, node.ops_per_second);
        }
    }
    assert!(busy, "no request was rejected");
    assert_eq!(longest, 19, "the longest queue");
    let busy_ms = simulation.scene_details().busy_ms;
    assert!(busy_ms.iter().any(|(leading, following)| leading + following >= 950), "{busy_ms:?}");
    submit(&mut simulation, Command::Load { on: false });
    wait(&mut simulation, 3_000);
    for client in simulation.view().clients {
        assert_eq!((client.failed, client.unknown, client.pending.as_str()), (0, 0, ""));
    }
    assert_safe(&simulation);
}

#[test]
fn a_paused_node_keeps_its_queue_and_a_crashed_one_loses_it() {
    let mut simulation = under_load(60);
    wait(&mut simulation, 2_000);
    let node = NodeId(2);
    let n2 = |s: &Simulation| nodes(s)[1];
    let waiting = n2(&simulation).1;
    assert!(waiting > 0, "{:?}", nodes(&simulation));
    submit(&mut simulation, Command::Pause { node });
    wait(&mut simulation, 1_500);
    assert_eq!(n2(&simulation), (0, waiting));
    submit(&mut simulation, Command::Resume { node });
    wait(&mut simulation, 3_000);
    submit(&mut simulation, Command::Crash { node });
    assert_eq!(n2(&simulation).1, 0);
    submit(&mut simulation, Command::Restart { node });
    wait(&mut simulation, 3_000);
    let before = answered(&simulation);
    wait(&mut simulation, 1_000);
    assert!(answered(&simulation) > before, "clients get answers again");
    assert_safe(&simulation);
}

/// A node with a full queue keeps its leaderships, and its followers keep up.
#[test]
fn raft_messages_do_not_wait_in_the_queue() {
    let mut simulation = under_load(100);
    wait(&mut simulation, 2_000);
    let leaders = |s: &Simulation| s.view().shards.iter().map(|s| s.leader).collect::<Vec<_>>();
    // A write can wait long in that queue, so only the times without a leader count here.
    let gaps = |s: &Simulation| s.availability_since(0);
    let before = (leaders(&simulation), gaps(&simulation));
    wait(&mut simulation, 5_000);
    assert_eq!((leaders(&simulation), gaps(&simulation)), before);
}

/// If two hundred clients write to a sleeping shard at the same instant, all get an answer. Some
/// are told to retry, because only a limited number of requests can wait while the shard wakes up.
#[test]
fn a_shard_that_wakes_answers_every_client() {
    let options = Options {
        clients: 200,
        node_capacity: 0,
        sleep_after_ms: 1_500,
        think_ns: 1,
        ..Options::seeded(7)
    };
    let mut simulation = Simulation::new(&options).expect("valid");
    wait(&mut simulation, 3_000);
    assert!(simulation.view().replicas.iter().all(|replica| replica.sleeps));
    submit(&mut simulation, Command::Load { on: true });
    // Less than a client's request timeout of 300 ms.
    wait(&mut simulation, 250);
    let without_answer = simulation.view().clients.iter().filter(|client| client.ok == 0).count();
    assert_eq!(without_answer, 0);
    assert_safe(&simulation);
}

/// The disks of both followers are held, while many clients try to write.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_shard_without_a_quorum_takes_a_limited_number_of_entries() {
    let options = Options {
        clients: 4_000,
        node_capacity: 0,
        write_percent: 100,
        last_key: 10_000,
        ..Options::seeded(7)
    };
    let mut simulation = Simulation::new(&options).expect("valid");
    wait(&mut simulation, 1_000);
    for node in [NodeId(2), NodeId(3)] {
        submit(&mut simulation, Command::HoldDisk { node });
    }
    submit(&mut simulation, Command::Load { on: true });
    wait(&mut simulation, 3_000);
    let view = simulation.view();
    let leader = view.replicas.iter().max_by_key(|r| r.last_log).expect("it has replicas");
    let waiting = leader.last_log - leader.committed;
    assert!((10_000..=20_000).contains(&waiting), "{waiting} entries wait");
    assert_safe(&simulation);
}
