//! The reports of the incidents in `docs/incidents`: their facts, and the changes that they recommend.

use shardscope_sim::replay_study::{REPORT_SEEDS, ReplayStudy};
use shardscope_sim::view::ActivityKind;
use shardscope_sim::{
    MeasuredReplay, MessageKind, Options, ReplayFindings, ReplayPlan, Report, ScriptFile, Setting,
};

use crate::golden::{compare_with_golden, is_renewing};
use crate::run::{run, try_run};

const INCIDENTS: [&str; 3] = ["clients-only", "disk-hangs", "one-link"];
/// The manual shows the report of this incident.
const SAMPLE: &str = "disk-hangs";

fn read(file: &str) -> String {
    let path = format!("{}/../{file}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("it is part of the repository")
}

fn plan(incident: &str) -> ReplayPlan {
    let script = match INCIDENTS.contains(&incident) {
        true => read(&format!("docs/incidents/{incident}.txt")),
        false => crate::outages::script(incident),
    };
    ReplayPlan::from_run(&try_run(&Options::default(), &script).expect(incident))
}

/// Replays an incident with another seed, without a countermeasure and with it.
fn compare(incident: &str, name: &str) -> [MeasuredReplay; 2] {
    let plan = plan(incident);
    let measure = plan.countermeasures().into_iter().find(|measure| measure.name == name);
    let changed = plan.with_change(&measure.expect("it is offered").change).expect("it fits");
    let both = [plan, changed].map(|plan| plan.measure(8).expect("it starts"));
    assert!(both.iter().all(|replay| !replay.outcome.is_refused));
    both
}

#[test]
fn the_manual_quotes_the_sample_report_as_it_is() {
    let page = read("docs/incidents.md");
    let sample = read(&format!("docs/incidents/{SAMPLE}.md")).replace('\u{a0}', " ");
    let quotes: Vec<_> = page.lines().filter_map(|line| line.strip_prefix("> ")).collect();
    assert!(!quotes.is_empty());
    for quote in quotes {
        assert!(sample.contains(quote), "the report does not say: {quote}");
    }
}

/// A leader transfer needs a second before each crash. If the script has less, the gain may come from the delay.
#[test]
fn a_change_that_spreads_the_faults_says_so() {
    for (pause, is_spread) in [("20 ms", true), ("2 s", false)] {
        let script = format!(
            "phase 1\ncrash n1\nafter 3 s restart n1\nafter {pause} crash leader of shard_a\nwait 3 s"
        );
        let measures = ReplayPlan::from_run(&run(&Options::default(), &script)).countermeasures();
        let transfer = measures.iter().find(|measure| measure.change == "drain");
        let cost = &transfer.expect("it is offered").cost;
        assert_eq!(cost.contains("more time between the faults"), is_spread, "{cost}");
    }
}

#[test]
fn the_worked_examples_are_up_to_date_and_their_scripts_repeat_them() {
    for name in INCIDENTS {
        let folder = if name == SAMPLE { "docs/incidents" } else { "tests/golden/reports" };
        let original = run(&Options::default(), &read(&format!("docs/incidents/{name}.txt")));
        let kept = read(&format!("{folder}/{name}.md"));
        let report = Report::of(&original, &ReplayFindings::default(), None);
        // The rest of a report takes hundreds of replays, so it is regenerated only when these lines change.
        let text = report.to_markdown();
        if let Some(line) = text.lines().find(|line| !kept.contains(line)) {
            assert!(is_renewing(), "run `cargo xtask renew`: {name}.md lacks {line}");
            let whole = ReplayStudy::of(&original.recording(), REPORT_SEEDS)
                .map(|study| study.with_plan(Some(ReplayPlan::from_run(&original))))
                .and_then(|study| study.report());
            let whole = whole.expect("all replays run").to_markdown();
            compare_with_golden(&format!("../../{folder}/{name}.md"), &whole);
        }
        let script = &report.sections.last().expect("it ends with the script").code;
        assert_eq!(run(&Options::default(), script).digest(), original.digest(), "{name}");
    }
}

#[test]
fn pre_vote_prevents_the_elections_of_a_follower_without_a_link() {
    let [before, after] = compare("one-link", "pre-vote");
    assert!(before.has_false_election && before.outcome.outage_ns > 0, "{before:?}");
    assert_eq!((after.has_false_election, after.outcome.outage_ns), (false, 0));
}

#[test]
fn reads_that_ask_a_majority_are_not_stale() {
    let both = compare("clock-jump", "quorum reads");
    assert_eq!(both.map(|replay| replay.has_stale_read), [true, false]);
}

#[test]
fn an_operator_stops_the_next_node_only_once_all_copies_have_caught_up() {
    let both = compare("learner", "waiting for all replicas");
    assert_eq!(both.map(|replay| replay.outcome.is_recovered), [false, true]);
    let patient = plan("rolling-restart").with_change("catch_up").expect("it fits");
    let events = patient.replay(8).expect("it starts").events;
    assert_eq!(events.iter().filter(|event| event.text.ends_with("crashed")).count(), 3);
}

#[test]
fn nobody_is_advised_to_prepare_for_a_partition() {
    let offers =
        |incident| plan(incident).countermeasures().iter().any(|one| one.change == "drain");
    assert_eq!(["clients-only", "rolling-restart"].map(offers), [false, true]);
}

#[test]
fn half_the_timeouts_are_half_of_those_of_the_run() {
    let shorter =
        plan("clock-jump").experiments().into_iter().find(|e| e.name == "shorter timeouts");
    assert_eq!(
        shorter.expect("it fits").change,
        "heartbeat_ms = 100; election_timeout_ms = 250, 1200"
    );
}

/// With TiKV's timeouts, that takes half a minute: a replay has to wait for it.
#[test]
fn a_shard_recovers_with_the_defaults_of_each_system() {
    let crashed = run(&Options::default(), "phase 1\ncrash leader\nwait 3 s");
    let settings = Setting::all(crashed.options());
    for (system, outage_ms) in
        [("TiKV", 28_000..45_000), ("etcd", 2_900..4_500), ("OpenRaft", 400..1_200)]
    {
        let line = |setting: &Setting| {
            let there = setting.elsewhere.iter().find(|there| there.system == system)?;
            Some(format!("{} = {};", setting.name, there.default))
        };
        let change: String = settings.iter().filter_map(line).collect();
        let plan = ReplayPlan::from_run(&crashed).with_change(&change).expect("they are in range");
        let outcome = plan.measure(7).expect("it starts").outcome;
        assert!(outcome.is_recovered && outcome.violations == 0, "{system}: {outcome:?}");
        assert!(outage_ms.contains(&(outcome.outage_ns / 1_000_000)), "{system}: {outcome:?}");
    }
}

#[test]
fn a_script_may_name_an_option_that_has_its_default() {
    let check =
        |script| ScriptFile::parse(script).expect("it is right").check_run(&Options::default());
    assert_eq!(check("option pre_vote = on\noption sleep_after_ms = 0"), Ok(()));
    let refused = check("option pre_vote = off").expect_err("it differs");
    assert!(refused.reason.contains("this run has on"), "{refused}");
}

#[test]
fn a_diagram_of_a_whole_run_names_its_activities_and_says_what_is_missing() {
    let run = run(&Options::default(), "phase 3\nafter 6 s crash n1\nwait 3 s");
    let diagram = run.message_diagram(0..=run.time().as_nanos());
    let nodes = |kind| -> Vec<u16> {
        diagram.activities.iter().filter(|one| one.kind == kind).map(|one| one.node).collect()
    };
    assert_eq!(nodes(ActivityKind::Split), [1]);
    assert!(
        nodes(ActivityKind::Snapshot).contains(&4) && nodes(ActivityKind::Snapshot).contains(&5)
    );
    assert!(nodes(ActivityKind::Election).iter().any(|node| *node != 1));
    assert!(
        diagram.activities.iter().all(|one| one.to_ns > Some(one.from_ns)),
        "{:?}",
        diagram.activities
    );
    let has = |kind| diagram.messages.iter().any(|message| message.kind == kind);
    assert!(diagram.folded > 300 && has(MessageKind::Vote) && !has(MessageKind::Heartbeat));
    assert!(diagram.complete_from_ns > 0);
}
