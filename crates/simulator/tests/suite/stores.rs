//! Correct stores pass, and bugs in stores are found.

use openraft::BasicNode;
use openraft_simulator::{Fault, StoreCall};

use crate::app::in_memory::{Variant, counters};
use crate::app::model;
use crate::{found_in, right_seeds};

fn passes(variant: Variant) {
    counters(variant).joining([(6, BasicNode::default())]).model(model).check(right_seeds());
}

fn passes_power_losses(variant: Variant) {
    counters(variant).model(model).power_loss().check(right_seeds());
}

/// Checks that the report contains one of these texts.
fn is_found(variant: Variant, texts: &[&str]) {
    let report = found_in!(counters(variant).model(model));
    assert!(texts.iter().any(|text| report.contains(text)), "{report}");
}

#[test]
fn the_usual_stores_pass() {
    passes(Variant::Usual);
    passes_power_losses(Variant::Usual);
}

#[test]
fn a_change_may_be_durable_before_its_call_returns() {
    passes(Variant::DurableBeforeReturning);
}

#[test]
fn appends_may_be_acknowledged_later() {
    passes(Variant::AcknowledgedLater);
    passes_power_losses(Variant::AcknowledgedLater);
}

#[test]
fn a_group_commit_may_call_only_its_last_callback() {
    passes(Variant::GroupCommit);
    passes_power_losses(Variant::GroupCommit);
}

#[test]
fn a_machine_in_memory_may_forget_what_it_has_applied() {
    passes(Variant::MachineInMemory);
}

#[test]
fn stores_may_use_blocking_tasks() {
    passes(Variant::BlockingTasks);
}

#[test]
fn stores_may_use_their_own_threads() {
    passes(Variant::OwnThreads);
}

#[test]
fn all_nodes_may_share_a_pool_of_threads() {
    passes(Variant::SharedPool);
}

#[test]
fn a_task_may_wait_for_a_thread() {
    passes(Variant::FlushedByTask);
}

#[test]
fn stores_may_use_tokio_the_clock_and_random_numbers() {
    passes(Variant::UsesEverything);
}

#[test]
fn a_thread_may_sleep_in_a_loop() {
    passes(Variant::BackgroundLoop);
}

#[test]
fn a_slow_build_may_leave_a_newer_snapshot_alone() {
    passes(Variant::SlowBuild);
}

#[test]
fn a_store_may_catch_its_own_panic() {
    passes(Variant::CatchesPanics);
}

#[test]
fn a_log_may_start_after_its_snapshot() {
    passes(Variant::PurgedWhenOpened);
}

#[test]
fn a_log_may_end_before_its_start_only_where_openraft_repairs_that() {
    let crash = Fault::CrashIn(StoreCall::InstallSnapshot, 100);
    let faults = [(1_000, Fault::Crash(5)), (3_000, crash), (3_000, Fault::Restart(5))];
    let result = counters(Variant::PurgedOnlyInName).repeat(1, &faults);
    if cfg!(feature = "alpha-25") {
        let report = result.expect_err("OpenRaft would not start").to_string();
        assert!(report.contains("n5 has a log that is purged up to"), "{report}");
    } else {
        assert_eq!(result, Ok(()));
    }
}

#[test]
fn an_acknowledged_entry_that_is_lost_is_found() {
    let lost = [", which its log store had acknowledged"];
    is_found(Variant::AcknowledgedBeforeKept, &lost);
    is_found(Variant::KeptByDestructor, &lost);
}

#[test]
fn a_log_that_is_wrong_until_its_first_purge_is_found() {
    is_found(Variant::EndUnknownUntilPurged, &["but `get_log_state` returns"]);
}

#[test]
fn a_membership_that_is_stored_after_its_index_is_found() {
    is_found(Variant::MembershipAfterIndex, &["has forgotten its membership in a restart"]);
}

#[test]
fn a_forgotten_vote_is_found() {
    is_found(Variant::ForgottenVote, &["forgot its vote in a restart"]);
}

#[test]
fn a_vote_that_keeps_its_candidate_is_not_called_forgotten() {
    let report = found_in!(counters(Variant::UncommittedVote));
    assert!(
        report.contains("has a different vote after a restart") && !report.contains("So it"),
        "{report}"
    );
}

#[test]
fn a_read_in_the_wrong_order_is_named_with_its_range() {
    let report = found_in!(counters(Variant::ReversedReads));
    let number_after = |text: &str| -> u64 {
        let rest = report.split_once(text).unwrap_or_else(|| panic!("no {text:?} in {report}")).1;
        let digits = rest.split(|letter: char| !letter.is_ascii_digit()).next();
        digits.unwrap_or_default().parse().expect("a number follows")
    };
    let start = number_after("when OpenRaft read ");
    let end = number_after(&format!("when OpenRaft read {start}.."));
    assert_eq!(number_after("It returned "), end - start, "{report}");
    assert_eq!(number_after("out of order, at position "), end - start, "{report}");
}

#[test]
fn a_log_that_is_purged_too_far_is_found() {
    // The entry is missed when it is read, or after a restart, whichever comes first.
    let missed = ["when OpenRaft read", ", which its log store had acknowledged"];
    is_found(Variant::PurgedTooMuch, &missed);
}

#[test]
fn a_truncation_in_the_wrong_order_is_found() {
    is_found(Variant::TruncatedInSteps, &["its log has a hole"]);
}

#[test]
fn an_entry_that_stays_too_long_is_found() {
    is_found(Variant::TruncatedTooLittle, &["after it had to remove all entries from"]);
}

#[test]
fn a_truncation_that_is_not_written_is_found() {
    is_found(Variant::TruncatedInMemory, &["which its log store should have removed"]);
}

#[test]
fn a_read_with_too_few_entries_is_found() {
    is_found(Variant::ShortReads, &["when OpenRaft read", "after a restart, although it does for"]);
}

#[test]
fn a_read_with_too_many_entries_is_found() {
    is_found(Variant::LongReads, &["` returned entry"]);
}

#[test]
fn a_read_that_changes_an_entry_is_found() {
    let report = found_in!(counters(Variant::ChangedReads).model(model));
    let returned = report.split_once("` returned entry T").map(|(_, entry)| entry);
    let id = returned.and_then(|entry| entry.split_once(" (")).map(|(id, _)| id);
    assert!(id.is_some_and(|id| id.ends_with(".50")), "{report}");
}

#[test]
fn a_wrong_id_of_the_purged_entry_is_found() {
    is_found(Variant::PurgedWithoutLeader, &["as the last purged entry, but the committed entry"]);
}

#[test]
fn a_commit_index_that_is_too_high_is_found() {
    is_found(Variant::AllCommitted, &["`read_committed` returns entry"]);
}

/// `RaftStorage` has no callback.
#[cfg(any(feature = "storage-v2", feature = "alpha-25"))]
#[test]
fn a_dropped_callback_is_named() {
    is_found(Variant::DropsCallback, &["without calling it"]);
}

#[test]
fn a_changed_membership_is_found() {
    is_found(Variant::HalfOfJoint, &["with changes: it has voters"]);
    is_found(Variant::SnapshotWithOtherNodes, &["but other `Node` values"]);
    is_found(Variant::SnapshotWithLateMembership, &["but that entry has none"]);
}

#[test]
fn a_snapshot_without_its_membership_is_found() {
    is_found(Variant::SnapshotWithoutMembership, &["`build_snapshot` returns entry"]);
}

/// Neither a snapshot nor a restart is needed to show it.
#[test]
fn a_membership_that_is_not_applied_is_found_at_once() {
    let report = counters(Variant::IgnoresMemberships).repeat(1, &[]).expect_err("it is a bug");
    assert!(report.to_string().contains("`applied_state` returns entry"), "{report}");
}

#[test]
fn a_membership_that_is_not_stored_is_found() {
    is_found(Variant::MembershipInMemory, &["has forgotten its membership in a restart"]);
}

#[test]
fn a_state_that_is_written_before_its_index_is_found() {
    is_found(Variant::MachineWithoutItsIndex, &["has a different state from"]);
}

#[test]
fn a_state_that_depends_on_the_order_of_a_map_is_found() {
    is_found(Variant::OrderOfAMap, &["has a different state from"]);
}

#[test]
fn wrong_answers_are_found() {
    for variant in [Variant::AnswersFromOldCopy, Variant::AppliesTwice, Variant::AnswersAfterBatch]
    {
        is_found(variant, &["By the model, it is"]);
    }
}

#[test]
fn a_batch_with_the_id_of_its_first_entry_is_found() {
    is_found(Variant::FirstIdOfBatch, &["but `applied_state` returns"]);
}

#[test]
#[ignore = "longest: runs with `cargo xtask test --all`"]
fn an_old_snapshot_that_replaces_a_newer_one_is_found() {
    is_found(Variant::SlowBuildOverwrites, &["But now `get_current_snapshot` returns a snapshot"]);
}

#[test]
fn a_snapshot_that_is_not_stored_is_found() {
    is_found(Variant::SnapshotInMemory, &["So it cannot restore its state"]);
}

#[test]
fn a_report_tells_an_empty_value_from_a_missing_one() {
    is_found(Variant::EmptySnapshot, &["returns a snapshot whose `last_log_id` is `None`"]);
    is_found(Variant::DefaultVote, &["`read_vote` returns an uncommitted vote in term 0"]);
}

#[test]
fn a_snapshot_that_claims_too_many_entries_is_found() {
    is_found(Variant::SnapshotTooFar, &["but its state machine got only the entries up to"]);
}

#[test]
fn a_build_that_never_ends_is_found() {
    is_found(Variant::BuildNeverEnds, &["still being built: n1 waits for `build_snapshot`"]);
}

#[test]
fn a_truncation_that_removes_too_much_is_found() {
    is_found(Variant::TruncatedTooMuch, &["should have removed only the entries after it"]);
}
