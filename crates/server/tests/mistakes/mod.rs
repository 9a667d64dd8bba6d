//! Mistakes of an operator, most of them from public bug reports of other systems. None may lose an acknowledged write.

use std::fs;
use std::net::TcpListener;

use shardscope_core::traffic::Endpoint::{self, Placement};

use crate::cluster::folders::{copy, everyone};
use crate::cluster::{Cluster, Running, node};
use crate::waiting::wait_for;

const FILE: &str = "shardscope.redb";

/// pd#2576. The second shard is only on a node that is down, so no replica that placement can see has its name.
#[test]
fn placement_with_an_old_or_empty_folder_uses_no_id_twice() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let backup = cluster.back_up("backup");
    cluster.put(600, 6);
    cluster.run(&["split", "500", "--wait"]);
    cluster.wait_until_healthy();
    cluster.run(&["move", "b", "5", "--fewer-voters", "--wait"]);
    (1..=3).for_each(|id| cluster.wait_for_log(node(id), "destroyed shard_b"));
    cluster.processes.kill(node(5));
    for (key, backup) in [(300, Some(&*backup)), (200, None)] {
        cluster.replace(&[Placement], backup);
        cluster.put(key, 7);
        let result = cluster.run(&["split", &key.to_string(), "--wait"]);
        assert!(!result.contains("shard_b"), "{result}");
        cluster.wait_until("the gap is named", |it| {
            it.says("keys 500 to 18446744073709551614 belong to no known shard")
        });
    }
    cluster.processes.start_all().expect("n5 starts");
    assert_eq!(cluster.scan(), [(1, 1), (200, 7), (300, 7), (600, 6)]);
    cluster.wait_until("there are four shards", |it| it.is_healthy() && it.shards().len() == 4);
}

/// foundationdb#5375. A placement folder from another `create` is such a stranger too.
#[test]
fn a_folder_of_another_cluster_is_refused_with_both_ids() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let other = cluster.processes.folder().with_file_name("other");
    cluster.run(&["create", &other.display().to_string()]);
    for process in [node(3), Placement] {
        cluster.wait_until_healthy();
        cluster.replace(&[process], Some(&other));
        cluster.wait_for_log(process, "but the other processes belong to cluster ");
        let is_named = |by: &Endpoint| {
            cluster.log_of(*by).contains(&format!("{process} has the data of cluster "))
        };
        cluster.wait_until("another process names it", |_| everyone().iter().any(is_named));
        cluster.replace(&[process], None);
    }
    cluster.put(2, 2);
    assert_eq!(cluster.scan(), [(1, 1), (2, 2)]);
}

#[test]
fn a_flipped_bit_is_never_served() {
    let (mut cluster, value) = (Cluster::start(), 0x1234_5678_9abc_def0_u64);
    cluster.put(1, value);
    cluster.insist(&["transfer", "a", "2", "--wait"]);
    cluster.processes.stop_all();
    let file = cluster.processes.data_folder(node(2)).join(FILE);
    let (mut bytes, encoded) =
        (fs::read(&file).expect("it exists"), postcard::to_stdvec(&value).expect("a number"));
    for at in 0..bytes.len() {
        bytes[at] ^= u8::from(bytes[at..].starts_with(&encoded));
    }
    fs::write(&file, bytes).expect("it is writable");
    cluster.processes.start_all().expect("the processes start");
    cluster.wait_until_healthy();
    cluster.insist(&["transfer", "a", "2", "--wait"]);
    assert_eq!(cluster.scan(), [(1, value)]);
    cluster.wait_for_log(node(2), "cannot read all rows of its replica r2");
}

/// etcd#13509. n2 has missed a write and n3 has forgotten it, so together they must not be a quorum.
#[test]
fn a_node_with_an_old_folder_does_not_vote_and_is_replaced() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let backup = cluster.back_up("backup");
    cluster.wait_until_healthy();
    cluster.processes.kill(node(2));
    cluster.put(2, 2);
    cluster.processes.kill(node(1));
    cluster.replace(&[node(3)], Some(&backup));
    cluster.processes.start(node(2)).expect("the process starts");
    let status =
        cluster.wait_until("n3 is named", |it| it.says("n3 has only an old copy of shard_a"));
    assert!(status.says("shard_a cannot be written"));
    cluster.processes.start(node(1)).expect("the process starts");
    cluster.wait_until_healthy();
    cluster.processes.kill(node(1));
    assert_eq!(cluster.scan(), [(1, 1), (2, 2)]);
}

/// redpanda#9766. The second time, only n3 has the wrong folder, and gets replicas in it that its real folder lacks.
#[test]
fn nodes_can_return_from_a_mistyped_folder() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    for (key, nodes) in [(500, &everyone()[..5]), (700, &[node(3)])] {
        cluster.wait_until_healthy();
        let real = cluster.processes.folder().with_file_name("real");
        for process in nodes {
            cluster.processes.kill(*process);
            copy(&cluster.processes.data_folder(*process), &real.join(process.to_string()));
        }
        cluster.replace(nodes, None);
        cluster.wait_for_log(node(3), "joined with an empty disk");
        cluster.wait_until("placement has noticed", |it| {
            it.says("no leader of shard_a answers") || it.is_healthy()
        });
        cluster.replace(nodes, Some(&real));
        cluster.wait_until_healthy();
        cluster.run(&["split", &key.to_string(), "--wait"]);
        cluster.put(key, 7);
    }
    assert!(!cluster.log_of(node(3)).contains("old copy"));
    cluster.processes.kill(node(1));
    assert_eq!(cluster.scan(), [(1, 1), (500, 7), (700, 7)]);
}

#[test]
fn a_backup_is_used_only_when_no_newer_folder_is_left() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let backup = cluster.back_up("backup");
    cluster.put(2, 2);
    cluster.replace(&everyone(), Some(&backup));
    cluster.put(3, 3);
    assert_eq!(cluster.scan(), [(1, 1), (3, 3)]);

    cluster.wait_until_healthy();
    cluster.replace(&everyone()[..3], Some(&backup));
    // The first attempt leaves the newer folders in place.
    for newer in [&[], &everyone()[3..]] {
        cluster.wait_until("no copy is used", |it| {
            (1..=3).all(|n| it.says(&format!("n{n} has only an old copy")))
        });
        cluster.processes.stop_all();
        for id in 1..=3 {
            let folder = cluster.processes.data_folder(node(id));
            cluster.run(&["accept-old-data", &folder.display().to_string()]);
        }
        cluster.replace(newer, None);
        cluster.processes.start_all().expect("the processes start");
    }
    cluster.put(4, 4);
    assert_eq!(cluster.scan(), [(1, 1), (4, 4)]);
}

/// The forgotten node knows that the second shard was merged away, but has no majority to serve its keys.
#[test]
fn a_forgotten_folder_destroys_nothing_in_the_restored_ones() {
    let mut cluster = Cluster::start();
    cluster.put(600, 6);
    cluster.run(&["split", "500", "--wait"]);
    let backup = cluster.back_up("backup");
    cluster.wait_until_healthy();
    cluster.insist(&["merge", "a", "b", "--wait"]);
    cluster.wait_for_log(node(1), "destroyed shard_b");
    cluster.put(7, 7);
    cluster.processes.stop_all();
    cluster.processes.start(node(1)).expect("the process starts");
    cluster.wait_until("n1 is waiting", |it| it.says("n1 waits for other processes"));
    cluster.replace(&everyone()[1..], Some(&backup));
    // On a busy machine, the restored nodes may run before n1 reaches them.
    cluster.wait_until("all have heard from n1", |it| {
        it.says("no leader of shard_a answers") || it.says("n1 keeps its data")
    });
    cluster.accept_only(&[2, 3, 4, 5]);
    assert_eq!(cluster.scan(), [(600, 6)]);
}

/// The restored placement gives out the same ids again. If n4 accepted the one that it had after the backup, it would form a
/// majority with the forgotten node.
#[test]
fn a_forgotten_folder_that_starts_late_does_not_take_over() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    (4..=5).for_each(|id| cluster.wait_for_log(node(id), "joined with an empty disk"));
    let backup = cluster.back_up("backup");
    cluster.wait_until_healthy();
    cluster.insist(&["move", "a", "3,4,5", "--wait"]);
    cluster.put(1, 2);
    cluster.processes.stop_all();
    cluster.replace(&[node(1), node(2), node(3), node(4), Placement], Some(&backup));
    cluster.put(3, 3);
    cluster.processes.start(node(5)).expect("the process starts");
    cluster.wait_until("nobody serves", |it| {
        it.says("shard_a cannot be written")
            && it.says("n4 keeps it")
            && it.says("n5 keeps its data")
    });
    assert_eq!(cluster.log_of(node(4)).matches("created shard_a").count(), 1);
    cluster.accept_only(&[1, 2, 3, 4]);
    assert_eq!(cluster.scan(), [(1, 1), (3, 3)]);
}

#[test]
fn the_command_cluster_needs_free_addresses_and_takes_its_children_with_it() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let second = cluster.processes.folder().with_file_name("second").display().to_string();
    fs::create_dir(&second).expect("a writable folder");
    assert!(cluster.refusal(&["cluster", &second]).contains("Stop the cluster that runs there"));
    cluster.processes.stop_all();
    let parent = Running::start(cluster.processes.command().args(["cluster", &second]));
    cluster.put(2, 2);
    assert_eq!(cluster.scan(), [(2, 2)]);
    drop(parent);
    for (process, address) in cluster.processes.addresses().all() {
        wait_for("the child has ended", || {
            TcpListener::bind(address.as_str()).map_err(|error| format!("{process}: {error}"))
        });
    }
}
