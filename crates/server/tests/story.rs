//! Runs five nodes and placement as real processes on this machine, and uses them as a new user would.
//!
//! The tests wait for conditions, not for fixed times. Each condition must hold within a minute.
// These tests stop and freeze processes with signals.
#![cfg(unix)]

mod backups;
mod cluster;
mod counters;
mod flight;
mod maintenance;
mod merges;
mod mistakes;
mod privacy;
mod restores;
mod results;
mod status;
mod upgrade;
mod waiting;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::num::NonZeroU64;
use std::ops::{ControlFlow, Range};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use cluster::{Cluster, Running, node};
use futures::future::join_all;
use redb::{Database, TableDefinition};
use shardscope_core::client::{Client, LoadOptions};
use shardscope_core::id::{NodeId, ReplicaId};
use shardscope_core::key::{Key, KeyRange};
use shardscope_core::placement::hot::AutoSplit;
use shardscope_core::raft::state::{Value, pair_digest};
use shardscope_core::raft::types::{Part, ReplicaRows, Row};
use shardscope_core::traffic::Endpoint;
use shardscope_server::client::{
    ConnectedClient, add_client, allocate_session, connect, manual_load,
};
use shardscope_server::node::NodeConfig;
use shardscope_server::placement::PlacementConfig;
use shardscope_server::slow_link::SlowLink;
use tokio::sync::oneshot;
use waiting::{Folder, wait_for};

/// Given a cluster with some keys: after a split, a move, the loss of a leader and a restart of all processes, all keys
/// are still there and can be written.
#[test]
fn data_survive_a_split_a_move_a_killed_leader_and_a_full_restart() {
    let mut cluster = Cluster::start();
    let keys = (10..=200).step_by(10);
    let mut pairs: Vec<(u64, u64)> = keys.map(|key| (key, key + 1)).collect();
    for (key, value) in &pairs {
        assert_eq!(cluster.run(&["put", &key.to_string(), &value.to_string()]), "done");
    }
    assert_eq!(cluster.run(&["get", "50"]), "51");
    assert_eq!(cluster.run(&["get", "55"]), "none");

    cluster.run(&["split", "101"]);
    cluster.wait_until("shard_b exists", |status| status.shard("shard_b").is_some());
    assert_eq!(cluster.scan(), pairs);

    cluster.run(&["move", "b", "3,4,5"]);
    cluster.wait_until("shard_b is only on n3, n4 and n5", |status| {
        status.shard("shard_b").is_some_and(|b| b.nodes == ["n3", "n4", "n5"]) && status.is_idle()
    });
    assert_eq!(cluster.scan(), pairs);

    let status =
        cluster.wait_until("shard_b has a leader", |status| status.leader("shard_b").is_some());
    let leader = status.leader("shard_b").expect("the condition requires one");
    cluster.processes.kill(leader);
    assert_eq!(cluster.run(&["put", "150", "7"]), "done");
    assert_eq!(cluster.run(&["cas", "150", "7", "8"]), "done");
    pairs.iter_mut().filter(|(key, _)| *key == 150).for_each(|(_, value)| *value = 8);
    assert_eq!(cluster.scan(), pairs);

    cluster.processes.kill_all();
    cluster.processes.start_all().expect("the processes start");
    assert_eq!(cluster.scan(), pairs);
    assert_eq!(cluster.run(&["delete", "150"]), "done");
    assert_eq!(cluster.run(&["get", "150"]), "none");
}

/// Processes that are stopped gracefully close their files, and skip the check of those files when they start again. A
/// killed node skips it too if its file has 64 MiB or more.
#[test]
fn a_stopped_process_closes_its_file() {
    let mut cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "1", "2"]), "done");
    cluster.processes.stop_all();
    cluster.processes.start_all().expect("the processes start");
    assert_eq!(cluster.run(&["get", "1"]), "2");
    for process in (1..=5).map(node).chain([Endpoint::Placement]) {
        let log = cluster.log_of(process);
        assert!(log.contains("closes its data") && !log.contains("not closed"), "{log}");
    }
}

/// Given a node that lost its data folder: when it starts again, it gets new replicas with the data of its shards.
#[test]
fn a_node_that_lost_its_folder_gets_new_replicas() {
    let mut cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "1", "2"]), "done");
    cluster.processes.kill(node(2));
    std::fs::remove_dir_all(cluster.processes.data_folder(node(2))).expect("the folder exists");
    cluster.processes.start(node(2)).expect("the process starts");
    let has_snapshot = || cluster.log_of(node(2)).contains("installed the snapshot");
    cluster.wait_until("n2 has a new replica", |_| has_snapshot());
    cluster.wait_until("placement is idle", cluster::Status::is_idle);
    // Without n1, a quorum needs n2.
    cluster.processes.kill(node(1));
    assert_eq!(cluster.run(&["get", "1"]), "2");
}

/// Given placement that may split and balance, and clients that use one shard: it splits the shard, another node leads
/// one part, and idle nodes get replicas. The halves are hot too, so any of several parts may be the one that moves.
#[test]
fn a_hot_shard_is_split_and_moved() {
    let mut cluster = Cluster::start();
    cluster.processes.kill(Endpoint::Placement);
    cluster.processes.set_placement_config(PlacementConfig {
        auto_split: AutoSplit::Split,
        hot_operations: 60,
        balance: true,
        ..PlacementConfig::default()
    });
    cluster.processes.start(Endpoint::Placement).expect("the process starts");
    let (stop, stopped) = oneshot::channel::<()>();
    let clients = cluster::run_clients(cluster.processes.addresses(), |addresses| async move {
        let load = LoadOptions {
            key_space: KeyRange::inclusive(1, 200),
            think_ns: 20_000_000,
            write_percent: 50,
            ..manual_load(addresses.node_count())
        };
        let session = allocate_session(&addresses).await.expect("placement answers");
        let ConnectedClient { host, client } =
            connect(&addresses, session, load.clone()).expect("random numbers");
        let others = (1..8).map(|_| allocate_session(&addresses));
        let others = join_all(others)
            .await
            .into_iter()
            .map(|session| add_client(&host, session.expect("placement answers"), load.clone()));
        let clients: Vec<Client> = others.chain([client]).collect();
        clients.iter().for_each(|client| client.set_background_load(true));
        tokio::select! {
            _ = stopped => {}
            () = host.run(|_| ControlFlow::Continue(())) => {}
        }
    });
    cluster.wait_until("the parts have different leaders, and n4 or n5 has one", |status| {
        let parts = status.shards();
        parts.iter().all(|part| part.is_on(&part.leader))
            && parts.iter().any(|part| part.leader != parts[0].leader)
            && parts.iter().any(|part| part.is_on("n4") || part.is_on("n5"))
    });
    drop(stop);
    clients.join().expect("no panic");
}

/// Gives a replica of a stopped node more keys, as if they had been written.
fn fill(folder: &Path, replica: ReplicaId, keys: Range<u64>) {
    change_snapshot(folder, replica, |row| {
        let Ok(Row::Snapshot(stored)) = postcard::from_bytes(row) else { panic!("no snapshot") };
        let mut stored = (*stored).clone();
        let state = Arc::make_mut(&mut stored.state);
        let value = |key| Value { value: u64::MAX - key, index: 1 };
        let pairs = || keys.clone().map(|key| (Key(key), value(key)));
        Arc::make_mut(&mut state.data).extend(pairs());
        let digests = pairs().map(|(key, value)| pair_digest(key, value));
        state.data_digest = digests.fold(state.data_digest, u64::wrapping_add);
        postcard::to_stdvec(&Row::Snapshot(Arc::new(stored))).expect("a row can be encoded")
    });
}

/// Given a shard with half a million keys, and a link to n4 of 10 Mbit/s, over which its snapshot takes longer than any
/// timeout of a connection: the shard moves to n4, and another shard on the same nodes keeps its leader.
#[test]
fn a_large_shard_moves_over_a_slow_link_while_another_one_keeps_its_leader() {
    move_over_slow_link(500_000, 1_250_000);
}

/// The same with a shard of the maximum size, 64 MB, and 20 Mbit/s. No node ever needs more than twice the memory of
/// the shard's keys, at 24 bytes each.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_shard_of_maximum_size_needs_at_most_twice_its_memory_to_move() {
    let keys = 4_350_000;
    let memory = move_over_slow_link(keys, 2_500_000);
    if cfg!(target_os = "linux") {
        assert_eq!(memory.len(), 5, "{memory:?}");
    }
    assert!(memory.values().all(|bytes| *bytes < 2 * 24 * keys), "{memory:?}");
}

/// Moves a shard with `keys` keys to n4, over a link of the given speed. Returns the peak memory use of each node,
/// where the system reports it.
fn move_over_slow_link(keys: u64, bytes_per_second: u64) -> BTreeMap<u16, u64> {
    let mut cluster = Cluster::start();
    cluster.wait_until("shard_a has a leader", |status| status.leader("shard_a").is_some());
    cluster.run(&["split", "5000000"]);
    cluster.wait_until("shard_b exists", |s| s.leader("shard_b").is_some() && s.is_idle());
    cluster.processes.stop_all();
    for id in 1..=3 {
        let folder = cluster.processes.data_folder(node(id));
        fill(&folder, ReplicaId(id.into()), 1_000..1_000 + keys);
    }
    cluster
        .processes
        .set_placement_config(PlacementConfig { shard_keys_max: 0, ..PlacementConfig::default() });
    cluster.processes.start_all().expect("the processes start");
    cluster.processes.kill(node(4));
    let address = cluster.processes.addresses().node(NodeId(4)).expect("there are five").as_str();
    let address = address.parse().expect("an IP address and a port");
    let listen = SocketAddr::from(([127, 0, 0, 1], cluster::free_ports(1)[0]));
    let link = SlowLink::start(address, listen).expect("the address is free");
    link.limit(NonZeroU64::new(bytes_per_second), None);
    let listen = listen.to_string().parse().expect("an IP address and a port");
    cluster.processes.set_listen_address(node(4), listen);
    cluster.processes.start(node(4)).expect("the process starts");

    let has_leaders = |s: &cluster::Status| s.leader("shard_a").and(s.leader("shard_b")).is_some();
    let before = cluster.wait_until("both shards have a leader", has_leaders).leader("shard_b");
    let counters = counters::Counters::start(cluster.processes.addresses(), &[1, 5_000_001]);

    // Placement refuses a move to nodes that it has not heard from since its restart.
    cluster.wait_until("all nodes respond", cluster::Status::all_nodes_respond);
    cluster.run(&["move", "a", "2,3,4"]);
    // On a busy machine, the whole snapshot can take longer than one wait. It has more than 12 bytes for each key.
    for bytes in [3, 6, 9, 12].map(|per_key| per_key * keys) {
        cluster.wait_until(&format!("the link has carried {bytes} bytes"), |_| {
            link.bytes_carried() >= bytes
        });
    }
    let after = cluster.wait_until("shard_a has moved", |status| {
        let shard = status.shard("shard_a");
        shard.is_some_and(|a| a.is_on("n4") && !a.is_on("n1")) && status.is_idle()
    });
    counters.stop();
    let placement = cluster.log_of(Endpoint::Placement);
    assert!(!placement.contains("which does not catch up"), "sent again:\n{placement}");
    assert_eq!(after.leader("shard_b"), before);
    assert_eq!(cluster.run(&["get", "400000"]), (u64::MAX - 400_000).to_string());
    let memory = |id| cluster::largest_memory(cluster.processes.pid(node(id))?);
    (1..=5).filter_map(|id| Some((id, memory(id)?))).collect()
}

/// If the reader of its pipe has exited, as in `scan | head`, the command ends without a message.
#[test]
fn a_scan_that_nobody_reads_ends_quietly() {
    let cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "1", "2"]), "done");
    let (reader, writer) = std::io::pipe().expect("the system has pipes");
    drop(reader);
    let mut scan = cluster.processes.command();
    let output = scan.arg("scan").stdout(writer).output().expect("the program runs");
    assert_eq!(output.status.code(), Some(shardscope_io::OUTPUT_CLOSED));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

/// Given a shard without requests: it falls asleep on all its nodes. The next request wakes it, even though the node of
/// its leader has been killed.
#[test]
fn an_idle_shard_sleeps_and_the_next_request_wakes_it() {
    let mut cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "1", "2"]), "done");
    cluster.processes.kill_all();
    cluster.processes.set_node_config(NodeConfig { sleep_after: 2, ..NodeConfig::default() });
    cluster.processes.start_all().expect("the processes start");
    let sleeps = |id| cluster.log_of(node(id)).contains("lets shard_a sleep");
    let status = cluster.wait_until("shard_a sleeps on all nodes and has a leader", |status| {
        (1..=3).all(sleeps) && status.leader("shard_a").is_some()
    });
    let leader = status.leader("shard_a").expect("the condition requires one");
    cluster.processes.kill(leader);
    assert_eq!(cluster.run(&["get", "1"]), "2");
    assert_eq!(cluster.run(&["put", "1", "3"]), "done");
}

/// Given a node with `--metrics`: Prometheus can read the state of its replica and the messages that it has sent.
#[test]
fn a_node_serves_metrics_to_prometheus() {
    let mut cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "1", "2"]), "done");
    cluster.processes.kill(node(1));
    let address = format!("127.0.0.1:{}", cluster::free_ports(1)[0]);
    let data = cluster.processes.data_folder(node(1));
    let mut n1 = cluster.processes.command();
    n1.args(["node", "--id", "1", "--metrics", &address, "--data"]).arg(data);
    let _n1 = Running::start(&mut n1);
    let keys = r#"shardscope_replica_keys{shard="shard_a",replica="r1"} 1"#;
    let sent = r#"shardscope_messages_sent_total{kind="placement"}"#;
    cluster.wait_until("the metrics include the key and the reports to placement", |_| {
        let text = cluster::http_get(&address, "/metrics").unwrap_or_default();
        text.contains(keys) && text.contains(sent) && text.ends_with("# EOF\n")
    });
}

/// Changes the snapshot of a replica in the file of a node that was stopped, and so has no journal.
fn change_snapshot(folder: &Path, replica: ReplicaId, change: impl FnOnce(&[u8]) -> Vec<u8>) {
    let database = Database::open(folder.join("shardscope.redb")).expect("the node is down");
    let transaction = database.begin_write().expect("the file is writable");
    let rows = TableDefinition::<&[u8], &[u8]>::new("checked rows");
    let mut rows = transaction.open_table(rows).expect("the table exists");
    let key = memcomparable::to_vec(&replica.row(Part::Snapshot)).expect("a valid key");
    let before = rows.remove(&key[..]).expect("the file is writable");
    let after = change(before.expect("the replica has a small snapshot").value());
    drop(rows);
    let pieces = TableDefinition::<(&[u8], u32), &[u8]>::new("pieces");
    let mut pieces = transaction.open_table(pieces).expect("the table exists");
    for (number, piece) in (0..).zip(after.chunks(60_000)) {
        pieces.insert((&key[..], number), piece).expect("the file is writable");
    }
    drop(pieces);
    // These pieces have format 5. The node adds their checksums when it migrates the file.
    let mut about = transaction
        .open_table(TableDefinition::<&str, &str>::new("about"))
        .expect("the table exists");
    about.insert("format", "5").expect("the file is writable");
    drop(about);
    transaction.commit().expect("the file is writable");
}

/// Given two shards on three nodes, and a node with a replica of one of them that cannot be decoded: the node starts,
/// serves the other shard, and gets a new replica in place of the damaged one.
#[test]
fn a_damaged_replica_is_replaced_while_its_node_serves_other_shards() {
    let mut cluster = Cluster::start();
    for key in ["1", "150"] {
        assert_eq!(cluster.run(&["put", key, "7"]), "done");
    }
    cluster.run(&["split", "101"]);
    cluster.wait_until("shard_b exists", |s| s.shard("shard_b").is_some() && s.is_idle());
    cluster.processes.stop(node(2));
    // This byte is not a valid snapshot.
    change_snapshot(&cluster.processes.data_folder(node(2)), ReplicaId(2), |_| vec![0xff]);
    cluster.processes.start(node(2)).expect("the process starts");

    let log = || cluster.log_of(node(2));
    cluster.wait_until("n2 has a new replica of shard_a", |status| {
        log().contains("installed the snapshot") && status.is_idle()
    });
    assert!(log().contains("cannot read all rows of its replica r2"), "{}", log());
    // Without n1, both shards need n2.
    cluster.processes.kill(node(1));
    assert_eq!(cluster.run(&["get", "1"]), "7");
    assert_eq!(cluster.run(&["get", "150"]), "7");
}

/// The first frame of a process that speaks version 3: its length, the version, the kind of frame, and a challenge.
fn greeting_of_version_3() -> Vec<u8> {
    [&[0, 0, 0, 34, 3, 0][..], &[7; 32]].concat()
}

/// Given a node, when a process of another version connects, then the node's log says which version that is.
#[test]
fn a_node_logs_the_version_of_another_process() {
    let folder = Folder::new();
    let ports = cluster::free_ports(2);
    let [address, placement] = [0, 1].map(|at| format!("127.0.0.1:{}", ports[at]));
    let log = folder.path().join("log");
    let mut n1 = Command::new(cluster::PROGRAM);
    n1.args(["node", "--id", "1", "--peers", &address, "--placement", &placement, "--data"]);
    n1.arg(folder.path().join("n1")).stderr(File::create(&log).expect("a writable folder"));
    let _n1 = Running::start(&mut n1);
    wait_for("a warning with the version", || {
        if let Ok(mut stream) = TcpStream::connect(&address) {
            stream.write_all(&greeting_of_version_3()).expect("it is connected");
        }
        let log = fs::read_to_string(&log).unwrap_or_default();
        log.contains("uses version 3 of the protocol").then_some(()).ok_or(log)
    });
}

/// Given placement of another version, when a user runs a command, then the error says which version that is.
#[test]
fn a_command_names_the_version_of_placement() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound").to_string();
    let placement = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("a connection");
        stream.write_all(&greeting_of_version_3()).expect("it is connected");
        // Waits until the command has ended.
        std::io::copy(&mut stream, &mut std::io::sink()).expect("it is connected");
    });
    let mut command = Command::new(cluster::PROGRAM);
    let output = command.args(["--placement", &address, "status"]).output().expect("it runs");
    placement.join().expect("no panic");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && error.contains("uses version 3 of the protocol"),
        "{error}"
    );
}
