//! Damages the files that a power cut has left. The store must refuse them, or find all durable rows.

use super::scenario::{Scenario, start};
use super::*;

/// Starts with copies of the files, after `damage` has changed the database or the journal. Returns whether the store
/// refuses them.
fn is_refused(scenario: &Scenario, case: &str, damage: impl FnOnce(&mut [Vec<u8>; 2])) -> bool {
    let mut contents = scenario.disks.each_ref().map(|disk| disk.lock().0.clone());
    damage(&mut contents);
    match start(&contents.map(RecordedFile::with_content), 0) {
        Ok((_, found)) => {
            assert!(found == scenario.durable, "{case}: rows are lost silently");
            false
        }
        Err(StoreError::Damaged(_)) => true,
        Err(error) => panic!("{case}: {error}"),
    }
}

/// A snapshot that only the last checkpoint has, and the purge of the log after it, which the journal has.
fn purge_after_snapshot() -> Scenario {
    let mut scenario = Scenario::new();
    scenario.restart(1 << 20);
    scenario.append(1, 100, true);
    scenario.checkpoint();
    scenario.delete(1..2);
    scenario
}

#[test]
fn a_damaged_page_does_not_undo_a_checkpoint() {
    let scenario = purge_after_snapshot();
    let database = scenario.disks[0].lock().0.clone();
    let pages = (4_096..database.len()).step_by(4_096).filter(|at| database[*at] != 0);
    let refused = pages.filter(|at| {
        is_refused(&scenario, &format!("page at {at}"), |[database, _]| database[at + 20] ^= 1)
    });
    assert!(refused.count() > 0);
}

/// Byte 9 of redb's header says which of its two commit slots is the current one, and has no checksum. The slots begin
/// at bytes 64 and 192.
#[test]
fn a_damaged_header_does_not_undo_a_commit() {
    let mut without_checkpoint = Scenario::new();
    without_checkpoint.restart(1 << 20);
    without_checkpoint.append(1, 100, false);
    for scenario in [purge_after_snapshot(), without_checkpoint] {
        for (at, bit) in [(9, 0), (9, 1), (9, 2), (80, 0), (208, 0)] {
            let case = format!("bit {bit} of byte {at}");
            is_refused(&scenario, &case, |[database, _]| database[at] ^= 1 << bit);
        }
    }
}

/// Given several records in each block, and a long one at the end.
#[test]
fn damage_to_the_journal_is_not_taken_for_a_power_cut() {
    let mut scenario = Scenario::new();
    scenario.restart(1 << 20);
    let empty = scenario.disks[1].lock().0.clone();
    for step in 1..=30 {
        scenario.append(step, if step == 30 { 1_500 } else { 100 }, false);
    }
    let whole = scenario.disks[1].lock().0.clone();
    for size in [4_096, 512, 16_384] {
        for at in (4_096..whole.len()).step_by(size) {
            let has_records = whole[at..at + size] != empty[at..at + size];
            let other = if at == 4_096 { at + size } else { at - size };
            let mut flipped = whole[at..at + size].to_vec();
            flipped[3] ^= 1;
            let misplaced = whole[other..other + size].to_vec();
            for (kind, bytes) in
                [("zeroed", vec![0; size]), ("flipped", flipped), ("misplaced", misplaced)]
            {
                let case = format!("{size} bytes at {at} are {kind}");
                let is_refused = is_refused(&scenario, &case, |[_, journal]| {
                    journal[at..at + size].copy_from_slice(&bytes);
                });
                assert!(has_records || !is_refused, "{case}, but they are unused");
            }
        }
    }
}
