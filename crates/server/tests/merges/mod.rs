//! Merges on real processes.

use shardscope_core::traffic::Endpoint;
use shardscope_server::placement::PlacementConfig;

use crate::cluster::{Cluster, node};
use crate::counters::{Counter, Counters};

pub(crate) fn split_cluster() -> Cluster {
    let cluster = Cluster::start();
    assert_eq!(cluster.run(&["put", "700", "7"]), "done");
    cluster.run(&["split", "500"]);
    cluster.wait_until("the shard is split", |status| {
        status.leader("shard_b").is_some() && status.is_idle()
    });
    cluster
}

/// Merges shard_b into shard_a.
pub(crate) fn merge(cluster: &Cluster) {
    cluster
        .wait_until("placement is idle", |status| status.is_idle() && status.all_nodes_respond());
    cluster.run(&["merge", "a", "b"]);
    cluster.wait_until("shard_b is merged", |status| {
        status.is_idle() && status.shard("shard_b").is_none()
    });
}

#[test]
fn a_merge_under_load_survives_a_restart_of_all_processes() {
    let mut cluster = split_cluster();
    cluster.run(&["move", "b", "3,4,5"]);
    let counters = Counters::start(cluster.processes.addresses(), &[1, 901]);
    merge(&cluster);
    let mut expected: Vec<_> =
        counters.stop().into_iter().map(|Counter { key, value, .. }| (key, value)).collect();
    expected.insert(1, (700, 7));
    (1..=5)
        .map(node)
        .chain([Endpoint::Placement])
        .for_each(|process| cluster.processes.kill(process));
    cluster.processes.start_all().expect("the processes start");
    cluster.wait_until("shard_a has a leader", |status| status.leader("shard_a").is_some());
    assert_eq!(cluster.scan(), expected);
    assert!(cluster.refusal(&["merge", "a", "b"]).contains("shard_b does not exist"));
}

#[test]
fn cold_shards_merge_by_themselves() {
    let mut cluster = split_cluster();
    cluster.processes.kill(Endpoint::Placement);
    cluster.processes.set_placement_config(PlacementConfig {
        auto_merge: true,
        merge_after: 1,
        ..PlacementConfig::default()
    });
    cluster.processes.start(Endpoint::Placement).expect("the process starts");
    cluster.wait_until("shard_b is merged", |status| {
        status.is_idle() && status.shard("shard_b").is_none()
    });
    assert_eq!(cluster.scan(), [(700, 7)]);
}
