//! Checks what `shardscope incident` reports for recordings of real processes with injected faults. Most of the
//! recordings use format 1.

use std::fs::File;
use std::path::Path;
use std::process::Command;

use flate2::read::GzDecoder;
use openraft_recorder::Recording;
use shardscope_incident::Incident;
use tempfile::TempDir;

/// Recordings of leaders that were killed 5 ms and 40 ms after a leadership transfer to them.
const AFTER_TRANSFER: &str = "killed_after_a_transfer";
const AFTER_STATE: &str = "killed_after_its_first_state";

/// Unpacks the files of a recording into a folder.
fn unpack(name: &str, folder: &Path) {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/golden/flights");
    std::fs::create_dir_all(folder).expect("the folder can be made");
    for node in 0..=6 {
        let Ok(packed) = File::open(golden.join(format!("{name}-n{node}.flight.gz"))) else {
            continue;
        };
        let mut file =
            File::create(folder.join(format!("n{node}.flight"))).expect("the file can be made");
        std::io::copy(&mut GzDecoder::new(packed), &mut file).expect("it is whole");
    }
}

/// What the command prints, or its error.
fn run(folder: &Path, arguments: &[&str]) -> Result<String, String> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_shardscope"));
    let command = command.current_dir(folder).args([
        "incident",
        "--save",
        "page.html",
        "--report",
        "report.md",
    ]);
    let output = command.args(arguments).output().expect("the program starts");
    let text = |bytes| String::from_utf8(bytes).expect("it prints text").replace('\u{a0}', " ");
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

/// As [`check_on`], for the recordings that were made on 2026-12-26.
fn check(name: &str, parts: &[&str], absent: &[&str]) {
    check_on("2026-12-26", name, parts, absent);
}

/// Asserts that the output has these parts in this order, and none of the `absent` ones, and that the report has the
/// date and the same parts.
fn check_on(date: &str, name: &str, parts: &[&str], absent: &[&str]) {
    let folder = TempDir::new().expect("the system has a temporary folder");
    unpack(name, folder.path());
    let text = run(folder.path(), &["."]).expect("they are recordings");
    let report = std::fs::read_to_string(folder.path().join("report.md"))
        .expect("it was written")
        .replace('\u{a0}', " ");
    assert!(report.starts_with(&format!("# {date}")), "{report}");
    let mut rest = text.as_str();
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part:?} is missing:\n{text}")).1;
        assert!(report.contains(part), "{part:?} is missing:\n{report}");
    }
    assert!(absent.iter().all(|part| !text.contains(part)), "{absent:?}:\n{text}");
}

#[test]
fn a_stuck_state_machine_is_an_outage() {
    check(
        "stuck_state_machine",
        &["No write completed for 9.9", "the state machine of n1 was stuck"],
        &["network"],
    );
}

#[test]
fn a_cluster_that_never_had_a_leader_is_an_outage() {
    check(
        "never_a_leader",
        &["No node led in the recorded time", "n1 got no answer from n2 and n3"],
        &[],
    );
}

#[test]
fn a_lost_log_is_a_violation_and_comes_first() {
    check(
        "restart_with_empty_store",
        &["Violation: n2 came back with its log empty", "n2 was down"],
        &["Outages\n"],
    );
}

#[test]
fn a_stuck_log_store_is_no_cut_link() {
    check("stuck_log_store", &["for 4.7", "then n3 led", "raft was stuck on n1"], &["network"]);
}

#[test]
fn an_outage_ends_when_another_node_leads() {
    check(
        "deposed_leader_stuck",
        &["for 4.", "then n2 led", "the log store of n1 was stuck", "did not return for 11.9 s"],
        &[],
    );
}

#[test]
fn an_error_comes_first_and_is_no_crash() {
    let error = "n1: the log store could not append: No space left on device";
    check(
        "disk_full",
        &[error, "then n3 led", "n1 failed", "raft was stopped on n1"],
        &["ended", "down"],
    );
}

/// The shard was frozen for the last 100 ms of its life, which is too short for an outage.
#[test]
fn a_wait_does_not_last_beyond_the_end_of_the_recordings() {
    let parts = ["n2 led", "it was merged into another one"];
    check_on("2026-12-29", "merged_soon", &parts, &["No write completed"]);
}

#[test]
fn node_zero_keeps_its_id() {
    check(
        "node_zero",
        &["then n2 led", "the process of n0 ended or froze"],
        &["n3", "to n1", "of n1"],
    );
}

#[test]
fn many_small_faults_do_not_hide_a_crash() {
    let parts = [
        "the process of n1 ended or froze, and n1 was the leader",
        "from n3 to n1",
        "13 such events in all",
    ];
    check("flapping_after_a_crash", &parts, &[]);
}

#[test]
fn a_file_that_was_copied_earlier_is_no_crash() {
    let parts = ["n1 got no answer from n2 and n3", "the recording of n1 ends", "copied earlier"];
    check("copied_seconds_apart", &parts, &["the process of"]);
}

#[test]
fn a_removed_node_has_no_faults() {
    check(
        "removed_node",
        &["No outage was found", "voters: n1, n2 and n4", "when it was not a member"],
        &["ended", "requests from"],
    );
}

#[test]
fn a_slow_link_is_no_cut_link() {
    check(
        "slow_link",
        &["requests from n1 to n2 and n3 were slow", "took about 3"],
        &["network", "failed"],
    );
}

#[test]
fn files_that_do_not_belong_together_are_refused() {
    let folder = TempDir::new().expect("the system has a temporary folder");
    for name in ["shard_a", "shard_b", "disk_full", "slow_link", AFTER_TRANSFER, AFTER_STATE] {
        unpack(name, &folder.path().join(name));
    }
    std::fs::create_dir(folder.path().join("empty")).expect("the folder can be made");
    let short = [format!("{AFTER_TRANSFER}/n1.flight"), format!("{AFTER_STATE}/n2.flight")];
    let cases: [(&[&str], &str); 6] = [
        (&[&short[0], &short[1]], "an election that the other never called"),
        (
            &["shard_a/n1.flight", "shard_a/n2.flight", "shard_b/n3.flight"],
            "different groups or clusters",
        ),
        (&["disk_full/n1.flight", "slow_link/n2.flight"], "different groups or clusters"),
        (&["disk_full", "slow_link"], "are both of node 1"),
        (&["disk_full", "--group", "meta"], "no recording is of the group meta"),
        (&["empty"], "has no recordings"),
    ];
    for (arguments, reason) in cases {
        let error = run(folder.path(), arguments).expect_err("it is refused");
        assert!(error.contains(reason), "{arguments:?}: {error}");
    }
    run(folder.path(), &["--force", "disk_full/n1.flight", "slow_link/n2.flight"])
        .expect("it is forced");
}

#[test]
fn one_of_several_groups_can_be_chosen() {
    use openraft_recorder::{Kind, Recorder};
    let folder = TempDir::new().expect("the system has a temporary folder");
    for (file, group) in [("a", "users"), ("b", "orders")] {
        let recorder =
            Recorder::with_size(folder.path().join(file), 1, 1 << 16).expect("it can be made");
        recorder.record(Kind::Members, 0, 0, [0; 5], &format!("0;;{group}"));
    }
    let error = run(folder.path(), &["."]).expect_err("there are two groups");
    assert!(error.contains("several groups (orders, users): choose one with --group"), "{error}");
    let text = run(folder.path(), &[".", "--group", "users"]).expect("it is one of them");
    assert!(text.contains("n1 in the group users"), "{text}");
}

/// A full disk leaves an empty file, and a crash can leave zeros or a part of the head.
#[test]
fn a_file_that_a_node_could_not_write_is_skipped() {
    let folder = TempDir::new().expect("the system has a temporary folder");
    unpack("merged_soon", folder.path());
    for bytes in [&b""[..], &[0; 8_192], b"RAFTREC2"] {
        for name in ["n3.flight", "shard_z.flight"] {
            std::fs::write(folder.path().join(name), bytes).expect("it can be written");
        }
        for arguments in [&["."][..], &["n1.flight", "n2.flight", "n3.flight"]] {
            let text = run(folder.path(), arguments).expect("two files are whole");
            assert!(text.contains("n3 has no recording"), "{text}");
        }
        let error = run(folder.path(), &["n3.flight"]).expect_err("no file is left");
        assert!(error.contains("n3.flight: "), "{error}");
    }
    std::fs::write(folder.path().join("notes.txt"), "notes").expect("it can be written");
    for wrong in ["notes.txt", "n9.flight"] {
        run(folder.path(), &["n1.flight", wrong]).expect_err("the argument is a mistake");
    }
}

/// No client was writing when the old leader woke up, and the new leader was healthy.
#[test]
fn a_replaced_leader_that_wakes_up_causes_no_outage() {
    check("idle_leader_wakes", &["the process of n1 was paused"], &["19:47:29.8", "unknown"]);
}

/// The clients got no acknowledgement for 4.74 s.
#[test]
fn a_replaced_leader_that_catches_up_ends_no_outage() {
    let parts = ["No new write completed for 4.7", "n0 applied writes that dated from"];
    check("former_leader_catches_up", &parts, &[]);
}

/// A killed process loses its last records, so the votes of the others may be the only evidence that it was the leader.
#[test]
fn a_leader_that_is_killed_right_after_its_election_is_the_cause() {
    for (name, node) in [(AFTER_TRANSFER, "n3"), (AFTER_STATE, "n1"), ("first_leader_killed", "n3")]
    {
        let parts = [
            format!("the process of {node} ended or froze, and {node} was the leader"),
            format!("{node} led in term"),
            format!("{node} recorded nothing"),
        ];
        let absent = ["unknown", "transferred", "Meanwhile", "to win"];
        check_on("2026-12-30", name, &parts.each_ref().map(String::as_str), &absent);
    }
}

/// The leader was killed, and its file just ends. No request to it had failed when the other files ended.
#[test]
fn an_outage_is_found_although_the_followers_still_name_their_dead_leader() {
    let parts = ["No write was seen to complete for the last 1.6", "It was the leader"];
    check_on("2026-12-30", "copied_before_an_election", &parts, &[]);
    let parts = [
        "No write completed for 2.1",
        "the process of n3 ended or froze",
        "No write was seen to complete for the last 2.5",
    ];
    check_on("2026-12-30", "two_leaders_killed", &parts, &[]);
}

/// The file of the idle leader was copied 2.2 s before it was killed. The outage lasted 2.2 s.
#[test]
fn a_failure_is_not_dated_by_a_file_that_was_copied_before_it() {
    let parts = ["No write was seen to complete for 2.4", "did not answer the next request"];
    check_on("2026-12-30", "copied_before_its_kill", &parts, &["answered no request"]);
}

/// The file of the idle leader was copied before it transferred its leadership, which took 25 ms.
#[test]
fn a_transfer_without_the_records_of_the_old_leader_is_no_outage() {
    check_on("2026-12-30", "idle_transfer", &["No outage was found"], &[]);
}

/// n2 took over, and was killed 12 ms later. The other files end before any node notices.
#[test]
fn a_transfer_that_succeeded_is_not_blamed() {
    check_on("2026-12-30", "successor_unknown", &["Likely cause: unknown"], &["transferred"]);
}

/// The file of the leader is missing. n3 was frozen, and then received the leader's old requests. The outage lasted
/// 4.3 s.
#[test]
fn old_requests_do_not_end_an_outage() {
    check_on("2026-12-30", "follower_resumes", &["No write was seen to complete for 4.3"], &[]);
}

/// The file of the leader is missing. Both followers were killed, and n2 came back. With all files, the outage lasts
/// 3.55 s.
#[test]
fn a_follower_that_catches_up_ends_no_outage() {
    check_on("2026-12-30", "follower_catches_up", &["No write was seen to complete for 3.6"], &[]);
}

/// The file of the idle leader is missing. Both followers were frozen for a while, and the cluster was healthy at the
/// end.
#[test]
fn followers_that_have_resumed_are_no_outage() {
    check_on("2026-12-30", "followers_resumed", &["n1 led"], &["for the last"]);
}

/// The file of n2 is missing. It was dead for 2.2 s, and then answered the last requests late.
#[test]
fn a_dead_node_is_not_called_slow() {
    check_on("2026-12-30", "dead_follower_missing", &["n1 got no answer from n2"], &["slow"]);
}

/// n1, whose file is missing, replaced the frozen n2. It completed three writes and froze too, and then n2 resumed.
#[test]
fn a_replaced_leader_ends_no_outage_although_its_successor_left_no_records() {
    let parts = ["for 2.51 s; then n1 led", "for 2.30 s; then n3 led"];
    check_on("2026-12-30", "successor_missing", &parts, &["n2 could complete"]);
}

/// The file of the new leader is missing. It completed its first write after 2.2 s, earlier than its followers' records
/// show.
#[test]
fn the_first_writes_of_a_leader_without_records_are_not_denied() {
    check_on("2026-12-30", "new_leader_missing", &["was seen to complete for 2.2"], &[]);
}

/// The file of n2 is missing. It committed its first entry 4.2 s into the outage, with n3, which had just restarted.
#[test]
fn the_first_entry_of_a_leader_without_records_ends_an_outage() {
    let parts = ["was seen to complete for 4.2", "then n2 led"];
    check_on("2026-12-30", "first_entry_only", &parts, &["It had led since"]);
}

/// The file of n2 is missing. It was killed while n3 was frozen, and n1 campaigned without success. That outage lasted
/// 4.4 s.
#[test]
fn an_outage_begins_before_the_first_of_several_elections() {
    check_on("2026-12-30", "lone_follower", &["was seen to complete for 4.", "then n1 led"], &[]);
}

#[test]
fn a_request_that_a_sleeping_leader_drops_has_not_failed() {
    check_on("2026-12-30", "falls_asleep", &["n3 led in term 8"], &["from n3 to n2"]);
}

/// n1 took over from n3, and froze before it had reported a state.
#[test]
fn a_new_leader_is_not_credited_with_the_writes_of_its_predecessor() {
    let parts = ["No write was seen to complete for 4.0", "the process of n1 was paused"];
    check_on("2026-12-30", "frozen_after_a_transfer", &parts, &["Meanwhile"]);
}

/// n3 was killed 2 ms after its election, and its records end 113 ms before it.
#[test]
fn a_node_is_not_down_before_it_wins() {
    check_on("2026-12-30", "killed_as_it_won", &["n3 led in term 7", "n3 was down for 34"], &[]);
}

/// n3 has recorded two states during one short flush.
#[test]
fn a_busy_disk_does_not_hide_a_cut_link() {
    let parts = ["the network connections from n1 to n2 and n3 failed"];
    check_on("2026-12-30", "cut_off_under_load", &parts, &[]);
}

/// After the fault, the new leader reached n1 while the last requests of n1 still waited for their timeouts.
#[test]
fn requests_after_a_fault_do_not_show_that_a_link_has_worked() {
    let folder = TempDir::new().expect("the system has a temporary folder");
    unpack("healed_before_a_timeout", folder.path());
    run(folder.path(), &["."]).expect("they are recordings");
    let report = std::fs::read_to_string(folder.path().join("report.md")).expect("it was written");
    assert!(report.contains("isolate n1"), "{report}");
}

/// The log store of the leader was stuck for 1.2 s. Just as it returned, an election deposed the leader for 0.6 s more.
#[test]
fn an_election_at_the_end_of_a_fault_is_part_of_its_outage() {
    let folder = TempDir::new().expect("the system has a temporary folder");
    unpack("deposed_after_a_stall", folder.path());
    let read =
        |node| std::fs::read(folder.path().join(format!("n{node}.flight"))).expect("it is there");
    let recordings = [1, 2, 3].map(|node| Recording::from_bytes(&read(node)).expect("it is whole"));
    let Incident { faults, .. } = Incident::new(recordings.into()).expect("there are recordings");
    let outages_ms: Vec<_> =
        faults.iter().map(|it| it.outage_ns.map(|ns| ns / 1_000_000)).collect();
    assert_eq!(outages_ms, [Some(1_817)]);
}

/// In both clusters, the first leader had acknowledged a write before it failed.
#[test]
fn a_write_that_the_records_could_have_missed_is_not_denied() {
    check_on("2026-12-30", "only_write_lost", &["No write was seen to complete in the first"], &[]);
    // Here, the followers' records show the write.
    let parts = ["07:42:53.8", "No write was seen to complete for 1.8"];
    check_on("2026-12-30", "first_leader_missing", &parts, &["in the first"]);
}

/// All nodes had the same clock. n3 was frozen for 2.5 s while it waited for the answer of n1, and the file of n2 is
/// missing.
#[test]
fn a_late_answer_does_not_shift_a_clock() {
    check_on(
        "2026-12-30",
        "frozen_candidate",
        &["may have differed from"],
        &["ahead of", "behind"],
    );
}

/// The leader, n2, got a new disk. Later all nodes stopped for a copy of their folders, ran for 4 s, and stopped again.
/// Then n1 and n2 started from that copy.
#[test]
fn the_time_that_restored_files_lack_is_no_downtime() {
    let parts = [
        "the leader, n2, has lost its records",
        "No write was seen to complete for 1.97 s",
        "No write was seen to complete for 2.69 s",
        "n3 was down for 1.12 s",
        "n3 was down for 2.79 s",
        "do not show whether n1 ran",
    ];
    check_on("2027-01-02", "two_restored", &parts, &["n1 was down", "n2 was down"]);
}
