//! RocksDB refuses to open a database twice in one process, and all starts of a simulated node share a process.

use std::io;
use std::path::Path;

use openraft_simulator::Fault;

use crate::in_rocksdb::RocksDb;
use crate::store::{Change, Database, Rows, counters_in};

/// With `LEAKS`, a crash does not close the database. Otherwise a restart opens it twice.
struct Misused<const LEAKS: bool>(Option<RocksDb>);

impl<const LEAKS: bool> Database for Misused<LEAKS> {
    fn open(folder: &Path, is_safe: bool) -> io::Result<Self> {
        let database = RocksDb::open(folder, is_safe)?;
        if !LEAKS && !database.read_all()?.is_empty() {
            RocksDb::open(folder, is_safe)?;
        }
        Ok(Self(Some(database)))
    }

    fn read_all(&self) -> io::Result<Rows> {
        self.0.as_ref().expect("it is open").read_all()
    }

    fn commit(&mut self, changes: &[Change]) -> io::Result<()> {
        self.0.as_mut().expect("it is open").commit(changes)
    }
}

impl<const LEAKS: bool> Drop for Misused<LEAKS> {
    fn drop(&mut self) {
        std::mem::forget(self.0.take_if(|_| LEAKS));
    }
}

fn problem_after_restart<D: Database>() -> String {
    let faults = [(500, Fault::Crash(2)), (600, Fault::Restart(2))];
    counters_in::<D>(true).repeat(1, &faults).expect_err("the database is locked").problem
}

#[test]
fn a_lock_from_before_a_crash_is_a_limit_of_the_simulator() {
    let problem = problem_after_restart::<Misused<true>>();
    assert!(problem.contains("a limit of the simulator"), "{problem}");
}

#[test]
fn opening_a_database_twice_is_a_defect_of_the_application() {
    let problem = problem_after_restart::<Misused<false>>();
    assert!(
        problem.starts_with("n2 cannot open its stores") && problem.contains("LOCK"),
        "{problem}"
    );
}
