//! A small application that uses the recorder, for each supported version of OpenRaft. `xtask/src/test/versions.rs`
//! writes its manifests.
//!
//! Three nodes run in one process. The leader's state machine hangs, then a follower's flushes hang, and finally the
//! leader's disk fills up. `shardscope incident` must report exactly that.

#![cfg(test)]

mod store;
#[cfg_attr(feature = "v0-9", path = "v0_9.rs")]
#[cfg_attr(not(feature = "v0-9"), path = "v0_10.rs")]
mod version;

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::{Config, ServerState, SnapshotPolicy};
use openraft_recorder::Recorder;
use tokio::time::{sleep, timeout};

use store::{Store, Trouble};
use version::Raft;

/// The nodes that can be reached.
#[derive(Clone, Default)]
struct Network(Arc<Mutex<BTreeMap<u64, Raft>>>);

/// A connection to a node.
struct Link(Network, u64);

impl Link {
    fn raft(&self) -> std::io::Result<Raft> {
        self.0
            .0
            .lock()
            .unwrap()
            .get(&self.1)
            .cloned()
            .ok_or(std::io::ErrorKind::NotConnected.into())
    }
}

/// Writes to whichever node is the leader, for `ms` milliseconds.
async fn write(nodes: &[(Raft, Recorder)], ms: u64) {
    let writes = async {
        loop {
            for (raft, recorder) in nodes {
                drop(timeout(Duration::from_millis(50), recorder.client_write(raft, 1)).await);
            }
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_millis(ms), writes).await.expect_err("it never ends");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_recordings_tell_what_happened() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("recordings");
    drop(std::fs::remove_dir_all(&folder));
    std::fs::create_dir(&folder).unwrap();
    let config = Arc::new(Config {
        heartbeat_interval: 100,
        election_timeout_min: 1_000,
        election_timeout_max: 1_500,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(10),
        max_in_snapshot_log_to_keep: 0,
        ..Config::default()
    });
    let (network, stores, mut nodes) =
        (Network::default(), [(); 3].map(|()| Store::default()), Vec::new());
    for (id, store) in (0..).zip(&stores) {
        let recorder =
            Recorder::with_size(folder.join(format!("{id}.flight")), id, 1 << 20).unwrap();
        let raft =
            version::start(id, Arc::clone(&config), network.clone(), store.clone(), &recorder)
                .await;
        recorder.watch(&raft);
        nodes.push((raft, recorder));
    }
    let connect = |id: usize| network.0.lock().unwrap().insert(id as u64, nodes[id].0.clone());
    drop([connect(0), connect(1)]);
    nodes[0].0.initialize(BTreeSet::from([0, 1, 2])).await.unwrap();
    nodes[0]
        .0
        .wait(Some(Duration::from_secs(30)))
        .state(ServerState::Leader, "n0 leads")
        .await
        .unwrap();
    write(&nodes, 2_500).await;
    // By now, n2 needs a snapshot to catch up.
    connect(2);
    write(&nodes, 1_500).await;
    for (node, trouble) in [(0, Trouble::StuckApply), (1, Trouble::StuckFlush)] {
        stores[node].set(Some(trouble));
        write(&nodes, 1_500).await;
        stores[node].set(None);
        write(&nodes, 1_000).await;
    }
    stores[0].set(Some(Trouble::FullDisk));
    write(&nodes, 6_000).await;
    nodes[0].1.flush();

    let mut incident =
        Command::new(std::env::var_os("SHARDSCOPE").expect("SHARDSCOPE names the program"));
    let output = incident
        .arg("incident")
        .arg(&folder)
        .arg("--save")
        .arg(folder.join("page.html"))
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let expected = [
        "n0: the log store could not append entries: No space left on device",
        "Likely cause: the state machine of n0 was stuck, and n0 was the leader.",
        "Likely cause: n0 failed (the log store could not append entries",
        "from n0 to n2 timed out or failed",
        "a call to apply entries in the state machine of n0 did not return for 1.",
        "the log store of n1",
        "while its process kept running",
    ];
    for sentence in expected {
        assert!(text.contains(sentence), "{sentence:?} is missing:\n{text}");
    }
    assert!(!text.contains("Violation:") && stores[2].has_installed(), "{text}");
}
