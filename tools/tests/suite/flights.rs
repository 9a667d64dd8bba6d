//! Flight recordings of format 1, from five real processes with `shardscope cluster`.
//!
//! shard_b was split off and moved to n3, n4 and n5. Then n3, which led, was frozen for 3.2 s, and a write to shard_a
//! took 2,153 ms. Then its successor n1 was killed, and a write took 1,916 ms. n1 restarted after 10 s. Both shards
//! slept, and a write woke each.

use std::fs::File;
use std::io::Read as _;

use flate2::read::GzDecoder;
use openraft_recorder::Recording;
use shardscope_core::runtime::{Runtime, WakeOrder};
use shardscope_incident::Incident;
use shardscope_sim::view::Fault;
use shardscope_tools::sentences::check_flights;

fn file(shard: &str, node: u16) -> Vec<u8> {
    let path =
        format!("{}/../tests/golden/flights/{shard}-n{node}.flight.gz", env!("CARGO_MANIFEST_DIR"));
    let mut bytes = Vec::new();
    GzDecoder::new(File::open(path).expect("it exists"))
        .read_to_end(&mut bytes)
        .expect("it is whole");
    bytes
}

fn recordings(shard: &str, nodes: &[u16]) -> Vec<Recording> {
    let read = |node: &u16| Recording::from_bytes(&file(shard, *node)).expect("it is a recording");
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
    // n1 was no longer a member when it was killed.
    assert_eq!((&faults[..], outages.len()), (&FAULTS[..1], 1), "{outages:?}");
}

#[test]
fn a_leader_without_a_recording_still_ends_an_outage() {
    let (faults, outages) = read("shard_a", &[1, 2]);
    assert_eq!((&faults[..], outages.len()), (&FAULTS[1..], 2));
    assert!(outages.iter().all(|ms| (1_700..2_500).contains(ms)), "{outages:?}");
}

/// These recordings are of another cluster. Its first leader, n2, was killed about 200 ms after its election, and
/// nobody led for about 2.1 s.
#[test]
fn a_leader_that_is_killed_soon_after_the_first_election_causes_an_outage() {
    let (faults, outages) = read("killed_early", &[1, 2, 3]);
    assert_eq!(faults, [Fault::Crash { node: 2 }]);
    assert!(matches!(outages[..], [1_900..2_400]), "{outages:?}");
}

#[test]
fn no_sentence_contradicts_the_records_whichever_files_are_there() {
    let cases: [(&str, &[u16]); 6] = [
        ("killed_early", &[1, 2, 3]),
        ("shard_a", &[1, 2, 3]),
        ("shard_a", &[1, 2]),
        ("shard_a", &[2]),
        ("shard_b", &[1, 2, 3, 4, 5]),
        ("shard_b", &[3, 4, 5]),
    ];
    for (shard, nodes) in cases {
        check_flights(recordings(shard, nodes))
            .assert_passed(5_000, &format!("{shard} on {nodes:?}"));
    }
}

/// Damages a file as disks and copies do: single bytes, a block of zeros, or a missing end. `used` are the positions of
/// its records.
fn damage(bytes: &mut Vec<u8>, used: &[usize], mut below: impl FnMut(usize) -> usize) {
    let at = used[below(used.len())];
    match below(3) {
        0 => (0..=below(20)).for_each(|_| bytes[used[below(used.len())]] ^= 1 << below(8)),
        1 => bytes[at..][..1 << below(14)].fill(0),
        _ => bytes.truncate(at),
    }
}

/// If one of three files is damaged, the analysis may miss faults and outages, and says so, but it invents none.
/// `DAMAGES` sets the number of rounds.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn a_damaged_file_shows_nothing_that_did_not_happen() {
    /// If a single record is missing, a fault begins or ends at its neighbour.
    const TOLERANCE_NS: u64 = 500_000_000;
    let whole = recordings("shard_a", &[1, 2, 3]);
    let truth = Incident::new(whole.clone()).expect("there are records");
    let files = [1, 2, 3].map(|node| file("shard_a", node));
    let used = files
        .each_ref()
        .map(|bytes| (0..bytes.len()).filter(|at| bytes[*at] != 0).collect::<Vec<_>>());
    let mut random = Runtime::new(1, WakeOrder::Fifo).rng("damage", &[]);
    let mut below = |limit: usize| random.below(limit as u64) as usize;
    let mut with_faults = 0;
    let count = std::env::var("DAMAGES").map_or(100, |n| n.parse().expect("a number"));
    for round in 0..count {
        let (node, mut recordings) = (round % 3, whole.clone());
        let mut bytes = files[node].clone();
        damage(&mut bytes, &used[node], &mut below);
        let Ok(recording) = Recording::from_bytes(&bytes) else { continue };
        recordings[node] = recording;
        let Ok(shown) = Incident::new(recordings) else { continue };
        let is_same = |shown_ns: u64, true_ns: u64| {
            // Anything that began before the shown interval starts with it.
            let true_ns = (truth.start_ns + true_ns).max(shown.start_ns);
            (shown.start_ns + shown_ns).abs_diff(true_ns) < TOLERANCE_NS
        };
        let ends_alike = |shown_ns: Option<u64>, true_ns: Option<u64>| {
            shown_ns.is_none_or(|ns| true_ns.is_some_and(|true_ns| is_same(ns, true_ns)))
        };
        let Incident { faults, outages, notes, .. } = &shown;
        for fault in faults {
            let happened = truth.faults.iter().any(|real| {
                let is_open = fault.text == "the process of n3 ended or froze";
                (real.fault == fault.fault || is_open && real.fault == FAULTS[0])
                    && is_same(fault.at_ns, real.at_ns)
                    && ends_alike(fault.ended_ns, real.ended_ns)
            });
            assert!(happened, "round {round}: {fault:?} {notes:?}");
        }
        for outage in outages.iter().filter(|outage| outage.leader_before.is_some()) {
            let happened = truth.outages.iter().any(|real| {
                is_same(outage.from_ns, real.from_ns) && ends_alike(outage.to_ns, real.to_ns)
            });
            assert!(happened, "round {round}: {outage:?} {notes:?}");
        }
        assert!(
            faults.len() == truth.faults.len() || notes.len() > truth.notes.len(),
            "round {round}"
        );
        with_faults += usize::from(!faults.is_empty());
    }
    assert!(with_faults > count / 3, "{with_faults} of {count} still show a fault");
}
