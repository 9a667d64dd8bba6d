//! The folders of [`Simulation::with_folders`](crate::Simulation::with_folders).

use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::{env, fs, process};

use crate::system::bypass;

/// The disk of a node: a folder that starts empty, and is deleted after the run.
///
/// It is created in `TMPDIR` if that is set. Otherwise Linux uses `/dev/shm` if that has at least 1 GiB, or else
/// `/tmp`.
#[derive(Debug)]
pub struct Folder(PathBuf);

impl Folder {
    pub(crate) fn create() -> Self {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let parent = parent_of(process::id());
        // All paths are equally long, because a store may write its path into a file.
        let path = parent.join(format!("{:06}", COUNT.fetch_add(1, Ordering::Relaxed)));
        // An earlier process with the same id may have been killed.
        drop(bypass(|| fs::remove_dir_all(&path)));
        let created = fs::create_dir_all(&path);
        created.unwrap_or_else(|error| panic!("cannot create {}: {error}", path.display()));
        Self(path)
    }
}

impl Default for Folder {
    /// Creates an empty folder.
    fn default() -> Self {
        Self::create()
    }
}

impl Deref for Folder {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.0));
        // It fails while other nodes have folders there.
        drop(self.0.parent().map(fs::remove_dir));
    }
}

/// Deletes the folders that a run's process left behind if it was killed.
pub(crate) fn remove_all_of(process: u32) {
    drop(fs::remove_dir_all(parent_of(process)));
}

fn parent_of(process: u32) -> PathBuf {
    base().join(format!("openraft-simulator-{process:010}"))
}

/// Prefers `/dev/shm`, which is in memory and several times faster. In containers it is often too small.
#[cfg(target_os = "linux")]
fn base() -> PathBuf {
    const MEMORY_BYTES_MIN: u128 = 1 << 30;
    // SAFETY: zeros are valid for the structure, and the path is a C string.
    let is_usable = unsafe {
        let mut found: libc::statvfs = std::mem::zeroed();
        libc::access(c"/dev/shm".as_ptr(), libc::W_OK) == 0
            && libc::statvfs(c"/dev/shm".as_ptr(), &mut found) == 0
            && u128::from(found.f_blocks) * u128::from(found.f_frsize) >= MEMORY_BYTES_MIN
    };
    if is_usable && env::var_os("TMPDIR").is_none() { "/dev/shm".into() } else { env::temp_dir() }
}

#[cfg(not(target_os = "linux"))]
fn base() -> PathBuf {
    env::temp_dir()
}
