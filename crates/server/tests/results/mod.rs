//! `--wait` and `status` say what has become of a command.

use shardscope_core::traffic::Endpoint;

use crate::cluster::{Cluster, Status, node};

#[test]
fn a_transfer_to_a_frozen_node_is_not_called_a_handover() {
    let cluster = Cluster::start();
    let leader = cluster.wait_until("it is healthy", Status::is_healthy).leader("shard_a");
    let target = if leader == Some(node(2)) { 3 } else { 2 };
    cluster.processes.freeze(node(target)).expect("it runs");
    // If placement has already missed the node's heartbeats, it accepts no command.
    let error = cluster.refusal(&["transfer", "a", &target.to_string(), "--wait"]);
    cluster.processes.resume(node(target)).expect("it runs");
    let status = cluster.wait_until("it is healthy", Status::is_healthy);
    let listed = status.says(&format!("command `transfer shard_a n{target}`: refused, because"));
    assert_eq!(listed, error.contains("it was refused, because"), "{error}");
    assert!(listed || error.contains("not hearing from"), "{error}");
    assert!(!status.says("handed over"));
}

#[test]
fn a_result_survives_a_restart_of_placement() {
    let mut cluster = Cluster::start();
    cluster.wait_until_healthy();
    cluster.insist(&["split", "500", "--wait"]);
    cluster.insist(&["drain", "1"]);
    cluster.insist(&["drain", "1"]);
    cluster.run(&["undrain", "1"]);
    cluster.processes.kill(Endpoint::Placement);
    cluster.processes.start(Endpoint::Placement).expect("it starts");
    let status: serde_json::Value =
        serde_json::from_str(&cluster.run(&["status", "--wait", "--json"])).expect("it is JSON");
    let all = status["commands"].as_array().expect("it is a list");
    let result =
        |command: &str| &all.iter().find(|it| it["command"] == command).expect(command)["result"];
    assert!(result("split shard_a 500") == "done" && result("undrain n1") == "done", "{status}");
    assert!(all.iter().all(|it| !it["result"].is_null()), "{status}");
}
