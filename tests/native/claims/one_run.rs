//! Claims about what has happened in one run.

use super::Is::{False, True, Undecided};
use super::assert_claims;

#[test]
fn the_last_of_many_queued_requests_counts() {
    for count in [13, 14, 15, 16, 40] {
        let others: String = (1..=count).map(|value| format!("write 4 {value}; ")).collect();
        assert_claims(
            &format!("wait 100 ms; write 3 10; read 3; {others}write 3 20; read 3; wait 2 s"),
            &[("reads 20", True), ("reads 10", False), ("n2 can win", True)],
        );
    }
}

#[test]
fn the_last_request_is_the_one_that_was_given_last_and_not_answered_last() {
    let slow: String =
        (1..=3).map(|it| format!("slow_disk n{it} flush_latency_ns=20ms; ")).collect();
    assert_claims(
        &format!(
            "after 100 ms write 4 7; wait 100 ms; {slow}write 3 10; client 2; read 4; wait 1 s"
        ),
        &[("reads 7", True), ("written at once", False)],
    );
}

#[test]
fn a_request_decides_nothing_before_it_is_given_or_while_it_is_open() {
    let all = ["reads 10", "reads nothing", "no answer", "written at once", "written late"];
    assert_claims("wait 100 ms", &all.map(|it| (it, Undecided)));
    assert_claims(
        "after 100 ms write 3 10; after 100 ms read 3",
        &[
            ("reads 10", Undecided),
            ("reads 20", Undecided),
            ("no answer", True),
            ("written late", False),
        ],
    );
    let stuck = "after 100 ms crash n2; crash n3; write 3 10";
    assert_claims(stuck, &[("written at once", Undecided), ("written late", Undecided)]);
    assert_claims(
        &format!("{stuck}; wait 1 s"),
        &[("written at once", False), ("written late", Undecided), ("reads 10", False)],
    );
    assert_claims(&format!("{stuck}; wait 35 s"), &[("no answer", True), ("written late", False)]);
}

#[test]
fn a_comparison_that_fails_has_written_nothing() {
    assert_claims(
        "after 100 ms compare_and_set key=3 value=5 expected=4; wait 100 ms",
        &[("written at once", False), ("no answer", False)],
    );
}

#[test]
fn a_read_is_stale_whoever_else_has_used_its_key() {
    let stale = |before: &str, write: &str, reader: u64| {
        format!(
            "option plant = read-without-read-index; hold_timers; after 100 ms write 3 10; wait 100 ms; {before}\
             after 100 ms separate groups=n1/n2,n3; after 1400 ms elect shard_a n2; after 100 ms {write}; \
             after 4 s crash n2; client {reader}; read 3; wait 4 s"
        )
    };
    for script in [
        stale("client 2; read 3; client 1; ", "write 3 20", 1),
        stale("", "write 3 20", 2),
        stale("", "delete 3", 1),
        stale(&"read 3; ".repeat(20), "write 3 20", 1),
    ] {
        assert_claims(&script, &[("reads 10", True), ("stale read", True)]);
    }
    assert_claims(&stale("", "write 3 10", 1), &[("reads 10", True), ("stale read", False)]);
}

#[test]
fn a_snapshot_has_exactly_the_entries_that_it_has_replaced() {
    let script = "option paper_rules = on; given n1 log 1 2; given n2 log 1; given n3 log 1 1; hold_timers; \
                  after 50 ms elect shard_a n1; wait 500 ms; load on; wait 5 s; load off; wait 1 s";
    let run = assert_claims(
        script,
        &[
            ("entry 2 of term 1 is lost", True),
            ("entry 2 of term 2 is lost", False),
            ("n3 has entry 2", False),
            ("n3 has committed entry 2", True),
            ("n3 has entry 2 of term 1", False),
            ("entry 2 of n3 can be lost", False),
            ("happened snapshot_taken", True),
        ],
    );
    assert!(run.logs().iter().all(|it| it.contains("after entry")), "{:?}", run.logs());
}

#[test]
fn only_an_entry_that_has_existed_is_lost() {
    assert_claims(
        "hold_timers; after 100 ms hold_disk n1; isolate n1; write 3 10; after 20 ms crash n1",
        &[
            ("entry 2 of term 1 is lost", True),
            ("entry 3 of term 1 is lost", Undecided),
            ("entry 2 of term 2 is lost", Undecided),
            ("leader has entry 1", Undecided),
        ],
    );
}

#[test]
fn an_answer_is_known_in_any_run_even_if_it_never_arrives() {
    for before in ["", "load on; ", "cut n2 n1; "] {
        assert_claims(
            &format!("wait 500 ms; {before}write 1 1; wait 100 ms"),
            &[("n2 accepts", True), ("n2 refuses", False), ("n4 accepts", Undecided)],
        );
    }
    assert_claims(
        "given n1 log 1; given n2 log 1 1; hold_timers; cut n2 n1; after 10 ms elect shard_a n1; wait 3 ms",
        &[("n2 refuses", True)],
    );
}

#[test]
fn a_paused_leader_still_believes_that_it_leads() {
    assert_claims("after 100 ms pause n1; wait 5 s", &[("2 leaders", True)]);
}

#[test]
fn shards_and_voters_count_while_their_nodes_are_down() {
    assert_claims(
        "after 100 ms split shard_a 101; after 1 s crash n1; crash n2; crash n3",
        &[("at most 1 shard", False), ("at most 2 shards", True), ("at least 3 voters", True)],
    );
}

#[test]
fn a_node_that_has_lost_its_disk_was_down() {
    assert_claims(
        "after 100 ms lose_disk n3; after 2 s restart n3",
        &[("n3 was down for 2 s", True), ("n3 was down for 3 s", False)],
    );
}

#[test]
fn what_has_happened_does_not_depend_on_the_narrator() {
    assert_claims(
        "load on; after 100 ms transfer_leader shard_a n2; after 500 ms crash n3; wait 100 ms",
        &[
            ("happened won on n1 then won on n2", True),
            ("happened won on n3", False),
            ("happened node_crashed then crash", False),
            ("happened crash on n3", True),
            ("happened completed", True),
            ("happened split-vote", False),
            // The narrator follows no single write under load.
            ("happened majority", Undecided),
        ],
    );
}

#[test]
fn a_long_series_of_events_keeps_its_order() {
    let both = "pause n4; resume n4; ".repeat(12);
    assert_claims(
        &format!("{both}pause n5; {both}resume n5; {both}wait 1 ms"),
        &[
            ("happened node_paused on n5 then node_paused on n4 then node_resumed on n5", True),
            ("happened node_resumed on n5 then node_paused on n5", False),
        ],
    );
}

#[test]
fn a_leader_that_only_lossy_links_separate_from_its_followers_is_not_called_working() {
    let lossy =
        |to| format!("lossy_link n1 n{to} loss_permille=1000 duplicate_permille=0 reorder_ns=0ms");
    let (one, both) = (format!("hold_timers; after 100 ms {}", lossy(2)), lossy(3));
    assert_claims(&format!("{one}; wait 500 ms"), &[("writable", True)]);
    assert_claims(&format!("{one}; {both}; wait 500 ms"), &[("writable", Undecided)]);
    assert_claims(&format!("{one}; {both}; write 3 10; wait 5 s"), &[("writable", False)]);
}

#[test]
fn a_gap_is_an_outage_only_if_it_is_long_enough() {
    assert_claims("phase 1; pause n1 for 100 ms; wait 2 s", &[("no outage", True)]);
    assert_claims("after 100 ms pause n1 for 400 ms; wait 2 s", &[("no outage", False)]);
}
