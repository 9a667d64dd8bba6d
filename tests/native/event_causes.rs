//! Events are traced back to the command or timeout that started them.

use std::time::Duration;

use shardscope_engine::cluster::{CAUSES_MAX, SimulatedCluster as _};
use shardscope_sim::{Budget, Event, EventKind, MessageKind, Options, Script, Simulation};

use crate::run::{continue_with, try_run};

/// Runs a script, and gives its last command time to take effect.
fn run_and_wait(options: &Options, script: &str) -> Simulation {
    let mut run = try_run(options, script).expect(script);
    run.advance(Duration::from_millis(100), Budget::UNBOUNDED);
    run
}

/// All events that the run still keeps.
fn kept_events(run: &Simulation) -> Vec<Event> {
    run.log().trace().since(0, usize::MAX)
}

fn causes(run: &Simulation, event: &Event) -> Vec<String> {
    run.causes_of(event.seq).into_iter().map(|cause| cause.text).collect()
}

/// Given a leader that steps down because another node has campaigned, then the chain names the campaign and
/// the command that caused it.
#[test]
fn a_step_down_leads_to_the_higher_term() {
    let script = "phase 1; wait 1 s; cut n1 n3; cut n3 n1; after 2 s elect n3 shard_a; after 2 s elect n3 \
                  shard_a; after 1 s heal; wait 1 s";
    for seed in [7, 8, 9] {
        let run = run_and_wait(&Options::seeded(seed), script);
        let is_step_down = |event: &&Event| {
            event.time.as_nanos() > 1_000_000_000
                && event.kind.to_string().starts_with("n1 is a follower of shard_a")
        };
        let events = kept_events(&run);
        let event = events.iter().find(is_step_down).expect("n1 steps down");
        let causes = causes(&run, event);
        assert!(
            causes.iter().any(|text| text.starts_with("n3 campaigns for shard_a in term")),
            "{causes:#?}"
        );
        assert_eq!(
            causes.last().map(String::as_str),
            Some("a command was given: elect n3"),
            "{causes:#?}"
        );
    }
}

/// Given a crashed or cut off leader, then the next one leads because of that fault.
#[test]
fn an_election_leads_to_the_fault_that_silenced_the_leader() {
    for (seed, fault) in [(7, "crash n1"), (8, "isolate n1"), (9, "pause n1")] {
        let run = run_and_wait(
            &Options::seeded(seed),
            &format!("phase 1; after 500 ms {fault}; wait 5 s"),
        );
        let events = kept_events(&run);
        let leads = |event: &&Event| format!("{:#}", event.kind).ends_with(" leads shard_a");
        let causes = causes(&run, events.iter().rfind(leads).expect("another node leads"));
        let given = format!("a command was given: {fault}");
        assert_eq!(causes.last(), Some(&given), "{causes:#?}");
    }
}

/// Given a fault that silences the leader, among others that are over, harmless or elsewhere, then the leader's
/// step-down and the first campaign lead to that fault.
#[test]
fn a_silence_leads_to_its_own_fault() {
    let faults = [
        ("isolate n1", "isolate"),
        ("cut n1 n2; cut n1 n3", "cut n1"),
        ("hold n1 n2 shard_a; hold n1 n3 shard_a", "hold n1"),
        ("slow_link n1 n2 by_ns=5s; slow_link n1 n3 by_ns=5s", "slow link n1"),
        ("lossy_link n1 n2 loss_permille=1000; lossy_link n1 n3 loss_permille=1000", "lossy link"),
        ("cut n2 n1; cut n3 n1", "cut n"),
        ("crash n2; crash n3", "crash n"),
        ("pause n2; pause n3", "pause n"),
    ];
    let before = "crash n2; after 100 ms restart n2; after 500 ms cut n1 n3; after 50 ms heal";
    let after = "crash n5; after 50 ms hold n1 n2 shard_b; slow_link n3 n1 by_ns=1ms; pause n4";
    for (seed, (fault, name)) in (7..).zip(faults) {
        let script = format!(
            "split shard_a 101; after 200 ms move shard_a n1 n2 n3 learners n4; after 500 ms {before}; \
             at 3 s {fault}; after 250 ms {after}; wait 3 s"
        );
        let run = run_and_wait(&Options::seeded(seed), &script);
        let kept = kept_events(&run);
        let first = |text: &str| {
            let is_it = |event: &&Event| event.kind.to_string().contains(text);
            kept.iter().filter(|event| event.time.as_nanos() > 3_000_000_000).find(is_it)
        };
        let step_down = first("n1 stepped down as leader of shard_a").expect(fault);
        for event in [step_down].into_iter().chain(first("campaigns for shard_a")) {
            let causes = run.causes_of(event.seq);
            let start = causes.last().expect("it has a cause");
            let is_fault = start.time_ns == 3_000_000_000 && start.text.contains(name);
            assert!(is_fault, "{fault}: {}: {causes:#?}", event.kind);
        }
    }
}

/// Given disks that became full long before anything is written. They were also stuck for a moment.
#[test]
fn a_full_disk_stays_the_cause_after_it_was_held_and_released() {
    let faults =
        ["n2", "n3"].map(|node| format!("fill_disk {node}; hold_disk {node}; release_disk {node}"));
    let run = run_and_wait(
        &Options::seeded(7),
        &format!("at 500 ms {}; at 2 s write 5 5; wait 4 s", faults.join("; ")),
    );
    assert_traced(&run, "n1 stepped down", "given: fill disk n");
}

#[test]
fn a_leader_that_cannot_hand_over_has_not_lost_its_quorum() {
    let run = run_and_wait(&Options::seeded(7), "at 3 s hold_disk n1; write 5 5; wait 4 s");
    assert_traced(&run, "stepped down", "n1 had not completed the transfer of shard_a to n");
}

/// Given a node with an empty replica of the new shard, which is writing a vote while the node applies the split.
#[test]
fn a_replica_that_a_split_creates_late_leads_to_that_split() {
    let script = "at 100 ms hold_apply n2 shard_a; split shard_a 101; at 500 ms slow_disk n2 40 ms; \
                  at 600 ms transfer_leader shard_b n3; at 640 ms release_apply n2 shard_a; wait 500 ms";
    let causes = causes_of_last(&run_and_wait(&Options::seeded(7), script), "in the split");
    let is_release = |text: &String| text.ends_with("given: release apply n2");
    assert!(causes.last().is_some_and(is_release), "{causes:#?}");
}

#[test]
fn a_follower_that_resumes_is_not_taken_for_the_leader() {
    let run = run_and_wait(
        &Options::seeded(7),
        "at 500 ms pause n2; crash n3; after 3 s resume n2; wait 4 s",
    );
    let causes = causes_of_last(&run, "campaigns");
    assert!(!causes.iter().any(|text| text.contains("n2, the leader")), "{causes:#?}");
    let faults = ["given: pause n2", "given: crash n3"];
    let is_fault = |text: &String| faults.iter().any(|fault| text.ends_with(fault));
    assert!(causes.last().is_some_and(is_fault), "{causes:#?}");
}

#[test]
fn an_order_that_times_out_leads_to_its_command() {
    let run = run_and_wait(
        &Options::seeded(7),
        "at 500 ms crash n3; at 1 s transfer_leader shard_a n3; wait 2 s",
    );
    assert_traced(&run, "refused to transfer", "given: transfer leader shard_a n3");
}

/// Given a leader that waits between two offers of a snapshot, while it serves clients.
#[test]
fn a_pause_before_a_retry_serves_no_request() {
    let is_refusal = |event: &Event| {
        matches!(
            event.kind,
            EventKind::MessageDelivered { kind: MessageKind::Snapshot, reply: true, .. }
        )
    };
    let causes = (1..=10).flat_map(|seed| {
        let mut run =
            run_and_wait(&Options::seeded(seed), "load on; at 500 ms hold_disk n1; wait 12 s");
        let seq = run.log().trace().seq();
        let refused = (0..2_000).any(|_| {
            run.advance(Duration::from_millis(1), Budget::UNBOUNDED);
            run.log().trace().first_match(seq, &mut |it| is_refusal(it)).is_some()
        });
        assert!(refused, "seed {seed}");
        continue_with(&mut run, "load off; release_disk n1; wait 600 ms");
        causes_of_last(&run, "installed the snapshot")
    });
    let causes: Vec<_> = causes.collect();
    assert!(!causes.iter().any(|text| text.contains("serving a request")), "{causes:#?}");
    assert!(causes.iter().any(|text| text.contains("had waited for")), "{causes:#?}");
}

#[test]
fn of_two_candidates_in_one_term_the_chain_names_the_one_that_asked() {
    let script =
        "at 500 ms transfer_leader shard_a n2; after 1 ms transfer_leader shard_a n3; wait 1 s";
    let causes = causes_of_last(
        &run_and_wait(&Options::seeded(7), script),
        "n1 is a follower of shard_a in term 2",
    );
    let asks = |text: &String| Some(text.strip_suffix("'s request for a vote")?.to_owned());
    let asked = causes.iter().find_map(asks).expect("a request brought the term");
    let given = asked.replace("n1 got", "a command was given: transfer leader shard_a");
    assert_eq!(causes.last(), Some(&given), "{causes:#?}");
}

#[test]
fn the_snapshot_of_a_new_learner_leads_to_the_move() {
    let script =
        "load on; at 600 ms split shard_a 101; after 500 ms move shard_a n1 n2 n4; wait 300 ms";
    assert_traced(
        &run_and_wait(&Options::seeded(7), script),
        "installed the snapshot of shard_a",
        "given: move shard_a",
    );
}

#[test]
fn the_writes_of_clients_are_not_commands() {
    let run = run_and_wait(&Options::seeded(7), "at 1 s load on; wait 10 ms");
    let kept = kept_events(&run);
    let is_start = |event: &&Event| matches!(event.kind, EventKind::Invoked { .. });
    let event = kept.iter().find(is_start).expect("a client starts");
    assert_eq!(causes(&run, event), [event.kind.to_string()]);
}

/// The last cause of each major event after phase 1, apart from a client's repair of its route.
fn starts_under_load(seed: u64, script: &str) -> Vec<(String, String)> {
    let mut run = run_and_wait(&Options::seeded(seed), "phase 1");
    let mut seen = kept_events(&run).last().map_or(0, |event| event.seq);
    let mut starts = Vec::new();
    // Only the latest events have causes.
    for part in script.split(" | ") {
        let part = Script::parse(&part.replace("; ", "\n")).expect("the script is valid");
        part.run(&mut run, Duration::from_secs(20)).expect("no command is refused");
        for event in
            kept_events(&run).into_iter().filter(|event| event.seq > seen).collect::<Vec<_>>()
        {
            seen = event.seq;
            if event.kind.is_major() && !matches!(event.kind, EventKind::RouteRepaired { .. }) {
                starts
                    .push((event.kind.to_string(), causes(&run, &event).pop().unwrap_or_default()));
            }
        }
    }
    starts
}

/// Given clients whose writes share the leader's appends with a split, a move or a merge, then no step of that change
/// comes from a client.
#[test]
fn a_change_of_the_layout_leads_to_its_command() {
    let scripts = [
        "phase 2 | phase 3 | phase 4",
        "move shard_a n2 n3 n4; wait 1 s",
        "phase 2 | transfer_leader shard_b n2; wait 300 ms | merge shard_a shard_b; wait 1 s",
    ];
    for (seed, script) in (7..13).zip(scripts.iter().cycle()) {
        let starts = starts_under_load(seed, script);
        assert!(starts.len() > 20, "{script}: {starts:#?}");
        for (event, start) in starts {
            assert!(start.starts_with("a command was given"), "{seed}, {script}: {event}: {start}");
        }
    }
}

/// The causes of the last event whose text contains `event`.
fn causes_of_last(run: &Simulation, event: &str) -> Vec<String> {
    let kept = kept_events(run);
    causes(run, kept.iter().rfind(|one| one.kind.to_string().contains(event)).expect(event))
}

/// Asserts that the chain of each event whose text contains `event` has a cause that contains `cause`.
fn assert_traced(run: &Simulation, event: &str, cause: &str) {
    let kept = kept_events(run);
    let is_it = |one: &&Event| one.kind.is_major() && one.kind.to_string().contains(event);
    let chains: Vec<_> = kept.iter().filter(is_it).map(|one| causes(run, one)).collect();
    let has_cause = |chain: &Vec<String>| chain.iter().any(|text| text.contains(cause));
    assert!(!chains.is_empty() && chains.iter().all(has_cause), "{event}, {cause}: {chains:#?}");
}

#[test]
fn commands_that_overlap_keep_their_own_steps() {
    for seed in [7, 8, 9] {
        let run = run_and_wait(
            &Options::seeded(seed),
            "phase 2; move shard_b n1 n2 n4; after 10 ms transfer_leader shard_b n2; wait 600 ms",
        );
        assert_traced(&run, "transfers the leadership", "given: transfer leader shard_b n2");
        assert_traced(&run, "shard_b: remove n3", "given: move");
        assert_traced(&run, "epoch 2 (config 2) on", "add learner n4");
    }
    let transfers = "transfer_leader shard_a n2; transfer_leader shard_b n3; wait 300 ms";
    let run = run_and_wait(
        &Options::seeded(7),
        &format!("phase 2; load off; {transfers}; split shard_a 51; split shard_b 151"),
    );
    assert_traced(&run, "shard_a: split at 51", "given: split shard_a");
    assert_traced(&run, "shard_b: split at 151", "given: split shard_b");
}

/// Given a transfer that has to wait for its target until a move of the same shard is complete.
#[test]
fn a_transfer_that_outlasts_a_move_leads_to_its_command() {
    let script = "phase 2; hold n1 n2 shard_b; move shard_b n1 n2 n4; after 10 ms transfer_leader shard_b n2; \
                  after 300 ms release n1 n2 shard_b; wait 600 ms";
    assert_traced(
        &run_and_wait(&Options::seeded(7), script),
        "transfers the leadership",
        "given: transfer leader shard_b n2",
    );
}

/// Given a slow disk on which two shards wait for the same flushes.
#[test]
fn a_chain_stays_in_its_shard_when_shards_share_a_flush() {
    for seed in [7, 8, 9] {
        let transfers = "transfer_leader shard_a n2; transfer_leader shard_b n2";
        let run = run_and_wait(
            &Options::seeded(seed),
            &format!("phase 2; slow_disk n2 5 ms; {transfers}; wait 300 ms"),
        );
        for (shard, term) in [("shard_a", 2), ("shard_b", 7)] {
            assert_traced(
                &run,
                &format!("{shard} in term {term}"),
                &format!("transfer leader {shard} n2"),
            );
        }
    }
}

#[test]
fn the_election_after_a_failed_transfer_leads_to_that_transfer() {
    let script = "wait 5 s; transfer_leader shard_a n2; when transfer_started crash n2; wait 5 s";
    let run = run_and_wait(&Options::seeded(7), script);
    let causes = causes_of_last(&run, "campaigns");
    assert!(!causes.iter().any(|text| text == "the run began"), "{causes:#?}");
}

/// A replica that wakes applies the memberships of its last move again.
#[test]
fn a_moved_shard_is_woken_by_the_write() {
    let options = Options { sleep_after_ms: 1_500, ..Options::seeded(8) };
    let run = run_and_wait(&options, "wait 500 ms; move shard_a n1 n2 n4; wait 4 s; write 5 5");
    let causes = causes_of_last(&run, "n1 wakes");
    assert!(causes.last().is_some_and(|text| text.ends_with("starts: write 5")), "{causes:#?}");
}

#[test]
fn each_learner_leads_to_the_step_that_added_it() {
    let run = run_and_wait(
        &Options::seeded(7),
        "phase 1; move shard_a n1 n2 n3 learners n4 n5; wait 300 ms",
    );
    assert_traced(&run, "n4 is a learner", "add learner n4");
    assert_traced(&run, "n5 is a learner", "add learner n5");
    assert_traced(&run, "n5 is a learner", "move shard_a n1 n2 n3 learners n4 n5");
}

#[test]
fn an_isolated_leader_of_two_shards_is_traced_in_each() {
    let run =
        run_and_wait(&Options::seeded(7), "phase 2; load off; wait 200 ms; isolate n1; wait 3 s");
    assert_traced(&run, "stepped down as leader of shard_b", "the quorum of shard_b");
    // Its followers never hear that it steps down.
    let causes = causes_of_last(&run, "campaigns");
    assert!(!causes.iter().any(|text| text.contains("lost contact")), "{causes:#?}");
}

#[test]
fn a_handover_that_nobody_has_ordered_starts_with_the_leader() {
    let starts =
        starts_under_load(7, "hold_disk n1; when transfer_started say \"now\"; wait 50 ms");
    let (_, start) = starts.iter().rfind(|(event, _)| event.contains(" leads ")).expect("one does");
    assert_eq!(start, "n1 had decided to hand over", "{starts:#?}");
}

#[test]
fn every_chain_reaches_what_started_it() {
    const STARTS: [&str; 8] = [
        "a command was given",
        "the run began",
        "the next heartbeat of",
        "the next report of",
        " starts: ",
        " had waited for ",
        " had heard nothing from ",
        " had decided to hand over",
    ];
    let scripts = [
        "phase 1; phase 2; phase 3; phase 4; write 17 4; wait 100 ms",
        "phase 1; after 300 ms crash n3; split shard_a 101; after 300 ms restart n3; wait 1 s",
        "phase 1; after 500 ms slow_disk n2 60 ms; lose_disk n3; after 500 ms restart n3; wait 2 s",
        "phase 1; fill_disk n2; fill_disk n3; wait 5 s; free_disk n2; wait 2 s",
        "phase 1; after 500 ms isolate n1 for 3 s; wait 2 s",
    ];
    for (seed, script) in (7..).zip(scripts) {
        let run = run_and_wait(&Options::seeded(seed), script);
        let kept = kept_events(&run);
        for event in kept.iter().rev().filter(|event| event.kind.is_major()).take(60) {
            let causes = causes(&run, event);
            let last = causes.last().map_or("", String::as_str);
            let is_start = STARTS.iter().any(|start| last.contains(start));
            assert!(is_start && causes.len() < CAUSES_MAX, "{script}: {}: {causes:#?}", event.kind);
        }
    }
}
