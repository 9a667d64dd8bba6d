//! Internal limits do not change a report's conclusions, and a report claims no more than its replays show.

use shardscope_runtime::time_text::clock;
use shardscope_sim::replay_study::ReplayStudy;
use shardscope_sim::view::InterruptionKind;
use shardscope_sim::{Options, Prevention, ReplayFindings, ReplayPlan, Report};

use super::{MS, checked_run, lengths_ms, script, with_seed_where};
use crate::run::try_run;

fn report(script: &str) -> Report {
    let run = checked_run(script);
    let study = ReplayStudy::of(&run.recording(), 6).expect("it can be run");
    study.with_plan(Some(ReplayPlan::from_run(&run))).report().expect("all replays run")
}

fn text(script: &str) -> String {
    report(script).to_markdown().replace('\u{a0}', " ")
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "{part:?} is not in\n{text}"));
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_early_cause_is_found_among_many_commands() {
    assert_has(&text(&script("many-commands")), &["The cause is \"crash n1\" at 0.5"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn many_faults_do_not_push_out_one_that_lasts() {
    let run = checked_run(&script("thirteen-faults"));
    let report = Report::of(&run, &Default::default(), None);
    assert_has(&report.to_markdown(), &["| n2 crashed", "| n3 crashed"]);
    assert_has(&report.sections[1].picture, &["n2 crashed"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn lost_disks_are_causes_and_stay_lost() {
    let text = text(&script("lost-disks"));
    let expected = [
        "\"lose_disk n2\" at 1.0",
        "are both needed.",
        "lost all its data, for good",
        "n2 and n3 have lost their data",
        "It uses \"crash n2\" instead of \"lose_disk n2\"",
        "did not end within 1",
    ];
    assert_has(&text, &expected);
    let view = checked_run(&script("lost-disks")).view();
    let headline = view.captions.last().expect("there is a headline");
    assert_has(&headline.details, &["cannot recover by itself"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_leader_hands_over_to_a_healthy_follower() {
    let plan = ReplayPlan::from_run(&checked_run(&script("transfer-to-a-sick-follower")));
    let outcome = plan.with_change("drain").and_then(|plan| plan.replay(8)).expect("it runs");
    assert!((1..50 * MS).contains(&outcome.outage_ns), "{outcome:?}");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_option_can_be_a_cause_and_a_repair_cannot() {
    let script = "option pre_vote = off\nwait 1 s\ncut n1 n3\nafter 5 s heal\nwait 4 s";
    // A report does not look for the causes of a brief election.
    let is_long = |ms: &u64| *ms >= 300;
    let script = &with_seed_where(script, |run| {
        lengths_ms(run, InterruptionKind::NoLeader).iter().any(is_long)
    });
    let expected = [
        "\"option pre_vote = off\" and \"cut n1 n3\" at 1.000 s are both needed.",
        "It leaves out: option pre_vote",
    ];
    assert_has(&text(script), &expected);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn other_timing_is_no_cure_for_a_stale_read() {
    let run = try_run(&Options::default(), &script("clock-jump")).expect("no command is refused");
    let study = ReplayStudy::of(&run.recording(), 10);
    let text = study.and_then(|study| study.report()).expect("all replays run").to_markdown();
    assert_has(&text, &["\"quorum reads\" helps most", "Only quorum reads rule out stale reads"]);
}

/// Given an idle cluster that has no leader for seconds, when a later write waits briefly, then replays count the longer time.
/// If an idle cluster has no leader for seconds, and a later write waits only briefly, replays count the longer time.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_short_outage_does_not_hide_a_long_time_without_a_leader() {
    let script = "phase 2\nload off\nafter 1 s crash n1\nafter 500 ms crash n2\nafter 4 s restart n2\nafter 4 s write 17 4\nwait 2 s";
    let expected = [
        "Its keys had a leader all the time",
        "The longest time without a working leader (keys ",
        "The cause is \"crash n1\"",
        "came later, and prolonged the outage",
        "\"five replicas\" helps most",
    ];
    let text = text(script);
    assert_has(&text, &expected);
    let (_, row) = text.split_once("| unchanged | ").expect(&text);
    let median_s = row.split_once(" s |").and_then(|(number, _)| number.parse::<f64>().ok());
    // The quorum is back after 4.5 s, and the only write comes after 8.5 s.
    assert!(median_s.is_some_and(|median_s| (4.5..8.5).contains(&median_s)), "{text}");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn refused_work_and_new_leaders_are_among_the_events() {
    let script = "phase 1\nafter 1 s slow_link n1 n3 by_ns=400ms\nafter 1 s transfer_leader shard_a n3\nafter 3 s crash n1\nwait 5 s";
    let text = Report::of(&checked_run(script), &Default::default(), None).to_markdown();
    assert_has(&text, &["refused to transfer leadership to n3", "leads shard_a in term 2"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_change_that_no_seed_can_run_is_refused_with_the_reason() {
    let study =
        ReplayStudy::of(&checked_run("load on\nafter 1 s crash n1\nwait 3 s").recording(), 2);
    let study = study.expect("it can be run");
    let error = study.what_if("crash n9").expect_err("there is no n9");
    assert_has(&error, &["no seed gets through the script", "n9"]);
    let plan = ReplayPlan::from_run(&checked_run("after 1 s crash n1")).with_change("crash n9");
    let after = vec![plan.and_then(|plan| plan.measure(7)).expect("it runs")];
    let tried = Prevention { measure: Default::default(), before: vec![Default::default()], after };
    let findings = ReplayFindings { preventions: vec![tried], ..Default::default() };
    let text = Report::of(&checked_run("wait 1 s"), &findings, None).to_markdown();
    assert_has(&text, &["the script stopped in 1 seed, first with this error: ", "n9"]);
}

/// Given a cluster that would replace a lost replica, if only placement were running.
#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn an_option_that_protects_does_not_hide_a_cause() {
    let script = "option read_from = follower\noption replace_after_ms = 2000\nload on\nat 1 s crash_placement\nat 1500 ms lose_disk n3\nat 7 s crash n1\nwait 3 s";
    assert_has(
        &text(script),
        &["\"crash_placement\" at 1.000 s, \"lose_disk n3\"", "are all needed"],
    );
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_fault_after_the_failure_is_not_its_cause() {
    let script = "load on\nat 1 s crash n1\nat 1200 ms crash n2\nat 3500 ms restart n2\nat 7 s restart n1\nat 8 s pause leader for 3 s\nwait 1 s";
    let text = text(script);
    assert_has(&text, &["\"crash n1\" at 1.000 s", "Faults after its end are left out"]);
    // It begins with the last acknowledgement, which can be just before or after the crash.
    let is_about = |second| text.contains(&format!("the outage that began at {second}"));
    assert!(is_about("0.9") || is_about("1.0"), "{text}");
    assert!(!text.contains("| \"pause"), "{text}");
}

/// In a rolling restart, a node also leads the shards that it has taken over.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn each_node_hands_over_what_it_leads_in_the_replay() {
    for (shards, gap) in [(3, "2 s"), (1, "300 ms")] {
        let stops = format!(
            "after 1 s crash n1 for 1 s\nafter {gap} crash n2 for 1 s\nafter {gap} crash n3 for 1 s"
        );
        let plan = ReplayPlan::from_run(&checked_run(&format!(
            "option initial_shards = {shards}\nload on\n{stops}\nwait 3 s"
        )));
        for seed in 7..10 {
            let outcome =
                plan.with_change("drain").and_then(|plan| plan.replay(seed)).expect("it runs");
            assert!(!outcome.is_refused && outcome.outage_ns < 1_000 * MS, "{gap}: {outcome:?}");
        }
    }
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_earlier_outage_does_not_stand_in_for_the_longest_one() {
    let script = "load on\nat 1 s crash n1\nat 4 s restart n1\nat 5 s pause leader\nwait 4 s";
    let text = text(&format!("option write_percent = 100\n{script}"));
    // Either outage can be the longer one.
    assert_has(&text, &["The cause is \""]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_leader_that_steps_down_after_it_was_replaced_is_no_new_failure() {
    let run = checked_run("load on\nafter 1 s pause n1\nisolate n1\nafter 4 s resume n1\nwait 4 s");
    let text = Report::of(&run, &Default::default(), None).to_markdown();
    assert_has(&text, &["n1 stepped down as leader of shard_a; n", "had already replaced it"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_title_names_the_earlier_of_two_failures_first() {
    let run = checked_run("load on\nafter 1 s crash n1\nafter 4 s crash leader\nwait 3 s");
    let title = Report::of(&run, &Default::default(), None).title;
    let (first, second) = title.split_once(". ").expect("two findings");
    assert!(!first.contains("since") && second.contains("since"), "{title}");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_change_can_be_named_as_in_the_report() {
    let script = "load on\nafter 1 s crash n2\nafter 1 s crash n3\nwait 1 s";
    let study = ReplayStudy::of(&checked_run(script).recording(), 2).expect("it can be run");
    let text = study.what_if("five replicas").expect("it is a row of the report");
    assert_has(&text, &["five replicas, 2 seeds: median outage none"]);
}

/// A follower answers the retry of the write.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_write_without_a_working_leader_proves_nothing_about_the_next_shard() {
    let run = checked_run(
        "at 1 s split shard_a 101\nat 1500 ms read 5\nat 2 s hold_apply n1 shard_a\nhold_apply n1 shard_b\nafter 10 ms write 5 1\nwait 1100 ms",
    );
    let right = run.interruptions().into_iter().rfind(|one| one.last == 200);
    assert_eq!(right.map(|one| (one.first, one.from_ns)), Some((101, 2_000 * MS)));
}

/// Without the merge, the crash stops only shard_a.
#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_outage_of_other_keys_does_not_stand_in_for_the_longest_one() {
    let script = "phase 2\ntransfer_leader shard_b n2\nafter 300 ms merge shard_a shard_b\nwhen shard_frozen crash n1\nwait 4 s";
    let script = &with_seed_where(script, |run| {
        let now = run.time().as_nanos();
        let outages =
            run.interruptions().into_iter().filter(|one| one.kind == InterruptionKind::Outage);
        outages.max_by_key(|one| one.lasted_ns(now)).is_some_and(|longest| longest.first == 101)
    });
    let recording = checked_run(script).recording();
    let [merge, crash] = recording.commands.last_chunk().expect("it ends with these commands");
    let [merge, crash] = [merge, crash].map(|timed| clock(timed.time_ns).replace('\u{a0}', " "));
    let cause =
        format!("\"merge shard_a shard_b\" at {merge} and \"crash n1\" at {crash} are both needed");
    assert_has(&text(script), &["Only keys 101–200 count.", "n2 thawed shard_b", &cause]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn an_outage_that_lasts_is_not_judged_by_the_length_of_an_earlier_one() {
    let script = "option clients = 2\nload on\nat 1 s hold_disk n2\nhold_disk n3 for 6 s\nrelease_disk n2\n\
                  at 12 s pause leader\nwait 600 ms";
    let study = ReplayStudy::of(&checked_run(script).recording(), 2).expect("it can be run");
    let search = study.search_causes().expect("all replays run").expect("there is an outage");
    let causes: Vec<_> = search.causes().iter().map(|cause| cause.removal.time_ns).collect();
    assert_eq!(causes, [12_000 * MS], "{search:?}");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn options_that_recordings_leave_out_by_default_can_be_causes() {
    let options =
        ["option auto_merge = on", "option pre_vote = off", "option sleep_after_ms = 2000"];
    for option in options {
        let plan = ReplayPlan::from_run(&checked_run(&format!("{option}\nwait 10 ms")));
        let [removal] = &plan.removals()[..] else { panic!("{option} cannot be reset") };
        let (reset, _) = plan.with_change(&removal.change).expect(option).for_seed(1);
        assert_eq!(reset, shardscope_sim::Options::seeded(1), "{option}");
    }
}

#[test]
#[ignore = "long: runs with `cargo xtask test --ci`"]
fn a_change_can_name_the_shard_of_a_recent_split() {
    let plan =
        ReplayPlan::from_run(&checked_run("at 1 s split shard_a 101\nat 2 s crash n3\nwait 1 s"));
    let outcome = plan.with_change("move shard_b n1 n2 n4").and_then(|plan| plan.replay(7));
    assert!(!outcome.expect("it runs").is_refused);
}
