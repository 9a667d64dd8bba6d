//! The files of simulated nodes, and what a crash leaves of them.
//!
//! If only the process of a node ends, its files stay as they are at that moment: what destructors write after it is
//! taken back. A power loss also takes what was not flushed. To know that, each flush keeps a copy of the file.
//! Names are durable at once, as if the system wrote its journal all the time.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, RwLock};
use std::{fs, io};

use super::failures;

/// The folders of all nodes of all runs.
static FOLDERS: RwLock<Vec<Arc<Folder>>> = RwLock::new(Vec::new());
static FOLDER_COUNT: AtomicUsize = AtomicUsize::new(0);
/// How often a disk became full. Until then, writes need not look for their folder.
static FILLED_COUNT: AtomicUsize = AtomicUsize::new(0);
/// The room on a disk that is not full.
const ENOUGH: u64 = u64::MAX;

thread_local! {
    /// The folders that this thread has created since a node began to open its stores.
    static CREATED: RefCell<Option<Vec<PathBuf>>> = const { RefCell::new(None) };
}

const NO_PANIC: &str = "nothing that holds this lock panics";

/// Identifies a file, also after it was renamed. A new file may get the number of a deleted one.
type FileId = (u64, u64, Option<std::time::SystemTime>);

/// A folder that a node has created.
struct Folder {
    path: PathBuf,
    /// The contents of each file when it was last flushed. Kept only for power losses.
    flushed: Option<Mutex<BTreeMap<FileId, Vec<u8>>>>,
    /// The node has crashed: what its threads and destructors still flush has no effect.
    has_crashed: AtomicBool,
    /// How many bytes can still be written.
    room: AtomicU64,
}

/// The files of one node.
pub(crate) struct NodeFiles {
    loses_power: bool,
    folders: RefCell<Vec<Arc<Folder>>>,
}

/// What a crash leaves: paths, with the contents of files.
pub(crate) struct Remains(Vec<(Arc<Folder>, Vec<Found>)>);

/// A path in a folder, with its contents if it is a file.
type Found = (PathBuf, Option<Vec<u8>>);

/// Whether there are simulated nodes with files.
pub(super) fn is_watching() -> bool {
    FOLDER_COUNT.load(Ordering::Relaxed) > 0
}

/// Whether the file belongs to a simulated node.
pub(super) fn is_known(path: &Path) -> bool {
    let folders = FOLDERS.read().expect(NO_PANIC);
    folders.iter().any(|folder| path.starts_with(&folder.path))
}

/// Whether a disk was full in this process.
pub(super) fn was_any_full() -> bool {
    FILLED_COUNT.load(Ordering::Relaxed) > 0
}

/// How many of these bytes fit on the disk with this file. Takes the room for them.
pub(super) fn take_room(path: &Path, bytes: u64) -> u64 {
    let folders = FOLDERS.read().expect(NO_PANIC);
    let Some(folder) = folders.iter().find(|folder| path.starts_with(&folder.path)) else {
        return bytes;
    };
    let take = |room| (room != ENOUGH).then_some(u64::saturating_sub(room, bytes));
    let room = folder.room.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take);
    room.map_or(bytes, |room| room.min(bytes))
}

/// A file was flushed. Returns whether it belongs to a simulated node; then nothing else has to flush it.
pub(super) fn flushed(path: &Path) -> bool {
    let folders = FOLDERS.read().expect(NO_PANIC);
    let Some(folder) = folders.iter().find(|folder| path.starts_with(&folder.path)) else {
        return false;
    };
    if let Some(flushed) = &folder.flushed
        && !folder.has_crashed.load(Ordering::SeqCst)
        && let Ok(id) = id_of(path)
        && let Ok(contents) = failures::never(|| fs::read(path))
    {
        flushed.lock().expect(NO_PANIC).insert(id, contents);
    }
    true
}

/// This thread has created a folder.
pub(super) fn folder_created(path: &Path) {
    // While a thread ends, it has no list any more.
    let _ = CREATED.try_with(|created| {
        if let Some(created) = &mut *created.borrow_mut() {
            created.push(path.to_owned());
        }
    });
}

impl NodeFiles {
    pub(crate) fn new(loses_power: bool) -> Self {
        Self { loses_power, folders: RefCell::default() }
    }

    /// Calls `open`. The folders that it creates belong to this node.
    pub(crate) fn open<T>(&self, open: impl FnOnce() -> T) -> T {
        struct Reset(Option<Vec<PathBuf>>);
        impl Drop for Reset {
            fn drop(&mut self) {
                CREATED.set(self.0.take());
            }
        }
        let before = Reset(CREATED.replace(Some(Vec::new())));
        let opened = open();
        let created = CREATED.take().unwrap_or_default();
        drop(before);
        for path in created {
            // The library's functions know files by their real paths.
            if let Ok(path) = fs::canonicalize(path) {
                self.add(path);
            }
        }
        opened
    }

    fn add(&self, path: PathBuf) {
        let mut folders = self.folders.borrow_mut();
        if folders.iter().any(|known| path.starts_with(&known.path)) {
            return;
        }
        let flushed = self.loses_power.then(Mutex::default);
        let (has_crashed, room) = (AtomicBool::default(), AtomicU64::new(ENOUGH));
        let folder = Arc::new(Folder { path, flushed, has_crashed, room });
        folders.push(Arc::clone(&folder));
        FOLDERS.write().expect(NO_PANIC).push(folder);
        FOLDER_COUNT.fetch_add(1, Ordering::Relaxed);
    }

    /// Only this many more bytes fit on the node's disk.
    pub(crate) fn fill(&self, room: u64) {
        FILLED_COUNT.fetch_add(1, Ordering::Relaxed);
        self.set_room(room);
    }

    /// The node's disk has room again.
    pub(crate) fn free(&self) {
        self.set_room(ENOUGH);
    }

    fn set_room(&self, room: u64) {
        self.folders.borrow().iter().for_each(|folder| folder.room.store(room, Ordering::Relaxed));
    }

    /// Whether the node keeps files.
    pub(crate) fn exist(&self) -> bool {
        !self.folders.borrow().is_empty()
    }

    /// The node crashes now.
    pub(crate) fn crash(&self) -> Remains {
        let remains = |folder: &Arc<Folder>| {
            folder.has_crashed.store(true, Ordering::SeqCst);
            let mut found = Vec::new();
            folder.collect(&folder.path, &mut found);
            (Arc::clone(folder), found)
        };
        Remains(self.folders.borrow().iter().map(remains).collect())
    }
}

impl Folder {
    /// Lists everything in `path` as a crash leaves it.
    fn collect(&self, path: &Path, found: &mut Vec<Found>) {
        for entry in fs::read_dir(path).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() {
                found.push((path.clone(), None));
                self.collect(&path, found);
            } else if let Ok(contents) = self.contents(&path) {
                found.push((path, Some(contents)));
            }
        }
    }

    fn contents(&self, path: &Path) -> io::Result<Vec<u8>> {
        let Some(flushed) = &self.flushed else { return fs::read(path) };
        Ok(flushed.lock().expect(NO_PANIC).get(&id_of(path)?).cloned().unwrap_or_default())
    }

    /// Replaces everything in this folder. All files are new ones, which old threads do not know.
    fn replace(&self, remains: Vec<Found>) -> io::Result<()> {
        for entry in fs::read_dir(&self.path)? {
            let path = entry?.path();
            if path.is_dir() { fs::remove_dir_all(path)? } else { fs::remove_file(path)? }
        }
        let mut ids = BTreeMap::new();
        for (path, contents) in remains {
            let Some(contents) = contents else {
                fs::create_dir(&path)?;
                continue;
            };
            fs::write(&path, &contents)?;
            if self.flushed.is_some() {
                ids.insert(id_of(&path)?, contents);
            }
        }
        if let Some(flushed) = &self.flushed {
            *flushed.lock().expect(NO_PANIC) = ids;
        }
        self.has_crashed.store(false, Ordering::SeqCst);
        Ok(())
    }
}

impl Remains {
    /// Takes back what was written after the crash.
    pub(crate) fn restore(self) {
        for (folder, remains) in self.0 {
            let replaced = failures::never(|| folder.replace(remains));
            // The folder is gone if the test has deleted it.
            if let Err(error) = replaced
                && folder.path.exists()
            {
                panic!("cannot restore the files in {}: {error}", folder.path.display());
            }
        }
    }
}

impl Drop for NodeFiles {
    fn drop(&mut self) {
        let own = self.folders.take();
        let mut folders = FOLDERS.write().expect(NO_PANIC);
        folders.retain(|folder| !own.iter().any(|own| Arc::ptr_eq(own, folder)));
        FOLDER_COUNT.fetch_sub(own.len(), Ordering::Relaxed);
    }
}

#[cfg(unix)]
fn id_of(path: &Path) -> io::Result<FileId> {
    use std::os::unix::fs::MetadataExt;
    let found = fs::metadata(path)?;
    Ok((found.dev(), found.ino(), found.created().ok()))
}

/// Only Linux and macOS tell which folders belong to a node.
#[cfg(not(unix))]
fn id_of(_: &Path) -> io::Result<FileId> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(all(test, any(all(target_os = "linux", target_env = "gnu"), target_os = "macos")))]
mod tests {
    use std::fs::File;
    use std::io::Write;
    use std::os::fd::AsRawFd;

    use tempfile::TempDir;

    use super::*;

    /// A node with a folder.
    fn node(loses_power: bool) -> (NodeFiles, TempDir) {
        crate::system::link();
        let files = NodeFiles::new(loses_power);
        let folder = files.open(|| TempDir::new().expect("the system has a temporary folder"));
        assert!(files.exist());
        (files, folder)
    }

    #[test]
    fn a_power_loss_leaves_what_was_flushed() -> io::Result<()> {
        let (files, folder) = node(true);
        let path = |name: &str| folder.path().join(name);
        let create = |name: &str, text: &str| {
            let mut file = File::create(path(name))?;
            file.write_all(text.as_bytes())?;
            io::Result::Ok(file)
        };
        let mut renamed = create("old name", "flushed")?;
        renamed.sync_all()?;
        fs::rename(path("old name"), path("new name"))?;
        renamed.write_all(b", and more")?;
        let cut = create("cut", "flushed")?;
        cut.sync_data()?;
        cut.set_len(2)?;
        create("never flushed", "text")?;

        files.crash().restore();

        assert_eq!(fs::read_to_string(path("new name"))?, "flushed");
        assert_eq!(fs::read_to_string(path("cut"))?, "flushed");
        assert_eq!(fs::read_to_string(path("never flushed"))?, "");
        assert!(!path("old name").exists());
        Ok(())
    }

    #[test]
    fn a_power_loss_leaves_what_was_flushed_in_memory() -> io::Result<()> {
        let (files, folder) = node(true);
        let path = folder.path().join("mapped");
        let file = File::options().read(true).write(true).create_new(true).open(&path)?;
        file.set_len(4)?;
        let protection = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: the mapping has the size of the file, and stays until the test ends.
        let bytes = unsafe {
            let start = std::ptr::null_mut();
            let start = libc::mmap(start, 4, protection, libc::MAP_SHARED, file.as_raw_fd(), 0);
            assert_ne!(start, libc::MAP_FAILED);
            std::slice::from_raw_parts_mut(start.cast::<u8>(), 4)
        };
        bytes.copy_from_slice(b"1234");
        // SAFETY: it is this mapping.
        assert_eq!(unsafe { libc::msync(bytes.as_mut_ptr().cast(), 4, libc::MS_SYNC) }, 0);
        bytes.copy_from_slice(b"5678");

        files.crash().restore();

        assert_eq!(fs::read_to_string(path)?, "1234");
        Ok(())
    }

    #[test]
    fn a_full_disk_cuts_off_the_last_write_and_refuses_others() -> io::Result<()> {
        let (files, folder) = node(false);
        let path = folder.path().join("file");
        let mut file = File::create(&path)?;
        files.fill(10);
        file.write_all(b"12345")?;
        let error = file.write_all(b"6789012345").expect_err("only half of it fits");
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert_eq!(fs::read_to_string(&path)?, "1234567890");
        files.free();
        file.write_all(b"!")?;
        assert_eq!(fs::read_to_string(&path)?, "1234567890!");
        Ok(())
    }

    #[test]
    fn what_a_destructor_writes_after_a_crash_is_taken_back() -> io::Result<()> {
        let (files, folder) = node(false);
        let path = folder.path().join("file");
        fs::write(&path, "not flushed")?;
        let remains = files.crash();
        fs::write(&path, "written by a destructor")?;
        fs::write(folder.path().join("new"), "")?;
        remains.restore();
        assert_eq!(fs::read_to_string(path)?, "not flushed");
        assert!(!folder.path().join("new").exists());
        Ok(())
    }
}
