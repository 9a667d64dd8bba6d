//! Planted bugs of the network layer. Random faults must find each within 50 seeds.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use crate::framed::framed;
use crate::kv;
use crate::network::Network;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Bug {
    NoSnapshotTimeout,
    SnapshotInOneMessage,
    UnlimitedBatches,
    NeverReconnects,
    /// An append without a reply counts as stored.
    AssumesDelivery,
    /// The parts of a broken snapshot transfer stay in the next one.
    MixesTransfers,
    /// Each node forms a cluster with the nodes that answer.
    LeavesOutSilentNodes,
    /// A frame is read with `read` instead of `read_exact`.
    ReadsOnce,
    /// A frame is written with `write` instead of `write_all`.
    WritesOnce,
}

/// Asserts that a check finds the bug within 50 seeds, and that the first line of its report has these parts.
#[track_caller]
fn assert_found(bug: Bug, parts: &[&str]) {
    let simulation = match bug {
        Bug::ReadsOnce | Bug::WritesOnce => framed(Some(bug)),
        _ => kv(Network { bug: Some(bug), keepalive: None }).power_loss(),
    };
    let check = || simulation.fail_fast().shorten_for(Duration::ZERO).check(50);
    let panic = catch_unwind(AssertUnwindSafe(check)).expect_err("the bug is found");
    let report: &String = panic.downcast_ref().expect("it is a report");
    let seed = report.strip_prefix("seed ").and_then(|rest| rest.split_once(',')?.0.parse().ok());
    assert!(seed.is_some_and(|seed: u64| seed <= 50), "{report}");
    let line = report.lines().next().unwrap_or_default();
    assert!(parts.iter().all(|part| line.contains(part)), "{parts:?} are not all in: {report}");
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_snapshot_without_a_timeout_hangs() {
    assert_found(Bug::NoSnapshotTimeout, &["'s `full_snapshot` to n", "has not returned since"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_snapshot_in_one_message_is_too_large() {
    assert_found(Bug::SnapshotInOneMessage, &["'s `full_snapshot` to n", "length too large"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn an_unlimited_batch_is_too_large() {
    assert_found(Bug::UnlimitedBatches, &["'s `stream_append` to n", "length too large"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_peer_that_never_reconnects_stays_behind() {
    assert_found(Bug::NeverReconnects, &["has been failing since", "the connection is closed"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn an_assumed_delivery_is_found() {
    // It breaks a guarantee, or first one of OpenRaft's assertions if the build has them.
    assert_found(Bug::AssumesDelivery, &[]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn mixed_transfers_damage_a_snapshot() {
    assert_found(Bug::MixesTransfers, &["got an error from `install_snapshot`"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn a_bootstrap_without_the_silent_nodes_forms_two_clusters() {
    assert_found(Bug::LeavesOutSilentNodes, &["the nodes have formed two clusters"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn one_read_gets_a_part_of_a_frame() {
    assert_found(Bug::ReadsOnce, &["still no answer", "keeps returning `None`"]);
}

#[test]
#[ignore = "long: runs with `cargo xtask test --all`"]
fn one_write_sends_a_part_of_a_frame() {
    assert_found(Bug::WritesOnce, &["still no answer", "keeps returning `None`"]);
}
