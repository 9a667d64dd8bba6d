//! Each node records its shards, without any option.

use std::time::{Duration, Instant};

use openraft_recorder::Recording;
use shardscope_core::traffic::Endpoint;
use shardscope_incident::Incident;

use crate::cluster::Cluster;
use crate::merges::{merge, split_cluster};
use crate::waiting::wait_for;

#[test]
fn the_recordings_of_a_shard_name_its_killed_leader() {
    let mut cluster = Cluster::start();
    let folder = cluster.processes.folder().to_owned();
    let wait_until = |description: &str, condition: &dyn Fn(&Incident) -> bool| {
        wait_for(description, || {
            let read = |node| Recording::read(folder.join(format!("n{node}/shard_a.flight")));
            let recordings = (1..=3).map(read).collect::<Result<_, _>>();
            let incident = Incident::new(recordings.map_err(|error| error.to_string())?)?;
            let Incident { faults, outages, notes, .. } = &incident;
            let state = || format!("{faults:#?}\n{outages:#?}\n{notes:#?}");
            condition(&incident).then_some(()).ok_or_else(state)
        });
    };
    cluster.run(&["put", "1", "7"]);
    wait_until("a leader is recorded", &|incident| {
        incident.outages.iter().all(|outage| outage.to_ns.is_some())
    });
    let status =
        cluster.wait_until("shard_a has a leader", |status| status.leader("shard_a").is_some());
    let Some(Endpoint::Node(leader)) = status.leader("shard_a") else {
        unreachable!("it was just seen")
    };

    cluster.processes.kill(Endpoint::Node(leader));
    cluster.run(&["put", "1", "8"]);

    wait_until("the process has ended, and another node has ended the outage", &|incident| {
        let what = format!("the process of {leader} ended or froze");
        incident.faults.iter().find(|fault| fault.text == what).is_some_and(|fault| {
            let mut outages = incident.outages.iter();
            outages.any(|one| one.to_ns > Some(fault.at_ns) && one.leader_after != Some(leader.0))
        })
    });
}

#[test]
fn a_shard_has_no_outage_after_it_was_merged_away() {
    let cluster = split_cluster();
    let folder = cluster.processes.folder().to_owned();
    let read = || {
        let read = |node| Recording::read(folder.join(format!("n{node}/shard_b.flight")));
        let recordings = (1..=3).map(read).collect::<Result<_, _>>();
        Incident::new(recordings.map_err(|error| error.to_string())?)
    };
    wait_for("a leader of shard_b is recorded", || {
        let outages = read()?.outages;
        outages.iter().all(|one| one.to_ns.is_some()).then_some(()).ok_or(format!("{outages:#?}"))
    });

    let started = Instant::now();
    merge(&cluster);
    let merge_took = started.elapsed();
    // Long enough for an outage of an idle shard.
    std::thread::sleep(Duration::from_secs(2));

    let (outages, end_ns) = wait_for("the recordings show the end of shard_b", || {
        let Incident { outages, notes, length_ns, .. } = read()?;
        let has_ended = notes.iter().any(|note| note.contains("was merged into another one"));
        has_ended.then_some((outages, length_ns)).ok_or(format!("{notes:#?}"))
    });
    // On a busy machine, the merge itself can take long enough for an outage.
    for outage in outages.iter().filter(|one| one.to_ns.is_none()) {
        let lasted = Duration::from_nanos(end_ns - outage.from_ns);
        assert!(lasted < merge_took + Duration::from_secs(1), "{merge_took:?}: {outage:#?}");
    }
}
