//! A backup is a state that the cluster has had.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::thread;

use shardscope_core::client::ClientTask;
use shardscope_core::event::EventKind;
use shardscope_core::key::Key;
use shardscope_core::operation::{Answer, Change, Operation, WriteAnswer};
use shardscope_server::addresses::Addresses;
use shardscope_server::client::{ConnectedClient, allocate_session, connect, manual_load};

use crate::cluster::folders::pairs_in;
use crate::cluster::{Cluster, Running, node, run_clients};
use crate::counters::Counters;
use crate::waiting::wait_for;

/// The writer visits these keys in turn, and so crosses shards in both directions.
const KEYS: [u64; 5] = [100, 900, 300, 700, 500];

#[derive(Default)]
struct Writer {
    acknowledged: AtomicU64,
    is_stopped: AtomicBool,
}

fn key_of(write: u64) -> u64 {
    KEYS[write as usize % KEYS.len()]
}

/// Write number `n` has the value `n`.
async fn write_in_order(addresses: Addresses, writer: Arc<Writer>) {
    let session = allocate_session(&addresses).await.expect("placement answers");
    let ConnectedClient { host, client } =
        connect(&addresses, session, manual_load(addresses.node_count())).expect("random numbers");
    for value in (1..).take_while(|_| !writer.is_stopped.load(SeqCst)) {
        let put = Operation::Write(Change::Put { value });
        client.enqueue([ClientTask::exactly(Key(key_of(value)), put)]);
        let answer = host.run(|event| match event.kind {
            EventKind::Completed { answer, .. } => ControlFlow::Break(answer),
            _ => ControlFlow::Continue(()),
        });
        assert_eq!(answer.await, Some(Answer::Written(WriteAnswer::Done)));
        writer.acknowledged.store(value, SeqCst);
    }
}

/// Splits, moves and merges shards until the writer stops. Returns the number of changes that were completed.
fn rearrange(cluster: &Cluster, writer: &Writer) -> usize {
    let change = |words: String| {
        let output = cluster.processes.command().args(words.split(' ')).arg("--wait").output();
        let output = output.ok().filter(|it| it.status.success())?;
        Some(String::from_utf8_lossy(&output.stdout).split(' ').next()?.to_owned())
    };
    let nodes = ["3,4,5", "1,2,4", "2,3,5", "1,4,5"].into_iter().cycle();
    let round = |(nodes, at): (&str, u64)| {
        let moved = usize::from(change(format!("move b {nodes}")).is_some());
        let Some(child) = change(format!("split {at}")) else { return moved };
        let parent = if at < 400 { "a" } else { "c" };
        cluster.insist(&["merge", parent, &child, "--wait"]);
        moved + 2
    };
    let rounds = nodes.zip([200, 800].into_iter().cycle());
    rounds.take_while(|_| !writer.is_stopped.load(SeqCst)).map(round).sum()
}

/// Stops the writer also if the test fails, so that its threads end.
struct StopOnDrop<'a>(&'a Writer);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.is_stopped.store(true, SeqCst);
    }
}

fn back_up_while_shards_change(count: usize, restore_every: usize) {
    let cluster = Cluster::start();
    cluster.wait_until_healthy();
    cluster.insist(&["split", "400", "--wait"]);
    cluster.insist(&["split", "600", "--wait"]);
    let writer = Arc::<Writer>::default();
    let shared = Arc::clone(&writer);
    let client = run_clients(cluster.processes.addresses(), |it| write_in_order(it, shared));
    let back_up = |number: usize| {
        let (file, before) =
            (cluster.path(&format!("backup-{number}")), writer.acknowledged.load(SeqCst));
        cluster.run(&["backup", &file]);
        (file, before..=writer.acknowledged.load(SeqCst) + 1)
    };
    let (backups, changes) = thread::scope(|scope| {
        let (stop, changes) = (StopOnDrop(&writer), scope.spawn(|| rearrange(&cluster, &writer)));
        let backups: Vec<_> = (0..count).map(back_up).collect();
        drop(stop);
        (backups, changes.join().expect("the shards change"))
    });
    client.join().expect("every write succeeds");

    assert!(
        changes >= count / 20 && writer.acknowledged.load(SeqCst) > count as u64,
        "{changes} changes"
    );
    for (number, (file, possible)) in backups.iter().enumerate() {
        let pairs = match number % restore_every {
            0 => super::restored(file, "1").scan().into_iter().collect(),
            _ => pairs_in(file),
        };
        let last = pairs.values().copied().max().unwrap_or(0);
        let prefix: BTreeMap<_, _> = (1..=last).map(|write| (key_of(write), write)).collect();
        assert_eq!(pairs, prefix, "backup {number}");
        assert!(possible.contains(&last), "backup {number} ends with {last}, not in {possible:?}");
    }
}

#[test]
fn each_backup_is_a_prefix_of_a_clients_writes() {
    back_up_while_shards_change(20, 20);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn two_hundred_backups_restore_to_prefixes_of_a_clients_writes() {
    back_up_while_shards_change(200, 1);
}

#[test]
fn a_backup_that_waits_for_one_shard_pauses_no_other_and_is_still_one_moment() {
    let mut cluster = Cluster::start();
    cluster.wait_until_healthy();
    cluster.insist(&["split", "500", "--wait"]);
    cluster.insist(&["move", "b", "3,4,5", "--wait"]);
    [4, 5].into_iter().for_each(|id| cluster.processes.kill(node(id)));
    let file = cluster.path("backup");
    let mut backup = Running::start(cluster.processes.command().args(["backup", &file]));

    let counter = Counters::start(cluster.processes.addresses(), &[1]);
    wait_for("the other shard serves", || {
        cluster
            .run(&["get", "1"])
            .parse()
            .ok()
            .filter(|count: &u64| *count > 200)
            .ok_or(String::new())
    });
    let last = counter.stop()[0].value;
    assert!(matches!(backup.0.try_wait(), Ok(None)));
    cluster.processes.start_all().expect("the processes start");
    assert!(backup.0.wait().expect("it was started").success());
    assert_eq!(pairs_in(&file), [(1, last)].into());
}
