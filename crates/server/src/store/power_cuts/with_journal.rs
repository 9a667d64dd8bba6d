//! Cuts the power at every write to the journal or the database: while they are opened and migrated, and while the
//! journal wraps, fills up and is replaced.

use super::scenario::{Model, Scenario, start};
use super::*;

/// The number of torn writes.
#[derive(Debug)]
struct Tears {
    pages: usize,
    /// Without the writes that create a journal.
    records: usize,
}

/// Checks the rows that a process finds after a power cut at each file operation of `scenario`.
fn cut_everywhere(scenario: &Scenario) -> Tears {
    let order = scenario.disks[0].order.lock().expect("no panic");
    let (mut cuts, mut records) = ([1, 2].map(PowerCuts::new), 0);
    for steps in scenario.history.windows(2) {
        let [(from, before), (to, after)] = steps else { unreachable!("a window has two") };
        let (is_record, tears_before) = (!order[*from..*to].contains(&0), cuts[1].tears);
        for cut in *from..=*to {
            // Few of all operations write a record, so these get more attempts.
            for attempt in 0..if is_record && *from < cut && cut < *to { 16 } else { 3 } {
                let disks = scenario.disks.each_ref().map(|disk| {
                    let ops = order[..cut].iter().filter(|number| **number == disk.number).count();
                    cuts[disk.number].cut_after(&disk.lock().1[..ops])
                });
                let case = format!("cut at {cut} in {from}..={to}, attempt {attempt}");
                let (_, found) = start(&disks, 0).expect(&case);
                assert!(found == *after || cut < *to && found == *before, "{case}");
            }
        }
        if is_record {
            records += cuts[1].tears - tears_before;
        }
    }
    Tears { pages: cuts[0].tears, records }
}

#[test]
fn durable_batches_survive_a_power_cut_at_every_write_to_either_file() {
    let mut scenario = Scenario::new();
    scenario.restart(1 << 20);
    for step in 0..8 {
        assert!(!scenario.append(step, 6_000, step % 3 == 1), "there is room");
        if step % 4 == 2 {
            scenario.checkpoint();
        }
    }
    scenario.delete(1..4);
    scenario.restart(1 << 10);
    let has_overflowed = [10, 11, 12, 13].map(|step| scenario.append(step, 12_000, step == 11));
    assert_eq!(has_overflowed, [false, false, true, false], "the ring is full");
    assert!(scenario.append(14, 70_000, false), "the record is too long");
    scenario.delete(2..5);
    scenario.append(15, 10, true);
    scenario.close();

    let tears = cut_everywhere(&scenario);
    assert!(tears.pages >= 100 && tears.records >= 20, "{tears:?}");
}

/// Given a ring that fills up in each lap, and whose oldest record begins at many offsets in its sector.
#[test]
fn a_full_journal_keeps_its_oldest_record() -> Result<(), redb::Error> {
    let file = RecordedFile::default();
    let mut journal = Journal::create(Box::new(file.clone()), u64::MAX)?;
    for lap in 0..64 {
        journal.append(&vec![7; lap * 8])?;
        let (mark, mut written) = (journal.end(), Vec::new());
        journal.release(mark);
        for payload in [vec![1; 3_000 + lap], vec![2; lap], Vec::new()] {
            while journal.append(&payload)? {
                written.push(payload.clone());
            }
        }
        assert!(journal::read(&file, mark)? == written, "lap {lap}");
        journal.release(journal.end());
    }
    Ok(())
}

fn set_format(transaction: &WriteTransaction, format: &str) -> Result<(), redb::Error> {
    let mut metadata = transaction.open_table(METADATA)?;
    metadata.insert("owner", "n1")?;
    metadata.insert("format", format)?;
    Ok(())
}

#[test]
fn rows_survive_a_power_cut_while_they_get_checksums() {
    let mut scenario = Scenario::with_files(|transaction, _| {
        set_format(transaction, "3")?;
        let model = Model::from([(1, vec![1; 2_000]), (2, vec![2; 70_000])]);
        for ((key, row), table) in model.iter().zip([rows::UNCHECKED_ROWS, rows::WHOLE_LARGE_ROWS])
        {
            let row = postcard::to_stdvec(row).expect("it can be encoded");
            transaction.open_table(table)?.insert(&rows::encode_key(key)[..], &row[..])?;
        }
        Ok(model)
    });
    scenario.restart(1 << 20);

    let tears = cut_everywhere(&scenario);
    assert!(tears.pages >= 10, "{tears:?}");
}

/// Given a journal of format 8 with two records, the first of which wraps around the end of the ring.
#[test]
fn a_journal_of_format_8_survives_a_power_cut_during_the_upgrade() {
    let mut scenario = Scenario::with_files(|transaction, journal| {
        set_format(transaction, "8")?;
        rows::create(transaction)?;
        transaction.open_table(METADATA)?.insert("journal", r#"{"start":16,"position":65024}"#)?;
        let (model, mut ring) =
            (Model::from([(1, vec![1; 15_000]), (2, vec![2; 3_000])]), Vec::new());
        for (key, row) in &model {
            let payload =
                postcard::to_stdvec(&vec![RowChange::Put(key, row)]).expect("it can be encoded");
            let length = u32::try_from(payload.len()).expect("it is short");
            ring.extend((65_024 + ring.len() as u64).to_le_bytes());
            ring.extend(
                [&length.to_le_bytes(), &checksum::checksum(&payload, length), &payload[..]]
                    .concat(),
            );
            ring.resize(ring.len().next_multiple_of(16), 0);
        }
        ring.resize(32 << 10, 0);
        ring.rotate_right(65_024 % (32 << 10));
        journal.write(0, &16_u64.to_le_bytes())?;
        journal.write(4 << 10, &ring)?;
        journal.sync_data()?;
        Ok(model)
    });
    scenario.restart(1 << 20);

    let tears = cut_everywhere(&scenario);
    assert!(tears.pages >= 10, "{tears:?}");
}
