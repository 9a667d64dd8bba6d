//! What each file contained when it was last flushed.
//!
//! A flush records only the length of the file. A page is copied before its first change after that, so the cost is
//! proportional to the bytes written. Changes through a memory mapping cannot be observed, so each flush copies a
//! mapped file in full.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata};
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::contents::{Contents, pages_of, pages_with_data, read_page};

/// Only on Linux does the simulator intercept every function that changes a file.
const SEES_ALL_CHANGES: bool = cfg!(all(target_os = "linux", target_pointer_width = "64"));

/// Identifies a file, even after a rename. A new file may reuse the inode number of a deleted one.
type FileId = (u64, u64, Option<SystemTime>);

/// The durable contents of a node's files.
#[derive(Default)]
pub(super) struct Flushed {
    /// The flushed length of each file, and the flushed contents of the pages that have changed since, or of all if it
    /// is copied.
    files: BTreeMap<FileId, Contents>,
    mapped: BTreeSet<FileId>,
}

impl Flushed {
    fn is_copied(&self, id: &FileId) -> bool {
        !SEES_ALL_CHANGES || self.mapped.contains(id)
    }

    /// Marks everything in these folders as durable.
    pub(super) fn reset(&mut self, folders: &[PathBuf]) {
        *self = Self::default();
        self.flush_all(folders);
    }

    pub(super) fn flush_all(&mut self, folders: &[PathBuf]) {
        super::remains::list(folders).iter().for_each(|(path, _)| self.flush(path));
    }

    pub(super) fn flush(&mut self, path: &Path) {
        let Some((id, found)) = identify(path) else { return };
        let contents = match self.is_copied(&id) {
            true => Contents::read(path).unwrap_or_default(),
            false => Contents { length: found.len(), ..Contents::default() },
        };
        self.files.insert(id, contents);
    }

    /// These bytes of the file are about to change. An unbounded range is about to be truncated.
    pub(super) fn keep(&mut self, path: &Path, bytes: Range<u64>) {
        let Some((id, _)) = identify(path).filter(|(id, _)| !self.is_copied(id)) else { return };
        let Some(flushed) = self.files.get_mut(&id) else { return };
        let durable = bytes.start..bytes.end.min(flushed.length);
        let Some(file) = (!durable.is_empty()).then(|| File::open(path).ok()).flatten() else {
            return;
        };
        let pages = match bytes.end {
            u64::MAX => pages_with_data(&file, durable),
            _ => pages_of(durable).collect(),
        };
        for offset in pages {
            if let Entry::Vacant(page) = flushed.pages.entry(offset) {
                page.insert(read_page(&file, offset).unwrap_or_default());
            }
        }
    }

    /// The file is about to be mapped for writing.
    pub(super) fn map(&mut self, path: &Path) {
        if let (Some((id, _)), Ok(contents)) = (identify(path), self.contents(path)) {
            self.files.insert(id, contents);
            self.mapped.insert(id);
        }
    }

    /// This name of the file is about to be removed.
    pub(super) fn forget(&mut self, path: &Path) {
        if let Some((id, _)) =
            identify(path).filter(|(_, found)| numbers(found).2 == 1 && !path.is_symlink())
        {
            self.files.remove(&id);
            self.mapped.remove(&id);
        }
    }

    /// The files in these folders that are known to have changed since their last flush.
    pub(super) fn changed(&self, folders: &[PathBuf]) -> Vec<PathBuf> {
        let has_changed = |(id, found): (FileId, Metadata)| match self.files.get(&id) {
            Some(flushed) => {
                flushed.length != found.len() || !(self.is_copied(&id) || flushed.pages.is_empty())
            }
            None => found.len() > 0,
        };
        let files = super::remains::list(folders).into_iter().filter(|(_, kind)| kind.is_file());
        files.map(|(path, _)| path).filter(|path| identify(path).is_some_and(has_changed)).collect()
    }

    /// What a power loss leaves of the file.
    pub(super) fn contents(&self, path: &Path) -> io::Result<Contents> {
        let (id, _) = identify(path).ok_or(io::ErrorKind::NotFound)?;
        let Some(flushed) = self.files.get(&id) else { return Ok(Contents::default()) };
        let mut pages = match self.is_copied(&id) {
            true => BTreeMap::new(),
            false => Contents::read(path)?.pages,
        };
        pages.extend(flushed.pages.clone());
        Ok(Contents { length: flushed.length, pages })
    }
}

/// `None` if the path does not lead to a regular file.
fn identify(path: &Path) -> Option<(FileId, Metadata)> {
    let found = fs::metadata(path).ok().filter(Metadata::is_file)?;
    let (device, inode, _) = numbers(&found);
    Some(((device, inode, found.created().ok()), found))
}

/// The device of a file, its inode, and its link count.
#[cfg(unix)]
fn numbers(file: &Metadata) -> (u64, u64, u64) {
    use std::os::unix::fs::MetadataExt;
    (file.dev(), file.ino(), file.nlink())
}

#[cfg(not(unix))]
fn numbers(_: &Metadata) -> (u64, u64, u64) {
    (0, 0, 0)
}
