//! Plants errors in correct analyses, to show that the judge notices each kind.

use shardscope_incident::{Analysis, Cause, Period, Seen};
use shardscope_runtime::id::NodeId;

use crate::judge::{Judge, Verdict};
use crate::plan::{Fault, Kind, Plan};
use crate::record;
use crate::world::MS;

/// Takes the first run whose only fault is a crash of this node for a few seconds. n1 leads at first.
fn errors_after(node: u16, has_writes: bool, plant: impl FnOnce(&mut Analysis)) -> String {
    let fits = |plan: Plan| {
        let is_it = |fault: &Fault| {
            (fault.node, fault.kind) == (node, Kind::Crash)
                && (2_000..5_000).contains(&(fault.to_ms - fault.from_ms))
        };
        matches!(&plan.faults[..], [fault] if is_it(fault))
            && (plan.has_writes, plan.set_back_ms) == (has_writes, 0)
            && plan.copied_ms.iter().all(Option::is_some)
    };
    let seed = (1..).find(|seed| fits(Plan::new(*seed))).expect("there is such a plan");
    let (plan, recordings, writes) = record(seed);
    let mut analysis = Analysis::new(recordings).expect("there are records");
    let errors = |analysis: &Analysis| {
        let mut verdict = Verdict::default();
        Judge { plan: &plan, writes: &writes, analysis }.judge(&mut verdict);
        verdict.errors.join("\n")
    };
    assert_eq!(errors(&analysis), "");
    plant(&mut analysis);
    errors(&analysis)
}

fn invent_outage(analysis: &mut Analysis) {
    let mut outage = analysis.outages[0].clone();
    outage.period = Period { from: 1_000 * MS, to: Some(1_900 * MS) };
    (outage.leader_before, outage.leader_after) = (Some(NodeId(1)), Some(NodeId(1)));
    analysis.outages.push(outage);
}

#[test]
fn the_judge_notices_an_invented_outage() {
    assert!(errors_after(2, true, invent_outage).contains("completed in"));
    assert!(errors_after(2, false, invent_outage).contains("nothing hindered writes"));
}

#[test]
fn the_judge_notices_a_missed_outage() {
    let errors = errors_after(1, true, |analysis| analysis.outages.truncate(1));
    assert!(errors.contains("outages cover 0 ms"), "{errors}");
}

#[test]
fn the_judge_notices_a_wrong_cause() {
    let errors = errors_after(1, true, |analysis| {
        analysis.outages[1].explanation.cause = Cause::NoMajority(Vec::new());
    });
    assert!(errors.contains("wrong cause"), "{errors}");
}

#[test]
fn the_judge_notices_a_dead_leader() {
    let errors = errors_after(1, true, |analysis| {
        let last =
            analysis.observations.iter_mut().rfind(|one| matches!(one.seen, Seen::Leads { .. }));
        last.expect("another node takes over").node = NodeId(1);
    });
    assert!(errors.contains("no fault fits"), "{errors}");
}

#[test]
fn the_judge_notices_a_wrong_observation() {
    let errors = errors_after(2, true, |analysis| {
        let crash = analysis.observations.iter_mut().find(|one| one.seen.is_absence());
        crash.expect("the crash is observed").seen = Seen::NotApplied;
    });
    assert!(errors.contains("no fault fits"), "{errors}");
}
