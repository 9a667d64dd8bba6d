//! Nodes that need a multi-threaded runtime.

use std::fs::File;
use std::io::Write as _;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::SystemTime;

use openraft_simulator::Fault;
use tokio::runtime::{Builder, Handle};
use tokio::task::block_in_place;
use tonic::Status;

use crate::network::{Client, Message};
use crate::node::Raft;
use crate::runs::{Kv, SECOND, request, spawn_node, whole};
use crate::store::{Data, Store};
use crate::{rpc, seeds};

const CLIENT_ADDRESSES: [&str; 3] = ["node-1:4001", "node-2:4001", "node-3:4001"];

/// Whether the server logs its requests, which must not change a run.
static IS_VERBOSE: AtomicBool = AtomicBool::new(false);

/// With `blocks`, its server writes from synchronous code.
async fn serve_clients(raft: Raft, blocks: bool) -> Result<(), String> {
    let answer = move |message| {
        let raft = raft.clone();
        async move {
            let Message::Write(request) = message else {
                return Err(Status::unimplemented("only writes"));
            };
            if IS_VERBOSE.load(Relaxed) {
                std::fs::write("/dev/null", request.to_string()).expect("it exists");
            }
            let write = raft.client_write(request);
            let written = if blocks {
                block_in_place(|| Handle::current().block_on(write))
            } else {
                write.await
            };
            written
                .map(|response| response.data)
                .map_err(|error| Status::unavailable(error.to_string()))
        }
    };
    rpc::serve(([0; 4], 4001).into(), answer).await.map_err(|error| error.to_string())
}

fn with_clients(nodes: Kv) -> Kv {
    nodes
        .initialize()
        .client(
            |_| Client::new(&CLIENT_ADDRESSES),
            async |client: &Client, request| client.write(request).await,
        )
        .model(|data: &mut Data, request, _| data.apply(request))
        .same_state(async |store: &Store| store.data())
}

fn daemon(blocks: bool) -> Kv {
    with_clients(whole(async move |id, disk| {
        serve_clients(spawn_node(id, disk.clone()).await, blocks).await
    }))
}

/// Each client logs the nanosecond of each response.
#[test]
fn a_server_may_block_in_place_and_each_seed_repeats() {
    let responses = || {
        let log = tempfile::NamedTempFile::new().expect("there is a folder for it");
        let path = log.path().to_owned();
        let open = move |_| {
            (
                Client::new(&CLIENT_ADDRESSES),
                File::options().append(true).open(&path).expect("it exists"),
            )
        };
        let write = async |(client, log): &(Client, File), request: crate::Request| {
            let (id, response) = (request.id, client.write(request).await);
            let line = format!("{id} {response:?} {:?}\n", SystemTime::now());
            { log }.write_all(line.as_bytes()).expect("there is room");
            response
        };
        daemon(true).client(open, write).check(seeds());
        let text = std::fs::read_to_string(log.path()).expect("it exists");
        let mut lines: Vec<_> = text.lines().map(str::to_owned).collect();
        lines.sort();
        lines
    };
    let first = responses();
    IS_VERBOSE.store(true, Relaxed);
    // It advances the counter from which tokio seeds its runtimes.
    drop(Builder::new_current_thread().build());
    assert!(first.len() > 100 && first == responses());
}

/// `docs/figures.md` compares the times of these checks.
#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn the_same_nodes_pass_with_and_without_workers() {
    daemon(false).check(seeds());
    daemon(false).world("worker_threads=2").check(seeds());
    daemon(true).check(seeds());
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_node_may_create_raft_on_its_own_runtime() {
    let in_start = whole(async |id, disk| run_on_own_runtime(id, disk.clone()));
    let on_thread = whole(async |id, disk| {
        let store = disk.clone();
        Ok(std::thread::spawn(move || run_on_own_runtime(id, store)))
    });
    for nodes in [in_start, on_thread] {
        with_clients(nodes).power_loss().check(seeds());
    }
}

fn run_on_own_runtime(id: u64, store: Store) -> Result<(), String> {
    let runtime = Builder::new_multi_thread()
        .worker_threads(3)
        .enable_all()
        .build()
        .expect("it can be built");
    runtime.block_on(async { serve_clients(spawn_node(id, store).await, true).await })
}

#[test]
fn a_task_that_only_yields_does_not_stop_the_run() {
    let busy = whole(async |id, disk| {
        let started = tokio::time::Instant::now();
        tokio::spawn(async move {
            while started.elapsed() < SECOND / 50 {
                tokio::task::yield_now().await;
            }
        });
        Ok(spawn_node(id, disk.clone()).await)
    });
    busy.initialize()
        .world("worker_threads=2 end_ms=500")
        .repeat(1, &[(10, Fault::Crash(2))])
        .expect("no check fails");
}

#[test]
fn a_test_with_its_own_steps_has_to_ask_for_workers() {
    let run = |world| {
        daemon(true).world(world).run(1, async |cluster| {
            cluster.write(request(0), 5 * SECOND).await.expect("the cluster has formed");
            cluster.crash(cluster.leader().await);
            cluster.write(request(1), 5 * SECOND).await.expect("another node leads");
            Client::new(&CLIENT_ADDRESSES).write(request(2)).await
        })
    };
    assert!(
        run("").is_err_and(|failure| failure.problem.contains("`.world(\"worker_threads=2\")`"))
    );
    assert_eq!(run("worker_threads=2"), Ok(Some(3)));
}
