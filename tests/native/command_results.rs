//! Each accepted split, move, merge, transfer and drain ends with a result and its reason.

use shardscope_sim::{Options, RequestResult, Simulation};

use crate::run::{continue_with, run};

fn results(run: &Simulation) -> Vec<String> {
    let all = run.command_results();
    all.iter().map(|it| RequestResult::describe(it.result.as_ref())).collect()
}

/// Compares the beginning of each result.
#[track_caller]
fn assert_results(script: &str, expected: &[&str]) -> Simulation {
    let run = run(&Options::default(), &format!("wait 3 s; {script}"));
    let found = results(&run);
    let are_alike = found.iter().zip(expected).all(|(found, start)| found.starts_with(start));
    assert!(found.len() == expected.len() && are_alike, "{script}\n{found:#?}");
    run
}

#[test]
fn every_kind_of_command_can_be_done() {
    assert_results(
        "drain n5; split shard_a 101; after 1 s move shard_b n2 n3 learners n4; transfer_leader shard_a n2; \
         after 1 s merge shard_b shard_a; after 9 s undrain n5; wait 1 s",
        &["done"; 6],
    );
}

#[test]
fn a_transfer_to_a_frozen_node_is_refused() {
    assert_results("pause n2; transfer_leader shard_a n2; wait 5 s", &["refused, because"]);
}

#[test]
fn a_transfer_whose_target_cannot_win_is_cancelled() {
    assert_results(
        "transfer_leader shard_a n2; when transfer_started crash n2; wait 9 s",
        &["cancelled, because n"],
    );
}

#[test]
fn a_transfer_that_is_replaced_in_time_is_never_ordered() {
    let run = assert_results(
        "pause n1; transfer_leader shard_a n2; after 10 ms transfer_leader shard_a n3; resume n1; wait 2 s",
        &["replaced", "done"],
    );
    let events = run.major_events_since(0);
    assert_eq!(events.iter().filter(|it| it.kind.name() == "transfer_started").count(), 1);
}

/// The second transfer waits until placement stops watching the first one. Meanwhile, the move makes its target lead.
#[test]
fn a_transfer_that_a_move_has_carried_out_is_not_called_cancelled() {
    let script = "cut n1 n2 kind=transfer; transfer_leader shard_a n2; after 100 ms transfer_leader shard_a n3; \
                  move shard_a n3; after 2 s crash n3; after 10 s restart n3; wait 10 s";
    assert_results(script, &["replaced", "done", "done"]);
}

#[test]
fn a_transfer_is_not_called_done_before_the_replaced_one_can_undo_it() {
    let script = "slow_disk n2 100 ms; transfer_leader shard_a n2; after 17 ms transfer_leader shard_a n1; \
                  after 12 ms crash_placement; after 100 ms restart_placement; wait 10 s";
    assert_results(script, &["replaced", "unknown"]);
}

/// Waking takes longer than placement waits for the leader, and the shard sleeps again before a dead member times out.
#[test]
fn a_dead_member_does_not_hold_up_the_move_of_a_sleeping_shard() {
    let script = "option voters = 5; option heartbeat_ms = 200; option election_timeout_ms = 600, 1200; \
                  option sleep_after_ms = 1200; after 5 s crash n2; slow_disk n1 100 ms; slow_disk n3 100 ms; \
                  slow_disk n4 100 ms; after 10 s move shard_a n1 n3 n4; wait 5 s";
    assert_eq!(results(&run(&Options::default(), script)), ["done"]);
}

#[test]
fn a_transfer_that_placement_cannot_see_is_not_called_cancelled() {
    let hidden = "transfer_leader shard_a n2; when transfer_started cut_off n1 from=placement; \
                  cut_off n2 from=placement; cut_off n3 from=placement; wait 12 s";
    for (then, result) in [
        ("wait 1 s", "no result yet"),
        ("heal; wait 9 s", "done"),
        ("crash n2; after 5 s heal; wait 15 s", "unknown"),
    ] {
        assert_results(&format!("{hidden}; {then}"), &[result]);
    }
}

/// A crash can keep the merge on placement's disk, and lose the move that it needs.
#[test]
fn a_merge_blames_no_shard_for_a_crash_of_placement() {
    for us in (0..1_000).step_by(100) {
        let run = assert_results(
            &format!(
                "split shard_a 101; after 1 s move shard_b n3 n4 n5; after 3 s merge shard_a shard_b; \
                 after {us} us crash_placement; after 100 ms restart_placement; wait 9 s"
            ),
            &["done", "done", ""],
        );
        let merge = &results(&run)[2];
        assert!(merge == "done" || merge.contains("placement crashed"), "{us} us: {merge}");
    }
}

#[test]
fn a_later_command_replaces_one_that_it_contradicts() {
    let replaced = "replaced, because a later command";
    assert_results("move shard_a n3 n4 n5; move shard_a n1 n2 n4; wait 5 s", &[replaced, "done"]);
    assert_results("drain n1; undrain n1; wait 5 s", &[replaced, "done"]);
}

#[test]
fn the_later_of_two_transfers_decides_who_leads() {
    for (ms, later) in [0, 3, 6, 9, 12, 15, 20, 30].into_iter().flat_map(|ms| [(ms, 1), (ms, 3)]) {
        let script = format!(
            "transfer_leader shard_a n2; after {ms} ms transfer_leader shard_a n{later}; wait 5 s"
        );
        let run = assert_results(&script, &["", "done"]);
        assert_eq!(run.view().shards[0].leader, Some(later), "{script}");
    }
}

#[test]
fn a_repeated_command_ends_like_the_first() {
    assert_results("drain n1; drain n1; after 9 s drain n1; undrain n2; wait 2 s", &["done"; 4]);
    assert_results("move shard_a n3 n4 n5; move shard_a n3 n4 n5; wait 5 s", &["done"; 2]);
}

/// The leader still reports the old members, which are what the second move asks for.
#[test]
fn a_move_is_not_done_while_an_earlier_step_can_undo_it() {
    let mut run = assert_results(
        "move shard_a n1 n2 n3 learners n4; after 1 s hold_apply n1 shard_a; move shard_a n1 n2 n3; \
         after 50 ms move shard_a n1 n2 n3 learners n4; wait 100 ms",
        &["done", "replaced", "no result yet"],
    );
    continue_with(&mut run, "release_apply n1 shard_a; wait 9 s");
    assert_eq!(results(&run)[2], "done");
}

#[test]
fn a_move_that_a_repair_redirects_names_its_new_nodes() {
    let run = assert_results(
        "crash n4; move shard_a n2 n3 n4; wait 45 s",
        &["replaced, because placement avoids one of the nodes, and chose n2 n3 n5"],
    );
    assert_eq!(run.view().shards[0].voters, [2, 3, 5]);
}

#[test]
fn a_waiting_command_that_becomes_invalid_is_refused() {
    let mut run = assert_results(
        "crash n2; crash n3; after 5 s move shard_a n1 n4 n5; wait 1 s",
        &["no result yet"],
    );
    continue_with(&mut run, "drain n4; wait 1 s");
    assert!(results(&run)[0].starts_with("refused, because n4 is out of service"));
}

#[test]
fn a_stored_command_gets_its_result_after_a_restart_of_placement() {
    let restart = "after 1 ms crash_placement; after 1 s restart_placement; wait 9 s";
    for (command, result) in [
        ("split shard_a 101", "done"),
        ("move shard_a n1 n2 n3", "done"),
        ("drain n1", "done"),
        ("transfer_leader shard_a n2", "unknown, because placement has lost track"),
    ] {
        assert_results(&format!("{command}; {restart}"), &[result]);
    }
}

#[test]
fn a_command_that_placement_has_not_stored_is_cancelled() {
    let run = assert_results(
        "move shard_a n3 n4 n5; crash_placement; restart_placement; wait 5 s",
        &["cancelled, because placement crashed before"],
    );
    assert_eq!(run.view().shards[0].voters, [1, 2, 3]);
}

#[test]
fn the_result_is_unknown_after_placement_has_lost_its_disk() {
    for loss in ["lose_placement", "restore_placement"] {
        assert_results(
            &format!(
                "split shard_a 101; after 1 s back_up; merge shard_a shard_b; when shard_frozen {loss}; \
                 restart_placement; wait 9 s"
            ),
            &["done", "unknown"],
        );
    }
}

#[test]
fn the_page_says_why_a_command_was_not_carried_out() {
    let run = assert_results(
        "move shard_a n3 n4 n5; crash_placement; restart_placement; wait 1 s",
        &["cancelled"],
    );
    let [line] = &run.scene_details().commands[..] else { panic!("there is one command") };
    assert!(line.starts_with("move shard_a voters n3 n4 n5: cancelled, because"), "{line}");
}
