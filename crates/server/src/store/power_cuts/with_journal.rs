//! Cuts the power at every write to the journal or the database, while the journal wraps, fills up and is replaced.

use super::*;

/// Two recorded files, and what they must contain.
struct Scenario {
    disks: [RecordedFile; 2],
    files: Files,
    written: Rows,
    /// The same without the rows in the background that no checkpoint has written yet.
    durable: Rows,
    /// The number of file operations after each step, and the rows that are durable then.
    history: Vec<(usize, Rows)>,
}

fn open(database: RecordedFile) -> OpenFile {
    let database = Database::builder().create_with_backend(database).expect("it can be repaired");
    OpenFile { path: PathBuf::new(), database, large_keys: LargeKeys::new() }
}

impl Scenario {
    fn new() -> Self {
        let database = RecordedFile::default();
        let journal =
            RecordedFile { order: Arc::clone(&database.order), number: 1, ..Default::default() };
        let file = open(database.clone());
        read_or_create_metadata(&file, "n1", false).expect("the disk works");
        let files = Files::new(file);
        let (written, durable, history) = Default::default();
        let mut scenario = Self { disks: [database, journal], files, written, durable, history };
        scenario.end_step();
        scenario
    }

    fn end_step(&mut self) {
        let ops = self.disks[0].order.lock().expect("no panic").len();
        self.history.push((ops, self.durable.clone()));
    }

    /// What a process does when it starts.
    fn start_journal(&mut self, random: u64) {
        let mark = files::mark(self.files.database().as_ref().expect("it is open"));
        let recover =
            |mark| files::recover::<u8, Vec<u8>>(&self.disks[1], mark).expect("it is whole");
        let recovered = mark.expect("it is readable").map(recover).unwrap_or_default();
        let create = || Journal::create(Box::new(self.disks[1].clone()), random);
        self.files.start_journal(recovered, create).expect("it is open").expect("the disk works");
        self.written = self.durable.clone();
        self.end_step();
    }

    /// Puts two rows. Returns whether the database was written.
    fn append(&mut self, step: u8, length: usize, has_background_row: bool) -> bool {
        let (urgent, other) = ((step % 3, vec![step; length]), (3 + step % 2, vec![step; 9]));
        for (at, (key, row)) in [&urgent, &other].into_iter().enumerate() {
            self.written.insert(rows::encode_key(key), row.clone());
            if at == 0 || !has_background_row {
                self.durable.insert(rows::encode_key(key), row.clone());
            }
        }
        let before = self.disks[0].lock().1.len();
        let changes = [urgent, other].map(|(key, row)| RowChange::Put(key, row)).into();
        let appended = self.files.append(changes, if has_background_row { &[1] } else { &[] });
        appended.expect("it is open").expect("the disk works");
        let is_checkpoint = self.disks[0].lock().1.len() > before;
        if is_checkpoint {
            self.durable = self.written.clone();
        }
        self.end_step();
        is_checkpoint
    }

    fn checkpoint(&mut self) {
        self.files.checkpoint().expect("it is open").expect("the disk works");
        self.durable = self.written.clone();
        self.end_step();
    }

    /// The rows that a process finds after a power cut.
    fn rows_after(&self, cut: usize, seed: usize) -> Rows {
        let order = self.disks[0].order.lock().expect("no panic");
        let [database, journal] = self.disks.each_ref().map(|disk| {
            let ops = order[..cut].iter().filter(|number| **number == disk.number).count();
            RecordedFile::with_content(content_after_power_cut(&disk.lock().1[..ops], seed))
        });
        let file = open(database);
        let mut found = rows(&file.database);
        if let Some(mark) = files::mark(&file).expect("it is readable") {
            for change in files::recover::<u8, _>(&journal, mark).expect("a cut is no damage") {
                let RowChange::Put(key, row) = change else { panic!("nothing is deleted") };
                found.insert(rows::encode_key(&key), row);
            }
        }
        found
    }
}

#[test]
fn durable_batches_survive_a_power_cut_at_every_write_to_either_file() {
    let mut scenario = Scenario::new();
    scenario.start_journal(1 << 20);
    for step in 0..8 {
        assert!(!scenario.append(step, 6_000, step % 3 == 1), "there is room");
        if step % 4 == 2 {
            scenario.checkpoint();
        }
    }
    scenario.start_journal(1 << 10);
    let has_overflowed = [10, 11, 12, 13].map(|step| scenario.append(step, 12_000, step == 11));
    assert_eq!(has_overflowed, [false, false, true, false], "the ring is full");
    assert!(scenario.append(14, 70_000, false), "the record is too long");
    scenario.append(15, 10, true);
    assert_eq!(scenario.files.close().map(Result::ok), Some(Some(true)));
    scenario.durable = scenario.written.clone();
    scenario.end_step();

    for steps in scenario.history.windows(2) {
        let [(from, before), (to, after)] = steps else { unreachable!("a window has two") };
        for (cut, seed) in (*from..=*to).flat_map(|cut| [0, 1, 2].map(|seed| (cut, seed))) {
            let found = scenario.rows_after(cut, seed);
            let is_expected = found == *after || cut < *to && found == *before;
            assert!(is_expected, "cut at {cut} in {from}..={to}, seed {seed}");
        }
    }
}
