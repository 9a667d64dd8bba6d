//! Simulates power cuts and a full disk: durable batches must survive, and no batch may survive in part.
//!
//! The power cut happens at every write to the file. Of the writes since the last fsync, some are lost and some are
//! torn.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use redb::{BackendError, StorageBackend};

use super::*;
use tearing::PowerCuts;

mod damage;
mod scenario;
mod tearing;
mod with_journal;

/// An operation on a file.
#[derive(Clone, Debug)]
enum FileOp {
    Write(usize, Vec<u8>),
    SetLength(usize),
    Sync,
}

/// A file in memory, with all operations that led to its content.
#[derive(Clone, Debug, Default)]
struct RecordedFile {
    content: Arc<Mutex<(Vec<u8>, Vec<FileOp>)>>,
    read_bytes: Arc<AtomicUsize>,
    /// For each operation on one of the files that share this list: the number of that file.
    order: Arc<Mutex<Vec<usize>>>,
    number: usize,
}

impl RecordedFile {
    /// A file with this content, and no operations yet.
    fn with_content(content: Vec<u8>) -> Self {
        Self { content: Arc::new(Mutex::new((content, Vec::new()))), ..Self::default() }
    }

    fn lock(&self) -> MutexGuard<'_, (Vec<u8>, Vec<FileOp>)> {
        self.content.lock().expect("no test panics while it holds the lock")
    }

    fn written_since(&self, op: usize) -> usize {
        let length = |op: &FileOp| if let FileOp::Write(_, bytes) = op { bytes.len() } else { 0 };
        self.lock().1[op..].iter().map(length).sum()
    }

    fn apply(&self, op: FileOp) {
        let (content, ops) = &mut *self.lock();
        apply(content, &op);
        ops.push(op);
        self.order.lock().expect("no panic").push(self.number);
    }
}

fn apply(content: &mut Vec<u8>, op: &FileOp) {
    match op {
        FileOp::Write(at, bytes) => {
            content.resize(content.len().max(at + bytes.len()), 0);
            content[*at..at + bytes.len()].copy_from_slice(bytes);
        }
        FileOp::SetLength(length) => content.resize(*length, 0),
        FileOp::Sync => {}
    }
}

fn index(at: u64) -> usize {
    usize::try_from(at).expect("the file is small")
}

impl StorageBackend for RecordedFile {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.lock().0.len() as u64)
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        let at = index(offset);
        self.read_bytes.fetch_add(out.len(), Ordering::Relaxed);
        out.copy_from_slice(&self.lock().0[at..at + out.len()]);
        Ok(())
    }
    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.apply(FileOp::SetLength(index(length)));
        Ok(())
    }
    fn sync_data(&self) -> Result<(), BackendError> {
        self.apply(FileOp::Sync);
        Ok(())
    }
    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.apply(FileOp::Write(index(offset), data.to_vec()));
        Ok(())
    }
}

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

fn rows(database: &Database) -> Rows {
    let mut found = Rows::new();
    let on_row = |key: &[u8], row: Option<Vec<u8>>| {
        found.insert(key.to_vec(), row.expect("it is whole"));
    };
    // A new file has no tables.
    drop(rows::read(database, on_row));
    found
}

fn write<K: Serialize>(
    database: &Database,
    large_keys: &mut LargeKeys,
    changes: &[RowChange<K, Vec<u8>>],
) -> Result<(), redb::Error> {
    let transaction = database.begin_write()?;
    rows::Tables::open(&transaction, large_keys)?.write(changes)?;
    Ok(transaction.commit()?)
}

#[test]
fn durable_batches_survive_a_power_cut_at_every_write() {
    let file = RecordedFile::default();
    let database = Database::builder().create_with_backend(file.clone()).expect("a new file");
    // The rows after each batch, and the number of file operations so far.
    let mut history = vec![(rows(&database), file.lock().1.len())];
    let mut large_keys = LargeKeys::new();
    for batch in 0..12_u8 {
        // A row of every fourth batch is in two pieces.
        let length = |i| if i == 8 && batch % 4 == 0 { 70_000 } else { 700 };
        let mut changes: Vec<RowChange<_, _>> =
            (0..9).map(|i| RowChange::Put((batch, i), vec![batch; length(i)])).collect();
        let old = (batch.saturating_sub(2), 3);
        changes.push(RowChange::DeleteRange(Bound::Unbounded, Bound::Excluded(old)));
        write(&database, &mut large_keys, &changes).expect("the disk works");
        history.push((rows(&database), file.lock().1.len()));
    }
    let ops = file.lock().1.clone();
    let mut cuts = PowerCuts::new(1);
    for cut in history[0].1..=ops.len() {
        for attempt in 0..3 {
            let file = cuts.cut_after(&ops[..cut]);
            let database = Database::builder().create_with_backend(file);
            let found = rows(&database.expect("the database can be repaired"));
            // The batch that was being written may have survived as a whole.
            let durable = history.iter().rposition(|(_, ops)| *ops <= cut).unwrap_or(0);
            let is_complete = history[durable..].iter().take(2).any(|(rows, _)| *rows == found);
            assert!(
                is_complete,
                "cut at {cut} of {}, attempt {attempt}, batch {durable}",
                ops.len()
            );
        }
    }
    assert!(cuts.tears >= 100, "only {} writes were torn", cuts.tears);
}

/// A file that cannot grow beyond a number of bytes.
#[derive(Debug)]
struct LimitedFile(RecordedFile, u64);

impl LimitedFile {
    fn check_room(&self, end: u64) -> Result<(), BackendError> {
        let full = || std::io::Error::from(std::io::ErrorKind::StorageFull);
        (end <= self.1).then_some(()).ok_or_else(|| full().into())
    }
}

impl StorageBackend for LimitedFile {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }
    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }
    fn set_len(&self, length: u64) -> Result<(), BackendError> {
        self.check_room(length)?;
        self.0.set_len(length)
    }
    fn sync_data(&self) -> Result<(), BackendError> {
        self.0.sync_data()
    }
    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.check_room(offset + data.len() as u64)?;
        self.0.write(offset, data)
    }
}

/// Given two snapshots of a megabyte: a change of a small row next to one of them neither reads nor writes them.
#[test]
fn a_small_row_next_to_a_large_one_is_written_alone() {
    let file = RecordedFile::default();
    let database = Database::builder().set_cache_size(0).create_with_backend(file.clone());
    let (database, mut large_keys) = (database.expect("a new file"), LargeKeys::new());
    let mut put = |key, length| {
        let change = RowChange::Put(key, vec![7_u8; length]);
        write(&database, &mut large_keys, &[change]).expect("the disk works");
    };
    (1..=6).for_each(|key| put(key, 20));
    put(3, 1 << 20);
    put(5, 1 << 20);
    let before = file.lock().1.len();
    file.read_bytes.store(0, Ordering::Relaxed);
    put(4, 21);
    let read = file.read_bytes.load(Ordering::Relaxed);
    let written = file.written_since(before);
    assert!(read < 1 << 18 && written < 1 << 18, "{read} bytes read, {written} written");
}

/// Given a disk that is getting full: the batch that no longer fits fails, and all earlier batches are still there when
/// the file is opened with more room.
#[test]
fn durable_batches_survive_a_full_disk() {
    let file = RecordedFile::default();
    let limited = LimitedFile(file.clone(), 4 << 20);
    let database = Database::builder().create_with_backend(limited).expect("an empty file fits");
    let (mut batches, mut durable) = (0_u32.., rows(&database));
    let mut large_keys = LargeKeys::new();
    loop {
        let key = batches.next().expect("the disk gets full earlier");
        let change = RowChange::Put(key, vec![7_u8; 100_000]);
        if write(&database, &mut large_keys, &[change]).is_err() {
            break;
        }
        durable = rows(&database);
    }
    assert!(durable.len() > 5, "only {} batches fitted", durable.len());
    // Dropping the database would write to the file. A process that stops does not.
    std::mem::forget(database);
    let file = RecordedFile::with_content(file.lock().0.clone());
    let database = Database::builder().create_with_backend(file);
    assert_eq!(rows(&database.expect("the database can be repaired")), durable);
}
