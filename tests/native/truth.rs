//! The page's statements are true, even in runs that no built-in scenario covers.

use std::time::Duration;

use shardscope_runtime::time_text::span;
use shardscope_sim::view::{Interruption, InterruptionKind, Obstacle, Outage, Statement, View};
use shardscope_sim::{
    Event, EventKind, Options, Recording, ReplayComparison, ReplayOutcome, ReplayPlan,
    ReplaySummary, Scenario, Script, Simulation,
};
use shardscope_tests::sentences::check_sentences;

use crate::run::{run, try_run};

const LIMIT: Duration = Duration::from_secs(30);
const MS: u64 = 1_000_000;
const SEEDS: [u64; 3] = [7, 8, 21];

/// The headline without its markup, and its statement.
fn headline(view: &View) -> (String, Option<&Statement>) {
    let shown = view.captions.iter().filter(|caption| caption.shown_ns.is_some());
    let newest = shown.max_by_key(|caption| caption.shown_ns).expect("there is a headline");
    (newest.text.replace("**", ""), newest.statement.as_ref())
}

/// The inspector's explanation of why a shard is not writable.
fn why(view: &View) -> &str {
    let why = view
        .explanations
        .iter()
        .find(|why| why.question == "Why is shard_a unavailable for writes?");
    &why.expect("it is asked").answer
}

fn outcomes(plan: &ReplayPlan) -> Vec<ReplayOutcome> {
    (7..17).map(|seed| plan.replay(seed).expect("valid options")).collect()
}

/// Given a link that is cut for five seconds, and a leader that steps down after the link heals: every panel reports
/// only the time in which keys were unwritable.
#[test]
fn an_outage_is_never_counted_across_a_time_in_which_keys_could_be_written() {
    for seed in SEEDS {
        let run = run(
            &Options::seeded(seed),
            "phase 1; wait 1 s; cut n1 n3; cut n3 n1; after 2 s elect n3 shard_a; after 2 s elect n3 \
             shard_a; after 1 s heal; wait 4 s",
        );
        let view = run.view();
        let longest_ns = view.shards[0].longest_gap_ns;
        assert!((200 * MS..3_000 * MS).contains(&longest_ns), "seed {seed}: {longest_ns}");
        let (said, statement) = headline(&view);
        let Some(Statement::WasNotWritable { longest_ns: stated, deposed_by, .. }) = statement
        else {
            panic!("seed {seed}: {said}");
        };
        assert_eq!((*stated, *deposed_by), (longest_ns, Some(3)), "seed {seed}: {said}");
        assert_eq!(run.outcome().outage_ns, longest_ns);
        assert_eq!(run.outcome_view().longest_outage_ns, Some(longest_ns));
        assert_eq!(ReplayOutcome::of(&run, 0).outage_ns, longest_ns);
        assert_eq!(view.incidents.last().and_then(|fault| fault.outage_ns), Some(longest_ns));
    }
}

/// If a stale read comes long after the last fault, replays run long enough to reproduce it.
#[test]
fn replays_find_the_violation_of_the_run() {
    let script = "write 42 1; wait 100 ms; set_clock n2 offset_ns=5s drift_ppm=0; set_clock n3 \
                  offset_ns=5s drift_ppm=0; isolate n1; wait 50 ms; write 42 2; wait 1500 ms; read \
                  42; wait 3 s";
    let options = Scenario::named("stale-lease-read").expect("it is built in").options(7);
    let run = try_run(&options, script).expect("no command is refused");
    assert!(!run.violations().is_empty());
    let summary = ReplaySummary::of(outcomes(&ReplayPlan::from_run(&run)).iter());
    assert_eq!((summary.counted, summary.violated), (10, 10));
}

/// Two full disks block writes until the end of the run, and every panel gives the reason.
#[test]
fn an_outage_that_does_not_end_has_a_cause_and_no_length() {
    for seed in SEEDS {
        let run = run(
            &Options::seeded(seed),
            "phase 1; wait 500 ms; fill_disk n2; fill_disk n3; wait 6 s",
        );
        let view = run.view();
        let (said, statement) = headline(&view);
        assert_eq!(said, "Keys 1–200 cannot be written: the disks of n2 and n3 are full.");
        let obstacle = match statement {
            Some(Statement::NotWritable { obstacle, .. }) => obstacle,
            _ => panic!("{statement:?}"),
        };
        assert!(matches!(obstacle, Obstacle::NoQuorum { needed: 2, .. }), "{obstacle:?}");
        assert!(why(&view).ends_with("the disks of n2 and n3 are full."), "{}", why(&view));
        let outage = run.outages().last().copied().expect("keys cannot be written");
        assert_eq!((outage.length_ns(), outage.first, outage.last), (None, 1, 200));
        assert_eq!(run.outcome_view().unwritable_since_ns, Some(outage.from_ns));
        assert_eq!(view.incidents.len(), 2, "both disks are faults");
        let summary = ReplaySummary::of(outcomes(&ReplayPlan::from_run(&run)).iter());
        assert_eq!((summary.unrecovered, summary.longest_ns), (10, None));
    }
}

/// Given a rolling restart during a split, when each leader hands over before it stops, then no outage lasts as long as
/// an election.
#[test]
fn handing_over_before_each_stop_avoids_the_outage() {
    let script = "phase 1; wait 500 ms; crash n3; after 300 ms split shard_a 101; after 300 ms restart n3; \
                  after 20 ms crash n2; after 600 ms restart n2; after 20 ms crash n1; after 600 ms restart \
                  n1; wait 5 s";
    let mut runs = (7..=20).map(|seed| run(&Options::seeded(seed), script));
    let run = runs
        .find(|run| {
            headline(&run.view()).0.starts_with("Keys 1–200 could not be written for up to 1.")
        })
        .expect("with most seeds, both shards wait for an election");
    let plan = ReplayPlan::from_run(&run);
    let experiments = plan.experiments();
    let advice = experiments.iter().find(|e| e.name == "a leader transfer first").expect("it fits");
    let changed = plan.with_change(&advice.change).expect("a valid change");
    let compared = ReplayComparison::between(&outcomes(&plan), &outcomes(&changed));
    assert_eq!((compared.faster, compared.slower, compared.after.refused), (10, 0, 0));
    assert!(compared.before.median_ns > Some(1_000 * MS), "{compared:?}");
    // The new shard still waits for n3, which has just restarted, when n2 stops.
    assert!(compared.after.median_ns < Some(500 * MS), "{compared:?}");
}

/// A leader whose disk is stuck hands over, and the page still shows the keys of its replica.
#[test]
fn a_replica_on_a_stuck_disk_keeps_its_data() {
    // With some seeds the handover takes so long that the headline is about that outage.
    let mut runs = (1..=20)
        .map(|seed| run(&Options::seeded(seed), "phase 1; wait 1 s; hold_disk n1; wait 6 s"));
    let is_outage = |one: &Interruption| one.kind == InterruptionKind::Outage;
    let view = runs.find(|run| !run.interruptions().iter().any(is_outage)).expect("brief").view();
    let replica = view.replicas.iter().find(|r| r.node == 1).expect("it is on the disk");
    assert!(replica.keys == 200 && replica.range == Some((1, 200)), "{replica:?}");
    assert!(
        !view.explanations.iter().any(|why| why.question.contains("Why may n1")),
        "{:?}",
        view.explanations
    );
    assert_eq!(headline(&view).0, "The disk of n1 is stuck. Writes still succeed.");
}

/// If all nodes of a shard are down, the page still shows the shard, and says that its keys are unwritable.
#[test]
fn a_shard_does_not_vanish_with_its_nodes() {
    let view = run(
        &Options::seeded(7),
        "phase 1; phase 2; phase 3; phase 4; after 500 ms crash n4; crash n5; wait 500 ms",
    )
    .view();
    assert_eq!(
        view.shards.iter().map(|s| s.name.as_str()).collect::<Vec<_>>(),
        ["shard_a", "shard_b"]
    );
    let (said, _) = headline(&view);
    assert_eq!(said, "Keys 101–200 cannot be written: n4 and n5 are down.");
}

/// The headline names faults that affect no client, and does not describe the leader as "cut off".
#[test]
fn a_harmless_fault_is_named_for_what_it_is() {
    let said = |script: &str| {
        headline(&run(&Options::seeded(7), &format!("phase 1; wait 500 ms; {script}")).view()).0
    };
    assert_eq!(
        said("cut n1 n3; cut n3 n1; wait 1 s"),
        "n1 and n3 cannot reach each other. Writes still succeed."
    );
    let (slow, lossy) = ("slow_link n1 n3 by_ns=5ms", "lossy_link n1 n3 loss_permille=100");
    assert_eq!(
        said(&format!("{lossy} for 1 s; wait 1 s")),
        "The link from n1 to n3 is healthy again."
    );
    for (lasts, ends) in [(slow, lossy), (lossy, slow)] {
        assert_eq!(
            said(&format!("{lasts}; {ends} for 1 s; wait 1 s")),
            "The link from n1 to n3 is slow or lossy. Writes still succeed."
        );
    }
    assert_eq!(said("crash n3; wait 1 s"), "n3 is down, and no client has to wait for it.");
    assert_eq!(
        said("phase 2; phase 3; after 300 ms crash n4; after 300 ms phase 4; at 9 s write 1 1"),
        "n4 is down, and this phase waits for it. Writes still succeed."
    );
    assert_eq!(
        said("cut n1 n2; after 1 s cut n2 n3; after 100 ms heal; wait 1 s"),
        "2 links work again."
    );
    assert_eq!(said("crash n3; wait 1 s; restart n3; wait 2 s"), "n3 is back.");
    assert_eq!(
        said("crash n1; wait 5 s; restart n1; when snapshot_installed on n1; wait 500 ms"),
        "n1 is back."
    );
    assert_eq!(
        said("cut_off node=n1 from=clients; wait 1 s; crash n5; wait 1 s"),
        "Clients cannot reach n1, which leads."
    );
    assert_eq!(
        said("crash_placement; wait 1 s"),
        "Placement is down: no shard is split or moved until it is back."
    );
}

/// Given a crash that stops one of two shards: a client that was served before the crash counts towards neither the
/// latency nor the load of the other shard.
#[test]
fn one_latency_is_measured_everywhere() {
    let script = "phase 1; phase 2; phase 3; phase 4; wait 2 s";
    let view = run(&Options::seeded(7), script).view();
    let (first, last) = (&view.phase.costs[0], &view.phase.costs[3]);
    let slowest = view.shards.iter().map(|shard| shard.latency_ns).max().expect("two shards");
    assert!(last.latency_ns <= slowest && slowest < first.latency_ns, "{first:?} {last:?}");
    let before = run(&Options::seeded(7), "phase 1").view();
    assert_eq!(before.shards[0].latency_ns, first.latency_ns, "the same number before and after");
}

#[test]
fn an_outage_has_one_definition() {
    let run = run(&Options::seeded(7), "phase 1; wait 500 ms; crash n1; wait 5 s");
    let outages = run.outages();
    let failures: Vec<&Outage> =
        outages.iter().filter(|outage| !outage.is_handover(run.time().as_nanos())).collect();
    let [outage] = failures[..] else { panic!("{outages:?}") };
    assert_eq!(Some(run.outcome().outage_ns), outage.length_ns());
    assert_eq!(run.summary().outages, [(1, 200, run.outcome().outage_ns)]);
    let recording: Recording = run.recording();
    check_sentences(&recording, 20).assert_passed(600, "a crash");
}

/// Of several simultaneous faults, only those that could have caused an outage are blamed for it.
#[test]
fn an_outage_is_blamed_on_a_fault_that_can_have_caused_it() {
    let hit = |script: &str| -> Vec<(String, Option<(u64, u64)>)> {
        let view = run(&Options::seeded(7), script).view();
        view.incidents.into_iter().map(|incident| (incident.text, incident.affected_keys)).collect()
    };
    let [placement, n1] = &hit("phase 1; crash_placement; crash n1; wait 3 s")[..] else {
        panic!("two faults");
    };
    assert_eq!((placement.1, n1.1), (None, Some((1, 200))));
    // n1 leads shard_a, and only n4 and n5 have replicas of shard_b.
    let [n1, n4] = &hit("phase 4; crash n1; crash n4; wait 3 s")[..] else { panic!("two faults") };
    assert_eq!((n1.1, n4.1), (Some((1, 100)), Some((101, 200))));
    let [disk, clients, pause] = &hit(
        "phase 1; slow_disk n3 flush_latency_ns=50ms; cut_off n2 from=clients; pause n1; wait 1 s",
    )[..] else {
        panic!("three faults");
    };
    assert_eq!((disk.1, clients.1, pause.1), (None, None, Some((1, 200))));
}

/// If links are so lossy that no request succeeds, the headline does not call the fault harmless.
#[test]
fn a_shard_that_answers_nobody_is_not_called_writable() {
    let lossy =
        |to| format!("lossy_link n1 {to} loss_permille=800 duplicate_permille=100 reorder_ns=5ms");
    let script = format!("phase 1; {}; {}; wait 5 s", lossy("n2"), lossy("n3"));
    let mut views = (1..=20).map(|seed| run(&Options::seeded(seed), &script).view());
    let view = views.find(|view| view.shards[0].ops_per_second == 0);
    let (said, _) = headline(&view.expect("with most seeds, no request succeeds"));
    assert!(said.contains("cannot be written"), "{said}");
}

/// The short pause of a forced election is blamed neither on a wrong clock nor on a fault that has ended.
#[test]
fn an_ordered_election_is_nobodys_fault() {
    for fault in
        ["set_clock n2 offset_ns=2s drift_ppm=0", "crash n2; after 1 s restart n2; wait 1 s"]
    {
        for seed in SEEDS {
            let script =
                format!("phase 1; wait 1 s; {fault}; elect follower of shard_a shard_a; wait 3 s");
            let run = run(&Options::seeded(seed), &script);
            let outage = run.outages().last().copied().expect("the leader steps down");
            assert!(outage.ordered_ns.is_some(), "{fault}, seed {seed}: {outage:?}");
            for incident in run.view().incidents {
                assert_eq!(incident.outage_ns, None, "{fault}, seed {seed}: {incident:?}");
            }
        }
    }
}

/// If several faults together cost the quorum, each is blamed for the outage, even one that began when the keys were
/// already unwritable.
#[test]
fn an_outage_belongs_to_all_faults_that_left_no_majority() {
    for script in [
        "hold_disk n2; after 500 ms crash n3; after 3 s release_disk n2; wait 4 s",
        "crash n1; after 100 ms crash n2; after 5 s restart n1; wait 4 s",
    ] {
        for seed in SEEDS {
            let view =
                run(&Options::seeded(seed), &format!("phase 1; wait 500 ms; {script}")).view();
            let outages: Vec<Option<u64>> = view.incidents.iter().map(|i| i.outage_ns).collect();
            assert!(outages[0] > Some(2_000 * MS), "{script}, seed {seed}: {outages:?}");
            assert_eq!(outages, [outages[0]; 2], "{script}, seed {seed}");
        }
    }
}

/// If a leader freezes and then its successor does, a quorum is up throughout. No client counts as late, because each
/// of the two elections gets the full time limit.
#[test]
fn two_elections_in_a_row_are_no_violation() {
    let script = "phase 1; wait 500 ms; pause n1; after 2 s resume n1; after 100 ms pause n2; after 2 s \
                  resume n2; wait 3 s";
    for seed in 1..=8 {
        assert_eq!(run(&Options::seeded(seed), script).violations(), [], "seed {seed}");
    }
}

/// If a fault comes at the very end of a phase, replays wait for the end of the phase only once, and all of them count.
#[test]
fn replays_of_a_fault_at_the_end_of_a_phase_count() {
    let run = run(
        &Options::seeded(7),
        "phase 1; wait 500 ms; phase 2; crash n1; after 200 ms restart n1; after 1 s pause n2; wait 1 s",
    );
    let summary = ReplaySummary::of(outcomes(&ReplayPlan::from_run(&run)).iter());
    assert_eq!((summary.counted, summary.refused), (10, 0));
}

#[test]
fn a_replay_that_does_not_count_names_the_refused_command() {
    let plan = ReplayPlan::from_run(&run(&Options::seeded(7), "phase 1; crash n5; wait 100 ms"));
    let plan = ReplayPlan::from_text(&plan.to_text().replace("crash", "restart")).expect("valid");
    let outcome = plan.replay(8).expect("valid options");
    let last = &outcome.events.last().expect("there are events").text;
    assert!(outcome.is_refused && last.contains("restart n5"), "{last}");
}

/// If the leader crashes at the moment of a split, the outage that follows is blamed on the crash.
#[test]
fn a_crash_during_a_split_has_an_outage() {
    let scenario = Scenario::named("crash-in-split").expect("it is built in");
    for seed in SEEDS {
        let mut run = Simulation::new(&scenario.options(seed)).expect("valid options");
        let script = Script::parse(scenario.script()).expect("it can be read");
        script.run(&mut run, LIMIT).expect("no command is refused");
        let view = run.view();
        let longest_ns = view.shards.iter().map(|shard| shard.longest_gap_ns).max();
        assert!(longest_ns > Some(1_000 * MS), "seed {seed}: {longest_ns:?}");
        assert_eq!(view.incidents[0].outage_ns, longest_ns, "seed {seed}");
    }
}

/// If a raft waits for its disk while its state machine keeps applying, the page shows the current applied index.
#[test]
fn the_applied_index_is_shown_while_a_raft_waits_for_its_disk() {
    let script = "phase 1; hold_apply n3 shard_a; wait 300 ms; hold_disk n3; elect n3 shard_a; wait 10 ms; release_apply n3 shard_a; wait 10 ms";
    let run = run(&Options::seeded(7), script);
    let applied = |event: &Event| match event.kind {
        EventKind::Applied { node, index, .. } if node.0 == 3 => Some(index),
        _ => None,
    };
    let last = crate::single_client::events_since(&run, 0).iter().filter_map(applied).max();
    let shown = run.view().replicas.iter().find(|replica| replica.node == 3).map(|r| r.applied);
    assert_eq!(shown, last);
}

/// A leader that loses a split in a crash and restarts at once lacks the new shard, but is not shown as faulty.
#[test]
fn a_node_that_has_yet_to_apply_a_split_is_not_called_faulty() {
    let run = run(
        &Options::seeded(7),
        "phase 1; hold_disk n1; split shard_a 2; wait 40 ms; crash n1; release_disk n1; restart n1; wait 600 ms",
    );
    let (said, _) = headline(&run.view());
    assert_eq!(said, "Keys 1–200 cannot be written until shard_a and shard_b have leaders.");
}

#[test]
fn a_learner_that_is_to_stay_one_is_promised_no_vote() {
    let run = run(
        &Options::seeded(7),
        "load on; slow_link n1 n4 by_ns=600ms; move shard_a n1 n2 n3 learners n4; wait 10 s",
    );
    let note = run.view().placement_note;
    assert!(note.contains("the move continues once it has caught up"), "{note}");
}

/// A leader that steps down starts its raft again, and must wait for its disk first.
#[test]
fn a_shard_is_shown_while_its_only_replica_cannot_start() {
    let run = run(
        &Options::seeded(7),
        "load on; wait 1 s; hold_disk n1; wait 20 ms; lose_disk n2; lose_disk n3; wait 4 s",
    );
    assert_eq!(run.view().shards.len(), 1);
}

#[test]
fn a_frozen_shard_is_not_said_to_have_lacked_a_leader() {
    let script = "wait 100 ms; merge shard_a shard_b; when merge_proposed crash n3; wait 3 s";
    let (say, _) =
        headline(&run(&Options { initial_shards: 2, ..Options::seeded(7) }, script).view());
    assert!(say.starts_with("Keys 101–200 were held up by a merge for"), "{say}");
}

/// A write that begins late measures only the end of the time in which the page has shown the keys as unavailable.
#[test]
fn the_headline_names_the_longest_time_in_which_keys_were_unavailable() {
    let run = run(&Options::seeded(7), "wait 100 ms; crash n1; wait 1 s; write 7 1; wait 4 s");
    let (say, _) = headline(&run.view());
    let [measured, inferred] = run.interruptions()[..] else { panic!("{:?}", run.interruptions()) };
    let [measured, inferred] = [measured, inferred].map(|one| span(one.lasted_ns(0)));
    assert!(say.contains(&format!("could not be written for {measured}")), "{say}");
    assert!(say.ends_with(&format!("were unavailable for {inferred} in all.")), "{say}");
}

#[test]
fn a_short_phase_has_the_throughput_that_the_scene_showed() {
    let shown: u32 = run(&Options::seeded(7), "phase 3")
        .view()
        .shards
        .iter()
        .map(|shard| shard.ops_per_second)
        .sum();
    assert_eq!(
        run(&Options::seeded(7), "phase 4").view().phase.costs[2].operations_per_second,
        u64::from(shown)
    );
}
