//! The commands `backup` and `create --from`.

mod moments;

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;

use shardscope_server::store::Store;

use crate::cluster::folders::pairs_in;
use crate::cluster::{Cluster, PROGRAM, Running, largest_memory, node};
use crate::counters::Counters;
use crate::waiting::{Folder, wait_for};

/// Below the limit at which placement splits a shard.
const KEYS_PER_SHARD: u64 = 50_000;
const COUNTERS: &[u64] = &[0, u64::MAX - 1];

/// A cluster with the keys from 1 to `keys`, each of which has its complement as its value.
fn filled(keys: u64) -> Cluster {
    let shards = keys.div_ceil(KEYS_PER_SHARD);
    let ranges = (0..shards).map(|shard| [shard * KEYS_PER_SHARD, 0]);
    let rows = [[1, shards]].into_iter().chain(ranges).chain((1..=keys).map(|key| [key, !key]));
    let mut bytes = b"ShardScope backup\n".to_vec();
    rows.flatten().chain([u64::MAX]).for_each(|it| bytes.extend_from_slice(&it.to_le_bytes()));
    bytes.extend(xxhash_rust::xxh3::xxh3_64(&bytes).to_le_bytes());
    let folder = Folder::new();
    let file = folder.path().join("backup");
    fs::write(&file, bytes).expect("a writable folder");
    Cluster::create(PROGRAM, &["--from", &file.display().to_string(), "--nodes=5"])
}

fn restored(file: &str, voters: &str) -> Cluster {
    let mut cluster = Cluster::create(PROGRAM, &["--from", file, "--voters", voters]);
    cluster.processes.start_all().expect("the processes start");
    cluster.run(&["status", "--wait"]);
    cluster
}

/// Clients write, and the last shard is split and merged for as long as the backup takes.
fn back_up_under_load(keys: u64) {
    let mut cluster = filled(keys);
    cluster.processes.start_all().expect("the processes start");
    cluster.run(&["status", "--wait"]);
    let counters = Counters::start(cluster.processes.addresses(), COUNTERS);
    let count = |key: &u64| {
        cluster.run(&["get", &key.to_string()]).parse::<u64>().map_err(|e| e.to_string())
    };
    let before: Vec<_> = COUNTERS.iter().map(|key| wait_for("it counts", || count(key))).collect();

    let (file, last) = (cluster.path("backup"), format!("shard_{}", keys.div_ceil(KEYS_PER_SHARD)));
    let mut backup = Running::start(cluster.processes.command().args(["backup", &file]));
    while matches!(backup.0.try_wait(), Ok(None)) {
        let memory = largest_memory(backup.0.id());
        assert!(memory < Some(100_000_000), "{memory:?}");
        let result = cluster.insist(&["split", &(keys - 1_000).to_string(), "--wait"]);
        cluster.insist(&["merge", &last, result.split(' ').next().expect("a name"), "--wait"]);
    }
    let after = counters.stop();
    cluster.processes.kill_all();

    let pairs = restored(&file, "1").scan();
    let [first, others @ .., last] = &pairs[..] else { panic!("{pairs:?}") };
    assert!(others.iter().copied().eq((1..=keys).map(|key| (key, !key))));
    for (((key, value), before), after) in [first, last].into_iter().zip(before).zip(after) {
        assert!(*key == after.key && (before..=after.value).contains(value), "{key} is {value}");
    }
}

#[test]
fn a_backup_under_load_has_every_acknowledged_write() {
    back_up_under_load(20_000);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_backup_of_ten_million_keys_needs_little_memory() {
    back_up_under_load(10_000_000);
}

#[test]
fn a_restore_refuses_a_damaged_file_and_the_folders_of_the_earlier_cluster() {
    let earlier = &mut Cluster::start();
    earlier.put(1, 1);
    let [file, damaged, folder] = ["backup", "damaged", "new"].map(|it| earlier.path(it));
    earlier.run(&["backup", &file]);
    earlier.put(2, 2);
    assert!(earlier.refusal(&["backup", &file]).contains("already exists"));
    earlier.processes.stop_all();
    fs::write(&damaged, &fs::read(&file).expect("it exists")[..70]).expect("a writable folder");
    assert!(earlier.refusal(&["create", &folder, "--from", &damaged]).contains("incomplete"));
    assert!(!Path::new(&folder).exists());

    let mut cluster = restored(&file, "5");
    cluster.replace(&[node(1), node(2)], Some(earlier.processes.folder()));
    cluster.wait_until("n1 is refused", |it| {
        it.says("n1 has the data of") || it.says("n1 does not respond")
    });
    cluster.put(3, 3);
    assert_eq!(cluster.scan(), [(1, 1), (3, 3)]);
}

#[test]
fn a_shard_comes_back_from_its_last_replica() {
    let mut cluster = Cluster::start();
    cluster.put(600, 6);
    cluster.run(&["split", "500", "--wait"]);
    cluster.wait_until_healthy();
    cluster.insist(&["move", "b", "1,4,5", "--wait"]);
    cluster.wait_for_log(node(3), "destroyed shard_b");
    cluster.processes.kill(node(1));
    cluster.put(1, 1);
    cluster.replace(&[node(1), node(2)], None);
    cluster.wait_until("the way back is named", |it| it.says("--from-folders"));
    let [all, one, data, n3] = ["all", "one", "data", "data/n3"].map(|it| cluster.path(it));
    assert!(cluster.refusal(&["backup", &one, "--from-folders", &n3]).contains("in use"));
    cluster.processes.kill_all();

    let new = cluster.path("new");
    for (file, folder, count) in [(&all, &data, 1), (&one, &n3, 2)] {
        let expected =
            ["keys 0 to 499 may lack writes", "keys 500 to 18446744073709551614 are missing"];
        let names_losses = |text: &str| {
            let losses = text.lines().filter_map(|line| line.split(": ").nth(1));
            losses.filter(|it| it.starts_with("keys")).eq(expected.into_iter().take(count))
        };
        let backup = ["backup", file, "--from-folders", folder];
        let refusal = cluster.refusal(&backup);
        assert!(names_losses(&refusal) && !Path::new(file).exists(), "{refusal}");
        cluster.run(&[&backup[..], &["--accept-loss"]].concat());
        let refusal = cluster.refusal(&["create", &new, "--from", file]);
        assert!(names_losses(&refusal) && !Path::new(&new).exists(), "{refusal}");
    }
    assert_eq!(pairs_in(&one), [(1, 1)].into());
    let mut rescued = Cluster::create(PROGRAM, &["--from", &all, "--accept-loss"]);
    rescued.processes.start_all().expect("the processes start");
    assert_eq!(rescued.scan(), [(1, 1), (600, 6)]);
}

/// A node with a new disk can be killed after any step of its first start.
#[test]
fn a_node_that_has_stored_nothing_does_not_block_the_backup_of_its_cluster() {
    let cluster = filled(3);
    let [data, n3] = ["data", "data/n3"].map(|it| cluster.path(it));
    let [partial, file] = ["partial", "redb"].map(|it| format!("{n3}/shardscope.{it}"));
    let back_up = |step: &str| {
        cluster.run(&["backup", &cluster.path(step), "--from-folders", &data]);
        assert_eq!(pairs_in(&cluster.path(step)), [(1, !1), (2, !2), (3, !3)].into(), "{step}");
    };

    fs::remove_dir_all(&n3).and_then(|()| fs::create_dir(&n3)).expect("a writable folder");
    back_up("an empty folder");
    drop(redb::Database::create(&partial).expect("a writable folder"));
    back_up("a file with a temporary name");
    fs::rename(partial, file).expect("a writable folder");
    back_up("a file without an owner");
    // A folder that is named on its own could be the mount point of a missing disk.
    let refusal =
        cluster.refusal(&["backup", &cluster.path("named"), "--from-folders", &data, &n3]);
    assert!(
        refusal.contains("n3 has no data of a node or of placement: leave it out"),
        "{refusal}"
    );
    drop(Store::open(Path::new(&n3), "n3").expect("a writable folder"));
    back_up("a file without rows");
}

/// Under `nohup`, the backup continues.
#[test]
#[cfg(target_os = "linux")]
fn a_closed_terminal_leaves_no_unfinished_backup() {
    let cluster = Cluster::start();
    cluster.put(1, 1);
    for (wrapper, left) in
        [(["env", "--default-signal=HUP"].as_slice(), [].as_slice()), (&["nohup"], &["backup"])]
    {
        let (folder, plain) = (Folder::new(), cluster.processes.command());
        let names = || -> Vec<_> {
            let entries = folder.path().read_dir().expect("it exists").flatten();
            entries.map(|it| it.file_name()).collect()
        };
        (1..=3).for_each(|id| cluster.processes.freeze(node(id)).expect("it runs"));
        let mut command = std::process::Command::new(wrapper[0]);
        command.args(&wrapper[1..]).arg(plain.get_program()).args(plain.get_args());
        command.envs(plain.get_envs().filter_map(|(name, value)| Some((name, value?))));
        let mut backup = Running::start(
            command
                .arg("backup")
                .arg(folder.path().join("backup"))
                .stdout(Stdio::null())
                .stderr(Stdio::piped()),
        );
        let mut errors = BufReader::new(backup.0.stderr.take().expect("it is piped")).lines();
        assert!(errors.any(|line| line.is_ok_and(|it| it.starts_with("waiting for the cluster"))));
        let hangup =
            std::process::Command::new("kill").args(["-HUP", &backup.0.id().to_string()]).status();
        assert!(hangup.is_ok_and(|it| it.success()));
        (1..=3).for_each(|id| cluster.processes.resume(node(id)).expect("it runs"));
        backup.0.wait().expect("it was started");
        assert_eq!(names(), left);
    }
}

#[test]
fn mistaken_arguments_are_named() {
    let folder = Folder::new();
    let errors = |args: &[&str]| {
        let mut command = std::process::Command::new(PROGRAM);
        let output = command.current_dir(folder.path()).args(args).output().expect("it runs");
        String::from_utf8_lossy(&output.stderr).into_owned()
    };
    for (args, text) in [
        (&["backup", "-", "--from-folders", "."][..], "cannot go to the standard output"),
        (&["create", "one", "--peers=127.0.0.1:1"], "warning: the shards get 3 voters"),
        (&["create", "url", "--peers=http://127.0.0.1:1"], "expected a host and a port"),
        (&["create", "zero", "--secret=/dev/zero"], "more than 1048576 bytes"),
    ] {
        assert!(errors(args).contains(text), "{args:?}: {}", errors(args));
    }
    assert_eq!(folder.path().read_dir().expect("it exists").count(), 1);
}
