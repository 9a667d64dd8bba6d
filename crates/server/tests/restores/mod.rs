//! Restores with `cp -a` that forget some folders.

use std::io::read_to_string;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use openraft_recorder::Recording;
use shardscope_core::traffic::Endpoint::{self, Placement};
use shardscope_incident::Analysis;

use crate::cluster::folders::{everyone, pairs_in};
use crate::cluster::{Cluster, PROGRAM, Running, node};

/// How long a write is tried. Many of these clusters cannot serve it.
const WRITE_TIMEOUT: Duration = Duration::from_secs(6);

/// When the processes with forgotten folders start.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Forgotten {
    First,
    Late,
    BehindPartition,
}

/// A stopped cluster, and an earlier copy of its folders. Several clients have written since.
fn cluster_and_copy(changes: &[&str]) -> (Cluster, PathBuf) {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let copy = cluster.back_up("copy");
    (21..30).for_each(|key| cluster.put(key, 1));
    for change in changes {
        cluster.wait_until_healthy();
        cluster.insist(&change.split(' ').collect::<Vec<_>>());
    }
    cluster.wait_until_healthy();
    cluster.processes.stop_all();
    (cluster, copy)
}

/// Runs these commands at the same time. Returns for each whether it has said "done".
fn try_commands(cluster: &Cluster, commands: [&str; 2]) -> [bool; 2] {
    let start = |line: &str| {
        let mut command = cluster.processes.command();
        Running::start(command.args(line.split(' ')).stdout(Stdio::piped()).stderr(Stdio::null()))
    };
    let started = Instant::now();
    let finish = |mut client: Running| {
        while started.elapsed() < WRITE_TIMEOUT && matches!(client.0.try_wait(), Ok(None)) {
            thread::sleep(Duration::from_millis(50));
        }
        let output = client.0.stdout.take().expect("the output is piped");
        drop(client);
        read_to_string(output).expect("it is text").trim() == "done"
    };
    commands.map(start).map(finish)
}

/// Sets these keys to 7. Returns those for which `put` has said "done".
fn try_writes(cluster: &Cluster, keys: [u64; 2]) -> Vec<u64> {
    let [one, other] = keys.map(|key| format!("put {key} 7"));
    let results = keys.into_iter().zip(try_commands(cluster, [&one, &other]));
    results.filter_map(|(key, is_done)| is_done.then_some(key)).collect()
}

/// Writes at each stage of a restore, and looks for the acknowledged writes. Returns their number.
fn restore(old: &Path, new: &Path, restored: &[Endpoint], start: Forgotten) -> usize {
    let mut cluster = Cluster::create(PROGRAM, &[]);
    let forgotten: Vec<_> = everyone().into_iter().filter(|it| !restored.contains(it)).collect();
    let mut sides = [(restored, old), (&forgotten, new)];
    if start == Forgotten::First {
        sides.reverse();
    }
    cluster.replace(sides[0].0, Some(sides[0].1));
    let mut written = try_writes(&cluster, [101, 601]);
    let unreachable = if start == Forgotten::BehindPartition { restored } else { &[] };
    unreachable.iter().for_each(|it| cluster.processes.freeze(*it).expect("it runs"));
    cluster.replace(sides[1].0, Some(sides[1].1));
    written.extend(try_writes(&cluster, [102, 602]));
    unreachable.iter().for_each(|it| cluster.processes.resume(*it).expect("it runs"));
    written.extend(try_writes(&cluster, [103, 603]));
    let case = format!("{restored:?}, {start:?}");
    assert_eq!(cluster.processes.take_exited(), [], "{case}");

    let succeeds = |cluster: &Cluster, args: &[&str]| {
        cluster.processes.command().args(args).output().expect("it runs").status.success()
    };
    let mut stored = Vec::new();
    if succeeds(&cluster, &["status"]) {
        stored = cluster.scan();
    } else {
        cluster.processes.kill_all();
        for id in 1..=5 {
            let [file, folder] = ["saved", "data/n"].map(|it| cluster.path(&format!("{it}{id}")));
            if succeeds(&cluster, &["backup", &file, "--accept-loss", "--from-folders", &folder]) {
                stored.extend(pairs_in(&file));
            }
        }
    }
    assert!(
        written.iter().all(|key| stored.contains(&(*key, 7))),
        "{case}: {written:?}, {stored:?}"
    );
    written.len()
}

/// After the copy, a second shard moves to other nodes. So both histories can have a majority for its keys.
const MIGRATION: [&str; 2] = ["split 500 --wait", "move b 3,4,5 --wait"];

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn every_subset_of_folders_can_be_restored_without_losing_a_later_write() {
    let (cluster, old) = cluster_and_copy(&MIGRATION);
    let new = cluster.processes.folder();
    let starts = [Forgotten::First, Forgotten::Late, Forgotten::BehindPartition];
    let cases = Mutex::new((0..64).flat_map(|subset| starts.map(|start| (subset, start))));
    let next = || cases.lock().expect("no panic").next();
    let run = |(subset, start): (u32, _)| {
        let chosen = (0..).zip(everyone()).filter(|(bit, _)| subset >> bit & 1_u32 == 1);
        restore(&old, new, &chosen.map(|(_, process)| process).collect::<Vec<_>>(), start)
    };
    // Most of a case is waiting.
    let written: usize = thread::scope(|scope| {
        let workers =
            [(); 8].map(|()| scope.spawn(|| std::iter::from_fn(next).map(run).sum::<usize>()));
        workers.into_iter().map(|worker| worker.join().expect("no case fails")).sum()
    });
    assert!(written > 100, "only {written} writes were acknowledged");
}

/// The forgotten nodes have a majority for the second shard, and know that the restored ones have left it.
#[test]
fn both_histories_stop_and_keep_their_writes() {
    let (mut cluster, copy) = cluster_and_copy(&MIGRATION);
    cluster.replace(&[node(1), node(2), Placement], Some(&copy));
    cluster.put(601, 7);
    for _ in 0..2 {
        cluster.processes.start_all().expect("the processes start");
        let status = cluster.wait_until("all have stopped serving", |it| {
            (1..=5).all(|n| it.says(&format!("n{n} keeps it")))
                && it.says("is on n1, n2, placement and another on n3, n4, n5")
        });
        assert!(status.says("--from-folders"));
        cluster.processes.stop_all();
    }
    let flight = |id| {
        Recording::read(cluster.path(&format!("data/n{id}/shard_a.flight"))).expect("it exists")
    };
    let report = Analysis::new(vec![flight(1), flight(2)]).expect("there are records").to_text();
    assert!(report.contains("another history") && !report.contains("merged"), "{report}");
    let [file, all, n4] = ["saved", "data", "data/n4"].map(|it| cluster.path(it));
    assert!(
        cluster.refusal(&["backup", &file, "--from-folders", &all]).contains("different histories")
    );
    cluster.run(&[
        "backup",
        &file,
        "--accept-loss",
        "--from-folders",
        &cluster.path("data/n3"),
        &n4,
    ]);
    assert_eq!(pairs_in(&file).len(), 10);
    assert!(
        cluster
            .refusal(&["accept-old-data", &cluster.path("data/n1"), &n4])
            .contains("different histories")
    );
    cluster.accept_only(&[1, 2]);
    assert_eq!(cluster.scan(), [(1, 1), (601, 7)]);
}

/// Both histories count their clients from the same number.
#[test]
fn a_restored_placement_gives_no_client_the_id_of_another() {
    let (mut cluster, copy) = cluster_and_copy(&[]);
    let ids = [(); 2].map(|()| {
        cluster.replace(&everyone(), Some(&copy));
        let allocate =
            async |addresses| shardscope_server::client::allocate_session(&addresses).await.ok();
        crate::cluster::run_clients(cluster.processes.addresses(), allocate)
            .join()
            .expect("no panic")
    });
    assert!(matches!(ids, [Some(one), Some(other)] if one != other), "{ids:?}");
}

/// n3 remembers the clients that wrote after the copy, and the restored placement does not. If a new client got one of
/// their ids, n3 would take its write for a retry, and answer "done" without a majority.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_forgotten_node_does_not_treat_a_new_write_as_a_retry() {
    let mut cluster = Cluster::start();
    cluster.put(1, 1);
    let copy = cluster.back_up("copy");
    cluster.processes.kill_all();
    // Placement may skip ids once it has met all nodes. Without n5, both histories count from the same number.
    cluster.replace(&[node(1), node(2), node(3), node(4), Placement], Some(&copy));
    // n3 applies all these writes, in a term that the restored nodes do not reach.
    for leader in ["3", "1", "2", "3"] {
        cluster.insist(&["transfer", "a", leader, "--wait"]);
    }
    (21..40).for_each(|key| cluster.put(key, 1));
    cluster.processes.stop_all();
    cluster.replace(&[node(1), node(2), node(4), Placement], Some(&copy));
    cluster.put(101, 7);
    cluster.processes.start(node(3)).expect("the process starts");
    cluster.wait_until("n3 has met the restored nodes", |it| {
        (1..=2).all(|n| it.says(&format!("n{n} has only an old copy")))
    });

    let [is_put_done, is_cas_done] = try_commands(&cluster, ["put 102 7", "cas 1 99 7"]);

    assert_eq!(cluster.processes.take_exited(), []);
    cluster.accept_only(&[1, 2]);
    let stored = cluster.scan();
    let is_put_lost = is_put_done && !stored.contains(&(102, 7));
    assert!(
        !is_put_lost && !is_cas_done,
        "put is lost: {is_put_lost}, cas is done: {is_cas_done}, stored: {stored:?}"
    );
    assert!(stored.starts_with(&[(1, 1), (101, 7)]), "{stored:?}");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_put_that_says_done_is_stored_although_a_majority_was_forgotten() {
    let (cluster, old) = cluster_and_copy(&[]);
    let restored = [node(1), node(4), node(5), Placement];
    restore(&old, cluster.processes.folder(), &restored, Forgotten::Late);
}

#[test]
fn status_names_old_copies_without_placement() {
    let (mut cluster, copy) = cluster_and_copy(&[]);
    cluster.processes.start(node(4)).expect("the process starts");
    cluster.replace(&everyone()[..3], Some(&copy));
    cluster.wait_until("the witness is named", |it| {
        it.says("n1 has only an old copy") && it.says("n4 has seen")
    });
}

#[test]
fn a_shard_with_a_quorum_accepts_new_writers_while_most_nodes_are_down() {
    let (mut cluster, _) = cluster_and_copy(&[]);
    for process in [node(1), node(2), Placement] {
        cluster.processes.start(process).expect("the process starts");
    }
    cluster.put(2, 2);
    cluster.replace(&[Placement], None);
    cluster.put(3, 3);
    assert_eq!(cluster.scan()[..3], [(1, 1), (2, 2), (3, 3)]);
}

/// None of the forgotten disks has ever run beside one of the restored disks.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn two_histories_are_noticed_after_all_disks_were_replaced() {
    let (mut cluster, copy) = cluster_and_copy(&[]);
    cluster.processes.start_all().expect("the processes start");
    for process in [node(1), node(2), node(4), node(5), Placement, node(3)] {
        cluster.wait_until_healthy();
        cluster.replace(&[process], None);
    }
    cluster.wait_until_healthy();
    cluster.processes.stop_all();
    for forgotten in [node(3), Placement] {
        cluster.replace(&[node(1), node(2)], Some(&copy));
        assert_eq!(cluster.scan(), [(1, 1)]);
        cluster.processes.start(forgotten).expect("the process starts");
        cluster.wait_until("the fork is named", |it| {
            it.says(&format!("n1, n2 and another on {forgotten}"))
        });
        cluster.processes.stop_all();
    }
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_old_copy_that_has_received_newer_data_is_not_accepted() {
    let (mut cluster, copy) = cluster_and_copy(&MIGRATION);
    for process in [node(1), node(4), node(5), Placement] {
        cluster.processes.start(process).expect("the process starts");
    }
    cluster.put(601, 7);
    cluster.replace(&[node(3)], Some(&copy));
    cluster.wait_until("n3 has the second shard again", |it| {
        it.says("n3 has only an old copy of shard_a") && it.says("n4 n5 n3  ")
    });
    cluster.processes.stop_all();
    assert!(cluster.refusal(&["accept-old-data", &cluster.path("data/n3")]).contains("newer data"));

    let folders = ["copy/n1", "copy/n2", "data/placement"].map(|it| cluster.path(it));
    let mut backup = cluster.processes.command();
    let output =
        backup.args(["backup", &cluster.path("saved"), "--from-folders"]).args(folders).output();
    let warnings = String::from_utf8(output.expect("it runs").stderr).expect("it is text");
    assert!(
        warnings.contains("n1 is an old copy") && warnings.contains("may lack writes"),
        "{warnings}"
    );
}
