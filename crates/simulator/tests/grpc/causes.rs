//! A report names the cause that the simulator knows.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::ChangeMembers;
use openraft_simulator::Fault;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::film::{build, film_of, list};
use crate::node::Raft;
use crate::runs::{SECOND, assert_fails, spawn_node, whole};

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
