//! What is durable of each file, and what a power loss leaves of it.
//!
//! A flush records only the length of the file. A page is copied before its first change after that, so the cost is
//! proportional to the bytes written. Changes through a memory mapping cannot be observed, so each flush copies what it
//! covers of a mapped file.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};

use shardscope_runtime::runtime::Rng;

use super::PowerLoss;
use super::contents::{Contents, PAGE_BYTES, pages_of, pages_with_data, read_page};
use super::directories::Directories;
use super::identity::{FileId, identify_file, is_last_name, list};
use super::torn::Changes;

/// Only on Linux does the simulator intercept every function that changes a file.
const SEES_ALL_CHANGES: bool = cfg!(all(target_os = "linux", target_pointer_width = "64"));

/// A file up to this size is copied at each flush, in case a direct system call replaces it, as `tempfile` does.
const COPIED_BYTES_MAX: u64 = 64 << 10;

/// The durable state of a node's files.
pub(super) struct Flushed {
    files: BTreeMap<FileId, Durable>,
    mapped: BTreeSet<FileId>,
    /// `None` if names are durable at once.
    pub(super) directories: Option<Directories>,
    /// Decides which unflushed changes survive.
    rng: Rng,
    tears_writes: bool,
}

/// What is durable of one file.
#[derive(Default)]
struct Durable {
    /// Its flushed length, and the flushed contents of the pages that have changed since, or of all if it is copied.
    contents: Contents,
    /// The shortest length to which it has been truncated since its last flush.
    shrunk_to: Option<u64>,
    /// Its length before unflushed writes extended it.
    grown_from: Option<u64>,
    /// Empty unless writes can be torn.
    changes: Changes,
}

impl Flushed {
    pub(super) fn new(power_loss: PowerLoss, rng: Rng) -> Self {
        Self {
            files: BTreeMap::new(),
            mapped: BTreeSet::new(),
            directories: power_loss.strict_directories.then(Directories::default),
            rng,
            tears_writes: power_loss.torn_writes,
        }
    }

    fn is_copied(&self, id: &FileId) -> bool {
        !SEES_ALL_CHANGES || self.mapped.contains(id)
    }

    /// Marks everything in these folders as durable, after they have been replaced.
    pub(super) fn reset(&mut self, folders: &[PathBuf]) {
        self.files.clear();
        self.mapped.clear();
        self.directories.iter_mut().for_each(|all| *all = Directories::default());
        self.flush_all(folders);
    }

    pub(super) fn flush_all(&mut self, folders: &[PathBuf]) {
        list(folders).iter().for_each(|(path, _)| self.flush_file(path));
        self.directories.iter_mut().for_each(|all| all.flush_all(folders));
    }

    /// Flushes a file, or a directory in one of these folders.
    pub(super) fn flush(&mut self, path: &Path, folders: &[PathBuf]) {
        self.flush_file(path);
        self.directories.iter_mut().for_each(|all| all.flush(path, folders));
    }

    fn flush_file(&mut self, path: &Path) {
        let Some((id, length)) = identify_file(path) else { return };
        let contents = match self.is_copied(&id) {
            true => Contents::read(path).unwrap_or_default(),
            false => Contents { length, ..Contents::default() },
        };
        self.files.insert(id, Durable { contents, ..Durable::default() });
        self.copy_if(id, path, |_| length <= COPIED_BYTES_MAX);
    }

    /// Copies the durable contents of a file, if a power loss can undo its removal.
    fn copy_if(&mut self, id: FileId, path: &Path, is_needed: impl FnOnce(&Directories) -> bool) {
        let is_needed = self.directories.as_ref().is_some_and(is_needed);
        let copy = is_needed.then(|| self.contents(path).ok()).flatten();
        if let Some(directories) = &mut self.directories {
            directories.keep(id, copy);
        }
    }

    /// Flushes the pages with these bytes, as `msync` and a write with `O_DSYNC` do. Earlier truncations become durable
    /// too, because reading the bytes depends on the file's length.
    pub(super) fn flush_range(&mut self, path: &Path, bytes: Range<u64>) {
        let (Some((id, current)), Ok(file)) = (identify_file(path), File::open(path)) else {
            return;
        };
        let range = bytes.start / PAGE_BYTES * PAGE_BYTES
            ..bytes.end.next_multiple_of(PAGE_BYTES).min(current);
        let is_copied = self.is_copied(&id);
        let Durable { contents, shrunk_to, grown_from, changes } =
            self.files.entry(id).or_default();
        let length = grown_from.map_or(current, |from| from.max(range.end)).min(current);
        // The bytes from this offset on are not durable, so they read as zeros.
        let valid = contents.length.min(shrunk_to.take().unwrap_or(u64::MAX));
        if !is_copied {
            for offset in pages_with_data(&file, valid..length) {
                if let (Entry::Vacant(page), true) = (contents.pages.entry(offset), offset < valid)
                {
                    page.insert(read_page(&file, offset).unwrap_or_default());
                }
                contents.pages.entry(offset).or_default();
            }
        }
        contents.clear_from(valid);
        for offset in pages_of(range.clone()) {
            match is_copied {
                true => contents.pages.insert(offset, read_page(&file, offset).unwrap_or_default()),
                false => contents.pages.remove(&offset),
            };
        }
        (contents.length, *grown_from) = (length, (length < current).then_some(length));
        changes.flush(&range);
        self.copy_if(id, path, |_| current <= COPIED_BYTES_MAX);
    }

    /// These bytes of the file are about to be written.
    pub(super) fn begin_write(&mut self, path: &Path, bytes: Range<u64>) {
        let Some((id, length)) = identify_file(path) else { return };
        if bytes.end > length {
            self.files.entry(id).or_default().grown_from.get_or_insert(length);
        }
        self.keep(id, path, bytes);
    }

    /// These bytes have been written, without a flush.
    pub(super) fn end_write(&mut self, path: &Path, bytes: Range<u64>) {
        let Some((id, _)) = self.tears_writes.then(|| identify_file(path)).flatten() else {
            return;
        };
        let durable = self.files.entry(id).or_default();
        let appends = durable.grown_from.is_some_and(|from| bytes.end > from);
        durable.changes.write(path, bytes, appends);
    }

    /// The length of the file is about to be set.
    pub(super) fn resize(&mut self, path: &Path, length: u64) {
        let Some((id, _)) = identify_file(path) else { return };
        let durable = self.files.entry(id).or_default();
        durable.shrunk_to = Some(length.min(durable.shrunk_to.unwrap_or(u64::MAX)));
        durable.grown_from = None;
        if self.tears_writes {
            durable.changes.resize(length);
        }
        self.keep(id, path, length..u64::MAX);
    }

    /// Any part of the file is about to be erased or moved.
    pub(super) fn begin_erasure(&mut self, path: &Path) {
        if let Some((id, _)) = identify_file(path) {
            self.keep(id, path, 0..u64::MAX);
        }
    }

    /// Copies the durable pages with these bytes. An unbounded range is about to be truncated.
    fn keep(&mut self, id: FileId, path: &Path, bytes: Range<u64>) {
        let is_copied = self.is_copied(&id);
        let Some(Durable { contents, .. }) = self.files.get_mut(&id).filter(|_| !is_copied) else {
            return;
        };
        let durable = bytes.start..bytes.end.min(contents.length);
        let Some(file) = (!durable.is_empty()).then(|| File::open(path).ok()).flatten() else {
            return;
        };
        let pages = match bytes.end {
            u64::MAX => pages_with_data(&file, durable),
            _ => pages_of(durable).collect(),
        };
        for offset in pages {
            if let Entry::Vacant(page) = contents.pages.entry(offset) {
                page.insert(read_page(&file, offset).unwrap_or_default());
            }
        }
    }

    /// The file is about to be mapped for writing.
    pub(super) fn map(&mut self, path: &Path) {
        if let (Some((id, _)), Ok(contents)) = (identify_file(path), self.contents(path)) {
            self.files.entry(id).or_default().contents = contents;
            self.mapped.insert(id);
        }
    }

    /// This name of the file is about to be removed.
    pub(super) fn forget(&mut self, path: &Path) {
        let Some((id, _)) = identify_file(path).filter(|_| is_last_name(path)) else { return };
        self.copy_if(id, path, |directories| directories.has_name_of(id));
        self.files.remove(&id);
        self.mapped.remove(&id);
    }

    /// What is durable of the file.
    fn contents(&self, path: &Path) -> io::Result<Contents> {
        let (id, _) = identify_file(path).ok_or(io::ErrorKind::NotFound)?;
        Ok(self.durable(id, &Contents::read(path)?))
    }

    fn durable(&self, id: FileId, current: &Contents) -> Contents {
        let Some(Durable { contents, .. }) = self.files.get(&id) else {
            return Contents::default();
        };
        let mut durable = if self.is_copied(&id) { Contents::default() } else { current.clone() };
        durable.pages.extend(contents.pages.clone());
        durable.resize(contents.length);
        durable
    }

    /// What a power loss leaves of the file that has these contents now.
    pub(super) fn after_power_loss(&mut self, id: FileId, current: &Contents) -> Contents {
        let mut left = self.durable(id, current);
        if self.tears_writes && self.is_copied(&id) {
            Changes::between(&left, current).apply_some(&mut left, &mut self.rng);
        } else if let Some(durable) = self.files.get(&id) {
            durable.changes.apply_some(&mut left, &mut self.rng);
        }
        left
    }

    /// Whether the unflushed changes to directories survive a power loss. A file system commits them now and then.
    pub(super) fn keeps_names(&mut self) -> bool {
        self.rng.chance(1, 4)
    }

    pub(super) fn tears_writes(&self) -> bool {
        self.tears_writes
    }
}
