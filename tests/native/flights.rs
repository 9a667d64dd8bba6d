//! Flight recordings of format 1, from five real processes with `shardscope cluster`.
//!
//! shard_b was split off and moved to n3, n4 and n5. Then n3, which led, was frozen for 3.2 s, and a write to shard_a took 2,153 ms. Then
//! its successor n1 was killed, and a write took 1,916 ms. n1 restarted after 10 s. Both shards slept, and a write woke each.

use std::fs::File;
use std::io::Read as _;

use flate2::read::GzDecoder;
use openraft_recorder::Recording;
use shardscope_incident::Incident;
use shardscope_sim::view::Fault;
use shardscope_tests::sentences::contradictions_in_flights;

fn recordings(shard: &str, nodes: &[u16]) -> Vec<Recording> {
    let read = |node| {
        let path =
            format!("{}/golden/flights/{shard}-n{node}.flight.gz", env!("CARGO_MANIFEST_DIR"));
        let mut bytes = Vec::new();
        GzDecoder::new(File::open(path).expect("it exists"))
            .read_to_end(&mut bytes)
            .expect("it is whole");
        Recording::from_bytes(&bytes).expect("it is a recording")
    };
    nodes.iter().map(read).collect()
}

/// The faults, and the outages after the first election in milliseconds.
fn read(shard: &str, nodes: &[u16]) -> (Vec<Fault>, Vec<u64>) {
    let Incident { faults, outages, .. } =
        Incident::new(recordings(shard, nodes)).expect("there are records");
    let outages = outages.iter().filter(|outage| outage.leader_before.is_some());
    let lengths = outages.map(|outage| outage.length_ns().expect("it ends") / 1_000_000);
    (faults.into_iter().map(|fault| fault.fault).collect(), lengths.collect())
}

const FAULTS: [Fault; 2] = [Fault::Pause { node: 3 }, Fault::Crash { node: 1 }];

#[test]
fn each_outage_is_as_long_as_a_client_waited() {
    let (faults, outages) = read("shard_a", &[1, 2, 3]);
    assert_eq!((&faults[..], outages.len()), (&FAULTS[..], 2));
    for (outage, waited) in outages.into_iter().zip([2_153, 1_916]) {
        assert!(outage.abs_diff(waited) < waited / 10, "{outage} ms");
    }
}

#[test]
fn a_shard_that_moves_and_sleeps_has_no_faults_for_that() {
    let (faults, outages) = read("shard_b", &[1, 2, 3, 4, 5]);
    assert_eq!((&faults[..], outages.len()), (&FAULTS[..], 1), "{outages:?}");
}

#[test]
fn a_leader_without_a_recording_still_ends_an_outage() {
    let (faults, outages) = read("shard_a", &[1, 2]);
    assert_eq!((&faults[..], outages.len()), (&FAULTS[1..], 2));
    assert!(outages.iter().all(|ms| (1_700..2_500).contains(ms)), "{outages:?}");
}

#[test]
fn no_sentence_contradicts_the_records_whichever_files_are_there() {
    let cases: [(&str, &[u16]); 5] = [
        ("shard_a", &[1, 2, 3]),
        ("shard_a", &[1, 2]),
        ("shard_a", &[2]),
        ("shard_b", &[1, 2, 3, 4, 5]),
        ("shard_b", &[3, 4, 5]),
    ];
    for (shard, nodes) in cases {
        assert_eq!(
            contradictions_in_flights(recordings(shard, nodes)),
            [""; 0],
            "{shard} on {nodes:?}"
        );
    }
}
