//! Compares the page's headlines with the injected faults, and with the writes that clients saw acknowledged.
//!
//! A headline must not name a crashed or paused node as the leader, or deny an acknowledged write, and it must show an outage
//! in each long gap between writes. The sentence checker cannot do this: it needs known faults and client operations.

use shardscope_incident::{Analysis, Incident};

use crate::hard_cases::{fault, plan};
use crate::judge::{EDGE_MS, Judge, SLACK_MS};
use crate::plan::{Kind, Plan};
use crate::world::MS;
use crate::{record, record_plan};

/// The page's first two lines, about every 50 ms and after each major event, such as the crash that silences the last
/// node.
fn headlines(recordings: Vec<openraft_recorder::Recording>) -> Vec<(u64, String)> {
    let mut all: Vec<(u64, String)> = Vec::new();
    let mut seen = 0;
    Incident::with_observer(recordings, |run| {
        let (ms, trace) = (run.log().time().as_nanos() / MS, run.log().trace());
        let is_major = !trace.major_since(std::mem::replace(&mut seen, trace.seq()), 1).is_empty();
        if is_major || all.last().is_none_or(|(last, _)| ms >= last + 50) {
            let caption = run.view().captions.remove(0);
            all.push((ms, format!("{} {}", caption.text, caption.details)));
        }
    })
    .expect("there are records");
    all
}

#[test]
fn headlines_agree_with_the_faults_and_the_writes() {
    let is_whole = |plan: Plan| plan.set_back_ms == 0 && plan.copied_ms.iter().all(Option::is_some);
    let (mut leaders, mut writes_checked, mut gaps) = (0, 0, 0);
    for seed in (1..=200).filter(|seed| is_whole(Plan::new(*seed))) {
        if leaders.min(writes_checked) > 3_000 && gaps >= 6 {
            return;
        }
        let (plan, recordings, writes) = record(seed);
        let analysis = Analysis::new(recordings.clone()).expect("there are records");
        let end = plan.copied_ms.iter().flatten().min().expect("all files are there") - SLACK_MS;
        let mut said = headlines(recordings);
        said.retain(|(ms, _)| *ms < end);
        let at = |ms: u64| said.iter().rfind(|(then, _)| *then <= ms).map_or("", |(_, text)| text);

        for (ms, text) in &said {
            for node in (1..=plan.nodes).filter(|node| text.contains(&format!("n{node} leads."))) {
                let is_gone = |kind| {
                    [ms.saturating_sub(SLACK_MS), *ms].iter().all(|ms| plan.has(node, kind, *ms))
                };
                assert!(
                    !is_gone(Kind::Crash) && !is_gone(Kind::Pause),
                    "seed {seed}, {ms}: {text}"
                );
                leaders += 1;
            }
        }
        for (ms, _) in writes.iter().filter(|(ms, _)| (2 * EDGE_MS..end - 2 * EDGE_MS).contains(ms))
        {
            let (before, after) = (at(ms - 2 * EDGE_MS), at(ms + 2 * EDGE_MS));
            let denies = before.starts_with("**Outage:** no write completed");
            assert!(!denies || before != after, "seed {seed}, a write at {ms}: {before}");
            writes_checked += 1;
        }
        for (from, to) in (Judge { plan: &plan, writes: &writes, analysis: &analysis }).gaps() {
            if to - from > 2 * SLACK_MS && to < end {
                let text = at(from.midpoint(to));
                let tells = text.starts_with("**Outage:**") || text.contains(". No ");
                assert!(tells, "seed {seed}, no write from {from} to {to}: {text}");
                gaps += 1;
            }
        }
    }
    panic!("too little was compared: {leaders} leaders, {writes_checked} writes, {gaps} gaps");
}

/// Writes go on, so the report would otherwise find nothing.
#[test]
fn a_removed_node_is_named_first() {
    const REMOVED: &str = "n3 was removed from the membership.";
    let faults = [fault(3, Kind::Crash, 3_000, 2_000), fault(3, Kind::Remove, 4_000, 100)];
    let recordings = record_plan(Plan { is_format_1: false, ..plan(1, &faults) }).1;
    let text = Analysis::new(recordings.clone()).expect("there are records").to_text();
    assert!(text.lines().nth(2).is_some_and(|first| first.starts_with(REMOVED)), "{text}");
    for (ms, text) in headlines(recordings).iter().filter(|(ms, _)| !(4_000..5_500).contains(ms)) {
        assert_eq!(text.contains(REMOVED), *ms > 4_000, "{ms}: {text}");
    }
}
