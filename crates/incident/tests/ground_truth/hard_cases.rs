//! Combinations of faults that are too rare among the random ones.

use shardscope_incident::{Analysis, Seen};

use crate::judge::Verdict;
use crate::plan::{END_MS, Fault, Kind, Plan};
use crate::world::MS;
use crate::{judge_run, record_plan, seeds};

/// Three nodes with clients, exact clocks and complete files. n1 leads at first. The other settings depend on the seed.
pub(crate) fn plan(seed: u64, faults: &[Fault]) -> Plan {
    Plan {
        nodes: 3,
        has_writes: true,
        faults: faults.into(),
        offsets_ms: vec![0; 3],
        set_back_ms: 0,
        copied_ms: vec![Some(END_MS - 1); 3],
        ..Plan::new(seed)
    }
}

pub(crate) fn fault(node: u16, kind: Kind, from_ms: u64, length_ms: u64) -> Fault {
    Fault { node, kind, from_ms, to_ms: from_ms + length_ms }
}

/// Judges a plan for each seed. There must be an outage for every third run.
fn check(default_seeds: u64, plan: impl Fn(u64) -> Plan) {
    let (mut verdict, seeds) = (Verdict::default(), seeds(default_seeds));
    let runs = seeds.clone().count();
    seeds.for_each(|seed| judge_run(plan(seed), runs == 1, &mut verdict));
    verdict.assert_no_errors();
    assert!(runs == 1 || 3 * verdict.outages > runs, "{verdict:?}");
}

/// n1 crashes, and its successor fails within 125 ms of its election. The second fault is the plan's last.
fn two_leaders_fail(seed: u64) -> Plan {
    let first = fault(1, Kind::Crash, 3_000 + seed % 100, END_MS);
    let analysis = Analysis::new(record_plan(plan(seed, &[first])).1);
    let mut observations = analysis.expect("there are records").observations.into_iter();
    let election = observations.rfind(|one| matches!(one.seen, Seen::Leads { .. }));
    let election = election.expect("another node takes over");
    let kind = [Kind::Crash, Kind::Shutdown, Kind::Pause, Kind::Isolate][seed as usize % 4];
    let at_ms = election.period.from / MS + 5 + seed * 13 % 120;
    plan(seed, &[first, fault(election.node.0, kind, at_ms, 1_500)])
}

/// Copies all files at the same time, up to `within_ms` after the last fault has begun.
fn copied_soon(mut plan: Plan, within_ms: u64) -> Plan {
    let last = plan.faults.iter().map(|fault| fault.from_ms).max().expect("there is a fault");
    let at_ms = last + plan.seed * 397 % within_ms;
    plan.copied_ms.iter_mut().flatten().for_each(|ms| *ms = at_ms);
    plan
}

/// States are recorded every 100 ms, so none may show that it led.
#[test]
fn a_leader_that_fails_right_after_its_election() {
    check(36, two_leaders_fail);
}

/// The file of the dead leader just ends, and no request to it has failed yet.
#[test]
fn files_that_are_copied_while_the_leader_is_down() {
    check(24, |seed| {
        copied_soon(plan(seed, &[fault(1, Kind::Crash, 3_000 + seed % 100, END_MS)]), 2_500)
    });
}

#[test]
fn files_that_are_copied_while_its_successor_is_down_too() {
    check(24, |seed| copied_soon(two_leaders_fail(seed), 1_500));
}

#[test]
fn files_that_are_copied_soon_after_random_faults() {
    check(60, |seed| copied_soon(Plan::new(seed), 2_500));
}

/// Its last write completes in an outage of its successor.
#[test]
fn a_former_leader_without_a_recording() {
    check(6, |seed| {
        let faults = [
            fault(1, Kind::StuckSaveCommitted, 2_000, 5_000),
            fault(2, Kind::StuckFlush, 6_000, 2_000),
            fault(3, Kind::StuckFlush, 6_000, 2_000),
        ];
        let mut plan = plan(seed, &faults);
        plan.copied_ms[0] = None;
        plan
    });
}

/// The follower cannot campaign, so it keeps naming its leader.
#[test]
fn a_frozen_leader_with_a_stuck_follower() {
    check(12, |seed| Plan {
        has_pre_vote: true,
        is_format_1: false,
        ..plan(
            seed,
            &[fault(3, Kind::StuckAppend, 3_000, END_MS), fault(1, Kind::Pause, 5_000, END_MS)],
        )
    });
}

/// Its states do not show the entries that it is appending, so it seems to be idle.
#[test]
fn a_leader_with_a_slow_log_store() {
    check(12, |seed| {
        let losses = (0..10).map(|i| fault(2, Kind::Lose, 3_000 + 1_000 * i + seed % 100, 350));
        let faults = Vec::from_iter(losses.chain([fault(1, Kind::SlowAppend, 2_000, END_MS)]));
        Plan { heartbeat_ms: 50, has_machine: true, is_format_1: false, ..plan(seed, &faults) }
    });
}

/// A node that has long been unable to reach another one cannot tell that it has ended.
#[test]
fn a_file_that_is_copied_early_behind_a_cut_link() {
    check(24, |seed| {
        let faults = [
            fault(1, Kind::Crash, 3_400, 4_000),
            fault(1, Kind::Cut(3), 5_000, END_MS),
            fault(1, Kind::Remove, 7_500, 100),
        ];
        Plan {
            heartbeat_ms: 200,
            has_pre_vote: false,
            has_writes: false,
            copied_ms: vec![Some(END_MS - 1), Some(11_300), Some(11_080 + seed * 13 % 100)],
            ..plan(seed, &faults)
        }
    });
}
