//! A report names the cause that the simulator knows.

use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};

use openraft::ChangeMembers;
use openraft_simulator::Fault;
use serde_json::Value;
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Builder;
use tokio::sync::Mutex;

use crate::film::{build, film_of, list};
use crate::network::Network;
use crate::node::{self, Raft};
use crate::runs::{SECOND, assert_fails, spawn_node, whole};
use crate::{Bug, kv};

/// Removes each peer that has lagged in ten polls in a row, and never adds it again.
async fn remove_lagging_peers(raft: Raft) {
    let mut strikes = [0; 4];
    loop {
        tokio::time::sleep(Duration::from_millis(50)).await;
        let Ok(metrics) = raft.wait(None).metrics(|_| true, "any state").await else { return };
        for (peer, matched) in metrics.replication.into_iter().flatten() {
            let lags = matched.map(|id| id.index + 5) < metrics.last_log_index;
            let count = &mut strikes[peer as usize];
            *count = if lags { *count + 1 } else { 0 };
            if *count == 10 {
                let change = ChangeMembers::RemoveVoters(BTreeSet::from([peer]));
                drop(raft.change_membership(change, false).await);
            }
        }
    }
}

#[test]
fn a_node_that_the_application_has_removed_is_named_first() {
    let nodes = whole(async |id, disk| {
        Ok(tokio::spawn(remove_lagging_peers(spawn_node(id, disk.clone()).await)))
    });
    let faults = [(500, Fault::Crash(3)), (2_000, Fault::Restart(3))];
    let failure = nodes.initialize().world("end_ms=2500").repeat(1, &faults);
    let failure = failure.expect_err("n3 stays behind");
    let problem = &failure.problem;
    assert!(
        problem.starts_with("your application has removed n3 from the membership"),
        "{problem}"
    );
    assert!(!problem.contains("OpenRaft"), "{problem}");

    let film = film_of(&failure.to_string());
    let says_it = |frame: &Value| {
        let view = build(&film, &frame[5]);
        let headline = list(&view, "captions").last().map(|caption| caption["text"].clone());
        headline == Some("**n3** was removed from the membership.".into())
    };
    let frames = list(&film, "frames");
    assert_eq!([&frames[0], &frames[frames.len() - 1]].map(says_it), [false, true]);
}

/// As under `#[tokio::main]`.
#[test]
fn an_async_start_must_not_block_its_thread() {
    for world in ["end_ms=100", "end_ms=100 worker_threads=2"] {
        for waits_first in [false, true] {
            let blocks = whole(async move |id, disk| {
                if waits_first {
                    tokio::time::sleep(SECOND / 100).await;
                }
                drop(Mutex::new(()).blocking_lock());
                let raft = spawn_node(id, disk.clone()).await;
                tokio::time::sleep(SECOND / 100).await;
                Ok(raft)
            });
            assert_fails(&blocks.initialize().world(world), &[], "Cannot block the current thread");
        }
    }
}

#[test]
fn an_async_start_must_not_run_a_runtime_of_its_own() {
    let nested = whole(async |id, disk| {
        let own = Builder::new_current_thread().enable_all().build().expect("it can be built");
        own.block_on(async { tokio::time::sleep(SECOND / 100).await });
        own.shutdown_background();
        node::start(id, disk.clone(), Network::default()).await.map_err(|error| error.to_string())
    });
    let text = "n1 panicked while it started: Cannot start a runtime from within a runtime";
    assert_fails(&nested.world("end_ms=100"), &[], text);
}

/// The report of a run in which n3 is removed, and in which this node cannot start after 2 s.
fn report_with_expired(expired: u64) -> String {
    let nodes = whole(async move |id, disk| {
        let is_late = UNIX_EPOCH.elapsed().is_ok_and(|now| now.as_secs() % 100 >= 2);
        if is_late && id == expired {
            return Err("the certificate has expired".to_owned());
        }
        Ok(tokio::spawn(remove_lagging_peers(spawn_node(id, disk.clone()).await)))
    });
    let faults = [(500, Fault::Crash(3)), (2_100, Fault::Crash(1))];
    let result = nodes.initialize().world("end_ms=2500").repeat(1, &faults);
    result.expect_err("a node stays down").problem
}

#[test]
fn a_removal_does_not_hide_an_outage() {
    let problem = report_with_expired(1);
    assert!(problem.starts_with("n1 keeps exiting"), "{problem}");
    assert!(problem.contains("n3 was removed from the membership"), "{problem}");
}

#[test]
fn a_removal_does_not_hide_why_the_node_has_lagged() {
    let problem = report_with_expired(3);
    assert!(problem.starts_with("your application has removed n3"), "{problem}");
    assert!(problem.contains("n3 keeps exiting"), "{problem}");
}

#[test]
fn a_client_that_has_stopped_using_the_network_may_be_a_static_one() {
    let stuck = kv(Network { bug: Some(Bug::NeverReconnects), keepalive: None });
    let text = "or it is a global variable that has outlived a crash";
    assert_fails(&stuck.world("end_ms=1000"), &[(500, Fault::Crash(3))], text);
}

#[test]
fn a_port_in_time_wait_is_explained() {
    let nodes = whole(async |id, disk| {
        let socket = TcpSocket::new_v4().expect("there are descriptors");
        socket.bind(([0; 4], 80).into()).map_err(|error| error.to_string())?;
        let listener = socket.listen(1).expect("it is bound");
        let client = TcpStream::connect("localhost:80").await.expect("it listens");
        drop((listener.accept().await, client));
        Ok((listener, spawn_node(id, disk.clone()).await))
    });
    let crashes = [(500, Fault::Crash(2)), (600, Fault::Crash(3))];
    let text = "keep port 80 of n2 and port 80 of n3 taken for a minute, unless the listeners set `SO_REUSEADDR`";
    assert_fails(&nodes.initialize().world("end_ms=1000"), &crashes, text);
}
