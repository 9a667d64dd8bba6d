//! A replay does what the script says, and a report says what a replay has left undone.

use std::time::Duration;

use shardscope_sim::{Options, Prevention, ReplayFindings, ReplayPlan, Report, Run, Simulation};

use crate::run::run;

const MERGE: &str = "option initial_shards = 2\nload on\nafter 1 s merge shard_a shard_b\n";
const POWER_CUT: &str = "when merge_applied crash n1\ncrash n2\ncrash n3\ncrash_placement\nafter 1 s restart n2\nrestart n3\nwait 4 s";

/// The commands that a replay gives, compared with those of the script itself.
fn assert_same_commands(plan: &ReplayPlan, script: &str) {
    for seed in 1..=4 {
        let (options, steps) = plan.for_seed(seed);
        let mut replay = Simulation::new(&options).expect("the options are valid");
        steps.run(&mut replay, Duration::from_secs(30)).expect("no command is refused");
        let own = run(&Options::default(), &format!("option seed = {seed}\n{script}"));
        assert_eq!(replay.recording().commands, own.recording().commands, "seed {seed}: {script}");
    }
}

#[test]
fn a_replay_names_nodes_and_waits_for_events_as_its_script_does() {
    for script in [
        &format!("{MERGE}{POWER_CUT}"),
        &format!(
            "{MERGE}when shard_frozen\nwhen merge_proposed\nafter 3 ms crash n3\nwait 2 s\nrestart n3\nwhen role_changed heal"
        ),
        "after 1 s crash n1 for 4 s\nafter 1 s pause n2\nresume n2\npause n3\nresume n3",
        "after 1 s crash leader for 4 s\nafter 1 s crash leader",
        "phase 2\nmove shard_a n1 n2 n4\nwhen snapshot_installed crash n4",
    ] {
        assert_same_commands(&ReplayPlan::from_run(&run(&Options::default(), script)), script);
    }
}

#[test]
fn without_the_balancer_a_crash_still_hits_the_named_node() {
    let script = "option nodes = 3\noption initial_shards = 3\nafter 2 s transfer_leader shard_a n2\nafter 35 s crash n1\nwait 3 s";
    let plan =
        ReplayPlan::from_run(&run(&Options::default(), &format!("option balance = on\n{script}")));
    assert_same_commands(&plan.with_change("balance = off").expect("it is an option"), script);
}

/// A recording does not say how its commands were chosen, so its replays follow the leaders.
#[test]
fn all_seeds_count_although_a_shard_was_absorbed() {
    let run = run(&Options::default(), &format!("{MERGE}{POWER_CUT}"));
    let recorded = Run::replay(&run.recording()).expect("it can be run").into_simulation();
    let without_merge =
        ReplayPlan::from_run(&run).with_change("without 2").expect("there is such a command");
    for plan in [ReplayPlan::from_run(&recorded), without_merge] {
        (1..=6).for_each(|seed| assert_eq!(plan.refusal(seed), None));
    }
    let text = Report::of(&run, &ReplayFindings::default(), None).to_markdown();
    assert!(!text.contains("began during a merge"), "{text}");
}

#[test]
fn a_row_says_that_a_requested_change_did_not_happen() {
    for (command, change) in [
        ("merge shard_a shard_b", "hold_disk n3"),
        ("move shard_a voters n1 n2 n4", "hold_disk n4"),
        ("split shard_a 50", "hold_disk n2; hold_disk n3"),
        ("drain n3", "voters = 5"),
    ] {
        let run = run(
            &Options::default(),
            &format!("option initial_shards = 2\nafter 2 s {command}\nwait 5 s"),
        );
        let replays = |change| {
            vec![
                ReplayPlan::from_run(&run)
                    .with_change(change)
                    .and_then(|plan| plan.measure(1))
                    .expect("it runs"),
            ]
        };
        let tried =
            Prevention { measure: Default::default(), before: replays(""), after: replays(change) };
        let findings = ReplayFindings { preventions: vec![tried], ..Default::default() };
        let text = Report::of(&run, &findings, None).to_markdown().replace('\\', "");
        assert_eq!(
            text.matches(&format!("\"{command}\" was not completed in 1 run")).count(),
            1,
            "{text}"
        );
    }
}

#[test]
fn replicas_are_added_before_a_drain() {
    let run = run(&Options::default(), "load on\nafter 1 s drain n3\nafter 2 s crash n1\nwait 1 s");
    let plan = ReplayPlan::from_run(&run).with_change("first move shard_a n1 n2 n3 n4 n5");
    assert!(!plan.and_then(|plan| plan.replay(7)).expect("it runs").is_refused);
}

#[test]
fn five_replicas_need_no_names_of_shards_that_placement_has_split() {
    let run = run(
        &Options::default(),
        "option shard_keys_max = 60\nload on\nafter 3 s crash n1\nwait 3 s",
    );
    let plan = ReplayPlan::from_run(&run);
    let five = plan.experiments().into_iter().find(|it| it.question.contains("five replicas"));
    let plan = plan.with_change(&five.expect("it is offered").change).expect("it is valid");
    assert!((1..=4).all(|seed| !plan.replay(seed).expect("it runs").is_refused));
}
