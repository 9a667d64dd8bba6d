//! Closes a file and opens it again.

mod unchanged;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::thread::{self, ThreadId};

use redb::{ReadableDatabase, ReadableTableMetadata};
use shardscope_core::disk::Medium;
use shardscope_core::traffic::Endpoint;
use tokio::task::LocalSet;

use super::*;
use crate::host::Host;

type Rows = BTreeMap<(u64, u8), String>;

/// Opens the files of `own`, and runs `work` with them.
fn with_store<R: Stored>(
    folder: &Path,
    own: &str,
    work: impl AsyncFnOnce(&Host, &Store, &Disk<(u64, u8), R>) -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    runtime.expect("a tokio runtime").block_on(LocalSet::new().run_until(async {
        let host = Host::new(Endpoint::Placement).expect("random numbers");
        let store = Store::open(folder, own)?;
        let (disk, _) = store.open_disk(host.handle.clone(), Owner::WORLD)?;
        work(&host, &store, &disk).await
    }))
}

/// Opens the files of `own`, runs `work` with their disk, and closes them.
fn with_disk<R: Stored>(
    folder: &Path,
    own: &str,
    work: impl AsyncFnOnce(&Disk<(u64, u8), R>),
) -> Result<(), StoreError> {
    with_store(folder, own, async |_, store, disk| {
        work(disk).await;
        store.close().await
    })
}

/// Writes each row with a flush of its own, and leaves the journal behind.
fn put_without_close(folder: &Path, rows: &Rows) -> Result<(), StoreError> {
    with_store(folder, "n1", async |_, _, disk| {
        for (key, row) in rows {
            let mut batch = Batch::default();
            batch.put(*key, row.clone());
            disk.write_durable(batch).await;
        }
        Ok(())
    })
}

fn numbered_rows(numbers: Range<u64>) -> Rows {
    numbers.map(|n| ((n, 1), format!("row {n}"))).collect()
}

fn rows(disk: &Disk<(u64, u8), String>) -> Rows {
    disk.scan(.., |rows| rows.map(|(key, row)| (*key, row.clone())).collect())
}

/// Given rows of which some were replaced and some deleted: when the file is opened again, it has exactly the same
/// rows.
#[test]
fn flushed_rows_survive_a_restart() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut before = Rows::new();
    with_disk(folder.path(), "n1", async |disk| {
        let mut batch = Batch::default();
        // Includes 255 and 256, whose order depends on the encoding of keys.
        (250..260).for_each(|n| _ = batch.put((n, 1), format!("row {n}")));
        disk.write(batch, None);
        let mut batch = Batch::default();
        batch.delete_range((252, 0)..(256, 1)).put((259, 1), "replaced".into());
        disk.write_durable(batch).await;
        before = rows(disk);
    })?;
    assert_eq!(before.keys().map(|(n, _)| *n).collect::<Vec<_>>(), [250, 251, 256, 257, 258, 259]);
    with_disk(folder.path(), "n1", async |disk| assert_eq!(rows(disk), before))
}

/// A row that notes which threads encode it.
#[derive(Clone, Default, serde::Deserialize)]
#[serde(from = "()")]
struct ObservedRow(Arc<Mutex<Vec<ThreadId>>>);

impl From<()> for ObservedRow {
    fn from((): ()) -> Self {
        Self::default()
    }
}

impl Serialize for ObservedRow {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.lock().expect("no panic").push(thread::current().id());
        serializer.serialize_unit()
    }
}

/// Given a row, which can be a whole shard: the thread that serves requests does not encode it.
#[test]
fn rows_are_encoded_on_another_thread() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let row = ObservedRow::default();
    with_disk(folder.path(), "n1", async |disk| {
        let mut batch = Batch::default();
        batch.put((1, 1), row.clone());
        disk.write_durable(batch).await;
    })?;
    let encoded_by = row.0.lock().expect("no panic");
    assert!(!encoded_by.is_empty() && !encoded_by.contains(&thread::current().id()));
    Ok(())
}

#[test]
fn rows_survive_in_the_journal_until_a_close_deletes_it() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    put_without_close(folder.path(), &numbered_rows(0..3))?;
    put_without_close(folder.path(), &numbered_rows(3..6))?;
    for has_journal in [true, false] {
        assert_eq!(folder.path().join(JOURNAL_NAME).exists(), has_journal);
        with_disk(folder.path(), "n1", async |disk| assert_eq!(rows(disk), numbered_rows(0..6)))?;
    }
    Ok(())
}

#[test]
fn a_journal_that_is_missing_old_or_damaged_is_refused() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join(JOURNAL_NAME);
    let [old, whole] = [0..3, 3..6].map(|numbers| {
        put_without_close(folder.path(), &numbered_rows(numbers)).expect("the folder is writable");
        fs::read(&path).expect("the file exists")
    });
    let refusal = || {
        let opened = with_disk(folder.path(), "n1", async |_: &Disk<_, String>| {});
        opened.expect_err("rows would be lost").to_string()
    };
    for name in [JOURNAL_NAME, FILE_NAME] {
        let [file, aside] = [name, "aside"].map(|name| folder.path().join(name));
        fs::rename(&file, &aside).expect("the file exists");
        assert!(refusal().contains(name) && refusal().contains("is missing"), "{}", refusal());
        fs::rename(&aside, &file).expect("the folder is writable");
    }
    let flipped = |row: &str| {
        let mut bytes = whole.clone();
        bytes[whole.windows(row.len()).position(|it| it == row.as_bytes()).expect(row)] ^= 1;
        bytes
    };
    for bytes in [
        old,
        whole[..whole.len() / 2].to_vec(),
        flipped("row 3"),
        flipped("row 4"),
        flipped("row 5"),
    ] {
        fs::write(&path, bytes).expect("the folder is writable");
        assert!(refusal().contains("shardscope.journal is damaged"), "{}", refusal());
    }
    fs::write(&path, whole).expect("the folder is writable");
    with_disk(folder.path(), "n1", async |disk| assert_eq!(rows(disk), numbered_rows(0..6)))
}

/// Redb does not check a large file, so damage to a table's name looks like this.
#[test]
fn an_upgrade_does_not_replace_a_missing_table() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    with_store(folder.path(), "n1", async |_, store, _: &Disk<_, String>| {
        store.write(|file| file.commit(|it, _| Ok(it.delete_table(rows::SMALL_ROWS)?))).await?;
        store.write(|file| write_metadata(file, "format", "8")).await
    })?;
    let opened = with_disk(folder.path(), "n1", async |_: &Disk<_, String>| {});
    assert!(matches!(opened, Err(StoreError::Damaged(_))));
    Ok(())
}

/// `accept-old-data` learns the owner from this error.
#[test]
fn a_file_of_an_older_format_names_its_owner() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    with_store(folder.path(), "n1", async |_, store, _: &Disk<_, String>| {
        store.write(|file| write_metadata(file, "format", "8")).await
    })?;
    let opened = Store::open(folder.path(), "placement");
    assert!(matches!(opened, Err(StoreError::WrongOwner { owner, .. }) if owner == "n1"));
    Ok(())
}

/// Given a checkpoint that takes long: batches become durable meanwhile, and a row in the background only afterwards.
#[test]
fn a_checkpoint_holds_up_only_rows_in_the_background() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    with_store(folder.path(), "n1", async |host, store, _: &Disk<_, String>| {
        let (handle, failure) = (host.handle.clone(), DiskFailure::default());
        let medium = Rc::new(FileMedium::new(store.clone(), handle, Owner::WORLD, failure));
        let (disk, files) = (Disk::with_medium(medium.clone()), Arc::clone(&store.files));
        let barrier = Arc::new(std::sync::Barrier::new(2));
        let other = Arc::clone(&barrier);
        let checkpoint = thread::spawn(move || {
            let _busy = files.database();
            [other.wait(), other.wait()]
        });
        barrier.wait();
        let mut written = medium.write_in_background(&(0, 1_u8), &"row 0".to_owned());
        let mut batch = Batch::default();
        batch.put((1_u64, 1), "row 1".into());
        disk.write_durable(batch).await;
        let written = written.as_mut().expect("a file can do that");
        assert_eq!(written.try_recv(), Ok(None));
        barrier.wait();
        written.await.expect("the disk works");
        checkpoint.join().expect("no panic");
        Ok(())
    })?;
    with_disk(folder.path(), "n1", async |disk| assert_eq!(rows(disk), numbered_rows(0..2)))
}

/// Given a file of format 7 with a row in its second slot, and the remains of an interrupted write in the first one.
#[test]
fn a_row_in_the_second_slot_is_read_and_replaced() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    drop(Store::open(folder.path(), "n1")?);
    let (key, large) = (rows::encode_key(&(1_u64, 1_u8)), "large".repeat(2_000));
    let row = postcard::to_stdvec(&large).expect("it can be encoded");
    let database = Database::open(folder.path().join(FILE_NAME)).expect("the file exists");
    let transaction = database.begin_write().expect("the file is writable");
    let mut pieces = transaction.open_table(rows::PIECES).expect("the table exists");
    for (number, piece) in
        [(1, &b"remains"[..]), (rows::SLOT, &row[..9]), (rows::SLOT + 1, &row[9..])]
    {
        let sealed = checksum::seal(&key, number, piece);
        pieces.insert((&key[..], number), &sealed[..]).expect("the file is writable");
    }
    let mut metadata = transaction.open_table(METADATA).expect("the table exists");
    metadata.insert("format", "7").expect("the file is writable");
    drop((pieces, metadata));
    transaction.commit().expect("the file is writable");
    drop(database);
    let newer = "newer".repeat(2_000);
    for expected in [&large, &newer] {
        with_disk(folder.path(), "n1", async |disk| {
            assert_eq!(rows(disk), [((1, 1), expected.clone())].into());
            let mut batch = Batch::default();
            batch.put((1, 1), newer.clone());
            disk.write_durable(batch).await;
        })?;
    }
    Ok(())
}

#[test]
fn a_file_is_opened_by_one_process_at_a_time_and_only_by_its_owner() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let open = Store::open(folder.path(), "n1")?;
    assert!(matches!(Store::open(folder.path(), "n1"), Err(StoreError::InUse(_))));
    drop(open);
    let other = Store::open(folder.path(), "n2").err().map(|e| e.to_string());
    assert!(other.is_some_and(|error| error.contains("belongs to n1")));
    Ok(())
}

/// Given a file that was closed, and a copy of one that was not: redb checks only the copy. A large file needs no
/// check, because it uses quick repair.
#[test]
fn a_file_is_checked_only_if_it_is_small_and_was_not_closed() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join(FILE_NAME);
    let is_checked = |path: &Path| {
        let checked = Rc::new(Cell::new(false));
        let reported = Rc::clone(&checked);
        let callback = move |_: &mut RepairSession| reported.set(true);
        drop(Database::builder().set_repair_callback(callback).open(path).expect("a valid file"));
        checked.get()
    };
    let copy = folder.path().join("copy");
    with_disk(folder.path(), "n1", async |disk: &Disk<_, Vec<u8>>| {
        for (megabytes, is_large) in [(1, false), (QUICK_REPAIR_BYTES >> 20, true)] {
            for n in 0..megabytes {
                let mut batch = Batch::default();
                batch.put((n, 1), vec![7; 1 << 20]);
                disk.write(batch, None);
            }
            disk.write_durable(Batch::default()).await;
            // This row is too long for the journal. Its transaction begins with a file of the new size.
            let mut batch = Batch::default();
            batch.put((0, 2), vec![7; journal::RECORD_BYTES_MAX]);
            disk.write_durable(batch).await;
            fs::copy(&path, &copy).expect("there is room");
            assert_eq!(is_checked(&copy), !is_large);
        }
    })?;
    assert!(!is_checked(&path));
    Ok(())
}

/// Given a process that was killed while creating its file: it starts again, although redb refuses a half-written file.
#[test]
fn a_file_whose_creation_was_interrupted_is_created_again() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let partial = folder.path().join("shardscope.partial");
    std::fs::write(&partial, [0; 4_096]).expect("a writable folder");
    assert!(
        Database::create(&partial).is_err(),
        "redb can open it: the file can be created in place"
    );
    drop(Store::open(folder.path(), "n1")?);
    drop(Store::open(folder.path(), "n1")?);
    assert!(!partial.exists());
    Ok(())
}

#[test]
fn the_whole_path_to_a_new_file_is_flushed() -> Result<(), StoreError> {
    let root = tempfile::tempdir().expect("a temporary folder");
    let path = root.path().canonicalize().expect("the folder exists").join("data/n1");
    Store::open(&path, "n1")?;
    let synced = crate::durable::SYNCED.take();
    assert!(path.ancestors().take(3).all(|it| synced.contains(&it.to_owned())), "{synced:?}");
    Ok(())
}

#[test]
fn numbers_are_reserved_only_once() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let runtime = tokio::runtime::Builder::new_current_thread().build().expect("a tokio runtime");
    let reserve = |count| {
        runtime
            .block_on(async { Store::open(folder.path(), "n1")?.reserve("sessions", count).await })
    };
    assert_eq!((reserve(10)?, reserve(5)?, reserve(1)?), (0..10, 10..15, 15..16));
    Ok(())
}

/// Given a row that grows and shrinks to zero, three and two pieces: a read returns the last value written.
#[test]
fn a_row_can_change_its_length() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for length in [10, 150_000, 100_000, 20, 5_000] {
        with_disk(folder.path(), "n1", async |disk: &Disk<(u64, u8), String>| {
            let mut batch = Batch::default();
            batch.put((1, 1), "x".repeat(length));
            disk.write_durable(batch).await;
        })?;
        with_disk(folder.path(), "n1", async |disk| {
            let rows: Rows = rows(disk);
            assert_eq!(rows.values().map(String::len).collect::<Vec<_>>(), [length]);
        })?;
    }
    Ok(())
}

/// Given a file of format 2 or 3, which has a large row in one piece: when this version opens the file, it divides that
/// row into pieces.
#[test]
fn large_rows_of_older_formats_are_moved() -> Result<(), StoreError> {
    let large = "large".repeat(30_000);
    let row = postcard::to_stdvec(&large).expect("it can be encoded");
    for (format, table) in [("2", rows::UNCHECKED_ROWS), ("3", rows::WHOLE_LARGE_ROWS)] {
        let folder = tempfile::tempdir().expect("a temporary folder");
        with_disk(folder.path(), "n1", async |disk: &Disk<(u64, u8), String>| {
            let mut batch = Batch::default();
            batch.put((1, 1), "small".into());
            disk.write_durable(batch).await;
        })?;
        let database = Database::create(folder.path().join(FILE_NAME)).expect("the file exists");
        let transaction = database.begin_write().expect("the file is writable");
        let mut rows_of_format = transaction.open_table(table).expect("the file is writable");
        let key = memcomparable::to_vec(&(1_u64, 2_u8)).expect("it can be encoded");
        rows_of_format.insert(&key[..], &row[..]).expect("the file is writable");
        drop(rows_of_format);
        let mut metadata = transaction.open_table(METADATA).expect("the table exists");
        metadata.insert("format", format).expect("the file is writable");
        drop(metadata);
        transaction.commit().expect("the file is writable");
        drop(database);

        with_disk(folder.path(), "n1", async |disk| {
            let rows: Rows = rows(disk);
            assert_eq!(rows.into_values().collect::<Vec<_>>(), ["small", &large]);
        })?;
        let database = Database::create(folder.path().join(FILE_NAME)).expect("the file exists");
        let transaction = database.begin_read().expect("the file is readable");
        let pieces = transaction.open_table(rows::PIECES).expect("the table exists");
        assert_eq!(pieces.len().expect("it is readable"), 3);
        let small = transaction.open_table(rows::SMALL_ROWS).expect("the table exists");
        assert_eq!(small.len().expect("it is readable"), 1);
    }
    Ok(())
}

/// Given a file of format 1: it opens with all its rows, and gets the current format. Opening it as another owner
/// changes nothing.
#[test]
fn a_file_of_format_1_is_migrated() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let format = |new: Option<&str>| {
        let database = Database::create(folder.path().join(FILE_NAME)).expect("the file exists");
        let transaction = database.begin_write().expect("the file is writable");
        let mut metadata = transaction.open_table(METADATA).expect("the table exists");
        let old = metadata.get("format").expect("it is readable").map(|f| f.value().to_owned());
        if let Some(new) = new {
            metadata.insert("format", new).expect("it is writable");
        }
        drop(metadata);
        transaction.commit().expect("the file is writable");
        old
    };
    let mut before = Rows::new();
    with_disk(folder.path(), "n1", async |disk| {
        let mut batch = Batch::default();
        disk.write_durable({
            batch.put((7, 1), "kept".into());
            batch
        })
        .await;
        before = rows(disk);
    })?;
    assert_eq!(format(Some("1")).as_deref(), Some(FORMAT));
    assert!(matches!(
        Store::open(folder.path(), "n2"),
        Err(StoreError::Format(..) | StoreError::WrongOwner { .. })
    ));
    assert_eq!(format(None).as_deref(), Some("1"));
    with_disk(folder.path(), "n1", async |disk| assert_eq!(rows(disk), before))?;
    assert_eq!(format(None).as_deref(), Some(FORMAT));
    Ok(())
}

/// Given a file that was closed: whichever bit flips, its rows are read unchanged or reported as damaged, even at the
/// second attempt.
#[test]
fn no_flipped_bit_changes_a_row_silently() -> Result<(), StoreError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut written = Rows::new();
    with_disk(folder.path(), "n1", async |disk| {
        let mut batch = Batch::default();
        (0..150).for_each(|n| _ = batch.put((n, 1), format!("row {n}")));
        batch.put((7, 2), "large".repeat(900));
        disk.write_durable(batch).await;
        written = rows(disk);
    })?;
    let path = folder.path().join(FILE_NAME);
    let whole = fs::read(&path).expect("the file exists");
    let used: Vec<_> = (0..whole.len()).filter(|at| ![0, 0xff].contains(&whole[*at])).collect();
    let mut refused = 0;
    for at in used.iter().step_by(used.len() / 150) {
        let mut flipped = whole.clone();
        flipped[*at] ^= 1 << (at % 8);
        fs::write(&path, flipped).expect("the file is writable");
        for _ in 0..2 {
            let read = std::panic::catch_unwind(|| {
                with_disk(folder.path(), "n1", async |disk| assert_eq!(rows(disk), written))
            });
            assert!(read.is_ok() || error_behind_panic().is_some(), "byte {at}");
            refused += usize::from(!matches!(read, Ok(Ok(()))));
        }
    }
    assert!(refused > 100, "only {refused} flips hit data");
    for length in [0, 100, whole.len() / 2] {
        fs::write(&path, &whole[..length]).expect("the file is writable");
        assert!(
            matches!(Store::open(folder.path(), "n1"), Err(StoreError::Damaged(_))),
            "{length} bytes"
        );
    }
    Ok(())
}
