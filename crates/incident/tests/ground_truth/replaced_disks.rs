//! Nodes whose recordings are lost with their disks, or replaced by old copies.

use shardscope_engine::view::Fault as ShownFault;
use shardscope_incident::{Analysis, Incident};

use crate::hard_cases::{fault, plan};
use crate::judge::{EDGE_MS, Judge, SLACK_MS, Verdict};
use crate::plan::{END_MS, Fault, Kind, LostRecords, Plan};
use crate::world::MS;
use crate::{record_plan, seeds};

/// Each node that is wiped also loses its file.
fn replacing(seed: u64, faults: &[Fault]) -> Plan {
    let wipes = faults.iter().filter(|fault| fault.kind == Kind::Wipe);
    let lost = wipes.map(|wipe| LostRecords { node: wipe.node, from_ms: 0, to_ms: wipe.to_ms });
    Plan {
        lost_records: lost.collect(),
        offsets_ms: if seed % 4 == 2 { vec![700, 0, 2_500] } else { vec![0; 3] },
        has_writes: !seed.is_multiple_of(3),
        ..plan(seed, faults)
    }
}

/// Judges a plan for each seed. The plans must have no link faults.
fn check(default_seeds: u64, plan: impl Fn(u64) -> Plan) {
    let mut verdict = Verdict::default();
    for seed in seeds(default_seeds) {
        let (plan, recordings, writes) = record_plan(plan(seed));
        let errors = match Analysis::new(recordings.clone()) {
            Ok(analysis) => {
                if seeds(default_seeds).count() == 1 {
                    println!("{plan:?}\n{}", analysis.to_text());
                }
                Judge { plan: &plan, writes: &writes, analysis: &analysis }.judge(&mut verdict);
                inventions(&plan, &writes, &Incident::new(recordings).expect("it was analysed"))
            }
            Err(error) => vec![error],
        };
        verdict.errors.extend(errors.iter().map(|error| format!("seed {seed}: {error}")));
    }
    verdict.assert_no_errors();
}

/// Stricter than the judge, which accepts writes in the first outage and in uncertain ones.
fn inventions(plan: &Plan, writes: &[(u64, u16)], incident: &Incident) -> Vec<String> {
    let outages = incident.outages.iter().filter(|outage| {
        let (from, to) = (outage.from_ns / MS, outage.to_ns.unwrap_or(incident.length_ns) / MS);
        // Without load, the start of an outage is estimated from the election timeout.
        let soon = from + SLACK_MS + 8 * plan.heartbeat_ms;
        // A node that has just come back can depose the leader at its next heartbeat.
        let recently = from.saturating_sub(EDGE_MS + plan.heartbeat_ms);
        let has_cause = plan.during(recently, soon).any(|fault| fault.kind != Kind::Transfer);
        writes.iter().any(|(ms, _)| from + SLACK_MS < *ms && ms + SLACK_MS < to)
            || to - from > SLACK_MS && !has_cause
    });
    let faults =
        incident.faults.iter().filter(|one| !matches!(one.fault, ShownFault::Crash { .. }));
    let offsets = incident
        .notes
        .iter()
        .filter(|note| plan.offsets_ms == [0; 3] && note.contains("clock was"));
    let outages =
        outages.map(|one| format!("an outage from {} to {:?} ns", one.from_ns, one.to_ns));
    outages.chain(faults.map(|one| one.text.clone())).chain(offsets.cloned()).collect()
}

fn wipe(node: u16, from_ms: u64, seed: u64) -> Fault {
    fault(node, Kind::Wipe, from_ms + seed % 100, 100 + seed * 397 % 2_000)
}

fn transfer(node: u16, at_ms: u64) -> Fault {
    fault(node, Kind::Transfer, at_ms, 1)
}

#[test]
fn the_disk_of_the_first_leader_is_replaced() {
    check(9, |seed| replacing(seed, &[wipe(1, 6_000, seed)]));
}

#[test]
fn the_disk_of_a_follower_is_replaced() {
    check(9, |seed| replacing(seed, &[wipe(2, 1_500 + seed % 2 * 4_000, seed)]));
}

/// The new disk stores the entries of n1 again, long after n1 has sent them.
#[test]
fn a_leader_hands_over_and_gets_a_new_disk() {
    check(9, |seed| {
        replacing(seed, &[transfer(2, 1_000), transfer(3, 7_000), wipe(2, 7_100, seed)])
    });
}

#[test]
fn the_clients_stop_before_the_leader_hands_over() {
    check(6, |seed| Plan {
        writes_until_ms: 4_000,
        ..replacing(seed, &[transfer(2, 5_500), wipe(1, 9_000, seed)])
    });
}

/// No file covers the time in which n3 is down.
#[test]
fn two_disks_are_replaced_in_turn() {
    check(9, |seed| {
        let crash = fault(3, Kind::Crash, 1_000, 2_500);
        replacing(seed, &[crash, wipe(2, 5_000, seed), transfer(3, 9_500), wipe(1, 9_600, seed)])
    });
}

#[test]
fn a_node_restarts_with_an_old_copy_of_its_file() {
    check(12, |seed| {
        let crash = fault(if seed.is_multiple_of(4) { 2 } else { 1 }, Kind::Crash, 9_000, 3_500);
        let lost = LostRecords { node: crash.node, from_ms: 1_000, to_ms: crash.to_ms };
        Plan { lost_records: vec![lost], ..replacing(seed, &[crash]) }
    });
}

#[test]
fn a_whole_term_is_missing_from_an_old_copy() {
    check(6, |seed| {
        let faults = [transfer(2, 2_000), fault(2, Kind::Crash, 8_000, 4_000)];
        let lost = LostRecords { node: 2, from_ms: 1_000, to_ms: 12_000 };
        Plan { lost_records: vec![lost], ..replacing(seed, &faults) }
    });
}

#[test]
fn an_old_copy_ends_with_a_shutdown() {
    check(3, |seed| {
        let faults = [
            fault(2, Kind::Shutdown, 500, 500),
            transfer(2, 3_000),
            fault(2, Kind::Crash, 8_000, 4_000),
        ];
        let lost = LostRecords { node: 2, from_ms: 990, to_ms: 12_000 };
        Plan { lost_records: vec![lost], ..replacing(seed, &faults) }
    });
}

#[test]
fn only_a_node_that_has_lost_records_gets_a_note() {
    let faults = [wipe(1, 3_000, 1), fault(2, Kind::Crash, END_MS - 3_000, 2_000)];
    let analysis = Analysis::new(record_plan(replacing(1, &faults)).1);
    let notes = analysis.expect("the files are of one group").notes;
    assert!(
        matches!(&notes[..], [note] if note.starts_with("the recording of n1 lacks")),
        "{notes:?}"
    );
}

/// All nodes stop at 9 s. Two come back with copies of their files from 2 s, and the third with its own file.
fn restoring(seed: u64, restored: [u16; 2]) -> Plan {
    let crash = |node| {
        fault(node, Kind::Crash, 9_000, if restored.contains(&node) { 1_500 } else { 2_500 })
    };
    let lost = restored.map(|node| LostRecords { node, from_ms: 2_000, to_ms: 10_500 });
    Plan { lost_records: lost.into(), ..replacing(seed, &[1, 2, 3].map(crash)) }
}

fn report(plan: Plan) -> String {
    let analysis = Analysis::new(record_plan(plan).1).expect("the files are of one group");
    analysis.to_text().replace('\u{a0}', " ")
}

/// Only the leader's lost records had shown that the follower ran.
#[test]
fn a_leader_and_a_follower_are_restored_together() {
    // With a longer election timeout, an idle n3 would not show that its leader ran.
    check(6, |seed| Plan { heartbeat_ms: 50 << (seed % 2), ..restoring(seed, [1, 2]) });
    let text = report(restoring(1, [1, 2]));
    assert!(!text.contains("n1 was down") && !text.contains("n2 was down"), "{text}");
    assert!(text.contains("n3 was down for 2.5"), "{text}");
    assert!(text.contains("do not show whether n2 ran"), "{text}");
}

/// n2 last answers n1 at 4 s, and then follows n3.
#[test]
fn a_restored_node_is_not_down_since_its_last_recorded_answer() {
    check(6, |seed| {
        let mut plan = restoring(seed, [2, 3]);
        plan.faults.push(transfer(3, 4_000));
        plan
    });
}

/// The leader keeps its records, and its requests fail while the others are down.
#[test]
fn unanswered_requests_show_a_downtime_despite_a_restore() {
    let faults = [fault(3, Kind::Crash, 4_000, 7_000), fault(2, Kind::Crash, 8_000, 2_500)];
    let lost = LostRecords { node: 2, from_ms: 2_000, to_ms: 10_500 };
    let text = report(Plan { lost_records: vec![lost], ..replacing(1, &faults) });
    assert!(text.contains("n2 was down for at least 2."), "{text}");
    assert!(text.contains("n3 was down for 7."), "{text}");
}

#[test]
fn the_report_warns_that_a_complete_restore_looks_like_a_downtime() {
    let mut plan = restoring(1, [1, 2]);
    plan.lost_records.push(LostRecords { node: 3, from_ms: 2_000, to_ms: 11_500 });
    let text = report(plan);
    assert!(text.contains("no request confirms part of the downtime of n1, n2 and n3:"), "{text}");
}

/// n3 keeps its file, but could have waited that long for a dead leader.
#[test]
fn the_report_warns_that_a_restore_in_an_idle_group_looks_like_a_downtime() {
    let text = report(Plan { has_writes: false, heartbeat_ms: 200, ..restoring(9, [1, 2]) });
    assert!(text.contains("no request confirms part of the downtime of n1 and n2:"), "{text}");
}

#[test]
fn the_report_says_why_the_fault_of_a_replaced_leader_is_unknown() {
    let text = report(replacing(1, &[wipe(1, 6_000, 1)]));
    assert!(text.contains("unknown, because the leader, n1, has lost its records"), "{text}");
}
