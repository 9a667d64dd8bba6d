//! Reads the folders of stopped processes.

use std::time::SystemTime;

use redb::StorageBackend;
use redb::backends::InMemoryBackend;

use super::*;
use crate::store::overlay::Overlay;
use crate::store::unchanged::ReadError;

#[derive(Debug)]
struct Found {
    owner: String,
    identity: Identity,
    rows: Rows,
    damaged: Vec<(u64, u8)>,
}

/// The content and the modification time of `folder` and of each file in it.
fn contents(folder: &Path) -> BTreeMap<PathBuf, (Option<Vec<u8>>, Option<SystemTime>)> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|file| file.path());
    let state =
        |path: &Path| (fs::read(path).ok(), path.metadata().and_then(|it| it.modified()).ok());
    files.chain([folder.to_owned()]).map(|path| (path.clone(), state(&path))).collect()
}

/// Reads `folder`, and checks that even a write and a close do not change it.
fn read(folder: &Path) -> Result<Found, ReadError> {
    let before = contents(folder);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    let found = runtime.expect("a tokio runtime").block_on(LocalSet::new().run_until(async {
        let host = Host::new(Endpoint::Placement).expect("random numbers");
        let (store, owner) = Store::open_unchanged(folder)?;
        let OpenedDisk { disk, damaged, .. } =
            store.open_damaged_disk(host.handle.clone(), Owner::WORLD)?;
        let found = Found {
            owner: owner.to_string(),
            identity: store.identity(true)?,
            rows: rows(&disk),
            damaged,
        };
        let mut batch = Batch::default();
        batch.delete_range(..);
        disk.write_durable(batch).await;
        store.close().await?;
        Ok(found)
    }));
    assert!(contents(folder) == before, "the folder has changed");
    found
}

/// Given a read-only folder whose database needs a repair, and whose journal has records.
#[test]
fn the_folder_of_a_killed_process_is_read_whole() -> Result<(), ReadError> {
    let [folder, killed] = [(); 2].map(|()| tempfile::tempdir().expect("a temporary folder"));
    let identity = Identity::Cluster { id: 7, is_upgraded: false };
    put_without_close(folder.path(), &numbered_rows(0..3))?;
    with_store(folder.path(), "n1", async |_, store, disk| {
        store.set_identity(identity).await?;
        let mut batch = Batch::default();
        batch.put((3, 1), "row 3".to_owned()).delete_range(..(1, 0));
        disk.write_durable(batch).await;
        for name in [FILE_NAME, JOURNAL_NAME] {
            let copy = killed.path().join(name);
            fs::copy(folder.path().join(name), &copy).expect("there is room");
            let mut permissions = copy.metadata().expect("the file exists").permissions();
            permissions.set_readonly(true);
            fs::set_permissions(copy, permissions).expect("the test owns the file");
        }
        Ok(())
    })?;
    assert!(Database::builder().open_read_only(killed.path().join(FILE_NAME)).is_err());
    let found = read(killed.path())?;
    assert_eq!((&*found.owner, found.identity, found.rows), ("n1", identity, numbered_rows(1..4)));
    Ok(())
}

#[test]
fn a_damaged_row_is_named_in_each_format_with_checksums() -> Result<(), ReadError> {
    for format in CHECKED_FORMATS.iter().chain([&FORMAT]) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        put_without_close(folder.path(), &numbered_rows(0..3))?;
        with_store(folder.path(), "n1", async |_, store, _: &Disk<_, String>| {
            store.write(|file| write_metadata(file, "format", format)).await?;
            store.close().await
        })?;
        let path = folder.path().join(FILE_NAME);
        let mut bytes = fs::read(&path).expect("the file exists");
        while let Some(at) = bytes.windows(5).position(|it| it == b"row 2") {
            bytes[at] ^= 1;
        }
        fs::write(path, bytes).expect("the file is writable");
        let found = read(folder.path())?;
        assert_eq!((found.rows, found.damaged), (numbered_rows(0..2), vec![(2, 1)]), "{format}");
    }
    Ok(())
}

#[test]
fn a_reader_and_a_running_process_exclude_each_other() -> Result<(), ReadError> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let running = Store::open(folder.path(), "placement")?;
    assert!(matches!(read(folder.path()), Err(ReadError::InUse(_))));
    drop(running);
    let reader = Store::open_unchanged(folder.path())?;
    assert_eq!(read(folder.path())?.owner, "placement");
    assert!(matches!(Store::open(folder.path(), "placement"), Err(StoreError::InUse(_))));
    drop(reader);
    Store::open(folder.path(), "placement")?;
    Ok(())
}

#[test]
fn a_folder_without_a_readable_file_is_refused() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (folder, path) = (folder.path(), folder.path().join(FILE_NAME));
    assert!(matches!(read(&folder.join("missing")), Err(ReadError::NoData(_))));
    assert!(matches!(read(folder), Err(ReadError::NoData(_))));
    for length in [0, 100, 10_000] {
        fs::write(&path, vec![7; length]).expect("the folder is writable");
        assert!(matches!(read(folder), Err(ReadError::Damaged(_))), "{length} bytes");
    }
    // Permissions would not stop a test that runs as root.
    fs::remove_file(&path)
        .and_then(|()| fs::create_dir_all(path.join("folder")))
        .expect("it is writable");
    assert!(matches!(read(folder), Err(ReadError::Unreadable(..))));
}

#[test]
fn an_overlay_behaves_like_a_file_that_shrinks_and_grows() -> Result<(), redb::Error> {
    let (file, mut expected) = (InMemoryBackend::new(), vec![1; 20_000]);
    file.set_len(20_000)?;
    file.write(0, &expected)?;
    let overlay = Overlay::new(file)?;
    for (written, length) in
        [(4_000..9_000, 19_000), (5..6, 30_000), (25_000..25_001, 4_500), (7..9, 30_000)]
    {
        expected[written.clone()].fill(2);
        overlay.write(written.start as u64, &expected[written])?;
        expected.resize(length, 0);
        overlay.set_len(length as u64)?;
        let mut found = vec![9; length - 3];
        overlay.read(3, &mut found)?;
        assert!(found == expected[3..] && overlay.read(4, &mut found).is_err(), "{length} bytes");
    }
    Ok(())
}
