//! Commands say what has happened, and fail if it is not what the user wanted.

use std::fs::File;
use std::io::{self, Write};
use std::net::TcpListener;
use std::process::ExitStatus;
use std::time::Duration;

use serde_json::{Value, json};
use shardscope_core::id::NodeId;
use shardscope_core::traffic::Endpoint::Placement;
use shardscope_server::addresses::{Addresses, HostPort};
use shardscope_server::node::NodeConfig;
use shardscope_server::wire::slow_disk;

use crate::cluster::{Cluster, PROGRAM, Running, Status, free_ports, node, run_clients};

/// Runs `status --json` once, and returns its exit status and output.
fn json_status(cluster: &Cluster) -> (ExitStatus, Value) {
    let output = cluster.processes.command().args(["status", "--json"]).output().expect("it runs");
    (output.status, serde_json::from_slice(&output.stdout).expect("it prints JSON"))
}

/// Given a node that was forgotten in an upgrade.
#[test]
fn status_names_a_node_of_another_version() {
    let mut cluster = Cluster::start();
    cluster.wait_until_healthy();
    cluster.processes.kill(node(5));
    let address = cluster.processes.addresses().node(NodeId(5)).expect("it has five nodes");
    let listener = TcpListener::bind(address.as_str()).expect("the node has ended");
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            drop(stream.write_all(&crate::greeting_of_version_3()));
            drop(io::copy(&mut stream, &mut io::sink()));
        }
    });
    let (exit, status) = json_status(&cluster);
    let problems = status["problems"].to_string();
    assert!(
        !exit.success() && problems.contains("n5: the other process uses version 3"),
        "{status}"
    );
}

#[test]
fn status_fails_and_says_why_when_a_shard_has_no_quorum() {
    let mut cluster = Cluster::start();
    cluster.wait_until("the cluster is healthy", Status::is_healthy);
    assert_eq!(cluster.insist(&["transfer", "a", "n1", "--wait"]), "n1 leads shard_a");
    assert!(cluster.insist(&["status"]).contains(" yes "));
    cluster.processes.kill(node(2));
    let refusal = cluster.refusal(&["transfer", "a", "2", "--wait"]);
    assert!(refusal.contains("was not completed"), "{refusal}");
    cluster.processes.kill(node(1));

    let (exit, status) = json_status(&cluster);
    assert!(!exit.success());
    assert_eq!(
        (&status["shards"][0]["leader"], &status["shards"][0]["writable"]),
        (&Value::Null, &json!(false))
    );
    let problems = [
        "shard_a cannot be written: it needs 2 of its 3 voters, and has 1",
        "n1 does not respond",
        "n2 does not respond",
    ];
    assert_eq!(status["problems"], json!(problems));

    for id in [1, 2] {
        std::fs::remove_dir_all(cluster.processes.data_folder(node(id)))
            .expect("the folder exists");
    }
    cluster.processes.start_all().expect("the processes start");
    cluster.wait_until("the loss is named", |it| {
        (1..=2).all(|n| it.says(&format!("n{n} lacks the data of shard_a")))
    });
    crate::waiting::wait_for("placement refuses changes", || {
        let refusal = cluster.refusal(&["move", "a", "3,4,5", "--wait=0"]);
        refusal.contains("without a majority").then_some(()).ok_or(refusal)
    });
}

#[test]
fn changes_end_with_their_result_and_keep_their_voters_by_default() {
    let cluster = Cluster::start();
    cluster.wait_until("the cluster is healthy", Status::is_healthy);
    for (command, result, error) in [
        ("split shard_a 500", "shard_b holds keys 500 to ", ""),
        ("split shard_a 600", "", "error: key 600 is in shard_b, not in shard_a"),
        ("move a 4", "", "error: shard_a would go from 3 voters to 1"),
        ("move a 1,2 --learners 3,4", "", "error: shard_a would go from 3 voters to 2"),
        ("move a 1,2,3,4", "shard_a is on n1 n2 n3 n4", ""),
        ("move a 2,3,4", "shard_a is on n2 n3 n4", ""),
        ("move a 3,4 --fewer-voters", "shard_a is on n3 n4", ""),
        ("move a 4", "", "error: shard_a would go from 2 voters to 1"),
        ("move a 4 --fewer-voters", "shard_a is on n4", ""),
        ("move b 1 --fewer-voters", "shard_b is on n1", ""),
        ("merge b a", "shard_a holds keys 0 to 1844", ""),
    ] {
        let output = cluster
            .processes
            .command()
            .args(command.split(' '))
            .arg("--wait")
            .output()
            .expect("it runs");
        for (printed, expected) in [(&output.stdout, result), (&output.stderr, error)] {
            assert!(
                printed.starts_with(expected.as_bytes())
                    && printed.is_empty() == expected.is_empty(),
                "{output:?}"
            );
        }
    }
    let peers: Vec<_> =
        cluster.processes.addresses().nodes.iter().rev().map(HostPort::as_str).collect();
    assert!(
        cluster
            .refusal(&["status", "--peers", &peers.join(",")])
            .contains("n5 answers at the address of n1")
    );
    assert!(cluster.refusal(&["scan", "10", "1"]).contains("scan 1 10"));
    assert!(cluster.refusal(&["put", "foo", "bar"]).contains("keys and values are integers"));
}

#[test]
fn a_new_shard_can_be_written_when_its_split_returns() {
    let mut cluster = Cluster::create(PROGRAM, &[]);
    cluster.processes.set_node_config(NodeConfig { breakable: true, ..NodeConfig::default() });
    cluster.processes.start_all().expect("the processes start");
    cluster.run(&["status", "--wait"]);
    // Slow disks delay the new shard's election until after placement has reported the split as complete.
    let delay = async |all: Addresses| {
        for node in &all.nodes {
            slow_disk(node, &all.secret, Duration::from_millis(100)).await.expect("it answers");
        }
    };
    run_clients(cluster.processes.addresses(), delay).join().expect("no panic");
    for key in ["100", "200", "300"] {
        cluster.insist(&["split", key, "--wait"]);
        let (_, status) = json_status(&cluster);
        let new = status["shards"].as_array().and_then(|all| all.last()).expect("a shard");
        assert_eq!(new["firstKey"].to_string(), key);
        assert_eq!(new["writable"], json!(true), "{status}");
    }
}

#[test]
fn disks_can_be_replaced_in_turn_with_status_as_the_gate() {
    let mut cluster = Cluster::create(PROGRAM, &["--shards=30"]);
    cluster.processes.start_all().expect("the processes start");
    cluster.put(1, 1);
    cluster.insist(&["status"]);
    for id in 1..=3 {
        cluster.replace(&[node(id)], None);
        let status: Value = cluster.insist(&["status", "--json"]).parse().expect("it prints JSON");
        for shard in status["shards"].as_array().expect("a list") {
            assert_eq!(shard["voters"].as_array().map(Vec::len), Some(3), "{shard}");
        }
    }
    assert_eq!(cluster.scan(), [(1, 1)]);
}

#[test]
fn status_fails_while_a_voter_is_behind() {
    let mut cluster = Cluster::create(PROGRAM, &[]);
    cluster.processes.set_node_config(NodeConfig { breakable: true, ..NodeConfig::default() });
    cluster.processes.start_all().expect("the processes start");
    cluster.run(&["status", "--wait"]);
    cluster.insist(&["transfer", "a", "1", "--wait"]);
    let delay = async |all: Addresses| {
        slow_disk(&all.nodes[2], &all.secret, Duration::from_secs(1)).await.is_ok()
    };
    assert!(run_clients(cluster.processes.addresses(), delay).join().expect("no panic"));
    cluster.wait_until("n3 is named", |it| {
        cluster.put(1, 1);
        it.says("n3 has not caught up with shard_a")
    });
    cluster.run(&["status", "--wait"]);
}

#[test]
fn status_names_a_node_that_its_peers_do_not_know() {
    let cluster = Cluster::start();
    let known = cluster.processes.addresses().nodes.iter().map(|it| format!("{it},"));
    let peers = format!("--peers={}127.0.0.1:{}", known.collect::<String>(), free_ports(1)[0]);
    let start = ["node", "--id=6", "--data", &cluster.path("n6"), &peers];
    let _n6 = Running::start(cluster.processes.command().args(start));
    crate::waiting::wait_for("n6 is named", || {
        let output =
            cluster.processes.command().args(["status", &peers]).output().expect("it runs");
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        text.contains("problem: n6 is unknown to n1, n2, n3, n4, n5, placement")
            .then_some(())
            .ok_or(text)
    });
}

/// A disk is nearly full if the folder's files cannot double. A sparse file gets there without using any space.
#[test]
fn status_names_only_the_process_whose_disk_is_nearly_full() {
    let cluster = Cluster::start();
    for process in [node(2), Placement] {
        assert!(!cluster.insist(&["status"]).contains("nearly full"));
        let folder = cluster.processes.data_folder(process);
        let disk_bytes = fs4::total_space(&folder).expect("the folder exists");
        let file = File::create(folder.join("sparse")).expect("a writable folder");
        file.set_len(disk_bytes).expect("the file system has sparse files");

        crate::waiting::wait_for("the disk is the only problem", || {
            let output = cluster.processes.command().arg("status").output().expect("it runs");
            let text = String::from_utf8_lossy(&output.stdout).into_owned();
            let problems: Vec<_> = text.lines().filter(|it| it.starts_with("problem:")).collect();
            let start = format!("problem: the disk of {process} is nearly full: ");
            let is_named = matches!(problems[..], [line] if line.starts_with(&start) && line.ends_with(" MB are free"));
            (is_named && !output.status.success()).then_some(()).ok_or(text)
        });
        file.set_len(0).expect("the file is writable");
    }
    assert!(!cluster.insist(&["status"]).contains("nearly full"));
}
