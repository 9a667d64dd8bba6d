//! Single runs of the example: how nodes start and exit, and what the simulator says about them.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use openraft::alias::EntryOf;
use openraft::{BasicNode, Config, EntryPayload};
use openraft_simulator::{Fault, Folder, Simulation, StoreCall, new_raft};
use tokio::io::AsyncWriteExt;

use crate::network::Network;
use crate::store::{Data, Store};
use crate::{ADDRESSES, Bug, Request, TypeConfig, kv, node, seeds};

pub(crate) type Kv = Simulation<TypeConfig, Store, Store, Store>;

pub(crate) const SECOND: Duration = Duration::from_secs(1);

pub(crate) fn members() -> impl Iterator<Item = (u64, BasicNode)> {
    (1..).zip(ADDRESSES.map(BasicNode::new))
}

pub(crate) fn request(id: u64) -> Request {
    Request { id, key: id % 8, value: "small".into() }
}

/// The stores alone, with the simulator's own network.
pub(crate) fn stores() -> Kv {
    Kv::new(members(), |disk| (disk.clone(), disk.clone()), |rng| request(rng.next_u64()))
}

fn with_sockets() -> Kv {
    stores().sockets(
        |node| node.addr.clone(),
        |_id| Network::default(),
        async |raft, _id, _address| node::serve(raft).await,
    )
}

/// Whole nodes that form no cluster themselves.
pub(crate) fn whole<T: 'static>(
    start: impl AsyncFn(u64, &Store) -> Result<T, String> + Send + Sync + 'static,
) -> Kv {
    Kv::whole_nodes(members(), |node| node.addr.clone(), start, |rng| request(rng.next_u64()))
}

/// Starts Raft and its server.
pub(crate) async fn spawn_node(id: u64, store: Store) -> node::Raft {
    let raft = new_raft(id, Arc::default(), Network::default(), store.clone(), store)
        .await
        .expect("it starts");
    tokio::spawn(node::serve(raft.clone()));
    raft
}

/// `prepare` runs first, and returns the id and the configuration of a node.
pub(crate) fn nodes(
    prepare: impl AsyncFn(u64) -> Result<(u64, Config), String> + Send + Sync + 'static,
) -> Kv {
    let start = async move |id, disk: &Store| {
        let (id, config) = prepare(id).await?;
        let raft =
            new_raft(id, Arc::new(config), Network::default(), disk.clone(), disk.clone()).await;
        node::serve(raft.expect("it starts")).await.map_err(|error| error.to_string())
    };
    whole(start)
}

#[track_caller]
pub(crate) fn assert_fails(simulation: &Kv, faults: &[(u64, Fault)], text: &str) {
    let problem = simulation.repeat(1, faults).expect_err(text).problem;
    assert!(problem.contains(text), "{problem}");
}

#[track_caller]
pub(crate) fn assert_refused(run: impl FnOnce(), text: &str) {
    let panic = catch_unwind(AssertUnwindSafe(run)).expect_err(text);
    let found = panic
        .downcast_ref::<String>()
        .map(String::as_str)
        .or(panic.downcast_ref::<&str>().copied());
    assert!(found.is_some_and(|found| found.contains(text)), "{found:?}");
}

#[test]
fn the_server_runs_without_a_change_to_the_application() {
    with_sockets().joining([(4, BasicNode::new("node-4:4000"))]).check(seeds());
}

/// `docs/figures.md` compares the times of these two checks.
#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn the_same_stores_pass_with_and_without_sockets() {
    stores().check(seeds());
    with_sockets().check(seeds());
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn keepalive_ends_a_transfer_without_a_timeout() {
    let faults = [
        (500, Fault::Crash(3)),
        (2_000, Fault::CrashIn(StoreCall::InstallSnapshot, 0)),
        (2_000, Fault::Restart(3)),
    ];
    let with = |keepalive| {
        kv(Network { keepalive, bug: Some(Bug::NoSnapshotTimeout) })
            .world("end_ms=3000")
            .power_loss()
    };
    assert_fails(&with(None), &faults, "`full_snapshot` to n3 has not returned since 2.");
    // That is longer than the usual time to recover.
    with(Some(45 * SECOND)).repeat(1, &faults).expect("the probe finds the broken connection");
}

#[test]
fn a_reset_breaks_a_connection() {
    let writes = |bug| {
        kv(Network { bug, keepalive: None }).run(1, async |cluster| {
            cluster.write(request(1), 5 * SECOND).await.expect("the cluster has formed");
            let leader = cluster.leader().await;
            let first = cluster.write(request(2), SECOND);
            let reset = async {
                // The seed decides when the appends are in flight.
                for _ in 0..50 {
                    cluster.sleep(Duration::from_micros(100)).await;
                    (1..=3).for_each(|other| cluster.reset_connections(leader, other));
                }
            };
            futures::join!(first, reset).0.is_ok()
        })
    };
    assert_eq!(
        [None, Some(Bug::NeverReconnects)].map(|bug| writes(bug).ok()),
        [Some(true), Some(false)]
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn nodes_can_choose_their_ids_and_their_timeouts() {
    let slow = Config {
        heartbeat_interval: 300,
        election_timeout_min: 900,
        election_timeout_max: 1_800,
        ..Config::default()
    };
    let own = nodes(async move |id| Ok((1_000 - id, slow.clone())));
    let own = own.initialize().joining([(4, BasicNode::new("node-4:4000"))]);
    own.check(seeds());
    let leader = own.run(1, async |cluster| cluster.leader().await).expect("no check fails");
    assert!((997..=999).contains(&leader), "{leader}");
}

#[test]
fn a_node_must_keep_an_id_of_its_own() {
    let restart = [(100, Fault::Crash(2)), (200, Fault::Restart(2))];
    let random = nodes(async |_| Ok((rand::random(), Config::default()))).initialize();
    assert_fails(&random, &restart, "n2 restarts with the id ");
    assert_fails(
        &nodes(async |_| Ok((7, Config::default()))),
        &[],
        "n2 starts with the id 7, which n1 has too",
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_cluster_that_nobody_forms_is_reported() {
    let text = "the nodes have not formed a cluster: none of them has called `Raft::initialize`";
    assert_fails(&nodes(async |id| Ok((id, Config::default()))), &[], text);
    assert_fails(
        &nodes(async |_| std::future::pending().await),
        &[],
        "n1 has not called `new_raft`",
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_node_that_exits_is_restarted() {
    let date = SystemTime::UNIX_EPOCH + 2_000_000_000 * SECOND;
    let fails_until = |until: SystemTime| {
        let prepare = async move |id| match id == 2 && SystemTime::now() < until {
            true => Err("the certificate is not valid yet".to_owned()),
            false => Ok((id, Config::default())),
        };
        nodes(prepare).initialize().world("end_ms=1000")
    };
    fails_until(date + 3 * SECOND).date(date).repeat(1, &[]).expect("its fourth start succeeds");
    let text = "n2 keeps exiting, because the function that starts it returns an error: the certificate is not valid yet";
    assert_fails(&fails_until(date), &[], text);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_report_names_an_address_that_no_node_has() {
    let connect = async |_| {
        Err(tokio::net::TcpStream::connect("registry.invalid:80")
            .await
            .expect_err("it is unknown")
            .to_string())
    };
    assert_fails(&nodes(connect), &[], "tried to reach \"registry.invalid\"");
}

#[test]
fn a_report_names_the_file_that_a_starting_node_has_lost() {
    let start = async |id: u64, folder: &Folder| {
        let (file, store) = (folder.join("cluster-name"), Store::default());
        match std::fs::read(&file) {
            Ok(name) => assert_eq!(name, b"kv"),
            Err(_) => std::fs::write(&file, b"kv")?,
        }
        node::start(id, store, Network::default()).await
    };
    let nodes = Simulation::<TypeConfig, Folder, Store, Store>::whole_nodes(
        members(),
        |node| node.addr.clone(),
        start,
        |_| request(1),
    );
    let failure = nodes.power_loss().repeat(1, &[(10, Fault::Crash(2)), (20, Fault::Restart(2))]);
    let problem = failure.expect_err("the file was not flushed").problem;
    assert!(
        problem.contains("A power loss had discarded unflushed changes to `cluster-name`"),
        "{problem}"
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_report_suggests_the_date_if_tls_never_works() {
    let greet = async |_| {
        let _listener = tokio::net::TcpListener::bind("0.0.0.0:443").await.expect("it is free");
        let mut stream = tokio::net::TcpStream::connect("localhost:443").await.expect("it listens");
        stream.write_all(&[0x16, 3, 1, 0, 4, 1, 0, 0, 0]).await.expect("it is open");
        std::future::pending().await
    };
    assert_fails(&nodes(greet).world("end_ms=100"), &[], "set that with `.date`");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_report_names_the_request_for_which_a_client_waits() {
    let waits = with_sockets().client(|_| (), async |(), _| std::future::pending().await);
    assert_fails(
        &waits.world("end_ms=100"),
        &[],
        "= small\" since 0.000000 s, so it may lack a timeout",
    );
}

#[test]
fn a_node_reads_its_own_state_machine() {
    let reading = || {
        whole::<()>(async |id, disk| {
            let raft = spawn_node(id, disk.clone()).await;
            loop {
                let read = raft.with_state_machine(|machine| {
                    Box::pin(async move {
                        let before = machine.data();
                        tokio::time::sleep(Duration::from_millis(3)).await;
                        before == machine.data()
                    })
                });
                assert!(read.await.expect("Raft runs"), "nothing is applied during a read");
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        })
        .initialize()
        .world("snapshot_every=5 end_ms=1500")
    };
    reading().repeat(1, &[(700, Fault::Crash(2))]).expect("no check fails");
    reading()
        .world("worker_threads=2")
        .repeat(1, &[(700, Fault::Crash(2))])
        .expect("no check fails");
}

#[test]
fn a_model_gets_the_requests_that_the_test_reads_from_entries() {
    let with = |change: fn(Request) -> Request| {
        let read = move |entry: &EntryOf<TypeConfig>| match &entry.payload {
            EntryPayload::Normal(request) => Some(change(request.clone())),
            _ => None,
        };
        stores()
            .model(|data: &mut Data, request, _| data.apply(request))
            .request_in(read)
            .world("end_ms=1000")
    };
    with(|request| request).repeat(1, &[]).expect("the model agrees");
    assert_fails(&with(|_| request(0)), &[], "model");
}

#[test]
fn wrong_setups_are_refused_at_once() {
    let run = |simulation: Kv| drop(simulation.repeat(1, &[]));
    let at = |address: &'static str| {
        stores().sockets(
            move |_| address.into(),
            |_| Network::default(),
            async |raft, _, _| node::serve(raft).await,
        )
    };
    assert_refused(|| run(at("")), "the address of node 1 is \"\", but it needs a host and a port");
    assert_refused(|| run(at("node:4000")), "two nodes have the address \"node:4000\"");
    assert_refused(
        || run(kv(Network::default()).config(Config::default())),
        "whole nodes have their own configuration",
    );
    assert_refused(|| run(stores().world("reset_permille=5")), "needs `sockets` or `whole_nodes`");
    assert_refused(
        || drop(with_sockets().follow(1, "at 1 s cut n1 n2 kind=append")),
        "a socket carries only bytes",
    );
}

#[test]
fn new_raft_starts_a_real_node_outside_a_simulation() {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .expect("it can be built");
    let response = runtime.block_on(async {
        let store = Store::default();
        let raft = new_raft(1, Arc::default(), Network::default(), store.clone(), store)
            .await
            .expect("it starts");
        raft.initialize(members().take(1).collect::<std::collections::BTreeMap<_, _>>())
            .await
            .expect("it is new");
        raft.wait(None).applied_index_at_least(Some(1), "it leads").await.expect("it runs");
        raft.client_write(request(1)).await.expect("it leads").data
    });
    assert_eq!(response, 1);
}
