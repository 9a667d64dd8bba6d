//! Records simulated clusters under random faults, and compares the analysis with what really happened. A cause may be
//! unknown, but never wrong.
//!
//! Every observation must fit an injected fault, and while all nodes are recorded, no long gap between acknowledged writes may
//! be missed (see `judge.rs`). A run is skipped if the analysis warns that a clock was set by an unknown amount. CI runs 100
//! seeds and the nightly tests 2,000; other seeds show rare errors.
//!
//! `SEEDS` sets the number of runs, and `FIRST_SEED` the first one. A single run prints its plan and its analysis.

#![allow(clippy::print_stdout)]

mod hard_cases;
mod headlines;
mod judge;
mod plan;
mod planted;
mod replaced_disks;
mod stores;
mod world;

use std::ops::Range;
use std::rc::Rc;

use openraft_recorder::{Content, Kind, Recording};
use shardscope_incident::Analysis;

use judge::{Judge, Verdict};
use plan::Plan;

/// Removes what only format 2 has.
fn to_format_1(recording: &mut Recording) {
    recording
        .records
        .retain(|record| !matches!(record.content(), Content::SlowCall(_) | Content::Alive));
    recording
        .records
        .iter_mut()
        .filter(|record| record.kind == Kind::Members)
        .for_each(|record| record.fields[4] = 0);
}

/// Removes what `Recorder::machine` adds.
fn remove_machine(recording: &mut Recording) {
    recording.records.retain(|record| match record.content() {
        Content::SlowCall(call) => call.is_of_log(),
        _ => !matches!(record.kind, Kind::Applied | Kind::SnapshotBuilt | Kind::SnapshotInstalled),
    });
}

/// The plan, the recordings, and the writes that clients saw acknowledged.
type Run = (Rc<Plan>, Vec<Recording>, Vec<(u64, u16)>);

fn record(seed: u64) -> Run {
    record_plan(Plan::new(seed))
}

fn record_plan(plan: Plan) -> Run {
    let plan = Rc::new(plan);
    let outcome = world::run(&plan);
    let read = |bytes: &Vec<u8>| Recording::from_bytes(bytes).expect("it is a recording");
    let mut recordings: Vec<Recording> = outcome.files.iter().map(read).collect();
    recordings.iter_mut().filter(|_| plan.is_format_1).for_each(to_format_1);
    recordings.iter_mut().filter(|_| !plan.has_machine).for_each(remove_machine);
    (plan, recordings, outcome.writes)
}

fn seeds(default_count: u64) -> Range<u64> {
    let number =
        |name, default| std::env::var(name).map_or(default, |text| text.parse().expect("a number"));
    let first = number("FIRST_SEED", 1);
    first..first + number("SEEDS", default_count)
}

fn judge_run(plan: Plan, is_printed: bool, verdict: &mut Verdict) {
    let (plan, recordings, writes) = record_plan(plan);
    match Analysis::new(recordings) {
        Ok(analysis) => {
            if is_printed {
                println!("{plan:?}\n{}", analysis.to_text());
            }
            Judge { plan: &plan, writes: &writes, analysis: &analysis }.judge(verdict);
        }
        Err(error) => verdict.errors.push(format!("seed {}: {error}", plan.seed)),
    }
}

fn check(default_seeds: u64) {
    let (mut verdict, seeds) = (Verdict::default(), seeds(default_seeds));
    let runs = seeds.end - seeds.start;
    seeds.for_each(|seed| judge_run(Plan::new(seed), runs == 1, &mut verdict));
    verdict.assert_no_errors();
    let Verdict { observations, gaps, outages, unknown_causes, violations, warned, .. } = verdict;
    let has_compared = observations as u64 > runs
        && gaps as u64 > runs / 4
        && 4 * verdict.uncertain_outages < outages
        && violations > 0
        && 20 * (warned as u64) < runs;
    assert!(runs < 100 || has_compared && unknown_causes * 5 < outages, "too little is known");
}

#[test]
fn random_faults_are_told_right() {
    check(100);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn two_thousand_recorded_runs_are_told_right() {
    check(2_000);
}

/// The clusters have the same ids, and begin with the same term and leader.
#[test]
fn recordings_of_different_clusters_are_refused() {
    let is_usual = |seed: &u64| {
        Some(Plan::new(*seed))
            .is_some_and(|plan| plan.has_writes && plan.copied_ms.iter().all(Option::is_some))
    };
    let seeds: Vec<u64> = (1..).filter(is_usual).take(21).collect();
    let runs: Vec<Vec<Recording>> = seeds.iter().map(|seed| record(*seed).1).collect();
    let of_node = |run: &[Recording], node: &str| {
        run.iter().find(|recording| recording.names[0] == node).cloned()
    };
    for (pair, runs) in seeds.windows(2).zip(runs.windows(2)) {
        let mixed =
            [of_node(&runs[0], "1"), of_node(&runs[1], "2")].into_iter().flatten().collect();
        let refusal = Analysis::new(mixed).err().unwrap_or_default();
        assert!(refusal.contains("different groups or clusters"), "{pair:?}: {refusal:?}");
    }
}
