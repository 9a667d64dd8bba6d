//! Starts this program on the folders of an older one.
//!
//! The test needs the old program in `SHARDSCOPE_OLD_SERVER`. `cargo xtask test --suite upgrades` builds it.

use shardscope_core::traffic::Endpoint;

use crate::cluster::{Cluster, PROGRAM, node};

/// Given a stopped cluster of the old version with three shards: this version has its data, serves new clients, and
/// moves and merges the shards.
#[test]
#[ignore = "needs the old program: runs with `cargo xtask test --all`"]
fn a_stopped_cluster_continues_with_this_version() {
    let old = std::env::var("SHARDSCOPE_OLD_SERVER").expect("the variable names the old program");
    let mut cluster = Cluster::start_with(&old);
    cluster.insist(&["put", "1", "10"]);
    cluster.insist(&["split", "500"]);
    cluster.insist(&["put", "700", "20"]);
    cluster.insist(&["split", "1000"]);
    cluster.insist(&["put", "1500", "30"]);
    for process in (1..=5).map(node).chain([Endpoint::Placement]) {
        cluster.processes.kill(process);
    }

    cluster.processes.set_program(PROGRAM.into());
    cluster.processes.start_all().expect("the program runs");
    cluster.wait_until("the cluster is healthy", |it| {
        it.is_healthy() && it.leader("shard_c").is_some()
    });
    cluster.insist(&["move", "b", "n3,n4,n5", "--wait"]);
    cluster.insist(&["merge", "a", "b", "--wait"]);
    for (key, value) in [("1", "10"), ("700", "20"), ("1500", "30")] {
        assert_eq!(cluster.run(&["get", key]), value);
        assert_eq!(cluster.run(&["put", key, "7"]), "done");
        assert_eq!(cluster.run(&["get", key]), "7");
    }
}
