//! Which writes are durable at which time.

use std::ops::Bound;

use super::*;
use shardscope_core::disk::Batch;
use shardscope_core::runtime::WakeOrder;

/// A disk whose flushes take 100 µs, and its medium.
fn disk(runtime: &Runtime) -> (Disk<u64, u64>, SimulatedMedium) {
    let owner = Owner { node: 1, scope: 0 };
    let medium = SimulatedMedium::new(runtime.clone(), owner, Duration::from_micros(100));
    (Disk::with_medium(Rc::new(medium.clone())), medium)
}

fn put(disk: &Disk<u64, u64>, rows: &[(u64, u64)]) {
    let mut batch = Batch::default();
    for &(key, value) in rows {
        batch.put(key, value);
    }
    drop(disk.write_durable(batch));
}

fn rows(disk: &Disk<u64, u64>) -> Vec<(u64, u64)> {
    disk.scan(.., |rows| rows.map(|(k, v)| (*k, *v)).collect())
}

#[test]
fn a_crash_loses_whole_batches_that_were_not_flushed() {
    let runtime = Runtime::new(1, WakeOrder::Fifo);
    let (disk, _) = disk(&runtime);
    put(&disk, &[(1, 10), (2, 20)]);
    put(&disk, &[(3, 30)]);
    runtime.fire_next(runtime.now() + Duration::from_micros(100));
    // The first flush covers only the first batch. The second batch was written while it was in
    // progress.
    put(&disk, &[(4, 40)]);
    assert_eq!(rows(&disk), [(1, 10), (2, 20), (3, 30), (4, 40)]);
    assert_eq!(disk.crash(), 2);
    assert_eq!(rows(&disk), [(1, 10), (2, 20)]);
    runtime.shutdown();
}

#[test]
fn a_flush_from_before_a_crash_restores_nothing() {
    let runtime = Runtime::new(1, WakeOrder::Fifo);
    let (disk, _) = disk(&runtime);
    put(&disk, &[(1, 10)]);
    disk.crash();
    put(&disk, &[(2, 20)]);
    while runtime.fire_next(runtime.now() + Duration::from_secs(1)).is_some() {}
    assert_eq!(disk.crash(), 0);
    assert_eq!(rows(&disk), [(2, 20)]);
    runtime.shutdown();
}

#[test]
fn delete_range_respects_its_bounds() {
    let cases: [(Bound<u64>, Bound<u64>, &[u64]); 4] = [
        (Bound::Included(2), Bound::Included(3), &[1, 4]),
        (Bound::Excluded(2), Bound::Excluded(4), &[1, 2, 4]),
        (Bound::Unbounded, Bound::Excluded(3), &[3, 4]),
        (Bound::Included(9), Bound::Unbounded, &[1, 2, 3, 4]),
    ];
    for (from, to, left) in cases {
        let disk = Disk::immediate();
        put(&disk, &[(1, 0), (2, 0), (3, 0), (4, 0)]);
        let mut batch = Batch::default();
        batch.delete_range((from, to));
        disk.write(batch, None);
        assert_eq!(rows(&disk).iter().map(|r| r.0).collect::<Vec<_>>(), left);
    }
}

fn new_disk() -> (Runtime, Disk<u64, u64>, SimulatedMedium) {
    let runtime = Runtime::new(1, WakeOrder::Fifo);
    let (disk, medium) = disk(&runtime);
    (runtime, disk, medium)
}

fn advance(runtime: &Runtime, micros: u64) {
    let limit = runtime.now() + Duration::from_micros(micros);
    while runtime.fire_next(limit).is_some() {}
}

/// The rows that a crash would leave.
fn durable(disk: &Disk<u64, u64>) -> usize {
    disk.row_counts().1
}

#[test]
fn a_held_disk_delays_the_flush_in_progress_and_later_ones() {
    let (runtime, disk, medium) = new_disk();
    put(&disk, &[(1, 10)]);
    advance(&runtime, 50);
    medium.set_stall(Stall { held: true, ..Stall::default() }, &disk);
    put(&disk, &[(2, 20)]);
    advance(&runtime, 10_000);
    assert_eq!(durable(&disk), 0);
    medium.set_stall(Stall::default(), &disk);
    advance(&runtime, 0);
    assert_eq!(durable(&disk), 1, "the overdue flush ends at once");
    advance(&runtime, 100);
    assert_eq!(durable(&disk), 2);
    runtime.shutdown();
}

#[test]
fn a_full_disk_ends_the_flush_in_progress_and_starts_no_other() {
    let (runtime, disk, medium) = new_disk();
    put(&disk, &[(1, 10)]);
    put(&disk, &[(2, 20)]);
    medium.set_stall(Stall { full: true, ..Stall::default() }, &disk);
    advance(&runtime, 10_000);
    assert_eq!(durable(&disk), 1);
    medium.set_stall(Stall::default(), &disk);
    advance(&runtime, 100);
    assert_eq!(durable(&disk), 2);
    runtime.shutdown();
}

/// Given a disk that is held during a flush, when its node crashes and the disk is released, then
/// nothing of that flush is restored.
#[test]
fn a_crash_on_a_held_disk_loses_the_flush_in_progress() {
    let (runtime, disk, medium) = new_disk();
    put(&disk, &[(1, 10)]);
    medium.set_stall(Stall { held: true, ..Stall::default() }, &disk);
    advance(&runtime, 200);
    assert_eq!(disk.crash(), 1);
    put(&disk, &[(2, 20)]);
    medium.set_stall(Stall::default(), &disk);
    advance(&runtime, 100);
    assert_eq!(rows(&disk), [(2, 20)]);
    assert_eq!(durable(&disk), 1);
    runtime.shutdown();
}

#[test]
fn a_new_latency_applies_from_the_next_flush_on() {
    let (runtime, disk, medium) = new_disk();
    put(&disk, &[(1, 10)]);
    put(&disk, &[(2, 20)]);
    medium.set_latency(Duration::from_micros(300));
    advance(&runtime, 100);
    assert_eq!(durable(&disk), 1);
    advance(&runtime, 299);
    assert_eq!(durable(&disk), 1);
    advance(&runtime, 1);
    assert_eq!(durable(&disk), 2);
    runtime.shutdown();
}

#[test]
fn a_row_that_no_task_awaits_is_flushed_with_the_next_one() {
    let (runtime, disk, _) = new_disk();
    let mut batch = Batch::default();
    batch.put(1, 10);
    disk.write(batch, None);
    advance(&runtime, 10_000);
    assert_eq!(durable(&disk), 0);
    put(&disk, &[(2, 20)]);
    advance(&runtime, 100);
    assert_eq!(durable(&disk), 2);
    runtime.shutdown();
}

#[test]
fn later_rows_overtake_a_row_in_the_background() {
    let (runtime, disk, medium) = new_disk();
    let mut written = medium.write_in_background(&1, &10).expect("the medium can do that");
    put(&disk, &[(2, 20)]);
    advance(&runtime, 1_000);
    assert_eq!((durable(&disk), written.try_recv()), (1, Ok(None)));
    advance(&runtime, 2_000);
    assert_eq!(written.try_recv(), Ok(Some(())));
    runtime.shutdown();
}
