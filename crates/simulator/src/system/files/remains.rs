//! What a crash leaves in the folders of a node.

use std::fs::{self, FileType};
use std::io;
use std::path::PathBuf;

use super::contents::Contents;
use super::flushed::Flushed;

/// Everything in some folders, each folder before its contents.
pub(super) struct Remains(Vec<(PathBuf, Item)>);

enum Item {
    Folder,
    File(Contents),
    Link(PathBuf),
}

impl Remains {
    /// With `flushed`, the crash is a power loss.
    pub(super) fn read(folders: &[PathBuf], flushed: Option<&Flushed>) -> Self {
        let read = |(path, kind): (PathBuf, FileType)| {
            let item = match flushed {
                _ if kind.is_dir() => Item::Folder,
                _ if kind.is_symlink() => Item::Link(fs::read_link(&path).ok()?),
                _ if !kind.is_file() => return None,
                Some(flushed) => Item::File(flushed.contents(&path).ok()?),
                None => Item::File(Contents::read(&path).ok()?),
            };
            Some((path, item))
        };
        Self(list(folders).into_iter().filter_map(read).collect())
    }

    /// Replaces everything in these folders. All files are new ones, so old handles and locks do not apply to them.
    pub(super) fn write(self, folders: &[PathBuf]) -> io::Result<()> {
        for (path, kind) in list(folders).iter().rev() {
            if kind.is_dir() { fs::remove_dir(path)? } else { fs::remove_file(path)? }
        }
        // A destructor may have deleted a whole folder.
        folders.iter().try_for_each(fs::create_dir_all)?;
        self.0.into_iter().try_for_each(|(path, item)| match item {
            Item::Folder => fs::create_dir(path),
            Item::File(contents) => contents.write(&path),
            #[cfg(unix)]
            Item::Link(target) => std::os::unix::fs::symlink(target, path),
            #[cfg(not(unix))]
            Item::Link(_) => Ok(()),
        })
    }
}

/// Everything in these folders, in the order of the paths.
pub(super) fn list(folders: &[PathBuf]) -> Vec<(PathBuf, FileType)> {
    let (mut found, mut unread) = (Vec::new(), folders.to_vec());
    while let Some(folder) = unread.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let Ok(kind) = entry.file_type() else { continue };
            unread.extend(kind.is_dir().then(|| entry.path()));
            found.push((entry.path(), kind));
        }
    }
    found.sort_by(|(one, _), (other, _)| one.cmp(other));
    found
}
