//! Runs a store on two recorded files, and keeps a model of the rows that they must contain.

use super::*;

pub(super) type Model = BTreeMap<u8, Vec<u8>>;

pub(super) struct Scenario {
    /// The database and the journal.
    pub(super) disks: [RecordedFile; 2],
    store: Option<Store>,
    written: Model,
    /// The same without the rows in the background that no checkpoint has written yet.
    pub(super) durable: Model,
    /// The number of file operations after each step, and the rows that are durable then.
    pub(super) history: Vec<(usize, Model)>,
}

/// Repairs, migrates and loads the files, as a process does when it starts.
pub(super) fn start(
    [database, journal]: &[RecordedFile; 2],
    random: u64,
) -> Result<(Store, Model), StoreError> {
    let error = |error| describe(Path::new("the file"), error);
    let database = Database::builder().create_with_backend(database.clone());
    let file = OpenFile::new(PathBuf::new(), database.map_err(|e| error(e.into()))?);
    let store = Store::with_file(file, "n1", false)?;
    let create = || {
        journal.set_len(0)?;
        Journal::create(Box::new(journal.clone()), random)
    };
    let (batch, damaged) =
        store.load(|mark| files::recover(journal, mark).map_err(error), create)?;
    if !damaged.is_empty() {
        return Err(store.damaged());
    }
    let disk = Disk::<u8, Vec<u8>>::immediate();
    disk.format(batch);
    Ok((store, disk.scan(.., |rows| rows.map(|(key, row)| (*key, row.clone())).collect())))
}

impl Scenario {
    pub(super) fn new() -> Self {
        Self::with_files(|_, _| Ok(Model::new()))
    }

    /// Begins with what `prepare` writes to the database and the journal. It returns their rows.
    pub(super) fn with_files(
        prepare: impl FnOnce(&WriteTransaction, &RecordedFile) -> Result<Model, redb::Error>,
    ) -> Self {
        let file = RecordedFile::default();
        let journal =
            RecordedFile { order: Arc::clone(&file.order), number: 1, ..Default::default() };
        let database = Database::builder().create_with_backend(file.clone()).expect("a new file");
        let transaction = database.begin_write().expect("the disk works");
        let durable = prepare(&transaction, &journal).expect("the disk works");
        transaction.commit().expect("the disk works");
        drop(database);
        let (store, written, history) = Default::default();
        let mut scenario = Self { disks: [file, journal], store, written, durable, history };
        scenario.end_step();
        scenario
    }

    fn end_step(&mut self) {
        let ops = self.disks[0].order.lock().expect("no panic").len();
        self.history.push((ops, self.durable.clone()));
    }

    fn files(&self) -> &Files {
        &self.store.as_ref().expect("it has started").files
    }

    /// Kills the process if it runs, and starts it.
    pub(super) fn restart(&mut self, random: u64) {
        // Dropping the database would close it.
        std::mem::forget(self.store.take());
        let (store, found) = start(&self.disks, random).expect("the files are whole");
        assert!(found == self.durable, "a restart has changed the rows");
        (self.store, self.written) = (Some(store), found);
        self.end_step();
    }

    /// Puts two rows. Returns whether the database was written.
    pub(super) fn append(&mut self, step: u8, length: usize, has_background_row: bool) -> bool {
        let rows = [(step % 3, vec![step; length]), (3 + step % 2, vec![step; 9])];
        self.written.extend(rows.clone());
        self.durable.extend(rows.iter().take(if has_background_row { 1 } else { 2 }).cloned());
        let changes = rows.map(|(key, row)| RowChange::Put(key, row)).into();
        self.flush(changes, if has_background_row { &[1] } else { &[] })
    }

    pub(super) fn delete(&mut self, keys: Range<u8>) {
        assert!(self.written.range(keys.clone()).next().is_some(), "{keys:?} has no rows");
        for rows in [&mut self.written, &mut self.durable] {
            rows.retain(|key, _| !keys.contains(key));
        }
        let change = RowChange::DeleteRange(Bound::Included(keys.start), Bound::Excluded(keys.end));
        self.flush(vec![change], &[]);
    }

    fn flush(&mut self, changes: Vec<RowChange<u8, Vec<u8>>>, in_background: &[usize]) -> bool {
        let before = self.disks[0].lock().1.len();
        self.files().append(changes, in_background).expect("it is open").expect("the disk works");
        let is_checkpoint = self.disks[0].lock().1.len() > before;
        if is_checkpoint {
            self.durable = self.written.clone();
        }
        self.end_step();
        is_checkpoint
    }

    pub(super) fn checkpoint(&mut self) {
        self.files().checkpoint().expect("it is open").expect("the disk works");
        self.durable = self.written.clone();
        self.end_step();
    }

    pub(super) fn close(&mut self) {
        assert_eq!(self.files().close().map(Result::ok), Some(Some(true)));
        self.durable = self.written.clone();
        self.end_step();
    }
}
