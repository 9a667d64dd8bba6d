//! redb, SQLite and RocksDB survive the strictest power losses with their safe settings, and fail without flushes.
//!
//! They are tested far more than the simulator is. So a failure with safe settings most likely shows that a simulated
//! power loss does something that no file system does.
#![cfg(test)]

#[path = "../../../crates/simulator/tests/suite/app/mod.rs"]
#[allow(dead_code, reason = "it has the stores of other tests too")]
mod app;
mod in_redb;
mod in_rocksdb;
mod in_sqlite;
mod locks;
mod store;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use app::version::{Opened, Types};
use openraft_simulator::{Fault, Folder, Simulation};
use store::{Database, counters_in};

type Runtime = openraft::impls::TokioRuntime;

/// The variable `SEEDS` can set another number.
fn survives(simulation: Simulation<Types, Folder, Opened, Opened>) {
    let seeds = std::env::var("SEEDS").map_or(50, |seeds| seeds.parse().expect("it is a number"));
    simulation.strict_directories().torn_writes().check(seeds);
}

/// The report of a database that does not flush its commits.
fn report_without_flushes<D: Database>() -> String {
    let simulation = counters_in::<D>(false).power_loss().fail_fast().shorten_for(Duration::ZERO);
    let panic = catch_unwind(AssertUnwindSafe(|| simulation.check(10))).expect_err("it loses data");
    panic.downcast_ref::<String>().expect("it is a report").clone()
}

#[test]
fn redb_survives() {
    survives(counters_in::<in_redb::Redb>(true));
}

#[test]
fn sqlite_survives_with_a_write_ahead_log() {
    survives(counters_in::<in_sqlite::Sqlite<true>>(true));
}

#[test]
fn sqlite_survives_with_a_rollback_journal() {
    survives(counters_in::<in_sqlite::Sqlite<false>>(true));
}

/// Debian's build has assertions, one of which aborts the process after a failed write.
#[test]
fn rocksdb_survives() {
    let is_error =
        |fault| matches!(fault, Fault::FailFile(_) | Fault::FailSnapshot | Fault::FillDisk(..));
    survives(counters_in::<in_rocksdb::RocksDb>(true).without(is_error));
}

#[test]
fn redb_without_flushes_is_found() {
    let report = report_without_flushes::<in_redb::Redb>();
    assert!(report.contains("vote-lost"), "{report}");
}

#[test]
fn sqlite_without_flushes_is_found() {
    let report = report_without_flushes::<in_sqlite::Sqlite<true>>();
    assert!(report.contains("`data.sqlite-wal`"), "{report}");
}

/// RocksDB calls `sync_file_range`, but not in place of a flush.
#[test]
fn rocksdb_without_flushes_is_found() {
    let report = report_without_flushes::<in_rocksdb::RocksDb>();
    assert!(report.contains(".log`") && !report.contains("sync_file_range"), "{report}");
}

/// It commits by deleting its journal, and only `synchronous = EXTRA` flushes the directory after that.
#[test]
fn sqlite_without_a_flush_of_its_directory_is_found() {
    let simulation = counters_in::<in_sqlite::Sqlite<false>>(false).fail_fast();
    let simulation = simulation.shorten_for(Duration::ZERO).torn_writes();
    simulation.check(10);
    let strict = simulation.strict_directories();
    let panic = catch_unwind(AssertUnwindSafe(|| strict.check(10))).expect_err("it loses data");
    let report = panic.downcast_ref::<String>().expect("it is a report");
    assert!(report.contains("`data.sqlite-journal`"), "{report}");
}
