//! Client histories that are linearizable, and some that are not.

use super::super::test_events::{CheckerTest, at_key, ended, invoked, scanned, wrote};
use super::*;
use shardscope_core::operation::Change;

const READ: Operation = Operation::Read;

fn put(value: u64) -> Operation {
    Operation::Write(Change::Put { value })
}

fn set(expected: Option<u64>, value: u64) -> Change {
    Change::CompareAndSet { expected, value }
}

/// The answer to a read.
fn value(value: Option<u64>) -> Option<Answer> {
    Some(Answer::Value(value))
}

const DONE: Option<Answer> = Some(Answer::Written(WriteAnswer::Done));

/// Client operations on key 50 of shard_a.
trait ClientSteps {
    fn writes(&mut self, client: u64, serial: u64, value: u64);

    fn reads(&mut self, client: u64, serial: u64);

    /// The write is applied at `index` and acknowledged.
    fn acknowledged(&mut self, index: u64, client: u64, serial: u64, value: u64);

    /// The client submits the change, which is applied at `index` and acknowledged.
    fn changes(&mut self, index: u64, client: u64, serial: u64, key: u64, change: Change);
}

impl ClientSteps for CheckerTest<ClientHistories> {
    fn writes(&mut self, client: u64, serial: u64, value: u64) {
        self.accepts(invoked(client, serial, 50, put(value)));
    }

    fn reads(&mut self, client: u64, serial: u64) {
        self.accepts(invoked(client, serial, 50, READ));
    }

    fn acknowledged(&mut self, index: u64, client: u64, serial: u64, value: u64) {
        self.accepts(wrote((1, 1, 1), index, (client, serial), (50, value)));
        self.accepts(ended(client, serial, 50, put(value), OperationOutcome::Ok, DONE));
    }

    fn changes(&mut self, index: u64, client: u64, serial: u64, key: u64, change: Change) {
        self.accepts(invoked(client, serial, key, Operation::Write(change)));
        self.accepts(at_key(index, (client, serial), key, change, WriteAnswer::Done));
        self.accepts(ended(
            client,
            serial,
            key,
            Operation::Write(change),
            OperationOutcome::Ok,
            DONE,
        ));
    }
}

/// A read of key 50 returns `found`.
fn read(client: u64, serial: u64, found: Option<u64>) -> EventKind {
    ended(client, serial, 50, READ, OperationOutcome::Ok, value(found))
}

/// A write to key 50 ends without success.
fn not_acknowledged(
    client: u64,
    serial: u64,
    written: u64,
    outcome: OperationOutcome,
) -> EventKind {
    ended(client, serial, 50, put(written), outcome, None)
}

fn new_checker() -> CheckerTest<ClientHistories> {
    CheckerTest::new(ClientHistories::default())
}

/// Two writes are acknowledged: 10, then 20. A read that began between them is pending.
fn two_writes() -> CheckerTest<ClientHistories> {
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.acknowledged(6, 1, 1, 10);
    checker.reads(2, 1);
    checker.writes(1, 2, 20);
    checker.acknowledged(7, 1, 2, 20);
    checker
}

#[test]
fn a_read_may_return_the_latest_or_a_concurrent_write() {
    let mut checker = new_checker();
    checker.reads(1, 1);
    checker.accepts(read(1, 1, None));
    for value in [10, 20] {
        two_writes().accepts(read(2, 1, Some(value)));
    }
    let mut checker = two_writes();
    checker.reads(3, 1);
    checker.accepts(read(3, 1, Some(20)));
    checker.accepts(read(2, 1, Some(10)));
    assert_eq!(checker.compared, 4, "two writes and two reads");
}

#[test]
fn a_write_applied_by_several_replicas_takes_effect_once() {
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.acknowledged(6, 1, 1, 10);
    checker.writes(1, 2, 20);
    checker.acknowledged(7, 1, 2, 20);
    for node in [2, 3, 1] {
        checker.accepts(wrote((node, 1, u64::from(node)), 6, (1, 1), (50, 10)));
        checker.accepts(wrote((node, 1, u64::from(node)), 7, (1, 2), (50, 20)));
    }
    checker.reads(2, 1);
    checker.accepts(read(2, 1, Some(20)));
}

#[test]
fn rejects_stale_and_phantom_reads() {
    let stale = "read 10, which was overwritten before it began";
    let mut checker = two_writes();
    checker.reads(3, 1);
    checker.rejects(read(3, 1, Some(10)), stale);
    assert_eq!(checker.property.operations(), [(ClientId(3), 1), (ClientId(1), 2)]);
    two_writes().rejects(read(2, 1, Some(30)), "read 30, which was never written");
    two_writes().rejects(read(2, 1, None), "read nothing, which was overwritten");
}

#[test]
fn rejects_an_older_value_after_a_newer_one_was_read() {
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.acknowledged(6, 1, 1, 10);
    checker.writes(1, 2, 20);
    checker.accepts(wrote((1, 1, 1), 7, (1, 2), (50, 20)));
    checker.reads(2, 1);
    checker.reads(3, 1);
    checker.accepts(read(2, 1, Some(20)));
    checker.accepts(read(3, 1, Some(10)));
    checker.reads(2, 2);
    checker.rejects(read(2, 2, Some(10)), "overwritten before it began");
}

#[test]
fn rejects_an_acknowledged_write_that_was_never_applied() {
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.rejects(
        ended(1, 1, 50, put(10), OperationOutcome::Ok, DONE),
        "was acknowledged, but never applied",
    );
}

#[test]
fn rejects_a_retried_write_that_takes_effect_twice() {
    two_writes().rejects(wrote((1, 1, 1), 8, (1, 2), (50, 20)), "took effect twice");
    two_writes().rejects(
        wrote((1, 2, 4), 6, (1, 2), (50, 20)),
        "at index 7 of shard_a and at index 6 of shard_b",
    );
}

#[test]
fn a_write_of_unknown_outcome_takes_effect_late_or_never() {
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.accepts(not_acknowledged(1, 1, 10, OperationOutcome::Unknown));
    checker.reads(1, 2);
    checker.accepts(read(1, 2, None));
    checker.reads(1, 3);
    checker.accepts(wrote((1, 1, 1), 6, (1, 1), (50, 10)));
    checker.accepts(read(1, 3, Some(10)));
    checker.reads(1, 4);
    checker.rejects(read(1, 4, None), "read nothing");
}

#[test]
fn rejects_failed_and_unknown_writes_that_take_effect() {
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.accepts(not_acknowledged(1, 1, 10, OperationOutcome::Failed));
    checker.rejects(
        wrote((1, 1, 1), 6, (1, 1), (50, 10)),
        "although its client was told that it failed",
    );
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.accepts(wrote((1, 1, 1), 6, (1, 1), (50, 10)));
    checker.rejects(
        not_acknowledged(1, 1, 10, OperationOutcome::Failed),
        "was reported as failed, but took effect",
    );
    new_checker().rejects(wrote((1, 1, 1), 6, (1, 1), (50, 10)), "no client issued it");
    let mut checker = new_checker();
    checker.writes(1, 1, 10);
    checker.rejects(wrote((1, 1, 1), 6, (1, 1), (50, 11)), "as a different write: key 50 = 11");
}

#[test]
fn a_read_after_a_delete_returns_nothing() {
    let deleted = || {
        let mut checker = two_writes();
        checker.changes(8, 1, 3, 50, Change::Delete);
        checker.reads(3, 1);
        checker
    };
    deleted().accepts(read(3, 1, None));
    deleted().rejects(read(3, 1, Some(20)), "overwritten before it began");
    deleted().accepts(read(2, 1, Some(10)));
}

#[test]
fn a_compare_and_set_sees_the_latest_value() {
    let broken = "but the key held 20";
    let of = |change, answer| at_key(8, (1, 3), 50, change, answer);
    let asked = |change| {
        let mut checker = two_writes();
        checker.accepts(invoked(1, 3, 50, Operation::Write(change)));
        checker
    };
    let unequal = |found| WriteAnswer::Unequal { found };
    asked(set(Some(20), 30)).accepts(of(set(Some(20), 30), WriteAnswer::Done));
    asked(set(Some(10), 30)).accepts(of(set(Some(10), 30), unequal(Some(20))));
    asked(set(Some(10), 30)).rejects(of(set(Some(10), 30), WriteAnswer::Done), broken);
    asked(set(Some(20), 30)).rejects(of(set(Some(20), 30), unequal(Some(10))), broken);
    asked(set(None, 30)).rejects(of(set(None, 30), unequal(Some(10))), broken);
}

#[test]
fn a_retried_compare_and_set_returns_the_first_result() {
    let asked = set(Some(10), 30);
    let unequal = WriteAnswer::Unequal { found: Some(20) };
    let mut checker = two_writes();
    checker.accepts(invoked(1, 3, 50, Operation::Write(asked)));
    checker.accepts(at_key(8, (1, 3), 50, asked, unequal));
    let answered = |answer| {
        let answer = Some(Answer::Written(answer));
        ended(1, 3, 50, Operation::Write(asked), OperationOutcome::Ok, answer)
    };
    checker.rejects(answered(WriteAnswer::Done), "when it was first applied");
    let mut checker = two_writes();
    checker.accepts(invoked(1, 3, 50, Operation::Write(asked)));
    checker.accepts(at_key(8, (1, 3), 50, asked, unequal));
    checker.accepts(answered(unequal));
    checker.reads(3, 1);
    checker.rejects(read(3, 1, Some(10)), "overwritten before it began");
}

/// Keys 40 and 50 have values 4 and 20, and client 3 scans keys 1 to 99.
fn scanning() -> CheckerTest<ClientHistories> {
    let mut checker = two_writes();
    checker.accepts(read(2, 1, Some(10)));
    checker.changes(8, 2, 2, 40, Change::Put { value: 4 });
    checker.accepts(invoked(3, 1, 1, Operation::Scan { end: Key(100) }));
    checker
}

fn scan_ended(pairs: u64) -> EventKind {
    let answer = Some(Answer::Scanned { pairs });
    ended(3, 1, 1, Operation::Scan { end: Key(100) }, OperationOutcome::Ok, answer)
}

#[test]
fn each_part_of_a_scan_is_linearizable() {
    let mut checker = scanning();
    checker.accepts(scanned(3, 1, (1, 45), &[(40, 4)]));
    checker.changes(9, 1, 3, 40, Change::Put { value: 5 });
    checker.changes(10, 1, 4, 50, Change::Put { value: 30 });
    checker.accepts(scanned(3, 1, (45, 100), &[(50, 20)]));
    checker.accepts(scan_ended(2));
    let mut checker = scanning();
    checker.accepts(scanned(3, 1, (1, 45), &[(40, 4)]));
    checker.changes(9, 1, 3, 50, Change::Delete);
    checker.accepts(scanned(3, 1, (45, 100), &[]));
    checker.accepts(scan_ended(1));
}

#[test]
fn rejects_scans_with_stale_missing_or_phantom_keys() {
    let stale = "scanned key 50 and read 10, which was overwritten";
    scanning().rejects(scanned(3, 1, (1, 100), &[(40, 4), (50, 10)]), stale);
    let absent = "scanned key 40 and read nothing, which was overwritten";
    scanning().rejects(scanned(3, 1, (1, 100), &[(50, 20)]), absent);
    let phantom = "scanned key 60 and read 1, which was never written";
    scanning().rejects(scanned(3, 1, (1, 100), &[(40, 4), (50, 20), (60, 1)]), phantom);
    let mut checker = scanning();
    checker.accepts(scanned(3, 1, (1, 45), &[(40, 4)]));
    checker.changes(9, 1, 3, 50, Change::Delete);
    checker.accepts(scanned(3, 1, (45, 48), &[]));
    checker.rejects(
        scanned(3, 1, (48, 100), &[(50, 20)]),
        "scanned key 50 and read 20, which was overwritten",
    );
}

#[test]
fn rejects_scans_with_a_gap() {
    let mut checker = scanning();
    checker.accepts(scanned(3, 1, (1, 45), &[(40, 4)]));
    checker.rejects(scanned(3, 1, (46, 100), &[(50, 20)]), "but its next part starts at 45");
    scanning().rejects(scanned(3, 1, (1, 100), &[(50, 20), (40, 4)]), "unordered pairs");
    let mut checker = scanning();
    checker.accepts(scanned(3, 1, (1, 45), &[(40, 4)]));
    checker.rejects(scan_ended(1), "its parts had 1 pairs up to key 45");
}

#[test]
fn rejects_a_read_older_than_a_scan() {
    let mut checker = scanning();
    checker.accepts(invoked(1, 3, 50, put(30)));
    checker.accepts(wrote((1, 1, 1), 9, (1, 3), (50, 30)));
    checker.accepts(scanned(3, 1, (1, 100), &[(40, 4), (50, 30)]));
    checker.reads(2, 3);
    checker.rejects(read(2, 3, Some(20)), "overwritten before it began");
}
