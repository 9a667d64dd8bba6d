//! Planned work on a cluster: restarts, drains, snapshots, and splits by size.

use shardscope_core::id::ReplicaId;
use shardscope_core::traffic::Endpoint;

use crate::cluster::{Cluster, Status, node};
use crate::counters::{Counter, Counters};
use crate::waiting::wait_for;

#[test]
fn a_node_hands_over_its_shards_before_it_stops() {
    let mut cluster = Cluster::start();
    let counters = Counters::start(cluster.processes.addresses(), &[1]);
    for _ in 0..3 {
        let leader =
            cluster.wait_until("the cluster is healthy", Status::is_healthy).leader("shard_a");
        let leader = leader.expect("a healthy shard has one");
        let before = cluster.log_of(leader).len();
        cluster.processes.stop(leader);
        let log = cluster.log_of(leader).split_off(before);
        assert!(
            log.contains("is a follower of shard_a") && log.contains("leads no shard any more"),
            "{log}"
        );
        cluster.processes.start(leader).expect("the process starts");
    }
    counters.stop();
}

#[test]
fn drained_nodes_can_be_switched_off_for_good() {
    let mut cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "1", "2"]), "done");
    cluster.wait_until("the cluster is healthy", Status::is_healthy);
    for id in [1, 2] {
        assert_eq!(
            cluster.insist(&["drain", &id.to_string(), "--wait"]),
            format!("n{id} is drained, and can be switched off")
        );
        cluster.processes.kill(node(id));
    }
    cluster.wait_until("n1 is no problem", |status| {
        status.is_healthy() && status.says("n1 is drained")
    });
    assert!(cluster.refusal(&["move", "a", "1,4,5"]).contains("n1 is out of service"));
    assert!(cluster.refusal(&["drain", "3", "--wait=1"]).contains("no spare node for 1 replica"));
    assert_eq!(cluster.run(&["undrain", "3"]), "n3 is in service");
    // Two of five nodes are left, and a split needs a majority of the nodes for its ids.
    cluster.processes.stop(node(3));
    cluster.insist(&["split", "100", "--wait"]);
    assert_eq!(cluster.run(&["get", "1"]), "2");
}

#[test]
fn a_removed_node_does_not_block_the_merges_of_a_new_placement() {
    let mut cluster = Cluster::start();
    cluster.insist(&["split", "100", "--wait"]);
    cluster.insist(&["drain", "5", "--wait"]);
    cluster.processes.kill(node(5));
    cluster.processes.kill(Endpoint::Placement);
    std::fs::remove_dir_all(cluster.processes.data_folder(Endpoint::Placement)).expect("it exists");
    cluster.processes.start(Endpoint::Placement).expect("the process starts");
    cluster.insist(&["merge", "a", "b", "--wait"]);
    cluster
        .wait_until("one shard is left", |status| status.is_healthy() && !status.says("0 to 99"));
}

#[test]
fn a_large_shard_is_split_by_default() {
    let mut cluster = Cluster::start();
    cluster.wait_until("the cluster is healthy", Status::is_healthy);
    cluster.processes.stop_all();
    for id in 1..=3 {
        crate::fill(&cluster.processes.data_folder(node(id)), ReplicaId(id.into()), 0..120_000);
    }
    cluster.processes.start_all().expect("the processes start");
    cluster.wait_until("it is split in the middle", |status| {
        status.says("0 to 59999") && status.is_healthy()
    });
    wait_for("the refusal of a merge", || {
        let refusal = cluster.refusal(&["merge", "a", "b"]);
        refusal.contains("would split them again").then_some(()).ok_or(refusal)
    });
}

/// A node takes a snapshot after 8,192 entries, in the background, and then purges its log.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn writes_before_a_snapshot_survive_a_kill_of_all_nodes() {
    const KEYS: [u64; 16] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16];
    let mut cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "100", "7"]), "done");
    let counters = Counters::start(cluster.processes.addresses(), &KEYS);
    for thousands in 1..=11 {
        let writes = || cluster.scan().iter().map(|(_, value)| value).sum::<u64>();
        cluster.wait_until("the clients write", |_| writes() > thousands * 1_000);
    }
    let written = counters.stop().into_iter().map(|Counter { key, value, .. }| (key, value));
    cluster.processes.kill_all();
    cluster.processes.start_all().expect("the processes start");
    assert_eq!(cluster.scan(), written.chain([(100, 7)]).collect::<Vec<_>>());
}
