//! The names that each directory had when it was last flushed.
//!
//! A flush lists the directory, so it does not matter how a name was changed.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use super::contents::Contents;
use super::identity::{FileId, id_of, list};

/// What a name refers to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Target {
    File(FileId),
    Directory(FileId),
    Link(PathBuf),
}

/// Names with their targets, each directory before its contents.
pub(super) type Tree = BTreeMap<PathBuf, Target>;

/// The durable names of a node.
#[derive(Default)]
pub(super) struct Directories {
    /// A directory that has never been flushed has no listing.
    listings: BTreeMap<FileId, BTreeMap<OsString, Target>>,
    /// The durable contents of files that a power loss may bring back.
    copies: BTreeMap<FileId, Contents>,
}

impl Target {
    fn at(path: &Path) -> Option<Self> {
        let found = fs::symlink_metadata(path).ok()?;
        match found.file_type() {
            kind if kind.is_dir() => Some(Self::Directory(id_of(&found))),
            kind if kind.is_symlink() => fs::read_link(path).ok().map(Self::Link),
            kind => kind.is_file().then(|| Self::File(id_of(&found))),
        }
    }
}

/// The names that are in these folders now.
pub(super) fn current_tree(folders: &[PathBuf]) -> Tree {
    let named = |(path, _): (PathBuf, _)| Target::at(&path).map(|target| (path, target));
    list(folders).into_iter().filter_map(named).collect()
}

fn directory_at(path: &Path) -> Option<FileId> {
    fs::metadata(path).ok().filter(fs::Metadata::is_dir).map(|found| id_of(&found))
}

impl Directories {
    pub(super) fn flush_all(&mut self, folders: &[PathBuf]) {
        let inner = list(folders).into_iter().filter(|(_, kind)| kind.is_dir());
        for path in folders.iter().cloned().chain(inner.map(|(path, _)| path)) {
            self.flush(&path, folders);
        }
    }

    /// Makes the names in a directory durable. It does nothing for a file.
    pub(super) fn flush(&mut self, path: &Path, folders: &[PathBuf]) {
        let Some(id) = directory_at(path) else { return };
        let entries = fs::read_dir(path).into_iter().flatten().flatten();
        let named = |entry: fs::DirEntry| Some((entry.file_name(), Target::at(&entry.path())?));
        let new: BTreeMap<_, _> = entries.filter_map(named).collect();
        let mut gone = self.listings.insert(id, new.clone()).unwrap_or_default();
        gone.retain(|name, target| new.get(name) != Some(target));
        if gone.is_empty() {
            return;
        }
        // A rename is atomic. So what has left this directory for another one is durable there too.
        for (path, target) in current_tree(folders) {
            let Some((name, _)) = gone.iter().find(|(_, old)| **old == target) else { continue };
            gone.remove(&name.clone());
            if let (Some(parent), Some(name)) =
                (path.parent().and_then(directory_at), path.file_name())
            {
                self.listings.entry(parent).or_default().insert(name.to_owned(), target);
            }
        }
        for target in gone.into_values() {
            if let Target::File(id) = target
                && !self.has_name_of(id)
            {
                self.copies.remove(&id);
            }
        }
    }

    /// Whether this file has a durable name.
    pub(super) fn has_name_of(&self, id: FileId) -> bool {
        self.listings.values().flat_map(BTreeMap::values).any(|target| *target == Target::File(id))
    }

    /// Sets what a file contains if it is deleted, and a power loss undoes that. With `None`, it stays deleted.
    pub(super) fn keep(&mut self, id: FileId, contents: Option<Contents>) {
        match contents {
            Some(contents) => self.copies.insert(id, contents),
            None => self.copies.remove(&id),
        };
    }

    pub(super) fn copy_of(&self, id: FileId) -> Option<&Contents> {
        self.copies.get(&id)
    }

    /// The durable names in these folders.
    pub(super) fn tree(&self, folders: &[PathBuf]) -> Tree {
        let root = |path: &PathBuf| Some((path.clone(), vec![directory_at(path)?]));
        let (mut tree, mut unread) = (Tree::new(), Vec::from_iter(folders.iter().filter_map(root)));
        while let Some((directory, ancestors)) = unread.pop() {
            for (name, target) in
                ancestors.last().and_then(|id| self.listings.get(id)).into_iter().flatten()
            {
                let path = directory.join(name);
                // Listings from different times can put a directory into itself.
                if let Target::Directory(id) = target
                    && !ancestors.contains(id)
                {
                    unread.push((path.clone(), [&ancestors[..], &[*id]].concat()));
                }
                tree.insert(path, target.clone());
            }
        }
        tree
    }
}
