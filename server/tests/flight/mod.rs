//! Each node records its shards, without any option.

use openraft_recorder::Recording;
use shardscope_core::traffic::Endpoint;
use shardscope_incident::Incident;

use crate::cluster::{Cluster, wait_for};

#[test]
fn the_recordings_of_a_shard_name_its_killed_leader() {
    let mut cluster = Cluster::start();
    let folder = cluster.processes.folder().to_owned();
    let incident = || {
        let read = |node| Recording::read(folder.join(format!("n{node}/shard_a.flight"))).ok();
        Incident::new((1..=3).map(read).collect::<Option<_>>()?).ok()
    };
    cluster.run(&["put", "1", "7"]);
    wait_for("a recorded leader", || {
        incident()
            .is_some_and(|incident| incident.outages.iter().all(|outage| outage.to_ns.is_some()))
    });
    let status =
        cluster.wait_until("shard_a has a leader", |status| status.leader("shard_a").is_some());
    let Some(Endpoint::Node(leader)) = status.leader("shard_a") else {
        unreachable!("it was just seen")
    };

    cluster.processes.kill(Endpoint::Node(leader));
    cluster.run(&["put", "1", "8"]);

    wait_for("the end of the process, and an outage that another node has ended", || {
        incident().is_some_and(|Incident { faults, outages, .. }| {
            let ended = faults
                .iter()
                .find(|fault| fault.what == format!("the process of {leader} ended or froze"));
            ended.is_some_and(|fault| {
                outages.iter().any(|outage| {
                    outage.to_ns > Some(fault.at_ns) && outage.leader_after != Some(leader.0)
                })
            })
        })
    });
}
